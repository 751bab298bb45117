//! The contracts' answers to `eth_call`.

use alloy::primitives::aliases::{U48, U96};
use alloy::primitives::{Address, Bytes, U256};
use alloy::sol_types::{SolCall, SolValue};
use ditto_chain::CallSequence;
use ditto_chain::bindings::EntryPoint::{balanceOfCall, getNonceCall};
use ditto_chain::bindings::attestation_center::AttestationCenter as Center;
use ditto_chain::bindings::call_meter::CallMeter;
use ditto_chain::bindings::curators::Curators;
use ditto_chain::bindings::dry_run::DryRun;
use ditto_chain::bindings::item_meter::ItemMeter;
use ditto_chain::bindings::obls::OBLS;
use ditto_chain::bindings::registry::WorkflowRegistry;
use ditto_chain::bindings::rests::PerformerRests::{Resting, restingCall};
use ditto_chain::bindings::validator_module::DittoValidatorModule as Module;
use ditto_settlement::submit::call::intrinsic_gas;

use super::submit::{NO_CODE, failed_op, refused};
use super::token::{self, payeesOfCall};
use super::{Block, Chain, GAUGE, State, exchange, market, operation, sequence};

#[allow(missing_docs, clippy::pub_underscore_fields)]
mod probe {
    alloy::sol!(SubmitProbe, "../../abi/SubmitProbe.json");
}
use probe::SubmitProbe;

/// The power source of `OBLS`.
const HANDLER: Address = Address::repeat_byte(0x17);
const GAS_TERMS: Center::GasTerms = Center::GasTerms {
    reserveBase: 60_000,
    reservePerOperation: 8_000,
    alone: 120_000,
    perOperation: 40_000,
    base: 150_000,
};

fn selector(data: &[u8]) -> [u8; 4] {
    data.first_chunk().copied().unwrap_or_default()
}

fn decoded<C: SolCall>(data: &[u8]) -> Result<C, Bytes> {
    C::abi_decode(data).map_err(|_| Bytes::new())
}

/// The EntryPoint has no error of its own for a paymaster without code.
fn dry_run_reason(reason: &str) -> Bytes {
    if reason == NO_CODE { Bytes::new() } else { failed_op(reason) }
}

/// Answers the module's two questions about spent occurrences.
fn spent(state: &State, data: &[u8]) -> Result<Vec<u8>, Bytes> {
    Ok(match selector(data) {
        Module::spentCall::SELECTOR => {
            let call = decoded::<Module::spentCall>(data)?;
            let asked = call.accounts.into_iter().zip(call.sessionNonces);
            Module::spentCall::abi_encode_returns(&asked.map(|one| state.spent.contains(&one)).collect())
        }
        Module::spentWordsCall::SELECTOR => {
            let call = decoded::<Module::spentWordsCall>(data)?;
            let mut words = vec![U256::ZERO; call.count.to()];
            for (_, occurrence) in state.spent.iter().filter(|(account, _)| *account == call.account) {
                let position = (*occurrence >> 8usize).checked_sub(call.first).and_then(|at| usize::try_from(at).ok());
                if let Some(word) = position.and_then(|position| words.get_mut(position)) {
                    word.set_bit(occurrence.byte(0).into(), true);
                }
            }
            Module::spentWordsCall::abi_encode_returns(&words)
        }
        _ => return Err(Bytes::new()),
    })
}

/// Answers `requiredGas`.
fn required_gas(operations: &[Center::PackedUserOperation]) -> U256 {
    let mut sum = U256::from(GAS_TERMS.base);
    for op in operations {
        let limits =
            op.accountGasLimits.chunks(16).chain(op.paymasterAndData.get(20..52).unwrap_or_default().chunks(16));
        sum +=
            limits.map(U256::from_be_slice).sum::<U256>() + op.preVerificationGas + U256::from(GAS_TERMS.perOperation);
    }
    sum + sum * U256::from(4) / U256::from(63)
}

/// Answers `Curators.versions`.
fn releases(state: &State) -> Vec<u8> {
    let versions = state.releases.iter().map(|&(release, [code, policy])| Curators::Version {
        codeHash: code,
        policyHash: policy,
        announcedAt: release.announced,
        withdrawnAt: release.withdrawn.unwrap_or(0),
    });
    Curators::versionsCall::abi_encode_returns(&versions.collect())
}

