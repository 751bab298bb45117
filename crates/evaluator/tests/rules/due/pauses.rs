//! The pause that a workflow can have instead of a suspension.

use ditto_evaluator::NotDue;
use ditto_protocol::clock::Slot;
use serde_json::json;

use super::scenario::{Scenario, every, not_due};

/// The slot of the last revert.
const LAST: Slot = 300;

fn after_reverts(reverts: u64, pauses: bool) -> Scenario {
    let options = if pauses { json!({ "pause_after_reverts": true }) } else { json!({}) };
    let mut scenario = Scenario::new(&[every(1)], options);
    scenario.revert(LAST + 1 - reverts..=LAST);
    scenario
}

#[test]
fn the_fifth_revert_pauses_for_a_period_and_each_further_one_doubles_that_up_to_a_day() {
    assert_eq!(after_reverts(4, true).due(LAST + 1), Ok(LAST + 1));
    for (reverts, slots) in [(5, 5), (6, 10), (7, 20), (15, 5_120), (16, 8_640), (127, 8_640)] {
        let scenario = after_reverts(reverts, true);
        let end = LAST + slots;
        assert_eq!(scenario.due(end - 1), not_due(NotDue::Limited(Some(end))));
        assert_eq!(scenario.due(end), Ok(end));
    }
}

#[test]
fn five_reverts_suspend_a_workflow_without_the_option_and_128_any() {
    for scenario in [after_reverts(5, false), after_reverts(128, true)] {
        assert_eq!(scenario.due(100_000), not_due(NotDue::Ended));
    }
}

#[test]
fn a_success_or_a_new_version_ends_the_pauses() {
    let mut scenario = after_reverts(7, true);
    scenario.succeed(320);
    scenario.revert([321]);
    assert_eq!(scenario.due(322), Ok(322));

    let mut scenario = after_reverts(15, true);
    scenario.edit(3_050, &[every(1)], json!({ "pause_after_reverts": true }));
    assert_eq!(scenario.due(320), Ok(320));
}
