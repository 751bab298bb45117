//! Tracks the state that recent calls read. The next pin's calls read much the same, so it is prefetched.
//!
//! The entries of rarely due workflows are not prefetched. They are remembered in groups, by the call that read them,
//! and a miss on one entry fetches its whole group.

use std::collections::{BTreeSet, HashSet};
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use alloy::primitives::Address;
use alloy::primitives::map::HashMap;
use ditto_daemon::cache::Cache;
use ditto_evm::StateKey;
use parking_lot::Mutex;

use super::layouts::{Layouts, SLOTS, Sender};

/// Pins after which an unread entry is no longer prefetched.
const IDLE_PINS: u64 = 16;
/// Most entries that are fetched as part of a group: three requests, and the reads of about 700 operations.
const MAX_GROUPED: usize = 9_000;
/// Entries that most recent pins did not read are speculative, and are fetched only up to this number, enough for about
/// twenty operations. An overloaded operator reads other accounts at every pin, and would fetch all state twice.
const MAX_SPECULATIVE: usize = 512;
/// An account's slots are guessed at this many pins in a row, because a burst defers most runs for a slot or two.
const GUESSING_PINS: u64 = 4;
/// Most accounts whose guesses are remembered.
const MAX_IDLE: usize = 1 << 17;

/// The state entries that recent calls read.
#[derive(Debug)]
pub(super) struct Recent {
    keys: Mutex<Entries>,
    most: usize,
    /// The layouts of per-account storage.
    pub layouts: Layouts,
    /// Accounts whose slots were guessed, and that had no operation since, with the pin of the first guess.
    idle: Cache<Address, u64, MAX_IDLE>,
    /// The last pin at which superseded entries were dropped.
    pruned: AtomicU64,
}

type Entries = HashMap<StateKey, Read>;

#[derive(Debug)]
struct Read {
    /// The number of the last pin at which it was read.
    last: u64,
    /// A bitmap of the pins at which it was read: bit 0 is pin `last`, bit 1 the one before, and so on.
    pins: u8,
    /// The entry was also read at a recent earlier pin. Each operation reads some entries only once: its nonce, and its
    /// own rows in tables. Those are prefetched needlessly once, not for [`IDLE_PINS`] pins.
    is_repeated: bool,
    /// The entry's group: all reads of the last finished call that read it.
    group: Arc<[StateKey]>,
    /// That call was a dry run. Other calls do not replace its group: they read less of it, or the funds of all accounts.
    is_dry_run: bool,
}

impl Read {
    /// Whether it was read at two of the three pins before this one. Work on the last of them may not have come to it yet.
    fn is_regular(&self, pin: u64) -> bool {
        (shifted(self.pins, pin.saturating_sub(self.last + 1)) & 0b111).count_ones() >= 2
    }
}

fn shifted(bits: u8, by: u64) -> u8 {
    bits.unbounded_shl(u32::try_from(by).unwrap_or(u32::MAX))
}

impl Recent {
    /// Fetches at most this many entries, and remembers twice as many.
    pub(crate) fn new(most: usize) -> Self {
        Self {
            keys: Mutex::default(),
            most,
            layouts: Layouts::default(),
            idle: Cache::default(),
            pruned: AtomicU64::new(0),
        }
    }

    /// Records a call's reads at a pin. At capacity, new entries wait for the next pin.
    pub(crate) fn record_finished(&self, read: impl IntoIterator<Item = StateKey>, pin: u64, is_dry_run: bool) {
        self.record(&read.into_iter().collect(), pin, is_dry_run, true);
    }

    /// Records the reads of a call that lacked state. They do not replace a longer group, which shows what it will read next.
    pub(crate) fn record_unfinished(&self, read: &[StateKey], pin: u64, is_dry_run: bool) {
        self.record(&read.into(), pin, is_dry_run, false);
    }

