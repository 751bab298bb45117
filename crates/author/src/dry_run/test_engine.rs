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
use ditto_sandbox_api::{ReadAnswer, ReadRequest, event};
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
    Read(u64, String, String),
    End(Outcome, Vec<String>),
}

pub(crate) struct TestEngine {
    chains: BTreeMap<u64, (Batcher, Pin)>,
    notes: Notes,
}

impl TestEngine {
    async fn read(&self, request: &ReadRequest) -> anyhow::Result<ReadAnswer> {
        let (node, pin) = self.chains.get(&request.chain_id).context("the chain is not configured")?;
        Ok(ditto_workflow::answer_read(node, &request.read()?, pin).await?)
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
    async fn run(&self, job: Job) -> anyhow::Result<RecordedRun> {
        let _turn = TURN.lock().await;
        let started = now_ms();
        let mut reads = Vec::new();
        let mut step = start(&job)?;
        while let Step::Read(chain_id, method, params) = step {
            let request = ReadRequest { chain_id, method, params };
            let asked = now_ms();
            let answer = self.read(&request).await.unwrap_or_else(|error| {
                self.notes.add(error.to_string());
                ReadAnswer::Failed
            });
            step = match &answer {
                ReadAnswer::Ok(result) => host(&json!(["resume", { "result": result }]))?,
                ReadAnswer::Reverted(data) => host(&json!(["resume", { "revert": Bytes::copy_from_slice(data) }]))?,
                ReadAnswer::Failed => Step::End(Outcome::ReadFailed, Vec::new()),
            };
            reads.push(RecordedRead { request, answer: Some(answer), took: since(asked) });
        }
        Ok(RecordedRun { report: report(step, started), depends_only_on_reads: false, reads })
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
