//! The host's side of a whole run against a child that an attacker controls: it may send any bytes at any time,
//! close its end, and never read. Reads are answered in any order, late, twice or never, and the deadline may pass
//! at any moment.
use std::{
    os::fd::OwnedFd,
    sync::{Arc, LazyLock, Mutex},
};

use arbitrary::{Arbitrary, Unstructured};
use ditto_sandbox::fuzz_api::{self, HostRun};
use ditto_sandbox::{Call, Input, Job, Limits, Outcome, ReadAnswer, ReadReply, ReadRequest, Reads, Report};
use rustix::{
    net::{AddressFamily, RecvFlags, SendFlags, SocketFlags, SocketType, recv, send, socketpair},
    process::{Pid, PidfdFlags, pidfd_open},
};

const CHAIN: u64 = 31337;

#[derive(Arbitrary, Debug)]
enum Answer {
    Ok(String),
    Long,
    Reverted(Vec<u8>),
    Failed,
    Dropped,
}

#[derive(Arbitrary, Debug)]
enum End {
    Calls(Vec<([u8; 20], Vec<u8>)>),
    Nothing,
    Threw(String, Option<u32>),
    ReadFailed,
    OutOfMemory,
    Import(String),
    Chain(u64),
}

#[derive(Arbitrary, Debug)]
enum Step {
    /// The zygote reports that the child exists.
    Start,
    /// The child sends these bytes.
    Bytes(Vec<u8>),
    Frame(u8, Vec<u8>),
    Read {
        other_chain: bool,
        method: String,
        params: String,
    },
    Log(String),
    End(End, u8),
    /// The child reads this many bytes.
    Listen(u16),
    Close,
    /// The host's loop runs once.
    Turn,
    /// A read is answered.
    Answer(u8, Answer),
    /// The deadline passes.
    TimeOut,
}

#[derive(Arbitrary, Debug)]
struct Life {
    reads: u8,
    log_lines: u8,
    output: u16,
    steps: Vec<Step>,
}

#[derive(Default)]
struct Desk(Mutex<Vec<Option<ReadReply>>>);

impl Reads for Desk {
    fn read(&self, request: ReadRequest, reply: ReadReply) {
        assert_eq!(request.chain_id, CHAIN, "a read of a chain outside the job reached the node");
        self.0.lock().expect("one thread").push(Some(reply));
    }
}

/// A process that is already dead: killing it does nothing, and no other process gets its number before it is
/// reaped.
static DEAD: LazyLock<OwnedFd> = LazyLock::new(|| {
    // SAFETY: the child only ends.
    let pid = unsafe { libc::fork() };
    if pid == 0 {
        // SAFETY: ends the child immediately.
        unsafe { libc::_exit(0) }
    }
    pidfd_open(Pid::from_raw(pid).expect("a child"), PidfdFlags::empty()).expect("a pidfd")
});

fn job(life: &Life) -> (Job, Limits) {
    let limits = Limits {
        reads: u32::from(life.reads % 8),
        log_lines: u32::from(life.log_lines % 8),
        output_bytes: u32::from(life.output).max(52),
        read_request_bytes: 128,
        read_answer_bytes: 64,
        log_line_bytes: 32,
        ..Limits::default()
    };
    let input = Input {
        workflow: "1".into(),
        occurrence: "1".into(),
        account: "0x1111111111111111111111111111111111111111".into(),
        slot: 1,
        timestamp_ms: 1,
        seed: [0; 32],
        args_json: "{}".into(),
        chains: vec![CHAIN],
        ..Input::default()
    };
    (Job { code: Arc::from(&b"export default {}"[..]), input, limits: limits.clone(), until: None }, limits)
}

