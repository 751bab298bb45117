//! Runs calls at pins and heads in this process, so that a node only has to deliver state.
//!
//! ```text
//!   Heads::pin ──► prepare   one batch prefetches the state that recent calls read
//!   Heads      ──► follow    the same for a new head, when the first call asks about it
//!   Rpc, Batcher ► answer    runs the call on that state (`ditto_evm`)
//!                    │       missing state is loaded, for all calls together, and the call runs again
//!                    └─► None: the node is asked, as without this module
//! ```
//!
//! A local answer equals that of the node's `eth_call`, so operators may use either. This is checked continuously: at
//! every pin, the node's EVM rules are probed ([`fork_guard`]) and a random contract is proved against the header's
//! state root ([`proofs`]). Some calls are also compared with the node's answer ([`compare`]).

mod backoff;
mod blocks;
mod client;
mod compare;
mod fork_guard;
mod layouts;
mod load;
pub mod mirror;
mod pinned;
mod processors;
mod proofs;
mod recent;
mod rounds;
mod source;
mod storage;
mod support;

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::time::{Duration, Instant};

use alloy::primitives::{B256, Bytes};
use ditto_evm::{Block, Call, Code, Elsewhere, GasProfile, Limits, Rules, StateKey, Step};
pub use layouts::Sender;
use metrics::Counter;
use parking_lot::Mutex;
pub use support::OwnCalls;
use tokio::sync::{OnceCell, Semaphore};
use tokio_util::task::AbortOnDropHandle;

use self::backoff::Backoff;
use self::blocks::Blocks;
use self::client::{Client, detect_client};
use self::compare::{Checks, Kind};
use self::fork_guard::ForkGuard;
use self::load::{Codes, load};
use self::pinned::{Base, Pinned};
use self::processors::Processors;
use self::proofs::{Claim, Proof, ProofTarget};
use self::rounds::{Answered, Ended, Rounds};
use self::source::{LoadError, Source};
use crate::config::{CallsAt, EvmConfig};
use crate::endpoint::Endpoint;
use crate::wire::headers::Headers;
use crate::wire::slow::Slow;
use crate::wire::state_calls::as_call;
use crate::{Anchor, Answer, Request, RpcError};

/// Pins whose state is kept: those of the slots in progress, and of operations that are still valid.
const PINS: usize = 6;
/// Heads whose state is kept. Few suffice, because callers query a head as soon as it arrives.
const HEADS: usize = 3;
/// How often a call may run before the node answers it. Each time after the first is a round trip.
const ROUNDS: usize = 6;
/// How often more state is loaded after that, so that the next pin has all of it.
const LEARNING_ROUNDS: usize = 16;
/// [`LEARNING_ROUNDS`] for dry runs, which may be heavy. A new operator's first one needs a round or two more than it gets.
const LEARNING_DRY_RUN_ROUNDS: usize = 3;
/// How long calls wait for the first state of a block. After that the node runs them, so that a slot is not lost.
const PATIENCE: Duration = Duration::from_secs(1);
/// A call that takes longer goes to the node next time: anybody may publish a workflow with such calls. Trying the largest
/// batch of operations takes a tenth of it.
const SLOW_CALL: Duration = Duration::from_millis(250);
/// As much gas as anvil gives a call that names none: a block's. Nodes of public chains give 50 million.
const LIMITS: Limits = Limits { gas: 100_000_000, memory: 32 << 20, returned: 4 << 20 };
/// Most calls in learning rounds at the same time.
const MAX_LEARNING_CALLS: usize = 8;
/// Most cached override codes. Dry runs use two, and tests a few more.
const MAX_OVERRIDE_CODES: usize = 16;
/// Pins without proofs after an endpoint has refused one: many serve them for their latest block alone, or not at all.
const PINS_WITHOUT_PROOF: u64 = 100;