impl Chain {
    /// Answers a view of the AttestationCenter's terms or progress; `None` for another call.
    fn read_center(&self, state: &State, data: &[u8]) -> Result<Option<Vec<u8>>, Bytes> {
        Ok(Some(match selector(data) {
            Center::taskDefinitionCall::SELECTOR => {
                Center::taskDefinitionCall::abi_encode_returns(&Center::TaskDefinition {
                    approveNumerator: 2,
                    approveDenominator: 3,
                    rejectNumerator: 1,
                    rejectDenominator: 3,
                    minimumPower: U96::ZERO,
                    active: true,
                    maxAttesters: self.terms.seats,
                    minimumAttesterPower: U96::ZERO,
                })
            }
            Center::aggregatorDeadlineCall::SELECTOR => {
                Center::aggregatorDeadlineCall::abi_encode_returns(&self.terms.deadline)
            }
            Center::doneCall::SELECTOR => {
                let call = decoded::<Center::doneCall>(data)?;
                let done = state.done.get(&(call.proposal, call.index)).copied().unwrap_or_default();
                Center::doneCall::abi_encode_returns(&done)
            }
            Center::requiredGasCall::SELECTOR => {
                let call = decoded::<Center::requiredGasCall>(data)?;
                Center::requiredGasCall::abi_encode_returns(&required_gas(&call.operations))
            }
            Center::gasTermsCall::SELECTOR => Center::gasTermsCall::abi_encode_returns(&GAS_TERMS),
            Center::announcedAtCall::SELECTOR if state.announcement.is_none() => 0_u64.abi_encode(),
            other => return Ok(state.announcement.as_ref().and_then(|text| text.view(&self.terms, other))),
        }))
    }

    /// Answers a call at a block.
    ///
    /// # Errors
    /// The revert data.
    pub(super) fn call(
        &mut self,
        block: &Block,
        (from, to): (Address, Address),
        data: &[u8],
        overrides: Option<&serde_json::Value>,
    ) -> Result<Bytes, Bytes> {
        if let Some(returned) = self.call_injected(block, to, data, overrides)? {
            return Ok(returned.into());
        }
        let (contracts, state) = (self.terms.contracts, &block.state);
        if let Some(returned) = self.read_center(state, data)? {
            return Ok(returned.into());
        }
        let returned = match selector(data) {
            Center::submitCall::SELECTOR => {
                let mut after = State::clone(state);
                self.submit(&mut after, (block.number + 1, block.time + 1), from, data)?;
                Vec::new()
            }
            balanceOfCall::SELECTOR => state.deposit(decoded::<balanceOfCall>(data)?.account).abi_encode(),
            Module::sessionOfCall::SELECTOR => {
                let Module::sessionOfCall { account, sessionKey: key } = decoded(data)?;
                (key, state.opens(account), 0_u64, (self.terms.policy)(key)).abi_encode()
            }
            WorkflowRegistry::codeOfCall::SELECTOR | WorkflowRegistry::policyOfCall::SELECTOR
                if to == contracts.registry =>
            {
                // Both take a hash and return bytes.
                let call = decoded::<WorkflowRegistry::codeOfCall>(
                    &[&WorkflowRegistry::codeOfCall::SELECTOR[..], &data[4..]].concat(),
                )?;
                let content = self.terms.contents.get(&call.codeHash).ok_or_else(Bytes::new)?;
                WorkflowRegistry::codeOfCall::abi_encode_returns(content)
            }
            WorkflowRegistry::stateOfCall::SELECTOR => {
                let saved = state.saved.get(&decoded::<WorkflowRegistry::stateOfCall>(data)?.account);
                WorkflowRegistry::stateOfCall::abi_encode_returns(&saved.cloned().unwrap_or_default())
            }
            WorkflowRegistry::countCall::SELECTOR if to == contracts.registry => {
                WorkflowRegistry::countCall::abi_encode_returns(&state.published)
            }
            WorkflowRegistry::isCancelledCall::SELECTOR if to == contracts.registry => {
                let id = decoded::<WorkflowRegistry::isCancelledCall>(data)?.id;
                WorkflowRegistry::isCancelledCall::abi_encode_returns(&state.cancelled.contains(&id))
            }
            getNonceCall::SELECTOR if to == contracts.entry_point => {
                let call = decoded::<getNonceCall>(data)?;
                let key = U256::from(call.key);
                let next = state.next_sequence(call.sender, key);
                getNonceCall::abi_encode_returns(&((key << 64) | U256::from(next)))
            }
            // No session is ever revised or revoked.
            Module::revisionOfCall::SELECTOR => U256::ZERO.abi_encode(),
            Module::limitsOfCall::SELECTOR => {
                let payer = state.payer(decoded::<Module::limitsOfCall>(data)?.account);
                Module::limitsOfCall::abi_encode_returns(&payer.limits())
            }
            payeesOfCall::SELECTOR => {
                payeesOfCall::abi_encode_returns(&state.payer(decoded::<payeesOfCall>(data)?.account).list.to_vec())
            }
            Module::spentCall::SELECTOR | Module::spentWordsCall::SELECTOR => spent(state, data)?,
            Curators::versionsCall::SELECTOR => releases(state),
            restingCall::SELECTOR if to == HANDLER => {
                let resting = state.suspended.iter().filter(|(_, until)| **until > block.time);
                let rest = |(operator, until): (&Address, &u64)| Resting { operator: *operator, until: *until };
                restingCall::abi_encode_returns(&resting.map(rest).collect())
            }
            _ if to == GAUGE => state.gauge.abi_encode(),
            _ if to == contracts.obls => return self.operators(block, data),
            _ => return Err(Bytes::new()),
        };
        Ok(returned.into())
    }

