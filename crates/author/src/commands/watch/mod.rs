//! `workflow watch`: checks repeatedly, and notifies a webhook of problems and recoveries.
//!
//! Each script is tried every ten minutes, when a balance that it spends falls, and at every check while it has a problem.
//! A script that fails for another reason than missing funds causes a warning, and a notification only once a run is
//! overdue. An incomplete check never counts as a recovery.
//!
//! After a full check without problems, the next ones only confirm that its result is still valid (`calm`, `quiet`).

mod calm;
mod delivery;
mod once;
mod quiet;
mod troubles;
mod updates;

use std::collections::{BTreeMap, BTreeSet};
use std::path::PathBuf;
use std::pin::pin;
use std::time::Duration;

use alloy::primitives::Address;
use anyhow::{Context, bail};
use clap::Args;
use ditto_chain::ContractsConfig;
use ditto_config::address::parse_address;
use ditto_evaluator::Code;
use ditto_host::counted;
use ditto_host::terminal::{DIM, WARNING, with_causes};
use ditto_protocol::task::WorkflowId;
use futures::future::{Either, OptionFuture, join_all, pending, select};
use futures::{StreamExt, stream};

use self::calm::Calm;
use self::delivery::{Notification, deliver, notifications, read, with_codes, write};
use self::quiet::Quiet;
use self::troubles::{Troubles, is_finished};
use crate::chain::cache::Cache;
use crate::chain::chosen::Chosen;
use crate::chain::following::Following;
use crate::chain::index::{Publication, published};
use crate::chain::inspect::{self, WorkflowStatus};
use crate::chain::local_names::LocalNames;
use crate::chain::locate::NetworkFlags;
use crate::chain::network::Network;
use crate::chain::nodes::RpcFlag;
use crate::chain::webhook::Webhook;
use crate::chain::{governance, operator, pruning};
use crate::dry_run::{attempt, log_notes};
use crate::model::decoder::Decoder;
use crate::model::state::State;
use crate::model::trouble::{Kind, Open, WATCHER_KEY, vault_key};
use crate::model::units::date;
use crate::status::overdue::patience;
use crate::status::{Finding, Memory, Report, Scope, summary};
use crate::system::{self, PROGRAM, eprintln, println};
use crate::vaults;
use crate::vaults::sources::Sources;

/// The number of consecutive failed checks after which the watcher reports that it cannot read the chain. Silence would
/// look healthy.
const MAX_FAILED_CHECKS: usize = 3;
/// Seconds after which a due run of a vault counts as missed: several turns of executors on every chain.
const VAULT_GRACE_SECONDS: u64 = 600;

/// The watcher's own name in messages, and the text for its recovery.
const WATCHER: (&str, &str) = ("the watcher", "can read the chain again");

/// Options of `workflow watch`.
#[derive(Args)]
pub(crate) struct WatchOptions {
    /// The workflows' numbers or names, each with its later versions. Default: all of the account, including later ones
    pub ids: Vec<Chosen>,
    /// Smart account. Default: that of the workflow in the current directory
    #[arg(long, value_parser = parse_address)]
    pub account: Option<Address>,
    /// Watch everything that belongs to this address: the workflows of its accounts, and its vaults. Those that it gets
    /// later are found after a restart
    #[arg(long, value_name = "ADDRESS", conflicts_with_all = ["account", "ids"], value_parser = parse_address)]
    pub owner: Option<Address>,
    /// The DittoEntryPoint at which vaults have their workflows. Default: `executor.entry_point` in the network's file.
    /// Or name it as `--contract-addr`, to watch vaults only
    #[arg(long, value_name = "ADDRESS", value_parser = parse_address)]
    pub entry_point: Option<Address>,
    /// Send messages to this http(s) URL as JSON, with the text in `text` and `content`. Default: print them only
    #[arg(long, env = "DITTO_WEBHOOK_URL", hide_env_values = true, value_name = "URL")]
    pub webhook: Option<String>,
    /// Ask this operator about workflows with feeds. The chain does not show when their runs are deferred or fail
    #[arg(long, env = "DITTO_OPERATOR_URL", value_name = "URL")]
    pub operator: Option<String>,
    /// Seconds between two checks
    #[arg(long, default_value_t = 60, value_parser = clap::value_parser!(u64).range(1..=86_400))]
    pub every: u64,
    /// Warn when the account, or the vault besides its other payments, can pay for fewer runs than this
    #[arg(long, default_value_t = 20, value_name = "RUNS")]
    pub low: u64,
    /// Seconds after which a due run that is in no block counts as missed. Default: a minute and ten slots
    #[arg(long, value_name = "SECONDS")]
    pub patience: Option<u64>,
    /// Record reported problems in this file, so that a restart does not report them again
    #[arg(long, value_name = "FILE")]
    pub state: Option<PathBuf>,
    /// Check once and exit, for timers; use it with `--state`. The exit code is 1 when something is wrong. A curator's
    /// update that waits is only printed
    #[arg(long)]
    pub once: bool,
    /// Node of another chain that the workflows read
    #[arg(long, value_name = "CHAIN=URL")]
    pub rpc: Vec<RpcFlag>,
    #[command(flatten)]
    pub network: NetworkFlags,
}

