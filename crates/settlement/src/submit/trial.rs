//! Dry-runs a submission on the latest state before anything is signed for it.
//!
//! It is not enough that `submit` does not revert: it also succeeds when only some operations execute. So a state
//! override of `eth_call` puts a probe's code at the submitter's own address. The probe makes the call, and reports
//! which tasks are settled afterwards, how much gas the call used and what the submitter earned. If nothing would be
//! settled, the operations are tried one by one to find the reasons.
//!
//! A submission whose operations all execute takes one round trip, which also checks the pin.

use std::collections::BTreeMap;
use std::sync::Once;

use alloy::primitives::{Address, Bytes, U256, address};
use alloy::sol_types::SolCall;
use ditto_chain::bindings::attestation_center::AttestationCenter::GasTerms;
use ditto_chain::bindings::dry_run::DryRun;
use ditto_chain::{Answer, EthCall, LATEST, Request, RpcError, StateOverrides};
use ditto_protocol::verdict::Verdict;

use self::probe::SubmitProbe;
use super::{Submit, SubmitError, call, gas, pin};
use crate::batch::Certified;

#[allow(missing_docs, clippy::pub_underscore_fields)]
mod probe {
    alloy::sol!(
        #[derive(Debug)]
        SubmitProbe,
        "../../abi/SubmitProbe.json"
    );
}

/// The caller of the probe: an address without a key, because endpoints may refuse calls from an address with code.
const CALLER: Address = address!("00000000000000000000000000000000d1770b0b");
/// The caller's balance in wei: enough for any gas at any fee.
const CALLER_BALANCE: U256 = U256::from_limbs([0, 0, 1, 0]);
/// Gas for trying operations one by one; every endpoint allows this much for a call.
const ONE_BY_ONE_GAS: u64 = 30_000_000;
/// Gas that the probe uses besides `submit`, including its own calldata.
const PROBE_GAS: u64 = 500_000;
/// Most times that a submission without enough gas gets more.
const MAX_GAS_RAISES: usize = 3;
/// JSON-RPC error code for parameters that a method does not accept.
const INVALID_PARAMS: i64 = -32_602;

/// The probe's report. `None`: the endpoint supports no state overrides.
type Probed = Result<Option<SubmitProbe::Outcome>, SubmitError>;

/// Result of a dry run.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Trial {
    /// The gas limit of its transaction.
    pub gas: u64,
    /// Gas that it uses, including intrinsic gas; 0 if the endpoint cannot report it.
    pub used: u64,
    /// The amount that the operations pay the submitter, in wei.
    pub earned: U256,
}

impl Submit {
    /// Tries the exact call at the latest block. The `others` are sent with its first requests, and their answers returned.
    ///
    /// # Errors
    /// When the call would revert or settle no operation, its pin was replaced, or no endpoint answers.
    pub(super) async fn dry_run(
        &self,
        certified: &Certified,
        data: &Bytes,
        others: Vec<Request>,
    ) -> Result<(Trial, Vec<Answer>), SubmitError> {
        let center = self.contracts.attestation_center;
        let given = measuring_gas(certified, data, &self.gas_terms.assumed());
        let own = [
            call::view_call(center, &call::required_gas(certified)),
            self.probe_request(certified, data, given, probe_gas(data, given)),
        ];
        let (answers, terms) = tokio::join!(
            self.ask_checked(certified, own.into_iter().chain(others).collect()),
            self.gas_terms.read(&self.rpc, center, self.head()),
        );
        let mut answers = answers?.into_iter();
        let required = match self.rpc.decode::<U256>(answers.next()) {
            Err(RpcError::Reverted(data)) => return Err(SubmitError::WouldRevert(call::reason(&data))),
            required => required?.saturating_to(),
        };
        let mut outcome = self.read_probe(certified, data, given, answers.next()).await?;
        let with_margin = |percent| call::gas_limit(certified, data, required, percent);
        // The margin must not lift the transaction above the cap on fees.
        let gas =
            with_margin(self.config.gas_margin_percent).min(self.gas_within_fee_cap(certified).max(with_margin(0)));
        let terms = terms?;
        // The assumed terms may be out of date. What works with less gas works with more.
        let current_gas = measuring_gas(certified, data, &terms);
        if given > current_gas
            || (given < current_gas && measured_trial(certified, data, outcome.as_ref(), &terms).is_none())
        {
            outcome = self.probe(certified, data, current_gas).await?;
        }
        if let Some(trial) = measured_trial(certified, data, outcome.as_ref(), &terms) {
            return Ok((Trial { gas: trial.gas.min(gas), ..trial }, answers.collect()));
        }
        let trial = match outcome {
            None => self.dry_run_without_probe(certified, data, gas).await?,
            Some(outcome) if !outcome.ok && call::is_done(&outcome.reason) => return Err(SubmitError::Done),
            Some(outcome) => self.dry_run_with_full_gas(certified, data, gas, outcome.ok).await?,
        };
        Ok((trial, answers.collect()))
    }

