//! `workflow list`: lists an account's published workflows, and with `--owner`, everything that an owner pays for.

mod vaults;

use std::collections::BTreeSet;

use alloy::primitives::{Address, B256};
use anyhow::Context;
use clap::Args;
use ditto_config::address::parse_address;
use ditto_evaluator::Code;
use ditto_host::counted;
use ditto_host::terminal::{BAD, BOLD, DIM, WARNING, hanging};
use ditto_protocol::task::WorkflowId;
use ditto_workflow::registry::REVERTS;
use serde::Serialize;
use serde_json::json;

use crate::chain::cache::Cache;
use crate::chain::inspect::WorkflowStatus;
use crate::chain::local_names::LocalNames;
use crate::chain::locate::NetworkFlags;
use crate::chain::network::Network;
use crate::chain::nodes::RpcFlag;
use crate::chain::{index, pruning};
use crate::commands::status::health_style;
use crate::dry_run::attempt;
use crate::dry_run::script_run::RunScript;
use crate::model::state::State;
use crate::model::units::date;
use crate::status::listing::{self, executed};
use crate::status::{Finding, Report, Scope, Verdict};
use crate::system::{PROGRAM, eprintln, println};
use crate::vaults::sources::Sources;

#[derive(Args)]
pub(crate) struct ListOptions {
    /// The smart account. Default: the one of the workflow in the current directory
    #[arg(long, value_parser = parse_address)]
    pub account: Option<Address>,
    /// List everything that belongs to this address: the workflows of its accounts, and its vaults with their money
    #[arg(long, value_name = "ADDRESS", conflicts_with = "account", value_parser = parse_address)]
    pub owner: Option<Address>,
    /// The DittoEntryPoint at which vaults have their workflows. Default: `executor.entry_point` in the network's file.
    /// Or name it as `--contract-addr`, to see vaults only
    #[arg(long, value_name = "ADDRESS", value_parser = parse_address)]
    pub entry_point: Option<Address>,
    /// Include workflows that have ended: cancelled, revoked, expired, or executed `count` times. Without it, the last
    /// two are shown for a day
    #[arg(long)]
    pub all: bool,
    #[command(flatten)]
    pub network: NetworkFlags,
    /// Node of another chain that the workflows read
    #[arg(long, value_name = "CHAIN=URL")]
    pub rpc: Vec<RpcFlag>,
    /// Do not dry-run the active workflows; report only what is on the chain
    #[arg(long)]
    pub no_run: bool,
    /// Print the list as JSON
    #[arg(long)]
    pub json: bool,
    /// Exit with 1 exactly if an active published workflow does not work, or cannot be assessed. `ditto-workflow` always does
    #[arg(long)]
    pub check: bool,
}

/// Prints the list. Returns `false` if it fails `--check`.
///
/// # Errors
/// When the account is unknown, or the endpoint does not respond.
pub(crate) async fn run(options: &ListOptions) -> anyhow::Result<bool> {
    let mut sources = Sources::find(&options.network, options.entry_point).await?;
    let _cache = sources.network.as_ref().map(Cache::open);
    if let Some(owner) = options.owner {
        warn_if_pruned(sources.network.as_ref()).await;
        return list_owner(&sources, owner, options).await;
    }
    let default_account = sources.network.as_ref().and_then(|network| network.account);
    let account = options.account.or(default_account).context(
        "no account given. Name the smart account with `--account ADDRESS`, or with `--owner ADDRESS` the owner of accounts and vaults",
    )?;
    let listed = match &sources.network {
        Some(network) => {
            let names = LocalNames::of(&options.network);
            Some(futures::join!(warn_if_pruned(Some(network)), Listed::read(network, account, &names, options)).1?)
        }
        None => None,
    };
    let passes = !options.check || listed.iter().all(Listed::passes_check);
    let is_vault = sources.has_vault(account).await?;
    let vaults = sources.vaults(&[account], options.json).await?;
    // An account is a vault only if it has workflows there.
    let vaults = vaults.filter(|vaults| is_vault || vaults.vaults.iter().any(|vault| !vault.workflows.is_empty()));
    if options.json {
        let mut output = listed.map_or_else(|| json!({ "account": account }), |listed| json!(listed));
        if let Some(vaults) = vaults {
            output["vaults"] = json!(vaults.vaults);
        }
        println!("{}", serde_json::to_string_pretty(&output)?);
        return Ok(passes);
    }
    let has_published = listed.as_ref().is_some_and(|listed| !listed.is_empty());
    // "0 workflows" would be wrong for a vault.
    if let Some(listed) = &listed
        && (has_published || vaults.is_none())
    {
        listed.show();
    }
    match vaults {
        Some(vaults) => vaults::show(&vaults, options.all),
        None if listed.is_none() => println!("{BOLD}{account}{BOLD:#} has no workflows at this DittoEntryPoint"),
        None if !has_published && sources.entry_point.is_none() => println!(
            "{DIM}What it has scheduled at a DittoEntryPoint is not in this list: name that with `--entry-point ADDRESS`{DIM:#}"
        ),
        None => {}
    }
    Ok(passes)
}

