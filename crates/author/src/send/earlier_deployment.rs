//! Finds a workflow's executions in an earlier deployment of Ditto's contracts.
//!
//! A registry does not know the publications of another one, so `count` and `interval` would start again, and a
//! one-time bonus would be paid twice. But the chain has the data: all publications under this session, and the
//! EntryPoint's events of executed operations. An operation's signature contains its session, after the sender and
//! nonce in the transaction's input.

use std::collections::BTreeMap;

use alloy::primitives::{Address, B256};
use alloy::rpc::types::Log;
use alloy::sol_types::SolEvent;
use ditto_chain::bindings::registry::WorkflowRegistry::WorkflowPublished;
use ditto_chain::{ContractsConfig, LogFilter, OutcomeDecoder, Request, Rpc, RpcError, Transaction};
use ditto_workflow::registry::options::Successes;

use crate::chain::block::Block;
use crate::chain::logs::logs;
use crate::chain::operation_logs;
use crate::send::onchain::Lookup;

/// The number of transactions that are read at the same time.
const CONCURRENCY: usize = 64;

/// The number of the workflow's successes before this deployment, and the time of the last one. One request covers
/// all blocks: an endpoint that refuses this would need hours.
///
/// # Errors
/// When the endpoint does not respond.
pub(crate) async fn successes(
    rpc: &Rpc,
    contracts: &ContractsConfig,
    block: &Block,
    lookup: &Lookup,
) -> Result<Successes, RpcError> {
    let Lookup { account, session_key, .. } = *lookup;
    let ask = async |filter| logs(rpc, &filter, (0, block.number), 0).await.map(|found| found.logs);
    let published =
        LogFilter::default().topic([WorkflowPublished::SIGNATURE_HASH]).any_topic().topic([account.into_word()]);
    let elsewhere = ask(published).await?.into_iter().any(|log| {
        let event = WorkflowPublished::decode_log(&log.inner);
        log.address() != contracts.registry && event.is_ok_and(|event| event.workflow.sessionKey == session_key)
    });
    if !elsewhere {
        return Ok(Successes::default());
    }
    let executed = operation_logs::results(contracts.entry_point, account);
    let mut by_transaction: BTreeMap<B256, Vec<Log>> = BTreeMap::new();
    for log in ask(executed).await? {
        by_transaction.entry(log.transaction_hash.unwrap_or_default()).or_default().push(log);
    }
    let mut found = Successes::default();
    let all: Vec<(B256, Vec<Log>)> = by_transaction.into_iter().collect();
    for chunk in all.chunks(CONCURRENCY) {
        let requests = chunk.iter().map(|(hash, _)| Request::transaction(*hash)).collect();
        for ((_, events), transaction) in chunk.iter().zip(rpc.ask_for_all::<Transaction>(requests).await?) {
            let count = count_successes(&transaction.input, account, session_key, events);
            found.count += count;
            if count > 0 {
                found.last = found.last.max(block_time(rpc, &events[0]).await?);
            }
        }
    }
    Ok(found)
}

/// The time of a log's block in Unix seconds. Not all endpoints include it in the log.
async fn block_time(rpc: &Rpc, log: &Log) -> Result<u64, RpcError> {
    if let Some(timestamp) = log.block_timestamp.filter(|timestamp| *timestamp != 0) {
        return Ok(timestamp);
    }
    Ok(rpc.header(log.block_number.unwrap_or_default().into()).await?.timestamp)
}

/// The number of a transaction's operations that succeeded under a session. An operation's part of the input reaches
/// from its sender and nonce to those of the next one.
fn count_successes(input: &[u8], account: Address, session_key: Address, events: &[Log]) -> u64 {
    let mut decoder = OutcomeDecoder::default();
    let decoded = events.iter().filter_map(|log| decoder.decode(log.topics(), &log.data().data));
    let mut positions: Vec<(usize, bool)> = decoded
        .filter_map(|event| {
            let head = [account.into_word().as_slice(), &event.nonce.to_be_bytes::<32>()].concat();
            Some((find(input, &head)?, event.failure.is_none()))
        })
        .collect();
    positions.sort_unstable();
    let ends = positions.iter().skip(1).map(|(at, _)| *at).chain([input.len()]);
    let signed = positions
        .iter()
        .zip(ends)
        .filter(|((at, success), end)| *success && find(&input[*at..*end], session_key.as_slice()).is_some());
    signed.count() as u64
}

fn find(bytes: &[u8], part: &[u8]) -> Option<usize> {
    bytes.windows(part.len()).position(|window| window == part)
}

#[cfg(test)]
mod tests {
    use alloy::primitives::U256;
    use ditto_chain::bindings::EntryPoint::UserOperationEvent;

    use super::*;

    const ACCOUNT: Address = Address::repeat_byte(0xaa);

    #[test]
    fn an_operation_counts_for_the_session_that_its_signature_names() {
        let event = |nonce: u64, success| {
            let event = UserOperationEvent {
                userOpHash: B256::ZERO,
                sender: ACCOUNT,
                paymaster: Address::ZERO,
                nonce: U256::from(nonce),
                success,
                actualGasCost: U256::ZERO,
                actualGasUsed: U256::ZERO,
            };
            let inner = alloy::primitives::Log { address: Address::ZERO, data: event.encode_log_data() };
            Log { inner, ..Log::default() }
        };
        let operation = |nonce: u64, key: u8| {
            let head = [ACCOUNT.into_word().as_slice(), &U256::from(nonce).to_be_bytes::<32>()].concat();
            [head, vec![9; 70], vec![key; 20]].concat()
        };
        let input = [operation(1, 0xb1), operation(2, 0xb2), operation(3, 0xb1), operation(4, 0xb1)].concat();
        let events = [event(4, false), event(3, true), event(2, true), event(1, true)];
        let count = |key| count_successes(&input, ACCOUNT, Address::repeat_byte(key), &events);
        assert_eq!([count(0xb1), count(0xb2), count(0xb3)], [2, 1, 0]);
    }
}
