//! `workflow publish`: publishes code, policy, session and workflow, each only if the chain does not have it yet.
//!
//! Anybody may publish code and policy, so the owner's own account sends these transactions. Only the smart account
//! may open its session and publish its workflow: both are one operation that the owner signs and submits to the
//! EntryPoint. The chain is read first, so publishing twice changes nothing, and publishing a changed workflow with
//! the same name replaces the old one.

mod before;
mod elsewhere;
pub(super) mod expected;
mod gas;
mod in_flight;
mod onchain;
pub(crate) mod operation;
pub(super) mod owner;
pub(crate) mod permits;
pub(super) mod plan;
mod purpose;
mod renewal;
mod replaced;
mod room;
mod session;
mod similar;
mod succession;
mod summary;
mod suspended;
mod twins;
pub(crate) mod wallet;

use std::io::{IsTerminal, Write};
use std::path::{Path, PathBuf};
use std::sync::Arc;

use alloy::primitives::{B256, U256, keccak256};
use alloy::rpc::types::TransactionReceipt;
use alloy::sol_types::SolEvent;
use anstream::println;
use anyhow::{Context, bail};
use clap::Args;
use ditto_chain::bindings::registry::WorkflowRegistry;
use ditto_chain::{ContractsConfig, Rpc};
use serde_json::json;

use super::amount::{Amount, with_unit};
use super::curators::following;
use super::decoder::Decoder;
use super::export::{self, SigningFlags};
use super::feeds::{self, FeedFlags};
use super::hazards::{self, Severity};
use super::manifest::{Form, Manifest};
use super::nodes::{self, At, Block, RpcFlag};
use super::project::Project;
use super::tokens::Units;
use super::units::grouped;
use super::watch::index;
use super::watch::inspect::{self, Next};
use super::watch::nearby::Nearby;
use super::watch::network::Network;
use super::watch::published::Found;
use super::watch::state::State;
use super::{cost, describe, due, limits, publication, rehearsal, schedule, sdk};
use ditto_core::terminal::{DIM, GOOD, WARNING, hanging};
use ditto_tx::sender::{Payer, Sender};
use ditto_workflow::registry::options::Options;
use onchain::OnChain;
use permits::Permits;
use plan::{Inputs, Plan, Step};
use wallet::Wallet;

#[derive(Args)]
pub struct PublishOptions {
    /// The workflow's directory, or its manifest
    #[arg(default_value = ".")]
    pub path: PathBuf,
    /// File with the key of the account's owner: a keystore or 64 hexadecimal digits, mode 600. Default: the variable
    /// OWNER_PRIVATE_KEY
    #[arg(long, value_name = "FILE")]
    pub key: Option<PathBuf>,
    #[command(flatten)]
    pub signing: SigningFlags,
    /// Publish on the network of this file instead of the manifest's: a workflow's directory, or a node's configuration
    #[arg(long, value_name = "FILE")]
    pub network: Option<PathBuf>,
    /// Endpoint's URL for the target chain
    #[arg(long, value_name = "[CHAIN=]URL")]
    pub rpc: Vec<RpcFlag>,
    /// Print the steps and their cost without sending anything. Needs no key
    #[arg(long)]
    pub dry_run: bool,
    /// Deposit this much at the EntryPoint for the account, such as "0.05 ether". Its operations' gas is paid from
    /// the deposit
    #[arg(long, value_name = "AMOUNT", value_parser = with_unit)]
    pub deposit: Option<Amount>,
    /// Deposit although the same amount was deposited for this workflow in the last 20 hours
    #[arg(long, requires = "deposit")]
    pub again: bool,
    /// File with another key that sends the transactions, and pays for code, policy and deposit
    #[arg(long, value_name = "FILE")]
    pub payer_key: Option<PathBuf>,
    /// Publish an unchanged workflow again if it runs with the SDK of an earlier edition
    #[arg(long)]
    pub renew: bool,
    /// Clear the saved state, which otherwise stays with the workflow's name
    #[arg(long)]
    pub reset_state: bool,
    /// Keep earlier versions of the workflow next to the new one
    #[arg(long)]
    pub keep_earlier: bool,
    /// Publish it although a workflow under another name does the same, so that both act. With `--yes`, a network of
    /// the second edition needs this
    #[arg(long)]
    pub beside: bool,
    #[command(flatten)]
    pub feeds: FeedFlags,
    /// Send without asking
    #[arg(long, short)]
    pub yes: bool,
    /// Print the result as JSON; implies --yes
    #[arg(long)]
    pub json: bool,
    /// Set one key of the manifest. Repeatable
    #[arg(long = "set", value_name = "KEY=VALUE", value_parser = super::pair)]
    pub overrides: Vec<(String, String)>,
}

