//! Finds a network's contracts from the address of its AttestationCenter.

use std::collections::{BTreeMap, BTreeSet};

use alloy::primitives::{Address, keccak256};
use alloy::sol_types::SolValue;
use ditto_announcement::{Announced, validate};
use ditto_protocol::clock::SlotSchedule;

use crate::bindings::{AttestationCenter, OBLS};
use crate::contracts::{Contract, Kind};
use crate::error::{Error, Result, require};
use crate::layout::Layout;
use crate::origin::Origin;
use crate::planner::Planner;
use crate::prefetch;
use crate::spec::Spec;

/// The contracts of which a network can have several revisions.
const REVISED: [Kind; 5] = [Kind::DittoEntryPoint, Kind::Handler, Kind::Rewards, Kind::Challenges, Kind::Slasher];

/// The getters through which contracts refer to each other, in an order that reaches them all.
pub const LINKS: &[(Kind, &str, Kind)] = &[
    (Kind::Center, "obls", Kind::Obls),
    (Kind::Center, "hook", Kind::Hook),
    (Kind::Hook, "attestationCenter", Kind::Center),
    (Kind::Hook, "module", Kind::Module),
    (Kind::Module, "hook", Kind::Hook),
    (Kind::Module, "dailyBudgets", Kind::Budgets),
    (Kind::AccountFactory, "implementation", Kind::Account),
    (Kind::DittoEntryPoint, "protocolFees", Kind::Fees),
    (Kind::DittoEntryPoint, "avsDirectory", Kind::Restaking),
    (Kind::DittoEntryPoint, "delegationManager", Kind::Restaking),
    (Kind::Restaking, "obls", Kind::Obls),
    (Kind::CuratedCalls, "registry", Kind::Registry),
    (Kind::CuratedCalls, "curators", Kind::Curators),
    (Kind::Handler, "obls", Kind::Obls),
    (Kind::Handler, "rewards", Kind::Rewards),
    (Kind::Handler, "challenges", Kind::Challenges),
    (Kind::Rewards, "handler", Kind::Handler),
    (Kind::Rewards, "attestationCenter", Kind::Center),
    (Kind::Challenges, "handler", Kind::Handler),
    (Kind::Challenges, "attestationCenter", Kind::Center),
    (Kind::Avs, "slasher", Kind::Slasher),
    (Kind::Avs, "stakerPayments", Kind::StakerPayments),
    (Kind::Avs, "obls", Kind::L1Obls),
    (Kind::Slasher, "avsGovernance", Kind::Avs),
    (Kind::Slasher, "obls", Kind::L1Obls),
    (Kind::L1Obls, "powerSource", Kind::StakePowers),
    (Kind::StakePowers, "obls", Kind::L1Obls),
    (Kind::StakePowers, "avsGovernance", Kind::Avs),
    (Kind::StakerPayments, "avsGovernance", Kind::Avs),
];

/// A network as the chain shows it. It may have been deployed by other means.
pub struct Deployment {
    contracts: BTreeMap<Kind, Contract>,
    /// The revisions that were replaced, or still wait. They keep their owners and their money.
    other_revisions: Vec<Contract>,
    pub(crate) slots: SlotSchedule,
    /// The announcement, or why it is invalid.
    pub(crate) announced: Result<Announced, String>,
    /// `None` if the founder is unknown.
    pub(crate) layout: Option<Layout>,
    /// L1, if the network has stake but there is no node for it. Its contracts are then left out.
    pub(crate) unreachable_l1: Option<u64>,
}

impl Deployment {
    /// Finds a network of any release, such as a predecessor.
    pub fn find(planner: &mut Planner, center: Address) -> Result<Self> {
        Self::discover(planner, center, None)
    }

    /// Finds a network that this release can govern.
    pub fn open(planner: &mut Planner, center: Address) -> Result<Self> {
        let deployment = Self::find(planner, center)?;
        planner.refuse_old_contracts(deployment.address(Kind::Module)?, center)?;
        Ok(deployment)
    }

