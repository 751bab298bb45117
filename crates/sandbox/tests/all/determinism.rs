//! A run is a pure function: every example workflow, and every script written to show the opposite, returns the
//! same bytes again and again, with and without additions, on several zygotes at once, in whatever order its reads
//! are answered.
//!
//! `DITTO_DETERMINISM_RUNS=1000` sets the number of runs of each script.

use std::assert_matches;
use std::{
    path::{Path, PathBuf},
    sync::{
        Arc, Mutex,
        mpsc::{Receiver, Sender, channel},
    },
    time::Duration,
};

use alloy::primitives::{Address, U256, b256, keccak256};
use ditto_sandbox::{
    Event, Input, Job, Limits, Outcome, ReadAnswer, ReadReply, ReadRequest, Reads, Report, Sandbox, SandboxConfig,
};

use crate::support::*;

const PROBES: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/corpus/determinism");
const EXAMPLES: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../../workflows/examples");
/// The arguments of all examples together.
const ARGS: &str = include_str!("../corpus/determinism/args.json");
/// Each worker makes some of them in a process of its own, some from a template and some after others, and each gets its
/// answers in another order.
const RUNS: usize = 40;
/// Runs in flight at once.
const FLIGHT: usize = 24;

/// The answer depends only on the request, but the order of answers changes from run to run: a thread collects
/// requests that arrive at about the same time, and answers them in random order.
struct Shuffled(Mutex<Sender<(ReadRequest, ReadReply)>>);

impl Shuffled {
    fn start() -> Arc<Shuffled> {
        let (sender, asked) = channel::<(ReadRequest, ReadReply)>();
        std::thread::spawn(move || shuffle(&asked));
        Arc::new(Shuffled(Mutex::new(sender)))
    }
}

impl Reads for Shuffled {
    fn read(&self, request: ReadRequest, reply: ReadReply) {
        // After the test the receiver is gone, and no run waits.
        self.0.lock().unwrap().send((request, reply)).ok();
    }
}

fn shuffle(asked: &Receiver<(ReadRequest, ReadReply)>) {
    let mut state = 0x9e37_79b9_7f4a_7c15_u64;
    while let Ok(first) = asked.recv() {
        let mut open = vec![first];
        while let Ok(next) = asked.recv_timeout(Duration::from_micros(300)) {
            open.push(next);
            if open.len() >= FLIGHT {
                break;
            }
        }
        while !open.is_empty() {
            // xorshift64: any order is suitable as long as it keeps changing.
            state ^= state << 13;
            state ^= state >> 7;
            state ^= state << 17;
            let (request, reply) = open.swap_remove(state as usize % open.len());
            reply.answer(answer(&request));
        }
    }
}

fn answer(request: &ReadRequest) -> ReadAnswer {
    if request.params.contains("dead\"") {
        return ReadAnswer::Reverted(vec![0xde, 0xad]);
    }
    let hash = keccak256(format!("{} {} {}", request.chain_id, request.method, request.params));
    match request.method.as_str() {
        "eth_getBalance" | "eth_blockNumber" => ReadAnswer::Ok(format!("\"{:#x}\"", u64::from(hash[0]) + 1)),
        // A little over 2^200: more than any example needs.
        _ => ReadAnswer::Ok(format!("\"0x{:0>14}{}\"", "1", hex::encode(&hash[7..]))),
    }
}

/// A Transfer to the account, which triggered the run.
fn deposit(log_index: u64) -> Event {
    let party = |byte| Address::repeat_byte(byte).into_word();
    Event {
        chain_id: CHAIN,
        address: Address::repeat_byte(0x22),
        topics: vec![
            b256!("ddf252ad1be2c89b69c2b068fc378daa952ba7f163c4a11628f55a4df523b3ef"),
            party(0x33),
            party(0x11),
        ],
        data: U256::from(0xffff).to_be_bytes::<32>().into(),
        log_index,
        ..Event::default()
    }
}

fn scripts(directory: &str) -> Vec<PathBuf> {
    let mut found: Vec<PathBuf> = std::fs::read_dir(directory)
        .unwrap()
        .map(|entry| entry.unwrap().path())
        .filter(|path| path.extension().is_some_and(|end| end == "ts"))
        .collect();
    found.sort();
    found
}

