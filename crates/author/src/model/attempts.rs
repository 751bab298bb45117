//! Room for retries in daily budgets.
//!
//! The module charges a budget in validation, so an operation that reverts spends it too. The chain cannot reserve room
//! for retries: successful runs could use it as well. So a written `per_day` is never raised, and a generated one only
//! if the triggers limit the runs.

use crate::model::due::DAY;
use crate::model::manifest::Manifest;

/// Whether a schedule names at most one time of the day.
#[must_use]
pub(crate) fn is_daily_at_most(cron: &str) -> bool {
    let is_number = |field: &str| field.parse::<u8>().is_ok();
    match Vec::from_iter(cron.split_whitespace())[..] {
        [minute, hour, _, _, _] => is_number(minute) && is_number(hour),
        [name] => !name.eq_ignore_ascii_case("@hourly"),
        _ => false,
    }
}

/// Whether at most one run becomes due in a day, whatever the budgets allow.
#[must_use]
pub(crate) fn is_paced(manifest: &Manifest) -> bool {
    let has_daily_schedule = manifest.triggers.iter().filter_map(|table| table.cron.as_deref()).any(is_daily_at_most);
    !manifest.overlap && (has_daily_schedule || manifest.count == Some(1) || manifest.interval >= Some(DAY))
}

/// The attempts for which a generated budget has room.
pub(crate) fn generated(manifest: &Manifest) -> u8 {
    if is_paced(manifest) { manifest.attempts.map_or(1, u8::from) } else { 1 }
}

/// One warning for each daily budget with room for fewer attempts than the manifest states.
pub(crate) fn shortfalls(manifest: &Manifest) -> Vec<String> {
    let Some(stated) = manifest.attempts else { return Vec::new() };
    let mut warnings = Vec::new();
    for allow in &manifest.policy.allow {
        let Some(budget) = &allow.budget else { continue };
        let Some(day) = budget.per_day else { continue };
        let run = budget.per_run.unwrap_or(day).0;
        let needed = run.saturating_mul(alloy::primitives::U256::from(stated.get()));
        if needed <= day.0 {
            continue;
        }
        let remedy = if is_paced(manifest) {
            format!("Write `per_run = \"{run}\", per_day = \"{needed}\"`")
        } else {
            format!(
                "The workflow can be due several times a day, so a higher budget would also pay for more runs. Set \
                 `interval = {DAY}` to prevent that, or lower `attempts`"
            )
        };
        let allowed = day.0 / run;
        warnings.push(format!(
            "`attempts` is {stated}, but the daily budget for {} allows {allowed}. {remedy}",
            allow.target
        ));
    }
    warnings
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used)]

    use super::*;
    use crate::fixtures::{GOOD, load};
    use crate::model::limits;

    fn hourly(top: &str, budget: &str) -> Manifest {
        let budget = format!("budget = {{ amount = 'amount', {budget} }}\n[network]");
        load(&format!("{top}\n{}", GOOD.replace("[network]", &budget))).unwrap()
    }

    #[test]
    fn only_one_time_of_the_day_is_a_pace() {
        assert_eq!(["0 9 L * *", "17 9 * * MON", "@monthly"].map(is_daily_at_most), [true; 3]);
        assert_eq!(["* 9 L * *", "0 9,17 * * *", "0 */12 * * *", "@hourly", ""].map(is_daily_at_most), [false; 5]);
    }

    #[test]
    fn a_budget_that_sets_the_pace_gets_no_room() {
        let room = |top| generated(&hourly(&format!("attempts = 5\n{top}"), "per_day = 1"));
        assert_eq!(["count = 1", "interval = 86400"].map(room), [5; 2]);
        assert_eq!(["", "count = 2", "interval = 3600", "count = 1\noverlap = true"].map(room), [1; 4]);
    }

    #[test]
    fn a_written_budget_is_checked_but_never_raised() {
        let stated = |budget| hourly("attempts = 3\ncount = 1", budget);
        let short = "per_run = 10, per_day = 29";
        assert!(shortfalls(&stated(short))[0].ends_with("allows 2. Write `per_run = \"10\", per_day = \"30\"`"));
        for enough in [stated("per_run = 10, per_day = 30"), stated("per_run = 10"), hourly("", short)] {
            assert!(shortfalls(&enough).is_empty());
        }
        let encoded = |manifest| limits::explicit(&manifest).unwrap().unwrap().encoded;
        assert_eq!(encoded(stated(short)), encoded(hourly("", short)));
    }
}
