#![allow(clippy::unwrap_used)]

use alloy::primitives::keccak256;
use ditto_protocol::BASE_ID;
use serde_json::json;

use super::*;
use crate::pipeline::messages::SlotContext;

const VALIDITY: u64 = 10;

fn base() -> NetworkConfig {
    let network = json!({
        "name": "test", "target_chain": BASE_ID, "genesis_seconds": 0, "slot_seconds": 1, "aggregator": Address::ZERO,
    });
    serde_json::from_value(network).unwrap()
}

/// A task with about this many bytes that do not compress.
fn task(workflow: u64, bytes: usize, proposed: u64) -> Task {
    let mut task = ditto_fixtures::task(workflow, 1);
    let words = (0..bytes / 32).map(|index| keccak256(index.to_be_bytes()));
    task.op.call_data = words.flat_map(|word| word.0).collect();
    task.terms.valid_after = proposed;
    task.terms.valid_until = proposed + VALIDITY;
    task
}

fn small_tasks(count: u64, proposed: u64) -> Vec<Task> {
    (1..=count).map(|workflow| task(workflow, 64, proposed)).collect()
}

/// Approves a batch, and returns it when it has expired; `None` if it does not count.
fn expired(limit: &ByteLimit, tasks: &[Task]) -> Option<Batch> {
    limit.approved(&Vec::from_iter(tasks), SlotContext::bare(1).head, Duration::ZERO);
    limit.overdue(tasks[0].terms.valid_until + CANCELLATION_SECONDS).pop()
}

/// Lets a sequencer skip a batch, and returns its size.
fn expire(limit: &ByteLimit, tasks: &[Task]) -> usize {
    let Some(batch) = expired(limit, tasks) else { return 0 };
    limit.0.lock().expire(&batch, batch.valid_until, VALIDITY);
    batch.bytes
}

#[test]
fn an_expired_batch_halves_the_limit_which_then_grows_back_to_the_known_one() {
    let limit = ByteLimit::default();
    let at = |time| limit.at(&base(), time, VALIDITY).limit;
    assert_eq!(at(100), 20_000);
    let half = expire(&limit, &small_tasks(20, 100)) / 2;
    assert_eq!([110, 149, 150, 160, 1_000_000].map(at), [half, half, 2 * half, 4 * half, 20_000]);
}

#[test]
fn batches_that_waited_behind_the_expired_one_do_not_count() {
    let limit = ByteLimit::default();
    let half = expire(&limit, &small_tasks(20, 100)) / 2;
    expire(&limit, &small_tasks(2, 105));
    assert_eq!(limit.at(&base(), 115, VALIDITY).limit, half);
}

#[test]
fn another_performer_s_large_batch_does_not_raise_the_limit() {
    let limit = ByteLimit::default();
    let half = expire(&limit, &small_tasks(20, 100)) / 2;
    expire(&limit, &small_tasks(100, 115));
    assert_eq!(limit.at(&base(), 125, VALIDITY).limit, half);
}

#[test]
fn a_batch_is_not_too_large_if_one_of_its_size_has_just_executed() {
    let limit = ByteLimit::default();
    let executed = expired(&limit, &small_tasks(20, 99)).unwrap();
    limit.0.lock().include(&executed, 109);
    expire(&limit, &small_tasks(20, 100));
    assert_eq!(limit.at(&base(), 110, VALIDITY).limit, 20_000);
}

#[test]
fn a_call_that_is_never_included_is_tried_ever_more_rarely_and_small_ones_always() {
    let limit = ByteLimit::default();
    let mut tries = 0;
    let mut time = 100;
    while time < 100_000 {
        let bytes = limit.at(&base(), time, VALIDITY);
        assert!(bytes.allows(&task(1, 64, time)) && !bytes.allows(&task(2, 32_000, time)));
        assert!(bytes.limit > 4_000, "the others' batches stay large");
        if bytes.allows(&task(1, 10_000, time)) {
            tries += 1;
            expire(&limit, &[task(1, 10_000, time)]);
            // A smaller operation that executes does not end its wait.
            let smaller = expired(&limit, &[task(1, 1_100, time + 11)]).unwrap();
            limit.0.lock().include(&smaller, time);
        }
        time += VALIDITY;
    }
    assert_eq!(tries, 12);
}
