//! What is left of a published workflow's [grant](crate::model::grant), and whether its wallet still honours it.

use alloy::primitives::{Address, B256, Bytes, U256};
use alloy::sol_types::{SolCall, SolError};
use ditto_chain::{Request, Rpc, RpcError, at};
use ditto_evaluator::internal::{Code, Diagnostic, Join};
use ditto_sandbox_api::Call;
use serde::Serialize;
use serde_json::{Value, json};

use crate::chain::following;
use crate::chain::network::Network;
use crate::chain::published::Found;
use crate::model::erc20::balanceOfCall;
use crate::model::grant::{ARGUMENT, Grant, MANAGER, getDelegationHashCall};
use crate::model::restored::text_or_calls;
use crate::model::sentence;
use crate::model::tokens::Units;
use crate::model::units::{date, digits};

const GRANT_AGAIN: &str = "grant a new one, and publish again";

alloy::sol! {
    function getAvailableAmount(bytes32 delegation, address manager, bytes terms) returns (uint256);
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
    /// The same for an allowance that never renews.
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
    #[serde(skip)]
    pub grant: Grant,
    #[serde(skip)]
    pub in_words: String,
}

impl GrantStatus {
    /// `None` for a workflow without a grant.
    pub(crate) async fn of(network: &Network, found: &Found) -> anyhow::Result<Option<Self>> {
        let Some(redeemed) = published(network, found).await? else { return Ok(None) };
        Ok(Some(Self::read(&network.rpc, network.block.hash, redeemed).await?))
    }

    /// The status of a grant from which a run takes this amount.
    pub(crate) async fn read(rpc: &Rpc, block: B256, (grant, amount): (Grant, U256)) -> Result<Self, RpcError> {
        let wallet = grant.delegation.delegator;
        let (state, left) = read(rpc, block, &grant).await?;
        let balance = match grant.token {
            Some(token) => {
                word(rpc, Request::call(token, &balanceOfCall { account: wallet }.abi_encode(), block)).await?
            }
            None => rpc.ask_for(Request::new("eth_getBalance", &json!([wallet, at(block)]))).await?,
        };
        let state = match state {
            GrantState::Active if left < amount && grant.period_seconds.is_none() => GrantState::Spent,
            GrantState::Active if balance < amount => GrantState::Unfunded,
            GrantState::Active if left < amount => GrantState::Exhausted,
            state => state,
        };
        let mut units = Units::on(rpc.chain());
        units.learn(rpc, block, grant.token).await;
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
        Ok(Self { state, wallet, token: grant.token, left, per_run: amount, grant, in_words })
    }

    /// Why the grant cannot pay for the run that is due at `next`.
    pub(crate) fn lost_run(&self, now: u64, next: u64) -> Option<Diagnostic> {
        /// A run that waits up to an hour for the renewal is no problem.
        const WAIT: u64 = 3_600;
        let ends = self.grant.expiry().filter(|end| now < *end && *end <= next);
        let renews = self.grant.renewal(now).filter(|_| self.state == GrantState::Exhausted);
        let problem = match (ends, renews.filter(|renewal| next.saturating_add(WAIT) < *renewal)) {
            (Some(end), _) => format!("ends at {}", date(end)),
            (None, renewal) => format!("is used up until {}", date(renewal?)),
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
        match () {
            () if data == CannotUseADisabledDelegation::SELECTOR || reason.contains(":invalid-nonce") => Self::Revoked,
            () if data == EnforcedPause::SELECTOR => Self::Paused,
            () if reason.contains(":expired-delegation") => Self::Expired,
            () if reason.contains(":transfer-not-started") || reason.contains(":early-delegation") => Self::Waiting,
            () => Self::Unusable,
        }
    }
}

/// The grant in a workflow's arguments or steps, and the amount that a run takes.
async fn published(network: &Network, found: &Found) -> anyhow::Result<Option<(Grant, U256)>> {
    if found.cancelled || !found.policy.iter().flat_map(|policy| &policy.rules).any(|rule| rule.target == MANAGER) {
        return Ok(None);
    }
    let args: Value = serde_json::from_slice(&found.workflow.args).unwrap_or_default();
    let calls = match args[ARGUMENT]["data"].as_str().and_then(|data| alloy::hex::decode(data).ok()) {
        Some(data) => vec![Call { to: MANAGER.into_array(), value: [0; 32], data }],
        None => {
            let Network { rpc, contracts, block, .. } = network;
            let code = following::content(rpc, contracts.registry, block, found.workflow.codeHash).await?;
            text_or_calls(&code).unwrap_or_default().1.map(|steps| steps.calls).unwrap_or_default()
        }
    };
    Ok(calls.iter().find_map(Grant::redeemed_by))
}

/// Redeems nothing, which tries the signature, every caveat and the wallet's present code.
async fn read(rpc: &Rpc, block: B256, grant: &Grant) -> Result<(GrantState, U256), RpcError> {
    let hashing = getDelegationHashCall { delegation: grant.delegation.clone() }.abi_encode();
    let hash = word(rpc, Request::call(MANAGER, &hashing, block)).await?;
    if hash.is_zero() {
        return Ok((GrantState::Unusable, U256::ZERO));
    }
    let data = Bytes::from(grant.redemption(U256::ZERO).abi_encode());
    let call = json!([{ "from": grant.delegation.delegate, "to": MANAGER, "data": data }, at(block)]);
    match rpc.ask_for::<Bytes>(Request::new("eth_call", &call)).await {
        Ok(_) => {}
        Err(RpcError::Reverted(data)) => return Ok((GrantState::after_revert(&data), U256::ZERO)),
        Err(error) => return Err(error),
    }
    let left = getAvailableAmountCall { delegation: hash.into(), manager: MANAGER, terms: grant.counter.terms.clone() };
    Ok((GrantState::Active, word(rpc, Request::call(grant.counter.enforcer, &left.abi_encode(), block)).await?))
}

/// The first word of a call's result. It is zero if the call reverts, or the chain lacks the contract.
async fn word(rpc: &Rpc, call: Request) -> Result<U256, RpcError> {
    match rpc.ask_for::<Bytes>(call).await {
        Ok(result) => Ok(result.first_chunk().map_or(U256::ZERO, |word| U256::from_be_bytes::<32>(*word))),
        Err(RpcError::Reverted(_)) => Ok(U256::ZERO),
        Err(error) => Err(error),
    }
}
