//! Compares a workflow's schedule with the periods and the end of its grant.

use alloy::primitives::U256;
use ditto_evaluator::Code;
use ditto_host::counted;
use ditto_protocol::clock::SlotSchedule;
use ditto_workflow::registry::options::{MAX_LATE_HOURS, Options};
use ditto_workflow::registry::triggers::{KIND_CRON, KIND_LIMIT};

use crate::lint::{Hazard, Severity};
use crate::model::due::DAY;
use crate::model::grant::Grant;
use crate::model::manifest::Manifest;
use crate::model::publication::Validity;
use crate::model::units::date;
use crate::model::{due, funding, project, publication, sentence};

const HOUR: u64 = 3_600;
/// Slots and changes of the clocks shift due times by up to this many seconds.
const SHIFT: u64 = HOUR + 60;
/// Due times that are compared with the periods: five years of monthly runs.
const RUNS: u64 = 60;

pub(super) fn check(manifest: &Manifest, now: u64) -> Vec<Hazard> {
    let too_small = |problem| Hazard::new(Severity::Warning, Code::GrantTooSmall, problem);
    let mut found = Vec::from_iter(grant_too_short(manifest, now).map(too_small));
    let Some(grant) = manifest.granted() else { return found };
    if funding::is_monthly(manifest, &grant) {
        found.extend(waits(manifest, &grant, now));
    } else if per_run(manifest) != Some(U256::ZERO) {
        // With an amount of zero, the script chooses it, and can spread the allowance over any number of runs.
        found.extend(grant_too_small(manifest, now).map(too_small).or_else(|| waits(manifest, &grant, now)));
    }
    found
}

/// Takes each scheduled run from the grant's real periods. Reports the first lost run, or else that runs may wait.
fn waits(manifest: &Manifest, grant: &Grant, now: u64) -> Option<Hazard> {
    let period = grant.period_seconds?;
    // A script that chooses its amount may need the whole allowance.
    let covered: usize = grant.allowance.checked_div(per_run(manifest)?).unwrap_or(U256::ONE).saturating_to();
    let late_hours = if manifest.overlap { 0 } else { manifest.late_hours.unwrap_or(Options::default().late_hours) };
    let due = due_times(manifest, now)?;
    let covers = format!("the wallet's permission covers only {} {}", counted(covered, "run"), sentence::period(grant));
    let mut renewal = grant.start();
    let mut left = 0;
    for (index, time) in due.iter().copied().enumerate() {
        let paid = if left == 0 { time.max(renewal) } else { time };
        let is_superseded = due.get(index + 1).is_some_and(|next| *next <= paid);
        if is_superseded || paid - time > late_hours.saturating_mul(HOUR) {
            let can_wait = !is_superseded && paid - time < MAX_LATE_HOURS * HOUR;
            let remedy = if can_wait { "set `late_hours` to 72, without `overlap`" } else { "grant more" };
            let problem = format!("`grant`: {covers}, so the run at {} is lost: {remedy}", date(time));
            return Some(Hazard::new(Severity::Warning, Code::GrantTooSmall, problem));
        }
        if paid >= renewal {
            renewal = grant.renewal(paid)?;
            left = covered;
        }
        left = left.saturating_sub(1);
    }
    let may_wait = due.iter().zip(due.iter().skip(covered)).any(|(first, last)| last - first + SHIFT < period);
    may_wait.then(|| {
        let delay = match late_hours {
            MAX_LATE_HOURS => "three days late".to_owned(),
            hours => format!("{hours} hours late, and is lost after that"),
        };
        Hazard::new(Severity::Warning, Code::GrantWait, format!("{covers}, so a payment may be up to {delay}"))
    })
}

/// The amount that a run takes from the grant.
fn per_run(manifest: &Manifest) -> Option<U256> {
    let from_steps = || Some(Grant::redeemed_by(project::declared(manifest).ok()??.calls.first()?)?.1);
    manifest.grant.as_ref()?.amount.map(|amount| amount.0).or_else(from_steps)
}

/// The next due times in Unix seconds, if only cron schedules decide them.
fn due_times(manifest: &Manifest, now: u64) -> Option<Vec<u64>> {
    const MINUTES: SlotSchedule = SlotSchedule { genesis_seconds: 0, slot_seconds: 60 };
    let triggers = publication::triggers(manifest).ok()?;
    if !triggers.iter().all(|trigger| matches!(trigger.kind, KIND_CRON | KIND_LIMIT)) {
        return None;
    }
    let (after, until) = publication::window(manifest).ok()?;
    let workflow = due::unpublished(&triggers, Validity { after, until });
    let mut from = now.max(after);
    let horizon = from + RUNS * 31 * DAY;
    let end = if until == 0 { horizon } else { until.min(horizon) };
    let mut times = Vec::new();
    for _ in 0..manifest.count.filter(|count| (1..RUNS).contains(count)).unwrap_or(RUNS) {
        let Some(minute) = workflow.next_due_time(from.div_ceil(60), end / 60, &MINUTES) else { break };
        times.push(minute * 60);
        from = (minute * 60).saturating_add(manifest.interval.unwrap_or_default().max(1));
    }
    Some(times)
}

