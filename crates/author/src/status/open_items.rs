//! Names the items that a run left open. The chain has only their number, so the script makes its list again.
//!
//! The script runs on the state at the time of the run, or else on the present state. If it returns a different number
//! of items, or with `--no-run`, only their number is known. Of a run that never began, the chain has no trace at all.

use std::ops::ControlFlow;
use std::time::Duration;

use anyhow::Context;
use ditto_evaluator::{Item, Owed, Progress, Unknown, walk_run};
use ditto_host::terminal::with_causes;
use ditto_host::{Untrusted, counted};
use ditto_protocol::clock::Slot;
use ditto_protocol::task::Occurrence;
use ditto_sandbox_api::Event;
use ditto_sandbox_api::outcome::Outcome as RunOutcome;
use ditto_workflow::registry::declared_calls;
use futures::future::{Either, select};

use crate::chain::history::Chains;
use crate::chain::items::nonces::Nonces;
use crate::chain::items::{Ledger, Outcome, Run, Stage};
use crate::chain::network::Network;
use crate::chain::published::{self, Registered};
use crate::chain::read_error::brief_cause;
use crate::chain::versions;
use crate::dry_run::attempt;
use crate::dry_run::script_run::{RunScript, ScriptResult, ScriptRun, Scripts};
use crate::model::units::date;
use crate::system;

/// Most keys in a message.
const MAX_NAMED: usize = 10;
/// An owner who stops a workflow must not wait long for an endpoint's logs.
const PATIENCE: Duration = Duration::from_secs(10);

/// A list that was not finished.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct OpenList {
    /// The last operation that handled some of its items.
    pub last: Occurrence,
    /// The events for which the script returned it.
    pub events: Vec<Event>,
    pub open: u64,
}

pub(crate) struct OpenItems {
    pub list: Vec<Item>,
    /// Whether the script read the present state, because the endpoint lacks that of the run.
    pub is_from_present: bool,
}

/// Why only the number of a list's open items is known.
#[derive(Debug, thiserror::Error)]
pub(crate) enum Unnamed {
    #[error("The items cannot be named, because the script could not return that list again")]
    NotReturned,
    #[error("The items cannot be named, because the search for them failed ({})", Untrusted(&brief_cause(.0)).multiline())]
    Failed(#[from] anyhow::Error),
}

/// The result of an attempt to name open items. A report goes on without the names.
pub(crate) type Naming = Result<OpenItems, Unnamed>;

/// A script's dry run. Fails if the script did not get an answer to a read.
async fn complete_run(script: RunScript, run: ScriptRun<'_>) -> anyhow::Result<ScriptResult> {
    let tried = script(run).await?;
    anyhow::ensure!(!tried.attempt.has_failed_read(), "{}", tried.attempt.problems.join("; "));
    Ok(tried)
}

/// The keys with which the workflow's current version would begin a run now. Fails if its script cannot run.
pub(crate) async fn present_keys(network: &Network, found: &Registered) -> anyhow::Result<Vec<String>> {
    let current = versions::current(network, found.workflow.account, found.workflow.sessionKey).await?;
    let version = current.as_ref().unwrap_or(found);
    let code = published::code(network, version).await?;
    let run = ScriptRun { network, nodes: &[], found: version, code: &code, slot: None, owed: None };
    let tried = attempt::dry_run(run).await?;
    let outcome = &tried.attempt.outcome;
    let has_finished = matches!(outcome, RunOutcome::Calls(_) | RunOutcome::NothingToDo);
    anyhow::ensure!(has_finished, "its dry run ended with `{}`", outcome.kind());
    Ok(tried.keys())
}

/// Names the unhandled items of a script's run without events.
pub(crate) async fn name(
    network: &Network,
    found: &Registered,
    nonces: Nonces,
    run: &mut Run,
    scripts: Scripts<'_>,
) -> anyhow::Result<Naming> {
    if run.unnamed == 0 || run.stage == Stage::Handled {
        return Ok(Err(Unnamed::NotReturned));
    }
    let Some(last) = run.last else { return Ok(Err(Unnamed::NotReturned)) };
    let Some(chains) = Chains::open(network, found).await? else { return Ok(Err(Unnamed::NotReturned)) };
    let list = OpenList { last, events: Vec::new(), open: run.unnamed };
    let named = Box::pin(list.items(network, &chains, scripts)).await;
    if let Ok(named) = &named {
        run.name(network, nonces, named.list.clone()).await?;
    }
    Ok(named)
}

/// What a script had to do at a due time whose run never began.
pub(crate) enum Missed {
    /// Its conditions did not hold, or it had nothing to do.
    Nothing,
    /// It failed, or returned plain calls.
    NoList,
    List(Vec<Item>),
}

impl Missed {
    /// Repeats the run on the state of its due time. Fails if the endpoint has pruned that.
    pub(crate) async fn at_due_time(network: &Network, run: &Run, scripts: Scripts<'_>) -> anyhow::Result<Self> {
        let pace = network.pace().context("the network's slots are unknown")?;
        let tried = Self::dry_run(network, run, scripts, Some(pace.slot_from(run.due))).await?;
        Ok(if tried.attempt.tells { Self::from(tried) } else { Self::Nothing })
    }

