//! Encodes the call that submits a certificate, and explains its failures.

use alloy::primitives::{Address, Bytes, FixedBytes};
use alloy::sol_types::{SolCall, SolError, SolInterface};
use ditto_chain::bindings::EntryPoint::{self, FailedOpWithRevert};
use ditto_chain::bindings::attestation_center::AttestationCenter as Center;
use ditto_chain::bindings::hook::DittoHook;
use ditto_chain::bindings::obls::OBLS;
use ditto_chain::{EthCall, LATEST, Request, refusal_of_module};
use ditto_host::Untrusted;
use ditto_protocol::operators::signer_bitmap;
use ditto_protocol::task::Task;
use ditto_protocol::verdict::Verdict;

use super::gas;
pub use super::gas::{GAS_CAP, intrinsic as intrinsic_gas};
use crate::batch::Certified;

/// The longest reason that is shown. Another contract may have written it.
const MAX_REASON_CHARS: usize = 300;

/// Most bytes of a reason that the hook keeps.
const HOOK_REASON_BYTES: usize = 256;

/// Beginning of the EntryPoint's error when an operation's nonce is not the account's next one.
pub const NONCE_TAKEN: &str = "AA25";
/// Beginning of its error when an operation is not valid yet, or not any more.
pub const OUT_OF_TIME: &str = "AA22";

/// Calldata of `submit`.
#[must_use]
pub fn submit(certified: &Certified) -> Bytes {
    let proposed = &certified.batch.proposed;
    let header = &proposed.proposal;
    let verdicts = &certified.verdicts.0;
    let refused = proposed.tasks.iter().zip(&certified.batch.hashes).zip(verdicts);
    let call = Center::submitCall {
        proposal: Center::Proposal {
            slot: header.slot,
            setId: header.setId,
            taskDefinitionId: header.taskDefinitionId,
            performer: header.performer,
            aggregator: header.aggregator,
            pins: header.pins,
            tasks: header.tasks,
            targetChainId: header.targetChainId,
        },
        performerSignature: Bytes::copy_from_slice(&proposed.signature),
        batch: Center::Batch {
            batchHashes: proposed.batch_hashes.clone(),
            index: proposed.index,
            approved: approved(certified),
            refused: refused
                .filter(|(_, verdict)| **verdict != Verdict::Approve)
                .map(|((task, hash), _)| Center::Refused { userOpHash: *hash, smartAccount: task.op.sender })
                .collect(),
            proofs: proposed.tasks.iter().map(Task::proof).collect(),
            verdicts: certified.verdicts.bytes().into(),
        },
        certificate: Center::Certificate {
            signers: signer_bitmap(certified.members, certified.signers.iter().copied()).into(),
            signature: words(&certified.signature.to_eip2537()),
        },
    };
    call.abi_encode().into()
}

/// Calldata of `requiredGas` for the approved operations.
#[must_use]
pub fn required_gas(certified: &Certified) -> Bytes {
    Center::requiredGasCall { operations: approved(certified) }.abi_encode().into()
}

/// Names no block, because running the call in this process could take round trips to load its state.
pub(super) fn view_call(center: Address, data: &Bytes) -> Request {
    Request::execute(&EthCall::new(center, data.clone()), LATEST)
}

/// The gas limit for submitting a certificate, given the `required` gas of the contract.
#[must_use]
pub fn gas_limit(certified: &Certified, calldata: &[u8], required: u64, margin_percent: u64) -> u64 {
    let tasks = certified.batch.hashes.len() as u64;
    let signers = certified.signers.len() as u64;
    gas::limit(calldata, tasks, signers, required, margin_percent)
}

fn approved(certified: &Certified) -> Vec<Center::PackedUserOperation> {
    let tasks = certified.batch.proposed.tasks.iter().zip(&certified.verdicts.0);
    tasks.filter(|(_, verdict)| **verdict == Verdict::Approve).map(|(task, _)| task.packed().into()).collect()
}

