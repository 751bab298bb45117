//! Finds runs that a workflow has missed.
//!
//! A due workflow need not have missed anything: most runs have nothing to do, and leave no trace on the chain. So
//! this module runs the workflow as of the slot in which it was due. Only a run that returns calls was missed.

use std::collections::BTreeMap;
use std::sync::Arc;

use ditto_chain::Rpc;
use ditto_protocol::task::WorkflowId;
use ditto_workflow::registry::declared_calls;
use ditto_workflow::registry::triggers::{EventFilter, Trigger};

use crate::chain::holding;
use crate::chain::inspect::WorkflowStatus;
use crate::chain::network::Network;
use crate::chain::nodes::{self, At, RpcFlag};
use crate::chain::recent::time_of;
use crate::model::due;
use crate::model::outcome::Attempt;
use crate::model::units::date;
use crate::trial::attempt;

/// The default time from due to executed: this many slots, plus this many seconds.
const DEFAULT_GRACE: (u64, u64) = (10, 60);

/// Seconds after which a due run counts as missed, unless the author sets others.
#[must_use]
pub fn patience(network: &Network) -> u64 {
    let slots = network.schedule.map_or(12, |schedule| schedule.slot_seconds);
    DEFAULT_GRACE.0 * slots + DEFAULT_GRACE.1
}

/// The results of earlier checks, by workflow.
#[derive(Debug, Default)]
pub struct Memory(BTreeMap<WorkflowId, Seen>);

#[derive(Clone, Debug, Default)]
struct Seen {
    /// The due time that was checked last, and the result.
    tried: Option<(u64, Option<String>)>,
    /// The time since which a chain has made it due.
    since: Option<u64>,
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

impl Memory {
    /// The missed run, if there is one.
    pub async fn missed(&mut self, look: &OverdueCheck<'_>, status: &WorkflowStatus) -> Option<String> {
        let seen = self.0.entry(status.found.id).or_default();
        let date = Self::due_at(look, status, seen).await?;
        if let Some((_, text)) = seen.tried.as_ref().filter(|(tried, _)| *tried == date) {
            return text.clone();
        }
        let text = would_act(look, status, date).await;
        seen.tried = Some((date, text.clone()));
        text
    }

