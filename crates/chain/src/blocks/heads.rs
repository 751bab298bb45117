//! A chain's recent heads, and the pins that follow from them.
//!
//! The [`tracker`] keeps the last blocks of the node's canonical chain. A pin is known as soon as a later block has been
//! seen or, where no two blocks share a timestamp, as soon as a block has the pin's exact time.

mod poll;
mod tracker;

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::{Duration, Instant};

use alloy::eips::BlockNumHash;
use ditto_protocol::Chain;
use ditto_protocol::clock::{Clock, SystemClock};
use parking_lot::Mutex;
use tokio::sync::{mpsc, watch};
use tokio_util::sync::CancellationToken;

use self::poll::{KEPT, advance};
use self::tracker::{Announcements, Tracker};
use crate::blocks::head::{Head, RawHead};
use crate::blocks::stall::{Stall, next_block, no_block_since};
use crate::blocks::subscription;
use crate::{ChainConfig, Request, Rpc, RpcError};

/// After our block was outvoted, how long to wait for the other endpoints' block before checking again.
const OUTVOTED_PAUSE: Duration = Duration::from_millis(100);

/// A chain counts as active if its last block arrived within this time.
const ACTIVE_WITHIN: Duration = Duration::from_secs(30);

/// On a healthy chain, a block arrives within this many seconds of its timestamp.
const FRESH_SECONDS: u64 = 3;

/// Recent blocks that show whether a local chain makes several in a second.
const PACE_BLOCKS: u64 = 8;

/// The recent heads of a chain. Cheap to clone.
#[derive(Clone, Debug)]
pub struct Heads {
    rpc: Arc<Rpc>,
    seen: watch::Receiver<Arc<BTreeMap<u64, Head>>>,
    /// When the last two changes arrived.
    arrivals: Arc<Mutex<[Option<Instant>; 2]>>,
    /// The head's time at the last [`Self::next_second`].
    second: u64,
    /// The pin of the slot that was opened last.
    opened: watch::Sender<Option<Head>>,
}

impl Heads {
    /// The largest argument of [`Self::followed_by`].
    pub const DEEPEST: u64 = KEPT - 1;

    /// Follows the chain's head until `stop`. An outage is reported once, and every poll tries again.
    #[must_use]
    pub fn follow(rpc: Arc<Rpc>, poll: Duration, stop: CancellationToken) -> Self {
        let (_, no_announcements) = mpsc::channel(1);
        Self::track(rpc, poll, no_announcements, stop)
    }

    fn track(rpc: Arc<Rpc>, poll: Duration, announced: Announcements, stop: CancellationToken) -> Self {
        let (publish, seen) = watch::channel(Arc::new(BTreeMap::new()));
        let arrivals = Arc::new(Mutex::new([None; 2]));
        let tracker = Tracker::new(rpc.clone(), announced, publish, arrivals.clone(), poll);
        tokio::spawn(stop.run_until_cancelled_owned(tracker.run()));
        Self { rpc, seen, arrivals, second: 0, opened: watch::Sender::new(None) }
    }

    #[must_use]
    pub fn latest(&self) -> Option<Head> {
        self.seen.borrow().last_key_value().map(|(_, head)| *head)
    }

    /// Explains why no recent block is known, given the local time `now_ms`: the cause is the nodes, the configured
    /// rate, the clock or the chain.
    #[must_use]
    pub fn lacking(&self, now_ms: u64) -> String {
        self.rpc.trouble().unwrap_or_else(|| match self.rpc.throttle() {
            Some(throttle) => format!("{throttle}, so blocks are seen late. Or else {}", self.silence(now_ms)),
            None => self.silence(now_ms),
        })
    }

