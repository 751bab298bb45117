//! Finds what a workflow has skipped or given up lately: items, events and due times.

use ditto_evaluator::{Code, Diagnostic, Join, Key, Owed, Progress, Unknown};
use ditto_protocol::clock::Slot;
use ditto_protocol::task::WorkflowId;
use ditto_sandbox_api::event::{Event, next_run};
use ditto_workflow::registry::declared_calls;
use serde::Serialize;

use crate::chain::history::Chains;
use crate::chain::inspect::WorkflowStatus;
use crate::chain::items::{Ledger, Outcome, Run, Stage, beginnings, receipts};
use crate::chain::network::Network;
use crate::chain::nodes::RpcFlag;
use crate::chain::published;
use crate::chain::read_error::{public_cause, rpc_cause};
use crate::model::decoder::Decoder;
use crate::model::state::State;
use crate::model::units::{counted, date, timestamp};
use crate::trial::assessment::ScriptRun;
use crate::trial::attempt;
use crate::trial::open_items::{self, Missed, Naming, OpenList};
use crate::trial::overdue::patience;

/// A report usually covers the time since this many runs ago.
pub(crate) const RUNS: usize = 3;
/// Expired events are searched in at most this many runs, because each needs several requests.
const MAX_RUNS_OF_EVENTS: usize = 100;

/// How thoroughly a view searches.
#[derive(Clone, Copy)]
pub(crate) struct Search<'a> {
    /// The search covers the time since this many runs ago.
    pub runs: usize,
    /// With endpoints the script runs, and expired events are reported only if it acts on them.
    pub nodes: Option<&'a [RpcFlag]>,
    /// Whether the view shows single items. The script then names the unhandled ones, and receipts confirm the others.
    pub names_items: bool,
    /// Whether the script is known to have had work at its latest due time.
    pub is_overdue: bool,
}

/// What the latest runs did with their items and events.
#[derive(Debug, Default, Serialize)]
pub(crate) struct Losses {
    /// The latest run that has items, or needs several operations.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub progress: Option<RunSummary>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub skipped: Vec<SkippedItem>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub given_up: Vec<Loss>,
    /// Whether an endpoint failed, so that the lists may lack entries.
    #[serde(rename = "losses_unknown", skip_serializing_if = "std::ops::Not::not")]
    pub is_incomplete: bool,
    /// Why the search failed, if it did.
    #[serde(skip)]
    pub failure: Option<anyhow::Error>,
    #[serde(skip)]
    pub ledger: Ledger,
}

#[derive(Debug, Default, Serialize)]
pub(crate) struct RunSummary {
    /// In Unix seconds.
    pub due: u64,
    pub finished: bool,
    pub operations: usize,
    pub executed: usize,
    pub unconfirmed: usize,
    pub skipped: usize,
    pub paid_later: usize,
    pub settled: usize,
    /// Items and events.
    pub open: u64,
    /// The open events for which the script has returned no items yet.
    pub open_events: u64,
    /// The keys of those events.
    #[serde(skip)]
    pub event_keys: Vec<String>,
    /// The keys of the open items, if a dry run has continued the run.
    #[serde(skip)]
    pub item_keys: Vec<String>,
    /// Whether the ledger has its open items.
    #[serde(skip)]
    pub is_named: bool,
    /// When its open items are given up unless an operation succeeds, in Unix seconds. Events have their own expiry.
    #[serde(skip)]
    pub deadline: Option<u64>,
}

/// An item or event that was skipped, and has not been paid since.
#[derive(Debug, Default, Serialize)]
pub(crate) struct SkippedItem {
    /// Its run's due time, in Unix seconds.
    pub due: u64,
    pub key: String,
    pub code: &'static str,
    pub reason: String,
    /// The flag with which `workflow retry` selects its run, after a space. A workflow with events needs none.
    #[serde(skip)]
    pub due_flag: String,
    /// Whether its run is the latest one with items, which `workflow retry` selects by default.
    #[serde(skip)]
    pub is_of_latest_run: bool,
    /// The number of items that its run has skipped so far, including those that were paid later.
    #[serde(skip)]
    pub skipped_in_run: usize,
    /// Whether a later run of its script has executed the same key. That may have replaced it, as in a top-up, or have
    /// been another payment, as in billing. Only the owner knows.
    #[serde(skip)]
    pub is_executed_later: bool,
}