    /// Finds a file's network, even if its announcement is missing or broken.
    pub fn of(planner: &mut Planner, spec: &Spec) -> Result<Self> {
        let chain = planner.target_chain();
        let spec = &*spec.on(chain);
        prefetch_layout(planner, spec.layout(), chain, |kind| !kind.is_on_l1())?;
        crate::spec_file::check_target(planner, spec)?;
        let center = spec.layout().contract(Kind::Center);
        require!(
            planner.exists(center)?,
            "network.name",
            "`founder` has no network of this name yet; check both keys, or run `ditto-network apply`"
        );
        Self::discover(planner, center.address, Some(spec.layout()))
    }

    fn discover(planner: &mut Planner, address: Address, layout: Option<Layout>) -> Result<Self> {
        let chain = planner.target_chain();
        let center = Contract { kind: Kind::Center, chain, address };
        prefetch::contract(planner.fork(chain)?.remote(), center);
        let text = planner.read(center, AttestationCenter::announcementCall {})?;
        let slots = SlotSchedule {
            genesis_seconds: planner.read(center, AttestationCenter::genesisCall {})?,
            slot_seconds: planner.read(center, AttestationCenter::slotSecondsCall {})?.max(1).into(),
        };
        let announced = validate(&text, chain, slots).map_err(|error| error.to_string());
        let valid = announced.as_ref().ok();
        let l1 = valid.and_then(|valid| valid.addresses.l1_chain).or(layout.and_then(|layout| layout.l1_chain));
        let layout =
            layout.or_else(|| Some(Layout::new(ditto_announcement::founder(&text)?, &valid?.network.name, chain, l1)));
        let unreachable_l1 = l1.filter(|l1| !planner.reaches(*l1));
        let reachable_l1 = if unreachable_l1.is_none() { l1 } else { None };
        let chain_of = |kind: Kind| if kind.is_on_l1() { reachable_l1 } else { Some(chain) };

        if let Some(layout) = layout {
            for on in BTreeSet::from_iter(reachable_l1.into_iter().chain([chain])) {
                prefetch_layout(planner, layout, on, |kind| chain_of(kind) == Some(on))?;
            }
        }
        let mut revised = Vec::new();
        for kind in REVISED {
            if chain_of(kind).is_some()
                && let Some(mut layout) = layout
            {
                layout.l1_chain = l1;
                revised.extend(revisions(planner, layout, kind)?);
            }
        }
        let newest = |kind| revised.iter().copied().rfind(|contract: &Contract| contract.kind == kind);
        let handler = find_handler(planner, center)?.or(newest(Kind::Handler).map(|contract| contract.address));
        let mut roots = vec![(Kind::Center, Some(address)), (Kind::Handler, handler)];
        if let Some(Announced { registry, addresses, .. }) = valid {
            roots.extend([
                (Kind::Registry, Some(*registry)),
                (Kind::AccountFactory, addresses.account_factory),
                (Kind::DittoEntryPoint, addresses.ditto_entry_point),
                (Kind::CuratedCalls, addresses.curated_calls),
                (Kind::Avs, addresses.avs_governance),
                (Kind::L1Obls, addresses.l1_obls),
            ]);
        }
        let roots = roots
            .into_iter()
            .filter_map(|(kind, at)| Some((kind, Contract { kind, chain: chain_of(kind)?, address: at? })));
        let mut contracts: BTreeMap<_, _> = roots.collect();
        for &(from, getter, kind) in LINKS {
            if !contracts.contains_key(&kind)
                && let Some(&from) = contracts.get(&from)
                && let Some(address) = read_address(planner, from, getter)?.filter(|address| !address.is_zero())
            {
                contracts.insert(kind, Contract { kind, address, ..from });
            }
        }
        // The deployers, and contracts that are not in service yet. An earlier module has other code at its budgets' address.
        for &kind in Kind::ALL.iter().filter(|kind| **kind != Kind::Budgets) {
            // If L1 is the target chain, there is only one deployer.
            let is_new = !contracts.contains_key(&kind) && (kind != Kind::L1Deployer || l1 != Some(chain));
            if is_new
                && let Some(layout) = layout
                && let Some(chain) = chain_of(kind)
            {
                let contract = newest(kind).unwrap_or(Contract { chain, ..layout.contract(kind) });
                if planner.exists(contract)? {
                    contracts.insert(kind, contract);
                }
            }
        }
        revised.retain(|contract| contracts.get(&contract.kind) != Some(contract));
        Ok(Self { contracts, other_revisions: revised, slots, announced, layout, unreachable_l1 })
    }

