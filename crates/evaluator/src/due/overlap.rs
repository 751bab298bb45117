//! The rules for workflows with `overlap`.
//!
//! - Events count in the **window** of a slot: the blocks after the previous slot's pin, up to its own pin. When an
//!   occurrence is carried over, its window is read again. Events that a reorganisation removed are then missing.
//! - A condition must hold at the pin of the occurrence's slot, and in a later attempt also at that attempt's pin.
//! - A workflow with a limit may execute once in a **period** of as many slots as lie between two attempts. After that
//!   none of its operations is in flight, so the module's spent occurrences are exactly the executed ones.

use ditto_protocol::clock::Slot;
use ditto_protocol::evidence::Observation;
use ditto_protocol::network::NetworkConfig;
use ditto_protocol::proposal::Pin;
use ditto_protocol::task::Occurrence;
use ditto_workflow::registry::Workflow;
use ditto_workflow::registry::triggers::{EventFilter, Span};
use futures::future::join_all;

use super::AtSlot;
use super::conditions::{Fired, all_fired};
use super::history::{Executed, History, Unknown};

/// A range of blocks.
#[derive(Clone, Copy, Debug, Default)]
pub struct Window {
    /// The last block before the range; `None` when it starts with the chain.
    pub after: Option<u64>,
    /// Its last block; `None` when it is empty.
    pub to: Option<Pin>,
}

/// The reads that only the rules of this module need.
pub trait Windows: History {
    /// Evidence of a trigger's logs in a window; none if it has no such log.
    async fn seen(
        &self,
        workflow: &Workflow,
        trigger: u8,
        event: &EventFilter,
        window: Window,
    ) -> Result<Vec<Observation>, Unknown>;

    /// The occurrences that this version has spent, with any result.
    async fn spent(&self, workflow: &Workflow) -> Result<Executed, Unknown>;
}

/// The occurrences that are attempted in a slot, each with the spans in which its triggers may have fired, the latest first.
#[must_use]
pub fn overlapping_attempts(
    network: &NetworkConfig,
    workflow: &Workflow,
    slot: Slot,
    pin_lag: u64,
) -> Vec<(Occurrence, Vec<Span>)> {
    let schedule = network.schedule();
    let attempts = network.attempts_in(slot, workflow.events().next().is_some());
    let occurrence = |slot| Occurrence { workflow: workflow.id, slot };
    let may_be_due = |span: Span| workflow.may_be_due(span, &schedule, pin_lag);
    let is_open = |slot: &Slot| workflow.is_open(*slot, &schedule, pin_lag);
    if workflow.limit().is_none() {
        let slots = std::iter::once(slot).chain(network.earlier_slots(slot, attempts));
        return slots
            .filter(|slot| may_be_due(Span::of(*slot)))
            .map(|slot| (occurrence(slot), vec![Span::of(slot)]))
            .collect();
    }
    if !network.ends_period(workflow.id, slot) || !is_open(&slot) {
        return Vec::new();
    }
    // Whether a period's due times all precede the workflow's publication or validity.
    let precedes_start = |period: Span| {
        let first = (period.first..=period.last).find(is_open);
        !first.is_some_and(|first| may_be_due(Span { first, ..period }))
    };
    let periods = (0..attempts.max(1)).zip(network.periods(workflow.id, slot));
    let spans = periods.map(|(_, period)| Span { first: *period.start(), last: *period.end() });
    let spans = Vec::from_iter(spans.filter(|span| may_be_due(*span) && !precedes_start(*span)));
    if spans.is_empty() { Vec::new() } else { vec![(occurrence(slot), spans)] }
}

impl<H: Windows> AtSlot<'_, H> {
    /// Decides whether an occurrence with these spans is due.
    ///
    /// # Errors
    /// When an endpoint does not answer.
    pub async fn overlapping(&self, workflow: &Workflow, spans: &[Span]) -> Result<Fired, Unknown> {
        for span in spans {
            // The latest one decides: an execution that counts against an earlier one also counts against this one.
            if let Some(evidence) = self.fired_in(workflow, *span).await? {
                return Ok(self.is_within_limit(workflow, *span).await?.then_some(evidence));
            }
        }
        Ok(None)
    }

    /// Whether a workflow's limit allows an execution for the triggers that fired in a span.
    async fn is_within_limit(&self, workflow: &Workflow, span: Span) -> Result<bool, Unknown> {
        let Some(limit) = workflow.limit() else { return Ok(true) };
        let schedule = self.network.schedule();
        let executed = self.history.spent(workflow).await?;
        let last = executed.recent.last().map(|execution| execution.slot);
        let is_served = last.is_some_and(|last| last >= span.last);
        let is_used_up = limit.count != 0 && executed.count >= limit.count;
        let interval_end = |last| schedule.start_seconds(last).saturating_add(limit.interval_seconds);
        let is_early = last.is_some_and(|last| schedule.start_seconds(span.last) < interval_end(last));
        Ok(!is_served && !is_used_up && !is_early)
    }

    /// The result of the triggers that read a chain. One that did not fire decides, even if others are unknown.
    async fn fired_in(&self, workflow: &Workflow, span: Span) -> Result<Fired, Unknown> {
        let events = workflow.events().map(|(trigger, event)| async move {
            let window = self.window(event.chain_id, span).await?;
            let seen = self.history.seen(workflow, trigger, event, window).await?;
            Ok((!seen.is_empty()).then_some(seen))
        });
        let conditions = workflow.conditions().map(|(trigger, condition)| self.holds(condition, trigger, span.last, 0));
        let (events, conditions) = futures::join!(join_all(events), join_all(conditions));
        all_fired(events.into_iter().chain(conditions))
    }

    /// The blocks after the pin of the slot before a span, up to the pin of its last slot.
    async fn window(&self, chain: u64, span: Span) -> Result<Window, Unknown> {
        let Some(pin) = self.pin(chain) else { return Ok(Window::default()) };
        let pin_of = |slot| self.history.block_at(pin, self.history.pin_times(chain).at(slot));
        let before = async {
            match span.first.checked_sub(1) {
                Some(slot) => pin_of(slot).await,
                None => Ok(None),
            }
        };
        let (before, to) = futures::try_join!(before, pin_of(span.last))?;
        Ok(Window { after: before.map(|block| block.number), to })
    }
}
