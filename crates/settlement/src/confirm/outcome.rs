//! Reads the outcomes of a batch's tasks from the chain's logs, without I/O.
//!
//! An operation's outcome is its UserOperationEvent, in any transaction. An event of another operation with the
//! same account and nonce supersedes it, because the chain executes one operation per nonce. A rejected task's
//! outcome is TaskRejected. OperationFailed gives the reason of a failed handover, which uses up nothing and may
//! still succeed later.

use std::collections::{BTreeMap, BTreeSet};

use alloy::primitives::B256;
use alloy::rpc::types::Log;
use alloy::sol_types::{SolError, SolEvent, SolStruct};
use ditto_chain::bindings::hook::DittoHook;
use ditto_chain::{ContractsConfig, OperationFailure, OutcomeDecoder, Rejection};
use ditto_protocol::consent::SigningDomain;
use ditto_protocol::verdict::Verdict;

use super::note::{NOT_SUBMITTED, Note};
use crate::batch::{AccountNonce, Batch};
use crate::submit::call;
use crate::task_state::TaskState;
use crate::verify::Tally;

/// The outcomes of a batch's tasks in the logs.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Outcomes {
    /// Ended tasks, by index.
    pub ends: BTreeMap<u16, TaskState>,
    /// Why tasks were not handed over, by index.
    pub notes: BTreeMap<u16, Note>,
    /// Open tasks whose nonce another operation has used.
    pub nonces_taken: BTreeSet<u16>,
    /// Some tasks only lacked gas, and may be submitted again.
    pub lacked_gas: bool,
}

/// Reads the logs that concern the batch.
#[must_use]
pub fn read(batch: &Batch, domain: &SigningDomain, contracts: &ContractsConfig, logs: &[Log]) -> Outcomes {
    let indices: BTreeMap<B256, u16> = batch.hashes.iter().copied().zip(0u16..).collect();
    let consents: BTreeMap<B256, u16> =
        batch.proposed.tasks.iter().map(|task| domain.consent(task).eip712_hash_struct()).zip(0u16..).collect();
    let mut outcomes = Outcomes::default();
    let nonces: BTreeMap<AccountNonce, u16> = batch.nonces().zip(0u16..).collect();
    let mut decoder = OutcomeDecoder::default();
    for log in logs {
        let Some(tx) = log.transaction_hash else { continue };
        let data = log.data();
        if log.address() == contracts.entry_point {
            let Some(outcome) = decoder.decode(data.topics(), &data.data) else { continue };
            if let Some(index) = indices.get(&outcome.operation) {
                let end = match outcome.failure {
                    None => TaskState::Executed { tx },
                    Some(OperationFailure::Calls(data)) => TaskState::FailedOnChain { reason: call::reason(&data) },
                    Some(_) => TaskState::FailedOnChain { reason: "the call reverted".to_owned() },
                };
                outcomes.ends.insert(*index, end);
            } else if let Some(index) = nonces.get(&AccountNonce { account: outcome.sender, nonce: outcome.nonce }) {
                outcomes.ends.insert(*index, TaskState::Superseded { tx });
            }
        } else if log.address() == contracts.attestation_center {
            if let Some(Rejection { proposal, operation, reason }) = Rejection::decode(data.topics(), &data.data)
                && proposal == batch.id.proposal
                && let Some(index) = indices.get(&operation)
            {
                outcomes.ends.insert(*index, TaskState::Rejected { reason });
            }
        } else if log.address() == contracts.hook
            && let Ok(event) = DittoHook::OperationSuperseded::decode_log_data(data)
            && let Some(index) = consents.get(&event.consent)
        {
            // The hook reports this itself; the EntryPoint's events name the other operation.
            let reason = format!("{}: another operation took its nonce", call::NONCE_TAKEN);
            outcomes.notes.insert(*index, Note::Refused(reason));
            outcomes.nonces_taken.insert(*index);
        } else if log.address() == contracts.hook
            && let Ok(event) = DittoHook::OperationFailed::decode_log_data(data)
            && let Some(index) = consents.get(&event.consent)
        {
            outcomes.lacked_gas |= DittoHook::NotEnoughGas::abi_decode(&event.reason).is_ok();
            outcomes.notes.insert(*index, Note::Refused(call::handover_reason(&event.reason)));
            if call::has_code(&event.reason, call::NONCE_TAKEN) {
                outcomes.nonces_taken.insert(*index);
            }
        }
    }
    outcomes.notes.retain(|index, _| !outcomes.ends.contains_key(index));
    outcomes.nonces_taken.retain(|index| !outcomes.ends.contains_key(index));
    outcomes
}

