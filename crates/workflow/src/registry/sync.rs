//! Reads the registry's events up to a pin. An applied page stays, even if the next one fails.

use std::collections::{BTreeSet, HashMap};

use alloy::eips::BlockNumHash;
use alloy::primitives::B256;
use alloy::rpc::types::Log;
use alloy::sol_types::SolEvent;
use ditto_chain::bindings::registry::WorkflowRegistry::{WorkflowCancelled, WorkflowPublished};
use ditto_chain::{Anchor, Batcher, Header, LogFilter, Page, Request, Rpc, RpcError, at, batched_logs, page_blocks};
use ditto_protocol::proposal::Pin;
use futures::future::join;

use super::Registry;
use super::audit::Sample;
use super::published::{Change, DEPTH};

/// Rewinds per sync before it fails: to the oldest checkpoint, and to the beginning.
const REWINDS: u32 = 2;
/// The blocks of a few slots on the fastest chain.
const RECENT_BLOCKS: u64 = 32;
/// Most blocks that a reorganisation makes an operator read again. Pruned nodes keep more.
const LONG_PAGE_BLOCKS: u64 = 2_000;

/// The events that change the set of published workflows.
const EVENTS: [B256; 2] = [WorkflowPublished::SIGNATURE_HASH, WorkflowCancelled::SIGNATURE_HASH];

impl Registry {
    /// Updates the workflows to the state at a pin, forwards or backwards, and verifies them against the contract. The
    /// first sync may take long: `on_progress` receives a block number while more than one request is left.
    ///
    /// # Errors
    /// When no endpoint answers or has the pin, or while publications are missing; the state keeps its progress.
    pub async fn sync(&mut self, node: &Batcher, pin: Pin, on_progress: impl Fn(u64)) -> Result<(), RpcError> {
        let pin = BlockNumHash { number: pin.number, hash: pin.hash };
        let rpc = node.rpc();
        self.rewind_to_ancestor(rpc, pin).await?;
        self.continue_history(rpc, pin, &on_progress).await?;
        let mut from = self.next_block();
        if from > pin.number && self.published.synced().is_none() {
            // `first_block` may be wrong.
            self.audit.schedule();
        }
        let mut early = None;
        let mut is_first_page = true;
        while from <= pin.number {
            let last = if rpc.headers_exclude(pin, &self.filter(from, pin)) && self.published.synced().is_some() {
                pin
            } else {
                self.audit.schedule();
                // The newest blocks rarely have events, so their check need not wait for them.
                if self.is_near(pin) {
                    let sample = Sample::read(node, self.address, self.next_sample(), pin);
                    let (last, sample) = join(self.apply_recent(node, from, pin), sample).await;
                    // If this read failed, `verify` repeats it and reports its error.
                    early = sample.ok();
                    last?
                } else {
                    early = None;
                    self.apply_page(rpc, from, pin).await?
                }
            };
            self.published.reached(last.number, last.hash);
            self.save().await;
            if pin.number - last.number > page_blocks(rpc) {
                on_progress(last.number);
            }
            // The first page has revealed the endpoint's page size, which decides whether bisection is cheaper.
            if is_first_page && last != pin {
                self.history = Box::pin(self.locate(node, last.number + 1, pin)).await?;
                self.continue_history(rpc, pin, &on_progress).await?;
            }
            is_first_page = false;
            from = self.next_block();
        }
        self.verify(node, pin, early).await
    }

    /// Whether only a few blocks up to the pin are left to read.
    fn is_near(&self, pin: BlockNumHash) -> bool {
        self.published.synced().is_some_and(|(synced, _)| (synced + 1..=synced + RECENT_BLOCKS).contains(&pin.number))
    }

    fn next_block(&self) -> u64 {
        self.published.synced().map_or(self.first_block, |(number, _)| number + 1)
    }

    /// Applies the rest of a located history, unless it has left the pin's chain.
    async fn continue_history(
        &mut self,
        rpc: &Rpc,
        pin: BlockNumHash,
        on_progress: &impl Fn(u64),
    ) -> Result<(), RpcError> {
        let Some(end) = self.history.as_ref().map(|history| history.end) else { return Ok(()) };
        if !rpc.is_ancestor(end, pin).await? {
            self.history = None;
            // The state may have cancellations that this pin's chain lacks.
            self.rewind(0);
            return Ok(());
        }
        let Some(mut history) = self.history.take() else { return Ok(()) };
        let applied = Box::pin(self.apply_history(rpc, &mut history, on_progress)).await;
        if applied.is_err() {
            self.history = Some(history);
        }
        applied
    }

    /// Rewinds until the last applied block is on the pin's chain.
    async fn rewind_to_ancestor(&mut self, rpc: &Rpc, pin: BlockNumHash) -> Result<(), RpcError> {
        for _ in 0..REWINDS {
            let Some((number, hash)) = self.published.synced() else { break };
            if rpc.is_ancestor(BlockNumHash { number, hash }, pin).await? {
                break;
            }
            self.audit.schedule();
            match self.rewind(pin.number) {
                Some(to) => {
                    tracing::info!(synced = number, to, "the chain was reorganised; rereading from an earlier block");
                }
                None => tracing::warn!(
                    synced = number,
                    "the chain was reorganised deeper than the oldest checkpoint; rereading everything"
                ),
            }
        }
        Ok(())
    }

