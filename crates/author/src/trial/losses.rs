//! Finds what a workflow has skipped or given up lately: items, events and due times.

use ditto_evaluator::internal::{Code, Diagnostic, History, Join, Key, Owed, Progress, last_chance, pace};
use ditto_protocol::clock::Slot;
use ditto_sandbox_api::event::{Event, next_run};
use ditto_workflow::registry::declared_calls;
use serde::Serialize;

use crate::chain::history::Chains;
use crate::chain::inspect::WorkflowStatus;
use crate::chain::items::{Run, Runs};
use crate::chain::network::Network;
use crate::chain::nodes::RpcFlag;
use crate::chain::{published, versions};
use crate::model::decoder::Decoder;
use crate::model::payments::script::is_generated;
use crate::model::state::State;
use crate::model::units::{counted, date, timestamp};
use crate::trial::attempt;
use crate::trial::open_items::OpenList;
use crate::trial::overdue::patience;

/// A report usually covers the time since this many runs ago.
pub(crate) const RUNS: usize = 3;
/// Most due times that are counted between two runs.
const MAX_DUE_TIMES: usize = 1_000;

/// How thoroughly a view searches.
#[derive(Clone, Copy)]
pub(crate) struct Search<'a> {
    /// The search covers the time since this many runs ago.
    pub runs: usize,
    /// With endpoints the script runs, and expired events are reported only if it acts on them.
    pub nodes: Option<&'a [RpcFlag]>,
    /// Whether the script also runs to name the items that were given up.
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
}

#[derive(Debug, Default, Serialize)]
pub(crate) struct RunSummary {
    /// In Unix seconds.
    pub due: u64,
    pub finished: bool,
    pub operations: usize,
    pub executed: usize,
    pub skipped: usize,
    pub paid_later: usize,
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
    /// When its open items are given up unless an operation succeeds, in Unix seconds. Events have their own expiry.
    #[serde(skip)]
    pub deadline: Option<u64>,
}

/// An item or event that was skipped, and has not been paid since.
#[derive(Debug, Serialize)]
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
}

impl SkippedItem {
    /// The flags that `workflow retry` needs for it now, each after a space.
    pub(crate) fn retry_flags(&self) -> &str {
        if self.is_of_latest_run { "" } else { &self.due_flag }
    }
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
    /// Whether nothing may be lost: the script may ignore the events, or a later version may continue the run.
    #[serde(rename = "uncertain")]
    pub is_uncertain: bool,
    #[serde(skip)]
    list: Option<OpenList>,
}

impl Loss {
    pub(crate) fn has_unnamed_items(&self) -> bool {
        self.list.is_some() && self.items.is_empty()
    }

    async fn name_items(&mut self, network: &Network, chains: &Chains<'_>, nodes: &[RpcFlag]) {
        let Some(list) = &self.list else { return };
        let Some(open) = list.items(network, chains, nodes).await else {
            self.text += ". The items cannot be named, because the script no longer returns that list";
            return;
        };
        if open.is_from_present {
            self.text += ". The keys are from the script's present list, which may have changed since";
        }
        self.items = open.keys;
    }
}

impl Losses {
    pub(crate) async fn of(network: &Network, status: &WorkflowStatus, known: &Decoder, search: Search<'_>) -> Self {
        let mut losses = Self::default();
        let mut chains = match Chains::open(network, &status.found).await {
            Ok(Some(chains)) => chains,
            Ok(None) => return losses,
            Err(_) => return Self { is_incomplete: true, ..losses },
        };
        let beginnings = beginnings(&chains);
        let latest = &beginnings[beginnings.len().saturating_sub(search.runs)..];
        if let Some(first) = latest.first().filter(|_| network.block.rules.edition.rules().parts) {
            let since = chains.now().history.pin_times(network.rpc.chain()).at(*first);
            match Runs::since(network, &status.found, since).await {
                Ok(runs) => losses.add_runs(network, &chains, status, &runs, known).await,
                Err(_) => losses.is_incomplete = true,
            }
        }
        // Nothing is owed while a workflow is paused or has ended.
        let is_running = matches!(status.state, State::Active | State::Resting);
        let mut ends: Vec<Slot> = latest.iter().copied().chain(is_running.then_some(chains.slot)).collect();
        if chains.workflow.published_at == 0 {
            // Without its publication, it is unknown what it owed before its first operation.
            let first = chains.operations.iter().find(|(occurrence, _)| occurrence.workflow == status.found.id);
            let is_known = |end: &Slot| first.is_some_and(|(first, _)| first.slot < *end);
            losses.is_incomplete |= !ends.iter().all(is_known);
            ends.retain(is_known);
        }
        let Ok(code) = published::code(network, &status.found).await else { return losses };
        if chains.workflow.events().next().is_none() {
            // Any other script may have had nothing to do.
            if declared_calls(&code).is_some() || is_generated(&code) || losses.progress.is_some() {
                losses.given_up.extend(ends.iter().filter_map(|end| due_times(network, &chains, *end)));
            } else if search.is_overdue {
                losses.given_up.extend(due_times(network, &chains, chains.slot));
            }
        } else {
            let Some(with_sources) = chains.with_sources(search.nodes.unwrap_or_default()).await else {
                return Self { is_incomplete: true, ..losses };
            };
            chains = with_sources;
            for end in ends {
                losses.add_expired(network, status, &chains, &code, search.nodes, end).await;
            }
            losses.add_open_events(&chains).await;
            losses.is_incomplete |= chains.lacks_events();
        }
        if let Some(nodes) = search.nodes.filter(|_| search.names_items) {
            for loss in &mut losses.given_up {
                loss.name_items(network, &chains, nodes).await;
            }
        }
        losses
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
        let Some(Expired { events, list }) = expired_before(chains, end).await else {
            self.is_incomplete = true;
            return;
        };
        let Some((first, last)) = events.first().zip(events.last()) else { return };
        let may_be_ignored = list.is_none() && declared_calls(code).is_none();
        if let Some(nodes) = nodes.filter(|_| may_be_ignored)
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
        if let Some(progress) = self.progress.as_mut().filter(|_| end == chains.slot) {
            progress.finished = true;
        }
        let count = events.len() as u64;
        let unlisted = events.iter().filter(|event| list.as_ref().is_none_or(|list| !list.events.contains(event)));
        let events = unlisted.map(|event| Key::of_event(event).to_string()).collect();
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
            waiting.iter().filter(is_unlisted).map(|event| Key::of_event(event).to_string()).collect();
        progress.open_events = progress.event_keys.len() as u64;
        progress.open += progress.open_events;
    }

