//! Displays a run's report for people.

use alloy::primitives::U256;
use ditto_evaluator::Code;
use ditto_host::counted;
use ditto_host::terminal::{BAD, BOLD, DIM, GOOD, WARNING, hanging};
use ditto_sandbox_api::outcome::Outcome;
use serde_json::Value;

use crate::chain::holding::Holding;
use crate::chain::run_report::{CallReport, Cost, ReadReport, Trial, Verdict, in_words};
use crate::chain::sponsor::Sponsor;
use crate::dry_run::result::DryRun;
use crate::model::amount::Amount;
use crate::model::decoder::bytes as hex;
use crate::model::project::{MAX_CODE, Project};
use crate::model::tokens::is_ether;
use crate::model::units::{bytes, date, grouped};
use crate::system::{IS_NATIVE, println};

/// Columns before the text of an entry: two spaces, the entry's name, one space.
const INDENT: usize = 10;
/// Maximum number of reads, logs and calls that are displayed; `--json` has all of them.
const READS: usize = 24;
const LOGS: usize = 24;
const CALLS: usize = 24;
/// Maximum number of levels of calls that are indented.
const DEEPEST: usize = 8;

/// Displays a run.
pub(crate) fn run(project: &Project, run: &DryRun) {
    show_headline(run);
    if !run.logs.is_empty() {
        println!();
        for line in &run.logs {
            entry("log", &hanging(line, INDENT));
        }
    }
    if !run.reads.is_empty() {
        println!();
        for read in run.reads.iter().take(READS) {
            show_read(read);
        }
        if run.reads.len() > READS {
            entry("", &format!("and {} more; --json shows all", counted(run.reads.len() - READS, "read")));
        }
    }
    if !run.calls.is_empty() {
        println!();
        for call in run.calls.iter().take(CALLS) {
            show_call(call);
        }
        if run.calls.len() > CALLS {
            entry("", &format!("and {} more; --json shows all", counted(run.calls.len() - CALLS, "call")));
        }
    }
    if let Some(state) = &run.state {
        entry("state", &state.in_words());
    }
    // The account's gains and losses show transfers of ether.
    for log in run.checked.events.iter().filter(|log| !is_ether(log.address)).take(LOGS) {
        let words = log.decoded.clone().unwrap_or_else(|| match log.topics.first() {
            Some(topic) => format!("event {topic}"),
            None => format!("event {}", hex(&log.data)),
        });
        entry("emits", &hanging(&format!("{} {words}", log.address), INDENT));
    }
    if !run.checked.changes.is_empty() {
        println!();
    }
    for change in &run.checked.changes {
        let style = if change.change.is_negative() { WARNING } else { GOOD };
        entry("account", &format!("{style}{}{style:#}", change.in_words()));
    }
    if let Some(problem) = &run.problem {
        println!();
        println!("  {BAD}{:<7}{BAD:#} {}", "error", hanging(&problem.message, INDENT));
        if let Some(line) = problem.line {
            for line in project.excerpt(line, problem.columns.clone()).lines() {
                println!("  {line}");
            }
        }
        println!("  {BOLD}{:<7}{BOLD:#} {}", "help", hanging(&problem.advice, INDENT));
    }
    println!();
    if !run.blocks.is_empty() {
        show_usage(run);
    }
    for words in &run.session_limits {
        entry("limits", &hanging(words, INDENT));
    }
    if let Some(verdict) = &run.checked.policy {
        show_policy(verdict, run.has_warning(Code::RunLimit));
    }
    if let Some(trial) = &run.checked.trial {
        show_trial(trial);
    }
    if let Some(cost) = &run.checked.cost {
        show_cost(cost);
    }
    for trigger in &run.triggers {
        show_trigger(trigger);
    }
    for line in &run.watching {
        entry("idle", &hanging(line, INDENT));
    }
    for mistake in run.mistakes() {
        entry("wrong", &hanging(&format!("{BAD}{mistake}{BAD:#}"), INDENT));
    }
    for warning in run.warnings.iter().filter(|warning| !warning.is_error()) {
        entry("warning", &hanging(&format!("{WARNING}{warning}{WARNING:#}"), INDENT));
    }
}

