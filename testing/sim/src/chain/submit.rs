//! `AttestationCenter.submit`, with the hook, the EntryPoint and the module that it calls.

use alloy::primitives::{Address, B256, Bytes, LogData, U256, keccak256};
use alloy::sol_types::{SolCall, SolError, SolEvent, SolStruct, SolValue};
use ditto_chain::bindings::EntryPoint;
use ditto_chain::bindings::attestation_center::AttestationCenter as Center;
use ditto_chain::bindings::hook::DittoHook;
use ditto_chain::bindings::obls::OBLS;
use ditto_chain::bindings::registry::WorkflowRegistry::saveStateCall;
use ditto_chain::bindings::validator_module::DittoValidatorModule::CursorRecorded;
use ditto_protocol::bls::{KeySum, Purpose, Signature, SignatureSum};
use ditto_protocol::consent::{Proposal, UserOpConsent, UserOpRejection, VerdictBatch};
use ditto_protocol::proposal::{hash_batches, recover};
use ditto_workflow::policy::account::empty_batch;

use crate::chain::operation::Content;
use crate::chain::state::{Executed, Quorum, Set};
use crate::chain::watched::{REFUSER, SELECTIVE, SPONSOR};
use crate::chain::{Chain, State, exchange, market, operation, token};

/// Calls with this last byte revert.
pub const REVERTS: u8 = 0xbd;
/// Why an operation fails whose paymaster is no contract.
pub(super) const NO_CODE: &str = "the paymaster has no code";

/// A valid certificate.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Certificate {
    /// The set's members that signed.
    pub signers: Vec<usize>,
}

type Written = Vec<(Address, LogData)>;
/// An operation's position in its batch, the operation, its hash, its consent's hash, and its occurrence.
type Approved<'a> = (usize, &'a Center::PackedUserOperation, B256, B256, U256);

fn revert(error: Vec<u8>) -> Bytes {
    error.into()
}

/// An operation's hash, as the EntryPoint computes it.
pub(super) fn hash(op: &Center::PackedUserOperation, entry_point: Address, chain: u64) -> B256 {
    let packed = (
        op.sender,
        op.nonce,
        keccak256(&op.initCode),
        keccak256(&op.callData),
        op.accountGasLimits,
        op.preVerificationGas,
        op.gasFees,
        keccak256(&op.paymasterAndData),
    );
    keccak256((keccak256(packed.abi_encode()), entry_point, U256::from(chain)).abi_encode())
}

/// The terms in an operation's signature: session, occurrence, first and last second.
pub(super) fn terms(signature: &[u8]) -> Option<(Address, U256, u64, u64)> {
    let time = |from: usize| {
        let mut bytes = [0; 8];
        bytes[2..].copy_from_slice(signature.get(from..from + 6)?);
        Some(u64::from_be_bytes(bytes))
    };
    let session = Address::from_slice(signature.get(..20)?);
    Some((session, U256::from_be_slice(signature.get(20..52)?), time(52)?, time(58)?))
}

/// The reason for which the EntryPoint would refuse an operation.
pub(super) fn refused(state: &State, op: &Center::PackedUserOperation, time: u64) -> Option<&'static str> {
    let Some((_, occurrence, after, until)) = terms(&op.signature) else { return Some("AA23 reverted") };
    let sequence: u64 = (op.nonce & U256::from(u64::MAX)).to();
    let next = state.next_sequence(op.sender, op.nonce >> 64);
    let paymaster = op.paymasterAndData.get(..20).map(Address::from_slice);
    let Content { calls, charge, .. } = operation::read(&op.callData);
    let payer = state.payer(op.sender);
    let lacks_rule = charge.is_some_and(|number| number != occurrence);
    // The operation that measures validation has no price.
    if paymaster.is_none() && !op.gasFees.is_zero() && state.deposit(op.sender).is_zero() {
        Some("AA21 didn't pay prefund")
    } else if sequence != next {
        Some("AA25 invalid account nonce")
    } else if state.spent.contains(&(op.sender, occurrence)) || lacks_rule || payer.exceeds_budget(&calls) {
        Some("AA23 reverted")
    } else if U256::from_be_slice(&op.accountGasLimits[..16]) < U256::from(payer.validation_gas(&calls)) {
        Some("AA26 over verificationGasLimit")
    } else if paymaster == Some(REFUSER) || (paymaster == Some(SELECTIVE) && op.callData == empty_batch()) {
        Some("AA33 reverted")
    } else if paymaster.is_some_and(|paymaster| ![SPONSOR, SELECTIVE].contains(&paymaster)) {
        Some(NO_CODE)
    } else if time < after.max(state.opens(op.sender)) || time > until {
        Some("AA22 expired or not due")
    } else {
        None
    }
}

