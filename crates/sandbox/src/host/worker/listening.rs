//! The events of a worker: messages of its children, its zygote and its templates, and wake-ups by other threads.

use std::{
    collections::HashMap,
    time::{Duration, Instant},
};

use rustix::event::{PollFd, PollFlags, Timespec, poll};

use super::{Worker, Zygote};
use crate::{
    host::{
        link::Link,
        run::{Origin, Run},
        template::{Fault, Template},
    },
    orders::Notice,
    outcome::Outcome,
};

impl Worker {
    fn receive_from_zygote(&mut self) {
        loop {
            let notice = match self.zygote.link().map(Link::notice) {
                None | Some(Ok(None)) => return,
                Some(Ok(Some(notice))) => notice,
                Some(Err(_)) => return self.lose_zygote("died"),
            };
            match notice {
                (Notice::Ready, _) => {
                    let placeholder = Zygote::Down(Instant::now());
                    if let Zygote::Booting(link, _) | Zygote::Ready(link) =
                        std::mem::replace(&mut self.zygote, placeholder)
                    {
                        self.zygote = Zygote::Ready(link);
                    }
                    if let Some(booted) = self.booted.take() {
                        booted.send(Ok(())).ok();
                    }
                }
                (Notice::Forked { token, pid }, pidfd) => {
                    if let Some(run) = self.runs.get_mut(&token) {
                        run.start(pidfd);
                    } else {
                        self.advance(token, |template| match pidfd {
                            Some(pidfd) => template.started(pid, pidfd),
                            None => Err(Fault("cannot be named")),
                        });
                    }
                }
                (Notice::ForkFailed { token, errno }, _) => {
                    tracing::error!(errno, "a sandbox zygote cannot fork");
                    self.lose_template(token, &Fault("cannot be forked"));
                    if let Some(mut run) = self.runs.remove(&token) {
                        run.end(Outcome::Crashed);
                        run.finish(Duration::ZERO, 0);
                    }
                }
                (Notice::Reaped { token, cpu_us, peak_bytes }, _) => {
                    self.failures = 0;
                    self.lose_template(token, &Fault("died"));
                    self.finish(token, cpu_us, peak_bytes);
                }
                (Notice::Gone { pid, cpu_us, peak_bytes }, _) => {
                    self.failures = 0;
                    match self.token_of(pid) {
                        Some(token) => self.finish(token, cpu_us, peak_bytes),
                        None => self.spares.forget(pid),
                    }
                }
            }
        }
    }

    fn finish(&mut self, token: u64, cpu_us: u64, peak_bytes: u64) {
        if let Some(mut run) = self.runs.remove(&token) {
            // It may have sent its last messages before this read.
            run.drain(&mut self.chunk, &self.bell);
            if run.may_be_caused_by_reuse() {
                run.queued.lost += 1;
                return self.retries.push_back(run.queued);
            }
            run.finish(Duration::from_micros(cpu_us), peak_bytes);
        }
    }

    /// Finds the run of this process. The report of its end may arrive before its first message is read.
    fn token_of(&mut self, pid: u32) -> Option<u64> {
        let find =
            |runs: &HashMap<u64, Run>| runs.iter().find(|(_, run)| run.pid == Some(pid)).map(|(token, _)| *token);
        if let Some(token) = find(&self.runs) {
            return Some(token);
        }
        let unidentified = self.runs.values_mut().filter(|run| run.pid.is_none() && run.origin != Origin::Zygote);
        for run in unidentified {
            run.read(&mut self.chunk, &self.bell);
        }
        find(&self.runs)
    }