fn show_cost(cost: &Cost) {
    let run = Amount(cost.run_wei).rounded();
    let has = match (cost.paymaster, cost.deposit_wei.is_zero(), cost.balance_wei.is_zero()) {
        (Some(Sponsor { address, deposit_wei }), ..) => {
            let deposit = Amount(deposit_wei).rounded();
            format!("paymaster {address} pays, and its deposit of {deposit} is enough for {}", runs(cost.runs))
        }
        (None, true, true) => {
            format!("{BAD}the account has nothing to pay it from{BAD:#}: `publish --min-deposit AMOUNT`")
        }
        (None, true, false) => format!("the account's {} pay for {}", Amount(cost.balance_wei), runs(cost.runs)),
        (None, false, _) => format!("the account's deposit and balance pay for {}", runs(cost.runs)),
    };
    let most = if cost.most_wei.is_zero() {
        String::new()
    } else {
        format!(", and {} at most, by the policy's limits", Amount(cost.most_wei).rounded())
    };
    entry("cost", &hanging(&format!("usually {run} of gas at the present fee{most}; {has}"), INDENT));
}

fn runs(runs: U256) -> String {
    match u64::try_from(runs) {
        Ok(runs) if runs < 1_000_000 => format!("{} such runs", grouped(runs)),
        _ => "more than a million such runs".into(),
    }
}

fn show_trigger(held: &Holding) {
    let text = match held.holds {
        Some(true) => format!("{GOOD}holds{GOOD:#}"),
        Some(false) => format!("{WARNING}not now{WARNING:#}"),
        None => "may hold".into(),
    };
    let detail = if held.detail.is_empty() { String::new() } else { format!(" ({})", held.detail) };
    entry("due", &hanging(&format!("{text}: {}{detail}", held.trigger), INDENT));
}

fn show_headline(run: &DryRun) {
    let (good, ended) = ended(run);
    let style = if good { GOOD } else { BAD };
    println!("{style}{ended}{style:#}");
    for at in &run.blocks {
        println!("{DIM}at block {} of chain {}, {}{DIM:#}", at.block.number, at.chain, date(at.block.timestamp));
    }
    if !run.blocks.is_empty() {
        let slot = match run.slot {
            0 => "slot 0, as workflow.toml has no [network]".to_owned(),
            slot => format!("slot {slot}"),
        };
        println!("{DIM}{slot}{DIM:#}");
    }
}

/// How the run ended, and whether that is a success. A run with a definite mistake is not, even if operators accept it.
fn ended(run: &DryRun) -> (bool, String) {
    let name = &run.workflow;
    let calls = || counted(run.calls.len(), "call");
    let (good, ended) = match (&run.outcome, run.is_accepted()) {
        (_, true) if run.state.as_ref().is_some_and(|state| state.only_saves) => {
            (true, format!("{name} only saves its state"))
        }
        (Outcome::Calls(_), true) if run.checked.has_short_deadline => {
            (false, format!("{name} returned {}, which may revert: see `warning` below", calls()))
        }
        (Outcome::Calls(_), true) if run.has_warning(Code::RunLimit) => {
            (false, format!("{name} returned {}, of which operators would make only some", calls()))
        }
        (Outcome::Calls(_), true) => (true, format!("{name} makes {}", calls())),
        (Outcome::Calls(_), false) => (false, format!("{name} returned {}, which operators would refuse", calls())),
        (Outcome::NothingToDo, _) if run.discards => (true, format!("{name} discards its events")),
        (Outcome::NothingToDo, _) => (true, format!("{name} has nothing to do")),
        (Outcome::Threw { .. }, _) => (false, format!("{name} threw an error")),
        (outcome, _) => (false, format!("{name} failed: {}", outcome.kind().replace('_', " "))),
    };
    match run.mistakes().count() {
        0 => (good, ended),
        some => {
            let has = if some == 1 { "a mistake".to_owned() } else { counted(some, "mistake") };
            (false, format!("{ended}. It has {has}, so `publish` refuses it: see `wrong` below"))
        }
    }
}

fn entry(name: &str, text: &str) {
    println!("  {DIM}{name:<7}{DIM:#} {text}");
}

