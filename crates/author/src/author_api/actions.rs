//! Builds the requests with which a browser wallet pauses, resumes and revokes. The operator signs and sends nothing.
//!
//! Each action is one call of the account to the validator module. The way to it depends on the connected wallet.

use alloy::primitives::{Address, B256, Bytes, U64, U256};
use alloy::sol_types::SolCall;
use ditto_chain::bindings::validator_module::DittoValidatorModule::{
    revokeAllSessionsCall, revokeSessionCall, sessionKeysOfCall,
};
use ditto_protocol::task::WorkflowId;
use ditto_sandbox::Call;
use ditto_tx::Fees;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

use crate::chain::network::Network;
use crate::chain::owners::{self, getOwnersCall, optional};
use crate::chain::wallet::{Maker, Wallet, getThresholdCall};
use crate::chain::{published, revision};
use crate::model::session::{NEVER, Opening};
use crate::send::direct::call_from;
use crate::send::operation;

/// An operation's gas is rounded up to this, so that its hash stays the same while the owner signs.
const GAS_STEP: u64 = 250_000;
/// Most signers of a Safe whose approvals are read.
const SIGNERS: usize = 64;

alloy::sol! {
    function nonce() external view returns (uint256);
    function approvedHashes(address signer, bytes32 hash) external view returns (uint256);
    function approveHash(bytes32 hash);
    function getTransactionHash(
        address to, uint256 value, bytes data, uint8 operation, uint256 gas, uint256 baseGas, uint256 gasPrice,
        address gasToken, address refundReceiver, uint256 nonce
    ) external view returns (bytes32);
    function execTransaction(
        address to, uint256 value, bytes data, uint8 operation, uint256 gas, uint256 baseGas, uint256 gasPrice,
        address gasToken, address refundReceiver, bytes signatures
    );
}

#[derive(Clone, Copy, Deserialize, PartialEq, Eq)]
#[serde(rename_all = "snake_case")]
enum Action {
    Pause,
    Resume,
    Revoke,
}

#[derive(Deserialize)]
pub(crate) struct Request {
    action: Action,
    pub account: Address,
    /// Without one, all sessions of the account are revoked.
    workflow: Option<WorkflowId>,
    /// The connected wallet.
    from: Address,
    /// The answer to [`Step::Sign`].
    signature: Option<Bytes>,
}

#[derive(Serialize)]
#[serde(tag = "step", rename_all = "snake_case")]
pub(crate) enum Step {
    /// The chain has the wanted state.
    Done,
    /// The wallet signs this hash of an operation with `personal_sign`.
    Sign {
        hash: B256,
    },
    Send {
        transaction: Value,
    },
    /// The wallet has approved, and this many more signers of a Safe must.
    Approved {
        missing: usize,
    },
    Refused {
        reason: String,
    },
}

/// The wallet's next step.
pub(crate) async fn next(network: &Network, request: &Request) -> anyhow::Result<Step> {
    let (account, module) = (request.account, network.contracts.validator_module);
    // The wallet sends it now, under its nonce, so an earlier module's guard is left out.
    let last = |mut calls: Vec<Call>| calls.pop().map(|call| call.data);
    let data = match request.workflow {
        None if request.action != Action::Revoke => return Ok(refused("`workflow` is missing: name its number.")),
        None => {
            let keys = network.rpc.call(module, &sessionKeysOfCall { account }, network.block.hash).await?;
            (!keys.is_empty()).then(|| revokeAllSessionsCall {}.abi_encode())
        }
        Some(id) => {
            let found = published::find(network, id).await?;
            if found.workflow.account != account {
                return Ok(refused(format!("Workflow {id} belongs to another account.")));
            }
            match (request.action, &found.session, found.opening(network.block.timestamp)) {
                (Action::Revoke, Some(session), _) => {
                    Some(revokeSessionCall { sessionKey: session.sessionKey }.abi_encode())
                }
                (Action::Resume, Some(session), Some(Opening::Paused(_))) => {
                    last(revision::start_at(network, (account, session), 0).await?)
                }
                (Action::Pause, Some(session), Some(Opening::Open(_))) => {
                    last(revision::restrict(network, (account, session), (NEVER, 0)).await?)
                }
                _ => None,
            }
        }
    };
    match data {
        Some(data) => route(network, request, data).await,
        None => Ok(Step::Done),
    }
}

