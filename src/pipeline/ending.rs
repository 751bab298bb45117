//! The one place where a run ends, whichever stage ends it. [`Ending`] lists every reason why a workflow does not execute
//! in a slot in which it was awake.

use std::sync::Arc;

use ditto_daemon::stage::Outbox;
pub(crate) use ditto_evaluator::NotDue;
use ditto_protocol::clock::Slot;
use ditto_protocol::task::Occurrence;
use ditto_protocol::verdict::Reason;
use ditto_sandbox::Outcome;
use ditto_workflow::registry::Workflow;

use crate::load::control::Deferral;
use crate::observe::history::Event;
use crate::observe::slot_stats::SlotStats;
use crate::pipeline::messages::{Due, JudgeInput, LocalResult, Note, ProposeInput, SlotContext, Trouble};
use crate::slot_state::context::close;
use crate::slot_state::hints::Hint;
use crate::slot_state::in_flight::InFlight;

/// How a run ends.
#[derive(Debug)]
pub(crate) enum Ending {
    NotDue(NotDue),
    /// Its payer cannot pay for an operation.
    Unfunded,
    /// Its paymaster refuses, and its account cannot pay.
    Unsponsored,
    /// An earlier operation may still execute.
    InFlight,
    /// It is due, and the budget has no time or room to run it.
    Deferred(Deferral),
    /// This operator has a result, or knows why it has none.
    Result(LocalResult),
}

/// A workflow's occurrence in a slot, from its check to its end.
#[derive(Clone, Debug)]
pub(crate) struct Run {
    pub workflow: Arc<Workflow>,
    pub occurrence: Occurrence,
    pub due_slot: Slot,
    /// Whether the last successful operation left events unhandled.
    pub follows_backlog: bool,
}

impl From<&Due> for Run {
    fn from(due: &Due) -> Self {
        let Due { workflow, occurrence, due_slot, events, .. } = due;
        Self {
            workflow: workflow.clone(),
            occurrence: *occurrence,
            due_slot: *due_slot,
            follows_backlog: events.owed.follows_backlog,
        }
    }
}

/// Ends runs: records the ending, and sends the result to the propose and judge stages.
#[derive(Clone)]
pub struct Finish {
    /// Records the due times that had nothing to do.
    pub in_flight: Arc<InFlight>,
    /// Statistics of recent slots, and the history.
    pub stats: Arc<SlotStats>,
    pub propose: Outbox<ProposeInput>,
    pub judge: Outbox<JudgeInput>,
}

impl Finish {
    /// Ends a run.
    pub(crate) async fn run(&self, run: Run, ending: Ending, context: &SlotContext) {
        let result = self.record(&run, ending, context).await;
        self.answer(run.occurrence, result, context).await;
    }

    /// Records an ending, without telling the judge and propose stages.
    pub(crate) async fn record(&self, run: &Run, ending: Ending, context: &SlotContext) -> LocalResult {
        let is_withdrawn =
            matches!(ending, Ending::Result(LocalResult::Operation { .. })) && self.was_closed(run, context);
        let ending = if is_withdrawn { Ending::Result(LocalResult::Trouble(Trouble::Trigger)) } else { ending };
        remember(&self.in_flight, run, &ending, context).await;
        let stats = &self.stats;
        let slot = context.slot;
        let occurrence = run.occurrence;
        let refuse = |why: &str| stats.record(occurrence, slot, || Event::Refused { why: why.to_owned() });
        match &ending {
            Ending::Result(LocalResult::Trouble(trouble)) => tracing::debug!(slot, %occurrence, ?trouble, "abstaining"),
            Ending::Result(_) => {}
            _ => tracing::debug!(slot, %occurrence, ?ending, "not run"),
        }
        match ending {
            Ending::NotDue(_) => LocalResult::Refused(Reason::NotDue),
            Ending::Unfunded => {
                refuse("its payer's funds do not cover one operation");
                LocalResult::Refused(Reason::NotDue)
            }
            // The back-off is this operator's own, so it is no ground for a rejection.
            Ending::Unsponsored => {
                refuse("its paymaster refuses a trial operation, and its account has no funds");
                LocalResult::Trouble(Trouble::Deferred)
            }
            // Not recorded: it would fill the history, and the earlier operation's entry says more.
            Ending::InFlight => LocalResult::Trouble(Trouble::InFlight),
            Ending::Deferred(deferral) => {
                stats.defer(slot, deferral, [occurrence]);
                LocalResult::Trouble(Trouble::Deferred)
            }
            Ending::Result(result) => {
                if matches!(result, LocalResult::Operation { .. }) {
                    crate::observe::reaction::record_step("simulated", &context.head);
                }
                self.count(occurrence, slot, result)
            }
        }
    }