impl SkippedItem {
    /// The flags that `workflow retry` needs for it now, each after a space.
    pub(crate) fn retry_flags(&self) -> &str {
        if self.is_of_latest_run { "" } else { &self.due_flag }
    }
}

/// Says what this `retry` command does for the skipped items of one run.
pub(crate) fn retry_advice(items: &[SkippedItem], command: &str) -> String {
    let repeated = items.iter().filter(|item| item.is_executed_later).count();
    if repeated == 0 {
        return format!("`{command}` pays them");
    }
    format!(
        "a later run has executed {repeated} of these keys, so they may no longer be owed. `{command}` pays those only \
         if `--item` names them; with `--settled` it pays nothing, and removes them from this report"
    )
}

#[derive(Debug, Default, Serialize)]
pub(crate) struct Loss {
    /// `items`, `events` or `due_times`.
    pub code: &'static str,
    pub count: u64,
    /// The time of the first one, in Unix seconds.
    pub from: u64,
    pub text: String,
    /// The keys of the items that were not handled, if they are known.
    pub items: Vec<String>,
    /// The events for which nothing was executed, as `chain:block:index`.
    pub events: Vec<String>,
    /// In Unix seconds.
    pub due_times: Vec<u64>,
    /// Whether nothing may be lost: the script may ignore the events, or the endpoint does not show the outcome.
    #[serde(rename = "uncertain")]
    pub is_uncertain: bool,
    #[serde(skip)]
    list: Option<OpenList>,
}

impl Loss {
    pub(crate) fn is_list_of_events(&self) -> bool {
        self.list.is_some()
    }

    /// The items that a run did not handle, and that are still owed.
    fn unhandled_items(run: &Run) -> Option<Self> {
        let rest = run.rest();
        let count = run.count(rest);
        let due = date(run.due);
        let items = counted(count, "item");
        let text = match rest {
            _ if count == 0 => return None,
            Outcome::GivenUp => {
                format!("the run that was due at {due} ended with {items} that it had not handled{}", advice(run))
            }
            Outcome::Unknown => format!("the run that was due at {due} left {items}, which may have been paid since"),
            _ => return None,
        };
        let items = run.with(rest).map(|item| item.key.to_string()).collect();
        let is_uncertain = rest == Outcome::Unknown;
        Some(Self { code: "items", count: count as u64, from: run.due, text, items, is_uncertain, ..Self::default() })
    }

    /// The missed ones among consecutive due times.
    fn missed_due_times(runs: &[Run]) -> Option<Self> {
        let is_missed = |run: &&Run| run.rest() == Outcome::Missed && (run.is_bare() || run.unpaid() > 0);
        let missed = Vec::from_iter(runs.iter().filter(is_missed));
        let first = missed.first()?;
        // A script's latest list is the one that is named.
        let advised = missed.iter().rfind(|run| run.needs_script).unwrap_or(first);
        let times = counted(missed.len(), "due time");
        let text = format!("{times} passed without a run, the first at {}{}", date(first.due), advice(advised));
        let named = advised.with(Outcome::Missed).filter(|_| advised.needs_script);
        let due_times = missed.iter().map(|run| run.due).collect();
        Some(Self {
            code: "due_times",
            count: missed.len() as u64,
            from: first.due,
            text,
            items: named.map(|item| item.key.to_string()).collect(),
            due_times,
            ..Self::default()
        })
    }
}

