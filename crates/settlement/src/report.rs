//! Reports the aggregator's work: in metrics, and slot by slot in `/status` and the log.

use std::collections::BTreeMap;
use std::sync::{Arc, OnceLock};
use std::time::Instant;

use alloy::primitives::utils::format_ether;
use alloy::primitives::{Address, B256, U256};
use ditto_daemon::{stage, store};
use ditto_p2p as p2p;
use ditto_protocol::clock::{Slot, SlotClock, SlotSchedule};
use ditto_protocol::verdict::Verdict;
use ditto_telemetry::Check;
use ditto_telemetry::status::Done;
use metrics::{Unit, counter, describe_counter, describe_gauge, describe_histogram, gauge, histogram};
use parking_lot::{Mutex, MutexGuard};
use serde::Serialize;
use serde_json::{Value, json};
use tokio_util::sync::CancellationToken;

use crate::batch::Certified;
use crate::ledger::TaskTransition;
use crate::submit::SubmitError;
use crate::task_state::TaskState;
use crate::tx::costs;
use crate::{evidence, vote_metrics};

/// Most slots in `/status`.
const MAX_SHOWN_SLOTS: usize = 64;
const TASKS: &str = "ditto_aggregator_tasks_total";
const STATES: [&str; 8] =
    ["proposed", "certified", "submitted", "executed", "rejected", "failed", "superseded", "expired"];
const SUBMISSIONS: [&str; 10] =
    ["sent", "replaced", "cancelled", "filled", "mined", "reverted", "dropped", "lost", "reorganised", "left_out"];

#[derive(Clone, Debug, Default, Serialize)]
struct SlotReport {
    proposed: u64,
    approved: u64,
    rejected: u64,
    executed: u64,
    failed: u64,
    superseded: u64,
    expired: u64,
    /// Milliseconds from a batch's arrival to its certificate, per batch.
    quorum_ms: Vec<u64>,
    /// Milliseconds from the slot's start to the observed execution, per task.
    due_to_executed_ms: Vec<u64>,
}

impl SlotReport {
    /// Proposed tasks that have not ended.
    fn open(&self) -> u64 {
        let ended = self.executed + self.rejected + self.failed + self.superseded + self.expired;
        self.proposed.saturating_sub(ended)
    }
}

/// The report. Clones share it.
#[derive(Clone)]
pub struct Report {
    schedule: SlotSchedule,
    slots: Arc<Mutex<BTreeMap<Slot, SlotReport>>>,
    last: Arc<Mutex<Last>>,
    /// The readiness check that reports when this submitter cannot pay.
    funds: Arc<OnceLock<(Address, Check)>>,
}

/// The last actions.
#[derive(Clone, Debug, Default)]
pub struct Last {
    certificate: Option<(Done, Instant)>,
    submission: Option<(Done, Instant)>,
    balance: Option<(U256, Instant)>,
    /// The balance needed by the last certificate that could not be paid for.
    needed: U256,
}

impl Last {
    #[must_use]
    pub fn certificate(&self) -> Option<Done> {
        self.certificate.as_ref().map(|(done, at)| with_age(done, *at))
    }

    /// The last mined transaction.
    #[must_use]
    pub fn submission(&self) -> Option<Done> {
        self.submission.as_ref().map(|(done, at)| with_age(done, *at))
    }

    /// The submitter's balance in wei, and the seconds since it was read.
    #[must_use]
    pub fn balance(&self) -> Option<(U256, u64)> {
        self.balance.map(|(wei, at)| (wei, at.elapsed().as_secs()))
    }
}

fn with_age(done: &Done, at: Instant) -> Done {
    Done { age_seconds: at.elapsed().as_secs(), ..done.clone() }
}

impl Report {
    /// Creates an empty report; every series is exported as zero.
    #[must_use]
    pub fn new(schedule: SlotSchedule) -> Self {
        ditto_chain::describe();
        describe();
        Self { schedule, slots: Arc::default(), last: Arc::default(), funds: Arc::default() }
    }

    /// Counts proposed tasks.
    pub fn proposed(&self, slot: Slot, tasks: usize) {
        counter!(TASKS, "state" => "proposed").increment(tasks as u64);
        self.update_slot(slot, |report| report.proposed += tasks as u64);
    }

