//! Plans the next slot before it begins, so that processors are not idle while a slot ends, and proposals are ready at the
//! next one's start.
//!
//! It needs the next slot's pins, and the end of this operator's part in the present slot: a result for every occurrence,
//! and its approval of every operation. Then the operator knows all that it would know at the slot's start, so the plan is
//! the same. An overloaded operator has no time to wait for that, and turns to the next slot when all of its
//! [quota](crate::load::quota) has begun. The effects of an early plan wait at its [`Gate`] until the slot has begun with the same pins.

use std::sync::Arc;
use std::time::{Duration, Instant};

use ditto_protocol::clock::Slot;
use ditto_protocol::proposal::Pin;
use ditto_runtime::stage::Deadline;
use parking_lot::{Mutex, MutexGuard};
use tokio::sync::{oneshot, watch};
use tokio_util::sync::CancellationToken;

use super::Plan;
use crate::pipeline::gate::Gate;
use crate::pipeline::messages::SlotContext;
use ditto_workflow::slot::begins;

/// The work of an early plan counts as early until this part of the slot, in thousandths. Then it ends before the performer's cut-off.
const EARLY_PERMILLE: u64 = 500;
/// The same with a quota. Haste would cost more operations than it saves, and the next ranks propose the last ones.
const OVERLOADED_PERMILLE: u64 = 850;
/// Pins count as early if those of a slot were, at most this many slots ago. An operator that is far behind cannot tell.
const EARLY_PINS: Slot = 8;
/// A busy operator asks for pins late. So at least this part of the time by which they were early still counts in the next slot.
const STILL_AHEAD: f64 = 0.9;

/// State shared by early plans and the plans at slots' starts.
#[derive(Default)]
pub struct Ahead {
    /// The last slot that has begun and is planned, and the end of this operator's part in it.
    planned: watch::Sender<Option<(Slot, CancellationToken)>>,
    state: Mutex<State>,
}

#[derive(Default)]
struct State {
    begun: Option<Slot>,
    early: Option<Early>,
    /// The last slot whose pins were known before it began, and how long before pins have lately been known.
    early_pins: Option<(Slot, Duration)>,
}

/// A plan that was begun before its slot. Dropping it discards the effects that wait at its gate.
pub(super) struct Early {
    slot: Slot,
    pins: Vec<Pin>,
    gate: Arc<Gate>,
    /// Fails if there is no plan. Then nothing has reached the gate.
    made: oneshot::Receiver<Arc<SlotContext>>,
}

impl Drop for Early {
    fn drop(&mut self) {
        self.gate.void();
    }
}

impl Early {
    /// The plan, with all its effects so far, if the slot has begun with the same pins.
    pub(super) async fn confirm(mut self, pins: &[Pin]) -> Option<Arc<SlotContext>> {
        if self.pins != pins {
            tracing::info!(slot = self.slot, "the slot's pins have changed; planning it again");
            count("other_pins");
            return None;
        }
        self.gate.open().await;
        let made = (&mut self.made).await.ok();
        count(if made.is_some() { "used" } else { "failed" });
        made
    }
}

fn count(outcome: &'static str) {
    metrics::counter!("ditto_operator_early_plans_total", "outcome" => outcome).increment(1);
}

impl Ahead {
    /// Notes that a slot begins, and takes its early plan.
    pub(super) fn begin(&self, slot: Slot) -> Option<Early> {
        let mut state = self.state();
        state.begun = Some(slot);
        state.early.take().filter(|early| early.slot == slot)
    }

    /// Notes that the slot that has begun is planned.
    pub(super) fn planned(&self, context: &SlotContext) {
        self.planned.send_replace(Some((context.slot, context.finished.clone())));
    }

    /// How long before their starts slots can be planned, around this one.
    pub(super) fn time_ahead(&self, slot: Slot) -> Duration {
        let lately = self.state().early_pins.filter(|(last, _)| slot.abs_diff(*last) <= EARLY_PINS);
        lately.map_or(Duration::ZERO, |(_, ahead)| ahead)
    }

    fn note_early_pins(&self, slot: Slot, ahead: Duration) {
        let ahead = ahead.max(self.time_ahead(slot).mul_f64(STILL_AHEAD));
        self.state().early_pins = Some((slot, ahead));
    }

    /// The gate of an early plan, and the sender for the finished plan. `None` unless the slot is the next one to begin.
    fn enter(&self, slot: Slot, pins: &[Pin]) -> Option<(Arc<Gate>, oneshot::Sender<Arc<SlotContext>>)> {
        let mut state = self.state();
        if state.begun != slot.checked_sub(1) {
            return None;
        }
        let (gate, (sender, made)) = (Arc::new(Gate::shut()), oneshot::channel());
        state.early = Some(Early { slot, pins: pins.to_vec(), gate: gate.clone(), made });
        Some((gate, sender))
    }

