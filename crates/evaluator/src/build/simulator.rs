//! What building an operation needs from the target chain and from the sandbox.

use std::sync::Arc;

use alloy::primitives::{Address, B256, Bytes, U256};
use alloy::sol;
use alloy::sol_types::SolCall;
use ditto_chain::bindings::dry_run::DryRun::Standing;
use ditto_chain::bindings::item_meter::ItemMeter;
use ditto_chain::bindings::validator_module::DittoValidatorModule::Limits;
use ditto_chain::{RpcError, StoragePrice};
use ditto_protocol::task::Task;
use ditto_sandbox_api::{Call, Event};
use ditto_workflow::policy::{Breach, Policy};
use ditto_workflow::{Metered, Trial};

use super::Ran;
use crate::owed::Progress;

sol! {
    function transfer(address to, uint256 amount);
    function transferFrom(address from, address to, uint256 amount);
    function approve(address spender, uint256 amount);
    /// ERC-7710: takes funds from a wallet's grant.
    function redeemDelegations(bytes[] contexts, bytes32[] modes, bytes[] executions);
}

/// The target chain at the pin. An error means that the endpoint failed, so nothing is known.
pub trait Simulator {
    /// The account's session with this key, and the next nonce of a lane.
    async fn standing(&self, account: Address, session_key: Address, lane: u32) -> Result<Standing, RpcError>;

    /// The policy that a session's hash stands for.
    async fn policy(&self, hash: B256) -> Result<Result<Arc<Policy>, Breach>, RpcError>;

    /// The limits that the module enforces for a session.
    async fn limits(&self, account: Address, session_key: Address) -> Result<Limits, RpcError>;

    async fn storage_price(&self) -> Result<StoragePrice, RpcError>;

    /// Has the account execute call data with at most `gas`.
    async fn meter(&self, account: Address, call_data: &Bytes, gas: u64) -> Result<Metered, RpcError>;

    /// Makes this call with the code of `ItemMeter` in place of the account's.
    async fn try_items(
        &self,
        account: Address,
        call: &ItemMeter::tryItemsCall,
    ) -> Result<Vec<ItemMeter::Outcome>, RpcError>;

    /// Whether this call of `ItemMeter` is known to succeed, in a way that is cheaper than [`Self::try_items`]. It may
    /// replace the code of other accounts that the call does not name.
    async fn is_known_to_work(&self, _account: Address, _item: ItemMeter::executeItemCall) -> bool {
        false
    }

    /// Passes the operation to the EntryPoint as if it had its certificate.
    async fn dry_run(&self, task: &Task) -> Result<Trial, RpcError>;

    /// The probable gas limit of the operation's calls. It is tried while the gas is measured, which saves a round trip
    /// if it is right. It never changes the result.
    fn expected_call_gas(&self) -> Option<u64> {
        None
    }

    /// Whether a round trip takes so long that trials are worth making before they are known to be needed. It never changes
    /// the result.
    fn is_distant(&self) -> bool {
        false
    }
}

/// A workflow's script, with the input of one occurrence.
pub trait Script {
    /// Runs it with some of the occurrence's events. `more` is `ctx.moreEvents`.
    async fn run(&self, events: &[Event], more: bool) -> Ran;

    /// Like [`Self::run`], at a later state of the run, for which the SDK returns a long list's further items.
    async fn run_after(&self, events: &[Event], more: bool, _progress: &Progress) -> Ran {
        self.run(events, more).await
    }
}

/// The call that tries items in order, with `gas` for all of them. If `payer` lacks funds, that is no item's fault.
#[must_use]
pub fn item_meter_call(items: &[&[Call]], gas: u64, payer: Option<Address>) -> ItemMeter::tryItemsCall {
    let call = |call: &Call| ItemMeter::Call {
        target: call.to.into(),
        value: U256::from_be_bytes(call.value),
        data: call.data.clone().into(),
    };
    ItemMeter::tryItemsCall {
        items: items.iter().map(|calls| calls.iter().map(call).collect()).collect(),
        gasCap: U256::from(gas),
        payer: payer.unwrap_or_default(),
    }
}

/// The addresses from which a run's calls take tokens.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) enum Payers {
    /// No call takes tokens, or the tokens go to the account.
    #[default]
    Unknown,
    /// This one pays for everything, as a treasury does.
    One(Address),
    /// Each pays for its own item, as customers do.
    Several,
}

impl Payers {
    pub(super) fn from_calls(account: Address, calls: &[Call]) -> Self {
        let mut transfers = calls.iter().filter_map(|call| transferFromCall::abi_decode(&call.data).ok());
        let Some(first) = transfers.next() else { return Self::Unknown };
        if transfers.any(|other| other.from != first.from) {
            return Self::Several;
        }
        if first.to == account { Self::Unknown } else { Self::One(first.from) }
    }

    pub(super) fn common(self) -> Option<Address> {
        match self {
            Self::One(payer) => Some(payer),
            Self::Unknown | Self::Several => None,
        }
    }
}

/// The address from which a `transferFrom` takes tokens.
pub(super) fn payer_of(call: &Call) -> Option<Address> {
    transferFromCall::abi_decode(&call.data).ok().map(|transfer| transfer.from)
}

/// Whether a call is of a function that ERC-20 allows to fail by returning `false`.
#[must_use]
pub fn may_return_false(call: &Call) -> bool {
    let selectors = [transferCall::SELECTOR, transferFromCall::SELECTOR, approveCall::SELECTOR];
    selectors.iter().any(|selector| call.data.starts_with(selector))
}

pub(super) fn redeems_grant(call: &Call) -> bool {
    call.data.starts_with(&redeemDelegationsCall::SELECTOR)
}
