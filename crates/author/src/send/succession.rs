//! What a new version inherits from those that it replaces: their successes, the open run and the waiting events.
//!
//! It also keeps today's spending of each daily budget whose entry has the same target, function and `budget.amount`.
//! If several entries have these three in common, each one whose `where` is unchanged keeps its own spending, in any
//! order. An entry with a changed `where` inherits the spending of one of the remaining old entries.

use anyhow::Context;
use ditto_chain::bindings::registry::WorkflowRegistry;
use ditto_evaluator::{Code, Diagnostic, Join, Past, waits_long};
use ditto_protocol::task::WorkflowId;
use ditto_workflow::registry::due_slots::Pace;
use ditto_workflow::registry::options::{Successes, Takeover};
use ditto_workflow::registry::{Workflow, takeover_of_events};

use crate::chain::executions::Ended;
use crate::chain::history::Chains;
use crate::chain::index::Publication;
use crate::chain::network::Network;
use crate::chain::{inspect, publication_time};
use crate::dry_run::script_run::RunScript;
use crate::model::decoder::Decoder;
use crate::model::due::SHORTEST_DAY;
use crate::model::state::State;
use crate::model::units::date;
use crate::send::onchain;
use crate::status::{Scope, open_run};

pub(super) const LATER: &str = "Publish this when the run has ended";
const OLDER_LOGS: &str = "Publish it through an endpoint that keeps older logs";

/// The new version's option `takes_over`, and a warning about the run that the old version still owes.
pub(crate) async fn takeover(
    network: &Network,
    old: &Publication,
    new: &WorkflowRegistry::Workflow,
    decoder: &Decoder,
    script: Option<RunScript>,
) -> anyhow::Result<(Option<Takeover>, Option<Diagnostic>)> {
    let id = old.id;
    let Some(pace) = network.pace() else {
        let message = format!("without [network] in the manifest, any run that workflow {id} still owes is dropped");
        return Ok((None, Some(drops(id, message, "Add that table, or pass `--network FILE`"))));
    };
    let found = onchain::with_session(network, old).await?;
    let status = inspect::at(network, found, 1, decoder).await?;
    let is_done = status.state == State::Done;
    let now = network.block.timestamp;
    let mut old = Workflow::new(id, old.workflow.clone(), 0);
    let has_events = old.has_events() && old.is_serial();
    let lost_events = |why: &str| format!("this drops any events that still wait for workflow {id}, because {why}");
    let dropped = |why: &str| has_events.then(|| drops(id, lost_events(why), "Publish this when they are handled"));
    // No edit could keep those of a version that has ended.
    let given_up = |why: &str| has_events.then(|| Code::GivenUp.warning(lost_events(why)).with("workflow", id));
    match status.state {
        State::Expired => return Ok((None, given_up("it has expired"))),
        State::Revoked => return Ok((None, given_up("its session was revoked"))),
        State::Cancelled | State::Waiting => return Ok((None, None)),
        _ => {}
    }
    // Operators reach back no further than the oldest version, which may have been cancelled.
    let assumed_time = if old.replaces().is_empty() { 0 } else { now };
    let published = publication_time::exact(network, id).await;
    old.published_at = published.as_ref().map_or(assumed_time, |time| *time);
    let new = Workflow::new(0, new.clone(), now);
    let takeover = new.takeover_from(&old, &pace, now);
    if !has_events && let Some(unfinished) = status.unfinished {
        return continuing(id, pace.schedule.start_seconds(unfinished.due), takeover);
    }
    if status.may_be_unfinished && !has_events {
        let due_since = takeover.and_then(|takeover| takeover.due_since);
        let first = pace.schedule.start_seconds(old.first_due_time(&pace));
        let knows_first = old.published_at != now || old.takeover().is_some_and(|of| of.due_since.is_some());
        let continues_any_run = knows_first && due_since.is_some_and(|since| since <= first);
        if !continues_any_run {
            return Err(unknown_history(id, "whether its last run has finished").into());
        }
    }
    let takeover = if is_done { takeover.and_then(takeover_of_events) } else { takeover };
    if published.is_err() && assumed_time == now && old.takeover().is_none() && takeover.is_some() {
        let message = format!(
            "the endpoint has no log of workflow {id}'s publication, so this edit drops any run or event that it still owes"
        );
        return Ok((takeover, Some(drops(id, message, OLDER_LOGS))));
    }
    if is_done && takeover.is_none() && status.latest().is_some_and(|last| last.ended == Ended::Unknown) {
        let message =
            format!("the endpoint has no log of workflow {id}'s last run. If that reverted, this edit drops it");
        return Ok((None, Some(drops(id, message, OLDER_LOGS))));
    }
    if has_events && new.valid_after > now {
        return Ok((takeover, dropped("the new version's `valid_after` is later")));
    }
    let scope = Scope { script, ..Scope::new(network, decoder) };
    let open = if is_done { Ok(None) } else { Box::pin(open_run(&scope, &status)).await };
    let has_other_events = !new.events().map(|(_, event)| event).eq(old.events().map(|(_, event)| event));
    let takes_events = takeover.is_some_and(|takeover| takeover.events_since.is_some());
    if takes_events && (is_done || has_other_events || open.is_err()) {
        let warning = format!(
            "the new version takes over the events that wait for workflow {id}: all that match its own triggers and follow \
             the last handled one, within `late_hours`"
        );
        return Ok((takeover, Some(takes_over(id, warning))));
    }
    let open = match open {
        Err(gap) if takeover.is_none() => {
            let message = format!("this edit may drop a run of workflow {id}: {gap}");
            return Ok((takeover, Some(drops(id, message, "Keep its triggers, or make sure that no run is owed"))));
        }
        // The new version takes over an unknown run too, so only the warning about it is left out.
        open => open.unwrap_or_default(),
    };
    let warning = match open {
        Some(due) => Some(open_run_warning(&old, due, takeover, &pace)),
        None if takes_events => None,
        None => dropped("the new version cannot take them over"),
    };
    Ok((takeover, warning))
}

