//! Tracks the current turn and the reasons why this executor cannot use it, for health, status, metrics and alerts.
//!
//! A predictable reason, such as a signer without ether, is reported before the turn. Other reasons are reported after
//! a missed turn: first as a warning, because the next turn may succeed, and then as a failure.

use std::sync::Arc;

use alloy::primitives::Address;
use ditto_chain::Stall;
use ditto_telemetry::Check;
use metrics::{counter, gauge};
use parking_lot::Mutex;
use strum::VariantNames;

use crate::schedule::OwnTurn;
use crate::skip_reason::SkipReason;

/// Results of a turn, as labels of the metric.
pub const RESULTS: [&str; 3] = ["ran", "nothing_due", "missed"];
const HINDERED: &str = "ditto_executor_hindered";

/// Shared by the stages; cheap to clone.
#[derive(Clone)]
pub struct Turn(Arc<Inner>);

struct Inner {
    check: Check,
    /// The executor of the main entry point, if this one serves a second one. It reports for both.
    main: Option<Turn>,
    /// Fails while another process runs with the same key.
    alone: Check,
    signer: Address,
    state: Mutex<State>,
}

#[derive(Debug, Default)]
struct State {
    /// The turn in progress, while this executor is on duty.
    current: Option<CurrentTurn>,
    /// Why the node is currently unusable.
    node_problem: Option<SkipReason>,
    /// This executor's known upcoming turns.
    coming: Vec<OwnTurn>,
    /// Their progress, estimated from the clock while no block arrives.
    by_clock: Option<ByClock>,
    /// The problem predicted for the next turn at the last block.
    foreseen: Option<SkipReason>,
    /// Set once the operator has left the entry point, which ends its turns but is no fault.
    left: Option<String>,
    /// How many turns in a row were missed, and why the last one was.
    missed: Option<(u32, SkipReason)>,
    /// The cause that the metric shows.
    exported_reason: Option<&'static str>,
    /// Explains that the entry point's terms make every run unprofitable.
    warning: Option<String>,
    /// Why due workflows were left out at the last search, although others could run.
    left_out: Option<SkipReason>,
    /// Describes a run that the node has refused since the last search, because of its fee cap.
    above_cap: Option<String>,
    /// The problem at the second entry point.
    second_problem: Option<Problem>,
}

#[derive(Clone, Debug)]
enum Problem {
    Warning(String),
    Failure(String),
}

#[derive(Clone, Debug)]
struct CurrentTurn {
    /// Its epoch, and the slot in it.
    slot: (u32, u64),
    /// Whether a workflow was due, or may have been.
    wanted: bool,
    /// Whether a search has finished in time.
    is_searched: bool,
    /// Whether a run has landed.
    sent: bool,
    /// The reason why the last attempt failed.
    skip_reason: Option<SkipReason>,
}

/// This executor's turns, estimated from the clock while the chain advances but no block arrives.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ByClock {
    /// The finished turns: their epochs and slots.
    pub missed: Vec<(u32, u64)>,
    pub on_duty: bool,
}

/// A turn that is over.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Ended {
    pub epoch: u32,
    pub slot: u64,
    /// Why it was missed, if it was.
    pub missed: Option<SkipReason>,
}

impl Turn {
    /// Reports to `check`. `alone` fails while another process runs with the same key.
    #[must_use]
    pub fn new(check: Check, alone: Check, signer: Address) -> Self {
        for &name in SkipReason::VARIANTS {
            gauge!(HINDERED, "reason" => name, "signer" => signer.to_string()).set(0.0);
        }
        Self(Arc::new(Inner { check, main: None, alone, signer, state: Mutex::default() }))
    }

    /// The turns of the same signer at a second entry point.
    pub(crate) fn for_second_entry_point(&self) -> Self {
        let Inner { check, alone, signer, .. } = &*self.0;
        let main = Some(self.clone());
        Self(Arc::new(Inner {
            check: check.clone(),
            main,
            alone: alone.clone(),
            signer: *signer,
            state: Mutex::default(),
        }))
    }

