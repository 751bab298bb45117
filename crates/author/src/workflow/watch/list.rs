//! `workflow list`: lists an account's published workflows, and with `--owner`, everything that an owner pays for
//! ([`owner`]).

use std::collections::BTreeSet;

use alloy::primitives::{Address, B256};
use anstream::{eprintln, println};
use anyhow::Context;
use clap::Args;
use ditto_chain::Rpc;
use ditto_chain::bindings::registry::WorkflowRegistry;
use ditto_protocol::task::WorkflowId;
use serde::Serialize;
use serde_json::{Value, json};

use super::inspect::{self, WorkflowStatus};
use super::nearby::Nearby;
use super::network::{Network, NetworkFlags};
use super::owner::{self, Sources};
use super::published::{Found, is_failing, times};
use super::session::ENDS_SOON;
use super::state::State;
use super::withdraw::address;
use super::{diagnosis, index};
use crate::workflow::describe;
use crate::workflow::nodes::Block;
use crate::workflow::units::{counted, date};
use ditto_core::terminal::{BAD, BOLD, DIM, GOOD, WARNING, hanging};

/// For how many seconds a workflow that ended by itself stays in the list: a day.
const SHOWN_AFTER_END: u64 = 86_400;

#[derive(Args)]
pub struct ListOptions {
    /// The smart account. Default: the one of the workflow in the current directory
    #[arg(long)]
    pub account: Option<Address>,
    /// List everything that belongs to this address: the workflows of its accounts, and its vaults with their money
    #[arg(long, value_name = "ADDRESS", conflicts_with = "account", value_parser = address)]
    pub owner: Option<Address>,
    /// The DittoEntryPoint at which vaults have their workflows. Default: `executor.entry_point` in the network's file.
    /// Or name it as `--contract-addr`, to see vaults only
    #[arg(long, value_name = "ADDRESS")]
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
}

/// A publication of an account.
#[derive(Clone, Debug)]
pub struct Publication {
    pub id: WorkflowId,
    pub workflow: WorkflowRegistry::Workflow,
    /// The block that contains it.
    pub block: u64,
    /// Whether it has been cancelled.
    pub cancelled: bool,
}

/// A publication in the report.
#[derive(Debug, Serialize)]
pub struct Line {
    /// Its number.
    pub workflow: WorkflowId,
    /// Its author's name for it, if known.
    pub name: Option<String>,
    /// Its state.
    pub state: State,
    /// keccak256 of its code.
    pub code_hash: B256,
    /// Its triggers and limits as text.
    pub triggers: Vec<String>,
    /// The next due time in Unix seconds; `None` if a chain decides or the workflow has ended.
    pub next: Option<i64>,
    /// The last second of its validity.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub valid_until: Option<u64>,
    /// The number of its executions.
    pub executed: u64,
    /// The number of executions by versions that it continues.
    pub executed_earlier: u64,
    /// When it ended by itself, in Unix seconds, if known.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub ended: Option<u64>,
    /// The problems that prevent it from running.
    pub hindrances: Vec<String>,
    /// Whether it is active, but does not work.
    pub failing: bool,
    /// Whether its session is still open, although it has ended and no other workflow uses the session.
    pub session_left_open: bool,
}

/// Prints the list.
///
/// # Errors
/// When the account is unknown, or the endpoint does not respond.
pub async fn run(options: &ListOptions) -> anyhow::Result<()> {
    let mut sources = Sources::find(&options.network, options.entry_point).await?;
    if let Some(network) = &sources.network
        && let Some(warning) = index::pruning_warning(network).await
    {
        eprintln!("{WARNING}warning{WARNING:#}: {warning}");
    }
    if let Some(owner) = options.owner {
        return owner::list(&sources, owner, options).await;
    }
    let of_file = sources.network.as_ref().and_then(|network| network.account);
    let account = options.account.or(of_file).context(
        "no account given. Name the smart account with `--account ADDRESS`, or with `--owner ADDRESS` the owner of accounts and vaults",
    )?;
    let listed = match &sources.network {
        Some(network) => Some(Listed::with_options(network, account, &Nearby::of(&options.network), options).await?),
        None => None,
    };
    let is_vault = sources.has_vault(account).await;
    let vaults = sources.vaults(&[account], options.json).await?;
    // An account is a vault only if it has workflows there.
    let vaults = vaults.filter(|vaults| is_vault || vaults.vaults.iter().any(|vault| !vault.workflows.is_empty()));
    if options.json {
        let mut output = listed.map_or_else(|| json!({ "account": account }), |listed| listed.as_json());
        if let Some(vaults) = vaults {
            output["vaults"] = json!(vaults.vaults);
        }
        println!("{}", serde_json::to_string_pretty(&output)?);
        return Ok(());
    }
    let has_published = listed.as_ref().is_some_and(|listed| !listed.is_empty());
    // "0 workflows" would be wrong for a vault.
    if let Some(listed) = listed.as_ref().filter(|_| has_published || vaults.is_none()) {
        listed.show();
    }
    match vaults {
        Some(vaults) => super::vaults::show(&vaults, options.all),
        None if listed.is_none() => println!("{BOLD}{account}{BOLD:#} has no workflows at this DittoEntryPoint"),
        None if !has_published && sources.entry_point.is_none() => println!(
            "{DIM}What it has scheduled at a DittoEntryPoint is not in this list: name that with `--entry-point ADDRESS`{DIM:#}"
        ),
        None => {}
    }
    Ok(())
}

