//! The state at one pin or head, as far as this process has it.

use std::cell::RefCell;
use std::collections::BTreeSet;
use std::pin::pin;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};
use std::time::Duration;

use alloy::primitives::{Address, B256, U256};
use ditto_evm::{Account, Block, Code, Rules, State, StateKey};
use parking_lot::Mutex;
use tokio::sync::{OnceCell, Semaphore};
use tokio::time::Instant;
use tokio_util::sync::CancellationToken;

use super::AtNode;
use super::layouts::{Hashes, Sender, Senders};
use super::load::Layer;
use super::recent::Recent;

/// Loads at one pin. Operations arrive one by one in a slot of seconds, and a load takes some milliseconds.
const MAX_LOADS: usize = 500;

/// How long a load waits for more calls with missing state, and how often at most. A node's answer takes longer.
const WAIT: Duration = Duration::from_millis(2);
const MAX_WAITS: usize = 10;

/// After a load that served several calls, the next one waits this long per additional call. Many workflows are in
/// progress then, and fewer, larger loads cost the node and this process less. A single workflow never waits.
const PAUSE: Duration = Duration::from_millis(6);
/// An operation that is new here needs some six loads, and their pauses should fit into a sixth of a slot of two seconds.
const LONGEST_PAUSE: Duration = Duration::from_millis(48);
/// Most loads in progress. One that takes longer than [`LONGEST_PAUSE`] mostly waits for the network, so the next one
/// begins beside it.
const LOADS_AT_ONCE: usize = 3;

/// A pinned block.
#[derive(Debug)]
pub(super) struct Pinned {
    pub hash: B256,
    /// Its number among the pins or heads of this process.
    pub number: u64,
    /// The recent reads at blocks of this kind.
    pub recent: Arc<Recent>,
    /// The first load's result, or why the node runs this block's calls.
    pub base: OnceCell<Result<Base, AtNode>>,
    /// The loaded state, largest layer first.
    layers: Mutex<Vec<Arc<Layer>>>,
    loads: AtomicUsize,
    missing: Mutex<MissingState>,
    senders: Mutex<Senders>,
    /// When the next load may begin. Held by the newest load, until it ends or takes long.
    loading: tokio::sync::Mutex<Instant>,
    permits: Semaphore,
    in_progress: Mutex<Vec<Load>>,
    /// The node returned false state for this block.
    is_discarded: AtomicBool,
}

/// Missing state entries that no load has requested yet.
#[derive(Debug, Default)]
struct MissingState {
    keys: BTreeSet<StateKey>,
    /// The calls that wait for them.
    calls: u32,
    /// Cancelled when their load ends.
    loaded: Arc<CancellationToken>,
}

impl MissingState {
    /// Adds a call's missing entries. Returns the token of the load that will fetch them.
    fn add(&mut self, keys: Vec<StateKey>) -> Arc<CancellationToken> {
        self.keys.extend(keys);
        self.calls += 1;
        self.loaded.clone()
    }

    /// Takes the entries, and returns them with the pause after their load.
    fn take(&mut self) -> (BTreeSet<StateKey>, Duration) {
        let Self { keys, calls, .. } = std::mem::take(self);
        (keys, PAUSE.saturating_mul(calls.saturating_sub(1)).min(LONGEST_PAUSE))
    }
}

/// A load that has begun.
#[derive(Debug)]
struct Load {
    keys: BTreeSet<StateKey>,
    loaded: Arc<CancellationToken>,
}

/// The inputs of calls besides accounts and storage.
#[derive(Clone, Copy, Debug)]
pub(super) struct Base {
    pub block: Block,
    pub rules: Rules,
}

