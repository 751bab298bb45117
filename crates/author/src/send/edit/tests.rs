#![allow(clippy::unwrap_used)]

use alloy::primitives::U256;
use ditto_evaluator::{Key, Past};
use ditto_protocol::edition::EditionStarts;
use ditto_protocol::network::NetworkConfig;
use ditto_protocol::task::{Occurrence, Share};
use ditto_workflow::registry::due_slots::Pace;
use ditto_workflow::registry::options::Options;
use ditto_workflow::registry::triggers::{EventFilter, KIND_CRON, Trigger};
use serde_json::json;

use super::previous::Begun;
use super::*;
use crate::model::payments::rows::{Row, Rows};

/// In slots, which last a second here.
const HOUR: u64 = 3_600;
const NINE: u64 = 9 * HOUR;

/// Each word is a row: an id or `-`, a digit for the address, and the amount.
fn rows(text: &str) -> Rows {
    let row = |word: &str| {
        let id = Some(&word[..1]).filter(|id| *id != "-");
        Row::new(id, Address::repeat_byte(word[1..2].parse().unwrap()), word[2..].parse::<U256>().unwrap())
    };
    Rows { token: Address::ZERO, rows: text.split(' ').map(row).collect() }
}

fn begun(paid: &str) -> Run {
    let paid: BTreeSet<Key> = rows(paid).rows.into_iter().map(|row| row.key).collect();
    Run::Begun(Begun { due: NINE, last: NINE, handled: paid.clone(), paid })
}

/// `None` if the edit is refused.
fn warnings(old: &str, new: &str, run: &Run) -> Option<Vec<Code>> {
    let warnings = Changes::between(&rows(old), &rows(new), run).check(run).ok()?;
    Some(warnings.iter().map(|warning| warning.code).collect())
}

#[test]
fn rows_are_compared_by_key() {
    let json = Changes::between(&rows("a15 b25 c35"), &rows("a45 b25 d55"), &begun("a15")).to_json();
    assert_eq!([&json["added"][0]["key"], &json["removed"][0]["key"], &json["paid"][0]], ["d", "c", "a"]);
    assert_eq!(json["changed"][0]["new"]["address"], json!(Address::repeat_byte(4)));
    assert_eq!(json["unchanged"], 1);
}

#[test]
fn a_new_address_is_paid_again_unless_it_has_an_id() {
    let again = Some(vec![Code::EditPaysAgain]);
    assert_eq!(warnings("-15 -25", "-35 -25", &begun("-15")), again);
    assert_eq!(warnings("-25", "-35 -25", &begun("-15")), again, "in two edits");
    assert_eq!(warnings("-15 -25", "-35 -25", &Run::Unknown), again);
    assert_eq!(warnings("-15 -25", "-15", &begun("-15")), Some(vec![Code::EditDropsWork]));
    assert_eq!(warnings("-15 -25", "-35 -25", &Run::None), Some(vec![]));
    assert_eq!(warnings("a15 b25", "a35 b25", &begun("a15")), Some(vec![]));
}

#[test]
fn keys_switch_only_between_runs() {
    for (old, new) in [("-15 -25", "a15 b25"), ("a15 b25", "-15 -25"), ("a15 b25", "a35 b15 c25")] {
        for run in [begun(&old[..3]), Run::Due(NINE), Run::Unknown] {
            assert_eq!(warnings(old, new, &run), None, "{old} to {new} in {run:?}");
        }
        assert_eq!(warnings(old, new, &Run::None), Some(vec![]));
    }
}

#[test]
fn only_edits_that_take_nothing_away_suit_any_run() {
    let suits = |new| Changes::between(&rows("a15 b25"), &rows(new), &Run::None).suit_any_run();
    assert_eq!(["a16 b25", "a15 b25 c35", "a35 b25"].map(suits), [true; 3]);
    assert_eq!(["a14 b26", "a15", "b15 a25"].map(suits), [false; 3]);
}

fn version(cron: &str, late_hours: u64) -> Workflow {
    let options = Ok(Options { late_hours, ..Options::default() });
    Workflow { triggers: Trigger::parse_all([(KIND_CRON, cron.as_bytes())]), options, ..Workflow::bare(1) }
}

/// A version that is due at nine, seen at noon. `share` is that of its operation at nine.
fn at_noon(late_hours: u64, share: Option<Share>, run: Run) -> Previous {
    let rules =
        json!({ "name": "", "target_chain": 1, "aggregator": Address::ZERO, "genesis_seconds": 0, "slot_seconds": 1 });
    let mut rules: NetworkConfig = serde_json::from_value(rules).unwrap();
    EditionStarts::since(0).configure(&mut rules);
    let success = share.map(|_| NINE);
    let handled = share.map(|share| (Occurrence { workflow: 1, slot: NINE }, share));
    Previous {
        workflow: version("0 9 * * *", late_hours).into(),
        pace: Pace { schedule: rules.schedule(), attempt_every: 5, pin_lag: 2 },
        rules,
        slot: 12 * HOUR,
        past: Some(Past { success, whole: success, handled, ..Past::default() }),
        has_ended: false,
        has_parts: true,
        run,
        expired: Some(HOUR),
    }
}

