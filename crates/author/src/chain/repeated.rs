//! Recognises a payment that an earlier run of the same command has made. Commands store nothing, so this searches the
//! EntryPoint's recent events.
//!
//! Create the [`Sender`](ditto_tx::sender::Sender) before searching. It continues transactions that are pending then,
//! so none is missed in between.

use std::collections::BTreeSet;
use std::ops::RangeInclusive;

use alloy::primitives::{Address, B256, Bytes, U256};
use alloy::rpc::types::Log;
use alloy::sol_types::{SolCall, SolEvent};
use anyhow::{Context, ensure};
use ditto_chain::bindings::EntryPoint::UserOperationEvent;
use ditto_chain::{Intent, LogFilter, Request, Transaction, block_at, page_blocks};
use ditto_protocol::userop::{handleOpsCall, lane_of};
use futures::{StreamExt, TryStreamExt, stream};

use crate::chain::index::MAX_REQUESTS;
use crate::chain::logs::logs;
use crate::chain::network::Network;
use crate::chain::nodes::{self, At};
use crate::chain::operation_logs;
use crate::chain::pruning::omits_logs;
use crate::model::amount::Amount;

/// An equal payment within this time is a repetition. It covers a retry on the next morning, but not a daily top-up.
const WINDOW_SECONDS: u64 = 20 * 3_600;
/// Transactions that are fetched at the same time.
const CONCURRENCY: usize = 16;
pub(crate) const UNKNOWN: &str = "cannot find out whether this was paid already; `--again` pays without checking";

alloy::sol! {
    function depositTo(address account) external payable;
    event Deposited(address indexed account, uint256 totalDeposit);
}

/// Whether it is this call, or has a wallet such as a Safe make it. A wallet's input contains the data, and the value as a word.
fn makes(sent: &Transaction, call: &Intent) -> bool {
    if sent.input == call.data {
        return sent.value == call.value;
    }
    let contains = |part: &[u8]| part.is_empty() || sent.input.windows(part.len()).any(|window| window == part);
    contains(&call.data) && contains(&call.value.to_be_bytes::<32>())
}

/// A deposit for the account's gas. The EntryPoint ignores the appended `purpose`, which distinguishes equal deposits
/// of different commands.
pub(crate) fn deposit(entry_point: Address, account: Address, amount: Amount, purpose: Address) -> Intent {
    let data = [depositToCall { account }.abi_encode().as_slice(), purpose.as_slice()].concat();
    Intent {
        what: format!("deposit {amount} for the account's gas"),
        to: entry_point,
        value: amount.0,
        data: data.into(),
    }
}

/// The recent transaction that made this deposit.
pub(crate) async fn earlier_deposit(
    network: &Network,
    account: Address,
    intent: &Intent,
) -> anyhow::Result<Option<B256>> {
    let search = async {
        let window = window(network).await?;
        let filter = LogFilter::new([network.contracts.entry_point])
            .topic([Deposited::SIGNATURE_HASH])
            .topic([account.into_word()]);
        let mut deposits = events(network, filter, &window).await?;
        if !deposits.is_empty() {
            // An account that pays from its balance deposits in every operation.
            let operations: BTreeSet<_> =
                operations(network, account, &window).await?.iter().map(|log| log.transaction_hash).collect();
            deposits.retain(|log| !operations.contains(&log.transaction_hash));
        }
        find(network, &deposits, |transaction| makes(transaction, intent)).await
    };
    search.await.context(UNKNOWN)
}

/// The recent transaction in which an operation of the owner made these calls successfully.
pub(crate) async fn earlier_operation(
    network: &Network,
    account: Address,
    call_data: &Bytes,
) -> anyhow::Result<Option<B256>> {
    let search = async {
        let window = window(network).await?;
        let mut found = operations(network, account, &window).await?;
        let is_owners = |nonce: U256| lane_of(network.contracts.validator_module, nonce >> 64).is_none();
        found.retain(|log| {
            UserOperationEvent::decode_log(&log.inner).is_ok_and(|event| event.success && is_owners(event.nonce))
        });
        let is_same = |transaction: &Transaction| {
            handleOpsCall::abi_decode(&transaction.input)
                .is_ok_and(|call| call.ops.iter().any(|op| op.sender == account && op.callData == *call_data))
        };
        find(network, &found, is_same).await
    };
    search.await.context(UNKNOWN)
}