impl Pinned {
    pub(crate) fn new(hash: B256, number: u64, recent: Arc<Recent>) -> Self {
        Self {
            hash,
            number,
            recent,
            base: OnceCell::new(),
            layers: Mutex::default(),
            loads: AtomicUsize::new(0),
            missing: Mutex::default(),
            senders: Mutex::default(),
            loading: tokio::sync::Mutex::new(Instant::now()),
            permits: Semaphore::new(LOADS_AT_ONCE),
            in_progress: Mutex::default(),
            is_discarded: AtomicBool::new(false),
        }
    }

    /// The same block before any state was loaded.
    pub(crate) fn without_state(&self) -> Self {
        let base = OnceCell::new_with(self.base.get().copied());
        Self { base, ..Self::new(self.hash, self.number, self.recent.clone()) }
    }

    /// Marks the loaded state as false, so that the node runs this block's calls.
    pub(crate) fn discard(&self) {
        self.is_discarded.store(true, Ordering::Relaxed);
    }

    pub(crate) fn is_discarded(&self) -> bool {
        self.is_discarded.load(Ordering::Relaxed)
    }

    /// Adds a loaded layer. Calls search all layers, so layers of similar size are merged: a thousand loads leave ten
    /// layers.
    pub(crate) fn add(&self, mut layer: Layer) {
        let mut layers = self.layers.lock();
        while let Some(before) = layers.pop_if(|before| before.len() <= 2 * layer.len()) {
            layer = Arc::unwrap_or_clone(before).with(layer);
        }
        layers.push(Arc::new(layer));
    }

    /// The state for one call.
    pub(crate) fn view(&self, base: &Base) -> View {
        View { layers: self.layers.lock().clone(), block: base.block, read: RefCell::default(), hashes: None }
    }

    /// The state for a repeated call. While there are rare senders, it also records hashes to learn storage layouts.
    pub(crate) fn view_again(&self, base: &Base) -> View {
        View { hashes: (!self.senders.lock().is_empty()).then(RefCell::default), ..self.view(base) }
    }

    /// Returns a call's reads, and learns storage layouts from them.
    pub(crate) fn take_reads(&self, view: View) -> Vec<StateKey> {
        let read = view.read.into_inner();
        if let Some(hashes) = view.hashes {
            let has_value = |slot: &(Address, U256)| {
                view.layers.iter().find_map(|layer| layer.slots.get(slot)).is_some_and(|value| !value.is_zero())
            };
            let slots = read.iter().filter_map(|key| match key {
                StateKey::Slot(address, slot) => Some((*address, *slot)).filter(has_value),
                _ => None,
            });
            self.recent.layouts.learn(slots, &hashes.into_inner(), &self.senders.lock());
        }
        read
    }

    /// Whether all these state entries are empty. An entry that was not loaded counts as non-empty.
    pub(crate) fn are_empty(&self, keys: &[StateKey]) -> bool {
        let layers = self.layers.lock().clone();
        keys.iter().all(|key| match key {
            StateKey::Account(address) => {
                layers.iter().find_map(|layer| layer.accounts.get(address)) == Some(&Account::default())
            }
            StateKey::Slot(address, slot) => {
                layers.iter().find_map(|layer| layer.slots.get(&(*address, *slot))) == Some(&U256::ZERO)
            }
            StateKey::Code(..) | StateKey::BlockHash(_) => false,
        })
    }

    /// Adds these entries to the next load.
    pub(crate) fn expect(&self, keys: impl Iterator<Item = StateKey>) {
        self.missing.lock().keys.extend(keys);
    }

    /// Adds the predicted reads of the rarely seen senders to the next loads.
    pub(crate) fn expect_senders(&self, senders: impl Iterator<Item = Sender>) {
        self.senders.lock().add(self.recent.senders_to_guess(senders, self.number).into_iter());
    }

    /// The token of a load in progress that fetches all these entries.
    fn load_with(&self, keys: &[StateKey]) -> Option<Arc<CancellationToken>> {
        let mut loads = self.in_progress.lock();
        loads.retain(|load| !load.loaded.is_cancelled());
        loads.iter().find(|load| keys.iter().all(|key| load.keys.contains(key))).map(|load| load.loaded.clone())
    }

