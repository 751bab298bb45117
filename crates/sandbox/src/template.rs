//! A template: a process that has compiled one workflow, has evaluated its module if no run can notice that, and
//! forks its runs from this state.
//!
//! It parses untrusted text, so it is treated as if that text had compromised it. It is confined like a run
//! before it reads the text, and it forks only when the host allows it (`supervision`), each time one child, which
//! drops the few permissions that a template has and a run must not have. A compromised template could still answer
//! for runs of the same code.

use std::os::fd::{AsFd, AsRawFd, OwnedFd};

use rustix::net::{RecvFlags, SendFlags, recv, send};

use crate::{
    child,
    confine::{self, Filters},
    engine::Engine,
    fd_passing,
    frame::{self, Decoder},
    supervision,
};

/// Host to template: the nesting limit, whether to evaluate the module, and the code.
const CODE: u8 = 3;
/// Template to host, with the descriptor by which the host supervises its forks.
pub(crate) const SUPERVISE: [u8; 1] = [1];
/// A run's first byte to its host. The kernel identifies the sender.
pub(crate) const HELLO: [u8; 1] = [1];
/// CPU time for compiling and evaluating. About a run's wall clock limit.
const EVALUATION_SECONDS: u64 = 1;
/// Host to the next run: its CPU time limit in seconds, with its socket.
pub(crate) const RUN_BYTES: usize = 8;

pub(crate) fn write_code(out: &mut Vec<u8>, code: &[u8], nesting: u32, evaluates: bool) {
    frame::write(out, CODE, &[&nesting.to_le_bytes(), &[u8::from(evaluates)], code]);
}

/// Never returns. `address_space` is in bytes.
pub(crate) fn serve(mut engine: Engine, socket: OwnedFd, zygote: i32, filters: &Filters, address_space: u64) -> ! {
    let exit = || -> ! {
        // SAFETY: ends the process at once; see `child::exit`.
        unsafe { libc::_exit(102) }
    };
    let confined = confine::confine_template(socket, zygote, filters, address_space, |control, listener| {
        fd_passing::send(control, &SUPERVISE, Some(listener))
    });
    let Ok(control) = confined else { exit() };
    let Some(Code { nesting, evaluates, source }) = receive_code(&control) else { exit() };
    let mut compiled = engine.compile(source, nesting);
    if !compiled.repeatable() {
        exit()
    }
    if evaluates {
        // Ends an endless evaluation: the host's own timeout for a template is much longer.
        if confine::limit_processor_time(Some(EVALUATION_SECONDS)).is_err() || !engine.evaluate_ahead(&mut compiled) {
            exit()
        }
        // The runs would inherit the limit.
        if confine::limit_processor_time(None).is_err() {
            exit()
        }
    }
    engine.about_to_fork();
    loop {
        match supervision::fork() {
            Ok(0) => break,
            Ok(_) => {}
            Err(_) => exit(),
        }
    }
    // From here on this process is a run.
    let mut buffer = [0; RUN_BYTES];
    if confine::die_with(zygote).is_err() {
        exit()
    }
    let Ok((RUN_BYTES, Some(socket))) = fd_passing::receive(&control, &mut buffer) else { exit() };
    std::mem::forget(control);
    if confine::confine_run(socket.as_raw_fd(), u64::from_le_bytes(buffer), filters).is_err() {
        exit()
    }
    if send(socket.as_fd(), &HELLO, SendFlags::NOSIGNAL).is_err() {
        exit()
    }
    child::run_compiled(engine, compiled, socket)
}

struct Code {
    nesting: u32,
    evaluates: bool,
    source: String,
}

fn receive_code(control: &OwnedFd) -> Option<Code> {
    // The host is trusted, and sends nothing after the code until this process waits in its first fork.
    let mut decoder = Decoder::new(u32::MAX as usize);
    let mut chunk = vec![0; 64 << 10];
    loop {
        if let Some((tag, payload)) = decoder.next().ok()? {
            if tag != CODE {
                return None;
            }
            let (nesting, rest) = payload.split_first_chunk::<4>()?;
            let (evaluates, code) = rest.split_first()?;
            let source = String::from_utf8(code.to_vec()).ok()?;
            return Some(Code { nesting: u32::from_le_bytes(*nesting), evaluates: *evaluates != 0, source });
        }
        match recv(control, &mut chunk[..], RecvFlags::empty()) {
            Ok((0, _)) => return None,
            Ok((length, _)) => decoder.push(chunk.get(..length).unwrap_or_default()),
            Err(rustix::io::Errno::INTR) => {}
            Err(_) => return None,
        }
    }
}
