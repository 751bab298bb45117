//! Checks whether this network may attest a gossiped batch.

use alloy::primitives::Address;
use ditto_p2p::Acceptance;
use ditto_p2p::admission::Accepted;
use ditto_protocol::clock::Slot;
use ditto_protocol::consent::SigningDomain;
use ditto_protocol::edition::OutsideEdition;
use ditto_protocol::election::candidates;
use ditto_protocol::network::NetworkConfig;
use ditto_protocol::proposal::{BatchId, Malformed, ProposedBatch};
use ditto_protocol::task::TaskHashes;

/// Why a batch is refused. The label counts it.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error, strum::IntoStaticStr)]
#[strum(serialize_all = "snake_case")]
pub enum ProposalRejection {
    /// It is inconsistent.
    #[error(transparent)]
    Malformed(#[from] Malformed),
    /// Its slot has other rules than this release.
    #[error(transparent)]
    OutsideEdition(#[from] OutsideEdition),
    /// It names another aggregator or task definition than the network's.
    #[error("the proposal names another aggregator or task definition")]
    OtherNetwork,
    /// The operator set is not accepted yet, or any more.
    #[error("operator set {0} is not accepted")]
    UnknownSet(u32),
    /// The performer is not elected for the slot.
    #[error("{performer} is not elected for slot {slot}")]
    NotElected { performer: Address, slot: Slot },
    /// The slot is too far ahead.
    #[error("slot {0} is in the future")]
    Early(Slot),
    /// The slot is over, and its operations are no longer valid.
    #[error("slot {0} is over")]
    Late(Slot),
    /// More tasks or gas than one transaction of the network may have, or a task that must not be attempted in this
    /// slot.
    #[error("a task, or the whole batch, exceeds the network's limits")]
    Limits,
}

impl ProposalRejection {
    #[must_use]
    pub fn label(&self) -> &'static str {
        self.into()
    }

    /// The gossip verdict. Penalise the forwarder only for batches that every operator would reject at any time.
    /// Nodes do not all see a jailing or an announcement at the same moment; operators leave the check of a
    /// task's terms to the votes.
    #[must_use]
    pub fn acceptance(&self) -> Acceptance {
        match self {
            Self::Malformed(_) => Acceptance::Reject,
            Self::OutsideEdition(_)
            | Self::OtherNetwork
            | Self::UnknownSet(_)
            | Self::NotElected { .. }
            | Self::Early(_)
            | Self::Late(_)
            | Self::Limits => Acceptance::Ignore,
        }
    }
}

/// Checks a batch against network, sets and time. Checks that need curve operations come last. Also returns the hashes
/// of its tasks.
///
/// # Errors
/// When the batch is refused.
pub fn check(
    proposed: &ProposedBatch,
    network: &NetworkConfig,
    domain: &SigningDomain,
    accepted: &Accepted,
    now_ms: u64,
    slots_ahead: u64,
) -> Result<(BatchId, Vec<TaskHashes>), ProposalRejection> {
    let proposal = &proposed.proposal;
    let slot = proposal.slot;
    network.editions().check(slot)?;
    let network = network.at(slot);
    if proposal.aggregator != network.aggregator || proposal.taskDefinitionId != network.task_definition {
        return Err(ProposalRejection::OtherNetwork);
    }
    let now = network.schedule().slot_at_ms(now_ms).unwrap_or_default();
    if slot > now.saturating_add(slots_ahead) {
        return Err(ProposalRejection::Early(slot));
    }
    let valid_until = network.valid_until(slot);
    if valid_until.saturating_mul(1000) <= now_ms {
        return Err(ProposalRejection::Late(slot));
    }
    let set = accepted.set(proposal.setId).ok_or(ProposalRejection::UnknownSet(proposal.setId))?;
    let elected = candidates(set, slot, network.ranks);
    if !elected.iter().filter_map(|index| set.members.get(*index)).any(|member| member.signer == proposal.performer) {
        return Err(ProposalRejection::NotElected { performer: proposal.performer, slot });
    }
    // Operations that are valid for longer than the slot would keep the ledger waiting for as long as a performer
    // likes.
    let tasks_fit = proposed.tasks.iter().all(|task| {
        task.terms.valid_until <= valid_until
            && task.terms.valid_until.saturating_mul(1000) > now_ms
            && network.may_attempt(task.occurrence, slot)
    });
    if !network.fits(&proposed.tasks) || !tasks_fit {
        return Err(ProposalRejection::Limits);
    }
    Ok(proposed.check_and_hash(domain)?)
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used)]
    use std::sync::Arc;

    use super::*;
    use crate::testing::*;
    use ditto_p2p::admission::AcceptedSets;
    use ditto_protocol::election::performers;
    use ditto_protocol::operators::OperatorSet;

    fn judge(proposed: &ProposedBatch, now_ms: u64) -> Result<BatchId, ProposalRejection> {
        judge_by(operator_set(&[1; 6]), proposed, now_ms)
    }

    fn judge_by(set: Arc<OperatorSet>, proposed: &ProposedBatch, now_ms: u64) -> Result<BatchId, ProposalRejection> {
        let sets = AcceptedSets::new();
        sets.replace(vec![set]);
        check(proposed, &network(), &domain(), &sets.get(), now_ms, 1).map(|(id, _)| id)
    }

    #[test]
    fn only_an_elected_performers_batch_is_accepted() {
        let set = operator_set(&[1; 6]);
        let ranks = performers(&set, SLOT, 6);
        let good = propose(ranks[0], vec![task(1), task(2)]);
        assert_eq!(judge(&good, now_ms()), Ok(good.id(&domain())));
        assert!(judge(&propose(ranks[2], vec![task(1)]), now_ms()).is_ok(), "the last rank may step in");
        let outsider = judge(&propose(ranks[3], vec![task(1)]), now_ms()).unwrap_err();
        assert_eq!((outsider.label(), outsider.acceptance()), ("not_elected", Acceptance::Ignore));

        assert_eq!(judge(&good, now_ms() + 10_000), Err(ProposalRejection::Late(SLOT)));
        assert_eq!(judge(&good, now_ms() - 4_000), Err(ProposalRejection::Early(SLOT)));
        let mut forged = good.clone();
        forged.signature = propose(ranks[1], vec![task(1)]).signature;
        assert_eq!(judge(&forged, now_ms()), Err(ProposalRejection::Malformed(Malformed::Signature)));
        let mut passed_on = good.clone();
        passed_on.tasks[0].terms.valid_until -= 1;
        assert_eq!(
            judge(&passed_on, now_ms()),
            Err(ProposalRejection::Malformed(Malformed::BatchHash)),
            "the votes sign the changed terms"
        );
        let mut other = good.clone();
        other.proposal.setId = 9;
        assert_eq!(judge(&other, now_ms()), Err(ProposalRejection::UnknownSet(9)));
        let mut other = good;
        other.proposal.aggregator = Address::ZERO;
        assert_eq!(judge(&other, now_ms()), Err(ProposalRejection::OtherNetwork));
    }

    /// The operators elect by an earlier block.
    #[test]
    fn a_suspension_that_operators_have_not_seen_yet_loses_no_batch() {
        let set = operator_set(&[1; 6]);
        let ranks = performers(&set, SLOT, 6);
        let resting = [(set.members[ranks[0]].controller, u64::MAX)].into();
        for (rank, performer) in ranks.iter().take(4).enumerate() {
            let proposed = propose(*performer, vec![task(1)]);
            let judged = judge_by(Arc::new(set.with_resting(&resting)), &proposed, now_ms());
            assert!(judged.is_ok(), "rank {rank}: {judged:?}");
        }
    }

    #[test]
    fn tasks_that_would_wait_for_ever_or_do_not_fit_are_refused() {
        let performer = performers(&operator_set(&[1; 6]), SLOT, 1)[0];
        let mut long = task(1);
        long.terms.valid_until += 1;
        let mut heavy = task(1);
        heavy.op.call_gas = network().batch_gas;
        let mut foreign = task(1);
        foreign.occurrence.slot = SLOT - 1;
        for tasks in [vec![long], vec![heavy], vec![foreign], (1..=33).map(task).collect()] {
            let unfit = judge(&propose(performer, tasks), now_ms()).unwrap_err();
            assert_eq!((&unfit, unfit.acceptance()), (&ProposalRejection::Limits, Acceptance::Ignore));
        }
    }
}