/// Publishes the workflow.
///
/// # Errors
/// When a setting is missing or a step fails. The error gives the fix.
pub async fn run(options: PublishOptions) -> anyhow::Result<()> {
    let mut project = Project::open(&options.path, &options.overrides)?;
    if let Some(file) = &options.network {
        elsewhere::apply(&mut project.manifest, file, &options.rpc).await?;
    }
    nodes::apply(&mut project.manifest, &options.rpc)?;
    let target = project.manifest.target_chain;
    let contracts = nodes::contracts(&project.manifest)?;
    let mut everywhere = project.clone();
    // Only the target chain is needed, except for a run.
    project.manifest.chains.retain(|id, _| *id == target);
    let owner = owner::load_unless(options.dry_run, options.key.as_ref(), &options.signing)?;
    let payer_key =
        options.payer_key.as_ref().map(|file| owner::load("--payer-key", Some(file), &options.signing)).transpose()?;
    let rpc = nodes::connect(&project.manifest).await?.remove(&target).context("the target chain is not connected")?;
    let mut block = nodes::blocks(&[(target, rpc.clone())].into(), target, At::Latest, &[]).await?[&target];
    let (chain, slots) = (&project.manifest.chains[&target], json!(project.manifest.network));
    block.rules = cost::Rules::of(&rpc, chain, &slots, &block).await;
    feeds::check_edition(&project.manifest, block.rules.edition)?;
    publication::check_edition(&project.manifest, block.rules.edition)?;
    let followed = following::fill(&mut project, &rpc, &contracts, &block).await?;
    if followed.is_some() {
        let manifest = Manifest { chains: everywhere.manifest.chains, ..project.manifest.clone() };
        everywhere = Project { manifest, ..project.clone() };
    }
    let mut warnings = warnings(&mut project, &rpc, &contracts, &block).await?;
    let mut wallet = match project.manifest.account {
        Some(account) => Wallet::of(&rpc, account, block.hash).await?,
        None => Wallet::default(),
    };
    wallet.check(contracts.entry_point, block.rules.edition)?;
    wallet.try_key(&rpc, owner.as_ref(), block.hash).await?;
    anyhow::ensure!(
        owner.is_none() || wallet.signs_here() || wallet.maker == wallet::Maker::Safe || options.dry_run,
        "nothing was sent: account {} does not accept this key. Replace `--key` with `--unsigned FILE`, and send that \
         file's transactions from its own wallet",
        project.manifest.account.unwrap_or_default()
    );
    let wanted = plan::wanted(&project, followed, wallet)?;
    let base_fee = block.base_fee_per_gas.unwrap_or_default();
    let sender = match payer_key.or_else(|| owner.clone()) {
        Some(key) => Some(Sender::new(rpc.clone(), key, base_fee).await?),
        None => None,
    };
    if let Some(owner) = &owner {
        owner::confirm(&rpc, wanted.account, block.hash, owner.address()).await?;
    }
    let payer = match &sender {
        Some(sender) => sender.payer().clone(),
        None => {
            let owner = owner::of(&rpc, wanted.account, block.hash).await;
            Payer::new(rpc.clone(), owner.unwrap_or(wanted.account), base_fee).await
        }
    };
    let mut found = onchain::look(&rpc, &contracts, &block, &wanted.look_for()).await?;
    // A limit continues the count of an earlier deployment of the contracts.
    let manifest = &project.manifest;
    let is_new = found.earlier.is_empty() && found.cancelled.is_none() && manifest.earlier.is_none();
    if is_new && (manifest.count.is_some() || manifest.interval.is_some()) {
        match before::successes(&rpc, &contracts, &block, &wanted.look_for()).await {
            Ok(before) => found.before = before,
            Err(error) => warnings.push(format!(
                "cannot find out whether it ran in an earlier deployment of Ditto's contracts: {error}. If it did, \
                 write the number of its successes and the time of the last one, so that they count: `earlier = {{ \
                 count = 1, last = 2026-12-01T09:00:00Z }}`"
            )),
        }
    }
    let mut known = Decoder::gather(&project.manifest, &project.code);
    if let Some(declared) = project.declared.as_ref().filter(|_| !options.json) {
        known.units = Units::on(rpc.chain());
        known.units.learn(&rpc, block.hash, declared.calls.iter().map(|call| call.to.into())).await;
    }
    let mut network = network(&project, &rpc, contracts, block);
    if let Some(file) = &options.network {
        network.flags = format!(" --network {}", file.display());
    }
    if project.manifest.paymaster.is_some() && !network.is_in_second_edition() {
        bail!(
            "`paymaster`: accounts pay for their operations on this network, which follows the first edition of the protocol. \
             Remove the table, or publish when the network has switched to the second one"
        );
    }
    if wanted.follows.is_some() && !network.is_in_second_edition() {
        bail!("`follow`: this network follows the first edition of the protocol, in which operators know no curators");
    }
    let resting = suspended::among(&network, &found, &wanted, &known).await;
    found.resting = resting.iter().map(|resting| resting.id).collect();
    warnings.extend(resting.iter().map(suspended::Suspended::in_words));
    let (outdated, notes) = renewal::outdated(&network, &project, &found, &wanted, options.renew).await;
    found.outdated = outdated;
    let inputs = Inputs {
        network: &network,
        manifest: &project.manifest,
        options: &options,
        found: &found,
        payer: &payer,
        known: &known,
    };
    let plan = Plan::make(inputs, wanted).await?;
    warnings.extend(notes.into_iter().chain(plan.warnings.clone()).chain(index::pruning_warning(&network).await));
    let nearby = Nearby::around(&project.dir);
    let twins = twins::warnings(&network, &plan.wanted, &found.others, &nearby).await;
    let (alike, twins): (Vec<u64>, Vec<String>) = twins.into_iter().unzip();
    warnings.extend(twins.iter().cloned());
    if let Some(workflow) = &plan.publishes {
        let declared = Options { feeds: project.manifest.feeds.clone(), ..Options::default() };
        warnings.extend(
            super::outdated::warnings(&rpc, (block.hash, block.timestamp), &workflow.triggers, &declared).await,
        );
        warnings.extend(similar::warnings(&network, &plan.wanted, &found.others, &nearby, &alike).await);
        warnings.extend(replaced::warnings(&network, &plan, &known).await);
    }
    warnings.extend(in_flight::warnings(&network, &plan, &known).await);
    warnings.extend(used_up(&network, &plan, &found, &known).await);
    if let Some(follows) = &plan.wanted.follows {
        warnings.extend(follows.changes("do not publish this, or run `ditto-operator workflow cancel`"));
        warnings.extend(follows.doubts());
    }
    if owner.is_none() && plan.sends_operation && plan.steps.iter().any(|step| matches!(step, Step::Operation { .. })) {
        warnings.push("without the owner's key, it cannot be checked whether the account accepts its operation".into());
    }

    let mut watching = Vec::new();
    let permits = if plan.steps.is_empty() {
        None
    } else {
        let mut expected = expected::of(&everywhere, &block, options.feeds.clone(), options.reset_state).await;
        let edition = block.rules.edition;
        if expected.threw
            && plan.publishes.is_some()
            && let Some(problem) = sdk::warning(&project.code, sdk::of(edition), edition)
        {
            bail!("operators could not run it: {problem}");
        }
        if let Some(limits) = limits::of(&project.manifest)? {
            expected.units = rehearsal::units(&rpc, block.hash, &limits.tokens()).await;
        }
        let manifest = &project.manifest;
        // In the second edition, a missed run is retried, and a reverted run counts as missed.
        let repeats = network.is_in_second_edition() && !manifest.overlap && manifest.late_hours != Some(0);
        let session = (plan.wanted.account, plan.session_until);
        let permits = Permits::of(manifest, session, &found, &expected, (&block, repeats), &plan.enforced, &known);
        // The two checks overlap.
        let more: Vec<String> = expected.warnings.into_iter().filter(|warning| !warnings.contains(warning)).collect();
        warnings.extend(permits.warning().into_iter().chain(more));
        watching = expected.watching;
        Some(permits)
    };

    // If the account does not expose its owner, there is no balance to read.
    let balance = match sender.is_none() && payer.address() == plan.wanted.account {
        true => None,
        false => Some(payer.balance().await?),
    };
    if !options.json {
        summary::show(&project, &plan, permits.as_ref(), &watching, &payer, balance);
        for warning in &warnings {
            println!("  {WARNING}mind{WARNING:#}  {}", hanging(warning, 8));
        }
    }
    if let Some(balance) = balance.filter(|_| sender.is_some() || options.dry_run) {
        plan.affordable(balance)?;
    }
    // Before anything is sent, checks whether the account would accept it. Without code and deposit this cannot be
    // tried yet.
    let can_try = found.code && options.deposit.is_none() && plan.sends_operation;
    if let Some((sender, owner)) = sender.as_ref().zip(owner.as_ref()).filter(|_| can_try) {
        for step in &plan.steps {
            let Step::Operation { what, calls, gas } = step else { continue };
            let (account, data, fees) = (plan.wanted.account, operation::call_data(calls), sender.fees());
            let signed =
                operation::sign(&network, account, (owner, sender.address()), what.clone(), data, *gas, fees).await?;
            signed.rehearse(&rpc, sender.address()).await?;
        }
    }
    if plan.steps.is_empty() || options.dry_run {
        // A file from an earlier run must not be sent again.
        write_file(&network, &plan, &options.signing, false, true).await?;
        if options.json {
            println!(
                "{}",
                serde_json::to_string_pretty(&summary::report(
                    &plan,
                    permits.as_ref(),
                    &warnings,
                    &[],
                    plan.published
                ))?
            );
        } else if options.dry_run && !plan.steps.is_empty() {
            println!("\n{DIM}nothing was sent (--dry-run){DIM:#}");
        } else if let Some(id) = plan.published {
            afterwards(&project, &options, network, id).await;
        }
        return Ok(());
    }
    let asks = !options.yes && !options.json;
    if !asks && !options.beside && adds_workflow(&network, &plan, &found) && !twins.is_empty() {
        bail!(
            "{}\nNothing was sent: `--yes` does not stand for a second workflow that does the same. To have both, add `--beside`",
            twins.join("\n")
        );
    }
    if asks && sender.is_some() && !confirmed()? {
        bail!("nothing was sent");
    }
    let outcome = match &sender {
        Some(sender) => carry_out(&plan, sender, owner.as_ref(), &network, &known, options.json).await?,
        None => Published { transactions: Vec::new(), id: plan.published },
    };
    write_file(&network, &plan, &options.signing, sender.is_none(), options.json).await?;
    if options.json {
        println!(
            "{}",
            serde_json::to_string_pretty(&summary::report(
                &plan,
                permits.as_ref(),
                &warnings,
                &outcome.transactions,
                outcome.id
            ))?
        );
    } else if !plan.sends_operation {
        if options.signing.file().is_none() {
            summary::calls_for_the_wallet(&plan);
        }
    } else if let Some(id) = outcome.id {
        println!("\n{GOOD}{} is workflow {id}{GOOD:#} of account {}", project.manifest.name, plan.wanted.account);
        afterwards(&project, &options, network, id).await;
    }
    Ok(())
}

