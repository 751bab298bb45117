//! Builds the requests with which a browser wallet pauses, resumes, revokes, tops up and closes. The operator signs and
//! sends nothing.
//!
//! How the account's calls are sent depends on the connected wallet. The page asks for steps until none is left.
//!
//! The account itself, or the owner of a DittoAccount or a Kernel, sends one transaction. The owner of a Nexus signs a
//! message first. With a Safe, each required signer sends a transaction, and the last one executes. Closing takes a
//! further transaction for each grant, and a delegated wallet confirms each call.

use alloy::primitives::{Address, B256, Bytes, U64, U256};
use alloy::sol_types::SolCall;
use ditto_chain::Intent;
use ditto_evaluator::Code;
use ditto_host::counted;
use ditto_protocol::task::WorkflowId;
use ditto_sandbox_api::Call;
use ditto_tx::Fees;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

use crate::author_api::layout::capitalised;
use crate::chain::network::Network;
use crate::chain::owners::{self, getOwnersCall, optional};
use crate::chain::published::{self, Registered};
use crate::chain::repeated;
use crate::chain::residence::Residence;
use crate::chain::wallet::{Maker, Wallet, getThresholdCall};
use crate::model::amount::Amount;
use crate::model::session::Opening;
use crate::send::direct::{self, call_from};
use crate::send::exit::Exit;
use crate::send::operation;
use crate::send::stopping::{self, Revocation};

/// An operation's gas is rounded up to this, so that its hash stays the same while the owner signs.
const GAS_STEP: u64 = 250_000;
/// Most signers of a Safe whose approvals are read.
const MAX_SIGNERS: usize = 64;
/// Safe's `operation` for a plain call, as opposed to a delegatecall.
const SAFE_CALL: u8 = 0;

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
    TopUp,
    Close,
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
    /// What is left to deposit.
    amount: Option<Amount>,
    /// The tokens that closing returns, besides those that the workflows name.
    #[serde(default)]
    tokens: Vec<Address>,
    /// Asks what closing would do.
    #[serde(default)]
    preview: bool,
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
        /// The transactions that follow it.
        #[serde(skip_serializing_if = "Vec::is_empty")]
        further: Vec<Value>,
        /// Only for a Safe that requires several signers.
        #[serde(skip_serializing_if = "Option::is_none")]
        approvals: Option<Approvals>,
    },
    Preview {
        effects: Vec<String>,
        /// What stays behind.
        remains: Vec<String>,
        /// Whether the account's tokens go to its owner. A wallet keeps them.
        returns_tokens: bool,
        /// The account's state, for an owner who has sent only the first transactions.
        unfinished: Option<&'static str>,
    },
    /// The wallet has approved, and this many more signers of a Safe must.
    Approved {
        missing: usize,
    },
    Refused {
        reason: String,
    },
}

/// How many other signers of a Safe have approved a transaction, and how many it requires in all.
#[derive(Serialize)]
pub(crate) struct Approvals {
    given: usize,
    required: usize,
}

/// The wallet's next step.
pub(crate) async fn next(network: &Network, request: &Request) -> anyhow::Result<Step> {
    match request.action {
        Action::TopUp => top_up(network, request).await,
        Action::Close => close(network, request).await,
        Action::Pause | Action::Resume | Action::Revoke => change_session(network, request).await,
    }
}

async fn top_up(network: &Network, request: &Request) -> anyhow::Result<Step> {
    let amount = request.amount.filter(|amount| !amount.0.is_zero());
    if !Wallet::read(&network.rpc, request.account, network.block.hash).await?.has_code {
        return Ok(refused("This address is no smart account now, so its workflows could not use a deposit."));
    }
    let deposit = |amount| repeated::deposit(network.contracts.entry_point, request.account, amount, Address::ZERO);
    Ok(send_all(network, request.from, amount.map(deposit)))
}

