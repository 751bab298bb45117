//! Remembers what would stop the next run of each watched script, so that not every check runs the sandbox.

use std::collections::BTreeMap;

use ditto_evaluator::internal::Diagnostic;
use ditto_protocol::clock::Slot;
use ditto_protocol::task::WorkflowId;

use crate::chain::inspect::WorkflowStatus;
use crate::chain::network::Network;
use crate::chain::nodes::RpcFlag;
use crate::chain::run_gas::RunGas;
use crate::trial::next_attempt::{self, Prediction};

/// A script without a problem is tried again after this many seconds, or after its next execution.
const REPEAT_SECONDS: u64 = 600;

#[derive(Default)]
pub(crate) struct Forecasts(BTreeMap<WorkflowId, Forecast>);

struct Forecast {
    /// The time of its block, in Unix seconds.
    made: u64,
    last_execution: Option<Slot>,
    prediction: Prediction,
}

/// A finding about a script's next run.
pub(crate) struct Predicted {
    pub diagnostic: Diagnostic,
    /// Whether the previous forecast had no finding with this code.
    pub is_new: bool,
}

impl Forecasts {
    /// The gas that a workflow's last try has measured.
    pub(crate) fn gas(&self, id: WorkflowId) -> Option<RunGas> {
        self.0.get(&id)?.prediction.gas
    }

    /// The findings of a new try, if one is needed, and whether the forecast is conclusive.
    pub(crate) async fn of(
        &mut self,
        network: &Network,
        status: &WorkflowStatus,
        nodes: &[RpcFlag],
    ) -> (Vec<Predicted>, bool) {
        let id = status.found.id;
        let now = network.block.timestamp;
        let last_execution = status.latest().map(|last| last.slot);
        let is_current = |forecast: &Forecast| {
            let Prediction { diagnostics, is_conclusive, .. } = &forecast.prediction;
            let is_well = *is_conclusive && !diagnostics.iter().any(Diagnostic::is_error);
            is_well && forecast.last_execution == last_execution && now < forecast.made + REPEAT_SECONDS
        };
        if self.0.get(&id).is_some_and(is_current) {
            return (Vec::new(), true);
        }
        let prediction = next_attempt::forecast(network, status, nodes).await;
        let previous = self.0.insert(id, Forecast { made: now, last_execution, prediction: prediction.clone() });
        let known = previous.map(|forecast| forecast.prediction.diagnostics).unwrap_or_default();
        let predicted = |diagnostic: Diagnostic| {
            let is_new = known.iter().all(|earlier| earlier.code != diagnostic.code);
            Predicted { diagnostic, is_new }
        };
        (prediction.diagnostics.into_iter().map(predicted).collect(), prediction.is_conclusive)
    }
}