/// Whether the plan adds a workflow instead of only editing one. Always false in the first edition, for compatibility
/// with existing scripts.
fn adds_workflow(network: &Network, plan: &Plan, found: &OnChain) -> bool {
    network.is_in_second_edition() && plan.publishes.is_some() && found.earlier.is_empty()
}

/// The network, for commands that read published workflows.
fn network(project: &Project, rpc: &Arc<Rpc>, contracts: ContractsConfig, block: Block) -> Network {
    let manifest = &project.manifest;
    let here = project.dir == Path::new(".");
    Network {
        operator: None,
        rpc: rpc.clone(),
        contracts,
        schedule: manifest.network,
        first_block: manifest.registry_first_block,
        block,
        chains: manifest.chains.clone(),
        account: manifest.account,
        flags: if here { String::new() } else { format!(" --network {}", project.dir.display()) },
    }
}

/// Reports that earlier versions have already executed `count` times.
async fn used_up(network: &Network, plan: &Plan, found: &OnChain, known: &Decoder) -> Option<String> {
    let workflow = plan.publishes.clone()?;
    // The workflow has no id yet, and no workflow has id 0.
    let (id, cancelled, policy, session) = (0, false, None, None);
    let (deposit, balance) = (found.deposit, found.balance);
    let new = Found { id, workflow, cancelled, published_at: 0, session, policy, deposit, balance, paymaster: None };
    let status = inspect::at(network, new, 0, known).await.ok()?;
    (status.state == State::Done).then(|| {
        let text = status.hindrances.join(", ");
        let next = status.counted().saturating_add(1);
        format!("it will not run: with its earlier versions {text}. For one more execution, set `count = {next}`")
    })
}

