//! Checks this operator's membership: whether it is registered, in the set, with which power, and whether
//! it can pay for a transaction.

use std::sync::Arc;

use alloy::primitives::{Address, B256, U256};
use ditto_chain::bindings::attestation_center::AttestationCenter::taskDefinitionCall;
use ditto_chain::bindings::obls::OBLS;
use ditto_chain::{Rpc, RpcError, SetError, SetReader, at, task_rule};
use ditto_protocol::bls::PublicKey;
use ditto_protocol::operators::{Member, OperatorSet};
use ditto_service::doctor::Findings;
use ditto_service::doctor::chain::Heads;
use ditto_service::exact_ether;

use super::next_sets;
use crate::commands::leaving::OblsView;
use crate::config::OperatorConfig;
use crate::duties::stake::own_key;
use crate::keyring::Keys;
use crate::observe::checks::votes::BELOW_MINIMUM;

const SECTION: &str = "operator";
/// Least recommended balance of a signer: enough for a few transactions, 0.01 ether.
const GOOD_BALANCE: u128 = 10_000_000_000_000_000;
const WAIT: &str = "Nothing to fix here: its votes count once that set is in force. Have it running by then.";
/// The warning for an operator with voting power that does not run on this machine.
pub const NOT_RUNNING: &str = "it is not running on this machine, and the network misses its voting power";
pub const START: &str = "Start it: `systemctl start ditto-operator`, or `ditto-operator run`. If it runs on another machine, leave it \
                         there: never run two operators with one key. `instance list` names a further instance's service.";

/// Checks the registration and the balance. `is_stopped` says that no operator runs on this machine.
///
/// Returns whether `keys.signer` is not the registered key: then nothing should be sent to its address, or registered
/// for it.
pub async fn examine(
    findings: &mut Findings,
    config: &OperatorConfig,
    keys: Option<&Keys>,
    heads: &Heads,
    is_stopped: bool,
) -> bool {
    let target = config.network.target_chain;
    let (Some(keys), Some(head), Some(contracts)) = (keys, heads.get(&target), config.contracts()) else {
        findings.skip(SECTION, "registration", "needs the right keys and a node of the target chain");
        return false;
    };
    let Ok(rpc) = Rpc::new(target, &config.chains[&target]) else { return false };
    let rpc = Arc::new(rpc);
    let sets = SetReader::new(rpc.clone(), contracts.obls, config.network.settling());
    let signer = keys.signer.address();
    let (code, current, balance) =
        tokio::join!(rpc.code(contracts.obls, at(head.hash)), sets.current(head), rpc.balance(signer, at(head.hash)));
    if code.is_ok_and(|code| code.is_empty()) {
        check_balance(findings, signer, balance);
        findings.skip(SECTION, "registration", "needs the right `obls` in the chain's contracts");
        return false;
    }

    let view = OblsView { rpc: &rpc, obls: contracts.obls, sets: &sets, head };
    let own = keys.consensus.public();
    let wrong_signer = match current {
        Err(SetError::None { .. }) => {
            let fix = "The network has not begun. If it has, correct `obls` in the chain's contracts.";
            findings.fail(SECTION, "operator set", "OBLS has none yet", fix);
            false
        }
        Err(error) => {
            let fix = "When it says that a set has not settled, wait; otherwise look at the node and at `obls`.";
            findings.fail(SECTION, "operator set", error.to_string(), fix);
            false
        }
        Ok(set) => match set.by_key(&own) {
            Some((index, member)) => {
                let definition = config.network.task_definition;
                check_minimum_power(findings, &view, contracts.attestation_center, definition, member).await;
                check_member(findings, &view, &set, index, member, signer, is_stopped).await
            }
            None => check_non_member(findings, &view, keys, set.id).await,
        },
    };
    if wrong_signer {
        findings.skip(SECTION, "balance", "needs the registered key in `keys.signer`");
    } else {
        check_balance(findings, signer, balance);
    }
    wrong_signer
}

