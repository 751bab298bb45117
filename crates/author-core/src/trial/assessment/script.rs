//! Runs a published script for an assessment. Most due runs have nothing to do, and leave no trace on the chain.

use alloy::primitives::U256;
use ditto_chain::{Request, at};
use ditto_evaluator::internal::{Diagnostic, Owed};
use ditto_protocol::clock::Slot;
use ditto_sandbox_api::outcome::Outcome;
use futures::future::BoxFuture;
use serde_json::json;

use super::due_run::DueRun;
use super::gap::Gap;
use crate::chain::network::Network;
use crate::chain::nodes::{self, At, RpcFlag};
use crate::chain::published::Found;
use crate::chain::run_gas::RunGas;
use crate::model::outcome::Attempt;

/// Makes a dry run. Web pages get no code for that.
pub type RunScript = for<'a> fn(ScriptRun<'a>) -> BoxFuture<'a, anyhow::Result<Attempted>>;

/// The input of a dry run.
#[derive(Clone)]
pub struct ScriptRun<'a> {
    pub network: &'a Network,
    pub nodes: &'a [RpcFlag],
    pub found: &'a Found,
    pub code: &'a [u8],
    /// An earlier slot, in place of the present one.
    pub slot: Option<Slot>,
    /// Without it, the last events serve as an example.
    pub owed: Option<Owed>,
}

/// An attempt, with its diagnostics.
#[derive(Clone, Debug)]
pub struct Attempted {
    pub attempt: Attempt,
    pub problems: Vec<Diagnostic>,
    pub warnings: Vec<Diagnostic>,
    /// Whether only today's spending prevents the run.
    pub renews: bool,
    /// The keys of the open items, if the script returned a list.
    pub keys: Vec<String>,
    /// Whether it continues a run in progress.
    pub has_begun: bool,
    /// The run's cost, if it has calls.
    pub run_wei: Option<U256>,
    pub gas: Option<RunGas>,
    /// Whether the machine or an endpoint has left a part of the result unknown.
    pub is_incomplete: bool,
}

impl Attempted {
    fn acts(&self) -> bool {
        self.attempt.outcome != Outcome::NothingToDo.kind()
    }

    /// Its problems count only if the script's run and the evaluator's have ended.
    pub(super) fn conclusive(&self) -> Result<&Self, Gap> {
        match self.attempt.problems.first() {
            _ if !self.is_incomplete => Ok(self),
            Some(problem) => Err(Gap::of_run(problem)),
            None => Err(Gap::failed_request()),
        }
    }
}

impl ScriptRun<'_> {
    /// Whether a due run had anything to do, given its dry run in the present.
    pub(super) async fn acts(self, run: RunScript, due: &DueRun, present: &Attempted) -> Result<bool, Gap> {
        let Self { network, found, .. } = self;
        let workflow = found.for_operators();
        // A run that had nothing to do in its slot is not attempted again. Events and conditions are.
        let has_own_slot = due.work.is_none() && (workflow.is_scheduled() || workflow.events().next().is_some());
        if !has_own_slot || due.is_late != Ok(true) {
            return Ok(present.acts());
        }
        match run(Self { slot: Some(due.slot), ..self }).await {
            Ok(then) if then.attempt.outcome != Outcome::ReadFailed.kind() => return Ok(then.acts()),
            Ok(_) | Err(_) => {}
        }
        // Without that state, the present decides, as it does for an operator without a record.
        let block = nodes::block(&network.rpc, At::Time(due.since)).await.map_err(Gap::of_run)?;
        let request = Request::new("eth_getBalance", &json!([found.workflow.account, at(block.hash)]));
        match network.rpc.ask_for::<U256>(request).await {
            Ok(_) => Err(Gap::failed_request()),
            Err(_) => Ok(present.acts()),
        }
    }
}
