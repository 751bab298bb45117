//! Finds a token that returns `false` instead of reverting. An account's `execute` hides what its calls return, so they are
//! tried as items too.

use ditto_chain::RpcError;
use ditto_chain::bindings::item_meter::ItemMeter::Outcome;
use ditto_sandbox_api::Call;

use super::failures::Fault;
use super::session::Session;
use super::simulator::{Script, Simulator, may_return_false};
use super::{Evaluator, Failed};

/// An operation's first calls, each tried as an item.
#[derive(Default)]
pub(super) struct CallTrials {
    pub outcomes: Vec<Outcome>,
    /// The number of calls that were sent. The endpoint's gas may have sufficed for fewer.
    sent: usize,
    /// The number of calls that must be tried to notice every `false`.
    needed: usize,
}

impl CallTrials {
    /// Estimates how many of so many `calls` fail. If failures have burnt the endpoint's gas, the untried calls count too.
    pub(super) fn failures(&self, calls: usize) -> usize {
        let ends_with_failure = self.outcomes.last().is_some_and(|outcome| !outcome.ok);
        let untried = if ends_with_failure { calls.saturating_sub(self.outcomes.len()) } else { 0 };
        self.outcomes.iter().filter(|outcome| !outcome.ok).count() + untried
    }

    /// The fault and the index of the first call that fails, if it returns `false`. After another failure, the later outcomes
    /// prove nothing. Fails if the endpoint's gas has left a token untried.
    pub(super) fn returning_false(&self, calls: &[Call], gas: u64) -> Result<Option<(Fault, usize)>, Failed> {
        match self.outcomes.iter().enumerate().find(|(_, outcome)| !outcome.ok) {
            Some((index, outcome)) if outcome.returnedFalse => {
                Ok(Some((Fault::from_outcome(outcome, &calls[index..=index], gas), index)))
            }
            None if self.outcomes.len() < self.needed => Err(Failed::Trouble("read_failed")),
            Some(_) | None => Ok(None),
        }
    }
}

/// The calls up to the last one that may return `false`.
pub(super) fn up_to_last_token(calls: &[Call]) -> &[Call] {
    &calls[..calls.iter().rposition(may_return_false).map_or(0, |last| last + 1)]
}

impl<C: Simulator, S: Script> Evaluator<'_, C, S> {
    /// Tries all of these calls.
    pub(super) async fn try_each(&self, session: &Session, calls: &[Call]) -> Result<CallTrials, RpcError> {
        let each: Vec<&[Call]> = calls.chunks(1).collect();
        let outcomes = self.try_items(session, &each).await?;
        Ok(CallTrials { outcomes, sent: calls.len(), needed: up_to_last_token(calls).len() })
    }

    /// Tries all of these calls, unless the `earlier` trials have done that.
    pub(super) async fn try_rest(
        &self,
        session: &Session,
        calls: &[Call],
        earlier: CallTrials,
    ) -> Result<CallTrials, RpcError> {
        if earlier.sent < calls.len() { self.try_each(session, calls).await } else { Ok(earlier) }
    }

    /// Tries only as many as it takes to notice a `false`. So a swap after its approval is not repeated.
    pub(super) async fn try_tokens(&self, session: &Session, calls: &[Call]) -> Result<CallTrials, RpcError> {
        let tokens = up_to_last_token(calls);
        if tokens.is_empty() || self.chain.is_known_to_work(self.account(), session.whole_trial(tokens)).await {
            return Ok(CallTrials::default());
        }
        self.try_each(session, tokens).await
    }
}
