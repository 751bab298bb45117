//! Records the outcome of every due occurrence, according to the chain alone.

use std::collections::{BTreeMap, HashMap};

use alloy::primitives::{Address, B256, U256};
use ditto_protocol::clock::Slot;
use ditto_protocol::task::Occurrence;
use ditto_protocol::userop::nonce_key;

use crate::setup::workflows::{Published, Window};
use crate::triggers::{Pins, Signal};

/// An operation of an occurrence, executed on the chain.
#[derive(Clone, Copy, Debug)]
pub struct Execution {
    /// Its transaction.
    pub transaction: B256,
    /// When the devnet first saw its block, in milliseconds since the Unix epoch.
    pub seen_ms: u64,
    /// The gas that the EntryPoint charged to the account.
    pub gas: u64,
}

/// The outcome of an occurrence.
#[derive(Clone, Debug, Default)]
pub struct OccurrenceRecord {
    /// Successful operations: exactly one in a correct run.
    pub executed: Vec<Execution>,
    /// Operations whose calls reverted.
    pub failed: u64,
    /// Certificates that reject it.
    pub rejected: u64,
    /// The target contract's count, read at the end.
    pub counted: u64,
}

/// The due occurrences with their outcomes.
#[derive(Clone, Debug)]
pub struct Ledger {
    pins: Pins,
    fates: BTreeMap<Occurrence, OccurrenceRecord>,
    accounts: HashMap<u64, Address>,
    /// The occurrences of each EntryPoint nonce key; two workflows of one account may share a lane.
    keys: HashMap<(Address, U256), Vec<Occurrence>>,
    unexpected: u64,
    /// Their trigger names.
    names: HashMap<u64, &'static str>,
    /// Workflows and slots whose triggers depend on the chain, by slot.
    undecided: BTreeMap<Slot, Vec<Published>>,
    signals: Vec<Signal>,
    module: Address,
    /// Accounts whose operations are ignored.
    uncounted: Vec<Address>,
    /// Time after which further operations are expected: workflows may stay due after the counted slots.
    open_from_ms: Option<u64>,
}

impl Ledger {
    /// Computes the due occurrences from the published triggers and the slot times.
    ///
    /// # Errors
    /// When a cron schedule is invalid.
    pub fn new(pins: Pins, published: &[Published], window: Window, module: Address) -> anyhow::Result<Self> {
        let open_from_ms = window.open_ended.then(|| pins.schedule.start_seconds(window.last() + 1) * 1_000);
        let mut ledger = Self {
            pins,
            fates: BTreeMap::new(),
            accounts: HashMap::new(),
            keys: HashMap::new(),
            unexpected: 0,
            names: HashMap::new(),
            undecided: BTreeMap::new(),
            signals: Vec::new(),
            module,
            uncounted: Vec::new(),
            open_from_ms,
        };
        for (index, workflow) in (0..).zip(published) {
            if !workflow.example.is_counted() {
                ledger.uncounted.push(workflow.account);
                continue;
            }
            ledger.accounts.insert(workflow.id, workflow.account);
            ledger.names.insert(workflow.id, workflow.trigger.name());
            for slot in window.slots_of(index) {
                if workflow.trigger.asks_chain() {
                    ledger.undecided.entry(slot).or_default().push(workflow.clone());
                } else if workflow.trigger.due(pins, slot, &[])? {
                    ledger.expect(workflow, slot);
                }
            }
        }
        Ok(ledger)
    }

    fn expect(&mut self, workflow: &Published, slot: Slot) {
        let occurrence = Occurrence { workflow: workflow.id, slot };
        self.fates.insert(occurrence, OccurrenceRecord::default());
        let key = (workflow.account, nonce_key(self.module, occurrence));
        self.keys.entry(key).or_default().push(occurrence);
    }

    /// Records a signal, in the order of the chain.
    pub fn note_signal(&mut self, signal: Signal) {
        self.signals.push(signal);
    }

    /// Decides which workflows are due in the slots whose pins are final now that the chain has reached this time.
    ///
    /// # Errors
    /// When a trigger is invalid.
    pub fn reached(&mut self, seconds: u64) -> anyhow::Result<()> {
        while let Some(entry) = self.undecided.first_entry() {
            let slot = *entry.key();
            if self.pins.at(slot) >= seconds {
                break;
            }
            for workflow in entry.remove() {
                if workflow.trigger.due(self.pins, slot, &self.signals)? {
                    self.expect(&workflow, slot);
                }
            }
        }
        Ok(())
    }