/// The blocks to search, up to the current head, which may be newer than the command's block.
async fn window(network: &Network) -> anyhow::Result<RangeInclusive<u64>> {
    let head = nodes::block(&network.rpc, At::Latest).await?;
    let last = head.number.max(network.block.number);
    let since = head.timestamp.saturating_sub(WINDOW_SECONDS);
    let first = block_at(&network.rpc, head.number, since).await?.map_or(0, |last| last + 1);
    ensure!(!omits_logs(&network.rpc, first, last).await?, "the endpoint has pruned the logs of the last hours");
    Ok(first..=last)
}

async fn operations(network: &Network, account: Address, window: &RangeInclusive<u64>) -> anyhow::Result<Vec<Log>> {
    events(network, operation_logs::results(network.contracts.entry_point, account), window).await
}

async fn events(network: &Network, filter: LogFilter, window: &RangeInclusive<u64>) -> anyhow::Result<Vec<Log>> {
    let first = *window.start();
    let last = *window.end();
    let mut found = logs(&network.rpc, &filter, (first, last), 1).await?;
    // The first page shows whether the search can finish.
    if found.from > first && (found.from - first) / page_blocks(&network.rpc) < MAX_REQUESTS as u64 {
        found = logs(&network.rpc, &filter, (first, last), MAX_REQUESTS).await?;
    }
    ensure!(found.from <= first, "the endpoint returns logs only back to block {}", found.from);
    Ok(found.logs)
}

async fn find(network: &Network, logs: &[Log], matches: impl Fn(&Transaction) -> bool) -> anyhow::Result<Option<B256>> {
    // By position, because an endpoint's index of hashes can be late or pruned.
    let fetch = |log: &Log| {
        let request =
            Request::transaction_at(log.block_hash.unwrap_or_default(), log.transaction_index.unwrap_or_default());
        network.rpc.ask_for::<Transaction>(request)
    };
    let mut transactions = stream::iter(logs.iter().rev()).map(fetch).buffered(CONCURRENCY);
    while let Some(transaction) = transactions.try_next().await? {
        if matches(&transaction) {
            return Ok(Some(transaction.hash));
        }
    }
    Ok(None)
}

#[cfg(test)]
mod tests {
    use alloy::sol_types::SolValue;

    use super::*;

    fn deposit_of(wei: u64, purpose: u8) -> Intent {
        deposit(
            Address::repeat_byte(1),
            Address::repeat_byte(2),
            Amount(U256::from(wei)),
            Address::repeat_byte(purpose),
        )
    }

    #[test]
    fn a_deposit_is_recognised_whether_a_key_or_a_safe_has_made_it() {
        let made = deposit_of(7_000, 3);
        let Intent { to, value, data, .. } = made.clone();
        let as_arguments = (to, value, data.clone()).abi_encode_params();
        let in_batch = (to, value, U256::from(data.len()), data.clone()).abi_encode_packed();
        for (value, input) in [(value, data), (U256::ZERO, as_arguments.into()), (U256::ZERO, in_batch.into())] {
            let transaction = Transaction { value, input, ..Transaction::default() };
            assert!(makes(&transaction, &made));
            assert!(!makes(&transaction, &deposit_of(7_001, 3)));
            assert!(!makes(&transaction, &deposit_of(7_000, 4)));
        }
    }

    #[test]
    fn a_call_without_data_is_recognised_by_its_value() {
        let plain = |wei| Intent { data: Bytes::new(), ..deposit_of(wei, 3) };
        let Intent { to, value, data, .. } = plain(7_000);
        let input = (to, value, data).abi_encode_params().into();
        let by_safe = Transaction { input, ..Transaction::default() };
        assert!(makes(&by_safe, &plain(7_000)));
        assert!(!makes(&by_safe, &plain(7_001)));
    }
}
