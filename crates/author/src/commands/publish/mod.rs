//! `workflow publish`: publishes code, policy, session and workflow, each only if the chain does not have it yet.
//!
//! Anybody may publish code and policy, so the owner's own account sends these transactions. Only the smart account
//! may open its session and publish its workflow: both are one operation that the owner signs and submits to the
//! EntryPoint. The chain is read first, so publishing twice changes nothing, and publishing a changed workflow with
//! the same name replaces the old one.

mod summary;

use alloy::primitives::{B256, U256};
use alloy::rpc::types::TransactionReceipt;
use alloy::sol_types::SolEvent;
use ditto_chain::ContractsConfig;
use ditto_chain::bindings::registry::WorkflowRegistry;
use ditto_host::terminal::{DIM, GOOD, WARNING, hanging};
use ditto_tx::sender::Sender;

use crate::chain::block::Block;
use crate::chain::inspect;
use crate::chain::network::Network;
use crate::chain::nodes::{self, At};
use crate::commands::export::Written;
use crate::commands::lines::{print_dry_run, print_warnings};
use crate::commands::sending::confirm;
use crate::model::decoder::Decoder;
use crate::model::project::Project;
use crate::model::units::grouped;
use crate::model::{describe, due, publication};
use crate::send::options::{PublishOptions, SigningFlags};
use crate::send::preparation::{Keys, Prepared};
use crate::send::steps::{Step, operation_gas, transaction_gas};
use crate::send::{operation, risks};
use crate::status::standing;
use crate::system::{PROGRAM, println};

/// Publishes the workflow.
///
/// # Errors
/// When a setting is missing or a step fails. The error gives the fix.
pub(crate) async fn run(options: PublishOptions) -> anyhow::Result<()> {
    let prepared = Prepared::read(&options).await?;
    let Prepared { network, keys, found, plan, steps, .. } = &prepared;
    let Keys { owner, sender, payer } = keys;
    let rpc = network.rpc.clone();
    // If the account does not expose its owner, there is no balance to read.
    let balance =
        if sender.is_none() && payer.address() == plan.wanted.account { None } else { Some(payer.balance().await?) };
    review(&prepared, &options, balance)?;
    if let Some(balance) = balance
        && (sender.is_some() || options.dry_run)
    {
        steps.check_balance(balance)?;
    }
    // Before anything is sent, checks whether the account would accept it. Without the code this cannot be tried yet.
    let can_try = found.has_code && steps.sends_operation;
    if can_try
        && let Some(sender) = sender
        && let Some(owner) = owner
    {
        for step in &steps.all {
            let Step::Operation { what, calls, gas } = step else { continue };
            let account = plan.wanted.account;
            let data = operation::call_data(calls);
            let fees = steps.operation_fees;
            let draft = operation::Draft { account, call_data: data, call_gas: *gas, fees };
            let signed = operation::sign(network, draft, owner, sender.address(), what.clone()).await?;
            signed.rehearse(&rpc, sender.address()).await?;
        }
    }
    let proceeds = !steps.all.is_empty() && !options.dry_run;
    let outcome = match sender {
        Some(sender) if proceeds => {
            confirm(options.yes || options.json)?;
            send_steps(&prepared, sender, options.json).await?
        }
        _ => Published { transactions: Vec::new(), id: plan.published },
    };
    // Even without steps: a file from an earlier run must not be sent again.
    let written = write_file(&prepared, &options.signing, proceeds && sender.is_none()).await?;
    if options.json {
        println!("{}", serde_json::to_string_pretty(&summary::report(&prepared, &outcome.transactions, outcome.id))?);
    } else {
        show_outcome(prepared, &options, outcome.id, written).await;
    }
    Ok(())
}

/// Ends the text. `id` is the workflow's, if it is published.
async fn show_outcome(prepared: Prepared, options: &PublishOptions, id: Option<u64>, written: Option<Written>) {
    let Prepared { project, network, plan, steps, .. } = prepared;
    if steps.all.is_empty() {
        if let Some(id) = id {
            print_next_steps(&project, options, network, id).await;
        }
        return;
    }
    if let Some(written) = &written {
        written.show();
    }
    if options.dry_run {
        print_dry_run();
    } else if !steps.sends_operation {
        if written.is_none() {
            summary::calls_for_the_wallet(&steps);
        }
    } else if let Some(id) = id {
        println!("\n{GOOD}{} is workflow {id}{GOOD:#} of account {}", project.manifest.name, plan.wanted.account);
        print_next_steps(&project, options, network, id).await;
    }
}

/// Shows the plan with its warnings, and refuses the risks among them. `balance` is the sender's.
fn review(prepared: &Prepared, options: &PublishOptions, balance: Option<U256>) -> anyhow::Result<()> {
    let Prepared { plan, warnings, .. } = prepared;
    let refusal = if plan.is_empty() { None } else { risks::check(warnings, &options.accepted()).err() };
    if !options.json {
        summary::show(prepared, balance);
        let refused = refusal.as_ref().map_or(&[][..], |refusal| &refusal.findings);
        print_warnings(warnings.iter().filter(|warning| !refused.contains(warning)));
    }
    let Some(refusal) = refusal else { return Ok(()) };
    if options.json {
        let mut report = summary::report(prepared, &[], None);
        report["refused"] = serde_json::json!(refusal.findings);
        println!("{report:#}");
    }
    Err(refusal.into())
}