/// Checks a member's power against the task definition.
async fn check_minimum_power(findings: &mut Findings, view: &OblsView<'_>, center: Address, id: u16, member: &Member) {
    // The section "network" reports a contract that does not answer.
    let Ok(definition) = view.rpc.call(center, &taskDefinitionCall { id }, view.head.hash).await else { return };
    let minimum = task_rule(id, &definition).minimum_attester_power;
    if (1..minimum).contains(&member.power) {
        let fix = format!("It has {} and needs {minimum}. Add stake, or ask the network's governance.", member.power);
        findings.fail(SECTION, "voting power", BELOW_MINIMUM, fix);
    }
}

/// Reports the power of a member of the set in force. Returns whether `keys.signer` is not the registered key.
async fn check_member(
    findings: &mut Findings,
    view: &OblsView<'_>,
    set: &OperatorSet,
    index: usize,
    member: &Member,
    signer: Address,
    is_stopped: bool,
) -> bool {
    // Check this before advising a start: the consensus key may be another operator's. A failed read skips the check.
    if member.signer != signer
        && let Ok(Some(found)) = operator_of(view.rpc, view.obls, view.head.hash, signer).await
        && !has_key(&found, &member.key)
    {
        report_mixed_keys(findings);
        return true;
    }
    let power = member.power as f64 / set.total_power.max(1) as f64 * 100.0;
    let detail = format!(
        "number {index} of {} in set {}, with {} of {} voting power ({power:.1} %)",
        set.members.len(),
        set.id,
        member.power,
        set.total_power
    );
    if member.power == 0 {
        let fix = "It is jailed, or nobody stakes with it: its votes do not count. Ask the network's governance.";
        findings.fail(SECTION, "registration", detail, fix);
    } else {
        findings.ok(SECTION, "registration", detail);
        if is_stopped {
            findings.wait(SECTION, "process", NOT_RUNNING, START);
        }
    }
    if member.controller == signer {
        let fix = "Whoever breaks into this server controls the registration and its rewards. Create another key for \
                   `keys.signer`, and name it with `ditto-operator set-signer`.";
        findings.warn(SECTION, "signer", "it is the controller's own key", fix);
    }
    next_sets::examine(findings, view, set, member, signer).await
}

/// Explains why the operator is not in the set in force. Returns whether `keys.signer` is not the registered key.
async fn check_non_member(findings: &mut Findings, view: &OblsView<'_>, keys: &Keys, current: u32) -> bool {
    let OblsView { rpc, obls, sets, head, .. } = *view;
    // A newer set only refines the advice, so a failed read skips it.
    let newest = rpc.call(obls, &OBLS::currentSetIdCall {}, head.hash).await.unwrap_or(current);
    if newest > current
        && let Ok(set) = sets.set(newest, head.hash).await
        && set.by_key(&keys.consensus.public()).is_some()
    {
        let detail = format!("in set {newest}, which takes over from set {current} when it has settled");
        findings.wait(SECTION, "registration", detail, WAIT);
        return false;
    }
    let own = keys.consensus.public();
    let signer = keys.signer.address();
    // The registration only refines the advice. After a failed read, the general finding at the end still holds.
    let of_signer = operator_of(rpc, obls, head.hash, signer).await.unwrap_or(None);
    let registered = of_signer.as_ref().filter(|found| has_key(found, &own));
    if registered.is_none()
        && let Ok(Some(other)) = signer_of(rpc, obls, head.hash, &own).await
        && other != signer
    {
        if of_signer.is_some() {
            report_mixed_keys(findings);
        } else {
            next_sets::report_wrong_signer(findings, other, signer);
        }
        return true;
    }
    // A deactivated operator leaves the sets like a deregistered one, and must keep running as long.
    let rejoin_command = match registered {
        None => Some("register"),
        Some(found) if !found.active && !found.jailed => Some("activate --send"),
        Some(_) => None,
    };
    if let Some(rejoin_command) = rejoin_command
        && next_sets::report_exit(findings, view, &own, current, rejoin_command).await
    {
        return false;
    }
    if let Some(found) = registered {
        report_waiting(findings, found);
        return false;
    }
    let detail = format!("this consensus key is not in operator set {current}: the operator would only watch");
    let fix = match of_signer.and_then(|found| PublicKey::from_eip2537(&found.member.key).ok()) {
        Some(key) => format!(
            "`keys.consensus` is probably the wrong key: restore 0x{:.16}…, with which the operator of `keys.signer` is registered.",
            alloy::hex::encode(key.to_bytes())
        ),
        None => "If this operator was registered before, `keys.consensus` is probably the wrong key: restore the registered one. A new \
                 operator registers with the controller's key: `ditto-operator register`."
            .to_owned(),
    };
    findings.fail(SECTION, "registration", detail, fix);
    false
}

