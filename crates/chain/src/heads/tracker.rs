//! The task that keeps a chain's recent blocks.
//!
//! An announced block that extends the known chain is added at once, without a request. Only polls replace blocks, and
//! they continue beside a subscription. So a subscription that is silent or on another fork costs one poll.

use std::collections::BTreeMap;
use std::pin::pin;
use std::sync::Arc;
use std::time::{Duration, Instant};

use backon::{BackoffBuilder, ExponentialBuilder};
use parking_lot::Mutex;
use tokio::sync::{mpsc, watch};

use super::poll::{KEPT, advance};
use crate::cadence::BlockCadence;
use crate::head::Head;
use crate::{Rpc, RpcError};

/// Longest pause between two polls while no endpoint answers.
const DOWN: Duration = Duration::from_secs(2);

type Blocks = BTreeMap<u64, Head>;
/// A subscription's blocks. `None` stands for one that could not be read.
pub(super) type Announcements = mpsc::Receiver<Option<Head>>;

pub(super) struct Tracker {
    rpc: Arc<Rpc>,
    announced: Announcements,
    publish: watch::Sender<Arc<Blocks>>,
    /// When the last two changes arrived.
    came: Arc<Mutex<[Option<Instant>; 2]>>,
    blocks: Blocks,
    cadence: BlockCadence,
    next_poll: Instant,
}

impl Tracker {
    pub(super) fn new(
        rpc: Arc<Rpc>,
        announced: Announcements,
        publish: watch::Sender<Arc<Blocks>>,
        came: Arc<Mutex<[Option<Instant>; 2]>>,
    ) -> Self {
        let cadence = BlockCadence::default();
        Self { rpc, announced, publish, came, blocks: Blocks::new(), cadence, next_poll: Instant::now() }
    }

    /// Runs while anybody reads the blocks.
    pub(super) async fn run(mut self, interval: Duration) {
        let chain = self.rpc.chain();
        let longer = ExponentialBuilder::new().with_min_delay(interval).with_max_delay(DOWN.max(interval));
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
                    let pauses = pauses.get_or_insert_with(|| longer.with_jitter().without_max_times().build());
                    pauses.next().unwrap_or(DOWN)
                }
            };
            self.listen(self.next_poll.max(Instant::now() + pause)).await;
        }
    }

    /// Adds announced blocks until a time, or until one needs a poll.
    async fn listen(&mut self, until: Instant) {
        loop {
            tokio::select! {
                biased;
                () = tokio::time::sleep_until(until.into()) => return,
                Some(head) = self.announced.recv() => if !self.extend(head) { return },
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
                    unlinked.extend((!self.extend(head)).then_some(head));
                }
            }
        };
        let has_grown = newest(&self.blocks) != before;
        let is_overtaken = has_grown && newest(&polled).is_some_and(|head| self.has(&head));
        if !is_overtaken && newest(&polled) != newest(&self.blocks) {
            self.blocks = polled;
            self.changed();
        }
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
            self.changed();
        }
        self.has(&head)
    }

    fn has(&self, head: &Head) -> bool {
        self.blocks.get(&head.number) == Some(head)
    }

    fn changed(&mut self) {
        let now = Instant::now();
        self.cadence.came(now);
        self.next_poll = now + self.cadence.pause();
        let mut came = self.came.lock();
        *came = [came[1], Some(now)];
        drop(came);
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
