//! One run from its host's point of view: its requests, the pending answers, its deadline. Nothing here blocks, and
//! every message of a child is checked.

use std::{
    os::fd::{AsFd, BorrowedFd, OwnedFd},
    panic::{AssertUnwindSafe, catch_unwind},
    sync::Arc,
    time::{Duration, Instant},
};

use alloy::primitives::Keccak256;
use ditto_sandbox_api::rounds::Rounds;
use rustix::{
    io::Errno,
    net::{RecvFlags, SendFlags, recv, send},
    process::{Signal, pidfd_send_signal},
};

use super::{
    code_cache::{Cached, Vacancy},
    greeting,
    spare::{Counters, Process, Spares},
    wake::{Bell, Delivery},
};
use crate::{
    frame::Decoder,
    job::{Job, ReadAnswer, ReadReply, ReadRequest, Reads},
    limits::Limits,
    message::{self, FromChild},
    observed::Observed,
    outcome::{Outcome, Report},
};

/// Most bytes read from one child before the others get their turn.
const CHUNK: usize = 64 << 10;
/// Kinds of answers, besides 0 (result) and 1 (revert data).
const FAILED: u8 = 2;
const UNANSWERED: u8 = 3;

/// A job with its callbacks.
pub(crate) struct Queued {
    pub(crate) job: Job,
    pub(crate) reads: Arc<dyn Reads>,
    pub(crate) done: Box<dyn FnOnce(Report, Observed) + Send>,
    /// Number of zygotes that died during it.
    pub(crate) lost: u32,
}

impl Queued {
    pub(crate) fn report(self, report: Report) {
        self.report_observed(report, Observed::Slot);
    }

    fn report_observed(self, report: Report, observed: Observed) {
        let observed = if report.outcome == Outcome::NothingToDo { observed } else { Observed::Slot };
        let done = self.done;
        // A caller's panic must not end the worker and its other runs.
        if catch_unwind(AssertUnwindSafe(|| done(report, observed))).is_err() {
            tracing::error!("a caller of the sandbox panicked on its report");
        }
    }
}

/// A read, in the order of requests.
struct Read {
    request: ReadRequest,
    /// Present from its arrival until it is passed to the child.
    answer: Option<ReadAnswer>,
    failed: bool,
    digest: [u8; 32],
}

/// The process that forks a run.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Origin {
    /// The zygote, which reports the fork and identifies it by its token.
    Zygote,
    /// A template. The run identifies itself, and the kernel its parent, which is the zygote.
    Template { template: u64, zygote: u32 },
}

pub(crate) struct Run {
    pub(crate) queued: Queued,
    pub(crate) origin: Origin,
    /// Its pid, once a template's run has identified itself.
    pub(crate) pid: Option<u32>,
    /// Whether a template failed to fork this run: its socket was closed without a message.
    pub(crate) unforked: bool,
    token: u64,
    limits: Limits,
    socket: OwnedFd,
    pidfd: Option<OwnedFd>,
    /// The counters of its process, once that has made a run and is kept for another.
    counters: Option<Counters>,
    decoder: Decoder,
    /// Bytes for the child, and how many of them are sent.
    out: Vec<u8>,
    sent: usize,
    reads: Vec<Read>,
    rounds: Rounds,
    /// Number of reads whose answers were sent to the child, in order.
    answered: usize,
    /// Number of answers that the child consumed before its end, by its own count; the report omits all others.
    /// Zero for a run that the host ended, because its progress depended on time.
    consumed: usize,
    logs: Vec<String>,
    observed: Observed,
    /// Where to store the JavaScript that the child compiles. Only its first message may have that.
    vacancy: Option<Vacancy>,
    started: Option<Instant>,
    /// Timeout for the zygote to fork and to reap.
    patience: Duration,
    /// If its process made earlier runs: the resident memory after the first one, in bytes.
    first_memory: Option<u64>,
    /// The CPU time of those earlier runs.
    earlier_cpu: Duration,
    /// The run has ended, and its process may make another one.
    pub(crate) stays: bool,
    /// While the child runs, the time at which it is killed. Before its start and after its end, the time at which the
    /// zygote is considered hung.
    pub(crate) deadline: Instant,
    pub(crate) ended: Option<(Outcome, Duration)>,
}

