//! The operator's end: discovers workers, sends them scripts, and takes back what they do not answer in time.

use std::collections::HashMap;
use std::sync::Arc;
use std::time::{Duration, Instant};

use ditto_protocol::task::WorkflowId;
use ditto_telemetry::Check;
use futures::StreamExt;
use futures::stream::FuturesUnordered;
use parking_lot::Mutex;
use tokio::time::error::Elapsed;
use tokio::time::{sleep_until, timeout_at};
use tokio_util::sync::CancellationToken;

use super::assign::assign;
use super::broker::{Broker, BrokerError, Connection, Dialer, MessageError};
use super::roster::{Roster, Worker};
use super::wire::{self, Hello, Identity, Idle, Reply, Request, SlotView};
use crate::config::OperatorConfig;

/// How often workers are asked to announce themselves.
const DISCOVERY_PERIOD: Duration = Duration::from_secs(1);
/// Workers reply this many times in a slot,
const REPLIES_PER_SLOT: u32 = 25;
/// and lose their work when this many replies in a row are missing.
const MISSED_REPLIES: u32 = 5;
/// Length of the pause of a worker that completes nothing, in slots.
const PAUSE_SLOTS: u32 = 10;
/// A request with fewer scripts never pauses its worker, because the scripts themselves may be slow.
const MIN_SCRIPTS_TO_PAUSE: usize = 8;

