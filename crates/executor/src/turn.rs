//! The turn under way, and what keeps this executor from using it: for health, status, metrics and alerts.
//!
//! A cause is told before the turn if it can be foreseen, such as a signer without ether. What only shows in a turn is told when it
//! was missed: once as a warning, because the next one may go well, and then as a failure.

use std::sync::Arc;

use alloy::primitives::Address;
use ditto_chain::Still;
use ditto_core::telemetry::Check;
use metrics::{counter, gauge};
use parking_lot::{Mutex, MutexGuard};

use crate::hindrance::Hindrance;
use crate::schedule::Own;

/// Results of a turn, as labels of the metric.
pub const RESULTS: [&str; 3] = ["ran", "nothing_due", "missed"];
const HINDERED: &str = "ditto_executor_hindered";

/// Shared by the stages; cheap to clone.
#[derive(Clone)]
pub struct Turn(Arc<Inner>);

struct Inner {
    check: Check,
    /// Fails while another process runs with the same key.
    alone: Check,
    signer: Address,
    state: Mutex<State>,
}

#[derive(Debug, Default)]
struct State {
    seen: Option<Seen>,
    /// Why the node is of no use now.
    node: Option<Hindrance>,
    /// The next own turns, as far as they are known.
    coming: Vec<Own>,
    /// What the clock says about them while no block comes.
    by_clock: Option<ByClock>,
    /// What the last block said about the next turn.
    foreseen: Option<Hindrance>,
    /// Why there are no more turns, though nothing is wrong.
    left: Option<String>,
    /// How many turns in a row were missed, and why the last one was.
    missed: Option<(u32, Hindrance)>,
    /// The cause that the metric shows.
    shown: Option<&'static str>,
}

#[derive(Clone, Debug)]
struct Seen {
    /// Its epoch, and the slot in it.
    slot: (u32, u64),
    wanted: bool,
    sent: bool,
    /// What prevented the last attempt.
    hindrance: Option<Hindrance>,
}

/// Own turns while no block comes, if the chain goes on elsewhere.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ByClock {
    /// Those that are over: their epochs and slots.
    pub missed: Vec<(u32, u64)>,
    pub on_duty: bool,
}

/// A turn that is over.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Ended {
    pub epoch: u32,
    pub slot: u64,
    /// Why it was missed, if it was.
    pub missed: Option<Hindrance>,
}

impl Turn {
    /// Reports to `check`. `alone` fails while another process runs with the same key.
    #[must_use]
    pub fn new(check: Check, alone: Check, signer: Address) -> Self {
        for name in Hindrance::NAMES {
            gauge!(HINDERED, "reason" => name, "signer" => signer.to_string()).set(0.0);
        }
        Self(Arc::new(Inner { check, alone, signer, state: Mutex::default() }))
    }

    /// A block: this slot is its own, or nobody's it knows. Returns the turn that ended with it, if one did.
    pub fn at(&self, own: Option<(u32, u64)>) -> Option<Ended> {
        let mut state = self.lock();
        if state.seen.as_ref().map(|seen| seen.slot) == own {
            return None;
        }
        let next = own.map(|slot| Seen { slot, wanted: false, sent: false, hindrance: None });
        let ended = std::mem::replace(&mut state.seen, next)?;
        let (result, missed) = match ended {
            Seen { sent: true, .. } => ("ran", None),
            Seen { wanted: true, hindrance, .. } => ("missed", Some(hindrance.unwrap_or(Hindrance::Late))),
            _ => ("nothing_due", None),
        };
        counter!("ditto_executor_turns_total", "result" => result).increment(1);
        let before = state.missed.take().map_or(0, |(count, _)| count);
        state.missed = missed.clone().map(|why| (before + 1, why));
        self.tell(&mut state);
        let (epoch, slot) = ended.slot;
        Some(Ended { epoch, slot, missed })
    }

    /// An own turn has passed without a block here. The node is back, so the next one may go well.
    pub fn unseen(&self, (epoch, slot): (u32, u64), why: Hindrance) -> Ended {
        counter!("ditto_executor_turns_total", "result" => "missed").increment(1);
        let mut state = self.lock();
        state.missed = Some((1, why.clone()));
        self.tell(&mut state);
        Ended { epoch, slot, missed: Some(why) }
    }

