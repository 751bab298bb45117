//! Lets the reads of a command, or of a visit to a page, share batches and answers.
//!
//! Reads that begin at about the same time go out in one batch, and each is sent once. So code that awaits independent reads
//! together takes one round trip, and code that repeats a read takes none. A batch ends when its last asker has left.

use std::collections::HashMap;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Weak};
use std::time::Duration;

use alloy::primitives::{Address, B256};
use futures::FutureExt;
use futures::channel::oneshot::{self, Canceled, Receiver};
use futures::future::{Either, Ready, Shared, WeakShared, join_all, ready};
use parking_lot::Mutex;
use tokio::sync::Semaphore;

use crate::rpc::arrivals::Arrivals;
use crate::wire::reading::plain_call;
use crate::wire::request::Validity;
use crate::{Answer, Request, Rpc, RpcError, round_trip, yield_to_due_work};

/// A batch is sent when no read has arrived for this long. A pause also lasts while the caller's task computes.
const PAUSE: Duration = Duration::from_millis(1);
/// At a distant endpoint, a pause is this fraction of a round trip. The answers of one phase arrive one batch after another, and
/// the reads that follow from them should still meet.
const PAUSES_PER_ROUND_TRIP: u32 = 16;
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

#[derive(Debug)]
struct Asked {
    request: Request,
    kind: Kind,
    sender: oneshot::Sender<Answer>,
}

/// A batch has reads of one kind.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Kind {
    Search,
    /// Calls at this block that are sent as one.
    Combined(B256),
    Other,
}

#[derive(Debug)]
pub(crate) struct Sharing {
    rpc: Weak<Rpc>,
    pub(super) others: OtherUsers,
    /// Limits the batches that are under way.
    batches: Semaphore,
    /// Whether a task waits for one of these permits.
    awaits_turn: AtomicBool,
    waiting: Arrivals<Asked>,
    cache: Mutex<Cache>,
    /// The contracts whose calls are combined.
    pub(super) combined: Mutex<Vec<Address>>,
}

#[derive(Debug, Default)]
struct Cache {
    entries: HashMap<Request, Entry>,
    bytes: usize,
    was_emptied: bool,
    head_reads: u64,
}

#[derive(Debug)]
enum Entry {
    /// Only the askers hold the receiver, so its sender notices when they have left.
    Awaited(WeakShared<Receiver<Answer>>),
    Answered(Answer),
    /// The last attempt had no answer that can be kept.
    Failed,
}

impl Sharing {
    pub(super) fn new(rpc: Weak<Rpc>, others: OtherUsers, connections: usize) -> Self {
        let batches = Semaphore::new(match others {
            OtherUsers::None => connections,
            OtherUsers::Node => connections.div_ceil(4),
        });
        Self {
            rpc,
            others,
            batches,
            awaits_turn: AtomicBool::new(false),
            waiting: Arrivals::default(),
            cache: Mutex::default(),
            combined: Mutex::default(),
        }
    }

    /// The answers, in order. If one of the requests is about the latest state, or has an effect, they are sent as they are.
    pub(super) async fn ask_all(&self, rpc: &Rpc, requests: Vec<Request>) -> Vec<Answer> {
        if !requests.iter().all(is_shared) {
            if requests.iter().any(|request| request.validity == Validity::Head) {
                self.cache.lock().forget_head();
            }
            return rpc.send_all(&requests).await;
        }
        let answers = Vec::from_iter(requests.into_iter().map(|request| self.ask(request)));
        if answers.iter().any(|answer| matches!(answer, Either::Right(_))) {
            let pause = PAUSE.max(round_trip(rpc) / PAUSES_PER_ROUND_TRIP);
            self.waiting.wait_for_pause(pause, MAX_PAUSES).await;
            self.send_waiting();
        }
        let answers = join_all(answers).await.into_iter();
        answers.map(|answer| answer.unwrap_or_else(|_| Err(rpc.shape("the read has ended")))).collect()
    }

    /// The requests so far, and whether each has failed. `None` if the cache has dropped some to save memory.
    pub(super) fn requests(&self) -> Option<Vec<(Request, bool)>> {
        let cache = self.cache.lock();
        if cache.was_emptied {
            return None;
        }
        Some(cache.entries.iter().map(|(request, entry)| (request.clone(), matches!(entry, Entry::Failed))).collect())
    }

    /// The answer that is kept, or else the one that will come.
    fn ask(&self, request: Request) -> Either<Ready<Result<Answer, Canceled>>, Shared<Receiver<Answer>>> {
        let mut cache = self.cache.lock();
        match cache.entries.get(&request) {
            Some(Entry::Answered(answer)) => return Either::Left(ready(Ok(answer.clone()))),
            Some(Entry::Awaited(awaited)) => {
                if let Some(awaited) = awaited.upgrade() {
                    return Either::Right(awaited);
                }
            }
            Some(Entry::Failed) | None => {}
        }
        let (sender, receiver) = oneshot::channel();
        let awaited = receiver.shared();
        if let Some(weak) = awaited.downgrade()
            && cache.entries.insert(request.clone(), Entry::Awaited(weak)).is_none()
        {
            cache.bytes += request.params.len();
        }
        let kind = self.kind(&request);
        self.waiting.add(Asked { request, kind, sender });
        Either::Right(awaited)
    }