    /// Due and executed occurrences by trigger name.
    #[must_use]
    pub fn by_trigger(&self) -> BTreeMap<&'static str, (u64, u64)> {
        let mut counts = BTreeMap::<_, (u64, u64)>::new();
        for (occurrence, fate) in &self.fates {
            let name = self.names.get(&occurrence.workflow).copied().unwrap_or_default();
            let (due, executed) = counts.entry(name).or_default();
            *due += 1;
            *executed += u64::from(!fate.executed.is_empty());
        }
        counts
    }

    /// Records an operation that the EntryPoint reports.
    pub fn note(&mut self, sender: Address, nonce: U256, success: bool, execution: Execution) {
        let Some(candidates) = self.keys.get(&(sender, nonce >> 64)) else {
            let surprise = self.open_from_ms.is_none_or(|from| execution.seen_ms < from);
            let surprise = surprise && !self.uncounted.contains(&sender);
            self.unexpected += u64::from(surprise);
            return;
        };
        let open = |occurrence: &&Occurrence| self.fates.get(occurrence).is_some_and(|fate| fate.executed.is_empty());
        let Some(occurrence) = candidates.iter().find(open).or(candidates.first()) else { return };
        if let Some(fate) = self.fates.get_mut(occurrence) {
            if success {
                fate.executed.push(execution);
            } else {
                fate.failed += 1;
            }
        }
    }

    /// Records that a certificate of `slot` rejects an account's operation. It belongs to the slot's occurrence, or
    /// to an earlier one that was carried over.
    pub fn note_rejected(&mut self, account: Address, slot: Slot) {
        let accounts = &self.accounts;
        let of_account = |occurrence: &Occurrence| accounts.get(&occurrence.workflow) == Some(&account);
        let rejected =
            self.fates.iter_mut().rev().find(|(occurrence, fate)| {
                occurrence.slot <= slot && fate.executed.is_empty() && of_account(occurrence)
            });
        if let Some((_, fate)) = rejected {
            fate.rejected += 1;
        }
    }

    /// Occurrences and their outcomes, in order.
    pub fn fates(&self) -> impl Iterator<Item = (Occurrence, &OccurrenceRecord)> {
        self.fates.iter().map(|(occurrence, fate)| (*occurrence, fate))
    }

    /// The account and number of every occurrence, for querying the target contract.
    #[must_use]
    pub fn questions(&self) -> Vec<(Occurrence, Address)> {
        let account = |occurrence: &Occurrence| self.accounts.get(&occurrence.workflow).copied().unwrap_or_default();
        self.fates.keys().map(|occurrence| (*occurrence, account(occurrence))).collect()
    }

    /// Records the target contract's count.
    pub fn note_counted(&mut self, occurrence: Occurrence, counted: u64) {
        if let Some(fate) = self.fates.get_mut(&occurrence) {
            fate.counted = counted;
        }
    }

    /// Number of due occurrences, in total or in one slot.
    #[must_use]
    pub fn due(&self, slot: Option<Slot>) -> u64 {
        self.of(slot).count() as u64
    }

    /// Number of occurrences that executed at least once, in total or in one slot.
    #[must_use]
    pub fn executed(&self, slot: Option<Slot>) -> u64 {
        self.of(slot).filter(|(_, fate)| !fate.executed.is_empty()).count() as u64
    }

    /// Milliseconds from the slot's start until the execution was observed, sorted.
    #[must_use]
    pub fn latencies(&self, slot: Option<Slot>) -> Vec<u64> {
        let latency = |(occurrence, fate): (Occurrence, &OccurrenceRecord)| {
            let start = self.pins.schedule.start_seconds(occurrence.slot) * 1_000;
            fate.executed.first().map(|execution| execution.seen_ms.saturating_sub(start))
        };
        let mut latencies: Vec<u64> = self.of(slot).filter_map(latency).collect();
        latencies.sort_unstable();
        latencies
    }

    /// Occurrences, of whichever slot, whose execution was observed during one of these slots, on average.
    #[must_use]
    pub fn executed_per_slot(&self, slots: std::ops::Range<Slot>) -> f64 {
        self.observed_in(&slots).count() as f64 / slots.count().max(1) as f64
    }

    /// The gas of those executions, in a second.
    #[must_use]
    pub fn gas_per_second(&self, slots: std::ops::Range<Slot>) -> u64 {
        let gas: u64 = self.observed_in(&slots).map(|execution| execution.gas).sum();
        gas / ((slots.end - slots.start) * self.pins.schedule.slot_seconds).max(1)
    }

    fn observed_in(&self, slots: &std::ops::Range<Slot>) -> impl Iterator<Item = &Execution> + use<'_> {
        let [from, to] = [slots.start, slots.end].map(|slot| self.pins.schedule.start_seconds(slot) * 1_000);
        let executions = self.fates().filter_map(|(_, fate)| fate.executed.first());
        executions.filter(move |execution| (from..to).contains(&execution.seen_ms))
    }

    /// Operations of our accounts that belong to no due occurrence.
    #[must_use]
    pub fn unexpected(&self) -> u64 {
        self.unexpected
    }

    fn of(&self, slot: Option<Slot>) -> impl Iterator<Item = (Occurrence, &OccurrenceRecord)> {
        self.fates().filter(move |(occurrence, _)| slot.is_none_or(|slot| slot == occurrence.slot))
    }
}

