//! Storage layouts of per-account entries, learned from calls.
//!
//! An account's first operation reads the same kinds of entries as other accounts: its session, its deposit, its token
//! balance. A call discovers these slots one by one, and runs again after each load. With known layouts, the first
//! load fetches them all. A wrong guess makes a load larger, but changes no answer.

use std::cmp::Reverse;
use std::collections::BTreeMap;
use std::sync::Arc;

use alloy::primitives::map::HashMap;
use alloy::primitives::{Address, U256, keccak256};
use alloy::sol_types::SolValue;
use ditto_evm::StateKey;
use parking_lot::Mutex;

/// Most slots that are guessed for an account. Enough for its session, its own storage and some tokens.
pub(super) const SLOTS: usize = 24;
/// Most slots that are guessed in one load: one request. Calls wait for the load, and the next senders can wait for the next one.
const MAX_GUESSED_PER_LOAD: usize = super::load::ENTRIES_PER_REQUEST;
/// A layout is used once it reaches this count and `1 / PART` of the highest count. Rarer ones serve few workflows.
const COMMON: u32 = 3;
const PART: u32 = 8;
/// Most layouts that are counted. Then all counts are halved, and those that were seen only once are dropped.
const MAX_LAYOUTS: usize = 1_024;
/// Most slots and hashes of one call that are examined: an untrusted loop may produce thousands.
const MAX_EXAMINED: usize = 64;
const MAX_HASHES: usize = 256;
/// Most slots of a struct in a mapping.
const MAX_FIELDS: u8 = 16;
/// Most mappings inside each other.
const MAX_DEPTH: usize = 4;

/// An account whose operation is about to be dry-run.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Sender {
    pub account: Address,
    /// The key of its session.
    pub key: Address,
}

/// How a word is computed for any sender.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
enum Word {
    Fixed(U256),
    Account,
    Key,
    /// The hash of two words, plus the number of a field: how Solidity and Vyper find the entry of a mapping.
    Entry(Box<[Self; 2]>, u8),
}

impl Word {
    fn evaluate(&self, sender: Sender) -> U256 {
        match self {
            Self::Fixed(word) => *word,
            Self::Account => sender.account.into_word().into(),
            Self::Key => sender.key.into_word().into(),
            Self::Entry(parts, field) => {
                let hash: U256 = keccak256((parts[0].evaluate(sender), parts[1].evaluate(sender)).abi_encode()).into();
                hash.wrapping_add(U256::from(*field))
            }
        }
    }

    /// Calls `visit` with each word that is no hash.
    fn visit(&mut self, visit: &mut impl FnMut(&mut Self)) {
        match self {
            Self::Entry(parts, _) => {
                for part in parts.iter_mut() {
                    part.visit(visit);
                }
            }
            _ => visit(self),
        }
    }

    fn address(&self) -> Option<Address> {
        let Self::Fixed(word) = self else { return None };
        (word.bit_len() <= 160).then(|| Address::from_word((*word).into()))
    }
}

/// The hashes of two words that a call computed.
#[derive(Debug, Default)]
pub(super) struct Hashes(BTreeMap<U256, [U256; 2]>);

impl Hashes {
    pub(crate) fn record(&mut self, parts: [U256; 2], hash: U256) {
        if self.0.len() < MAX_HASHES {
            self.0.insert(hash, parts);
        }
    }

    /// How a word was computed from the recorded hashes.
    fn origin(&self, word: U256, depth: usize) -> Word {
        let below = self.0.range(..=word).next_back().filter(|(hash, _)| word - **hash < U256::from(MAX_FIELDS));
        match below {
            Some((hash, parts)) if depth < MAX_DEPTH => {
                Word::Entry(Box::new(parts.map(|part| self.origin(part, depth + 1))), (word - *hash).to())
            }
            _ => Word::Fixed(word),
        }
    }
}

/// A slot that every sender has.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(super) struct Layout {
    /// `None` for the account itself.
    contract: Option<Address>,
    slot: Word,
}