fn speak(step: &Step) -> Vec<u8> {
    let mut out = Vec::new();
    match step {
        Step::Bytes(bytes) => out.extend_from_slice(bytes),
        Step::Frame(tag, payload) => fuzz_api::write_frame(&mut out, *tag, payload),
        Step::Read { other_chain, method, params } => {
            fuzz_api::write_read(&mut out, if *other_chain { 5 } else { CHAIN }, 0, method, params)
        }
        Step::Log(line) => fuzz_api::write_log(&mut out, line),
        Step::End(end, consumed) => {
            let outcome = match end {
                End::Calls(calls) => Outcome::Calls(
                    calls.iter().map(|(to, data)| Call { to: *to, value: [0; 32], data: data.clone() }).collect(),
                ),
                End::Nothing => Outcome::NothingToDo,
                End::Threw(message, line) => Outcome::Threw { message: message.clone(), line: *line },
                End::ReadFailed => Outcome::ReadFailed,
                End::OutOfMemory => Outcome::OutOfMemory,
                End::Import(specifier) => Outcome::ForbiddenImport { specifier: specifier.clone() },
                End::Chain(id) => Outcome::UnsupportedChain { id: *id },
            };
            fuzz_api::write_end(&mut out, &outcome, u32::from(*consumed), consumed % 2 == 1);
        }
        _ => {}
    }
    out
}

/// No examples, because any bytes are a valid input.
pub(super) fn examples() -> Vec<Vec<u8>> {
    Vec::new()
}

pub(super) fn run(data: &[u8]) {
    let Ok(life) = Life::arbitrary_take_rest(Unstructured::new(data)) else { return };
    let (job, limits) = job(&life);
    let desk = Arc::new(Desk::default());
    let reports: Arc<Mutex<Vec<Report>>> = Arc::default();
    let sink = reports.clone();
    let done = Box::new(move |report| sink.lock().expect("one thread").push(report));
    let Ok((ours, theirs)) = socketpair(AddressFamily::UNIX, SocketType::STREAM, SocketFlags::CLOEXEC, None) else {
        return;
    };
    let mut run = HostRun::new(job, desk.clone(), done, ours).expect("a descriptor is free");
    let mut theirs = Some(theirs);
    let mut started = false;
    for step in &life.steps {
        match step {
            Step::Start if !started => {
                started = true;
                run.start(DEAD.try_clone().ok());
            }
            Step::Start => {}
            Step::Close => theirs = None,
            Step::Listen(length) => {
                if let Some(socket) = &theirs {
                    // It does not matter if there is nothing to read.
                    let _ = recv(socket, &mut vec![0; usize::from(*length).max(1)][..], RecvFlags::DONTWAIT);
                }
            }
            Step::Turn => run.poll(),
            Step::Answer(index, answer) => {
                let reply = desk.0.lock().expect("one thread").get_mut(usize::from(*index)).and_then(Option::take);
                let Some(reply) = reply else { continue };
                match answer {
                    Answer::Ok(text) => reply.answer(ReadAnswer::Ok(text.clone())),
                    Answer::Long => reply.answer(ReadAnswer::Ok("0".repeat(100))),
                    Answer::Reverted(data) => reply.answer(ReadAnswer::Reverted(data.clone())),
                    Answer::Failed => reply.answer(ReadAnswer::Failed),
                    Answer::Dropped => drop(reply),
                }
            }
            Step::TimeOut => run.time_out(),
            step => {
                let bytes = speak(step);
                if let Some(socket) = &theirs {
                    // A real child would have to wait until the rest fits.
                    let _ = send(socket, &bytes, SendFlags::NOSIGNAL | SendFlags::DONTWAIT);
                }
            }
        }
        // An ended run sends and accepts nothing more.
        if run.has_ended() {
            assert!(!run.computing());
        }
    }
    run.drain();
    // Replies may arrive after the end, and are ignored.
    desk.0.lock().expect("one thread").clear();
    let timed_out = life.steps.iter().any(|step| matches!(step, Step::TimeOut));
    run.finish();
    let reports = reports.lock().expect("one thread");
    let [report] = reports.as_slice() else { panic!("{} reports", reports.len()) };
    assert!(report.reads.len() <= limits.reads as usize && report.logs.len() <= limits.log_lines as usize);
    assert!(report.logs.iter().all(|line| line.len() <= 3 * limits.log_line_bytes as usize));
    match &report.outcome {
        Outcome::Calls(calls) => {
            assert!(calls.iter().map(|call| 52 + call.data.len()).sum::<usize>() <= limits.output_bytes as usize);
        }
        Outcome::TimedOut => assert!(timed_out, "only the host's clock can end a run as timed out"),
        _ => {}
    }
}
