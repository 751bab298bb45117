//! The gas limits and fees of operations in each edition of the protocol.
//!
//! Accounts pay the submitter of their operations: the gas that the EntryPoint measures, `preVerificationGas` for the
//! rest, and a tip. The first edition has three fixed numbers for it, which are part of the network's id. They are
//! too low for a session's daily budgets, and on some chains a batch of five operations costs more than it earns.
//!
//! In the second edition, each target chain has its own numbers, and operations pay a rollup's data fee at the price
//! that the chain reports at the pin. So all operators compute the same operation, and no rule must change when
//! Ethereum's fees rise.

use alloy_core::primitives::{Address, Bytes, U256, address};
use alloy_core::sol;
use alloy_core::sol_types::SolCall;

use crate::chains::Chain;
pub use crate::chains::DataPrice;
use crate::network::{Edition, NetworkConfig};

/// The default from the second edition on. Daily budgets take the module up to 192,000 gas.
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
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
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
    /// The terms of operations in an edition. For the second one, announced values replace the target chain's
    /// defaults.
    #[must_use]
    pub fn terms(&self, edition: Edition) -> Terms {
        let first = Terms {
            verification_gas: self.verification_gas,
            pre_verification_gas: self.pre_verification_gas,
            priority_fee_wei: self.priority_fee_wei,
            data_wei: 0,
        };
        if !edition.rules().chain_terms {
            return first;
        }
        let chain = Chain::for_terms(self.target_chain, edition);
        let later = self.later();
        let choose = |announced: Option<u64>, default: u64, first: u64| announced.unwrap_or(default.max(first));
        Terms {
            verification_gas: choose(later.edition_2_verification_gas, VERIFICATION_GAS, first.verification_gas),
            pre_verification_gas: choose(
                later.edition_2_pre_verification_gas,
                chain.pre_verification_gas,
                first.pre_verification_gas,
            ),
            priority_fee_wei: choose(later.edition_2_priority_fee_wei, chain.priority_fee_wei, first.priority_fee_wei),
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

    /// The fee in wei per byte before the fifth edition, from the answer. For Arbitrum it is 16 times the chain's price.
    #[must_use]
    pub fn read(self, answer: &[u8]) -> Option<u128> {
        self.read_in(Edition::Four, answer)
    }

    /// The fee in wei per byte, from the answer. Both contracts count uncompressed bytes and charge for compressed
    /// ones. The difference pays for the certificate's bytes.
    #[doc(hidden)]
    #[must_use]
    pub fn read_in(self, edition: Edition, answer: &[u8]) -> Option<u128> {
        match self {
            Self::OpStack => {
                let fee = getL1FeeUpperBoundCall::abi_decode_returns(answer).ok()?;
                Some((fee / U256::from(Self::QUOTED_BYTES)).saturating_to())
            }
            Self::Arbitrum => {
                let prices = getPricesInWeiCall::abi_decode_returns(answer).ok()?;
                let factor = if edition.rules().exact_data_fees { 1 } else { 16 };
                Some(prices.l1Unit.saturating_to::<u128>().saturating_mul(factor))
            }
        }
    }
}