    pub(crate) fn diagnostics(&self) -> Vec<Diagnostic> {
        let skipped = self.skipped.chunk_by(|one, other| one.due == other.due).map(|of_run| {
            let due = of_run[0].due;
            let message =
                format!("it skipped {} in the run that was due at {}", counted(of_run.len(), "item"), date(due));
            let skipped = Code::ItemsSkipped.warning(message).with("due", due).with("count", of_run.len());
            skipped.command(Join::Semicolon, format!("`workflow retry{}` pays them", of_run[0].retry_flags()))
        });
        let given_up = |loss: &Loss| {
            Code::GivenUp
                .warning(&loss.text)
                .with("what", loss.code)
                .with("count", loss.count)
                .with("from", loss.from)
                .with("uncertain", loss.is_uncertain)
        };
        let unknown =
            "what it skipped or gave up is not fully known: an endpoint is missing, or does not return the logs";
        let unknown = self.is_incomplete.then(|| Code::EndpointIncomplete.note(unknown));
        skipped.chain(self.given_up.iter().map(given_up)).chain(unknown).collect()
    }

    async fn add_runs(
        &mut self,
        network: &Network,
        chains: &Chains<'_>,
        status: &WorkflowStatus,
        runs: &Runs,
        known: &Decoder,
    ) {
        self.is_incomplete |= runs.searched_from.is_some();
        let is_finished = |run: &Run| status.unfinished.is_none_or(|unfinished| unfinished.first != run.first);
        let has_events = chains.workflow.events().next().is_some();
        let latest = runs.runs.iter().rfind(|run| !run.items.is_empty()).map(|run| run.first);
        for run in &runs.runs {
            let due = chains.rules.schedule().start_seconds(run.due);
            let skipped_in_run = run.items.len() - run.count("executed");
            let due_flag = if has_events { String::new() } else { format!(" --due {}", timestamp(due)) };
            for item in run.items.iter().filter(|item| !item.is_paid_later) {
                let Some(skipped) = &item.skipped else { continue };
                let code = skipped.failure.code();
                self.skipped.push(SkippedItem {
                    due,
                    key: item.key.to_string(),
                    code,
                    reason: item.reason(known),
                    due_flag: due_flag.clone(),
                    is_of_latest_run: latest == Some(run.first),
                    skipped_in_run,
                });
            }
            // The items of events wait for the next run.
            if run.open > 0 && is_finished(run) && !has_events {
                let open = counted(run.open as usize, "item");
                let is_uncertain = status.state == State::Cancelled
                    && latest == Some(run.first)
                    && Box::pin(versions::is_taken_over(network, &status.found, due)).await.unwrap_or(true);
                let text = match is_uncertain {
                    true => format!(
                        "the run that was due at {} had {open} open when this version ended. A later version may have \
                         paid them: see its status",
                        date(due)
                    ),
                    false => format!("the run that was due at {} ended with {open} that it had not handled", date(due)),
                };
                let list = run.last.map(|last| OpenList { last, events: Vec::new(), open: run.open });
                self.given_up.push(Loss {
                    code: "items",
                    count: run.open,
                    from: due,
                    text,
                    is_uncertain,
                    list,
                    ..Loss::default()
                });
            }
            let waiting = status.unfinished.filter(|_| !has_events && !is_finished(run));
            let last_slot = waiting.map(|waiting| last_chance(&chains.rules, &chains.workflow, waiting.last));
            self.progress = Some(RunSummary {
                due,
                finished: is_finished(run),
                operations: run.operations,
                executed: run.count("executed"),
                skipped: run.count("skipped"),
                paid_later: run.count("paid_later"),
                open: run.open,
                deadline: last_slot.map(|slot| chains.rules.schedule().start_seconds(slot)),
                ..RunSummary::default()
            });
        }
    }
}