/// A chain's calls in this process.
pub(crate) struct Evm {
    chain: u64,
    batch_bytes: usize,
    headers: Arc<Headers>,
    client: OnceCell<Client>,
    pins: Blocks,
    /// Far fewer calls are about these, and they read other state.
    heads: Blocks,
    codes: Codes,
    /// The analysed override codes of dry runs.
    override_codes: Mutex<Vec<Code>>,
    processors: Processors,
    /// Calls that took [`SLOW_CALL`]. A node can isolate them; locally they would delay all other calls.
    slow: Slow,
    learning: Semaphore,
    /// The node runs all calls for a while.
    backoff: Backoff,
    fork: ForkGuard,
    checks: Checks,
    /// The next pin with a proof.
    proof_at: AtomicU64,
    /// How often a proof or a comparison has contradicted an endpoint's state.
    disproved: AtomicU64,
    /// The node answers all calls until the next start.
    is_disabled: AtomicBool,
    answered: Counter,
    repeated: Counter,
    asked: Counter,
}

/// Why the node answers a call.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum AtNode {
    /// Its block is not among the recent pins and heads.
    Block,
    /// No endpoint gave its state.
    State,
    /// State was still missing after the last round.
    Rounds,
    /// It took long before.
    Slow,
    Engine(Elsewhere),
}

impl AtNode {
    fn label(self) -> &'static str {
        match self {
            Self::Block => "block",
            Self::State | Self::Rounds => "state",
            Self::Slow => "slow",
            Self::Engine(reason) => reason.label(),
        }
    }
}

fn at_node(chain: u64, reason: AtNode) -> Counter {
    let labels = [("chain", chain.to_string()), ("reason", reason.label().to_owned())];
    metrics::counter!("ditto_evm_node_calls_total", &labels)
}

/// A call's return data, or its revert data.
type Returned = Result<Bytes, Bytes>;

impl std::fmt::Debug for Evm {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Evm").field("chain", &self.chain).finish_non_exhaustive()
    }
}

impl Evm {
    pub(crate) fn new(chain: u64, config: EvmConfig, batch_bytes: usize, headers: Arc<Headers>) -> Arc<Self> {
        let reasons =
            Elsewhere::ALL.map(AtNode::Engine).into_iter().chain([AtNode::Block, AtNode::State, AtNode::Slow]);
        for reason in reasons {
            at_node(chain, reason).increment(0);
        }
        let threads = std::thread::available_parallelism().map_or(1, usize::from);
        let label = chain.to_string();
        let counter = |counter: Counter| {
            counter.increment(0);
            counter
        };
        Arc::new(Self {
            chain,
            batch_bytes,
            headers,
            client: OnceCell::new(),
            pins: Blocks::new(PINS, config.places),
            heads: Blocks::new(HEADS, config.places),
            codes: Codes::default(),
            override_codes: Mutex::default(),
            processors: Processors::new(threads),
            slow: Slow::default(),
            learning: Semaphore::new(MAX_LEARNING_CALLS),
            backoff: Backoff::default(),
            fork: ForkGuard::new(chain),
            checks: Checks::new(chain, config.compare),
            proof_at: AtomicU64::new(0),
            disproved: AtomicU64::new(0),
            is_disabled: AtomicBool::new(config.calls == CallsAt::Node),
            answered: counter(metrics::counter!("ditto_evm_calls_total", "chain" => label.clone())),
            repeated: counter(metrics::counter!("ditto_evm_repeated_total", "chain" => label.clone())),
            asked: counter(metrics::counter!("ditto_evm_state_requests_total", "chain" => label)),
        })
    }

    fn source(&self, endpoints: &Arc<[Endpoint]>) -> Source {
        Source { endpoints: endpoints.clone(), batch_bytes: self.batch_bytes, asked: self.asked.clone() }
    }

    /// Begins to load a new pin's state. Needs a tokio runtime.
    pub(crate) fn prepare(self: &Arc<Self>, endpoints: &Arc<[Endpoint]>, block: B256) {
        if self.runs_calls() && !self.backoff.is_active(Instant::now()) {
            self.begin_to_load(endpoints, block);
        }
    }

