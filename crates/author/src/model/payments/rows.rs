//! The payments of a list, as they are published.

use alloy::primitives::{Address, U256};
use alloy::sol_types::SolCall;
use ditto_evaluator::Key;
use ditto_sandbox_api::Call;

use crate::model::erc20::transferCall;

#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Rows {
    pub token: Address,
    /// In the order of payment.
    pub rows: Vec<Row>,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Row {
    /// Its id, or else its address.
    pub key: Key,
    pub recipient: Address,
    /// In the token's smallest unit.
    pub amount: U256,
}

impl Rows {
    pub(crate) fn has_ids(&self) -> bool {
        self.rows.iter().any(Row::has_id)
    }
}

impl Row {
    pub(crate) fn new(id: Option<&str>, recipient: Address, amount: U256) -> Self {
        Self { key: id.map_or_else(|| key_of(recipient), Key::new), recipient, amount }
    }

    pub(crate) fn has_id(&self) -> bool {
        self.key != key_of(self.recipient)
    }

    pub(crate) fn call(&self, token: Address) -> Call {
        let data = transferCall { to: self.recipient, amount: self.amount }.abi_encode();
        Call { to: token.into(), value: [0; 32], data }
    }
}

/// The key of a row without an id.
pub(crate) fn key_of(recipient: Address) -> Key {
    Key::new(&format!("{recipient:#x}"))
}
