//! Lets the reads of a command, or of a visit to a page, share batches and answers.
//!
//! Reads that begin at about the same time go out in one batch, and each is sent once. So code that awaits independent reads
//! together takes one round trip, and code that repeats a read takes none.

use std::collections::HashMap;
use std::sync::{Arc, Weak};
use std::time::Duration;

use futures::FutureExt;
use futures::channel::oneshot;
use futures::future::{Shared, join_all};
use parking_lot::Mutex;
use tokio::sync::Semaphore;

use crate::{Anchor, Answer, Request, Rpc, RpcError, yield_to_due_work};

/// A batch is sent when no read has arrived for this long. A pause also lasts while the caller's task computes.
const PAUSE: Duration = Duration::from_millis(1);
/// Most pauses, so that a steady stream does not hold up the first read.
const MAX_PAUSES: usize = 128;
/// The cache is emptied when its requests and answers exceed this size.
const MAX_BYTES: usize = 32 << 20;
/// Most searches of logs in one batch. A slow one must not make many others time out.
const SEARCHES_PER_BATCH: usize = 16;

/// Whether a running node uses the same endpoints.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum OtherUsers {
    None,
    /// The node's requests have priority, and this client uses at most a quarter of the connections.
    Node,
}

/// How long a request's answer stays true.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Validity {
    /// It names its block by hash, or asks for the chain's id.
    Always,
    /// A reorganisation can change it, so it is kept only until the head is read again.
    AtThisHead,
}

type Asked = (Request, oneshot::Sender<Answer>);
type Awaited = Shared<oneshot::Receiver<Answer>>;

#[derive(Debug)]
pub(crate) struct Sharing {
    rpc: Weak<Rpc>,
    others: OtherUsers,
    /// Limits the batches that are under way.
    batches: Semaphore,
    waiting: Mutex<Vec<Asked>>,
    cache: Mutex<Cache>,
}

#[derive(Debug, Default)]
struct Cache {
    answers: HashMap<Request, (Validity, Awaited)>,
    bytes: usize,
}

impl Sharing {
    pub(super) fn new(rpc: Weak<Rpc>, others: OtherUsers, connections: usize) -> Self {
        let batches = Semaphore::new(match others {
            OtherUsers::None => connections,
            OtherUsers::Node => connections.div_ceil(4),
        });
        Self { rpc, others, batches, waiting: Mutex::default(), cache: Mutex::default() }
    }

    /// The answers, in order. If one of the requests is about the latest state, or has an effect, they are sent as they are.
    pub(super) async fn ask_all(&self, rpc: &Rpc, requests: Vec<Request>) -> Vec<Answer> {
        let Some(validities) = requests.iter().map(validity).collect::<Option<Vec<_>>>() else {
            if requests.iter().any(reads_head) {
                self.cache.lock().answers.retain(|_, (validity, _)| *validity == Validity::Always);
            }
            return rpc.send_all(&requests).await;
        };
        let awaited = requests.into_iter().zip(validities).map(|(request, validity)| self.ask(request, validity));
        let awaited = Vec::from_iter(awaited);
        if awaited.iter().any(|answer| answer.peek().is_none()) {
            self.wait_for_others().await;
            self.send_waiting();
        }
        let answers = join_all(awaited).await.into_iter();
        answers.map(|answer| answer.unwrap_or_else(|_| Err(rpc.shape("the read has ended")))).collect()
    }

    fn ask(&self, request: Request, validity: Validity) -> Awaited {
        let mut cache = self.cache.lock();
        if let Some((_, awaited)) = cache.answers.get(&request) {
            return awaited.clone();
        }
        let (sender, receiver) = oneshot::channel();
        let awaited = receiver.shared();
        cache.answers.insert(request.clone(), (validity, awaited.clone()));
        self.waiting.lock().push((request, sender));
        awaited
    }

    async fn wait_for_others(&self) {
        for _ in 0..MAX_PAUSES {
            let before = self.waiting.lock().len();
            tokio::time::sleep(PAUSE).await;
            if self.waiting.lock().len() <= before {
                return;
            }
        }
    }

    fn send_waiting(&self) {
        let waiting = std::mem::take(&mut *self.waiting.lock());
        if !waiting.is_empty()
            && let Some(rpc) = self.rpc.upgrade()
        {
            // Spawned, because this caller may give up while others still wait.
            tokio::spawn(answer_all(rpc, waiting));
        }
    }

    async fn answer_batch(&self, rpc: &Rpc, batch: Vec<Asked>) {
        // The semaphore is never closed.
        let _permit = self.batches.acquire().await;
        if self.others == OtherUsers::Node {
            yield_to_due_work(rpc).await;
        }
        let (requests, senders): (Vec<_>, Vec<_>) = batch.into_iter().unzip();
        let answers = rpc.send_all(&requests).await;
        for ((request, sender), answer) in requests.iter().zip(senders).zip(answers) {
            self.cache.lock().settle(request, &answer);
            // Its callers may have given up.
            drop(sender.send(answer));
        }
    }
}

impl Cache {
    /// Keeps a result or a revert. Anything else, and a transaction that is in no block yet, is asked again the next time.
    fn settle(&mut self, request: &Request, answer: &Answer) {
        let bytes = match answer {
            Ok(result) if result.get() != "null" && !result.get().contains(r#""blockHash":null"#) => result.get().len(),
            Err(RpcError::Reverted(data)) => data.len(),
            _ => {
                self.answers.remove(request);
                return;
            }
        };
        self.bytes += request.params.len() + bytes;
        if self.bytes > MAX_BYTES {
            *self = Self::default();
        }
    }
}

async fn answer_all(rpc: Arc<Rpc>, waiting: Vec<Asked>) {
    let Some(sharing) = &rpc.sharing else { return };
    let (searches, reads) = waiting.into_iter().partition(|(request, _)| request.method == "eth_getLogs");
    let batches = [in_batches(reads, rpc.batch()), in_batches(searches, SEARCHES_PER_BATCH)].into_iter().flatten();
    join_all(batches.map(|batch| sharing.answer_batch(&rpc, batch))).await;
}

fn in_batches(mut waiting: Vec<Asked>, size: usize) -> Vec<Vec<Asked>> {
    let mut batches = Vec::new();
    while !waiting.is_empty() {
        batches.push(waiting.drain(..size.min(waiting.len())).collect());
    }
    batches
}

/// `None` if the answer may change at any time, or the request must reach the node.
fn validity(request: &Request) -> Option<Validity> {
    match request.method {
        _ if request.is_verbatim => None,
        _ if request.anchor != Anchor::None || request.params.contains(r#""blockHash":"#) => Some(Validity::Always),
        "eth_chainId" | "eth_getBlockByHash" | "eth_getTransactionByBlockHashAndIndex" => Some(Validity::Always),
        "eth_getBlockByNumber" if !reads_head(request) => Some(Validity::AtThisHead),
        "eth_getTransactionByHash" | "eth_getTransactionReceipt" => Some(Validity::AtThisHead),
        _ => None,
    }
}

/// Whether it asks for a block by a tag, such as `latest`.
fn reads_head(request: &Request) -> bool {
    match request.method {
        "eth_blockNumber" => true,
        "eth_getBlockByNumber" => !request.params.starts_with(r#"["0x"#),
        _ => false,
    }
}

#[cfg(test)]
mod tests;
