//! The `[abstain]` table: an operator's own policy.

use std::collections::BTreeSet;

use alloy::primitives::{Address, B256};
use ditto_protocol::paymaster::Payer;
use ditto_protocol::userop::UserOperation;
use serde::{Deserialize, Serialize};

/// Operations that this operator neither proposes nor votes on.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, schemars::JsonSchema)]
#[serde(default, deny_unknown_fields)]
pub struct AbstainConfig {
    /// Abstain from operations that have one of these addresses as their account or paymaster, or anywhere in their
    /// calls.
    #[schemars(with = "Vec<String>")]
    addresses: BTreeSet<Address>,
    /// Abstain from the operations of workflows with one of these code hashes.
    #[schemars(with = "Vec<String>")]
    code: BTreeSet<B256>,
}

impl AbstainConfig {
    pub(crate) fn covers(&self, code: B256, operation: &UserOperation) -> bool {
        let (Payer::Account(payer) | Payer::Paymaster(payer)) = operation.payer();
        // Calls that are nested or packed have their addresses at any offset.
        let in_calls = operation.call_data.windows(Address::len_bytes()).map(Address::from_slice);
        let mut involved = [operation.sender, payer].into_iter().chain(in_calls);
        self.code.contains(&code)
            || (!self.addresses.is_empty() && involved.any(|address| self.addresses.contains(&address)))
    }
}