fn advice(run: &Run) -> String {
    let retry = format!("workflow retry {} --due {}", run.version, timestamp(run.due));
    if run.needs_script {
        format!(". `{retry}` pays the items of that due time, and with `--settled` records a payment by hand")
    } else if run.is_bare() {
        String::new()
    } else if run.is_sheet {
        format!(". `{retry}` pays its unpaid rows, and with `--settled` records a payment by hand")
    } else {
        format!(". `{retry} --settled` records a payment by hand")
    }
}

fn naming_note(named: &Naming) -> String {
    match named {
        Err(unnamed) => format!(". {unnamed}"),
        Ok(open) if open.is_from_present => {
            ". The keys are from the script's present list, which may have changed since".to_owned()
        }
        Ok(_) => String::new(),
    }
}

impl Losses {
    pub(crate) async fn read(
        network: &Network,
        status: &WorkflowStatus,
        decoder: &Decoder,
        search: Search<'_>,
    ) -> Self {
        let mut losses = Self::default();
        losses.failure = Box::pin(losses.search(network, status, decoder, search)).await.err();
        losses.is_incomplete |= losses.failure.is_some();
        losses
    }

    async fn search(
        &mut self,
        network: &Network,
        status: &WorkflowStatus,
        decoder: &Decoder,
        search: Search<'_>,
    ) -> anyhow::Result<()> {
        let found = &status.found;
        let Some(chains) = Chains::open(network, found).await? else { return Ok(()) };
        let code = published::code(network, found).await?;
        let mut ledger = Ledger::read(network, found, search.runs).await?;
        let is_running = matches!(status.state, State::Active | State::Resting);
        let default_due = ledger.latest(found.id).map(|run| run.due).max(ledger.last_missed_list());
        let had_items = Box::pin(name_missed_lists(network, &mut ledger, search)).await?;
        let returns_lists = had_items.unwrap_or_else(|| ledger.runs.iter().any(|run| run.first.is_some()));
        // Any other script may have had nothing to do.
        let always_acts = declared_calls(&code).is_some() || returns_lists;
        let last = chains.operations.last().map_or(0, |(last, _)| chains.rules.schedule().start_seconds(last.slot));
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
            let mut note = String::new();
            if let Some(nodes) = search.nodes
                && is_wanted
                && run.unnamed > 0
            {
                note = naming_note(&open_items::name(network, found, ledger.nonces, run, nodes).await?);
            }
            self.given_up
                .extend(Loss::unhandled_items(run).map(|loss| Loss { text: format!("{}{note}", loss.text), ..loss }));
        }
        if search.names_items {
            receipts::confirm(network, &mut ledger).await;
        }
        self.is_incomplete = ledger.is_incomplete;
        self.add_runs(status, &ledger, default_due, decoder);
        self.ledger = ledger;
        if chains.workflow.events().next().is_some() {
            self.add_events(network, status, chains, &code, search).await;
        }
        Ok(())
    }

    async fn add_events(
        &mut self,
        network: &Network,
        status: &WorkflowStatus,
        chains: Chains<'_>,
        code: &[u8],
        search: Search<'_>,
    ) {
        let mut ends = beginnings(&chains.operations);
        ends.drain(..ends.len().saturating_sub(search.runs.min(MAX_RUNS_OF_EVENTS)));
        // Nothing is owed while a workflow is paused or has ended.
        ends.extend(matches!(status.state, State::Active | State::Resting).then_some(chains.slot));
        if chains.workflow.published_at == 0 {
            // Without its publication, it is unknown what it owed before its first operation.
            let first = chains.operations.iter().find(|(occurrence, _)| occurrence.workflow == status.found.id);
            let is_known = |end: &Slot| first.is_some_and(|(first, _)| first.slot < *end);
            self.is_incomplete |= !ends.iter().all(is_known);
            ends.retain(is_known);
        }
        let Ok(chains) = chains.with_sources(search.nodes.unwrap_or_default()).await else {
            self.is_incomplete = true;
            return;
        };
        for end in ends {
            self.add_expired(network, status, &chains, code, search.nodes, end).await;
        }
        self.add_open_events(&chains).await;
        self.is_incomplete |= chains.lacks_events();
        if !search.names_items {
            return;
        }
        let Some(nodes) = search.nodes else { return };
        for loss in &mut self.given_up {
            let Some(list) = &loss.list else { continue };
            let named = list.items(network, &chains, nodes).await;
            loss.text += &naming_note(&named);
            loss.items = named.map_or_default(|open| open.list.iter().map(|item| item.key.to_string()).collect());
        }
    }

    /// Adds the events that had expired when the slot `end` began.
    async fn add_expired(
        &mut self,
        network: &Network,
        status: &WorkflowStatus,
        chains: &Chains<'_>,
        code: &[u8],
        nodes: Option<&[RpcFlag]>,
        end: Slot,
    ) {
        let Ok(Expired { events, list }) = expired_before(chains, end).await else {
            self.is_incomplete = true;
            return;
        };
        let Some((first, last)) = events.first().zip(events.last()) else { return };
        let may_be_ignored = list.is_none() && declared_calls(code).is_none();
        if may_be_ignored
            && let Some(nodes) = nodes
            && is_ignored(network, status, code, nodes, &events).await
        {
            return;
        }
        let from = chains.time_of(first).await.unwrap_or_default();
        let mut text = format!(
            "{} expired without a run, from {} (block {} of chain {}) to block {} of chain {}",
            counted(events.len(), "event"),
            date(from),
            first.block_number,
            first.chain_id,
            last.block_number,
            last.chain_id,
        );
        if let Some(list) = &list {
            text += &format!(
                ". Some are paid: the list for the first {} was executed except for {}. Check `workflow status --csv \
                 FILE` before you pay any by hand",
                list.events.len(),
                counted(list.open as usize, "item")
            );
        }
        let is_uncertain = may_be_ignored && nodes.is_none();
        if is_uncertain {
            text += ". The script was not run, and may have had nothing to do for them";
        }
        if end == chains.slot
            && let Some(progress) = &mut self.progress
        {
            progress.finished = true;
        }
        let count = events.len() as u64;
        let unlisted = events.iter().filter(|event| list.as_ref().is_none_or(|list| !list.events.contains(event)));
        let events = unlisted.map(|event| Key::from_event(event).to_string()).collect();
        self.given_up.push(Loss { code: "events", count, from, text, events, is_uncertain, list, ..Loss::default() });
    }

    /// A script receives a limited number of events at once, so its list may cover only a part of the run.
    async fn add_open_events(&mut self, chains: &Chains<'_>) {
        let Some(progress) = self.progress.as_mut().filter(|progress| !progress.finished) else { return };
        let (Ok(past), Ok(waiting)) = (chains.past().await, chains.waiting().await) else {
            self.is_incomplete = true;
            return;
        };
        let Some(part) = past.part() else { return };
        let is_unlisted = |event: &&Event| part.end.has_passed(event) && !part.listed_until.has_passed(event);
        progress.event_keys =
            waiting.iter().filter(is_unlisted).map(|event| Key::from_event(event).to_string()).collect();
        progress.open_events = progress.event_keys.len() as u64;
        progress.open += progress.open_events;
    }

    /// Whether it reports the due time in the slot of this Unix time as missed.
    pub(crate) fn has_missed(&self, network: &Network, time: u64) -> bool {
        let slot_seconds = network.schedule.map_or(1, |schedule| schedule.slot_seconds);
        self.given_up.iter().flat_map(|loss| &loss.due_times).any(|due| due.abs_diff(time) < slot_seconds)
    }

    /// Whether open items are given up by this Unix time, unless an operation succeeds.
    pub(crate) fn has_deadline_by(&self, time: u64) -> bool {
        self.ledger.runs.iter().any(|run| matches!(run.stage, Stage::Open { until } if until <= time))
    }

    /// Why the lists may lack entries. The public page shows this too.
    pub(crate) fn incomplete_cause(&self) -> String {
        match self.failure.as_ref().and_then(rpc_cause) {
            Some(request) => public_cause(&request),
            None => "an endpoint is missing, or does not return the logs".to_owned(),
        }
    }

    pub(crate) fn diagnostics(&self, id: WorkflowId) -> Vec<Diagnostic> {
        let skipped = self.skipped.chunk_by(|one, other| one.due == other.due).map(|items| {
            let due = items[0].due;
            let message =
                format!("it skipped {} in the run that was due at {}", counted(items.len(), "item"), date(due));
            let skipped = Code::ItemsSkipped.warning(message).with("due", due).with("count", items.len());
            let command = format!("workflow retry {id}{}", items[0].retry_flags());
            skipped.command(Join::Semicolon, retry_advice(items, &command))
        });
        let given_up = |loss: &Loss| {
            Code::GivenUp
                .warning(&loss.text)
                .with("what", loss.code)
                .with("count", loss.count)
                .with("from", loss.from)
                .with("uncertain", loss.is_uncertain)
        };
        let unknown = self.is_incomplete.then(|| {
            Code::EndpointIncomplete
                .note(format!("what it skipped or gave up is not fully known: {}", self.incomplete_cause()))
        });
        skipped.chain(self.given_up.iter().map(given_up)).chain(unknown).collect()
    }

    /// `default_due` is the latest due time that a plain `workflow retry` may select.
    fn add_runs(&mut self, status: &WorkflowStatus, ledger: &Ledger, default_due: Option<u64>, decoder: &Decoder) {
        let has_events = status.found.for_operators().events().next().is_some();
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

impl RunSummary {
    pub(crate) fn in_words(&self) -> String {
        let state = if self.finished { "took" } else { "is in progress, after" };
        let counts = [
            (self.executed as u64, "executed"),
            (self.unconfirmed as u64, "unconfirmed"),
            (self.skipped as u64, "skipped"),
            (self.paid_later as u64, "paid later"),
            (self.settled as u64, "settled"),
            (self.open, if self.finished { "not handled" } else { "open" }),
        ];
        let counts =
            counts.into_iter().filter(|(count, _)| *count > 0).map(|(count, outcome)| format!("{count} {outcome}"));
        let counts = counts.reduce(|all, next| format!("{all}, {next}")).map(|counts| format!(": {counts}"));
        let operations = counted(self.operations, "operation");
        let events = match self.open_events {
            0 => String::new(),
            events => format!(", including {}", counted(events as usize, "waiting event")),
        };
        let counts = counts.unwrap_or_default();
        let mut text = format!("the run that was due at {} {state} {operations}{counts}{events}", date(self.due));
        if let Some(deadline) = self.deadline {
            text += &format!(". Unless it continues, its open items are given up by {}", date(deadline));
        }
        text
    }
}

/// Has the script name the items of its latest missed due time, and of those that the owner has paid. Returns whether it had
/// any at the latest one, if that is known.
async fn name_missed_lists(network: &Network, ledger: &mut Ledger, search: Search<'_>) -> anyhow::Result<Option<bool>> {
    let Some(nodes) = search.nodes else { return Ok(None) };
    let latest = ledger.last_missed_list();
    let is_wanted = |run: &Run| Some(run.due) == latest || (search.names_items && run.hides_settled);
    let mut had_items = None;
    for run in ledger.runs.iter_mut().filter(|run| run.is_missed_list() && is_wanted(run)) {
        had_items = match Missed::at_due_time(network, run, nodes).await {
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

#[derive(Default)]
struct Expired {
    events: Vec<Event>,
    /// The list that the script had returned for the first of them, if it was partly executed.
    list: Option<OpenList>,
}

/// The events that had expired unhandled when this slot began.
async fn expired_before(chains: &Chains<'_>, slot: Slot) -> Result<Expired, Unknown> {
    if slot < chains.rules.editions().cursors_since() {
        return Ok(Expired::default());
    }
    let at = if slot == chains.slot { chains.now() } else { chains.before(slot) };
    let past = at.past(&chains.workflow).await?;
    let events = at.expired_events(&chains.workflow, &past).await?;
    let list = past.part().zip(past.handled).map(|(part, (last, _))| {
        let listed = events.iter().filter(|event| part.listed_until.has_passed(event));
        OpenList { last, events: listed.cloned().collect(), open: part.left }
    });
    Ok(Expired { events, list: list.filter(|list| !list.events.is_empty()) })
}

/// Whether the script has nothing to do for these events. If it cannot be run, they count as lost.
async fn is_ignored(
    network: &Network,
    status: &WorkflowStatus,
    code: &[u8],
    nodes: &[RpcFlag],
    events: &[Event],
) -> bool {
    let (first, rest) = next_run(events);
    if !rest.is_empty() {
        return false;
    }
    let owed = Owed { logs: first.into(), progress: Some(Progress::default().into()), ..Owed::default() };
    let tried =
        attempt::dry_run(ScriptRun { network, nodes, found: &status.found, code, slot: None, owed: Some(owed) }).await;
    tried.is_ok_and(|tried| tried.attempt.outcome == "nothing_to_do")
}

/// Whether a healthy network would have served this due time by now, and before the next one.
fn had_time(network: &Network, chains: &Chains<'_>, due: u64) -> bool {
    let Some(pace) = network.pace() else { return false };
    let overdue = pace.slot_from(due + patience(network));
    overdue < chains.slot && chains.workflow.next_due_time(pace.slot_from(due) + 1, overdue, &pace.schedule).is_none()
}

#[cfg(test)]
mod tests {
    use ditto_chain::RpcError;

    use super::*;
    use crate::chain::read_error::ReadError;

    #[test]
    fn no_plain_retry_is_advised_for_a_key_that_a_later_run_has_executed() {
        let skipped = |is_executed_later| SkippedItem { is_executed_later, ..SkippedItem::default() };
        assert_eq!(retry_advice(&[skipped(false)], "retry 4"), "`retry 4` pays them");
        let advice = retry_advice(&[skipped(false), skipped(true)], "retry 4");
        assert!(advice.starts_with("a later run has executed 1 of these keys"), "{advice}");
        assert!(advice.contains("--item") && advice.contains("--settled"), "{advice}");
    }

    #[test]
    fn items_are_open_only_until_their_run_ends() {
        let waiting = RunSummary { open: 199, deadline: Some(300), ..RunSummary::default() }.in_words();
        assert!(waiting.contains("199 open") && waiting.ends_with(&date(300)), "{waiting}");
        let ended = RunSummary { open: 199, finished: true, ..RunSummary::default() }.in_words();
        assert!(ended.ends_with("199 not handled"), "{ended}");
    }

    #[test]
    fn the_advised_retry_names_the_workflow() {
        let item = SkippedItem { due_flag: " --due 2027-01-15T08:00:00Z".into(), ..SkippedItem::default() };
        let advice = Losses { skipped: vec![item], ..Losses::default() }.diagnostics(4)[0].to_string();
        assert!(advice.ends_with("`workflow retry 4 --due 2027-01-15T08:00:00Z` pays them"), "{advice}");
    }

    #[test]
    fn a_failed_request_is_named_as_the_reason_for_unnamed_items() {
        let note = naming_note(&Err(anyhow::Error::from(ReadError::from(RpcError::Late { chain: 1 })).into()));
        assert!(note.ends_with("the search for them failed (the request waited too long)"), "{note}");
        let note = naming_note(&Err(anyhow::Error::from(ReadError::PrunedLogs).into()));
        assert!(note.ends_with("the search for them failed (the endpoint has pruned the logs)"), "{note}");
    }
}