    fn record(&self, group: &Arc<[StateKey]>, pin: u64, is_dry_run: bool, is_finished: bool) {
        if is_dry_run {
            for key in group.iter() {
                if let StateKey::Account(account) = key {
                    self.idle.remove(account);
                }
            }
        }
        let mut keys = self.keys.lock();
        let mut room = (2 * self.most).saturating_sub(keys.len());
        for key in group.iter() {
            match keys.get_mut(key) {
                Some(entry) => {
                    if entry.last < pin {
                        entry.is_repeated = entry.last + IDLE_PINS >= pin;
                        entry.pins = shifted(entry.pins, pin - entry.last);
                        entry.last = pin;
                    }
                    entry.pins |= shifted(1, entry.last - pin);
                    let knows_more = is_finished || group.len() > entry.group.len();
                    if knows_more && (is_dry_run || !entry.is_dry_run) {
                        entry.group = group.clone();
                        entry.is_dry_run = is_dry_run;
                    }
                }
                None if room > 0 => {
                    keys.insert(
                        *key,
                        Read { last: pin, pins: 1, is_repeated: false, group: group.clone(), is_dry_run },
                    );
                    room -= 1;
                }
                None => {}
            }
        }
    }

    /// The entries to prefetch at this pin: the latest of those that were read at the last pin, or at several.
    pub(crate) fn at(&self, pin: u64) -> BTreeSet<StateKey> {
        let mut keys = self.keys.lock();
        // Not every block is a pin.
        if pin.abs_diff(self.pruned.load(Ordering::Relaxed)) >= IDLE_PINS {
            self.pruned.store(pin, Ordering::Relaxed);
            drop_superseded(&mut keys, pin);
        }
        let likely = |read: &Read| read.last + 1 >= pin || (read.is_repeated && read.last + IDLE_PINS >= pin);
        let mut fetched = Vec::new();
        let mut guessed = Vec::new();
        // A workflow that has just acted often acts again, and its state then saves a round trip.
        let mut from_dry_runs = Vec::new();
        for (key, read) in keys.iter() {
            if read.is_regular(pin) {
                fetched.push((read.last, *key));
            } else if likely(read) && guessed.len() <= MAX_SPECULATIVE {
                guessed.push((read.last, *key));
            } else if read.is_dry_run && read.last + IDLE_PINS >= pin && from_dry_runs.len() <= MAX_SPECULATIVE {
                from_dry_runs.push((read.last, *key));
            }
        }
        if guessed.len() + from_dry_runs.len() <= MAX_SPECULATIVE {
            fetched.extend(from_dry_runs);
        }
        if guessed.len() <= MAX_SPECULATIVE {
            fetched.extend(guessed);
        }
        for (_, key) in oldest_beyond(self.most, &mut fetched) {
            keys.remove(&key);
        }
        // Leave capacity for this pin's reads. The margin keeps this pass from running at every pin.
        let kept = self.most + self.most / 2;
        if keys.len() > kept + self.most / 8 {
            let mut all: Vec<(u64, StateKey)> = keys.iter().map(|(key, read)| (read.last, *key)).collect();
            for (_, key) in oldest_beyond(kept, &mut all) {
                keys.remove(&key);
            }
        }
        fetched.into_iter().map(|(_, key)| key).collect()
    }

    /// Extends the missing entries by their groups, which the call will need next. Omits the entries that are loaded.
    pub(crate) fn with_groups(
        &self,
        mut missing: BTreeSet<StateKey>,
        is_loaded: impl Fn(&StateKey) -> bool,
    ) -> BTreeSet<StateKey> {
        let group: Vec<Arc<[StateKey]>> = {
            let keys = self.keys.lock();
            missing.iter().filter_map(|key| keys.get(key)).map(|read| read.group.clone()).collect()
        };
        missing.retain(|key| !is_loaded(key));
        let most = missing.len() + MAX_GROUPED;
        let mut seen = HashSet::new();
        let group = group.iter().filter(|group| seen.insert(group.as_ptr()));
        for key in group.flat_map(|group| group.iter()).filter(|key| !is_loaded(key)) {
            if missing.len() >= most {
                break;
            }
            missing.insert(*key);
        }
        missing
    }

