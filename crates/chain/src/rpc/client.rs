//! JSON-RPC to one chain's endpoints, in batches.
//!
//! Endpoints are tried in the configured order, except those that are backing off or are missing the block
//! in question. If one does not answer, the next one is tried. For requests about no particular block, an
//! endpoint's error is final. For others, the endpoint may lack the block, so the next ones are tried too, and
//! all of them again if one reports that. Requests about no particular block that were sent together are answered by
//! one endpoint. A rate limit is waited for once no other endpoint is left.

mod balances;
pub(crate) mod call_each;
mod local_evm;
mod pin_agreement;
pub(crate) mod sharing;
pub(crate) mod state_reads;

use std::collections::HashMap;
use std::sync::Arc;
use std::time::Duration;

use alloy::eips::BlockNumHash;
use alloy::primitives::{Address, B256, Bytes};
use parking_lot::RwLock;
use serde_json::value::RawValue;

use self::pin_agreement::Agreed;
use self::sharing::{OtherUsers, Sharing};
use crate::endpoint::block_proof::{BlockProofs, HISTORY};
use crate::endpoint::health::Aside;
use crate::endpoint::{Endpoint, EndpointSettings, Fault, Sending, batches, excluded, guards, next, preferred};
use crate::evm::Evm;
use crate::rpc::arrivals::Arrivals;
use crate::wire::behind::{is_behind, lag_pauses};
use crate::wire::headers::Headers;
use crate::wire::jsonrpc::{Reply, block_hash};
use crate::wire::log_filter::cache::BlockLogs;
use crate::wire::obstacle::Obstacle;
use crate::wire::page_size::Learned;
use crate::wire::reading::Reading;
use crate::{Anchor, Answer, ChainConfig, LATEST, MockTransport, Request, RpcConfigError, RpcError, RpcLimits};

/// How long a search of history pauses for due work, and how often at most. So it gets a page every five seconds under any load.
const YIELD_PAUSE: Duration = Duration::from_millis(50);
const MAX_YIELDS: usize = 100;

/// A chain's endpoints.
#[derive(Debug)]
pub struct Rpc {
    chain: u64,
    pub(crate) endpoints: RwLock<Arc<[Endpoint]>>,
    batch: usize,
    timeout: Duration,
    pub(crate) limits: RpcLimits,
    agreed: tokio::sync::Mutex<Agreed>,
    pub(crate) mock_transport: Option<Arc<dyn MockTransport>>,
    pub(crate) headers: Arc<Headers>,
    pub(crate) block_proofs: Arc<BlockProofs>,
    pub(crate) block_logs: BlockLogs,
    /// The routine reads that wait for others.
    pub(crate) readings: Arrivals<Reading>,
    /// Notified when the endpoints may disagree with a subscription about the head.
    pub(crate) head_in_doubt: tokio::sync::Notify,
    /// Locked during a test for pruned logs.
    pub(crate) testing_logs: tokio::sync::Mutex<()>,
    /// Runs calls at pins and heads.
    pub(crate) evm: Option<Arc<Evm>>,
    /// Runs the queries of mirrors. Simulated chains deliver only the state that those watch.
    mirrored: Arc<Evm>,
    /// Set for a client that [`Self::sharing`] has made.
    sharing: Option<Sharing>,
}

/// What one endpoint's reply means for its request.
struct Interpreted {
    answer: Option<Answer>,
    /// Whether the answer stands. Otherwise the next endpoint is asked.
    is_final: bool,
    /// Whether the endpoint lacks the request's block.
    is_lagging: bool,
}

/// The time that a cheap request takes at the endpoint that is asked first.
#[must_use]
pub fn round_trip(rpc: &Rpc) -> Duration {
    preferred(&rpc.endpoints()).map_or(Duration::ZERO, Endpoint::round_trip)
}

/// The time until a request reaches that endpoint, with its wait for the rate limit.
#[must_use]
pub fn delivery_time(rpc: &Rpc) -> Duration {
    let time = |endpoint: &Endpoint| endpoint.queue_time() + endpoint.round_trip() / 2;
    preferred(&rpc.endpoints()).map_or(Duration::ZERO, time)
}

/// Whether recent batches have waited for that endpoint's rate limit.
#[must_use]
pub fn is_throttled(rpc: &Rpc) -> bool {
    preferred(&rpc.endpoints()).is_some_and(Endpoint::is_throttled)
}

/// Whether recent batches have waited for that endpoint's rate limit, or queued at its node.
#[must_use]
pub fn is_congested(rpc: &Rpc) -> bool {
    preferred(&rpc.endpoints()).is_some_and(Endpoint::is_congested)
}

