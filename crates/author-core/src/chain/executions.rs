//! Finds out when a workflow executed, and the result of each execution.
//!
//! The validator module has a bit for every executed occurrence. The EntryPoint's events contain the results, but
//! name an operation and not its occurrence. The occurrence is in the operation's signature, in the transaction's
//! input.

use std::collections::BTreeMap;

use alloy::primitives::{Address, B256, Bytes, U256};
use alloy::rpc::types::Log;
use alloy::sol_types::SolCall;
use anyhow::Context;
use ditto_chain::bindings::validator_module::DittoValidatorModule;
use ditto_chain::{OperationFailure, OperationOutcome, OutcomeDecoder, Request, RpcError};
use ditto_protocol::clock::{Slot, SlotSchedule};
use ditto_protocol::task::{ConsentTerms, Occurrence, Region, Share, WorkflowId};
use futures::future::{join_all, try_join_all};
use serde::{Deserialize, Serialize};
use serde_json::json;

use crate::chain::logs::logs;
use crate::chain::network::Network;
use crate::chain::{block_search, recent};
use crate::model::decoder::Decoder;
use crate::model::units::maybe_digits;

/// Words per call: at 2,100 gas for each (EIP-2929), a sixth of the gas that a call may use.
const WORDS: u64 = 2_048;
/// Maximum number of requests for events, if an endpoint does not return them at once.
const MAX_REQUESTS: usize = 64;
/// Maximum number of transactions that are examined.
const TRANSACTIONS: usize = 200;
/// An execution can precede the last block at its slot's start, because timestamps repeat or lag behind the clock.
const EARLIER_BLOCKS: u64 = 64;
/// Blocks within which an operation executes: 500 seconds on the fastest chains, several times its validity.
const EXECUTION_BLOCKS: u64 = 2_000;

/// Result of an execution.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum Ended {
    /// Its calls succeeded.
    Succeeded,
    /// Its calls reverted, and the account paid for the gas.
    Reverted,
    /// The endpoint does not have such old events.
    Unknown,
}

#[derive(Clone, Debug, Serialize)]
pub struct Execution {
    /// The version of the workflow: an edit continues the previous one.
    pub workflow: WorkflowId,
    /// The slot in which it was due.
    pub slot: Slot,
    /// Start of that slot, in Unix seconds.
    pub due: u64,
    pub ended: Ended,
    /// Why it reverted.
    pub reason: Option<String>,
    /// The transaction that contained it.
    pub transaction: Option<B256>,
    /// Time of its block, in Unix seconds.
    pub at: Option<u64>,
    /// The account's gas payment, in wei.
    #[serde(serialize_with = "maybe_digits")]
    pub cost_wei: Option<U256>,
}

/// The executed occurrences, oldest first.
///
/// # Errors
/// When the endpoint does not respond.
pub async fn occurrences(
    network: &Network,
    account: Address,
    workflow: WorkflowId,
    slots: (Slot, Slot),
) -> Result<Vec<Occurrence>, RpcError> {
    let all = executed(&[Region::Whole, Region::Parts], network, account, workflow, slots).await?;
    Ok(all.into_iter().filter(|(_, share)| share.makes_calls()).map(|(occurrence, _)| occurrence).collect())
}

/// The operations in these parts of the bitmap, oldest first.
pub async fn executed(
    regions: &[Region],
    network: &Network,
    account: Address,
    workflow: WorkflowId,
    (first, last): (Slot, Slot),
) -> Result<Vec<(Occurrence, Share)>, RpcError> {
    // A planned workflow has the id 0.
    if workflow == 0 {
        return Ok(Vec::new());
    }
    let mut first = first;
    // Otherwise the number of calls would grow with the network's age.
    if let Some(schedule) = network.schedule.filter(|_| last.saturating_sub(first) > WORDS * Region::Parts.slots())
        && let Some(published) = Box::pin(recent::published_within(network, workflow, 0)).await
    {
        first = first.max(schedule.slot_at_ms(published.saturating_mul(1_000)).unwrap_or_default());
    }
    let starts = regions.iter().copied().flat_map(|region| {
        let starts = (first / region.slots()..=last / region.slots()).step_by(WORDS as usize);
        starts.map(move |start| (region, start))
    });
    let starts: Vec<(Region, u64)> = starts.collect();
    let request = |(region, start): &(Region, u64)| {
        let count = U256::from(WORDS.min(last / region.slots() - start + 1));
        let call = DittoValidatorModule::spentWordsCall { account, first: region.word(workflow, *start), count };
        Request::call(network.contracts.validator_module, &call.abi_encode(), network.block.hash)
    };
    let answers = network.rpc.ask_all(starts.iter().map(request).collect()).await;
    let shape = |cause: String| RpcError::Shape { chain: network.rpc.chain(), cause };
    let mut found = Vec::new();
    for ((region, start), answer) in starts.into_iter().zip(answers) {
        let returned: Bytes = serde_json::from_str(answer?.get()).map_err(|error| shape(error.to_string()))?;
        let words = DittoValidatorModule::spentWordsCall::abi_decode_returns(&returned);
        for (word, bits) in (start..).zip(words.map_err(|error| shape(error.to_string()))?) {
            found.extend(region.executed(word, bits).map(|(slot, share)| (Occurrence { workflow, slot }, share)));
        }
    }
    found.sort_unstable_by_key(|(occurrence, _)| *occurrence);
    Ok(found)
}