#[test]
fn a_later_deadline_revives_nothing() {
    let all = Takeover { due_since: Some(2), events_since: Some(2) };
    let raised = |old: Previous| old.without_given_up(&version("0 9 * * *", 72), all);
    for share in [None, Some(Share::Part)] {
        let expected = Takeover { due_since: Some(NINE + 1), events_since: Some(HOUR) };
        assert_eq!(raised(at_noon(1, share, Run::None)).unwrap(), expected);
    }
    for old in [
        at_noon(4, None, Run::Due(NINE)),
        at_noon(4, Some(Share::Part), begun("a15")),
        at_noon(1, Some(Share::Whole), Run::None),
    ] {
        assert_eq!(raised(old).unwrap().due_since, all.due_since);
    }
    assert!(raised(at_noon(4, None, Run::Unknown)).is_err());
}

#[test]
fn an_earlier_deadline_is_reported_if_it_ends_the_open_run() {
    for run in [Run::Due(NINE), begun("a15")] {
        let old = at_noon(72, None, run);
        assert_eq!([2, 4].map(|hours| old.ended_early(&version("0 9 * * *", hours)).is_some()), [true, false]);
        assert!(old.ended_early(&Workflow { valid_after: 20 * HOUR, ..version("0 9 * * *", 72) }).is_some());
    }
}

#[test]
fn a_shorter_wait_is_reported_if_it_expires_waiting_events() {
    let on_events = |finality_seconds, late_hours| {
        let filter =
            EventFilter { chain_id: 137, emitter: Address::ZERO, signature: Default::default(), topics: Vec::new() };
        let options = Options { finality_seconds: Some(finality_seconds), late_hours, ..Options::default() };
        Workflow { triggers: Ok(vec![Trigger::Event(Box::new(filter))]), options: Ok(options), ..Workflow::bare(1) }
    };
    let old = Previous { workflow: on_events(1_200, 0).into(), ..at_noon(0, None, Run::None) };
    let expires = |(seconds, hours)| old.expires_waiting_events(&on_events(seconds, hours)).is_some();
    assert_eq!([(0, 0), (900, 0), (0, 1)].map(expires), [true, false, false]);
}

#[test]
fn a_moved_payday_is_reported_if_it_repeats_the_last_one() {
    let old = at_noon(72, Some(Share::Whole), Run::None);
    let repeats = |cron| old.repeated_run(&version(cron, 72)).is_some();
    assert_eq!(["0 14 * * *", "0 9 * * *", "0 8 * * *", "0 10 * * *"].map(repeats), [true, false, false, false]);
}

#[test]
fn a_paid_run_that_only_moves_is_left_out() {
    let is_left_out = |old: &Previous, new: &Workflow| old.repeated_run(new).unwrap().is_moved_payday;
    let paid = at_noon(72, Some(Share::Whole), Run::None);
    let moved = version("0 14 * * *", 72);
    assert!(is_left_out(&paid, &moved));
    assert!(!is_left_out(&paid, &version("0 9,18 * * *", 72)), "it becomes more frequent");
    assert!(!is_left_out(&paid, &version("0 9,13 * * *", 72)), "the old time stays");
    assert!(!is_left_out(&paid, &Workflow { valid_after: 13 * HOUR, ..moved.clone() }), "the author has set a start");
    assert!(!is_left_out(&paid, &Workflow { valid_until: 20 * HOUR, ..moved.clone() }), "no other run would follow");
    assert!(!is_left_out(&at_noon(1, None, Run::None), &moved), "it was missed");
    assert!(!is_left_out(&at_noon(72, Some(Share::Part), begun("a15")), &moved), "it is still open");

    let valid_after = paid.repeated_run(&moved).unwrap().valid_after;
    assert_eq!(paid.next_due_time(&Workflow { valid_after, ..moved.clone() }, paid.slot), Some(38 * HOUR));
    let later = Workflow { published_at: 13 * HOUR, ..moved };
    assert!(leaves_out_first_run(&later, valid_after, &paid.pace));
    assert!(!leaves_out_first_run(&later, 20 * HOUR, &paid.pace), "an author may remove their own start");
}

#[test]
fn ending_a_long_wait_repeats_nothing() {
    let waiting = Workflow { valid_after: 240 * HOUR, ..version("0 9 * * *", 72) };
    let old = Previous { workflow: waiting.into(), ..at_noon(72, Some(Share::Whole), Run::None) };
    assert!(old.repeated_run(&version("0 9 * * *", 72)).is_none());
}

#[test]
fn a_plan_expires_before_the_next_due_time_or_deadline() {
    let until = |run, cron| at_noon(4, None, run).unchanged_until(&version(cron, 72));
    assert_eq!(until(Run::None, "0 10 * * *"), Some(33 * HOUR - 2));
    assert_eq!(until(Run::None, "0 8 * * *"), Some(32 * HOUR - 2));
    assert_eq!(until(Run::Due(NINE), "0 9 * * *"), Some(13 * HOUR - 2));
}
