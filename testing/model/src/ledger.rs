//! What the executions of a workflow's versions have settled.

use std::collections::BTreeMap;

use crate::history::{Effect, Execution, History};
use crate::run::{Listed, Open, Positions, Run, Waiting};

/// Consecutive reverts after which a version is suspended, or begins to pause.
pub(crate) const REVERTS: usize = 5;

#[derive(Clone, Debug, Default)]
pub(crate) struct Ledger {
    /// The events that are behind the cursor.
    pub cursor: Positions,
    /// The due times up to this slot are served.
    pub served: Option<u64>,
    /// The slot of the last success, if it left events.
    pub backlog: Option<u64>,
    /// The run that the last success did not finish.
    pub open: Option<Open>,
    /// The slot of the last success, if its run has several operations.
    pub busy_until: Option<u64>,
    /// The list that the last success did not finish.
    pub list: Listed,
    /// The number of runs that have paid.
    pub payments: u64,
    /// For each success, the time of its block and the number of paying runs that had ended with it.
    pub finished: Vec<(u64, u64)>,
    /// The time for which the last paying run was due.
    pub paid_for: Option<u64>,
    pub disarmed_in: Option<u64>,
    /// The versions of the reverts since the last success.
    pub reverts: Vec<u64>,
    /// The slot of the last revert.
    pub reverted_in: u64,
    /// Its payments.
    pub reverted_payees: Vec<u64>,
    pub saves: u64,
    /// The payments since a grant was last redeemed, while the work for which it was redeemed is unfinished.
    pub paid_from_grant: Option<u64>,
    /// The payments that count against the budget of each UTC day.
    pub charged: BTreeMap<u64, u64>,
}

impl Ledger {
    /// The number of a version's operations that have reverted in a row.
    pub(crate) fn reverts_of(&self, id: u64) -> usize {
        self.reverts.iter().filter(|of| **of == id).count()
    }
}

impl History {
    /// Records a success. On each chain, the cursor moves to the first event that it left, or else past all that it saw.
    pub(crate) fn settle(&self, ledger: &mut Ledger, execution: &Execution, run: &Run) {
        let slot = execution.slot;
        let consumed = run.consumed_by(execution);
        let left: Vec<&Waiting> = run.events.iter().filter(|event| !consumed.contains(&event.id)).collect();
        for &chain in self.chains.keys() {
            let newest = self.pin_time_on(chain, slot) - self.wait(&run.version, chain);
            let seen = run.horizon.get(&chain).copied().unwrap_or_else(|| self.events_until(chain, newest));
            let seen = seen.max(ledger.cursor.get(&chain).copied().unwrap_or(0));
            ledger.cursor.insert(chain, left.iter().find(|event| event.chain == chain).map_or(seen, |it| it.position));
        }
        let has_items_left = run.has_items_after(execution);
        ledger.list = if has_items_left { run.listed_after(execution) } else { Listed::default() };

        let leaves = (has_items_left || !left.is_empty()) && execution.effect != Effect::Ended;
        if run.open.is_none() {
            ledger.served = Some(slot);
            ledger.disarmed_in = None;
        }
        let was_counted = run.open.as_ref().is_some_and(|open| open.is_counted);
        let is_counted = was_counted || execution.effect == Effect::Paid;
        if is_counted && !was_counted {
            ledger.payments += 1;
            ledger.paid_for = Some(run.time);
            ledger.disarmed_in = Some(slot);
        }
        let paid_before = if execution.part.redemptions > 0 { Some(0) } else { ledger.paid_from_grant };
        let is_unfinished = leaves || execution.effect == Effect::Ended;
        ledger.paid_from_grant =
            paid_before.filter(|_| is_unfinished).map(|paid| paid + run.paid_by(execution).len() as u64);
        ledger.busy_until = (leaves || ledger.open.is_some()).then_some(slot);
        ledger.open = leaves.then(|| Open {
            id: execution.id,
            last: slot,
            due: run.open.as_ref().map_or(run.due, |open| open.due),
            horizon: run.horizon.clone(),
            is_counted,
            spent: run.spent() + run.paid_by(execution).len() as u64,
            sent: run.sent() + execution.part.value,
            redemptions: run.redemptions() + execution.part.redemptions,
            suspects: run.suspects_after(execution),
        });
        ledger.finished.push((execution.time, ledger.payments - u64::from(ledger.open.is_some() && is_counted)));
        ledger.backlog = left.first().map(|_| slot);
        ledger.saves += u64::from(execution.state.is_some());
        ledger.reverts.clear();
    }
}
