//! A worker: one thread, one zygote, many children, one poll (`listening`).

mod listening;

use std::{
    collections::{HashMap, VecDeque},
    os::fd::AsFd,
    sync::Arc,
    time::{Duration, Instant},
};

use crossbeam_channel::{Receiver, Sender};
use rustix::net::{AddressFamily, SocketFlags, SocketType, socketpair};

use super::{
    code_cache::CodeCache,
    greeting,
    link::Link,
    meter::Meter,
    run::{self, Origin, Queued, Run},
    spare::{MAX_CPU_TIME, Spares},
    template::{Fault, Template},
    templates::{Lookup, Lost, Templates},
    wake::Bell,
};
use crate::{
    config::SandboxConfig,
    orders::{Fork, Order},
    outcome::{Outcome, Report},
};

const LONGEST_BACKOFF: Duration = Duration::from_secs(5);
/// A job is reported as crashed after this many zygotes died during it, because it may be the cause.
const LOST_LIMIT: u32 = 2;
/// After this many consecutive zygote failures, waiting jobs are reported as crashed instead of waiting for the
/// next zygote.
const MAX_ZYGOTE_FAILURES: u32 = 5;

/// The result that `Sandbox::start` waits for: the first zygote is ready, or the reason of its failure.
pub(crate) type Booted = Result<(), String>;

enum Zygote {
    /// Loading the engine, since this time.
    Booting(Link, Instant),
    Ready(Link),
    /// Dead; the next one starts at this time.
    Down(Instant),
}

impl Zygote {
    fn link(&self) -> Option<&Link> {
        match self {
            Zygote::Booting(link, _) | Zygote::Ready(link) => Some(link),
            Zygote::Down(_) => None,
        }
    }
}

pub(crate) struct Worker {
    config: SandboxConfig,
    jobs: Receiver<Queued>,
    bell: Arc<Bell>,
    booted: Option<Sender<Booted>>,
    zygote: Zygote,
    /// Consecutive zygotes that died without finishing a run.
    failures: u32,
    runs: HashMap<u64, Run>,
    templates: Templates,
    cache: Arc<CodeCache>,
    spares: Spares,
    /// Jobs to repeat because their zygote died before they ran. At most `children_per_worker`.
    retries: VecDeque<Queued>,
    next_token: u64,
    chunk: Vec<u8>,
    meter: Meter,
}

impl Worker {
    pub(crate) fn new(
        config: SandboxConfig,
        cache: Arc<CodeCache>,
        jobs: Receiver<Queued>,
        bell: Arc<Bell>,
        booted: Sender<Booted>,
    ) -> Worker {
        let templates = Templates::new(config.templates_bytes / config.workers.max(1) as u64);
        let meter = Meter::new(&config);
        Worker {
            config,
            templates,
            cache,
            jobs,
            bell,
            booted: Some(booted),
            zygote: Zygote::Down(Instant::now()),
            failures: 0,
            runs: HashMap::new(),
            spares: Spares::default(),
            retries: VecDeque::new(),
            next_token: 0,
            chunk: run::chunk(),
            meter,
        }
    }

    /// Works until a shutdown is requested and every accepted job has been reported.
    pub(crate) fn work(mut self) {
        loop {
            self.deliver();
            self.maintain_zygote();
            self.requeue_unforked();
            self.enforce_deadlines();
            self.start_jobs();
            self.spares.end_surplus(self.config.children_per_worker.saturating_sub(self.runs.len()));
            let idle = self.runs.is_empty() && self.retries.is_empty() && self.jobs.is_empty();
            if self.bell.stopping() && idle {
                return;
            }
            self.update_metrics();
            self.wait();
        }
    }

    /// Passes answers to their runs; those that arrived together are sent together.
    fn deliver(&mut self) {
        let mut answered = Vec::new();
        while let Some(delivery) = self.bell.take_delivery() {
            let Some(run) = self.runs.get_mut(&delivery.token) else { continue };
            run.answer(delivery.index, delivery.answer);
            if answered.last() != Some(&delivery.token) {
                answered.push(delivery.token);
            }
        }
        for token in answered {
            if let Some(run) = self.runs.get_mut(&token) {
                run.write();
            }
        }
    }

    fn update_metrics(&mut self) {
        let ready = matches!(self.zygote, Zygote::Ready(_));
        self.meter.update_gauges(ready, self.runs.len(), &self.templates, self.jobs.len());
    }

