//! Finds the time at which a workflow was due without executing since.

use std::sync::Arc;

use ditto_chain::Rpc;
use ditto_evaluator::internal::{Code, Diagnostic, Join, Past, all_fired};
use ditto_protocol::clock::Slot;
use ditto_workflow::internal::finality;
use ditto_workflow::registry::triggers::{EventFilter, Trigger};

use crate::chain::block::time_of;
use crate::chain::history::Chains;
use crate::chain::holding;
use crate::chain::inspect::WorkflowStatus;
use crate::chain::network::Network;
use crate::chain::nodes::{self, At, RpcFlag};
use crate::model::due;
use crate::model::units::date;

/// The default time from due to executed: this many slots, plus this many seconds.
const DEFAULT_GRACE: (u64, u64) = (10, 60);

/// Seconds after which a due run counts as missed, unless the author sets others.
#[must_use]
pub fn patience(network: &Network) -> u64 {
    let slots = network.schedule.map_or(12, |schedule| schedule.slot_seconds);
    DEFAULT_GRACE.0 * slots + DEFAULT_GRACE.1
}

/// The data for checking an overdue workflow.
pub struct OverdueCheck<'a> {
    /// The network.
    pub network: &'a Network,
    /// Endpoints of other chains.
    pub nodes: &'a [RpcFlag],
    /// The longest time until a run is in a block, in seconds.
    pub patience: u64,
    /// The time of publication, in Unix seconds.
    pub published: u64,
}

/// The last time at which it was due, long enough ago, without an execution since. `holds_since` remembers from when
/// its conditions have held.
pub async fn due_at(check: &OverdueCheck<'_>, status: &WorkflowStatus, holds_since: &mut Option<u64>) -> Option<u64> {
    let network = check.network;
    let found = &status.found;
    let schedule = network.schedule?;
    let now = network.block.timestamp;
    let triggers = found.triggers().ok()?;
    // A run that waits for the end of a pause is open, but not overdue.
    if check.patience > 0 && status.reverts.pause_end.is_some_and(|end| now < end.saturating_add(check.patience)) {
        return None;
    }
    if let Some(unfinished) = status.unfinished {
        let last = schedule.start_seconds(unfinished.last).max(check.published);
        let chains = Chains::open(network, found).await.ok()??.with_sources(check.nodes).await?;
        // A run waits while its conditions do not hold.
        return (last.saturating_add(check.patience) <= now && !matches!(chains.owed().await, Ok(None)))
            .then_some(last);
    }
    if status.is_armed() == Some(false) {
        *holds_since = None;
        return None;
    }
    // One execution covers all earlier due times.
    let acted = status.latest().map_or(0, |last| last.due.max(last.at.unwrap_or_default()));
    let workflow = found.for_operators();
    // A revert starts no interval.
    let interval = if status.reverts.in_a_row == 0 { found.limit().interval_seconds } else { 0 };
    let takeover = workflow.takeover().unwrap_or_default();
    // `due_since` may itself be a due time.
    let due_since = takeover.due_since.map_or(check.published, |since| since.saturating_sub(1));
    let rested = if acted == 0 { 0 } else { acted.saturating_add(interval) };
    // An operation without calls covers them too, but starts no interval.
    let served = status.uncounted.last.map_or(0, |slot| schedule.start_seconds(slot));
    let acted = acted.max(served);
    let rested = rested.max(served);
    let since = takeover.events_since.unwrap_or(check.published).max(found.window().0).max(rested);
    let latest = now.checked_sub(check.patience)?;
    // A version that takes a run over needs time for it, too.
    if check.published > latest {
        return None;
    }
    let mut dates = Vec::new();
    let mut due_slot = None;
    if triggers.iter().any(Trigger::is_schedule) {
        // A due time that passed during a run of several operations is attempted once that run has ended.
        let settled = status.settled.as_ref().filter(|past| past.reverted == 0 && acted <= latest);
        let covered = if settled.is_some() { 0 } else { acted };
        let (slot, time) = due::last_of(&triggers, schedule, (due_since.max(found.window().0).max(covered), latest))?;
        let last = status.latest().map(|last| last.slot);
        let past = settled.cloned().unwrap_or_else(|| Past { whole: last, success: last, ..Past::default() });
        if !past.allows(&workflow, network.block.rules.edition, slot, &network.pace()?) {
            return None;
        }
        dates.push(time.timestamp().unsigned_abs());
        due_slot = Some(slot);
    }
    let waiting = last_waiting(check, status, latest).await;
    if let Some(waiting) = waiting {
        dates.push(waiting?.max(rested));
    }
    let mut holds = true;
    let mut reads_other_chain = false;
    for trigger in &triggers {
        match trigger {
            Trigger::Event(_) if waiting.is_some() => {}
            Trigger::Event(event) => dates.push(emitted(check, event, latest).await.filter(|at| *at > since)?),
            // Only the target chain's endpoint is always known.
            Trigger::Condition(condition) if condition.chain_id == network.rpc.chain() => {
                holds &= holding::compared(&network.rpc, &network.block, condition, None).await.holds == Some(true);
            }
            Trigger::Condition(_) => reads_other_chain = true,
            _ => {}
        }
    }
    if triggers.iter().any(|trigger| matches!(trigger, Trigger::Condition(_))) {
        let may_be_overdue = holds && check.patience > 0 && (due_slot.is_some() || since < latest);
        let held = if may_be_overdue { held_earlier(check, status, due_slot).await } else { None };
        let seen_since = holds_since.filter(|from| *from > since);
        *holds_since = match (held, due_slot) {
            // A due time at which they did not hold is closed.
            (Some(held), Some(slot)) => held.then(|| schedule.start_seconds(slot)),
            (Some(true), None) => Some(seen_since.map_or(latest, |from| from.min(latest))),
            _ => (holds && !reads_other_chain).then(|| seen_since.unwrap_or(now)),
        };
        dates.push((*holds_since)?);
    }
    let due = dates.into_iter().max().filter(|date| *date <= latest)?;
    // A run that waits for its grant's next period is open, but not overdue.
    let renewal = status.grant.as_ref().and_then(|grant| grant.awaited_renewal(due, now));
    let expires = due.saturating_add(found.options().late_hours * 3_600);
    let waits = renewal.is_some_and(|renewal| latest < renewal && renewal < expires);
    (check.patience == 0 || !waits).then_some(due)
}