/// Prints when the workflow is due next, or why it is not, and how to watch and stop it.
async fn afterwards(project: &Project, options: &PublishOptions, mut network: Network, id: u64) {
    let (flags, rpc) = (network.flags.clone(), network.rpc.clone());
    let key = options.key.as_ref().map_or_else(String::new, |key| format!(" --key {}", key.display()));
    let chain = rpc.chain();
    // The transaction is in a later block.
    if let Ok(blocks) = nodes::blocks(&[(chain, rpc)].into(), chain, At::Latest, &[]).await {
        network.block = Block { rules: network.block.rules, ..blocks[&chain] };
    }
    let status = inspect::one(&network, id, 0, &Decoder::standard()).await.ok();
    match status {
        None => println!("  {DIM}due{DIM:#}    {}", hanging(&describe::triggers(&project.manifest).join(", and "), 9)),
        Some(status) if status.state.goes_on() => {
            let next = status.next(&network, 3);
            let by_clock = publication::triggers(&project.manifest).ok().and_then(|triggers| {
                // Whether it also depends on chain state.
                due::next(&project.manifest, &triggers, due::now(), 0)
            });
            let text = match by_clock {
                Some(_) if next.is_empty() => "not once within a year: is the schedule as it is meant?".into(),
                Some(_) => next.iter().map(Next::in_words).collect::<Vec<_>>().join(", "),
                None => describe::triggers(&project.manifest).join(", and "),
            };
            println!("  {DIM}due{DIM:#}    {}", hanging(&text, 9));
        }
        Some(status) => {
            let why = status.hindrances.join("; ");
            println!("  {DIM}due{DIM:#}    {}", hanging(&format!("{WARNING}not as it is{WARNING:#}: {why}"), 9));
        }
    }
    println!("  {DIM}watch{DIM:#}  ditto-operator workflow status {id}{flags}");
    println!("  {DIM}stop{DIM:#}   ditto-operator workflow cancel {id}{flags}{key}");
}

