//! Formats a published workflow's due times as its schedule names them.

use ditto_workflow::registry::triggers::Trigger;

use crate::model::due;
use crate::model::units::date;

/// The schedules among a workflow's triggers.
#[derive(Clone, Debug, Default)]
pub(crate) struct DueDates(Vec<Trigger>);

impl DueDates {
    pub(crate) fn new(mut triggers: Vec<Trigger>) -> Self {
        triggers.retain(Trigger::is_cron);
        Self(triggers)
    }

    /// The due time of the slot that begins at `start`. A slot may begin before its scheduled minute, so a schedule
    /// rounds up.
    pub(crate) fn seconds(&self, start: i64) -> u64 {
        start.unsigned_abs().next_multiple_of(if self.0.is_empty() { 1 } else { 60 })
    }

    /// Formats that due time in UTC and in the schedule's zone.
    pub(crate) fn in_words(&self, start: i64) -> String {
        let due = self.seconds(start);
        let local = due::zoned(&self.0).and_then(|calendar| {
            let local = due::wall_clock(calendar, i64::try_from(due).ok()?)?;
            Some(format!(" ({} in {})", local.format("%a %H:%M"), calendar.zone()))
        });
        date(due) + &local.unwrap_or_default()
    }
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used)]

    use alloy::sol_types::SolValue;
    use ditto_workflow::registry::triggers::{KIND_CRON, KIND_INTERVAL};

    use super::*;

    #[test]
    fn a_slot_that_begins_early_shows_the_scheduled_minute_in_its_zone() {
        // One second before 2023-11-14 23:00:00 UTC, a Tuesday.
        let shown =
            |kind, data: &[u8]| DueDates::new(vec![Trigger::parse(kind, data).unwrap()]).in_words(1_700_002_799);
        assert_eq!(shown(KIND_CRON, b"0 8 * * *@Asia/Tokyo"), "2023-11-14 23:00:00 UTC (Wed 08:00 in Asia/Tokyo)");
        assert_eq!(shown(KIND_CRON, b"0 23 * * *"), "2023-11-14 23:00:00 UTC");
        assert_eq!(shown(KIND_CRON, b"0 23 14,L * *@UTC"), "2023-11-14 23:00:00 UTC");
        assert_eq!(shown(KIND_INTERVAL, &(1_u64, 0_u64).abi_encode()), "2023-11-14 22:59:59 UTC");
    }
}