    /// Sleeps until something happens, and handles all messages of the children and the zygote.
    pub(super) fn wait(&mut self) {
        let now = Instant::now();
        let template_deadlines = self.templates.active().filter_map(|(_, template)| template.deadline);
        let deadlines = self.runs.values().map(|run| run.deadline).chain(template_deadlines);
        let mut until = deadlines.chain(self.spares.deadlines()).min();
        match &self.zygote {
            Zygote::Down(then) => until = Some(until.map_or(*then, |until| until.min(*then))),
            Zygote::Booting(_, since) => {
                let then = *since + self.patience() + Duration::from_millis(1);
                until = Some(until.map_or(then, |until| until.min(then)));
            }
            Zygote::Ready(_) => {}
        }
        let bell = self.bell.clone();
        if !bell.sleep() {
            until = Some(now);
        }
        let timeout = until.map(|until| {
            let left = until.saturating_duration_since(now);
            Timespec { tv_sec: left.as_secs() as i64, tv_nsec: left.subsec_nanos().into() }
        });
        let mut tokens = Vec::with_capacity(self.runs.len());
        let mut fds = Vec::with_capacity(self.runs.len() + 2);
        let bell_fd = bell.fd();
        fds.push(PollFd::from_borrowed_fd(bell_fd, PollFlags::IN));
        let zygote_fd = self.zygote.link().map(Link::fd);
        fds.extend(zygote_fd.map(|fd| PollFd::from_borrowed_fd(fd, PollFlags::IN)));
        for (token, run) in self.runs.iter().filter(|(_, run)| run.ended.is_none()) {
            let wanted = if run.has_output() { PollFlags::IN | PollFlags::OUT } else { PollFlags::IN };
            tokens.push(*token);
            fds.push(PollFd::from_borrowed_fd(run.fd(), wanted));
        }
        let first_template = fds.len();
        let mut templates = Vec::new();
        for (token, template) in self.templates.active() {
            let Some((fd, writes)) = template.fd() else { continue };
            templates.push(token);
            fds.push(PollFd::from_borrowed_fd(fd, if writes { PollFlags::OUT } else { PollFlags::IN }));
        }
        let first_spare = fds.len();
        let (spares, spare_fds): (Vec<u32>, Vec<_>) =
            self.spares.fds().map(|(pid, fd)| (pid, PollFd::from_borrowed_fd(fd, PollFlags::IN))).unzip();
        fds.extend(spare_fds);
        let polled = poll(&mut fds, timeout.as_ref());
        bell.awake();
        if polled.is_err() {
            // Interrupted: check everything again.
            return;
        }
        let spare_events = fds.iter().skip(first_spare).map(|fd| fd.revents());
        let spares = spares.into_iter().zip(spare_events).filter(|(_, events)| !events.is_empty());
        let spares: Vec<u32> = spares.map(|(pid, _)| pid).collect();
        let template_events = fds.iter().skip(first_template).map(|fd| fd.revents());
        let due = templates.into_iter().zip(template_events).filter(|(_, events)| !events.is_empty());
        let templates: Vec<u64> = due.map(|(token, _)| token).collect();
        let mut ready = fds.iter().take(first_template).map(|fd| fd.revents());
        let was_woken = ready.next().is_some_and(|events| !events.is_empty());
        let zygote_is_readable = zygote_fd.is_some() && ready.next().is_some_and(|events| !events.is_empty());
        let ready: Vec<PollFlags> = ready.collect();
        drop(fds);
        if was_woken {
            self.bell.reset();
        }
        for pid in spares {
            self.spares.receive(pid, &mut self.chunk);
        }
        for (token, events) in tokens.into_iter().zip(ready) {
            let Some(run) = self.runs.get_mut(&token) else { continue };
            if events.contains(PollFlags::OUT) {
                run.write();
            }
            if events.intersects(PollFlags::IN | PollFlags::HUP | PollFlags::ERR) {
                run.read(&mut self.chunk, &self.bell);
            }
            if run.stays
                && let Some(run) = self.runs.remove(&token)
            {
                run.finish_and_keep(&mut self.spares);
            }
        }
        if zygote_is_readable {
            self.receive_from_zygote();
        }
        for token in templates {
            self.advance(token, Template::proceed);
        }
    }

    /// Advances a template by one step. When it becomes able to fork, its memory is measured.
    fn advance(&mut self, token: u64, step: impl FnOnce(&mut Template) -> Result<(), Fault>) {
        let Some(template) = self.templates.get_mut(token) else { return };
        let was_compiled = template.compiled();
        match step(template) {
            Ok(()) if template.compiled() && !was_compiled => {
                template.measure_memory();
                self.templates.evict(token);
            }
            Ok(()) => {}
            Err(fault) => self.lose_template(token, &fault),
        }
    }
}