    /// Records a batch's certificate.
    #[allow(clippy::cast_precision_loss)] // milliseconds and votes are small
    pub fn certified(&self, certified: &Certified, transitions: &[TaskTransition], now_ms: u64) {
        counter!("ditto_aggregator_certificates_total").increment(1);
        let took = now_ms.saturating_sub(certified.batch.seen_ms);
        histogram!("ditto_aggregator_proposed_to_quorum_seconds").record(took as f64 / 1000.0);
        certified.record_step("quorum", now_ms);
        histogram!("ditto_aggregator_certificate_signers").record(certified.signers.len() as f64);
        let done = Done {
            slot: Some(certified.batch.slot()),
            what: certified.id().to_string(),
            outcome: format!("{} signers", certified.signers.len()),
            age_seconds: 0,
        };
        self.lock_last().certificate = Some((done, Instant::now()));
        self.update_slot(certified.batch.slot(), |report| report.quorum_ms.push(took));
        self.decided(certified, transitions);
    }

    /// Counts tasks that have their first certificate. It may be a replacement for another certificate that left
    /// them open.
    pub fn decided(&self, certified: &Certified, transitions: &[TaskTransition]) {
        counter!(TASKS, "state" => "certified").increment(transitions.len() as u64);
        let tasks = certified.batch.proposed.tasks.iter().zip(&certified.verdicts.0);
        let approved = tasks.filter(|(task, verdict)| {
            **verdict == Verdict::Approve && transitions.iter().any(|transition| transition.task == task.occurrence)
        });
        let approved = approved.count() as u64;
        self.update_slot(certified.batch.slot(), |report| report.approved += approved);
    }

    /// Records ended tasks.
    #[allow(clippy::cast_precision_loss)] // as above
    pub fn ended(&self, transitions: &[TaskTransition], now_ms: u64) {
        for TaskTransition { slot, state, .. } in transitions {
            counter!(TASKS, "state" => state.label()).increment(1);
            let since = now_ms.saturating_sub(self.schedule.start_seconds(*slot).saturating_mul(1000));
            if matches!(state, TaskState::Executed { .. }) {
                histogram!("ditto_aggregator_due_to_executed_seconds").record(since as f64 / 1000.0);
            }
            self.update_slot(*slot, |report| match state {
                TaskState::Executed { .. } => {
                    report.executed += 1;
                    report.due_to_executed_ms.push(since);
                }
                TaskState::Rejected { .. } => report.rejected += 1,
                TaskState::FailedOnChain { .. } => report.failed += 1,
                TaskState::Superseded { .. } => report.superseded += 1,
                TaskState::Expired { .. } => report.expired += 1,
                TaskState::Proposed | TaskState::Certified | TaskState::Submitted => {}
            });
        }
    }

    /// Records one of our transactions with a final outcome.
    pub fn submitted(&self, slot: Slot, tx: B256, outcome: &'static str) {
        let done = Done { slot: Some(slot), what: tx.to_string(), outcome: outcome.to_owned(), age_seconds: 0 };
        let mut last = self.lock_last();
        last.submission = Some((done, Instant::now()));
        last.needed = U256::ZERO;
    }

    /// Registers the check that reports whether the submitter can pay. A second call has no effect.
    pub fn tell_funds(&self, submitter: Address, check: Check) {
        check.ready();
        self.funds.get_or_init(|| (submitter, check));
    }

    /// Records the submitter's balance.
    pub fn balance(&self, wei: U256) {
        gauge!("ditto_aggregator_balance_wei").set(f64::from(wei));
        let needed = {
            let mut last = self.lock_last();
            last.balance = Some((wei, Instant::now()));
            last.needed
        };
        let Some((submitter, check)) = self.funds.get() else { return };
        // The account may have been funded since.
        if wei >= needed.max(U256::ONE) {
            check.set(None);
            return;
        }
        let needs = if needed.is_zero() { String::new() } else { format!(", and needs {}", format_ether(needed)) };
        check.set(Some(format!(
            "the submitter {submitter} has {} ether{needs} for a submission: send it some. Without it, nothing is executed",
            format_ether(wei)
        )));
    }

    /// Records that a certificate was not submitted, because that needs more than the submitter has.
    pub fn unpaid(&self, balance: U256, needed: U256) {
        self.lock_last().needed = needed;
        self.balance(balance);
    }

    #[must_use]
    pub fn last(&self) -> Last {
        self.lock_last().clone()
    }

