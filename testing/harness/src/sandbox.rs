//! Shared by the sandbox's integration tests: inputs, jobs, and readers.

use std::sync::{Arc, Mutex, OnceLock};
use std::time::Duration;

use ditto_sandbox::{Input, Job, Limits, Outcome, ReadAnswer, ReadReply, ReadRequest, Reads, Report};
use serde_json::json;

pub const CHAIN: u64 = 31337;
/// Longer than any run takes on any machine: a host that has not answered by then hangs.
pub const TIMEOUT: Duration = ditto_fixtures::PATIENCE;

/// Whether a run has state, feeds and handled items. The SDK drives the two kinds of run in different ways.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Additions {
    Without,
    With,
}

impl Additions {
    pub const ALL: [Self; 2] = [Self::Without, Self::With];

    /// The input for this kind of run. Its state is given, so the run makes no further read.
    pub fn input(self, mut input: Input) -> Input {
        if self == Self::With {
            let registry = "0x2222222222222222222222222222222222222222";
            let key = "0x3333333333333333333333333333333333333333";
            let state = json!({ "chain": CHAIN.to_string(), "registry": registry, "sessionKey": key, "bytes": "0x" });
            input.additions.insert("state".into(), state);
            input.additions.insert("feeds".into(), json!({}));
            input.additions.insert("handled".into(), json!([]));
        }
        input
    }
}

pub fn input(args: &str) -> Input {
    Input {
        workflow: "7".into(),
        occurrence: ((7u128 << 64) | 42).to_string(),
        account: "0x1111111111111111111111111111111111111111".into(),
        slot: 42,
        timestamp_ms: 1_700_000_000_123,
        seed: [7; 32],
        args_json: args.into(),
        chains: vec![CHAIN],
        ..Input::default()
    }
}

pub fn job(code: &str) -> Job {
    Job { code: code.as_bytes().into(), input: input("{}"), limits: Limits::default(), until: None }
}

/// A job whose `run` has this body.
pub fn body(body: &str) -> Job {
    job(&format!(
        "import {{ defineWorkflow }} from \"@ditto/workflow\";\nexport default defineWorkflow({{ async run(ctx) {{\n{body}\n}} }});\n"
    ))
}

/// Answers immediately, with a function.
pub struct Answers<F>(pub F);

impl<F: Fn(&ReadRequest) -> ReadAnswer + Send + Sync + 'static> Reads for Answers<F> {
    fn read(&self, request: ReadRequest, reply: ReadReply) {
        reply.answer((self.0)(&request));
    }
}

pub fn none() -> Arc<dyn Reads> {
    Arc::new(Answers(|_: &ReadRequest| ReadAnswer::Failed))
}

pub fn always(result: &'static str) -> Arc<dyn Reads> {
    Arc::new(Answers(move |_: &ReadRequest| ReadAnswer::Ok(result.into())))
}

/// Keeps replies until a test answers them.
#[derive(Default)]
pub struct Held(pub Mutex<Vec<(ReadRequest, ReadReply)>>);

impl Reads for Held {
    fn read(&self, request: ReadRequest, reply: ReadReply) {
        self.0.lock().unwrap().push((request, reply));
    }
}

pub fn word(value: u64) -> String {
    format!("\"0x{value:064x}\"")
}

#[track_caller]
pub fn threw(report: &Report) -> (String, Option<u32>) {
    match &report.outcome {
        Outcome::Threw { message, line } => (message.clone(), *line),
        other => panic!("expected Threw, got {other:?}"),
    }
}

pub fn wait_until(mut done: impl FnMut() -> bool) {
    ditto_support::wait::blocking("the test's condition", || done().then_some(()));
}

/// The sum of a metric's series for the sandboxes of this process, 0 when there is none. Call it once before the
/// first sandbox starts, because metrics that are registered earlier are not recorded.
pub fn measured(name: &str) -> f64 {
    static RECORDED: OnceLock<metrics_exporter_prometheus::PrometheusHandle> = OnceLock::new();
    let recorded = RECORDED.get_or_init(|| {
        let recorder = metrics_exporter_prometheus::PrometheusBuilder::new().build_recorder();
        let handle = recorder.handle();
        metrics::set_global_recorder(recorder).expect("nothing else records");
        handle
    });
    let rendered = recorded.render();
    let series = rendered.lines().filter_map(|line| line.strip_prefix(name)?.rsplit_once(' '));
    let ours = series.filter(|(rest, _)| rest.is_empty() || rest.starts_with('{'));
    ours.filter_map(|(_, value)| value.parse::<f64>().ok()).sum()
}
