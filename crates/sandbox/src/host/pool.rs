//! The workers, and their shared queue.

use std::{
    sync::{
        Arc,
        atomic::{AtomicUsize, Ordering},
    },
    thread::JoinHandle,
};

use crossbeam_channel::{Receiver, Sender, TrySendError, bounded};
use parking_lot::Mutex;
use thiserror::Error;

use super::{code_cache::CodeCache, run::Queued, scheduling, wake::Bell, worker::Booted, worker::Worker};
use crate::config::SandboxConfig;

/// The queue is full, or the sandbox is shutting down. The job was not accepted.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Error)]
#[error("the sandbox's queue is full")]
pub struct Busy;

pub(crate) struct Pool {
    jobs: Sender<Queued>,
    bells: Vec<Arc<Bell>>,
    /// The worker that is offered the next job first.
    next_worker: AtomicUsize,
    threads: Mutex<Vec<JoinHandle<()>>>,
}

impl Pool {
    /// Starts the workers. Each reports once whether its zygote has loaded the engine.
    pub(crate) fn start(config: &SandboxConfig) -> std::io::Result<(Pool, Receiver<Booted>)> {
        let (jobs, queue) = bounded(config.queue);
        let (booted, ready) = bounded(config.workers);
        let mut bells = Vec::new();
        let mut threads = Vec::new();
        let cache = CodeCache::new(config.templates_bytes / 4);
        for index in 0..config.workers {
            let bell = Arc::new(Bell::new().map_err(std::io::Error::from)?);
            let worker = Worker::new(config.clone(), cache.clone(), queue.clone(), bell.clone(), booted.clone());
            bells.push(bell);
            let workers = config.workers;
            let work = move || {
                scheduling::run_in_batches();
                scheduling::bind(index, workers);
                worker.work();
            };
            threads.push(std::thread::Builder::new().name(format!("sandbox-{index}")).spawn(work)?);
        }
        let pool = Pool { jobs, bells, next_worker: AtomicUsize::new(0), threads: Mutex::new(threads) };
        Ok((pool, ready))
    }

    pub(crate) fn submit(&self, queued: Queued) -> Result<(), Busy> {
        if self.bells.iter().any(|bell| bell.stopping()) {
            return Err(Busy);
        }
        match self.jobs.try_send(queued) {
            Ok(()) => {}
            Err(TrySendError::Full(_) | TrySendError::Disconnected(_)) => return Err(Busy),
        }
        let count = self.bells.len();
        let first = self.next_worker.fetch_add(1, Ordering::Relaxed);
        // The first waiting worker takes the job; if none waits, the next one with room checks the queue by itself.
        for step in 0..count {
            if let Some(bell) = self.bells.get(first.wrapping_add(step) % count)
                && bell.offer()
            {
                break;
            }
        }
        Ok(())
    }

    /// Accepts no more jobs. The threads end when every accepted job has been reported.
    pub(crate) fn stop(&self) {
        for bell in &self.bells {
            bell.stop();
        }
    }

    pub(crate) fn join(&self) {
        let threads = std::mem::take(&mut *self.threads.lock());
        for thread in threads {
            if thread.join().is_err() {
                tracing::error!("a sandbox worker panicked");
            }
        }
    }
}

impl Drop for Pool {
    fn drop(&mut self) {
        self.stop();
    }
}
