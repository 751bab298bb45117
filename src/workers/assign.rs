//! Rendezvous hashing with a cap on load: a workflow goes to the worker that ranks it highest and has room.
//!
//! A script thus goes to the same worker in every slot, which keeps that worker's cache warm, and a worker that joins
//! or leaves moves only its own share. No worker gets more than 110% of an even share, plus 16 scripts.

use ditto_protocol::task::WorkflowId;

/// A worker gets at most this much of its even share,
const CAP_PERCENT: usize = 110;
/// plus this many scripts. A few more are cheaper than moving them to a worker with cold caches.
const SLACK: usize = 16;

/// A well-distributed hash of two numbers, equal in every process: the output function of SplitMix64.
#[must_use]
pub fn mix(seed: u64, value: u64) -> u64 {
    let word = seed.wrapping_add(value.wrapping_mul(0x9e37_79b9_7f4a_7c15));
    let word = (word ^ (word >> 30)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
    let word = (word ^ (word >> 27)).wrapping_mul(0x94d0_49bb_1331_11eb);
    word ^ (word >> 31)
}

/// Divides the items among the workers with these seeds, and returns each worker's share. `seeds` must not be empty.
pub(super) fn assign<T>(seeds: &[u64], items: Vec<(WorkflowId, T)>) -> Vec<Vec<(WorkflowId, T)>> {
    let cap = (items.len() * CAP_PERCENT).div_ceil(100 * seeds.len().max(1)) + SLACK;
    let mut shares: Vec<Vec<_>> = seeds.iter().map(|_| Vec::new()).collect();
    for item in items {
        let with_room = seeds.iter().zip(&mut shares).filter(|(_, share)| share.len() < cap);
        if let Some((_, share)) = with_room.max_by_key(|(seed, _)| mix(**seed, item.0)) {
            share.push(item);
        }
    }
    shares
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use super::*;

    fn owners(workers: u64, ids: impl Iterator<Item = WorkflowId>) -> BTreeMap<WorkflowId, u64> {
        let seeds: Vec<u64> = (0..workers).map(|worker| mix(7, worker)).collect();
        let shares = assign(&seeds, ids.map(|id| (id, ())).collect());
        shares
            .into_iter()
            .zip(0..)
            .flat_map(|(share, worker)| share.into_iter().map(move |(id, ())| (id, worker)))
            .collect()
    }

    #[test]
    fn only_the_share_of_a_joining_or_leaving_worker_moves() {
        for workers in 1..8 {
            let (before, after) = (owners(workers, 0..20_000), owners(workers + 1, 0..20_000));
            assert!(before.iter().all(|(id, owner)| [*owner, workers].contains(&after[id])));
            let moved = after.values().filter(|owner| **owner == workers).count() as u64;
            assert!((18_000..22_000).contains(&(moved * (workers + 1))), "{moved}");
        }
    }

    #[test]
    fn workflows_that_prefer_one_worker_overflow_to_the_others() {
        let of_first = owners(4, 0..20_000).into_iter().filter(|(_, owner)| *owner == 0).map(|(id, _)| id);
        let capped = owners(4, of_first.take(4_000));
        assert_eq!((capped.len(), capped.values().filter(|owner| **owner == 0).count()), (4_000, 1_100 + SLACK));
    }
}
