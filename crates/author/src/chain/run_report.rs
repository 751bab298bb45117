//! The parts of a dry run's result, as `run --json` prints them.

use std::ops::Range;

use alloy::primitives::{Address, B256, Bytes, Log, U256};
use ditto_sandbox_api::outcome::Outcome;
use ditto_sandbox_api::{Event, ReadAnswer};
use serde::Serialize;
use serde_json::Value;

use crate::chain::block::Block;
use crate::chain::sponsor::Sponsor;
use crate::model::amount::Amount;
use crate::model::decoder::{Decoder, bytes as hex};
use crate::model::recorder::RecordedRead;
use crate::model::units::digits;

/// A chain and the block at which it was read.
#[derive(Debug, Serialize)]
pub(crate) struct ChainBlock {
    /// EIP-155 id.
    pub chain: u64,
    #[serde(flatten)]
    pub block: Block,
}

/// Why the run failed.
#[derive(Debug, Serialize)]
pub(crate) struct Problem {
    pub message: String,
    /// Line in the author's file, from 1.
    pub line: Option<u32>,
    /// Columns of the line, in characters from 0: the first one, and the one after the last.
    pub columns: Option<Range<usize>>,
    pub advice: String,
}

#[derive(Debug, Serialize)]
pub(crate) struct CallReport {
    /// The called contract.
    pub to: Address,
    pub value: U256,
    pub data: Bytes,
    /// The call as text, if the function is known.
    pub decoded: Option<String>,
}

/// A read of a chain.
#[derive(Debug, Serialize)]
pub(crate) struct ReadReport {
    /// EIP-155 id.
    pub chain: u64,
    /// JSON-RPC method.
    pub method: String,
    /// Its parameters.
    pub params: Value,
    /// The call as text, if the function is known.
    pub decoded: Option<String>,
    /// `ok`, `reverted`, `failed`, or `unanswered` when the run ended before the answer.
    pub status: &'static str,
    /// The result, or revert data.
    pub answer: Value,
    /// The answer as text.
    pub answer_decoded: Option<String>,
    pub milliseconds: f64,
}

#[derive(Clone, Debug, Serialize)]
pub(crate) struct EventReport {
    /// The contract that emitted it.
    pub address: Address,
    pub topics: Vec<B256>,
    /// The parameters that are not indexed.
    pub data: Bytes,
    /// The log as text, if the event is known.
    pub decoded: Option<String>,
}

impl EventReport {
    /// The event as the next run would receive it, with this index in the block after `block`.
    #[must_use]
    pub(crate) fn as_event(&self, chain_id: u64, block: &Block, log_index: u64) -> Event {
        Event {
            chain_id,
            address: self.address,
            topics: self.topics.clone(),
            data: self.data.clone(),
            block_number: block.number.saturating_add(1),
            block_hash: block.hash,
            log_index,
            transaction_hash: B256::ZERO,
        }
    }
}

/// Run costs at the current fee.
#[derive(Debug, Serialize)]
pub(crate) struct Cost {
    /// Typical gas cost of one run, in wei.
    #[serde(serialize_with = "digits")]
    pub run_wei: U256,
    /// The maximum that one run can cost under the policy; 0 while the policy has no `max_fee_per_gas`.
    #[serde(serialize_with = "digits")]
    pub most_wei: U256,
    /// The account's deposit at the EntryPoint, in wei.
    #[serde(serialize_with = "digits")]
    pub deposit_wei: U256,
    /// The account's own balance, in wei.
    #[serde(serialize_with = "digits")]
    pub balance_wei: U256,
    /// The paymaster that pays instead of the account.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub paymaster: Option<Sponsor>,
    /// Number of runs that they can pay for.
    #[serde(serialize_with = "digits")]
    pub runs: U256,
}

/// Resources that a run used.
#[derive(Debug, Default, Serialize)]
pub(crate) struct Used {
    /// Time from start to end, including reads.
    pub wall_ms: f64,
    /// Processor time.
    pub cpu_ms: f64,
    /// Largest resident memory of the run's process, most of it shared with its template.
    pub peak_memory_bytes: u64,
    /// Number of reads.
    pub reads: usize,
    /// Number of round trips that they take, one after another.
    pub rounds: u32,
    /// Size of the returned calls: 52 bytes each, and their data.
    pub output_bytes: usize,
    /// Size of the code.
    pub code_bytes: usize,
    /// Number of logged lines.
    pub log_lines: usize,
}

/// Whether the policy allows the calls.
#[derive(Debug, Serialize)]
pub(crate) struct Verdict {
    /// Whether operators would accept the calls.
    pub allowed: bool,
    /// Why not.
    pub breach: Option<String>,
    /// Lines for workflow.toml that would allow them.
    pub fix: Option<String>,
}

/// Result of trying the calls on the chain.
#[derive(Clone, Debug, Serialize)]
pub(crate) struct Trial {
    /// Whether the calls succeed; `None` when they could not be tried.
    pub works: Option<bool>,
    /// Gas that they use.
    pub gas: Option<u64>,
    /// How they were tried, and why they fail or could not be tried.
    pub explanation: String,
    /// The call path to the reverting contract, if known.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub failure: Vec<Failed>,
}