/// Why a request to a worker ended early.
#[derive(Debug, thiserror::Error)]
enum ExchangeError {
    #[error(transparent)]
    Send(#[from] MessageError),
    #[error("the worker did not reply in time")]
    Timeout(#[from] Elapsed),
    #[error("the subscription to the replies has ended")]
    Closed,
    #[error("cannot decode the worker's reply: {0}")]
    Decode(#[from] serde_json::Error),
}

/// An operator's simulation workers.
pub struct Fleet {
    connection: Connection,
    roster: Mutex<Roster>,
    slot: Duration,
    /// The time after a slot's start until which workers may answer.
    pub deadline: Duration,
}

impl Fleet {
    /// Starts looking for workers, if any are configured. `check` only warns, because the operator works without them.
    ///
    /// # Errors
    /// When the token or the certificates cannot be read.
    pub fn start(
        config: &OperatorConfig,
        check: impl FnOnce() -> Check,
        stop: CancellationToken,
    ) -> Result<Option<Arc<Self>>, BrokerError> {
        let Some(workers) = &config.workers else { return Ok(None) };
        let connection = Dialer::new(workers)?.keep_connected();
        let slot = Duration::from_secs(config.network.slot_seconds);
        let fleet = Arc::new(Self {
            connection,
            roster: Mutex::default(),
            slot,
            deadline: slot * workers.deadline_percent / 100,
        });
        tokio::spawn(stop.run_until_cancelled_owned(fleet.clone().discover(Identity::of(config), check())));
        Ok(Some(fleet))
    }

    async fn discover(self: Arc<Self>, own: Identity, check: Check) {
        check.ready();
        // Wait for the first attempt to connect, so that a normal start has no warning.
        drop(tokio::time::timeout(DISCOVERY_PERIOD, self.connection.clone().changed()).await);
        loop {
            let next = (Instant::now() + DISCOVERY_PERIOD).into();
            let listen = async {
                let Some(broker) = self.broker() else { return };
                // The check below reports a lost connection or missing workers, and the next round asks again.
                let Ok(mut replies) = broker.request(wire::DISCOVERY.into(), &own).await else { return };
                // The subscription does not need this handle.
                drop(broker);
                while let Some(message) = replies.next().await {
                    if let Some(hello) = Hello::decode(&message.payload) {
                        self.roster.lock().record_hello(&own, &hello, Instant::now());
                    }
                }
            };
            if timeout_at(next, listen).await.is_ok() {
                sleep_until(next).await;
            }
            let problem = self.roster.lock().report(Instant::now());
            let lost = self.connection.borrow().as_ref().err().map(|why| format!("{why}; scripts run locally"));
            match lost.or(problem) {
                Some(problem) => check.warn(problem),
                None => check.ready(),
            }
        }
    }

    fn broker(&self) -> Option<Broker> {
        self.connection.borrow().as_ref().ok().filter(|broker| broker.is_usable()).cloned()
    }

    /// Runs the scripts of these distinct workflows on the workers. Passes each item to `done` once, at the latest at
    /// `until`: with its run if the script returned nothing, and otherwise with `None`.
    pub async fn run<T>(
        &self,
        slot: &SlotView,
        mut items: Vec<(WorkflowId, T)>,
        until: Instant,
        done: &impl Fn(T, Option<Idle>),
    ) {
        let mut workers = self.roster.lock().available(Instant::now());
        let mut requests = FuturesUnordered::new();
        loop {
            if let Some(broker) = self.broker()
                && !workers.is_empty()
                && Instant::now() < until
            {
                let seeds: Vec<u64> = workers.iter().map(|worker| worker.seed).collect();
                for (worker, mut share) in workers.iter().zip(assign(&seeds, items)) {
                    while !share.is_empty() {
                        let part = share.drain(share.len().saturating_sub(wire::MAX_WORKFLOWS)..).collect();
                        requests.push(self.request(broker.clone(), worker.clone(), slot, part, until, done));
                    }
                }
            } else {
                for (_, item) in items {
                    done(item, None);
                }
            }
            let Some((instance, unanswered)) = requests.next().await else { return };
            items = unanswered;
            if !items.is_empty() {
                workers.retain(|worker| worker.instance != instance);
            }
        }
    }

    /// Returns the worker's instance, and the items that were unanswered at the deadline or when it fell silent.
    async fn request<T>(
        &self,
        broker: Broker,
        worker: Worker,
        slot: &SlotView,
        mut pending: HashMap<WorkflowId, T>,
        until: Instant,
        done: &impl Fn(T, Option<Idle>),
    ) -> (u64, Vec<(WorkflowId, T)>) {
        let began = Instant::now();
        let interval = self.slot / REPLIES_PER_SLOT;
        let ms = |time: Duration| u32::try_from(time.as_millis()).unwrap_or(u32::MAX);
        let workflows = pending.keys().copied().collect();
        let request = Request { slot: slot.clone(), workflows, within_ms: ms(until - began), reply_ms: ms(interval) };
        let reply_deadline = || (Instant::now() + interval * MISSED_REPLIES).min(until).into();
        let exchange = async {
            let mut replies =
                timeout_at(reply_deadline(), broker.request(wire::requests(worker.instance), &request)).await??;
            while !pending.is_empty() && Instant::now() < until {
                let message = timeout_at(reply_deadline(), replies.next()).await?.ok_or(ExchangeError::Closed)?;
                let reply = serde_json::from_slice(&message.payload)?;
                if settle(&worker, reply, &mut pending, done) {
                    self.roster.lock().record_result(&worker.name, Instant::now());
                }
            }
            Ok::<(), ExchangeError>(())
        };
        // Whatever the cause, the worker gets no work until it answers discovery again. The roster logs a lasting silence.
        let result = exchange.await;
        if let Err(error) = result
            && Instant::now() < until
        {
            tracing::debug!(worker = worker.name, %error, "a request to a worker failed");
            self.roster.lock().mark_silent(&worker.name);
        } else if request.workflows.len() >= MIN_SCRIPTS_TO_PAUSE && until - began >= interval * MISSED_REPLIES {
            self.roster.lock().pause_if_stuck(&worker.name, began, until + self.slot * PAUSE_SLOTS);
        }
        worker.count("late", pending.len());
        metrics::gauge!("ditto_workers_request_seconds", "worker" => worker.name).set(began.elapsed());
        (worker.instance, pending.into_iter().collect())
    }
}

/// Passes a reply's results to `done`, except those that are not pending. Returns whether a run was completed.
fn settle<T>(
    worker: &Worker,
    reply: Reply,
    pending: &mut HashMap<WorkflowId, T>,
    done: &impl Fn(T, Option<Idle>),
) -> bool {
    let mut finish = |id, idle| {
        let Some(item) = pending.remove(&id) else { return 0 };
        done(item, idle);
        1
    };
    let idle: usize = reply.idle.into_iter().map(|(id, idle)| finish(id, Some(idle))).sum();
    let active: usize = reply.active.into_iter().map(|id| finish(id, None)).sum();
    let failed: usize = reply.failed.into_iter().map(|id| finish(id, None)).sum();
    for (result, runs) in [("idle", idle), ("active", active), ("failed", failed)] {
        worker.count(result, runs);
    }
    idle + active > 0
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_worker_settles_only_its_own_scripts_and_each_once() {
        let worker = Worker { name: "a".into(), instance: 1, seed: 1 };
        let (mut pending, seen) = ((1..=4).map(|id| (id, id)).collect(), Mutex::new(Vec::new()));
        let reply = serde_json::from_str(r#"{"idle":[[1,{}],[1,{}],[9,{}]],"active":[1,2],"failed":[3]}"#).unwrap();
        assert!(settle(&worker, reply, &mut pending, &|id, idle| seen.lock().push((id, idle.is_some()))));
        assert_eq!((seen.into_inner(), pending), (vec![(1, true), (2, false), (3, false)], [(4, 4)].into()));
    }
}
