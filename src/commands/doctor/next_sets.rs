//! Reports how the next operator sets affect a member: a new signer, or its exit. Sets are frozen, so changes at OBLS
//! apply from the next set on, and only this check reports when that is.

use alloy::primitives::Address;
use ditto_chain::bindings::obls::OBLS;
use ditto_core::doctor::Findings;
use ditto_protocol::bls::PublicKey;
use ditto_protocol::operators::{Member, OperatorSet};

use crate::commands::leaving::{Leaving, OblsView};

const SECTION: &str = "operator";
const WHAT: &str = "delegated signer";

/// Compares the signer of a member of `set` with the configured one, and checks whether it stays a member. Returns whether the
/// configured one is neither this set's nor the next one's.
pub async fn examine(
    findings: &mut Findings,
    view: &OblsView<'_>,
    set: &OperatorSet,
    member: &Member,
    signer: Address,
) -> bool {
    let response =
        view.rpc.call(view.obls, &OBLS::operatorOfCall { controller: member.controller }, view.head.hash).await;
    let registration = match response {
        Ok(registration) => registration,
        Err(error) => {
            findings.skip(SECTION, "next operator set", format!("cannot read it from OBLS: {error}"));
            return member.signer != signer;
        }
    };
    let registered = !registration.member.key.is_empty();
    compare_signers(findings, set.id, member.signer, registered.then_some(registration.member.signer), signer);
    let own = &member.key;
    match view.replaced(own, set.id).await {
        Ok(Some(leaving)) => findings.warn(SECTION, "leaving", leaving.to_string(), leaving.advice()),
        Err(error) => findings.skip(SECTION, "leaving", error.to_string()),
        Ok(None) if !registered || !registration.active => {
            let (state, rejoin) = if registered {
                ("inactive", "; `ditto-operator activate --send` keeps it in")
            } else {
                ("deregistered", "")
            };
            let leaving = Leaving::Counted;
            findings.warn(SECTION, "leaving", format!("it is {state}: {leaving}{rejoin}"), leaving.advice());
        }
        Ok(None) => {}
    }
    member.signer != signer && (!registered || registration.member.signer != signer)
}

/// Reports that the configured signer is not the registered one.
pub fn report_wrong_signer(findings: &mut Findings, registered: Address, configured: Address) {
    let detail = format!("registered is {registered}, configured is {configured}: everybody refuses its proposals");
    findings.fail(SECTION, WHAT, detail, "`keys.signer` is the wrong key: restore the registered one.");
}

/// Compares the signer in the set in force, the one registered at OBLS now, and the configured one.
fn compare_signers(
    findings: &mut Findings,
    set: u32,
    in_force: Address,
    upcoming: Option<Address>,
    configured: Address,
) {
    match upcoming {
        Some(next) if in_force != configured && next == configured => {
            let detail = format!(
                "{configured} counts from the next operator set on; set {set} has {in_force}, and others refuse proposals of any other"
            );
            let fix = "Run with the earlier key until the next set is in force; then restart with this one.";
            findings.warn(SECTION, WHAT, detail, fix);
        }
        _ if in_force != configured => report_wrong_signer(findings, in_force, configured),
        Some(next) if next != configured => {
            let detail = format!("it is {configured} in operator set {set}, and {next} from the next one on");
            findings.warn(
                SECTION,
                WHAT,
                detail,
                "Restart the operator with the new key when the next set is in force.",
            );
        }
        _ => {}
    }
}

/// If this key was in the previous set, reports its exit with advice, and returns `true`. `rejoin` is the command that
/// rejoins the next sets.
pub async fn report_exit(
    findings: &mut Findings,
    view: &OblsView<'_>,
    own: &PublicKey,
    current: u32,
    rejoin: &str,
) -> bool {
    let leaving = match view.exit_progress(|member| member.key == *own, current).await {
        Ok(Some((_, leaving))) => leaving,
        Ok(None) => return false,
        Err(error) => {
            findings.skip(SECTION, "leaving", error.to_string());
            // It may be leaving, so the caller must not blame the key.
            return true;
        }
    };
    let rejoin = match leaving {
        Leaving::Over { .. } => format!(" To come back, `ditto-operator {rejoin}`."),
        _ => String::new(),
    };
    findings.wait(SECTION, "registration", leaving.to_string(), &format!("{}{rejoin}", leaving.advice()));
    true
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used)]
    use super::*;
    use ditto_core::doctor::Status;

    #[test]
    fn each_step_of_a_signer_s_change_has_its_own_advice() {
        let (old, new, strange) = (Address::repeat_byte(1), Address::repeat_byte(2), Address::repeat_byte(3));
        for (in_force, upcoming, configured, found) in [
            (old, Some(old), old, None),
            // `set-signer` was sent, and the next set is not in force yet.
            (old, Some(new), old, Some((Status::Warn, "Restart the operator with the new key"))),
            (old, Some(new), new, Some((Status::Warn, "Run with the earlier key until"))),
            // It is in force.
            (new, Some(new), old, Some((Status::Fail, "restore the registered one"))),
            (new, Some(new), new, None),
            (old, Some(old), strange, Some((Status::Fail, "restore the registered one"))),
            // Deregistered: the registration has no signer any more, but the set still votes.
            (old, None, old, None),
        ] {
            let mut findings = Findings::default();
            compare_signers(&mut findings, 4, in_force, upcoming, configured);
            let list = findings.list();
            let (status, fix) = list.first().map(|one| (one.status, one.fix.clone().unwrap())).unzip();
            assert_eq!(status, found.map(|(status, _)| status), "{in_force} {upcoming:?} {configured}");
            assert!(found.is_none_or(|(_, advice)| fix.unwrap().contains(advice)));
        }
    }
}
