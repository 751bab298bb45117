//! Chooses the events for one operation: the oldest, as many as the limits allow.
//!
//! Only the script knows which calls belong to an event. So if the calls for all events do not fit or do not work, it runs
//! again with fewer. The place of the first bad call shows how many to try.

use std::collections::HashMap;
use std::task::Poll;

use alloy::primitives::B256;
use ditto_sandbox_api::Call;
use ditto_sandbox_api::outcome::Outcome;
use futures::StreamExt;
use futures::future::{Either, ready};
use futures::lock::Mutex;
use futures::stream::FuturesOrdered;

use super::bisection::Bisection;
use super::failures::{Blame, Fault, estimated_limit};
use super::false_returns::{CallTrials, up_to_last_token};
use super::items::reduced_count;
use super::part::Work;
use super::session::Session;
use super::simulator::{Script, Simulator, redeems_grant};
use super::{Built, Evaluator, Failed, Ran, outcome_failure};
use crate::list::{Key, List};
use crate::refusal::Refusal;
use crate::trailer::{Failure, Skipped};

/// Most runs of the script for one operation. Bisecting 500 events takes nine.
const MAX_RUNS: usize = 16;

/// The result of running the script on some events, and of trying its calls.
enum Attempt {
    Built(Box<Built>),
    /// The script has nothing to do.
    Idle,
    Failed(Box<FailedCalls>),
}

/// Calls that cannot execute.
struct FailedCalls {
    fault: Fault,
    calls: Vec<Call>,
    /// How many leading calls could execute, if that is known.
    valid_prefix: Option<usize>,
    /// About how many of them fail when each is tried.
    failures: usize,
    /// Whether they fail in the same way after any passed events. Those events' skip records can cause other refusals.
    is_independent: bool,
}

impl From<FailedCalls> for Attempt {
    fn from(failed_calls: FailedCalls) -> Self {
        Self::Failed(Box::new(failed_calls))
    }
}

impl FailedCalls {
    /// Estimates how many of the `count` events come before the first bad call.
    fn valid_events(&self, count: usize) -> usize {
        count * self.valid_prefix.unwrap_or_default() / self.calls.len().max(1)
    }

    /// Estimates how many events to try next, after `count` of them have failed.
    fn next_count(&self, count: usize) -> usize {
        match self.valid_prefix {
            // With fewer calls than events, the first one may stand for many.
            Some(valid_prefix) if valid_prefix > 0 || self.calls.len() >= count => self.valid_events(count),
            _ => reduced_count(count, &self.fault.refusal, 1),
        }
    }
}

/// Attempts that were made ahead, by the number of events before them, and of their own.
type KnownAttempts = HashMap<(usize, usize), Attempt>;

/// The events before the ones that are being tried. Each either failed alone, or gave the script nothing to do.
#[derive(Default)]
struct PassedEvents {
    count: usize,
    /// The events that failed, with their calls.
    failed: Vec<(Key, FailedCalls)>,
}

impl PassedEvents {
    /// The skip records of the failed events; `None` unless all of them may be skipped.
    fn skipped(&self, another_works: bool) -> Option<Vec<Skipped>> {
        self.failed
            .iter()
            .map(|(key, failed_calls)| failed_calls.fault.skipped(key.clone(), &failed_calls.calls, another_works))
            .collect()
    }
}