/// Everything that operators compare, and the log of the workflow. A run that ended in trouble is not compared.
fn bytes(report: &Report) -> String {
    if report.outcome.trouble() {
        return report.outcome.kind().into();
    }
    let reads: Vec<_> = report.reads.iter().map(|(request, digest)| (format!("{request:?}"), digest)).collect();
    serde_json::to_string_pretty(&(&report.outcome, &report.logs, &reads)).unwrap()
}

/// The first place where two reports differ.
fn difference(a: &str, b: &str) -> String {
    let at = a.lines().zip(b.lines()).find(|(a, b)| a != b);
    at.map_or_else(|| "one is longer".to_string(), |(a, b)| format!("\n{a}\n{b}"))
}

struct Bench {
    additions: Additions,
    sandboxes: Vec<Sandbox>,
    reads: Arc<Shuffled>,
}

impl Bench {
    /// Two workers that share a queue, and another sandbox with a different memory limit.
    fn start(additions: Additions) -> Bench {
        let other = SandboxConfig {
            limits: Limits { memory_bytes: 96 << 20, ..Limits::default() },
            running_per_worker: 5,
            ..config(1)
        };
        let sandboxes = [config(2), other].map(|config| Sandbox::start(config).unwrap()).into();
        Bench { additions, sandboxes, reads: Shuffled::start() }
    }

    fn check(&self, path: &Path, args: &str, runs: usize) -> Report {
        let name = format!("{:?}, {}", self.additions, path.file_name().unwrap().display());
        let start = std::time::Instant::now();
        let (sender, reports) = channel();
        let code: Arc<[u8]> = std::fs::read(path).unwrap().into();
        let submit = |index: usize| {
            // Performers and attesters differ only in their deadline.
            let limits = Limits { wall_ms: 20_000, ..Limits::default() }.times(1 + index as u32 % 3);
            let input = self.additions.input(Input { events: vec![deposit(1), deposit(2)], ..input(args) });
            let job = Job { code: code.clone(), input, limits, until: None };
            let sender = sender.clone();
            let done = Box::new(move |report: Report| sender.send(report).unwrap_or_default());
            self.sandboxes[usize::from(index % 3 == 2)].submit(job, self.reads.clone(), done).unwrap();
        };
        let next = || reports.recv_timeout(TIMEOUT).unwrap_or_else(|_| panic!("{name}: no report"));
        (0..FLIGHT.min(runs)).for_each(submit);
        let first = next();
        let expected = bytes(&first);
        for index in 1..runs {
            if index + FLIGHT <= runs {
                submit(index + FLIGHT - 1);
            }
            let report = next();
            assert!(report.outcome == first.outcome || !report.outcome.trouble(), "{name}: {report:?}");
            let found = bytes(&report);
            assert!(found == expected, "{name}, run {index} of {runs}: {}", difference(&expected, &found));
        }
        println!("{name}: {runs} runs in {:.1?}, {}", start.elapsed(), first.outcome.kind());
        first
    }
}

fn runs() -> usize {
    let runs = std::env::var("DITTO_DETERMINISM_RUNS").map_or(RUNS, |text| text.parse().unwrap());
    assert!(runs > 1);
    runs
}

#[test]
fn examples_give_the_same_bytes() {
    let examples = scripts(EXAMPLES);
    assert!(examples.len() >= 2);
    for additions in Additions::ALL {
        let bench = Bench::start(additions);
        for path in &examples {
            let first = bench.check(path, ARGS, runs());
            // An example that throws tests nothing: add its arguments to corpus/determinism/args.json.
            assert_matches!(first.outcome, Outcome::Calls(_), "{additions:?}, {}: {first:?}", path.display());
        }
    }
}

#[test]
fn probes_give_the_same_bytes() {
    Additions::ALL.into_iter().for_each(probes);
}

fn probes(additions: Additions) {
    let bench = Bench::start(additions);
    let probes = scripts(PROBES);
    assert!(probes.len() >= 10);
    for path in &probes {
        let first = bench.check(path, "{}", runs());
        // Nothing that depends on the stack may become a verdict.
        let deep = path.ends_with("depth.ts");
        assert_eq!(first.outcome.trouble(), deep, "{additions:?}, {}: {first:?}", path.display());
        match &first.outcome {
            Outcome::Threw { message, line } if path.ends_with("errors.ts") => {
                assert_eq!((message.as_str(), *line), ("TypeError: last", Some(53)), "{additions:?}");
            }
            outcome => {
                assert!(!matches!(outcome, Outcome::Threw { .. }), "{additions:?}, {}: {outcome:?}", path.display())
            }
        }
    }
}
