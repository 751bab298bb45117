//! Predicts what follows a run's first operation, or how many of its calls would fit one.

use std::sync::Arc;

use alloy::primitives::Address;
use ditto_chain::RpcError;
use ditto_evaluator::{Built, Evaluation, Evaluator, Item, Key, List, Script, Simulator};
use ditto_sandbox_api::Call;
use ditto_workflow::policy::Policy;

use super::estimate::Estimate;
use super::later_items::{self, Failing};
use super::returning;
use crate::chain::simulator::Assumed;

#[derive(Default)]
pub(crate) struct Forecast {
    /// How many of the calls would fit one operation, if they are atomic and too many.
    pub fitting: Option<usize>,
    /// Whether they would be too many with any `max_call_gas`.
    pub never_fits: bool,
    /// For a list that needs several operations.
    pub estimate: Option<Estimate>,
    /// The items that later operations will find failing.
    pub failing: Vec<Failing>,
}

impl Forecast {
    /// For the operations after `first`. `calls` are all of the run's.
    pub(super) async fn after(
        evaluator: &Evaluator<'_, Assumed<'_>, impl Script>,
        first: &Built,
        calls: &[Call],
    ) -> Result<Self, RpcError> {
        let mut estimate = None;
        if let Some(part) = first.trailer.part.as_ref().filter(|part| part.left > 0)
            && let Some(mut list) = List::read(calls)
        {
            let opening = usize::from(list.items.first().is_some_and(|first| first.key.is_opening()));
            list.items[opening..].reverse();
            estimate = match Box::pin(evaluator.evaluate(returning(list.calls()))).await {
                Ok(Evaluation::Operation(last)) => Estimate::from_operations(part.open_before(), &[first, &last]),
                _ => Estimate::from_operations(part.open_before(), &[first]),
            };
        }
        let failing = later_failures(evaluator.chain, evaluator.run.workflow.account, first, calls).await?;
        Ok(Self { estimate, failing, ..Self::default() })
    }

    /// For atomic calls that may be too many for one operation.
    pub(super) async fn for_oversized(
        evaluator: &Evaluator<'_, Assumed<'_>, impl Script>,
        calls: &[Call],
    ) -> Result<Self, RpcError> {
        let fitting = if calls.len() > 1 { Box::pin(evaluator.fitting(calls)).await? } else { 0 };
        if fitting == 0 {
            return Ok(Self::default());
        }
        let policy = Arc::new(Policy { maxCallGas: u128::MAX, ..Policy::clone(&evaluator.chain.policy) });
        let unlimited = Evaluator { chain: &Assumed { policy, ..evaluator.chain.clone() }, ..*evaluator };
        let tried = Box::pin(unlimited.evaluate(returning(calls.to_vec()))).await;
        let never_fits = matches!(tried, Ok(Evaluation::Refused(refusal)) if refusal.may_be_of_size());
        Ok(Self { fitting: Some(fitting), never_fits, ..Self::default() })
    }
}

/// The items that will fail in the operations after `first`. `calls` are all of the run's.
async fn later_failures(
    chain: &impl Simulator,
    account: Address,
    first: &Built,
    calls: &[Call],
) -> Result<Vec<Failing>, RpcError> {
    let Some(part) = &first.trailer.part else { return Ok(Vec::new()) };
    if !first.task.terms.share.leaves_events() {
        return Ok(Vec::new());
    }
    let as_item =
        |(index, call): (usize, &Call)| Item { key: Key::new(&format!("call {index}")), calls: vec![call.clone()] };
    let items = List::read(calls).map_or_else(|| calls.iter().enumerate().map(as_item).collect(), |list| list.items);
    let mut later = later_items::failing(chain, account, &items).await?;
    // A plain call has no key, so one that the first operation skips would be reported twice.
    let is_reported = |failing: &Failing| {
        part.skipped.iter().any(|skipped| !List::is_list(calls) || skipped.key.to_string() == failing.key)
    };
    later.retain(|failing| !is_reported(failing));
    Ok(later)
}