    fn lock_last(&self) -> MutexGuard<'_, Last> {
        self.last.lock()
    }

    /// The last slots, oldest first.
    #[must_use]
    pub fn show(&self) -> Value {
        json!(*self.slots.lock())
    }

    /// The slots from `next` on that are complete when `current` begins: all of their tasks have ended, or
    /// `patience` slots have passed. Never the last slot, because a fallback may propose up to half a slot after
    /// its end.
    fn settled(&self, next: Slot, current: Slot, patience: Slot) -> Vec<(Slot, SlotReport)> {
        let slots = self.slots.lock();
        // After the machine slept, do not report every missed slot.
        (next.max(current.saturating_sub(patience.saturating_add(1)))..current.saturating_sub(1))
            .map(|slot| (slot, slots.get(&slot).cloned().unwrap_or_default()))
            .take_while(|(slot, report)| report.open() == 0 || slot.saturating_add(patience) < current)
            .collect()
    }

    fn update_slot(&self, slot: Slot, change: impl FnOnce(&mut SlotReport)) {
        let mut slots = self.slots.lock();
        change(slots.entry(slot).or_default());
        while slots.len() > MAX_SHOWN_SLOTS {
            slots.pop_first();
        }
    }
}

/// Logs one line per slot once the outcome of its tasks is known: the log that an operator follows. Slots without
/// tasks are logged only if `idle` is set.
pub async fn log_slots(report: Report, clock: SlotClock, patience: Slot, idle: bool, stopping: CancellationToken) {
    let mut next = clock.current().map_or(0, |slot| slot + 1);
    loop {
        let upcoming = clock.current().map_or(0, |slot| slot + 1);
        tokio::select! {
            () = stopping.cancelled() => return,
            () = tokio::time::sleep(clock.until(upcoming, 0)) => {}
        }
        for (slot, report) in report.settled(next, upcoming, patience) {
            next = slot + 1;
            if report.proposed == 0 && !idle {
                continue;
            }
            let open = report.open();
            let quorum_ms = report.quorum_ms.iter().max();
            let executed_ms = report.due_to_executed_ms.iter().max();
            let SlotReport { proposed, approved, rejected, executed, failed, superseded, expired, .. } = report;
            tracing::info!(
                slot,
                proposed,
                approved,
                rejected,
                executed,
                failed,
                superseded,
                expired,
                open,
                quorum_ms,
                executed_ms,
                "slot settled"
            );
        }
    }
}

/// Describes all metrics that an aggregator exports: its own, its stages', its stores' and its process's.
pub fn describe_all() {
    ditto_telemetry::describe();
    stage::describe();
    store::describe();
    p2p::describe();
    ditto_chain::describe();
    describe();
}

fn describe() {
    describe_counter!(TASKS, Unit::Count, "Tasks by state reached; each task reaches exactly one final state.");
    for state in STATES {
        counter!(TASKS, "state" => state).increment(0);
    }
    describe_counter!("ditto_aggregator_batches_total", Unit::Count, "Received proposed batches, by outcome.");
    counter!("ditto_aggregator_batches_total", "fate" => "accepted").increment(0);
    describe_counter!("ditto_aggregator_certificates_total", Unit::Count, "Batches that reached a quorum.");
    counter!("ditto_aggregator_certificates_total").increment(0);
    describe_histogram!(
        "ditto_aggregator_proposed_to_quorum_seconds",
        Unit::Seconds,
        "Time from a batch's arrival to its certificate."
    );
    describe_histogram!(
        "ditto_aggregator_due_to_executed_seconds",
        Unit::Seconds,
        "Time from the start of a task's slot to its observed execution on the chain."
    );
    describe_histogram!(
        "ditto_aggregator_reaction_seconds",
        Unit::Seconds,
        "Time from a pin's timestamp to each step of its batches."
    );
    describe_histogram!("ditto_aggregator_certificate_signers", Unit::Count, "Signers of a certificate.");
    describe_counter!("ditto_aggregator_submissions_total", Unit::Count, "Submissions by outcome.");
    for outcome in SUBMISSIONS {
        counter!("ditto_aggregator_submissions_total", "outcome" => outcome).increment(0);
    }
    describe_counter!(
        "ditto_aggregator_hindrances_total",
        Unit::Count,
        "Attempts to submit a certificate that sent no transaction, by reason; most are repeated."
    );
    for cause in SubmitError::LABELS {
        counter!("ditto_aggregator_hindrances_total", "hindrance" => cause).increment(0);
    }
    describe_counter!("ditto_aggregator_gas_used_total", Unit::Count, "Gas of mined submissions.");
    counter!("ditto_aggregator_gas_used_total").increment(0);
    describe_histogram!("ditto_aggregator_submission_gas", Unit::Count, "Gas of one mined submission.");
    describe_counter!("ditto_aggregator_fees_gwei_total", Unit::Count, "Fees of mined submissions, in gwei.");
    counter!("ditto_aggregator_fees_gwei_total").increment(0);
    costs::describe();
    describe_gauge!("ditto_aggregator_nonce", Unit::Count, "The nonce last assigned to a submission.");
    describe_gauge!("ditto_aggregator_balance_wei", Unit::Count, "The submitter's balance.");
    describe_gauge!("ditto_aggregator_operator_set_id", Unit::Count, "The operator set in force.");
    gauge!("ditto_aggregator_operator_set_id").set(0.0);
    describe_gauge!("ditto_aggregator_open_batches", Unit::Count, "Batches with tasks that have not ended.");
    vote_metrics::describe();
    evidence::describe();
}

