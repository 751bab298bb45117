//! The output of `publish` before it prompts: the plan and its cost, as text and as JSON.

use alloy::primitives::{B256, U256};
use ditto_evaluator::rendered;
use ditto_host::terminal::{BAD, BOLD, DIM, GOOD, WARNING, hanging};
use ditto_tx::sender::{Payer, REPLACEMENT_NOTE};
use serde_json::{Value, json};

use crate::chain::feeds;
use crate::model::amount::Amount;
use crate::model::units::grouped;
use crate::model::{limits, wait};
use crate::send::preparation::Prepared;
use crate::send::steps::{Step, Steps};
use crate::system::println;

/// Columns before the text of an entry.
const INDENT: usize = 11;

/// The rule for checks that produce no operation: docs/design/architecture.md.
const WATCHING: &str = "free while the session is open and one run can be paid. Busy operators share their time equally between \
    payers, and check slow scripts and heavy conditions last.";

/// Shows the plan. `balance` is the sender's, if its address is known.
pub(crate) fn show(prepared: &Prepared, balance: Option<U256>) {
    let Prepared { project, plan, steps, permits, watching, keys, .. } = prepared;
    let payer = &keys.payer;
    println!("{BOLD}{}{BOLD:#} for account {}", project.manifest.name, plan.wanted.account);
    entry("kind", &plan.wanted.wallet.in_words());
    entry("code", &plan.wanted.code_hash.to_string());
    entry("policy", &plan.wanted.policy_hash.to_string());
    entry("session", &plan.wanted.session_key.to_string());
    let waits = waits(prepared);
    for line in &waits {
        entry("wait", line);
    }
    entry("watching", WATCHING);
    for line in watching.iter().filter(|line| !waits.contains(line)) {
        entry("", line);
    }
    for feed in feeds::in_words(&project.manifest.feeds) {
        entry("feed", &feed);
    }
    if let Some(follows) = &plan.wanted.follows {
        entry("follows", &follows.in_words());
    }
    if let Some(first) = &plan.first_run
        && !plan.is_empty()
    {
        entry("start", &format!("the first run {}", first.text));
    }
    if let Some(count) = plan.count {
        entry("count", &count.in_words());
    }
    if let Some(permits) = permits {
        println!("\n{BOLD}By signing, you permit the network's operators this, for the account:{BOLD:#}");
        let mut last = "";
        for (name, text) in permits.lines() {
            entry(if name == last { "" } else { name }, &text);
            last = if name.is_empty() { last } else { name };
        }
    }
    let decimals = project.manifest.payments.as_ref().and_then(|table| table.decimals);
    if let Some((changes, decimals)) = plan.changes.as_ref().zip(decimals) {
        println!();
        for (at, line) in changes.lines(decimals).iter().enumerate() {
            entry(if at == 0 { "rows" } else { "" }, line);
        }
    }
    println!();
    for done in &plan.already {
        println!("  {GOOD}exists{GOOD:#}   {done}");
    }
    for step in &steps.all {
        let gas = format!("{DIM}about {} gas{DIM:#}", grouped(step.gas()));
        println!("  {WARNING}send{WARNING:#}     {}  {gas}", step.what());
    }
    if steps.all.is_empty() {
        if let Some(id) = plan.published {
            println!("\n{GOOD}nothing to do: it is published as workflow {id}{GOOD:#}");
        }
        return;
    }
    println!();
    for line in payments(steps, payer, balance) {
        println!("  {DIM}{}{DIM:#}", hanging(&line, 2));
    }
    if let Some(balance) = balance.filter(|balance| steps.check_balance(*balance).is_err()) {
        println!("  {BAD}{} has only {}{BAD:#}", payer.address(), Amount(balance).rounded());
    }
}

fn waits(prepared: &Prepared) -> Vec<String> {
    let manifest = &prepared.project.manifest;
    wait::in_words(&wait::workflow(manifest), manifest.target_chain)
}