/// Watches until it is stopped. With `--once`, returns whether all is well.
///
/// # Errors
/// When the first check fails, which means that the command's options are wrong.
pub(crate) async fn run(options: WatchOptions) -> anyhow::Result<bool> {
    log_notes::collect();
    let webhook = options.webhook.as_deref().map(Webhook::new).transpose()?;
    let mut saved = options.state.as_deref().map(read).transpose()?.unwrap_or_default();
    let mut watcher = Watcher::new(&options);
    // One listener for the whole loop, so that no signal is lost between two waits.
    let mut interrupted = pin!(async { if options.once { pending().await } else { system::interrupted().await } });
    loop {
        let checked = match select(
            pin!(watcher.check(&mut saved.open, &mut saved.governance, &mut saved.waiting)),
            &mut interrupted,
        )
        .await
        {
            Either::Left((checked, _)) => checked,
            Either::Right(_) => return Ok(true),
        };
        let is_blind = saved.open.record_check(WATCHER_KEY, checked.is_ok(), MAX_FAILED_CHECKS);
        match &checked {
            Ok(()) => saved.waiting.extend(with_codes(saved.open.update(None, WATCHER, Vec::new()), &[])),
            Err(error) if is_blind => {
                let text = format!("cannot read the chain, so it would miss problems: {}", with_causes(error));
                let blind = saved.open.update(None, WATCHER, vec![(Kind::Blind, text)]);
                saved.waiting.extend(with_codes(blind, &[Code::NotTried]));
            }
            Err(_) => {}
        }
        deliver(webhook.as_ref(), &mut saved.waiting).await;
        if let Some(path) = &options.state {
            write(path, &saved)?;
        }
        match checked {
            // After a successful check, errors of the endpoint or the network are temporary.
            Err(error) if watcher.has_checked => eprintln!("{DIM}the check failed: {}{DIM:#}", with_causes(&error)),
            checked => checked?,
        }
        if options.once {
            // With `--state`, nothing else shows an update that was reported before.
            for update in &watcher.updates {
                println!("{WARNING}an update waits{WARNING:#}: {update}");
            }
            return Ok(watcher.is_well);
        }
        let pause = pin!(system::sleep(Duration::from_secs(options.every)));
        if let Either::Right(_) = select(pause, &mut interrupted).await {
            return Ok(true);
        }
    }
}

/// The addresses whose workflows are watched.
#[derive(Clone)]
struct Targets {
    accounts: Vec<Address>,
    vaults: Vec<Address>,
}

/// What a check has read about a workflow.
struct Checked {
    report: Report,
    /// Why the operator has not added to the report.
    blindness: Option<String>,
    follows: Option<Following>,
}

