//! The token in which jobs pay, and what the account, the module and `ItemMeter` make of its transfers.
//!
//! Every transfer pays one payee, which is the number of an event or item. So an operation's gas grows with its
//! calls, and its calls show whom it paid.

use std::sync::Arc;

use alloy::primitives::{Address, Bytes, U256};
use alloy::sol_types::SolCall;
use ditto_chain::bindings::item_meter::ItemMeter;
use ditto_chain::bindings::validator_module::DittoValidatorModule::{ArgumentRule, Budget, CallRule, Limits};
use ditto_sandbox::Call;
use serde::Deserialize;

alloy::sol! {
    function transfer(address to, uint256 amount);
    /// Takes a run's funds from a wallet's grant.
    function redeemDelegations(bytes[] contexts, bytes32[] modes, bytes[] executions);
    /// The items that an account's script pays.
    function payeesOf(address account) returns (uint64[] payees);
}

pub const TOKEN: Address = Address::repeat_byte(0x70);
/// A second token, whose transfers never fail.
pub const OTHER_TOKEN: Address = Address::repeat_byte(0x72);
/// The contract at which accounts redeem grants.
pub const GRANTS: Address = Address::repeat_byte(0x71);
/// Payments of this many units are charged to a second budget, which is too small for them.
pub const LARGE_PAYMENT: u64 = 1_000;
/// Twelve transfers fit the policy's `maxCallGas`.
const TRANSFER_GAS: u64 = 60_000;
/// The gas of any other calls together.
const OTHER_GAS: u64 = 50_000;
/// The module's gas for checking a transfer against a budget. The terms' verification gas covers three.
const CHECK_GAS: u64 = 30_000;
/// `ItemMeter` ends once failures have burnt this much, which takes three of them.
const BURNABLE_GAS: u64 = 2_500_000;
/// `ItemMeter`'s causes.
const UNKNOWN: u8 = 0;
const ITEM: u8 = 1;
const FUNDS: u8 = 2;
const PAUSED: u8 = 3;

/// Why all of an account's transfers fail.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
pub enum Stop {
    NoFunds,
    Paused,
}

/// How the token refuses a payee.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
pub enum Refusal {
    Reverts,
    ReturnsFalse,
    /// It reverts in blocks, and never in a dry run.
    OnChain,
    /// The same on every second fork, so that a reorganisation changes an operation's result.
    OnEvenForks,
    /// It refuses all others instead. They burn their gas, and `ItemMeter` finds no cause.
    Lapsed,
}

impl Refusal {
    #[must_use]
    pub fn shows_in_dry_runs(self) -> bool {
        matches!(self, Self::Reverts | Self::ReturnsFalse | Self::Lapsed)
    }
}

/// A change of what the token does for one account.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
pub enum Change {
    Stop(Option<Stop>),
    /// Refuses the multiples of a number.
    Refuse(Option<(u64, Refusal)>),
    List(Vec<u64>),
    /// Sets the session's budgets; 0: none.
    Budget {
        per_run: u64,
        per_day: u64,
    },
}

/// The token's state for one account.
#[derive(Clone, Debug, Default)]
pub struct Payer {
    stop: Option<Stop>,
    refusal: Option<(u64, Refusal)>,
    pub(super) list: Arc<[u64]>,
    per_run: u64,
    per_day: u64,
    /// The units that the daily budget has been charged. A simulation ends on the day on which it begins.
    charged: u64,
}

/// The call that pays an event or item this many units, and sends `value` wei.
#[must_use]
pub fn payment(payee: u64, amount: u64, value: u64) -> Call {
    let call = transferCall { to: Address::from_word(U256::from(payee).into()), amount: U256::from(amount) };
    Call { to: TOKEN.into_array(), value: U256::from(value).to_be_bytes(), data: call.abi_encode() }
}

/// The call that takes a run's funds from its grant.
#[must_use]
pub fn redemption() -> Call {
    let call = redeemDelegationsCall { contexts: Vec::new(), modes: Vec::new(), executions: Vec::new() };
    Call { to: GRANTS.into_array(), value: [0; 32], data: call.abi_encode() }
}

/// The units of the first payment among these calls.
#[must_use]
pub fn amount(calls: &[Call]) -> Option<u64> {
    amounts(calls).next()
}

fn amounts(calls: &[Call]) -> impl Iterator<Item = u64> {
    calls.iter().filter_map(|call| Some(transferCall::abi_decode(&call.data).ok()?.amount.to()))
}

/// The payees of these calls.
pub fn payees(calls: &[Call]) -> impl Iterator<Item = u64> {
    calls.iter().filter_map(|call| payee(&call.data))
}

fn payee(data: &[u8]) -> Option<u64> {
    Some(U256::from_be_slice(transferCall::abi_decode(data).ok()?.to.as_slice()).to())
}

/// The gas of an operation's calls.
#[must_use]
pub fn call_gas(calls: &[Call]) -> u64 {
    OTHER_GAS.max(TRANSFER_GAS * payees(calls).count() as u64)
}

