//! One endpoint: sends it requests within its limits, and records how it performs.

pub(crate) mod block_proof;
pub(crate) mod chain_id_check;
mod exchange;
mod fault;
pub(crate) mod health;
mod kept_logs;
mod merging;
pub(crate) mod meters;
mod overtaking;
mod pace;
mod pacer;
mod proving;
mod quoting;
mod round_trips;
mod selection;
mod unbatched;
mod waiting;
mod wrong_chain;

use std::num::NonZeroU32;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, AtomicUsize, Ordering};
use std::time::{Duration, Instant};

use alloy::primitives::B256;
use alloy::transports::http::reqwest;
use parking_lot::{Mutex, MutexGuard};
use tokio::sync::Semaphore;

pub(crate) use self::fault::Fault;
use self::kept_logs::KeptLogs;
pub(crate) use self::kept_logs::excluded;
use self::merging::Queue;
use self::pacer::Pacer;
use self::round_trips::RoundTrips;
pub(crate) use self::selection::{batches, next, preferred};
pub(crate) use self::wrong_chain::LEFT_OUT;
use crate::endpoint::block_proof::BlockProofs;
use crate::endpoint::chain_id_check::{CHAIN_ID_TTL, ChainIdCheck};
use crate::endpoint::health::{Aside, Health, PauseReason};
use crate::endpoint::meters::Meters;
use crate::wire::http;
use crate::wire::jsonrpc::Reply;
use crate::wire::mock_transport::MockTransport;
use crate::wire::obstacle::Obstacle;
use crate::wire::page_size::Learned;
use crate::wire::slow::Slow;
use crate::{Anchor, Request, RpcConfigError, RpcLimits, RpcUrl};

/// From this round trip on, waiting batches are merged. A nearer endpoint answers a slot's batches one by one, which
/// keeps slow calls apart from the others.
const MERGING_FROM: Duration = Duration::from_millis(25);

/// How a batch is sent.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Sending {
    /// It is cancelled when newer requests are answered first.
    pub yields: bool,
    /// It waits at a rate limit, instead of leaving the requests to another endpoint.
    pub waits: bool,
}

impl Sending {
    pub(crate) const PATIENT: Self = Self { yields: false, waits: true };
}

/// The settings that all endpoints of a chain share.
#[derive(Clone, Copy)]
pub(crate) struct EndpointSettings<'a> {
    pub chain: u64,
    pub timeout: Duration,
    pub limits: &'a RpcLimits,
    /// Most requests in a batch.
    pub batch: usize,
    pub mock_transport: Option<&'a Arc<dyn MockTransport>>,
    pub block_proofs: &'a Arc<BlockProofs>,
}

/// The connection to an endpoint.
enum Transport {
    Http(reqwest::Client),
    /// A simulation answers instead.
    Mock(Arc<dyn MockTransport>),
}

pub(crate) struct Endpoint {
    chain: u64,
    /// Host and port, for display. The URL may contain credentials.
    pub(crate) name: String,
    pub(crate) url: reqwest::Url,
    transport: Transport,
    block_proofs: Arc<BlockProofs>,
    limits: RpcLimits,
    permits: Semaphore,
    /// One permit fewer, for requests about a block: untrusted calls may be slow, and must not delay head requests.
    block_permits: Semaphore,
    /// The batches that wait for one of `block_permits`, and may be merged to share it.
    queue: Queue,
    round_trips: RoundTrips,
    pacer: Arc<Pacer>,
    pub(crate) page_size: Learned,
    pub(crate) kept_logs: Mutex<KeptLogs>,
    health: Mutex<Health>,
    /// The last fault since the endpoint last answered.
    trouble: Mutex<Option<(String, Option<Obstacle>)>>,
    /// Most requests in a batch: the configured number, or less if the endpoint refused that.
    batch_limit: AtomicUsize,
    refuses_batches: AtomicBool,
    pub(crate) slow: Slow,
    /// The endpoint returned state that contradicts the block's header, so it is no longer used for state.
    false_state: AtomicBool,
    pub(crate) chain_id_check: ChainIdCheck,
    ids: AtomicU64,
    meters: Meters,
}

impl Drop for Endpoint {
    /// A reload replaced the endpoint: nobody uses it any more, so its alert must not remain. A new endpoint with
    /// the same name sets the gauge again with its first answer.
    fn drop(&mut self) {
        self.meters.up.set(f64::NAN);
    }
}

impl std::fmt::Debug for Endpoint {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str(&self.name)
    }
}

impl Endpoint {
    /// A chain's endpoints, in the order of their URLs.
    pub(crate) fn all(urls: &[RpcUrl], settings: EndpointSettings<'_>) -> Result<Arc<[Self]>, RpcConfigError> {
        if urls.is_empty() {
            return Err(RpcConfigError::NoEndpoint { chain: settings.chain });
        }
        urls.iter().enumerate().map(|(index, url)| Self::new(index, url, urls, settings)).collect()
    }

