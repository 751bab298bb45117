//! Votes in parts, on the aggregator's request.
//!
//! When the votes on a batch disagree, the aggregator requests votes on parts of it. An operator signs a part if it
//! matches its earlier verdicts on every task in it: that repeats verdicts, so the journal finds no conflict. An
//! operator that disagrees signs nothing. The number of signatures is bounded by the number of tasks, whatever is
//! requested. When the aggregator fails, the first standbys of the slot may send requests, too; each has its own
//! budget.

use std::sync::Arc;

use alloy::primitives::B256;
use ditto_protocol::proposal::ProposedBatch;
use ditto_protocol::verdict::{Verdict, VerdictVector};
use ditto_protocol::wire::Split;

use crate::pipeline::messages::FIRST_STANDBYS;

/// Most further votes on one task per requester: it asks twice, and may restart in between.
const MAX_PARTIAL_VOTES: u8 = 4;
/// The possible requesters: the aggregator, and the slot's first standbys.
const REQUESTERS: usize = 1 + FIRST_STANDBYS;

/// The index of the network's aggregator among the requesters; the standbys follow.
pub const AGGREGATOR: usize = 0;

/// A batch that this operator voted on.
#[derive(Debug)]
pub struct Voted {
    pub batch: Arc<ProposedBatch>,
    /// The userOpHash of every task.
    pub hashes: Arc<[B256]>,
    pub verdicts: VerdictVector,
    /// Number of further votes on each task, per requester.
    further_votes: [Vec<u8>; REQUESTERS],
}

impl Voted {
    #[must_use]
    pub fn new(batch: Arc<ProposedBatch>, hashes: Arc<[B256]>, verdicts: VerdictVector) -> Self {
        let further_votes = std::array::from_fn(|_| vec![0; verdicts.0.len()]);
        Self { batch, hashes, verdicts, further_votes }
    }

    /// The requested parts that this operator signs: those that match its verdicts, within the requester's budget.
    pub fn parts(&mut self, split: &Split, requester: usize) -> Vec<VerdictVector> {
        let mut parts = Vec::new();
        let Some(further_votes) = self.further_votes.get_mut(requester) else { return parts };
        for vector in &split.vectors {
            let decided = || vector.0.iter().enumerate().filter(|(_, verdict)| **verdict != Verdict::Abstain);
            let agrees = vector.0.len() == self.verdicts.0.len()
                && decided().all(|(task, verdict)| self.verdicts.0[task] == *verdict)
                && decided().all(|(task, _)| further_votes[task] < MAX_PARTIAL_VOTES);
            if agrees {
                for (task, _) in decided() {
                    further_votes[task] += 1;
                }
                parts.push(vector.clone());
            }
        }
        parts
    }
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used)]
    use super::*;
    use crate::pipeline::attest::fixtures::empty_batch;
    use ditto_protocol::proposal::BatchId;
    use proptest::prelude::*;

    fn vector(bytes: &[u8]) -> VerdictVector {
        VerdictVector::from_bytes(bytes).unwrap()
    }

    fn voted(bytes: &[u8]) -> Voted {
        Voted::new(empty_batch(0), vec![B256::ZERO; bytes.len()].into(), vector(bytes))
    }

    fn split(vectors: &[&[u8]]) -> Split {
        let vectors = vectors.iter().map(|bytes| vector(bytes)).collect();
        Split { batch: BatchId { proposal: B256::ZERO, index: 0 }, round: 0, vectors, signature: [0; 65] }
    }

    #[test]
    fn only_earlier_verdicts_are_signed_again() {
        let mut voted = voted(&[0, 3, 255, 0]);
        let asked =
            split(&[&[0, 255, 255, 255], &[255, 0, 255, 255], &[255, 255, 0, 255], &[255, 255, 255, 3], &[0, 0]]);
        assert_eq!(voted.parts(&asked, AGGREGATOR), [vector(&[0, 255, 255, 255])]);
        assert_eq!(voted.parts(&split(&[&[255, 3, 255, 0]]), AGGREGATOR), [vector(&[255, 3, 255, 0])]);
        assert!(
            voted.parts(&split(&[&[255, 4, 255, 255]]), AGGREGATOR).is_empty(),
            "a rejection for another reason is another verdict"
        );
    }

    #[test]
    fn a_requester_cannot_use_up_the_budget_of_another() {
        let (mut voted, question) = (voted(&[0, 0]), split(&[&[0, 255]]));
        let answered = |voted: &mut Voted, asker| (0..9).filter(|_| !voted.parts(&question, asker).is_empty()).count();
        for asker in 0..REQUESTERS {
            assert_eq!(answered(&mut voted, asker), usize::from(MAX_PARTIAL_VOTES));
        }
        assert_eq!(answered(&mut voted, REQUESTERS), 0, "an additional requester has no budget");
    }

    proptest! {
        #[test]
        fn requests_yield_a_bounded_number_of_signatures_and_no_new_verdict(
            own in proptest::collection::vec(prop_oneof![Just(0u8), Just(3u8), Just(255u8)], 1..6),
            asked in proptest::collection::vec(
                proptest::collection::vec(proptest::collection::vec(prop_oneof![Just(0u8), Just(3u8), Just(255u8)], 1..6), 0..4),
                0..20,
            ),
        ) {
            let mut voted = voted(&own);
            let mut signed = vec![0u8; own.len()];
            for vectors in asked {
                let vectors: Vec<&[u8]> = vectors.iter().map(Vec::as_slice).collect();
                for part in voted.parts(&split(&vectors), AGGREGATOR) {
                    for (at, byte) in part.bytes().into_iter().enumerate().filter(|(_, byte)| *byte != 255) {
                        prop_assert_eq!(byte, own[at]);
                        signed[at] += 1;
                    }
                }
            }
            prop_assert!(signed.iter().all(|times| *times <= MAX_PARTIAL_VOTES));
        }
    }
}
