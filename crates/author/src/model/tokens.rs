//! Human-readable token amounts: `1.5 USDC` instead of `1500000`.
//!
//! Only the token's own functions and events are known to use its unit. A swap's `amountIn` may be in any token.

use std::collections::BTreeMap;

use alloy::primitives::utils::format_units;
use alloy::primitives::{Address, U256};

/// Functions and events of ERC-20 whose whole numbers are amounts of the token.
const AMOUNTS: [&str; 10] = [
    "transfer",
    "transferFrom",
    "approve",
    "increaseAllowance",
    "decreaseAllowance",
    "balanceOf",
    "allowance",
    "totalSupply",
    "Transfer",
    "Approval",
];

/// Whether the integers of a token's function or event are amounts of the token.
#[must_use]
pub(crate) fn counts_token(name: &str) -> bool {
    AMOUNTS.contains(&name)
}

/// The units of the tokens involved in a run. Without a target chain, none are fetched and amounts stay in the smallest
/// unit, for machine-readable output.
#[derive(Clone, Debug, Default)]
pub(crate) struct Units {
    pub(crate) target: Option<u64>,
    /// By chain and contract; `None` for a contract that is not a token.
    pub asked: BTreeMap<(u64, Address), Option<Unit>>,
}

impl Units {
    /// Units for human-readable output about calls on this chain.
    #[must_use]
    pub(crate) fn on(target: u64) -> Self {
        Self { target: Some(target), asked: BTreeMap::new() }
    }

    /// The unit of a token.
    #[must_use]
    pub(crate) fn of(&self, chain: u64, token: Address) -> Option<&Unit> {
        self.asked.get(&(chain, token))?.as_ref()
    }

    /// The unit of a token on the target chain.
    #[must_use]
    pub(crate) fn here(&self, token: Address) -> Option<&Unit> {
        self.of(self.target?, token)
    }

    /// All units of the target chain's tokens.
    #[must_use]
    pub(crate) fn all_here(&self) -> BTreeMap<Address, Unit> {
        let here = self.asked.iter().filter(|((chain, _), _)| Some(*chain) == self.target);
        here.filter_map(|((_, token), unit)| Some((*token, unit.clone()?))).collect()
    }
}

const MAX_SYMBOL_CHARS: usize = 16;

/// The emitter of the logs that `eth_simulateV1` adds for transfers of ether.
pub(crate) const TRACED_ETHER: Address = Address::repeat_byte(0xee);
/// The emitter of the chain's own logs for them, under Glamsterdam (EIP-7708).
pub(crate) const LOGGED_ETHER: Address = alloy::primitives::address!("fffffffffffffffffffffffffffffffffffffffe");

/// Whether this emitter's logs are transfers of ether.
pub(crate) fn is_ether(emitter: Address) -> bool {
    emitter == TRACED_ETHER || emitter == LOGGED_ETHER
}

/// A token's display unit.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Unit {
    pub decimals: u8,
    /// The token's own symbol.
    pub symbol: Option<String>,
}

impl Unit {
    #[cfg(test)]
    pub(crate) fn new(decimals: u8, symbol: &str) -> Self {
        Self { decimals, symbol: Some(symbol.into()) }
    }

    /// Formats an amount, such as `1.5 WETH`. The maximum value means an unlimited allowance.
    #[must_use]
    pub(crate) fn in_words(&self, amount: U256) -> String {
        if amount == U256::MAX {
            return "unlimited".to_owned();
        }
        let number = decimal(amount, self.decimals);
        self.symbol.as_ref().map_or_else(|| number.clone(), |symbol| format!("{number} {symbol}"))
    }
}

/// An amount of smallest units with its decimal point.
pub(crate) fn decimal(amount: U256, decimals: u8) -> String {
    let number = format_units(amount, decimals).unwrap_or_else(|_| amount.to_string());
    if number.contains('.') { number.trim_end_matches('0').trim_end_matches('.').to_owned() } else { number }
}

/// A symbol without anything that could confuse a terminal: the token's author controls this text.
pub(crate) fn plain(symbol: &str) -> Option<String> {
    let symbol: String = symbol.chars().filter(|c| c.is_ascii_graphic()).take(MAX_SYMBOL_CHARS).collect();
    (!symbol.is_empty()).then_some(symbol)
}