    /// The endpoint at `url`, which has this index among `all` URLs of the chain.
    fn new(index: usize, url: &RpcUrl, all: &[RpcUrl], settings: EndpointSettings<'_>) -> Result<Self, RpcConfigError> {
        let EndpointSettings { chain, timeout, limits, batch, mock_transport, block_proofs } = settings;
        let wrong = |cause: String| RpcConfigError::Url { chain, index, cause };
        if !url.expose().contains("://") {
            return Err(wrong("write http:// or https:// before it".into()));
        }
        let url: reqwest::Url = url.expose().parse().map_err(|error| wrong(format!("{error}")))?;
        if !matches!(url.scheme(), "http" | "https") {
            return Err(wrong("the scheme must be http or https".into()));
        }
        let transport = match mock_transport {
            Some(mock_transport) => Transport::Mock(mock_transport.clone()),
            None => http::client(&url, timeout).map(Transport::Http).map_err(|error| RpcConfigError::Client {
                chain,
                index,
                cause: error.to_string(),
            })?,
        };
        let host = url.host_str().unwrap_or("?");
        let name = format!("{host}:{}", url.port_or_known_default().unwrap_or_default());
        // Two entries with the same host are distinguished by their index in the list.
        let shares_host = all.iter().enumerate().any(|(other, entry)| {
            other != index
                && entry.expose().parse::<reqwest::Url>().is_ok_and(|entry| {
                    entry.host_str() == url.host_str() && entry.port_or_known_default() == url.port_or_known_default()
                })
        });
        let name = if shares_host { format!("{name}#{index}") } else { name };
        let meters = Meters::new(chain, &name, &Fault::KINDS);
        Ok(Self {
            chain,
            name,
            url,
            transport,
            block_proofs: block_proofs.clone(),
            limits: *limits,
            permits: Semaphore::new(limits.concurrency),
            block_permits: Semaphore::new(limits.concurrency.saturating_sub(1).max(1)),
            queue: Queue::new(limits.batch_bytes),
            round_trips: RoundTrips::default(),
            pacer: Pacer::new(NonZeroU32::new(limits.requests_per_second), meters.paced.clone()),
            page_size: Learned::default(),
            kept_logs: Mutex::default(),
            health: Mutex::new(Health::new(limits)),
            trouble: Mutex::default(),
            batch_limit: AtomicUsize::new(batch),
            refuses_batches: AtomicBool::new(false),
            slow: Slow::default(),
            false_state: AtomicBool::new(false),
            // A simulated chain never changes its id, and simulations must be deterministic.
            chain_id_check: ChainIdCheck::new(
                chain,
                if mock_transport.is_some() { Duration::MAX } else { CHAIN_ID_TTL },
            ),
            ids: AtomicU64::new(1),
            meters,
        })
    }