pub(super) fn failed_op(reason: &str) -> Bytes {
    EntryPoint::FailedOp { opIndex: U256::ZERO, reason: reason.to_owned() }.abi_encode().into()
}

impl Chain {
    /// Executes `submit`.
    ///
    /// # Errors
    /// The revert data.
    pub(super) fn submit(
        &mut self,
        state: &mut State,
        (number, time): (u64, u64),
        from: Address,
        data: &[u8],
    ) -> Result<Written, Bytes> {
        let call = Center::submitCall::abi_decode(data).map_err(|_| Bytes::new())?;
        let (header, batch) = (&call.proposal, &call.batch);
        let proposal = Proposal {
            slot: header.slot,
            setId: header.setId,
            taskDefinitionId: header.taskDefinitionId,
            performer: header.performer,
            aggregator: header.aggregator,
            pins: header.pins,
            tasks: header.tasks,
            targetChainId: header.targetChainId,
        };
        let domain = self.terms.domain;
        let digest = domain.proposal_digest(&proposal);
        if header.pins.starts_with(b"pin1") {
            let pin = U256::from_be_slice(&header.pins[4..9]);
            let block = self.blocks.get(pin.to::<usize>()).filter(|block| block.number < number);
            if block.is_none_or(|block| block.hash[..15] != header.pins[9..24]) {
                return Err(revert(Center::PinNotOnChain { number: pin }.abi_encode()));
            }
        }
        let unknown = || revert(Center::SetNotAccepted { setId: header.setId }.abi_encode());
        let set = state.set(header.setId).filter(|_| state.accepts(header.setId, time, self.terms.grace));
        let set = set.ok_or_else(unknown)?;
        self.check_senders(state, set, &call, digest, (from, time))?;
        let (statement, mut operations) = self.signed_content(&call, digest)?;

        // Checks the signers and their power.
        let message = statement.eip712_signing_hash(&domain.eip712());
        let key = keccak256([message.as_slice(), &call.certificate.signers].concat());
        let certificate = self.certificates.entry(key).or_insert_with(|| {
            let bits = &call.certificate.signers;
            let signs = |at: &usize| bits.get(at / 8).is_some_and(|byte| byte >> (at % 8) & 1 == 1);
            let signers: Vec<usize> = (0..set.members.len()).filter(signs).collect();
            let words: Vec<u8> = call.certificate.signature.iter().flat_map(|word| word.0).collect();
            // Each coordinate is padded to 64 bytes.
            let plain: [u8; 96] = [&words[16..64], &words[80..128]].concat().try_into().ok()?;
            let signature = Signature::from_bytes(&plain)?;
            let keys = KeySum::of(signers.iter().map(|at| &set.members[*at].key));
            SignatureSum::of(std::iter::once(&signature), &keys).verified(&message.0, Purpose::Vote)?;
            Some(Certificate { signers })
        });
        let invalid = || revert(OBLS::SignatureInvalid {}.abi_encode());
        let Certificate { signers } = certificate.clone().ok_or_else(invalid)?;
        let quorum = state.count((header.setId, set), header.slot, &signers, &self.terms);
        if quorum.entitled < signers.len() {
            let (signers, entitled) = (U256::from(signers.len()), U256::from(quorum.entitled));
            return Err(revert(OBLS::SignersNotEntitled { signers, entitled }.abi_encode()));
        }
        let signed = quorum.signed();
        let reached = if operations.is_empty() { 3 * signed >= quorum.whole } else { quorum.approves(signed) };
        if !reached || signed == 0 {
            let (signed, total) = (U256::from(signed), U256::from(quorum.whole));
            return Err(revert(Center::QuorumNotReached { signedPower: signed, totalPower: total }.abi_encode()));
        }

        let name = (digest, batch.index);
        let before = state.done.get(&name).copied().unwrap_or_default();
        let mut settled = before;
        let already = || revert(Center::AlreadyDone { proposal: digest, index: batch.index }.abi_encode());
        operations.retain(|(position, ..)| !before.bit(*position));
        let (mut written, failed) = self.execute(state, &operations, (name, header.slot, &quorum), time, &mut settled);
        if !batch.approved.is_empty() && settled == before {
            return Err(match failed {
                Some((consent, reason)) => revert(Center::NothingExecuted { consent, reason }.abi_encode()),
                None => already(),
            });
        }
        let others = batch.verdicts.iter().enumerate().filter(|(_, verdict)| **verdict != 0);
        for ((position, verdict), refused) in others.zip(&batch.refused) {
            if *verdict != 255 && !before.bit(position) {
                let event = Center::TaskRejected { proposal: digest, userOpHash: refused.userOpHash, reason: *verdict };
                written.push((self.terms.contracts.attestation_center, event.encode_log_data()));
                settled.set_bit(position, true);
            }
        }
        if settled == before {
            return Err(already());
        }
        state.done.insert(name, settled);
        let handed_over = operations.iter().fold(U256::ZERO, |bits, (position, ..)| bits | (U256::ONE << *position));
        let event = Center::BatchCertified {
            proposal: digest,
            index: batch.index,
            slot: header.slot,
            setId: header.setId,
            signers: call.certificate.signers.clone(),
            handedOver: handed_over & settled,
        };
        written.push((self.terms.contracts.attestation_center, event.encode_log_data()));
        Ok(written)
    }

