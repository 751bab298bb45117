//! Warns while this operator is suspended as a performer, because a quorum rejected most of its proposals. It still
//! votes, so nothing else shows that it loses turns.

use std::time::Duration;

use chrono::DateTime;
use ditto_p2p::admission::AcceptedSets;
use ditto_protocol::bls::PublicKey;
use ditto_telemetry::Check;
use tokio_util::sync::CancellationToken;

/// Interval between two checks: a suspension lasts for many slots.
const CHECK_INTERVAL: Duration = Duration::from_secs(1);

/// Reports to `check`, until `stop`.
pub async fn watch(sets: AcceptedSets, key: PublicKey, check: Check, stop: CancellationToken) {
    loop {
        match suspension_warning(&sets, &key) {
            Some(why) => check.warn(why),
            None => check.ready(),
        }
        tokio::select! {
            () = stop.cancelled() => return,
            () = tokio::time::sleep(CHECK_INTERVAL) => {}
        }
    }
}

/// The warning, if this operator is suspended.
fn suspension_warning(sets: &AcceptedSets, key: &PublicKey) -> Option<String> {
    let accepted = sets.get();
    let set = accepted.current()?;
    let (index, _) = set.by_key(key)?;
    let until = *set.resting().get(&index)?;
    let until = DateTime::from_timestamp(i64::try_from(until).ok()?, 0)?.format("%Y-%m-%d %H:%M:%S UTC");
    Some(format!(
        "this operator is suspended as a performer until {until}, because a quorum rejected most of its proposals. Its votes \
         count. Its endpoints may have lied to it, or its release differ from others'"
    ))
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used)]
    use std::sync::Arc;

    use ditto_fixtures::{controller, operator_set, secret};

    use super::*;

    #[test]
    fn only_a_suspended_operator_is_warned_with_the_end_time() {
        let (sets, own) = (AcceptedSets::new(), secret(1).public());
        assert_eq!(suspension_warning(&sets, &own), None, "no set is known yet");
        let set = operator_set(&[1; 3]);
        sets.replace(vec![Arc::new(set.with_resting(&[(controller(1), 1_800_000_000)].into()))]);
        let message = suspension_warning(&sets, &own).unwrap();
        assert!(message.contains("2027-01-15 08:00:00 UTC"), "{message}");
        assert_eq!(suspension_warning(&sets, &secret(2).public()), None);
        sets.replace(vec![Arc::new(set)]);
        assert_eq!(suspension_warning(&sets, &own), None, "it is over");
    }
}
