//! One run in the confined child: reads its job from the socket, passes it to the engine, and never returns.

use std::os::fd::{AsFd, OwnedFd};

use rustix::{
    buffer::spare_capacity,
    net::{RecvFlags, SendFlags, recv, send},
};

use crate::{
    engine::{Answer, Compiled, Engine, Port, compile_module},
    frame::Decoder,
    job::ReadAnswer,
    message::{self, JobHead},
    outcome::Outcome,
};

/// Bytes read from the socket at once. Enough for most messages, and no more, because the first access to each page
/// costs a run more than its content.
const CHUNK: usize = 2 << 10;
/// For a longer message, the missing bytes are read at once, up to this many.
const LONGEST_CHUNK: usize = 64 << 10;
/// Unsent reads are sent when a run waits for one, or when they reach this many bytes.
const UNSENT: usize = 16 << 10;

/// Makes a run that compiles its code, unless the host sends the JavaScript from an earlier run.
pub(crate) fn run(mut engine: Engine, socket: OwnedFd) -> ! {
    let mut wire = Wire::new(socket);
    let mut frame = wire.receive();
    let cached =
        frame.take_if(|(tag, _)| *tag == message::JAVASCRIPT).and_then(|(_, text)| String::from_utf8(text).ok());
    let Some((tag, payload)) = frame.or_else(|| wire.receive()) else { exit() };
    let Some((head, code)) = message::read_job(tag, &payload) else { exit() };
    wire.limits = head.limits.clone();
    match String::from_utf8(code.to_vec()) {
        Ok(source) => {
            let javascript = cached.map(Ok).unwrap_or_else(|| {
                let javascript = compile_module(&source, head.limits.code_nesting)?;
                // Sent before any of it runs, so that it cannot depend on the run's input.
                let fits = javascript.len() < message::javascript_bound(source.len());
                message::write_javascript(&mut wire.unsent, if fits { &javascript } else { "" });
                wire.flush();
                Ok(javascript)
            });
            let compiled = engine.load(source, javascript.map(|javascript| (javascript, false)));
            engine.run(compiled, head, Box::new(wire))
        }
        Err(_) => wire.end(Outcome::Threw { message: "the published code is not UTF-8".into(), line: None }),
    }
}

/// Makes runs of code that a template compiled.
pub(crate) fn run_compiled(engine: Engine, compiled: Compiled, socket: OwnedFd) -> ! {
    let mut wire = Wire::new(socket);
    let head = wire.receive_job();
    engine.run(compiled, head, Box::new(wire))
}

fn exit() -> ! {
    // SAFETY: ends the process without running any other code, on purpose: destructors of a forked engine would
    // only take time, and exit handlers of the embedding program must not run here.
    unsafe { libc::_exit(0) }
}

struct Wire {
    socket: OwnedFd,
    decoder: Decoder,
    chunk: Vec<u8>,
    /// Requested reads that are not sent yet: concurrent reads are sent together.
    unsent: Vec<u8>,
    limits: crate::limits::Limits,
    asked: u32,
    /// Number of answers that the run consumed. It consumes one only when it has nothing else left to do, so the
    /// number depends on the answers, never on their timing.
    consumed: u32,
}

impl Wire {
    fn new(socket: OwnedFd) -> Wire {
        // The host is trusted: its frames need no limit.
        let decoder = Decoder::new(u32::MAX as usize);
        Wire {
            socket,
            decoder,
            chunk: Vec::new(),
            unsent: Vec::new(),
            limits: Default::default(),
            asked: 0,
            consumed: 0,
        }
    }

    /// The next frame, however long it takes: the host enforces the deadline.
    fn receive(&mut self) -> Option<(u8, Vec<u8>)> {
        loop {
            match self.decoder.next() {
                Ok(Some((tag, payload))) => return Some((tag, payload.to_vec())),
                Ok(None) => {}
                Err(_) => return None,
            }
            self.chunk.clear();
            self.chunk.reserve(self.decoder.missing().clamp(CHUNK, LONGEST_CHUNK));
            match recv(self.socket.as_fd(), spare_capacity(&mut self.chunk), RecvFlags::empty()) {
                Ok((0, _)) => return None,
                Ok(_) => self.decoder.push(&self.chunk),
                Err(rustix::io::Errno::INTR) => {}
                Err(_) => return None,
            }
        }
    }

    /// The next job, without its code. Ends the process when the host is gone or does not need it any more.
    fn receive_job(&mut self) -> JobHead {
        let Some((tag, payload)) = self.receive() else { exit() };
        let Some((head, _)) = message::read_job(tag, &payload) else { exit() };
        self.limits = head.limits.clone();
        self.asked = 0;
        self.consumed = 0;
        head
    }

    /// Sends the unsent reads.
    fn flush(&mut self) {
        let mut bytes = self.unsent.as_slice();
        while !bytes.is_empty() {
            match send(self.socket.as_fd(), bytes, SendFlags::NOSIGNAL) {
                Ok(sent) => bytes = bytes.get(sent..).unwrap_or_default(),
                Err(rustix::io::Errno::INTR) => {}
                // The host is gone, or has ended the run.
                Err(_) => exit(),
            }
        }
        self.unsent.clear();
    }
}

impl Port for Wire {
    fn read(&mut self, chain_id: u64, method: &str, params: &str) {
        let limit = self.limits.request_bytes(method);
        if method.len() + params.len() > limit {
            let message = format!("a read's parameters exceed {limit} bytes");
            self.end(Outcome::BadOutput { message });
        }
        self.asked += 1;
        message::write_read(&mut self.unsent, chain_id, self.consumed, method, params);
        if self.unsent.len() >= UNSENT {
            self.flush();
        }
    }

    fn log(&mut self, line: &str) {
        // Sent immediately, because the run may never end.
        message::write_log(&mut self.unsent, line);
        self.flush();
    }

    fn next_answer(&mut self) -> Option<Answer> {
        if self.consumed == self.asked {
            return None;
        }
        self.flush();
        let Some((tag, payload)) = self.receive() else { exit() };
        let Some((kind, body)) = message::read_answer(tag, &payload) else { exit() };
        self.consumed += 1;
        Some(match answer(kind, body) {
            ReadAnswer::Ok(text) => Answer { kind: 0, text },
            ReadAnswer::Reverted(data) => Answer { kind: 1, text: format!("0x{}", hex::encode(data)) },
            // A workflow must not be able to catch this, because a failed read says nothing about the chain.
            ReadAnswer::Failed => self.end(Outcome::ReadFailed),
        })
    }

    fn reads_only(&mut self) {
        message::write_reads_only(&mut self.unsent);
    }

    fn end(&mut self, outcome: Outcome) -> ! {
        message::write_end(&mut self.unsent, &outcome, self.consumed, false);
        self.flush();
        exit()
    }

    fn pause(&mut self, outcome: Outcome, over: bool) {
        if self.consumed < self.asked {
            self.end(outcome);
        }
        message::write_end(&mut self.unsent, &outcome, self.consumed, true);
        if !over {
            self.flush();
        }
    }

    fn leave(&mut self) -> ! {
        self.flush();
        exit()
    }

    fn next_job(&mut self) -> JobHead {
        message::write_again(&mut self.unsent);
        self.flush();
        self.receive_job()
    }
}

fn answer(kind: u8, body: &[u8]) -> ReadAnswer {
    match kind {
        0 => String::from_utf8(body.to_vec()).map_or(ReadAnswer::Failed, ReadAnswer::Ok),
        1 => ReadAnswer::Reverted(body.to_vec()),
        _ => ReadAnswer::Failed,
    }
}