    fn state(&self) -> MutexGuard<'_, State> {
        self.state.lock()
    }
}

/// Plans each slot early whose predecessor is finished early.
pub async fn plan_ahead(plan: Arc<Plan>, stopping: CancellationToken) {
    let mut planned = plan.ahead.planned.subscribe();
    let planning = async {
        while planned.changed().await.is_ok() {
            let last = planned.borrow_and_update().clone();
            if let Some((slot, finished)) = last {
                plan.plan_after(slot, finished).await;
            }
        }
    };
    stopping.run_until_cancelled(planning).await;
    // Effects that wait at its gate would keep later stages open.
    drop(plan.ahead.state().early.take());
}

impl Plan {
    /// The time until which a slot's work counts as early, if it is planned now.
    pub(super) fn early_until(&self, slot: Slot) -> Option<Instant> {
        let permille = match self.budget.control.quota.is_overloaded(slot.saturating_sub(1)) {
            // Also when it is behind: that gets it ahead again.
            true if !self.ahead.time_ahead(slot).is_zero() => OVERLOADED_PERMILLE,
            false if !self.clock.until(slot, 0).is_zero() => EARLY_PERMILLE,
            _ => return None,
        };
        Some(Instant::now() + self.clock.until(slot, self.network.slot_seconds * permille))
    }

    async fn plan_after(&self, last: Slot, finished: CancellationToken) {
        let slot = last + 1;
        let end = Deadline::at(self.clock.end_of(slot));
        let ready = async {
            self.opener.pins(slot, end).await?;
            self.ahead.note_early_pins(slot, self.clock.until(slot, 0));
            finished.run_until_cancelled(self.budget.control.quota.used_up(last)).await;
            self.opener.pins(slot, end).await
        };
        let (head, pins) = tokio::select! {
            biased;
            _ = begins(&self.clock, slot) => return,
            pins = ready => match pins {
                Ok(pins) => pins,
                // The plan at the slot's start reports the cause.
                Err(_) => return,
            },
        };
        let Some((gate, made)) = self.ahead.enter(slot, &pins) else { return };
        self.stats.prepare(slot);
        match self.plan_at(slot, (head, pins), gate, end).await {
            // A void plan has no receiver.
            Ok(context) => drop(made.send(context)),
            Err(error) => tracing::debug!(slot, %error, "no early plan"),
        }
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use alloy::primitives::B256;
    use ditto_core::telemetry::measured;

    use super::*;

    fn pins(byte: u8) -> [Pin; 1] {
        [Pin { chain_id: 1, number: 5, hash: B256::repeat_byte(byte) }]
    }

    /// Slot 7 has begun, and slot 8 is planned at `pins(1)`. The token shows whether the plan had an effect.
    async fn prepared() -> (Ahead, CancellationToken) {
        let (ahead, effect) = (Ahead::default(), CancellationToken::new());
        ahead.begin(7);
        let (gate, made) = ahead.enter(8, &pins(1)).unwrap();
        let had = effect.clone();
        gate.pass(async move { had.cancel() }).await;
        made.send(Arc::new(SlotContext::bare(8))).unwrap();
        (ahead, effect)
    }

    #[tokio::test]
    async fn an_early_plan_counts_only_when_its_slot_begins_with_its_pins() {
        let counted = |outcome| measured("ditto_operator_early_plans_total", &[("outcome", outcome)]) as u64;
        let before = ["used", "other_pins"].map(counted);
        let (ahead, effect) = prepared().await;
        let early = ahead.begin(8).unwrap();
        assert!(!effect.is_cancelled());
        assert!(early.confirm(&pins(1)).await.is_some() && effect.is_cancelled());

        let (ahead, effect) = prepared().await;
        assert!(ahead.begin(8).unwrap().confirm(&pins(2)).await.is_none() && !effect.is_cancelled());
        assert_eq!(["used", "other_pins"].map(counted), before.map(|count| count + 1));

        let (ahead, effect) = prepared().await;
        assert!(ahead.begin(9).is_none() && !effect.is_cancelled(), "the machine slept");
    }

    #[tokio::test]
    async fn a_slot_is_planned_at_its_start_when_its_early_plan_failed_or_came_too_late() {
        let ahead = Ahead::default();
        ahead.begin(7);
        drop(ahead.enter(8, &pins(1)).unwrap());
        assert!(ahead.begin(8).unwrap().confirm(&pins(1)).await.is_none());
        assert!(ahead.enter(8, &pins(1)).is_none());
    }
}
