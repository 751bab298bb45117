//! Finds out when a workflow executed, and the result of each execution.
//!
//! The validator module has a bit for every executed occurrence. The EntryPoint's events contain the results, but
//! name an operation and not its occurrence. The occurrence is in the operation's signature, in the transaction's
//! input.

use std::collections::{BTreeMap, BTreeSet};

use alloy::primitives::{Address, B256, Bytes, U256};
use alloy::rpc::types::Log;
use alloy::sol_types::{SolCall, SolError, SolEvent};
use ditto_chain::bindings::EntryPoint::UserOperationEvent;
use ditto_chain::{OperationFailure, OperationOutcome, OutcomeDecoder, Request, RpcError, Transaction};
use ditto_evaluator::read_call_data;
use ditto_protocol::clock::{Slot, SlotSchedule};
use ditto_protocol::task::{ConsentTerms, Occurrence, Share, WorkflowId};
use ditto_protocol::userop::lane_of;
use ditto_sandbox_api::Call;
use memchr::memmem::find;
use serde::Serialize;

use crate::chain::cache::{self, Key};
use crate::chain::network::Network;
use crate::chain::read_error::ReadError;
use crate::chain::session_id::SessionId;
use crate::chain::{block_search, logs, operation_logs};
use crate::model::decoder::Decoder;
use crate::model::erc20::{transferCall, transferFromCall};
use crate::model::units::{grouped, maybe_digits};

/// Maximum number of transactions that are examined.
const TRANSACTIONS: usize = 200;
/// An execution can precede the last block at its slot's start, because timestamps repeat or lag behind the clock.
const EARLIER_BLOCKS: u64 = 64;
/// The least gas that the EntryPoint measures for an operation besides its calls.
const LEAST_VALIDATION_GAS: u64 = 34_000;

alloy::sol! {
    /// What accounts report for a call that failed without data.
    error FailedCall();
}

/// Result of an execution.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum Ended {
    /// Its calls succeeded.
    Succeeded,
    /// Its calls did not revert, but a token logged nothing for one of their transfers.
    Unconfirmed,
    /// Its calls reverted, and the account paid for the gas.
    Reverted,
    /// The endpoint did not return its event or its transaction.
    Unknown,
}

#[derive(Clone, Debug, Serialize)]
pub(crate) struct Execution {
    /// The version of the workflow: an edit continues the previous one.
    pub workflow: WorkflowId,
    /// The slot in which it was due.
    pub slot: Slot,
    /// Start of that slot, in Unix seconds.
    pub due: u64,
    pub ended: Ended,
    /// Why it reverted, or is unconfirmed.
    pub reason: Option<String>,
    /// The transaction that contained it.
    pub transaction: Option<B256>,
    /// Time of its block, in Unix seconds.
    pub at: Option<u64>,
    /// The account's gas payment, in wei.
    #[serde(serialize_with = "maybe_digits")]
    pub cost_wei: Option<U256>,
    /// Whether its calls transfer tokens. Only the receipt then shows whether they paid.
    #[serde(skip)]
    pub has_transfers: bool,
    /// The number of transfers for which the token logged nothing.
    #[serde(skip)]
    pub unconfirmed: usize,
}

/// Reads the EntryPoint's events of an account's operations.
#[derive(Default)]
pub(crate) struct Operations {
    account: Address,
    /// The outcomes, each with the log that ended its operation.
    outcomes: Vec<(Log, OperationOutcome)>,
    inputs: BTreeMap<B256, Bytes>,
    /// Whether every revert among the wanted operations can be identified.
    has_all_reverts: bool,
    /// The first read that failed.
    failure: Option<ReadError>,
}

