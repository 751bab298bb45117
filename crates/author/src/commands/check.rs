//! `workflow check`: checks everything about a workflow that needs no chain. Only a follower's code and policy are read
//! from one.

use std::ops::Range;
use std::path::PathBuf;

use clap::Args;
use ditto_evaluator::Code;
use ditto_host::terminal::{BAD, DIM, GOOD, WARNING, hanging};
use ditto_host::{Untrusted, counted};
use ditto_sandbox_api::job::{Input, Job};
use ditto_sandbox_api::limits::Limits;
use ditto_sandbox_api::outcome::Outcome;
use serde::Serialize;

use crate::chain::nodes::{self, RpcFlag};
use crate::chain::{following, run_report};
use crate::dry_run::compile::build;
use crate::dry_run::explain::{Facts, explain};
use crate::dry_run::runner::Runner;
use crate::dry_run::{ScriptRunner, policy_check};
use crate::lint::typecheck::{self, Types};
use crate::lint::{self, Hazard, Severity, sample};
use crate::model::decoder::Decoder;
use crate::model::limits::daily;
use crate::model::manifest::{Demand, FollowedPolicy, Refuser};
use crate::model::project::{Declared, MAX_UPLOAD, Project};
use crate::model::units::bytes;
use crate::model::{describe, due, limits, publication, schedule};
use crate::system::{compile_module, now_ms, println};

#[derive(Args)]
pub(crate) struct CheckOptions {
    /// The workflow's directory, or its manifest
    #[arg(default_value = ".")]
    pub path: PathBuf,
    /// Endpoint from which a curator's version is read. Overrides the manifest
    #[arg(long, value_name = "URL")]
    pub rpc: Option<RpcFlag>,
    /// Print the findings as JSON
    #[arg(long)]
    pub json: bool,
    /// Set one key of the manifest. Repeatable
    #[arg(long = "set", value_name = "KEY=VALUE", value_parser = ditto_config::parse_key_value)]
    pub overrides: Vec<(String, String)>,
}

/// Severity of a finding.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum Status {
    /// No problem.
    Ok,
    /// Should be looked at, but does not prevent publishing.
    Warning,
    /// Must be fixed.
    Failed,
    /// Not checked.
    Skipped,
}

#[derive(Clone, Debug, Serialize)]
pub(crate) struct Finding {
    /// Name of the check.
    pub what: &'static str,
    pub status: Status,
    /// The finding and its fix.
    pub detail: String,
    /// Line in the code, from 1.
    pub line: Option<u32>,
    /// Columns of the line, in characters from 0: the first one, and the one after the last.
    pub columns: Option<Range<usize>>,
}

impl Finding {
    fn new(what: &'static str, status: Status, detail: impl Into<String>) -> Self {
        Self { what, status, detail: detail.into(), line: None, columns: None }
    }
}

/// A finding, with the code of its diagnostic unless all is well.
#[derive(Serialize)]
struct CodedFinding {
    #[serde(flatten)]
    finding: Finding,
    code: Option<&'static str>,
}

impl Finding {
    fn coded(self, code: Code) -> CodedFinding {
        let has_problem = matches!(self.status, Status::Warning | Status::Failed);
        CodedFinding { code: has_problem.then(|| code.name()), finding: self }
    }
}

