//! Makes an owner's calls safe to execute late or twice.
//!
//! A batch that can permit more begins with a call that reverts unless the session is as it was when the batch was
//! prepared. The module counts revisions for that. Those of 0.1 to 0.3 do not, and owners must still be able to pause and
//! cancel there. So a `StateGuard` compares the session, and nonces that the account raises at the EntryPoint take the place
//! of the revision. The same two make a payment execute once, on any module.

use std::collections::BTreeMap;

use alloy::primitives::aliases::{U48, U192};
use alloy::primitives::{Address, B256, Bytes, U256, hex, keccak256};
use alloy::sol_types::{SolCall, SolConstructor};
use ditto_chain::RpcError::Reverted;
use ditto_chain::bindings::EntryPoint::getNonceCall;
use ditto_chain::bindings::curators::DEPLOYER;
use ditto_chain::bindings::validator_module::DittoValidatorModule::{
    Session, advanceRevisionCall, enableSessionCall, restrictSessionCall, revisionOfCall, sessionOfCall,
    setSessionStartCall,
};
use ditto_chain::{Request, RpcError};
use ditto_protocol::task::{Occurrence, WorkflowId};
use ditto_protocol::userop::nonce_keys;
use ditto_sandbox_api::Call;

use crate::chain::network::Network;
use crate::chain::owners::optional;

/// Keeps these nonce keys apart from those of operations.
const LANE_TAG: [u8; 4] = *b"rev1";
/// Bounds the requests in flight for a long list.
const NONCES_AT_ONCE: usize = 100;

mod guard {
    alloy::sol!(StateGuard, "../../abi/StateGuard.json");
}

alloy::sol! {
    function incrementNonce(uint192 key);
}

/// An account's call without ether.
pub(crate) fn call(to: Address, call: &impl SolCall) -> Call {
    Call { to: to.into(), value: [0; 32], data: call.abi_encode() }
}

/// A session's revision; `None` if the module is from an earlier release.
pub(crate) async fn read(network: &Network, account: Address, key: Address) -> Result<Option<U256>, RpcError> {
    let request = revisionOfCall { account, sessionKey: key };
    optional(network.rpc.call(network.contracts.validator_module, &request, network.block.hash).await)
}

/// The first calls of a batch that changes a session or its workflows.
pub(crate) async fn guard(network: &Network, account: Address, key: Address) -> Result<Vec<Call>, RpcError> {
    let module = network.contracts.validator_module;
    if let Some(revision) = read(network, account, key).await? {
        return Ok(vec![call(module, &advanceRevisionCall { sessionKey: key, revision })]);
    }
    let session = call(module, &sessionOfCall { account, sessionKey: key });
    let reads = [session, nonce(network, account, key), nonce(network, account, Address::ZERO)];
    Ok(vec![unchanged(network, &reads).await?, supersede(network, key)])
}

/// The first calls of a payment, with which it executes once. Other payments do not affect it.
pub(crate) async fn once(network: &Network, account: Address, payment: &Bytes) -> Result<Vec<Call>, RpcError> {
    let key = Address::from_word(keccak256(payment));
    Ok(vec![unchanged(network, &[nonce(network, account, key)]).await?, supersede(network, key)])
}

/// The first calls of a batch with these payments, with which each of them executes once. The caller has checked that
/// none is [`raised`] at the network's block.
pub(crate) async fn each_once(
    network: &Network,
    account: Address,
    payments: &[Address],
) -> Result<Vec<Call>, RpcError> {
    let reads: Vec<Call> = payments.iter().map(|key| nonce(network, account, *key)).collect();
    let raises = payments.iter().map(|key| supersede(network, *key));
    Ok([unchanged(network, &reads).await?].into_iter().chain(raises).collect())
}

/// The nonces of those payments of [`each_once`] that have executed.
pub(crate) async fn raised(
    network: &Network,
    account: Address,
    payments: &[Address],
) -> Result<BTreeMap<Address, u64>, RpcError> {
    let request = |key: &Address| {
        Request::call(network.contracts.entry_point, &nonce(network, account, *key).data, network.block.hash)
    };
    let mut raised = BTreeMap::new();
    for keys in payments.chunks(NONCES_AT_ONCE) {
        for (key, answer) in keys.iter().zip(network.rpc.ask_all(keys.iter().map(request).collect()).await) {
            let word: B256 = serde_json::from_str(answer?.get())
                .map_err(|error| RpcError::shape(network.rpc.chain(), error.to_string()))?;
            let [sequence, ..] = U256::from_be_bytes(word.0).into_limbs();
            if sequence != 0 {
                raised.insert(*key, sequence);
            }
        }
    }
    Ok(raised)
}

/// On an earlier module, makes the prepared batches for a session revert. The zero key stands for all sessions.
pub(crate) fn supersede(network: &Network, key: Address) -> Call {
    call(network.contracts.entry_point, &incrementNonceCall { key: lane(key) })
}

