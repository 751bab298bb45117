//! The state at one pin or head, as far as this process has it.

use std::cell::RefCell;
use std::collections::BTreeSet;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};
use std::time::Duration;

use alloy::primitives::{Address, B256, U256};
use ditto_evm::{Account, Block, Code, Place, Rules, State};
use parking_lot::{Mutex, MutexGuard};
use tokio::sync::OnceCell;
use tokio::time::Instant;

use super::AtNode;
use super::layouts::{Hashes, Sender, Senders};
use super::load::Layer;
use super::recent::Recent;

/// Loads at one pin. Operations arrive one by one in a slot of seconds, and a load takes some milliseconds.
const MOST_LOADS: usize = 500;

/// How long a load waits for others that lack something, and how often: until nobody came. A node's answer takes longer.
const WAIT: Duration = Duration::from_millis(2);
const MOST_WAITS: usize = 10;

/// After a load that served several calls, the next one waits this long for each but the first. Many workflows are in work then, and fewer,
/// larger loads cost the node and this process less. A single workflow never waits.
const PAUSE: Duration = Duration::from_millis(6);
/// An operation that is new here needs some six loads, and their pauses should fit into a sixth of a slot of two seconds.
const LONGEST_PAUSE: Duration = Duration::from_millis(48);

/// A pinned block.
#[derive(Debug)]
pub(super) struct Pinned {
    pub hash: B256,
    /// Its number among the pins or heads of this process.
    pub number: u64,
    /// What calls at such blocks read.
    pub recent: Arc<Recent>,
    /// The first load's result, or why the node runs this block's calls.
    pub base: OnceCell<Result<Base, AtNode>>,
    /// What the loads brought, the largest layer first.
    layers: Mutex<Vec<Arc<Layer>>>,
    loads: AtomicUsize,
    lacking: Mutex<Lacking>,
    senders: Mutex<Senders>,
    /// When the next load may begin. Held by the load in progress.
    loading: tokio::sync::Mutex<Instant>,
    /// The node was caught lying about it.
    is_false: AtomicBool,
}

/// What calls lack that no load has begun to bring.
#[derive(Debug, Default)]
struct Lacking {
    places: BTreeSet<Place>,
    /// The calls that wait for them.
    calls: u32,
    /// How often a load has taken them.
    taken: u64,
}

impl Lacking {
    /// Adds a call's places. Returns how often they were taken before.
    fn add(&mut self, places: Vec<Place>) -> u64 {
        self.places.extend(places);
        self.calls += 1;
        self.taken
    }

    /// The places, and the pause after their load.
    fn take(&mut self) -> (BTreeSet<Place>, Duration) {
        self.taken += 1;
        let others = std::mem::take(&mut self.calls).saturating_sub(1);
        (std::mem::take(&mut self.places), PAUSE.saturating_mul(others).min(LONGEST_PAUSE))
    }
}

/// What calls need besides accounts and storage.
#[derive(Debug)]
pub(super) struct Base {
    pub block: Block,
    pub rules: Rules,
}

impl Pinned {
    pub fn new(hash: B256, number: u64, recent: Arc<Recent>) -> Self {
        Self {
            hash,
            number,
            recent,
            base: OnceCell::new(),
            layers: Mutex::default(),
            loads: AtomicUsize::new(0),
            lacking: Mutex::default(),
            senders: Mutex::default(),
            loading: tokio::sync::Mutex::new(Instant::now()),
            is_false: AtomicBool::new(false),
        }
    }

    pub fn forget(&self) {
        self.is_false.store(true, Ordering::Relaxed);
    }

    pub fn is_false(&self) -> bool {
        self.is_false.load(Ordering::Relaxed)
    }

    /// Adds what a load brought. Calls look through all layers, so those of about the same size become one: a thousand
    /// loads leave ten layers.
    pub fn add(&self, mut layer: Layer) {
        let mut layers = lock(&self.layers);
        while let Some(before) = layers.pop_if(|before| before.len() <= 2 * layer.len()) {
            layer = Arc::unwrap_or_clone(before).with(layer);
        }
        layers.push(Arc::new(layer));
    }

    /// The state for one call.
    pub fn view(&self, base: &Base) -> View {
        View { layers: lock(&self.layers).clone(), block: base.block, read: RefCell::default(), hashes: None }
    }

