//! What is left of a published workflow's [grant](crate::model::grant), and whether its wallet still honours it.

use alloy::primitives::{Address, B256, Bytes, U256};
use alloy::sol_types::{SolCall, SolError};
use ditto_chain::bindings::registry::WorkflowRegistry::Workflow;
use ditto_chain::{EthCall, Request, Rpc, RpcError, at};
use ditto_evaluator::{Code, Diagnostic, Join};
use ditto_sandbox_api::Call;
use serde::Serialize;
use serde_json::{Value, json};

use crate::chain::network::Network;
use crate::chain::published::Registered;
use crate::chain::{following, wallet};
use crate::model::erc20::balanceOfCall;
use crate::model::grant::{ARGUMENT, Grant, MANAGER};
use crate::model::restored::text_or_calls;
use crate::model::sentence;
use crate::model::tokens::Units;
use crate::model::units::{date, digits};

const GRANT_AGAIN: &str = "grant a new one, and publish again";

alloy::sol! {
    function getAvailableAmount(bytes32 delegation, address manager, bytes terms) returns (uint256);
    function disabledDelegations(bytes32 delegation) returns (bool);
    error CannotUseADisabledDelegation();
    error EnforcedPause();
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum GrantState {
    Active,
    Waiting,
    /// Less is left of this period's allowance than a run takes.
    Exhausted,
    /// Less is left than a run takes, and the allowance never renews.
    Spent,
    /// The wallet has less than a run takes.
    Unfunded,
    Expired,
    Revoked,
    /// The manager's owner has paused it.
    Paused,
    Unusable,
}

#[derive(Clone, Debug, Serialize)]
pub(crate) struct GrantStatus {
    pub state: GrantState,
    pub wallet: Address,
    /// `None` is ether.
    pub token: Option<Address>,
    /// What can be taken until the period ends.
    #[serde(serialize_with = "digits")]
    pub left: U256,
    /// What a run takes.
    #[serde(skip)]
    pub per_run: U256,
    /// What the wallet has of the token.
    #[serde(skip)]
    pub balance: U256,
    #[serde(skip)]
    pub grant: Grant,
    #[serde(skip)]
    pub in_words: String,
}

impl GrantStatus {
    /// The status of a workflow's grant; `None` if it has none, or is cancelled.
    pub(crate) async fn for_workflow(network: &Network, found: &Registered) -> anyhow::Result<Option<Self>> {
        if found.cancelled || !found.policy.iter().flat_map(|policy| &policy.rules).any(|rule| rule.target == MANAGER) {
            return Ok(None);
        }
        let Some((grant, amount)) = published(network, &found.workflow).await? else { return Ok(None) };
        Ok(Some(Self::read(&network.rpc, network.block.hash, grant, amount).await?))
    }

    /// The status of a grant from which a run takes this amount.
    pub(crate) async fn read(rpc: &Rpc, block: B256, grant: Grant, amount: U256) -> Result<Self, RpcError> {
        let wallet = grant.delegation.delegator;
        let mut units = Units::on(rpc.chain());
        let (found, ()) = futures::join!(read(rpc, block, &grant), units.learn(rpc, block, grant.token));
        let Allowance { state, left, balance } = found?;
        // A script that chooses its amount has published 0.
        let least = amount.max(U256::ONE);
        let state = match state {
            GrantState::Active if left < least && grant.period_seconds.is_none() => GrantState::Spent,
            GrantState::Active if balance < least => GrantState::Unfunded,
            GrantState::Active if left < least => GrantState::Exhausted,
            state => state,
        };
        let waits = if state == GrantState::Exhausted {
            ", which is too little for a run until the allowance renews"
        } else {
            ""
        };
        let rest = format!("{} left now{waits}", sentence::amount(grant.token, left, &units));
        let in_words = format!(
            "{}; {}",
            sentence::grant(&grant, &units),
            state.problem().map_or(rest, |problem| problem.to_string())
        );
        Ok(Self { state, wallet, token: grant.token, left, per_run: amount, balance, grant, in_words })
    }

    /// The renewal for which a run that was due at this time waits, or may have waited.
    pub(crate) fn awaited_renewal(&self, due: u64, now: u64) -> Option<u64> {
        self.grant.renewal(due).filter(|renewal| self.state == GrantState::Exhausted || *renewal <= now)
    }

    /// Why the grant cannot pay for the run that is due at `next`. It may `wait` this many seconds for a renewal.
    pub(crate) fn lost_run(&self, now: u64, next: u64, wait: u64) -> Option<Diagnostic> {
        let problem = if let Some(end) = self.grant.expiry().filter(|end| now < *end && *end <= next) {
            format!("ends at {}", date(end))
        } else if self.state == GrantState::Exhausted
            && let Some(renewal) = self.grant.renewal(now)
            && next.saturating_add(wait) < renewal
        {
            format!("is used up until {}", date(renewal))
        } else {
            return None;
        };
        let message = format!("the wallet's permission {problem}, so the next run fails");
        Some(Code::GrantTooSmall.error(message).with("next", next).remedy(Join::Colon, GRANT_AGAIN))
    }
}

impl GrantState {
    /// Why no run can redeem the grant.
    pub(crate) fn problem(self) -> Option<Diagnostic> {
        let problem = |message| Code::GrantUnusable.error(message).with("state", json!(self));
        Some(match self {
            Self::Active | Self::Waiting | Self::Exhausted => return None,
            Self::Spent => problem("the wallet's permission is used up").remedy(Join::Colon, GRANT_AGAIN),
            Self::Unfunded => problem("the wallet has less than a run takes").remedy(Join::Colon, "add funds to it"),
            Self::Expired => problem("the wallet's permission has expired").remedy(Join::Colon, GRANT_AGAIN),
            Self::Revoked => problem("the wallet's permission was revoked").remedy(Join::Colon, GRANT_AGAIN),
            Self::Paused => problem("MetaMask has paused all permissions on this chain"),
            Self::Unusable => problem(
                "the wallet's permission cannot be redeemed: the wallet may no longer be a MetaMask smart account",
            ),
        })
    }

    fn after_revert(data: &[u8]) -> Self {
        let reason = String::from_utf8_lossy(data);
        if data == CannotUseADisabledDelegation::SELECTOR || reason.contains(":invalid-nonce") {
            Self::Revoked
        } else if data == EnforcedPause::SELECTOR {
            Self::Paused
        } else if reason.contains(":expired-delegation") {
            Self::Expired
        } else if reason.contains(":transfer-not-started") || reason.contains(":early-delegation") {
            Self::Waiting
        } else if reason.contains(":transfer-amount-exceeded") {
            Self::Exhausted
        } else {
            Self::Unusable
        }
    }
}

/// The grant in a workflow's arguments or steps, and the amount that a run takes.
pub(crate) async fn published(network: &Network, workflow: &Workflow) -> anyhow::Result<Option<(Grant, U256)>> {
    if let Some(redeemed) = in_arguments(workflow) {
        return Ok(Some(redeemed));
    }
    let Network { rpc, contracts, block, .. } = network;
    Ok(in_steps(&following::content(rpc, contracts.registry, block, workflow.codeHash).await?))
}

pub(crate) fn in_arguments(workflow: &Workflow) -> Option<(Grant, U256)> {
    let args: Value = serde_json::from_slice(&workflow.args).ok()?;
    let data = alloy::hex::decode(args[ARGUMENT]["data"].as_str()?).ok()?;
    Grant::redeemed_by(&Call { to: MANAGER.into_array(), value: [0; 32], data })
}

pub(crate) fn in_steps(code: &[u8]) -> Option<(Grant, U256)> {
    text_or_calls(code).ok()?.1?.calls.iter().find_map(Grant::redeemed_by)
}

/// What the chain shows about a grant, regardless of the amount that a run takes.
pub(super) struct Allowance {
    pub state: GrantState,
    /// What can be taken until the period ends; zero unless the grant is active.
    pub left: U256,
    /// What the wallet has of the token.
    pub balance: U256,
}

pub(super) async fn read(rpc: &Rpc, block: B256, grant: &Grant) -> Result<Allowance, RpcError> {
    let wallet = grant.delegation.delegator;
    let delegation = grant.hash();
    let left = getAvailableAmountCall { delegation, manager: MANAGER, terms: grant.counter.terms.clone() };
    let balance = async {
        match grant.token {
            Some(token) => {
                word(rpc, Request::call(token, &balanceOfCall { account: wallet }.abi_encode(), block)).await
            }
            None => rpc.balance(wallet, at(block)).await,
        }
    };
    let (has_manager, disabled, state, left, balance) = futures::try_join!(
        has_manager(rpc, block),
        word(rpc, Request::call(MANAGER, &disabledDelegationsCall { delegation }.abi_encode(), block)),
        redeem(rpc, block, grant, U256::ZERO),
        word(rpc, Request::call(grant.counter.enforcer, &left.abi_encode(), block)),
        balance
    )?;
    let state = match state {
        _ if !has_manager => GrantState::Unusable,
        _ if !disabled.is_zero() => GrantState::Revoked,
        // Some tokens refuse transfers of 0.
        GrantState::Unusable if !wallet::code(rpc, wallet, block).await?.is_empty() => {
            // Without funds, too large an amount still shows that the manager accepts the signature.
            match redeem(rpc, block, grant, if balance.is_zero() { U256::MAX } else { U256::ONE }).await? {
                GrantState::Exhausted => GrantState::Active,
                state => state,
            }
        }
        state => state,
    };
    let left = if state == GrantState::Active { left } else { U256::ZERO };
    Ok(Allowance { state, left, balance })
}

/// Whether the chain has MetaMask's manager. It makes a call, because the answer is much shorter than the manager's code.
pub(super) async fn has_manager(rpc: &Rpc, block: B256) -> Result<bool, RpcError> {
    let call = disabledDelegationsCall { delegation: B256::ZERO }.abi_encode();
    Ok(!rpc.ask_for::<Bytes>(Request::call(MANAGER, &call, block)).await?.is_empty())
}

/// Simulates a redemption, which tries the signature, every caveat and the wallet's present code.
async fn redeem(rpc: &Rpc, block: B256, grant: &Grant, amount: U256) -> Result<GrantState, RpcError> {
    let call = EthCall::function(MANAGER, &grant.redemption(amount)).sent_by(grant.delegation.delegate);
    match rpc.execute(&call, at(block)).await {
        Ok(_) => Ok(GrantState::Active),
        Err(RpcError::Reverted(data)) => Ok(GrantState::after_revert(&data)),
        Err(error) => Err(error),
    }
}

/// The first word of a call's result. It is zero if the call reverts, or the chain lacks the contract.
async fn word(rpc: &Rpc, call: Request) -> Result<U256, RpcError> {
    match rpc.ask_for::<Bytes>(call).await {
        Ok(result) => Ok(result.first_chunk().map_or(U256::ZERO, |word| U256::from_be_bytes::<32>(*word))),
        Err(RpcError::Reverted(_)) => Ok(U256::ZERO),
        Err(error) => Err(error),
    }
}
