//! What recent calls read. The next pin's calls read much the same, so it is fetched before they ask.
//!
//! Workflows that are due rarely read places that nobody fetches any more. These are remembered with those that the same call
//! read, and who lacks one gets all.

use std::collections::{BTreeSet, HashSet};
use std::sync::Arc;

use alloy::primitives::map::{AddressSet, HashMap};
use ditto_evm::Place;
use parking_lot::{Mutex, MutexGuard};

use super::layouts::{Layouts, SLOTS, Sender};

/// Pins after which a place that no call read is fetched no more.
const IDLE: u64 = 16;
/// Most places that are fetched because of others: three requests, and all that some 700 operations read.
const COMPANY: usize = 9_000;
/// Places that were not read at most of the last pins are a guess, and are fetched only if there are at most so many: those of some
/// twenty operations. An overloaded operator reads other accounts at every pin, and would fetch all state twice.
const GUESSED: usize = 512;

/// Places that calls read.
#[derive(Debug)]
pub(super) struct Recent {
    places: Mutex<Places>,
    most: usize,
    /// What accounts read of their own.
    pub layouts: Layouts,
    /// Accounts whose slots were guessed, and that had no operation since.
    idle: Mutex<AddressSet>,
}

type Places = HashMap<Place, Read>;

#[derive(Debug)]
struct Read {
    /// The number of the last pin at which it was read.
    last: u64,
    /// A bit for that pin, the lowest, and for each before it at which it was read.
    pins: u8,
    /// It was also read at a pin not long before. Each operation reads some places that nothing reads again: its nonce, and its
    /// own entry in tables. Those are fetched once in vain, not for [`IDLE`] pins.
    again: bool,
    /// All that the last call read that read it.
    company: Arc<[Place]>,
    /// That call tried an operation. Other calls do not replace its company: they read less of it, or the funds of all accounts.
    of_trial: bool,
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
    /// Fetches at most this many places, and remembers twice as many.
    pub fn new(most: usize) -> Self {
        Self { places: Mutex::default(), most, layouts: Layouts::default(), idle: Mutex::default() }
    }

    /// Remembers what a call read at a pin. When there is no room, new places wait for the next pin.
    pub fn note(&self, read: impl IntoIterator<Item = Place>, pin: u64, of_trial: bool) {
        let company: Arc<[Place]> = read.into_iter().collect();
        if of_trial {
            let mut idle = lock(&self.idle);
            for place in company.iter() {
                if let Place::Account(account) = place {
                    idle.remove(account);
                }
            }
        }
        let mut places = self.lock();
        let mut room = (2 * self.most).saturating_sub(places.len());
        for place in company.iter() {
            match places.get_mut(place) {
                Some(known) => {
                    if known.last < pin {
                        known.again = known.last + IDLE >= pin;
                        known.pins = shifted(known.pins, pin - known.last);
                        known.last = pin;
                    }
                    known.pins |= shifted(1, known.last - pin);
                    if of_trial || !known.of_trial {
                        (known.company, known.of_trial) = (company.clone(), of_trial);
                    }
                }
                None if room > 0 => {
                    places
                        .insert(*place, Read { last: pin, pins: 1, again: false, company: company.clone(), of_trial });
                    room -= 1;
                }
                None => {}
            }
        }
    }

    /// What to fetch at this pin: the places that were read at the last one, or at several, and of those the latest.
    pub fn at(&self, pin: u64) -> BTreeSet<Place> {
        let mut places = self.lock();
        let likely = |read: &Read| read.last + 1 >= pin || (read.again && read.last + IDLE >= pin);
        let guesses = places.values().filter(|read| likely(read) && !read.is_regular(pin)).nth(GUESSED).is_none();
        let mut fetched: Vec<(u64, Place)> = places
            .iter()
            .filter(|(_, read)| read.is_regular(pin) || (guesses && likely(read)))
            .map(|(place, read)| (read.last, *place))
            .collect();
        for (_, place) in oldest_beyond(self.most, &mut fetched) {
            places.remove(&place);
        }
        // The rest is room for what this pin's calls read.
        let kept = self.most + self.most / 2;
        if places.len() > kept {
            let mut all: Vec<(u64, Place)> = places.iter().map(|(place, read)| (read.last, *place)).collect();
            for (_, place) in oldest_beyond(kept, &mut all) {
                places.remove(&place);
            }
        }
        fetched.into_iter().map(|(_, place)| place).collect()
    }

    /// These places, and those that the same calls read: who lacks one lacks the others next. Without those that are `known`.
    pub fn with_company(&self, mut lacking: BTreeSet<Place>, known: impl Fn(&Place) -> bool) -> BTreeSet<Place> {
        let company: Vec<Arc<[Place]>> = {
            let places = self.lock();
            lacking.iter().filter_map(|place| places.get(place)).map(|read| read.company.clone()).collect()
        };
        lacking.retain(|place| !known(place));
        let most = lacking.len() + COMPANY;
        let mut seen = HashSet::new();
        let company = company.iter().filter(|company| seen.insert(company.as_ptr()));
        for place in company.flat_map(|company| company.iter()).filter(|place| !known(place)) {
            if lacking.len() >= most {
                break;
            }
            lacking.insert(*place);
        }
        lacking
    }

