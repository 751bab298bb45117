//! Detects reports that this operator signed a batch on which it had to stay silent.

use alloy::eips::BlockNumHash;
use alloy::primitives::{Address, B256};
use alloy::sol_types::SolEvent;
use ditto_chain::bindings::attestation_center::AttestationCenter::BatchCertified;
use ditto_chain::{LogEntry, LogFilter};
use ditto_protocol::clock::Slot;
use ditto_protocol::operators::OperatorSet;
use ditto_stake::ReadError;
use ditto_stake::bindings::treasury::Rewards::Exposed;
use ditto_stake::rewards::attention::{is_silent, shown};
use ditto_stake::rewards::{Certified, Place, Submission};

use super::{Reporter, Rule};

/// Counts exposures, which cost this operator an epoch's pay as an attester.
const EXPOSURES: &str = "ditto_operator_exposures_total";
/// Blocks before an exposure in which its certificate is searched: reporters need a few minutes at most.
const LOOKBACK_BLOCKS: u64 = 4_096;
/// Most exposures that one check examines. Anybody can send false ones, and each costs some requests.
const MAX_EXPOSURES: usize = 16;

/// Starts the counter at zero.
pub(crate) fn describe() {
    metrics::describe_counter!(
        EXPOSURES,
        "Batches that this operator signed although an attention check required silence, as proven on the chain."
    );
    metrics::counter!(EXPOSURES).increment(0);
}

impl Reporter {
    /// Examines the exposures from this block on.
    pub(super) async fn check_exposures(&self, rule: &Rule, from: u64, to: BlockNumHash) -> Result<(), ReadError> {
        let logs = |address, topics, from| {
            let filter = LogFilter { address: vec![address], topics, from, to: to.number };
            async move { self.chain.logs(to, &filter).await }
        };
        let exposed = logs(rule.rewards, vec![vec![Exposed::SIGNATURE_HASH]], from).await?;
        for exposed in exposed.iter().filter_map(decode_exposure).take(MAX_EXPOSURES) {
            let topics = vec![vec![BatchCertified::SIGNATURE_HASH], vec![exposed.proposal]];
            let certificates =
                logs(self.domain.attestation_center, topics, from.saturating_sub(LOOKBACK_BLOCKS)).await?;
            let locations = certificates.iter().filter_map(Place::of);
            for location in locations.filter(|location| location.event.index == exposed.index) {
                let Some(submission) = Submission::read(&self.chain, &self.domain, location).await? else { continue };
                let Some(proofs) = submission.approved() else { continue };
                let certified = submission.certified;
                let set = self.sets.set(certified.proposal.setId, to.hash).await?;
                let slot = certified.proposal.slot;
                let attention = rule.attention(self.schedule.start_seconds(slot));
                if is_exposed(self.signer.address(), &certified, &set, &proofs, &exposed.runs, attention) {
                    report_exposure(slot, exposed.witness);
                }
            }
        }
        Ok(())
    }
}

fn decode_exposure(log: &LogEntry) -> Option<Exposed> {
    Exposed::decode_log_data(&alloy::primitives::LogData::new(log.topics.clone(), log.data.clone())?).ok()
}

fn report_exposure(slot: Slot, reporter: Address) {
    metrics::counter!(EXPOSURES).increment(1);
    tracing::error!(
        slot, witness = %reporter,
        "this operator signed a batch although it had to stay silent: it loses the epoch's pay as an attester"
    );
}

/// Whether these runs prove that the operator with this delegated signer should not have signed the certificate.
fn is_exposed(
    signer: Address,
    certified: &Certified,
    set: &OperatorSet,
    proofs: &[B256],
    runs: &[u8],
    attention: u16,
) -> bool {
    let mut signers = certified.signers().filter_map(|index| set.members.get(index));
    let Some(own) = signers.find(|member| member.signer == signer) else { return false };
    shown(runs, proofs).is_some_and(|secret| is_silent(secret, own.controller, attention))
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use ditto_protocol::operators::Member;

    use super::super::tests::ran;
    use super::super::{Attention, Rule};
    use super::*;

    #[test_fork::test]
    fn only_a_signer_that_had_to_be_silent_is_exposed_and_only_by_matching_runs() {
        let (task, run) = ran(1, B256::repeat_byte(9));
        let attention = Attention::default();
        attention.set_rule(Some(Rule::always(2)));
        attention.note(&task, &run);
        let (proofs, runs) = ([task.proof()], attention.runs([task.proof()]).unwrap());
        let set = ditto_testing::operator_set(&[1; 16]);
        let secret = shown(&runs, &proofs).unwrap();
        let (silent, others): (Vec<_>, Vec<_>) =
            set.members.iter().partition(|member| is_silent(secret, member.controller, 2));
        assert!(!silent.is_empty() && !others.is_empty());

        let proposal =
            ditto_testing::propose(&ditto_testing::domain(), &ditto_testing::signer_key(0), 7, vec![task]).proposal;
        let certified = |bits: u8| Certified {
            proposal: proposal.clone(),
            executed: 1,
            signers: vec![bits; 2].into(),
            sender: Address::ZERO,
        };
        let exposed = |member: &Member, bits, proofs: &[B256]| {
            is_exposed(member.signer, &certified(bits), &set, proofs, &runs, 2)
        };
        assert!(silent.iter().all(|member| exposed(member, 0xff, &proofs)));
        assert!(!others.iter().any(|member| exposed(member, 0xff, &proofs)));
        assert!(!silent.iter().any(|member| exposed(member, 0, &proofs)), "they did not sign");
        assert!(!silent.iter().any(|member| exposed(member, 0xff, &[B256::ZERO])), "the runs are of another batch");

        let counted = || ditto_core::telemetry::measured("ditto_operator_exposures_total", &[]);
        let before = counted();
        report_exposure(7, Address::ZERO);
        assert!(counted() >= before + 1.0);
    }
}