/// Why the first endpoint has not answered its last request, if the cause is a known one.
#[must_use]
pub fn obstacle(rpc: &Rpc) -> Option<Obstacle> {
    rpc.endpoints().first()?.obstacle()
}

/// Waits until other requests leave a part of the endpoint's rate unused. Searches of history call it before each page.
pub async fn yield_to_due_work(rpc: &Rpc) {
    for _ in 0..MAX_YIELDS {
        if preferred(&rpc.endpoints()).is_none_or(Endpoint::has_spare_rate) {
            return;
        }
        tokio::time::sleep(YIELD_PAUSE).await;
    }
}

impl Rpc {
    /// Creates a client for the chain's endpoints. Sends nothing yet, because they may be down.
    ///
    /// # Errors
    /// When there is no endpoint, a URL is invalid, or a limit allows no requests.
    pub fn new(chain: u64, config: &ChainConfig) -> Result<Self, RpcConfigError> {
        Self::build(chain, config, None)
    }

    /// Creates a client for a simulated chain.
    ///
    /// # Errors
    /// As [`Self::new`].
    pub fn with_transport(
        chain: u64,
        config: &ChainConfig,
        mock_transport: Arc<dyn MockTransport>,
    ) -> Result<Self, RpcConfigError> {
        Self::build(chain, config, Some(mock_transport))
    }

    fn build(
        chain: u64,
        config: &ChainConfig,
        mock_transport: Option<Arc<dyn MockTransport>>,
    ) -> Result<Self, RpcConfigError> {
        metrics::counter!("ditto_rpc_pins_outvoted_total", "chain" => chain.to_string()).increment(0);
        let limits = config.limits;
        for (field, least, value) in [
            ("poll_ms", 1, config.poll_ms),
            ("batch", 1, config.batch as u64),
            ("timeout_ms", 1, config.timeout_ms),
            ("limits.batch_bytes", 1, limits.batch_bytes as u64),
            ("limits.queue", 1, limits.queue as u64),
            ("limits.patience_ms", 1, limits.patience_ms),
            ("limits.concurrency", 1, limits.concurrency as u64),
            ("limits.response_bytes", 1_024, limits.response_bytes as u64),
            ("limits.log_blocks", 1, limits.log_blocks),
            ("limits.backoff_ms", 1, limits.backoff_ms),
            ("limits.backoff_max_ms", limits.backoff_ms, limits.backoff_max_ms),
        ] {
            if value < least {
                return Err(RpcConfigError::Limit { chain, field, least });
            }
        }
        let timeout = Duration::from_millis(config.timeout_ms);
        let pace = match limits.requests_per_second {
            0 => usize::MAX,
            requests => requests as usize,
        };
        let batch = config.batch.min(pace);
        let headers = Arc::new(Headers::new(chain));
        let mirrored = Evm::new(chain, config.evm, limits.batch_bytes, headers.clone());
        let block_proofs = Arc::new(BlockProofs::new(chain, headers.clone()));
        let settings = EndpointSettings {
            chain,
            timeout,
            limits: &limits,
            batch,
            mock_transport: mock_transport.as_ref(),
            block_proofs: &block_proofs,
        };
        let endpoints = Endpoint::all(&config.rpc, settings)?;
        Ok(Self {
            chain,
            endpoints: RwLock::new(endpoints),
            batch,
            timeout,
            limits,
            agreed: Default::default(),
            evm: mock_transport.is_none().then(|| mirrored.clone()),
            mirrored,
            mock_transport,
            headers,
            block_proofs,
            testing_logs: Default::default(),
            block_logs: BlockLogs::default(),
            readings: Arrivals::default(),
            head_in_doubt: Default::default(),
            sharing: None,
        })
    }

    /// A client of the same endpoints whose reads share batches and answers. It is for reports, and never decides a run.
    #[must_use]
    pub fn sharing(&self, others: OtherUsers) -> Arc<Self> {
        Arc::new_cyclic(|rpc| Self {
            endpoints: RwLock::new(self.endpoints()),
            agreed: Default::default(),
            mock_transport: self.mock_transport.clone(),
            headers: self.headers.clone(),
            block_proofs: self.block_proofs.clone(),
            block_logs: BlockLogs::default(),
            readings: Arrivals::default(),
            head_in_doubt: Default::default(),
            testing_logs: Default::default(),
            evm: self.evm.clone(),
            mirrored: self.mirrored.clone(),
            sharing: Some(Sharing::new(rpc.clone(), others, self.limits.concurrency)),
            ..*self
        })
    }