/// Finds the way in which the connected wallet has the account call the module.
async fn route(network: &Network, request: &Request, data: Vec<u8>) -> anyhow::Result<Step> {
    let (Request { account, from, .. }, module) = (request, network.contracts.validator_module);
    let (rpc, block, account, from) = (&network.rpc, network.block.hash, *account, *from);
    if optional(call_from(rpc, account, module, &data.clone().into(), block).await)?.is_none() {
        return Ok(refused("This network's module refuses the call. Use `ditto-operator workflow revoke`."));
    }
    if from == account {
        return Ok(send(network, from, module, data.into(), None));
    }
    let wallet = Wallet::of(rpc, account, block).await?;
    let stranger = || refused(format!("{from} is no owner of {account}. Choose the owner's address in your wallet."));
    if wallet.maker == Maker::Safe {
        return Ok(through_safe(network, account, from, module, data.into()).await?.unwrap_or_else(stranger));
    }
    let execute = operation::call_data(&[Call { to: module.into(), value: [0; 32], data }]);
    let owners = owners::direct(rpc, block, &[account]).await?.concat();
    let own = owners.iter().find(|owner| owner.address == from);
    if let Some(owner) = own.or(owners.first())
        && optional(call_from(rpc, owner.address, account, &execute, block).await)?.is_some()
    {
        return Ok(match own {
            Some(_) => send(network, from, account, execute, None),
            None => through_safe(network, owner.address, from, account, execute).await?.unwrap_or_else(stranger),
        });
    }
    if !wallet.is_modular || (own.is_none() && !owners.is_empty()) {
        return Ok(stranger());
    }
    let lane = own.filter(|_| wallet.maker == Maker::Nexus).map_or(Address::ZERO, |owner| owner.validator);
    as_operation(network, request, lane, execute).await
}

/// The owner signs an operation without fees, and submits it.
async fn as_operation(network: &Network, request: &Request, lane: Address, execute: Bytes) -> anyhow::Result<Step> {
    let (Network { rpc, contracts, .. }, from) = (network, request.from);
    let gas = operation::estimate(rpc, contracts, request.account, &execute).await?.next_multiple_of(GAS_STEP);
    let unsigned =
        operation::unsigned(network, (request.account, lane), execute, gas, Fees { max: 0, priority: 0 }).await?;
    let Some(signature) = request.signature.clone() else {
        return Ok(Step::Sign { hash: unsigned.hash(contracts.entry_point, rpc.chain()) });
    };
    let operation::Signed { intent, gas, .. } =
        operation::with_signature(network, &unsigned, signature, from, String::new());
    Ok(match optional(call_from(rpc, from, intent.to, &intent.data, network.block.hash).await)? {
        // A wallet's estimate could leave the calls too little gas, because their failure does not revert.
        Some(_) => send(network, from, intent.to, intent.data, Some(gas)),
        None => refused(format!(
            "The account does not accept the signature of {from}. Connect its owner, or the account's own app."
        )),
    })
}

/// Signers approve on the chain, and the last one executes. `None` if `from` is no signer of this Safe.
async fn through_safe(
    network: &Network,
    safe: Address,
    from: Address,
    to: Address,
    data: Bytes,
) -> anyhow::Result<Option<Step>> {
    let (rpc, block) = (&network.rpc, network.block.hash);
    let mut signers = optional(rpc.call(safe, &getOwnersCall {}, block).await)?.unwrap_or_default();
    signers.truncate(SIGNERS);
    if !signers.contains(&from) {
        return Ok(None);
    }
    signers.sort_unstable();
    let threshold: usize = rpc.call(safe, &getThresholdCall {}, block).await?.saturating_to();
    let (nonce, zero, nobody) = (rpc.call(safe, &nonceCall {}, block).await?, U256::ZERO, Address::ZERO);
    let transaction = getTransactionHashCall::new((to, zero, data.clone(), 0, zero, zero, zero, nobody, nobody, nonce));
    let hash = rpc.call(safe, &transaction, block).await?;
    let (mut signatures, mut has_approved) = (Vec::new(), false);
    for signer in signers {
        let approved = !rpc.call(safe, &approvedHashesCall { signer, hash }, block).await?.is_zero();
        has_approved |= approved && signer == from;
        if approved || signer == from {
            // The type 1 refers to an approval, or to the transaction's sender.
            signatures.push([signer.into_word().as_slice(), &[0; 32], &[1]].concat());
        }
    }
    let call = match threshold.saturating_sub(signatures.len()) {
        0 => {
            execTransactionCall::new((to, zero, data, 0, zero, zero, zero, nobody, nobody, signatures.concat().into()))
                .abi_encode()
        }
        missing if has_approved => return Ok(Some(Step::Approved { missing })),
        _ => approveHashCall { hash }.abi_encode(),
    };
    Ok(Some(send(network, from, safe, call.into(), None)))
}

fn send(network: &Network, from: Address, to: Address, data: Bytes, gas: Option<u64>) -> Step {
    let mut transaction = json!({ "chainId": U64::from(network.rpc.chain()), "from": from, "to": to, "data": data });
    if let Some(gas) = gas {
        transaction["gas"] = json!(U64::from(gas));
    }
    Step::Send { transaction }
}

fn refused(reason: impl Into<String>) -> Step {
    Step::Refused { reason: reason.into() }
}
