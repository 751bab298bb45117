//! Plans the next slot before it begins, so that processors are not idle while a slot ends, and proposals are ready at the
//! next one's start.
//!
//! It needs the next slot's pins, and the end of this operator's part in the present slot: a result for every occurrence,
//! and its approval of every operation. Then the operator knows all that it would know at the slot's start, so the plan is
//! the same. The effects of an early plan wait at its [`Gate`] until the slot has begun with the same pins.

use std::sync::Arc;
use std::time::Instant;

use ditto_daemon::stage::Deadline;
use ditto_protocol::clock::Slot;
use ditto_workflow::slot::begins;
use tokio_util::sync::CancellationToken;

use crate::pipeline::plan::Plan;

/// The work of an early plan counts as early until this part of the slot, in thousandths. Then it ends before the performer's cut-off.
const EARLY_PERMILLE: u64 = 500;

/// Plans the next slot early whenever the present one finishes early.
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
        let is_early = !self.clock.until(slot, 0).is_zero();
        is_early.then(|| Instant::now() + self.clock.until(slot, self.network.slot_seconds * EARLY_PERMILLE))
    }

    async fn plan_after(&self, last: Slot, finished: CancellationToken) {
        let slot = last + 1;
        let end = Deadline::at(self.clock.end_of(slot));
        let ready = async {
            self.opener.pins(slot, end).await?;
            finished.cancelled().await;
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
        match self.plan_at(slot, head, pins, gate).await {
            // A discarded plan has no receiver.
            Ok(context) => drop(made.send(context)),
            Err(error) => tracing::debug!(slot, %error, "no early plan"),
        }
    }
}