/// Stops the workflows, returns the funds, and then ends the grants of the connected wallet.
async fn close(network: &Network, request: &Request) -> anyhow::Result<Step> {
    let from = request.from;
    let exit = Box::pin(Exit::plan(network, request.account, None, &request.tokens)).await?;
    if let Some(wrong) = request.tokens.iter().find(|token| !exit.tokens.contains(token)) {
        return Ok(refused(format!("{wrong} is no ERC-20 token on this chain.")));
    }
    let (sender, groups) = exit.transactions(network).await?;
    if request.preview {
        let transactions = match groups.len() {
            _ if sender == from => groups.iter().map(Vec::len).sum(),
            1 => 1,
            // At worst, a Safe makes one call in each step.
            _ => exit.calls().len(),
        };
        return Ok(preview(network, &exit, from, transactions));
    }
    let calls = match groups.len() {
        1 => exit.calls(),
        _ if exit.stop.is_empty() => exit.returns,
        // A Safe that makes one call in each step would repeat a call that removes no session.
        _ => remaining_revocations(network, request.account).await?,
    };
    match groups.into_iter().find(|group| !group.is_empty()) {
        Some(group) if sender == from => Ok(send_all(network, from, group)),
        Some(_) => route(network, request, &calls).await,
        None => Ok(send_all(
            network,
            from,
            exit.grants.iter().filter(|grant| grant.can_end(from)).map(|grant| grant.ending()),
        )),
    }
}

/// What closing would do. `transactions` does not count those that end grants.
fn preview(network: &Network, exit: &Exit, from: Address, mut transactions: usize) -> Step {
    let mut effects = exit.sentences();
    let mut remains = Vec::from_iter(
        exit.stuck().map(|funds| format!("{funds} cannot be returned now. Close the account again later.")),
    );
    for grant in &exit.grants {
        if grant.can_end(from) {
            transactions += 1;
            effects.push(format!("A further transaction ends the permission to take {}.", grant.text));
        } else {
            remains.push(format!("The permission to take {} stays open. Revoke it in that wallet.", grant.text));
        }
    }
    // The other messages can quote this operator's endpoint.
    remains.extend(exit.warnings().iter().filter_map(|warning| match warning.code {
        Code::ApprovalRemains | Code::SessionOpen => Some(format!("{}.", capitalised(&warning.message))),
        Code::FundsRemain => None,
        _ => Some("Not everything could be checked, so more tokens or permissions may remain.".to_owned()),
    }));
    remains.dedup();
    if transactions > 1 {
        effects.push(format!("Your wallet asks you to confirm up to {}.", counted(transactions, "transaction")));
    }
    let returns_tokens = exit.to != exit.account;
    if returns_tokens {
        remains.push("A token that no workflow names stays in the account, unless you add it first.".to_owned());
    }
    let unfinished = unfinished(network, exit).filter(|_| !effects.is_empty());
    Step::Preview { effects, remains, returns_tokens, unfinished }
}

/// How far closing has come, once the sessions have ended.
fn unfinished(network: &Network, exit: &Exit) -> Option<&'static str> {
    // The calls to the registry cancel workflows. All others return funds.
    let has_funds = exit.returns.iter().any(|call| Address::from(call.to) != network.contracts.registry);
    exit.stop.is_empty().then_some(if has_funds {
        "Your workflows have ended, but the funds are not returned yet. Close the account again."
    } else {
        "Your workflows have ended, but some steps are left. Close the account again."
    })
}

async fn change_session(network: &Network, request: &Request) -> anyhow::Result<Step> {
    let account = request.account;
    let calls = match request.workflow {
        None if request.action == Action::Revoke => remaining_revocations(network, account).await?,
        None => return Ok(refused("`workflow` is missing: name its number.")),
        Some(id) => {
            let found = published::read(network, id).await?;
            if let Some(reason) = refusal(request, &found) {
                return Ok(refused(reason));
            }
            Vec::from_iter(remaining_change(network, &found, request.action).await?)
        }
    };
    if calls.is_empty() {
        return Ok(Step::Done);
    }
    for call in &calls {
        let trial =
            call_from(&network.rpc, account, call.to.into(), &call.data.clone().into(), network.block.hash).await;
        if optional(trial)?.is_none() {
            return Ok(refused("This network's module refuses the call. Use `ditto-operator workflow revoke`."));
        }
    }
    if request.from == account {
        return Ok(send_all(network, account, direct::plain_intents("", &calls)));
    }
    route(network, request, &calls).await
}