/// The calls that pause a session until a Unix time, unless it is paused for longer.
pub(crate) async fn pause_until(
    network: &Network,
    account: Address,
    session: &Session,
    time: u64,
) -> Result<Vec<Call>, RpcError> {
    let key = session.sessionKey;
    let time = U48::from(time);
    if read(network, account, key).await?.is_none() {
        return replace(network, account, Session { validAfter: time.max(session.validAfter), ..session.clone() })
            .await;
    }
    // Zero keeps its end.
    let restrict = restrictSessionCall { sessionKey: key, notBefore: time, notAfter: U48::ZERO };
    Ok(vec![call(network.contracts.validator_module, &restrict)])
}

/// The calls that let a paused session begin earlier.
pub(crate) async fn start_at(
    network: &Network,
    account: Address,
    session: &Session,
    time: u64,
) -> Result<Vec<Call>, RpcError> {
    let key = session.sessionKey;
    let time = U48::from(time);
    let Some(revision) = read(network, account, key).await? else {
        return replace(network, account, Session { validAfter: time, ..session.clone() }).await;
    };
    Ok(vec![call(
        network.contracts.validator_module,
        &setSessionStartCall { sessionKey: key, validAfter: time, revision },
    )])
}

/// The calls that replace a session. An earlier module changes one only as a whole, and refuses one that begins
/// after its end.
async fn replace(network: &Network, account: Address, mut session: Session) -> Result<Vec<Call>, RpcError> {
    if !session.validUntil.is_zero() {
        session.validAfter = session.validAfter.min(session.validUntil);
    }
    let mut calls = guard(network, account, session.sessionKey).await?;
    calls.push(call(network.contracts.validator_module, &enableSessionCall { session }));
    Ok(calls)
}

/// A call that reverts unless these reads give the answers that they give now. It always reverts if one of them reverts
/// without data, as a missing function does.
pub(crate) async fn unchanged(network: &Network, reads: &[Call]) -> Result<Call, RpcError> {
    let expect = async |read: &Call| {
        let answer =
            match network.rpc.ask_for::<Bytes>(Request::call(read.to.into(), &read.data, network.block.hash)).await {
                Err(Reverted(_)) => Bytes::new(),
                answer => answer?,
            };
        Ok::<_, RpcError>((Address::from(read.to), Bytes::from(read.data.clone()), keccak256(answer)).into())
    };
    let expectations = futures::future::try_join_all(reads.iter().map(expect)).await?;
    let arguments = guard::StateGuard::constructorCall { expectations }.abi_encode();
    let data = [B256::ZERO.as_slice(), &guard::StateGuard::BYTECODE, &arguments].concat();
    Ok(Call { to: DEPLOYER.into(), value: [0; 32], data })
}

/// A call that reverts once a serial workflow has had a further operation.
pub(crate) async fn without_further_operation(
    network: &Network,
    account: Address,
    workflow: WorkflowId,
) -> Result<Call, RpcError> {
    let keys = nonce_keys(network.contracts.validator_module, Occurrence { workflow, slot: 0 }.workflow_lane());
    let read =
        |key: U256| call(network.contracts.entry_point, &getNonceCall { sender: account, key: key.wrapping_to() });
    unchanged(network, &keys.map(read)).await
}

/// A call that reverts after a Unix time. Like `StateGuard`, which cannot read the time, its contract removes itself, so
/// that nobody can block the batch by creating it first. Its address stays taken until the transaction ends, so the workflow
/// is its salt: one transaction may have the edits of several.
pub(crate) fn not_after(workflow: WorkflowId, time: u64) -> Call {
    let salt = B256::from(U256::from(workflow));
    // PUSH8 time, TIMESTAMP, GT, PUSH1 16, JUMPI, CALLER, SELFDESTRUCT; at 16: JUMPDEST, PUSH0, PUSH0, REVERT
    let data = [salt.as_slice(), &hex!("67"), &time.to_be_bytes(), &hex!("421160105733ff5b5f5ffd")].concat();
    Call { to: DEPLOYER.into(), value: [0; 32], data }
}

fn nonce(network: &Network, account: Address, key: Address) -> Call {
    call(network.contracts.entry_point, &getNonceCall { sender: account, key: lane(key) })
}

fn lane(key: Address) -> U192 {
    U192::from_be_slice(&[&LANE_TAG, key.as_slice()].concat())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_guards_of_two_workflows_with_one_deadline_have_different_addresses() {
        let address = |workflow| {
            let data = not_after(workflow, 1_800_000_000).data;
            DEPLOYER.create2_from_code(B256::from_slice(&data[..32]), &data[32..])
        };
        assert_ne!(address(1), address(2));
    }
}
