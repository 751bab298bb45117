//! `workflow list`: lists an account's published workflows, and with `--owner`, everything that an owner pays for.

mod vaults;

use std::collections::BTreeSet;

use alloy::primitives::Address;
use anyhow::Context;
use clap::Args;
use ditto_core::address::parse_address;
use ditto_core::terminal::{BAD, BOLD, DIM, GOOD, WARNING, hanging};
use ditto_evaluator::{Code, Diagnostic};
use ditto_protocol::task::WorkflowId;
use serde_json::{Value, json};

use crate::chain::cache::Cache;
use crate::chain::locate::NetworkFlags;
use crate::chain::nearby::Nearby;
use crate::chain::network::Network;
use crate::chain::pruning;
use crate::model::outcome::WithDiagnostics;
use crate::model::units::{counted, date};
use crate::system::{PROGRAM, eprintln, println};
use crate::trial::assessment::{Verdict, is_untried};
use crate::trial::listing::{Entry, Line, View, entries, executed};
use crate::trial::sources::Sources;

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
    if let Some(network) = &sources.network
        && let Some(warning) = pruning::warning(network).await
    {
        eprintln!("{WARNING}warning{WARNING:#}: {warning}");
    }
    if let Some(owner) = options.owner {
        return list_owner(&sources, owner, options).await;
    }
    let default_account = sources.network.as_ref().and_then(|network| network.account);
    let account = options.account.or(default_account).context(
        "no account given. Name the smart account with `--account ADDRESS`, or with `--owner ADDRESS` the owner of accounts and vaults",
    )?;
    let listed = match &sources.network {
        Some(network) => Some(Listed::read(network, account, &Nearby::of(&options.network), options).await?),
        None => None,
    };
    let passes = !options.check || listed.iter().all(Listed::passes_check);
    let is_vault = sources.has_vault(account).await?;
    let vaults = sources.vaults(&[account], options.json).await?;
    // An account is a vault only if it has workflows there.
    let vaults = vaults.filter(|vaults| is_vault || vaults.vaults.iter().any(|vault| !vault.workflows.is_empty()));
    if options.json {
        let mut output = listed.map_or_else(|| json!({ "account": account }), |listed| listed.as_json());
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

/// An account's workflows, as the list shows them.
struct Listed {
    account: Address,
    entries: Vec<Entry>,
    /// How many have ended, and are not shown.
    hidden: usize,
    left_open: Vec<WorkflowId>,
    /// The flags for the network, for further commands.
    flags: String,
}

impl Listed {
    async fn read(network: &Network, account: Address, nearby: &Nearby, options: &ListOptions) -> anyhow::Result<Self> {
        let view = if options.no_run { View::Plain } else { View::DryRun };
        let found = entries(network, account, nearby, view).await?;
        let now = network.block.timestamp;
        let lines = found.iter().map(|entry| &entry.line);
        let left_open = lines.filter(|line| line.session_left_open).map(|line| line.workflow).collect();
        let is_shown = |entry: &Entry| options.all || entry.line.is_of_interest(now) || entry.has_recent_losses(now);
        let (entries, hidden): (Vec<Entry>, Vec<Entry>) = found.into_iter().partition(is_shown);
        Ok(Self { account, entries, hidden: hidden.len(), left_open, flags: network.flags.clone() })
    }

    fn passes_check(&self) -> bool {
        !self.entries.iter().any(Entry::fails_check)
    }

    fn lines(&self) -> Vec<&Line> {
        self.entries.iter().map(|entry| &entry.line).collect()
    }

    /// Whether the account has published nothing.
    fn is_empty(&self) -> bool {
        self.entries.is_empty() && self.hidden == 0
    }

    fn as_json(&self) -> Value {
        let with_diagnostics = |Entry { line, diagnostics, verdict, .. }: &Entry| {
            let mut entry = json!(WithDiagnostics { report: line, diagnostics });
            entry["assessment"] = json!(verdict);
            entry
        };
        let workflows: Vec<Value> = self.entries.iter().map(with_diagnostics).collect();
        json!({
            "account": self.account, "workflows": workflows, "hidden": self.hidden, "sessions_left_open": self.left_open,
        })
    }

    fn show(&self) {
        let Self { account, entries, hidden, left_open, flags } = self;
        let lines = self.lines();
        println!("{BOLD}{account}{BOLD:#} has {}", counted(lines.len(), "workflow"));
        if *hidden > 0 {
            println!("{DIM}and {hidden} that have ended: `--all` shows them{DIM:#}");
        }
        for entry in entries {
            show(entry);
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
fn heading(line: &Line, verdict: &Verdict, diagnostics: &[Diagnostic]) -> String {
    let style = if line.failing {
        BAD
    } else if !line.state.goes_on() || !verdict.is_well() {
        WARNING
    } else if is_untried(diagnostics) {
        DIM
    } else {
        GOOD
    };
    let name = line.name.as_deref().filter(|name| !name.is_empty()).map_or_else(String::new, |name| format!(" {name}"));
    format!("{BOLD}{:<6}{name}{BOLD:#} {style}{}{style:#}", line.workflow, verdict.label(line.state, line.failing))
}

fn show(entry: &Entry) {
    let Entry { line, dates, diagnostics, .. } = entry;
    println!("\n  {}", heading(line, &entry.verdict, diagnostics));
    println!("         {}", hanging(&line.triggers.join(", and "), 9));
    if let Some(next) = line.next {
        println!("         next {}", dates.in_words(next));
    }
    if let Some(until) = line.valid_until
        && !line.state.is_over()
    {
        println!("         until {}", date(until));
    }
    if let Some(ended) = line.ended {
        println!(
            "         ended {}, after it executed {}",
            date(ended),
            executed(line.executed, line.executed_earlier)
        );
    }
    // For an ended workflow, the state is the reason.
    if !line.state.is_over() {
        for blocker in &line.hindrances {
            println!("         {}", hanging(&format!("{BAD}{blocker}{BAD:#}"), 9));
        }
    }
    for loss in entry.losses() {
        println!("         {}", hanging(&format!("{WARNING}{loss}{WARNING:#}"), 9));
    }
    for warning in diagnostics.iter().filter(|found| matches!(found.code, Code::TransactionFeeCap | Code::NeedsEdition))
    {
        println!("         {}", hanging(&format!("{WARNING}{warning}{WARNING:#}"), 9));
    }
    for note in diagnostics
        .iter()
        .filter(|found| matches!(found.code, Code::ScriptNotRun | Code::EndpointIncomplete | Code::StaleChain))
    {
        println!("         {DIM}{note}{DIM:#}");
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
        let nearby = Nearby::of(&options.network);
        for account in owned_accounts {
            accounts.push(Listed::read(network, account, &nearby, options).await?);
        }
    }
    let passes = !options.check || accounts.iter().all(Listed::passes_check);
    let vaults = sources.vaults(&owned_vaults, options.json).await?;
    if options.json {
        // `null` means unknown; an empty list means none.
        let accounts = sources.network.as_ref().map(|_| accounts.iter().map(Listed::as_json).collect::<Vec<Value>>());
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
    use crate::model::state::State;
    use crate::trial::listing::tests::line;

    #[test]
    fn a_workflow_without_a_name_has_no_gap_for_it() {
        let plain = |name: Option<&str>| {
            let line = Line { name: name.map(str::to_owned), ..line(State::Active, None) };
            anstream::adapter::strip_str(&heading(&line, &Verdict::Waiting, &[])).to_string()
        };
        assert_eq!(plain(Some("top-up")), "1      top-up active");
        assert_eq!([None, Some("")].map(plain), ["1      active", "1      active"]);
    }
}