/// Why the request does not apply to this workflow.
fn refusal(request: &Request, found: &Registered) -> Option<String> {
    let id = found.id;
    if found.workflow.account != request.account {
        return Some(format!("Workflow {id} belongs to another account."));
    }
    // The page is outdated, and the session may belong to a later version by now.
    if found.cancelled && request.action != Action::Revoke {
        return Some(format!("Workflow {id} is cancelled or replaced. Reload this page."));
    }
    None
}

/// The call that pauses, resumes or revokes a workflow's session; `None` once nothing is left to change.
///
/// On an earlier module, [`stopping`] puts guards before that call, for files that execute late. They are left out: the
/// wallet sends the call now, and a Safe that makes one call in each step would never get past the first guard.
async fn remaining_change(network: &Network, found: &Registered, action: Action) -> anyhow::Result<Option<Call>> {
    let Some(session) = &found.session else { return Ok(None) };
    if action == Action::Revoke {
        return Ok(Some(stopping::revoke_session(network, session.sessionKey)));
    }
    if !Opening::of(session, network.block.timestamp).goes_on() {
        return Ok(None);
    }
    if action == Action::Resume {
        return Ok(stopping::resume(network, found).await?.pop());
    }
    let mut pause = stopping::pause(network, found, None).await?;
    Ok(if pause.is_unchanged { None } else { pause.calls.pop() })
}

/// The calls that revoke all of an account's sessions; empty once it has none.
///
/// [`stopping::revoke`] also calls modules without sessions, to void prepared files. Those calls are left out, because
/// the page asks again until no step is left, and so each step must remove a session.
async fn remaining_revocations(network: &Network, account: Address) -> anyhow::Result<Vec<Call>> {
    let Revocation { mut calls, mut sessions, residence, .. } = stopping::revoke(network, account).await?;
    if sessions == 0 {
        calls.retain(|call| Address::from(call.to) != network.contracts.validator_module);
    }
    if let Residence::Predecessor(old) = residence {
        let old_sessions = residence.old_sessions(network, account).await?;
        if old_sessions == 0 {
            calls.retain(|call| Address::from(call.to) != old);
        }
        sessions += old_sessions;
    }
    Ok(if sessions == 0 { Vec::new() } else { calls })
}

/// The step with which the connected wallet, as an owner, has the account make these calls.
async fn route(network: &Network, request: &Request, calls: &[Call]) -> anyhow::Result<Step> {
    let Request { account, from, .. } = *request;
    let rpc = &network.rpc;
    let block = network.block.hash;
    let wallet = Wallet::read(rpc, account, block).await?;
    let stranger = || refused(format!("{from} is no owner of {account}. Choose the owner's address in your wallet."));
    let execute = operation::call_data(calls);
    if wallet.maker == Maker::Safe {
        // A Safe makes several calls through its adapter, or else one in each step.
        let has_batch = calls.len() > 1
            && wallet.is_modular
            && optional(call_from(rpc, account, account, &execute, block).await)?.is_some();
        let (to, data) = match calls.first() {
            Some(first) if !has_batch => (first.to.into(), first.data.clone().into()),
            _ => (account, execute),
        };
        return Ok(through_safe(network, account, from, to, data).await?.unwrap_or_else(stranger));
    }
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
    // A Nexus reads the validator from the nonce key.
    let lane = match own {
        Some(owner) if wallet.maker == Maker::Nexus => owner.validator,
        _ => Address::ZERO,
    };
    as_operation(network, request, lane, execute).await
}

