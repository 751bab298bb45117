//! A chain with one token, on which the evaluator tries its operations.

use std::collections::BTreeMap;
use std::sync::Arc;

use alloy::primitives::{Address, B256, Bytes, U256};
use alloy::sol_types::SolCall;
use ditto_chain::bindings::dry_run::DryRun::Standing;
use ditto_chain::bindings::item_meter::ItemMeter::{Outcome, tryItemsCall};
use ditto_chain::bindings::validator_module::DittoValidatorModule::Limits;
use ditto_chain::{RpcError, StoragePrice};
use ditto_evaluator::internal::{Simulator, read_call_data};
use ditto_protocol::task::Task;
use ditto_sandbox_api::Call;
use ditto_workflow::internal::{Metered, Trial};
use ditto_workflow::policy::{Breach, Policy, Rule};

alloy::sol! {
    function transfer(address to, uint256 amount);
    function transferFrom(address from, address to, uint256 amount);
    function redeemDelegations(bytes[] contexts, bytes32[] modes, bytes[] executions);
}

pub const ACCOUNT: Address = Address::repeat_byte(0xac);
pub const TOKEN: Address = Address::repeat_byte(0x70);
/// The tokens that a redemption adds to the account.
pub const GRANT: u64 = 100;
/// `max_call_gas`: room for five calls.
const OPERATION_GAS: u64 = 700_000;
const CALL_GAS: u64 = 100_000;
/// `ItemMeter`'s causes.
const ITEM: u8 = 1;
const FUNDS: u8 = 2;

#[derive(Clone, Default)]
pub struct Ledger {
    pub balances: BTreeMap<Address, u64>,
    /// The revert data with which the EntryPoint refuses every operation.
    pub refusal: Option<Bytes>,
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

impl Ledger {
    pub fn balance(&self, of: Address) -> u64 {
        self.balances.get(&of).copied().unwrap_or_default()
    }

    /// Makes all calls, or none. The error is the address that lacks funds.
    pub fn execute(&mut self, calls: &[Call]) -> Result<(), Address> {
        let mut after = self.balances.clone();
        for call in calls {
            let own = transferCall::abi_decode(&call.data).map(|call| (ACCOUNT, call.to, call.amount));
            let taken = transferFromCall::abi_decode(&call.data).map(|call| (call.from, call.to, call.amount));
            let Ok((from, to, amount)) = own.or(taken) else {
                *after.entry(ACCOUNT).or_default() += GRANT;
                continue;
            };
            let balance = after.entry(from).or_default();
            *balance = balance.checked_sub(amount.to()).ok_or(from)?;
            *after.entry(to).or_default() += amount.to::<u64>();
        }
        self.balances = after;
        Ok(())
    }
}

impl Simulator for Ledger {
    async fn standing(&self, _: Address, session_key: Address, _: u32) -> Result<Standing, RpcError> {
        let mut standing: Standing = alloy::sol_types::SolValue::abi_decode(&[0; 6 * 32]).unwrap();
        standing.known = true;
        standing.session.sessionKey = session_key;
        Ok(standing)
    }

    async fn policy(&self, _: B256) -> Result<Result<Arc<Policy>, Breach>, RpcError> {
        let selectors = [transferCall::SELECTOR, transferFromCall::SELECTOR, redeemDelegationsCall::SELECTOR];
        let rules = selectors.map(|selector| Rule { target: TOKEN, selector: selector.into(), maxValue: U256::ZERO });
        let policy = Policy {
            rules: rules.into(),
            maxValuePerOp: U256::ZERO,
            maxCallGas: OPERATION_GAS.into(),
            maxFeePerGas: u64::MAX.into(),
        };
        Ok(Ok(Arc::new(policy)))
    }

    async fn limits(&self, _: Address, _: Address) -> Result<Limits, RpcError> {
        Ok(Limits { rules: Vec::new(), budgets: Vec::new() })
    }

    async fn storage_price(&self) -> Result<StoragePrice, RpcError> {
        Ok(StoragePrice::CHEAP)
    }

    async fn meter(&self, _: Address, call_data: &Bytes, most: u64) -> Result<Metered, RpcError> {
        let (calls, _) = read_call_data(call_data).unwrap();
        let gas = CALL_GAS * calls.len() as u64;
        let works = gas <= most && self.clone().execute(&calls).is_ok();
        Ok(Metered { trial: if works { Trial::Works { gas } } else { Trial::Fails(Bytes::new()) }, enough_gas: None })
    }

    async fn try_items(&self, _: Address, asked: &tryItemsCall) -> Result<Vec<Outcome>, RpcError> {
        let mut ledger = self.clone();
        let mut left: u64 = asked.gasCap.to();
        let mut outcomes = Vec::new();
        for item in asked.items.iter() {
            if left == 0 {
                break;
            }
            let calls: Vec<Call> = item
                .iter()
                .map(|call| Call { to: call.target.into(), value: [0; 32], data: call.data.to_vec() })
                .collect();
            let gas = CALL_GAS * calls.len() as u64;
            let cause = match gas <= left {
                true => ledger
                    .execute(&calls)
                    .err()
                    .map(|from| if [ACCOUNT, asked.payer].contains(&from) { FUNDS } else { ITEM }),
                // Out of gas, with enough funds.
                false => Some(ITEM),
            };
            outcomes.push(Outcome {
                ok: cause.is_none(),
                gasUsed: U256::from(gas.min(left)),
                call: U256::ZERO,
                returnedFalse: false,
                cause: cause.unwrap_or_default(),
                reason: Bytes::new(),
            });
            left -= if cause.is_none() { gas } else { 0 };
        }
        Ok(outcomes)
    }

    async fn dry_run(&self, _: &Task) -> Result<Trial, RpcError> {
        Ok(self.refusal.clone().map_or(Trial::Works { gas: 50_000 }, Trial::Fails))
    }
}
