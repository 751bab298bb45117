//! Third-party contracts that workflows watch: a bell that emits events, a gauge for conditions, and paymasters.

use alloy::primitives::{Address, B256, LogData, U256};
use alloy::sol_types::SolEvent;

#[allow(missing_docs)]
mod bell {
    alloy::sol! {
        event Rang(uint256 indexed topic, uint256 number);
    }
}

/// The bell's address on every chain.
pub const BELL: Address = Address::repeat_byte(0xbe);
/// The gauge's address on every chain.
pub const GAUGE: Address = Address::repeat_byte(0x6a);
/// A paymaster that pays for every operation.
pub const SPONSOR: Address = Address::repeat_byte(0x91);
/// A paymaster that inspects the calls, and so refuses the operators' trial.
pub const SELECTIVE: Address = Address::repeat_byte(0x94);
/// A paymaster that pays only for its own users.
pub(super) const REFUSER: Address = Address::repeat_byte(0x92);
/// Addresses with a deposit that workflows name as paymaster. The last has no code.
pub const SPONSORS: [Address; 4] = [SPONSOR, SELECTIVE, REFUSER, Address::repeat_byte(0x93)];
/// Seconds between two changes of the gauge.
const STEADY: u64 = 5;

/// The signature of the bell's event.
#[must_use]
pub fn rings() -> B256 {
    bell::Rang::SIGNATURE_HASH
}

/// The bell's event. Its number is new each time.
pub(super) fn ring(topic: u64, number: u64) -> LogData {
    bell::Rang { topic: U256::from(topic), number: U256::from(number) }.encode_log_data()
}

/// The value that a new block stores in the gauge: 0 to 3. Each fork is half a cycle ahead of the last, so a condition
/// has the opposite result there.
pub(super) fn gauge(time: u64, fork: u64) -> u64 {
    (time / STEADY + 2 * fork) % 4
}
