//! Simulates a run's calls together in a future block: the logs they emit, and what the account gains and loses.
//!
//! `eth_simulateV1` executes the calls in order, each on the state that the previous one left, and sends nothing.
//! So a swap finds the allowance that an earlier call approved.

use std::collections::{BTreeMap, BTreeSet};

use alloy::primitives::{Address, B256, Bytes, I256, U64, U256, b256};
use alloy::sol_types::SolCall;
use ditto_chain::{Request, Rpc, RpcError, StoragePrice, at};
use ditto_sandbox_api::Call;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

use crate::model::amount::Amount;
use crate::model::erc20::{balanceOfCall, decimalsCall, symbolCall};
use crate::model::tokens::{LOGGED_ETHER, TRACED_ETHER, Unit, Units, decimal, is_ether, plain};
use crate::model::units::digits;

/// Maximum number of tokens that are inspected.
const TOKENS: usize = 24;
/// `Transfer(address,address,uint256)`, which endpoints also use for transfers of ether.
pub(crate) const TRANSFER: B256 = b256!("ddf252ad1be2c89b69c2b068fc378daa952ba7f163c4a11628f55a4df523b3ef");

/// A call and its sender.
#[derive(Clone, Debug)]
pub(crate) struct SentCall {
    pub from: Address,
    pub call: Call,
}

/// Result of a simulated call.
#[derive(Clone, Debug, Deserialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct Simulated {
    status: U64,
    /// Return data or revert data.
    #[serde(default)]
    pub return_data: Bytes,
    gas_used: U64,
    /// Emitted logs.
    #[serde(default)]
    pub logs: Vec<Log>,
    #[serde(default)]
    error: Option<Value>,
}

#[derive(Clone, Debug, Deserialize)]
pub(crate) struct Log {
    /// The contract that emitted it.
    pub address: Address,
    pub topics: Vec<B256>,
    /// The parameters that are not indexed.
    pub data: Bytes,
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

impl Simulated {
    /// Whether the call succeeded.
    #[must_use]
    pub(crate) fn works(&self) -> bool {
        self.status == U64::from(1)
    }

    /// The revert data. Some endpoints return it only inside the error.
    #[must_use]
    pub(crate) fn reason(&self) -> Bytes {
        let text = self.error.as_ref().and_then(|error| error.get("data")?.as_str()?.parse::<Bytes>().ok());
        if self.return_data.is_empty() { text.unwrap_or_default() } else { self.return_data.clone() }
    }