    /// The state for a call that has lacked some. While there are rare senders, it shows what those will lack.
    pub fn view_again(&self, base: &Base) -> View {
        View { hashes: (!lock(&self.senders).is_empty()).then(RefCell::default), ..self.view(base) }
    }

    /// Remembers what a call read.
    pub fn note(&self, view: View, of_trial: bool) {
        let read = view.read.into_inner();
        if let Some(hashes) = view.hashes {
            let has_value = |slot: &(Address, U256)| {
                view.layers.iter().find_map(|layer| layer.slots.get(slot)).is_some_and(|value| !value.is_zero())
            };
            let slots = read.iter().filter_map(|place| match place {
                Place::Slot(address, slot) => Some((*address, *slot)).filter(has_value),
                _ => None,
            });
            self.recent.layouts.learn(slots, &hashes.into_inner(), &lock(&self.senders));
        }
        self.recent.note(read, self.number, of_trial);
    }

    /// Whether there is nothing at these places. One that no load brought counts as something.
    pub fn are_empty(&self, places: &[Place]) -> bool {
        let layers = lock(&self.layers).clone();
        places.iter().all(|place| match place {
            Place::Account(address) => {
                layers.iter().find_map(|layer| layer.accounts.get(address)) == Some(&Account::default())
            }
            Place::Slot(address, slot) => {
                layers.iter().find_map(|layer| layer.slots.get(&(*address, *slot))) == Some(&U256::ZERO)
            }
            Place::Code(..) | Place::BlockHash(_) => false,
        })
    }

    /// The next load brings these places, too.
    pub fn expect(&self, places: impl Iterator<Item = Place>) {
        lock(&self.lacking).places.extend(places);
    }

    /// The next loads bring what the rare ones of these senders will probably read.
    pub fn expect_senders(&self, senders: impl Iterator<Item = Sender>) {
        lock(&self.senders).add(self.recent.worth_a_guess(senders, self.number).into_iter());
    }

    /// Brings what a call lacks, together with what others lack: one load at a time, and the next one brings everything
    /// that was missed meanwhile. Returns whether to run the call again.
    pub async fn bring<F: Future<Output = Option<Layer>>>(
        &self,
        places: Vec<Place>,
        load: impl FnOnce(BTreeSet<Place>) -> F,
    ) -> bool {
        let taken = lock(&self.lacking).add(places);
        let mut not_before = self.loading.lock().await;
        // A call that began the next load now would hold up all others that the last one has served.
        if lock(&self.lacking).taken != taken {
            return true;
        }
        if *not_before > Instant::now() {
            tokio::time::sleep_until(*not_before).await;
        }
        // Calls that run at this moment will lack something, too.
        let mut known = 0;
        for _ in 0..MOST_WAITS {
            let lacking = lock(&self.lacking).places.len();
            if lacking == known {
                break;
            }
            known = lacking;
            tokio::time::sleep(WAIT).await;
        }
        let (lacking, pause) = lock(&self.lacking).take();
        // Some calls began before the last load ended.
        let layers = lock(&self.layers).clone();
        let is_known = |place: &Place| layers.iter().any(|layer| layer.has(place));
        let mut lacking = self.recent.with_company(lacking, is_known);
        if lacking.is_empty() {
            return true;
        }
        let guessed = lock(&self.senders).guess(&self.recent.layouts);
        lacking.extend(guessed.into_iter().filter(|place| !is_known(place)));
        if self.loads.fetch_add(1, Ordering::Relaxed) >= MOST_LOADS {
            return false;
        }
        let loaded = load(lacking).await;
        *not_before = Instant::now() + pause;
        let brought = loaded.is_some();
        loaded.into_iter().for_each(|layer| self.add(layer));
        brought
    }
}

fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    // Each update is one operation on a collection, so a panic cannot leave a partial state.
    mutex.lock()
}

/// The state as one call sees it. Records what the call reads.
pub(super) struct View {
    layers: Vec<Arc<Layer>>,
    block: Block,
    read: RefCell<Vec<Place>>,
    /// Present if layouts are learned from the call.
    hashes: Option<RefCell<Hashes>>,
}

impl State for View {
    fn account(&self, address: Address) -> Option<Account> {
        self.read.borrow_mut().push(Place::Account(address));
        self.layers.iter().find_map(|layer| layer.accounts.get(&address).copied())
    }