struct Watcher<'a> {
    options: &'a WatchOptions,
    names: LocalNames,
    memory: BTreeMap<WorkflowId, Memory>,
    /// The codes of what was printed about each workflow's last check.
    printed: BTreeMap<WorkflowId, Vec<Code>>,
    /// The versions that were cancelled at their last check. Nothing more is reported about them.
    cancelled: BTreeSet<WorkflowId>,
    /// Whether any check has succeeded.
    has_checked: bool,
    /// Whether the last check found no problem.
    is_well: bool,
    /// Updates of curators and of governance that do not apply yet.
    updates: Vec<String>,
    /// The accounts and vaults, once they are found.
    targets: Option<Targets>,
    /// The limits of the workflows that the present full check has seen. `None` if another full check must follow.
    calm: Option<Calm>,
    quiet: Option<Quiet>,
    /// Whether a quiet check has failed. Only the first failure is printed, because an endpoint may never support them.
    has_quiet_failed: bool,
}

impl<'a> Watcher<'a> {
    fn new(options: &'a WatchOptions) -> Self {
        let names = LocalNames::of(&options.network);
        Self {
            options,
            names,
            memory: BTreeMap::new(),
            printed: BTreeMap::new(),
            cancelled: BTreeSet::new(),
            has_checked: false,
            is_well: true,
            updates: Vec::new(),
            targets: None,
            calm: None,
            quiet: None,
            has_quiet_failed: false,
        }
    }

    /// Whether the result of the last full check is still valid.
    async fn is_unchanged(&mut self) -> bool {
        let Some(quiet) = self.quiet.take() else { return false };
        match quiet.lasts().await {
            Ok(true) => self.quiet = Some(quiet),
            Ok(false) => {}
            Err(error) => self.note_quiet_failure(&error),
        }
        self.quiet.is_some()
    }

    fn note_quiet_failure(&mut self, error: &anyhow::Error) {
        if !std::mem::replace(&mut self.has_quiet_failed, true) {
            eprintln!("{DIM}cannot ask for changes only, so a full check follows: {}{DIM:#}", with_causes(error));
        }
    }

    /// Checks everything once, unless nothing has changed. A check that fails halfway keeps its `messages`, because `open`
    /// already has their problems.
    async fn check(
        &mut self,
        open: &mut Open,
        reported: &mut governance::Reported,
        messages: &mut impl Extend<Notification>,
    ) -> anyhow::Result<()> {
        if self.is_unchanged().await {
            return Ok(());
        }
        let mut sources = Sources::find(&self.options.network, self.options.entry_point).await?;
        if let Some(network) = &mut sources.network {
            network.operator.clone_from(&self.options.operator);
            let ContractsConfig { attestation_center, obls, hook, validator_module, registry, entry_point } =
                network.contracts;
            network.rpc.combine_calls_of(vec![attestation_center, obls, hook, validator_module, registry, entry_point]);
        }
        let targets = match self.targets.take() {
            Some(targets) => targets,
            None => self.find_targets(&sources).await?,
        };
        let Targets { accounts, vaults } = self.targets.insert(targets).clone();
        if let Some(account) = self.options.account
            && self.options.ids.is_empty()
        {
            sources.has_vault(account).await?;
        }
        self.is_well = true;
        self.updates.clear();
        self.calm = match &sources.network {
            Some(network) if !self.options.once => Some(Calm::new(&network.block)),
            _ => None,
        };
        let mut watched = Vec::new();
        let mut pending = None;
        if let Some(network) = &sources.network {
            let pruned = OptionFuture::from((!self.has_checked).then(|| pruning::warning(network)));
            let prefetched = join_all(accounts.iter().map(|account| published(network, *account)));
            let (changes, pruned, _) = futures::join!(governance::read(network), pruned, prefetched);
            pending = Some(changes.context("cannot read governance's pending changes")?);
            if let Some(warning) = pruned.flatten() {
                eprintln!("{WARNING}warning{WARNING:#}: {warning}");
            }
            for &account in &accounts {
                messages.extend(self.check_workflows(network, account, open, &mut watched).await?);
            }
            open.keep(&watched);
        }
        messages.extend(self.check_vaults(&sources, &vaults, open).await?);
        let known = reported.pending.clone();
        let changes = pending.iter().flat_map(|pending| reported.update(pending));
        messages.extend(with_codes(changes, &[Code::GovernanceChange]));
        // A new change has its own message.
        self.updates.extend(known.into_iter().filter(|change| reported.pending.contains(change)));
        self.has_checked = true;
        if self.is_well
            && let Some((network, calm)) = sources.network.zip(self.calm.take())
        {
            match Box::pin(Quiet::after(network, accounts, calm)).await {
                Ok(quiet) => self.quiet = quiet,
                Err(error) => self.note_quiet_failure(&anyhow::Error::from(error)),
            }
        }
        Ok(())
    }