    fn begin_to_load(self: &Arc<Self>, endpoints: &Arc<[Endpoint]>, block: B256) {
        let Some(pinned) = self.pins.add(block) else { return };
        let evm = self.clone();
        let source = self.source(endpoints);
        tokio::spawn(async move {
            // `pinned.base` keeps the error, and later calls report it.
            evm.base(&source, &pinned).await.ok();
        });
    }

    /// Lets calls at this head run locally too. The first call loads its state.
    pub(crate) fn follow(&self, head: B256) {
        self.heads.add(head);
    }

    /// Adds these state entries to the pin's next load.
    pub(crate) fn expect(&self, pin: B256, keys: impl Iterator<Item = StateKey>) {
        if self.runs_calls()
            && let Some(pinned) = self.pins.get(pin)
        {
            pinned.expect(keys);
        }
    }

    /// Adds the predicted reads of these senders' operations to the pin's next load.
    pub(crate) fn expect_senders(&self, pin: B256, senders: impl Iterator<Item = Sender>) {
        if self.runs_calls()
            && let Some(pinned) = self.pins.get(pin)
        {
            pinned.expect_senders(senders);
        }
    }

    /// Answers a call at one of the last pins or heads; `None` leaves it to the node.
    pub(crate) async fn answer(self: &Arc<Self>, endpoints: &Arc<[Endpoint]>, request: &Request) -> Option<Answer> {
        let Anchor::Hash(block) = request.anchor else { return None };
        if !self.runs_calls() {
            return None;
        }
        let (request, form) = as_call(request, block)?;
        if self.backoff.is_active(Instant::now()) {
            at_node(self.chain, AtNode::State).increment(1);
            return None;
        }
        let Some(pinned) = self.pinned(block) else {
            at_node(self.chain, AtNode::Block).increment(1);
            return None;
        };
        let source = self.source(endpoints);
        let request = Arc::new(request);
        // Spawned, because callers may stop polling without dropping the future, and calls wait for each other's loads.
        let running = tokio::spawn({
            let evm = self.clone();
            let source = source.clone();
            let request = request.clone();
            async move { evm.run(&source, pinned, &request).await }
        });
        match AbortOnDropHandle::new(running).await.unwrap_or(Err(AtNode::State)) {
            Ok((ran, kind)) => {
                self.answered.increment(1);
                if self.checks.are_due(kind) {
                    self.clone().compare(source, request, ran.clone());
                }
                match ran {
                    Ok(returned) => form.read(returned).map(Ok),
                    Err(data) => Some(Err(RpcError::Reverted(data))),
                }
            }
            // Single calls would need more requests than the load that was refused.
            Err(AtNode::State) if let Some(error) = source.rate_limit(self.chain) => Some(Err(error)),
            Err(reason) => {
                at_node(self.chain, reason).increment(1);
                None
            }
        }
    }

    async fn run(
        self: &Arc<Self>,
        source: &Source,
        pinned: Arc<Pinned>,
        request: &Arc<Request>,
    ) -> Result<(Returned, Kind), AtNode> {
        let call = Arc::new(self.read(&request.params).map_err(AtNode::Engine)?);
        // Dry runs have overrides, and never repeat.
        let recurs = call.overrides.is_empty();
        if recurs && self.slow.contains(request) {
            return Err(AtNode::Slow);
        }
        self.base(source, &pinned).await?;
        match self.rounds(source, &pinned, std::slice::from_ref(&call), Rounds::new(ROUNDS)).await.pop() {
            Some(Ok(Answered { returned: ran, took, .. })) => {
                if recurs && took > SLOW_CALL {
                    self.slow.insert(request);
                }
                return Ok((ran, Kind::from_call(&call)));
            }
            Some(Err(AtNode::Rounds)) => {}
            Some(Err(reason)) => return Err(reason),
            None => return Err(AtNode::State),
        }
        self.learn(source, pinned, vec![call], Rounds::new(LEARNING_ROUNDS));
        Err(AtNode::Rounds)
    }

