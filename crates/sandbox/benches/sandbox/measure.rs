//! Measures runs of the sandbox: how many per second, how much memory, how long after a deadline.

use std::assert_matches;
use std::{
    path::Path,
    sync::{Arc, Mutex, mpsc},
    time::{Duration, Instant},
};

use ditto_sandbox::{Job, Limits, Outcome, ReadReply, ReadRequest, Reads, Report, Sandbox, SandboxConfig};

use crate::{
    processes::{self, Usage},
    workload,
};

/// Runs submitted at once for each worker.
const AHEAD: usize = 16;
/// Runs before the clock starts, so that the template exists and the caches are warm.
const WARM: usize = 200;
pub const IN_MEMORY: usize = 100;
pub const DEADLINE_MS: u64 = 100;

/// Cargo's target directory. The bench runs in its package's directory, wherever that one is.
pub fn target() -> &'static Path {
    Path::new(env!("CARGO_TARGET_TMPDIR")).parent().unwrap()
}

pub struct Speed {
    /// Runs per second of elapsed time, over all workers.
    pub wall: f64,
    /// Runs per second of processor time, including the host's.
    pub cpu: f64,
    usage: Usage,
    /// The part of it used by the runs' own processes, from fork to exit.
    own: Duration,
    runs: u64,
}

impl Speed {
    pub fn note(&self) -> String {
        let runs = self.runs.max(1);
        format!(
            "{:.0} runs per second of processor time ({} us in the run's own process; user {} us, system {} us, {} page faults a run, host included)",
            self.cpu,
            self.own.as_micros() as u64 / runs,
            self.usage.user.as_micros() as u64 / runs,
            self.usage.system.as_micros() as u64 / runs,
            self.usage.faults / runs
        )
    }
}

/// Runs the workload repeatedly.
pub fn seen(workers: usize, cores: &[usize], time: Duration) -> Speed {
    let code: Arc<[u8]> = workload::DENSE.as_bytes().into();
    speed(workers, cores, (WARM, time), workload::Cache::new(), || workload::job(code.clone()))
}

/// Runs the examples in turn.
pub fn examples(cores: &[usize], time: Duration) -> Speed {
    let mut examples = workload::examples().into_iter().cycle();
    speed(1, cores, (WARM, time), Arc::new(workload::Word), || examples.next().unwrap())
}

/// Runs 10,000 different variants of the examples in turn. Each has run before.
pub fn different(cores: &[usize], time: Duration) -> Speed {
    const SCRIPTS: usize = 10_000;
    let variant = |(job, number): (Job, usize)| Job {
        code: [&job.code, format!("// {number}").as_bytes()].concat().into(),
        ..job
    };
    let jobs: Vec<Job> = workload::examples().into_iter().cycle().zip(0..SCRIPTS).map(variant).collect();
    let mut jobs = jobs.iter().cycle();
    speed(1, cores, (2 * SCRIPTS, time), Arc::new(workload::Word), || jobs.next().unwrap().clone())
}

/// Runs the workload in a module that is new every time.
pub fn first(cores: &[usize], time: Duration) -> Speed {
    let mut number = 0;
    speed(1, cores, (WARM, time), workload::Cache::new(), || {
        number += 1;
        workload::job(workload::unseen(number))
    })
}

fn speed(
    workers: usize,
    cores: &[usize],
    (warm, time): (usize, Duration),
    reads: Arc<dyn Reads>,
    mut job: impl FnMut() -> Job,
) -> Speed {
    processes::pin(cores);
    let sandbox = Sandbox::start(SandboxConfig { workers, ..SandboxConfig::default() }).unwrap();
    let (sender, receiver) = mpsc::channel::<Report>();
    let mut submit = || {
        let sender = sender.clone();
        let done = Box::new(move |report| sender.send(report).unwrap());
        sandbox.submit(job(), reads.clone(), done).unwrap();
    };
    let one = || {
        let report = receiver.recv().unwrap();
        assert_matches!(report.outcome, Outcome::Calls(_), "{report:?}");
        report.cpu
    };
    (0..AHEAD * workers).for_each(|_| submit());
    for _ in 0..warm * workers {
        one();
        submit();
    }
    let (start, before) = (Instant::now(), Usage::now());
    let (mut runs, mut own) = (0, Duration::ZERO);
    while start.elapsed() < time {
        own += one();
        submit();
        runs += 1;
    }
    let (wall, usage) = (start.elapsed(), Usage::now().since(before));
    for _ in 0..AHEAD * workers {
        one();
    }
    sandbox.shutdown();
    processes::pin(&[0, 1]);
    Speed { wall: runs as f64 / wall.as_secs_f64(), cpu: runs as f64 / usage.cpu().as_secs_f64(), usage, own, runs }
}