impl RunSummary {
    pub(crate) fn in_words(&self) -> String {
        let state = if self.finished { "took" } else { "is in progress, after" };
        let counts = [
            (self.executed as u64, "executed"),
            (self.skipped as u64, "skipped"),
            (self.paid_later as u64, "paid later"),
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

/// The slots of the operations that do not continue an earlier one.
fn beginnings(chains: &Chains<'_>) -> Vec<Slot> {
    let mut beginnings = Vec::new();
    let mut continues = None;
    for (occurrence, share) in &chains.operations {
        // Only the first operation of a run counts towards its limit.
        if continues.is_none() || (share.makes_calls() && continues == Some(true)) {
            beginnings.push(occurrence.slot);
            continues = None;
        }
        continues = share.leaves_events().then(|| continues == Some(true) || share.makes_calls());
    }
    beginnings
}

#[derive(Default)]
struct Expired {
    events: Vec<Event>,
    /// The list that the script had returned for the first of them, if it was partly executed.
    list: Option<OpenList>,
}

/// The events that had expired unhandled when this slot began.
async fn expired_before(chains: &Chains<'_>, slot: Slot) -> Option<Expired> {
    let at = if slot == chains.slot { chains.now() } else { chains.before(slot) };
    if !at.edition.rules().cursors {
        return Some(Expired::default());
    }
    let past = at.past(&chains.workflow).await.ok()?;
    let events = at.expired_events(&chains.workflow, &past).await.ok()?;
    let list = past.part().zip(past.handled).map(|(part, (last, _))| {
        let listed = events.iter().filter(|event| part.listed_until.has_passed(event));
        OpenList { last, events: listed.cloned().collect(), open: part.left }
    });
    Some(Expired { events, list: list.filter(|list| !list.events.is_empty()) })
}

/// Whether the script has nothing to do for these events.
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
    let progress = network.block.rules.edition.rules().parts.then(|| Progress::default().into());
    let owed = Owed { logs: first.into(), progress, ..Owed::default() };
    let tried = attempt::of_owed(network, &status.found, code, nodes, None, Some(owed)).await;
    tried.is_ok_and(|tried| tried.attempt.outcome == "nothing_to_do")
}

/// The due times without a run, between the operation before a slot and that slot.
fn due_times(network: &Network, chains: &Chains<'_>, end: Slot) -> Option<Loss> {
    let workflow = &chains.workflow;
    let has_interval = workflow.limit().is_some_and(|limit| limit.interval_seconds != 0);
    let by_clock = workflow.chains().next().is_none() && workflow.feed_triggers().next().is_none();
    if !workflow.is_scheduled() || !by_clock || has_interval {
        return None;
    }
    let pace = pace(&chains.rules, &chains.now().history.pin_times(network.rpc.chain()), workflow);
    let previous = chains.operations.iter().map(|(occurrence, _)| occurrence.slot).rfind(|slot| *slot < end);
    let first = workflow.first_due_time(&pace).max(previous.map_or(0, |previous| previous + 1));
    let mut next = workflow.last_due_time(first, end, &pace.schedule)?;
    // The latest due time is the one that a run in `end` serves, unless it is too old by now.
    let is_over = end == chains.slot && next + workflow.late_slots(&pace.schedule) < end;
    let least = patience(network) / pace.schedule.slot_seconds;
    let mut missed = Vec::from_iter((is_over && next + least < end).then_some(next));
    for _ in 0..MAX_DUE_TIMES {
        let Some(due) = next.checked_sub(1).and_then(|last| workflow.last_due_time(first, last, &pace.schedule)) else {
            break;
        };
        // A schedule that is faster than an operation passes due times on a healthy network too.
        if next - due <= least {
            break;
        }
        missed.push(due);
        next = due;
    }
    let from = pace.schedule.start_seconds(*missed.last()?);
    let text = format!("{} passed without a run, the first at {}", counted(missed.len(), "due time"), date(from));
    let due_times = missed.iter().rev().map(|due| pace.schedule.start_seconds(*due)).collect();
    Some(Loss { code: "due_times", count: missed.len() as u64, from, text, due_times, ..Loss::default() })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn items_are_open_only_until_their_run_ends() {
        let waiting = RunSummary { open: 199, deadline: Some(300), ..RunSummary::default() }.in_words();
        assert!(waiting.contains("199 open") && waiting.ends_with(&date(300)), "{waiting}");
        let ended = RunSummary { open: 199, finished: true, ..RunSummary::default() }.in_words();
        assert!(ended.ends_with("199 not handled"), "{ended}");
    }
}