    /// Tries the call with `gas`, which covers all of its operations' limits, and with more if that settles more.
    /// If it `is_partial`, the second try is expected, and shares the round trip of the first.
    async fn dry_run_with_full_gas(
        &self,
        certified: &Certified,
        data: &Bytes,
        mut gas: u64,
        is_partial: bool,
    ) -> Result<Trial, SubmitError> {
        let approved = approved_bits(certified);
        let with_validation_gas = |gas: u64| gas.saturating_add(validation_gas(certified)).min(call::GAS_CAP);
        let mut prefetched = BTreeMap::new();
        if is_partial && gas < call::GAS_CAP {
            let more = with_validation_gas(gas);
            let (first, second) = tokio::join!(self.probe(certified, data, gas), self.probe(certified, data, more));
            prefetched.extend([(gas, first), (more, second)]);
        }
        // The try that settled the most tasks, with their bits.
        let mut best: Option<(U256, Trial)> = None;
        let mut has_validation_gas = false;
        for _ in 0..=MAX_GAS_RAISES {
            let probed = match prefetched.remove(&gas) {
                Some(probed) => probed,
                None => self.probe(certified, data, gas).await,
            };
            let outcome = match (probed, best) {
                (Ok(Some(outcome)), _) => outcome,
                (_, Some((_, trial))) => return pin::ensure_canonical(&self.rpc, certified).await.map(|()| trial),
                (Ok(None), None) => return self.dry_run_without_probe(certified, data, gas).await,
                (Err(error), None) => return Err(error),
            };
            if !outcome.ok {
                // The cost of verification depends on the chain: pairings cost nearly three times as much on
                // Polygon.
                if gas < call::GAS_CAP
                    && let Some(missing) = call::missing_gas(&outcome.reason)
                {
                    gas = gas.saturating_add(missing).saturating_add(missing / 4).min(call::GAS_CAP);
                    continue;
                }
                if let Some((_, trial)) = best {
                    return Ok(trial);
                }
                return Err(self.explain_revert(certified, &outcome).await);
            }
            let open = approved & !outcome.before;
            let settled = open & outcome.afterwards;
            if open.is_zero() {
                return Err(SubmitError::Done);
            }
            let used = outcome.gasUsed.saturating_to::<u64>().saturating_add(call::intrinsic_gas(data));
            if !settled.is_zero() && best.is_none_or(|(most, _)| settled.count_ones() > most.count_ones()) {
                best = Some((settled, Trial { gas, used, earned: outcome.earned }));
            }
            // One failing operation prevents the whole batch, and the gas used until then is missing when each is
            // tried alone.
            if settled == open || has_validation_gas || gas >= call::GAS_CAP {
                break;
            }
            has_validation_gas = true;
            gas = with_validation_gas(gas);
        }
        match best {
            Some((_, trial)) => Ok(trial),
            None => Err(self.explain_nothing_settled(certified, approved).await?),
        }
    }

    fn has_fresh_pin(&self, certified: &Certified) -> bool {
        pin::is_fresh(self.rpc.chain(), certified, self.heads.latest().map(|head| head.number))
    }

    async fn ask_checked(&self, certified: &Certified, requests: Vec<Request>) -> Result<Vec<Answer>, SubmitError> {
        pin::ask_checked(&self.rpc, certified, self.has_fresh_pin(certified), requests).await
    }

    /// Lets the probe make the call.
    async fn probe(&self, certified: &Certified, data: &Bytes, gas: u64) -> Probed {
        let request = self.probe_request(certified, data, gas, probe_gas(data, gas));
        let answer = self.ask_checked(certified, vec![request]).await?.pop();
        self.read_probe(certified, data, gas, answer).await
    }

