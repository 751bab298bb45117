//! What a network needs from its chains.

use std::path::Path;

use alloy::primitives::{Address, B256, Bytes, b256};
use alloy::sol_types::SolCall;
use ditto_chain::Request;
use ditto_protocol::terms::DataPrice;
use ditto_stake::BEACON_ETHER;
use serde::Deserialize;

use super::deploy::{Setup, create2};
use crate::bindings::EigenLayer;
use crate::error::{Error, Result, require};
use crate::fork::ARB_SYS;
use crate::layout::{CREATE2_PROXY, ENTRY_POINT};
use crate::planner::Planner;
use crate::spec::Spec;
use crate::timing;
use crate::units::date;

/// The salt of the EntryPoint's canonical deployment.
const ENTRY_POINT_SALT: B256 = b256!("90d8084deab30c2a37c45e8d47f49f2f7965183cb6990a98943ef94940681de3");
/// EIP-2537's addition of two points of 128 bytes.
const G1_ADD: Address = Address::with_last_byte(0x0b);

pub fn check(planner: &mut Planner, spec: &Spec) -> Result<()> {
    let target = spec.network.target_chain;
    let l1 = spec.stake.iter().map(|stake| ("stake.chain", stake.chain));
    for (key, chain) in std::iter::once(("network.target_chain", target)).chain(l1) {
        let remote = planner.fork(chain)?.remote();
        let sum: Bytes = remote.request(Request::call(G1_ADD, &[0; 256], remote.head.hash))?;
        require!(
            sum.len() == 128,
            key,
            "chain {chain} has no BLS precompiles (EIP-2537); use a chain on Prague or later"
        );
        require!(
            planner.has_code(chain, CREATE2_PROXY)?,
            key,
            "chain {chain} lacks the deterministic deployment proxy {CREATE2_PROXY}; deploy it, or add it to the genesis"
        );
    }
    let is_arbitrum = DataPrice::of(target) == Some(DataPrice::Arbitrum);
    require!(
        is_arbitrum == planner.has_code(target, ARB_SYS)?,
        "network.target_chain",
        "chain {target} cannot be a target: the contracts need ArbSys on Arbitrum One, Nova and Sepolia, and would count \
         another chain's blocks wherever else it exists"
    );
    let head = planner.head(target)?;
    require!(
        spec.registry_first_block <= head.number,
        "registry_first_block",
        "use at most the node's latest block, {}",
        head.number
    );
    if spec.network.genesis_seconds > head.timestamp {
        planner
            .note(format!("`network.genesis_seconds`: nothing executes before {}", date(spec.network.genesis_seconds)));
    }
    let Some(stake) = &spec.stake else { return Ok(()) };
    let mut external = vec![
        ("stake.allocation_manager", stake.allocation_manager),
        ("stake.delegation_manager", stake.delegation_manager),
        ("stake.avs_directory", stake.avs_directory),
    ];
    external.extend(
        stake.weights.keys().filter(|strategy| **strategy != BEACON_ETHER).map(|strategy| ("stake.weights", *strategy)),
    );
    if let Some(stakers) = &spec.stakers {
        external
            .extend([("stakers.rewards_coordinator", stakers.rewards_coordinator), ("stakers.token", stakers.token)]);
    }
    for (key, address) in external {
        require!(
            planner.has_code(stake.chain, address)?,
            key,
            "{address} has no code; use the address on chain {}",
            stake.chain
        );
    }

    // The stake contracts store these addresses for ever, so having code is not enough.
    let chain = stake.chain;
    let manager = stake.allocation_manager;
    let delay = EigenLayer::DEALLOCATION_DELAYCall {};
    identify(planner, chain, manager, "stake.allocation_manager", "AllocationManager", &delay)?;
    if let Some(warning) = timing::short_unbonding(timing::unbonding(planner, chain, manager)?) {
        planner.note(warning);
    }
    let delegation = identify(
        planner,
        chain,
        manager,
        "stake.allocation_manager",
        "AllocationManager",
        &EigenLayer::delegationCall {},
    )?;
    require!(
        delegation == stake.delegation_manager,
        "stake.delegation_manager",
        "use {delegation}, as the AllocationManager does"
    );
    let status = EigenLayer::avsOperatorStatusCall { avs: Address::ZERO, operator: Address::ZERO };
    identify(planner, chain, stake.avs_directory, "stake.avs_directory", "AVSDirectory", &status)?;
    for strategy in stake.weights.keys().filter(|strategy| **strategy != BEACON_ETHER) {
        identify(planner, chain, *strategy, "stake.weights", "strategy", &EigenLayer::underlyingTokenCall {})?;
    }
    if let Some(stakers) = &spec.stakers {
        let key = "stakers.rewards_coordinator";
        let interval = EigenLayer::CALCULATION_INTERVAL_SECONDSCall {};
        identify(planner, chain, stakers.rewards_coordinator, key, "RewardsCoordinator", &interval)?;
    }
    Ok(())
}

/// Calls a getter that this kind of EigenLayer contract has.
fn identify<C: SolCall>(
    planner: &mut Planner,
    chain: u64,
    address: Address,
    key: &str,
    kind: &str,
    getter: &C,
) -> Result<C::Return> {
    let problem =
        || format!("{address} is no {kind} of EigenLayer; use an address from its deployment on chain {chain}");
    planner.probe(chain, address, getter, 0)?.ok_or_else(|| Error::invalid(key, problem()))
}

/// Deploys ERC-4337's EntryPoint from its npm package. Public chains have it already.
pub fn entry_point(setup: &mut Setup, artifact: &Path) -> Result<()> {
    #[derive(Deserialize)]
    struct Compiled {
        bytecode: Bytes,
    }
    let chain = setup.spec.network.target_chain;
    if setup.planner.has_code(chain, ENTRY_POINT)? {
        return Ok(());
    }
    let compiled = ditto_host::text::read(artifact).ok().and_then(|text| serde_json::from_str::<Compiled>(&text).ok());
    let is_canonical = |code: &Bytes| CREATE2_PROXY.create2_from_code(ENTRY_POINT_SALT, code) == ENTRY_POINT;
    let code = compiled.map(|compiled| compiled.bytecode).filter(is_canonical).ok_or_else(|| {
        let problem = format!(
            "chain {chain} has no EntryPoint v0.7, and {} is not its artifact; run `npm install @account-abstraction/contracts@0.7.0`",
            artifact.display()
        );
        Error::invalid("--entry-point-artifact", problem)
    })?;
    let what = format!("deploy EntryPoint at {ENTRY_POINT}");
    setup.planner.transact(&what, chain, "new EntryPoint()".into(), create2(ENTRY_POINT_SALT, &code))
}