    /// Answers a call of the code that a node injects by a state override; `None` for another function.
    fn call_injected(
        &mut self,
        block: &Block,
        to: Address,
        data: &[u8],
        overrides: Option<&serde_json::Value>,
    ) -> Result<Option<Vec<u8>>, Bytes> {
        let (state, Some(overrides)) = (&block.state, overrides) else { return Ok(None) };
        Ok(Some(match selector(data) {
            SubmitProbe::probeCall::SELECTOR => {
                let call = decoded::<SubmitProbe::probeCall>(data)?;
                let name = (call.proposal, call.index);
                let done = |state: &State| state.done.get(&name).copied().unwrap_or_default();
                let (before, mut after) = (done(state), State::clone(state));
                // A call does not see its own block's hash, unless it overrides the history contract.
                let has_history =
                    overrides.get(alloy::hex::encode_prefixed(alloy::eips::eip2935::HISTORY_STORAGE_ADDRESS)).is_some();
                let went = self.submit(
                    &mut after,
                    (block.number + u64::from(has_history), block.time + 1),
                    to,
                    &call.submission,
                );
                let (gas_used, earned) = market::bill(&call.submission, went.as_deref().unwrap_or_default());
                SubmitProbe::probeCall::abi_encode_returns(&SubmitProbe::Outcome {
                    ok: went.is_ok(),
                    gasUsed: U256::from(gas_used.saturating_sub(intrinsic_gas(&call.submission))),
                    before,
                    afterwards: if went.is_ok() { done(&after) } else { before },
                    earned: U256::from(earned),
                    reason: went.err().unwrap_or_default(),
                })
            }
            DryRun::fundsCall::SELECTOR => {
                let call = decoded::<DryRun::fundsCall>(data)?;
                let held = |of: &Address| DryRun::Funds { deposit: state.deposit(*of), balance: U256::ZERO };
                DryRun::fundsCall::abi_encode_returns(&call.accounts.iter().map(held).collect())
            }
            DryRun::standingCall::SELECTOR => {
                let call = decoded::<DryRun::standingCall>(data)?;
                let standing = |question: &DryRun::Question| {
                    let key: U256 = U256::from(question.nonceKey);
                    let next = state.next_sequence(question.account, key);
                    let session = DryRun::Session {
                        sessionKey: question.sessionKey,
                        validAfter: U48::from(state.opens(question.account)),
                        validUntil: U48::ZERO,
                        policyHash: (self.terms.policy)(question.sessionKey),
                    };
                    let charges = !self.terms.has_earlier_module && state.payer(question.account).has_daily_budget();
                    DryRun::Standing {
                        known: true,
                        session,
                        nonce: (key << 64) | U256::from(next),
                        chargeTarget: if charges { operation::BUDGETS } else { Address::ZERO },
                    }
                };
                DryRun::standingCall::abi_encode_returns(&call.questions.iter().map(standing).collect())
            }
            DryRun::dryRunCall::SELECTOR => {
                let call = decoded::<DryRun::dryRunCall>(data)?;
                let tried = |certified: &DryRun::Certified| {
                    let op = Center::PackedUserOperation {
                        sender: certified.op.sender,
                        nonce: certified.op.nonce,
                        initCode: certified.op.initCode.clone(),
                        callData: certified.op.callData.clone(),
                        accountGasLimits: certified.op.accountGasLimits,
                        preVerificationGas: certified.op.preVerificationGas,
                        gasFees: certified.op.gasFees,
                        paymasterAndData: certified.op.paymasterAndData.clone(),
                        signature: certified.op.signature.clone(),
                    };
                    let reason = refused(state, &op, block.time).map(dry_run_reason);
                    let validation = state.payer(op.sender).validation_gas(&operation::read(&op.callData).calls);
                    DryRun::Tried {
                        ok: reason.is_none(),
                        gasUsed: U256::from(market::OPERATION_GAS + validation),
                        reason: reason.unwrap_or_default(),
                    }
                };
                DryRun::dryRunCall::abi_encode_returns(&call.operations.iter().map(tried).collect())
            }
            CallMeter::meterCall::SELECTOR => {
                let call = decoded::<CallMeter::meterCall>(data)?;
                let tried = |execution: &CallMeter::Execution| {
                    if let Ok(item) = ItemMeter::executeItemCall::abi_decode(&execution.callData) {
                        let items = item.calls.into_iter().map(|call| vec![call]).collect();
                        let each = ItemMeter::tryItemsCall { items, gasCap: item.gasCap, payer: item.payer };
                        let ok = state.payer(execution.account).try_items(&each).iter().all(|outcome| outcome.ok);
                        return CallMeter::Tried { ok, gasUsed: U256::ZERO, reason: Bytes::new() };
                    }
                    let calls = operation::read(&execution.callData).calls;
                    let is_starved = exchange::is_starved(&calls, execution.gasCap.saturating_to());
                    let gas = U256::from(token::call_gas(&calls) / if is_starved { 2 } else { 1 });
                    let ok = gas <= execution.gasCap && !state.payer(execution.account).reverts(&calls, None);
                    CallMeter::Tried { ok, gasUsed: gas.min(execution.gasCap), reason: Bytes::new() }
                };
                CallMeter::meterCall::abi_encode_returns(&call.executions.iter().map(tried).collect())
            }
            CallSequence::runCall::SELECTOR => {
                CallSequence::runCall::abi_encode_returns(&sequence::run(state, &decoded(data)?))
            }
            ItemMeter::tryItemsCall::SELECTOR => {
                ItemMeter::tryItemsCall::abi_encode_returns(&state.payer(to).try_items(&decoded(data)?))
            }
            _ => return Ok(None),
        }))
    }