fn entry(name: &str, text: &str) {
    println!("  {DIM}{name:<8}{DIM:#} {}", hanging(text, INDENT));
}

/// The cost of publishing, by payer: the owner for code, policy and deposit, the account for its own operation.
fn payments(steps: &Steps, payer: &Payer, balance: Option<U256>) -> Vec<String> {
    let owner = match balance {
        Some(_) => format!("the sender ({})", payer.address()),
        None => "the account's owner".to_owned(),
    };
    let owner_pays = Amount(steps.owner_pays()).rounded();
    let account_pays = Amount(steps.account_pays()).rounded();
    let mut lines = Vec::new();
    if !owner_pays.0.is_zero() {
        lines.push(format!("to publish, {owner} pays at most {owner_pays}"));
    }
    if !account_pays.0.is_zero() {
        lines.push(format!(
            "to publish, the account pays at most {account_pays} for its own operation, from its deposit: it refunds that transaction to the sender"
        ));
    }
    if let Some(balance) = balance {
        let needs = Amount(steps.cost()).rounded();
        let has = Amount(balance).rounded();
        let until = if steps.operation_fees.max == 0 { "" } else { " until it is refunded" };
        lines.push(format!("sending takes at most {needs}{until}; the sender has {has}"));
        lines.push(REPLACEMENT_NOTE.to_owned());
    }
    lines
}

/// Prints the calls that the account's own wallet has to make.
pub(crate) fn calls_for_the_wallet(steps: &Steps) {
    let calls: Vec<Value> = steps.all.iter().flat_map(Step::account_calls).collect();
    if calls.is_empty() {
        return;
    }
    println!("\n{WARNING}now have the account make these calls{WARNING:#}, all in one transaction of its own wallet:");
    for call in &calls {
        println!("  to {} value {} data {}", text(&call["to"]), text(&call["value"]), text(&call["data"]));
    }
    println!("{DIM}`--safe-file FILE` or `--unsigned FILE` writes them to a file{DIM:#}");
}

fn text(value: &Value) -> &str {
    value.as_str().unwrap_or_default()
}

/// The plan and its result as JSON.
#[must_use]
pub(crate) fn report(prepared: &Prepared, transactions: &[(String, B256)], id: Option<u64>) -> Value {
    let Prepared { plan, steps, permits, warnings, .. } = prepared;
    let shown: Vec<_> = steps.all.iter().map(|step| json!({ "what": step.what(), "gas": step.gas() })).collect();
    let account_calls: Vec<_> = steps.all.iter().flat_map(Step::account_calls).collect();
    let transactions: Vec<_> =
        transactions.iter().map(|(what, hash)| json!({ "what": what, "transaction": hash })).collect();
    let mut output = json!({
        "account": plan.wanted.account,
        "account_kind": plan.wanted.wallet.in_words(),
        "code_hash": plan.wanted.code_hash,
        "policy_hash": plan.wanted.policy_hash,
        "session_key": plan.wanted.session_key,
        "already": plan.already,
        "steps": shown,
        "account_calls": account_calls,
        "cost_wei": steps.cost().to_string(),
        "owner_pays_wei": steps.owner_pays().to_string(),
        "account_pays_wei": steps.account_pays().to_string(),
        "transactions": transactions,
        "workflow": id,
        "first_run": plan.first_run.as_ref().and_then(|first| first.at),
        "remaining_runs": plan.count.and_then(|count| count.runs_left()),
        "waits": waits(prepared),
        "warnings": rendered(warnings),
        "diagnostics": warnings,
    });
    if let Some(follows) = &plan.wanted.follows {
        output["follows"] = json!(follows);
    }
    if let Some(changes) = &plan.changes {
        output["rows"] = changes.to_json();
    }
    // The plan has encoded them, so they are valid.
    if let Ok(Some(limits)) = limits::explicit(&plan.manifest) {
        output["session_limits"] = json!(limits.in_words());
    }
    if let Some(permits) = permits {
        permits.add_to(&mut output);
    }
    output
}