/// An account's workflows, as the list shows them.
pub struct Listed {
    account: Address,
    lines: Vec<Line>,
    /// How many have ended, and are not shown.
    hidden: usize,
    left_open: Vec<WorkflowId>,
    /// The flags for the network, for further commands.
    flags: String,
}

impl Listed {
    /// Reads them. `all`: also those that have ended.
    ///
    /// # Errors
    /// When the node does not respond.
    pub async fn read(network: &Network, account: Address, nearby: &Nearby, all: bool) -> anyhow::Result<Self> {
        Ok(Self::of(network, account, lines(network, account, nearby).await?, all))
    }

    pub(super) async fn with_options(
        network: &Network,
        account: Address,
        nearby: &Nearby,
        options: &ListOptions,
    ) -> anyhow::Result<Self> {
        Ok(Self::of(network, account, checked_lines(network, account, nearby, !options.no_run).await?, options.all))
    }

    fn of(network: &Network, account: Address, found: Vec<Line>, all: bool) -> Self {
        let now = network.block.timestamp;
        let left_open = found.iter().filter(|line| line.session_left_open).map(|line| line.workflow).collect();
        let (lines, hidden): (Vec<Line>, Vec<Line>) =
            found.into_iter().partition(|line| all || line.is_of_interest(now));
        Self { account, lines, hidden: hidden.len(), left_open, flags: network.flags.clone() }
    }

    /// Whether the account has published nothing.
    #[must_use]
    pub fn is_empty(&self) -> bool {
        self.lines.is_empty() && self.hidden == 0
    }

    #[must_use]
    pub fn as_json(&self) -> Value {
        json!({
            "account": self.account, "workflows": self.lines, "hidden": self.hidden, "sessions_left_open": self.left_open,
        })
    }

    pub fn show(&self) {
        let Self { account, lines, hidden, left_open, flags } = self;
        println!("{BOLD}{account}{BOLD:#} has {}", counted(lines.len(), "workflow"));
        if *hidden > 0 {
            println!("{DIM}and {hidden} that have ended: `--all` shows them{DIM:#}");
        }
        lines.iter().for_each(show);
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
                println!("  ditto-operator workflow cancel {id}{flags} --key FILE");
            }
        }
        if let Some(line) = lines.last() {
            println!("\n{DIM}more:{DIM:#} ditto-operator workflow status {}{flags}", line.workflow);
        }
    }
}

impl Line {
    /// Whether it is still running, or ended by itself so recently that its author may not know.
    fn is_of_interest(&self, now: u64) -> bool {
        !self.state.is_over() || self.ended.is_some_and(|ended| now < ended.saturating_add(SHOWN_AFTER_END))
    }
}

/// `5      top-up active`. Not every workflow has a name.
fn heading(line: &Line) -> String {
    let style = if line.failing {
        BAD
    } else if line.state.goes_on() {
        GOOD
    } else {
        WARNING
    };
    let name = line.name.as_deref().filter(|name| !name.is_empty()).map_or_else(String::new, |name| format!(" {name}"));
    format!("{BOLD}{:<6}{name}{BOLD:#} {style}{}{style:#}", line.workflow, line.state.label(line.failing))
}

fn show(line: &Line) {
    println!("\n  {}", heading(line));
    println!("         {}", hanging(&line.triggers.join(", and "), 9));
    if let Some(next) = line.next {
        println!("         next {}", date(next.unsigned_abs()));
    }
    if let Some(until) = line.valid_until.filter(|_| !line.state.is_over()) {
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
    for blocker in line.hindrances.iter().filter(|_| !line.state.is_over()) {
        println!("         {}", hanging(&format!("{BAD}{blocker}{BAD:#}"), 9));
    }
}

/// `2 times, and once as earlier versions`.
#[must_use]
pub fn executed(own: u64, earlier: u64) -> String {
    let own = if own == 0 { "never yet".to_owned() } else { times(own) };
    if earlier == 0 { own } else { format!("{own}, and {} as earlier versions", times(earlier)) }
}

/// Reads an account's publications and their states.
///
/// # Errors
/// When the node does not respond.
pub async fn lines(network: &Network, account: Address, nearby: &Nearby) -> anyhow::Result<Vec<Line>> {
    checked_lines(network, account, nearby, false).await
}

async fn checked_lines(
    network: &Network,
    account: Address,
    nearby: &Nearby,
    dry_run: bool,
) -> anyhow::Result<Vec<Line>> {
    let Network { rpc, contracts, block, first_block, .. } = network;
    let published = published(rpc, contracts.registry, block, *first_block, account).await?;
    // Five, because a workflow is suspended after this many consecutive reverts.
    let statuses = inspect::all(network, account, published, 5, &nearby.known).await?;
    let left_open = left_open(statuses.iter().map(|one| (&one.found, one.state)), block.timestamp);
    let mut lines = Vec::with_capacity(statuses.len());
    for mut status in statuses {
        status.hindrances.extend(diagnosis::last_revert(&status));
        if dry_run && status.state == State::Active {
            let problems = diagnosis::dry_run(network, &status).await;
            status.hindrances.extend(problems);
        }
        lines.push(Line { session_left_open: left_open.contains(&status.found.id), ..line(network, status, nearby) });
    }
    Ok(lines)
}

/// The ended workflows whose sessions stay open although nothing needs them: for each session the latest.
fn left_open<'a>(all: impl DoubleEndedIterator<Item = (&'a Found, State)> + Clone, now: u64) -> BTreeSet<WorkflowId> {
    let key = |found: &Found| found.workflow.sessionKey;
    let mut known: BTreeSet<Address> =
        all.clone().filter(|(_, state)| !state.is_over()).map(|(found, _)| key(found)).collect();
    let open = |found: &Found| found.opening(now).is_some_and(|opening| opening.outlasts(now + ENDS_SOON));
    let of_ended = all.rev().filter(|(found, _)| open(found) && known.insert(key(found)));
    of_ended.map(|(found, _)| found.id).collect()
}

