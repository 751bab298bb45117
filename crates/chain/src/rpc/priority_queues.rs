//! A chain's request queues ("lanes"): fast requests are batched, and slow ones are moved out of their way.
//!
//! A node answers a batch as a whole, and anybody may publish a workflow with slow calls. So a batch is cancelled
//! when its endpoint has already answered newer requests. Its requests move to the next lane, which sends small
//! batches, and from there to a lane that sends each request alone. A request that is slow even alone is waited for
//! and remembered: next time it goes straight to the last lane, which holds only slow requests.
//!
//! The slower lanes use some of an endpoint's permits, and never all of them for long. So each request is sent
//! three times at most. A node that is down, or slow for all requests, gets each request once: retries would only
//! make it slower.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::{Duration, Instant};

use alloy::primitives::B256;
use tokio::sync::mpsc::error::TrySendError;
use tokio::sync::{Semaphore, mpsc, oneshot};

use crate::{Answer, Gathering, Request, Rpc, RpcError};

/// Number of parts into which a cancelled batch is split. A hundred requests reach single ones in two steps, and
/// one slow call among them costs some twenty extra requests.
const SPLIT_PARTS: usize = 16;

/// A request, with its creation time and its caller.
pub(crate) struct Waiting {
    pub(crate) request: Request,
    pub(crate) since: Instant,
    pub(crate) asker: oneshot::Sender<Answer>,
}

impl Waiting {
    fn respond(self, answer: Answer) {
        // The caller may have given up and then needs no answer.
        drop(self.asker.send(answer));
    }
}

struct Lane {
    rpc: Arc<Rpc>,
    /// Most requests in a batch.
    batch: usize,
    /// Permits for batches in flight.
    permits: Arc<Semaphore>,
    /// The lanes after this one. The last is for requests that are known to be slow.
    next: Vec<mpsc::Sender<Waiting>>,
}

/// Starts the lanes, and returns the sender of the first one. Dropping it ends them. Needs a tokio runtime.
pub(crate) fn start(rpc: &Arc<Rpc>, batch: usize) -> mpsc::Sender<Waiting> {
    let permits = rpc.limits().concurrency;
    let slow = open(rpc, 1, permits.div_ceil(4), Vec::new());
    let alone = open(rpc, 1, permits.div_ceil(2), vec![slow.clone()]);
    let few = open(rpc, batch.div_ceil(SPLIT_PARTS), permits.div_ceil(2), vec![alone, slow.clone()]);
    // Sized for the current endpoints. Each endpoint also has its own limit, including those that a reload adds.
    open(rpc, batch, permits.saturating_mul(rpc.width()), vec![few, slow])
}

/// Sends a request through the first lane.
pub(crate) async fn ask(queue: &mpsc::Sender<Waiting>, chain: u64, request: Request) -> Answer {
    let (asker, answer) = oneshot::channel();
    let ended = || RpcError::shape(chain, "the batcher has ended");
    let waiting = Waiting { request, since: Instant::now(), asker };
    queue.send(waiting).await.map_err(|_| ended())?;
    answer.await.map_err(|_| ended())?
}

fn open(rpc: &Arc<Rpc>, batch: usize, permits: usize, next: Vec<mpsc::Sender<Waiting>>) -> mpsc::Sender<Waiting> {
    let (queue, waiting) = mpsc::channel(rpc.limits().queue);
    let lane = Lane { rpc: rpc.clone(), batch, permits: Arc::new(Semaphore::new(permits)), next };
    tokio::spawn(gather(Arc::new(lane), waiting));
    queue
}

/// Builds batches until every sender is gone.
async fn gather(lane: Arc<Lane>, mut queue: mpsc::Receiver<Waiting>) {
    let limits = *lane.rpc.limits();
    let window = Duration::from_micros(limits.batch_wait_us);
    let gathering = Gathering { quiet: window, longest: window };
    let patience = Duration::from_millis(limits.patience_ms);
    let mut gathered = Vec::with_capacity(lane.batch);
    while queue.recv_many(&mut gathered, lane.batch).await > 0 {
        gathering.fill(&mut gathered, lane.batch, &mut queue).await;
        // Requests at different blocks may go to different endpoints, and must not wait for each other.
        let mut by_block: BTreeMap<Option<B256>, Vec<Waiting>> = BTreeMap::new();
        for waiting in gathered.drain(..) {
            if waiting.asker.is_closed() {
                continue;
            }
            if waiting.since.elapsed() > patience {
                waiting.respond(Err(RpcError::Late { chain: lane.rpc.chain() }));
                continue;
            }
            match lane.next.last() {
                Some(slow) if lane.rpc.takes_long(&waiting.request) => lane.pass_on(slow, waiting),
                _ => by_block.entry(waiting.request.anchor.hash()).or_default().push(waiting),
            }
        }
        for batch in by_block.into_values() {
            // The semaphore is never closed.
            let Ok(permit) = lane.permits.clone().acquire_owned().await else { return };
            let lane = lane.clone();
            tokio::spawn(async move {
                lane.ask(batch).await;
                drop(permit);
            });
        }
    }
}

impl Lane {
    /// Sends a batch. The requests of a cancelled batch go to the next lane; a single request is never cancelled.
    async fn ask(&self, mut batch: Vec<Waiting>) {
        metrics::histogram!("ditto_rpc_batch_requests").record(batch.len() as f64);
        let answers = {
            let (requests, closed): (Vec<&Request>, Vec<_>) =
                batch.iter_mut().map(|waiting| (&waiting.request, waiting.asker.closed())).unzip();
            let abandoned = async {
                for closed in closed {
                    closed.await;
                }
                // Without a rate limit, the batch has been sent, and its answer shows which calls are slow.
                self.rpc.endpoints().iter().any(|endpoint| endpoint.is_throttled())
            };
            tokio::select! {
                biased;
                true = abandoned => return,
                answers = self.rpc.ask_each(&requests, true) => answers,
            }
        };
        if let Some(answers) = answers {
            for (waiting, answer) in batch.into_iter().zip(answers) {
                waiting.respond(answer);
            }
        } else if let Some(next) = self.next.first() {
            for waiting in batch {
                self.pass_on(next, waiting);
            }
        }
    }

    /// Moves a request to another lane. If that lane is full, the answer would come too late.
    fn pass_on(&self, lane: &mpsc::Sender<Waiting>, waiting: Waiting) {
        if let Err(TrySendError::Full(waiting) | TrySendError::Closed(waiting)) = lane.try_send(waiting) {
            waiting.respond(Err(RpcError::Late { chain: self.rpc.chain() }));
        }
    }
}