/// Reads the EntryPoint's events of an account's operations.
pub struct Operations {
    account: Address,
    /// The outcomes, each with the log that ended its operation.
    outcomes: Vec<(Log, OperationOutcome)>,
    inputs: BTreeMap<B256, Bytes>,
}

impl Operations {
    /// Reads the events since a time in Unix seconds.
    ///
    /// # Errors
    /// When the node does not respond.
    pub async fn since(network: &Network, account: Address, second: u64) -> anyhow::Result<Self> {
        Self::selected(network, account, (second, &[]), |_| true).await
    }

    /// The same, but only the selected operations get a result. `times` are those of the executions that matter, oldest
    /// first, if they are known.
    pub(crate) async fn selected(
        network: &Network,
        account: Address,
        (second, times): (u64, &[u64]),
        select: fn(&OperationOutcome) -> bool,
    ) -> anyhow::Result<Self> {
        let events = match Box::pin(events(network, account, second, times)).await {
            Ok(events) => events,
            Err(error) if error.is_pruned() => Vec::new(),
            Err(error) => return Err(error).context("cannot fetch the EntryPoint's events"),
        };
        let mut outcomes = outcomes(events);
        let selected = outcomes.iter().rev().filter(|(_, outcome)| select(outcome));
        let inputs = inputs(network, selected.filter_map(|(log, _)| log.transaction_hash).collect()).await;
        outcomes.retain(|(log, _)| log.transaction_hash.is_some_and(|hash| inputs.contains_key(&hash)));
        Ok(Self { account, outcomes, inputs })
    }

    /// The result of an occurrence's execution under this session.
    #[must_use]
    pub fn ending(
        &self,
        schedule: SlotSchedule,
        occurrence: Occurrence,
        session_key: Address,
        known: &Decoder,
    ) -> Execution {
        let marks = marks(occurrence, session_key);
        let found = self.inputs.iter().find_map(|(hash, input)| {
            let of = || self.outcomes.iter().filter(|(log, _)| log.transaction_hash == Some(*hash));
            marks.iter().find_map(|mark| operation(input, mark, self.account, of()))
        });
        let mut execution = Execution {
            workflow: occurrence.workflow,
            slot: occurrence.slot,
            due: schedule.start_seconds(occurrence.slot),
            ended: Ended::Unknown,
            reason: None,
            transaction: None,
            at: None,
            cost_wei: None,
        };
        if let Some((log, outcome)) = found {
            execution.ended = if outcome.failure.is_none() { Ended::Succeeded } else { Ended::Reverted };
            execution.transaction = log.transaction_hash;
            execution.at = log.block_timestamp;
            execution.cost_wei = Some(outcome.gas_cost);
            execution.reason = outcome.failure.as_ref().map(|failure| reason(failure, known));
        }
        execution
    }
}

/// The EntryPoint's events since a time. An endpoint with small pages is asked only around the `times`, if that is less.
async fn events(network: &Network, account: Address, second: u64, times: &[u64]) -> Result<Vec<Log>, RpcError> {
    let Network { rpc, contracts, block, .. } = network;
    let filter =
        json!({ "address": contracts.entry_point, "topics": [OutcomeDecoder::EVENTS, null, account.into_word()] });
    let first = block_search::before(network, second).await.saturating_sub(EARLIER_BLOCKS);
    if let Ok(found) = logs(rpc, &filter, (first, block.number), 0).await {
        return Ok(found.logs);
    }
    let first = block_search::near(network, second).await.saturating_sub(EARLIER_BLOCKS);
    if times.is_empty() || block.number.saturating_sub(first) / EXECUTION_BLOCKS < times.len() as u64 {
        return Ok(logs(rpc, &filter, (first, block.number), MAX_REQUESTS).await?.logs);
    }
    let latest = &times[times.len().saturating_sub(MAX_REQUESTS)..];
    let mut searches = Vec::new();
    let mut unsearched = 0;
    for start in join_all(latest.iter().map(|time| block_search::near(network, *time))).await {
        let from = start.saturating_sub(EARLIER_BLOCKS);
        let to = block.number.min(from + EXECUTION_BLOCKS - 1);
        searches.push(logs(rpc, &filter, (from.max(unsearched), to), MAX_REQUESTS));
        unsearched = unsearched.max(to + 1);
    }
    Ok(try_join_all(searches).await?.into_iter().flat_map(|found| found.logs).collect())
}

/// The possible beginnings of the signature of an occurrence's operation.
fn marks(occurrence: Occurrence, session_key: Address) -> [Vec<u8>; 4] {
    [Share::Whole, Share::Part, Share::Idle, Share::Discarded].map(|share| {
        let terms = ConsentTerms { session_key, valid_after: 0, valid_until: 0, share };
        terms.encode(occurrence)[..52].to_vec()
    })
}