    /// The senders whose slots are worth guessing. It leaves out those whose slots are prefetched anyway, and those whose last
    /// guess was wasted: most runs of a workflow that watches a price make no operation.
    pub(crate) fn senders_to_guess(&self, senders: impl Iterator<Item = Sender>, pin: u64) -> Vec<Sender> {
        let keys = self.keys.lock();
        let is_regular = |read: &Read| read.is_dry_run && read.is_regular(pin);
        let rare = senders.filter(|sender| !keys.get(&StateKey::Account(sender.account)).is_some_and(is_regular));
        let is_recent = |sender: &Sender| pin < self.idle.get_or_insert(sender.account, || pin) + GUESSING_PINS;
        rare.filter(is_recent).take(self.most / SLOTS).collect()
    }
}

/// Forgets the idle entries of dry runs whose accounts have all had a later one. Each operation reads a few entries that no
/// other will, and those would keep its whole group until the capacity is reached.
fn drop_superseded(keys: &mut Entries, pin: u64) {
    let accounts = keys.iter().filter(|(key, _)| matches!(key, StateKey::Account(_)));
    let current: HashSet<*const StateKey> = accounts.map(|(_, read)| read.group.as_ptr()).collect();
    keys.retain(|_, read| !read.is_dry_run || read.last + IDLE_PINS >= pin || current.contains(&read.group.as_ptr()));
}

/// Removes and returns the least recently read entries, until at most `most` are left.
fn oldest_beyond(most: usize, keys: &mut Vec<(u64, StateKey)>) -> Vec<(u64, StateKey)> {
    match keys.len().checked_sub(most).filter(|cut| *cut > 0) {
        Some(cut) => {
            keys.select_nth_unstable_by_key(cut - 1, |(last, _)| *last);
            keys.drain(..cut).collect()
        }
        None => Vec::new(),
    }
}

#[cfg(test)]
mod tests {
    use alloy::primitives::{Address, U256};

    use super::*;

    fn keys(numbers: std::ops::Range<u8>) -> BTreeSet<StateKey> {
        numbers.map(|number| StateKey::Account(Address::repeat_byte(number))).collect()
    }

    #[test]
    fn single_reads_are_prefetched_once_and_repeated_reads_until_idle() {
        let recent = Recent::new(10);
        recent.record_finished(keys(0..4), 1, false);
        assert_eq!(recent.at(2), keys(0..4));
        recent.record_finished(keys(2..6), 2, false);
        assert_eq!(recent.at(3), keys(2..6));
        recent.record_finished(keys(3..7), 3, false);
        assert_eq!(recent.at(5), keys(2..6));
        assert_eq!(recent.at(3 + IDLE_PINS), keys(3..6));
        assert_eq!(recent.at(4 + IDLE_PINS), keys(0..0));
    }

    #[test]
    fn only_common_entries_are_prefetched_when_accounts_change_at_every_pin() {
        let recent = Recent::new(65_536);
        let slot = |number: u64| StateKey::Slot(Address::ZERO, U256::from(number));
        for pin in 1..20 {
            let first = pin % 5 * 1_000;
            recent.record_finished((first..first + 1_000).map(slot).chain(keys(1..4)), pin, true);
        }
        assert_eq!(recent.at(20), keys(1..4));
        assert_eq!(recent.at(21), keys(1..4), "a pin whose calls have not run yet changes nothing");
    }

