//! The public handle of the sandbox.

use std::{sync::Arc, time::Duration};

use crossbeam_channel::bounded;
use thiserror::Error;

use crate::{
    config::SandboxConfig,
    host::{Busy, Pool, Queued},
    job::{Job, Reads},
    limits::Limits,
    observed::Observed,
    outcome::{Outcome, Report},
};

#[derive(Debug, Error)]
pub enum SandboxError {
    #[error("sandbox.{field} must be at least {least}, is {value}")]
    Config { field: &'static str, least: u64, value: u64 },
    /// Also if the program does not call [`crate::enter_if_zygote`] first.
    #[error(
        "a sandbox zygote {why}: a busy machine needs a longer `sandbox.zygote_patience_ms`; otherwise `doctor` says what is missing"
    )]
    Zygote { why: String },
    #[error("the sandbox cannot start a worker: {0}")]
    Worker(#[from] std::io::Error),
}

/// A running sandbox. Clones share it. When the last one is dropped, it stops after reporting every accepted job.
#[derive(Clone)]
pub struct Sandbox {
    shared: Arc<Shared>,
}

struct Shared {
    config: SandboxConfig,
    pool: Pool,
}

impl Sandbox {
    /// Starts the workers, and waits until every zygote has loaded the engine.
    pub fn start(config: SandboxConfig) -> Result<Sandbox, SandboxError> {
        config.check()?;
        let (pool, ready) = Pool::start(&config)?;
        let patience = Duration::from_millis(config.zygote_patience_ms) + Duration::from_secs(1);
        for _ in 0..config.workers {
            match ready.recv_timeout(patience) {
                Ok(Ok(())) => {}
                Ok(Err(why)) => return Err(SandboxError::Zygote { why }),
                Err(_) => return Err(SandboxError::Zygote { why: "did not answer".into() }),
            }
        }
        Ok(Sandbox { shared: Arc::new(Shared { config, pool }) })
    }

    /// The limits of a performer's run of this workflow, by id (decimal): the general ones, or stricter values.
    pub fn limits_of(&self, workflow: &str) -> Limits {
        self.shared.config.limits_of(workflow)
    }

    /// Queues a job. `done` is called once, on a worker's thread: it must return quickly, like [`Reads::read`].
    pub fn submit(&self, job: Job, reads: Arc<dyn Reads>, done: Box<dyn FnOnce(Report) + Send>) -> Result<(), Busy> {
        self.submit_observed(job, reads, Box::new(|report, _| done(report)))
    }

    /// Like [`Sandbox::submit`]; `done` also learns whether the outcome depended on the run's slot.
    pub fn submit_observed(
        &self,
        job: Job,
        reads: Arc<dyn Reads>,
        done: Box<dyn FnOnce(Report, Observed) + Send>,
    ) -> Result<(), Busy> {
        self.shared.pool.submit(Queued { job, reads, done, lost: 0 })
    }

    /// Runs a job and waits for it. For tests and tools: it retries while the queue is full.
    pub fn run_blocking(&self, job: Job, reads: Arc<dyn Reads>) -> Report {
        self.run_observed(job, reads).0
    }

    /// Like [`Self::run_blocking`], and also returns what the run observed.
    pub fn run_observed(&self, job: Job, reads: Arc<dyn Reads>) -> (Report, Observed) {
        let (sender, receiver) = bounded(1);
        loop {
            let sender = sender.clone();
            let done = Box::new(move |report, observed| {
                // The receiver waits below, so it exists.
                sender.send((report, observed)).ok();
            });
            if self.submit_observed(job.clone(), reads.clone(), done).is_ok() {
                break;
            }
            std::thread::sleep(Duration::from_millis(1));
        }
        drop(sender);
        receiver.recv().unwrap_or_else(|_| (Report::without_run(Outcome::Crashed), Observed::Slot))
    }

    /// Accepts no more jobs, waits until every accepted job is reported, and ends zygotes and threads.
    pub fn shutdown(self) {
        self.shared.pool.stop();
        self.shared.pool.join();
    }
}

impl SandboxConfig {
    /// Refuses impossible values, and names the first. [`Sandbox::start`] also calls this.
    pub fn check(&self) -> Result<(), SandboxError> {
        let limits = &self.limits;
        let bounds = [
            ("workers", 1, self.workers as u64),
            ("children_per_worker", 1, self.children_per_worker as u64),
            ("running_per_worker", 1, self.running_per_worker as u64),
            ("queue", 1, self.queue as u64),
            ("zygote_patience_ms", 100, self.zygote_patience_ms),
            ("limits.wall_ms", 1, limits.wall_ms),
            ("longest_wall_ms", limits.wall_ms, self.longest_wall_ms),
            ("limits.memory_bytes", 16 << 20, limits.memory_bytes),
            ("limits.output_bytes", 52, limits.output_bytes.into()),
            ("limits.code_bytes", 1, limits.code_bytes.into()),
            ("limits.code_nesting", 16, limits.code_nesting.into()),
        ];
        match bounds.into_iter().find(|(_, least, value)| value < least) {
            Some((field, least, value)) => Err(SandboxError::Config { field, least, value }),
            None => Ok(()),
        }
    }
}
