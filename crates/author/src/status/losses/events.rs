//! Searches for the events that expired without a run, and for those that still wait in an unfinished one.

use ditto_evaluator::{Key, Owed, Progress, Unknown};
use ditto_protocol::clock::Slot;
use ditto_sandbox_api::event::{Event, next_run};
use ditto_workflow::registry::declared_calls;

use super::Search;
use super::loss::{Loss, Lost, naming_note};
use super::report::Losses;
use crate::chain::history::Chains;
use crate::chain::inspect::WorkflowStatus;
use crate::chain::items::beginnings;
use crate::chain::network::Network;
use crate::dry_run::script_run::{ScriptRun, Scripts};
use crate::model::state::State;
use crate::status::open_items::OpenList;

/// Expired events are searched in at most this many runs, because each needs several requests.
const MAX_RUNS_OF_EVENTS: usize = 100;

impl Losses {
    pub(super) async fn add_events(
        &mut self,
        network: &Network,
        status: &WorkflowStatus,
        chains: Chains<'_>,
        code: &[u8],
        search: Search<'_>,
    ) {
        let wanted = search.runs.min(MAX_RUNS_OF_EVENTS);
        let mut ends = beginnings(chains.operations.without_gaps());
        if chains.operations.complete_from > 0 {
            // The first may be in the middle of a run, and the second lacks the beginning of the run before it.
            ends.drain(..ends.len().min(2));
            self.is_incomplete |= ends.len() < wanted;
        }
        ends.drain(..ends.len().saturating_sub(wanted));
        // Nothing is owed while a workflow is paused or has ended.
        ends.extend(matches!(status.state, State::Active | State::Resting).then_some(chains.slot));
        if chains.workflow.published_at == 0 {
            // Without its publication, it is unknown what it owed before its first operation.
            let first = chains.operations.latest.iter().find(|(occurrence, _)| occurrence.workflow == status.found.id);
            let is_known = |end: &Slot| first.is_some_and(|(first, _)| first.slot < *end);
            self.is_incomplete |= !ends.iter().all(is_known);
            ends.retain(is_known);
        }
        let Ok(chains) = chains.with_sources(search.nodes).await else {
            self.is_incomplete = true;
            return;
        };
        for end in ends {
            self.add_expired(network, status, &chains, code, search.scripts, end).await;
        }
        self.add_open_events(&chains).await;
        self.is_incomplete |= chains.lacks_events();
        if !search.names_items {
            return;
        }
        let Some(scripts) = search.scripts else { return };
        for loss in &mut self.given_up {
            let Lost::Events { list: Some(list), .. } = &loss.what else { continue };
            let named = list.items(network, &chains, scripts).await;
            loss.naming_note = naming_note(&named);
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
        scripts: Option<Scripts<'_>>,
        end: Slot,
    ) {
        let Ok(Expired { events, list }) = expired_before(chains, end).await else {
            self.is_incomplete = true;
            return;
        };
        let Some(first) = events.first() else { return };
        let may_be_ignored = list.is_none() && declared_calls(code).is_none();
        if may_be_ignored
            && let Some(scripts) = scripts
            && is_ignored(network, status, code, scripts, &events).await
        {
            return;
        }
        let from = chains.time_of(first).await.unwrap_or_default();
        if end == chains.slot
            && let Some(progress) = &mut self.progress
        {
            progress.finished = true;
        }
        let count = events.len();
        let loss = Loss::new(Lost::Events { expired: events, list }, count, from);
        self.given_up.push(Loss { is_uncertain: may_be_ignored && scripts.is_none(), ..loss });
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
    Scripts { run, nodes }: Scripts<'_>,
    events: &[Event],
) -> bool {
    let (first, rest) = next_run(events);
    if !rest.is_empty() {
        return false;
    }
    let owed = Owed { logs: first.into(), progress: Some(Progress::default().into()), ..Owed::default() };
    let tried = run(ScriptRun { network, nodes, found: &status.found, code, slot: None, owed: Some(owed) }).await;
    tried.is_ok_and(|tried| !tried.acts())
}