    /// Continues calls that ran out of rounds, in the background. The node answers them, so this only finds their reads.
    fn learn(self: &Arc<Self>, source: &Source, pinned: Arc<Pinned>, calls: Vec<Arc<Call>>, rounds: Rounds) {
        let evm = self.clone();
        let source = source.clone();
        tokio::spawn(async move {
            if let Ok(_permit) = evm.learning.try_acquire_many(calls.len() as u32) {
                evm.rounds(&source, &pinned, &calls, rounds).await;
            }
        });
    }

    /// Runs independent calls at a recent pin or head, and returns each one's output and gas profile. `None` for a call
    /// that reverts, or that the node has to run. Callers must poll it to completion: other calls wait for its loads.
    pub(crate) async fn run_each(
        self: &Arc<Self>,
        endpoints: &Arc<[Endpoint]>,
        block: B256,
        calls: Vec<Call>,
        request: impl Fn(&Call) -> Request,
    ) -> Vec<Option<(Bytes, GasProfile)>> {
        let source = self.source(endpoints);
        let calls: Vec<_> = calls.into_iter().map(Arc::new).collect();
        let ended = match self.loaded(&source, block).await {
            Ok(pinned) => self.run_dry_runs(&source, pinned, &calls).await,
            Err(reason) => calls.iter().map(|_| Err(reason)).collect(),
        };
        let finish = |ended: Ended, call: &Arc<Call>| match ended {
            Ok(Answered { returned: ran, gas_profile, .. }) => {
                self.answered.increment(1);
                if self.checks.are_due(Kind::from_call(call)) {
                    self.clone().compare(source.clone(), Arc::new(request(call)), ran.clone());
                }
                Some((ran.ok()?, gas_profile))
            }
            Err(reason) => {
                at_node(self.chain, reason).increment(1);
                None
            }
        };
        ended.into_iter().zip(&calls).map(|(ended, call)| finish(ended, call)).collect()
    }

    async fn run_dry_runs(self: &Arc<Self>, source: &Source, pinned: Arc<Pinned>, calls: &[Arc<Call>]) -> Vec<Ended> {
        let ended = self.rounds(source, &pinned, calls, Rounds { most: ROUNDS, are_dry_runs: true }).await;
        let unfinished = calls.iter().zip(&ended).filter(|(_, ended)| matches!(ended, Err(AtNode::Rounds)));
        let unfinished: Vec<Arc<Call>> = unfinished.map(|(call, _)| call.clone()).take(MAX_LEARNING_CALLS).collect();
        if !unfinished.is_empty() {
            self.learn(source, pinned, unfinished, Rounds { most: LEARNING_DRY_RUN_ROUNDS, are_dry_runs: true });
        }
        ended
    }

    /// Whether calls run here at all.
    pub(crate) fn runs_calls(&self) -> bool {
        !self.is_disabled.load(Ordering::Relaxed)
    }

    /// The call trace at any block, regardless of where calls normally run. `None` when only the node can run it.
    pub(crate) async fn trace(self: &Arc<Self>, endpoints: &Arc<[Endpoint]>, request: &Request) -> Option<Vec<Step>> {
        let block = request.anchor.hash()?;
        self.begin_to_load(endpoints, block);
        let source = self.source(endpoints);
        let pinned = self.pinned(block)?;
        self.base(&source, &pinned).await.ok()?;
        let call = Arc::new(self.read(&request.params).ok()?);
        // This run only loads the state that the trace needs.
        let rounds = Rounds::new(ROUNDS + LEARNING_ROUNDS);
        let ended = self.rounds(&source, &pinned, std::slice::from_ref(&call), rounds).await.pop()?;
        if ended.is_err() {
            return None;
        }
        let traced = move || {
            let base = pinned.base.get()?.as_ref().ok()?;
            let view = pinned.view(base);
            Some(ditto_evm::trace(&call, &base.block, base.rules, &view, &LIMITS).1)
        };
        tokio::task::spawn_blocking(traced).await.ok().flatten()
    }

