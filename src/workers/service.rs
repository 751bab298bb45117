//! The worker's end: follows the registry, announces itself to operators, and answers their requests.

use std::sync::Arc;
use std::time::Duration;

use anyhow::Context;
use async_nats::Message;
use ditto_chain::{Batcher, Clients, Heads, first_block};
use ditto_protocol::clock::{Clock, SystemClock};
use ditto_sandbox::{Sandbox, SandboxConfig};
use ditto_telemetry::{Check, Readiness, supervisor};
use ditto_workflow::reads::ReadCache;
use ditto_workflow::registry::Registry;
use ditto_workflow::slot::Chains;
use futures::StreamExt;
use tokio::sync::{Mutex, Semaphore, mpsc};
use tokio::time::{Instant, sleep, timeout, timeout_at};
use tokio_util::sync::CancellationToken;

use super::broker::{Broker, Connection, Dialer, MessageError};
use super::runner::{RunResult, Runner};
use super::wire::{self, Hello, Identity, Reply, Request};
use crate::config::{OperatorConfig, WorkersConfig};
use crate::load::costs::Costs;

/// Requests in progress at once. The operator gives further ones to other workers.
const MAX_REQUESTS: usize = 256;
/// A reply is sent when it has about this many bytes, well below NATS' default limit of 1 MB.
const REPLY_BYTES: usize = 256 << 10;
/// An upper bound for the JSON of a result or a read, besides the read's texts.
const ITEM_BYTES: usize = 100;
/// Operators ask every second. After this long without one, the worker is not ready.
const OPERATOR_TIMEOUT: Duration = Duration::from_secs(5);
/// Interval between two syncs of the registry, besides those for requests.
const SYNC_INTERVAL: Duration = Duration::from_secs(10);
/// Interval after a failure.
const RETRY_INTERVAL: Duration = Duration::from_millis(500);

struct Service {
    hello: Hello,
    runner: Runner,
    chain: Check,
    operator: Check,
}

/// Works until the future is dropped. `stop` ends its background tasks.
///
/// # Errors
/// Names a problem that the owner must fix. It waits for unavailable endpoints and brokers.
pub async fn serve(
    name: String,
    (config, workers): (&OperatorConfig, &WorkersConfig),
    clients: Clients,
    readiness: Readiness,
    stop: CancellationToken,
) -> anyhow::Result<()> {
    let chain = readiness.check("chain");
    let operator = readiness.check("operator");
    let dialer = Dialer::new(workers)?;
    let contracts = config.contracts().context("the target chain names no contracts")?;
    let mut chains = Chains::new();
    for (id, settings) in &config.chains {
        let rpc = clients.start(*id, settings)?.with_block_proofs(settings).await?;
        chains.insert(*id, Batcher::start(rpc, settings.batch));
    }
    clients.watch(readiness.check("endpoints"), stop.clone()).await?;
    let target = chains[&config.network.target_chain].clone();
    let poll = Duration::from_millis(config.chains[&config.network.target_chain].poll_ms);
    let heads = Heads::follow(target.rpc().clone(), poll, stop.clone());
    let max_runs = config.sandbox.workers.saturating_mul(config.sandbox.children_per_worker);
    let sandbox = Sandbox::start(SandboxConfig { queue: max_runs, ..config.sandbox.clone() })?;
    supervisor::up(readiness, stop);

    let first = loop {
        match heads.latest() {
            Some(head) => match first_block(
                target.rpc(),
                &contracts,
                config.registry_first_block,
                (head.number, head.hash).into(),
            )
            .await
            {
                Ok(block) => break block,
                Err(error) => chain.not_ready(format!("cannot find `registry_first_block`; set it ({error})")),
            },
            None => chain.not_ready(heads.lacking(SystemClock.now_ms())),
        }
        sleep(RETRY_INTERVAL).await;
    };
    let runner = Runner {
        target,
        registry: Mutex::new((Registry::new(contracts.registry, first), None)),
        reads: ReadCache::new(Arc::new(chains), &config.reads),
        sandbox,
        permits: Arc::new(Semaphore::new(max_runs)),
        costs: Arc::new(Costs::new(config.sandbox.workers)),
    };
    chain.not_ready("reading the registry");
    let hello = Hello { name, instance: rand::random(), identity: Identity::of(config), is_ready: false };
    let service = Arc::new(Service { hello, runner, chain, operator });
    tokio::join!(service.follow(heads), service.listen(dialer.keep_connected()));
    Ok(())
}

