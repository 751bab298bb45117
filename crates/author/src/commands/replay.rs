//! `workflow replay`: repeats the runs of unit tests with the code that `publish` builds in the real sandbox,
//! and compares the results.
//!
//! The test harness of `@ditto/workflow` appends a line for each run to the file that `RECORD_RUNS` names.

use std::fs::File;
use std::io::{BufRead, BufReader, Read};
use std::path::PathBuf;
use std::sync::Arc;

use alloy::primitives::{Address, Bytes, U256};
use anyhow::{Context, ensure};
use clap::Args;
use ditto_host::counted;
use ditto_host::terminal::{GOOD, WARNING};
use ditto_sandbox::{Input, Job, Outcome, ReadAnswer, ReadReply, ReadRequest, Reads, Report, Sandbox, SandboxConfig};
use parking_lot::Mutex;
use serde::Deserialize;
use serde_json::{Value, json};

use crate::model::project::source_of;
use crate::system::println;

/// Longest record: more than a run's code and all of its answers.
const MAX_RECORD: u64 = 80 << 20;
/// Multiplies the time limit, because this compares results, often on a busy machine.
const PATIENCE: u32 = 20;

#[derive(Args)]
pub(crate) struct ReplayOptions {
    /// The file that `RECORD_RUNS=FILE npm test` wrote
    pub file: PathBuf,
}

#[derive(Deserialize)]
struct Record {
    name: String,
    /// The script's file. Without one, `code` runs, which the harness has bundled.
    file: Option<PathBuf>,
    code: String,
    input: Input,
    /// In the order of the requests.
    answers: Vec<Answer>,
    /// In the form of [`summary`].
    result: Value,
}

#[derive(Deserialize)]
#[serde(rename_all = "snake_case")]
enum Answer {
    Result(Value),
    Revert(Bytes),
}

struct Recorded(Mutex<std::vec::IntoIter<Answer>>);

impl Reads for Recorded {
    fn read(&self, _: ReadRequest, reply: ReadReply) {
        let next = self.0.lock().next();
        reply.answer(match next {
            Some(Answer::Result(value)) => ReadAnswer::Ok(value.to_string()),
            Some(Answer::Revert(data)) => ReadAnswer::Reverted(data.into()),
            None => ReadAnswer::Failed,
        });
    }
}

/// Prints the differences, and returns whether there are none.
///
/// # Errors
/// When the file is not a recording, or the sandbox does not start.
pub(crate) fn run(options: &ReplayOptions) -> anyhow::Result<bool> {
    let path = options.file.display();
    let remedy = "record a new file with `RECORD_RUNS=FILE npm test`, using this release's @ditto/workflow";
    let mut file = BufReader::new(File::open(&options.file).with_context(|| format!("cannot read {path}; {remedy}"))?);
    let mut config = SandboxConfig { workers: 1, ..SandboxConfig::default() };
    config.limits = config.limits.times(PATIENCE);
    let limits = config.limits.clone();
    let sandbox = Sandbox::start(config).context("the sandbox does not start; see `ditto-operator doctor`")?;
    let mut runs = 0;
    let mut different = 0;
    let mut built: Option<(PathBuf, String)> = None;
    loop {
        let mut line = Vec::new();
        let read = (&mut file).take(MAX_RECORD).read_until(b'\n', &mut line);
        if read.with_context(|| format!("cannot read {path}"))? == 0 {
            break;
        }
        if line.trim_ascii().is_empty() {
            continue;
        }
        runs += 1;
        let Record { name, file, code, input, answers, result } =
            serde_json::from_slice(&line).with_context(|| format!("{path}: run {runs} is invalid; {remedy}"))?;
        let code = match file {
            // It was temporary, or the recording is from another machine.
            Some(file) if !file.exists() => {
                println!(
                    "{WARNING}note{WARNING:#}  run {runs} uses the harness's bundle, because its script is missing"
                );
                code
            }
            Some(file) if built.as_ref().is_some_and(|(last, _)| *last == file) => built.clone().unwrap_or_default().1,
            Some(file) => {
                let bundle =
                    source_of(&file).with_context(|| format!("{path}: cannot build the script of run {runs}"))?;
                built.insert((file, bundle.code)).1.clone()
            }
            None => code,
        };
        let job = Job { code: code.into_bytes().into(), input, limits: limits.clone(), until: None };
        let report = sandbox.run_blocking(job, Arc::new(Recorded(Mutex::new(answers.into_iter()))));
        let real = summary(&report);
        if real == result {
            continue;
        }
        different += 1;
        println!("{WARNING}differs{WARNING:#}  run {runs}, of {name:?}");
        for (field, value) in real.as_object().into_iter().flatten().filter(|(field, value)| result[*field] != **value)
        {
            println!("  {field} in the test:    {}\n  {field} in the sandbox: {value}", result[field]);
        }
        if let Outcome::Threw { message, .. } | Outcome::BadOutput { message } = &report.outcome {
            println!("  the sandbox's error: {message:?}");
        }
    }
    sandbox.shutdown();
    ensure!(runs > 0, "{path} is empty; {remedy}");
    let style = if different == 0 { GOOD } else { WARNING };
    println!("{style}{} of {}{style:#} had the same result in the sandbox", runs - different, counted(runs, "run"));
    Ok(different == 0)
}

/// What must be equal. The wording of errors may differ.
fn summary(report: &Report) -> Value {
    let calls = if let Outcome::Calls(calls) = &report.outcome { calls.as_slice() } else { &[] };
    let calls = calls.iter().map(|call| {
        json!([
            format!("{:#x}", Address::from(call.to)),
            U256::from_be_bytes(call.value),
            Bytes::from(call.data.clone())
        ])
    });
    let reads = report.reads.iter().map(|(read, _)| {
        json!([read.chain_id, read.method, serde_json::from_str::<Value>(&read.params).unwrap_or_default()])
    });
    json!({
        "outcome": report.outcome.kind(), "calls": Vec::from_iter(calls), "reads": Vec::from_iter(reads), "logs": report.logs,
    })
}