impl Operations {
    /// Reads the events of some operations of each workflow, given oldest first. Only the selected ones get a result, as
    /// far as the endpoint serves them.
    pub(crate) async fn read(
        network: &Network,
        account: Address,
        workflows: &[Vec<Occurrence>],
        select: fn(&OperationOutcome) -> bool,
    ) -> Self {
        let wanted = workflows.concat();
        let first = wanted.iter().map(|occurrence| occurrence.slot).min();
        let mut found = Vec::new();
        let mut failure = None;
        if let Some((schedule, first)) = network.schedule.zip(first) {
            if let Ok(events) = events(network, account, schedule.start_seconds(first)).await {
                found = outcomes(events);
            } else {
                // The endpoint does not search all blocks at once, so search near each operation.
                for operations in workflows {
                    let located = operation_logs::find(network, account, operations).await;
                    failure = failure.or(located.failure);
                    found.extend(outcomes(located.logs));
                }
                found.sort_by_key(|(log, _)| (log.block_number, log.log_index));
                found.dedup_by_key(|(log, _)| (log.block_number, log.log_index));
            }
        }
        // The transactions of the account's other workflows need not be read.
        let module = network.contracts.validator_module;
        let keys = BTreeSet::from_iter(wanted.iter().flat_map(|occurrence| operation_logs::keys(module, *occurrence)));
        found.retain(|(_, outcome)| {
            let key = outcome.nonce >> 64;
            keys.contains(&key) || lane_of(module, key).is_none()
        });
        let is_complete = failure.is_none() && found.len() >= wanted.len();
        // With incomplete logs, an operation that is not among the reverts may be missing instead of successful. So all
        // are identified.
        let select = if is_complete { select } else { |_: &OperationOutcome| true };
        let mut operations = Self::identified(network, account, found, select).await;
        operations.has_all_reverts &= is_complete;
        operations.failure = failure.or(operations.failure);
        operations
    }

    /// Why some operations end as [`Ended::Unknown`], if they do.
    pub(crate) fn unknown_cause(&self) -> ReadError {
        self.failure.clone().unwrap_or(ReadError::MissingLog)
    }

    /// Reads the transactions of the selected outcomes, whose inputs name the occurrences.
    async fn identified(
        network: &Network,
        account: Address,
        mut outcomes: Vec<(Log, OperationOutcome)>,
        select: fn(&OperationOutcome) -> bool,
    ) -> Self {
        let selected = outcomes.iter().rev().filter(|(_, outcome)| select(outcome));
        let (inputs, failure) = inputs(network, selected.filter_map(|(log, _)| log.transaction_hash).collect()).await;
        let has_input = |log: &Log| log.transaction_hash.is_some_and(|hash| inputs.contains_key(&hash));
        let has_all_reverts = outcomes.iter().all(|(log, outcome)| outcome.failure.is_none() || has_input(log));
        outcomes.retain(|(log, _)| has_input(log));
        Self { account, outcomes, inputs, has_all_reverts, failure }
    }

    /// Whether one of the wanted operations succeeded, if that is known.
    pub(crate) fn succeeded(
        &self,
        schedule: SlotSchedule,
        occurrence: Occurrence,
        session_key: Address,
    ) -> Option<bool> {
        match self.ending(schedule, occurrence, session_key, &Decoder::default()).ended {
            Ended::Succeeded | Ended::Unconfirmed => Some(true),
            Ended::Reverted => Some(false),
            Ended::Unknown => self.has_all_reverts.then_some(true),
        }
    }