    #[test]
    fn slots_are_guessed_for_accounts_with_rare_operations_and_briefly_for_those_without() {
        let recent = Recent::new(4 * SLOTS);
        let sender = |number| Sender { account: Address::repeat_byte(number), key: Address::ZERO };
        let guessed = |last: u8, pin| -> Vec<u8> {
            recent.senders_to_guess((1..=last).map(sender), pin).iter().map(|sender| sender.account[0]).collect()
        };
        assert_eq!(guessed(3, 1), [1, 2, 3]);
        assert_eq!(guessed(3, 2), [1, 2, 3], "their runs may have been deferred");
        recent.record_finished(keys(1..3), 1, true);
        (2..9).for_each(|pin| recent.record_finished(keys(1..2), pin, true));
        (2..9).for_each(|pin| recent.record_finished(keys(3..4), pin, false));
        assert_eq!(guessed(3, 9), [2], "1 has an operation at every pin, and 3 had none");
        assert_eq!(guessed(200, 9), [2, 4, 5, 6], "no more than the configured keys");
    }

    #[test]
    fn the_latest_entries_are_kept_at_capacity() {
        let recent = Recent::new(4);
        recent.record_finished(keys(0..8), 1, false);
        recent.record_finished(keys(0..8), 2, false);
        recent.record_finished(keys(2..4), 3, false);
        recent.record_finished(keys(8..200), 3, false);
        let kept = recent.at(4);
        assert_eq!(kept.len(), 4);
        assert!(kept.is_superset(&keys(2..4)) && kept.is_subset(&keys(0..8)), "{kept:?}");
    }

    #[test]
    fn the_old_reads_of_a_call_are_fetched_together() {
        let recent = Recent::new(100);
        recent.record_finished(keys(0..4), 1, false);
        recent.record_finished(keys(3..8), 1, false);
        for pin in 2..100 {
            recent.record_finished(keys(10..12), pin, false);
            recent.at(pin);
        }
        assert_eq!(recent.at(100), keys(10..12));
        assert_eq!(recent.with_groups(keys(2..3), |_| false), keys(0..4));
        assert_eq!(recent.with_groups(keys(7..9), |_| false), keys(3..9));
        assert_eq!(recent.with_groups(keys(50..51), |_| false), keys(50..51));
    }

    #[test]
    fn a_call_that_lacks_state_keeps_the_group_of_its_last_run() {
        for is_dry_run in [false, true] {
            let recent = Recent::new(100);
            let unfinished = |read, pin| recent.record_unfinished(&Vec::from_iter(keys(read)), pin, is_dry_run);
            unfinished(0..2, 1);
            unfinished(0..6, 1);
            unfinished(0..2, 50);
            assert_eq!(recent.with_groups(keys(1..2), |_| false), keys(0..6));
            recent.record_finished(keys(0..4), 50, is_dry_run);
            unfinished(0..2, 100);
            assert_eq!(recent.with_groups(keys(1..2), |_| false), keys(0..4));
        }
    }

    #[test]
    fn an_account_fetches_the_unloaded_reads_of_its_last_operation() {
        let recent = Recent::new(100);
        recent.record_finished(keys(0..4), 1, true);
        recent.record_finished(keys(0..1).into_iter().chain(keys(10..20)), 2, false);
        assert_eq!(recent.with_groups(keys(0..1), |key| keys(0..2).contains(key)), keys(2..4));
    }

    #[test]
    fn memory_follows_the_accounts_and_not_their_runs() {
        let (recent, module) = (Recent::new(65_536), Address::repeat_byte(0xee));
        let run = |account: u8, pin: u64| {
            [StateKey::Account(Address::repeat_byte(account)), StateKey::Slot(module, U256::from(pin))]
        };
        recent.record_finished(run(1, 0), 0, true);
        for pin in 1..5_000 {
            recent.at(pin);
            recent.record_finished(run(2, pin), pin, true);
        }
        assert!(recent.keys.lock().len() < 3 * IDLE_PINS as usize);
        assert_eq!(
            recent.with_groups([run(1, 0)[0]].into(), |_| false),
            run(1, 0).into(),
            "a rare run keeps its group"
        );
    }
}
