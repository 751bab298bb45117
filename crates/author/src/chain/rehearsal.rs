//! Simulates a run's calls together in a future block: the logs they emit, and what the account gains and loses.
//!
//! `eth_simulateV1` executes transactions in order, each on the state that the previous one left, and sends nothing.

use std::collections::{BTreeMap, BTreeSet};

use alloy::primitives::{Address, B256, Bytes, I256, Log, U256, b256};
use alloy::sol_types::{SolCall, SolValue};
use ditto_chain::bindings::item_meter::ItemMeter;
use ditto_chain::{BlockOverrides, DRY_RUN_ORIGIN, EthCall, Rpc, RpcError, Simulated, Simulation, StateOverrides, at};
use ditto_sandbox_api::Call;
use ditto_workflow::policy::account;
use serde::Serialize;

use crate::model::amount::Amount;
use crate::model::erc20::{balanceOfCall, decimalsCall, symbolCall};
use crate::model::tokens::{LOGGED_ETHER, TRACED_ETHER, Unit, Units, decimal, is_ether, plain};
use crate::model::units::digits;

/// Maximum number of tokens that are inspected.
const TOKENS: usize = 24;
/// `Transfer(address,address,uint256)`, which endpoints also use for transfers of ether.
pub(crate) const TRANSFER: B256 = b256!("ddf252ad1be2c89b69c2b068fc378daa952ba7f163c4a11628f55a4df523b3ef");

/// A run's calls as one transaction of [`DRY_RUN_ORIGIN`], as operators try them. `ItemMeter` makes the calls.
pub(crate) struct Rehearsal<'a> {
    pub rpc: &'a Rpc,
    /// The block whose state is used.
    pub block: B256,
    pub account: Address,
    /// The meter takes the EntryPoint's place, and calls the account. Without one, it takes the account's place, so that
    /// an account that does not exist yet can be tried.
    pub entry_point: Option<Address>,
    pub calls: &'a [Call],
}

/// What a run's calls have done.
pub(crate) struct Success {
    pub gas: u64,
    pub logs: Vec<Log>,
}

/// Why a run's calls have failed.
#[derive(Default)]
pub(crate) struct Failure {
    /// The call's index. An account does not tell it.
    pub call: Option<usize>,
    /// Whether a token has returned `false` instead of reverting.
    pub returned_false: bool,
    /// The revert data.
    pub reason: Bytes,
}

/// The result of a run's calls, with the answers to reads before and after them.
pub(crate) struct Rehearsed {
    pub before: Vec<Simulated>,
    pub result: Result<Success, Failure>,
    pub after: Vec<Simulated>,
}

/// A call and its sender.
#[derive(Clone, Debug)]
pub(crate) struct SentCall {
    pub from: Address,
    pub call: Call,
}

/// A change of the account's balance in one token.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub(crate) struct Change {
    /// The token; `None` for ether.
    pub token: Option<Address>,
    /// The token's own symbol.
    pub symbol: Option<String>,
    /// Decimals of the token.
    pub decimals: u8,
    /// Change in the token's smallest unit, negative for a loss.
    #[serde(serialize_with = "digits")]
    pub change: I256,
}

/// The units of those contracts whose decimals can be read. Amounts of the others are shown without a unit.
pub(crate) async fn units(rpc: &Rpc, block: B256, tokens: &[Address]) -> BTreeMap<Address, Unit> {
    let unit = |token: Address| async move {
        let decimals = decimalsCall {};
        let symbol = symbolCall {};
        let (decimals, symbol) = futures::join!(rpc.call(token, &decimals, block), rpc.call(token, &symbol, block));
        Some((token, Unit { decimals: decimals.ok()?, symbol: symbol.ok().and_then(|text| plain(&text)) }))
    };
    let requests = tokens.iter().copied().take(TOKENS).map(unit);
    futures::future::join_all(requests).await.into_iter().flatten().collect()
}

/// The result of a successful call of this function.
fn returned<C: SolCall>(result: &Simulated) -> Option<C::Return> {
    if result.works() { C::abi_decode_returns(&result.return_data).ok() } else { None }
}

impl Change {
    /// `+1.5 WETH`.
    #[must_use]
    pub(crate) fn in_words(&self) -> String {
        let (sign, size) = self.change.into_sign_and_abs();
        let sign = if sign.is_negative() { "-" } else { "+" };
        let Some(token) = self.token else { return format!("{sign}{}", Amount(size)) };
        let number = decimal(size, self.decimals);
        match &self.symbol {
            Some(symbol) => format!("{sign}{number} {symbol} ({token})"),
            None => format!("{sign}{number} of {token}"),
        }
    }
}