    /// Loads a call's missing state, together with that of other calls: each load fetches everything that was missed
    /// since the last one began. Returns whether to run the call again.
    pub(crate) async fn load_missing<F: Future<Output = Option<Layer>>>(
        &self,
        keys: Vec<StateKey>,
        load: impl FnOnce(BTreeSet<StateKey>) -> F,
    ) -> bool {
        if let Some(loaded) = self.load_with(&keys) {
            loaded.cancelled().await;
            return true;
        }
        let loaded = self.missing.lock().add(keys);
        let mut not_before = self.loading.lock().await;
        // Another call's load has taken these keys meanwhile. Starting a new load here would delay all calls that it served.
        if !Arc::ptr_eq(&self.missing.lock().loaded, &loaded) {
            drop(not_before);
            loaded.cancelled().await;
            return true;
        }
        // The semaphore is never closed.
        let _permit = self.permits.acquire().await;
        if *not_before > Instant::now() {
            tokio::time::sleep_until(*not_before).await;
        }
        // Calls that are running now will miss state, too.
        let mut last_count = 0;
        for _ in 0..MAX_WAITS {
            let missing = self.missing.lock().keys.len();
            if missing == last_count {
                break;
            }
            last_count = missing;
            tokio::time::sleep(WAIT).await;
        }
        let (missing, pause) = self.missing.lock().take();
        let _ends = CancellationToken::clone(&loaded).drop_guard();
        // Some calls began before the last load ended.
        let layers = self.layers.lock().clone();
        let is_known = |key: &StateKey| layers.iter().any(|layer| layer.has(key));
        let mut missing = self.recent.with_groups(missing, is_known);
        if missing.is_empty() {
            return true;
        }
        let guessed = self.senders.lock().guess(&self.recent.layouts);
        missing.extend(guessed.into_iter().filter(|key| !is_known(key)));
        if self.loads.fetch_add(1, Ordering::Relaxed) >= MAX_LOADS {
            return false;
        }
        self.in_progress.lock().push(Load { keys: missing.clone(), loaded });
        let mut loading = pin!(load(missing));
        let layer = if let Ok(layer) = tokio::time::timeout(LONGEST_PAUSE, &mut loading).await {
            *not_before = Instant::now() + pause;
            layer
        } else {
            drop(not_before);
            loading.await
        };
        let Some(layer) = layer else { return false };
        self.add(layer);
        true
    }
}

/// The state as one call sees it. Records what the call reads.
pub(super) struct View {
    layers: Vec<Arc<Layer>>,
    block: Block,
    read: RefCell<Vec<StateKey>>,
    /// Present if layouts are learned from the call.
    hashes: Option<RefCell<Hashes>>,
}

impl State for View {
    fn account(&self, address: Address) -> Option<Account> {
        self.read.borrow_mut().push(StateKey::Account(address));
        self.layers.iter().find_map(|layer| layer.accounts.get(&address).copied())
    }

    fn code(&self, hash: B256) -> Option<Code> {
        self.layers.iter().find_map(|layer| layer.codes.get(&hash).cloned())
    }

    fn slot(&self, address: Address, slot: U256) -> Option<U256> {
        self.read.borrow_mut().push(StateKey::Slot(address, slot));
        self.layers.iter().find_map(|layer| layer.slots.get(&(address, slot)).copied())
    }

    fn block_hash(&self, number: u64) -> Option<B256> {
        (number + 1 == self.block.number).then_some(self.block.parent)
    }