    /// Why no new block is known although an endpoint answers.
    fn silence(&self, now_ms: u64) -> String {
        let chain = self.rpc.chain();
        let Some(Head { number, timestamp, .. }) = self.latest() else {
            return format!("no endpoint of chain {chain} has returned a block yet");
        };
        let age = (now_ms / 1_000).saturating_sub(timestamp);
        let arrivals = *self.arrivals.lock();
        match arrivals.map(|at| at.map(|at| at.elapsed())) {
            // The first poll finds a block even on a chain that no longer makes any. A block that was fresh when it came shows that
            // the clock is right.
            [Some(_), Some(ago)] if ago < ACTIVE_WITHIN && age.saturating_sub(ago.as_secs()) > FRESH_SECONDS => {
                format!(
                    "this machine's clock is ahead of chain {chain}, or the node is behind it: block {number} came {} s ago, and is {age} s old by \
                 this clock",
                    ago.as_secs()
                )
            }
            // Only a second block shows whether the clock is right.
            [None, _] => format!(
                "chain {chain} has had {}: it makes none, its node hears of none, or this machine's clock is ahead. The newest is {number}",
                no_block_since(timestamp, age)
            ),
            _ => format!(
                "chain {chain} has had {}: it makes none, or its node hears of none. The newest is {number}",
                no_block_since(timestamp, age)
            ),
        }
    }

    /// Detects a stall of the chain or its node, given the local time `now_ms`.
    #[must_use]
    pub fn stall(&self, now_ms: u64) -> Option<Stall> {
        let [before, last] = *self.arrivals.lock();
        let age = |head: Head| Duration::from_secs((now_ms / 1_000).saturating_sub(head.timestamp));
        // The first poll finds a block even on a chain that no longer makes any.
        let silence = before.and(last).map(|last| last.elapsed()).or_else(|| self.latest().map(age))?;
        Stall::after(silence, &self.seen.borrow())
    }

    /// Why the head does not move, as in [`Self::lacking`]: no endpoint answers, or no block has come for much longer than usual on
    /// this chain. `None` while it moves.
    #[must_use]
    pub fn stalled(&self, now_ms: u64) -> Option<String> {
        let moves = self.latest().is_some() && self.stall(now_ms).is_none() && self.rpc.trouble().is_none();
        (!moves).then(|| self.lacking(now_ms))
    }

    /// The latest block with at least this many successors; `None` while too few blocks are known.
    #[must_use]
    pub fn followed_by(&self, blocks: u64) -> Option<Head> {
        let seen = self.seen.borrow();
        let (latest, _) = seen.last_key_value()?;
        seen.get(&latest.checked_sub(blocks)?).copied()
    }

    /// Waits for the next change of the head; `false` when the task has ended.
    pub async fn changed(&mut self) -> bool {
        self.seen.changed().await.is_ok()
    }

    /// Like [`Self::changed`], but waits for a new timestamp: some chains produce several blocks a second, and callers
    /// that query every head need only one of them.
    pub async fn next_second(&mut self) -> bool {
        while self.changed().await {
            if let Some(head) = self.latest().filter(|head| head.timestamp != self.second) {
                self.second = head.timestamp;
                return true;
            }
        }
        false
    }

    /// Whether the task has ended, so that no change will follow.
    #[must_use]
    pub fn ended(&self) -> bool {
        self.seen.has_changed().is_err()
    }

    /// The last block at or before `seconds`, once a later one is known and most endpoints agree on it
    /// ([`Rpc::agree`]). `None` when the task has ended, or when every kept block is later. Use a timeout: a stalled
    /// chain has no pin.
    pub async fn pin(&self, seconds: u64) -> Option<Head> {
        self.last_at(seconds, false).await
    }

    /// Whether no block has the timestamp of its parent. A local chain's block time is configurable, so the recent blocks must
    /// confirm it.
    fn has_unique_times(&self, blocks: &BTreeMap<u64, Head>) -> bool {
        let mut times = blocks.values().rev().map(|head| head.timestamp);
        let span = times.next().zip(times.nth(PACE_BLOCKS as usize - 1)).map(|(last, first)| last.abs_diff(first));
        Chain::by_id(self.rpc.chain()).is_some_and(Chain::has_unique_times)
            && span.is_none_or(|span| span + 2 >= PACE_BLOCKS)
    }

