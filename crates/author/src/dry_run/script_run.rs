//! The input and the result of a published script's dry run.

use alloy::primitives::U256;
use ditto_evaluator::{Diagnostic, Item, Owed};
use ditto_protocol::clock::Slot;
use ditto_sandbox_api::outcome::Outcome;
use futures::future::BoxFuture;

use crate::chain::network::Network;
use crate::chain::nodes::RpcFlag;
use crate::chain::published::Registered;
use crate::chain::reverts::SpentLimit;
use crate::chain::run_gas::RunGas;
use crate::model::outcome::Attempt;

/// Dry-runs a script. It is a function pointer, so that the dapps' module does not link the code for that.
pub(crate) type RunScript = for<'a> fn(ScriptRun<'a>) -> BoxFuture<'a, anyhow::Result<ScriptResult>>;

/// The means to dry-run scripts.
#[derive(Clone, Copy)]
pub(crate) struct Scripts<'a> {
    pub run: RunScript,
    /// Endpoints of other chains.
    pub nodes: &'a [RpcFlag],
}

/// The input of a dry run.
#[derive(Clone)]
pub(crate) struct ScriptRun<'a> {
    pub network: &'a Network,
    pub nodes: &'a [RpcFlag],
    pub found: &'a Registered,
    pub code: &'a [u8],
    /// An earlier slot, in place of the present one.
    pub slot: Option<Slot>,
    /// Without it, the last events serve as an example.
    pub owed: Option<Owed>,
}

/// A script has asked for a chain that operators may read, but the command has no endpoint for it.
#[derive(Clone, Copy, Debug, thiserror::Error)]
#[error("there is no endpoint for chain {chain}, which its script reads: name one with `--rpc {chain}=URL`")]
pub(crate) struct MissingEndpoint {
    pub chain: u64,
}

/// An attempt, with its diagnostics.
#[derive(Clone, Debug)]
pub(crate) struct ScriptResult {
    pub attempt: Attempt,
    pub problems: Vec<Diagnostic>,
    pub warnings: Vec<Diagnostic>,
    /// Whether only today's spending prevents the run.
    pub renews: bool,
    /// The daily limit that one of the problems reports.
    pub spent: Option<SpentLimit>,
    /// The open items, if the script returned a list.
    pub items: Vec<Item>,
    /// Whether it continues a run in progress.
    pub has_begun: bool,
    /// The run's cost, if it has calls.
    pub run_wei: Option<U256>,
    pub gas: Option<RunGas>,
    /// Whether the machine or an endpoint has left a part of the result unknown.
    pub is_incomplete: bool,
    /// Whether there would be no operation, not even one that drops events.
    pub is_empty: bool,
}

impl ScriptResult {
    pub(crate) fn keys(&self) -> Vec<String> {
        self.items.iter().map(|item| item.key.to_string()).collect()
    }

    /// Whether the script makes calls or fails, as opposed to having nothing to do.
    pub(crate) fn acts(&self) -> bool {
        self.attempt.outcome != Outcome::NothingToDo
    }
}
