//! A chain with one token, on which the evaluator tries its operations.

use std::cell::{Cell, RefCell};
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use alloy::primitives::{Address, B256, Bytes, U256};
use alloy::sol_types::{SolCall, SolError, SolValue};
use ditto_chain::bindings::EntryPoint::FailedOp;
use ditto_chain::bindings::dry_run::DryRun::Standing;
use ditto_chain::bindings::item_meter::ItemMeter::{Outcome, tryItemsCall};
use ditto_chain::bindings::registry::WorkflowRegistry::saveStateCall;
use ditto_chain::bindings::validator_module::DittoValidatorModule::Limits;
use ditto_chain::{RpcError, StoragePrice};
use ditto_evaluator::{Simulator, read_call_data};
use ditto_protocol::task::Task;
use ditto_protocol::userop::UserOperation;
use ditto_sandbox_api::Call;
use ditto_workflow::policy::{Breach, Policy, Rule};
use ditto_workflow::state::Store;
use ditto_workflow::{Metered, Trial};

use crate::fixtures::{ACCOUNT, SESSION_KEY};

alloy::sol! {
    function transfer(address to, uint256 amount);
    function transferFrom(address from, address to, uint256 amount);
    function redeemDelegations(bytes[] contexts, bytes32[] modes, bytes[] executions);
}

pub const TOKEN: Address = Address::repeat_byte(0x70);
pub const TREASURY: Address = Address::repeat_byte(0x77);
/// Two contracts that are no tokens.
pub const VAULT: Address = Address::repeat_byte(0x7a);
pub const POOL: Address = Address::repeat_byte(0x7b);
pub const MODULE: Address = Address::repeat_byte(4);
pub const REGISTRY: Address = Address::repeat_byte(5);
pub const BASE_FEE: u128 = 1_000;
/// The tokens that a redemption adds to the account.
pub const GRANT: u64 = 100;
/// `max_call_gas`: room for calls that use 552,000 gas, which is five of the token's.
pub const OPERATION_GAS: u64 = 700_000;
const TOKEN_GAS: u64 = 100_000;
/// The selector of the vault's and the pool's only function.
const WORK: [u8; 4] = *b"work";
/// `ItemMeter`'s causes.
const UNKNOWN: u8 = 0;
const ITEM: u8 = 1;
const FUNDS: u8 = 2;
const STOPPED: u8 = 3;

/// What a call to the vault or the pool does.
#[derive(Clone, Copy)]
pub enum Behaviour {
    Works,
    /// With 120 bytes.
    Reverts,
    /// It reverts in `ItemMeter`.
    NeedsAccount,
    /// It works only in `ItemMeter`.
    RevertsOnAccount,
    /// It reverts unless it has all of [`OPERATION_GAS`].
    NeedsAllGas,
    /// Without all of that gas, it succeeds and uses half of its own.
    IdlesWithLessGas,
}

type Validation = dyn Fn(&UserOperation) -> Option<Bytes>;

pub struct Ledger {
    pub balances: BTreeMap<Address, u64>,
    /// The account's wei.
    pub ether: u64,
    /// The token reverts a transfer to these recipients, and returns `false` for those.
    pub blocked: BTreeSet<Address>,
    pub declined: BTreeSet<Address>,
    pub is_paused: bool,
    pub standing: Standing,
    pub policy: Policy,
    pub limits: Limits,
    pub storage: StoragePrice,
    /// The pin's base fee.
    pub base_fee: u128,
    /// The gas of the account's own code, which `ItemMeter` does not measure.
    pub account_gas: u64,
    /// The least verification gas of an operation.
    pub validation_gas: u64,
    /// The revert data with which the EntryPoint refuses an operation.
    pub refusal: Box<Validation>,
    /// [`Metered::enough_gas`].
    pub enough_gas: Option<u64>,
    pub expected_call_gas: Option<u64>,
    /// The most outcomes that `ItemMeter` has gas for.
    pub most_outcomes: usize,
    pub answers_dry_runs: bool,
    pub is_distant: Cell<bool>,
    /// The operations that were passed to the EntryPoint.
    pub dry_runs: RefCell<Vec<UserOperation>>,
    /// The number of items in each call of `ItemMeter`.
    pub item_trials: RefCell<Vec<usize>>,
}