    /// From now on, a [sharing](Self::sharing) client sends the concurrent view calls of these contracts as one request, because
    /// providers bill each request of a batch. Their results must not depend on the sender.
    pub fn combine_calls_of(&self, contracts: Vec<Address>) {
        if let Some(sharing) = &self.sharing
            && self.combines_calls()
        {
            *sharing.combined.lock() = contracts;
        }
    }

    /// The same client for answers that decide runs. Those about a block's state must prove that block, unless the
    /// configuration opts out.
    ///
    /// # Errors
    /// When the chain offers no proof. If no endpoint answers now, each request reports that later.
    pub async fn with_block_proofs(self: Arc<Self>, config: &ChainConfig) -> Result<Arc<Self>, RpcConfigError> {
        if config.unproved_state {
            return Ok(self);
        }
        self.block_proofs.require();
        let history = Request::code(HISTORY, LATEST);
        if self.ask_for::<Bytes>(history).await.is_ok_and(|code| code.is_empty()) {
            return Err(RpcConfigError::NoBlockProof { chain: self.chain });
        }
        Ok(self)
    }

    /// The chain's EIP-155 id, as configured.
    #[must_use]
    pub fn chain(&self) -> u64 {
        self.chain
    }

    /// Most requests in one batch.
    #[must_use]
    pub fn batch(&self) -> usize {
        self.batch
    }

    /// Number of endpoints.
    #[must_use]
    pub fn width(&self) -> usize {
        self.endpoints().len()
    }

    /// Limits that protect the endpoints.
    #[must_use]
    pub fn limits(&self) -> &RpcLimits {
        &self.limits
    }

    /// Sends many requests; the answers are in the same order.
    pub async fn ask_all(&self, requests: Vec<Request>) -> Vec<Answer> {
        match &self.sharing {
            Some(sharing) => Box::pin(sharing.ask_all(self, requests)).await,
            None => self.send_all(&requests).await,
        }
    }

    /// As [`Self::ask_all`], without the batches and answers that reads share.
    async fn send_all(&self, requests: &[Request]) -> Vec<Answer> {
        let own = futures::future::join_all(requests.iter().map(|request| self.answer(request))).await;
        let asked: Vec<&Request> =
            requests.iter().zip(&own).filter(|(_, own)| own.is_none()).map(|(request, _)| request).collect();
        // A batch that does not yield is never cancelled.
        let mut responses = self.ask_each(&asked, false).await.unwrap_or_default().into_iter();
        let answers = own.into_iter().map(|own| own.or_else(|| responses.next()));
        answers.map(|answer| answer.unwrap_or_else(|| Err(self.shape("no answer")))).collect()
    }

    /// Like [`Self::ask_all`], but always asks the endpoints. `None` if the batch `yields`, is about a block, and was cancelled
    /// because something in it is slow.
    pub(crate) async fn ask_each(&self, requests: &[&Request], yields: bool) -> Option<Vec<Answer>> {
        // Requests about different blocks may need different endpoints.
        let mut by_block: HashMap<Option<B256>, Vec<usize>> = HashMap::new();
        for (index, request) in requests.iter().enumerate() {
            by_block.entry(request.anchor.hash()).or_default().push(index);
        }
        let chunks: Vec<_> = by_block.into_values().flat_map(|indices| self.chunks(requests, indices)).collect();
        let asked = chunks.into_iter().map(|indices| async {
            let chunk: Vec<_> = indices.iter().filter_map(|index| requests.get(*index).copied()).collect();
            (self.ask_chunk(chunk, yields, None).await, indices)
        });
        let mut answers: Vec<Option<Answer>> = requests.iter().map(|_| None).collect();
        for (chunk, indices) in futures::future::join_all(asked).await {
            for (answer, index) in chunk?.into_iter().zip(indices) {
                if let Some(item) = answers.get_mut(index) {
                    *item = Some(answer);
                }
            }
        }
        Some(answers.into_iter().map(|answer| answer.unwrap_or_else(|| Err(self.shape("no answer")))).collect())
    }

    /// Divides the requests into batches.
    fn chunks(&self, requests: &[&Request], indices: Vec<usize>) -> Vec<Vec<usize>> {
        let all: Vec<_> = indices.iter().filter_map(|index| requests.get(*index).copied()).collect();
        let most = self.batch.saturating_sub(guards(&all)).max(1);
        let length = |index: &usize| requests.get(*index).map_or(0, |request| request.params.len());
        batches(&indices, most, self.limits.batch_bytes, length).into_iter().map(<[usize]>::to_vec).collect()
    }