    pub(crate) fn is_second(&self) -> bool {
        self.0.main.is_some()
    }

    /// Handles a block. `own` is its epoch and slot if this executor is on duty. Returns the turn that ended, if any.
    pub fn at(&self, own: Option<(u32, u64)>) -> Option<Ended> {
        let ended = self.begin(own);
        self.record_search();
        ended
    }

    /// As [`Self::at`], but a turn counts as missed unless a search finishes in it.
    pub(crate) fn begin(&self, own: Option<(u32, u64)>) -> Option<Ended> {
        let mut state = self.0.state.lock();
        if state.current.as_ref().map(|current| current.slot) == own {
            return None;
        }
        let next =
            own.map(|slot| CurrentTurn { slot, wanted: false, is_searched: false, sent: false, skip_reason: None });
        let ended = std::mem::replace(&mut state.current, next)?;
        let (result, missed) = match ended {
            CurrentTurn { sent: true, .. } => ("ran", None),
            CurrentTurn { wanted: true, skip_reason, .. } | CurrentTurn { is_searched: false, skip_reason, .. } => {
                ("missed", Some(skip_reason.unwrap_or(SkipReason::Late)))
            }
            _ => ("nothing_due", None),
        };
        counter!("ditto_executor_turns_total", "result" => result).increment(1);
        let before = state.missed.take().map_or(0, |(count, _)| count);
        state.missed = missed.clone().map(|why| (before + 1, why));
        self.report(&mut state);
        let (epoch, slot) = ended.slot;
        Some(Ended { epoch, slot, missed })
    }

    /// Ends the current turn without a result, because it is unknown whether its run succeeded.
    pub(crate) fn discard(&self) {
        self.0.state.lock().current = None;
    }

    /// Records a turn that passed without a block arriving. The node has recovered, so the next turn may succeed.
    pub fn unseen(&self, turn: (u32, u64), why: SkipReason) -> Ended {
        let (epoch, slot) = turn;
        counter!("ditto_executor_turns_total", "result" => "missed").increment(1);
        let mut state = self.0.state.lock();
        state.missed = Some((1, why.clone()));
        self.report(&mut state);
        Ended { epoch, slot, missed: Some(why) }
    }

    /// Whether another process runs with the same key. Then nothing is sent: both would run the same workflows, each in its own
    /// transaction.
    #[must_use]
    pub fn has_twin(&self) -> bool {
        self.0.alone.failure().is_some()
    }

    /// Whether a turn is in progress; estimated from the clock if no block arrives.
    #[must_use]
    pub fn is_under_way(&self) -> bool {
        let state = self.0.state.lock();
        state
            .by_clock
            .as_ref()
            .map_or(state.current.is_some() && state.node_problem.is_none(), |estimate| estimate.on_duty)
    }

    /// Stores the upcoming turns, for use while no block arrives.
    pub fn expect(&self, coming: Vec<OwnTurn>) {
        self.0.state.lock().coming = coming;
    }

    /// The estimated turns while no block arrives, and the reason for the stall.
    #[must_use]
    pub fn by_clock(&self) -> Option<(ByClock, SkipReason)> {
        let state = self.0.state.lock();
        state.by_clock.clone().zip(state.node_problem.clone())
    }

    /// Whether a block is in one of the known upcoming turns.
    pub(crate) fn is_coming(&self, block: u64) -> bool {
        self.0.state.lock().coming.iter().any(|own| (own.first..=own.last).contains(&block))
    }

    /// Records that a search has finished in time.
    pub(crate) fn record_search(&self) {
        if let Some(current) = self.0.state.lock().current.as_mut() {
            current.is_searched = true;
        }
    }

    /// Whether a turn is in progress, in which no run has landed.
    pub(crate) fn lacks_run(&self) -> bool {
        self.0.state.lock().current.as_ref().is_some_and(|current| !current.sent)
    }

