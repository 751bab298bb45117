//! What an assessment could not find out.
//!
//! The diagnostic `endpoint_incomplete` names the gap in its value `unknown`:
//!
//! - `events`: which events wait, because logs are pruned or come in small pages. An overdue event among those that
//!   were found is still reported.
//! - `result`: whether an execution succeeded, because logs or transactions are pruned. It counts as a success for
//!   `count` and `interval`.
//! - `progress`: whether a run of several operations has finished, because logs are pruned.
//! - `publication`: when an edit was published, because logs and state are pruned.
//! - `triggers`: whether the workflow is due, because the endpoint refuses a condition's call.
//! - `lateness`: since when it is due, because state is pruned.
//! - `chain`: whether a trigger on a chain without an endpoint has fired. This alone changes no exit code.
//! - `run`: whether the next run works, usually because `eth_call` has no state overrides.

use ditto_chain::Rpc;
use ditto_evaluator::internal::{Code, Diagnostic, Join};

use crate::chain::block::Block;
use crate::chain::nodes::{self, At};
use crate::model::due;
use crate::model::units::date;

/// A newest block may be this far from the clock. Public chains miss a few blocks at most.
const CLOCK_TOLERANCE_SECONDS: u64 = 120;

#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Gap {
    Publication,
    Result,
    Progress,
    Events,
    Triggers,
    /// A trigger reads a chain for which the view has no endpoint.
    OtherChain,
    /// The endpoint lacks the state at which a condition began to hold.
    Lateness,
    /// A dry run was not possible, for this reason.
    Run(String),
    /// The newest block has this timestamp.
    Clock(u64),
}

/// Warns if the newest block is far behind the clock. Vaults' executors do follow a chain that is ahead of it.
pub(crate) async fn stalled_chain(rpc: &Rpc, block: Block) -> Option<Diagnostic> {
    Gap::of_clock(rpc, block).await.filter(|_| block.timestamp < due::now()).map(|gap| gap.diagnostic())
}

impl Gap {
    pub(super) async fn of_clock(rpc: &Rpc, block: Block) -> Option<Self> {
        let is_far = |timestamp: u64| timestamp.abs_diff(due::now()) > CLOCK_TOLERANCE_SECONDS;
        if !is_far(block.timestamp) {
            return None;
        }
        // A slow command's own block is old too.
        let newest = nodes::block(rpc, At::Latest).await.unwrap_or(block);
        is_far(newest.timestamp).then_some(Self::Clock(newest.timestamp))
    }

    pub(super) fn of_run(cause: impl std::fmt::Display) -> Self {
        Self::Run(format!("{cause:#}"))
    }

    /// Omits the error, which may name an operator's private endpoint on its public page.
    pub(super) fn failed_request() -> Self {
        Self::of_run("a request to the endpoint failed")
    }

    pub(super) fn diagnostic(&self) -> Diagnostic {
        let unknown = |name: &str, what: &str| {
            Code::EndpointIncomplete.note(format!("it is unknown {what}")).with("unknown", name)
        };
        let of_history = |name: &str, what: &str| {
            let what = format!("{what}, because the endpoint fails, or does not serve enough history");
            unknown(name, &what)
                .remedy(Join::Sentence, "Try again, or use one that keeps more, and searches more blocks at once")
        };
        match self {
            Self::Publication => of_history("publication", "whether it has missed a run"),
            Self::Result => of_history("result", "whether its last execution succeeded"),
            Self::Progress => of_history("progress", "whether its last run has finished"),
            Self::Events => of_history("events", "which events wait for it"),
            Self::Triggers => of_history("triggers", "whether it is due"),
            Self::Lateness => of_history("lateness", "since when its triggers have fired"),
            Self::OtherChain => {
                unknown("chain", "whether it is due, because there is no endpoint for a trigger's chain")
                    .command(Join::Colon, "name one with `--rpc CHAIN=URL`")
            }
            Self::Run(cause) => unknown("run", &format!("whether its next run works: {cause}")),
            Self::Clock(timestamp) => {
                let cause = match *timestamp < due::now() {
                    true => "The endpoint is behind, or the chain has stalled",
                    false => "Operators do not follow a chain that is ahead of the clock",
                };
                let message = format!(
                    "the newest block is from {}, but it is {} now. {cause}",
                    date(*timestamp),
                    date(due::now())
                );
                Code::StaleChain.warning(message).with("timestamp", *timestamp)
            }
        }
    }
}