    /// The accounts and the vaults to watch.
    async fn find_targets(&self, sources: &Sources) -> anyhow::Result<Targets> {
        if let Some(owner) = self.options.owner {
            let (accounts, vaults) = sources.owned_by(owner).await?;
            if accounts.is_empty() && vaults.is_empty() {
                // Otherwise the watcher would stay silent, which looks healthy.
                bail!("--owner: {}", sources.owns_nothing(owner));
            }
            return Ok(Targets { accounts, vaults });
        }
        let default_account = sources.network.as_ref().and_then(|network| network.account);
        let account = match (self.options.account.or(default_account), self.options.ids.first(), &sources.network) {
            (Some(account), ..) => account,
            (None, Some(chosen), Some(network)) => {
                let id = chosen.id(network).await?;
                crate::chain::published::find(network, id).await?.workflow.account
            }
            _ => bail!(
                "which account? Name it with `--account ADDRESS` or its owner with `--owner`, or name a workflow's id"
            ),
        };
        Ok(Targets { accounts: vec![account], vaults: vec![account] })
    }

    async fn check_vaults(
        &mut self,
        sources: &Sources,
        vaults: &[Address],
        open: &mut Open,
    ) -> anyhow::Result<Vec<Notification>> {
        // Ids and names select only published workflows.
        if !self.options.ids.is_empty() {
            return Ok(Vec::new());
        }
        let Some(registry) = &sources.entry_point else { return Ok(Vec::new()) };
        let mut decoder = Decoder::standard();
        let found = registry.read_active(vaults, &mut decoder).await?;
        let all = || found.iter().flat_map(|vault| vault.workflows.iter().map(|workflow| (vault.vault, workflow)));
        if all().next().is_some() {
            self.calm = None;
            if !self.has_checked {
                println!("watching {} of vaults", counted(all().count(), "workflow"));
            }
        }
        // A vault's workflow is run by the next executor on duty, or at the latest by the one after.
        let patience = self.options.patience.unwrap_or(VAULT_GRACE_SECONDS);
        let now = registry.block.timestamp;
        let mut messages = Vec::new();
        for (vault, workflow) in all() {
            let mut troubles = vaults::troubles(workflow, now, self.options.low, patience);
            let key = vault_key(vault, workflow.workflow);
            let is_lost = open.has_lost_schedule(&key, workflow.next.is_some());
            let failed_read = workflow
                .failed_read()
                .map(ToString::to_string)
                .or(is_lost.then(|| "its schedule cannot be read".into()));
            let is_blind = open.record_check(&key, failed_read.is_none(), MAX_FAILED_CHECKS);
            self.is_well &= troubles.is_empty() && failed_read.is_none();
            if let Some(failed_read) = failed_read {
                eprintln!(
                    "{WARNING}warning{WARNING:#}: workflow {} of vault {vault}: {failed_read}",
                    workflow.workflow
                );
                if is_blind {
                    troubles.push((Kind::Blind, format!("cannot be checked: {failed_read}")));
                }
                open.carry_over(&key, &mut troubles);
            }
            messages
                .extend(notifications(open.update_vault(vault, workflow.workflow, troubles), &workflow.diagnostics));
            let fee_change = workflow.diagnostics.iter().find(|found| found.code == Code::GovernanceChange);
            let announced = fee_change.and_then(|change| open.once_for_vault(vault, &change.to_string()));
            messages.extend(with_codes(announced, &[Code::GovernanceChange]));
        }
        Ok(messages)
    }