    /// Starts a task for the next batch, unless one waits for its turn already.
    fn send_waiting(&self) {
        let is_empty = self.waiting.items().is_empty();
        if !is_empty
            && let Some(rpc) = self.rpc.upgrade()
            && !self.awaits_turn.swap(true, Ordering::SeqCst)
        {
            // Spawned, because this caller may give up while others still wait.
            tokio::spawn(answer_next_batch(rpc));
        }
    }

    fn kind(&self, request: &Request) -> Kind {
        if request.method == "eth_getLogs" {
            return Kind::Search;
        }
        let combined = self.combined.lock();
        if !combined.is_empty()
            && let Some(((contract, _), block)) = plain_call(request)
            && combined.contains(&contract)
        {
            return Kind::Combined(block);
        }
        Kind::Other
    }

    /// Takes the oldest read, and those that fit its batch.
    fn next_batch(&self, rpc: &Rpc) -> Option<(Kind, Vec<Asked>)> {
        let mut waiting = self.waiting.items();
        waiting.retain(|asked| !asked.sender.is_canceled());
        let kind = waiting.first()?.kind;
        let size = if kind == Kind::Search { SEARCHES_PER_BATCH } else { rpc.batch() };
        let batch = waiting.extract_if(.., |asked| asked.kind == kind).take(size).collect();
        Some((kind, batch))
    }

    async fn send(&self, rpc: &Rpc, kind: Kind, requests: &[Request]) -> Vec<Answer> {
        if let Kind::Combined(block) = kind {
            let calls = Vec::from_iter(requests.iter().filter_map(plain_call).map(|(call, _)| call));
            if let Some(answers) = rpc.call_together(&calls, block).await {
                return answers;
            }
            // Each further attempt would cost a round trip.
            self.combined.lock().clear();
        }
        rpc.send_all(requests).await
    }

    async fn answer_batch(&self, rpc: &Rpc, kind: Kind, batch: Vec<Asked>) {
        let (requests, mut senders): (Vec<_>, Vec<_>) =
            batch.into_iter().map(|asked| (asked.request, asked.sender)).unzip();
        let head_reads = self.cache.lock().head_reads;
        let answers = tokio::select! {
            biased;
            _ = join_all(senders.iter_mut().map(|sender| sender.cancellation())) => return,
            answers = self.send(rpc, kind, &requests) => answers,
        };
        for ((request, sender), answer) in requests.iter().zip(senders).zip(answers) {
            self.cache.lock().settle(request, &answer, head_reads);
            // Its callers may have given up.
            drop(sender.send(answer));
        }
    }
}

impl Cache {
    fn forget_head(&mut self) {
        self.entries.retain(|request, _| request.validity == Validity::Always);
        self.head_reads += 1;
    }

    /// Keeps a result or a revert. Anything else, and a transaction that is in no block yet, is asked again the next time.
    /// `head_reads` is the count from when the request was sent.
    fn settle(&mut self, request: &Request, answer: &Answer, head_reads: u64) {
        if request.validity != Validity::Always && head_reads != self.head_reads {
            return;
        }
        let Some(entry) = self.entries.get_mut(request) else { return };
        let kept_bytes = match answer {
            Ok(result) if result.get() == "null" || result.get().contains(r#""blockHash":null"#) => None,
            Ok(result) => Some(result.get().len()),
            Err(RpcError::Reverted(data)) => Some(data.len()),
            Err(_) => None,
        };
        *entry = if kept_bytes.is_some() { Entry::Answered(answer.clone()) } else { Entry::Failed };
        self.bytes += kept_bytes.unwrap_or_default();
        if self.bytes > MAX_BYTES {
            *self = Self { was_emptied: true, head_reads: self.head_reads, ..Self::default() };
        }
    }
}

/// A batch is formed only when its turn has come. Otherwise reads that arrive in many small groups would take a turn each.
async fn answer_next_batch(rpc: Arc<Rpc>) {
    let Some(sharing) = &rpc.sharing else { return };
    // The semaphore is never closed.
    let _permit = sharing.batches.acquire().await;
    if sharing.others == OtherUsers::Node {
        yield_to_due_work(&rpc).await;
    }
    sharing.awaits_turn.store(false, Ordering::SeqCst);
    let Some((kind, batch)) = sharing.next_batch(&rpc) else { return };
    sharing.send_waiting();
    sharing.answer_batch(&rpc, kind, batch).await;
}

/// Whether one answer can serve several askers.
fn is_shared(request: &Request) -> bool {
    !request.is_verbatim && matches!(request.validity, Validity::Always | Validity::AtThisHead)
}

#[cfg(test)]
mod tests;
