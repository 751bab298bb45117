//! Chooses the pin when the endpoints of a chain disagree.
//!
//! When a pin is taken, every available endpoint reports its block at that number. The block that most endpoints
//! have is the pin; on a tie, the block of the endpoint that comes first in the configuration. Endpoints with
//! another block, or none, are set aside for that pin, so that a slot reads one block of each chain whichever
//! endpoint answers.

use std::collections::{HashMap, VecDeque};
use std::sync::Arc;
use std::time::{Duration, Instant};

use alloy::eips::BlockNumHash;
use alloy::primitives::B256;
use futures::StreamExt;
use futures::stream::FuturesUnordered;

use crate::endpoint::health::Aside;
use crate::endpoint::{Endpoint, Sending};
use crate::wire::jsonrpc::{Reply, block_hash};
use crate::{Request, Rpc};

/// How many agreed blocks are remembered: more than the pins of overlapping slots.
const REMEMBERED: usize = 8;

/// The last blocks on which the endpoints agreed.
#[derive(Debug, Default)]
pub(super) struct Agreed(VecDeque<B256>);

/// An endpoint's block at a given number.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum BlockAt {
    /// This block.
    Has(B256),
    /// No block yet.
    Lacks,
}

/// The winning block, and the endpoints to set aside for it. `None` when no endpoint has a block. The answers are
/// in the order of the configuration.
pub(super) fn count_votes(answers: &[Option<BlockAt>]) -> Option<(B256, Vec<(usize, Aside)>)> {
    let mut votes: HashMap<B256, usize> = HashMap::new();
    let reported = || {
        answers.iter().filter_map(|answer| match answer {
            Some(BlockAt::Has(hash)) => Some(*hash),
            _ => None,
        })
    };
    for hash in reported() {
        *votes.entry(hash).or_default() += 1;
    }
    let most = votes.values().copied().max()?;
    let winner = reported().find(|hash| votes.get(hash) == Some(&most))?;
    let aside = answers.iter().enumerate().filter_map(|(index, answer)| match answer {
        Some(BlockAt::Has(hash)) if *hash != winner => Some((index, Aside::Contradicts)),
        Some(BlockAt::Lacks) => Some((index, Aside::Unknown)),
        _ => None,
    });
    Some((winner, aside.collect()))
}

impl Rpc {
    /// Whether this block is canonical for most endpoints that answer in time. An agreed block stays agreed.
    /// `false` means that most endpoints have another block at that number; the endpoints that have this one are
    /// then set aside.
    pub async fn agree(&self, block: BlockNumHash) -> bool {
        let endpoints = self.endpoints();
        // The only endpoint reported this block itself.
        if endpoints.len() == 1 {
            return true;
        }
        // One vote at a time: concurrent callers wait for its result.
        let mut agreed = self.agreed.lock().await;
        if agreed.0.contains(&block.hash) {
            return true;
        }
        let answers = self.answers(&endpoints, block.number).await;
        let Some((winner, aside)) = count_votes(&answers) else {
            // No endpoint answers; reads at this block will report the error.
            return true;
        };
        for (endpoint, answer) in endpoints.iter().zip(&answers) {
            if *answer == Some(BlockAt::Has(winner)) {
                endpoint.health().agrees(winner);
            }
        }
        for (index, why) in aside {
            if let Some(endpoint) = endpoints.get(index) {
                endpoint.set_aside(if why == Aside::Unknown { block.hash } else { winner }, why);
            }
        }
        if winner != block.hash {
            metrics::counter!("ditto_rpc_pins_outvoted_total", "chain" => self.chain().to_string()).increment(1);
            tracing::warn!(chain = self.chain(), number = block.number, ours = %block.hash, %winner, "most endpoints have another block at the pin; theirs is taken");
            self.head_in_doubt.notify_one();
            return false;
        }
        if agreed.0.len() == REMEMBERED {
            agreed.0.pop_front();
        }
        agreed.0.push_back(block.hash);
        true
    }

    /// Each endpoint's block at this number; `None` for endpoints that are paused or too slow.
    async fn answers(&self, endpoints: &Arc<[Endpoint]>, number: u64) -> Vec<Option<BlockAt>> {
        let now = Instant::now();
        let mut answers = vec![None; endpoints.len()];
        let mut asked = FuturesUnordered::new();
        for (index, endpoint) in endpoints.iter().enumerate() {
            if endpoint.health().paused(now).is_none() && !endpoint.chain_id_check.is_left_out(now) {
                let endpoints = endpoints.clone();
                // A separate task, so that a late answer still marks its endpoint as available.
                let answer = tokio::spawn(async move {
                    // An endpoint that fails has no vote. It records the fault itself.
                    let replies =
                        endpoints.get(index)?.send(&[&Request::block(number)], Sending::PATIENT).await.ok()?;
                    match replies.into_iter().next()? {
                        Reply::Result(block) => Some(block_hash(&block).map_or(BlockAt::Lacks, BlockAt::Has)),
                        Reply::Error(_) | Reply::None => None,
                    }
                });
                asked.push(async move { (index, answer.await.ok().flatten()) });
            }
        }
        let wait = Duration::from_millis(self.limits.agree_ms).min(self.timeout());
        let end = tokio::time::Instant::now() + wait;
        while let Ok(Some((index, answer))) = tokio::time::timeout_at(end, asked.next()).await {
            if let Some(entry) = answers.get_mut(index) {
                *entry = answer;
            }
        }
        answers
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    const A: B256 = B256::repeat_byte(0xa);
    const B: B256 = B256::repeat_byte(0xb);

    fn has(hash: B256) -> Option<BlockAt> {
        Some(BlockAt::Has(hash))
    }

    #[test]
    fn the_majority_wins_and_the_first_endpoint_breaks_ties() {
        let lacks = Some(BlockAt::Lacks);
        assert_eq!(count_votes(&[has(A), has(B), has(B)]), Some((B, vec![(0, Aside::Contradicts)])));
        assert_eq!(count_votes(&[has(A), has(B)]), Some((A, vec![(1, Aside::Contradicts)])));
        assert_eq!(count_votes(&[None, has(B), has(A)]), Some((B, vec![(2, Aside::Contradicts)])));
        assert_eq!(
            count_votes(&[lacks, has(B), None]),
            Some((B, vec![(0, Aside::Unknown)])),
            "an endpoint that lags does not decide"
        );
        assert_eq!(count_votes(&[None, lacks]), None);
    }

    proptest! {
        #[test]
        fn the_winner_has_most_votes_and_dissenters_are_set_aside(answers in prop::collection::vec(0u8..5, 1..8)) {
            let answers: Vec<_> = answers.into_iter().map(|kind| match kind {
                0 => None,
                1 => Some(BlockAt::Lacks),
                kind => has(B256::repeat_byte(kind)),
            }).collect();
            let votes = |hash| answers.iter().filter(|answer| **answer == has(hash)).count();
            if let Some((winner, aside)) = count_votes(&answers) {
                for (index, answer) in answers.iter().enumerate() {
                    let useless = aside.iter().any(|(other, _)| *other == index);
                    prop_assert_eq!(useless, answer.is_some() && *answer != has(winner));
                    if let Some(BlockAt::Has(hash)) = answer {
                        prop_assert!(votes(*hash) <= votes(winner));
                    }
                }
            } else {
                prop_assert!(!answers.iter().any(|answer| matches!(answer, Some(BlockAt::Has(_)))));
            }
        }
    }
}