    async fn check_workflows(
        &mut self,
        network: &Network,
        account: Address,
        open: &mut Open,
        watched: &mut Vec<WorkflowId>,
    ) -> anyhow::Result<Vec<Notification>> {
        let _cache = Cache::open(network);
        let mut found = published(network, account).await?;
        let wanted = &self.options.ids;
        let selects = |chosen: &Chosen, publication: &Publication| chosen.is(publication.id, &publication.workflow);
        if let Some(chosen) = wanted.iter().find(|chosen| !found.iter().any(|publication| selects(chosen, publication)))
        {
            bail!("account {account} has published no workflow {chosen}");
        }
        // An edit gets a new number, and keeps its session.
        let named = found.iter().filter(|publication| wanted.iter().any(|chosen| selects(chosen, publication)));
        let named = Vec::from_iter(named.map(|publication| (publication.id, publication.workflow.sessionKey)));
        let is_version =
            |other: &Publication| named.iter().any(|(id, key)| *id <= other.id && *key == other.workflow.sessionKey);
        found.retain(|publication| wanted.is_empty() || is_version(publication));
        watched.extend(found.iter().map(|publication| publication.id));
        // A reorganisation can undo a cancellation.
        found.retain(|publication| !(publication.cancelled && self.cancelled.contains(&publication.id)));
        let status = inspect::all(network, account, found, summary::REPEATED, &self.names.known).await?;
        if !self.has_checked {
            let running = status.iter().filter(|status| !status.state.is_over()).count();
            println!("watching {} of account {account}", counted(running, "workflow"));
        }
        let mut messages = Vec::new();
        for checked in self.check_each(network, status).await {
            if let Some((calm, memory)) = self.calm.take().zip(self.memory.get(&checked.report.status.found.id)) {
                self.calm = Box::pin(calm.with(network, &checked, memory, self.options)).await;
            }
            let Checked { report, blindness, follows } = checked;
            let Troubles { found: current, warnings } = self.troubles(network, &report, blindness, open);
            let status = &report.status;
            let id = status.found.id;
            let name = self.names.name(&status.found).map_or_else(String::new, |name| format!(" ({name})"));
            let subject = format!("workflow {id}{name}");
            messages.extend(once::notices(&report, &subject, open));
            let losses = once::losses(&report, &subject, open);
            self.is_well &= current.is_empty() && losses.is_empty();
            let has_given_up = losses.iter().any(|loss| loss.message.trouble == Some(Kind::Missed));
            let recovery = match troubles::inactivity(status.state) {
                Some(text) => text,
                None if has_given_up => "is no longer overdue, but work was given up",
                None if open.has(id, Kind::Missed) && report.losses.is_incomplete => {
                    "is no longer overdue, but it is unknown whether work was given up"
                }
                None => "is well again",
            };
            let changes = open.update(Some(id), (&subject, recovery), current);
            let causes = report.findings.iter().filter(|found| !found.is_loss()).map(Finding::diagnostic);
            messages.extend(notifications(changes, &Vec::from_iter(causes.chain(warnings))));
            messages.extend(losses);
            if status.state == State::Cancelled {
                self.cancelled.insert(id);
            } else {
                self.cancelled.remove(&id);
            }
            let Some(follows) = follows else { continue };
            let leave = format!("`{PROGRAM} cancel {id}{}`", network.flags);
            for (next, change) in follows.announced.iter().zip(follows.changes(&leave)) {
                let what = format!("version {}", next.version);
                let mut message = open.curated(id, &what, format!("workflow {id}{name} changes: {change}"));
                if let Some(message) = &mut message {
                    message.text += &updates::prediction(network, &status.found, next, &self.options.rpc).await;
                }
                messages.extend(with_codes(message, &[Code::Curator]));
                self.updates.push(format!("workflow {id}{name}: {what} applies from {}", date(next.from)));
            }
            if let Some(withdrawal) = follows.withdrawal() {
                let what = format!("withdrawal {}", follows.version);
                let message = open.curated(id, &what, format!("workflow {id}{name}: {withdrawal}"));
                messages.extend(with_codes(message, &[Code::Curator]));
            }
        }
        Ok(messages)
    }

