//! Converts a trigger's `every` from a duration into slots.
//!
//! A command may replace the manifest's network after loading it, so the manifest also keeps the durations.
//!
//! A duration is rounded up to whole slots, with a warning, and takes no `phase`. `publish` needs the network's slots
//! for that. Without them, `check` and `run` assume 12 seconds.

use ditto_config::duration_seconds;
use ditto_protocol::clock::SlotSchedule;
use serde_json::{Map, Value};

use super::{Manifest, ManifestError};

/// Ethereum's slots stand in for those of an unknown network, in commands that publish nothing.
const ASSUMED_SLOT_SECONDS: u64 = 12;

/// Replaces each duration by a number, and returns the value of [`Manifest::every_seconds`]. The numbers become slots with
/// [`Manifest::set_network`].
pub(crate) fn take(manifest: &mut Map<String, Value>) -> Result<Vec<Option<u64>>, ManifestError> {
    let mut durations = Vec::new();
    let Some(Value::Array(triggers)) = manifest.get_mut("triggers") else { return Ok(durations) };
    for (index, trigger) in triggers.iter_mut().enumerate() {
        let has_phase = !trigger["phase"].is_null();
        let Some(every) = trigger.get_mut("every").filter(|every| !every.is_null()) else { continue };
        let Some(text) = every.as_str() else {
            durations.push(None);
            continue;
        };
        if has_phase {
            let problem = "it counts slots, whose length depends on the network: remove it, or write `every` as a number \
                           of slots";
            return Err(ManifestError::new(format!("triggers[{index}].phase"), problem));
        }
        let seconds = duration_seconds(text.trim()).ok_or_else(|| {
            let problem = "write a whole number with one unit, such as \"90s\", \"5m\", \"2h\" or \"7d\", or a number of \
                           slots without quotation marks";
            ManifestError::new(format!("triggers[{index}].every"), problem)
        })?;
        *every = seconds.into();
        durations.push(Some(seconds));
    }
    Ok(durations)
}

impl Manifest {
    /// Sets the network's slots, and converts the durations into them. They are rounded up, so that the workflow never runs
    /// more often than its author wrote.
    pub fn set_network(&mut self, network: Option<SlotSchedule>) {
        self.network = network;
        let slot_seconds = slot_seconds(self);
        let periods = self.triggers.iter_mut().filter_map(|table| table.every.as_mut());
        for (slots, seconds) in periods.zip(&self.every_seconds) {
            if let Some(seconds) = seconds {
                *slots = seconds.div_ceil(slot_seconds);
            }
        }
    }
}

fn slot_seconds(manifest: &Manifest) -> u64 {
    manifest.network.map_or(ASSUMED_SLOT_SECONDS, |network| network.slot_seconds.max(1))
}

/// Refuses to publish a duration that was converted with assumed slots.
pub(crate) fn check_known(manifest: &Manifest) -> Result<(), ManifestError> {
    if manifest.network.is_none() && manifest.every_seconds.iter().any(Option::is_some) {
        let problem = "`every` is a duration, and the length of the network's slots is unknown: add this table, or pass \
                       `--network FILE`";
        return Err(ManifestError::new("network", problem));
    }
    Ok(())
}

/// Warnings about the durations that are no whole number of slots.
pub(crate) fn rounded(manifest: &Manifest) -> Vec<String> {
    let slot = slot_seconds(manifest);
    let inexact = manifest.every_seconds.iter().flatten().filter(|seconds| !seconds.is_multiple_of(slot));
    let warning = |seconds: &u64| {
        let period = seconds.div_ceil(slot).saturating_mul(slot);
        format!("`every`: with slots of {slot} seconds, the period is {period} seconds instead of {seconds}")
    };
    inexact.map(warning).collect()
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used)]

    use super::*;
    use crate::fixtures::{GOOD, load};
    use crate::model::project::complete;

    /// On a network with slots of two seconds.
    fn every(value: &str) -> Result<Manifest, String> {
        load(&GOOD.replace("cron = \"0 * * * *\"", &format!("every = {value}")))
    }

    #[test]
    fn a_duration_becomes_slots() {
        for (written, slots) in [("'90s'", 45), ("'5m'", 150), ("'2 hours'", 3_600), ("'7d'", 302_400), ("30", 30)] {
            let manifest = every(written).unwrap();
            assert_eq!(manifest.triggers[0].every, Some(slots), "{written}");
            assert!(rounded(&manifest).is_empty());
        }
        for wrong in ["'5'", "'1.5h'", "'1h30m'", "'-5m'", "'5M'", "'99999999999999999d'"] {
            assert!(every(wrong).unwrap_err().contains("triggers[0].every"), "{wrong}");
        }
    }

    #[test]
    fn a_phase_needs_a_number_of_slots() {
        assert!(every("'1m'\nphase = 4").unwrap_err().contains("triggers[0].phase"));
        assert_eq!(every("30\nphase = 4").unwrap().triggers[0].phase, Some(4));
    }

    #[test]
    fn a_duration_is_rounded_up_with_a_warning() {
        let manifest = every("'5s'").unwrap();
        assert_eq!(manifest.triggers[0].every, Some(3));
        assert!(rounded(&manifest)[0].ends_with("the period is 6 seconds instead of 5"));
    }

    #[test]
    fn only_durations_follow_another_network() {
        let triggers = "cron = '0 9 30L * *'\n[[triggers]]\nevery = 7\n[[triggers]]\nevery = '1m'";
        let mut manifest = load(&GOOD.replace("cron = \"0 * * * *\"", triggers)).unwrap();
        complete(&mut manifest).unwrap();
        manifest.set_network(Some(SlotSchedule { genesis_seconds: 0, slot_seconds: 12 }));
        assert_eq!(Vec::from_iter(manifest.triggers.iter().map(|table| table.every)), [None, None, Some(7), Some(5)]);
    }

    #[test]
    fn a_duration_is_not_published_without_a_network() {
        let without_network = |written| {
            let mut manifest = every(written).unwrap();
            check_known(&manifest).unwrap();
            manifest.set_network(None);
            check_known(&manifest)
        };
        assert_eq!(without_network("'1m'").unwrap_err().key, "network");
        without_network("5").unwrap();
    }
}