fn line(network: &Network, status: WorkflowStatus, nearby: &Nearby) -> Line {
    let next = status.next(network, 1);
    let ended = match status.state {
        State::Done => status.latest().map(|last| last.at.unwrap_or(last.due)),
        State::Expired => Some(status.found.window().1),
        _ => None,
    };
    let WorkflowStatus { found, state, executed, executed_earlier, hindrances: blockers, .. } = status;
    Line {
        workflow: found.id,
        name: nearby.name(&found),
        state,
        code_hash: found.workflow.codeHash,
        triggers: describe::with_feeds(describe::all_published(&found.workflow, &nearby.known), &found.options()),
        next: next.first().map(|next| next.at),
        valid_until: Some(found.window().1).filter(|until| *until != 0),
        executed,
        executed_earlier,
        ended,
        failing: is_failing(state, &blockers),
        hindrances: blockers,
        session_left_open: false,
    }
}

/// The account's publications, the oldest first.
///
/// # Errors
/// When the endpoint does not return the registry's events.
pub async fn published(
    rpc: &Rpc,
    registry: Address,
    block: &Block,
    first_block: u64,
    account: Address,
) -> anyhow::Result<Vec<Publication>> {
    index::publications(rpc, registry, block, first_block, account).await
}

#[cfg(test)]
mod tests {
    use super::super::published::tests::twice;
    use super::*;

    fn line(state: State, ended: Option<u64>) -> Line {
        Line {
            workflow: 1,
            name: None,
            state,
            code_hash: B256::ZERO,
            triggers: Vec::new(),
            next: None,
            valid_until: None,
            executed: 1,
            executed_earlier: 0,
            ended,
            hindrances: Vec::new(),
            failing: false,
            session_left_open: false,
        }
    }

    #[test]
    fn a_workflow_without_a_name_has_no_gap_for_it() {
        let plain = |name: Option<&str>| {
            let line = Line { name: name.map(str::to_owned), ..line(State::Active, None) };
            anstream::adapter::strip_str(&heading(&line)).to_string()
        };
        assert_eq!(plain(Some("top-up")), "1      top-up active");
        assert_eq!([None, Some("")].map(plain), ["1      active", "1      active"]);
    }

    #[test]
    fn a_workflow_that_ended_by_itself_is_shown_for_a_day() {
        let now = 1_000_000;
        assert!(line(State::Done, Some(now - 60)).is_of_interest(now));
        assert!(!line(State::Done, Some(now - SHOWN_AFTER_END)).is_of_interest(now));
        assert!(!line(State::Cancelled, None).is_of_interest(now), "its author did that");
        assert!(line(State::Paused, None).is_of_interest(now));
    }

    #[test]
    fn a_session_that_nothing_uses_any_more_is_named_once() {
        let of = |id, key: u8| {
            let mut found = twice();
            (found.id, found.workflow.sessionKey) = (id, Address::repeat_byte(key));
            found
        };
        let all =
            [(of(1, 1), State::Cancelled), (of(2, 1), State::Done), (of(3, 2), State::Done), (of(4, 2), State::Active)];
        let result_of = |all: &[(Found, State)]| left_open(all.iter().map(|(found, state)| (found, *state)), 1_000);
        assert_eq!(result_of(&all), BTreeSet::from([2]), "workflow 4 still uses the other session");
        let closed = (Found { session: None, ..of(5, 3) }, State::Cancelled);
        assert_eq!(result_of(&[closed]), BTreeSet::new());
    }

    #[test]
    fn executions_of_earlier_versions_are_shown_separately() {
        assert_eq!(executed(0, 1), "never yet, and once as earlier versions");
        assert_eq!(executed(2, 0), "2 times");
    }
}