    /// Whether another process runs with the same key. Then nothing is sent: both would run the same workflows, each in its own
    /// transaction.
    #[must_use]
    pub fn has_twin(&self) -> bool {
        self.0.alone.failure().is_some()
    }

    /// Whether a turn is under way: by the clock, if no block comes.
    #[must_use]
    pub fn is_under_way(&self) -> bool {
        let state = self.lock();
        state.by_clock.as_ref().map_or(state.seen.is_some() && state.node.is_none(), |told| told.on_duty)
    }

    /// The next own turns, for the time when no block comes.
    pub fn expect(&self, coming: Vec<Own>) {
        self.lock().coming = coming;
    }

    /// What the clock says while no block comes, and why none does.
    #[must_use]
    pub fn by_clock(&self) -> Option<(ByClock, Hindrance)> {
        let state = self.lock();
        state.by_clock.clone().zip(state.node.clone())
    }

    /// Something is due.
    pub fn wanted(&self) {
        if let Some(seen) = self.lock().seen.as_mut() {
            seen.wanted = true;
        }
    }

    /// Something is due, or it cannot be found out, and this prevents the transaction.
    pub fn hindered(&self, why: Hindrance) {
        if let Some(seen) = self.lock().seen.as_mut() {
            (seen.wanted, seen.hindrance) = (true, Some(why));
        }
    }

    /// A node has a transaction that runs workflows.
    pub fn sent(&self) {
        if let Some(seen) = self.lock().seen.as_mut() {
            seen.sent = true;
        }
    }

    /// What will prevent transactions in the next turn, as of a block.
    pub fn foresee(&self, why: Option<Hindrance>) {
        let mut state = self.lock();
        (state.foreseen, state.node, state.left, state.by_clock) = (why, None, None, None);
        self.tell(&mut state);
    }

    /// Its operator has left: there are no more turns, and nothing to mend.
    pub fn left(&self, why: String) {
        let mut state = self.lock();
        *state = State { left: Some(why), shown: state.shown, ..State::default() };
        self.tell(&mut state);
    }

    /// Nothing can be learnt about the present blocks.
    pub fn blind(&self, why: Hindrance) {
        self.hindered(why.clone());
        let mut state = self.lock();
        (state.node, state.by_clock) = (Some(why), None);
        self.tell(&mut state);
    }

    /// No block comes any more, for this reason. `still` has the block that there is by now if the chain goes on.
    pub fn still(&self, why: String, still: Option<Still>) {
        let Some(Still { newest, expected, .. }) = still else { return self.blind(Hindrance::Silent(why)) };
        let state = self.lock();
        let used = state.seen.as_ref().filter(|seen| seen.sent).map(|seen| seen.slot);
        let over = |own: &&Own| own.last > newest && own.last <= expected && Some(own.slot) != used;
        let missed: Vec<_> = state.coming.iter().filter(over).map(|own| own.slot).collect();
        let on_duty = state.coming.iter().any(|own| (own.first..=own.last).contains(&(expected + 1)));
        let why = match missed.len() {
            0 => why,
            1 => format!("{why}. By the clock, one turn of this executor has passed since"),
            count => format!("{why}. By the clock, {count} turns of this executor have passed since"),
        };
        drop(state);
        self.blind(Hindrance::Silent(why));
        self.lock().by_clock = Some(ByClock { missed, on_duty });
    }

    fn tell(&self, state: &mut State) {
        let Inner { check, signer, .. } = &*self.0;
        let now = state.node.as_ref().or(state.foreseen.as_ref());
        match (now, &state.missed) {
            // Its owner wants that; and perhaps no vault pays such prices.
            (Some(why @ Hindrance::TooDear { .. }), None) => check.warn(why.to_string()),
            (Some(why), _) => check.not_ready(why.to_string()),
            (None, Some((1, why))) => check.warn(format!("the last turn was missed: {why}")),
            (None, Some((count, why))) => check.not_ready(format!("the last {count} turns were missed: {why}")),
            (None, None) => match &state.left {
                Some(why) => check.warn(why.clone()),
                None => check.ready(),
            },
        }
        let name = now.or(state.missed.as_ref().map(|(_, why)| why)).map(Hindrance::name);
        if name != state.shown {
            let show = |name, value| gauge!(HINDERED, "reason" => name, "signer" => signer.to_string()).set(value);
            if let Some(before) = std::mem::replace(&mut state.shown, name) {
                show(before, 0.0);
            }
            if let Some(name) = name {
                show(name, 1.0);
            }
        }
    }