    /// The last time at which it was due, long enough ago, without an execution since.
    async fn due_at(look: &OverdueCheck<'_>, status: &WorkflowStatus, seen: &mut Seen) -> Option<u64> {
        let (network, found) = (look.network, &status.found);
        let (schedule, now) = (network.schedule?, network.block.timestamp);
        let triggers = found.triggers().ok()?;
        if status.is_armed() == Some(false) {
            seen.since = None;
            return None;
        }
        // One execution covers all earlier due times.
        let acted = status.latest().map_or(0, |last| last.due.max(last.at.unwrap_or_default()));
        let (workflow, interval) = (found.for_operators(), found.limit().interval_seconds);
        let takeover = workflow.takeover().unwrap_or_default();
        // `due_since` may itself be a due time.
        let due_since = takeover.due_since.map_or(look.published, |since| since.saturating_sub(1));
        let rested = if acted == 0 { 0 } else { acted.saturating_add(interval) };
        // An operation without calls covers them too, but starts no interval.
        let served = status.uncounted.last.map_or(0, |slot| schedule.start_seconds(slot));
        let (acted, rested) = (acted.max(served), rested.max(served));
        let since = takeover.events_since.unwrap_or(look.published).max(found.window().0).max(rested);
        let latest = now.checked_sub(look.patience)?;
        // A version that takes a run over needs time for it, too.
        if look.published > latest {
            return None;
        }
        let mut dates = Vec::new();
        if triggers.iter().any(Trigger::is_schedule) {
            let (slot, time) = due::last_of(&triggers, schedule, (due_since.max(found.window().0).max(acted), latest))?;
            let last = status.latest().map(|last| last.slot);
            if !workflow.allows_in(network.block.rules.edition, slot, last, last, &network.pace()?) {
                return None;
            }
            dates.push(time.timestamp().unsigned_abs());
        }
        let mut holds = true;
        for trigger in &triggers {
            match trigger {
                Trigger::Event(event) => dates.push(emitted(look, event, latest).await.filter(|at| *at > since)?),
                // Only the target chain's endpoint is always known. Events of other chains are found by the
                // workflow's own runs.
                Trigger::Condition(condition) if condition.chain_id == network.rpc.chain() => {
                    holds &= holding::compared(&network.rpc, &network.block, condition, None).await.0 == Some(true);
                }
                Trigger::Condition(_) => holds = false,
                _ => {}
            }
        }
        if triggers.iter().any(|trigger| matches!(trigger, Trigger::Condition(_))) {
            seen.since = if holds { seen.since.filter(|from| *from > since).or(Some(now)) } else { None };
            dates.push(seen.since?);
        }
        dates.into_iter().max().filter(|date| *date <= latest)
    }
}

/// The due time of a run that has not executed yet, would act, and is still within `late_hours`.
pub(crate) async fn open_run(network: &Network, status: &WorkflowStatus, published: u64) -> Option<u64> {
    let is_condition = |trigger: &Trigger| matches!(trigger, Trigger::Condition(_) | Trigger::Limit(_));
    // A condition that holds is not lost in an edit.
    if status.found.triggers().ok()?.iter().all(is_condition) {
        return None;
    }
    let check = OverdueCheck { network, nodes: &[], patience: 0, published };
    let due = Memory::due_at(&check, status, &mut Seen::default()).await?;
    // Events wait five minutes longer.
    let grace = if status.found.for_operators().is_scheduled() { 0 } else { 300 };
    if due.saturating_add(status.found.options().late_hours * 3_600 + grace) < network.block.timestamp {
        return None;
    }
    would_act(&check, status, due).await.map(|_| due)
}

/// Whether all triggers have fired since the last execution.
pub(crate) async fn is_due(network: &Network, status: &WorkflowStatus, published: u64) -> bool {
    let check = OverdueCheck { network, nodes: &[], patience: 0, published };
    Memory::due_at(&check, status, &mut Seen::default()).await.is_some()
}

/// The time of the last matching event up to `latest`, in Unix seconds. Newer events must not hide an overdue one.
async fn emitted(look: &OverdueCheck<'_>, event: &EventFilter, latest: u64) -> Option<u64> {
    let network = look.network;
    let rpc: &Arc<Rpc> = Some(&network.rpc).filter(|rpc| rpc.chain() == event.chain_id)?;
    let block = nodes::block(rpc, At::Time(latest)).await.ok()?;
    let logs = holding::last(rpc, &block, event).await.ok()?;
    let last = logs.last()?;
    if let Some(time) = last.block_timestamp {
        return Some(time);
    }
    time_of(rpc, last.block_number?).await
}

/// The calls of a run at that time, if it returns any.
async fn would_act(look: &OverdueCheck<'_>, status: &WorkflowStatus, second: u64) -> Option<String> {
    let OverdueCheck { network, nodes, .. } = look;
    let found = &status.found;
    let code = attempt::code(network, found).await.ok()?;
    // Past values are not kept. Only declared calls are known to act whatever the value is.
    let options = found.options();
    if !options.feed_triggers.is_empty() || (!options.feeds.is_empty() && declared_calls(&code).is_none()) {
        return None;
    }
    let pace = network.pace()?;
    let slot = match found.for_operators().events().next() {
        // The first slot whose pin contains the event.
        Some(_) => Some(pace.slot_from(second.saturating_add(pace.pin_lag))),
        None => pace.schedule.slot_at_ms(second.saturating_mul(1_000)),
    };
    let then = attempt::attempt(network, found, &code, nodes, slot).await;
    // The endpoint may no longer have that block's state.
    let tried = match then.ok().filter(|attempt| attempt.outcome != "read_failed") {
        Some(attempt) => attempt,
        None => attempt::attempt(network, found, &code, nodes, None).await.ok()?,
    };
    describe_missed(&tried, &status.hindrances, second)
}

fn describe_missed(tried: &Attempt, blockers: &[String], second: u64) -> Option<String> {
    if tried.outcome == "nothing_to_do" {
        return None;
    }
    let mut why: Vec<&str> = blockers.iter().chain(&tried.problems).map(String::as_str).collect();
    if why.is_empty() {
        why.push("the chain shows no reason; an operator may know it (`workflow status --operator URL`)");
    }
    let why = why.join("; ").replace('\n', "; ");
    Some(format!("was due at {} but did not run: {why}. A later attempt may still make the run", date(second)))
}

// Released names.
#[doc(hidden)]
pub use OverdueCheck as Look;

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_run_with_nothing_to_do_is_not_missed() {
        let tried = |outcome, problems: &[&str]| Attempt {
            watching: Vec::new(),
            has_broken_condition: false,
            block: 1,
            outcome,
            calls: Vec::new(),
            works: problems.is_empty(),
            problems: problems.iter().map(|&problem| problem.to_owned()).collect(),
            tells: true,
            warnings: Vec::new(),
        };
        assert_eq!(describe_missed(&tried("nothing_to_do", &[]), &["it has no money".into()], 0), None);
        let refused = describe_missed(&tried("calls", &["the policy refuses it"]), &["its fee cap is low".into()], 0)
            .unwrap_or_default();
        assert!(refused.contains("its fee cap is low; the policy refuses it"), "{refused}");
        assert!(
            describe_missed(&tried("calls", &[]), &[], 0).is_some_and(|text| text.contains("an operator may know"))
        );
    }
}
