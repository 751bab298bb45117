//! Announced changes of the validity and the pin lag lose nothing, and repeat nothing.

use std::assert_matches;

use ditto_protocol::network::{ChainChange, Change};

use super::*;

/// Each value rises and falls.
fn changing(network: NetworkConfig) -> NetworkConfig {
    let change = |(slot, validity, pin_lag_seconds)| {
        let chains = [(CHAIN, ChainChange { pin_lag_seconds })].into();
        (slot, Change { validity_slots: Some(validity), chains, ..Change::default() })
    };
    network.adopt_changes([(310, 7, 8), (325, 2, 1), (333, 4, 5)].map(change).into());
    network
}

#[tokio::test(start_paused = true)]
async fn a_serial_workflow_gets_each_event_once() {
    let (bench, blocks) = (Bench::new(), 604..680);
    bench.chain().logs = blocks.clone().map(|block| (block, 1)).collect();
    let (operator, workflow) = (bench.operator_of(changing(network()), 1), Arc::new(workflow(vec![event(None)])));
    let mut seen = Vec::new();
    for slot in 300..360 {
        let pin = (operator.occurrences.pin_times(CHAIN).at(slot) - GENESIS) / BLOCK_SECONDS;
        for due in operator.candidates(slot, &workflow).await {
            assert!(due.evidence.is_ok(), "slot {slot}");
            // The EntryPoint refuses an operation whose pin did not show the last one.
            if bench.chain().executed.iter().all(|(_, block, _)| *block <= pin) {
                let block = slot * SLOT_SECONDS / BLOCK_SECONDS + 1;
                bench.chain().execute(slot, block, true, recorded(slot, &due.events.owed, true));
                seen.extend(due.events.owed.logs.iter().map(|log| log.block_number));
            }
        }
    }
    assert_eq!(seen, blocks.collect::<Vec<_>>());
}

#[tokio::test(start_paused = true)]
async fn an_overlapping_workflow_with_a_limit_serves_a_due_time_once() {
    for due_slot in 303..340 {
        let bench = Bench::new();
        let operator = bench.operator_of(changing(network()), 1);
        for slot in 300..370 {
            if !operator.due(slot, vec![every(due_slot), limit(9, 0)]).await.is_empty() {
                bench.chain().spent.push(slot);
            }
        }
        let spent = bench.chain().spent.clone();
        assert_matches!(spent[..], [slot] if slot >= due_slot, "{due_slot}: {spent:?}");
    }
}
