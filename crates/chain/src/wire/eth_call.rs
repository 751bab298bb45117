//! The parameters of a call that is executed without a transaction.

use std::collections::BTreeMap;

use alloy::primitives::{Address, B256, Bytes, U64, U256};
use alloy::sol_types::SolCall;
use serde::Serialize;

/// A call for `eth_call`, `eth_estimateGas` or `eth_simulateV1`. The node chooses the fields that are `None`.
#[derive(Clone, Debug, Default, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct EthCall {
    #[serde(skip_serializing_if = "Option::is_none")]
    pub from: Option<Address>,
    /// `None` executes `data` as creation code.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub to: Option<Address>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub value: Option<U256>,
    pub data: Bytes,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub gas: Option<U64>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub gas_price: Option<U256>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub max_fee_per_gas: Option<U256>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub max_priority_fee_per_gas: Option<U256>,
}

impl EthCall {
    #[must_use]
    pub fn new(to: Address, data: impl Into<Bytes>) -> Self {
        Self { to: Some(to), data: data.into(), ..Self::default() }
    }

    /// A call of a contract's function.
    #[must_use]
    pub fn function(to: Address, call: &impl SolCall) -> Self {
        Self::new(to, call.abi_encode())
    }

    /// Executes creation code, whose output is the result.
    #[must_use]
    pub fn creation(code: impl Into<Bytes>) -> Self {
        Self { data: code.into(), ..Self::default() }
    }

    #[must_use]
    pub fn sent_by(self, from: Address) -> Self {
        Self { from: Some(from), ..self }
    }

    #[must_use]
    pub fn with_value(self, value: U256) -> Self {
        Self { value: Some(value), ..self }
    }

    #[must_use]
    pub fn with_gas(self, gas: u64) -> Self {
        Self { gas: Some(U64::from(gas)), ..self }
    }
}

/// Changes to the state that a call sees.
#[derive(Clone, Debug, Default, Serialize)]
pub struct StateOverrides(BTreeMap<Address, AccountOverride>);

#[derive(Clone, Debug, Default, Serialize)]
#[serde(rename_all = "camelCase")]
struct AccountOverride {
    #[serde(skip_serializing_if = "Option::is_none")]
    code: Option<Bytes>,
    #[serde(skip_serializing_if = "Option::is_none")]
    balance: Option<U256>,
    #[serde(skip_serializing_if = "Option::is_none")]
    nonce: Option<U64>,
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    state_diff: BTreeMap<B256, B256>,
}

impl StateOverrides {
    #[must_use]
    pub fn with_code(mut self, account: Address, code: &Bytes) -> Self {
        self.0.entry(account).or_default().code = Some(code.clone());
        self
    }

    #[must_use]
    pub fn with_balance(mut self, account: Address, wei: U256) -> Self {
        self.0.entry(account).or_default().balance = Some(wei);
        self
    }

    #[must_use]
    pub fn with_nonce(mut self, account: Address, nonce: u64) -> Self {
        self.0.entry(account).or_default().nonce = Some(U64::from(nonce));
        self
    }

    /// Changes one word of storage, and keeps the others.
    #[must_use]
    pub fn with_storage(mut self, account: Address, slot: impl Into<B256>, word: impl Into<B256>) -> Self {
        self.0.entry(account).or_default().state_diff.insert(slot.into(), word.into());
        self
    }
}

/// Changes to the block that a call sees.
#[derive(Clone, Copy, Debug, Default, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct BlockOverrides {
    #[serde(skip_serializing_if = "Option::is_none", with = "alloy::serde::quantity::opt")]
    pub number: Option<u64>,
    /// Unix time, in seconds.
    #[serde(skip_serializing_if = "Option::is_none", with = "alloy::serde::quantity::opt")]
    pub time: Option<u64>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub base_fee_per_gas: Option<U256>,
}

/// Calls that `eth_simulateV1` executes in order, in one new block.
#[derive(Clone, Debug, Default)]
pub struct Simulation {
    pub calls: Vec<EthCall>,
    pub state: StateOverrides,
    pub block: BlockOverrides,
    /// Whether the calls must be valid transactions. Otherwise transfers of ether are reported as logs.
    pub is_strict: bool,
}