/// Simulates the calls in the next block, with the time `seconds`.
///
/// # Errors
/// When the endpoint does not support this.
pub(crate) async fn simulate(
    rpc: &Rpc,
    block: B256,
    seconds: u64,
    calls: &[SentCall],
) -> Result<Vec<Simulated>, RpcError> {
    simulate_with_overrides(rpc, block, seconds, calls, StateOverrides::default()).await
}

async fn simulate_with_overrides(
    rpc: &Rpc,
    block: B256,
    seconds: u64,
    calls: &[SentCall],
    state: StateOverrides,
) -> Result<Vec<Simulated>, RpcError> {
    let calls = calls.iter().map(|made| eth_call(made.from, &made.call)).collect();
    let changed = BlockOverrides { time: Some(seconds), ..BlockOverrides::default() };
    rpc.simulate(&Simulation { calls, state, block: changed, is_strict: false }, at(block)).await
}

/// A script's call, made by this address.
pub(crate) fn eth_call(from: Address, call: &Call) -> EthCall {
    EthCall::new(call.to.into(), call.data.clone()).sent_by(from).with_value(U256::from_be_bytes(call.value))
}

impl Rehearsal<'_> {
    /// Simulates the calls in the next block, with the time `seconds`.
    ///
    /// # Errors
    /// When the endpoint does not support this.
    pub(crate) async fn at(&self, seconds: u64) -> Result<Result<Success, Failure>, RpcError> {
        Ok(self.between(seconds, &[], &[]).await?.result)
    }

    /// As [`Self::at`], with reads before and after the calls.
    pub(crate) async fn between(&self, seconds: u64, before: &[Call], after: &[Call]) -> Result<Rehearsed, RpcError> {
        let meter = self.entry_point.unwrap_or(self.account);
        let execution = Call { to: meter.into(), value: [0; 32], data: self.execution().abi_encode() };
        let sent = |call: &Call| SentCall { from: DRY_RUN_ORIGIN, call: call.clone() };
        let all = Vec::from_iter(before.iter().chain([&execution]).chain(after).map(sent));
        let overrides = StateOverrides::default().with_code(meter, &ItemMeter::DEPLOYED_BYTECODE);
        let mut results = simulate_with_overrides(self.rpc, self.block, seconds, &all, overrides).await?;
        let after = results.split_off(before.len() + 1);
        let executed = results.remove(before.len());
        let result = if executed.works() {
            let gas = ItemMeter::executeItemCall::abi_decode_returns(&executed.return_data)
                .map_err(|error| RpcError::shape(self.rpc.chain(), error.to_string()))?;
            Ok(Success { gas: gas.saturating_to(), logs: executed.logs })
        } else {
            Err(self.failure(&executed.reason()))
        };
        Ok(Rehearsed { before: results, result, after })
    }

    fn execution(&self) -> ItemMeter::executeItemCall {
        let direct = |call: &Call| ItemMeter::Call {
            target: call.to.into(),
            value: U256::from_be_bytes(call.value),
            data: call.data.clone().into(),
        };
        let calls = if self.entry_point.is_some() {
            vec![ItemMeter::Call { target: self.account, value: U256::ZERO, data: account::execute(self.calls) }]
        } else {
            self.calls.iter().map(direct).collect()
        };
        ItemMeter::executeItemCall { calls, gasCap: U256::from(u64::MAX), payer: Address::ZERO }
    }

    /// Reads the meter's revert data. It has none if the gas has run out.
    fn failure(&self, data: &[u8]) -> Failure {
        ItemMeter::Outcome::abi_decode(data).map_or_default(|outcome| Failure {
            call: self.entry_point.is_none().then(|| outcome.call.saturating_to()),
            returned_false: outcome.returnedFalse,
            reason: outcome.reason,
        })
    }

    /// The account's balance changes, if the calls emit these logs. Reads the balance before and after at every
    /// contract that has emitted one.
    ///
    /// # Errors
    /// When the endpoint does not respond.
    pub(crate) async fn changes(&self, seconds: u64, logs: &[Log]) -> Result<Vec<Change>, RpcError> {
        let account = self.account;
        let mut changes = Vec::new();
        let ether = ether_change(logs, account);
        if !ether.is_zero() {
            changes.push(Change { token: None, symbol: None, decimals: 18, change: ether });
        }
        let emitters = BTreeSet::from_iter(logs.iter().map(|log| log.address));
        let tokens = Vec::from_iter(emitters.into_iter().filter(|emitter| !is_ether(*emitter)).take(TOKENS));
        if tokens.is_empty() {
            return Ok(changes);
        }
        let read = |token: &Address, data: Vec<u8>| Call { to: (*token).into(), value: [0; 32], data };
        let balance = |token: &Address| read(token, balanceOfCall { account }.abi_encode());
        let balance_and_unit = |token: &Address| {
            [balance(token), read(token, decimalsCall {}.abi_encode()), read(token, symbolCall {}.abi_encode())]
        };
        let before = Vec::from_iter(tokens.iter().flat_map(balance_and_unit));
        let after = Vec::from_iter(tokens.iter().map(balance));
        let Rehearsed { before, after, .. } = self.between(seconds, &before, &after).await?;
        for ((token, [old, decimals, symbol]), new) in tokens.into_iter().zip(before.as_chunks::<3>().0).zip(&after) {
            if let Some(old) = returned::<balanceOfCall>(old)
                && let Some(new) = returned::<balanceOfCall>(new)
                && new != old
            {
                changes.push(Change {
                    token: Some(token),
                    symbol: returned::<symbolCall>(symbol).and_then(|text| plain(&text)),
                    decimals: returned::<decimalsCall>(decimals).unwrap_or_default(),
                    change: I256::from_raw(new.wrapping_sub(old)),
                });
            }
        }
        Ok(changes)
    }
}

