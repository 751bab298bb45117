//! Remembers what would stop the next run of each watched script, so that not every check runs the sandbox.

use std::collections::BTreeMap;

use ditto_evaluator::internal::Diagnostic;
use ditto_protocol::clock::Slot;
use ditto_protocol::task::WorkflowId;

use crate::chain::inspect::WorkflowStatus;
use crate::chain::network::Network;
use crate::chain::nodes::RpcFlag;
use crate::trial::next_attempt::{self, Prediction};

/// A script without a problem is tried again after this many seconds, or after its next execution.
const REPEAT_SECONDS: u64 = 600;

#[derive(Default)]
pub(crate) struct Forecasts(BTreeMap<WorkflowId, Forecast>);

struct Forecast {
    /// The time of its block, in Unix seconds.
    made: u64,
    last_execution: Option<Slot>,
    diagnostics: Vec<Diagnostic>,
}

/// A finding about a script's next run.
pub(crate) struct Predicted {
    pub diagnostic: Diagnostic,
    /// Whether the previous forecast had no finding with this code.
    pub is_new: bool,
}

impl Forecasts {
    pub(crate) async fn of(&mut self, network: &Network, status: &WorkflowStatus, nodes: &[RpcFlag]) -> Vec<Predicted> {
        let id = status.found.id;
        let now = network.block.timestamp;
        let last_execution = status.latest().map(|last| last.slot);
        let is_current = |forecast: &Forecast| {
            let has_problem = forecast.diagnostics.iter().any(Diagnostic::is_error);
            !has_problem && forecast.last_execution == last_execution && now < forecast.made + REPEAT_SECONDS
        };
        if self.0.get(&id).is_some_and(is_current) {
            return Vec::new();
        }
        let prediction = next_attempt::forecast(network, status, nodes).await;
        self.record(id, prediction, now, last_execution)
    }

    /// A try that fails is no recovery, so the earlier errors stand until one succeeds or the workflow executes.
    fn record(
        &mut self,
        id: WorkflowId,
        Prediction { mut diagnostics, is_conclusive }: Prediction,
        now: u64,
        last_execution: Option<Slot>,
    ) -> Vec<Predicted> {
        let previous = self.0.remove(&id);
        let still_applies = previous.as_ref().is_some_and(|forecast| forecast.last_execution == last_execution);
        let known = previous.map(|forecast| forecast.diagnostics).unwrap_or_default();
        if !is_conclusive && still_applies && known.iter().any(Diagnostic::is_error) {
            diagnostics.clone_from(&known);
        }
        self.0.insert(id, Forecast { made: now, last_execution, diagnostics: diagnostics.clone() });
        let predicted = |diagnostic: Diagnostic| {
            let is_new = known.iter().all(|earlier| earlier.code != diagnostic.code);
            Predicted { diagnostic, is_new }
        };
        diagnostics.into_iter().map(predicted).collect()
    }
}

#[cfg(test)]
mod tests {
    use ditto_evaluator::internal::Code;

    use super::*;

    #[test]
    fn a_failed_try_keeps_the_last_problem_until_a_try_succeeds_or_the_workflow_executes() {
        let short = || Prediction { diagnostics: vec![Code::LacksFunds.error("short")], is_conclusive: true };
        let failed = || Prediction { diagnostics: vec![Code::ScriptNotRun.note("no answer")], is_conclusive: false };
        let well = Prediction { diagnostics: Vec::new(), is_conclusive: true };
        let mut forecasts = Forecasts::default();
        let mut record = |prediction, last_execution| {
            let predicted = forecasts.record(1, prediction, 0, last_execution);
            Vec::from_iter(predicted.into_iter().map(|one| (one.diagnostic.code, one.is_new)))
        };
        assert_eq!(record(short(), None), [(Code::LacksFunds, true)]);
        assert_eq!(record(failed(), None), [(Code::LacksFunds, false)]);
        assert_eq!(record(well, None), []);
        record(short(), None);
        assert_eq!(record(failed(), Some(7)), [(Code::ScriptNotRun, true)]);
    }
}