/// The value below which `percent` of the sorted values lie; `None` when there are none.
#[must_use]
pub fn percentile(sorted: &[u64], percent: usize) -> Option<u64> {
    let rank = (sorted.len() * percent).div_ceil(100);
    sorted.get(rank.saturating_sub(1)).copied()
}

#[cfg(test)]
mod tests {
    use ditto_protocol::clock::SlotSchedule;

    use super::*;
    use crate::setup::workflows::Example;
    use crate::triggers::Trigger;

    const ACCOUNT: Address = Address::repeat_byte(7);
    const MODULE: Address = Address::repeat_byte(9);

    const PINS: Pins = Pins { schedule: SlotSchedule { genesis_seconds: 100, slot_seconds: 2 }, lag_seconds: 1 };

    fn ledger() -> Ledger {
        let published = Published {
            id: 1,
            account: ACCOUNT,
            trigger: Trigger::Interval { every: 2, phase: 0 },
            example: Example::RecurringTransfer,
        };
        let window = Window { first: 5, slots: 6, open_ended: false, growth: None };
        Ledger::new(PINS, &[published], window, MODULE).unwrap()
    }

    fn nonce(slot: Slot) -> U256 {
        nonce_key(MODULE, Occurrence { workflow: 1, slot }) << 64
    }

    #[test]
    fn executions_are_found_by_their_lane() {
        let mut ledger = ledger();
        assert_eq!((ledger.due(None), ledger.due(Some(6)), ledger.due(Some(7))), (3, 1, 0));
        let execution = Execution { transaction: B256::ZERO, seen_ms: 112_700, gas: 1 };
        ledger.note(ACCOUNT, nonce(6), true, execution);
        ledger.note(ACCOUNT, nonce(8), false, execution);
        ledger.note(ACCOUNT, nonce(7), true, execution);
        assert_eq!((ledger.executed(None), ledger.executed(Some(6)), ledger.unexpected()), (1, 1, 1));
        assert_eq!(ledger.latencies(None), [700]);
        assert_eq!([5..6, 5..7, 6..7, 7..9].map(|slots| ledger.executed_per_slot(slots)), [0.0, 0.5, 1.0, 0.0]);
        let failed: Vec<u64> = ledger.fates().map(|(_, fate)| fate.failed).collect();
        assert_eq!(failed, [0, 1, 0]);
    }

    #[test]
    fn a_rejection_belongs_to_its_slot_or_an_earlier_one() {
        let mut ledger = ledger();
        ledger.note_rejected(ACCOUNT, 9);
        let rejected: Vec<u64> = ledger.fates().map(|(_, fate)| fate.rejected).collect();
        assert_eq!(rejected, [0, 1, 0]);
    }

    #[test]
    fn percentiles_are_values_that_were_seen() {
        assert_eq!(percentile(&[], 50), None);
        assert_eq!(percentile(&[4], 99), Some(4));
        let hundred: Vec<u64> = (1..=100).collect();
        assert_eq!((percentile(&hundred, 50), percentile(&hundred, 99)), (Some(50), Some(99)));
    }

    #[test]
    fn chain_triggers_are_due_once_the_pin_is_final() {
        let published =
            Published { id: 1, account: ACCOUNT, trigger: Trigger::Signal, example: Example::RecurringTransfer };
        let window = Window { first: 5, slots: 3, open_ended: false, growth: None };
        let mut ledger = Ledger::new(PINS, &[published], window, MODULE).unwrap();
        ledger.note_signal(Signal { seconds: 108, count: 1 });
        ledger.reached(109).unwrap();
        assert_eq!(ledger.due(None), 0, "the same second may bring another signal");
        ledger.reached(110).unwrap();
        assert_eq!((ledger.due(None), ledger.due(Some(5))), (1, 1));
        ledger.reached(200).unwrap();
        assert_eq!(ledger.due(None), 1);
        let execution = Execution { transaction: B256::ZERO, seen_ms: 112_700, gas: 1 };
        ledger.note(ACCOUNT, nonce(5), true, execution);
        assert_eq!(ledger.by_trigger(), BTreeMap::from([("event", (1, 1))]));
    }
}