    fn operators(&self, block: &Block, data: &[u8]) -> Result<Bytes, Bytes> {
        let state = &block.state;
        let returned = match selector(data) {
            OBLS::currentSetIdCall::SELECTOR => {
                OBLS::currentSetIdCall::abi_encode_returns(&u32::try_from(state.sets.len()).unwrap_or_default())
            }
            OBLS::powerSourceCall::SELECTOR => OBLS::powerSourceCall::abi_encode_returns(&HANDLER),
            OBLS::isAcceptedCall::SELECTOR => {
                let id = decoded::<OBLS::isAcceptedCall>(data)?.setId;
                OBLS::isAcceptedCall::abi_encode_returns(&state.accepts(id, block.time, self.terms.grace))
            }
            OBLS::setOfCall::SELECTOR => {
                let set = state.set(decoded::<OBLS::setOfCall>(data)?.setId).ok_or_else(Bytes::new)?;
                OBLS::setOfCall::abi_encode_returns(&OBLS::Set {
                    createdAtBlock: set.created.0,
                    supersededAt: set.superseded.unwrap_or_default(),
                    size: u32::try_from(set.members.len()).unwrap_or_default(),
                    totalPower: U96::from(set.members.iter().map(|member| member.power).sum::<u64>()),
                    keys: Vec::new(),
                    randomness: set.randomness,
                })
            }
            OBLS::jailedOfCall::SELECTOR => {
                let set = state.set(decoded::<OBLS::jailedOfCall>(data)?.setId).ok_or_else(Bytes::new)?;
                let mut word = U256::ZERO;
                for (at, member) in set.members.iter().enumerate() {
                    word.set_bit(at, state.is_jailed(member.controller));
                }
                OBLS::jailedOfCall::abi_encode_returns(&vec![word])
            }
            OBLS::membersOfCall::SELECTOR => {
                let set = state.set(decoded::<OBLS::membersOfCall>(data)?.setId).ok_or_else(Bytes::new)?;
                let member = |member: &super::Member| OBLS::Member {
                    controller: member.controller,
                    signer: member.signer,
                    power: U96::from(member.power),
                    key: member.key.to_eip2537().to_vec().into(),
                };
                OBLS::membersOfCall::abi_encode_returns(&set.members.iter().map(member).collect())
            }
            _ => return Err(Bytes::new()),
        };
        Ok(returned.into())
    }
}