/// Says what becomes of the run that was due at this Unix time.
fn open_run_warning(old: &Workflow, due: u64, takeover: Option<Takeover>, pace: &Pace) -> Diagnostic {
    let id = old.id;
    let owed = match old.events().next() {
        Some(_) => format!("the events that wait for workflow {id} (the last at {})", date(due)),
        None => format!("the open run of workflow {id} (due at {})", date(due)),
    };
    if takeover.is_some() {
        return takes_over(id, format!("the new version takes over {owed}, and acts within a few slots"));
    }
    let message = format!("this edit drops {owed}, because its triggers differ, or it has `overlap`");
    if is_soon_replaced(old, due, pace) {
        return Code::GivenUp.warning(message).with("workflow", id);
    }
    drops(id, message, "Publish this when that run has ended, or keep the triggers until then")
}

/// Whether the run that was due at this Unix time would have given way to the next one within a day anyway.
fn is_soon_replaced(old: &Workflow, due: u64, pace: &Pace) -> bool {
    let first = pace.slot_from(due) + 1;
    let last = pace.slot_from(due + SHORTEST_DAY).saturating_sub(2);
    old.is_scheduled() && !old.has_events() && old.next_due_time(first, last, &pace.schedule).is_some()
}

/// Refuses an edit that could repeat a payment.
pub(super) fn unknown_history(id: WorkflowId, what: &str) -> Diagnostic {
    Code::EndpointIncomplete
        .error(format!("this edit of workflow {id} depends on {what}, and the endpoint does not serve those logs"))
        .with("workflow", id)
        .remedy(Join::Sentence, OLDER_LOGS)
}

pub(super) fn drops(id: WorkflowId, message: String, remedy: &str) -> Diagnostic {
    Code::EditDropsWork.warning(message).with("workflow", id).remedy(Join::Sentence, remedy)
}

fn takes_over(id: WorkflowId, message: String) -> Diagnostic {
    let remedy = format!("To prevent that, `workflow cancel {id}` first");
    Code::EditTakesOver.warning(message).with("workflow", id).command(Join::Sentence, remedy)
}

/// The takeover of a list that is in progress. A version that began it again would pay its first items twice.
fn continuing(
    id: WorkflowId,
    due: u64,
    takeover: Option<Takeover>,
) -> anyhow::Result<(Option<Takeover>, Option<Diagnostic>)> {
    let run = format!("workflow {id} has not finished the run that was due at {}", date(due));
    if takeover.and_then(|takeover| takeover.due_since).is_none_or(|since| since > due) {
        let commands =
            format!("end it with `workflow cancel {id}`; `workflow status {id} --csv FILE` lists what it has paid");
        let refused = Code::EditDropsWork
            .error(format!("{run}, and a version with these triggers cannot continue it"))
            .command(Join::Sentence, format!("{LATER}, or {commands}"))
            .without_commands(Join::Sentence, LATER);
        return Err(refused.into());
    }
    let message = format!("{run}. The new version continues it, and leaves out the keys that are handled");
    Ok((takeover, Some(Code::EditTakesOver.warning(message).with("workflow", id))))
}

/// The time up to which the old version's events have expired, if they can wait for something besides the network,
/// such as a schedule.
pub(crate) async fn unexpired_since(network: &Network, old: &Publication) -> anyhow::Result<Option<u64>> {
    if !waits_long(&Workflow::new(old.id, old.workflow.clone(), 0)) {
        return Ok(None);
    }
    let found = onchain::with_session(network, old).await?;
    let Some(chains) = Chains::open(network, &found).await? else { return Ok(None) };
    let mut workflow = Workflow::new(old.id, old.workflow.clone(), chains.workflow.published_at);
    workflow.predecessors.clone_from(&chains.workflow.predecessors);
    if workflow.published_at == 0 && !workflow.replaces().is_empty() {
        // An earlier time could revive events that had expired before that version.
        workflow.published_at = network.block.timestamp;
    }
    let expired = |success| chains.now().expired(&workflow, &Past { success, ..Past::default() }, network.rpc.chain());
    // Usually it makes no difference which operation succeeded last.
    let last = chains.operations.latest.last().map(|(occurrence, _)| occurrence.slot);
    if expired(last) == expired(None) {
        return Ok(Some(expired(last)));
    }
    let past = chains.past().await.map_err(|_| unknown_history(old.id, "whether its last run succeeded"))?;
    Ok(Some(expired(past.success)))
}

/// The successes of a version and of all before it. They are carried as a sum once the list of versions is full.
pub(crate) async fn successes_until(network: &Network, id: WorkflowId, decoder: &Decoder) -> anyhow::Result<Successes> {
    let status = inspect::one(network, id, 0, decoder)
        .await
        .with_context(|| format!("cannot count the executions of workflow {id}"))?;
    let last = network.schedule.zip(status.last_success()).map_or(0, |(schedule, slot)| schedule.start_seconds(slot));
    Ok(Successes { count: status.counted(), last })
}
