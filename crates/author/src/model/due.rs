//! Computes when a workflow is due next, if the clock alone decides it. The rules are the operators' own
//! ([`ditto_workflow::registry::due_slots`]).

use alloy::primitives::{Address, B256, Bytes, Uint};
use alloy::sol_types::SolValue;
use chrono::{DateTime, Utc};
use ditto_chain::bindings::registry::WorkflowRegistry;
use ditto_protocol::clock::{Slot, SlotSchedule};
use ditto_workflow::registry::due_slots::{Done, Pace};
use ditto_workflow::registry::triggers::{
    Calendar, KIND_CONDITION, KIND_CRON, KIND_EVENT, KIND_INTERVAL, KIND_LIMIT, PublishedTrigger, Trigger,
};
use ditto_workflow::registry::{Workflow, local_time};

use crate::model::manifest::Manifest;
use crate::model::publication::{self, Validity};

/// Seconds of a day.
pub(crate) const DAY: u64 = 86_400;
/// The length of the day on which clocks go forward.
pub(crate) const SHORTEST_DAY: u64 = 23 * 3_600;

/// A slot, and the time at which it begins.
pub(crate) type DueSlot = (Slot, DateTime<Utc>);

/// The current time in Unix seconds, rounded up: a time that is shown as the next one must not have passed.
#[must_use]
pub(crate) fn now() -> u64 {
    crate::system::now_ms().div_ceil(1_000)
}

/// The next due slots of a manifest's schedule, at most `count`. `None` if they depend on chain state, or if a trigger
/// counts slots whose times are unknown.
#[must_use]
pub(crate) fn next(manifest: &Manifest, triggers: &[PublishedTrigger], now: u64, count: usize) -> Option<Vec<DueSlot>> {
    if manifest.triggers.iter().any(|table| table.feed.is_some()) {
        return None;
    }
    next_unpublished(triggers, Validity::of(manifest), manifest.network, now, count)
}

/// Why a manifest's schedule is not due within a year, if it is not: all triggers must hold at once.
#[must_use]
pub(crate) fn not_within_a_year(manifest: &Manifest, triggers: &[PublishedTrigger], now: u64) -> Option<String> {
    if !next(manifest, triggers, now, 1)?.is_empty() {
        return None;
    }
    let text =
        "it is not due once within a year: all triggers must hold at once, within `valid_after` and `valid_until`";
    let (intervals, others): (Vec<_>, Vec<_>) = triggers.iter().cloned().partition(|one| one.kind == KIND_INTERVAL);
    let advice = match intervals.as_slice() {
        [interval] if !others.is_empty() => {
            let first_slot = next(manifest, &others, now, 1).and_then(|slots| slots.first().map(|(slot, _)| *slot));
            match (Trigger::parse(interval.kind, &interval.data), first_slot) {
                (Ok(Trigger::Interval { every, phase }), Some(slot)) if slot % every != phase => Some(format!(
                    "`every = {every}` counts slots, and the schedule's minutes begin in others: remove it, or add `phase = {}`",
                    slot % every
                )),
                _ => None,
            }
        }
        _ => None,
    };
    Some(format!("{text}. {}", advice.as_deref().unwrap_or("Is that as it is meant?")))
}

/// Like [`next`], for triggers without a manifest.
#[must_use]
pub(crate) fn next_unpublished(
    triggers: &[PublishedTrigger],
    validity: Validity,
    schedule: Option<SlotSchedule>,
    now: u64,
    count: usize,
) -> Option<Vec<DueSlot>> {
    // Nothing is published yet that could delay it.
    let pace = schedule.map(|schedule| Pace { schedule, attempt_every: 1, pin_lag: 0 });
    next_published(&unpublished(triggers, validity), pace, Done::default(), now, count)
}

/// A workflow that has only triggers and a validity window.
pub(crate) fn unpublished(triggers: &[PublishedTrigger], validity: Validity) -> Workflow {
    let trigger = |one: &PublishedTrigger| WorkflowRegistry::Trigger { kind: one.kind, data: one.data.clone().into() };
    let workflow = WorkflowRegistry::Workflow {
        account: Address::ZERO,
        codeHash: B256::ZERO,
        sessionKey: Address::ZERO,
        triggers: triggers.iter().map(trigger).collect(),
        args: Bytes::new(),
        validAfter: Uint::saturating_from(validity.after),
        validUntil: Uint::saturating_from(validity.until),
    };
    Workflow::new(0, workflow, 0)
}

