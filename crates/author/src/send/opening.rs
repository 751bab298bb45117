//! Opens the account's session, or changes its policy, limits or end.

use alloy::primitives::Uint;
use alloy::sol_types::SolCall;
use ditto_chain::bindings::validator_module::DittoValidatorModule::{
    Limits, Session, enableSessionCall, enableSessionWithLimitsCall,
};

use crate::model::session::{NEVER, Opening};
use crate::send::onchain::OnChain;
use crate::send::plan::Target;

/// Seconds for which a session outlasts its workflow: an operation of the last slot may still be in flight then. This
/// is several times what it takes on any network.
const OUTLASTS: u64 = 3_600;

/// The end of a session for workflows that are valid until these times; zero if one of them has no end.
pub(crate) fn end(valid_until: impl Iterator<Item = u64>) -> u64 {
    let mut last: u64 = 0;
    for until in valid_until {
        if until == 0 {
            return 0;
        }
        last = last.max(until);
    }
    if last == 0 { 0 } else { last + OUTLASTS }
}

/// The beginning of a session that keeps its pause, if it has one, and ends at `until`.
fn begin(session: &Session, now: u64, until: u64) -> u64 {
    let latest = if until == 0 { NEVER } else { until };
    match Opening::of(session, now) {
        Opening::Paused(None) => latest,
        Opening::Paused(Some(begin)) => begin.min(latest),
        Opening::Open(_) | Opening::Ended(_) => 0,
    }
}

/// The existing session, unless it has ended. It may be paused.
pub(crate) fn open_session(found: &OnChain) -> Option<&Session> {
    found.session.as_ref().filter(|session| Opening::of(session, found.now).goes_on())
}

/// The account's call to its module, and its purpose; `None` if the session is already as wanted, with its end at
/// `until`. Enabling a session again keeps its limits, so the caller removes them first if it [`loses_limits`].
/// A session that is not open begins at `earliest`, or else at once.
pub(crate) fn opening(
    limits: Option<&Limits>,
    found: &OnChain,
    wanted: &Target,
    until: u64,
    earliest: Option<u64>,
) -> Option<(Vec<u8>, &'static str)> {
    // An ended session is opened again. A paused one stays paused.
    let open = open_session(found);
    let has_end = open.is_some_and(|session| session.validUntil.to::<u64>() == until);
    let has_policy = found.session.as_ref().is_some_and(|session| session.policyHash == wanted.policy_hash);
    let has_limits = limits == Some(&found.limits).filter(|limits| !limits.rules.is_empty());
    if has_policy && has_limits && has_end {
        return None;
    }
    let what = match (&found.session, has_policy, has_limits) {
        _ if loses_limits(limits, found) => "open the session again, without its limits",
        (Some(_), true, true) if open.is_some() => "give the session its new end",
        (Some(_), true, true) => "open the session again",
        (None, ..) if limits.is_some() => "open the session, with its limits",
        (None, ..) => "open the session",
        (Some(_), true, _) => "give the session its new limits",
        (Some(_), false, true) => "give the session its new policy",
        (Some(_), false, false) => "give the session its new policy and limits",
    };
    let session = Session {
        sessionKey: wanted.session_key,
        validAfter: Uint::from(open.map_or(earliest.unwrap_or_default(), |session| begin(session, found.now, until))),
        validUntil: Uint::from(until),
        policyHash: wanted.policy_hash,
    };
    let data = match limits.cloned() {
        Some(limits) => enableSessionWithLimitsCall { session, limits }.abi_encode(),
        None => enableSessionCall { session }.abi_encode(),
    };
    Some((data, what))
}