/// Reports a run that is owed since this time. The message lacks its subject, because views name the workflow differently.
pub fn diagnostic(since: u64, has_begun: bool, causes: &[String]) -> Diagnostic {
    let (lead, later) = match has_begun {
        true => (format!("has not continued its run since {}", date(since)), ""),
        false => (
            format!("was due at {} but did not run", date(since)),
            ". Operators retry a run until it expires (`late_hours`)",
        ),
    };
    let overdue = |why: &str| Code::Overdue.error(format!("{lead}: {why}")).with("since", since);
    if causes.is_empty() {
        let remedy = format!("an operator may know it (`workflow status --operator URL`){later}");
        return overdue("the chain shows no reason").command(Join::Semicolon, remedy);
    }
    overdue(&(causes.join("; ").replace('\n', "; ") + later))
}

/// Whether all triggers have fired since the last execution.
pub async fn is_due(network: &Network, status: &WorkflowStatus, published: u64) -> bool {
    let check = OverdueCheck { network, nodes: &[], patience: 0, published };
    due_at(&check, status, &mut None).await.is_some()
}

/// Whether the conditions hold now and held in the due slot or, without one, `patience` ago. `None` if the evaluator's rules
/// do not apply, or if an endpoint is unknown or no longer has that state.
async fn held_earlier(check: &OverdueCheck<'_>, status: &WorkflowStatus, due_slot: Option<Slot>) -> Option<bool> {
    let chains = Chains::open(check.network, &status.found).await.ok()??.with_sources(check.nodes).await?;
    let rules = chains.now();
    let slot = due_slot.unwrap_or(chains.slot);
    let age = finality(&chains.workflow) + if due_slot.is_some() { 0 } else { check.patience };
    let answers = chains.workflow.conditions().map(|(trigger, condition)| rules.holds(condition, trigger, slot, age));
    Some(all_fired(futures::future::join_all(answers).await).ok()?.is_some())
}

/// The time of the last event up to `latest` that waits, by the evaluator's rules. The outer `None` means that they do not
/// apply, or that an endpoint failed.
async fn last_waiting(check: &OverdueCheck<'_>, status: &WorkflowStatus, latest: u64) -> Option<Option<u64>> {
    status.found.for_operators().events().next()?;
    let chains = Chains::open(check.network, &status.found).await.ok()??.with_sources(check.nodes).await?;
    let waiting = chains.waiting().await.ok()?;
    let delay = finality(&chains.workflow);
    let mut last = None;
    for of_chain in waiting.chunk_by(|one, other| one.chain_id == other.chain_id) {
        // A chain's events are in order, so the last one that is old enough is found by bisection.
        let mut old = 0;
        let mut young = of_chain.len();
        while old < young {
            let middle = old.midpoint(young);
            let time = chains.time_of(&of_chain[middle]).await? + delay;
            if time <= latest {
                last = last.max(Some(time));
                old = middle + 1;
            } else {
                young = middle;
            }
        }
    }
    Some(last)
}

/// The time of the last matching event up to `latest`, in Unix seconds. Newer events must not hide an overdue one.
async fn emitted(check: &OverdueCheck<'_>, event: &EventFilter, latest: u64) -> Option<u64> {
    let network = check.network;
    let rpc: &Arc<Rpc> = Some(&network.rpc).filter(|rpc| rpc.chain() == event.chain_id)?;
    let block = nodes::block(rpc, At::Time(latest)).await.ok()?;
    let logs = holding::last(rpc, &block, event).await.ok()?.logs;
    let last = logs.last()?;
    if let Some(time) = last.block_timestamp {
        return Some(time);
    }
    time_of(rpc, last.block_number?).await
}

// Released names.
#[doc(hidden)]
pub use OverdueCheck as Look;
