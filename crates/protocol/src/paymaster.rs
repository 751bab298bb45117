//! Paymasters (ERC-4337): contracts that pay for the operations of accounts.
//!
//! The EntryPoint asks the paymaster before the operation whether it pays, and reports the cost afterwards. All
//! operators must build the same operation, so the data for the paymaster is published with the workflow, and is the
//! same for every operation. Paymasters that want a new signature for each operation cannot be used.

use alloy_core::primitives::{Address, Bytes};
use alloy_core::sol;
use serde::{Deserialize, Serialize};

sol! {
    /// The EntryPoint's call to a paymaster before an operation. A session's policy names a paymaster by allowing
    /// this function of it.
    function validatePaymasterUserOp(
        (address, uint256, bytes, bytes, bytes32, uint256, bytes32, bytes, bytes) operation,
        bytes32 userOpHash,
        uint256 maxCost
    ) external returns (bytes context, uint256 validationData);
}

/// Most bytes of `paymasterAndData`, which each operation contains.
pub const MAX_PAYMASTER_AND_DATA: usize = 1_024;
/// Most bytes of data for a paymaster, after its address and two gas limits.
pub const MAX_PAYMASTER_DATA: usize = MAX_PAYMASTER_AND_DATA - HEAD;
const HEAD: usize = 20 + 16 + 16;

/// The paymaster of an operation.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, schemars::JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct Paymaster {
    /// The contract.
    #[schemars(with = "String")]
    pub address: Address,
    /// Gas for its decision whether it pays.
    pub verification_gas: u64,
    /// Gas for its work after the operation, such as charging the account in a token.
    #[serde(default)]
    pub post_op_gas: u64,
    /// The data that it expects in each operation.
    #[serde(default, skip_serializing_if = "is_empty")]
    #[schemars(with = "String")]
    pub data: Bytes,
}

impl Paymaster {
    /// `paymasterAndData` of EntryPoint v0.7.
    #[must_use]
    pub fn encode(&self) -> Bytes {
        let mut bytes = Vec::with_capacity(HEAD + self.data.len());
        bytes.extend_from_slice(self.address.as_slice());
        bytes.extend_from_slice(&u128::from(self.verification_gas).to_be_bytes());
        bytes.extend_from_slice(&u128::from(self.post_op_gas).to_be_bytes());
        bytes.extend_from_slice(&self.data);
        bytes.into()
    }

    /// Reads `paymasterAndData`. `None` when it names no paymaster, a gas limit beyond 64 bits, or too much data.
    #[must_use]
    pub fn decode(bytes: &[u8]) -> Option<Self> {
        let (address, rest) = bytes.split_first_chunk::<20>()?;
        let (verification, rest) = rest.split_first_chunk::<16>()?;
        let (post_op, data) = rest.split_first_chunk::<16>()?;
        let gas = |bytes: &[u8; 16]| u64::try_from(u128::from_be_bytes(*bytes)).ok();
        let address = Address::from(*address);
        if address == Address::ZERO || data.len() > MAX_PAYMASTER_DATA {
            return None;
        }
        Some(Self {
            address,
            verification_gas: gas(verification)?,
            post_op_gas: gas(post_op)?,
            data: Bytes::copy_from_slice(data),
        })
    }

    /// Most gas that it may use.
    #[must_use]
    pub fn gas(&self) -> u64 {
        self.verification_gas.saturating_add(self.post_op_gas)
    }
}

fn is_empty(data: &Bytes) -> bool {
    data.is_empty()
}

/// The payer of an operation.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Payer {
    /// The account: from its deposit at the EntryPoint, and then from its own ether.
    Account(Address),
    /// A paymaster: from its deposit alone.
    Paymaster(Address),
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;

    fn paymaster() -> Paymaster {
        Paymaster {
            address: Address::repeat_byte(7),
            verification_gas: 60_000,
            post_op_gas: 50_000,
            data: vec![1, 2, 3].into(),
        }
    }

    #[test]
    fn a_policy_names_a_paymaster_by_the_selector_of_the_standard() {
        use alloy_core::sol_types::SolCall;
        assert_eq!(validatePaymasterUserOpCall::SELECTOR, [0x52, 0xb7, 0x51, 0x2c]);
    }

    #[test]
    fn a_paymaster_is_read_as_it_was_written() {
        for data in [Vec::new(), vec![9; MAX_PAYMASTER_DATA]] {
            let paymaster = Paymaster { data: data.into(), ..paymaster() };
            assert_eq!(Paymaster::decode(&paymaster.encode()), Some(paymaster));
        }
    }

    #[test]
    fn invalid_paymaster_data_is_refused() {
        let good = paymaster().encode();
        assert_eq!(Paymaster::decode(&good[..HEAD - 1]), None);
        assert_eq!(Paymaster::decode(&[&[0; 20], &good[20..]].concat()), None, "the zero address");
        let mut large = good.to_vec();
        large[20] = 1;
        assert_eq!(Paymaster::decode(&large), None, "no operation has so much gas");
        assert_eq!(Paymaster::decode(&[&good[..], &[0; MAX_PAYMASTER_DATA]].concat()), None);
    }
}