async fn warn_if_pruned(network: Option<&Network>) {
    if let Some(network) = network
        && let Some(warning) = pruning::warning(network).await
    {
        eprintln!("{WARNING}warning{WARNING:#}: {warning}");
    }
}

/// An account's workflows, as the list shows them.
#[derive(Serialize)]
struct Listed {
    account: Address,
    workflows: Vec<Line>,
    /// How many have ended, and are not shown.
    hidden: usize,
    sessions_left_open: BTreeSet<WorkflowId>,
    /// The flags for the network, for further commands.
    #[serde(skip)]
    flags: String,
}

/// Times are in Unix seconds.
#[derive(Serialize)]
struct Line {
    workflow: WorkflowId,
    name: Option<String>,
    state: State,
    code_hash: B256,
    triggers: Vec<String>,
    /// `None` if a chain decides, or the workflow has ended.
    next: Option<i64>,
    #[serde(skip_serializing_if = "Option::is_none")]
    valid_until: Option<u64>,
    executed: u64,
    executed_earlier: u64,
    #[serde(skip_serializing_if = "Option::is_none")]
    ended: Option<u64>,
    hindrances: Vec<String>,
    failing: bool,
    /// Whether its session is still open, although it has ended and no other workflow uses the session.
    session_left_open: bool,
    diagnostics: Vec<Finding>,
    assessment: Verdict,
    #[serde(skip)]
    report: Report,
}

impl Listed {
    async fn read(
        network: &Network,
        account: Address,
        names: &LocalNames,
        options: &ListOptions,
    ) -> anyhow::Result<Self> {
        let script = (!options.no_run).then_some(attempt::for_assessment as RunScript);
        let scope = Scope { nodes: &options.rpc, script, ..Scope::new(network, &names.known) };
        let reports =
            listing::reports(&scope, account, index::published(network, account).await?, REVERTS, None).await?;
        let now = network.block.timestamp;
        let left_open = listing::left_open(reports.iter().map(|one| (&one.status.found, one.status.state)), now);
        let (shown, hidden): (Vec<_>, Vec<_>) =
            reports.into_iter().partition(|one| options.all || one.is_of_interest(now));
        let line = |report: Report| {
            let status @ WorkflowStatus { found, .. } = &report.status;
            Line {
                workflow: found.id,
                name: names.name(found),
                state: status.state,
                code_hash: found.workflow.codeHash,
                triggers: found.describe_triggers(&names.known),
                next: status.next(network, 1).first().map(|next| next.at),
                valid_until: Some(found.window().1).filter(|until| *until != 0),
                executed: status.executed,
                executed_earlier: status.executed_earlier,
                ended: report.ended(),
                hindrances: report.hindrances().map(ToString::to_string).collect(),
                failing: report.is_failing(),
                session_left_open: left_open.contains(&found.id),
                diagnostics: report.findings.clone(),
                assessment: report.verdict.clone(),
                report,
            }
        };
        let workflows = shown.into_iter().map(line).collect();
        Ok(Self {
            account,
            workflows,
            hidden: hidden.len(),
            sessions_left_open: left_open,
            flags: network.flags.clone(),
        })
    }

    /// Whether every active workflow works.
    fn passes_check(&self) -> bool {
        self.workflows.iter().all(|line| line.state != State::Active || line.assessment.passes())
    }

    /// Whether the account has published nothing.
    fn is_empty(&self) -> bool {
        self.workflows.is_empty() && self.hidden == 0
    }

    fn show(&self) {
        let Self { account, workflows: lines, hidden, sessions_left_open: left_open, flags } = self;
        println!("{BOLD}{account}{BOLD:#} has {}", counted(lines.len(), "workflow"));
        if *hidden > 0 {
            println!("{DIM}and {hidden} that have ended: `--all` shows them{DIM:#}");
        }
        for line in lines {
            show(line);
        }
        let mut seen = BTreeSet::new();
        for line in lines.iter().filter(|line| !line.state.is_over()) {
            if let Some(name) = line.name.as_ref().filter(|name| !name.is_empty() && !seen.insert(*name)) {
                println!(
                    "\n{WARNING}workflow {} runs beside an earlier `{name}`{WARNING:#}. Publishing again leaves only one",
                    line.workflow
                );
            }
        }
        if !left_open.is_empty() {
            println!("\n{WARNING}sessions of workflows that have ended are still open{WARNING:#}. To close them:");
            for id in left_open {
                println!("  {PROGRAM} cancel {id}{flags} --key FILE");
            }
        }
        if let Some(line) = lines.last() {
            println!("\n{DIM}more:{DIM:#} {PROGRAM} status {}{flags}", line.workflow);
        }
    }
}