    /// Sends requests that fit one batch and are about one block, to one endpoint after the other, or `only` to the
    /// one with this index. `None` when they were cancelled.
    pub(crate) async fn ask_chunk(
        &self,
        requests: Vec<&Request>,
        yields: bool,
        only: Option<usize>,
    ) -> Option<Vec<Answer>> {
        let endpoints = self.endpoints();
        let block = requests.first().and_then(|request| request.anchor.hash());
        // A request about no block may have an effect, so it is not sent twice.
        let yields = yields && block.is_some();
        let mut answers: Vec<Option<Answer>> = requests.iter().map(|_| None).collect();
        let mut open: Vec<usize> = (0..requests.len()).collect();
        let excluded = match only {
            Some(only) => (0..endpoints.len()).map(|index| index != only).collect(),
            None => excluded(&endpoints, &requests),
        };
        let mut tried = excluded.clone();
        let mut limited = vec![false; endpoints.len()];
        let mut sending = Sending { yields, waits: excluded.iter().filter(|is_excluded| !**is_excluded).count() == 1 };
        let mut last = None;
        let mut lag_pauses = lag_pauses();
        let mut lags = false;
        while !open.is_empty() {
            let Some((endpoint, at)) = next(&endpoints, block, &tried) else {
                if std::mem::take(&mut lags)
                    && let Some(pause) = lag_pauses.next()
                {
                    tokio::time::sleep(pause).await;
                    tried.clone_from(&excluded);
                    continue;
                }
                if sending.waits || !limited.contains(&true) {
                    break;
                }
                sending.waits = true;
                tried = limited.iter().map(|is_limited| !is_limited).collect();
                continue;
            };
            if let Some(tried) = tried.get_mut(at) {
                *tried = true;
            }
            let asked: Vec<_> = open.iter().filter_map(|index| requests.get(*index).copied()).collect();
            let fits = asked.len() <= endpoint.capacity(&asked);
            let result = if fits { self.ask_endpoint(endpoint, &asked, sending).await } else { Err(Fault::TooMany) };
            match result {
                Ok(replies) => {
                    let mut left = Vec::new();
                    for (index, reply) in open.into_iter().zip(replies) {
                        if let (Reply::Result(block), Some(request)) = (&reply, requests.get(index))
                            && request.method.starts_with("eth_getBlockBy")
                        {
                            self.headers.insert(block);
                        }
                        let Interpreted { answer, is_final, is_lagging } = self.interpret(reply, block.is_some());
                        lags |= is_lagging;
                        if !is_final {
                            left.push(index);
                        }
                        // An endpoint's own error is kept, in case no other has a better answer.
                        if let (Some(entry), Some(answer)) = (answers.get_mut(index), answer)
                            && (is_final || entry.is_none())
                        {
                            *entry = Some(answer);
                        }
                    }
                    open = left;
                }
                Err(fault @ (Fault::TooLarge | Fault::TooMany)) if asked.len() > 1 => {
                    let half = asked.len().div_ceil(2);
                    let most = if matches!(fault, Fault::TooMany) { endpoint.capacity(&asked).min(half) } else { half };
                    let parts = asked.chunks(most).map(|part| Box::pin(self.ask_chunk(part.to_vec(), yields, only)));
                    let parts = futures::future::join_all(parts).await.into_iter().collect::<Option<Vec<_>>>()?;
                    for (index, answer) in std::mem::take(&mut open).into_iter().zip(parts.into_iter().flatten()) {
                        if let Some(entry) = answers.get_mut(index) {
                            *entry = Some(answer);
                        }
                    }
                }
                // The batch would delay the next endpoint as well. That one gets the parts first, because this one
                // pauses.
                Err(Fault::Overtaken) => return None,
                Err(fault) => {
                    limited[at] = matches!(fault, Fault::Limited(_));
                    last = Some(fault);
                }
            }
        }
        if block.is_some() && !open.is_empty() {
            self.head_in_doubt.notify_one();
        }
        let missing = self.failure(&endpoints, block, last);
        Some(answers.into_iter().map(|answer| answer.unwrap_or_else(|| Err(missing.clone()))).collect())
    }

