//! How a workflow's executions are read.

use alloy::primitives::{Address, B256, U256};
use alloy::sol_types::SolEvent;
use ditto_chain::bindings::EntryPoint::UserOperationEvent;
use ditto_evaluator::{Executed, Execution, Unknown, outcome_in, predecessors};
use ditto_protocol::task::{Occurrence, Share};
use ditto_protocol::userop::nonce_keys;
use ditto_workflow::registry::Publication;
use futures::executor::block_on;
use serde_json::json;

use super::scenario::{Scenario, count, every, orders};
use crate::fixtures::{ACCOUNT, WORKFLOW};

#[test]
fn the_last_256_executions_of_each_share_are_kept() {
    let mut executed = Executed::default();
    executed.push(Execution { slot: 0, share: Share::Part, success: None });
    (1..=258).for_each(|slot| executed.push(Execution { slot, share: Share::Idle, success: None }));
    assert!(executed.recent.iter().map(|one| one.slot).eq([0].into_iter().chain(3..=258)));
    assert_eq!(executed.count, 1);

    let mut executed = Executed::default();
    (0..257).for_each(|slot| executed.push(Execution { slot, share: Share::Whole, success: None }));
    assert!(executed.recent.iter().map(|one| one.slot).eq(1..257));
    assert_eq!(executed.count, 257);
}

/// An endpoint may have pruned the older logs, and the operator would abstain without them.
#[test]
fn results_are_read_only_as_far_back_as_they_matter() {
    for (triggers, expected) in [
        (vec![every(100)], vec![500, 400]),
        (vec![every(100), count(5)], vec![500, 400]),
        (vec![every(100), count(3)], vec![500, 400, 200, 100]),
    ] {
        let mut scenario = Scenario::of(&triggers);
        scenario.succeed(100);
        scenario.succeed(200);
        scenario.record(300, Share::Discarded, true, None);
        scenario.succeed(400);
        scenario.revert([500]);
        assert_eq!(scenario.due(600).is_ok(), expected.len() == 2);
        assert_eq!(scenario.results_read.take(), expected);
    }
}

/// Operators stop waiting for an operation in flight when they see it.
#[test]
fn the_last_execution_is_known_whatever_its_result() {
    let mut scenario = Scenario::of(&[every(100)]);
    scenario.succeed(100);
    scenario.revert([200]);
    let past = scenario.at(205, |rules, workflow| block_on(rules.past(workflow)).unwrap());
    assert_eq!((past.last, past.success), (Some(200), Some(100)));
}

#[test]
fn an_unknown_predecessor_is_searched_from_the_start_and_in_all_lanes() {
    let scenario = Scenario::new(&[every(100)], json!({ "replaces": [3] }));
    assert_eq!(scenario.due(200), Ok(200));
    let own = scenario.workflow.publication();
    assert_eq!(scenario.publications_read.take(), [Publication { id: 3, published_at: 0, overlap: true, ..own }, own]);
}

#[test]
fn a_predecessor_is_read_as_it_was_published() {
    let mut scenario = Scenario::of(&[orders()]);
    let published = scenario.workflow.publication();
    scenario.republish(1_500, &[every(100)], json!({}));
    assert_eq!(scenario.due(200), Ok(200));
    assert_eq!(scenario.publications_read.take()[0], published);
}

#[test]
fn an_entry_point_log_has_an_occurrences_result_only_in_its_lanes() {
    let module = Address::repeat_byte(4);
    let occurrence = Occurrence { workflow: WORKFLOW, slot: 200 };
    let outcome = |key: U256, success| {
        let event = UserOperationEvent {
            userOpHash: B256::ZERO,
            sender: ACCOUNT,
            paymaster: Address::ZERO,
            nonce: (key << 64) + U256::from(3),
            success,
            actualGasCost: U256::ZERO,
            actualGasUsed: U256::ZERO,
        };
        let log = event.encode_log_data();
        outcome_in(module, log.topics(), &log.data, occurrence)
    };
    for key in [nonce_keys(module, 7), nonce_keys(module, occurrence.lane())].concat() {
        assert_eq!([outcome(key, true), outcome(key, false)], [Some(true), Some(false)]);
    }
    for key in [nonce_keys(module, 8), nonce_keys(Address::repeat_byte(5), 7)].concat() {
        assert_eq!(outcome(key, true), None);
    }
}

#[test]
fn a_network_succeeds_at_most_eight_others() {
    let module = Address::with_last_byte;
    // Each module names the one below it. Module 20 has no such function, and module 30 cannot be read.
    let read = |of: Address| async move {
        if of == module(30) { Err(Unknown) } else { Ok((of != module(20)).then(|| module(of[19] - 1))) }
    };
    let lineage = |last| block_on(predecessors(module(last), read));
    assert_eq!(lineage(3), Ok(vec![module(2), module(1)]));
    assert_eq!(lineage(21), Ok(vec![module(20)]));
    assert_eq!(lineage(12), Ok((4..12).rev().map(module).collect()));
    assert_eq!(lineage(31), Err(Unknown));
}
