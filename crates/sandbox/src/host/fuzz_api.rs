//! The host's part of [`crate::fuzz_api`].

use std::{os::fd::OwnedFd, sync::Arc, time::Duration};

use super::{
    run::{self, Origin, Queued, Run},
    wake::Bell,
};
use crate::{Job, Outcome, Reads, Report};

/// The host's side of one run, driven by the caller in place of a worker.
pub struct HostRun {
    run: Run,
    bell: Arc<Bell>,
    chunk: Vec<u8>,
}

impl HostRun {
    /// Sends the job on `socket`, whose other end belongs to the child.
    ///
    /// # Errors
    /// When the process has no free descriptor.
    pub fn new(
        job: Job,
        reads: Arc<dyn Reads>,
        done: Box<dyn FnOnce(Report) + Send>,
        socket: OwnedFd,
    ) -> std::io::Result<Self> {
        let bell = Arc::new(Bell::new()?);
        let limits = job.limits.clone();
        let queued = Queued { job, reads, done: Box::new(|report, _| done(report)), lost: 0 };
        let mut run = Run::new(queued, Origin::Zygote, 0, limits, socket, Duration::from_secs(1));
        run.write();
        Ok(Self { run, bell, chunk: run::chunk() })
    }

    /// Records that the child exists. The run kills this process when it ends.
    pub fn start(&mut self, pidfd: Option<OwnedFd>) {
        self.run.start(pidfd);
    }

    /// Writes, reads and delivers answers once, as a worker's loop does.
    pub fn poll(&mut self) {
        self.run.write();
        self.run.read(&mut self.chunk, &self.bell);
        while let Some(delivery) = self.bell.take_delivery() {
            self.run.answer(delivery.index, delivery.answer);
        }
    }

    /// Ends the run as its deadline would.
    pub fn time_out(&mut self) {
        self.run.end(Outcome::TimedOut);
    }

    /// Whether the run has an outcome.
    pub fn has_ended(&self) -> bool {
        self.run.ended.is_some()
    }

    /// Whether the child computes, instead of waiting for a read.
    pub fn computing(&self) -> bool {
        self.run.computing()
    }

    /// Reads the child's remaining messages.
    pub fn drain(&mut self) {
        self.run.drain(&mut self.chunk, &self.bell);
    }

    /// Passes the report to `done`.
    pub fn finish(self) {
        self.run.finish(Duration::ZERO, 0);
    }
}
