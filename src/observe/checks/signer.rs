//! Checks that this operator proposes with the signer that the operator set has for it. With another key, every
//! operator refuses its proposals, and nothing else reveals the mistake: its votes count, and the next rank
//! proposes instead.

use std::time::Duration;

use alloy::primitives::Address;
use ditto_p2p::admission::AcceptedSets;
use ditto_protocol::bls::PublicKey;
use ditto_telemetry::Check;
use tokio_util::sync::CancellationToken;

/// Pause between two checks: sets change rarely.
const CHECK_INTERVAL: Duration = Duration::from_secs(1);

/// Compares the configured signer with the operator set's until `stop`, and reports to `check`.
pub async fn watch(sets: AcceptedSets, key: PublicKey, signer: Address, check: Check, stop: CancellationToken) {
    let mut last_logged = None;
    loop {
        let problem = signer_mismatch(&sets, &key, signer);
        // The check itself logs only a change from ready to not ready.
        if problem != last_logged
            && let Some(problem) = &problem
        {
            tracing::warn!("{problem}");
        }
        last_logged.clone_from(&problem);
        check.set(problem);
        tokio::select! {
            () = stop.cancelled() => return,
            () = tokio::time::sleep(CHECK_INTERVAL) => {}
        }
    }
}

/// The problem, if the current set has another signer.
fn signer_mismatch(sets: &AcceptedSets, key: &PublicKey, signer: Address) -> Option<String> {
    let accepted = sets.get();
    let set = accepted.current()?;
    let (_, member) = set.by_key(key)?;
    (member.signer != signer).then(|| {
        format!(
            "`keys.signer` is {signer}, but operator set {} has {} for this operator: every operator refuses its proposals. Use the key of \
             the latter; one that was changed with `set-signer` counts from the next set on",
            set.id, member.signer
        )
    })
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used)]
    use std::sync::Arc;

    use alloy::primitives::B256;
    use ditto_protocol::bls::SecretKey;
    use ditto_protocol::operators::{Member, OperatorSet};

    use super::*;

    #[test]
    fn only_a_member_whose_signer_differs_from_the_set_is_warned() {
        let key = |n: u8| SecretKey::derive(&[n; 32]).unwrap().public();
        let (own, old) = (Address::repeat_byte(1), Address::repeat_byte(2));
        let set = |id, signer| {
            let member = Member { controller: Address::ZERO, signer, power: 1, key: key(1) };
            Arc::new(OperatorSet::new(id, vec![member], B256::ZERO))
        };
        let sets = AcceptedSets::new();
        assert_eq!(signer_mismatch(&sets, &key(1), own), None, "no set is known yet");
        sets.replace(vec![set(1, old)]);
        let problem = signer_mismatch(&sets, &key(1), own).unwrap();
        assert!(
            problem.contains(&own.to_string()) && problem.contains(&old.to_string()) && problem.contains("set 1"),
            "{problem}"
        );
        assert_eq!(signer_mismatch(&sets, &key(2), own), None, "an operator outside the set proposes nothing");
        sets.replace(vec![set(2, own)]);
        assert_eq!(signer_mismatch(&sets, &key(1), own), None);
    }
}
