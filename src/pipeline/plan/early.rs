//! The plan for a slot that has not begun, until it is confirmed or discarded.

use std::sync::Arc;

use ditto_protocol::clock::Slot;
use ditto_protocol::proposal::Pin;
use parking_lot::{Mutex, MutexGuard};
use tokio::sync::{oneshot, watch};
use tokio_util::sync::CancellationToken;

use crate::slot_state::context::SlotContext;
use crate::slot_state::gate::Gate;

/// State shared by early plans and the plans at slots' starts.
#[derive(Default)]
pub struct Ahead {
    /// The last slot that has begun and is planned, and the end of this operator's part in it.
    pub(crate) planned: watch::Sender<Option<(Slot, CancellationToken)>>,
    state: Mutex<State>,
}

#[derive(Default)]
pub(crate) struct State {
    begun: Option<Slot>,
    pub(crate) early: Option<Early>,
}

/// A plan that was begun before its slot. Dropping it discards the effects that wait at its gate.
pub(crate) struct Early {
    slot: Slot,
    pins: Vec<Pin>,
    gate: Arc<Gate>,
    /// Receives the finished plan. If planning fails, the sender is dropped, and nothing has reached the gate.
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

pub(crate) fn count(outcome: &'static str) {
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

    /// The gate of an early plan, and the sender for the finished plan. `None` unless the slot is the next one to begin.
    pub(crate) fn enter(&self, slot: Slot, pins: &[Pin]) -> Option<(Arc<Gate>, oneshot::Sender<Arc<SlotContext>>)> {
        let mut state = self.state();
        if state.begun != slot.checked_sub(1) {
            return None;
        }
        let gate = Arc::new(Gate::shut());
        let (sender, made) = oneshot::channel();
        state.early = Some(Early { slot, pins: pins.to_vec(), gate: gate.clone(), made });
        Some((gate, sender))
    }

    pub(crate) fn state(&self) -> MutexGuard<'_, State> {
        self.state.lock()
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use alloy::primitives::B256;
    use ditto_telemetry::measured;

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
    #[test_fork::fork]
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