/// A call on the path to the failure.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub(crate) struct Failed {
    /// The called contract.
    pub to: Address,
    pub value: U256,
    /// The call as text if the function is known, else its data.
    pub call: String,
    /// Why it failed.
    pub reason: String,
    /// Whether the reason originates in this call, instead of being bubbled up from the next one.
    #[serde(skip)]
    pub is_own: bool,
}

/// The calls of an outcome.
#[must_use]
pub(crate) fn calls(outcome: &Outcome, decoder: &Decoder) -> Vec<CallReport> {
    let Outcome::Calls(calls) = outcome else { return Vec::new() };
    of_calls(calls, decoder)
}

/// Describes calls, as text if the functions are known.
#[must_use]
pub(crate) fn of_calls(calls: &[ditto_sandbox_api::Call], decoder: &Decoder) -> Vec<CallReport> {
    let report = |call: &ditto_sandbox_api::Call| CallReport {
        to: call.to.into(),
        value: U256::from_be_bytes(call.value),
        data: call.data.clone().into(),
        decoded: decoder.call_in(&call.data, decoder.units.here(call.to.into())),
    };
    calls.iter().map(report).collect()
}

/// Describes logs, as text if the events are known.
#[must_use]
pub(crate) fn events(logs: &[Log], decoder: &Decoder) -> Vec<EventReport> {
    let report = |log: &Log| EventReport {
        address: log.address,
        topics: log.topics().to_vec(),
        data: log.data.data.clone(),
        decoded: decoder.log(log.topics(), &log.data.data, decoder.units.here(log.address)),
    };
    logs.iter().map(report).collect()
}

/// The contract that a read calls.
#[must_use]
pub(crate) fn target(recorded: &RecordedRead) -> Option<Address> {
    let params: Value = serde_json::from_str(&recorded.request.params).ok()?;
    params.get(0)?.get("to")?.as_str()?.parse().ok()
}

/// Describes a read, as text if the function is known.
#[must_use]
pub(crate) fn read(recorded: &RecordedRead, decoder: &Decoder) -> ReadReport {
    let params: Value = serde_json::from_str(&recorded.request.params).unwrap_or(Value::Null);
    let called = params.get(0).and_then(|call| call.get("data")).and_then(Value::as_str);
    let called: Option<Bytes> = called.and_then(|data| data.parse().ok());
    let unit = target(recorded).and_then(|to| decoder.units.of(recorded.request.chain_id, to));
    let decoded = called.as_ref().and_then(|data| decoder.call_in(data, unit));
    let (status, answer, answer_decoded) = match &recorded.answer {
        Some(ReadAnswer::Ok(json)) => {
            let answer: Value = serde_json::from_str(json).unwrap_or(Value::Null);
            let returned: Option<Bytes> = answer.as_str().and_then(|text| text.parse().ok());
            let words =
                called.as_ref().zip(returned).and_then(|(call, returned)| decoder.answer(call, &returned, unit));
            let words = words.or_else(|| logs_in_words(recorded.request.chain_id, &answer, decoder));
            ("ok", answer, words)
        }
        Some(ReadAnswer::Reverted(data)) => {
            ("reverted", Value::String(alloy::hex::encode_prefixed(data)), Some(decoder.revert(data)))
        }
        Some(ReadAnswer::Failed) => ("failed", Value::Null, None),
        None => ("unanswered", Value::Null, None),
    };
    let chain = recorded.request.chain_id;
    let method = recorded.request.method.clone();
    let milliseconds = recorded.took.as_secs_f64() * 1_000.0;
    ReadReport { chain, method, params, decoded, status, answer, answer_decoded, milliseconds }
}

/// Describes the logs of an answer; `None` when it holds no logs, or an unknown one.
fn logs_in_words(chain: u64, answer: &Value, decoder: &Decoder) -> Option<String> {
    /// Of many logs, a workflow usually looks for the last ones.
    const SHOWN: usize = 5;
    let logs = answer.as_array().filter(|logs| !logs.is_empty())?;
    let words = |log: &Value| {
        let log: Log = serde_json::from_value(log.clone()).ok()?;
        decoder.log(log.topics(), &log.data.data, decoder.units.of(chain, log.address))
    };
    let mut messages: Vec<String> = logs.iter().rev().take(SHOWN).map(words).collect::<Option<_>>()?;
    messages.reverse();
    let more = logs.len().saturating_sub(SHOWN);
    if more > 0 {
        messages.insert(0, format!("… {more} earlier ones"));
    }
    Some(messages.join("\n"))
}

/// Describes a call in one line.
#[must_use]
pub(crate) fn in_words(call: &CallReport) -> String {
    let value = Amount(call.value);
    match (&call.decoded, call.data.is_empty()) {
        (Some(words), _) if call.value.is_zero() => format!("{} {words}", call.to),
        (Some(words), _) => format!("{} {words}, with {value}", call.to),
        (None, true) => format!("{} receives {value}", call.to),
        (None, false) if call.value.is_zero() => format!("{} is called with {}", call.to, hex(&call.data)),
        (None, false) => format!("{} is called with {}, with {value}", call.to, hex(&call.data)),
    }
}