    /// Checks the performer's signature, and that `from` may submit at this time.
    fn check_senders(
        &mut self,
        state: &State,
        set: &Set,
        call: &Center::submitCall,
        digest: B256,
        (from, time): (Address, u64),
    ) -> Result<(), Bytes> {
        let header = &call.proposal;
        let member = |signer: Address| {
            set.members.iter().any(|member| member.signer == signer && !state.is_jailed(member.controller))
        };
        let signature = &call.performerSignature;
        let recovered = self.performers.entry((digest, signature.clone()));
        let recovered = recovered.or_insert_with(|| recover((&signature[..]).try_into().ok()?, digest));
        let recovered = recovered.unwrap_or_default();
        if recovered != header.performer {
            let error = Center::PerformerSignatureInvalid { recovered, performer: header.performer };
            return Err(revert(error.abi_encode()));
        }
        if !member(recovered) {
            let error = Center::PerformerNotMember { performer: recovered, setId: header.setId };
            return Err(revert(error.abi_encode()));
        }
        let deadline = self.terms.network.schedule().start_seconds(header.slot) + u64::from(self.terms.deadline);
        if from != header.aggregator && (time < deadline || !member(from)) {
            let (aggregator, deadline) = (header.aggregator, U256::from(deadline));
            return Err(revert(Center::NotAggregator { caller: from, aggregator, deadline }.abi_encode()));
        }

        Ok(())
    }