#[cfg(test)]
mod tests {
    use ditto_protocol::task::Occurrence;

    use super::*;

    fn moved(slot: Slot, workflow: u64, state: TaskState) -> TaskTransition {
        TaskTransition { slot, task: Occurrence { workflow, slot }, state }
    }

    #[test]
    fn slots_are_reported_in_order_once_complete_or_timed_out() {
        let report = Report::new(SlotSchedule { genesis_seconds: 0, slot_seconds: 2 });
        let reported = |next, current| -> Vec<(Slot, u64)> {
            report.settled(next, current, 3).iter().map(|(slot, report)| (*slot, report.open())).collect()
        };
        report.proposed(5, 2);
        report.proposed(6, 1);
        assert_eq!(reported(4, 7), [(4, 0)], "slot 4 has no proposals, and two tasks of slot 5 are open");
        let executed = || TaskState::Executed { tx: B256::ZERO };
        report.ended(&[moved(5, 1, executed()), moved(6, 3, executed())], 14_000);
        assert!(reported(5, 8).is_empty(), "slot 6 waits for slot 5");
        assert_eq!(reported(5, 9), [(5, 1), (6, 0), (7, 0)], "slot 5 has waited long enough");
        report.ended(&[moved(5, 2, TaskState::Expired { reason: "no_quorum".into() })], 14_000);
        assert_eq!(reported(5, 8), [(5, 0), (6, 0)]);
        assert!(reported(7, 8).is_empty(), "the rest of slot 7 may still be proposed");
        assert_eq!(reported(5, 1_000).len(), 3, "the machine slept");
    }

    #[test]
    fn an_underfunded_submitter_is_reported_until_funded() {
        let report = Report::new(SlotSchedule { genesis_seconds: 0, slot_seconds: 2 });
        let ready = ditto_telemetry::Readiness::new();
        report.balance(U256::ZERO);
        report.tell_funds(Address::repeat_byte(7), ready.check("funds"));
        assert!(ready.is_ready(), "its balance is not known yet");
        report.balance(U256::ZERO);
        assert!(ready.line().contains(&Address::repeat_byte(7).to_string()), "{}", ready.line());
        report.balance(U256::from(9));
        assert!(ready.is_ready());
        report.unpaid(U256::from(9), U256::from(10));
        report.balance(U256::from(9));
        assert!(!ready.is_ready(), "nobody has sent it any");
        report.balance(U256::from(10));
        assert!(ready.is_ready());
    }

    #[test]
    fn slots_are_counted_separately_and_only_the_latest_are_kept() {
        let report = Report::new(SlotSchedule { genesis_seconds: 0, slot_seconds: 2 });
        for slot in 0..100 {
            report.proposed(slot, 2);
        }
        report.ended(&[moved(99, 1, TaskState::Executed { tx: B256::ZERO })], 199_250);
        let shown = report.show();
        assert_eq!(shown.as_object().map(serde_json::Map::len), Some(MAX_SHOWN_SLOTS));
        assert_eq!(shown["99"]["due_to_executed_ms"], json!([1250]));
        assert_eq!((&shown["99"]["proposed"], &shown["99"]["executed"]), (&json!(2), &json!(1)));
    }
}