fn words(point: &[u8; 128]) -> [FixedBytes<32>; 4] {
    std::array::from_fn(|word| FixedBytes::from_slice(&point[word * 32..(word + 1) * 32]))
}

/// Explains revert data of `submit`.
#[must_use]
pub fn reason(data: &[u8]) -> String {
    if let Ok(nothing) = Center::NothingExecuted::abi_decode(data) {
        return Untrusted(format!("NothingExecuted: {}", handover_reason(&nothing.reason))).shortened(MAX_REASON_CHARS);
    }
    if let Ok(error) = Center::AttestationCenterErrors::abi_decode(data) {
        return format!("{error:?}").trim_start_matches("AttestationCenterErrors::").chars().take(300).collect();
    }
    if let Ok(error) = OBLS::OBLSErrors::abi_decode(data) {
        return format!("{error:?}").chars().take(300).collect();
    }
    if data.is_empty() {
        return "reverted without a reason".to_owned();
    }
    match alloy::sol_types::decode_revert_reason(data) {
        Some(reason) => Untrusted(reason).shortened(MAX_REASON_CHARS),
        None => format!("reverted with {}", alloy::hex::encode_prefixed(&data[..data.len().min(68)])),
    }
}

/// Whether the data is the EntryPoint's refusal with this ERC-4337 code.
pub(crate) fn has_code(data: &[u8], code: &str) -> bool {
    EntryPoint::FailedOp::abi_decode(data).is_ok_and(|failed| failed.reason.starts_with(code))
}

/// Explains why an operation was not executed.
#[must_use]
pub fn handover_reason(data: &[u8]) -> String {
    if let Ok(failed) = EntryPoint::FailedOp::abi_decode(data) {
        return failed.reason;
    }
    if data.len() == HOOK_REASON_BYTES {
        // The hook truncates long reasons inside the account's own text, so the EntryPoint's message is complete.
        let padded = [data, &[0; HOOK_REASON_BYTES]].concat();
        if let Ok(failed) = FailedOpWithRevert::abi_decode(&padded) {
            return failed.reason;
        }
    }
    if let Ok(failed) = FailedOpWithRevert::abi_decode(data) {
        let why = refusal_of_module(&failed.inner).unwrap_or_else(|| reason(&failed.inner));
        return format!("{}: {why}", failed.reason);
    }
    if let Ok(shortfall) = DittoHook::NotEnoughGas::abi_decode(data) {
        return format!("too little gas was left to try it alone ({} of {})", shortfall.available, shortfall.required);
    }
    reason(data)
}

/// How much gas the revert data says is missing.
#[must_use]
pub fn missing_gas(data: &[u8]) -> Option<u64> {
    let shortfall = Center::InsufficientGas::abi_decode(data).ok()?;
    Some(shortfall.required.saturating_sub(shortfall.available).saturating_to())
}

/// Whether a revert concerns the certificate (signers, submitter or purpose) and not the operations.
#[must_use]
pub fn is_of_the_certificate(data: &[u8]) -> bool {
    const CERTIFICATE_ERRORS: [[u8; 4]; 14] = [
        Center::WrongChain::SELECTOR,
        Center::SetNotAccepted::SELECTOR,
        Center::TaskDefinitionInactive::SELECTOR,
        Center::SlotOutOfWindow::SELECTOR,
        Center::PerformerNotMember::SELECTOR,
        Center::PerformerSignatureInvalid::SELECTOR,
        Center::NotAggregator::SELECTOR,
        Center::WrongBatchIndex::SELECTOR,
        Center::TasksMismatch::SELECTOR,
        Center::BatchMismatch::SELECTOR,
        Center::MalformedOperation::SELECTOR,
        Center::QuorumNotReached::SELECTOR,
        Center::AlreadyDone::SELECTOR,
        Center::InsufficientGas::SELECTOR,
    ];
    data.get(..4).is_some_and(|selector| CERTIFICATE_ERRORS.iter().any(|other| other == selector))
        || OBLS::OBLSErrors::abi_decode(data).is_ok()
}

