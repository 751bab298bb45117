//! Chooses the events for one operation: the oldest, as many as the limits allow.
//!
//! Only the script knows which calls belong to an event. So if the calls for all events do not fit or do not work, it runs
//! again with fewer. The place of the first bad call shows how many to try.

use alloy::primitives::B256;
use ditto_sandbox_api::Call;
use ditto_sandbox_api::outcome::Outcome;

use super::failures::{Blame, Fault, estimated_limit};
use super::items::smaller;
use super::part::Work;
use super::session::Session;
use super::simulator::{Script, Simulator, may_return_false, redeems_grant};
use super::{Built, Evaluator, Failed, Ran, failure_of};
use crate::list::{Key, List};
use crate::refusal::Refusal;
use crate::trailer::{Failure, Skipped, Spent};

/// Most runs of the script for one operation. Bisecting 500 events takes nine.
const MAX_RUNS: usize = 16;

/// What the script makes of some events.
enum Attempt {
    Built(Box<Built>),
    /// It has nothing to do.
    Idle,
    Failed(Box<Miss>),
}

/// Calls that cannot execute.
struct Miss {
    fault: Fault,
    calls: Vec<Call>,
    /// The number of first calls that could, if that is known.
    good: Option<usize>,
}

/// The events before the ones that are being tried. Each either failed alone, or gave the script nothing to do.
#[derive(Default)]
struct Passed {
    count: usize,
    /// The events that failed, with their calls.
    failed: Vec<(Key, Miss)>,
}

impl Passed {
    /// Their records; `None` unless all may be skipped.
    fn skipped(&self, another_works: bool) -> Option<Vec<Skipped>> {
        self.failed.iter().map(|(key, miss)| miss.fault.skipped(key.clone(), &miss.calls, another_works)).collect()
    }
}

