//! Warns while this operator rests from performing, because a quorum rejected most of what it proposed. It still votes, so
//! nothing else shows that it loses turns.

use std::time::Duration;

use chrono::DateTime;
use ditto_core::telemetry::Check;
use ditto_p2p::admission::AcceptedSets;
use ditto_protocol::bls::PublicKey;
use tokio_util::sync::CancellationToken;

/// Pause between two checks: a rest lasts for many slots.
const LOOK: Duration = Duration::from_secs(1);

/// Reports to `check`, until `stop`.
pub async fn watch(sets: AcceptedSets, key: PublicKey, check: Check, stop: CancellationToken) {
    loop {
        match resting(&sets, &key) {
            Some(why) => check.warn(why),
            None => check.ready(),
        }
        tokio::select! {
            () = stop.cancelled() => return,
            () = tokio::time::sleep(LOOK) => {}
        }
    }
}

/// Why others perform in this operator's place, if they do.
fn resting(sets: &AcceptedSets, key: &PublicKey) -> Option<String> {
    let accepted = sets.get();
    let set = accepted.current()?;
    let until = *set.resting().get(&set.by_key(key)?.0)?;
    let until = DateTime::from_timestamp(i64::try_from(until).ok()?, 0)?.format("%Y-%m-%d %H:%M:%S UTC");
    Some(format!(
        "others perform in this operator's place until {until}, because a quorum rejected most of what it proposed. Its votes \
         count. Its endpoints may have lied to it, or its release differ from others'"
    ))
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used)]
    use std::sync::Arc;

    use ditto_testing::{controller, operator_set, secret};

    use super::*;

    #[test]
    fn who_rests_is_told_until_when_and_nobody_else_is() {
        let (sets, own) = (AcceptedSets::new(), secret(1).public());
        assert_eq!(resting(&sets, &own), None, "no set is known yet");
        let set = operator_set(&[1; 3]);
        sets.replace(vec![Arc::new(set.with_resting(&[(controller(1), 1_800_000_000)].into()))]);
        let told = resting(&sets, &own).unwrap();
        assert!(told.contains("2027-01-15 08:00:00 UTC"), "{told}");
        assert_eq!(resting(&sets, &secret(2).public()), None);
        sets.replace(vec![Arc::new(set)]);
        assert_eq!(resting(&sets, &own), None, "it is over");
    }
}
