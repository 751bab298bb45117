//! The gas price of a new storage slot on a chain, and its consequences for operations.
//!
//! It has been 22,100 gas since 2021. On chains with Glamsterdam (EIP-8037, EIP-8038) it is 110,020, and validating an operation takes more gas
//! than the old limit. Operators measure the price at the pin, so all use the same limits in the same slot, and nobody has to announce the
//! fork. `contracts/forks` tests these numbers on an EVM with the fork.

use alloy::primitives::{Address, B256, Bytes, U64, U256, address};

use crate::wire::request::decode;
use crate::{Anchor, Answer, Request, Rpc, RpcError};

/// Code that returns the price: it measures gas before and after a write to an unused slot.
///
/// `GAS, PUSH1 1, PUSH1 0x77, SSTORE, GAS, SWAP1, SUB, PUSH1 0, MSTORE, PUSH1 32, PUSH1 0, RETURN`
pub const PROBE: [u8; 17] = [0x5a, 0x60, 1, 0x60, 0x77, 0x55, 0x5a, 0x90, 0x03, 0x60, 0, 0x52, 0x60, 32, 0x60, 0, 0xf3];
/// Gas of the call that runs it. With more than 2^24, storage is paid from a reservoir that contracts cannot see.
pub const PROBE_GAS: u64 = 1_000_000;
/// The price before the fork; on other chains it differs by a few hundred.
const PRICE_BEFORE_FORK: u64 = 22_100;
/// The most gas of a call without such a reservoir (EIP-8037, EIP-7825).
const GAS_WITHOUT_RESERVOIR: u64 = 1 << 24;
/// Gas of other calls: about a block's, and less than nodes allow.
const FULL_TRIAL_GAS: u64 = 30_000_000;
/// The most gas for an operation's calls if the dry run has [`GAS_WITHOUT_RESERVOIR`] gas.
const MOST_CALL_GAS: u64 = 14_000_000;
/// The same for a workflow's run, whose meters and long call data need more of that gas.
const MOST_RUN_GAS: u64 = 12_000_000;

/// The cost of a new storage slot, in gas.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct StoragePrice(pub u64);

impl StoragePrice {
    /// Assumed for a chain that does not run the probe.
    pub const CHEAP: Self = Self(PRICE_BEFORE_FORK);

    /// The price that the probe has returned, or `None` if the output is not the probe's. Without an output, the probe has
    /// reverted, which is the same for all operators: this chain cannot run the code.
    #[must_use]
    pub fn from_probe(output: Option<Bytes>) -> Option<Self> {
        let Some(output) = output else { return Some(Self::CHEAP) };
        (output.len() == 32).then(|| Self(U256::from_be_slice(&output).saturating_to()))
    }

    /// Whether validation needs more gas than before.
    #[must_use]
    pub fn is_dear(self) -> bool {
        self.0 > 2 * PRICE_BEFORE_FORK
    }

    /// Gas for an operation's validation, if `usual` is enough with cheap storage. Validation may write a new word of spent occurrences, the
    /// day's spending of a session with limits and, in a new nonce lane, the nonce.
    #[must_use]
    pub fn validation_gas(self, usual: u64, is_first_of_lane: bool) -> u64 {
        if !self.is_dear() {
            return usual;
        }
        let slots = if is_first_of_lane { 3 } else { 2 };
        // Rounded up to thousands, so that the probe's own gas does not matter.
        let more = (self.0 - PRICE_BEFORE_FORK).div_ceil(1_000) * 1_000;
        usual.saturating_add(slots * more)
    }

    /// Gas limit of dry-run calls.
    #[must_use]
    pub fn trial_gas(self) -> u64 {
        if self.is_dear() { GAS_WITHOUT_RESERVOIR } else { FULL_TRIAL_GAS }
    }

    /// The gas limit for an operation's calls, at most `allowed`.
    #[must_use]
    pub fn most_call_gas(self, allowed: u64) -> u64 {
        if self.is_dear() { allowed.min(MOST_CALL_GAS) } else { allowed }
    }

    /// As [`Self::most_call_gas`], for a workflow's run.
    #[must_use]
    pub fn most_run_gas(self, allowed: u64) -> u64 {
        if self.is_dear() { allowed.min(MOST_RUN_GAS) } else { allowed }
    }
}

impl Rpc {
    /// As [`Batcher::storage_price`](crate::Batcher::storage_price), in a request of its own.
    ///
    /// # Errors
    /// When the node does not answer.
    pub async fn storage_price(&self, block: B256) -> Result<StoragePrice, RpcError> {
        measured_price(self.chain(), self.ask(price_probe(block)).await)
    }
}

/// An unused address, where calls place code by state override.
pub const PROBE_ADDRESS: Address = address!("d177000000000000000000000000000000000001");

pub(crate) fn price_probe(block: B256) -> Request {
    let call = serde_json::json!([
        { "from": Address::ZERO, "to": PROBE_ADDRESS, "data": "0x", "gas": U64::from(PROBE_GAS) },
        crate::at(block),
        { PROBE_ADDRESS.to_string(): { "code": Bytes::from_static(&PROBE) } },
    ]);
    Request::new("eth_call", &call).anchored(Anchor::Hash(block))
}

pub(crate) fn measured_price(chain: u64, answer: Answer) -> Result<StoragePrice, RpcError> {
    let output = match answer {
        Err(RpcError::Reverted(_)) => None,
        answer => Some(decode(chain, answer)?),
    };
    StoragePrice::from_probe(output).ok_or_else(|| RpcError::shape(chain, "it ignores state overrides in eth_call"))
}