impl Payer {
    pub(super) fn apply(&mut self, change: &Change) {
        match change {
            Change::Stop(stop) => self.stop = *stop,
            Change::Refuse(refusal) => self.refusal = *refusal,
            Change::List(list) => self.list = list[..].into(),
            Change::Budget { per_run, per_day } => {
                self.per_run = *per_run;
                self.per_day = *per_day;
            }
        }
    }

    /// Whether calls revert: in a block of this fork, or without one in a dry run.
    pub(super) fn reverts(&self, calls: &[Call], fork: Option<u64>) -> bool {
        let of_token = calls.iter().filter(|call| call.to == TOKEN.into_array());
        of_token.filter_map(|call| payee(&call.data)).any(|payee| match self.refusal_of(payee) {
            _ if self.stop.is_some() => true,
            Some(Refusal::Reverts | Refusal::Lapsed) => true,
            Some(Refusal::OnChain) => fork.is_some(),
            Some(Refusal::OnEvenForks) => fork.is_some_and(|fork| fork.is_multiple_of(2)),
            Some(Refusal::ReturnsFalse) | None => false,
        })
    }

    /// The gas for checking calls against the session's limits.
    pub(super) fn validation_gas(&self, calls: &[Call]) -> u64 {
        if self.per_run == 0 { 0 } else { CHECK_GAS * payees(calls).count() as u64 }
    }

    /// The module applies `per_run` to each operation alone.
    pub(super) fn exceeds_budget(&self, calls: &[Call]) -> bool {
        let total: u64 = amounts(calls).sum();
        (self.per_run != 0 && total > self.per_run) || (self.per_day != 0 && self.charged + total > self.per_day)
    }

    pub(super) fn has_daily_budget(&self) -> bool {
        self.per_day != 0
    }

    pub(super) fn charge(&mut self, calls: &[Call]) {
        self.charged += amounts(calls).sum::<u64>();
    }

    /// The answer to `limitsOf`.
    pub(super) fn limits(&self) -> Limits {
        if self.per_run == 0 {
            return Limits { rules: Vec::new(), budgets: Vec::new() };
        }
        let rule = CallRule {
            target: TOKEN,
            selector: transferCall::SELECTOR.into(),
            maxValue: U256::ONE,
            arguments: Vec::new(),
            recipientArgument: 0,
            recipients: Vec::new(),
            budget: 1,
            amountArgument: 1,
        };
        let budget = Budget { maxPerOperation: U256::from(self.per_run), maxPerDay: U256::from(self.per_day) };
        let grant =
            CallRule { target: GRANTS, selector: redeemDelegationsCall::SELECTOR.into(), budget: 0, ..rule.clone() };
        let is_large = ArgumentRule { number: 1, least: U256::from(LARGE_PAYMENT), most: U256::MAX };
        let large = CallRule { arguments: vec![is_large], budget: 2, ..rule.clone() };
        let second = Budget { maxPerOperation: U256::from(LARGE_PAYMENT - 1), maxPerDay: U256::ZERO };
        Limits { rules: vec![large, rule, grant], budgets: vec![budget, second] }
    }

    /// The answer to `tryItems`. It ends with the item that has no gas left.
    pub(super) fn try_items(&self, call: &ItemMeter::tryItemsCall) -> Vec<ItemMeter::Outcome> {
        let mut left: u64 = call.gasCap.saturating_to();
        let mut burnt = 0;
        let mut outcomes = Vec::new();
        for item in &call.items {
            let paid: Vec<u64> = item.iter().filter_map(|call| payee(&call.data)).collect();
            let gas = OTHER_GAS.max(TRANSFER_GAS * paid.len() as u64);
            let is_of_token = item.iter().any(|call| call.target == TOKEN);
            let paid = if is_of_token { paid } else { Vec::new() };
            let refusal = paid.iter().find_map(|payee| self.refusal_of(*payee).filter(|how| how.shows_in_dry_runs()));
            let cause = match self.stop.filter(|_| !paid.is_empty()) {
                Some(Stop::NoFunds) => Some(FUNDS),
                Some(Stop::Paused) => Some(PAUSED),
                None if refusal == Some(Refusal::Lapsed) => Some(UNKNOWN),
                // The meter cannot tell a transfer without gas from one that is refused.
                None => (refusal.is_some() || gas > left).then_some(ITEM),
            };
            let burns = cause == Some(UNKNOWN);
            burnt += if burns { left } else { 0 };
            outcomes.push(ItemMeter::Outcome {
                ok: cause.is_none(),
                gasUsed: U256::from(if burns { left } else { gas.min(left) }),
                call: U256::ZERO,
                returnedFalse: cause == Some(ITEM) && refusal == Some(Refusal::ReturnsFalse),
                cause: cause.unwrap_or_default(),
                reason: Bytes::new(),
            });
            if gas > left || burnt >= BURNABLE_GAS {
                break;
            }
            left -= if cause.is_none() { gas } else { 0 };
        }
        outcomes
    }

    fn refusal_of(&self, payee: u64) -> Option<Refusal> {
        self.refusal
            .filter(|(every, how)| payee.is_multiple_of(*every) != (*how == Refusal::Lapsed))
            .map(|(_, how)| how)
    }
}