/// The owner signs an operation without fees, and submits it.
async fn as_operation(network: &Network, request: &Request, lane: Address, execute: Bytes) -> anyhow::Result<Step> {
    let Network { rpc, contracts, .. } = network;
    let from = request.from;
    let gas = operation::estimate(rpc, contracts, request.account, &execute).await?.next_multiple_of(GAS_STEP);
    let draft = operation::Draft {
        account: request.account,
        call_data: execute,
        call_gas: gas,
        fees: Fees { max: 0, priority: 0 },
    };
    let unsigned = operation::unsigned(network, draft, lane).await?;
    let Some(signature) = request.signature.clone() else {
        return Ok(Step::Sign { hash: unsigned.hash(contracts.entry_point, rpc.chain()) });
    };
    let operation::Signed { intent, gas, .. } =
        operation::with_signature(network, &unsigned, gas, signature, from, String::new());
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
    let rpc = &network.rpc;
    let block = network.block.hash;
    let mut signers = optional(rpc.call(safe, &getOwnersCall {}, block).await)?.unwrap_or_default();
    signers.truncate(MAX_SIGNERS);
    if !signers.contains(&from) {
        return Ok(None);
    }
    signers.sort_unstable();
    let threshold: usize = rpc.call(safe, &getThresholdCall {}, block).await?.saturating_to();
    let transaction = getTransactionHashCall {
        to,
        value: U256::ZERO,
        data: data.clone(),
        operation: SAFE_CALL,
        gas: U256::ZERO,
        baseGas: U256::ZERO,
        gasPrice: U256::ZERO,
        gasToken: Address::ZERO,
        refundReceiver: Address::ZERO,
        nonce: rpc.call(safe, &nonceCall {}, block).await?,
    };
    let hash = rpc.call(safe, &transaction, block).await?;
    let mut signatures = Vec::new();
    let mut has_approved = false;
    for signer in signers {
        let approved = !rpc.call(safe, &approvedHashesCall { signer, hash }, block).await?.is_zero();
        has_approved |= approved && signer == from;
        if approved || signer == from {
            // A signature with v = 1 refers to an approval on the chain, or to the transaction's sender.
            signatures.push([signer.into_word().as_slice(), &[0; 32], &[1]].concat());
        }
    }
    let call = match threshold.saturating_sub(signatures.len()) {
        0 => execTransactionCall {
            to,
            value: U256::ZERO,
            data,
            operation: SAFE_CALL,
            gas: U256::ZERO,
            baseGas: U256::ZERO,
            gasPrice: U256::ZERO,
            gasToken: Address::ZERO,
            refundReceiver: Address::ZERO,
            signatures: signatures.concat().into(),
        }
        .abi_encode(),
        missing if has_approved => return Ok(Some(Step::Approved { missing })),
        _ => approveHashCall { hash }.abi_encode(),
    };
    Ok(Some(Step::Send {
        transaction: wallet_transaction(network, from, safe, call.into(), None),
        further: Vec::new(),
        approvals: (threshold > 1).then(|| Approvals { given: signatures.len() - 1, required: threshold }),
    }))
}

fn send(network: &Network, from: Address, to: Address, data: Bytes, gas: Option<u64>) -> Step {
    Step::Send { transaction: wallet_transaction(network, from, to, data, gas), further: Vec::new(), approvals: None }
}

fn wallet_transaction(network: &Network, from: Address, to: Address, data: Bytes, gas: Option<u64>) -> Value {
    let mut transaction = json!({ "chainId": U64::from(network.rpc.chain()), "from": from, "to": to, "data": data });
    if let Some(gas) = gas {
        transaction["gas"] = json!(U64::from(gas));
    }
    transaction
}

fn send_all(network: &Network, from: Address, intents: impl IntoIterator<Item = Intent>) -> Step {
    let chain = U64::from(network.rpc.chain());
    let mut transactions = intents.into_iter().map(|Intent { to, value, data, .. }| {
        json!({ "chainId": chain, "from": from, "to": to, "value": value, "data": data })
    });
    match transactions.next() {
        Some(transaction) => Step::Send { transaction, further: transactions.collect(), approvals: None },
        None => Step::Done,
    }
}

fn refused(reason: impl Into<String>) -> Step {
    Step::Refused { reason: reason.into() }
}

#[cfg(test)]
mod tests;