    /// Whether an attempt in the current turn has failed.
    pub(crate) fn is_hindered(&self) -> bool {
        self.0.state.lock().current.as_ref().is_some_and(|current| current.skip_reason.is_some())
    }

    /// Sets or clears the warning that every run is unprofitable. It appears in the next report.
    pub(crate) fn set_warning(&self, why: Option<String>) {
        self.0.state.lock().warning = why;
    }

    /// Records why the last search left out a due workflow, if it did.
    pub(crate) fn set_left_out(&self, why: Option<SkipReason>) {
        let mut state = self.0.state.lock();
        state.left_out = why;
        state.above_cap = None;
    }

    /// Records that even the smallest due run exceeds the cap on fees. Its vault chose that size, so no turn is missed.
    pub(crate) fn record_fee_cap_exceeded(&self, gas: u64, most_fee: u64) {
        let mut state = self.0.state.lock();
        let gwei = most_fee / 1_000_000_000;
        state.above_cap = Some(format!(
            "a due workflow needs {gas} gas, which exceeds the node's cap on one transaction's fee above {gwei} gwei: \
             raise its --rpc.txfeecap and `limits.tx_fee_cap`, or wait"
        ));
        if let Some(current) = state.current.as_mut() {
            current.wanted = current.sent || current.skip_reason.is_some();
        }
    }

    /// Records that a workflow is due.
    pub fn wanted(&self) {
        if let Some(current) = self.0.state.lock().current.as_mut() {
            current.wanted = true;
        }
    }

    /// Records why no transaction was sent, although a workflow is or may be due.
    pub fn hindered(&self, why: SkipReason) {
        if let Some(current) = self.0.state.lock().current.as_mut() {
            current.wanted = true;
            current.skip_reason = Some(why);
        }
    }

    /// Records that a transaction with runs has landed.
    pub fn sent(&self) {
        if let Some(current) = self.0.state.lock().current.as_mut() {
            current.sent = true;
        }
    }

    /// Records the problem predicted for the next turn, if any.
    pub fn foresee(&self, why: Option<SkipReason>) {
        let mut state = self.0.state.lock();
        state.foreseen = why;
        state.node_problem = None;
        state.left = None;
        state.by_clock = None;
        self.report(&mut state);
    }

    /// Records that the operator has left: there are no more turns, and nothing to fix.
    pub fn left(&self, why: String) {
        let mut state = self.0.state.lock();
        *state = State {
            left: Some(why),
            exported_reason: state.exported_reason,
            second_problem: state.second_problem.take(),
            ..State::default()
        };
        self.report(&mut state);
    }

    /// Records that the current blocks cannot be read.
    pub fn blind(&self, why: SkipReason) {
        self.hindered(why.clone());
        let mut state = self.0.state.lock();
        state.node_problem = Some(why);
        state.by_clock = None;
        self.report(&mut state);
    }

    /// Records why blocks stopped arriving. `still` has the estimated current block, assuming that the chain advances.
    pub fn still(&self, why: String, still: Option<Stall>) {
        let Some(Stall { newest, expected, .. }) = still else { return self.blind(SkipReason::Silent(why)) };
        let state = self.0.state.lock();
        let used = state.current.as_ref().filter(|current| current.sent).map(|current| current.slot);
        let has_passed = |own: &&OwnTurn| own.last > newest && own.last <= expected && Some(own.slot) != used;
        let missed: Vec<_> = state.coming.iter().filter(has_passed).map(|own| own.slot).collect();
        let on_duty = state.coming.iter().any(|own| (own.first..=own.last).contains(&(expected + 1)));
        let why = match missed.len() {
            0 => why,
            1 => format!("{why}. By the clock, one turn of this executor has passed since"),
            count => format!("{why}. By the clock, {count} turns of this executor have passed since"),
        };
        drop(state);
        self.blind(SkipReason::Silent(why));
        self.0.state.lock().by_clock = Some(ByClock { missed, on_duty });
    }

