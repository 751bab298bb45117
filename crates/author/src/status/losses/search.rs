//! Searches a workflow's latest runs for skipped and unhandled items, and for missed due times.

use ditto_workflow::registry::declared_calls;

use super::loss::{Loss, Lost, naming_note};
use super::report::{Losses, RunSummary, SkippedItem};
use super::{RUNS, Search};
use crate::chain::history::Chains;
use crate::chain::inspect::WorkflowStatus;
use crate::chain::items::{Ledger, Outcome, Run, Stage, receipts};
use crate::chain::network::Network;
use crate::chain::published::{self, Registered};
use crate::model::decoder::Decoder;
use crate::model::state::State;
use crate::model::units::timestamp;
use crate::status::Scope;
use crate::status::open_items::{self, Missed};
use crate::status::overdue::patience;

/// The runs in which losses are searched. They do not depend on the assessment, so a view can read both at the same time.
pub(crate) struct LatestRuns<'a> {
    chains: Chains<'a>,
    ledger: Ledger,
}

impl<'a> LatestRuns<'a> {
    /// Reads the scope's number of runs. `None` unless the network's slots are known, and the workflow is serial.
    pub(crate) async fn read(scope: &Scope<'a>, found: &Registered) -> anyhow::Result<Option<Self>> {
        let network = scope.network;
        let Some(chains) = Chains::open(network, found).await? else { return Ok(None) };
        let ledger = Box::pin(Ledger::read(network, found, scope.searched_runs)).await?;
        if scope.is_detailed {
            // The command's cache keeps the results, also the failures, until the items are confirmed.
            Box::pin(receipts::read_all(network, &ledger)).await;
        }
        Ok(Some(Self { chains, ledger }))
    }
}

impl Losses {
    pub(crate) async fn read(
        network: &Network,
        status: &WorkflowStatus,
        decoder: &Decoder,
        search: Search<'_>,
        latest: anyhow::Result<Option<LatestRuns<'_>>>,
    ) -> Self {
        let mut losses = Self::default();
        losses.failure = match latest {
            Ok(Some(latest)) => Box::pin(losses.search(network, status, decoder, search, latest)).await.err(),
            Ok(None) => None,
            Err(error) => Some(error),
        };
        losses.is_incomplete |= losses.failure.is_some();
        losses
    }

    async fn search(
        &mut self,
        network: &Network,
        status: &WorkflowStatus,
        decoder: &Decoder,
        search: Search<'_>,
        latest: LatestRuns<'_>,
    ) -> anyhow::Result<()> {
        let LatestRuns { chains, mut ledger } = latest;
        let found = &status.found;
        let code = published::code(network, found).await?;
        let is_running = matches!(status.state, State::Active | State::Resting);
        let default_due = ledger.latest(found.id).map(|run| run.due).max(ledger.last_missed_list());
        let had_items = Box::pin(name_missed_lists(network, &mut ledger, search)).await?;
        let returns_lists = had_items.unwrap_or_else(|| ledger.runs.iter().any(|run| run.first.is_some()));
        // Any other script may have had nothing to do.
        let always_acts = declared_calls(&code).is_some() || returns_lists;
        let last =
            chains.operations.latest.last().map_or(0, |(last, _)| chains.rules.schedule().start_seconds(last.slot));
        ledger.runs.retain(|run| {
            // A list is owed even if the workflow has stopped since.
            let may_be_owed = run.due <= last || is_running || run.needs_script;
            let had_work = (may_be_owed && always_acts) || (run.due > last && is_running && search.is_overdue);
            let is_presumed = run.is_sheet || (had_work && had_time(network, &chains, run.due));
            !run.is_bare() || run.hides_settled || (is_presumed && !run.is_conditional)
        });
        for run in &mut ledger.runs {
            // The next attempt names the items of a run that continues.
            let is_wanted =
                (search.names_items || run.hides_settled) && !(run.is_open() && status.state == State::Active);
            let mut note = None;
            if let Some(scripts) = search.scripts
                && is_wanted
                && run.unnamed > 0
            {
                note = naming_note(&open_items::name(network, found, ledger.nonces, run, scripts).await?);
            }
            self.given_up.extend(Loss::unhandled_items(run).map(|loss| Loss { naming_note: note, ..loss }));
        }
        if search.names_items {
            receipts::confirm(network, &mut ledger).await;
        }
        self.is_incomplete = ledger.is_incomplete;
        self.add_runs(status, &ledger, default_due, decoder);
        self.ledger = ledger;
        if chains.workflow.has_events() {
            self.add_events(network, status, chains, &code, search).await;
        }
        Ok(())
    }