/// Rejects definite mistakes, and returns possible ones.
async fn warnings(
    project: &mut Project,
    rpc: &Rpc,
    contracts: &ContractsConfig,
    block: &Block,
) -> anyhow::Result<Vec<String>> {
    // A workflow that was published with Windows line endings keeps its hash.
    if let Some(written) = project.as_written.take() {
        let request = WorkflowRegistry::codeOfCall { codeHash: keccak256(&written) };
        if project.manifest.publish == Form::Source && rpc.call(contracts.registry, &request, block.hash).await.is_ok()
        {
            project.code = written;
        }
    }
    let (wrong, doubtful): (Vec<_>, Vec<_>) =
        hazards::of(project).into_iter().partition(|hazard| hazard.severity == Severity::Wrong);
    if !wrong.is_empty() {
        let messages: Vec<String> = wrong.iter().map(|hazard| hazard.in_words(project)).collect();
        bail!("{}\n`ditto-operator workflow check` shows where", messages.join("\n"));
    }
    let mut messages: Vec<String> = doubtful.iter().map(|hazard| hazard.in_words(project)).collect();
    let manifest = &project.manifest;
    messages.extend(schedule::doubts(manifest));
    let now = due::now();
    if hazards::written::over(manifest, now).is_none() {
        messages.extend(due::not_within_a_year(manifest, &publication::triggers(manifest)?, now));
    }
    messages.extend(hazards::chain::of_network(project, rpc, block).await);
    let called = manifest.policy.allow.iter().filter(|allow| allow.call.is_some()).map(|allow| allow.target);
    messages.extend(hazards::chain::of_targets(rpc, block, called).await);
    let (cap, request) = (manifest.policy.max_fee_per_gas, Amount(U256::from(cost::least_fee(block))));
    if cap < request {
        messages.push(format!(
            "`policy.max_fee_per_gas` is {cap}, and the chain asks {request} for a unit of gas now: nothing runs until that falls"
        ));
    }
    Ok(messages)
}

