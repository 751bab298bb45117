//! The gas limits and fees of operations.
//!
//! Accounts pay the submitter of their operations: the gas that the EntryPoint measures, `preVerificationGas` for the
//! rest, and a tip. Each target chain has its own numbers, and operations pay a rollup's data fee at the price that the
//! chain reports at the pin. So all operators compute the same operation, and no rule must change when Ethereum's fees
//! rise.

use alloy_core::primitives::{Address, Bytes, U256, address};
use alloy_core::sol;
use alloy_core::sol_types::SolCall;
use serde::{Deserialize, Serialize};

use crate::chains::Chain;
pub use crate::chains::DataPrice;
use crate::network::NetworkConfig;

/// The default. Daily budgets take the module up to 192,000 gas.
const VERIFICATION_GAS: u64 = 200_000;

sol! {
    /// The predeployed contract of chains on the OP stack.
    function getL1FeeUpperBound(uint256 unsignedTxSize) external view returns (uint256);

    /// Nitro's precompile. Its second result is the price of a byte.
    function getPricesInWei()
        external
        view
        returns (uint256 l2Tx, uint256 l1Unit, uint256 storageSlot, uint256 base, uint256 congestion, uint256 total);
}

/// The terms of a slot's operations.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Terms {
    /// Gas for an operation's validation.
    pub verification_gas: u64,
    /// Gas for its share of the certificate and of the transaction.
    pub pre_verification_gas: u64,
    /// The tip in wei per gas.
    pub priority_fee_wei: u64,
    /// The data fee of a rollup, in wei for each byte of the transaction.
    pub data_wei: u128,
}

impl Terms {
    /// The `preVerificationGas` of an operation with this call data at this base fee.
    #[must_use]
    pub fn pre_verification(&self, call_data: &[u8], base_fee: u128) -> u64 {
        let bytes = (NetworkConfig::OPERATION_BYTES + call_data.len()) as u128;
        self.pre_verification_gas
            .saturating_add(NetworkConfig::calldata_gas(call_data))
            .saturating_add(self.data_gas(bytes, base_fee))
    }

    /// A rollup's data fee for these bytes, as gas.
    pub(crate) fn data_gas(&self, bytes: u128, base_fee: u128) -> u64 {
        let gas = bytes.saturating_mul(self.data_wei).div_ceil(self.least_fee(base_fee).max(1));
        u64::try_from(gas).unwrap_or(u64::MAX)
    }

    /// Wei per gas that an operation must offer to be worth submitting, at this base fee.
    #[must_use]
    pub fn least_fee(&self, base_fee: u128) -> u128 {
        base_fee.saturating_add(u128::from(self.priority_fee_wei))
    }
}

impl NetworkConfig {
    /// The terms of operations. Each is its `edition_2_` key, or else the higher of its plain key and the target
    /// chain's default.
    #[must_use]
    pub fn terms(&self) -> Terms {
        let chain = Chain::for_terms(self.target_chain);
        Terms {
            verification_gas: self
                .optional_rule(|rules| rules.edition_2_verification_gas)
                .unwrap_or(self.verification_gas.max(VERIFICATION_GAS)),
            pre_verification_gas: self
                .optional_rule(|rules| rules.edition_2_pre_verification_gas)
                .unwrap_or(self.pre_verification_gas.max(chain.pre_verification_gas)),
            priority_fee_wei: self
                .optional_rule(|rules| rules.edition_2_priority_fee_wei)
                .unwrap_or(self.priority_fee_wei.max(chain.priority_fee_wei)),
            data_wei: 0,
        }
    }
}

impl DataPrice {
    /// The number of bytes in the request to the OP stack, so large that its fixed addition for each transaction does
    /// not matter.
    const QUOTED_BYTES: u64 = 100_000;

    /// The contract on this chain; `None` if data has no separate fee.
    #[must_use]
    pub fn of(chain: u64) -> Option<Self> {
        Chain::by_id(chain)?.data_price
    }

    /// The call that reads the fee.
    #[must_use]
    pub fn question(self) -> (Address, Bytes) {
        match self {
            Self::OpStack => (
                address!("420000000000000000000000000000000000000F"),
                getL1FeeUpperBoundCall { unsignedTxSize: U256::from(Self::QUOTED_BYTES) }.abi_encode().into(),
            ),
            Self::Arbitrum => {
                (address!("000000000000000000000000000000000000006C"), getPricesInWeiCall {}.abi_encode().into())
            }
        }
    }

    /// The fee in wei per byte, from the answer. Both contracts count uncompressed bytes and charge for compressed
    /// ones. The difference pays for the certificate's bytes.
    #[must_use]
    pub fn read(self, answer: &[u8]) -> Option<u128> {
        match self {
            Self::OpStack => {
                let fee = getL1FeeUpperBoundCall::abi_decode_returns(answer).ok()?;
                Some((fee / U256::from(Self::QUOTED_BYTES)).saturating_to())
            }
            Self::Arbitrum => {
                let prices = getPricesInWeiCall::abi_decode_returns(answer).ok()?;
                Some(prices.l1Unit.saturating_to())
            }
        }
    }
}