    fn report(&self, state: &mut State) {
        let Inner { check, main, signer, .. } = &*self.0;
        let present_reason = state.node_problem.as_ref().or(state.foreseen.as_ref());
        let problem = match (present_reason, &state.missed) {
            // The fee limit is deliberate, and vaults may not pay such prices anyway.
            (Some(why @ SkipReason::TooDear { .. }), None) => Some(Problem::Warning(why.to_string())),
            (Some(why), _) => Some(Problem::Failure(why.to_string())),
            (None, Some((1, why))) => Some(Problem::Warning(format!("the last turn was missed: {why}"))),
            (None, Some((count, why))) => Some(Problem::Failure(format!("the last {count} turns were missed: {why}"))),
            (None, None) => {
                let left_out = state.left_out.as_ref().map(|why| format!("a due workflow is left out: {why}"));
                state
                    .left
                    .clone()
                    .or(state.warning.clone())
                    .or(left_out)
                    .or(state.above_cap.clone())
                    .map(Problem::Warning)
            }
        };
        if let Some(main) = main {
            let mut state = main.0.state.lock();
            state.second_problem = problem;
            return main.report(&mut state);
        }
        let at_second = |why: &str| format!("at `executor.earlier_entry_point`, {why}");
        match (problem, &state.second_problem) {
            (Some(Problem::Failure(why)), _) => check.not_ready(why),
            (_, Some(Problem::Failure(why))) => check.not_ready(at_second(why)),
            (Some(Problem::Warning(why)), _) => check.warn(why),
            (None, Some(Problem::Warning(why))) => check.warn(at_second(why)),
            (None, None) => check.ready(),
        }
        let missed = state.missed.as_ref().map(|(_, why)| why);
        let name = present_reason.or(missed).or(state.left_out.as_ref()).map(SkipReason::name);
        if name != state.exported_reason {
            let show = |name, value| gauge!(HINDERED, "reason" => name, "signer" => signer.to_string()).set(value);
            if let Some(before) = std::mem::replace(&mut state.exported_reason, name) {
                show(before, 0.0);
            }
            if let Some(name) = name {
                show(name, 1.0);
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use alloy::primitives::U256;
    use ditto_telemetry::{Readiness, measured};

    use super::*;

    fn turn(ready: &Readiness, signer: Address) -> Turn {
        Turn::new(ready.check("executor"), Readiness::new().check("alone"), signer)
    }

    fn ended(epoch: u32, slot: u64, missed: Option<SkipReason>) -> Option<Ended> {
        Some(Ended { epoch, slot, missed })
    }

    #[test]
    fn a_turn_is_missed_when_something_was_due_and_nothing_was_sent() {
        let turn = turn(&Readiness::new(), Address::ZERO);
        turn.wanted(); // outside any turn
        assert_eq!((turn.at(Some((1, 3))), turn.at(Some((1, 3)))), (None, None));
        assert_eq!(turn.at(Some((1, 4))), ended(1, 3, None), "two turns in a row, and nothing was due");
        turn.wanted();
        assert_eq!(turn.at(None), ended(1, 4, Some(SkipReason::Late)));
        assert_eq!(turn.at(Some((2, 4))), None);
        turn.hindered(SkipReason::Silent("no answer".into()));
        turn.sent();
        assert_eq!((turn.at(None), turn.at(None)), (ended(2, 4, None), None));
    }

    #[test]
    fn a_discarded_turn_is_neither_run_nor_missed() {
        let ready = Readiness::new();
        let turn = turn(&ready, Address::ZERO);
        turn.at(Some((1, 1)));
        turn.wanted();
        assert_eq!(turn.at(Some((1, 2))), ended(1, 1, Some(SkipReason::Late)));
        turn.wanted();
        turn.discard();
        assert_eq!(turn.at(Some((1, 3))), None);
        turn.wanted();
        assert_eq!(turn.at(None), ended(1, 3, Some(SkipReason::Late)));
        assert!(ready.line().contains("the last 2 turns were missed"), "{}", ready.line());
    }

    #[test]
    fn turns_are_estimated_from_the_clock_during_a_stall() {
        let ready = Readiness::new();
        let turn = turn(&ready, Address::ZERO);
        let own = |slot: u64| OwnTurn { slot: (1, slot), first: slot * 10, last: slot * 10 + 9 };
        turn.expect([2, 3, 5, 9].map(own).into());
        turn.at(Some((1, 2)));
        let silent = |expected| {
            let still = Stall { newest: 24, since: 0, silence: std::time::Duration::ZERO, expected };
            turn.still("no block".into(), Some(still));
            turn.by_clock().map(|(estimate, _)| (estimate.missed, estimate.on_duty))
        };
        assert_eq!(silent(27), Some((vec![], true)));
        assert_eq!(silent(40), Some((vec![(1, 2), (1, 3)], false)));
        assert_eq!(silent(49), Some((vec![(1, 2), (1, 3)], true)), "the next block is its own");
        assert!(
            turn.is_under_way() && ready.line().contains("2 turns of this executor have passed"),
            "{}",
            ready.line()
        );
        turn.sent();
        assert_eq!(silent(40), Some((vec![(1, 3)], false)), "the first one was used");
        turn.foresee(None);
        assert!(turn.by_clock().is_none() && turn.is_under_way(), "a block came");
        for slot in [3, 5] {
            assert_eq!(Some(turn.unseen((1, slot), SkipReason::Late)), ended(1, slot, Some(SkipReason::Late)));
        }
        assert!(ready.is_ready() && ready.line().contains("the last turn was missed"), "{}", ready.line());
    }

    #[test_fork::test]
    fn skip_reasons_are_reported_before_a_turn_and_after_a_missed_one() {
        let (ready, signer) = (Readiness::new(), Address::repeat_byte(5));
        let shown = |name| measured("ditto_executor_hindered", &[("reason", name), ("signer", &signer.to_string())]);
        assert!(!shown("twin").is_nan(), "this installs the recorder");
        let turn = turn(&ready, signer);
        let missed = |slot| {
            turn.at(Some((1, slot)));
            turn.hindered(SkipReason::NotSimulated("no overrides".into()));
            turn.at(None);
        };
        turn.foresee(None);
        assert_eq!(ready.line(), "ready");
        let poor = SkipReason::NoFunds { signer, balance: U256::ZERO, needed: U256::ONE };
        turn.foresee(Some(poor.clone()));
        assert_eq!((ready.line(), shown("no_funds")), (format!("not ready (executor: {poor})"), 1.0));
        turn.foresee(None);
        assert_eq!((ready.line().as_str(), shown("no_funds")), ("ready", 0.0));
        missed(1);
        assert!(ready.is_ready() && ready.line().contains("the last turn was missed: the node cannot simulate"));
        missed(2);
        assert!(!ready.is_ready() && ready.line().contains("the last 2 turns were missed"), "{}", ready.line());
        assert_eq!(shown("not_simulated"), 1.0);
        turn.at(Some((1, 3)));
        turn.sent();
        turn.at(None);
        assert_eq!((ready.line().as_str(), shown("not_simulated")), ("ready", 0.0));
        turn.foresee(Some(SkipReason::TooDear { asked: 2, most: 1 }));
        assert!(ready.is_ready() && ready.line().contains("`executor.max_fee_wei`"), "{}", ready.line());
        turn.blind(SkipReason::Silent("nobody answers".into()));
        assert!(ready.fails("executor") && shown("silent_node") == 1.0);
        turn.foresee(None);
        assert!(ready.is_ready(), "a block came");
        missed(4);
        missed(5);
        assert!(!ready.is_ready());
        turn.left("it has left".into());
        assert_eq!((ready.is_ready(), shown("not_simulated")), (true, 0.0), "leaving is not a fault");
        assert!(ready.line().contains("it has left"), "{}", ready.line());
        turn.foresee(None);
        assert_eq!(ready.line(), "ready", "it is back");
    }
}