/// Runs and prints all checks, and returns whether none failed.
///
/// # Errors
/// When there is no workflow to check, or its manifest or its curator's version cannot be read.
pub(crate) async fn run(options: &CheckOptions) -> anyhow::Result<bool> {
    let mut project = Project::open(&options.path, &options.overrides)?;
    nodes::apply(&mut project.manifest, options.rpc.as_slice())?;
    let mut findings = Vec::new();
    if let Some(follows) = following::fetch(&mut project).await? {
        findings.push(Finding::new("follows", Status::Ok, follows.in_words()).coded(Code::Curator));
    }
    findings.extend(check(&project));
    let good = findings.iter().all(|CodedFinding { finding, .. }| finding.status != Status::Failed);
    if options.json {
        let text = serde_json::json!({ "workflow": project.manifest.name, "ok": good, "checks": findings });
        println!("{}", serde_json::to_string_pretty(&text)?);
        return Ok(good);
    }
    for CodedFinding { finding, .. } in &findings {
        let (style, word) = match finding.status {
            Status::Ok => (GOOD, "ok"),
            Status::Warning => (WARNING, "warn"),
            Status::Failed => (BAD, "fail"),
            Status::Skipped => (DIM, "skip"),
        };
        println!("  {style}{word:<4}{style:#}  {DIM}{:<9}{DIM:#} {}", finding.what, hanging(&finding.detail, 18));
        if let Some(line) = finding.line {
            print_location(&project, line, finding.columns.clone());
        }
    }
    let name = &project.manifest.name;
    let is_found = |risk: &&str| findings.iter().any(|finding| finding.code == Some(*risk));
    let risks = Vec::from_iter(Code::risks().map(Code::name).filter(is_found));
    if !good {
        println!("\n{BAD}{name} needs corrections{BAD:#}");
    } else if is_found(&Code::SessionLimits.name()) {
        println!("\n{WARNING}{name} needs limits before a new version can be published{WARNING:#}");
    } else if !risks.is_empty() {
        let risks = risks.join(",");
        println!("\n{WARNING}{name} risks a wrong payment{WARNING:#}: correct it, or publish with `--accept {risks}`");
    } else if project.manifest.account.is_none() {
        println!("\n{GOOD}{name} is good{GOOD:#}; set `account` to publish it");
    } else {
        println!("\n{GOOD}{name} can be published{GOOD:#}");
    }
    Ok(good)
}

fn print_location(project: &Project, line: u32, columns: Option<Range<usize>>) {
    for line in project.excerpt(line, columns).lines() {
        println!("        {line}");
    }
}

fn check(project: &Project) -> Vec<CodedFinding> {
    let triggers = triggers(project);
    let triggers_code = if triggers.status == Status::Failed { Code::InvalidTrigger } else { Code::NeverDue };
    let mut findings = vec![
        manifest(project).coded(Code::ManifestMistake),
        triggers.coded(triggers_code),
        policy(project).coded(Code::Policy),
    ];
    findings.extend(missing_limits(project).map(|finding| finding.coded(Code::SessionLimits)));
    let interval = lint::interval::warning(&project.manifest, due::now());
    for warning in schedule::warnings(&project.manifest).into_iter().chain(Code::Schedule.warnings(interval)) {
        findings.push(Finding::new("triggers", Status::Warning, warning.to_string()).coded(warning.code));
    }
    for Hazard { severity, code, problem, line, columns } in lint::find(project) {
        let status = if severity == Severity::Error { Status::Failed } else { Status::Warning };
        findings.push(Finding { what: "mistakes", status, detail: problem, line, columns }.coded(code));
    }
    if let Some(declared) = &project.declared {
        findings.push(steps(project, declared).coded(Code::Policy));
        return findings;
    }
    let compiles = code(project);
    let runs = compiles.status != Status::Failed;
    findings.push(compiles.coded(if runs { Code::CodeMistake } else { Code::ScriptFails }));
    findings.push(types(project).coded(Code::CodeMistake));
    if runs {
        findings.push(start(project).coded(Code::ScriptFails));
        findings.extend(
            ScriptRunner::unchecked()
                .map(|limits| Finding::new("limits", Status::Skipped, limits).coded(Code::NotTried)),
        );
    }
    findings
}

fn manifest(project: &Project) -> Finding {
    let manifest = &project.manifest;
    let checked = publication::published_args(manifest, publication::Beside::default())
        .and_then(|args| publication::window(manifest).map(|_| args));
    match checked {
        Err(error) => Finding::new("manifest", Status::Failed, error.to_string()),
        Ok(_) if manifest.account.is_none() => {
            let detail =
                "`account` is not set; it is needed to publish, and until then runs are made for the zero address";
            Finding::new("manifest", Status::Warning, detail)
        }
        Ok(args) => {
            let detail = format!(
                "arguments of {}; whether `account` is a smart account, `run` and `publish` find out on the chain",
                bytes(args.len() as u64)
            );
            Finding::new("manifest", Status::Ok, detail)
        }
    }
}