impl Layout {
    /// The layout of a slot that belongs to one of these senders, and that sender's account.
    fn infer(contract: Address, mut slot: Word, senders: &Senders) -> Option<(Self, Address)> {
        let mut found = senders.get(contract);
        slot.visit(&mut |word| found = found.or_else(|| senders.get(word.address()?)));
        let sender = found?;
        slot.visit(&mut |word| match word.address() {
            Some(address) if address == sender.account => *word = Word::Account,
            Some(address) if address == sender.key => *word = Word::Key,
            _ => {}
        });
        // Never the key: anybody may name one whose storage no load can read.
        let contract = (contract != sender.account).then_some(contract);
        Some((Self { contract, slot }, sender.account))
    }

    fn state_key(&self, sender: Sender) -> StateKey {
        StateKey::Slot(self.contract.unwrap_or(sender.account), self.slot.evaluate(sender))
    }
}

/// The senders at one pin whose slots are guessed.
#[derive(Debug, Default)]
pub(super) struct Senders {
    keys: HashMap<Address, Address>,
    /// In processing order, each with the number of layouts whose slots were requested.
    order: Vec<(Sender, usize)>,
    layouts: Vec<Arc<Layout>>,
}

impl Senders {
    pub(crate) fn add(&mut self, senders: impl Iterator<Item = Sender>) {
        let new = senders.filter(|sender| self.keys.insert(sender.account, sender.key).is_none());
        self.order.extend(new.map(|sender| (sender, 0)));
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.keys.is_empty()
    }

    fn get(&self, account: Address) -> Option<Sender> {
        self.keys.get(&account).map(|key| Sender { account, key: *key })
    }

    /// The senders' next predicted slots that were not requested yet.
    pub(crate) fn guess(&mut self, layouts: &Layouts) -> Vec<StateKey> {
        if self.is_empty() {
            return Vec::new();
        }
        let mut new = layouts.common();
        new.retain(|layout| !self.layouts.contains(layout));
        // So that changing layouts cannot make every load a large one.
        new.truncate((2 * SLOTS).saturating_sub(self.layouts.len()));
        self.layouts.extend(new);
        let mut keys = Vec::new();
        for (sender, asked) in &mut self.order {
            if keys.len() + self.layouts.len() > MAX_GUESSED_PER_LOAD {
                break;
            }
            keys.extend(self.layouts.iter().skip(*asked).map(|layout| layout.state_key(*sender)));
            *asked = self.layouts.len();
        }
        keys
    }
}

/// The layouts that calls have shown.
#[derive(Debug, Default)]
pub(super) struct Layouts(Mutex<HashMap<Arc<Layout>, Seen>>);

#[derive(Debug, Default)]
struct Seen {
    /// How often the layout was seen with a different account than the previous time.
    count: u32,
    last: Address,
}

impl Layouts {
    /// Learns from the slots with a value that a call read. An empty slot costs no second run, and most are never read again.
    pub(crate) fn learn(&self, slots: impl Iterator<Item = (Address, U256)>, hashes: &Hashes, senders: &Senders) {
        let layout = |(contract, slot)| Layout::infer(contract, hashes.origin(slot, 0), senders);
        let found: Vec<_> = slots.take(MAX_EXAMINED).filter_map(layout).collect();
        let mut counts = self.0.lock();
        for (layout, account) in found {
            while counts.len() >= MAX_LAYOUTS {
                counts.retain(|_, seen| {
                    seen.count /= 2;
                    seen.count > 0
                });
            }
            let seen = counts.entry(Arc::new(layout)).or_default();
            seen.count = seen.count.saturating_add(u32::from(seen.last != account));
            seen.last = account;
        }
    }

    /// The most frequent ones.
    fn common(&self) -> Vec<Arc<Layout>> {
        let counts = self.0.lock();
        let least = COMMON.max(counts.values().map(|seen| seen.count).max().unwrap_or_default() / PART);
        let common = counts.iter().filter(|(_, seen)| seen.count >= least);
        let mut common: Vec<_> = common.map(|(layout, seen)| (Reverse(seen.count), layout)).collect();
        common.sort_unstable();
        common.into_iter().take(SLOTS).map(|(_, layout)| layout.clone()).collect()
    }
}

#[cfg(test)]
mod tests {
    use std::assert_matches;
    use std::collections::BTreeSet;

    use super::*;

    const CONTRACT: Address = Address::repeat_byte(0xcc);

    fn sender(number: u8) -> Sender {
        Sender { account: Address::repeat_byte(number), key: Address::with_last_byte(100 + number) }
    }