/// Keeps replies, so that their runs wait.
#[derive(Default)]
struct Held(Mutex<Vec<ReadReply>>);

impl Reads for Held {
    fn read(&self, _: ReadRequest, reply: ReadReply) {
        self.0.lock().unwrap().push(reply);
    }
}

pub struct Memory {
    pub all: u64,
    /// Memory of one further run.
    pub each: u64,
}

/// A hundred runs of the workload that all wait for their reads.
pub fn hundred_in_flight() -> Memory {
    let config = SandboxConfig { workers: 1, children_per_worker: 128, ..SandboxConfig::default() };
    let sandbox = Sandbox::start(config).unwrap();
    let code: Arc<[u8]> = workload::DENSE.as_bytes().into();
    for _ in 0..20 {
        sandbox.run_blocking(workload::job(code.clone()), workload::Cache::new());
    }
    let empty = processes::resident(&processes::sandboxed());
    let held = Arc::new(Held::default());
    let (sender, receiver) = mpsc::channel();
    for _ in 0..IN_MEMORY {
        let job = workload::job(code.clone());
        let limits = Limits { wall_ms: 30_000, ..job.limits.clone() };
        let sender = sender.clone();
        let done = Box::new(move |report: Report| sender.send(report.outcome).unwrap());
        sandbox.submit(Job { limits, ..job }, held.clone(), done).unwrap();
    }
    let start = Instant::now();
    // Each requests three reads at once and then waits.
    while held.0.lock().unwrap().len() < 3 * IN_MEMORY {
        assert!(start.elapsed() < Duration::from_secs(25), "the runs do not reach their reads");
        std::thread::sleep(Duration::from_millis(10));
    }
    let all = processes::resident(&processes::sandboxed());
    held.0.lock().unwrap().clear();
    (0..IN_MEMORY).for_each(|_| assert_eq!(receiver.recv().unwrap(), Outcome::ReadFailed));
    sandbox.shutdown();
    Memory { all, each: all.saturating_sub(empty) / IN_MEMORY as u64 }
}

/// Scripts that never end, one of each class. The engine's own interrupts cannot stop the last four.
const ENDLESS: [&str; 8] = [
    "for (;;) {}",
    "export default { async run() { for (;;) await null; } };",
    "/^(a+)+$/.test('a'.repeat(40) + 'b');",
    "const f = () => Promise.resolve().then(f); export default { run: f };",
    "const a = []; a.length = 2 ** 32 - 1; a.join();",
    "const a = []; a.length = 2 ** 32 - 1; a.indexOf(1);",
    "const a = []; a.length = 2 ** 32 - 1; a.reverse();",
    "let d = {}; for (let i = 0; i < 40; i++) d = { a: d, b: d }; JSON.stringify(d);",
];

/// How long after their deadline endless runs were reported, sorted. The time counts from their submission, so it
/// includes forking and reaping.
pub fn overruns() -> Vec<Duration> {
    let sandbox = Sandbox::start(SandboxConfig { workers: 1, ..SandboxConfig::default() }).unwrap();
    let deadline = Duration::from_millis(DEADLINE_MS);
    let mut late = Vec::new();
    for _ in 0..13 {
        for code in ENDLESS {
            let job = workload::job(code.as_bytes().into());
            let limits = Limits { wall_ms: DEADLINE_MS, ..job.limits.clone() };
            let start = Instant::now();
            let report = sandbox.run_blocking(Job { limits, ..job }, workload::Cache::new());
            if report.outcome == Outcome::TimedOut {
                late.push(start.elapsed().saturating_sub(deadline));
            } else {
                println!("{code} ended as {:?}", report.outcome);
            }
        }
    }
    sandbox.shutdown();
    late.sort();
    late
}