/// The next slots in which a published workflow is due, after its successes so far. `pace` is known if the network's
/// slots are.
#[must_use]
pub(crate) fn next_published(
    workflow: &Workflow,
    pace: Option<Pace>,
    done: Done,
    now: u64,
    count: usize,
) -> Option<Vec<DueSlot>> {
    let counts_slots = |trigger: &Trigger| matches!(trigger, Trigger::Interval { .. });
    let pace = match pace {
        Some(pace) => pace,
        None if workflow.triggers.as_ref().is_ok_and(|triggers| triggers.iter().any(counts_slots)) => return None,
        // Without the network's slots, minutes are used instead, because a schedule does not depend on the length of
        // slots.
        None => {
            let schedule = SlotSchedule { genesis_seconds: 0, slot_seconds: 60 };
            Pace { schedule, attempt_every: 1, pin_lag: 0 }
        }
    };
    let mut from = pace.slot_from(now);
    // The search covers a limited number of slots, and an interval may be longer.
    if !workflow.triggers.iter().flatten().any(Trigger::is_cron) && workflow.is_serial() {
        let served_due_time = |last: Slot| {
            let first = workflow.first_due_time(&pace).max(last.saturating_sub(workflow.late_slots(&pace.schedule)));
            workflow.last_due_time(first, last, &pace.schedule).unwrap_or(last)
        };
        let end = interval_end(workflow, done.last.map(|last| pace.schedule.start_seconds(served_due_time(last))));
        from = from.max(pace.slot_from(end));
    }
    let slots = workflow.due_slots(&pace, done, from, count)?;
    let dated = |slot: Slot| {
        let start = i64::try_from(pace.schedule.start_seconds(slot)).ok()?;
        Some((slot, DateTime::from_timestamp(start, 0)?))
    };
    slots.into_iter().map(dated).collect()
}

/// When the `interval` after a success at this Unix time ends, or after one in an earlier deployment. Zero without either.
pub(crate) fn interval_end(workflow: &Workflow, last: Option<u64>) -> u64 {
    let earlier = workflow.options.as_ref().map_or(0, |options| options.earlier.last);
    match last.unwrap_or_default().max(earlier) {
        0 => 0,
        last => last.saturating_add(workflow.limit().unwrap_or_default().interval_seconds),
    }
}

/// The maximum runs per day, assuming that on-chain triggers always hold and no run waits for the previous one. `None`
/// if the network's slot times are needed but unknown. This is for the next 24 hours; `daily_runs::most` holds for every day.
#[must_use]
pub(crate) fn in_a_day(manifest: &Manifest, now: u64) -> Option<u64> {
    let mut clocks = publication::triggers(manifest).ok()?;
    let last = now.saturating_add(DAY - 1);
    let until = manifest.valid_until.map_or(last, |instant| instant.0.min(last));
    clocks.retain(|trigger| !matches!(trigger.kind, KIND_EVENT | KIND_CONDITION));
    if !clocks.iter().any(|trigger| matches!(trigger.kind, KIND_CRON | KIND_INTERVAL)) {
        clocks.push(PublishedTrigger { kind: KIND_INTERVAL, data: (1_u64, 0_u64).abi_encode() });
    }
    let validity = Validity { until, ..Validity::of(manifest) };
    // No slot is shorter than a second.
    let runs = |clocks: &[PublishedTrigger]| {
        next_unpublished(clocks, validity, manifest.network, now, DAY as usize).map(|due| due.len() as u64)
    };
    let counted = runs(&clocks)?;
    // Saving state and re-arming cost gas too, but count towards no limit.
    clocks.retain(|trigger| trigger.kind != KIND_LIMIT);
    if manifest.state {
        runs(&clocks)
    } else if manifest.triggers.iter().any(|table| table.is_crossing()) {
        Some(runs(&clocks)?.min(2 * counted + 1))
    } else {
        Some(counted)
    }
}

/// Dates in one line, with slot numbers if they are the network's.
#[must_use]
pub(crate) fn in_words(due: &[DueSlot], with_slots: bool) -> String {
    let times = due.iter().map(|(slot, time)| {
        let time = time.format("%a %Y-%m-%d %H:%M:%S");
        if with_slots { format!("{time} (slot {slot})") } else { time.to_string() }
    });
    times.collect::<Vec<_>>().join(", ")
}

/// A suffix for [`in_words`] with the dates in the schedule's time zone; empty for UTC.
#[must_use]
pub(crate) fn in_zone(due: &[DueSlot], triggers: &[PublishedTrigger]) -> String {
    let triggers = Vec::from_iter(triggers.iter().filter_map(|one| Trigger::parse(one.kind, &one.data).ok()));
    let Some(calendar) = zoned(&triggers) else { return String::new() };
    let local = |(slot, time): &DueSlot| Some((*slot, wall_clock(calendar, time.timestamp())?));
    format!(", which is {} in {}", in_words(&due.iter().filter_map(local).collect::<Vec<_>>(), false), calendar.zone())
}

/// The first schedule whose zone is not UTC.
pub(crate) fn zoned(triggers: &[Trigger]) -> Option<&Calendar> {
    triggers.iter().find_map(|trigger| match trigger {
        Trigger::Calendar(calendar) if calendar.zone() != "UTC" => Some(&**calendar),
        _ => None,
    })
}

