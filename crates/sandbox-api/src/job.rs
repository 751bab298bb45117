//! The input of a run: the code, its arguments, and the source of its reads.

use std::{sync::Arc, time::Instant};

use serde::{Deserialize, Serialize};

use crate::{event::Event, limits::Limits};

/// The content of `ctx`, except its reads. All of it is part of the run's identity.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Input {
    /// `ctx.workflow`: the workflow's id, decimal.
    pub workflow: String,
    /// `ctx.occurrence`: the occurrence's number, decimal; a bigint in JavaScript.
    pub occurrence: String,
    /// `ctx.account`: the smart account, a 0x address.
    pub account: String,
    /// `ctx.slot`; a bigint in JavaScript.
    pub slot: u64,
    /// `ctx.timestamp`, also the only time that `Date` returns, in milliseconds since 1970.
    pub timestamp_ms: u64,
    /// The seed of `Math.random`.
    pub seed: [u8; 32],
    /// `ctx.args`: a JSON object.
    pub args_json: String,
    /// The chains that `ctx.chain` accepts.
    pub chains: Vec<u64>,
    /// `ctx.events`: the logs that made the run due, by chain, block and index, as limited by
    /// [`crate::event::first_events`].
    pub events: Vec<Event>,
    /// `ctx.moreEvents`: whether there were more events than the run gets.
    pub more_events: bool,
    /// The network's priority fee, in wei per gas: `getGasPrice` adds it to the pinned block's base fee.
    pub priority_fee_wei: u64,
    /// The input of each optional feature that the workflow uses, such as `state`.
    #[serde(default, skip_serializing_if = "serde_json::Map::is_empty")]
    pub additions: serde_json::Map<String, serde_json::Value>,
}

impl Default for Input {
    /// An empty input, without arguments, events or chains.
    fn default() -> Self {
        Input {
            workflow: "0".into(),
            occurrence: "0".into(),
            account: "0x0000000000000000000000000000000000000000".into(),
            slot: 0,
            timestamp_ms: 0,
            seed: [0; 32],
            args_json: "{}".into(),
            chains: Vec::new(),
            events: Vec::new(),
            more_events: false,
            priority_fee_wei: 0,
            additions: serde_json::Map::new(),
        }
    }
}

#[derive(Clone, Debug)]
pub struct Job {
    /// The published TypeScript, UTF-8.
    pub code: Arc<[u8]>,
    pub input: Input,
    /// May be stricter than the sandbox's; looser values are reduced to the sandbox's maximum, except for the wall
    /// clock.
    pub limits: Limits,
    /// The job's deadline: it does not start after this time, and ends by then as a timeout. `None`: no deadline.
    pub until: Option<Instant>,
}

/// A chain read that a run requests. `method` and `params` are untrusted: check the method against an allow-list
/// and parse the parameters before using them.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ReadRequest {
    pub chain_id: u64,
    /// A JSON-RPC method, for example `eth_call`.
    pub method: String,
    /// A JSON array without a block tag (the answering side uses the pin), in canonical form: no spaces, keys in a
    /// fixed order, lower-case hex. Equal reads have equal strings.
    pub params: String,
}

/// The result of a read.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum ReadAnswer {
    /// The result, as JSON.
    Ok(String),
    /// The call reverted with this data; the workflow sees an exception it may catch.
    Reverted(Vec<u8>),
    /// A problem of this host (no node, no answer). Ends the run as `ReadFailed`, unless it ends before it needs
    /// this answer.
    Failed,
}

/// Answers reads.
pub trait Reads: Send + Sync + 'static {
    /// Must return immediately, because it runs on the thread that serves all of the worker's children. `reply` may
    /// be used from any thread at any time; after the run's end it does nothing.
    fn read(&self, request: ReadRequest, reply: ReadReply);
}

/// Receives the answer of one read. Dropping it answers `Failed`.
pub struct ReadReply {
    deliver: Option<Box<dyn FnOnce(ReadAnswer) + Send>>,
}

impl ReadReply {
    /// `deliver` is called once with the answer. For wrappers that inspect answers.
    pub fn new(deliver: impl FnOnce(ReadAnswer) + Send + 'static) -> Self {
        ReadReply { deliver: Some(Box::new(deliver)) }
    }

    pub fn answer(mut self, answer: ReadAnswer) {
        if let Some(deliver) = self.deliver.take() {
            deliver(answer);
        }
    }
}

impl Drop for ReadReply {
    fn drop(&mut self) {
        if let Some(deliver) = self.deliver.take() {
            deliver(ReadAnswer::Failed);
        }
    }
}

impl std::fmt::Debug for ReadReply {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("ReadReply")
    }
}