    fn hashed(&self, parts: [U256; 2], hash: U256) {
        if let Some(hashes) = &self.hashes {
            hashes.borrow_mut().record(parts, hash);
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

    #[tokio::test(start_paused = true)]
    async fn a_load_fetches_the_missing_state_of_all_waiting_calls() {
        let (pinned, loads) = (pinned(), &AtomicUsize::new(0));
        let load_missing = |number: u8| {
            pinned.load_missing(vec![StateKey::Account(Address::repeat_byte(number))], move |keys| async move {
                loads.fetch_add(1, Ordering::Relaxed);
                let accounts = keys.into_iter().filter_map(|key| match key {
                    StateKey::Account(address) => Some((address, Account::default())),
                    _ => None,
                });
                Some(Layer { accounts: accounts.collect(), ..Layer::default() })
            })
        };
        assert!(join_all((0..50).map(load_missing)).await.into_iter().all(|brought| brought));
        assert_eq!(loads.load(Ordering::Relaxed), 1);
        let count: usize = pinned.layers.lock().iter().map(|layer| layer.accounts.len()).sum();
        assert_eq!(count, 50);
    }

    #[tokio::test(start_paused = true)]
    async fn a_call_that_a_load_has_served_does_not_wait_for_the_next_one() {
        let pinned = pinned();
        let lack = |number: u8| vec![StateKey::Account(Address::repeat_byte(number))];
        let (began, has_begun) = tokio::sync::oneshot::channel();
        let loading = pinned.load_missing(lack(1), |_| async {
            began.send(()).unwrap();
            tokio::task::yield_now().await;
            Some(Layer::default())
        });
        let served = pinned.load_missing(lack(2), |_| async { panic!("the first load has brought it") });
        let later = async {
            has_begun.await.unwrap();
            pinned.load_missing(lack(3), |keys| async move { keys.into_iter().eq(lack(3)).then(Layer::default) }).await
        };
        assert_eq!(tokio::join!(biased; loading, served, later), (true, true, true));
    }

    #[tokio::test(start_paused = true)]
    async fn behind_a_remote_endpoint_a_call_waits_for_one_round_trip() {
        const ROUND_TRIP: Duration = Duration::from_millis(200);
        let pinned = &pinned();
        let loads = &AtomicUsize::new(0);
        let wait = |after_ms: u64, account: u8| async move {
            tokio::time::sleep(Duration::from_millis(after_ms)).await;
            let began = Instant::now();
            let load = |_| async {
                loads.fetch_add(1, Ordering::Relaxed);
                tokio::time::sleep(ROUND_TRIP).await;
                Some(Layer::default())
            };
            assert!(pinned.load_missing(vec![StateKey::Account(Address::repeat_byte(account))], load).await);
            began.elapsed().as_millis()
        };
        assert_eq!(tokio::join!(wait(0, 1), wait(60, 2), wait(100, 1)), (202, 202, 102));
        assert_eq!(loads.load(Ordering::Relaxed), 2, "the third call needs what the first load brings");
    }

    #[test]
    fn only_a_load_for_several_calls_is_followed_by_a_pause() {
        let mut missing = MissingState::default();
        let pauses = [1, 3, 1_000, 1].map(|calls| {
            (0..calls).for_each(|_| _ = missing.add(Vec::new()));
            missing.take().1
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
        let layers = pinned.layers.lock();
        assert!(layers.len() <= 10, "{}", layers.len());
        let mut all: Vec<U256> = layers.iter().flat_map(|layer| layer.slots.values().copied()).collect();
        all.sort();
        assert!(all.into_iter().eq((0..1_000).map(U256::from)));
    }

    #[tokio::test(start_paused = true)]
    async fn a_failed_load_ends_the_wait() {
        let pinned = pinned();
        assert!(!pinned.load_missing(vec![StateKey::BlockHash(1)], |_| async { None }).await);
        pinned.loads.store(MAX_LOADS - 1, Ordering::Relaxed);
        for expected in [true, false] {
            let key = vec![StateKey::Account(Address::ZERO)];
            assert_eq!(pinned.load_missing(key, |_| async { Some(Layer::default()) }).await, expected);
        }
    }
}