/// Whether the session has limits, and should have none.
pub(crate) fn loses_limits(wanted: Option<&Limits>, found: &OnChain) -> bool {
    wanted.is_none() && !found.limits.rules.is_empty()
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used)]

    use alloy::primitives::{Address, B256, U256};
    use ditto_chain::bindings::registry::WorkflowRegistry;

    use super::*;
    use crate::fixtures::{GOOD, load};

    const POLICY: B256 = B256::repeat_byte(1);

    fn target() -> Target {
        let workflow = WorkflowRegistry::Workflow {
            account: Address::ZERO,
            codeHash: B256::ZERO,
            sessionKey: Address::ZERO,
            triggers: Vec::new(),
            args: Vec::new().into(),
            validAfter: Uint::ZERO,
            validUntil: Uint::ZERO,
        };
        Target::for_session(Address::repeat_byte(7), POLICY, workflow)
    }

    fn chain(policy: Option<B256>, limits: Limits) -> OnChain {
        let session = policy.map(|policy| Session {
            sessionKey: Address::repeat_byte(7),
            validAfter: Uint::ZERO,
            validUntil: Uint::ZERO,
            policyHash: policy,
        });
        let deposit = U256::ZERO;
        let balance = U256::ZERO;
        let now = 1_000;
        let earlier = Vec::new();
        let others = Vec::new();
        let cancelled = None;
        OnChain {
            now,
            has_code: true,
            has_policy: true,
            session,
            limits,
            charges_reverts: false,
            deposit,
            balance,
            earlier,
            others,
            cancelled,
            earlier_successes: Default::default(),
            suspended: Vec::new(),
        }
    }

    fn none() -> Limits {
        Limits { rules: Vec::new(), budgets: Vec::new() }
    }

    #[test]
    fn without_limits_nothing_is_new() {
        let (data, what) = opening(None, &chain(None, none()), &target(), 0, None).unwrap();
        assert_eq!((data.get(..4).unwrap(), what), (&enableSessionCall::SELECTOR[..], "open the session"));
        assert_eq!(opening(None, &chain(Some(POLICY), none()), &target(), 0, None), None);
        let (_, what) = opening(None, &chain(Some(B256::ZERO), none()), &target(), 0, None).unwrap();
        assert_eq!(what, "give the session its new policy");
    }

    #[test]
    fn a_pause_outlasts_an_edit_and_an_ended_session_does_not() {
        let with = |policy, (after, until): (u64, u64), wanted| {
            let mut found = chain(Some(policy), none());
            let session = found.session.as_mut().unwrap();
            session.validAfter = Uint::from(after);
            session.validUntil = Uint::from(until);
            opening(None, &found, &target(), wanted, None).map(|(data, what)| {
                let sent = enableSessionCall::abi_decode(&data).unwrap().session;
                (sent.validAfter.to::<u64>(), sent.validUntil.to::<u64>(), what)
            })
        };
        assert_eq!(with(POLICY, (5_000, 0), 0), None, "paused");
        assert_eq!(with(B256::ZERO, (5_000, 9_000), 9_000), Some((5_000, 9_000, "give the session its new policy")));
        assert_eq!(with(POLICY, (0, 1_000), 0), Some((0, 0, "open the session again")));
        let new_end = "give the session its new end";
        assert_eq!(with(POLICY, (0, 0), 9_000), Some((0, 9_000, new_end)), "a session without an end gets one");
        assert_eq!(with(POLICY, (NEVER, 0), 9_000), Some((9_000, 9_000, new_end)), "paused until somebody resumes it");
        assert_eq!(with(POLICY, (9_000, 9_000), 0), Some((NEVER, 0, new_end)), "paused until somebody resumes it");
        assert_eq!(with(POLICY, (5_000, 0), 4_000), Some((4_000, 4_000, new_end)), "a session begins before it ends");
    }

    #[test]
    fn a_closed_session_begins_again_after_the_operations_in_flight() {
        let (data, _) = opening(None, &chain(None, none()), &target(), 0, Some(1_014)).unwrap();
        assert_eq!(enableSessionCall::abi_decode(&data).unwrap().session.validAfter.to::<u64>(), 1_014);
    }

    #[test]
    fn a_session_ends_after_the_last_of_its_workflows() {
        let end = |until: &[u64]| end(until.iter().copied());
        assert_eq!([end(&[]), end(&[0]), end(&[500, 0])], [0; 3]);
        assert_eq!(end(&[900, 500]), 900 + OUTLASTS);
    }

    #[test]
    fn limits_are_set_once_and_replaced_when_they_change() {
        let encode = |text: &str| crate::model::limits::from_policy(&load(text).unwrap()).unwrap().encoded;
        let bounded = encode(&GOOD.replace("[network]", "where.amount = { max = 5 }\n[network]"));
        let plain = encode(GOOD);

        let (data, what) = opening(Some(&bounded), &chain(None, none()), &target(), 0, None).unwrap();
        assert_eq!(what, "open the session, with its limits");
        let sent = enableSessionWithLimitsCall::abi_decode(&data).unwrap();
        assert_eq!((sent.session.policyHash, sent.limits.rules.len()), (POLICY, 2));
        let there = chain(Some(POLICY), sent.limits.clone());
        assert_eq!(opening(Some(&bounded), &there, &target(), 0, None), None, "equal limits need no change");
        let (_, what) = opening(Some(&bounded), &chain(Some(POLICY), none()), &target(), 0, None).unwrap();
        assert_eq!(what, "give the session its new limits");

        assert!(loses_limits(None, &there) && opening(None, &there, &target(), 0, None).is_some());
        // Limits that were removed from the manifest are also removed from the chain.
        let (data, what) = opening(Some(&plain), &there, &target(), 0, None).unwrap();
        assert_eq!(what, "give the session its new limits");
        let relaxed = enableSessionWithLimitsCall::abi_decode(&data).unwrap().limits;
        assert!(relaxed.rules.iter().all(|rule| rule.arguments.is_empty() && rule.budget == 0));
        assert_eq!(opening(Some(&plain), &chain(Some(POLICY), relaxed), &target(), 0, None), None);
    }
}