    /// The result of an occurrence's execution under this session.
    #[must_use]
    pub(crate) fn ending(
        &self,
        schedule: SlotSchedule,
        occurrence: Occurrence,
        session_key: Address,
        decoder: &Decoder,
    ) -> Execution {
        let marks = marks(occurrence, session_key);
        let found = self.inputs.iter().find_map(|(hash, input)| {
            let in_transaction = || self.outcomes.iter().filter(|(log, _)| log.transaction_hash == Some(*hash));
            marks.iter().find_map(|mark| operation(input, mark, self.account, in_transaction()))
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
            has_transfers: false,
            unconfirmed: 0,
        };
        if let Some((log, outcome)) = found {
            execution.ended = if outcome.failure.is_none() { Ended::Succeeded } else { Ended::Reverted };
            execution.transaction = log.transaction_hash;
            execution.at = log.block_timestamp;
            execution.cost_wei = Some(outcome.gas_cost);
            let input = log.transaction_hash.and_then(|hash| self.inputs.get(&hash));
            let calls = input.and_then(|input| calls(input.get(start(input, self.account, outcome)?..)?));
            execution.has_transfers = calls.iter().flatten().any(is_transfer);
            execution.reason = match input.and_then(|input| exhausted_limit(input, log, outcome)) {
                Some(limit) => Some(format!(
                    "it probably ran out of gas: its calls had {} gas, and gave no reason (`spare_call_gas` adds more)",
                    grouped(limit)
                )),
                None => outcome.failure.as_ref().map(|failure| reason(failure, decoder)),
            };
        }
        execution
    }
}

/// The account's events since a Unix time, in one request.
async fn events(network: &Network, account: Address, second: u64) -> Result<Vec<Log>, RpcError> {
    let first = block_search::before(network, second).await.saturating_sub(EARLIER_BLOCKS);
    let filter = operation_logs::filter(network, account);
    Ok(logs::cached(network, &filter, first..=network.block.number, 0).await?.logs.clone())
}

/// The possible beginnings of the signature of an occurrence's operation.
fn marks(occurrence: Occurrence, session_key: Address) -> [Vec<u8>; 4] {
    [Share::Whole, Share::Part, Share::Idle, Share::Discarded].map(|share| {
        let terms = ConsentTerms { session_key, valid_after: 0, valid_until: 0, share };
        terms.encode(occurrence)[..52].to_vec()
    })
}

/// Where an occurrence's operation begins in its transaction's input, and the EntryPoint's log that ended it.
pub(crate) fn locate(input: &[u8], logs: Vec<Log>, session: SessionId, occurrence: Occurrence) -> Option<(usize, Log)> {
    let SessionId { account, session_key } = session;
    let mut outcomes = outcomes(logs);
    outcomes.retain(|(_, outcome)| outcome.sender == account);
    let (log, outcome) =
        marks(occurrence, session_key).iter().find_map(|mark| operation(input, mark, account, outcomes.iter()))?;
    Some((start(input, account, outcome)?, log.clone()))
}

/// The offset of an operation in its transaction's input. It begins with its sender and nonce.
fn start(input: &[u8], account: Address, outcome: &OperationOutcome) -> Option<usize> {
    find(input, &[account.into_word().as_slice(), &outcome.nonce.to_be_bytes::<32>()].concat())
}

/// The calls of the ABI-encoded operation with which these bytes begin.
pub(super) fn calls(operation: &[u8]) -> Option<Vec<Call>> {
    let number = |bytes: &[u8]| usize::try_from(U256::from_be_bytes(*bytes.first_chunk::<32>()?)).ok();
    // The fourth field is the offset of the call data.
    let field = operation.get(number(operation.get(96..)?)?..)?;
    let (calls, _) = read_call_data(field.get(32..)?.get(..number(field)?)?)?;
    Some(calls)
}

fn is_transfer(call: &Call) -> bool {
    call.data.starts_with(&transferCall::SELECTOR) || call.data.starts_with(&transferFromCall::SELECTOR)
}

/// The outcomes in the EntryPoint's logs, each with the log that ended its operation.
fn outcomes(logs: Vec<Log>) -> Vec<(Log, OperationOutcome)> {
    let mut decoder = OutcomeDecoder::default();
    logs.into_iter()
        .filter_map(|log| decoder.decode(log.topics(), &log.data().data).map(|outcome| (log, outcome)))
        .collect()
}

/// The gas limit of calls that failed without a reason, if the operation was charged enough to have used it up. Only a
/// trace could prove that, because the charge includes the validation.
fn exhausted_limit(input: &[u8], log: &Log, outcome: &OperationOutcome) -> Option<u64> {
    if !matches!(&outcome.failure, Some(OperationFailure::Calls(data)) if data[..] == FailedCall::SELECTOR) {
        return None;
    }
    // The fifth word of a `PackedUserOperation` ends with the calls' limit, and the sixth is `preVerificationGas`.
    let (words, _) = input.get(start(input, outcome.sender, outcome)?..)?.as_chunks::<32>();
    let mut words = words.iter().copied().map(U256::from_be_bytes);
    let limit: u64 = words.nth(4)?.wrapping_to();
    let charged = UserOperationEvent::decode_log_data(log.data()).ok()?.actualGasUsed;
    let measured: u64 = charged.saturating_sub(words.next()?).saturating_to();
    // Each caller keeps a 64th of its gas.
    (measured.saturating_sub(LEAST_VALIDATION_GAS) >= limit - limit / 8).then_some(limit)
}

/// Why an operation reverted.
fn reason(failure: &OperationFailure, decoder: &Decoder) -> String {
    match failure {
        OperationFailure::Calls(data) => decoder.revert(data),
        OperationFailure::Paymaster(data) => {
            format!("the paymaster failed after the calls, and that undid them: {}", decoder.revert(data))
        }
        OperationFailure::NoReason => "it ran out of gas".into(),
    }
}

/// The inputs of the first [`TRANSACTIONS`] of these transactions, as far as the endpoint has them, and why one is missing.
async fn inputs(network: &Network, mut hashes: Vec<B256>) -> (BTreeMap<B256, Bytes>, Option<ReadError>) {
    hashes.dedup();
    let omitted = (hashes.len() > TRANSACTIONS).then_some(ReadError::TooManyRequests);
    hashes.truncate(TRANSACTIONS);
    let shared = cache::shared::<BTreeMap<B256, Bytes>>(network, Key::Inputs);
    let mut cached = shared.lock().await;
    let missing = Vec::from_iter(hashes.iter().copied().filter(|hash| !cached.contains_key(hash)));
    let asked = missing.iter().map(|hash| Request::transaction(*hash)).collect();
    let answers = network.rpc.ask_all(asked).await;
    let mut failure = None;
    for (hash, answer) in missing.into_iter().zip(answers) {
        match input_of(hash, network.rpc.decode(Some(answer))) {
            Ok(input) => {
                cached.insert(hash, input);
            }
            Err(cause) => failure = failure.or(Some(cause)),
        }
    }
    let inputs = hashes.into_iter().filter_map(|hash| Some((hash, cached.get(&hash)?.clone()))).collect();
    (inputs, failure.or(omitted))
}

/// A transaction's input. It needs no request if the command has read its executions.
pub(super) async fn input(network: &Network, hash: B256) -> Result<Bytes, ReadError> {
    let cached = cache::shared::<BTreeMap<B256, Bytes>>(network, Key::Inputs).lock().await.get(&hash).cloned();
    if let Some(input) = cached {
        return Ok(input);
    }
    input_of(hash, network.rpc.transaction(hash).await)
}

fn input_of(hash: B256, found: Result<Option<Transaction>, RpcError>) -> Result<Bytes, ReadError> {
    Ok(found?.ok_or(ReadError::MissingTransaction(hash))?.input)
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

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used)]

    use alloy::primitives::Log as Inner;
    use alloy::sol_types::SolValue;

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
            actualGasUsed: U256::from(320_000),
        };
        let inner = Inner { address: Address::ZERO, data: event.encode_log_data() };
        Log { inner, ..Log::default() }
    }

    #[test]
    fn a_silent_failure_that_used_its_gas_is_a_lack_of_gas() {
        let exhausted = |limit: u64, data: [u8; 4]| {
            let limits: U256 = (U256::from(200_000) << 128) | U256::from(limit);
            let input = (ACCOUNT, 1_u64, 0_u64, 0_u64, limits, 90_000_u64).abi_encode();
            let (log, mut outcome) = outcomes(vec![event(1, false)]).remove(0);
            outcome.failure = Some(OperationFailure::Calls(data.into()));
            exhausted_limit(&input, &log, &outcome)
        };
        assert_eq!(exhausted(180_000, FailedCall::SELECTOR), Some(180_000));
        assert_eq!(exhausted(330_000, FailedCall::SELECTOR), None);
        assert_eq!(exhausted(180_000, [1; 4]), None);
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