/// Asks on the terminal whether to continue.
pub(super) fn confirmed() -> anyhow::Result<bool> {
    if !std::io::stdin().is_terminal() {
        bail!("say `--yes` to send: cannot prompt, as the input is not a terminal");
    }
    std::print!("\nSend? [y/N] ");
    std::io::stdout().flush()?;
    let mut answer = String::new();
    std::io::stdin().read_line(&mut answer)?;
    Ok(matches!(answer.trim(), "y" | "Y" | "yes"))
}

/// The sent transactions, and the workflow's id.
struct Published {
    transactions: Vec<(String, B256)>,
    id: Option<u64>,
}

async fn carry_out(
    plan: &Plan,
    sender: &Sender,
    owner: Option<&alloy::signers::local::PrivateKeySigner>,
    network: &Network,
    known: &Decoder,
    quiet: bool,
) -> anyhow::Result<Published> {
    let Network { rpc, contracts, .. } = network;
    let mut published = Published { transactions: Vec::new(), id: plan.published };
    if !quiet {
        println!();
    }
    for step in &plan.steps {
        let receipt = match step {
            Step::Transaction { intent, .. } => {
                // Earlier steps may have changed the cost.
                let gas = sender.estimate(intent).await.with_context(|| format!("{}: it would fail", intent.what))?;
                sender.send(intent, gas).await?
            }
            Step::Operation { what, calls, gas: _ } => {
                let Some(owner) = owner.filter(|_| plan.sends_operation) else { continue };
                let account = plan.wanted.account;
                let data = operation::call_data(calls);
                let gas = operation::estimate(rpc, contracts, account, &data).await;
                let gas = gas.map_err(|error| plan::would_fail(what, error, known))?;
                let fees = sender.fees();
                let signed =
                    operation::sign(network, account, (owner, sender.address()), what.clone(), data, gas, fees).await?;
                signed.rehearse(rpc, sender.address()).await?;
                let receipt = sender.send(&signed.intent, signed.gas).await?;
                signed.succeeded(&receipt, known)?;
                published.id = id(&receipt, contracts).or(published.id);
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

/// Writes the account's calls for a wallet, if that is requested; `with_content`: and the transactions before them.
async fn write_file(
    network: &Network,
    plan: &Plan,
    signing: &SigningFlags,
    with_content: bool,
    quiet: bool,
) -> anyhow::Result<()> {
    if signing.file().is_none() {
        return Ok(());
    }
    let (mut intents, mut operation) = (Vec::new(), ("", &[][..]));
    for step in &plan.steps {
        match step {
            Step::Transaction { intent, .. } => intents.extend(with_content.then(|| intent.clone())),
            Step::Operation { what, calls, .. } => operation = (what, calls),
        }
    }
    let (from, calls) = export::account_calls(network, plan.wanted.account, operation.0, operation.1).await?;
    intents.extend(calls);
    signing.write_once(&network.rpc, from, &intents, quiet).await
}

fn id(receipt: &TransactionReceipt, contracts: &ContractsConfig) -> Option<u64> {
    let logs = receipt.logs().iter().filter(|log| log.address() == contracts.registry);
    logs.filter_map(|log| WorkflowRegistry::WorkflowPublished::decode_log(&log.inner).ok()).map(|event| event.id).last()
}