impl Run {
    /// `limits` are the job's, within the sandbox's.
    pub(crate) fn new(
        queued: Queued,
        origin: Origin,
        token: u64,
        limits: Limits,
        socket: OwnedFd,
        patience: Duration,
    ) -> Run {
        let mut out = Vec::new();
        let code: &[u8] = if origin == Origin::Zygote { &queued.job.code } else { &[] };
        message::write_job(&mut out, &queued.job.input, &limits, code);
        Run {
            decoder: Decoder::new(message::frame_bound(&limits)),
            queued,
            origin,
            pid: None,
            unforked: false,
            token,
            limits,
            socket,
            pidfd: None,
            counters: None,
            out,
            sent: 0,
            reads: Vec::new(),
            rounds: Rounds::default(),
            answered: 0,
            consumed: 0,
            logs: Vec::new(),
            observed: Observed::Slot,
            vacancy: None,
            started: None,
            first_memory: None,
            earlier_cpu: Duration::ZERO,
            stays: false,
            patience,
            deadline: Instant::now() + patience,
            ended: None,
        }
    }

    /// Starts a run in a process that has finished earlier runs of the same code.
    pub(crate) fn in_spare_process(
        queued: Queued,
        origin: Origin,
        token: u64,
        limits: Limits,
        process: Process,
        patience: Duration,
    ) -> Run {
        let Process { pid, pidfd, counters, socket, first_memory, time } = process;
        let mut run = Run::new(queued, origin, token, limits, socket, patience);
        run.pid = Some(pid);
        run.counters = Some(counters);
        run.first_memory = Some(first_memory);
        run.earlier_cpu = time;
        run.start(Some(pidfd));
        run
    }

    /// Sends the cached JavaScript before the job, or expects it from the child. Call this before the first `write`.
    pub(crate) fn use_cache(&mut self, cached: Cached) {
        match cached {
            Cached::Hit(javascript) => {
                let job = std::mem::take(&mut self.out);
                message::write_javascript(&mut self.out, &javascript);
                self.out.extend(job);
            }
            Cached::Miss(vacancy) => {
                let bound = message::javascript_bound(self.queued.job.code.len());
                self.decoder = Decoder::new(bound.max(message::frame_bound(&self.limits)));
                self.vacancy = Some(vacancy);
            }
        }
    }

    pub(crate) fn started(&self) -> bool {
        self.started.is_some()
    }

    /// The child exists: its time starts.
    pub(crate) fn start(&mut self, pidfd: Option<OwnedFd>) {
        let now = Instant::now();
        self.started = Some(now);
        self.pidfd = pidfd;
        if self.ended.is_none() {
            let end = now + Duration::from_millis(self.limits.wall_ms);
            self.deadline = self.queued.job.until.map_or(end, |until| until.min(end));
        }
        // The child's messages may arrive before the report of its fork, and end the run before it can be killed.
        // Without a descriptor, it cannot be killed reliably.
        if self.ended.is_some() || self.pidfd.is_none() {
            self.end(Outcome::Crashed);
        }
    }

    /// Whether it computes, instead of waiting for a read.
    pub(crate) fn computing(&self) -> bool {
        self.ended.is_none() && self.answered == self.reads.len()
    }