impl Service {
    async fn follow(&self, heads: Heads) {
        loop {
            let problem = match heads.latest() {
                Some(head) => {
                    self.runner.sync(head).await.err().map(|error| format!("cannot read the registry: {error}"))
                }
                None => Some(heads.lacking(SystemClock.now_ms())),
            };
            let problem = problem.or_else(|| heads.stalled(SystemClock.now_ms()));
            let pause = if problem.is_some() { RETRY_INTERVAL } else { SYNC_INTERVAL };
            self.chain.set(problem);
            self.runner.registry.lock().await.0.forget_unused_code();
            sleep(pause).await;
        }
    }

    /// Reports why this worker gets no work. A check by itself logs only the change from ready to not ready.
    fn report(&self, problem: Option<String>) {
        if let (Some(reason), Some(last)) = (&problem, self.operator.failure())
            && *reason != last
        {
            tracing::warn!(reason, "waiting for work");
        }
        self.operator.set(problem);
    }

    /// Serves each connection until the next one.
    async fn listen(self: &Arc<Self>, mut connection: Connection) {
        // Until the first attempt has ended, there is nothing to report.
        drop(connection.changed().await);
        loop {
            let current = connection.borrow_and_update().clone();
            let serving = async {
                match &current {
                    // Serving fails when the connection does, and the next state of `connection` names the cause.
                    Ok(broker) => _ = self.serve(broker).await,
                    Err(why) => self.report(Some(why.to_string())),
                }
                std::future::pending().await
            };
            tokio::select! {
                () = serving => {}
                Ok(()) = connection.changed() => {}
            }
        }
    }

    async fn serve(self: &Arc<Self>, broker: &Broker) -> Result<(), MessageError> {
        let requests = broker.subscribe(wire::requests(self.hello.instance)).await?;
        // The operator takes back the work of a request whose replies do not arrive.
        let answering =
            requests.for_each_concurrent(MAX_REQUESTS, |message| async move { _ = self.answer(broker, message).await });
        let ((), announced) = tokio::join!(answering, self.announce(broker));
        announced
    }

    /// Answers operators' discovery messages, until the subscription ends.
    async fn announce(&self, broker: &Broker) -> Result<(), MessageError> {
        let mut questions = broker.subscribe(wire::DISCOVERY.into()).await?;
        loop {
            let Ok(question) = timeout(OPERATOR_TIMEOUT, questions.next()).await else {
                self.report(Some("no operator uses this broker: is it running, with a [workers] table?".into()));
                continue;
            };
            let Some(Message { payload, reply, .. }) = question else { return Ok(()) };
            let Ok(operator) = serde_json::from_slice::<Identity>(&payload) else { continue };
            let Some(inbox) = reply else { continue };
            self.report(operator.accepts(&self.hello.identity).err().map(|refusal| format!("refused: {refusal}")));
            broker
                .send(inbox.to_string(), &Hello { is_ready: self.chain.failure().is_none(), ..self.hello.clone() })
                .await?;
        }
    }

    /// Runs a request, and replies at its interval until the last run has ended. Ignores a malformed request.
    async fn answer(self: &Arc<Self>, broker: &Broker, message: Message) -> Result<(), MessageError> {
        let Ok(request) = serde_json::from_slice::<Request>(&message.payload) else { return Ok(()) };
        let Some(inbox) = message.reply else { return Ok(()) };
        let interval = Duration::from_millis(request.reply_ms.max(1).into());
        let (sender, mut results) = mpsc::channel(request.workflows.len().max(1));
        let service = self.clone();
        // Its own task, so that a lost connection does not interrupt an update of the registry.
        tokio::spawn(async move { service.runner.run(request, sender).await });
        let mut is_running = true;
        while is_running {
            let mut reply = Reply::default();
            let mut bytes = 0;
            let next = Instant::now() + interval;
            while is_running && bytes < REPLY_BYTES {
                bytes += ITEM_BYTES;
                match timeout_at(next, results.recv()).await {
                    Ok(Some((id, RunResult::Idle(idle)))) => {
                        bytes += idle
                            .reads
                            .iter()
                            .flatten()
                            .map(|(_, method, params, _)| ITEM_BYTES + method.len() + params.len())
                            .sum::<usize>();
                        reply.idle.push((id, idle));
                    }
                    Ok(Some((id, RunResult::Active))) => reply.active.push(id),
                    Ok(Some((id, RunResult::Failed))) => reply.failed.push(id),
                    Ok(None) => is_running = false,
                    Err(_) => break,
                }
            }
            broker.send(inbox.to_string(), &reply).await?;
        }
        Ok(())
    }
}