    fn read(&self, params: &str) -> Result<Call, Elsewhere> {
        Call::read_with(params, &|bytes| self.override_code(bytes))
    }

    /// The analysed override code of a dry run.
    pub(crate) fn override_code(&self, bytes: Bytes) -> Code {
        let mut cached = self.override_codes.lock();
        if let Some(code) = cached.iter().find(|code| code.bytes() == bytes.as_ref()) {
            return code.clone();
        }
        if cached.len() == MAX_OVERRIDE_CODES {
            cached.remove(0);
        }
        let code = Code::new(bytes);
        cached.push(code.clone());
        code
    }

    fn pinned(&self, block: B256) -> Option<Arc<Pinned>> {
        self.pins.get(block).or_else(|| self.heads.get(block))
    }

    /// A recent pin or head, once its first state has arrived.
    async fn loaded(self: &Arc<Self>, source: &Source, block: B256) -> Result<Arc<Pinned>, AtNode> {
        if !self.runs_calls() || self.backoff.is_active(Instant::now()) {
            return Err(AtNode::State);
        }
        let pinned = self.pinned(block).ok_or(AtNode::Block)?;
        self.base(source, &pinned).await?;
        Ok(pinned)
    }

    /// Records the result of a state load: `failure` is `None` if it succeeded. Repeated failures start a back-off, unless a
    /// rate limit causes them.
    fn record_load(&self, source: &Source, failure: Option<&LoadError>) {
        if failure.is_some() && source.rate_limit(self.chain).is_some() {
            return;
        }
        let backoff = self.backoff.record(failure.is_none(), Instant::now());
        if let Some(backoff) = backoff
            && let Some(cause) = failure
        {
            let seconds = backoff.as_secs();
            tracing::info!(
                chain = self.chain, seconds, %cause,
                "no endpoint delivers state for calls; they run at the node for a while"
            );
        }
    }

    /// Prefetches, once, the state that recent calls read. Fails if calls cannot run on this block.
    async fn base(self: &Arc<Self>, source: &Source, pinned: &Arc<Pinned>) -> Result<(), AtNode> {
        let is_throttled = || source.endpoints.iter().any(Endpoint::is_throttled);
        if !pinned.base.initialized() {
            let evm = self.clone();
            let source = source.clone();
            let pinned = pinned.clone();
            // Spawned, so that it continues when all callers are gone.
            let mut loading = tokio::spawn(async move {
                pinned.base.get_or_init(|| evm.load_base(&source, &pinned)).await;
            });
            // At a rate limit, a call at the node would only queue behind the load.
            if tokio::time::timeout(PATIENCE, &mut loading).await.is_err() && is_throttled() {
                drop(loading.await);
            }
        }
        pinned.base.get().ok_or(AtNode::State)?.as_ref().map_err(|reason| *reason)?;
        if pinned.is_discarded() { Err(AtNode::State) } else { Ok(()) }
    }

