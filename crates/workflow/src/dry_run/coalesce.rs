//! Combines concurrent queries about one block into one request.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use alloy::primitives::B256;
use ditto_chain::{Gathering, RpcError};
use futures::future::{BoxFuture, join_all};
use tokio::sync::{OwnedSemaphorePermit, Semaphore, mpsc, oneshot};
use tokio::time::Instant;

/// Most bytes of all queries in one request, by [`Weigh`]: a request's size costs gas, too, and one long call
/// must not use up the others' gas.
const MAX_BYTES: usize = 128 << 10;
/// Most queued queries. Callers wait for their answer, so there are no more than the stage has workers.
const MAX_QUEUED: usize = 1_024;
/// While this many requests of one kind are in progress, queries accumulate, and one request serves them all: every
/// request costs its bytes and another read of the state.
const MAX_IN_FLIGHT: u32 = 2;
/// At a rate limit, a second request would only delay the first. Queries then wait this long for the one in progress.
const THROTTLED_WAIT: Duration = Duration::from_secs(1);

/// How queries are combined into one request.
#[derive(Clone, Copy, Debug)]
pub(super) struct BatchConfig {
    /// Most queries in one request.
    pub max_queries: usize,
    /// How long queries are collected.
    pub gathering: Gathering,
    /// How much longer they may wait while [`MAX_IN_FLIGHT`] requests are in progress. A node that does not answer must
    /// not block the queries that another endpoint can answer.
    pub max_wait: Duration,
}

/// Answers the questions, or as many of the first ones as possible.
type Answer<Q, A> = dyn Fn(B256, Vec<Q>) -> BoxFuture<'static, Result<Vec<A>, RpcError>> + Send + Sync;

/// The size of a question.
pub(super) trait Weigh {
    /// The length of its variable part, in bytes.
    fn bytes(&self) -> usize;
}

struct PendingQuery<Q, A> {
    block: B256,
    question: Q,
    reply: oneshot::Sender<Result<A, RpcError>>,
}

impl<Q, A> PendingQuery<Q, A> {
    fn respond(self, answer: Result<A, RpcError>) {
        // The caller may have given up and then needs no answer.
        drop(self.reply.send(answer));
    }
}

/// Sends questions that are answered together with others. Dropping the last clone ends the task.
#[derive(Clone, Debug)]
pub(super) struct Coalescer<Q, A> {
    chain: u64,
    queue: mpsc::Sender<PendingQuery<Q, A>>,
}

impl<Q: Weigh + Clone + Send + Sync + 'static, A: Send + 'static> Coalescer<Q, A> {
    /// Begins to combine questions. Needs a tokio runtime.
    pub(super) fn start(
        chain: u64,
        config: BatchConfig,
        is_throttled: impl Fn() -> bool + Send + 'static,
        answer: impl Fn(B256, Vec<Q>) -> BoxFuture<'static, Result<Vec<A>, RpcError>> + Send + Sync + 'static,
    ) -> Self {
        let (queue, waiting) = mpsc::channel(MAX_QUEUED);
        tokio::spawn(gather(chain, config, is_throttled, Arc::new(answer), waiting));
        Self { chain, queue }
    }

    /// Asks one question about one block.
    ///
    /// # Errors
    /// The error of the request that contained it.
    pub(super) async fn ask(&self, block: B256, question: Q) -> Result<A, RpcError> {
        let (reply, answer) = oneshot::channel();
        let ended = || RpcError::shape(self.chain, "the task that combines questions has ended");
        self.queue.send(PendingQuery { block, question, reply }).await.map_err(|_| ended())?;
        answer.await.map_err(|_| ended())?
    }
}

async fn gather<Q: Weigh + Clone + Send + Sync + 'static, A: Send + 'static>(
    chain: u64,
    config: BatchConfig,
    is_throttled: impl Fn() -> bool,
    answer: Arc<Answer<Q, A>>,
    mut queue: mpsc::Receiver<PendingQuery<Q, A>>,
) {
    let max_queries = config.max_queries;
    let mut gathered = Vec::with_capacity(max_queries);
    let permits = Arc::new(Semaphore::new(MAX_IN_FLIGHT as usize));
    while queue.recv_many(&mut gathered, max_queries).await > 0 {
        config.gathering.fill(&mut gathered, max_queries, &mut queue).await;
        let permit = Arc::new(acquire_permit(&permits, config, is_throttled(), &mut gathered, &mut queue).await);
        let mut by_block: BTreeMap<B256, Vec<PendingQuery<Q, A>>> = BTreeMap::new();
        for query in gathered.drain(..).filter(|query| !query.reply.is_closed()) {
            by_block.entry(query.block).or_default().push(query);
        }
        for (block, queries) in by_block {
            let answer = answer.clone();
            let permit = permit.clone();
            tokio::spawn(async move {
                answer_all(chain, block, queries, answer).await;
                drop(permit);
            });
        }
    }
}