fn show_read(read: &ReadReport) {
    let target = read.params.get(0);
    let request = match (&read.decoded, read.method.as_str()) {
        (Some(call), _) => format!("{} {call}", text(target.and_then(|call| call.get("to")))),
        (None, "eth_call") => {
            let data = target.and_then(|call| call.get("data")).and_then(Value::as_str).unwrap_or_default();
            let data = alloy::hex::decode(data).unwrap_or_default();
            format!("eth_call {} {}", text(target.and_then(|call| call.get("to"))), hex(&data))
        }
        (None, method) if let Some(calls) = target.and_then(|calls| calls.get("calls")?.as_array()) => {
            format!("{} of {}", method.trim_start_matches("ditto_"), counted(calls.len(), "call"))
        }
        (None, method) => {
            let params = read.params.as_array().map_or_default(Vec::as_slice);
            let params: Vec<String> = params.iter().map(|param| text(Some(param))).collect();
            format!("{method} {}", params.join(" ")).trim_end().to_owned()
        }
    };
    let request = format!("{request} {DIM}(chain {}, {:.1} ms){DIM:#}", read.chain, read.milliseconds);
    entry("read", &hanging(&request, INDENT));
    let answer = match (read.status, &read.answer_decoded) {
        ("ok", Some(words)) => format!("= {words}"),
        ("ok", None) => format!("= {}", quantity(read)),
        ("reverted", words) => format!("{WARNING}reverted{WARNING:#} {}", words.as_deref().unwrap_or_default()),
        ("failed", _) => format!("{BAD}failed{BAD:#}"),
        _ => format!("{DIM}the run ended before there was an answer{DIM:#}"),
    };
    entry("", &hanging(&answer, INDENT));
}

/// A result without a signature: balances in ether, other quantities as numbers, shortened data.
fn quantity(read: &ReadReport) -> String {
    let answer = text(Some(&read.answer));
    match (read.method.as_str(), answer.parse::<U256>()) {
        ("eth_getBalance", Ok(wei)) => Amount(wei).to_string(),
        ("eth_blockNumber", Ok(number)) => number.to_string(),
        _ => match alloy::hex::decode(&answer) {
            Ok(data) => hex(&data),
            Err(_) => answer.chars().take(400).collect(),
        },
    }
}

fn text(value: Option<&Value>) -> String {
    match value {
        Some(Value::String(text)) => text.clone(),
        Some(value) => value.to_string(),
        None => "?".into(),
    }
}

fn show_call(call: &CallReport) {
    println!("  {BOLD}{:<7}{BOLD:#} {}", "call", hanging(&in_words(call), INDENT));
}

fn show_usage(run: &DryRun) {
    if run.declared {
        entry("used", "no script: operators make the declared calls as they are, whenever the workflow is due");
        return;
    }
    let used = &run.used;
    let limits = &run.limits;
    // Only the sandbox measures these.
    let measured = IS_NATIVE.then(|| {
        format!(
            "{} of {} ms, {} of memory (the engine's included), ",
            grouped(used.wall_ms.round() as u64),
            grouped(limits.wall_ms),
            bytes(used.peak_memory_bytes)
        )
    });
    // The sandbox returns a long list in parts, so the limit does not apply to its total.
    let of_limit =
        if !run.items.is_empty() { String::new() } else { format!(" of {}", bytes(limits.output_bytes.into())) };
    let line = format!(
        "{}{} of {} reads in {}, {}{of_limit} of calls, {} of {} of code",
        measured.unwrap_or_default(),
        used.reads,
        limits.reads,
        counted(used.rounds as usize, "round"),
        bytes(used.output_bytes as u64),
        bytes(used.code_bytes as u64),
        bytes(MAX_CODE as u64),
    );
    entry("used", &hanging(&line, INDENT));
}

fn show_policy(verdict: &Verdict, reaches_limit: bool) {
    match &verdict.breach {
        None if reaches_limit => entry("policy", &format!("{BAD}does not cover the whole list{BAD:#}: see below")),
        None => entry("policy", &format!("{GOOD}allows it{GOOD:#}")),
        Some(breach) => {
            entry("policy", &hanging(&format!("{BAD}refuses it{BAD:#}: {breach}"), INDENT));
            if let Some(fix) = &verdict.fix {
                entry("", "If it is meant to be, write in workflow.toml:");
                for line in fix.lines() {
                    entry("", &format!("  {line}"));
                }
            }
        }
    }
}

fn show_trial(trial: &Trial) {
    let (style, word) = match trial.works {
        Some(true) => (GOOD, "works"),
        Some(false) => (BAD, "fails"),
        None => (WARNING, "not tried"),
    };
    entry("chain", &hanging(&format!("{style}{word}{style:#}: {}", trial.explanation), INDENT));
    for (depth, failed) in trial.failure.iter().enumerate() {
        let indent = "  ".repeat(depth.min(DEEPEST));
        let line = |text: String| entry("", &format!("{indent}{}", hanging(&text, INDENT + indent.len())));
        line(format!("{} {}", failed.to, failed.call));
        if failed.is_own {
            line(format!("{BAD}fails{BAD:#}: {}", failed.reason));
        }
    }
}
