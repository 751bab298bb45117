//! Tries a run's calls on the chain, without the policy: as one batch, and at the latest permitted time.

use alloy::primitives::{Address, Bytes, Log, U256};
use alloy::sol_types::SolCall;
use ditto_chain::{Anchor, ContractsConfig, EthCall, Request, RpcError, StoragePrice, at};
use ditto_evaluator::{Code, Diagnostic, Refusal};
use ditto_protocol::clock::SlotSchedule;
use ditto_protocol::userop::UserOperation;
use ditto_sandbox_api::Call;
use ditto_workflow::policy::account;
use ditto_workflow::{Trial as Metered, with_margin};

use crate::chain::block::Rules;
use crate::chain::grant::{GrantState, GrantStatus};
use crate::chain::rehearsal::{self, Failure, Rehearsal, Success, eth_call};
use crate::chain::run_report::Trial;
use crate::chain::{cost, simulator, sponsor};
use crate::dry_run::evaluation::Case;
use crate::dry_run::failure::{call_path, cause};
use crate::dry_run::payer::Payer;
use crate::model::amount::Amount;
use crate::model::decoder::Decoder;
use crate::model::erc20::{allowanceCall, approveCall};
use crate::model::grant::Grant;
use crate::model::units::grouped;
use crate::system;

/// Maximum gas that calls are tried with: a transaction has little more (EIP-7825).
const GAS: u64 = 16_000_000;
/// Gas that the meter's call needs besides the calls' own: the reserve in `CallMeter.sol`, and the intrinsic gas.
const METER_GAS: u64 = 150_000;
const METER_GAS_PER_BYTE: u64 = 32 + 16;

/// The calls that an account makes in a dry run.
pub(super) struct Calls<'a> {
    pub case: &'a Case<'a>,
    pub account: Address,
    pub calls: &'a [Call],
    /// `None` unless the account is known to exist. One that does not accepts any call, also in the evaluator.
    contracts: Option<ContractsConfig>,
    is_missing: bool,
}

pub(super) struct Rehearsed {
    pub trial: Trial,
    /// The cause, if the calls fail.
    pub code: Code,
    pub logs: Vec<Log>,
    /// Set if they work now, but not for as long as their operation is valid.
    pub short_deadline: Option<Diagnostic>,
    /// A failed request that may hide a problem, or its cause.
    pub failed_request: Option<RpcError>,
}

impl Rehearsed {
    pub(super) fn new(works: Option<bool>, explanation: impl Into<String>) -> Self {
        let trial = Trial { works, gas: None, explanation: explanation.into(), failure: Vec::new() };
        Self { trial, code: Code::Reverts, logs: Vec::new(), short_deadline: None, failed_request: None }
    }

    fn failure(code: Code, explanation: impl Into<String>) -> Self {
        Self { code, ..Self::new(Some(false), explanation) }
    }

    fn success(gas: u64, how: &str) -> Self {
        let mut success = Self::new(Some(true), format!("{how}, with {} gas", grouped(gas)));
        success.trial.gas = Some(gas);
        success
    }
}

const BY_ACCOUNT: &str = "the account makes the calls";

impl<'a> Calls<'a> {
    pub(super) async fn new(case: &'a Case<'a>, account: Address, calls: &'a [Call]) -> Self {
        // If this request fails, the calls are made one after the other, which needs no account.
        let is_empty = case.rpc.code(account, at(case.block.hash)).await.map(|code| code.is_empty());
        let contracts = case.contracts.filter(|_| is_empty == Ok(false));
        Self { case, account, calls, contracts, is_missing: is_empty == Ok(true) }
    }