/// Waits until another request may begin, and takes more questions meanwhile. `None` if the
/// next request is sent without a permit, because it is full or has waited too long.
async fn acquire_permit<T>(
    permits: &Arc<Semaphore>,
    config: BatchConfig,
    is_throttled: bool,
    gathered: &mut Vec<T>,
    queue: &mut mpsc::Receiver<T>,
) -> Option<OwnedSemaphorePermit> {
    let (needed, wait) = if is_throttled { (MAX_IN_FLIGHT, THROTTLED_WAIT) } else { (1, config.max_wait) };
    let until = Instant::now() + wait;
    while gathered.len() < config.max_queries {
        let room = config.max_queries - gathered.len();
        tokio::select! {
            biased;
            more = queue.recv_many(gathered, room) => if more == 0 { break },
            permit = permits.clone().acquire_many_owned(needed) => return permit.ok(),
            () = tokio::time::sleep_until(until) => break,
        }
    }
    None
}

/// Answers all questions, as many at once as their size allows. Unanswered ones are asked again. If the node
/// refuses a request, its queries are retried one by one, so that one cannot fail the others.
async fn answer_all<Q: Weigh + Clone + Send + Sync, A: Send>(
    chain: u64,
    block: B256,
    mut queries: Vec<PendingQuery<Q, A>>,
    answer: Arc<Answer<Q, A>>,
) {
    while !queries.is_empty() {
        let mut bytes = 0;
        let fits = |query: &&PendingQuery<Q, A>| {
            bytes += query.question.bytes();
            bytes <= MAX_BYTES
        };
        let count = queries.iter().take_while(fits).count().max(1);
        let questions = queries.iter().take(count).map(|query| query.question.clone()).collect();
        let answered = tokio::select! {
            answered = answer(block, questions) => answered,
            // Their slot is over, and the node must answer the next one's questions.
            _ = join_all(queries.iter_mut().map(|query| query.reply.closed())) => return,
        };
        match answered {
            Ok(answers) if answers.is_empty() => {
                let cause = "it gives a call too little gas to try the operation with what its policy allows";
                queries.remove(0).respond(Err(RpcError::shape(chain, cause)));
            }
            Ok(answers) => {
                let answered = answers.len().min(count);
                for (query, answer) in queries.drain(..answered).zip(answers) {
                    query.respond(Ok(answer));
                }
            }
            Err(RpcError::Reverted(_) | RpcError::Node { .. } | RpcError::TooLarge { .. }) if count > 1 => {
                let retries = queries.drain(..count).map(|query| {
                    let answer = answer(block, vec![query.question.clone()]);
                    async move {
                        let one = answer.await.and_then(|answers| {
                            answers.into_iter().next().ok_or_else(|| RpcError::shape(chain, "no answer"))
                        });
                        query.respond(one);
                    }
                });
                join_all(retries).await;
            }
            Err(error) => {
                for query in queries.drain(..count) {
                    query.respond(Err(error.clone()));
                }
            }
        }
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use std::sync::Mutex;
    use std::time::Duration;

    use alloy::primitives::Bytes;

    use super::*;

    impl Weigh for u64 {
        fn bytes(&self) -> usize {
            if *self == 999 { MAX_BYTES } else { 1 }
        }
    }

    const SOON: BatchConfig = BatchConfig {
        max_queries: 100,
        gathering: Gathering { quiet: Duration::from_millis(5), longest: Duration::from_millis(50) },
        max_wait: Duration::from_millis(50),
    };

    /// Doubles at most three numbers per request. 13 makes the whole request fail, and 0 needs more gas than there
    /// is.
    fn doubling(log: Arc<Mutex<Vec<Vec<u64>>>>) -> Coalescer<u64, u64> {
        Coalescer::start(
            1,
            SOON,
            || false,
            move |_, numbers| {
                log.lock().unwrap().push(numbers.clone());
                Box::pin(async move {
                    if numbers.contains(&13) {
                        return Err(RpcError::Reverted(Bytes::new()));
                    }
                    Ok(numbers.into_iter().take_while(|number| *number != 0).take(3).map(|number| 2 * number).collect())
                })
            },
        )
    }

    #[tokio::test(start_paused = true)]
    async fn each_caller_gets_its_own_answer() {
        let log = Arc::new(Mutex::new(Vec::new()));
        let together = doubling(log.clone());
        let answers = join_all((1..=7).map(|number| together.ask(B256::ZERO, number))).await;
        assert_eq!(answers.into_iter().map(Result::unwrap).collect::<Vec<_>>(), [2, 4, 6, 8, 10, 12, 14]);
        // Fewer requests than questions.
        assert!(log.lock().unwrap().len() < 7);
    }

    #[tokio::test(start_paused = true)]
    async fn a_busy_node_gets_one_request_for_all_waiting_queries() {
        let (begin, mut begun) = mpsc::unbounded_channel();
        let (free, busy) = tokio::sync::watch::channel(false);
        let patient = BatchConfig { max_wait: Duration::from_secs(600), ..SOON };
        let together = Coalescer::start(
            1,
            patient,
            || false,
            move |_, numbers: Vec<u64>| {
                begin.send(numbers.len()).unwrap();
                let mut busy = busy.clone();
                Box::pin(async move {
                    busy.wait_for(|free| *free).await.unwrap();
                    Ok(numbers)
                })
            },
        );
        let mut asked = Vec::new();
        for number in 0..MAX_IN_FLIGHT as u64 {
            asked.push(Box::pin(together.ask(B256::ZERO, number)));
            assert!(futures::poll!(asked.last_mut().unwrap()).is_pending());
            assert_eq!(begun.recv().await, Some(1));
        }
        for number in 10..14 {
            asked.push(Box::pin(together.ask(B256::ZERO, number)));
            assert!(futures::poll!(asked.last_mut().unwrap()).is_pending());
            // This pause ends the collection of an idle node's requests.
            tokio::time::sleep(2 * SOON.gathering.quiet).await;
        }
        free.send(true).unwrap();
        assert_eq!(begun.recv().await, Some(4));
        assert_eq!(join_all(asked).await.into_iter().map(Result::unwrap).collect::<Vec<_>>(), [0, 1, 10, 11, 12, 13]);
    }

    #[tokio::test(start_paused = true)]
    async fn a_node_that_does_not_answer_stops_no_other_question() {
        let (begin, mut begun) = mpsc::unbounded_channel();
        let together: Coalescer<u64, u64> = Coalescer::start(
            1,
            SOON,
            || false,
            move |_, numbers: Vec<u64>| {
                begin.send(()).unwrap();
                Box::pin(async move { if numbers.contains(&0) { std::future::pending().await } else { Ok(numbers) } })
            },
        );
        let together = Arc::new(together);
        for _ in 0..MAX_IN_FLIGHT {
            let together = together.clone();
            tokio::spawn(async move { together.ask(B256::ZERO, 0).await });
            begun.recv().await.unwrap();
        }
        assert_eq!(together.ask(B256::ZERO, 7).await.unwrap(), 7);
    }

    #[tokio::test(start_paused = true)]
    async fn a_failing_query_does_not_fail_others() {
        let together = doubling(Arc::default());
        let answers = join_all([5, 13, 0, 6].map(|number| together.ask(B256::ZERO, number))).await;
        let [five, thirteen, zero, six] = answers.try_into().unwrap();
        assert_eq!((five.unwrap(), six.unwrap()), (10, 12));
        assert!(matches!(thirteen, Err(RpcError::Reverted(_))) && zero.is_err());
    }

    #[tokio::test(start_paused = true)]
    async fn a_large_question_goes_alone() {
        let log = Arc::new(Mutex::new(Vec::new()));
        let together = doubling(log.clone());
        let answers = join_all([999, 1, 999, 2].map(|number| together.ask(B256::ZERO, number))).await;
        assert_eq!(answers.into_iter().map(Result::unwrap).collect::<Vec<_>>(), [1_998, 2, 1_998, 4]);
        assert!(log.lock().unwrap().iter().all(|numbers| !numbers.contains(&999) || numbers.len() == 1));
    }

    #[tokio::test(start_paused = true)]
    async fn abandoned_queries_are_dropped() {
        let (begin, mut begun) = mpsc::channel(1);
        let together: Coalescer<u64, u64> = Coalescer::start(
            1,
            SOON,
            || false,
            move |_, _| {
                let (held, gone) = oneshot::channel::<()>();
                begin.try_send(gone).unwrap();
                Box::pin(async move {
                    let _held = held;
                    std::future::pending::<Result<Vec<u64>, RpcError>>().await
                })
            },
        );
        let asker = tokio::spawn(async move { together.ask(B256::ZERO, 1).await });
        let gone = begun.recv().await.unwrap();
        asker.abort();
        assert!(tokio::time::timeout(Duration::from_secs(60), gone).await.unwrap().is_err());
    }

    #[tokio::test(start_paused = true)]
    async fn blocks_are_not_mixed() {
        let log = Arc::new(Mutex::new(Vec::new()));
        let together = doubling(log.clone());
        let ask = |number: u64| together.ask(B256::repeat_byte(number as u8 % 2), number);
        join_all((1..=4).map(ask)).await;
        assert!(log.lock().unwrap().iter().all(|numbers| numbers.iter().all(|n| n % 2 == numbers[0] % 2)));
    }
}