    /// Whether another slot's run had nothing to do for the same due time. Every slot is an attempt, so it may have ended
    /// after this one's check. A later due time says nothing about a proposed run that this operator finishes late.
    fn was_closed(&self, run: &Run, context: &SlotContext) -> bool {
        let is_retry = run.due_slot < context.slot;
        is_retry && !run.follows_backlog && self.in_flight.last_empty(run.workflow.id) == Some(run.due_slot)
    }

    fn count(&self, occurrence: Occurrence, slot: Slot, result: LocalResult) -> LocalResult {
        match result {
            LocalResult::Trouble(Trouble::Late) => self.stats.late(slot),
            LocalResult::Operation { .. } => self.stats.note(slot, |counts| counts.operations += 1),
            _ => {}
        }
        self.stats.record(occurrence, slot, || result.event());
        result
    }

    /// Tells the judge and propose stages an occurrence's result.
    pub(crate) async fn answer(&self, occurrence: Occurrence, result: LocalResult, context: &SlotContext) {
        self.note(Note::Found { slot: context.slot, occurrence, result: Arc::new(result) }, context).await;
    }

    /// Tells the judge and propose stages that these occurrences get no result, unless a performer proposes them.
    pub(crate) async fn skip(&self, occurrences: Vec<Occurrence>, context: &SlotContext) {
        if !occurrences.is_empty() {
            self.note(Note::Skipped { slot: context.slot, occurrences: occurrences.into() }, context).await;
        }
    }

    pub(crate) async fn note(&self, note: Note, context: &SlotContext) {
        note.send(context, &self.judge, &self.propose).await;
    }
}

/// Whether an ending pauses a run until its next regular attempt. A run that was deferred, cut
/// short or lacked an answer from the endpoint has no result, and neither has an operation until the chain shows it.
fn starts_back_off(workflow: &Workflow, ending: &Ending, context: &SlotContext) -> bool {
    match ending {
        // Backing off saves repeated checks of a due time. Workflows without a schedule are checked in every slot
        // anyway, and those with feeds can get a new value in any slot.
        Ending::NotDue(_) => workflow.is_scheduled() && !workflow.uses_feeds(),
        Ending::Unfunded | Ending::Unsponsored => true,
        Ending::Result(LocalResult::Refused(_) | LocalResult::Trouble(Trouble::Listed | Trouble::Crashed)) => true,
        Ending::Result(LocalResult::Trouble(Trouble::Run(kind))) => {
            *kind != Outcome::ReadFailed.kind() && !context.results_until.expired()
        }
        // An empty run closes its due time.
        Ending::InFlight | Ending::Deferred(_) | Ending::Result(_) => false,
    }
}

/// Records what later slots must know of an ending: whether its due time is closed or has to wait, and whether the
/// workflow may sleep.
pub(crate) async fn remember(in_flight: &Arc<InFlight>, run: &Run, ending: &Ending, context: &SlotContext) {
    let Run { workflow, occurrence, due_slot, .. } = run;
    let is_serial = workflow.is_serial();
    let has_events = workflow.events().next().is_some();
    let hint = match *ending {
        Ending::NotDue(NotDue::NoEvents | NotDue::EventsIgnored) => Some(Hint::NoEvents),
        Ending::NotDue(NotDue::NoCrossing) => Some(Hint::NoCrossing),
        Ending::NotDue(NotDue::Limited(until)) => until.map(Hint::NotBefore),
        Ending::Unfunded | Ending::Unsponsored | Ending::Result(LocalResult::Refused(Reason::Session)) => {
            Some(Hint::Doubtful)
        }
        _ => None,
    };
    if let Some(hint) = hint {
        context.hints.add(workflow, hint);
    }
    if starts_back_off(workflow, ending, context)
        && let Some(derived) = context.derived.get()
    {
        let id = workflow.id;
        let slot = context.slot;
        let record = async move {
            derived.results.update(id, |last| last.map_or(slot, |last| slot.max(*last)));
        };
        context.gate.pass(record).await;
    }
    match ending {
        // Without a schedule, the next slot is another due time.
        Ending::NotDue(why) if why.has_not_fired() && is_serial && workflow.is_scheduled() => {
            close(in_flight, vec![(workflow.id, *due_slot)], context).await;
        }
        // A later attempt would use a state that the occurrence was not about.
        Ending::Result(LocalResult::Nothing) if is_serial && (workflow.is_scheduled() || has_events) => {
            close(in_flight, vec![(workflow.id, *due_slot)], context).await;
        }
        Ending::Result(LocalResult::Nothing) if !is_serial => {
            let in_flight = in_flight.clone();
            let occurrence = *occurrence;
            context.gate.pass(async move { in_flight.record_empty_occurrence(occurrence) }).await;
        }
        _ => {}
    }
}