    async fn last_at(&self, seconds: u64, may_be_head: bool) -> Option<Head> {
        let mut seen = self.seen.clone();
        loop {
            let last = {
                let blocks = seen.borrow_and_update();
                let passed = blocks.last_key_value().is_some_and(|(_, head)| {
                    head.timestamp > seconds
                        || (may_be_head && head.timestamp == seconds && self.has_unique_times(&blocks))
                });
                passed.then(|| blocks.values().rev().find(|head| head.timestamp <= seconds).copied())
            };
            match last {
                None => seen.changed().await.ok()?,
                Some(None) => return None,
                Some(Some(head)) => {
                    if self.rpc.agree(BlockNumHash { number: head.number, hash: head.hash }).await {
                        self.rpc.prepare(head.hash);
                        return Some(head);
                    }
                    // The endpoint that reported our block is set aside by now; the next poll brings the others'
                    // block.
                    if let Ok(Err(_ended)) = tokio::time::timeout(OUTVOTED_PAUSE, seen.changed()).await {
                        return None;
                    }
                }
            }
        }
    }
}

/// As [`Heads::follow`], and with a subscription where an endpoint offers one.
#[must_use]
pub fn subscribe_heads(rpc: Arc<Rpc>, config: &ChainConfig, stop: CancellationToken) -> Heads {
    let (arrived, announced) = mpsc::channel(subscription::QUEUE);
    let subscribing = subscription::follow(rpc.clone(), config.clone(), arrived);
    tokio::spawn(stop.clone().run_until_cancelled_owned(subscribing));
    Heads::track(rpc, Duration::from_millis(config.poll_ms), announced, stop)
}

/// When the newest block arrived. `None` for the first one, which may be of any age.
#[must_use]
pub fn head_arrival(heads: &Heads) -> Option<Instant> {
    let [before, last] = *heads.arrivals.lock();
    before.and(last)
}

/// Announces that a slot is being opened at this pin.
pub fn slot_opens(heads: &Heads, pin: Head) {
    heads.opened.send_replace(Some(pin));
}

/// Waits for the next [`slot_opens`], and returns its pin. Routine reads and searches that begin then share the slot's
/// requests. Use a timeout: only operators open slots, and they may miss some.
pub async fn next_opened(heads: &Heads) -> Head {
    let mut opened = heads.opened.subscribe();
    loop {
        // `heads` has the sender, so the channel stays open.
        opened.changed().await.ok();
        if let Some(pin) = *opened.borrow() {
            return pin;
        }
    }
}

/// The block that a request returns.
///
/// # Errors
/// When the node does not return one.
pub async fn read_head(rpc: &Rpc, request: Request) -> Result<Head, RpcError> {
    rpc.ask_for::<RawHead>(request).await.map(Head::from)
}

/// As [`Heads::pin`], but where timestamps are unique, a block of exactly this time needs no successor. Such a block is
/// often replaced, so what is computed at it must be bound to its hash.
pub async fn unconfirmed_pin(heads: &Heads, seconds: u64) -> Option<Head> {
    heads.last_at(seconds, true).await
}

/// Detects a stall of the chain or its node. If the newest block is old, this waits for the next one, because with a
/// wrong clock every block looks old. Also `None` if the node does not answer.
pub async fn stall(rpc: &Rpc) -> Option<Stall> {
    let mut blocks = BTreeMap::new();
    advance(rpc, &mut blocks).await.ok()?;
    let (_, newest) = blocks.last_key_value()?;
    let age = SystemClock.now_ms().saturating_sub(newest.timestamp.saturating_mul(1_000));
    let stall = Stall::after(Duration::from_millis(age), &blocks)?;
    tokio::time::sleep(next_block(&blocks)).await;
    // If the node stops answering, no new block is known, so the stall stands.
    let moves = advance(rpc, &mut blocks).await.unwrap_or_default();
    (!moves).then_some(stall)
}
