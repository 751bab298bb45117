//! The rules for scripts that make one payment for each event or item: when a run waits, and what it may skip.

use alloy_core::primitives::keccak256;

use crate::history::{Effect, Execution, Part, Payments, Version};
use crate::ledger::Ledger;
use crate::pause::SCRIPT_EVENTS;
use crate::run::{Listed, Run, Suspects, Token};
use crate::violation::Violation;

/// The most payments of an operation after this many reverts in a row.
const AFTER_REVERTS: [(usize, usize); 2] = [(2, 8), (3, 1)];
/// The payments among which the cause of this many reverts lies.
const SUSPECTS: [(usize, usize); 2] = [(2, 512), (3, 8)];
/// A search passes this many failing events: each takes two of its 16 trials.
const SEARCHED_EVENTS: usize = 8;
/// Operators try this many later events in a slot, to prove that a failure is an event's own.
const SAMPLED_EVENTS: usize = 8;
/// Operators try this many payments that burn their gas in every slot, and a sample of more.
const TRIED_BURNING: usize = 2;

impl Token {
    fn refuses(self, payee: u64) -> bool {
        self.refuses != 0 && payee.is_multiple_of(self.refuses)
    }
}

impl Version {
    /// Whether this event or item asks for more than any run may pay.
    #[must_use]
    pub fn is_oversized(&self, payee: u64) -> bool {
        self.oversized != 0 && payee.is_multiple_of(self.oversized)
    }

    #[must_use]
    pub fn is_paid_elsewhere(&self, payee: u64) -> bool {
        self.paid_elsewhere != 0 && payee.is_multiple_of(self.paid_elsewhere)
    }
}

impl Run {
    /// The number of payments that its earlier operations have made.
    pub(crate) fn spent(&self) -> u64 {
        self.open.as_ref().map_or(0, |open| open.spent)
    }

    /// The wei that they have sent.
    pub(crate) fn sent(&self) -> u64 {
        self.open.as_ref().map_or(0, |open| open.sent)
    }

    /// How often they have taken the grant's amount.
    pub(crate) fn redemptions(&self) -> u64 {
        self.open.as_ref().map_or(0, |open| open.redemptions)
    }