    /// The call's gas, without the intrinsic gas of a transaction.
    #[must_use]
    pub(crate) fn gas(&self, storage: StoragePrice) -> u64 {
        // Glamsterdam lowers it (EIP-2780).
        let intrinsic = if storage.is_dear() { 12_000 } else { 21_000 };
        self.gas_used.to::<u64>().saturating_sub(intrinsic)
    }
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
    #[derive(Deserialize)]
    struct Block {
        calls: Vec<Simulated>,
    }
    let call = |made: &SentCall| {
        let to = Address::from(made.call.to);
        let value = U256::from_be_bytes(made.call.value);
        json!({ "from": made.from, "to": to, "value": value, "input": alloy::hex::encode_prefixed(&made.call.data) })
    };
    let calls: Vec<Value> = calls.iter().map(call).collect();
    let count = calls.len();
    let step = json!({ "blockOverrides": { "time": format!("0x{seconds:x}") }, "calls": calls });
    let asked = json!([{ "blockStateCalls": [step], "traceTransfers": true, "validation": false }, at(block)]);
    let blocks: Vec<Block> = rpc.ask_for(Request::new("eth_simulateV1", &asked)).await?;
    let results = blocks.into_iter().next().map_or_default(|block| block.calls);
    if results.len() == count {
        return Ok(results);
    }
    Err(RpcError::shape(rpc.chain(), format!("eth_simulateV1 gave {} results for {count} calls", results.len())))
}

/// The account's balance changes from calls that emitted these logs. Queries the balance before and after for every
/// token that emitted a transfer.
///
/// # Errors
/// When the endpoint does not respond.
pub(crate) async fn changes(
    rpc: &Rpc,
    block: B256,
    seconds: u64,
    account: Address,
    calls: &[SentCall],
    logs: &[Log],
) -> Result<Vec<Change>, RpcError> {
    let mut changes = Vec::new();
    let ether = ether_change(logs, account);
    if !ether.is_zero() {
        changes.push(Change { token: None, symbol: None, decimals: 18, change: ether });
    }
    let mut tokens: Vec<Address> = logs.iter().map(|log| log.address).filter(|address| !is_ether(*address)).collect();
    tokens.sort_unstable();
    tokens.dedup();
    tokens.truncate(TOKENS);
    if tokens.is_empty() {
        return Ok(changes);
    }
    let ask = |token: &Address, data: Vec<u8>| SentCall {
        from: Address::ZERO,
        call: Call { to: (*token).into(), value: [0; 32], data },
    };
    let balance = |token: &Address| ask(token, balanceOfCall { account }.abi_encode());
    let about = |token: &Address| [ask(token, decimalsCall {}.abi_encode()), ask(token, symbolCall {}.abi_encode())];
    let before = tokens.iter().map(balance).chain(tokens.iter().flat_map(about));
    let all: Vec<SentCall> = before.chain(calls.iter().cloned()).chain(tokens.iter().map(balance)).collect();
    let results = simulate(rpc, block, seconds, &all).await?;
    let amount = |at: usize| {
        let result = results.get(at).filter(|result| result.works())?;
        balanceOfCall::abi_decode_returns(&result.return_data).ok()
    };
    let after = 3 * tokens.len() + calls.len();
    for (index, token) in tokens.iter().enumerate() {
        let (Some(before), Some(after)) = (amount(index), amount(after + index)) else { continue };
        let change = I256::from_raw(after.wrapping_sub(before));
        if change.is_zero() {
            continue;
        }
        let result_of =
            |position: usize| results.get(tokens.len() + 2 * index + position).filter(|result| result.works());
        let decimals = result_of(0).and_then(|result| decimalsCall::abi_decode_returns(&result.return_data).ok());
        let symbol = result_of(1).and_then(|result| symbolCall::abi_decode_returns(&result.return_data).ok());
        changes.push(Change {
            token: Some(*token),
            symbol: symbol.and_then(|text| plain(&text)),
            decimals: decimals.unwrap_or_default(),
            change,
        });
    }
    Ok(changes)
}

/// Under Glamsterdam, geth reports only the chain's own logs. A client that also traces them must not count twice.
fn ether_change(logs: &[Log], account: Address) -> I256 {
    let emitter = if logs.iter().any(|log| log.address == LOGGED_ETHER) { LOGGED_ETHER } else { TRACED_ETHER };
    logs.iter().filter(|log| log.address == emitter).fold(I256::ZERO, |sum, log| sum + moved(log, account))
}

/// The amount that a transfer adds to the account or takes from it.
fn moved(log: &Log, account: Address) -> I256 {
    let [TRANSFER, from, to] = log.topics.as_slice() else { return I256::ZERO };
    let amount = U256::try_from_be_slice(&log.data).and_then(|amount| I256::try_from(amount).ok()).unwrap_or_default();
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
        let payment = |emitter: &Address| Log {
            address: *emitter,
            topics: vec![TRANSFER, account.into_word(), B256::with_last_byte(2)],
            data: U256::from(5).to_be_bytes::<32>().into(),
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
        let log = |from: Address, to: Address| Log {
            address: TRACED_ETHER,
            topics: vec![TRANSFER, from.into_word(), to.into_word()],
            data: U256::from(5).to_be_bytes::<32>().into(),
        };
        let moved = |from, to| moved(&log(from, to), mine).to_string();
        assert_eq!(
            [moved(mine, other), moved(other, mine), moved(mine, mine), moved(other, other)],
            ["-5", "5", "0", "0"]
        );
    }
}
