//! A chain's EVM rules at a block, and the differences between its nodes in `eth_call`.

use ditto_protocol::{BASE_ID, Chain};
use revm::primitives::hardfork::SpecId;

use crate::{Block, Elsewhere};

/// Gas of a call that names none: the default limit of geth and reth.
const USUAL_GAS: u64 = 50_000_000;

/// A version of the EVM's rules that anvil can run.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Fork {
    Prague,
    Osaka,
}

/// The rules for calls at a block.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct Rules {
    pub(crate) chain: u64,
    pub(crate) nodes: NodeKind,
    spec: SpecId,
}

/// The kinds of nodes that answer calls differently.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(crate) enum NodeKind {
    Ethereum,
    Base,
    Anvil,
}

impl Rules {
    /// The rules of Ethereum, Base or their test networks at a block.
    ///
    /// # Errors
    /// For other chains, and for blocks with older or later rules.
    pub fn of(chain: u64, block: &Block) -> Result<Self, Elsewhere> {
        let facts = Chain::by_id(chain).ok_or(Elsewhere::Chain)?;
        let since = facts.osaka_from.ok_or(Elsewhere::Chain)?;
        let nodes = if facts.mainnet == BASE_ID { NodeKind::Base } else { NodeKind::Ethereum };
        // Base may adopt Amsterdam's header without all of its rules.
        if (block.is_later && nodes == NodeKind::Base) || block.timestamp < since {
            return Err(Elsewhere::Fork);
        }
        Ok(Self { chain, nodes, spec: if block.is_later { SpecId::AMSTERDAM } else { SpecId::OSAKA } })
    }

    /// The rules of an anvil with this fork. `anvil_nodeInfo` names it.
    #[must_use]
    pub fn anvil(chain: u64, fork: Fork) -> Self {
        let spec = match fork {
            Fork::Prague => SpecId::PRAGUE,
            Fork::Osaka => SpecId::OSAKA,
        };
        Self { chain, nodes: NodeKind::Anvil, spec }
    }

    pub(crate) fn spec(self) -> SpecId {
        self.spec
    }

    #[cfg(test)]
    pub(crate) fn ethereum(spec: SpecId) -> Self {
        Self { chain: 1, nodes: NodeKind::Ethereum, spec }
    }

    /// Whether new state is paid with a gas of its own (EIP-8037).
    pub(crate) fn has_state_gas(self) -> bool {
        self.spec >= SpecId::AMSTERDAM
    }

    /// The result of BASEFEE in a call without a gas price.
    pub(crate) fn base_fee(self, block: &Block) -> u64 {
        match self.nodes {
            NodeKind::Ethereum | NodeKind::Base => 0,
            NodeKind::Anvil => block.base_fee,
        }
    }

    /// Gas of a call that names none.
    pub(crate) fn usual_gas(self, block: &Block) -> u64 {
        match self.nodes {
            NodeKind::Ethereum | NodeKind::Base => USUAL_GAS,
            NodeKind::Anvil => block.gas_limit,
        }
    }
}

impl Fork {
    /// The fork that a client calls by this name.
    #[must_use]
    pub fn named(name: &str) -> Option<Self> {
        [("prague", Self::Prague), ("osaka", Self::Osaka)]
            .into_iter()
            .find_map(|(fork_name, fork)| name.eq_ignore_ascii_case(fork_name).then_some(fork))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const ETHEREUM_OSAKA: u64 = 1_764_798_551;
    const BASE_AZUL: u64 = 1_779_991_200;

    #[test]
    fn only_known_rules_are_used() {
        let at = |timestamp| Block { timestamp, ..Block::default() };
        assert_eq!(Rules::of(1, &at(ETHEREUM_OSAKA)).map(Rules::spec), Ok(SpecId::OSAKA));
        assert_eq!(Rules::of(1, &at(ETHEREUM_OSAKA - 1)), Err(Elsewhere::Fork));
        assert_eq!(Rules::of(8453, &at(BASE_AZUL - 1)), Err(Elsewhere::Fork));
        let later = Block { is_later: true, ..at(BASE_AZUL) };
        assert_eq!(Rules::of(1, &later).map(Rules::spec), Ok(SpecId::AMSTERDAM));
        assert_eq!(Rules::of(8453, &later), Err(Elsewhere::Fork));
        assert_eq!(Rules::of(11_155_111, &later).map(Rules::spec), Ok(SpecId::AMSTERDAM));
        assert_eq!(Rules::of(84_532, &later), Err(Elsewhere::Fork));
        assert_eq!(Rules::of(42_161, &at(BASE_AZUL)), Err(Elsewhere::Chain));
        assert_eq!((Fork::named("Prague"), Fork::named("London")), (Some(Fork::Prague), None));
    }
}