    async fn read_probe(&self, certified: &Certified, data: &Bytes, gas: u64, answer: Option<Answer>) -> Probed {
        let overhead = probe_gas(data, gas);
        let mut answer = self.rpc.decode::<Bytes>(answer);
        // Under EIP-8037, a node may hide a call's gas beyond the cap from `gasleft()`. What works with less gas works with more.
        if matches!(answer, Err(RpcError::Reverted(_))) && gas.saturating_add(overhead) > call::GAS_CAP {
            let request = self.probe_request(certified, data, call::GAS_CAP.saturating_sub(overhead), overhead);
            answer = self.rpc.decode(self.ask_checked(certified, vec![request]).await?.pop());
        }
        match answer {
            Ok(returned) if returned.is_empty() => Ok(None),
            Ok(returned) => match SubmitProbe::probeCall::abi_decode_returns(&returned) {
                Ok(outcome) => Ok(Some(outcome)),
                Err(error) => {
                    Err(SubmitError::Node(format!("an endpoint returned an unexpected result for the probe: {error}")))
                }
            },
            Err(RpcError::Node { code, message, .. }) if code == INVALID_PARAMS || message.contains("too many") => {
                Ok(None)
            }
            Err(RpcError::Reverted(_)) => {
                Err(SubmitError::Node("an endpoint gives calls too little gas to try the submission".into()))
            }
            Err(error) => Err(error.into()),
        }
    }

    /// The probe's `eth_call`, for a transaction with this `gas` limit. `overhead` is the probe's own gas.
    fn probe_request(&self, certified: &Certified, data: &Bytes, gas: u64, overhead: u64) -> Request {
        let given = gas.saturating_sub(call::intrinsic_gas(data));
        let id = certified.batch.id;
        let call = SubmitProbe::probeCall {
            center: self.contracts.attestation_center,
            proposal: id.proposal,
            index: id.index,
            gasGiven: U256::from(given),
            submission: data.clone(),
        };
        // Without a fee, endpoints set the base fee to zero, and operations would seem to pay nothing.
        let base = self.heads.latest().map_or(0, |head| head.base_fee);
        let fee = U256::from(base.saturating_mul(8).saturating_add(1_000_000_000));
        let submitter = self.account.address();
        let overhead = overhead.saturating_add(ditto_tx::data_gas(self.rpc.chain(), data.len(), base));
        let call = EthCall {
            max_fee_per_gas: Some(fee),
            max_priority_fee_per_gas: Some(U256::ZERO),
            ..EthCall::function(submitter, &call).sent_by(CALLER).with_gas(gas.saturating_add(overhead))
        };
        let mut state = StateOverrides::default()
            .with_code(submitter, &SubmitProbe::DEPLOYED_BYTECODE)
            .with_balance(CALLER, CALLER_BALANCE);
        if self.has_fresh_pin(certified)
            && let Some(pin) = pin::target_pin(self.rpc.chain(), certified)
        {
            state = pin::with_history(state, pin);
        }
        Request::execute_with(&call, LATEST, &state)
    }

    /// Makes the call alone, for endpoints without state overrides. It shows reverts, but not submissions that
    /// settle nothing.
    async fn dry_run_without_probe(&self, certified: &Certified, data: &Bytes, gas: u64) -> Result<Trial, SubmitError> {
        static WARNED: Once = Once::new();
        WARNED.call_once(|| {
            tracing::warn!(
                "the node takes no state overrides in eth_call, so submissions that settle nothing are not noticed before they are paid for; use another node"
            );
        });
        let center = self.contracts.attestation_center;
        let from = self.account.address();
        let call = EthCall::new(center, data.clone()).sent_by(from).with_gas(gas);
        let answer = self.ask_checked(certified, vec![Request::execute(&call, LATEST)]).await?.pop();
        match self.rpc.decode::<Bytes>(answer) {
            Err(RpcError::Reverted(data)) => Err(revert_error(&data)),
            Err(error) => Err(error.into()),
            Ok(_) => Ok(Trial { gas, used: 0, earned: U256::ZERO }),
        }
    }

    /// Why the call would revert. The AttestationCenter also reverts when it settles nothing; then the
    /// operations' own errors are more informative.
    async fn explain_revert(&self, certified: &Certified, outcome: &SubmitProbe::Outcome) -> SubmitError {
        let call_error = revert_error(&outcome.reason);
        if call::is_of_the_certificate(&outcome.reason) {
            return call_error;
        }
        match self.explain_nothing_settled(certified, approved_bits(certified) & !outcome.before).await {
            Ok(SubmitError::SettlesNothing(reasons)) if reasons.is_empty() => call_error,
            Ok(cause) => cause,
            // The revert is certain, even if the operations could not be tried one by one.
            Err(_) => call_error,
        }
    }