    /// Recomputes the signed content from the operations.
    fn signed_content<'a>(
        &self,
        call: &'a Center::submitCall,
        digest: B256,
    ) -> Result<(VerdictBatch, Vec<Approved<'a>>), Bytes> {
        let (header, batch, domain) = (&call.proposal, &call.batch, self.terms.domain);
        let (mut approved, mut refused_ops) = (batch.approved.iter(), batch.refused.iter());
        let (mut hashes, mut operations) = (Vec::new(), Vec::new());
        let mut statement = VerdictBatch { proposal: digest, approved: Vec::new(), rejected: Vec::new() };
        for (position, verdict) in batch.verdicts.iter().enumerate() {
            let hash = if *verdict == 0 {
                let op = approved.next().ok_or_else(Bytes::new)?;
                let hash = hash(op, domain.entry_point, domain.chain_id);
                let (session, occurrence, after, until) = terms(&op.signature).ok_or_else(Bytes::new)?;
                let consent = UserOpConsent {
                    userOpHash: hash,
                    smartAccount: op.sender,
                    sessionKey: session,
                    sessionNonce: occurrence,
                    validAfter: alloy::primitives::aliases::U48::from(after),
                    validUntil: alloy::primitives::aliases::U48::from(until),
                    targetChainId: header.targetChainId,
                };
                operations.push((position, op, hash, consent.eip712_hash_struct(), occurrence));
                statement.approved.push(consent);
                hash
            } else {
                let refused = refused_ops.next().ok_or_else(Bytes::new)?;
                if *verdict != 255 {
                    let (hash, account) = (refused.userOpHash, refused.smartAccount);
                    statement.rejected.push(UserOpRejection {
                        userOpHash: hash,
                        smartAccount: account,
                        reason: *verdict,
                    });
                }
                refused.userOpHash
            };
            hashes.extend_from_slice(hash.as_slice());
            hashes.extend_from_slice(batch.proofs.get(position).ok_or_else(Bytes::new)?.as_slice());
        }
        let (computed, index) = (keccak256(hashes), usize::from(batch.index));
        if batch.batchHashes.get(index) != Some(&computed) || hash_batches(&batch.batchHashes) != header.tasks {
            return Err(revert(Center::BatchMismatch { expected: header.tasks, computed }.abi_encode()));
        }

        Ok((statement, operations))
    }

    /// Hands operations to the EntryPoint, and marks the executed ones in `settled`. Also returns the first failure.
    fn execute(
        &self,
        state: &mut State,
        operations: &[Approved<'_>],
        (name, slot, quorum): ((B256, u16), u64, &Quorum),
        time: u64,
        settled: &mut U256,
    ) -> (Written, Option<(B256, Bytes)>) {
        let (mut written, mut failed) = (Vec::new(), None);
        for (position, op, hash, consent, occurrence) in operations {
            let Some(reason) = refused(state, op, time) else {
                let Content { calls, charge, trailer } = operation::read(&op.callData);
                if !trailer.is_empty() {
                    let event =
                        CursorRecorded { account: op.sender, sessionNonce: *occurrence, cursor: trailer.clone() };
                    written.push((self.terms.contracts.validator_module, event.encode_log_data()));
                }
                let saved = calls.last().and_then(|call| saveStateCall::abi_decode(&call.data).ok());
                let has_gas = calls.is_empty()
                    || U256::from_be_slice(&op.accountGasLimits[16..])
                        >= U256::from(token::call_gas(&calls) + exchange::hidden_gas(&calls));
                let success = has_gas
                    && calls.first().is_none_or(|call| call.data.last() != Some(&REVERTS))
                    && !state.payer(op.sender).reverts(&calls, Some(self.fork))
                    && state.exchange.trade(&calls);
                state.saved.extend(saved.filter(|_| success).map(|call| (op.sender, call.state)));
                state.use_nonce(op.sender, op.nonce >> 64);
                state.spent.insert((op.sender, *occurrence));
                // Without a charging call, validation has charged the budget, which a revert does not undo.
                if success || charge.is_none() {
                    state.payers.entry(op.sender).and_modify(|payer| payer.charge(&calls));
                }
                state.executed.push(Executed {
                    occurrence: *occurrence,
                    sender: op.sender,
                    hash: *hash,
                    calls: calls.into(),
                    trailer,
                    time,
                    success,
                    batch: name,
                    slot,
                    quorum: quorum.clone(),
                });
                let event = EntryPoint::UserOperationEvent {
                    userOpHash: *hash,
                    sender: op.sender,
                    paymaster: Address::ZERO,
                    nonce: op.nonce,
                    success,
                    actualGasCost: market::payment(op, self.base_fee),
                    actualGasUsed: U256::from(100_000),
                };
                written.push((self.terms.domain.entry_point, event.encode_log_data()));
                settled.set_bit(*position, true);
                continue;
            };
            let hook = self.terms.contracts.hook;
            let is_over = reason.starts_with("AA25") || state.spent.contains(&(op.sender, *occurrence));
            if is_over {
                written.push((hook, DittoHook::OperationSuperseded { consent: *consent }.encode_log_data()));
            } else {
                let reason = failed_op(reason);
                failed.get_or_insert_with(|| (*consent, reason.clone()));
                written.push((hook, DittoHook::OperationFailed { consent: *consent, reason }.encode_log_data()));
            }
        }
        (written, failed)
    }
}
