//! The task that keeps a chain's recent blocks.
//!
//! An announced block that extends the known chain is added at once, without a request. Only polls replace blocks.
//!
//! Polling pauses while the subscription delivers. It resumes when a block is overdue or does not extend the chain, and when
//! a request casts doubt on the head. A rare poll also finds a subscription that is regular, but late.

use std::collections::BTreeMap;
use std::pin::pin;
use std::sync::Arc;
use std::time::{Duration, Instant};

use backon::{BackoffBuilder, ExponentialBuilder};
use parking_lot::Mutex;
use tokio::sync::{mpsc, watch};

use super::poll::{KEPT, advance};
use crate::blocks::cadence::BlockCadence;
use crate::blocks::head::Head;
use crate::blocks::stall::usual_pause;
use crate::{Rpc, RpcError};

/// Longest pause between two polls while no endpoint answers.
const LONGEST_OUTAGE_PAUSE: Duration = Duration::from_secs(2);
/// Beside a subscription that delivers, the head is polled once in this many blocks, and not more often than this.
const AUDIT_BLOCKS: u32 = 16;
const AUDIT_PAUSE: Duration = Duration::from_secs(20);

type Blocks = BTreeMap<u64, Head>;
/// A subscription's blocks. `None` stands for one that could not be read.
pub(super) type Announcements = mpsc::Receiver<Option<Head>>;

pub(super) struct Tracker {
    rpc: Arc<Rpc>,
    announced: Announcements,
    publish: watch::Sender<Arc<Blocks>>,
    /// When the last two changes arrived.
    arrivals: Arc<Mutex<[Option<Instant>; 2]>>,
    blocks: Blocks,
    cadence: BlockCadence,
    next_poll: Instant,
    /// The configured pause between two polls.
    interval: Duration,
    /// When the subscription's next block is overdue. In the past unless it has delivered the newest one.
    overdue: Instant,
    /// When to poll even if it delivers.
    audit: Instant,
}

impl Tracker {
    pub(super) fn new(
        rpc: Arc<Rpc>,
        announced: Announcements,
        publish: watch::Sender<Arc<Blocks>>,
        arrivals: Arc<Mutex<[Option<Instant>; 2]>>,
        interval: Duration,
    ) -> Self {
        let cadence = BlockCadence::default();
        let blocks = Blocks::new();
        let now = Instant::now();
        Self { rpc, announced, publish, arrivals, blocks, cadence, next_poll: now, interval, overdue: now, audit: now }
    }

    /// Runs while anybody reads the blocks.
    pub(super) async fn run(mut self) {
        let interval = self.interval;
        let chain = self.rpc.chain();
        let backoff =
            ExponentialBuilder::new().with_min_delay(interval).with_max_delay(LONGEST_OUTAGE_PAUSE.max(interval));
        // Present during an outage.
        let mut pauses = None;
        while !self.publish.is_closed() {
            let pause = match self.poll().await {
                Ok(is_current) => {
                    if pauses.take().is_some() {
                        tracing::info!(chain, "the node answers again");
                    }
                    if !is_current {
                        continue;
                    }
                    interval
                }
                Err(error) => {
                    if pauses.is_none() {
                        tracing::warn!(chain, %error, "cannot follow the chain; retrying");
                    }
                    let pauses = pauses.get_or_insert_with(|| backoff.with_jitter().without_max_times().build());
                    pauses.next().unwrap_or(LONGEST_OUTAGE_PAUSE)
                }
            };
            self.listen(self.next_poll.max(Instant::now() + pause)).await;
        }
    }

    /// Adds announced blocks until a poll is needed. Only a block that does not extend the chain ends it before `earliest`.
    async fn listen(&mut self, earliest: Instant) {
        let rpc = self.rpc.clone();
        loop {
            let until = earliest.max(self.overdue.min(self.audit));
            tokio::select! {
                biased;
                () = tokio::time::sleep_until(until.into()) => return,
                Some(head) = self.announced.recv() => if !self.extend(head) { return },
                () = rpc.head_in_doubt.notified() => self.audit = Instant::now(),
            }
        }
    }

    /// Returns whether the blocks that were announced meanwhile are known afterwards.
    async fn poll(&mut self) -> Result<bool, RpcError> {
        let rpc = self.rpc.clone();
        let before = newest(&self.blocks);
        let mut polled = self.blocks.clone();
        let mut unlinked = Vec::new();
        let mut polling = pin!(async move { advance(&rpc, &mut polled).await.map(|_| polled) });
        let polled = loop {
            tokio::select! {
                biased;
                polled = &mut polling => break polled?,
                Some(head) = self.announced.recv(), if (unlinked.len() as u64) < KEPT => {
                    if !self.extend(head) {
                        unlinked.push(head);
                    }
                }
            }
        };
        let has_grown = newest(&self.blocks) != before;
        let is_overtaken = has_grown && newest(&polled).is_some_and(|head| self.has(&head));
        if !is_overtaken && newest(&polled) != newest(&self.blocks) {
            self.blocks = polled;
            self.overdue = Instant::now();
            self.changed();
        }
        self.audit = Instant::now() + AUDIT_PAUSE.max(AUDIT_BLOCKS * usual_pause(&self.blocks));
        unlinked.retain(|head| !self.extend(*head));
        Ok(unlinked.is_empty())
    }

    /// Adds a block if it follows the newest one. Returns whether it is known afterwards.
    fn extend(&mut self, head: Option<Head>) -> bool {
        let Some(head) = head else { return false };
        if newest(&self.blocks).is_some_and(|last| last.hash == head.parent && last.number + 1 == head.number) {
            self.blocks.insert(head.number, head);
            if self.blocks.len() as u64 > KEPT {
                self.blocks.pop_first();
            }
            // Blocks arrive unevenly, and a poll for each one that is a little late would find nothing.
            let usual = usual_pause(&self.blocks);
            self.overdue = Instant::now() + usual + (usual / 4).max(2 * self.interval);
            self.changed();
        }
        self.has(&head)
    }

    fn has(&self, head: &Head) -> bool {
        self.blocks.get(&head.number) == Some(head)
    }

    fn changed(&mut self) {
        let now = Instant::now();
        self.cadence.record_arrival(now);
        self.next_poll = now + self.cadence.pause();
        let mut arrivals = self.arrivals.lock();
        *arrivals = [arrivals[1], Some(now)];
        drop(arrivals);
        if let Some(head) = newest(&self.blocks) {
            let chain = self.rpc.chain().to_string();
            metrics::gauge!("ditto_chain_head_number", "chain" => chain.clone()).set(head.number as f64);
            metrics::gauge!("ditto_chain_head_timestamp_seconds", "chain" => chain).set(head.timestamp as f64);
            self.rpc.follows(head.hash);
        }
        self.publish.send_replace(Arc::new(self.blocks.clone()));
    }
}

fn newest(blocks: &Blocks) -> Option<Head> {
    blocks.last_key_value().map(|(_, head)| *head)
}
