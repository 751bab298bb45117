//! Runs every script of `tests/corpus` in the real sandbox, with and without additions: twice in a row it must end as
//! its first line says, and the honest run after it in the same zygote must end as always.
//!
//! The first line of a script is a comment of `key: value` pairs, separated by `; `:
//! - `expect`: the kind of outcome; several, separated by ` | `, if they depend on the size and speed of the machine;
//! - `line`: the line of this file that throws;
//! - `says`: a part of the outcome's text (a message, a specifier);
//! - `wall_ms`: the deadline, in milliseconds. Without it, a script that may time out gets a short deadline and any other a
//!   long one, so that no outcome depends on how busy the machine is;
//! - `memory_mib`: the heap, in MiB. Without it, a script that must run out of memory gets little;
//! - `answer`: the answer to its reads: JSON, `failed`, `reverted`, `never`, `*n` (a string of n characters) or `[n` (n nested
//!   arrays).
//!
//! `DITTO_CORPUS=regex/` runs only the scripts with this text in their names, and prints how each ended and how
//! long it took.

use std::{
    collections::{BTreeMap, BTreeSet, HashSet},
    path::Path,
    sync::{Arc, Mutex, mpsc},
};

use ditto_sandbox::{Job, Limits, Outcome, ReadAnswer, ReadRequest, Reads, Report, Sandbox};

use crate::support::*;

const CORPUS: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/corpus");
/// Directory of the scripts that the determinism test runs; they are not hostile.
const PROBES: &str = "determinism";
/// Number of zygotes. Each has a sandbox of its own, so it is known which scripts ran next to each other.
const ZYGOTES: usize = 2;
/// Outcomes that the engine and the host decide, whatever the SDK does.
const WITHOUT_SDK: [&str; 2] = ["out_of_memory", "timed_out"];

struct Script {
    name: String,
    code: Arc<[u8]>,
    expect: Vec<String>,
    line: Option<u32>,
    says: Option<String>,
    limits: Limits,
    answer: String,
    /// Whether the SDK can change how it ends.
    needs_sdk: bool,
}

impl Script {
    fn read(path: &Path) -> Script {
        let name = path.strip_prefix(CORPUS).unwrap().display().to_string();
        let text = std::fs::read_to_string(path).unwrap();
        let header = text.lines().next().and_then(|line| line.strip_prefix("// ")).unwrap_or_default();
        let mut keys: BTreeMap<&str, &str> =
            header.split("; ").filter_map(|pair| pair.split_once(": ").or_else(|| pair.split_once(':'))).collect();
        let expect: Vec<String> =
            keys.remove("expect").unwrap_or_default().split(" | ").map(|kind| kind.trim().to_string()).collect();
        for kind in &expect {
            assert!(Outcome::KINDS.contains(&kind.as_str()), "{name}: its first line expects {kind:?}");
        }
        let number = |text: &str| text.parse::<u64>().unwrap_or_else(|_| panic!("{name}: {text} is not a number"));
        let short = expect.iter().any(|kind| kind == "timed_out");
        let little = expect == ["out_of_memory"];
        let limits = Limits {
            wall_ms: keys.remove("wall_ms").map_or(if short { 30 } else { 20_000 }, number),
            // 16 is the least that can be configured.
            memory_bytes: keys.remove("memory_mib").map_or(if little { 16 } else { 24 }, number) << 20,
            ..Limits::default()
        };
        let needs_sdk = !expect.iter().all(|kind| WITHOUT_SDK.contains(&kind.as_str()))
            || ["import", "ctx."].iter().any(|word| text.contains(word));
        let script = Script {
            needs_sdk,
            code: text.as_bytes().into(),
            line: keys.remove("line").map(|line| number(line) as u32),
            says: keys.remove("says").map(str::to_string),
            answer: keys.remove("answer").unwrap_or("failed").to_string(),
            expect,
            limits,
            name,
        };
        assert!(keys.is_empty(), "{}: unknown keys {keys:?}", script.name);
        script
    }

    fn job(&self) -> Job {
        Job { code: self.code.clone(), input: input("{}"), limits: self.limits.clone(), until: None }
    }

    fn reads(&self) -> Arc<dyn Reads> {
        let answer = match self.answer.as_str() {
            "never" => return Arc::new(Held::default()),
            "failed" => ReadAnswer::Failed,
            "reverted" => ReadAnswer::Reverted(vec![1, 2, 3]),
            json => ReadAnswer::Ok(match (json.strip_prefix('*'), json.strip_prefix('[')) {
                (Some(length), _) => format!("\"{}\"", "0".repeat(length.parse().unwrap())),
                (_, Some(depth)) if depth.parse::<usize>().is_ok() => {
                    let depth = depth.parse().unwrap();
                    "[".repeat(depth) + &"]".repeat(depth)
                }
                _ => json.to_string(),
            }),
        };
        Arc::new(Answers(move |_: &ReadRequest| answer.clone()))
    }

    /// Why this outcome is wrong, if it is.
    fn complaint(&self, outcome: &Outcome) -> Option<String> {
        let (text, line) = match outcome {
            Outcome::Threw { message, line } => (message.as_str(), *line),
            Outcome::BadOutput { message } => (message.as_str(), None),
            Outcome::ForbiddenImport { specifier } => (specifier.as_str(), None),
            _ => ("", None),
        };
        let kind = self.expect.iter().any(|kind| kind == outcome.kind());
        let right_text = self.says.as_deref().is_none_or(|part| text.contains(part));
        let right_line = self.line.is_none() || line == self.line;
        (!kind || !right_text || !right_line).then(|| format!("{}: {}", self.name, brief(outcome)))
    }
}