    pub(crate) fn fd(&self) -> BorrowedFd<'_> {
        self.socket.as_fd()
    }

    pub(crate) fn has_output(&self) -> bool {
        self.sent < self.out.len()
    }

    /// Ends the run and kills the child. Only the first outcome counts.
    pub(crate) fn end(&mut self, outcome: Outcome) {
        self.record_end(outcome);
        if let Some(pidfd) = &self.pidfd {
            // It may already be dead.
            pidfd_send_signal(pidfd, Signal::KILL).ok();
        }
    }

    fn record_end(&mut self, outcome: Outcome) {
        if self.ended.is_none() {
            let wall = self.started.map_or(Duration::ZERO, |started| started.elapsed());
            self.ended = Some((outcome, wall));
            // From here on the zygote must reap it in time.
            self.deadline = Instant::now() + self.patience;
        }
    }

    /// Sends as much as the socket accepts.
    pub(crate) fn write(&mut self) {
        while self.ended.is_none() && self.has_output() {
            let rest = self.out.get(self.sent..).unwrap_or_default();
            match send(&self.socket, rest, SendFlags::NOSIGNAL | SendFlags::DONTWAIT) {
                Ok(length) => self.sent += length,
                Err(Errno::INTR) => {}
                Err(Errno::AGAIN) => return,
                // The child is gone; reading shows how it ended.
                Err(_) => self.sent = self.out.len(),
            }
        }
        if !self.has_output() {
            self.out.clear();
            self.sent = 0;
        }
    }

    /// Reads once and handles every complete frame. Returns whether there was anything to read.
    pub(crate) fn read(&mut self, chunk: &mut [u8], bell: &Arc<Bell>) -> bool {
        if let Origin::Template { zygote, .. } = self.origin
            && self.pid.is_none()
        {
            return self.receive_greeting(zygote);
        }
        let length = match recv(&self.socket, &mut *chunk, RecvFlags::DONTWAIT) {
            Ok((length, _)) => length,
            Err(Errno::AGAIN | Errno::INTR) => return false,
            Err(_) => 0,
        };
        if length == 0 {
            // It ended without a message. For a run that never started, wait for the zygote's report: if that died,
            // the job is repeated.
            if self.started() {
                self.end(Outcome::Crashed);
            }
            return false;
        }
        self.decoder.push(chunk.get(..length).unwrap_or_default());
        while self.ended.is_none() {
            let message = match self.decoder.next() {
                Ok(Some((tag, payload))) => {
                    message::from_child(tag, payload, &self.limits).map_err(|error| error.to_string())
                }
                Ok(None) => return true,
                Err(error) => Err(error.to_string()),
            };
            let vacancy = self.vacancy.take();
            match message {
                Ok(FromChild::JavaScript(javascript)) => match vacancy {
                    Some(vacancy) => vacancy.fill(&javascript),
                    None => self.broke_protocol("JavaScript that was not expected"),
                },
                Ok(FromChild::ReadsOnly) if self.observed == Observed::Slot => self.observed = Observed::ReadsOnly,
                Ok(FromChild::ReadsOnly) => self.broke_protocol("a repeated message"),
                Ok(FromChild::Read { chain_id, consumed, method, params }) => {
                    self.start_read(ReadRequest { chain_id, method, params }, consumed as usize, bell)
                }
                Ok(FromChild::Log(line)) if self.logs.len() < self.limits.log_lines as usize => self.logs.push(line),
                Ok(FromChild::End { outcome, consumed, stays }) => self.handle_end(outcome, consumed as usize, stays),
                Ok(FromChild::Again) => self.broke_protocol("another run asked for before the end of this one"),
                Ok(FromChild::Log(_)) => self.broke_protocol("more log lines than its limit"),
                Err(error) => self.broke_protocol(&error),
            }
        }
        true
    }

    fn receive_greeting(&mut self, zygote: u32) -> bool {
        match greeting::receive(&self.socket, zygote) {
            Ok(Some(greeting)) => {
                self.pid = Some(greeting.pid);
                match greeting.pidfd {
                    Some(pidfd) => self.start(Some(pidfd)),
                    // Already gone, so it need not be killed. Its messages must still be read.
                    None => self.started = Some(Instant::now()),
                }
                return true;
            }
            Err(Errno::AGAIN | Errno::INTR) => {}
            Ok(None) | Err(_) => self.unforked = true,
        }
        false
    }

    /// Reads the rest from a dead child's socket. Bounded: a run accepts a limited number of messages, and the
    /// socket's buffer is limited.
    pub(crate) fn drain(&mut self, chunk: &mut [u8], bell: &Arc<Bell>) {
        while self.ended.is_none() && self.read(chunk, bell) {}
    }

    /// Handles the child's outcome, with the number of answers that led to it. Later answers are ignored; otherwise
    /// the report would depend on their timing instead of their content.
    fn handle_end(&mut self, outcome: Outcome, consumed: usize, stays: bool) {
        if consumed > self.answered {
            return self.broke_protocol("more answers consumed than it was sent");
        }
        // A failed read ends the run when it is consumed. So it is the last one, and no other outcome is possible.
        let failed = self.reads.iter().take(consumed).position(|read| read.failed).map(|index| index + 1);
        let expected = if outcome == Outcome::ReadFailed { Some(consumed) } else { None };
        if failed != expected {
            return self.broke_protocol("an end that does not fit the answers it consumed");
        }
        self.consumed = consumed;
        // Only a template's runs can be followed by others in their process.
        if stays && self.origin != Origin::Zygote && self.pidfd.is_some() {
            self.stays = true;
            self.record_end(outcome);
        } else {
            self.end(outcome);
        }
    }

    fn broke_protocol(&mut self, what: &str) {
        tracing::warn!(workflow = %self.queued.job.input.workflow, what, "a sandboxed child broke its protocol; killed");
        self.end(Outcome::Crashed);
    }

    fn start_read(&mut self, request: ReadRequest, consumed: usize, bell: &Arc<Bell>) {
        if self.reads.len() >= self.limits.reads as usize {
            return self.broke_protocol("more reads than its limit");
        }
        if !self.queued.job.input.chains.contains(&request.chain_id) {
            return self.broke_protocol("a read of a chain that its job does not support");
        }
        self.rounds.add(&request, consumed, self.reads.iter().map(|read| &read.request));
        let token = self.token;
        let index = self.reads.len();
        let bell = bell.clone();
        self.reads.push(Read {
            request: request.clone(),
            answer: None,
            failed: false,
            digest: digest(UNANSWERED, &[]),
        });
        let reply = ReadReply::new(move |answer| bell.deliver(Delivery { token, index, answer }));
        // If it panics, the reply is dropped, which answers `Failed`.
        if catch_unwind(AssertUnwindSafe(|| self.queued.reads.read(request, reply))).is_err() {
            tracing::error!("the sandbox's read handler panicked");
        }
    }

    /// Stores an answer for the next `write`. The child gets answers in the order of its requests, whatever their
    /// order of arrival.
    pub(crate) fn answer(&mut self, index: usize, answer: ReadAnswer) {
        if self.ended.is_some() {
            return;
        }
        let Some(read) = self.reads.get_mut(index).filter(|read| read.answer.is_none()) else { return };
        let limit = self.limits.answer_bytes(&read.request.method);
        // A too long answer counts as failed. The child gets it in the usual order.
        let answer = match answer {
            ReadAnswer::Ok(json) if json.len() > limit => ReadAnswer::Failed,
            ReadAnswer::Reverted(data) if data.len() > limit => ReadAnswer::Failed,
            answer => answer,
        };
        let (kind, body) = kind_and_body(&answer);
        read.failed = kind == FAILED;
        read.digest = digest(kind, body);
        read.answer = Some(answer);
        while let Some(answer) = self.reads.get_mut(self.answered).and_then(|read| read.answer.take()) {
            let (kind, body) = kind_and_body(&answer);
            message::write_answer(&mut self.out, kind, body);
            self.answered += 1;
        }
    }

    /// Whether it ended before its zygote died. A crash is no such end: a run dies with its zygote, and that may be
    /// noticed first.
    pub(crate) fn reported_outcome(&self) -> bool {
        self.ended.as_ref().is_some_and(|(outcome, _)| *outcome != Outcome::Crashed)
    }

    /// Whether earlier runs of the same process may have caused this outcome, usually by using memory.
    pub(crate) fn may_be_caused_by_reuse(&self) -> bool {
        let is_reused = self.first_memory.is_some();
        is_reused && matches!(self.ended, None | Some((Outcome::OutOfMemory | Outcome::Crashed, _)))
    }

    /// The run has ended, and its process stays for another run of the same code.
    pub(crate) fn finish_and_keep(self, spares: &mut Spares) {
        let (Origin::Template { template, .. }, Some(pid)) = (self.origin, self.pid) else {
            return self.finish(Duration::ZERO, 0);
        };
        let Run {
            queued,
            ended,
            reads,
            rounds,
            consumed,
            logs,
            observed,
            socket,
            pidfd,
            counters,
            decoder,
            limits,
            first_memory,
            earlier_cpu,
            ..
        } = self;
        let counters = counters.unwrap_or_else(|| Counters::open(pid));
        let (time, memory) = counters.read();
        if let Some(pidfd) = pidfd {
            let process = Process { pid, pidfd, counters, socket, first_memory: first_memory.unwrap_or(memory), time };
            spares.keep(template, process, memory, decoder, limits);
        }
        queued.report_observed(
            build_report(ended, reads, &rounds, consumed, logs, time.saturating_sub(earlier_cpu), memory),
            observed,
        );
    }

    /// The run has ended, and its process is gone; `cpu` is the process's total.
    pub(crate) fn finish(mut self, cpu: Duration, peak_memory_bytes: u64) {
        let cpu = cpu.saturating_sub(self.earlier_cpu);
        // A process that died without a message, and had more memory than the heap may use, ran out of memory.
        if peak_memory_bytes > self.limits.memory_bytes
            && let Some((outcome @ Outcome::Crashed, _)) = &mut self.ended
        {
            *outcome = Outcome::OutOfMemory;
        }
        let report =
            build_report(self.ended, self.reads, &self.rounds, self.consumed, self.logs, cpu, peak_memory_bytes);
        self.queued.report_observed(report, self.observed);
    }
}