    /// The first of these senders whose slots are not fetched anyway, and for which the last guess was not in vain: most runs of a
    /// workflow that watches a price make no operation.
    pub fn worth_a_guess(&self, senders: impl Iterator<Item = Sender>, pin: u64) -> Vec<Sender> {
        let (mut idle, places) = (lock(&self.idle), self.lock());
        if idle.len() >= self.most {
            idle.clear();
        }
        let is_regular = |read: &Read| read.of_trial && read.is_regular(pin);
        let rare = senders.filter(|sender| !places.get(&Place::Account(sender.account)).is_some_and(is_regular));
        rare.filter(|sender| idle.insert(sender.account)).take(self.most / SLOTS).collect()
    }

    fn lock(&self) -> MutexGuard<'_, Places> {
        lock(&self.places)
    }
}

fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    // Each update is one insertion or removal, so a panic cannot leave a partial state.
    mutex.lock()
}

/// Takes out the places that were not read for longest, until no more than this many are left.
fn oldest_beyond(most: usize, places: &mut Vec<(u64, Place)>) -> Vec<(u64, Place)> {
    match places.len().checked_sub(most).filter(|cut| *cut > 0) {
        Some(cut) => {
            places.select_nth_unstable_by_key(cut - 1, |(last, _)| *last);
            places.drain(..cut).collect()
        }
        None => Vec::new(),
    }
}

#[cfg(test)]
mod tests {
    use alloy::primitives::Address;

    use super::*;

    fn places(numbers: std::ops::Range<u8>) -> BTreeSet<Place> {
        numbers.map(|number| Place::Account(Address::repeat_byte(number))).collect()
    }

    #[test]
    fn what_calls_read_is_fetched_once_and_what_they_read_again_until_none_has_for_long() {
        let recent = Recent::new(10);
        recent.note(places(0..4), 1, false);
        assert_eq!(recent.at(2), places(0..4));
        recent.note(places(2..6), 2, false);
        assert_eq!(recent.at(3), places(2..6));
        recent.note(places(3..7), 3, false);
        assert_eq!(recent.at(5), places(2..6));
        assert_eq!(recent.at(3 + IDLE), places(3..6));
        assert_eq!(recent.at(4 + IDLE), places(0..0));
    }

    #[test]
    fn an_operator_that_reads_other_accounts_at_every_pin_fetches_only_what_all_read() {
        let recent = Recent::new(65_536);
        let slot = |number: u64| Place::Slot(Address::ZERO, alloy::primitives::U256::from(number));
        for pin in 1..20 {
            let first = pin % 5 * 1_000;
            recent.note((first..first + 1_000).map(slot).chain(places(1..4)), pin, true);
        }
        assert_eq!(recent.at(20), places(1..4));
        assert_eq!(recent.at(21), places(1..4), "a pin whose calls have not run yet changes nothing");
    }

    #[test]
    fn slots_are_guessed_for_accounts_with_rare_operations_and_once_for_those_without() {
        let recent = Recent::new(4 * SLOTS);
        let sender = |number| Sender { account: Address::repeat_byte(number), key: Address::ZERO };
        let guessed = |last: u8, pin| -> Vec<u8> {
            recent.worth_a_guess((1..=last).map(sender), pin).iter().map(|sender| sender.account[0]).collect()
        };
        assert_eq!(guessed(3, 1), [1, 2, 3]);
        recent.note(places(1..3), 1, true);
        (2..9).for_each(|pin| recent.note(places(1..2), pin, true));
        (2..9).for_each(|pin| recent.note(places(3..4), pin, false));
        assert_eq!(guessed(3, 9), [2], "1 has an operation at every pin, and 3 had none");
        assert_eq!(guessed(200, 9), [4, 5, 6, 7], "no more than the configured places");
    }

    #[test]
    fn the_latest_are_kept_when_there_is_no_room_for_all() {
        let recent = Recent::new(4);
        recent.note(places(0..8), 1, false);
        recent.note(places(0..8), 2, false);
        recent.note(places(2..4), 3, false);
        recent.note(places(8..200), 3, false);
        let kept = recent.at(4);
        assert_eq!(kept.len(), 4);
        assert!(kept.is_superset(&places(2..4)) && kept.is_subset(&places(0..8)), "{kept:?}");
    }

    #[test]
    fn what_a_call_read_long_ago_comes_together() {
        let recent = Recent::new(100);
        recent.note(places(0..4), 1, false);
        recent.note(places(3..8), 1, false);
        for pin in 2..100 {
            recent.note(places(10..12), pin, false);
            recent.at(pin);
        }
        assert_eq!(recent.at(100), places(10..12));
        assert_eq!(recent.with_company(places(2..3), |_| false), places(0..4));
        assert_eq!(recent.with_company(places(7..9), |_| false), places(3..9));
        assert_eq!(recent.with_company(places(50..51), |_| false), places(50..51));
    }

    #[test]
    fn an_account_brings_what_its_last_operation_read_and_nothing_that_is_known() {
        let recent = Recent::new(100);
        recent.note(places(0..4), 1, true);
        recent.note(places(0..1).into_iter().chain(places(10..20)), 2, false);
        assert_eq!(recent.with_company(places(0..1), |place| places(0..2).contains(place)), places(2..4));
    }
}
