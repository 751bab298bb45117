//! One endpoint: sends it requests within its limits, and records how it performs.

pub(crate) mod block_proof;
pub(crate) mod chain_id_check;
mod fault;
pub(crate) mod health;
mod kept_logs;
mod merging;
pub(crate) mod meters;
mod pace;
mod pacer;
mod proving;
mod quoting;
mod round_trips;
mod selection;
mod unbatched;
mod waiting;

use std::num::NonZeroU32;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, AtomicUsize, Ordering};
use std::time::{Duration, Instant};

use alloy::primitives::{Address, B256, U64};
use alloy::transports::http::reqwest::{self, StatusCode, header};
use parking_lot::{Mutex, MutexGuard};
use tokio::sync::Semaphore;

pub(crate) use self::fault::Fault;
use self::kept_logs::KeptLogs;
pub(crate) use self::kept_logs::excluded;
use self::merging::Queue;
use self::pacer::Pacer;
use self::quoting::{quote, without_credentials};
use self::round_trips::RoundTrips;
pub(crate) use self::selection::{batches, next};
use self::unbatched::{Form, may_concern_form};
use crate::endpoint::block_proof::BlockProofs;
use crate::endpoint::chain_id_check::{CHAIN_ID_TTL, ChainIdCheck};
use crate::endpoint::health::{Aside, Health, PauseReason};
use crate::endpoint::meters::Meters;
use crate::wire::http;
use crate::wire::jsonrpc::{self, Refusal, Reply};
use crate::wire::mock_transport::MockTransport;
use crate::wire::node_error::Kind;
use crate::wire::obstacle::Obstacle;
use crate::wire::page_size::Learned;
use crate::wire::refused::InParts;
use crate::wire::slow::Slow;
use crate::{Anchor, Request, RpcConfigError, RpcLimits, RpcUrl, at};

/// After this time, a request in the batch may be slow by itself. It is many times what an honest endpoint takes,
/// and a quarter of a short slot.
const SLOW_AFTER: Duration = Duration::from_millis(500);
/// If an endpoint returns a balance within this time, it is nearby and not overloaded, so the unanswered request is
/// slow by itself. Asking for its head would not show this, because an endpoint that is busy with calls still
/// returns its head.
const PROBE_TIMEOUT: Duration = Duration::from_millis(250);
/// From this round trip on, waiting batches are merged. A nearer endpoint answers a slot's batches one by one, which
/// keeps slow calls apart from the others.
const MERGING_FROM: Duration = Duration::from_millis(25);
/// The address whose balance is requested then.
const PROBE_ADDRESS: Address = Address::repeat_byte(0xff);

/// Follows the error of an endpoint that is on another chain while others work.
pub(crate) const LEFT_OUT: &str = "Until then it is left out: nothing is read from it or sent to it";