    /// `default_due` is the latest due time that a plain `workflow retry` may select.
    fn add_runs(&mut self, status: &WorkflowStatus, ledger: &Ledger, default_due: Option<u64>, decoder: &Decoder) {
        let has_events = status.found.for_operators().has_events();
        for run in &ledger.runs {
            let skipped_in_run = run.items.iter().filter(|item| item.skipped.is_some()).count();
            for item in run.with(Outcome::Skipped) {
                let Some(skipped) = &item.skipped else { continue };
                self.skipped.push(SkippedItem {
                    due: run.due,
                    key: item.key.to_string(),
                    code: skipped.failure.code(),
                    reason: item.reason(decoder),
                    due_flag: if has_events { String::new() } else { format!(" --due {}", timestamp(run.due)) },
                    is_of_latest_run: default_due == Some(run.due),
                    skipped_in_run,
                    is_executed_later: !has_events && !run.is_sheet && ledger.is_executed_later(run, item),
                });
            }
        }
        // Each of a sheet's latest paydays is a loss of its own, so that `watch` reports it.
        let paydays = ledger.runs.iter().rev().take(RUNS).take_while(|run| run.is_sheet).count();
        let (earlier, latest) = ledger.runs.split_at(ledger.runs.len() - paydays);
        let stretches = earlier.split(|run| run.first.is_some()).chain(latest.chunks(1));
        self.given_up.extend(stretches.filter_map(Loss::missed_due_times));
        let Some(run) = ledger.runs.iter().rfind(|run| run.first.is_some()) else { return };
        let has_waiting_events = has_events && status.unfinished.map(|unfinished| unfinished.first) == run.first;
        self.progress = Some(RunSummary {
            due: run.due,
            finished: !run.is_open() && !has_waiting_events,
            operations: run.operations.len(),
            executed: run.count(Outcome::Executed),
            unconfirmed: run.count(Outcome::Unconfirmed),
            skipped: run.count(Outcome::Skipped),
            paid_later: run.count(Outcome::PaidLater),
            settled: run.count(Outcome::Settled),
            open: run.count(run.rest()) as u64,
            is_named: run.is_open() && run.unnamed == 0,
            deadline: if let Stage::Open { until } = run.stage { Some(until) } else { None },
            ..RunSummary::default()
        });
    }
}

impl Loss {
    /// The items that a run did not handle, and that are still owed.
    fn unhandled_items(run: &Run) -> Option<Self> {
        let rest = run.rest();
        let count = run.count(rest);
        if count == 0 || !matches!(rest, Outcome::GivenUp | Outcome::Unknown) {
            return None;
        }
        let items = run.with(rest).map(|item| item.key.to_string()).collect();
        Some(Self {
            items,
            is_uncertain: rest == Outcome::Unknown,
            ..Self::new(Lost::Items(run.into()), count, run.due)
        })
    }

    /// The missed ones among consecutive due times.
    fn missed_due_times(runs: &[Run]) -> Option<Self> {
        let is_missed = |run: &&Run| run.rest() == Outcome::Missed && (run.is_bare() || run.unpaid() > 0);
        let missed = Vec::from_iter(runs.iter().filter(is_missed));
        let first = missed.first()?;
        // A script's latest list is the one that is named.
        let advised = missed.iter().rfind(|run| run.needs_script).unwrap_or(first);
        let items = if advised.needs_script {
            advised.with(Outcome::Missed).map(|item| item.key.to_string()).collect()
        } else {
            Vec::new()
        };
        let due_times = missed.iter().map(|run| run.due).collect();
        Some(Self { items, ..Self::new(Lost::DueTimes(due_times, (*advised).into()), missed.len(), first.due) })
    }
}

/// Has the script name the items of its latest missed due time, and of those that the owner has paid. Returns whether it had
/// any at the latest one, if that is known.
async fn name_missed_lists(network: &Network, ledger: &mut Ledger, search: Search<'_>) -> anyhow::Result<Option<bool>> {
    let Some(scripts) = search.scripts else { return Ok(None) };
    let latest = ledger.last_missed_list();
    let is_wanted = |run: &Run| Some(run.due) == latest || (search.names_items && run.hides_settled);
    let mut had_items = None;
    for run in ledger.runs.iter_mut().filter(|run| run.is_missed_list() && is_wanted(run)) {
        had_items = match Missed::at_due_time(network, run, scripts).await {
            Ok(Missed::List(list)) => {
                run.name(network, ledger.nonces, list).await?;
                Some(true)
            }
            Ok(Missed::Nothing) => Some(false),
            // Most endpoints keep no old state. The due time is then reported without its items.
            Ok(Missed::NoList) | Err(_) => None,
        };
    }
    Ok(had_items)
}

/// Whether a healthy network would have served this due time by now, and before the next one.
fn had_time(network: &Network, chains: &Chains<'_>, due: u64) -> bool {
    let Some(pace) = network.pace() else { return false };
    let overdue = pace.slot_from(due + patience(network));
    overdue < chains.slot && chains.workflow.next_due_time(pace.slot_from(due) + 1, overdue, &pace.schedule).is_none()
}
