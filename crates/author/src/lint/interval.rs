//! Finds an `interval` that is meant as a safeguard for a schedule, but drops some of its runs.

use ditto_workflow::registry::triggers::{KIND_CRON, KIND_INTERVAL, Trigger};

use crate::model::manifest::Manifest;
use crate::model::publication::Validity;
use crate::model::{due, publication};

/// Due times that are compared: enough for a monthly schedule to include a February.
const DUE_TIMES: usize = 14;

/// The warning for the due times after `now`.
pub(crate) fn warning(manifest: &Manifest, now: u64) -> Option<String> {
    let interval = manifest.interval?;
    let mut schedules = publication::triggers(manifest).ok()?;
    schedules.retain(|trigger| matches!(trigger.kind, KIND_CRON | KIND_INTERVAL));
    let times_from = |start| due::next_unpublished(&schedules, Validity::default(), manifest.network, start, DUE_TIMES);
    let mut times = times_from(now)?;
    // A search covers one year, which has only eleven gaps between monthly runs.
    times.extend(times_from(times.last()?.1.timestamp().unsigned_abs() + 1)?);
    // Operators do not count an hour that the clocks skip against the interval.
    let calendar = schedules.iter().find_map(|one| match Trigger::parse(one.kind, &one.data) {
        Ok(Trigger::Calendar(calendar)) if !manifest.overlap => Some(calendar),
        _ => None,
    });
    let gap = |pair: &[due::DueSlot]| {
        let [earlier, later] = [0, 1].map(|index| pair[index].1.timestamp().unsigned_abs());
        let skipped = calendar
            .as_ref()
            .map(|calendar| calendar.skipped_between(earlier.next_multiple_of(60), later.next_multiple_of(60)));
        (later - earlier + skipped.unwrap_or(0), pair[1].1)
    };
    let gaps: Vec<_> = times.windows(2).map(gap).collect();
    let shortest = gaps.iter().min()?.0;
    let longest = gaps.iter().max()?.0;
    let remedy = format!("Remove it, or write {}", shortest / 2);
    if interval > longest {
        // It thins the schedule out on purpose.
        return None;
    }
    if let Some((_, dropped)) = gaps.iter().find(|(gap, _)| *gap < interval) {
        return Some(format!(
            "`interval`: some scheduled runs are only {shortest} seconds apart, so the one at {dropped} is dropped. {remedy}"
        ));
    }
    let slack = shortest - interval;
    // With `overlap`, the interval counts from the last run instead of its due time.
    (manifest.overlap && slack <= shortest / 10).then(|| {
        format!("`interval`: a run that is more than {slack} seconds late drops the next scheduled one. {remedy}")
    })
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used)]

    use super::*;
    use crate::fixtures::{GOOD, load};

    fn check(cron: &str, interval: u64, overlap: bool) -> Option<String> {
        let manifest =
            Manifest { interval: Some(interval), overlap, ..load(&GOOD.replace("0 * * * *", cron)).unwrap() };
        // 10 February 2027.
        warning(&manifest, 1_802_217_600)
    }

    #[test]
    fn an_interval_that_drops_runs_is_reported() {
        assert!(check("17 9 * * *", 86_400, true).unwrap().contains("drops the next"));
        assert!(check("0 9 1 * *", 30 * 86_400, false).unwrap().contains("2028-03-01"));
        assert_eq!(check("17 9 * * *", 86_400, false), None);
        assert_eq!(check("17 9 * * *", 43_200, true), None);
        assert_eq!(check("17 9 * * MON", 10 * 86_400, true), None, "every other week");
    }
}