    /// The address of one of the network's contracts.
    pub fn address(&self, kind: Kind) -> Result<Address> {
        self.require(kind).map(|contract| contract.address)
    }

    pub(crate) fn all(&self) -> impl Iterator<Item = Contract> {
        self.contracts.values().copied()
    }

    /// Every contract that governance may own.
    pub(crate) fn with_other_revisions(&self) -> impl Iterator<Item = Contract> {
        self.all().chain(self.other_revisions.iter().copied())
    }

    pub(crate) fn get(&self, kind: Kind) -> Option<Contract> {
        self.contracts.get(&kind).copied()
    }

    pub(crate) fn require(&self, kind: Kind) -> Result<Contract> {
        if kind.is_on_l1() {
            self.require_l1()?;
        }
        self.get(kind).ok_or_else(|| {
            Error::invalid(kind.name(), "this network has none; add its table to the file, and run `apply`")
        })
    }

    pub(crate) fn require_l1(&self) -> Result<()> {
        match self.unreachable_l1 {
            Some(chain) => Err(Error::no_l1(chain)),
            None => Ok(()),
        }
    }

    pub(crate) fn first_block(&self) -> u64 {
        self.announced.as_ref().ok().and_then(|announced| announced.first_block).unwrap_or_default()
    }

    /// The account that assigns voting power, or `None` if power follows stake.
    pub(crate) fn manual_power_source(&self, planner: &mut Planner) -> Result<Option<Address>> {
        let source = planner.read(self.require(Kind::Obls)?, OBLS::powerSourceCall {})?;
        let follows_stake = self.get(Kind::Handler).is_some_and(|handler| handler.address == source);
        Ok(if follows_stake { None } else { Some(source) })
    }

    /// `None` unless the contract was provably created from code that this release knows.
    pub(crate) fn origin(&self, planner: &mut Planner, contract: Contract) -> Result<Option<Origin>> {
        self.layout.map_or(Ok(None), |layout| Origin::read(planner, layout, contract))
    }
}

/// Reads the contracts of the kinds that are on a chain, and their second revisions.
fn prefetch_layout(planner: &mut Planner, layout: Layout, chain: u64, is_on: impl Fn(Kind) -> bool) -> Result<()> {
    let first = Kind::ALL.iter().filter(|kind| is_on(**kind)).map(|kind| layout.contract(*kind));
    let second = REVISED.into_iter().filter(|kind| is_on(*kind)).map(|kind| layout.revision(kind, 2));
    let contracts = Vec::from_iter(first.chain(second));
    prefetch::contracts(planner.fork(chain)?.remote(), layout.address(Kind::Deployer), &contracts);
    Ok(())
}

/// The deployed revisions of a contract, in order.
pub(crate) fn revisions(planner: &mut Planner, layout: Layout, kind: Kind) -> Result<Vec<Contract>> {
    let mut deployed = Vec::new();
    for contract in (1..=u8::MAX).map(|number| layout.revision(kind, number)) {
        if !planner.exists(contract)? {
            break;
        }
        deployed.push(contract);
    }
    Ok(deployed)
}

/// The power source, if it is an InternalTaskHandler and not a key or a Safe.
fn find_handler(planner: &mut Planner, center: Contract) -> Result<Option<Address>> {
    let obls = Contract { kind: Kind::Obls, address: planner.read(center, AttestationCenter::oblsCall {})?, ..center };
    let address = planner.read(obls, OBLS::powerSourceCall {})?;
    // On the fork, because a node reports an endless loop as its own failure.
    let call = crate::bindings::InternalTaskHandler::rescuerCall {};
    let result = planner.attempt(Address::ZERO, Contract { address, ..center }, &call, 0)?.result;
    Ok((result.is_success() && result.output().is_some_and(|output| output.len() == 32)).then_some(address))
}

/// Calls a getter without arguments. Returns `None` if the contract lacks it.
pub fn read_address(planner: &mut Planner, contract: Contract, getter: &str) -> Result<Option<Address>> {
    let selector = keccak256(format!("{getter}()"))[..4].to_vec();
    let output = planner.fork(contract.chain)?.view(contract.address, selector.into(), 0)?;
    Ok(output.and_then(|output| Address::abi_decode(&output).ok()))
}