/// Under Glamsterdam, geth reports only the chain's own logs. A client that also traces them must not count twice.
fn ether_change(logs: &[Log], account: Address) -> I256 {
    let emitter = if logs.iter().any(|log| log.address == LOGGED_ETHER) { LOGGED_ETHER } else { TRACED_ETHER };
    logs.iter().filter(|log| log.address == emitter).fold(I256::ZERO, |sum, log| sum + moved(log, account))
}

/// The amount that a transfer adds to the account or takes from it.
fn moved(log: &Log, account: Address) -> I256 {
    let [TRANSFER, from, to] = log.topics() else { return I256::ZERO };
    let amount =
        U256::try_from_be_slice(&log.data.data).and_then(|amount| I256::try_from(amount).ok()).unwrap_or_default();
    let mine = account.into_word();
    match (*from == mine, *to == mine) {
        (true, false) => -amount,
        (false, true) => amount,
        _ => I256::ZERO,
    }
}

impl Units {
    /// Fetches the units of the contracts that are not cached yet.
    pub(crate) async fn learn(&mut self, rpc: &Rpc, block: B256, contracts: impl IntoIterator<Item = Address>) {
        if self.target.is_none() {
            return;
        }
        let chain = rpc.chain();
        let new: BTreeSet<Address> =
            contracts.into_iter().filter(|contract| !self.asked.contains_key(&(chain, *contract))).collect();
        let new: Vec<Address> = new.into_iter().collect();
        let mut found = units(rpc, block, &new).await;
        self.asked.extend(new.into_iter().map(|contract| ((chain, contract), found.remove(&contract))));
    }
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used)]

    use super::*;

    #[test]
    fn balance_changes_use_the_token_s_unit() {
        let change = |token, symbol: Option<&str>, decimals, change: i64| {
            let change = I256::try_from(change).unwrap();
            Change { token, symbol: symbol.map(str::to_owned), decimals, change }.in_words()
        };
        assert_eq!(change(None, None, 18, -20_000_000_000_000_000), "-0.02 ether");
        let token = Address::with_last_byte(7);
        assert_eq!(change(Some(token), Some("USDC"), 6, 1_500_000), format!("+1.5 USDC ({token})"));
        assert_eq!(change(Some(token), None, 0, -10), format!("-10 of {token}"));
        let unit = Unit::new(18, "DEMO");
        assert_eq!(unit.in_words(U256::from(50_000_000)), "0.00000000005 DEMO");
        assert_eq!(unit.in_words(U256::MAX), "unlimited");
    }

    #[test]
    fn ether_counts_once_whichever_address_reports_it() {
        let account = Address::with_last_byte(1);
        let payment = |emitter: &Address| {
            Log::new_unchecked(
                *emitter,
                vec![TRANSFER, account.into_word(), B256::with_last_byte(2)],
                U256::from(5).to_be_bytes::<32>().into(),
            )
        };
        let token = Address::with_last_byte(3);
        for emitters in [[TRACED_ETHER, token], [LOGGED_ETHER, token], [TRACED_ETHER, LOGGED_ETHER]] {
            assert_eq!(ether_change(&emitters.each_ref().map(payment), account).as_i64(), -5);
        }
    }

    #[test]
    fn a_transfer_counts_for_sender_and_recipient() {
        let mine = Address::with_last_byte(1);
        let other = Address::with_last_byte(2);
        let log = |from: Address, to: Address| {
            Log::new_unchecked(
                TRACED_ETHER,
                vec![TRANSFER, from.into_word(), to.into_word()],
                U256::from(5).to_be_bytes::<32>().into(),
            )
        };
        let moved = |from, to| moved(&log(from, to), mine).to_string();
        assert_eq!(
            [moved(mine, other), moved(other, mine), moved(mine, mine), moved(other, other)],
            ["-5", "5", "0", "0"]
        );
    }
}