/// Where an occurrence's operation begins in its transaction's input, and the EntryPoint's log that ended it.
pub(crate) fn locate(
    input: &[u8],
    logs: Vec<Log>,
    (account, session_key): (Address, Address),
    occurrence: Occurrence,
) -> Option<(usize, Log)> {
    let mut outcomes = outcomes(logs);
    outcomes.retain(|(_, outcome)| outcome.sender == account);
    let (log, outcome) =
        marks(occurrence, session_key).iter().find_map(|mark| operation(input, mark, account, outcomes.iter()))?;
    Some((start(input, account, outcome)?, log.clone()))
}

fn start(input: &[u8], account: Address, outcome: &OperationOutcome) -> Option<usize> {
    find(input, &[account.into_word().as_slice(), &outcome.nonce.to_be_bytes::<32>()].concat())
}

/// The outcomes in the EntryPoint's logs, each with the log that ended its operation.
fn outcomes(logs: Vec<Log>) -> Vec<(Log, OperationOutcome)> {
    let mut decoder = OutcomeDecoder::default();
    logs.into_iter()
        .filter_map(|log| decoder.decode(log.topics(), &log.data().data).map(|outcome| (log, outcome)))
        .collect()
}

/// Why an operation reverted.
fn reason(failure: &OperationFailure, known: &Decoder) -> String {
    match failure {
        OperationFailure::Calls(data) => known.revert(data),
        OperationFailure::Paymaster(data) => {
            format!("the paymaster failed after the calls, and that undid them: {}", known.revert(data))
        }
        OperationFailure::NoReason => "it ran out of gas".into(),
    }
}

/// The inputs of the first of these transactions, as far as the endpoint has them.
async fn inputs(network: &Network, mut hashes: Vec<B256>) -> BTreeMap<B256, Bytes> {
    #[derive(Deserialize)]
    struct Transaction {
        input: Bytes,
    }
    hashes.dedup();
    hashes.truncate(TRANSACTIONS);
    let asked = hashes.iter().map(|hash| Request::new("eth_getTransactionByHash", &json!([hash]))).collect();
    let answers = network.rpc.ask_all(asked).await;
    let read = hashes.into_iter().zip(answers).filter_map(|(hash, answer)| {
        let transaction: Option<Transaction> = serde_json::from_str(answer.ok()?.get()).ok()?;
        Some((hash, transaction?.input))
    });
    read.collect()
}

/// The outcome of the operation whose signature begins with this mark: the last one before it in the input.
fn operation<'a>(
    input: &[u8],
    mark: &[u8],
    account: Address,
    outcomes: impl Iterator<Item = &'a (Log, OperationOutcome)>,
) -> Option<&'a (Log, OperationOutcome)> {
    let signed = find(input, mark)?;
    let before = outcomes.filter_map(|found| Some((start(input, account, &found.1).filter(|at| *at < signed)?, found)));
    before.max_by_key(|(at, _)| *at).map(|(_, found)| found)
}

fn find(bytes: &[u8], part: &[u8]) -> Option<usize> {
    bytes.windows(part.len()).position(|window| window == part)
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used)]

    use alloy::primitives::Log as Inner;
    use alloy::sol_types::SolEvent;
    use ditto_chain::bindings::EntryPoint::UserOperationEvent;

    use super::*;

    const ACCOUNT: Address = Address::repeat_byte(0xaa);
    const KEY: Address = Address::repeat_byte(0xbb);

    fn event(nonce: u64, success: bool) -> Log {
        let event = UserOperationEvent {
            userOpHash: B256::with_last_byte(nonce as u8),
            sender: ACCOUNT,
            paymaster: Address::ZERO,
            nonce: U256::from(nonce),
            success,
            actualGasCost: U256::from(7),
            actualGasUsed: U256::from(1),
        };
        let inner = Inner { address: Address::ZERO, data: event.encode_log_data() };
        Log { inner, ..Log::default() }
    }

    #[test]
    fn an_operation_is_identified_by_the_occurrence_in_its_signature() {
        let mark =
            |slot: u64| [KEY.as_slice(), &Occurrence { workflow: 5, slot }.number().to_be_bytes::<32>()].concat();
        let one = |nonce: u64, slot: u64| {
            [ACCOUNT.into_word().as_slice(), &U256::from(nonce).to_be_bytes::<32>(), &[9; 70], &mark(slot)].concat()
        };
        // Two operations of one account in one transaction.
        let input = [one(1, 70), one(2, 60)].concat();
        let events = outcomes(vec![event(2, false), event(1, true)]);
        let ended =
            |slot| operation(&input, &mark(slot), ACCOUNT, events.iter()).map(|(_, outcome)| outcome.failure.is_none());
        assert_eq!([ended(70), ended(60), ended(61)], [Some(true), Some(false), None]);
    }
}