    /// Makes a block's first load, which fetches its header, the fork probe's result and the prefetched state.
    async fn load_base(self: &Arc<Self>, source: &Source, pinned: &Pinned) -> Result<Base, AtNode> {
        // After a failure the node runs this block's calls, and the next block repeats the detection.
        let Ok(&client) = self.client.get_or_try_init(|| detect_client(source, pinned.hash)).await else {
            return Err(AtNode::State);
        };
        let mut header = self.headers.get(pinned.hash);
        let time = header.as_ref().and_then(|header| Block::read(header.json.get())).map(|block| block.timestamp);
        let by_hash = header.is_none().then(|| Request::anchored_header(pinned.hash));
        let probe = self.fork.probe_if_needed(pinned.hash, time, self.pins.has(pinned));
        let is_probed = probe.is_some();
        let keys = pinned.recent.at(pinned.number);
        let others = by_hash.into_iter().chain(probe).collect();
        let loaded = load(source, pinned.hash, &keys, others, &self.codes).await.and_then(|mut loaded| {
            if !is_probed {
                return Ok((loaded, None));
            }
            let answer = loaded.others.pop().ok_or(LoadError::NoResult)?;
            // A node that ignores state overrides returns no hash.
            let hash: B256 = serde_json::from_str(answer.get()).map_err(|_| LoadError::Malformed)?;
            Ok((loaded, Some(hash)))
        });
        self.record_load(source, loaded.as_ref().err());
        let Ok((loaded, probe_result)) = loaded else { return Err(AtNode::State) };
        if let Some(answer) = loaded.others.first() {
            self.headers.insert(answer);
            header = self.headers.get(pinned.hash);
        }
        let answer = header.as_ref().map(|header| &header.json).or(loaded.others.first()).ok_or(AtNode::State)?;
        let block = Block::read(answer.get()).ok_or(AtNode::State)?;
        let rules = match client {
            Client::Anvil(fork) => Ok(Rules::anvil(self.chain, fork)),
            Client::Other => Rules::of(self.chain, &block),
        };
        let confirmed = |rules: &Rules| probe_result.is_none_or(|hash| self.fork.confirms(*rules, &block, hash));
        let rules = match rules {
            Err(Elsewhere::Chain) => {
                self.is_disabled.store(true, Ordering::Relaxed);
                tracing::info!(chain = self.chain, "the node runs this chain's calls: its rules are not known here");
                return Err(AtNode::Engine(Elsewhere::Chain));
            }
            Ok(rules) if confirmed(&rules) => rules,
            _ => {
                self.fork.record(&block, false);
                return Err(AtNode::Engine(Elsewhere::Fork));
            }
        };
        if is_probed {
            self.fork.record(&block, true);
        }
        let Some(header) = header else {
            tracing::warn!(chain = self.chain, block = %pinned.hash, "a header does not have its hash; the node runs this block's calls");
            return Err(AtNode::State);
        };
        // Anvil changes the latest block's state when tests tell it to, and its header stays.
        if matches!(client, Client::Other)
            && self.pins.has(pinned)
            && self.proof_at.load(Ordering::Relaxed) <= pinned.number
            && let Some(claim) = Claim::sample(&loaded.layer)
        {
            let evm = self.clone();
            let source = source.clone();
            let target = ProofTarget { block: pinned.hash, pin: pinned.number, state_root: header.state_root };
            tokio::spawn(async move { evm.prove(&source, loaded.endpoint, claim, target).await });
        }
        pinned.add(loaded.layer);
        Ok(Base { block, rules })
    }

    /// Verifies an endpoint's state with a Merkle proof. If the proof contradicts it, all its state is discarded.
    async fn prove(&self, source: &Source, endpoint: usize, claim: Claim, target: ProofTarget) {
        let ProofTarget { block, pin, state_root } = target;
        let Some(endpoint) = source.endpoints.get(endpoint) else { return };
        let answer = match source.ask(endpoint, &[claim.request(block)]).await {
            Ok(results) => results.into_iter().next(),
            // Many endpoints serve no proofs, so a refusal is only counted.
            Err(_) => None,
        };
        let Some(proof) = answer.and_then(|answer| serde_json::from_str::<Proof>(answer.get()).ok()) else {
            metrics::counter!("ditto_evm_proofs_refused_total", "chain" => self.chain.to_string()).increment(1);
            self.proof_at.store(pin + PINS_WITHOUT_PROOF, Ordering::Relaxed);
            return;
        };
        let Err(error) = claim.check(state_root, &proof) else { return };
        if endpoint.mark_false_state() {
            let chain = self.chain;
            let endpoint = &endpoint.name;
            let contract = claim.address;
            tracing::error!(chain, endpoint, %block, %contract, %error, "an endpoint gave state that the block's header contradicts; no state is taken from it until the next start");
        }
        self.pins.discard();
        self.heads.discard();
        self.disproved.fetch_add(1, Ordering::Relaxed);
    }
}
