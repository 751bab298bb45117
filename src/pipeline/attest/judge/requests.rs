//! Answers requests for votes on parts of a batch.

use std::sync::Arc;

use ditto_daemon::stage::Outcome;
use ditto_p2p::{Acceptance, MessageToken};
use ditto_protocol::operators::OperatorSet;
use ditto_protocol::wire::Split;

use super::{Judge, OpenSlot};
use crate::pipeline::attest::partial_votes::AGGREGATOR;
use crate::pipeline::messages::{FIRST_STANDBYS, Judged};

/// Most requests for votes in parts that wait for their batch.
const MAX_WAITING_REQUESTS: usize = 64;

impl OpenSlot {
    /// The parts of a request that this operator signs.
    pub(super) fn parts(&mut self, split: &Split, requester: usize) -> Vec<Judged> {
        let Some(context) = &self.context else { return Vec::new() };
        let Some(voted) = self.voted.get_mut(&split.batch) else { return Vec::new() };
        let parts = voted.parts(split, requester);
        let judged = |verdicts| Judged {
            context: context.clone(),
            batch: voted.batch.clone(),
            id: split.batch,
            hashes: voted.hashes.clone(),
            verdicts,
            part: true,
        };
        parts.into_iter().map(judged).collect()
    }
}

impl Judge {
    /// Handles a request for votes in parts, from the aggregator or one of the first standbys: signs the parts that
    /// match this operator's verdicts, now or once the batch is judged.
    pub(super) async fn on_request(&mut self, split: Split, token: Option<MessageToken>) -> Outcome {
        let id = split.batch;
        let has_batch =
            |open: &OpenSlot| open.voted.contains_key(&id) || open.waiting.iter().any(|waiting| waiting.id == id);
        let open = self.open.iter().find(|(_, open)| has_batch(open)).map(|(slot, open)| (*slot, &open.context));
        let signer = split.signer(&self.domain);
        let aggregators = match open {
            Some((slot, _)) => vec![self.network.at(slot).aggregator],
            None => self.network.aggregators(self.clock.current().unwrap_or_default()),
        };
        let requester = if signer.is_some_and(|signer| aggregators.contains(&signer)) {
            AGGREGATOR
        } else {
            let has_signer = |set: &Arc<OperatorSet>| set.members.iter().any(|member| Some(member.signer) == signer);
            let rank = |slot, set: &OperatorSet| set.standby_rank(slot, signer?).filter(|rank| *rank < FIRST_STANDBYS);
            match open {
                Some((slot, Some(context))) if let Some(rank) = rank(slot, &context.set) => AGGREGATOR + 1 + rank,
                _ if self.last_set.as_ref().is_some_and(has_signer) => {
                    self.report(token, Acceptance::Ignore);
                    return "asked_out_of_turn";
                }
                _ => {
                    // An unknown requester may be known to nodes with another operator set.
                    self.report(token, if signer.is_none() { Acceptance::Reject } else { Acceptance::Ignore });
                    return "forged";
                }
            }
        };
        let slot = open.map(|(slot, _)| slot);
        self.report(token, Acceptance::Accept);
        let Some(open) = slot.and_then(|slot| self.open.get_mut(&slot)) else { return "asked_in_vain" };
        if !open.voted.contains_key(&id) {
            if open.pending_requests.len() >= MAX_WAITING_REQUESTS {
                return "asked_in_vain";
            }
            open.pending_requests.push((split, requester));
            return "asked_early";
        }
        let parts = open.parts(&split, requester);
        if parts.is_empty() {
            return "asked_in_vain";
        }
        for judged in parts {
            self.send_to_sign(judged).await;
        }
        "asked"
    }
}