fn build_report(
    ended: Option<(Outcome, Duration)>,
    mut reads: Vec<Read>,
    rounds: &Rounds,
    consumed: usize,
    logs: Vec<String>,
    cpu: Duration,
    peak_memory_bytes: u64,
) -> Report {
    let (outcome, wall) = ended.unwrap_or((Outcome::Crashed, Duration::ZERO));
    for read in reads.iter_mut().skip(consumed) {
        read.digest = digest(UNANSWERED, &[]);
    }
    let reads = reads.into_iter().map(|read| (read.request, read.digest)).collect();
    Report { outcome, reads, rounds: rounds.count(), logs, wall, cpu, peak_memory_bytes }
}

/// An answer's kind, as sent and hashed, and its bytes.
fn kind_and_body(answer: &ReadAnswer) -> (u8, &[u8]) {
    match answer {
        ReadAnswer::Ok(json) => (0, json.as_bytes()),
        ReadAnswer::Reverted(data) => (1, data),
        ReadAnswer::Failed => (FAILED, &[]),
    }
}

/// keccak256 of the kind (one byte) and the answer's bytes.
fn digest(kind: u8, body: &[u8]) -> [u8; 32] {
    let mut hash = Keccak256::new();
    hash.update([kind]);
    hash.update(body);
    hash.finalize().0
}

/// A buffer for `Run::read`, shared by all runs of a worker.
pub(crate) fn chunk() -> Vec<u8> {
    vec![0; CHUNK]
}