    fn senders(numbers: impl Iterator<Item = u8>) -> Senders {
        let mut senders = Senders::default();
        senders.add(numbers.map(sender));
        senders
    }

    /// The slot of `mapping[key]`, as Solidity computes it.
    fn entry(hashes: &mut Hashes, key: Address, mapping: U256) -> U256 {
        let hash = keccak256([key.into_word().0, mapping.to_be_bytes()].concat()).into();
        hashes.record([key.into_word().into(), mapping], hash);
        hash
    }

    /// The reads of a sender's operation: a session field, a slot of its account, and slots that other senders do not read.
    fn reads(sender: Sender) -> (Vec<(Address, U256)>, Hashes) {
        let mut hashes = Hashes::default();
        let sessions = entry(&mut hashes, sender.account, U256::from(3));
        let session = entry(&mut hashes, sender.key, sessions);
        let of_payee = entry(&mut hashes, sender.account.create(1), sessions);
        let slots = [session + U256::from(2), U256::from(7), of_payee].map(|slot| (CONTRACT, slot));
        (slots.into_iter().chain([(sender.account, U256::from(9))]).collect(), hashes)
    }

    fn learn(layouts: &Layouts, numbers: &[u8], senders: &Senders) {
        for (slots, hashes) in numbers.iter().map(|number| reads(sender(*number))) {
            layouts.learn(slots.into_iter(), &hashes, senders);
        }
    }

    #[test]
    fn common_account_slots_are_guessed_once_for_new_senders() {
        let (layouts, earlier, mut new) = (Layouts::default(), senders(1..4), senders(9..10));
        learn(&layouts, &[1, 1, 1, 2, 8], &earlier);
        assert_eq!(new.guess(&layouts), [], "two accounts, and one that is no sender");
        learn(&layouts, &[3], &earlier);
        let (slots, _) = reads(sender(9));
        let expected = BTreeSet::from([0, 3].map(|at| StateKey::Slot(slots[at].0, slots[at].1)));
        assert_eq!(BTreeSet::from_iter(new.guess(&layouts)), expected);
        assert_eq!(new.guess(&layouts), []);
        new.add([sender(10)].into_iter());
        assert_eq!(new.guess(&layouts).len(), 2);
    }

    /// Lets alternating accounts read these slots of their own, `times` times.
    fn read_own(layouts: &Layouts, slots: std::ops::Range<u64>, times: usize) {
        for account in (1..4).map(Address::repeat_byte).cycle().take(times) {
            layouts.learn(slots.clone().map(|slot| (account, U256::from(slot))), &Hashes::default(), &senders(1..4));
        }
    }

    #[test]
    fn many_senders_get_the_common_slots_over_several_loads() {
        let (layouts, mut many) = (Layouts::default(), senders(1..151));
        read_own(&layouts, 0..21, 100);
        read_own(&layouts, 50..52, 5);
        let loads = [(); 3].map(|()| many.guess(&layouts).len());
        assert!(loads[0] <= MAX_GUESSED_PER_LOAD && loads[0] + loads[1] == 150 * 21 && loads[2] == 0, "{loads:?}");
    }

    #[test]
    fn a_key_is_never_read_as_a_contract() {
        let (layouts, mut named) = (Layouts::default(), Senders::default());
        named.add((1..4).map(|number| Sender { key: CONTRACT, ..sender(number) }));
        for account in (1..4).map(Address::repeat_byte) {
            let mut hashes = Hashes::default();
            let slot = entry(&mut hashes, account, U256::ZERO);
            layouts.learn([(CONTRACT, slot)].into_iter(), &hashes, &named);
        }
        assert_matches!(senders(9..10).guess(&layouts)[..], [StateKey::Slot(CONTRACT, _)]);
    }

    #[test]
    fn workflows_that_read_a_lot_fill_neither_the_memory_nor_the_loads() {
        let (layouts, mut senders, mut guessed) = (Layouts::default(), senders(1..4), 0);
        for first in (0..100_u64).map(|round| round * 1_000) {
            read_own(&layouts, first..first + 1_000, 3);
            guessed += senders.guess(&layouts).len();
            assert!(layouts.0.lock().len() <= MAX_LAYOUTS);
        }
        assert!((3 * SLOTS..=3 * 2 * SLOTS).contains(&guessed), "{guessed}");
    }
}