pub fn person(index: u64) -> Address {
    Address::left_padding_from(&(0x1000 + index).to_be_bytes())
}

fn to_token(call: &impl SolCall) -> Call {
    Call { to: TOKEN.into(), value: [0; 32], data: call.abi_encode() }
}

pub fn pay(to: Address, amount: u64) -> Call {
    to_token(&transferCall { to, amount: U256::from(amount) })
}

pub fn charge(from: Address, to: Address, amount: u64) -> Call {
    to_token(&transferFromCall { from, to, amount: U256::from(amount) })
}

pub fn redeem() -> Call {
    to_token(&redeemDelegationsCall { contexts: Vec::new(), modes: Vec::new(), executions: Vec::new() })
}

/// Sends ether to the treasury.
pub fn send(wei: u64) -> Call {
    Call { to: TREASURY.into(), value: U256::from(wei).to_be_bytes(), data: Vec::new() }
}

pub fn call(to: Address, gas: u64, behaviour: Behaviour) -> Call {
    Call { to: to.into(), value: [0; 32], data: [&WORK[..], &gas.to_be_bytes(), &[behaviour as u8]].concat() }
}

pub fn work(gas: u64) -> Call {
    call(VAULT, gas, Behaviour::Works)
}

/// A call that leaves no room for the margin, and cannot get all gas instead, because it reverts on the real account.
pub fn oversized(gas: u64) -> Call {
    call(VAULT, gas, Behaviour::RevertsOnAccount)
}

/// The same call with this many bytes of data.
pub fn padded(mut call: Call, bytes: usize) -> Call {
    call.data.resize(bytes, 0);
    call
}

/// A call that the policy does not allow.
pub fn forbidden() -> Call {
    call(person(0), 0, Behaviour::Works)
}

pub fn save_state() -> Call {
    Store { registry: REGISTRY, session_key: SESSION_KEY }.save(Bytes::from_static(b"1"))
}

pub fn failed_op(reason: &str) -> Bytes {
    FailedOp { opIndex: U256::ZERO, reason: reason.into() }.abi_encode().into()
}

impl Default for Ledger {
    /// The account has an open session without limits, and no funds.
    fn default() -> Self {
        let mut standing = Standing::abi_decode(&[0; 7 * 32]).unwrap();
        standing.known = true;
        standing.session.sessionKey = SESSION_KEY;
        let allowed = [
            (TOKEN, transferCall::SELECTOR),
            (TOKEN, transferFromCall::SELECTOR),
            (TOKEN, redeemDelegationsCall::SELECTOR),
            (VAULT, WORK),
            (POOL, WORK),
            (TREASURY, [0; 4]),
            (REGISTRY, saveStateCall::SELECTOR),
        ];
        let rules = allowed.map(|(target, selector)| Rule { target, selector: selector.into(), maxValue: U256::MAX });
        let policy = Policy {
            rules: rules.into(),
            maxValuePerOp: U256::MAX,
            maxCallGas: OPERATION_GAS.into(),
            maxFeePerGas: u64::MAX.into(),
        };
        Self {
            balances: BTreeMap::new(),
            ether: 0,
            blocked: BTreeSet::new(),
            declined: BTreeSet::new(),
            is_paused: false,
            standing,
            policy,
            limits: Limits { rules: Vec::new(), budgets: Vec::new() },
            storage: StoragePrice::CHEAP,
            base_fee: BASE_FEE,
            account_gas: 0,
            validation_gas: 50_000,
            refusal: Box::new(|_| None),
            enough_gas: None,
            item_trials: RefCell::default(),
            expected_call_gas: None,
            most_outcomes: usize::MAX,
            answers_dry_runs: true,
            is_distant: Cell::new(false),
            dry_runs: RefCell::default(),
        }
    }
}