fn triggers(project: &Project) -> Finding {
    let manifest = &project.manifest;
    let triggers = match publication::triggers(manifest) {
        Ok(triggers) => triggers,
        Err(error) => return Finding::new("triggers", Status::Failed, error.to_string()),
    };
    let limits = describe::limits(manifest).map_or_else(String::new, |limits| format!("\n{limits}"));
    let now = due::now();
    // A separate finding reports a `valid_until` in the past.
    let is_over = lint::written::expired(manifest, now).is_some();
    let next = if is_over { None } else { due::next(manifest, &triggers, now, 3) };
    match next {
        None => {
            let text = describe::triggers(manifest).join("\nand ");
            let by_chain = manifest
                .triggers
                .iter()
                .any(|table| table.event.is_some() || table.onchain.is_some() || table.feed.is_some());
            let why = if !by_chain && manifest.network.is_none() && !is_over {
                "\n(the times are unknown without `[network]`: an interval counts the network's slots)"
            } else {
                ""
            };
            Finding::new("triggers", Status::Ok, format!("due {text}{why}{limits}"))
        }
        Some(due) if due.is_empty() => {
            let detail = due::not_within_a_year(manifest, &triggers, now).unwrap_or_default();
            Finding::new("triggers", Status::Warning, detail)
        }
        Some(due) => {
            let times = due::in_words(&due, manifest.network.is_some());
            Finding::new(
                "triggers",
                Status::Ok,
                format!("next due at {times} UTC{}{limits}", due::in_zone(&due, &triggers)),
            )
        }
    }
}

fn policy(project: &Project) -> Finding {
    let table = &project.manifest.policy;
    match publication::policy(&project.manifest) {
        Err(error) => Finding::new("policy", Status::Failed, error.to_string()),
        Ok(_) => {
            let detail = format!(
                "{} allowed. Limits per run: {}, {} gas, {} per gas",
                counted(table.allow.len(), "call"),
                if table.max_value.0.is_zero() { "no ether".into() } else { table.max_value.to_string() },
                crate::model::units::grouped(table.max_call_gas),
                table.max_fee_per_gas,
            );
            let session_limits = limits::explicit(&project.manifest).ok().flatten().map(|limits| limits.in_words());
            let paid = project
                .manifest
                .paymaster
                .as_ref()
                .map(|paymaster| format!("paymaster {} pays for gas", paymaster.address));
            let lines: Vec<String> =
                std::iter::once(detail).chain(paid).chain(session_limits.unwrap_or_default()).collect();
            Finding::new("policy", Status::Ok, lines.join("\n"))
        }
    }
}

/// The daily limits that a new publication lacks. It is only a warning, because a published workflow keeps running without them.
fn missing_limits(project: &Project) -> Option<Finding> {
    // `policy` reports what is invalid.
    publication::policy(&project.manifest).ok()?;
    let mut manifest = project.manifest.clone();
    let missing =
        daily::derive(&mut manifest, false, |_, limit| limit).and_then(|()| daily::require(&manifest)).err()?;
    Some(Finding::new("limits", Status::Warning, missing.to_string()))
}

/// The declared calls as text, and whether the policy allows them. For a script, only a run shows this.
fn steps(project: &Project, declared: &Declared) -> Finding {
    let decoder = Decoder::gather(&project.manifest, "");
    let calls: Vec<String> =
        run_report::of_calls(&declared.calls, &decoder).iter().map(crate::chain::run_report::in_words).collect();
    let followed = project.manifest.followed_policy.as_ref();
    let verdict = publication::policy(&project.manifest)
        .ok()
        .map(|own| followed.map_or(own, FollowedPolicy::in_force))
        .map(|policy| policy_check::policy(&project.manifest, &policy, &declared.calls, &decoder))
        .filter(|verdict| !verdict.allowed);
    match verdict {
        Some(verdict) => {
            let demand = Demand { calls: &declared.calls, ..Demand::default() };
            let fix = match followed.and_then(|followed| followed.refuser(demand)) {
                Some(refuser @ (Refuser::Curator | Refuser::Both)) => Some(format!("\n{}", refuser.in_words())),
                Some(Refuser::Follower) | None => {
                    verdict.fix.map(|fix| format!("\nIf it is meant to be, write in workflow.toml:\n{fix}"))
                }
            };
            let breach = verdict.breach.unwrap_or_default();
            let detail = format!("the policy refuses them: {breach}{}", fix.unwrap_or_default());
            Finding::new("steps", Status::Failed, detail)
        }
        None => {
            let published = format!(
                "{}, no script; {} are published, with hash {}",
                counted(calls.len(), "call"),
                bytes(declared.code.len() as u64),
                project.code_hash()
            );
            Finding::new("steps", Status::Ok, format!("{published}\n{}", calls.join("\n")))
        }
    }
}