impl<C: Simulator, S: Script> Evaluator<'_, C, S> {
    /// The operation for a run with events. `first` is the script's run with all of them.
    pub(super) async fn of_events(&self, first: Ran) -> Result<Built, Failed> {
        let owed = self.run.owed;
        let all = owed.logs.len();
        match &first.outcome {
            Outcome::Calls(calls) if List::is_list(calls) => {
                return self.of_list(calls.clone(), all, first.reads).await;
            }
            Outcome::Calls(_) => {}
            // Otherwise these events would hide the later ones.
            Outcome::NothingToDo if owed.part => return self.atomic(Vec::new(), first.reads).await,
            other if self.script_fault(other).is_none() => return Err(failure_of(other)),
            _ => {}
        }
        let is_whole = all == 1 && !owed.part && !owed.follows_backlog && !self.skips_failures();
        let calls = match &first.outcome {
            Outcome::Calls(calls) => &calls[..],
            _ => &[],
        };
        let session = self.session_for(calls, !is_whole).await?;
        let reads = first.reads;
        let mut passed = Passed::default();
        let failed = match self.search(&session, first, &mut passed).await {
            Err(failed @ (Failed::Refused(_) | Failed::Nothing)) => failed,
            built => return built,
        };
        // The search has reached no event that works, but the failures may need no such proof.
        let needs_proof = passed.skipped(false).is_none() && self.isolates_failures();
        let another_works = needs_proof && Box::pin(self.has_working_event(&session, passed.count)).await?;
        match (passed.skipped(another_works), passed.failed.first()) {
            (Some(skipped), Some(_)) => {
                self.build(&session, Work { events: passed.count, skipped, reads, ..self.no_work() }).await
            }
            (None, Some((key, miss))) => Err(miss.fault.refusal.clone().at(key.clone()).into()),
            (_, None) => Err(failed),
        }
    }

    /// Searches for events that give an operation, and passes those that fail if the workflow skips them.
    async fn search(&self, session: &Session, first: Ran, passed: &mut Passed) -> Result<Built, Failed> {
        let logs = &self.run.owed.logs;
        let mut first = Some(first);
        // The script has nothing to do for `idle` events after the passed ones, and fails for `failing`.
        let mut idle = 0;
        let mut failing: Option<(usize, Box<Miss>)> = None;
        let mut count = logs.len().min(self.most_after_reverts());
        for _ in 0..MAX_RUNS {
            let open = logs.len() - passed.count;
            let ran = match first.take().filter(|_| count == logs.len()) {
                Some(ran) => ran,
                None => self.run_with(passed.count, count).await,
            };
            match self.attempt(session, passed, count, ran).await? {
                Attempt::Built(built) => {
                    let passed = &*passed;
                    return self.within_fee_cap(*built, count, |count| self.with_first(session, passed, count)).await;
                }
                Attempt::Idle if count == open => return Err(Failed::Nothing),
                Attempt::Idle => idle = count,
                Attempt::Failed(miss) if miss.fault.refusal.depends_on_calls() || miss.calls.is_empty() => {
                    failing = Some((count, miss));
                }
                Attempt::Failed(miss) => return Err(miss.fault.refusal.into()),
            }
            match failing.take() {
                None => count = (2 * idle).min(open),
                Some((fails, miss)) if idle + 1 < fails => {
                    count = if idle == 0 { estimate(fails, &miss) } else { idle.midpoint(fails) };
                    failing = Some((fails, miss));
                }
                Some((fails, miss)) => {
                    self.pass(session, passed, fails, *miss).await?;
                    idle = 0;
                    count = (logs.len() - passed.count).min(self.most_after_reverts());
                    if count == 0 || self.skips_first() {
                        return Err(Failed::Nothing);
                    }
                }
            }
        }
        Err(failing.map_or(Failed::Nothing, |(_, miss)| miss.fault.refusal.into()))
    }

    /// The operation for `count` events after the passed ones.
    async fn with_first(&self, session: &Session, passed: &Passed, count: usize) -> Result<Built, Failed> {
        match self.attempt(session, passed, count, self.run_with(passed.count, count).await).await? {
            Attempt::Built(built) => Ok(*built),
            Attempt::Idle | Attempt::Failed(_) => Err(Failed::Nothing),
        }
    }

    /// Passes `count` events, of which the last one makes the run fail; or fails, if that one may not be skipped.
    async fn pass(&self, session: &Session, passed: &mut Passed, count: usize, miss: Miss) -> Result<(), Failed> {
        let last = passed.count + count - 1;
        let key = Key::of_event(&self.run.owed.logs[last]);
        let blocked = Failed::from(miss.fault.refusal.clone().at(key.clone()));
        if !self.skips_failures() || miss.fault.blame == Blame::Run {
            return Err(blocked);
        }
        // A script may wait for several events, and then act on all of them. None of those may be dropped.
        if count > 1 {
            let before = Passed { count: last, failed: Vec::new() };
            let alone = self.attempt(session, &before, 1, self.run_with(last, 1).await).await?;
            if !matches!(alone, Attempt::Failed(alone) if alone.calls == miss.calls) {
                return Err(blocked);
            }
        }
        passed.count += count;
        passed.failed.push((key, miss));
        Ok(())
    }

    /// The fault of a failed script, if fewer events may avoid it. A script also throws in order to wait, so that counts only
    /// if its author asked for skipping.
    fn script_fault(&self, outcome: &Outcome) -> Option<Fault> {
        let is_of_size = matches!(outcome, Outcome::TooManyReads | Outcome::OutputTooLarge);
        let is_of_event = matches!(outcome, Outcome::Threw { .. } | Outcome::BadOutput { .. }) && self.skips_failures();
        let fault = Fault::unproven(Refusal::Script(outcome.kind()), Failure::ScriptFailed);
        (is_of_size || is_of_event).then_some(fault)
    }

    /// Tries the outcome for `count` events after the passed ones.
    async fn attempt(&self, session: &Session, passed: &Passed, count: usize, ran: Ran) -> Result<Attempt, Failed> {
        let mut calls = match ran.outcome {
            Outcome::Calls(calls) if List::is_list(&calls) => {
                // A list's events begin at the cursor, so the passed ones need an operation of their own.
                return match passed.count {
                    0 => Ok(Attempt::Built(Box::new(self.of_list(calls, count, ran.reads).await?))),
                    _ => self.only_skips(session, passed, ran.reads).await,
                };
            }
            Outcome::Calls(calls) => calls,
            Outcome::NothingToDo => return Ok(Attempt::Idle),
            other => {
                let fault = self.script_fault(&other).ok_or_else(|| failure_of(&other))?;
                return Ok(Attempt::Failed(Box::new(Miss { fault, calls: Vec::new(), good: None })));
            }
        };
        self.require_no_items(&calls)?;
        // A grant's amount is for the whole run, whose first operation has left the rest in the account.
        if self.no_work().spent.has_redeemed {
            calls.retain(|call| !redeems_grant(call));
        }
        let (fault, good) = match self.try_calls(session, passed, count, &calls, ran.reads).await? {
            Ok(built) => return Ok(Attempt::Built(Box::new(built))),
            Err(miss) => miss,
        };
        Ok(Attempt::Failed(Box::new(Miss { fault, calls: self.own_calls(&calls).to_vec(), good })))
    }

    /// The operation that only skips the passed events, because the script works for later ones.
    async fn only_skips(&self, session: &Session, passed: &Passed, reads: B256) -> Result<Attempt, Failed> {
        let skipped = passed.skipped(true).unwrap_or_default();
        let built = self.build(session, Work { events: passed.count, skipped, reads, ..self.no_work() }).await?;
        Ok(Attempt::Built(Box::new(built)))
    }

    /// The number of first calls that the policy and the run's limits allow.
    fn allowed_calls(&self, session: &Session, calls: &[Call]) -> usize {
        let spend = |spent: &mut Spent, call| {
            *spent = self.spend(session, spent, std::slice::from_ref(call)).ok()?;
            Some(())
        };
        calls.iter().scan(self.no_work().spent, spend).count()
    }

    /// The operation with these calls, or the fault and the number of calls before it.
    async fn try_calls(
        &self,
        session: &Session,
        passed: &Passed,
        count: usize,
        calls: &[Call],
        reads: B256,
    ) -> Result<Result<Built, (Fault, Option<usize>)>, Failed> {
        let own = self.own_calls(calls);
        if self.skips_first() && !own.is_empty() {
            return Ok(Err((Fault::reverted_on_chain(), Some(0))));
        }
        let spent = match self.spend(session, &self.no_work().spent, own) {
            Ok(spent) => spent,
            Err(fault) => return Ok(Err((fault, Some(self.allowed_calls(session, own))))),
        };
        // An operation without calls proves nothing about the events that failed.
        let Some(skipped) = passed.skipped(!own.is_empty()) else { return Err(Failed::Nothing) };
        let events = passed.count + count;
        let is_divisible = count > 1;
        let work = Work { calls: calls.to_vec(), events, skipped, spent, is_divisible, reads, ..self.no_work() };
        let is_tried = count > 1 || self.skips_failures() || own.iter().any(may_return_false);
        let each: Vec<&[Call]> = own.iter().filter(|_| is_tried).map(std::slice::from_ref).collect();
        let (built, outcomes) = futures::join!(self.build(session, work), self.try_items(session, &each));
        let outcomes = outcomes?;
        let mut gas = 0;
        let mut fitting = 0;
        for outcome in outcomes.iter().take_while(|outcome| outcome.ok) {
            gas += outcome.gasUsed.saturating_to::<u64>();
            fitting += usize::from(estimated_limit(gas, fitting + 1) <= session.gas);
        }
        let failed = outcomes.iter().position(|outcome| !outcome.ok);
        let fault_at = |index: usize| Fault::of_outcome(&outcomes[index], each[index], session.gas);
        Ok(match (built, failed) {
            (Ok(_), Some(index)) if outcomes[index].returnedFalse => Err((fault_at(index), Some(index))),
            // `ItemMeter` lacks the account's own code, so the real dry run decides about a revert.
            (Ok(built), _) => Ok(built),
            (Err(Failed::Refused(refusal)), _) if !refusal.depends_on_calls() => Err((Fault::of_run(refusal), None)),
            (Err(Failed::Refused(_)), Some(index)) if index == fitting => Err((fault_at(index), Some(index))),
            (Err(Failed::Refused(refusal)), _) if fitting < each.len() => {
                Err((Fault::unproven(refusal, Failure::TooLarge), Some(fitting)))
            }
            (Err(Failed::Refused(refusal)), _) => Err((Fault::of_run(refusal), None)),
            (Err(failed), _) => return Err(failed),
        })
    }
}

/// The number of events to try after `count` have failed.
fn estimate(count: usize, miss: &Miss) -> usize {
    let calls = miss.calls.len();
    match miss.good {
        // With fewer calls than events, the first one may stand for many.
        Some(good) if good > 0 || calls >= count => (count * good / calls.max(1)).clamp(1, count - 1),
        _ => smaller(count, &miss.fault.refusal, 1),
    }
}