    /// What the run's script would do now, whatever its conditions say.
    pub(crate) async fn at_present(network: &Network, run: &Run, scripts: Scripts<'_>) -> anyhow::Result<Self> {
        Self::dry_run(network, run, scripts, None).await.map(Self::from)
    }

    async fn dry_run(
        network: &Network,
        run: &Run,
        scripts: Scripts<'_>,
        slot: Option<Slot>,
    ) -> anyhow::Result<ScriptResult> {
        let version = published::read(network, run.version).await?;
        let code = published::code(network, &version).await?;
        Box::pin(complete_run(
            scripts.run,
            ScriptRun { network, nodes: scripts.nodes, found: &version, code: &code, slot, owed: None },
        ))
        .await
    }
}

impl From<ScriptResult> for Missed {
    fn from(tried: ScriptResult) -> Self {
        if !tried.items.is_empty() {
            Self::List(tried.items)
        } else if tried.is_empty {
            Self::Nothing
        } else {
            Self::NoList
        }
    }
}

/// Describes the items of a run that operators can still execute, if it has any.
pub(crate) fn in_words(run: &Run) -> Option<String> {
    let Stage::Open { until } = run.stage else { return None };
    Some(format!("{}. Unless it continues, they are given up at {}", listed(run)?, date(until)))
}

fn listed(run: &Run) -> Option<String> {
    let count = run.count(Outcome::Open);
    let keys =
        Vec::from_iter(run.with(Outcome::Open).take(MAX_NAMED).map(|item| format!("{:?}", item.key.to_string())));
    let names = match count - keys.len() {
        _ if keys.is_empty() => String::new(),
        0 => format!(": {}", keys.join(", ")),
        more => format!(": {} and {more} more", keys.join(", ")),
    };
    (count > 0).then(|| format!("the run that was due at {} has {}{names}", date(run.due), counted(count, "open item")))
}

/// What an owner should know before pausing, resuming or cancelling a workflow.
pub(crate) struct Notice {
    /// `None` if they are unknown.
    pub keys: Option<Vec<String>>,
    pub warnings: Vec<String>,
}

impl Notice {
    pub(crate) async fn read(network: &Network, found: &Registered, cancels: bool) -> Self {
        let read = select(Box::pin(open_runs(network, found)), Box::pin(system::sleep(PATIENCE))).await;
        let export = format!("`workflow status {} --csv FILE` lists all items", found.id);
        let unknown = |cause: String| Self {
            keys: None,
            warnings: vec![format!("it is unknown whether a run has open items ({cause}). {export}")],
        };
        let OpenRuns { runs, failure } = match read {
            Either::Left((Ok(open), _)) => open,
            Either::Left((Err(error), _)) => return unknown(Untrusted(&with_causes(&error)).multiline()),
            Either::Right(_) => return unknown(format!("the search took longer than {} seconds", PATIENCE.as_secs())),
        };
        let describe = |run: &Run| {
            if cancels {
                listed(run).map(|open| format!("{open}. Cancelling gives them up"))
            } else {
                in_words(run).or_else(|| listed(run))
            }
        };
        let mut warnings = Vec::from_iter(runs.iter().filter_map(describe).map(|text| format!("{text}. {export}")));
        warnings.extend(failure.map(|failure| failure.to_string()));
        let keys = runs.iter().flat_map(|run| run.with(Outcome::Open)).map(|item| item.key.to_string()).collect();
        Self { keys: Some(keys), warnings }
    }
}

#[derive(Default)]
struct OpenRuns {
    runs: Vec<Run>,
    /// The failure that has left some of their items without names.
    failure: Option<Unnamed>,
}

async fn open_runs(network: &Network, found: &Registered) -> anyhow::Result<OpenRuns> {
    let has_lists = !found.cancelled && !found.options().overlap;
    if !has_lists || declared_calls(&published::code(network, found).await?).is_some() {
        return Ok(OpenRuns::default());
    }
    let Ledger { mut runs, nonces, is_incomplete, .. } = Ledger::read(network, found, 1).await?;
    anyhow::ensure!(!is_incomplete, "the endpoint lacks logs");
    runs.retain(|run| run.count(Outcome::Open) > 0);
    let mut failure = None;
    for run in &mut runs {
        if run.is_open() {
            if let Err(failed @ Unnamed::Failed(_)) = name(network, found, nonces, run, attempt::scripts(&[])).await? {
                failure = Some(failed);
            }
        } else {
            match items_for_owed_events(network, found).await {
                Ok(Some(list)) => run.name(network, nonces, list).await?,
                Ok(None) => {}
                Err(error) => failure = Some(Unnamed::from(error)),
            }
        }
    }
    Ok(OpenRuns { runs, failure })
}

/// The items that the script returns for the events that are owed now, if there are any.
async fn items_for_owed_events(network: &Network, found: &Registered) -> anyhow::Result<Option<Vec<Item>>> {
    let Some(chains) = Chains::open(network, found).await? else { return Ok(None) };
    let chains = chains.with_sources(&[]).await?;
    let Some(owed) = chains.owed().await? else { return Ok(None) };
    let code = published::code(network, found).await?;
    let script = ScriptRun { network, nodes: &[], found, code: &code, slot: None, owed: Some(owed) };
    Ok(Some(complete_run(attempt::for_assessment, script).await?.items))
}

impl OpenList {
    /// Fails unless the script returns as many open items as the chain has recorded. Views then give only their number.
    pub(super) async fn items(&self, network: &Network, chains: &Chains<'_>, scripts: Scripts<'_>) -> Naming {
        let progress = self.progress(chains).await?;
        let owed = Owed { logs: self.events[..].into(), progress: Some(progress.into()), ..Owed::default() };
        // An edit may have changed the list since.
        let version = published::read(network, self.last.workflow).await?;
        let code = published::code(network, &version).await?;
        let mut unnamed = Unnamed::NotReturned;
        for slot in [Some(self.last.slot), None] {
            let run = ScriptRun {
                network,
                nodes: scripts.nodes,
                found: &version,
                code: &code,
                slot,
                owed: Some(owed.clone()),
            };
            match complete_run(scripts.run, run).await {
                Ok(tried) if tried.items.len() as u64 == self.open => {
                    return Ok(OpenItems { list: tried.items, is_from_present: slot.is_none() });
                }
                Ok(_) => unnamed = Unnamed::NotReturned,
                // A run at the earlier slot fails if the endpoint has pruned its state, and the present one may still match.
                Err(error) => unnamed = Unnamed::from(error),
            }
        }
        Err(unnamed)
    }

    /// The keys that the list's operations have handled.
    async fn progress(&self, chains: &Chains<'_>) -> anyhow::Result<Progress> {
        let mut progress = Progress::default();
        walk_run(&chains.now().history, chains.workflow.account, self.last, |part| {
            progress.handled.extend(part.keys().cloned());
            ControlFlow::Continue(())
        })
        .await
        .map_err(|Unknown| chains.unknown_cause())?;
        Ok(progress)
    }
}