impl<C: Simulator, S: Script> Evaluator<'_, C, S> {
    /// The operation for a run with events. `first` is the script's run with all of them.
    pub(super) async fn build_for_events(&self, first: Ran) -> Result<Built, Failed> {
        let owed = self.run.owed;
        let all = owed.logs.len();
        match &first.outcome {
            Outcome::Calls(calls) if List::is_list(calls) => {
                return self.build_for_list(calls.clone(), all, first.reads).await;
            }
            Outcome::Calls(_) => {}
            // Otherwise these events would hide the later ones.
            Outcome::NothingToDo if owed.part => return self.atomic(Vec::new(), first.reads).await,
            other if self.script_fault(other).is_none() => return Err(outcome_failure(other)),
            _ => {}
        }
        let is_single_event = all == 1 && !owed.part && !owed.follows_backlog && !self.skips_failures();
        let calls = match &first.outcome {
            Outcome::Calls(calls) => &calls[..],
            _ => &[],
        };
        let session = self.session_for(calls, !is_single_event).await?;
        let reads = first.reads;
        let mut passed = PassedEvents::default();
        let failed = match self.search(&session, first, &mut passed).await {
            Err(failed @ (Failed::Refused(_) | Failed::Nothing)) => failed,
            built => return built,
        };
        // The search has reached no event that works, but the failures may need no such proof.
        let needs_proof = passed.skipped(false).is_none() && self.skips_failures();
        let another_works = needs_proof && Box::pin(self.has_working_event(&session, passed.count)).await?;
        match (passed.skipped(another_works), passed.failed.first()) {
            (Some(skipped), Some(_)) => {
                self.build(&session, Work { events: passed.count, skipped, reads, ..self.empty_work() }).await
            }
            (None, Some((key, failed_calls))) => Err(failed_calls.fault.refusal.clone().at(key.clone()).into()),
            (_, None) => Err(failed),
        }
    }

    /// Searches for events that give an operation, and passes those that fail if the workflow skips them.
    async fn search(&self, session: &Session, first: Ran, passed: &mut PassedEvents) -> Result<Built, Failed> {
        let mut first = Some(first);
        let mut bisection = self.bisection_after(0);
        let mut failing: Option<Box<FailedCalls>> = None;
        let mut known = KnownAttempts::new();
        for runs_left in (0..MAX_RUNS).rev() {
            let count = bisection.count();
            let attempt = match first.take() {
                Some(ran) if count == self.run.owed.logs.len() => self.attempt(session, passed, count, ran).await?,
                _ => self.attempt_unless_known(session, passed, count, &mut known).await?,
            };
            match attempt {
                Attempt::Built(built) => {
                    let passed = &*passed;
                    let sandbox = Mutex::new(());
                    let with_first = |count| self.with_first(session, passed, count, &sandbox);
                    return self.within_fee_cap(*built, count, with_first).await;
                }
                Attempt::Idle if bisection.tries_all() => return Err(Failed::Nothing),
                Attempt::Idle => bisection.was_idle(),
                Attempt::Failed(failed) if failed.fault.refusal.depends_on_calls() || failed.calls.is_empty() => {
                    bisection.has_failed(|| failed.next_count(count));
                    let are_many = failed.failures > 1 && failed.valid_events(count) == 0;
                    if are_many && count > 1 && known.is_empty() && self.looks_ahead() {
                        known = Box::pin(self.look_ahead(session, bisection, &failed, runs_left)).await;
                    }
                    failing = Some(failed);
                }
                Attempt::Failed(failed) => return Err(failed.fault.refusal.into()),
            }
            if let Some(count) = bisection.up_to_cause()
                && let Some(failed) = failing.take()
            {
                self.pass(session, passed, count, *failed, &mut known).await?;
                bisection = self.bisection_after(passed.count);
                if bisection.count() == 0 || self.skips_first() {
                    return Err(Failed::Nothing);
                }
            }
        }
        Err(failing.map_or(Failed::Nothing, |failed| failed.fault.refusal.into()))
    }

    /// The search among the events after so many `passed` ones.
    fn bisection_after(&self, passed: usize) -> Bisection {
        Bisection::new(passed..self.run.owed.logs.len(), self.max_size_after_reverts())
    }

    fn looks_ahead(&self) -> bool {
        self.chain.is_distant() && self.skips_failures() && !self.skips_first()
    }

    /// Makes at once the attempts of the search's next `runs` runs, on the guess that their calls all fail `like` the last
    /// ones. At a distant endpoint, their round trips would together outlast the operation's validity.
    ///
    /// This does not change the result, because it keeps only the failures that do not depend on the passed events.
    async fn look_ahead(
        &self,
        session: &Session,
        mut bisection: Bisection,
        like: &FailedCalls,
        runs: usize,
    ) -> KnownAttempts {
        let mut attempts = FuturesOrdered::new();
        let mut causes_left = like.failures;
        for _ in 0..runs {
            let (start, count) = (bisection.start(), bisection.count());
            let mut attempt = Box::pin(self.attempt_ahead(session, start, count, self.run_with(start, count).await));
            // An idle script and the policy's limits need no request, and so no guess.
            let attempt = match futures::poll!(&mut attempt) {
                Poll::Pending => {
                    bisection.has_failed(|| like.next_count(count));
                    Either::Left(attempt)
                }
                Poll::Ready(attempt) => {
                    match &attempt {
                        Some((_, Attempt::Failed(failed))) => bisection.has_failed(|| failed.next_count(count)),
                        Some(_) if !bisection.tries_all() => bisection.was_idle(),
                        _ => break,
                    }
                    Either::Right(ready(attempt))
                }
            };
            attempts.push_back(attempt);
            let Some(count) = bisection.up_to_cause() else { continue };
            if count > 1 {
                let cause = start + count - 1;
                let alone = self.attempt_ahead(session, cause, 1, self.run_with(cause, 1).await);
                attempts.push_back(Either::Left(Box::pin(alone)));
            }
            bisection = self.bisection_after(start + count);
            causes_left -= 1;
            if causes_left == 0 || bisection.count() == 0 {
                break;
            }
        }
        let mut known = KnownAttempts::new();
        while let Some(Some(((start, count), attempt))) = attempts.next().await {
            let is_wrong_guess =
                matches!(&attempt, Attempt::Failed(failed) if failed.failures > 0 && failed.valid_events(count) > 0);
            known.insert((start, count), attempt);
            if is_wrong_guess {
                break;
            }
        }
        known
    }

    /// An attempt with `count` events from `start` on. `None` if its result may depend on the events before them, or is an
    /// error: the search then repeats it.
    async fn attempt_ahead(
        &self,
        session: &Session,
        start: usize,
        count: usize,
        ran: Ran,
    ) -> Option<((usize, usize), Attempt)> {
        let before = PassedEvents { count: start, failed: Vec::new() };
        match self.attempt(session, &before, count, ran).await {
            Ok(Attempt::Idle) => Some(((start, count), Attempt::Idle)),
            Ok(Attempt::Failed(failed)) if failed.is_independent => Some(((start, count), Attempt::Failed(failed))),
            _ => None,
        }
    }

    async fn attempt_unless_known(
        &self,
        session: &Session,
        passed: &PassedEvents,
        count: usize,
        known: &mut KnownAttempts,
    ) -> Result<Attempt, Failed> {
        match known.remove(&(passed.count, count)) {
            Some(attempt) => Ok(attempt),
            None => self.attempt(session, passed, count, self.run_with(passed.count, count).await).await,
        }
    }

    /// The operation for `count` events after the passed ones. A run has one place in the `sandbox`, also if it tries several
    /// sizes at once.
    async fn with_first(
        &self,
        session: &Session,
        passed: &PassedEvents,
        count: usize,
        sandbox: &Mutex<()>,
    ) -> Result<Built, Failed> {
        let place = sandbox.lock().await;
        let ran = self.run_with(passed.count, count).await;
        drop(place);
        match self.attempt(session, passed, count, ran).await? {
            Attempt::Built(built) => Ok(*built),
            Attempt::Idle | Attempt::Failed(_) => Err(Failed::Nothing),
        }
    }

    /// Moves past `count` events, of which the last one makes the run fail. Fails if that event may not be skipped.
    async fn pass(
        &self,
        session: &Session,
        passed: &mut PassedEvents,
        count: usize,
        failed_calls: FailedCalls,
        known: &mut KnownAttempts,
    ) -> Result<(), Failed> {
        let last = passed.count + count - 1;
        let key = Key::from_event(&self.run.owed.logs[last]);
        let blocked = Failed::from(failed_calls.fault.refusal.clone().at(key.clone()));
        if !self.skips_failures() || failed_calls.fault.blame == Blame::Run {
            return Err(blocked);
        }
        // A script may wait for several events, and then act on all of them. None of those may be dropped.
        if count > 1 {
            let before = PassedEvents { count: last, failed: Vec::new() };
            let alone = self.attempt_unless_known(session, &before, 1, known).await?;
            if !matches!(alone, Attempt::Failed(alone) if alone.calls == failed_calls.calls) {
                return Err(blocked);
            }
        }
        passed.count += count;
        passed.failed.push((key, failed_calls));
        Ok(())
    }

    /// The fault of a failed script, if fewer events may avoid it. A script also throws in order to wait, so that counts only
    /// if its author asked for skipping.
    fn script_fault(&self, outcome: &Outcome) -> Option<Fault> {
        let is_too_large = matches!(outcome, Outcome::TooManyReads | Outcome::OutputTooLarge);
        let is_event_failure =
            matches!(outcome, Outcome::Threw { .. } | Outcome::BadOutput { .. }) && self.skips_failures();
        let fault = Fault::unproven(Refusal::Script(outcome.kind()), Failure::ScriptFailed);
        (is_too_large || is_event_failure).then_some(fault)
    }

    /// Tries the outcome for `count` events after the passed ones.
    async fn attempt(
        &self,
        session: &Session,
        passed: &PassedEvents,
        count: usize,
        ran: Ran,
    ) -> Result<Attempt, Failed> {
        let mut calls = match ran.outcome {
            Outcome::Calls(calls) if List::is_list(&calls) => {
                // A list's events begin at the cursor, so the passed ones need an operation of their own.
                return match passed.count {
                    0 => Ok(Attempt::Built(Box::new(self.build_for_list(calls, count, ran.reads).await?))),
                    _ => self.only_skips(session, passed, ran.reads).await,
                };
            }
            Outcome::Calls(calls) => calls,
            Outcome::NothingToDo => return Ok(Attempt::Idle),
            other => {
                let fault = self.script_fault(&other).ok_or_else(|| outcome_failure(&other))?;
                let failed_calls =
                    FailedCalls { fault, calls: Vec::new(), valid_prefix: None, failures: 0, is_independent: true };
                return Ok(failed_calls.into());
            }
        };
        self.require_no_items(&calls)?;
        // A grant's amount is for the whole run, whose first operation has left the rest in the account.
        if self.empty_work().spent.has_redeemed {
            calls.retain(|call| !redeems_grant(call));
        }
        self.try_calls(session, passed, count, &calls, ran.reads).await
    }

    /// The operation that only skips the passed events, because the script works for later ones.
    async fn only_skips(&self, session: &Session, passed: &PassedEvents, reads: B256) -> Result<Attempt, Failed> {
        let skipped = passed.skipped(true).unwrap_or_default();
        let built = self.build(session, Work { events: passed.count, skipped, reads, ..self.empty_work() }).await?;
        Ok(Attempt::Built(Box::new(built)))
    }

    /// The number of leading calls that the policy and the run's limits allow.
    fn allowed_calls(&self, session: &Session, calls: &[Call]) -> usize {
        let mut spent = self.empty_work().spent;
        for (index, call) in calls.iter().enumerate() {
            match self.spend(session, &spent, std::slice::from_ref(call)) {
                Ok(after) => spent = after,
                Err(_) => return index,
            }
        }
        calls.len()
    }

    /// Tries the calls for `count` events after the passed ones.
    async fn try_calls(
        &self,
        session: &Session,
        passed: &PassedEvents,
        count: usize,
        calls: &[Call],
        reads: B256,
    ) -> Result<Attempt, Failed> {
        let own = self.own_calls(calls);
        let failed = |fault, valid_prefix| FailedCalls {
            fault,
            calls: own.to_vec(),
            valid_prefix,
            failures: 0,
            is_independent: false,
        };
        if self.skips_first() && !own.is_empty() {
            return Ok(failed(Fault::reverted_on_chain(), Some(0)).into());
        }
        let spent = match self.spend(session, &self.empty_work().spent, own) {
            Ok(spent) => spent,
            Err(fault) => {
                let allowed = self.allowed_calls(session, own);
                return Ok(FailedCalls { is_independent: true, ..failed(fault, Some(allowed)) }.into());
            }
        };
        // An operation without calls proves nothing about the events that failed.
        let Some(skipped) = passed.skipped(!own.is_empty()) else { return Err(Failed::Nothing) };
        let events = passed.count + count;
        let is_divisible = count > 1;
        let work = Work { calls: calls.to_vec(), events, skipped, spent, is_divisible, reads, ..self.empty_work() };
        let may_divide = count > 1 || self.skips_failures();
        // Trying each call takes a request that other runs cannot share. It saves round trips in the trials with fewer
        // events, which mostly follow a failure.
        let tries_each = may_divide && count < self.run.owed.logs.len();
        let trying =
            async { if tries_each { self.try_each(session, own).await } else { self.try_tokens(session, own).await } };
        let (built, trials) = futures::join!(self.build(session, work), trying);
        let trials = trials?;
        // The first call's fault does not depend on the skip records. A grant's redemption precedes that call.
        let is_first = |index: usize| own[..index].iter().all(redeems_grant);
        let returned_false = |trials: &CallTrials, (fault, index)| {
            FailedCalls {
                failures: trials.failures(own.len()),
                is_independent: is_first(index),
                ..failed(fault, Some(index))
            }
            .into()
        };
        let refusal = match built {
            // `ItemMeter` lacks the account's own code, so the real dry run decides about a revert.
            Ok(built) => {
                return Ok(match trials.returning_false(own, session.gas)? {
                    Some(found) => returned_false(&trials, found),
                    None => Attempt::Built(Box::new(built)),
                });
            }
            Err(Failed::Refused(refusal)) => refusal,
            Err(other) => return Err(other),
        };
        // Skip records cost gas, so the payer may refuse only because of them. An attempt without them must give the same result.
        if may_divide
            && !refusal.depends_on_calls()
            && let Some((fault, index)) = trials.returning_false(own, session.gas)?
            && is_first(index)
        {
            return Ok(returned_false(&trials, (fault, index)));
        }
        if !refusal.depends_on_calls() || (!may_divide && up_to_last_token(own).is_empty()) {
            return Ok(failed(Fault::blocking_run(refusal), None).into());
        }
        let trials = self.try_rest(session, own, trials).await?;
        let outcomes = &trials.outcomes;
        let mut gas = 0;
        let mut fitting = 0;
        for outcome in outcomes.iter().take_while(|outcome| outcome.ok) {
            gas += outcome.gasUsed.saturating_to::<u64>();
            fitting += usize::from(estimated_limit(gas, fitting + 1) <= session.gas);
        }
        let failed_calls = match outcomes.get(fitting).filter(|outcome| !outcome.ok) {
            Some(outcome) => FailedCalls {
                failures: trials.failures(own.len()),
                is_independent: matches!(refusal, Refusal::Reverts { .. }),
                ..failed(Fault::from_outcome(outcome, &own[fitting..=fitting], session.gas), Some(fitting))
            },
            None if fitting < own.len() => failed(Fault::unproven(refusal, Failure::TooLarge), Some(fitting)),
            None => failed(Fault::blocking_run(refusal), None),
        };
        Ok(failed_calls.into())
    }
}