    /// The events or items for which an execution has a payment.
    pub(crate) fn paid_by<'a>(&self, execution: &'a Execution) -> &'a [u64] {
        match self.version.payments {
            Payments::Once => &[],
            Payments::PerEvent => &execution.events,
            Payments::PerItem => &execution.part.items,
        }
    }

    /// The events that an execution consumes.
    pub(crate) fn consumed_by(&self, execution: &Execution) -> Vec<u64> {
        let all = self.events.iter().map(|event| event.id);
        match self.version.payments {
            _ if self.rearms => Vec::new(),
            Payments::PerItem if self.has_items_after(execution) => Vec::new(),
            Payments::PerItem => all.filter(|event| self.list.events.contains(event)).collect(),
            _ if self.version.has_steps && execution.effect != Effect::Ended => all.collect(),
            Payments::Once | Payments::PerEvent => [&execution.events[..], &execution.part.skipped].concat(),
        }
    }

    /// Whether an execution leaves an item of its list open.
    pub(crate) fn has_items_after(&self, execution: &Execution) -> bool {
        let Part { items, skipped, .. } = &execution.part;
        self.items.iter().any(|item| !items.contains(item) && !skipped.contains(item))
    }

    /// The events or items that are open, in order.
    fn payees(&self) -> Vec<u64> {
        match self.version.payments {
            Payments::Once => Vec::new(),
            Payments::PerEvent => self.events.iter().map(|event| event.id).collect(),
            Payments::PerItem => self.items.clone(),
        }
    }

    /// Whether it has to wait for funds, for a budget, or for a payment that it may not skip.
    pub(crate) fn is_blocked(&self) -> bool {
        if self.is_only_payment_refused() || self.has_nothing_to_send() {
            return true;
        }
        let Some(&first) = self.payees().first().filter(|_| !self.gives_up && !self.rearms) else { return false };
        let is_day_spent = self.version.per_day != 0 && self.charged_today >= self.version.per_day;
        self.token.is_stopped
            || self.is_spent()
            || is_day_spent
            || (self.fails(first) && !self.version.skips_failures)
            || self
                .payees()
                .iter()
                .any(|payee| self.needs_proof(*payee) && !self.has_witness(*payee) && !self.is_reached_later(*payee))
    }

    /// Whether its one transfer fails, by a revert or by returning `false`.
    fn is_only_payment_refused(&self) -> bool {
        self.version.payee != 0 && !self.rearms && (self.token.is_stopped || self.fails(self.version.payee))
    }

    /// Whether it is a list in which no item works, and skipping would pass no event, finish no run and end no reverts.
    fn has_nothing_to_send(&self) -> bool {
        let skipping_helps = !self.events.is_empty() || self.open.is_some() || self.gives_up;
        !self.items.is_empty() && !self.has_working_payee() && !skipping_helps
    }

    /// Whether the attempt in this slot finds the working event that it needs to skip the first one. `None` if it needs none.
    ///
    /// The specification: the search passes eight events, and then "the script runs with each of eight later events alone",
    /// in the order of the hash of the slot and the event's index.
    pub(crate) fn finds_witness(&self, slot: u64) -> Option<bool> {
        if self.version.payments != Payments::PerEvent {
            return None;
        }
        let payees = self.payees();
        if !self.needs_proof(*payees.first()?) || !self.has_working_payee() {
            return None;
        }
        let mut order = Vec::from_iter(0..payees.len().min(SCRIPT_EVENTS));
        let rank = |index: &usize| keccak256([slot.to_be_bytes(), (*index as u64).to_be_bytes()].concat());
        order[SEARCHED_EVENTS.min(payees.len())..].sort_by_cached_key(rank);
        Some(order.into_iter().take(SEARCHED_EVENTS + SAMPLED_EVENTS).any(|index| !self.fails(payees[index])))
    }

    /// Whether a payment that works comes before this one.
    fn is_reached_later(&self, payee: u64) -> bool {
        self.payees().iter().take_while(|other| **other != payee).any(|other| !self.fails(*other))
    }

    fn fails(&self, payee: u64) -> bool {
        (self.token.refuses(payee) && !self.version.is_paid_elsewhere(payee)) || self.needs_proof(payee)
    }

    /// Whether a payment fails, and is skipped only if another one works. Otherwise the limit or the contract may be at fault.
    fn needs_proof(&self, payee: u64) -> bool {
        self.version.is_oversized(payee) || self.is_lapsed(payee)
    }

    fn is_lapsed(&self, payee: u64) -> bool {
        self.token.lapsed != 0 && !payee.is_multiple_of(self.token.lapsed) && !self.version.is_paid_elsewhere(payee)
    }

    /// The manual: "A reverting item is skipped only if another item works at the same contract, also among later events.
    /// If no other item calls that contract, or the item is forbidden or too large, any working item suffices."
    fn has_witness(&self, payee: u64) -> bool {
        if !self.version.has_items {
            return self.has_working_payee();
        }
        let mut others = [self.payees(), self.later_payees.clone()].concat();
        others.retain(|other| *other != payee);
        let is_beside = |other: &u64| !self.version.is_paid_elsewhere(*other);
        if !self.version.is_oversized(payee) && others.iter().any(is_beside) {
            others.retain(is_beside);
        }
        !self.token.is_stopped && others.iter().any(|other| !self.fails(*other))
    }

    /// Whether a list stands at an item that it would skip if it had a witness.
    fn awaits_witness(&self) -> bool {
        let is_unproven = |first: u64| {
            self.version.is_oversized(first) || (self.is_lapsed(first) && !self.token.is_stopped && !self.is_spent())
        };
        self.version.has_items && self.version.skips_failures && self.payees().first().copied().is_some_and(is_unproven)
    }

    /// Whether such a list may make way for the next run: it has no events, and all of its open items fail.
    fn is_hopeless(&self) -> bool {
        self.awaits_witness() && self.has_successor && self.events.is_empty() && !self.has_working_payee()
    }

    /// A success does not end the search for the payment that has caused reverts, until all suspects are paid.
    pub(crate) fn suspects_after(&self, execution: &Execution) -> Option<Suspects> {
        let (reverts, all) =
            SUSPECTS.into_iter().find(|(reverts, _)| *reverts == self.reverts && self.version.skips_failures)?;
        let continued =
            self.open.as_ref().and_then(|open| open.suspects).filter(|suspects| suspects.reverts == reverts);
        let payments =
            continued.map_or(all, |suspects| suspects.payments).saturating_sub(self.paid_by(execution).len());
        (payments > 0).then_some(Suspects { reverts, payments })
    }

    fn has_working_payee(&self) -> bool {
        !self.token.is_stopped && self.payees().iter().any(|payee| !self.fails(*payee))
    }

    /// Whether it is blocked and has to make way for the next run. Without events, that run would pay the first items
    /// again and stop at the same place, unless it is the budget that is missing, or that run can skip the item.
    pub(crate) fn must_end(&self) -> bool {
        if self.awaits_witness() {
            let burning = self.payees().iter().filter(|payee| self.is_lapsed(**payee)).count();
            return self.is_blocked() && self.is_hopeless() && burning <= TRIED_BURNING;
        }
        let is_at_oversized = self.payees().first().is_some_and(|first| self.version.is_oversized(*first));
        let is_at_lapsed =
            self.payees().first().is_some_and(|first| self.needs_proof(*first)) && !self.token.is_stopped;
        let may_skip = self.version.skips_failures && (is_at_oversized || (is_at_lapsed && !self.has_working_payee()));
        let next_run_helps = may_skip || (!is_at_oversized && self.is_spent());
        self.is_blocked() && self.has_successor && (!self.events.is_empty() || next_run_helps)
    }

    /// Whether it may make way for the next run, because a slot's sample of its events may hold none that works.
    pub(crate) fn may_lack_proof(&self) -> bool {
        if self.version.has_items {
            return self.is_hopeless();
        }
        let payees = self.payees();
        let failing = payees.iter().filter(|payee| self.fails(**payee)).count();
        let is_sampled = self.version.payments == Payments::PerEvent && failing > SAMPLED_EVENTS;
        self.has_successor && is_sampled && payees.iter().any(|payee| self.needs_proof(*payee))
    }

    fn is_spent(&self) -> bool {
        (self.version.per_run != 0 && self.spent() >= self.version.per_run)
            || (self.max_value != 0 && self.sent() >= self.max_value)
    }

    /// Its list after an execution that does not finish it.
    pub(crate) fn listed_after(&self, execution: &Execution) -> Listed {
        let mut listed = self.list.clone();
        listed.handled.extend(execution.part.items.iter().chain(&execution.part.skipped));
        listed
    }

    /// Checks an execution's payments, and what it skips.
    pub(crate) fn check_payments(&self, execution: &Execution, ledger: &Ledger) -> Result<(), Violation> {
        let slot = execution.slot;
        let paid = self.paid_by(execution);
        let skipped = &execution.part.skipped;
        if self.version.payments == Payments::PerItem {
            self.check_items(execution)?;
        }
        let first = self.payees().first().copied();
        let is_own_failure = |payee: u64| {
            if self.needs_proof(payee) {
                return self.has_witness(payee);
            }
            self.fails(payee) && !self.token.is_stopped
        };
        let has_reverted = |payee: u64| {
            let is_cause =
                if self.version.has_items { ledger.reverted_payees == [payee] } else { first == Some(payee) };
            self.gives_up && is_cause
        };
        let may_skip = |payee: u64| self.version.skips_failures && (is_own_failure(payee) || has_reverted(payee));
        let is_stuck = first.is_some_and(|first| self.token.is_stopped || (self.fails(first) && !may_skip(first)));
        // After reverts, an operation has only one step.
        if self.version.has_items
            && is_stuck
            && self.reverts == 0
            && execution.part.redemptions > 0
            && paid.is_empty()
            && skipped.is_empty()
        {
            return Err(Violation::PaidForWaiting { slot });
        }
        if let Some(&payee) = skipped.iter().find(|payee| !may_skip(**payee)) {
            return Err(Violation::SkippedWithoutFault { slot, payee });
        }
        if self.has_nothing_to_send() && paid.is_empty() {
            return Err(Violation::PaidForWaiting { slot });
        }
        if self.is_only_payment_refused() {
            return Err(Violation::FailingPayment { slot, payee: self.version.payee });
        }
        // Otherwise a transfer that returns `false` would count as paid, or the account would pay for a certain revert.
        if let Some(&payee) = paid.iter().find(|payee| self.token.is_stopped || self.fails(**payee)) {
            return Err(Violation::FailingPayment { slot, payee });
        }
        if let Some(release) = execution.part.release.filter(|release| self.release != Some(*release)) {
            return Err(Violation::OtherRelease { slot, release });
        }
        self.check_totals(execution, ledger)?;
        let is_too_large = AFTER_REVERTS.iter().any(|(after, most)| self.reverts >= *after && paid.len() > *most);
        if is_too_large || (self.gives_up && execution.effect == Effect::Reverted) {
            return Err(Violation::RevertIgnored { slot });
        }
        Ok(())
    }

    /// Checks the limits that apply to an execution together with earlier ones.
    fn check_totals(&self, execution: &Execution, ledger: &Ledger) -> Result<(), Violation> {
        let slot = execution.slot;
        let payments = self.paid_by(execution).len() as u64;
        for (before, most) in [(self.spent(), self.version.per_run), (self.charged_today, self.version.per_day)] {
            if most != 0 && before + payments > most {
                return Err(Violation::OverBudget { slot, spent: before + payments });
            }
        }
        // A curator can lower the limit below what the run has sent already.
        let sent = self.sent() + execution.part.value;
        if execution.part.value > 0 && sent > self.max_value {
            return Err(Violation::OverMaxValue { slot, sent });
        }
        let redemptions = self.redemptions() + execution.part.redemptions;
        if redemptions > u64::from(self.version.has_grant) {
            return Err(Violation::OverGrant { slot });
        }
        // The amount covers the most that one run may pay. A run that ended early has left the rest in the account.
        let amount = [self.version.per_run, self.version.max_value].into_iter().filter(|most| *most != 0).min();
        let has_rest = ledger.paid_from_grant.is_some_and(|paid| amount.is_none_or(|amount| paid + payments <= amount));
        if self.version.has_grant && payments > 0 && redemptions == 0 && !has_rest {
            return Err(Violation::GrantNotRedeemed { slot });
        }
        Ok(())
    }

    /// Checks that an execution handles open items, each once.
    fn check_items(&self, execution: &Execution) -> Result<(), Violation> {
        let slot = execution.slot;
        let mut handled = self.list.handled.clone();
        for &item in execution.part.items.iter().chain(&execution.part.skipped) {
            if !handled.insert(item) {
                return Err(Violation::ItemTwice { slot, item });
            }
            if !self.items.contains(&item) {
                return Err(Violation::ItemNotOwed { slot, item });
            }
        }
        Ok(())
    }
}