/// Reports that each of the two keys is registered, but not for the same operator.
fn report_mixed_keys(findings: &mut Findings) {
    let fix = "One of them is the wrong key: restore this operator's. `ditto-operator keys` prints both public keys.";
    findings.fail(SECTION, "keys", "`keys.consensus` and `keys.signer` are registered for different operators", fix);
}

fn has_key(found: &OBLS::operatorOfReturn, key: &PublicKey) -> bool {
    found.member.key.as_ref() == key.to_eip2537().as_slice()
}

/// The present registration at OBLS of the operator with this signer, whatever the sets contain.
async fn operator_of(
    rpc: &Rpc,
    obls: Address,
    block: B256,
    signer: Address,
) -> Result<Option<OBLS::operatorOfReturn>, RpcError> {
    let controller = rpc.call(obls, &OBLS::controllerOfCall { signer }, block).await?;
    let found = rpc.call(obls, &OBLS::operatorOfCall { controller }, block).await?;
    Ok((!found.member.key.is_empty()).then_some(found))
}

/// The signer with which this consensus key is registered at OBLS now, if it is.
pub async fn signer_of(rpc: &Rpc, obls: Address, block: B256, key: &PublicKey) -> Result<Option<Address>, RpcError> {
    let controller = rpc.call(obls, &OBLS::controllerOfKeyCall { keyHash: own_key(key) }, block).await?;
    let found = rpc.call(obls, &OBLS::operatorOfCall { controller }, block).await?;
    Ok((!found.member.key.is_empty()).then_some(found.member.signer))
}

/// Reports what a registered operator that is in no set waits for.
fn report_waiting(findings: &mut Findings, found: &OBLS::operatorOfReturn) {
    let what = "registration";
    if found.jailed {
        let fix = "Ask the network's governance why, and look at the log for a fault first.";
        findings.fail(SECTION, what, "registered, and jailed: operator sets leave it out", fix);
    } else if !found.active {
        let fix = "`ditto-operator activate --send` has the next operator sets take it in again.";
        findings.fail(SECTION, what, "registered, and inactive: operator sets leave it out", fix);
    } else if found.member.power.is_zero() {
        let fix = "It only watches until the network's governance gives it power. Where power follows stake, \
                   `ditto-operator stake status` names the missing step.";
        findings.wait(SECTION, what, "registered, and without voting power yet", fix);
    } else {
        let detail = format!("registered with voting power {}: the next operator set takes it in", found.member.power);
        findings.wait(SECTION, what, detail, WAIT);
    }
}

fn check_balance(findings: &mut Findings, signer: Address, balance: Result<U256, RpcError>) {
    match balance {
        Err(error) => findings.warn(SECTION, "balance", error.to_string(), "Look at the node."),
        Ok(wei) => {
            let detail = format!("the signer {signer} has {} ether", exact_ether(wei));
            if wei < U256::from(GOOD_BALANCE) {
                let fix = "Send it some: 0.05 ether pays for submitting when the aggregator is silent.";
                findings.warn(SECTION, "balance", detail, fix);
            } else {
                findings.ok(SECTION, "balance", detail);
            }
        }
    }
}