/// If a connection is closed on fewer requests than this, the batch size is not the reason.
const MIN_OVERSIZED_BATCH: usize = 50;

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

    /// Lowers the batch limit after a batch of this size was refused. `reported_limit` comes from the endpoint.
    fn lower_batch_limit(&self, asked: usize, reported_limit: Option<usize>) {
        let most = reported_limit.filter(|most| (1..asked).contains(most)).unwrap_or(asked / 2).max(1);
        if self.batch_limit.fetch_min(most, Ordering::Relaxed) > most {
            tracing::warn!(
                chain = self.chain,
                endpoint = self.name,
                most,
                "an endpoint accepts only smaller batches than configured; sending it smaller ones from now on"
            );
        }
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

    /// Waits for the answers. A batch that yields is cancelled if the endpoint answers a newer request first. A single request
    /// is never cancelled, but is then remembered as slow.
    async fn answers(&self, asked: &[&Request], yields: bool) -> Result<Vec<Reply>, Fault> {
        let block = if yields { asked.iter().find_map(|request| request.anchor.hash()) } else { None };
        let Some(block) = block else { return self.exchange_with_proofs(asked).await };
        let alone = sole_anchored(asked);
        let exchange = self.exchange_with_proofs(asked);
        tokio::pin!(exchange);
        tokio::select! {
            biased;
            outcome = &mut exchange => {
                if let (Some(alone), Ok(_)) = (alone, &outcome) {
                    self.slow.remove(alone);
                }
                return outcome;
            }
            () = self.overtaken(block) => {}
        }
        let Some(alone) = alone else { return Err(Fault::Overtaken) };
        self.slow.insert(alone);
        exchange.await
    }

    /// Returns when the endpoint promptly answers a newer request about the same block.
    async fn overtaken(&self, block: B256) {
        let balance = Request::balance(PROBE_ADDRESS, at(block));
        loop {
            tokio::time::sleep(SLOW_AFTER + self.round_trip()).await;
            self.pacer.wait(1).await;
            let answer = tokio::time::timeout(PROBE_TIMEOUT, self.exchange(&[&balance])).await;
            if answer.is_ok_and(|answer| answer.is_ok_and(|replies| matches!(replies.as_slice(), [Reply::Result(_)]))) {
                return;
            }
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

    /// The id of the endpoint's chain.
    pub(crate) async fn chain_id(&self) -> Result<u64, Fault> {
        let request = Request::chain_id();
        match self.exchange(&[&request]).await?.pop() {
            Some(Reply::Result(id)) => serde_json::from_str::<U64>(id.get())
                .map(|id| id.to())
                .map_err(|_| Fault::Garbled("eth_chainId is not a quantity".into())),
            _ => Err(Fault::Incomplete),
        }
    }

    /// Checks the endpoint's chain id; the endpoint is excluded while the id is wrong. Fails if it reports none.
    pub(crate) async fn verify_chain_id(&self) -> Result<(), Fault> {
        let was_on_wrong_chain = self.chain_id_check.wrong_chain().is_some();
        let found = self.chain_id().await.inspect_err(|fault| {
            if matches!(fault, Fault::Unreachable(..) | Fault::Status { .. }) {
                self.meters.up.set(0.0);
            }
        })?;
        match self.record_chain_id(found) {
            Err(fault) => self.fault(&fault),
            // An endpoint that fails other requests must answer those before it counts as healthy.
            Ok(()) if was_on_wrong_chain || self.trouble().is_none() => self.answered(),
            Ok(()) => {}
        }
        Ok(())
    }

    /// The error of an endpoint that is on another chain.
    pub(crate) fn wrong_chain_error(&self) -> Option<RpcConfigError> {
        let found = self.chain_id_check.wrong_chain()?;
        Some(RpcConfigError::WrongChain { expected: self.chain, endpoint: self.name.clone(), found })
    }

    /// Only an explicit other id counts: an endpoint without `eth_chainId` is accepted.
    fn check_chain(&self, reply: Option<Reply>) -> Result<(), Fault> {
        let Some(Reply::Result(id)) = reply else {
            return self.chain_id_check.wrong_chain().map_or(Ok(()), |found| Err(Fault::WrongChain(found)));
        };
        self.record_chain_id(serde_json::from_str::<U64>(id.get()).map_or(self.chain, |id| id.to()))
    }

    fn record_chain_id(&self, found: u64) -> Result<(), Fault> {
        if self.chain_id_check.record_chain_id(found, Instant::now())
            && let Some(error) = self.wrong_chain_error()
        {
            tracing::warn!("{error}. {LEFT_OUT}");
        }
        if found == self.chain { Ok(()) } else { Err(Fault::WrongChain(found)) }
    }

    /// Sends requests and returns the replies. If there are more than the endpoint accepts at once, which the
    /// checks around a single request may cause, it sends several batches.
    async fn exchange(&self, requests: &[&Request]) -> Result<Vec<Reply>, Fault> {
        let most = self.batch_limit();
        if requests.len() <= most {
            return self.exchange_at_once(requests).await;
        }
        let mut replies = Vec::with_capacity(requests.len());
        for part in requests.chunks(most) {
            replies.extend(self.exchange_at_once(part).await?);
        }
        Ok(replies)
    }

    async fn exchange_as(&self, form: Form, requests: &[&Request]) -> Result<Vec<Reply>, Fault> {
        let first = self.ids.fetch_add(requests.len() as u64, Ordering::Relaxed);
        let body = jsonrpc::body(requests, first).map_err(|error| Fault::Garbled(error.to_string()))?;
        let body = match form {
            Form::Array => body,
            Form::Object => body.trim_matches(['[', ']']).to_owned(),
        };
        self.meters.bytes.increment(body.len() as u64);
        let (status, answer) = match &self.transport {
            Transport::Http(http) => self.post(http, body, requests.len()).await?,
            Transport::Mock(chain) => {
                let answer = chain.answer(&self.url, body).await;
                (StatusCode::OK, answer.map_err(|cause| Fault::Unreachable(cause, None))?)
            }
        };
        self.meters.bytes.increment(answer.len() as u64);
        match jsonrpc::replies(&answer, first, requests.len()) {
            Ok(mut replies) => {
                for reply in &mut replies {
                    if let Reply::Error(error) = reply {
                        error.message = without_credentials(&error.message, &self.url);
                    }
                }
                Ok(replies)
            }
            Err(Refusal::InParts(InParts::TooLong)) => Err(Fault::TooLarge),
            Err(Refusal::InParts(InParts::TooMany(reported_limit))) => {
                self.lower_batch_limit(requests.len(), reported_limit);
                Err(Fault::TooMany)
            }
            // Some endpoints send JSON-RPC errors with an HTTP status, others only the status.
            Err(Refusal::Garbled(_)) if !status.is_success() => Err(Fault::status(status, &answer, &self.url)),
            Err(Refusal::Garbled(_)) if fault::is_web_page(&answer) => Err(Fault::WebPage),
            Err(Refusal::Garbled(cause)) => Err(Fault::Garbled(quote(&cause, &self.url))),
            Err(Refusal::Error(error)) if error.kind == Kind::RateLimit => Err(Fault::Limited(None)),
            Err(Refusal::Error(error)) => Err(Fault::Refused {
                cause: quote(&format!("{} {}", error.code, error.message), &self.url),
                may_concern_form: may_concern_form(&error),
            }),
        }
    }

    /// Posts a body with this many requests, and reads the answer.
    async fn post(
        &self,
        http: &reqwest::Client,
        body: String,
        requests: usize,
    ) -> Result<(StatusCode, Vec<u8>), Fault> {
        let sent = http.post(self.url.clone()).header(header::CONTENT_TYPE, "application/json").body(body).send();
        let mut response = match sent.await {
            Ok(response) => response,
            Err(error) => {
                // Older releases of Erigon report a batch that is too large in this way.
                if requests > MIN_OVERSIZED_BATCH
                    && http::root_cause(&error).contains("closed before message completed")
                {
                    self.lower_batch_limit(requests, None);
                    return Err(Fault::TooMany);
                }
                return Err(Fault::unreachable(error));
            }
        };
        let status = response.status();
        let wait =
            response.headers().get(header::RETRY_AFTER).and_then(|value| value.to_str().ok()?.trim().parse().ok());
        let wait = wait.map(Duration::from_secs);
        if status == StatusCode::TOO_MANY_REQUESTS || (status == StatusCode::SERVICE_UNAVAILABLE && wait.is_some()) {
            return Err(Fault::Limited(wait));
        }
        if status == StatusCode::PAYLOAD_TOO_LARGE {
            return Err(Fault::TooLarge);
        }
        let mut answer = Vec::new();
        while let Some(chunk) = response.chunk().await.map_err(Fault::unreachable)? {
            if answer.len() + chunk.len() > self.limits.response_bytes {
                return Err(Fault::TooLarge);
            }
            answer.extend_from_slice(&chunk);
        }
        Ok((status, answer))
    }
}

/// Number of requests that are added to these to check that the endpoint has their block.
pub(crate) fn guards(requests: &[&Request]) -> usize {
    if requests.iter().any(|request| matches!(request.anchor, Anchor::Chain(_))) { 2 } else { 0 }
}

/// The single request about a block, if there is exactly one. The others only check the block.
fn sole_anchored<'a>(asked: &[&'a Request]) -> Option<&'a Request> {
    let mut anchored = asked.iter().copied().filter(|request| request.anchor != Anchor::None);
    match (anchored.next(), anchored.next()) {
        (alone, None) => alone,
        _ => None,
    }
}
