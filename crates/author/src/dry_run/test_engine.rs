//! Runs scripts in the npm package's test engine: `workflows/sdk/command/script-thread.js`.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use alloy::primitives::{B256, Bytes};
use anyhow::Context;
use ditto_chain::{Batcher, Rpc};
use ditto_protocol::proposal::Pin;
use ditto_sandbox_api::job::Job;
use ditto_sandbox_api::limits::Limits;
use ditto_sandbox_api::outcome::{Outcome, Report};
use ditto_sandbox_api::rounds::Rounds;
use ditto_sandbox_api::{Read, ReadAnswer, ReadRequest, event};
use ditto_workflow::calls::{RunCalls, RunTerms, Source};
use ditto_workflow::feeds::{Feed, Value};
use futures::lock::Mutex;
use serde::Deserialize;
use serde_json::json;

use crate::chain::block::Block;
use crate::chain::feed_client;
use crate::chain::feeds::FeedReader;
use crate::dry_run::notes::Notes;
use crate::dry_run::runner::Runner;
use crate::model::manifest::Manifest;
use crate::model::recorder::{RecordedRead, RecordedRun};
use crate::system::{host, now_ms};

/// The engine runs one script at a time.
static TURN: Mutex<()> = Mutex::new(());

/// What a script does next.
#[derive(Deserialize)]
enum Step {
    /// The chain, the method, the parameters, and the number of answers that the script had consumed by then.
    Read(u64, String, String, usize),
    End(Outcome, Vec<String>),
}

pub(crate) struct TestEngine {
    chains: BTreeMap<u64, (Batcher, Pin)>,
    notes: Notes,
}

/// One chain of the engine.
struct OnChain<'a> {
    engine: &'a TestEngine,
    chain: u64,
}

impl Source for OnChain<'_> {
    async fn read(&self, read: Read) -> ReadAnswer {
        self.engine.read(self.chain, &read).await.unwrap_or_else(|error| {
            self.engine.notes.add(error.to_string());
            ReadAnswer::Failed
        })
    }
}

impl TestEngine {
    async fn read(&self, chain: u64, read: &Read) -> anyhow::Result<ReadAnswer> {
        let (node, pin) = self.chains.get(&chain).context("the chain is not configured")?;
        Ok(ditto_workflow::answer_read(node, read, pin).await?)
    }
}

impl FeedReader for TestEngine {
    async fn current_value(url: &str, feed: Feed<'_>, chain_id: u64) -> anyhow::Result<Value> {
        feed_client::current_value(url, feed, chain_id).await
    }
}

impl Runner for TestEngine {
    const PLACE: &str = "the package's test engine";

    fn unchecked() -> Option<String> {
        Some(format!(
            "the script ran outside the operators' sandbox, so their limits on time ({} ms), memory, stack depth and the size of \
         a read's answer were not checked. It was compiled with esbuild. ditto-operator checks all of that, on Linux",
            Limits::default().wall_ms
        ))
    }

    /// Zero, because no operator has this engine.
    fn engine_id(_: &Limits) -> B256 {
        B256::ZERO
    }

    fn without_chain(job: Job) -> anyhow::Result<Report> {
        let started = now_ms();
        Ok(report(start(&job)?, started))
    }

    fn new(_: &Manifest, chains: &BTreeMap<u64, Arc<Rpc>>, pins: &[Pin], notes: &Notes) -> Self {
        let chains = pins.iter().map(|pin| (pin.chain_id, (Batcher(chains[&pin.chain_id].clone()), *pin)));
        Self { chains: chains.collect(), notes: notes.clone() }
    }

    /// The engine limits the number of reads.
    async fn run(&self, job: Job, terms: RunTerms) -> anyhow::Result<RecordedRun> {
        let _turn = TURN.lock().await;
        let started = now_ms();
        let calls = RunCalls::new(terms);
        let mut reads: Vec<RecordedRead> = Vec::new();
        let mut rounds = Rounds::default();
        let mut step = start(&job)?;
        while let Step::Read(chain_id, method, params, consumed) = step {
            let request = ReadRequest { chain_id, method, params };
            let asked = now_ms();
            rounds.add(&request, consumed, reads.iter().map(|read| &read.request));
            let answer = calls.answer(&OnChain { engine: self, chain: chain_id }, &request).await?;
            step = match &answer {
                ReadAnswer::Ok(result) => host(&json!(["resume", { "result": result }]))?,
                ReadAnswer::Reverted(data) => host(&json!(["resume", { "revert": Bytes::copy_from_slice(data) }]))?,
                ReadAnswer::Failed => Step::End(Outcome::ReadFailed, Vec::new()),
            };
            reads.push(RecordedRead { request, answer: Some(answer), took: since(asked) });
        }
        let report = Report { rounds: rounds.count(), ..report(step, started) };
        Ok(RecordedRun { report, depends_only_on_reads: false, reads })
    }

    /// Only the sandbox observes what a run depends on.
    async fn watching(&self, _: &Manifest, _: &RecordedRun, _: &BTreeMap<u64, Block>) -> Vec<String> {
        Vec::new()
    }
}

fn start(Job { code, input, limits, .. }: &Job) -> anyhow::Result<Step> {
    if code.len() > limits.code_bytes as usize {
        return Ok(Step::End(Outcome::CodeTooLarge, Vec::new()));
    }
    Ok(host(&json!(["start", String::from_utf8_lossy(code), input, event::for_script(&input.events)]))?)
}

fn report(last: Step, started: u64) -> Report {
    match last {
        Step::Read(..) => Report::without_run(Outcome::ReadFailed),
        Step::End(outcome, logs) => Report { logs, wall: since(started), ..Report::without_run(outcome) },
    }
}

fn since(start: u64) -> Duration {
    Duration::from_millis(now_ms().saturating_sub(start))
}
