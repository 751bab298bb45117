//! Plan: turns each slot into the occurrences to simulate.
//!
//! `emit_slots` is the pipeline's source, and emits every slot at its start. `Plan` takes it through these steps:
//!
//! ```text
//!                   proposed ─┐
//!   open ─► scheduler ─► list ─┴► check ─► queue ─► dispatch ─► simulate ─► build
//!              ▲                    │                  ▲ budget     │         │
//!              ╰── hints ── finish(run, ending) ◄───────────────────┴─────────╯
//! ```
//!
//! 1. `Opener` waits for the slot's pins, reads the operator set there, and elects the performers;
//! 2. the `Scheduler` wakes the workflows for which something has changed, and `list` puts them in the slot's order;
//! 3. `check` applies the rules in `due` to the next ones, whenever the slot's `queue` runs low;
//! 4. `dispatch` begins the due ones as far as the budget allows, in turn with those that a performer has `proposed`.
//!
//! Every run ends in `pipeline::ending`. `plan_ahead` does all this before the slot begins, when there is time.

mod ahead;
mod check;
mod delegate;
mod dispatch;
mod early;
mod funds;
mod list;
mod open;
mod open_runs;
mod outage;
mod pins;
mod prefetch;
mod proposed;
mod queue;
mod report;
mod sponsored;
mod stage;
mod waiting;

pub(crate) use ahead::plan_ahead;
pub(crate) use dispatch::begin_runs;
use ditto_daemon::stage::{Deadline, Outbox, Refused};
use ditto_protocol::clock::{Slot, SlotClock};
use ditto_workflow::slot::begins;
pub(crate) use early::Ahead;
pub(crate) use list::find_runs;
pub(crate) use open::Opener;
pub(crate) use proposed::{PROPOSED_QUEUE, evaluate_proposed};
pub(crate) use report::report_runs;
pub use stage::Checks;
pub(crate) use stage::{Begun, Delegation, Plan, QueuedSlot};
use tokio_util::sync::CancellationToken;

pub(crate) use crate::scheduler::Scheduler;

/// Emits every slot at its start, beginning with the next one. A slot is missed if the stage's queue has no room for it
/// within `last_plan_ms` of its start. If a clock that was ahead is corrected, the slots follow it back.
pub(crate) async fn emit_slots<T: From<Slot> + Send + 'static>(
    clock: SlotClock,
    last_plan_ms: impl Fn(Slot) -> u64,
    plan: Outbox<T>,
    stopping: CancellationToken,
) {
    let left = |slot| clock.until(slot, last_plan_ms(slot));
    let mut next = clock.current().map_or(0, |slot| slot + 1);
    loop {
        let current = tokio::select! {
            () = stopping.cancelled() => return,
            current = begins(&clock, next) => current,
        };
        if current < next {
            tracing::warn!(from = next, to = current, "the clock was set back");
            next = current + 1;
            continue;
        }
        // After the machine slept, or the clock was set, missed slots are not repeated.
        if current > next && left(next).is_zero() {
            tracing::warn!(from = next, to = current, "missed slots");
            metrics::counter!("ditto_operator_slots_missed_total").increment(current - next);
            next = current;
        }
        metrics::histogram!("ditto_operator_slot_lag_seconds").record(clock.since_ms(next) as f64 / 1000.0);
        if let Err(Refused::Closed(_)) = plan.send(next.into(), Deadline::after(left(next))).await {
            return;
        }
        next += 1;
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use std::collections::VecDeque;
    use std::sync::{Arc, Mutex};
    use std::time::Duration;

    use ditto_daemon::stage::{Handler, Outcome, Pipeline, StageConfig};
    use ditto_protocol::clock::{Clock, SlotSchedule};
    use ditto_telemetry::measured;
    use tokio::sync::mpsc;

    use super::*;

    /// A clock that returns these times in milliseconds, and repeats the last one.
    struct Read(Mutex<VecDeque<u64>>);

    impl Clock for Read {
        fn now_ms(&self) -> u64 {
            let mut times = self.0.lock().unwrap();
            if times.len() > 1 { times.pop_front().unwrap() } else { times[0] }
        }
    }

    struct Forward(mpsc::UnboundedSender<Slot>);

    impl Handler for Forward {
        type Item = QueuedSlot;

        async fn handle(&self, slot: QueuedSlot, _deadline: Deadline) -> Outcome {
            self.0.send(slot.begin()).ok();
            "planned"
        }
    }

    /// The first slot that the source emits with these clock readings. A slot has 2,000 seconds, so that it does not
    /// end in the queue.
    async fn first(times: &[u64]) -> Option<Slot> {
        let clock = Arc::new(Read(Mutex::new(times.iter().copied().collect())));
        let clock = SlotClock::new(SlotSchedule { genesis_seconds: 0, slot_seconds: 2_000 }, clock);
        let mut pipeline = Pipeline::new("test", Duration::from_secs(5));
        let (plan, inbox) = pipeline.queue("first", &StageConfig::waiting(2, 1));
        let (sender, mut received) = mpsc::unbounded_channel();
        pipeline.io(inbox, Forward(sender));
        pipeline.source("slots", |stopping| emit_slots(clock, |_| 2_000_000, plan, stopping));
        let first = tokio::time::timeout(Duration::from_secs(60), received.recv()).await.unwrap();
        pipeline.shutdown().await;
        first
    }

    #[tokio::test(start_paused = true)]
    #[test_fork::fork]
    async fn a_machine_that_slept_counts_the_missed_slots_and_replays_none() {
        let missed = || measured("ditto_operator_slots_missed_total", &[]);
        assert!(missed() < 0.5);
        // Slot 3 at the first reading, then slot 9.
        assert_eq!(first(&[6_500_000, 18_500_000]).await, Some(9), "slots 4 to 8 are missed");
        assert!((missed() - 5.0).abs() < 0.5, "{} missed", missed());
        drop(QueuedSlot::from(10));
        assert!((missed() - 6.0).abs() < 0.5, "a slot that ends in the queue is missed, too");
    }

    #[tokio::test(start_paused = true)]
    async fn a_clock_that_was_ahead_is_followed_back() {
        // A thousand slots ahead at the start, then corrected.
        assert_eq!(first(&[2_018_000_000, 18_500_000, 20_100_000]).await, Some(10));
    }
}