    fn has_room(&self) -> bool {
        let computing = self.runs.values().filter(|run| run.computing()).count();
        matches!(self.zygote, Zygote::Ready(_))
            && self.runs.len() < self.config.children_per_worker
            && computing + self.spares.checking() < self.config.running_per_worker
    }

    fn start_jobs(&mut self) {
        self.bell.set_accepting(false);
        while self.has_room() {
            let next = self.retries.pop_front().or_else(|| self.jobs.try_recv().ok());
            let Some(queued) = next else {
                // First announce, then check again: so a job that arrives in between either wakes this thread or is
                // found.
                self.bell.set_accepting(true);
                let Ok(queued) = self.jobs.try_recv() else { return };
                self.bell.set_accepting(false);
                self.start_job(queued);
                continue;
            };
            self.start_job(queued);
        }
    }

    fn start_job(&mut self, queued: Queued) {
        let limits = self.config.ceiling_of(&queued.job.limits);
        if queued.job.code.len() > limits.code_bytes as usize {
            return queued.report(Report::without_run(Outcome::CodeTooLarge));
        }
        if queued.job.until.is_some_and(|until| until <= Instant::now()) {
            return queued.report(Report::without_run(Outcome::TimedOut));
        }
        let Zygote::Ready(link) = &self.zygote else { return self.retries.push_back(queued) };
        let zygote = link.pid();
        let lookup = self.templates.lookup(&queued.job.code, limits.code_nesting);
        // A repeated job starts in a new process, whatever caused the loss.
        if let Lookup::Ready(template) = lookup
            && queued.lost == 0
            && let Some(process) = self.spares.take(template)
        {
            let token = self.new_token();
            let patience = self.patience();
            let mut run =
                Run::in_spare_process(queued, Origin::Template { template, zygote }, token, limits, process, patience);
            run.write();
            self.meter.spared_fork();
            self.runs.insert(token, run);
            return;
        }
        let pair = socketpair(AddressFamily::UNIX, SocketType::STREAM, SocketFlags::CLOEXEC, None);
        let Ok((ours, theirs)) = pair else {
            tracing::error!("no descriptors left for a sandbox run");
            return queued.report(Report::without_run(Outcome::Crashed));
        };
        let origin = match lookup {
            Lookup::Ready(template) if greeting::enable_credentials(&ours).is_ok() => {
                Origin::Template { template, zygote }
            }
            Lookup::Ready(_) | Lookup::None => Origin::Zygote,
            Lookup::Wanted { evaluates } => {
                self.make_template(queued.job.code.clone(), limits.code_nesting, evaluates);
                Origin::Zygote
            }
        };
        let token = self.new_token();
        // Whole seconds, rounded up, plus one: the host's clock enforces the exact limit.
        let cpu_seconds = limits.wall_ms.div_ceil(1_000) + 1;
        let fork = Fork { token, memory_bytes: limits.memory_bytes, cpu_seconds };
        let patience = self.patience();
        let nesting = limits.code_nesting;
        let mut run = Run::new(queued, origin, token, limits, ours, patience);
        if origin == Origin::Zygote {
            run.use_cache(self.cache.lookup(&run.queued.job.code, nesting));
        }
        // Sends the job before the child exists, as far as the socket accepts it.
        run.write();
        if let Origin::Template { template, .. } = origin {
            // Its process may make other runs before and after this one.
            let cpu_seconds = self.config.longest_wall_ms.div_ceil(1_000) + 1 + MAX_CPU_TIME.as_secs();
            let forked = self.templates.get_mut(template).map(|template| template.fork(theirs.as_fd(), cpu_seconds));
            match forked {
                Some(Ok(())) => {
                    self.meter.forked(origin);
                    self.runs.insert(token, run);
                }
                Some(Err(fault)) => {
                    self.retries.push_back(run.queued);
                    self.lose_template(template, &fault);
                }
                None => self.retries.push_back(run.queued),
            }
            return;
        }
        let Zygote::Ready(link) = &self.zygote else { return self.retries.push_back(run.queued) };
        if link.fork(Order::Run(fork), theirs.as_fd()).is_err() {
            self.retries.push_back(run.queued);
            return self.lose_zygote("does not take orders");
        }
        self.meter.forked(origin);
        self.runs.insert(token, run);
    }

    fn new_token(&mut self) -> u64 {
        self.next_token += 1;
        self.next_token
    }

    fn patience(&self) -> Duration {
        Duration::from_millis(self.config.zygote_patience_ms)
    }