fn code(project: &Project) -> Finding {
    let limits = Limits::default();
    if let Err(outcome) = compile_module(&project.code, limits.code_nesting) {
        let mut finding = outcome_finding("code", project, &outcome, &limits, std::time::Duration::ZERO);
        if let Some(problem) = &project.unjoined {
            finding.detail = format!("{problem}\n{}", finding.detail);
        }
        return finding;
    }
    match build(project) {
        Ok(built) if built.code.len() > MAX_UPLOAD => {
            let detail = format!(
                "compiles, but has {}, and before Glamsterdam a transaction can publish only about {} (EIP-7825)",
                bytes(built.code.len() as u64),
                bytes(MAX_UPLOAD as u64)
            );
            Finding::new("code", Status::Warning, detail)
        }
        Ok(built) => {
            let detail =
                format!("compiles; {} are published, with hash {}", bytes(built.code.len() as u64), built.hash);
            Finding::new("code", Status::Ok, detail)
        }
        Err(error) => Finding::new("code", Status::Failed, format!("{error:#}")),
    }
}

fn types(project: &Project) -> Finding {
    if project.manifest.follow.is_some() {
        return Finding::new("types", Status::Skipped, "the code is the curator's");
    }
    match typecheck::check(&project.dir, &project.code_path) {
        Types::Fit => Finding::new("types", Status::Ok, "tsc found no errors"),
        Types::Wrong(lines) => Finding::new("types", Status::Failed, lines.join("\n")),
        Types::WrongInParent(lines) => Finding::new("types", Status::Warning, lines.join("\n")),
        Types::Skipped(why) => Finding::new("types", Status::Skipped, why),
    }
}

/// Runs the code up to its first read.
fn start(project: &Project) -> Finding {
    let manifest = &project.manifest;
    if let Some(name) = manifest.feeds.keys().next() {
        return Finding::new(
            "start",
            Status::Skipped,
            format!("it needs values: try `workflow run --feed {name}=VALUE`"),
        );
    }
    let limits = Limits::default();
    // Code that does not read the events cannot fail because of them.
    let events = if project.code.contains("events") { sample::events(manifest) } else { Vec::new() };
    let is_invented = !events.is_empty();
    let job = Job {
        code: project.code.as_bytes().into(),
        input: Input {
            workflow: "1".into(),
            occurrence: "18446744073709551616".into(),
            account: manifest.account.unwrap_or_default().to_string(),
            slot: 0,
            // Slots begin with whole seconds.
            timestamp_ms: now_ms() / 1_000 * 1_000,
            seed: [0; 32],
            args_json: manifest.args_json(),
            chains: manifest.chain_ids().into_iter().collect(),
            additions: crate::chain::saved_state::additions(manifest, Some(Default::default())),
            events,
            ..Input::default()
        },
        limits: limits.clone(),
        until: None,
    };
    let report = match ScriptRunner::without_chain(job) {
        Ok(report) => report,
        Err(error) => return Finding::new("start", Status::Skipped, error.to_string()),
    };
    match &report.outcome {
        Outcome::ReadFailed => {
            Finding::new("start", Status::Ok, format!("it runs in {} up to its first read", ScriptRunner::PLACE))
        }
        Outcome::Calls(_) | Outcome::NothingToDo => Finding::new(
            "start",
            Status::Ok,
            format!("it runs in {} to its end, without reading a chain", ScriptRunner::PLACE),
        ),
        outcome if is_invented => {
            let ended = outcome_finding("start", project, outcome, &limits, report.wall);
            let detail = format!(
                "with an event that `check` invented from the trigger's signature, it fails: {}\nIf no real event has such values, this does \
                 not matter: `workflow run` takes the last real one. If values are missing, compare the signature with the contract's: \
                 `indexed` must mark the same parameters",
                ended.detail
            );
            Finding { status: Status::Warning, detail, ..ended }
        }
        outcome => outcome_finding("start", project, outcome, &limits, report.wall),
    }
}

/// Explains how compiling or running the script ended.
fn outcome_finding(
    what: &'static str,
    project: &Project,
    outcome: &Outcome,
    limits: &Limits,
    wall: std::time::Duration,
) -> Finding {
    let facts = Facts { code: &project.code, args: &project.manifest.args, limits, wall, reads: &[], notes: &[] };
    match explain(outcome, &facts) {
        Some(explanation) => Finding {
            what,
            status: Status::Failed,
            detail: format!("{}\n{}", Untrusted(&explanation.headline).multiline(), explanation.advice),
            line: explanation.line,
            columns: explanation.columns,
        },
        None => Finding::new(what, Status::Ok, "fine"),
    }
}
