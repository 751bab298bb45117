//! Stake on L1, and the switch from governance to stake as the source of voting power.

use alloy::primitives::aliases::{U88, U96};
use alloy::primitives::{U256, keccak256};
use alloy::sol_types::SolValue;

use super::deploy::Setup;
use super::incentives::wad;
use super::slash_cap;
use crate::bindings::{AvsGovernance, InternalTaskHandler, OBLS, Slasher, StakePowers};
use crate::contracts::{Contract, Kind};
use crate::error::{Result, require};
use crate::planner::Planner;
use crate::spec::{Spec, Stake};
use crate::units::duration;
use crate::{operators, timing};

pub fn plan(setup: &mut Setup) -> Result<()> {
    let (Some(stake), Some(challenges)) = (&setup.spec.stake, &setup.spec.challenges) else {
        let deployed = setup.planner.exists(setup.layout.contract(Kind::Handler))?;
        require!(
            !deployed,
            "stake",
            "restore this table; nodes and `handover` need the contracts on L1 to stay announced"
        );
        return Ok(());
    };
    let slash_cap = slash_cap::check(setup, challenges)?;
    setup.deploy_shared(Kind::L1Deployer)?;
    let owner = setup.governance(Kind::Avs)?;
    let obls = setup.deploy(Kind::L1Obls, (owner, setup.spec.sets.grace_seconds).abi_encode_params(), &[])?;
    let terms = AvsGovernance::Terms {
        minimumPower: stake.minimum_power,
        maximumPower: stake.maximum_power,
        members: stake.members,
        unslashableShare: stake.unslashable_share_bps,
        permissionless: stake.permissionless,
    };
    let uri = stake.metadata_uri.clone();
    let avs = setup.deploy(
        Kind::Avs,
        (
            owner,
            stake.allocation_manager,
            stake.delegation_manager,
            stake.avs_directory,
            obls.address,
            uri,
            stake.slashed_to,
            terms.clone(),
            slash_cap,
        )
            .abi_encode_params(),
        &[
            ("allocations", "stake.allocation_manager"),
            ("delegation", "stake.delegation_manager"),
            ("directory", "stake.avs_directory"),
            ("recipient", "stake.slashed_to"),
        ],
    )?;
    note_metadata(setup, stake)?;
    let powers = setup.deploy(Kind::StakePowers, (obls.address, avs.address).abi_encode_params(), &[])?.address;
    let targets: Vec<_> = setup.spec.all_targets().map(target).collect();
    let arguments = (avs.address, obls.address, targets, wad(challenges.slash_bps), wad(challenges.penalty_cap_bps));
    let fixed = [("wad", "challenges.slash_bps"), ("penaltyCap", "challenges.penalty_cap_bps")];
    let slasher = setup.deploy(Kind::Slasher, arguments.abi_encode_params(), &fixed)?;
    register_target(setup, slasher, avs)?;
    let slasher = slasher.address;
    let arguments = (setup.layout.address(Kind::Obls), stake.rescuer).abi_encode_params();
    setup.deploy(Kind::Handler, arguments, &[])?;

    let planner = &mut *setup.planner;
    if planner.read(avs, AvsGovernance::termsCall {})? != terms {
        planner.set_announced("set `stake`", avs, AvsGovernance::setTermsCall { terms_: terms })?;
    }
    let handler = setup.layout.contract(Kind::Handler);
    if planner.read(handler, InternalTaskHandler::rescuerCall {})? != stake.rescuer {
        let owner = planner.owner(setup.layout.contract(Kind::Obls))?;
        planner.call_as(
            Some(owner),
            "set `stake.rescuer`",
            handler,
            InternalTaskHandler::setRescuerCall { rescuer_: stake.rescuer },
        )?;
    }
    weights(planner, avs, stake)?;
    let amount = U96::from(challenges.bounty_wei);
    planner.set("challenges.bounty_wei", avs, AvsGovernance::setBountyCall { amount })?;
    if !amount.is_zero() && planner.fork(avs.chain)?.remote().balance(avs.address)?.is_zero() {
        planner.note("there is no ether for bounties; run `ditto-network fund bounties AMOUNT`");
    }
    // First, because a new power source needs notice once sets wait.
    planner.set("stake", obls, OBLS::setPowerSourceCall { powerSource_: powers })?;
    let owner = planner.owner(obls)?;
    let seconds = u64::from(stake.settle_seconds);
    let setter = OBLS::setSettleSecondsCall { settleSeconds_: seconds };
    planner.set_delayed(owner, "stake.settle_seconds", obls, OBLS::settleSecondsCall {}, seconds, setter)?;
    let owner = planner.owner(avs)?;
    let setter = AvsGovernance::proposeSlasherCall { slasher_: slasher };
    planner.set_delayed(owner, "slasher", avs, AvsGovernance::slasherCall {}, slasher, setter)
}

/// EigenLayer only emits the URI, so a plan cannot tell whether a changed one has been sent.
fn note_metadata(setup: &mut Setup, stake: &Stake) -> Result<()> {
    let uri = &stake.metadata_uri;
    let Some(deployed) = setup.deployed_argument(Kind::Avs, "metadataUri")? else { return Ok(()) };
    if deployed.as_str() != Some(uri.as_str()) {
        setup.planner.note(format!(
            "`stake.metadata_uri` has changed since the deployment, and `apply` does not send it. Unless you have, run \
             `ditto-network call L1.AvsGovernance.setMetadata {uri:?}`"
        ));
    }
    Ok(())
}