/// The code that makes the calls.
#[derive(Clone, Copy, PartialEq)]
enum Caller {
    Account,
    ItemMeter { payer: Address },
}

#[derive(Clone)]
struct Funds {
    tokens: BTreeMap<Address, u64>,
    ether: u64,
}

/// A call that reverts, or returns `false`.
struct Failure {
    cause: u8,
    returned_false: bool,
    reason: Bytes,
}

fn reverted(cause: u8, reason: &'static [u8]) -> Failure {
    Failure { cause, returned_false: false, reason: Bytes::from_static(reason) }
}

fn gas_of(call: &Call) -> u64 {
    match call.data.strip_prefix(&WORK) {
        Some(arguments) => u64::from_be_bytes(*arguments.first_chunk().unwrap()),
        None if call.to == TOKEN => TOKEN_GAS,
        None => 10_000,
    }
}

impl Ledger {
    pub fn balance(&self, of: Address) -> u64 {
        self.balances.get(&of).copied().unwrap_or_default()
    }

    /// Makes an operation's calls, which must succeed.
    pub fn execute(&mut self, calls: &[Call], gas: u64) {
        let mut funds = self.funds();
        assert!(self.try_calls(&mut funds, calls, gas, Caller::Account).ok);
        self.balances = funds.tokens;
        self.ether = funds.ether;
    }

    fn funds(&self) -> Funds {
        Funds { tokens: self.balances.clone(), ether: self.ether }
    }

    /// Makes all calls, or none.
    fn try_calls(&self, funds: &mut Funds, calls: &[Call], gas: u64, caller: Caller) -> Outcome {
        let mut after = funds.clone();
        let mut used = 0;
        let outcome = |used: u64, index: usize, failure: Failure| Outcome {
            ok: false,
            gasUsed: U256::from(used.min(gas)),
            call: U256::from(index),
            returnedFalse: failure.returned_false,
            cause: failure.cause,
            reason: failure.reason,
        };
        for (index, call) in calls.iter().enumerate() {
            let has_idle_loop = call.data.starts_with(&WORK) && call.data[12] == Behaviour::IdlesWithLessGas as u8;
            used += if has_idle_loop && gas < OPERATION_GAS { gas_of(call) / 2 } else { gas_of(call) };
            if used > gas {
                return outcome(used, index, reverted(if call.to == TOKEN { ITEM } else { UNKNOWN }, b""));
            }
            match self.try_call(&mut after, call, gas, caller) {
                Ok(()) => {}
                Err(failure) if failure.returned_false && caller == Caller::Account => {}
                Err(failure) => return outcome(used, index, failure),
            }
        }
        *funds = after;
        Outcome { ok: true, ..outcome(used, 0, reverted(UNKNOWN, b"")) }
    }

    fn try_call(&self, funds: &mut Funds, call: &Call, gas: u64, caller: Caller) -> Result<(), Failure> {
        funds.ether = funds.ether.checked_sub(U256::from_be_bytes(call.value).to()).ok_or(reverted(FUNDS, b""))?;
        if call.data.starts_with(&WORK) {
            let is_on_account = caller == Caller::Account;
            // In the order of `Behaviour`.
            let works =
                [true, false, is_on_account, !is_on_account, gas >= OPERATION_GAS, true][usize::from(call.data[12])];
            return if works { Ok(()) } else { Err(reverted(UNKNOWN, &[0xee; 120])) };
        }
        let address = |word: usize| Address::from_slice(&call.data[16 + 32 * word..][..20]);
        let amount = || u64::from_be_bytes(*call.data.last_chunk().unwrap());
        match call.data.first_chunk() {
            Some(&transferCall::SELECTOR) => self.transfer(funds, ACCOUNT, address(0), amount(), caller),
            Some(&transferFromCall::SELECTOR) => self.transfer(funds, address(0), address(1), amount(), caller),
            Some(&redeemDelegationsCall::SELECTOR) => {
                *funds.tokens.entry(ACCOUNT).or_default() += GRANT;
                Ok(())
            }
            _ => Ok(()),
        }
    }