/// Reports a wallet's permission that ends before the workflow's first run, or before its `valid_until`.
fn grant_too_short(manifest: &Manifest, now: u64) -> Option<String> {
    let expiry = manifest.granted()?.expiry()?;
    let next = due::next(manifest, &publication::triggers(manifest).ok()?, now, 1).unwrap_or_default();
    let earliest = now.max(manifest.valid_after.map_or(0, |after| after.0));
    let first = next.first().map_or(earliest, |(_, time)| time.timestamp().unsigned_abs());
    let before = match manifest.valid_until {
        _ if expiry <= first => "the first run",
        Some(until) if expiry < until.0 => "`valid_until`",
        _ => return None,
    };
    Some(format!("`grant`: the wallet's permission ends at {}, before {before}: grant a longer one", date(expiry)))
}

/// Reports scheduled runs that take more within one period than the wallet's permission allows.
fn grant_too_small(manifest: &Manifest, now: u64) -> Option<String> {
    /// Bounds the search for due times.
    const MAX_RUNS: usize = 1_000;
    let grant = manifest.granted()?;
    let amount = per_run(manifest)?;
    let covered = usize::try_from(grant.allowance.checked_div(amount)?).ok().filter(|runs| *runs < MAX_RUNS)?;
    let due = due::next(manifest, &publication::triggers(manifest).ok()?, now, covered + 1)?;
    let span = (due.get(covered)?.1 - due.first()?.1).num_seconds().unsigned_abs();
    grant.period_seconds.is_none_or(|period| span.saturating_add(SHIFT) < period).then(|| {
        let period = sentence::period(&grant);
        format!("`grant`: it covers only {} {period}, and more are scheduled: grant more", counted(covered, "run"))
    })
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used)]

    use chrono::{DateTime, Datelike};

    use super::*;
    use crate::fixtures::{GOOD, load};
    use crate::model::amount::Amount;
    use crate::model::grant::GrantTable;
    use crate::model::grant::tests::periodic;
    use crate::model::manifest::TriggerTable;

    /// 1 January 2027.
    const NOW: u64 = 1_798_761_600;

    fn monthly(day: u64, start: u64, late_hours: Option<u64>) -> Manifest {
        let cron = Some(format!("0 9 {day}{} * *", if day > 28 { "L" } else { "" }));
        let mut manifest = Manifest {
            triggers: vec![TriggerTable {
                cron,
                time_zone: Some("America/New_York".into()),
                ..TriggerTable::default()
            }],
            grant: Some(GrantTable { context: periodic(30 * DAY, start), amount: Some(Amount(U256::from(10))) }),
            account: None,
            count: None,
            interval: None,
            valid_after: None,
            valid_until: None,
            late_hours,
            ..load(GOOD).unwrap()
        };
        manifest.policy.allow.clear();
        project::complete(&mut manifest).unwrap();
        manifest
    }

    #[test]
    fn every_starting_day_is_paid_in_every_month() {
        for day in 1..=31 {
            // The worst case: a period begins an hour before February's payment.
            let start = NOW + (30 + day.min(28)) * DAY + 13 * HOUR - 60 * DAY;
            let manifest = monthly(day, start, None);
            let times = due_times(&manifest, NOW).unwrap();
            assert_eq!(times.len() as u64, RUNS);
            for (month, time) in (0..).zip(times) {
                let date = DateTime::from_timestamp(time.cast_signed(), 0).unwrap();
                assert_eq!(
                    (date.month0(), u64::from(date.day())),
                    (month % 12, day.min(date.num_days_in_month().into()))
                );
            }
            assert_eq!(
                Vec::from_iter(check(&manifest, NOW).iter().map(|found| found.code)),
                [Code::GrantWait],
                "{day}"
            );
        }
    }

    #[test]
    fn a_script_that_is_due_more_often_than_its_grant_allows_gets_a_warning() {
        let codes = |cron: &str, amount: u8| {
            let mut manifest = monthly(1, NOW, None);
            manifest.triggers[0].cron = Some(cron.into());
            manifest.grant = Some(GrantTable { context: periodic(DAY, NOW), amount: Some(Amount(U256::from(amount))) });
            assert!(manifest.steps.is_empty());
            Vec::from_iter(check(&manifest, NOW).iter().map(|found| found.code))
        };
        assert_eq!(codes("0 * * * *", 10), [Code::GrantTooSmall]);
        assert_eq!(codes("0 9 * * *", 10), []);
        assert_eq!(codes("0 9,15 * * *", 5), []);
        assert_eq!(codes("0 * * * *", 0), []);
    }

    #[test]
    fn shorter_retries_name_the_lost_month() {
        let found = check(&monthly(1, NOW + 13 * HOUR - 29 * DAY, Some(24)), NOW);
        assert!(found[0].problem.contains("2027-03-01 14:00:00 UTC is lost"), "{found:?}");
    }
}