/// A workflow's number, its name if it has one, and its state.
fn heading(report: &Report, name: Option<&str>) -> String {
    let style = health_style(report.health());
    let name = name.filter(|name| !name.is_empty()).map_or_else(String::new, |name| format!(" {name}"));
    format!("{BOLD}{:<6}{name}{BOLD:#} {style}{}{style:#}", report.status.found.id, report.label())
}

fn show(line: &Line) {
    let report = &line.report;
    let detail = |text: String| println!("         {}", hanging(&text, 9));
    println!("\n  {}", heading(report, line.name.as_deref()));
    detail(line.triggers.join(", and "));
    if let Some(next) = line.next {
        detail(format!("next {}", report.status.found.due_dates().in_words(next)));
    }
    if let Some(ended) = line.ended {
        detail(format!("ended {}, after it executed {}", date(ended), executed(line.executed, line.executed_earlier)));
    }
    // For an ended workflow, the state is the reason.
    if !line.state.is_over() {
        if let Some(until) = line.valid_until {
            detail(format!("until {}", date(until)));
        }
        for hindrance in &line.hindrances {
            detail(format!("{BAD}{hindrance}{BAD:#}"));
        }
    }
    for found in &report.findings {
        if found.is_loss() || matches!(found.code(), Code::TransactionFeeCap | Code::NeedsEdition) {
            detail(format!("{WARNING}{found}{WARNING:#}"));
        } else if found.is_gap() {
            detail(format!("{DIM}{found}{DIM:#}"));
        }
    }
}

/// Prints everything that belongs to `owner`.
///
/// # Errors
/// When an endpoint does not respond.
async fn list_owner(sources: &Sources, owner: Address, options: &ListOptions) -> anyhow::Result<bool> {
    let (owned_accounts, owned_vaults) = sources.owned_by(owner).await?;
    let mut accounts = Vec::new();
    if let Some(network) = &sources.network {
        let names = LocalNames::of(&options.network);
        for account in owned_accounts {
            accounts.push(Listed::read(network, account, &names, options).await?);
        }
    }
    let passes = !options.check || accounts.iter().all(Listed::passes_check);
    let vaults = sources.vaults(&owned_vaults, options.json).await?;
    if options.json {
        // `null` means unknown; an empty list means none.
        let accounts = sources.network.as_ref().map(|_| &accounts);
        let mut output = json!({ "owner": owner, "accounts": accounts, "vaults": null });
        if let Some(vaults) = vaults {
            output["vaults"] = json!(vaults.vaults);
            output["runs_since_block"] = json!(vaults.runs_since_block);
        }
        println!("{}", serde_json::to_string_pretty(&output)?);
        return Ok(passes);
    }
    let accounts_text =
        sources.network.as_ref().map(|_| counted(accounts.len(), "account") + " with published workflows");
    let vaults_text = vaults.as_ref().map(|found| counted(found.vaults.len(), "vault"));
    let all: Vec<String> = accounts_text.into_iter().chain(vaults_text).collect();
    println!("{BOLD}{owner}{BOLD:#} owns {}", all.join(" and "));
    for account in &accounts {
        println!();
        account.show();
    }
    match &vaults {
        Some(vaults) => vaults::show(vaults, options.all),
        None => println!(
            "\n{DIM}Vaults are not in this list: name the DittoEntryPoint where they have their workflows with `--entry-point ADDRESS`{DIM:#}"
        ),
    }
    Ok(passes)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::fixtures::{report, twice};
    use crate::status::Facts;

    #[test]
    fn it_takes_the_endpoints_of_other_chains() {
        #[derive(clap::Parser)]
        struct Command {
            #[command(flatten)]
            options: ListOptions,
        }
        let command: Command = clap::Parser::try_parse_from(["list", "--rpc", "10=http://127.0.0.1:1"]).unwrap();
        assert_eq!(command.options.rpc[0].url_of(10, 1), Some("http://127.0.0.1:1"));
    }

    #[test]
    fn a_workflow_without_a_name_has_no_gap_for_it() {
        let report = report(twice(), Facts::default());
        let plain = |name: Option<&str>| anstream::adapter::strip_str(&heading(&report, name)).to_string();
        assert_eq!(plain(Some("top-up")), "5      top-up active");
        assert_eq!([None, Some("")].map(plain), ["5      active", "5      active"]);
    }
}