fn target(spec: &Spec) -> Slasher::Target {
    let network = &spec.network;
    Slasher::Target {
        chainId: network.target_chain,
        attestationCenter: spec.layout().address(Kind::Center),
        genesis: network.genesis_seconds,
        slotSeconds: u32::try_from(network.slot_seconds).unwrap_or(u32::MAX),
    }
}

/// Lets double signing on this chain slash the common stake.
fn register_target(setup: &mut Setup, slasher: Contract, avs: Contract) -> Result<()> {
    let planner = &mut *setup.planner;
    let target = target(setup.spec);
    let registered = planner.read(slasher, Slasher::targetsCall {})?;
    let is_own = |other: &&Slasher::Target| {
        (other.chainId, other.attestationCenter) == (target.chainId, target.attestationCenter)
    };
    if let Some(&Slasher::Target { genesis, slotSeconds: seconds, .. }) = registered.iter().find(is_own) {
        require!(
            (genesis, seconds) == (target.genesis, target.slotSeconds),
            "network.genesis_seconds",
            "it cannot change, nor can `slot_seconds`; restore the Slasher's {genesis} and {seconds}"
        );
        return Ok(());
    }
    let notice = planner.read(slasher, Slasher::noticeCall {})?;
    let owner = planner.owner(avs)?;
    planner.call_as(Some(owner), "let the stake secure this chain", slasher, Slasher::addTargetCall { target })?;
    planner.delay_last(notice);
    planner.note(format!(
        "double signing on this chain costs no stake for {}, so that stakers can leave",
        duration(notice)
    ));
    Ok(())
}

fn weights(planner: &mut Planner, avs: Contract, stake: &Stake) -> Result<()> {
    let weights = planner.read(avs, AvsGovernance::weightsCall {})?;
    let set_weight = |planner: &mut Planner, strategy, per_token| {
        if weights.iter().any(|weight| weight.strategy == strategy && weight.perToken == per_token) {
            return Ok(true);
        }
        planner.set_announced(
            "set `stake.weights`",
            avs,
            AvsGovernance::setWeightCall { strategy, perToken: per_token },
        )
    };
    for strategy in
        weights.iter().map(|weight| weight.strategy).filter(|strategy| !stake.weights.contains_key(strategy))
    {
        if !set_weight(planner, strategy, U88::ZERO)? {
            continue;
        }
        let owner = planner.owner(avs)?;
        let remove = AvsGovernance::removeStrategyCall { strategy };
        if planner.attempt(owner, avs, &remove, 0)?.result.is_success() {
            planner.call("remove from `stake.weights`", avs, remove)?;
        } else {
            let delay = duration(timing::unbonding(planner, stake.chain, stake.allocation_manager)?);
            planner.note(format!("{strategy} stays slashable for {delay} without weight; `apply` then removes it"));
        }
    }
    for (&strategy, &per_token) in &stake.weights {
        set_weight(planner, strategy, per_token)?;
    }
    Ok(())
}

/// Makes stake the power source once a quorum has stake. Any earlier, the first operator with stake would get all power.
pub fn activate(setup: &mut Setup) -> Result<()> {
    let kinds = [Kind::Obls, Kind::Handler, Kind::Avs, Kind::L1Obls, Kind::StakePowers];
    let [obls, handler, avs, l1_obls, powers] = kinds.map(|kind| setup.layout.contract(kind));
    let planner = &mut *setup.planner;
    if setup.spec.stake.is_none() || planner.read(obls, OBLS::powerSourceCall {})? == handler.address {
        return Ok(());
    }
    let appoint = OBLS::setPowerSourceCall { powerSource_: handler.address };
    let source = planner.read(obls, OBLS::powerSourceCall {})?;
    if crate::deployment::revisions(planner, setup.layout, Kind::Handler)?.iter().any(|old| old.address == source) {
        planner.call("replace the handler", obls, appoint)?;
        let notice = crate::govern::notice(planner, obls)?;
        planner.note(format!("the new handler's first operator set, and any jailing, wait for {}", duration(notice)));
        return Ok(());
    }
    let operators = planner.read(avs, AvsGovernance::operatorsCall {})?;
    let stakes = planner.read(avs, AvsGovernance::stakesOfCall { operators_: operators })?;
    let mut staked = U256::ZERO;
    let mut total = U256::ZERO;
    for member in operators::set_in_force(planner, obls)? {
        total += U256::from(member.power);
        if stakes.iter().any(|stake| stake.keyHash == keccak256(&member.key) && !stake.power.is_zero()) {
            staked += U256::from(member.power);
        }
    }
    if staked * U256::from(3) <= total * U256::from(2) {
        planner.note(format!(
            "governance assigns power until more than two thirds of it have stake on L1 (now {staked} of {total}); run `apply` again then"
        ));
        return Ok(());
    }
    // A large network takes several calls.
    while planner.read(l1_obls, OBLS::currentSetIdCall {})? == 0 {
        planner.call_as(None, "commit the first operator set on L1", powers, StakePowers::syncCall {})?;
    }
    planner.call("make stake the power source", obls, appoint)
}
