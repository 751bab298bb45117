//! In random histories, an answer that the mirror has not reported as stale equals the node's `eth_call`.
//!
//! `ditto-sim` cannot check this: it has one thread, and its calls run at the simulated node.

use std::collections::BTreeMap;

use alloy::primitives::Bytes;
use ditto_chain::mirror::Ran;
use ditto_chain::{Request, RpcError};
use ditto_daemon::stage::Deadline;
use futures::future::join_all;
use rand::prelude::*;
use serde_json::json;

use crate::mirror::{Followed, call, contract, word};
use crate::{config, rpc};

const STEPS: usize = 40;
/// The slots of each contract. Values have the same range, so that they can name slots.
const SLOTS: u64 = 4;
/// What each contract returns for the value in the slot that the call names. These codes begin at offset 0x13.
const READS: [&str; 7] = [
    // The value.
    "",
    // The end of a list of three slots.
    "5454",
    // The answer of the first or second contract, for an even or odd value.
    "5f355f52 60205f60205f 84600116 62c0c00001 5afa 5f51",
    // The balance of the contract with this number.
    "62c0c00001 31",
    // The value, or a revert if it is zero.
    "80601a57 5f5ffd 5b",
    // The value, or the time if it is zero.
    "80601857 42 5b",
    // The code hash of one of the last two contracts, or of an account that only exists once it is paid.
    "62c0c00501 3f",
];
const CONTRACTS: u8 = READS.len() as u8;
const QUERIES: u64 = CONTRACTS as u64 * SLOTS;

/// With two words the contract stores the second in the slot that the first names; with one it reads.
fn code(read: &str) -> String {
    format!("0x3660401415600f57 6020355f355500 5b5f3554 {read} 5f5260205ff3").replace(' ', "")
}

/// Makes the changes of the next block.
async fn write(chain: &Followed, random: &mut StdRng) {
    if random.random_bool(0.1) {
        // The first two stay, so that no call is recursive.
        let (address, code) = (contract(random.random_range(2..CONTRACTS)), code(READS.choose(random).unwrap()));
        chain.anvil.ask("anvil_setCode", json!([address, code])).await;
    }
    for _ in 0..random.random_range(0..6) {
        let to = random.random_range(0..CONTRACTS + 2);
        chain.send(to, random.random_range(0..SLOTS), random.random_range(0..SLOTS)).await;
    }
}

async fn follow(seed: u64, trace_from: usize) {
    let random = &mut StdRng::seed_from_u64(seed);
    let mut chain = Followed::start(&READS.map(code).each_ref().map(String::as_str), trace_from).await;
    let node = rpc(&config(&[&chain.proxy]));
    let to = |id: u64| (id / SLOTS) as u8;
    // The answers by query, and whether they are volatile.
    let mut kept = BTreeMap::<u64, (Result<Bytes, Bytes>, bool)>::new();
    let (mut snapshots, mut skipped) = (Vec::new(), 0);
    for step in 0..STEPS {
        if step > 0 && random.random_bool(0.2) {
            let undone = snapshots.split_off(snapshots.len().saturating_sub(random.random_range(1..=3)));
            assert_eq!(chain.anvil.ask("evm_revert", json!([undone[0]])).await, true);
        }
        snapshots.push(chain.anvil.ask("evm_snapshot", json!([])).await);
        // Blocks between two pins. Tracing them needs their headers.
        while random.random_bool(0.3) {
            write(&chain, random).await;
            chain.seconds += 1;
            chain.anvil.mine(chain.seconds).await;
            chain.rpc.ask(Request::block(chain.anvil.block("latest").await.number)).await.unwrap();
        }
        write(&chain, random).await;
        let (stale, missed_a_change) = chain.step().await;
        assert!(!missed_a_change, "seed {seed}, step {step}");
        kept.retain(|id, (_, is_volatile)| !*is_volatile && !stale.contains(id));
        let forgotten = if random.random_bool(0.1) { 0.8 } else { 0.05 };
        for id in (0..QUERIES).filter(|_| random.random_bool(forgotten)) {
            chain.mirror.forget(id);
            kept.remove(&id);
        }
        skipped += kept.len();

        // Some queries wait for a later pin, as in a busy slot.
        let due = (0..QUERIES).filter(|id| random.random_bool(0.7) && !kept.contains_key(id));
        let jobs = due.map(|id| call(id, to(id), id % SLOTS)).collect();
        for (job, ran) in chain.mirror.run(jobs, Deadline::NONE).await {
            assert_ne!(ran, Ran::NeedsGas, "seed {seed}, step {step}, query {}", job.id);
            if let Ran::Answered { returned, is_volatile, .. } = ran {
                kept.insert(job.id, (returned, is_volatile));
            }
        }

        let pin = chain.anvil.block("latest").await.hash;
        let ask = |id: &u64| node.ask(Request::call(contract(to(*id)), word(id % SLOTS).as_slice(), pin));
        for ((id, (ours, _)), answer) in kept.iter().zip(join_all(kept.keys().map(ask)).await) {
            let theirs = match answer {
                Err(RpcError::Reverted(data)) => Err(data),
                answer => Ok(serde_json::from_str(answer.unwrap().get()).unwrap()),
            };
            assert_eq!(*ours, theirs, "seed {seed}, step {step}, query {id}");
        }
    }
    assert!(skipped > STEPS * QUERIES as usize / 4, "seed {seed}: only {skipped} answers were kept");
    assert_eq!(chain.proxy.asked("debug_traceBlockByHash") > 0, trace_from == 0, "seed {seed}");
}

#[tokio::test]
async fn kept_answers_equal_the_nodes_with_traces() {
    for seed in 0..3 {
        follow(seed, 0).await;
    }
}

#[tokio::test]
async fn kept_answers_equal_the_nodes_without_traces() {
    for seed in 3..5 {
        follow(seed, usize::MAX).await;
    }
}
