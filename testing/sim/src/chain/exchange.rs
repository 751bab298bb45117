//! A shallow market. It takes a few sales in each block, and an arbitrageur restores it at the block's end.

use alloy::primitives::Address;
use alloy::sol_types::SolCall;
use ditto_sandbox::Call;

alloy::sol! {
    function sell();
    /// Needs more gas in a block than in any simulation, like a swap that crosses a tick.
    function swap();
    /// Works only while much gas is left, like an upkeep's loop.
    function settle();
}

pub const EXCHANGE: Address = Address::repeat_byte(0xec);
/// The sales that succeed in one block.
pub const DEPTH: u64 = 2;
/// What a swap needs in a block beyond its simulation: more than the usual margin.
pub const HIDDEN_GAS: u64 = 80_000;
/// The gas that `settle` needs to have left: more than its own with the usual margin.
const RESERVED_GAS: u64 = 200_000;

#[must_use]
pub fn sale() -> Call {
    Call { to: EXCHANGE.into_array(), value: [0; 32], data: sellCall {}.abi_encode() }
}

#[must_use]
pub fn swap() -> Call {
    Call { data: swapCall {}.abi_encode(), ..sale() }
}

#[must_use]
pub fn settlement() -> Call {
    Call { data: settleCall {}.abi_encode(), ..sale() }
}

/// Whether these calls succeed without doing their work, under this gas limit.
pub(super) fn is_starved(calls: &[Call], gas: u64) -> bool {
    calls.contains(&settlement()) && gas < RESERVED_GAS
}

/// The gas that these calls need only in a block.
pub(super) fn hidden_gas(calls: &[Call]) -> u64 {
    if calls.contains(&swap()) { HIDDEN_GAS } else { 0 }
}

/// The market within a block.
#[derive(Clone, Copy, Debug, Default)]
pub struct Exchange {
    sales: u64,
}

impl Exchange {
    /// Makes the sale among these calls, if there is one. Returns whether they succeed.
    pub(super) fn trade(&mut self, calls: &[Call]) -> bool {
        let sells = calls.contains(&sale());
        self.sales += u64::from(sells);
        !sells || self.sales <= DEPTH
    }
}