/// Prints when the workflow is due next, or why it is not, and how to watch and stop it.
async fn print_next_steps(project: &Project, options: &PublishOptions, mut network: Network, id: u64) {
    let flags = network.flags.clone();
    let rpc = network.rpc.clone();
    let key = options.key.as_ref().map_or_else(String::new, |key| format!(" --key {}", key.display()));
    let chain = rpc.chain();
    // The transaction is in a later block.
    if let Ok(blocks) = nodes::blocks(&[(chain, rpc)].into(), chain, At::Latest, &[]).await {
        network.block = Block { rules: network.block.rules, ..blocks[&chain] };
    }
    let status = inspect::one(&network, id, 0, &Decoder::standard()).await;
    match status {
        // The workflow is published, so this is no failure of the command. The manifest still says when it is due.
        Err(_) => {
            println!("  {DIM}due{DIM:#}    {}", hanging(&describe::triggers(&project.manifest).join(", and "), 9))
        }
        Ok(status) if status.state.goes_on() && status.unfinished.is_some() => {
            println!("  {DIM}due{DIM:#}    now: it continues the run in progress");
        }
        Ok(status) if status.state.goes_on() => {
            let next = status.next(&network, 3);
            let dates = status.found.due_dates();
            let by_clock = publication::triggers(&project.manifest).ok().and_then(|triggers| {
                // Whether it also depends on chain state.
                due::next(&project.manifest, &triggers, due::now(), 0)
            });
            let text = match by_clock {
                Some(_) if next.is_empty() => "not once within a year: is the schedule as it is meant?".into(),
                Some(_) => {
                    next.iter().map(|next| next.with_slot(dates.in_words(next.at))).collect::<Vec<_>>().join(", ")
                }
                None => describe::triggers(&project.manifest).join(", and "),
            };
            println!("  {DIM}due{DIM:#}    {}", hanging(&text, 9));
        }
        Ok(status) => {
            let why = Vec::from_iter(standing::hindrances(&network, &status).await.iter().map(ToString::to_string))
                .join("; ");
            println!("  {DIM}due{DIM:#}    {}", hanging(&format!("{WARNING}not as it is{WARNING:#}: {why}"), 9));
        }
    }
    println!("  {DIM}watch{DIM:#}  {PROGRAM} status {id}{flags}");
    println!("  {DIM}stop{DIM:#}   {PROGRAM} cancel {id}{flags}{key}");
}

/// The sent transactions, and the workflow's id.
struct Published {
    transactions: Vec<(String, B256)>,
    id: Option<u64>,
}

async fn send_steps(prepared: &Prepared, sender: &Sender, quiet: bool) -> anyhow::Result<Published> {
    let Prepared { network, keys, plan, steps, decoder, .. } = prepared;
    let Network { rpc, contracts, .. } = network;
    let mut published = Published { transactions: Vec::new(), id: plan.published };
    if !quiet {
        println!();
    }
    for step in &steps.all {
        let receipt = match step {
            Step::Transaction { intent, .. } => {
                // Earlier steps may have changed the cost.
                let gas = transaction_gas(rpc, intent, sender.payer(), decoder).await?;
                sender.send(intent, gas).await?
            }
            Step::Operation { what, calls, gas: _ } => {
                if !steps.sends_operation {
                    continue;
                }
                let Some(owner) = &keys.owner else { continue };
                let account = plan.wanted.account;
                let data = operation::call_data(calls);
                let gas = operation_gas(network, account, what, &data, decoder).await?;
                let fees = steps.operation_fees;
                let draft = operation::Draft { account, call_data: data, call_gas: gas, fees };
                let signed = operation::sign(network, draft, owner, sender.address(), what.clone()).await?;
                signed.rehearse(rpc, sender.address()).await?;
                let receipt = sender.send(&signed.intent, signed.gas).await?;
                signed.succeeded(&receipt, decoder)?;
                published.id = published_id(&receipt, contracts).or(published.id);
                receipt
            }
        };
        let hash = receipt.transaction_hash;
        if !quiet {
            let gas = format!("{DIM}{} gas{DIM:#}", grouped(receipt.gas_used));
            println!("  {GOOD}done{GOOD:#}  {}  {hash}  {gas}", step.what());
        }
        published.transactions.push((step.what().to_owned(), hash));
    }
    Ok(published)
}

/// Writes the account's calls for a wallet, if that is requested. With `with_content`, the transactions that precede
/// them are written too.
async fn write_file(
    prepared: &Prepared,
    signing: &SigningFlags,
    with_content: bool,
) -> anyhow::Result<Option<Written>> {
    if signing.file().is_none() {
        return Ok(None);
    }
    let Prepared { network, plan, steps, .. } = prepared;
    let mut intents = Vec::new();
    let mut operation = ("", &[][..]);
    for step in &steps.all {
        match step {
            Step::Transaction { intent, .. } if with_content => intents.push(intent.clone()),
            Step::Transaction { .. } => {}
            Step::Operation { what, calls, .. } => operation = (what, calls),
        }
    }
    let (from, calls) =
        crate::send::direct::account_calls(network, plan.wanted.account, operation.0, operation.1).await?;
    intents.extend(calls);
    signing.write_once(&network.rpc, from, &intents).await
}

fn published_id(receipt: &TransactionReceipt, contracts: &ContractsConfig) -> Option<u64> {
    let logs = receipt.logs().iter().filter(|log| log.address() == contracts.registry);
    logs.filter_map(|log| WorkflowRegistry::WorkflowPublished::decode_log(&log.inner).ok()).map(|event| event.id).last()
}
