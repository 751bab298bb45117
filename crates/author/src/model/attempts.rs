//! Room for retries in a payroll's daily budget.
//!
//! Modules up to release 1.0.0-rc.3 charge a budget in validation, so an operation that reverts spends it too. The chain
//! cannot reserve room for retries: successful runs could use it as well. So only a generated budget gets room, and only if
//! the triggers limit the runs.

use alloy::primitives::U256;
use ditto_workflow::registry::REVERTS;

use crate::model::amount::Amount;
use crate::model::due::DAY;
use crate::model::manifest::Manifest;

/// Whether a schedule names at most one time of the day.
fn is_daily_at_most(cron: &str) -> bool {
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

/// Raises the generated budgets for a module that charges reverted runs. By default, they then allow as many attempts as
/// operators make before they suspend a workflow.
pub(crate) fn leave_room(manifest: &mut Manifest) {
    if !is_paced(manifest) {
        return;
    }
    let attempts = manifest.attempts.map_or(U256::from(REVERTS), |stated| U256::from(stated.get()));
    let budgets = manifest.policy.allow.iter_mut().filter_map(|allow| allow.budget.as_mut());
    for budget in budgets.filter(|budget| budget.is_generated) {
        budget.per_day = budget.per_run.map(|run| Amount(run.0.saturating_mul(attempts)));
    }
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used)]

    use super::*;
    use crate::fixtures::{GOOD, load};

    #[test]
    fn only_one_time_of_the_day_is_a_pace() {
        assert_eq!(["0 9 L * *", "17 9 * * MON", "@monthly"].map(is_daily_at_most), [true; 3]);
        assert_eq!(["* 9 L * *", "0 9,17 * * *", "0 */12 * * *", "@hourly", ""].map(is_daily_at_most), [false; 5]);
    }

    #[test]
    fn a_count_or_an_interval_paces_an_hourly_schedule() {
        let paces = |top| is_paced(&load(&format!("{top}\n{GOOD}")).unwrap());
        assert_eq!(["count = 1", "interval = 86400"].map(paces), [true; 2]);
        assert_eq!(["", "count = 2", "interval = 3600", "count = 1\noverlap = true"].map(paces), [false; 4]);
    }
}
