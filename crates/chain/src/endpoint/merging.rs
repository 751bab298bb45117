//! Lets the batches that wait for a permit share the next one.

use std::collections::VecDeque;

use parking_lot::Mutex;
use tokio::sync::{Semaphore, oneshot};

use crate::Request;

/// Most batches that wait here. Further ones wait for a permit of their own.
const CAPACITY: usize = 256;

struct Waiting<R> {
    requests: Vec<Request>,
    replies: oneshot::Sender<Vec<R>>,
}

/// The waiting batches, oldest first. `R` is the reply to one request.
pub(super) struct Queue<R = crate::wire::jsonrpc::Reply> {
    batch_bytes: usize,
    waiting: Mutex<VecDeque<Waiting<R>>>,
}

impl<R> Queue<R> {
    pub(super) fn new(batch_bytes: usize) -> Self {
        Self { batch_bytes, waiting: Mutex::default() }
    }

    /// The replies to these requests. A caller that gets a permit sends the oldest batches as one, of at most `most`
    /// requests. `None` if that failed or was cancelled.
    pub(super) async fn send<F: Future<Output = Option<Vec<R>>>>(
        &self,
        requests: &[&Request],
        permits: &Semaphore,
        most: usize,
        send: impl Fn(Vec<Request>) -> F,
    ) -> Option<Vec<R>> {
        let mut replies = self.add(requests)?;
        loop {
            let permit = tokio::select! {
                biased;
                replies = &mut replies => return replies.ok(),
                permit = permits.acquire() => permit,
            };
            let batches = self.take(most);
            if batches.is_empty() {
                drop(permit);
                return replies.await.ok();
            }
            let merged = batches.iter().flat_map(|batch| batch.requests.iter().cloned()).collect();
            let mut answered = send(merged).await?.into_iter();
            for batch in batches {
                // Its caller may have given up.
                drop(batch.replies.send(answered.by_ref().take(batch.requests.len()).collect()));
            }
        }
    }

    fn add(&self, requests: &[&Request]) -> Option<oneshot::Receiver<Vec<R>>> {
        let mut waiting = self.waiting.lock();
        waiting.retain(|batch| !batch.replies.is_closed());
        if waiting.len() == CAPACITY {
            return None;
        }
        let (replies, receiver) = oneshot::channel();
        waiting.push_back(Waiting { requests: requests.iter().copied().cloned().collect(), replies });
        Some(receiver)
    }

    /// The oldest batches that fit together, and at least one if any waits.
    fn take(&self, most: usize) -> Vec<Waiting<R>> {
        let mut waiting = self.waiting.lock();
        waiting.retain(|batch| !batch.replies.is_closed());
        let mut count = 0;
        let mut bytes = 0;
        let fits = |batch: &&Waiting<R>| {
            count += batch.requests.len();
            bytes += batch.requests.iter().map(|request| request.params.len()).sum::<usize>();
            count <= most && bytes <= self.batch_bytes
        };
        let taken = waiting.iter().take_while(fits).count().max(1).min(waiting.len());
        waiting.drain(..taken).collect()
    }
}

#[cfg(test)]
mod tests {
    use futures::future::join_all;

    use super::*;

    /// Ten callers with two requests each share one permit. Returns who got its own replies, and the batches' sizes.
    async fn share(most: usize, failing_batch: usize) -> (Vec<bool>, Vec<usize>) {
        let queue = &Queue::<String>::new(usize::MAX);
        let permits = &Semaphore::new(1);
        let sizes = &Mutex::new(Vec::new());
        let echo = |merged: Vec<Request>| async move {
            sizes.lock().push(merged.len());
            tokio::task::yield_now().await;
            let replies = merged.iter().map(|request| request.params.to_string());
            (sizes.lock().len() != failing_batch).then(|| replies.collect())
        };
        let call = |caller: u64| async move {
            let requests = [Request::block(caller), Request::block(100 + caller)];
            let Some(replies) = queue.send(&requests.each_ref(), permits, most, echo).await else { return false };
            assert_eq!(replies, requests.map(|request| request.params.to_string()));
            true
        };
        let answered = join_all((0..10).map(call)).await;
        (answered, sizes.lock().clone())
    }

    #[tokio::test]
    async fn waiting_batches_share_a_permit_within_the_batch_limit() {
        assert_eq!(share(100, 0).await, (vec![true; 10], vec![2, 18]));
        assert_eq!(share(9, 0).await, (vec![true; 10], vec![2, 8, 8, 2]));
    }

    #[tokio::test]
    async fn a_failure_concerns_only_the_callers_in_that_batch() {
        let (answered, _) = share(9, 2).await;
        assert_eq!(answered, [true, false, false, false, false, true, true, true, true, true]);
    }
}