    /// Why none of these operations would execute. Each is tried as if it were certified alone.
    async fn explain_nothing_settled(&self, certified: &Certified, open: U256) -> Result<SubmitError, SubmitError> {
        let contracts = self.contracts;
        let mut reasons = BTreeMap::new();
        let tasks = (0u16..).zip(&certified.batch.proposed.tasks).filter(|(index, _)| open.bit(usize::from(*index)));
        let mut remaining: Vec<_> = tasks.collect();
        let tried = remaining.len();
        while !remaining.is_empty() {
            let operations = remaining.iter().map(|(_, task)| DryRun::Certified::new(&self.domain, task));
            let call = DryRun::dryRunCall {
                entryPoint: contracts.entry_point,
                module: contracts.validator_module,
                operations: operations.collect(),
                beneficiary: self.account.address(),
            };
            let call = EthCall::function(contracts.hook, &call).with_gas(ONE_BY_ONE_GAS);
            let code = StateOverrides::default().with_code(contracts.hook, &DryRun::DEPLOYED_BYTECODE);
            let returned: Bytes = self.rpc.ask_for(Request::execute_with(&call, LATEST, &code)).await?;
            let answers = DryRun::dryRunCall::abi_decode_returns(&returned).map_err(|error| {
                SubmitError::Node(format!("an endpoint returned an unexpected result for the operations: {error}"))
            })?;
            if answers.is_empty() {
                break;
            }
            let answered = answers.len().min(remaining.len());
            for ((index, _), answer) in remaining.drain(..answered).zip(answers) {
                if !answer.ok {
                    reasons.insert(index, answer.reason);
                }
            }
        }
        let all = |code: &str| reasons.len() == tried && reasons.values().all(|reason| call::has_code(reason, code));
        Ok(if all(call::NONCE_TAKEN) {
            SubmitError::Superseded
        } else if all(call::OUT_OF_TIME) {
            SubmitError::TooLate
        } else {
            SubmitError::SettlesNothing(
                reasons.iter().map(|(index, data)| (*index, call::handover_reason(data))).collect(),
            )
        })
    }
}

/// The probe's own gas, if it gives `gas` to the call.
fn probe_gas(data: &Bytes, gas: u64) -> u64 {
    PROBE_GAS.saturating_add(2 * call::intrinsic_gas(data)).saturating_add(gas / 32)
}

/// The gas of the first try: the contract's `requiredGas` under these terms. Verification uses some of it before the
/// contract checks, so a success shows that the contract accepts less.
fn measuring_gas(certified: &Certified, data: &Bytes, terms: &GasTerms) -> u64 {
    let each = certified.approved_operations().map(|op| op.gas().saturating_add(terms.perOperation.into()));
    let sum = each.fold(terms.base.into(), u64::saturating_add).min(call::GAS_CAP);
    // Four nested calls each withhold a 64th.
    (sum + sum * 4 / 63 + call::intrinsic_gas(data)).min(call::GAS_CAP)
}

/// Derives the limit from the gas that the first try used. `None` if an operation fails.
fn measured_trial(
    certified: &Certified,
    data: &Bytes,
    outcome: Option<&SubmitProbe::Outcome>,
    terms: &GasTerms,
) -> Option<Trial> {
    let outcome = outcome?;
    let open = approved_bits(certified) & !outcome.before;
    if !outcome.ok || open.is_zero() || open & outcome.afterwards != open {
        return None;
    }
    let used = outcome.gasUsed.saturating_to::<u64>().saturating_add(call::intrinsic_gas(data));
    let calls = certified
        .approved_operations()
        .map(|op| op.call_gas.saturating_add(op.paymaster.as_ref().map_or(0, |paymaster| paymaster.post_op_gas)));
    let reserve = u64::from(terms.reserveBase) + u64::from(terms.reservePerOperation) * open.count_ones() as u64;
    let handover = u64::from(terms.base) + u64::from(terms.perOperation) * open.count_ones() as u64;
    let gas = gas::measured_limit(data, used, calls.fold(0, u64::saturating_add).saturating_add(reserve).max(handover));
    Some(Trial { gas, used, earned: outcome.earned })
}

fn revert_error(data: &[u8]) -> SubmitError {
    if call::is_done(data) {
        SubmitError::Done
    } else if call::lost_power(data) {
        SubmitError::NoQuorum(call::reason(data))
    } else {
        SubmitError::WouldRevert(call::reason(data))
    }
}

/// One bit for each task that a certificate approves.
fn approved_bits(certified: &Certified) -> U256 {
    let mut approved_bits = U256::ZERO;
    for (index, verdict) in certified.verdicts.0.iter().enumerate().take(256) {
        approved_bits.set_bit(index, *verdict == Verdict::Approve);
    }
    approved_bits
}

/// Gas that the EntryPoint may use for all operations before one of them prevents the whole batch: it validates
/// each, and executes none until all are valid.
fn validation_gas(certified: &Certified) -> u64 {
    certified.approved_operations().map(|op| op.verification_gas.saturating_add(40_000)).fold(0, u64::saturating_add)
}
