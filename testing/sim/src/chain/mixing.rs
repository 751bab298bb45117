//! Endpoints that answer some reads from another block than the one that was named.

use alloy::sol_types::SolCall;
use ditto_chain::bindings::EntryPoint::getNonceCall;
use ditto_chain::bindings::call_each::CallEach;
use ditto_chain::bindings::dry_run::DryRun;
use ditto_chain::bindings::validator_module::DittoValidatorModule as Module;
use serde::Deserialize;

/// The reads that a provider sends to a node which is ahead or behind.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Mixing {
    pub reads: Reads,
    /// The distance from the named block.
    pub blocks: i64,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
pub enum Reads {
    /// All that involve the EntryPoint's nonces: those of the plan and of the build stage, and the dry run.
    Nonces,
    /// The module's spent occurrences.
    Executions,
    /// All others, such as those of conditions, scripts and the loader.
    State,
    All,
}

impl Mixing {
    pub(super) fn affects(self, read: Reads) -> bool {
        self.reads == read || self.reads == Reads::All
    }
}

impl Reads {
    /// The kind of a call with this data.
    pub(super) fn of(data: &[u8]) -> Self {
        if let Ok(each) = CallEach::callEachCall::abi_decode(data) {
            let mut kinds = each.calls.iter().map(|call| Self::of(&call.data));
            return kinds.find(|kind| *kind != Self::State).unwrap_or(Self::State);
        }
        match data.first_chunk().copied().unwrap_or_default() {
            getNonceCall::SELECTOR | DryRun::standingCall::SELECTOR | DryRun::dryRunCall::SELECTOR => Self::Nonces,
            Module::spentCall::SELECTOR | Module::spentWordsCall::SELECTOR => Self::Executions,
            _ => Self::State,
        }
    }
}