    fn transfer(&self, funds: &mut Funds, from: Address, to: Address, amount: u64, by: Caller) -> Result<(), Failure> {
        let pays_all = from == ACCOUNT || by == Caller::ItemMeter { payer: from };
        let balance = funds.tokens.entry(from).or_default();
        let rest = balance.checked_sub(amount).ok_or(reverted(if pays_all { FUNDS } else { ITEM }, b"balance"))?;
        if self.is_paused {
            return Err(reverted(STOPPED, b"paused"));
        }
        if self.blocked.contains(&to) {
            return Err(reverted(ITEM, b"blocked"));
        }
        if self.declined.contains(&to) {
            return Err(Failure { returned_false: true, ..reverted(ITEM, b"") });
        }
        *balance = rest;
        *funds.tokens.entry(to).or_default() += amount;
        Ok(())
    }
}

impl Simulator for Ledger {
    fn is_distant(&self) -> bool {
        self.is_distant.get()
    }

    async fn standing(&self, _: Address, _: Address, _: u32) -> Result<Standing, RpcError> {
        Ok(self.standing.clone())
    }

    async fn policy(&self, _: B256) -> Result<Result<Arc<Policy>, Breach>, RpcError> {
        Ok(Ok(Arc::new(self.policy.clone())))
    }

    async fn limits(&self, _: Address, _: Address) -> Result<Limits, RpcError> {
        Ok(self.limits.clone())
    }

    async fn storage_price(&self) -> Result<StoragePrice, RpcError> {
        Ok(self.storage)
    }

    async fn meter(&self, _: Address, call_data: &Bytes, gas: u64) -> Result<Metered, RpcError> {
        let (calls, _) = read_call_data(call_data).unwrap();
        let outcome = self.try_calls(&mut self.funds(), &calls, gas, Caller::Account);
        let gas = outcome.gasUsed.to::<u64>() + self.account_gas;
        let trial = if outcome.ok { Trial::Works { gas } } else { Trial::Fails(outcome.reason) };
        Ok(Metered { trial, enough_gas: self.enough_gas })
    }

    async fn try_items(&self, _: Address, asked: &tryItemsCall) -> Result<Vec<Outcome>, RpcError> {
        self.item_trials.borrow_mut().push(asked.items.len());
        let mut funds = self.funds();
        let mut left: u64 = asked.gasCap.to();
        let mut outcomes = Vec::new();
        for item in asked.items.iter().take(self.most_outcomes) {
            if left == 0 {
                break;
            }
            let calls: Vec<Call> = item
                .iter()
                .map(|call| Call { to: call.target.into(), value: call.value.to_be_bytes(), data: call.data.to_vec() })
                .collect();
            let outcome = self.try_calls(&mut funds, &calls, left, Caller::ItemMeter { payer: asked.payer });
            left -= if outcome.ok { outcome.gasUsed.to() } else { 0 };
            outcomes.push(outcome);
        }
        Ok(outcomes)
    }

    fn expected_call_gas(&self) -> Option<u64> {
        self.expected_call_gas
    }

    async fn dry_run(&self, task: &Task) -> Result<Trial, RpcError> {
        if !self.answers_dry_runs {
            return Err(RpcError::Late { chain: 1 });
        }
        self.dry_runs.borrow_mut().push(task.op.clone());
        if task.op.verification_gas < self.validation_gas {
            return Ok(Trial::Fails(failed_op("AA26 over verificationGasLimit")));
        }
        Ok((self.refusal)(&task.op).map_or(Trial::Works { gas: self.validation_gas }, Trial::Fails))
    }
}