/// The end of a task without an on-chain outcome after its validity. If no quorum decided it, the reason says how
/// the votes were divided.
#[must_use]
pub fn written_off(
    state: &TaskState,
    verdict: Option<Verdict>,
    note: Option<&Note>,
    tally: Option<Tally>,
) -> TaskState {
    let expired = |reason: &str| TaskState::Expired { reason: reason.to_owned() };
    let undecided = |reason: &str| match tally {
        Some(tally) => expired(&format!("{reason}: {tally}")),
        // No vote was received, or only before a restart.
        None => expired(reason),
    };
    match (verdict, note) {
        (None, _) => undecided("no_quorum"),
        (Some(Verdict::Abstain), _) => undecided("abstained"),
        (Some(Verdict::Approve), Some(Note::NotSubmitted(cause))) => expired(&format!("{NOT_SUBMITTED}: {cause}")),
        (Some(Verdict::Approve), Some(Note::Refused(reason))) => TaskState::FailedOnChain { reason: reason.clone() },
        // A quorum's rejection stands, whether or not it was submitted; nothing executes.
        (Some(Verdict::Reject(reason)), _) if *state != TaskState::Proposed => {
            TaskState::Rejected { reason: reason.label().to_owned() }
        }
        _ => expired(NOT_SUBMITTED),
    }
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used)]
    use super::*;
    use crate::testing::*;
    use alloy::primitives::{Address, U256};
    use ditto_chain::bindings::EntryPoint;
    use ditto_chain::bindings::attestation_center::AttestationCenter;
    use ditto_protocol::verdict::Reason;

    fn contracts() -> ContractsConfig {
        ContractsConfig {
            attestation_center: Address::repeat_byte(1),
            obls: Address::repeat_byte(3),
            hook: Address::repeat_byte(4),
            validator_module: Address::repeat_byte(5),
            registry: Address::repeat_byte(6),
            entry_point: Address::repeat_byte(2),
        }
    }

    fn log(address: Address, event: &impl SolEvent) -> Log {
        let data = event.encode_log_data();
        let inner = alloy::primitives::Log { address, data };
        Log { inner, transaction_hash: Some(B256::repeat_byte(8)), ..Log::default() }
    }

    fn executed(hash: B256, success: bool) -> EntryPoint::UserOperationEvent {
        EntryPoint::UserOperationEvent {
            userOpHash: hash,
            sender: Address::ZERO,
            paymaster: Address::ZERO,
            nonce: U256::ZERO,
            success,
            actualGasCost: U256::ZERO,
            actualGasUsed: U256::ZERO,
        }
    }

    #[test]
    fn every_outcome_is_read_by_its_operations_hash() {
        let (batch, contracts) = (batch(0, 5), contracts());
        let consent = |index: usize| domain().consent(&batch.proposed.tasks[index]).eip712_hash_struct();
        let failed_op = EntryPoint::FailedOp { opIndex: U256::ZERO, reason: "AA21 didn't pay prefund".into() };
        let starving = DittoHook::NotEnoughGas { available: U256::from(1), required: U256::from(2) };
        let rejected = AttestationCenter::TaskRejected {
            proposal: batch.id.proposal,
            userOpHash: batch.hashes[2],
            reason: Reason::Policy as u8,
        };
        let failed =
            |index, reason: Vec<u8>| DittoHook::OperationFailed { consent: consent(index), reason: reason.into() };
        let logs = [
            log(contracts.entry_point, &executed(batch.hashes[0], true)),
            log(contracts.entry_point, &executed(batch.hashes[1], false)),
            log(contracts.entry_point, &executed(B256::ZERO, true)),
            log(contracts.attestation_center, &rejected),
            log(contracts.hook, &failed(3, failed_op.abi_encode())),
            log(Address::repeat_byte(66), &executed(batch.hashes[4], true)),
        ];
        let outcomes = read(&batch, &domain(), &contracts, &logs);
        let ends: Vec<_> = outcomes.ends.iter().map(|(index, end)| (*index, end.label())).collect();
        assert_eq!(ends, [(0, "executed"), (1, "failed"), (2, "rejected")], "a log of another contract does not count");
        assert_eq!(outcomes.notes, BTreeMap::from([(3, Note::Refused("AA21 didn't pay prefund".into()))]));
        assert!(!outcomes.lacked_gas);
        let again = read(&batch, &domain(), &contracts, &[log(contracts.hook, &failed(4, starving.abi_encode()))]);
        assert!(again.lacked_gas && again.ends.is_empty());

        let taken = EntryPoint::FailedOp { opIndex: U256::ZERO, reason: "AA25 invalid account nonce".into() };
        let lookalike = alloy::sol_types::Revert::from(taken.reason.as_str());
        let logs =
            [failed(0, taken.abi_encode()), failed(1, lookalike.abi_encode())].map(|event| log(contracts.hook, &event));
        assert_eq!(read(&batch, &domain(), &contracts, &logs).nonces_taken, BTreeSet::from([0]));
    }

    #[test]
    fn another_operation_on_the_same_nonce_supersedes_it() {
        let (batch, contracts) = (batch(0, 3), contracts());
        let other = |index: usize, nonce: U256| EntryPoint::UserOperationEvent {
            sender: batch.proposed.tasks[index].op.sender,
            nonce,
            ..executed(B256::repeat_byte(9), false)
        };
        let own = batch.proposed.tasks[1].op.nonce;
        let logs = [
            log(contracts.entry_point, &other(0, own)),
            log(contracts.entry_point, &other(1, own)),
            log(contracts.entry_point, &executed(batch.hashes[2], true)),
        ];
        let ends = read(&batch, &domain(), &contracts, &logs).ends;
        let ends: Vec<_> = ends.iter().map(|(index, end)| (*index, end.label())).collect();
        assert_eq!(ends, [(1, "superseded"), (2, "executed")], "the first operation belongs to another account");
    }

    #[test]
    fn unexecuted_tasks_are_written_off_with_a_reason() {
        let label = |state: TaskState| match state {
            TaskState::Expired { reason } | TaskState::FailedOnChain { reason } | TaskState::Rejected { reason } => {
                reason
            }
            other => other.label().to_owned(),
        };
        let note = Note::Refused("AA23".into());
        assert_eq!(label(written_off(&TaskState::Proposed, None, None, None)), "no_quorum");
        let tally = Tally { approve: 2, reject: 1, abstain: 0, silent: 1, total: 4, seats: false };
        assert_eq!(
            label(written_off(&TaskState::Proposed, None, None, Some(tally))),
            "no_quorum: of a power of 4: 2 approve, 1 reject, 0 abstain, 1 silent"
        );
        assert_eq!(label(written_off(&TaskState::Proposed, Some(Verdict::Abstain), None, None)), "abstained");
        assert_eq!(label(written_off(&TaskState::Submitted, Some(Verdict::Approve), None, None)), "not_submitted");
        assert_eq!(label(written_off(&TaskState::Submitted, Some(Verdict::Approve), Some(&note), None)), "AA23");
        let broke = Note::NotSubmitted("no funds".into());
        let unsent = written_off(&TaskState::Certified, Some(Verdict::Approve), Some(&broke), None);
        assert_eq!(unsent, TaskState::Expired { reason: "not_submitted: no funds".into() });
        let refused = Some(Verdict::Reject(Reason::Spent));
        assert_eq!(label(written_off(&TaskState::Certified, refused, Some(&note), None)), "spent");
    }
}
