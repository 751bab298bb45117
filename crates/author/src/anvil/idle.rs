//! Says why a test has run nothing.

use ditto_evaluator::{Code, Diagnostic, Join, NotDue, Stop};
use ditto_host::counted;
use ditto_protocol::clock::Slot;

use crate::chain::history::Chains;
use crate::chain::nodes::{self, At};
use crate::dry_run::first_attempt::Version;
use crate::lint;
use crate::model::units::date;

/// Says that a slot lies outside the workflow's validity.
pub(super) fn not_valid(chains: &Chains<'_>) -> Diagnostic {
    let workflow = &chains.workflow;
    if chains.rules.schedule().start_seconds(chains.slot) < workflow.valid_after {
        return Code::NotBegun.note(format!("it is valid only from {} (`valid_after`)", date(workflow.valid_after)));
    }
    Code::Expired.note(format!("it was valid only until {} (`valid_until`)", date(workflow.valid_until)))
}

/// Says what a workflow waits for. `next_time` is the next time of its schedule.
pub(super) fn not_due(version: Version<'_>, stop: Stop, next_time: Option<u64>) -> Diagnostic {
    let Version { chains, past, .. } = version;
    let Stop::NotDue(why) = stop else {
        return Code::NotDue.note("its triggers wait for a finalized block");
    };
    match why {
        NotDue::Ended if past.is_used_up(&chains.workflow) => Code::Done.note("it has run as often as `count` allows"),
        NotDue::Ended => Code::Suspended.note("it is suspended, because several runs in a row have reverted"),
        NotDue::Limited(_) => Code::IntervalWait.note("its `interval`, or a pause after reverts, allows no run yet"),
        NotDue::NoEvents | NotDue::EventsIgnored => {
            Code::NotDue.note("an event trigger has no waiting event. Only events after the publication count")
        }
        NotDue::EventsTooYoung => Code::NotDue.note("its events wait until their blocks are old enough"),
        NotDue::Idle | NotDue::ValuesWait => Code::NotDue.note("a condition does not hold"),
        NotDue::NoCrossing => Code::NotDue.note("its condition has not crossed its threshold (`once_per_crossing`)"),
        NotDue::Served | NotDue::BetweenAttempts => match next_time {
            Some(time) => slot_has_not_advanced(chains, time),
            None => Code::NotDue.note("its schedule has no further time within a year and its validity"),
        },
    }
}

/// Says that only a later slot has the next due time, which is this Unix time.
pub(super) fn slot_has_not_advanced(chains: &Chains<'_>, next_time: u64) -> Diagnostic {
    let slot = chains.slot;
    let next = chains.pace().slot_from(next_time);
    let remedy = format!("Pass {next_time} to `evm_setNextBlockTimestamp`");
    Code::NotDue
        .note(format!("the chain is in slot {slot}, and calls do not advance it to the next due time, in slot {next}"))
        .with("next_time", next_time)
        .remedy(Join::Sentence, remedy)
}

/// Reports a schedule's last due time if it has expired unseen. `last_empty` is the last one that had nothing to do.
pub(super) fn missed_due_time(version: Version<'_>, last_empty: Option<Slot>) -> Option<Diagnostic> {
    let Version { found, chains, past } = version;
    let workflow = &chains.workflow;
    if !workflow.is_scheduled() || chains.open_due_time().is_some() || past.is_used_up(workflow) {
        return None;
    }
    let due_slot = chains.last_due_time(0, chains.slot)?;
    let pace = chains.pace();
    if last_empty >= Some(due_slot) || !past.allows(workflow, due_slot, &pace) {
        return None;
    }
    let due = pace.schedule.start_seconds(due_slot);
    let hours = found.options().late_hours;
    let message = format!(
        "its due time {} is lost, because the clock has passed its deadline (`late_hours = {hours}`)",
        date(due)
    );
    let remedy = "Jump to each time of the schedule, and call the test there";
    Some(Code::GivenUp.warning(message).with("due", due).remedy(Join::Sentence, remedy))
}

/// Reports the events since the last success that have expired.
pub(super) async fn expired_events(version: Version<'_>) -> anyhow::Result<Option<Diagnostic>> {
    let Version { chains, past, .. } = version;
    let events = chains.now().expired_events(&chains.workflow, past).await?;
    if events.is_empty() {
        return Ok(None);
    }
    let events = counted(events.len(), "event");
    let message = format!("{events} expired unhandled, because the clock has passed their deadline (`late_hours`)");
    Ok(Some(Code::GivenUp.warning(message)))
}

/// Reports the triggers' addresses that have no code.
pub(super) async fn missing_contracts(chains: &Chains<'_>) -> anyhow::Result<Vec<Diagnostic>> {
    let workflow = &chains.workflow;
    let emitters = workflow.events().map(|(_, event)| (event.chain_id, event.emitter));
    let targets = workflow.conditions().map(|(_, condition)| (condition.chain_id, condition.target));
    let mut watched = Vec::from_iter(emitters.chain(targets));
    watched.sort_unstable();
    let mut warnings = Vec::new();
    for on_chain in watched.chunk_by(|one, other| one.0 == other.0) {
        let rpc = chains.endpoint(on_chain[0].0)?;
        let block = nodes::block(rpc, At::Latest).await?;
        let addresses = on_chain.iter().map(|(_, address)| *address);
        warnings.extend(lint::chain::check_targets(rpc, &block, Code::InvalidTrigger, addresses).await?);
    }
    Ok(warnings)
}