    /// As [`Self::apply_page`], in the request that a slot's searches share.
    async fn apply_recent(&mut self, node: &Batcher, from: u64, pin: BlockNumHash) -> Result<BlockNumHash, RpcError> {
        let logs = match batched_logs(node, pin, &self.filter(from, pin)).await {
            // Anybody can fill these blocks with publications.
            Err(RpcError::TooLarge { .. }) => return self.apply_page(node.rpc(), from, pin).await,
            logs => logs.map_err(|error| self.explain(node.rpc(), from, error))?,
        };
        self.apply_logs(node.rpc(), &Page { from, to: pin.number, logs }).await?;
        Ok(pin)
    }

    /// Applies the events of one page from this block on, and returns the page's last block.
    pub(super) async fn apply_page(
        &mut self,
        rpc: &Rpc,
        from: u64,
        pin: BlockNumHash,
    ) -> Result<BlockNumHash, RpcError> {
        // A long page ends where a reorganisation can rewind to.
        let to = if pin.number - from > LONG_PAGE_BLOCKS { pin.number - DEPTH } else { pin.number };
        let page = self.read_page(rpc, &LogFilter { to, ..self.filter(from, pin) }, pin).await?;
        let last = rpc.ancestor(pin, page.to).await?;
        self.apply_logs(rpc, &page).await?;
        Ok(last)
    }

    pub(super) async fn read_page(
        &mut self,
        rpc: &Rpc,
        filter: &LogFilter,
        pin: BlockNumHash,
    ) -> Result<Page, RpcError> {
        self.pager.first(rpc, pin, filter).await.map_err(|error| self.explain(rpc, filter.from, error))
    }

    pub(super) async fn apply_logs(&mut self, rpc: &Rpc, page: &Page) -> Result<(), RpcError> {
        let times = block_times(rpc, &page.logs).await?;
        for log in &page.logs {
            // The reader returns only logs with a block.
            let (number, hash) = log.block_number.zip(log.block_hash).unwrap_or_default();
            let time = reported_time(log).or_else(|| times.get(&hash).copied()).unwrap_or_default();
            match Change::read(log, time) {
                // Ids are consecutive. An earlier one is known, and a later one is read again when the gap is filled.
                Some(Change::Published(workflow)) if workflow.id != self.published.count() + 1 => {}
                Some(change) => {
                    if let Change::Published(workflow) = &change
                        && let Err(error) = &workflow.triggers
                    {
                        tracing::warn!(workflow = workflow.id, %error, "a published workflow can never be due");
                    }
                    self.apply(number, change, &log.data().data);
                }
                None => {}
            }
        }
        Ok(())
    }

    pub(super) fn filter(&self, from: u64, pin: BlockNumHash) -> LogFilter {
        LogFilter { address: vec![self.address], topics: vec![EVENTS.to_vec()], from, to: pin.number }
    }

    /// Adds the remedy to an error that may be caused by pruned history.
    fn explain(&self, rpc: &Rpc, from: u64, error: RpcError) -> RpcError {
        let is_refused = matches!(error, RpcError::Node { .. } | RpcError::NoBlock { .. });
        if !(error.is_pruned() || (is_refused && from == self.first_block)) {
            return error;
        }
        let cause = format!("cannot read the registry's events from block {from} on ({error}). {}", self.remedy());
        RpcError::Shape { chain: rpc.chain(), cause }
    }

    pub(super) fn remedy(&self) -> String {
        format!(
            "Set `registry_first_block` (now {}) to the block in which the registry was created, and use an endpoint \
             that has not pruned the history since then",
            self.first_block
        )
    }
}

/// Fetches the block times of logs that have none.
async fn block_times(rpc: &Rpc, logs: &[Log]) -> Result<HashMap<B256, u64>, RpcError> {
    let unknown: BTreeSet<B256> =
        logs.iter().filter(|log| reported_time(log).is_none()).filter_map(|log| log.block_hash).collect();
    let request = |hash: &B256| Request::header(at(*hash));
    // Without anchors they share batches.
    let answers = rpc.ask_all(unknown.iter().map(request).collect()).await;
    let mut times = HashMap::new();
    for (hash, answer) in unknown.into_iter().zip(answers) {
        let block: Header = match serde_json::from_str(answer?.get()) {
            Ok(block) => block,
            // The anchor makes it retry past a lagging backend.
            Err(_) => rpc.ask_for(request(&hash).anchored(Anchor::Hash(hash))).await?,
        };
        times.insert(hash, block.timestamp);
    }
    Ok(times)
}

/// The time of a log's block, if the node provides it. Some nodes return 0 for an unknown time.
fn reported_time(log: &Log) -> Option<u64> {
    log.block_timestamp.filter(|time| *time > 0)
}