    fn lock(&self) -> MutexGuard<'_, State> {
        self.0.state.lock()
    }
}

#[cfg(test)]
mod tests {
    use alloy::primitives::U256;
    use ditto_core::telemetry::{Readiness, measured};

    use super::*;

    fn turn(ready: &Readiness, signer: Address) -> Turn {
        Turn::new(ready.check("executor"), Readiness::new().check("alone"), signer)
    }

    fn ended(epoch: u32, slot: u64, missed: Option<Hindrance>) -> Option<Ended> {
        Some(Ended { epoch, slot, missed })
    }

    #[test]
    fn a_turn_is_missed_when_something_was_due_and_nothing_was_sent() {
        let turn = turn(&Readiness::new(), Address::ZERO);
        turn.wanted(); // in nobody's turn
        assert_eq!((turn.at(Some((1, 3))), turn.at(Some((1, 3)))), (None, None));
        assert_eq!(turn.at(Some((1, 4))), ended(1, 3, None), "two turns in a row, and nothing was due");
        turn.wanted();
        assert_eq!(turn.at(None), ended(1, 4, Some(Hindrance::Late)));
        assert_eq!(turn.at(Some((2, 4))), None);
        turn.hindered(Hindrance::Silent("no answer".into()));
        turn.sent();
        assert_eq!((turn.at(None), turn.at(None)), (ended(2, 4, None), None));
    }

    #[test]
    fn while_no_block_comes_the_clock_tells_the_turns() {
        let ready = Readiness::new();
        let turn = turn(&ready, Address::ZERO);
        let own = |slot: u64| Own { slot: (1, slot), first: slot * 10, last: slot * 10 + 9 };
        turn.expect([2, 3, 5, 9].map(own).into());
        turn.at(Some((1, 2)));
        let silent = |expected| {
            let still = Still { newest: 24, since: 0, silence: std::time::Duration::ZERO, expected };
            turn.still("no block".into(), Some(still));
            turn.by_clock().map(|(told, _)| (told.missed, told.on_duty))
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
            assert_eq!(Some(turn.unseen((1, slot), Hindrance::Late)), ended(1, slot, Some(Hindrance::Late)));
        }
        assert!(ready.is_ready() && ready.line().contains("the last turn was missed"), "{}", ready.line());
    }

    #[test]
    fn what_hinders_it_is_told_before_a_turn_and_after_a_missed_one() {
        let (ready, signer) = (Readiness::new(), Address::repeat_byte(5));
        let shown = |name| measured("ditto_executor_hindered", &[("reason", name), ("signer", &signer.to_string())]);
        assert!(!shown("twin").is_nan(), "this installs the recorder");
        let turn = turn(&ready, signer);
        let missed = |slot| {
            turn.at(Some((1, slot)));
            turn.hindered(Hindrance::NotSimulated("no overrides".into()));
            turn.at(None);
        };
        turn.foresee(None);
        assert_eq!(ready.line(), "ready");
        let poor = Hindrance::NoFunds { signer, balance: U256::ZERO, needed: U256::ONE };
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
        turn.foresee(Some(Hindrance::TooDear { asked: 2, most: 1 }));
        assert!(ready.is_ready() && ready.line().contains("`executor.max_fee_wei`"), "{}", ready.line());
        turn.blind(Hindrance::Silent("nobody answers".into()));
        assert!(ready.fails("executor") && shown("silent_node") == 1.0);
        turn.foresee(None);
        assert!(ready.is_ready(), "a block came");
        missed(4);
        missed(5);
        assert!(!ready.is_ready());
        turn.left("it has left".into());
        assert_eq!((ready.is_ready(), shown("not_simulated")), (true, 0.0), "nobody has to mend that");
        assert!(ready.line().contains("it has left"), "{}", ready.line());
        turn.foresee(None);
        assert_eq!(ready.line(), "ready", "it is back");
    }
}
