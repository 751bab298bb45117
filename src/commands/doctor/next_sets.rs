//! Reports how the next operator sets affect a member: a new signer, or its exit. Sets are frozen, so changes at OBLS
//! apply from the next set on, and only this check reports when that is.

use alloy::primitives::Address;
use ditto_chain::bindings::obls::OBLS;
use ditto_protocol::bls::PublicKey;
use ditto_protocol::operators::{Member, OperatorSet};
use ditto_service::doctor::Findings;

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
    use alloy::primitives::aliases::U96;
    use alloy::primitives::{B256, Bytes, U256};
    use alloy::sol_types::{SolCall, SolValue};
    use ditto_chain::{Head, SetReader};
    use ditto_protocol::bls::SecretKey;
    use ditto_service::doctor::Status;
    use serde_json::{Value, json};

    use super::*;
    use crate::duties::stake::scripted::{Script, node};

    /// An OBLS whose previous set has this key as its only member, and is no longer accepted.
    struct Obls {
        key: Bytes,
        /// The selector of the call that fails.
        failing: Option<[u8; 4]>,
    }

    impl Script for Obls {
        fn answer(&mut self, method: &str, params: &Value) -> Result<Value, &'static str> {
            if method != "eth_call" {
                return Ok(json!({ "number": "0x1", "hash": B256::ZERO, "timestamp": "0x1" }));
            }
            let data: Bytes = serde_json::from_value(params[0]["data"].clone()).unwrap();
            let selector = *data.first_chunk::<4>().unwrap();
            if self.failing == Some(selector) {
                return Err("internal error");
            }
            let encoded = match selector {
                OBLS::isAcceptedCall::SELECTOR => false.abi_encode(),
                OBLS::setOfCall::SELECTOR => OBLS::setOfCall::abi_encode_returns(&OBLS::Set {
                    createdAtBlock: 1,
                    supersededAt: 0,
                    size: 1,
                    totalPower: U96::from(5),
                    keys: Vec::new(),
                    randomness: B256::ZERO,
                }),
                OBLS::jailedOfCall::SELECTOR => OBLS::jailedOfCall::abi_encode_returns(&vec![U256::ZERO]),
                OBLS::membersOfCall::SELECTOR => OBLS::membersOfCall::abi_encode_returns(&vec![OBLS::Member {
                    controller: Address::repeat_byte(1),
                    signer: Address::repeat_byte(2),
                    power: U96::from(5),
                    key: self.key.clone(),
                }]),
                other => panic!("{other:?}"),
            };
            Ok(json!(Bytes::from(encoded)))
        }
    }

    #[tokio::test]
    async fn unreadable_sets_are_no_reason_to_stop_the_operator() {
        let secret = SecretKey::derive(&[1; 32]).unwrap();
        let own = secret.public();
        let report = async |failing: Option<[u8; 4]>| {
            let (rpc, _) = node(1, Obls { key: own.to_eip2537().to_vec().into(), failing });
            let obls = Address::repeat_byte(3);
            let sets = SetReader::new(rpc.clone(), obls, 0);
            let head = Head { number: 9, hash: B256::ZERO, parent: B256::ZERO, timestamp: 9, base_fee: 0 };
            let view = OblsView { rpc: &rpc, obls, sets: &sets, head: &head };
            let mut findings = Findings::default();
            assert!(report_exit(&mut findings, &view, &own, 2, "register").await);
            let mut list = findings.list();
            assert_eq!(list.len(), 1, "{list:?}");
            list.remove(0)
        };
        assert!(report(None).await.fix.unwrap().starts_with("Stop the service"));
        for failing in [OBLS::membersOfCall::SELECTOR, OBLS::jailedOfCall::SELECTOR, OBLS::isAcceptedCall::SELECTOR] {
            let finding = report(Some(failing)).await;
            assert_eq!(finding.status, Status::Skip);
            assert!(finding.detail.contains("internal error"), "{finding:?}");
            assert_eq!(finding.fix, None);
        }
    }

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