    pub(super) fn rehearsal(&self) -> Rehearsal<'a> {
        let Self { case, account, calls, .. } = *self;
        let entry_point = self.contracts.map(|contracts| contracts.entry_point);
        Rehearsal { rpc: case.rpc, block: case.block.hash, account, entry_point, calls }
    }

    pub(super) fn entry_point(&self) -> Address {
        self.case.contracts.map_or(cost::ENTRY_POINT, |contracts| contracts.entry_point)
    }

    /// The last second at which the run's operation may execute.
    pub(super) fn last_valid_second(&self) -> u64 {
        /// Without the network's slots: at least one block later, on any chain.
        const ONE_BLOCK_SECONDS: u64 = 12;
        let Case { manifest, block, seconds, .. } = *self.case;
        let validity = manifest.network.and_then(|schedule| validity_seconds(&block.rules, schedule));
        seconds.saturating_add(validity.unwrap_or(ONE_BLOCK_SECONDS)).max(block.timestamp + 1)
    }

    /// `measured` is the calls' gas if the evaluator has accepted them, and `is_validated` whether that included their payer.
    pub(super) async fn rehearse(&self, measured: Option<u64>, is_validated: bool, decoder: &Decoder) -> Rehearsed {
        let mut rehearsed = self.execute(measured.filter(|_| !self.is_missing), decoder).await;
        if rehearsed.trial.works != Some(true)
            && let Err(error) = self.explain_funds(&mut rehearsed).await
        {
            rehearsed.failed_request = Some(error);
        }
        if rehearsed.trial.works != Some(false)
            && !is_validated
            && let Some(explanation) = self.paymaster_refusal(rehearsed.trial.gas, decoder).await
        {
            rehearsed.trial = Trial { works: Some(false), explanation, ..rehearsed.trial };
            rehearsed.code = Code::PaymasterRefuses;
        }
        rehearsed
    }

    async fn execute(&self, measured: Option<u64>, decoder: &Decoder) -> Rehearsed {
        let Case { rpc, block, .. } = *self.case;
        let mut gas = measured;
        if let Some(contracts) = self.contracts.filter(|_| measured.is_none()) {
            // The evaluator stops at the policy's limit on gas.
            let call_data = account::execute(self.calls);
            let cap = metered_gas(block.rules.storage, call_data.len());
            match simulator::meter(rpc, block, contracts.entry_point, self.account, &call_data, cap).await {
                Ok(Metered::Works { gas: used }) => gas = Some(used),
                Ok(Metered::Fails(reason)) => return self.locate_failure(contracts, &reason, decoder).await,
                // The endpoint has no state overrides, so the simulation decides.
                Err(_) => {}
            }
        }
        match self.rehearsal().at(self.last_valid_second()).await {
            Ok(Ok(Success { gas: used, logs })) => {
                let success = match gas {
                    Some(gas) => Rehearsed::success(gas, BY_ACCOUNT),
                    None => Rehearsed::success(used, "the calls work one after the other, sent from the account"),
                };
                Rehearsed { logs, ..success }
            }
            Ok(Err(failure)) => self.explain_failure(&failure, measured, decoder).await,
            Err(error) => {
                let rehearsed = match gas {
                    Some(gas) => Rehearsed::success(gas, BY_ACCOUNT),
                    None => self.without_simulation(decoder, &error).await,
                };
                Rehearsed { failed_request: self.is_outage(&error).await.then_some(error), ..rehearsed }
            }
        }
    }

    /// Explains a revert of the account's execution, with the call path to the contract that causes it.
    async fn locate_failure(&self, contracts: ContractsConfig, reason: &[u8], decoder: &Decoder) -> Rehearsed {
        let Case { rpc, block, .. } = *self.case;
        let mut path = Vec::new();
        if system::IS_NATIVE {
            let data = account::execute(self.calls);
            let call = EthCall::new(self.account, data).sent_by(contracts.entry_point).with_gas(GAS);
            let traced = Request::execute(&call, at(block.hash)).anchored(Anchor::Hash(block.hash));
            path = call_path(&system::trace(rpc, &traced).await, decoder);
        }
        if path.len() > 1 {
            // The account's own function, which makes the calls.
            path.remove(0);
        }
        let reason = cause(&path).map_or_else(|| decoder.revert(reason), str::to_owned);
        let hint = self.approval_hint().await.unwrap_or_default();
        let mut failure = Rehearsed::failure(Code::Reverts, format!("the account's calls revert: {reason}{hint}"));
        failure.trial.failure = path;
        failure
    }

    /// Explains calls that fail at the latest permitted time.
    async fn explain_failure(&self, failure: &Failure, measured: Option<u64>, decoder: &Decoder) -> Rehearsed {
        if failure.returned_false
            && let Some(call) = failure.call.and_then(|index| self.calls.get(index))
        {
            let refusal = Refusal::ReturnsFalse { token: call.to.into() };
            return Rehearsed::failure(refusal.code(), refusal.to_string());
        }
        let now = self.case.block.timestamp;
        let call = failure.call.map_or_else(|| "a call".to_owned(), |index| format!("call {index}"));
        let reason = decoder.revert(&failure.reason);
        match (self.rehearsal().at(now + 1).await, measured) {
            (Ok(Ok(Success { gas, logs })), _) => {
                let short_deadline = Some(Code::Reverts.warning(format!(
                    "{call} reverts when its block comes {} s after the one that the run saw, as it may: {reason}. Does it \
                     have a deadline? Leave it some minutes",
                    self.last_valid_second() - now
                )));
                Rehearsed { logs, short_deadline, ..Rehearsed::success(measured.unwrap_or(gas), BY_ACCOUNT) }
            }
            // Operators accept the calls, and an endpoint's simulation may have less gas than theirs.
            (early, Some(gas)) => Rehearsed { failed_request: early.err(), ..Rehearsed::success(gas, BY_ACCOUNT) },
            (_, None) => {
                let hint = self.approval_hint().await.unwrap_or_default();
                Rehearsed::failure(Code::Reverts, format!("{call} reverts from {}: {reason}{hint}", self.account))
            }
        }
    }

    /// Whether a simulation has failed at an endpoint that offers them. Providers word a refusal in many ways, so an empty
    /// simulation decides.
    async fn is_outage(&self, error: &RpcError) -> bool {
        /// A simulation that exceeds a node's limits gets another code.
        const INTERNAL_ERROR: i64 = -32_603;
        let Case { rpc, block, .. } = *self.case;
        matches!(
            error,
            RpcError::Node { code: INTERNAL_ERROR, .. } | RpcError::Transport { .. } | RpcError::Late { .. }
        ) && rehearsal::simulate(rpc, block.hash, block.timestamp + 1, &[]).await.is_ok()
    }

    /// For endpoints that cannot simulate several calls: a later call is tried without the effects of the earlier ones.
    async fn without_simulation(&self, decoder: &Decoder, why: &RpcError) -> Rehearsed {
        let account = self.account;
        for (index, call) in self.calls.iter().enumerate() {
            match self.call_alone(call).await {
                Ok(_) => {}
                Err(RpcError::Reverted(data)) if index == 0 => {
                    let explanation = format!("call 0 reverts from {account}: {}", decoder.revert(&data));
                    return Rehearsed::failure(Code::Reverts, explanation);
                }
                Err(RpcError::Reverted(data)) => {
                    let explanation = format!(
                        "call {index} reverts by itself ({}), and may need the effects of the calls before it: this endpoint \
                         does not try them together ({why}). Try another endpoint, or set [chains.….contracts]",
                        decoder.revert(&data)
                    );
                    return Rehearsed::new(None, explanation);
                }
                Err(error) => return Rehearsed::new(None, format!("call {index} from {account}: {error}")),
            }
        }
        Rehearsed::new(Some(true), "each call works by itself, sent from the account")
    }

    /// Makes one call from the account, without the effects of the others.
    async fn call_alone(&self, call: &Call) -> Result<Bytes, RpcError> {
        self.case.rpc.execute(&eth_call(self.account, call), at(self.case.block.hash)).await
    }

    /// Explains an `approve` that reverts because an allowance exists. Such tokens give no reason.
    async fn approval_hint(&self) -> Option<String> {
        let mut reset = Vec::new();
        for (index, call) in self.calls.iter().enumerate() {
            let Ok(approveCall { spender, amount }) = approveCall::abi_decode(&call.data) else { continue };
            if amount.is_zero() {
                reset.push((call.to, spender));
            }
            if reset.contains(&(call.to, spender)) {
                continue;
            }
            let allowance = self
                .case
                .rpc
                .call(call.to.into(), &allowanceCall { owner: self.account, spender }, self.case.block.hash)
                .await;
            if allowance.is_ok_and(|allowance| !allowance.is_zero())
                && matches!(self.call_alone(call).await, Err(RpcError::Reverted(_)))
            {
                return Some(format!(
                    ". Call {index} changes an existing allowance, which tokens like USDT refuse: approve 0 first"
                ));
            }
        }
        None
    }

    /// Looks for the cause of a failure in the account's ether, its wallet's grant, and its tokens. It also finds one where
    /// the endpoint cannot simulate the calls together.
    async fn explain_funds(&self, rehearsed: &mut Rehearsed) -> Result<(), RpcError> {
        let rpc = self.case.rpc;
        let block = self.case.block.hash;
        let redeemed = self.calls.iter().find_map(Grant::redeemed_by);
        // A grant of ether arrives before the other calls.
        let granted =
            redeemed.as_ref().filter(|(grant, _)| grant.token.is_none()).map_or_default(|(_, amount)| *amount);
        let sent = self.calls.iter().map(|call| U256::from_be_bytes(call.value)).fold(U256::ZERO, U256::saturating_add);
        if sent > granted {
            let has = rpc.balance(self.account, at(block)).await?;
            if has < sent - granted {
                let explanation =
                    format!("the account has {}, and the calls send {}", Amount(has), Amount(sent - granted));
                *rehearsed = Rehearsed::failure(Code::LacksFunds, explanation);
            }
        }
        let grant = match redeemed {
            Some((grant, amount)) => Some(GrantStatus::read(rpc, block, grant, amount).await?),
            None => None,
        };
        let trial = &mut rehearsed.trial;
        if let Some(GrantStatus { state, in_words, .. }) =
            grant.as_ref().filter(|grant| grant.state != GrantState::Active)
        {
            // A new permission begins at the wallet's time, which is after the latest block's.
            trial.works = (*state != GrantState::Waiting).then_some(false);
            trial.explanation =
                state.problem().map_or_else(|| format!("its grant allows {in_words}"), |problem| problem.to_string());
            rehearsed.code = Code::GrantUnusable;
            return Ok(());
        }
        let payer = Payer { grant: grant.as_ref(), ..Payer::without_gas(rpc, block, self.account) };
        if let Some(lack) = payer.lacks_tokens(self.calls).await? {
            let revert = if trial.works.is_some() { format!("; {}", trial.explanation) } else { String::new() };
            trial.works = Some(false);
            trial.explanation = format!("its next payment needs {lack}{revert}");
            rehearsed.code = Code::LacksFunds;
        }
        Ok(())
    }

    /// Why the paymaster would not pay for the run's operation; `None` if it would, or if the account pays.
    async fn paymaster_refusal(&self, gas: Option<u64>, decoder: &Decoder) -> Option<String> {
        let Case { manifest, rpc, block, .. } = *self.case;
        let paymaster = manifest.paymaster.as_ref()?;
        let gas = with_margin(gas.unwrap_or(cost::LEAST_CALL_GAS));
        let built = cost::operation(block, gas, &account::execute(self.calls), Some(paymaster));
        let operation = UserOperation { sender: self.account, ..built };
        // A failed request says nothing about the paymaster.
        let refusal = sponsor::refusal(rpc, self.entry_point(), block.hash, &operation, decoder).await.ok()??;
        Some(format!("paymaster {} would not pay: {refusal}", paymaster.address))
    }
}