    /// Makes the zygote fork a template. Until it has compiled the code, runs compile for themselves.
    fn make_template(&mut self, code: Arc<[u8]>, nesting: u32, evaluates: bool) {
        let pair = socketpair(AddressFamily::UNIX, SocketType::STREAM, SocketFlags::CLOEXEC, None);
        let Ok((ours, theirs)) = pair else { return };
        if rustix::io::ioctl_fionbio(&ours, true).is_err() {
            return;
        }
        let token = self.new_token();
        let Zygote::Ready(link) = &self.zygote else { return };
        if link.fork(Order::Template { token }, theirs.as_fd()).is_ok() {
            self.templates.insert(token, Template::new(code, nesting, evaluates, ours, self.patience()));
        }
    }

    /// Ends a template. Its code gets no other, unless this one still had to evaluate the module: then the next one
    /// leaves that to the runs. Pending runs are repeated.
    fn lose_template(&mut self, token: u64, fault: &Fault) {
        match self.templates.lose(token) {
            Lost::Nothing => {}
            Lost::Evaluation(code, nesting) => self.make_template(code, nesting, false),
            Lost::Template => {
                self.meter.lost_template();
                tracing::warn!(fault = fault.0, "gave up a sandbox template; its workflow is compiled in every run");
            }
        }
    }

    /// Repeats runs that a template should have forked, but did not.
    fn requeue_unforked(&mut self) {
        let unforked = self.runs.iter().filter(|(_, run)| run.unforked).map(|(token, _)| *token);
        for token in unforked.collect::<Vec<_>>() {
            let Some(mut run) = self.runs.remove(&token) else { continue };
            if let Origin::Template { template, .. } = run.origin {
                self.lose_template(template, &Fault("forked no run"));
            }
            run.queued.lost += 1;
            if run.queued.lost >= LOST_LIMIT {
                run.finish(Duration::ZERO, 0);
            } else {
                self.retries.push_back(run.queued);
            }
        }
    }

    fn enforce_deadlines(&mut self) {
        let now = Instant::now();
        self.spares.end_late(now);
        let mut hung = false;
        for run in self.runs.values_mut().filter(|run| run.deadline <= now) {
            if run.ended.is_none() && run.started() {
                run.end(Outcome::TimedOut);
            } else {
                // The zygote did not fork or reap it in time.
                hung = true;
            }
        }
        let late =
            self.templates.active().find(|(_, template)| template.deadline.is_some_and(|deadline| deadline <= now));
        if let Some((token, _)) = late {
            self.lose_template(token, &Fault("takes too long"));
        }
        if hung {
            self.lose_zygote("hangs");
        }
    }

    fn maintain_zygote(&mut self) {
        let now = Instant::now();
        match &self.zygote {
            Zygote::Ready(_) => {}
            Zygote::Booting(_, since) => {
                if now.duration_since(*since) > self.patience() {
                    self.lose_zygote("did not load the engine in time");
                }
            }
            Zygote::Down(until) if *until <= now => match Link::start(&self.config) {
                Ok(link) => self.zygote = Zygote::Booting(link, now),
                Err(error) => self.lose_zygote(&format!("does not start: {error}")),
            },
            Zygote::Down(_) => {}
        }
    }

    /// Replaces the zygote after a pause. Jobs that had not started are repeated; those that had started, once.
    fn lose_zygote(&mut self, why: &str) {
        self.failures += 1;
        self.meter.lost_zygote();
        let first = Duration::from_millis(self.config.zygote_backoff_ms);
        let pause = first.saturating_mul(1 << (self.failures - 1).min(16)).min(LONGEST_BACKOFF);
        tracing::error!(why, failures = self.failures, ?pause, "lost a sandbox zygote; it will be replaced");
        self.zygote = Zygote::Down(Instant::now() + pause);
        self.templates.clear();
        self.spares.clear();
        if let Some(booted) = self.booted.take() {
            // The receiver is gone if `Sandbox::start` timed out first.
            booted.send(Err(why.to_string())).ok();
        }
        for (_, mut run) in std::mem::take(&mut self.runs) {
            if run.reported_outcome() {
                run.finish(Duration::ZERO, 0);
                continue;
            }
            if run.started() {
                run.end(Outcome::Crashed);
                run.queued.lost += 1;
            }
            if run.queued.lost >= LOST_LIMIT {
                run.finish(Duration::ZERO, 0);
            } else {
                self.retries.push_back(run.queued);
            }
        }
        if self.failures >= MAX_ZYGOTE_FAILURES {
            while let Some(queued) = self.retries.pop_front().or_else(|| self.jobs.try_recv().ok()) {
                queued.report(Report::without_run(Outcome::Crashed));
            }
        }
    }
}