    /// Interprets the reply to a request, which `is_anchored` if it is about a block.
    fn interpret(&self, reply: Reply, is_anchored: bool) -> Interpreted {
        // Without an anchor, `null` may be the answer, but an unknown block still shows a lagging backend.
        let is_lagging = (is_anchored || matches!(reply, Reply::Error(_))) && is_behind(&reply);
        let answer = match reply {
            // At an existing block, every request has a value.
            Reply::Result(result) if is_anchored && result.get() == "null" => None,
            Reply::Result(result) => Some(Ok(result)),
            Reply::Error(error) => Some(Err(RpcError::from_node_error(self.chain, &error))),
            Reply::None => None,
        };
        let is_final = match &answer {
            Some(Ok(_) | Err(RpcError::Reverted(_))) => true,
            Some(Err(_)) => !is_anchored && !is_lagging,
            None => false,
        };
        Interpreted { answer, is_final, is_lagging }
    }

    /// Sends requests to one endpoint. If some are by number, the endpoint must show before and after them that it
    /// has the anchored block.
    async fn ask_endpoint(
        &self,
        endpoint: &Endpoint,
        requests: &[&Request],
        sending: Sending,
    ) -> Result<Vec<Reply>, Fault> {
        let anchor = requests.iter().find_map(|request| match request.anchor {
            Anchor::Chain(block) => Some(block),
            _ => None,
        });
        let together = requests.iter().all(|request| request.anchor == Anchor::None);
        let replies = match anchor {
            None => endpoint.send(requests, sending).await?,
            Some(block) => {
                let guard = Request::block(block.number);
                let mut asked = Vec::with_capacity(requests.len() + 2);
                asked.push(&guard);
                asked.extend(requests);
                asked.push(&guard);
                let mut replies = endpoint.send(&asked, sending).await?;
                let after = replies.pop();
                let before = if replies.is_empty() { None } else { Some(replies.remove(0)) };
                for guard_reply in [before, after] {
                    let hash = match &guard_reply {
                        Some(Reply::Result(guard_reply)) => block_hash(guard_reply),
                        _ => None,
                    };
                    if hash != Some(block.hash) {
                        let why = if hash.is_some() { Aside::Contradicts } else { Aside::Unknown };
                        endpoint.set_aside(block.hash, why);
                        // `null` is how an endpoint reports a missing block.
                        let lags = guard_reply.as_ref().is_some_and(is_behind);
                        let reply = if lags { Reply::Result(RawValue::NULL.to_owned()) } else { Reply::None };
                        return Ok(vec![reply; requests.len()]);
                    }
                }
                replies
            }
        };
        let missing = replies.iter().any(|reply| matches!(reply, Reply::None));
        if missing {
            endpoint.fault(&Fault::Incomplete);
            // Requests that were sent together are answered by a single endpoint.
            if together {
                return Err(Fault::Incomplete);
            }
        }
        Ok(replies)
    }

    /// What is known about the range limit of the endpoint that is asked first.
    pub(crate) fn page_size(&self) -> Learned {
        preferred(&self.endpoints()).map_or_default(|endpoint| endpoint.page_size.clone())
    }

    /// Why a request has no answer from any endpoint.
    fn failure(&self, endpoints: &[Endpoint], block: Option<B256>, last: Option<Fault>) -> RpcError {
        match (last, block) {
            (Some(Fault::TooLarge), _) => RpcError::TooLarge { chain: self.chain, limit: self.limits.response_bytes },
            (None, Some(block)) => RpcError::NoBlock { chain: self.chain, block },
            (last, _) => RpcError::Transport {
                chain: self.chain,
                urls: endpoints.iter().map(|endpoint| endpoint.name.as_str()).collect::<Vec<_>>().join(", "),
                cause: last.map_or_else(|| "their answers were incomplete".into(), |fault| fault.to_string()),
            },
        }
    }

    /// Answers a request without an endpoint: for a known block, or for the state at a pin or head that this process can
    /// compute.
    pub(crate) async fn answer(&self, request: &Request) -> Option<Answer> {
        if let Some(block) = self.headers.answer(request) {
            return Some(Ok(block));
        }
        // A report beside a node reads state that the node lacks, which would arrive one round trip after another.
        if self.sharing.as_ref().is_some_and(|sharing| sharing.others == OtherUsers::Node) {
            return None;
        }
        self.evm.as_ref()?.answer(&self.endpoints(), request).await
    }

    /// Whether a block is an ancestor of another, by the cached headers; `None` if they are insufficient.
    #[must_use]
    pub fn descends(&self, block: BlockNumHash, from: BlockNumHash) -> Option<bool> {
        self.headers.descends(block, from)
    }

    /// Longest duration of one request.
    pub(crate) fn timeout(&self) -> Duration {
        self.timeout
    }
}