/// The highest gas cap for calls of this size. The meter measures nothing unless it has a fifteenth more than the cap.
fn metered_gas(storage: StoragePrice, bytes: usize) -> u64 {
    let room = storage.trial_gas().saturating_sub(METER_GAS + METER_GAS_PER_BYTE * bytes as u64);
    storage.most_call_gas(GAS).min(room / 16 * 15)
}

/// For how long an operation is valid from the start of its slot, under the rules in force.
fn validity_seconds(rules: &Rules, schedule: SlotSchedule) -> Option<u64> {
    Some(rules.network(schedule)?.validity_slots.saturating_mul(schedule.slot_seconds))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_meter_has_the_gas_that_it_demands() {
        let glamsterdam = StoragePrice(110_020);
        for bytes in [200, 40_000, 128 * 1024] {
            let cap = metered_gas(glamsterdam, bytes as usize);
            let left = glamsterdam.trial_gas() - 21_000 - 16 * bytes;
            assert!(left >= cap + cap / 15 + 100_000 + 32 * bytes, "{bytes} bytes");
            assert_eq!(metered_gas(StoragePrice::CHEAP, bytes as usize), GAS);
        }
        assert_eq!(metered_gas(glamsterdam, 200), glamsterdam.most_call_gas(GAS));
    }

    #[test]
    fn an_operation_is_valid_for_as_long_as_the_networks_rules_say() {
        let schedule = SlotSchedule { genesis_seconds: 0, slot_seconds: 2 };
        // The next attempt follows two slots after an operation has expired.
        let rules = |attempt_every| Rules { attempt_every, ..Rules::without_terms(1) };
        assert_eq!(validity_seconds(&rules(5), schedule), Some(6));
        assert_eq!(validity_seconds(&rules(12), schedule), Some(20));
    }
}