    /// Reads about all workflows at the same time.
    async fn check_each(&mut self, network: &Network, all: Vec<WorkflowStatus>) -> Vec<Checked> {
        let scope = &Scope {
            nodes: &self.options.rpc,
            patience: self.options.patience.unwrap_or_else(|| patience(network)),
            script: Some(attempt::for_assessment),
            ..Scope::new(network, &self.names.known)
        };
        let mut reads = Vec::new();
        for status in all {
            let mut memory = self.memory.remove(&status.found.id).unwrap_or_default();
            reads.push(async move {
                let (operator, blindness) = match ask_operator(network, &status).await {
                    Ok(operator) => (operator, None),
                    Err(text) => (operator::Report::default(), Some(text)),
                };
                let found = (!is_finished(status.state)).then(|| status.found.clone());
                let (report, follows) = futures::join!(
                    Box::pin(Report::read(scope, status, operator, &mut memory)),
                    OptionFuture::from(found.as_ref().map(|found| Following::of_workflow(network, found))),
                );
                (Checked { report, blindness, follows: follows.flatten() }, memory)
            });
        }
        let mut results = Vec::new();
        for (checked, memory) in stream::iter(reads).buffered(inspect::CONCURRENCY).collect::<Vec<_>>().await {
            self.memory.insert(checked.report.status.found.id, memory);
            results.push(checked);
        }
        results
    }

    /// Finds a workflow's problems. If its report is incomplete, its open problems stay.
    fn troubles(&mut self, network: &Network, report: &Report, blindness: Option<String>, open: &mut Open) -> Troubles {
        let id = report.status.found.id;
        let state = report.status.state;
        let Troubles { mut found, warnings } = troubles::find(network, report, self.options.low);
        let lacks_report = network.operator.is_some() && blindness.is_some();
        found.extend(blindness.map(|text| (Kind::Blind, text)));
        let failed_read = if state.is_over() { None } else { report.failed_read.as_ref() };
        if open.record_check(id, failed_read.is_none(), MAX_FAILED_CHECKS) {
            found.extend(failed_read.map(|failed_read| (Kind::Blind, format!("cannot be checked: {failed_read}"))));
        }
        let was_low = open.has(id, Kind::Low) || open.has(id, Kind::Unfunded);
        let may_be_low = was_low && report.facts.summary.as_ref().is_some_and(|summary| summary.lacks_payments);
        let may_be_overdue = report.verdict.lacks_endpoint() && open.has(id, Kind::Missed);
        if report.failed_read.is_some() || lacks_report || may_be_low || may_be_overdue {
            open.carry_over(id, &mut found);
        }
        self.is_well &= failed_read.is_none();

        let is_remark = |found: &&Finding| match found {
            Finding::Predicted(_) => !troubles::is_about_funds(found),
            Finding::Unread(_) | Finding::Unsupported(_) | Finding::UnknownLosses { .. } => !state.is_over(),
            _ => false,
        };
        let remarks = report.findings.iter().filter(is_remark);
        let printed = self.printed.insert(id, remarks.clone().map(Finding::code).collect()).unwrap_or_default();
        for remark in remarks.filter(|remark| !printed.contains(&remark.code())) {
            let lead = if remark.is_refusal() { " would fail if it ran now" } else { "" };
            eprintln!("{WARNING}warning{WARNING:#}: workflow {id}{lead}: {remark}");
        }
        if !self.has_checked
            && state == State::Active
            && let Some(headroom) = report.headroom(network)
        {
            eprintln!("{DIM}workflow {id}: {}{DIM:#}", headroom.in_words());
        }
        Troubles { found, warnings }
    }
}

/// The operator's runs of a workflow with feeds, or why they are unknown. Without its values, no dry run shows a missed run.
async fn ask_operator(network: &Network, status: &WorkflowStatus) -> Result<operator::Report, String> {
    if status.found.options().feeds.is_empty() || !matches!(status.state, State::Active | State::Resting) {
        return Ok(operator::Report::default());
    }
    let url = network.operator.as_ref().ok_or("uses feeds, so only `--operator URL` can show its missed runs")?;
    let report = operator::report(url, status.found.id).await;
    let report = report.map_err(|error| format!("cannot be checked: {}", with_causes(&error)))?;
    // An operator's own health is no trouble of the workflow.
    Ok(operator::Report { failing_checks: Vec::new(), ..report })
}
