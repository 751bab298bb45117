//! Human-readable token amounts: `1.5 USDC` instead of `1500000`.
//!
//! Only the token's own functions and events are known to use its unit. A swap's `amountIn` may be in any token.

use std::collections::{BTreeMap, BTreeSet};

use alloy::primitives::{Address, B256};
use ditto_chain::Rpc;

use super::rehearsal::{self, Unit};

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
pub struct Units {
    target: Option<u64>,
    /// By chain and contract; `None` for a contract that is not a token.
    asked: BTreeMap<(u64, Address), Option<Unit>>,
}

impl Units {
    /// Units for human-readable output about calls on this chain.
    #[must_use]
    pub fn on(target: u64) -> Self {
        Self { target: Some(target), asked: BTreeMap::new() }
    }

    /// Fetches the units of the contracts that are not cached yet.
    pub async fn learn(&mut self, rpc: &Rpc, block: B256, contracts: impl IntoIterator<Item = Address>) {
        if self.target.is_none() {
            return;
        }
        let chain = rpc.chain();
        let new: BTreeSet<Address> =
            contracts.into_iter().filter(|contract| !self.asked.contains_key(&(chain, *contract))).collect();
        let new: Vec<Address> = new.into_iter().collect();
        let mut found = rehearsal::units(rpc, block, &new).await;
        self.asked.extend(new.into_iter().map(|contract| ((chain, contract), found.remove(&contract))));
    }

    /// The unit of a token.
    #[must_use]
    pub fn of(&self, chain: u64, token: Address) -> Option<&Unit> {
        self.asked.get(&(chain, token))?.as_ref()
    }

    /// The unit of a token on the target chain.
    #[must_use]
    pub fn here(&self, token: Address) -> Option<&Unit> {
        self.of(self.target?, token)
    }

    /// All units of the target chain's tokens.
    #[must_use]
    pub fn all_here(&self) -> BTreeMap<Address, Unit> {
        let here = self.asked.iter().filter(|((chain, _), _)| Some(*chain) == self.target);
        here.filter_map(|((_, token), unit)| Some((*token, unit.clone()?))).collect()
    }
}