    pub(crate) fn health(&self) -> MutexGuard<'_, Health> {
        self.health.lock()
    }

    /// Why the endpoint does not answer, with its name; `None` while it does.
    pub(crate) fn trouble(&self) -> Option<String> {
        let trouble = self.trouble.lock();
        trouble.as_ref().map(|(trouble, _)| format!("{}: {trouble}", self.name))
    }

    /// The cause of the last fault, if it is a known one.
    pub(crate) fn obstacle(&self) -> Option<Obstacle> {
        self.trouble.lock().as_ref()?.1
    }

    pub(crate) fn has_false_state(&self) -> bool {
        self.false_state.load(Ordering::Relaxed)
    }

    /// Records that the endpoint returned false state. Returns whether that is the first time.
    pub(crate) fn mark_false_state(&self) -> bool {
        self.meters.false_state.increment(1);
        !self.false_state.swap(true, Ordering::Relaxed)
    }

    fn set_trouble(&self, fault: Option<&Fault>) {
        *self.trouble.lock() = fault.map(|fault| (fault.to_string(), fault.obstacle()));
    }

    /// Most requests in a batch.
    pub(crate) fn batch_limit(&self) -> usize {
        self.batch_limit.load(Ordering::Relaxed)
    }

    /// How many of these requests fit one batch: two more are needed to check the block if there are requests by
    /// number.
    pub(crate) fn capacity(&self, requests: &[&Request]) -> usize {
        self.batch_limit().saturating_sub(guards(requests)).max(1)
    }

    /// Sends requests as soon as the limits allow, and records how the endpoint performs. The replies are in the
    /// order of the requests.
    pub(crate) async fn send(&self, requests: &[&Request], sending: Sending) -> Result<Vec<Reply>, Fault> {
        if requests.iter().all(|request| request.anchor == Anchor::None) {
            return self.send_batch(requests, sending).await;
        }
        // With a distant endpoint, a batch holds its permit mostly for network latency, so merging raises throughput.
        let may_merge = self.block_permits.available_permits() == 0
            && self.round_trip() >= MERGING_FROM
            && !requests.iter().any(|request| self.slow.contains(request));
        if may_merge && let Some(replies) = Box::pin(self.send_merged(requests, sending)).await {
            return Ok(replies);
        }
        // The semaphores are never closed.
        let _permit = self.block_permits.acquire().await;
        self.send_batch(requests, sending).await
    }

    /// Sends requests merged with other waiting ones. `None` if that fails: each caller then sends its own, and gets its own error.
    async fn send_merged(&self, requests: &[&Request], sending: Sending) -> Option<Vec<Reply>> {
        let send = |merged: Vec<Request>| async move {
            let merged: Vec<&Request> = merged.iter().collect();
            self.send_batch(&merged, Sending { yields: false, ..sending }).await.ok()
        };
        self.queue.send(requests, &self.block_permits, self.batch_limit(), send).await
    }

    /// The time that its quickest recent answer took.
    pub(crate) fn round_trip(&self) -> Duration {
        self.round_trips.shortest()
    }

    /// Sends a batch once.
    async fn attempt(&self, requests: &[&Request], yields: bool) -> Result<Vec<Reply>, Fault> {
        let chain_id = Request::chain_id();
        let mut asked = requests.to_vec();
        let is_on_wrong_chain = self.chain_id_check.wrong_chain().is_some();
        // A request for the chain's id is checked by its caller.
        let needs_check = is_on_wrong_chain
            || (!self.chain_id_check.is_right(Instant::now())
                && requests.iter().all(|request| request.method != chain_id.method));
        // If the chain id is in doubt, verify it before sending anything else.
        let in_doubt = is_on_wrong_chain || requests.iter().any(|request| request.method == "eth_sendRawTransaction");
        // This request also counts towards the limit.
        let checks_in_batch = needs_check && !in_doubt && asked.len() < self.batch_limit();
        if checks_in_batch {
            asked.push(&chain_id);
        }
        self.pacer.wait(asked.len() + usize::from(needs_check && !checks_in_batch)).await;
        let began = Instant::now();
        let first = if needs_check && !checks_in_batch {
            self.exchange(&[&chain_id]).await.and_then(|mut replies| self.check_chain(replies.pop()))
        } else {
            Ok(())
        };
        let answers = match first {
            Ok(()) => self.answers(&asked, yields).await,
            Err(fault) => Err(fault),
        };
        let outcome = answers.and_then(|mut replies| {
            if checks_in_batch {
                self.check_chain(replies.pop())?;
            }
            let is_refused = !replies.is_empty() && replies.iter().all(Reply::is_rate_limit);
            if is_refused { Err(Fault::Limited(None)) } else { Ok(replies) }
        });
        self.meters.seconds.record(began.elapsed().as_secs_f64());
        self.meters.count(self.chain, &asked);
        match &outcome {
            Ok(replies) => {
                self.round_trips.record(began.elapsed(), Instant::now());
                self.answered();
                let served = replies.iter().filter(|reply| !reply.is_rate_limit()).count();
                self.pacer.answered(served);
                if served < replies.len() {
                    self.fault(&Fault::Limited(None));
                }
            }
            Err(fault) => self.fault(fault),
        }
        outcome
    }

    fn answered(&self) {
        self.meters.up.set(1.0);
        self.set_trouble(None);
        if self.health().answered() {
            tracing::info!(chain = self.chain, endpoint = self.name, "an endpoint answers again");
        }
    }

    /// Records a fault.
    pub(crate) fn fault(&self, fault: &Fault) {
        if let Some(counter) = self.meters.failures.get(fault.kind()) {
            counter.increment(1);
        }
        let (reason, asked) = match fault {
            // The endpoint works, but not for this many requests at once.
            Fault::TooLarge | Fault::TooMany => return,
            Fault::Limited(asked) => (PauseReason::Limited, *asked),
            _ => (PauseReason::Failed, None),
        };
        if reason == PauseReason::Failed {
            self.meters.up.set(0.0);
        }
        if !matches!(fault, Fault::Overtaken) {
            self.set_trouble(Some(fault));
        }
        let was_healthy = self.health().failed(reason, asked, Instant::now());
        if reason == PauseReason::Limited {
            if self.pacer.refused() {
                tracing::warn!(chain = self.chain, endpoint = self.name, %fault, "slowing down requests to an endpoint");
            }
            return;
        }
        // An endpoint on another chain has a message of its own.
        if was_healthy && !matches!(fault, Fault::WrongChain(_)) {
            tracing::warn!(chain = self.chain, endpoint = self.name, %fault, "an endpoint failed; pausing requests to it");
        }
    }

    /// Stops using the endpoint for this block.
    pub(crate) fn set_aside(&self, block: B256, why: Aside) {
        let is_new = self.health().set_aside(block, why, Instant::now());
        if !is_new {
            return;
        }
        if let Some(counter) = self.meters.aside.get(why as usize) {
            counter.increment(1);
        }
        let chain = self.chain;
        let endpoint = &self.name;
        let why = why.label();
        tracing::warn!(chain, endpoint, %block, why, "an endpoint is set aside: it does not have the pinned block");
    }
}

/// Number of requests that are added to these to check that the endpoint has their block.
pub(crate) fn guards(requests: &[&Request]) -> usize {
    if requests.iter().any(|request| matches!(request.anchor, Anchor::Chain(_))) { 2 } else { 0 }
}