/// Whether a revert says that everything is already on the chain.
#[must_use]
pub fn is_done(data: &[u8]) -> bool {
    matches!(Center::AttestationCenterErrors::abi_decode(data), Ok(Center::AttestationCenterErrors::AlreadyDone(_)))
}

/// Whether a revert says that signers lost their power: the remaining power is not enough, or a signer may no
/// longer vote because governance changed the electorate.
#[must_use]
pub fn lost_power(data: &[u8]) -> bool {
    let too_little = matches!(
        Center::AttestationCenterErrors::abi_decode(data),
        Ok(Center::AttestationCenterErrors::QuorumNotReached(_))
    );
    too_little || matches!(OBLS::OBLSErrors::abi_decode(data), Ok(OBLS::OBLSErrors::SignersNotEntitled(_)))
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used)]
    use std::sync::Arc;

    use alloy::sol_types::SolError;
    use ditto_chain::bindings::validator_module::DittoValidatorModule;
    use ditto_protocol::bls::Purpose;
    use ditto_protocol::network::NetworkConfig;
    use ditto_protocol::proposal::{MAX_BATCHES, MAX_CALL_DATA};
    use ditto_protocol::verdict::VerdictVector;
    use ditto_tx::{Account, Call, Fees};

    use super::*;
    use crate::batch::Batch;
    use crate::testing::*;

    fn certified() -> Certified {
        Certified {
            batch: batch(0, 4),
            part: 0,
            verdicts: VerdictVector::from_bytes(&[0, 255, 3, 0]).unwrap(),
            signers: vec![0, 2, 9],
            members: 10,
            signature: secret(0).sign(&[1; 32], Purpose::Vote),
        }
    }

    #[test]
    fn the_call_carries_approved_and_refused_tasks_in_batch_order() {
        let certified = certified();
        let call = Center::submitCall::abi_decode(&submit(&certified)).unwrap();
        let senders: Vec<_> = call.batch.approved.iter().map(|op| op.sender).collect();
        assert_eq!(senders, [task(1).op.sender, task(4).op.sender]);
        let refused: Vec<_> = call.batch.refused.iter().map(|task| task.userOpHash).collect();
        assert_eq!(refused, certified.batch.hashes[1..3]);
        assert_eq!((call.batch.proofs.len(), &call.batch.verdicts[..]), (4, &[0, 255, 3, 0][..]));
        assert_eq!(call.certificate.signers[..], [0b101, 0b10]);
        assert_eq!(call.certificate.signature.concat(), certified.signature.to_eip2537());
        assert_eq!(call.batch.approved[0].signature.len(), 64);
    }

    #[test]
    fn a_batch_that_executes_nothing_shows_its_operations_error() {
        let failed = EntryPoint::FailedOp { opIndex: Default::default(), reason: "AA22\nexpired".into() };
        let nothing = Center::NothingExecuted { consent: FixedBytes::ZERO, reason: failed.abi_encode().into() };
        assert_eq!(reason(&nothing.abi_encode()), "NothingExecuted: AA22 expired");
    }

    #[test]
    fn gas_covers_the_demand_and_stays_below_the_cap() {
        let certified = certified();
        let data = submit(&certified);
        assert!(gas_limit(&certified, &data, 1_000_000, 10) > 1_500_000);
        assert_eq!(gas_limit(&certified, &data, u64::MAX, 10), GAS_CAP);
    }

    #[test]
    fn no_transaction_exceeds_the_size_estimated_for_its_batch() {
        for lengths in [vec![0; 1], vec![33; 32], vec![60_001; 2], vec![MAX_CALL_DATA]] {
            let of_length = |(workflow, bytes): (u64, &usize)| {
                let mut task = task(workflow);
                task.op.call_data = vec![1; *bytes].into();
                task
            };
            let tasks: Vec<Task> = (1u64..).zip(&lengths).map(of_length).collect();
            assert!(network().fits(&tasks), "{lengths:?}");
            let estimated = NetworkConfig::transaction_bytes(&tasks);
            let mut proposed = propose(0, tasks);
            let id = proposed.id(&domain());
            proposed.batch_hashes = vec![Default::default(); MAX_BATCHES];
            let certified = Certified {
                batch: Arc::new(Batch::new(&domain(), id, proposed, now_ms())),
                verdicts: VerdictVector::from_bytes(&vec![0; lengths.len()]).unwrap(),
                members: 512,
                ..certified()
            };
            let payload = Call::new(domain().attestation_center, submit(&certified), GAS_CAP);
            let fees = Fees { max: u64::MAX, priority: u64::MAX };
            let signed = Account::new(signer(0), u64::MAX, []).sign_call(u64::MAX, &payload, fees, 0).unwrap();
            let bytes = signed.raw.len();
            assert!(bytes <= estimated && estimated < bytes + 2_048, "{bytes} of {estimated} for {lengths:?}");
        }
        let tasks: Vec<Task> = (1..=2).map(task).collect();
        let long = |bytes: usize| {
            let mut tasks = tasks.clone();
            for task in &mut tasks {
                task.op.call_data = vec![1; bytes].into();
            }
            network().fits(&tasks)
        };
        assert!(long(62_000) && !long(MAX_CALL_DATA), "geth takes 128 KiB");
    }

    #[test]
    fn reverts_are_explained() {
        let data = Center::QuorumNotReached {
            signedPower: alloy::primitives::U256::from(2),
            totalPower: alloy::primitives::U256::from(3),
        }
        .abi_encode();
        assert!(reason(&data).contains("QuorumNotReached"), "{}", reason(&data));
        assert!(lost_power(&data) && !is_done(&data));
        let done = Center::AlreadyDone { proposal: Default::default(), index: 0 }.abi_encode();
        assert!(is_done(&done) && !lost_power(&done));
        // The error comes from the inner contract.
        let (signers, entitled) = (alloy::primitives::U256::from(3), alloy::primitives::U256::from(2));
        let data = OBLS::SignersNotEntitled { signers, entitled }.abi_encode();
        assert!(reason(&data).contains("SignersNotEntitled"), "{}", reason(&data));
        assert!(lost_power(&data) && !lost_power(&OBLS::NoSigners {}.abi_encode()));
        assert_eq!(reason(&[]), "reverted without a reason");
        let (available, required) = (alloy::primitives::U256::from(700), alloy::primitives::U256::from(1_000));
        let starved = Center::InsufficientGas { available, required }.abi_encode();
        assert_eq!((missing_gas(&starved), missing_gas(&done)), (Some(300), None));
        assert!(is_of_the_certificate(&done) && is_of_the_certificate(&data));
        assert!(!is_of_the_certificate(&[1, 2, 3, 4]) && !is_of_the_certificate(&[]));
    }

    #[test]
    fn a_failed_handover_reports_its_root_cause() {
        let unknown =
            DittoValidatorModule::SessionUnknown { account: Default::default(), sessionKey: Default::default() };
        let failed = |inner: Vec<u8>| {
            let reason = "AA23 reverted".to_owned();
            handover_reason(
                &FailedOpWithRevert { opIndex: Default::default(), reason, inner: inner.into() }.abi_encode(),
            )
        };
        assert!(failed(unknown.abi_encode()).starts_with("AA23 reverted: SessionUnknown"));
        assert_eq!(failed(vec![]), "AA23 reverted: reverted without a reason");
        let reason = "AA23 reverted".to_owned();
        let whole = FailedOpWithRevert { opIndex: Default::default(), reason, inner: vec![7; 100].into() }.abi_encode();
        assert_eq!(handover_reason(&whole[..HOOK_REASON_BYTES]), "AA23 reverted", "the hook cuts off the reason");
    }
}
