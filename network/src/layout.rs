//! Derives a network's addresses from its founder and its name.

use alloy::primitives::{Address, B256, address, keccak256};
use alloy::sol_types::SolValue;
use ditto_chain::ContractsConfig;
pub(crate) use ditto_chain::bindings::curators::DEPLOYER as CREATE2_PROXY;

use crate::contracts::{Contract, Kind, creator_code};
use crate::revisions::Revisions;
use crate::spec::Spec;

/// ERC-4337's EntryPoint v0.7.
pub const ENTRY_POINT: Address = address!("0000000071727De22E5E9d8BAf0edAc6f37da032");

#[derive(Clone, Copy, Debug)]
pub struct Layout {
    founder: Address,
    salt: B256,
    target_chain: u64,
    pub(crate) l1_chain: Option<u64>,
    /// A predecessor's registry.
    inherited_registry: Option<Address>,
    /// Whether the DittoEntryPoint is a second one, beside that of an earlier release.
    has_revised_entry_point: bool,
    revisions: Revisions,
}

impl Spec {
    #[must_use]
    pub fn layout(&self) -> Layout {
        let l1_chain = self.stake.as_ref().map(|stake| stake.chain);
        Layout {
            inherited_registry: self.predecessor.as_ref().map(|predecessor| predecessor.registry),
            has_revised_entry_point: self.revised_entry_point,
            revisions: self.revisions,
            ..Layout::new(self.founder, &self.network.name, self.network.target_chain, l1_chain)
        }
    }
}

impl Layout {
    pub(crate) fn new(founder: Address, name: &str, target_chain: u64, l1_chain: Option<u64>) -> Self {
        Self {
            founder,
            salt: keccak256(name),
            target_chain,
            l1_chain,
            inherited_registry: None,
            has_revised_entry_point: false,
            revisions: Revisions::default(),
        }
    }

    /// The name from which the NetworkDeployer derives a contract's address.
    pub(crate) fn deployed_name(&self, kind: Kind) -> String {
        match kind {
            Kind::DittoEntryPoint if self.has_revised_entry_point => numbered(kind, 2),
            _ => numbered(kind, self.revisions.get(kind).map_or(1, |(_, number)| number)),
        }
    }

    /// A revision of a contract that the NetworkDeployer creates, counted from 1.
    pub(crate) fn revision(&self, kind: Kind, number: u8) -> Contract {
        Contract { address: self.created(&numbered(kind, number)), ..self.contract(kind) }
    }

    fn created(&self, name: &str) -> Address {
        self.address(Kind::Deployer).create2_from_code(keccak256(name), creator_code()).create(1)
    }

    /// The contract's address, whether or not it is deployed yet.
    #[must_use]
    pub fn address(&self, kind: Kind) -> Address {
        if kind == Kind::Registry
            && let Some(registry) = self.inherited_registry
        {
            return registry;
        }
        if let Some((salt, arguments)) = self.create2(kind) {
            return CREATE2_PROXY.create2_from_code(salt, [&kind.artifact().bytecode[..], &arguments].concat());
        }
        match kind {
            Kind::Account => self.address(Kind::AccountFactory).create(1),
            Kind::Budgets => self.address(Kind::Module).create(1),
            _ => self.created(&self.deployed_name(kind)),
        }
    }

    /// The addresses that nodes need.
    #[must_use]
    pub fn contracts(&self) -> ContractsConfig {
        ContractsConfig {
            attestation_center: self.address(Kind::Center),
            obls: self.address(Kind::Obls),
            hook: self.address(Kind::Hook),
            validator_module: self.address(Kind::Module),
            registry: self.address(Kind::Registry),
            entry_point: ENTRY_POINT,
        }
    }

    pub(crate) fn contract(&self, kind: Kind) -> Contract {
        let chain = if kind.is_on_l1() { self.l1_chain.unwrap_or(self.target_chain) } else { self.target_chain };
        Contract { kind, chain, address: self.address(kind) }
    }

    /// The salt and constructor arguments of the contracts that anybody may deploy through the CREATE2 proxy.
    pub(crate) fn create2(&self, kind: Kind) -> Option<(B256, Vec<u8>)> {
        match kind {
            Kind::Deployer | Kind::L1Deployer => Some((self.salt, self.founder.abi_encode())),
            // All networks share these.
            Kind::AccountFactory => Some((B256::ZERO, ENTRY_POINT.abi_encode())),
            Kind::Curators => Some((B256::ZERO, Vec::new())),
            _ => None,
        }
    }
}

fn numbered(kind: Kind, revision: u8) -> String {
    if revision == 1 { kind.name().to_owned() } else { format!("{} {revision}", kind.name()) }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// If this fails, existing network files no longer find their networks. Restore the NetworkDeployer's bytecode.
    #[test]
    fn addresses_are_stable() {
        let layout = Layout::new(Address::repeat_byte(1), "example", 1, None);
        assert_eq!(layout.address(Kind::Center).to_string(), "0xE2e98592E9201605FE51ca2376F6EFc9529Ab76E");
        assert_eq!(layout.address(Kind::Curators), ditto_chain::bindings::curators::ADDRESS);
    }
}