    fn code(&self, hash: B256) -> Option<Code> {
        self.layers.iter().find_map(|layer| layer.codes.get(&hash).cloned())
    }

    fn slot(&self, address: Address, slot: U256) -> Option<U256> {
        self.read.borrow_mut().push(Place::Slot(address, slot));
        self.layers.iter().find_map(|layer| layer.slots.get(&(address, slot)).copied())
    }

    fn block_hash(&self, number: u64) -> Option<B256> {
        (number + 1 == self.block.number).then_some(self.block.parent)
    }

    fn hashed(&self, parts: [U256; 2], hash: U256) {
        if let Some(hashes) = &self.hashes {
            hashes.borrow_mut().note(parts, hash);
        }
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use alloy::primitives::map::HashMap;
    use futures::future::join_all;

    use super::*;

    fn pinned() -> Pinned {
        Pinned::new(B256::ZERO, 1, Arc::new(Recent::new(1)))
    }

    #[tokio::test]
    async fn a_load_brings_what_all_calls_lacked_meanwhile() {
        let (pinned, loads) = (pinned(), &AtomicUsize::new(0));
        let bring = |number: u8| {
            pinned.bring(vec![Place::Account(Address::repeat_byte(number))], move |places| async move {
                loads.fetch_add(1, Ordering::Relaxed);
                let accounts = places.into_iter().filter_map(|place| match place {
                    Place::Account(address) => Some((address, Account::default())),
                    _ => None,
                });
                Some(Layer { accounts: accounts.collect(), ..Layer::default() })
            })
        };
        assert!(join_all((0..50).map(bring)).await.into_iter().all(|brought| brought));
        assert_eq!(loads.load(Ordering::Relaxed), 1);
        let known: usize = lock(&pinned.layers).iter().map(|layer| layer.accounts.len()).sum();
        assert_eq!(known, 50);
    }

    #[tokio::test]
    async fn a_call_that_a_load_has_served_does_not_wait_for_the_next_one() {
        let pinned = pinned();
        let lack = |number: u8| vec![Place::Account(Address::repeat_byte(number))];
        let (began, has_begun) = tokio::sync::oneshot::channel();
        let loading = pinned.bring(lack(1), |_| async {
            began.send(()).unwrap();
            tokio::task::yield_now().await;
            Some(Layer::default())
        });
        let served = pinned.bring(lack(2), |_| async { panic!("the first load has brought it") });
        let later = async {
            has_begun.await.unwrap();
            pinned.bring(lack(3), |places| async move { places.into_iter().eq(lack(3)).then(Layer::default) }).await
        };
        assert_eq!(tokio::join!(biased; loading, served, later), (true, true, true));
    }

    #[test]
    fn only_a_load_for_several_calls_is_followed_by_a_pause() {
        let mut lacking = Lacking::default();
        let pauses = [1, 3, 1_000, 1].map(|calls| {
            (0..calls).for_each(|_| _ = lacking.add(Vec::new()));
            lacking.take().1
        });
        assert_eq!(pauses, [Duration::ZERO, 2 * PAUSE, LONGEST_PAUSE, Duration::ZERO]);
    }

    #[test]
    fn many_loads_leave_few_layers_and_everything_in_them() {
        let pinned = pinned();
        let slot = |number: u64| ((Address::ZERO, U256::from(number)), U256::from(number));
        for number in 0..1_000 {
            pinned.add(Layer { slots: HashMap::from_iter([slot(number)]), ..Layer::default() });
        }
        let layers = lock(&pinned.layers);
        assert!(layers.len() <= 10, "{}", layers.len());
        let mut all: Vec<U256> = layers.iter().flat_map(|layer| layer.slots.values().copied()).collect();
        all.sort();
        assert!(all.into_iter().eq((0..1_000).map(U256::from)));
    }

    #[tokio::test]
    async fn what_no_node_gives_ends_the_waiting() {
        let pinned = pinned();
        assert!(!pinned.bring(vec![Place::BlockHash(1)], |_| async { None }).await);
        pinned.loads.store(MOST_LOADS - 1, Ordering::Relaxed);
        for expected in [true, false] {
            let place = vec![Place::Account(Address::ZERO)];
            assert_eq!(pinned.bring(place, |_| async { Some(Layer::default()) }).await, expected);
        }
    }
}