/// The local time in a schedule's zone, for formatting.
pub(crate) fn wall_clock(calendar: &Calendar, time: i64) -> Option<DateTime<Utc>> {
    DateTime::from_timestamp(local_time(calendar, time)?, 0)
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used)]

    use super::*;
    use crate::fixtures::{GOOD, load};

    fn due(text: &str, now: u64) -> Option<Vec<String>> {
        let manifest = load(text).unwrap();
        let triggers = publication::triggers(&manifest).unwrap();
        let found = next(&manifest, &triggers, now, 3)?;
        Some(found.into_iter().map(|(_, time)| time.format("%Y-%m-%d %H:%M:%S").to_string()).collect())
    }

    #[test]
    fn due_times_are_also_shown_in_the_schedules_zone() {
        let shown = |data: &str| {
            let triggers = [PublishedTrigger { kind: KIND_CRON, data: data.into() }];
            in_zone(&next_unpublished(&triggers, Validity::default(), None, 1_700_000_000, 1).unwrap(), &triggers)
        };
        assert_eq!(shown("0 9 * * *@Europe/Berlin"), ", which is Wed 2023-11-15 09:00:00 in Europe/Berlin");
        assert_eq!(shown("0 9 L * *@UTC") + &shown("0 9 * * *"), "");
    }

    #[test]
    fn a_schedule_s_next_times() {
        // 2023-11-14 22:13:20
        let hourly = due(GOOD, 1_700_000_000).unwrap();
        assert_eq!(hourly, ["2023-11-14 23:00:00", "2023-11-15 00:00:00", "2023-11-15 01:00:00"]);
        // From November 2026 on, the next leap day is in 2028.
        let leap_day = GOOD.replace("0 * * * *", "0 0 29 2 *");
        assert!(due(&leap_day, 1_795_000_000).unwrap().is_empty());
        assert!(due(GOOD, 1_900_000_000).unwrap().is_empty(), "the workflow has ended");
    }

    #[test]
    fn an_interval_beside_a_schedule_that_it_never_meets_gets_the_right_phase() {
        let result_of = |interval: &str| {
            let manifest = load(&GOOD.replace("[args]", &format!("[[triggers]]\n{interval}\n[args]"))).unwrap();
            not_within_a_year(&manifest, &publication::triggers(&manifest).unwrap(), 1_700_000_000)
        };
        assert!(result_of("every = 30").unwrap().ends_with("add `phase = 20`"));
        assert_eq!(result_of("every = 30\nphase = 20"), None);
    }

    #[test]
    fn a_limit_leaves_dates_out() {
        let limited = |limit: &str| GOOD.replace("target_chain = 31337", &format!("target_chain = 31337\n{limit}"));
        assert_eq!(due(&limited("count = 1"), 1_700_000_000).unwrap(), ["2023-11-14 23:00:00"]);
        let rests = due(&limited("interval = 7000"), 1_700_000_000).unwrap();
        assert_eq!(rests, ["2023-11-14 23:00:00", "2023-11-15 01:00:00", "2023-11-15 03:00:00"]);
        // A month between two runs of a workflow that is due in every slot.
        let monthly = limited("interval = 2592000").replace("cron = \"0 * * * *\"", "every = 1");
        assert_eq!(due(&monthly, 1_700_000_000).unwrap()[2], "2024-01-13 22:13:20");
    }

    #[test]
    fn a_day_has_as_many_runs_as_the_clock_allows() {
        let runs = |text: &str| in_a_day(&load(text).unwrap(), 1_700_000_000);
        assert_eq!(runs(GOOD), Some(24));
        assert_eq!(runs(&GOOD.replace("0 * * * *", "0 0 29 2 *")), Some(0));
        let top = |line: &str| GOOD.replace("target_chain = 31337", &format!("target_chain = 31337\n{line}"));
        assert_eq!(runs(&top("count = 3")), Some(3));
        assert_eq!(runs(&top("count = 3\nstate = true")), Some(24));
        let event = r#"event = { signature = "Paid(uint256 amount)", contractAddress = "0x0000000000000000000000000000000000000002", chainId = 31337 }"#;
        let paid = |text: &str| text.replace("cron = \"0 * * * *\"", event);
        assert_eq!(runs(&paid(GOOD)), Some(43_200), "a slot has two seconds");
        assert_eq!(runs(&paid(&top("interval = 3600"))), Some(24));
        assert_eq!(runs(&paid(GOOD).replace("[network]", "[args.x]")), None);
    }

    #[test]
    fn an_interval_needs_the_network_s_slots() {
        let every = GOOD.replace("cron = \"0 * * * *\"", "every = 30\nphase = 3");
        let times = due(&every, 1_700_000_000).unwrap();
        assert_eq!(times, ["2023-11-14 22:13:26", "2023-11-14 22:14:26", "2023-11-14 22:15:26"]);
        let nowhere = every.replace("[network]", "[args.x]");
        assert_eq!(due(&nowhere, 1_700_000_000), None);
    }
}