fn brief(outcome: &Outcome) -> String {
    format!("{outcome:?}").chars().take(300).collect()
}

fn corpus() -> Vec<Script> {
    let mut scripts = Vec::new();
    for class in std::fs::read_dir(CORPUS).unwrap() {
        let class = class.unwrap();
        if class.file_name() != PROBES {
            scripts.extend(std::fs::read_dir(class.path()).unwrap().map(|file| Script::read(&file.unwrap().path())));
        }
    }
    scripts.sort_by(|a, b| a.name.cmp(&b.name));
    scripts
}

/// Runs the job, and fails if it takes too long.
fn run(sandbox: &Sandbox, additions: Additions, job: Job, reads: Arc<dyn Reads>, what: &str) -> Report {
    let (sender, receiver) = mpsc::channel();
    let job = Job { input: additions.input(job.input), ..job };
    sandbox.submit(job, reads, Box::new(move |report| sender.send(report).unwrap_or_default())).unwrap();
    receiver.recv_timeout(TIMEOUT).unwrap_or_else(|_| panic!("{additions:?}, {what}: no report"))
}

/// Uses everything that hostile scripts tamper with: primordials, the SDK, time, randomness, reads, logs.
const HONEST: &str = "
    const c = ctx.chain(31337);
    const [n, b] = await Promise.all([c.getBlockNumber(), c.getBalance(ctx.account)]);
    ctx.log(n, b, Date.now(), Math.random(), JSON.stringify({ a: [1, 2] }), Reflect.ownKeys(globalThis).map(String).join());
    ctx.log(new Error('x').stack, [3, 1, 2].sort().map(String), 'ab'.replace(/b/, 'c'), new Map([[1, 2]]).get(1), /a/.test('a'));
    ctx.log([Object, Array, Function, Promise, Map, RegExp].map((f) => Reflect.ownKeys(f.prototype).length).join());
    return [{ to: ctx.account, value: n, data: '0x' + 7n.toString(16).padStart(64, '0') }];";

/// The parts of a report that operators compare, and the run's logs.
type Compared = (Outcome, Vec<String>, Vec<(ReadRequest, [u8; 32])>);

fn honest(sandbox: &Sandbox, additions: Additions, after: &str) -> Compared {
    let job = Job { limits: Limits { wall_ms: 20_000, ..Limits::default() }, ..body(HONEST) };
    let report = run(sandbox, additions, job, always("\"0x7\""), after);
    (report.outcome, report.logs, report.reads)
}

#[test]
fn every_script_ends_as_declared_and_affects_no_other_run() {
    let complaints: Vec<String> = Additions::ALL.into_iter().flat_map(every_script).collect();
    assert!(complaints.is_empty(), "{} runs:\n{}", complaints.len(), complaints.join("\n"));
}

/// Returns the wrong outcomes.
fn every_script(additions: Additions) -> Vec<String> {
    let only = std::env::var("DITTO_CORPUS").ok();
    let mut scripts = corpus();
    // The engine is the same, so scripts that need nothing else end alike.
    scripts.retain(|script| script.needs_sdk || additions == Additions::Without);
    assert!(scripts.len() >= 60, "{}", scripts.len());
    scripts.retain(|script| only.as_ref().is_none_or(|only| script.name.contains(only.as_str())));
    let (queue, complaints) = (Mutex::new(scripts.iter()), Mutex::new(Vec::new()));
    std::thread::scope(|scope| {
        for _ in 0..ZYGOTES {
            scope.spawn(|| {
                let sandbox = sandbox(1);
                let expected = honest(&sandbox, additions, "nothing");
                assert_eq!(expected.0.kind(), "calls", "{expected:?}");
                loop {
                    let Some(script) = queue.lock().unwrap().next() else { break };
                    // The second time its code is already known.
                    for _ in 0..2 {
                        let report = run(&sandbox, additions, script.job(), script.reads(), &script.name);
                        if only.is_some() {
                            println!(
                                "{additions:?} {:?} {} {} {:?}",
                                report.wall,
                                script.name,
                                brief(&report.outcome),
                                report.logs.first().map(|line| line.chars().take(60).collect::<String>())
                            );
                        }
                        let bounded = report.logs.len() <= 64 && report.reads.len() <= 64;
                        let complaint = script.complaint(&report.outcome).map(|why| format!("{additions:?}, {why}"));
                        complaints.lock().unwrap().extend(complaint);
                        assert!(bounded, "{}: {} logs, {} reads", script.name, report.logs.len(), report.reads.len());
                        assert_eq!(
                            honest(&sandbox, additions, &script.name),
                            expected,
                            "{additions:?}, after {}",
                            script.name
                        );
                    }
                }
            });
        }
    });
    complaints.into_inner().unwrap()
}

/// Every possible outcome has a script with only this outcome. `crashed` is for children that lie (`garbage.rs`).
#[test]
fn every_outcome_has_its_scripts() {
    let scripts = corpus();
    let certain: BTreeSet<&str> =
        scripts.iter().filter(|script| script.expect.len() == 1).map(|script| script.expect[0].as_str()).collect();
    let missing: Vec<_> =
        Outcome::KINDS.iter().filter(|kind| **kind != "crashed" && !certain.contains(*kind)).collect();
    assert!(missing.is_empty(), "{missing:?}");
    assert!(scripts.iter().all(|script| !script.expect.iter().any(|kind| kind == "crashed")));
    let classes: HashSet<_> = scripts.iter().filter_map(|script| script.name.split('/').next()).collect();
    assert!(classes.len() >= 12, "{classes:?}");
}
