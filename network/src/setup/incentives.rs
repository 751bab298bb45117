//! Rewards, challenges and pay for stakers.

use alloy::sol_types::SolValue;
use ditto_stake::rewards::{FORFEITS_DEFINITION, FORFEITS_RATE};

use super::deploy::Setup;
use crate::bindings::{
    AttestationCenter, AvsGovernance, ChallengeManager, DISTANT_SLOT, DittoHook, InternalTaskHandler, OPTIONAL_FAULTS,
    Rewards, StakerPayments,
};
use crate::contracts::{Contract, Kind};
use crate::error::{Result, require};
use crate::pending;
use crate::planner::Planner;
use crate::spec::Rates;

/// The risk of the optional penalties.
const HONEST_PENALTIES: &str = "the optional penalties can hit honest operators: a faulty endpoint causes both faults, \
    and the contract also counts approving another rank's version of an operation as dissent";

pub fn rewards(setup: &mut Setup) -> Result<()> {
    let Some(spec) = &setup.spec.rewards else { return setup.warn_if_deployed("rewards", Kind::Rewards) };
    let [obls, handler, center] = [Kind::Obls, Kind::Handler, Kind::Center].map(|kind| setup.layout.contract(kind));
    let owner = setup.governance(Kind::Rewards)?;
    let rewards = setup.deploy(
        Kind::Rewards,
        (owner, handler.address, center.address, spec.epoch_seconds, encode(&spec.ceilings)).abi_encode_params(),
        &[("epochSeconds", "rewards.epoch_seconds"), ("ceilings", "rewards.ceilings")],
    )?;

    let planner = &mut *setup.planner;
    let id = setup.spec.network.task_definition;
    let rates = encode(&spec.rates);
    // The rates record the number of seats, so they must be set again when it changes.
    let seats = planner.read(center, AttestationCenter::taskDefinitionCall { id })?.maxAttesters;
    let latest = planner.read(rewards, Rewards::ratesOfCall { taskDefinitionId: id, epoch: u64::MAX })?;
    if latest.rates != rates || latest.seats != seats {
        set_rates(planner, rewards, "rewards.rates", id, rates)?;
    }
    let forfeits = Rewards::Rates { performer: FORFEITS_RATE, attesters: 0, aggregator: 0 };
    let latest =
        planner.read(rewards, Rewards::ratesOfCall { taskDefinitionId: FORFEITS_DEFINITION, epoch: u64::MAX })?;
    let is_wanted = setup.spec.idle_executors_forfeit;
    if (latest.rates == forfeits) != is_wanted {
        let rates = if is_wanted { forfeits } else { Rewards::Rates { performer: 0, ..forfeits } };
        set_rates(planner, rewards, "idle_executors_forfeit", FORFEITS_DEFINITION, rates)?;
    }
    if planner.read(rewards, Rewards::freeCall {})?.is_zero() {
        planner.note("there is no ether for rewards; run `ditto-network fund rewards AMOUNT`");
    }
    let owner = planner.owner(obls)?;
    planner.set_as(owner, "rewards", handler, InternalTaskHandler::setRewardsCall { rewards_: rewards.address })
}

/// Rates apply from the epoch after next.
fn set_rates(planner: &mut Planner, rewards: Contract, key: &str, id: u16, rates: Rewards::Rates) -> Result<()> {
    planner.call(
        &format!("set `{key}`"),
        rewards,
        Rewards::setRatesCall { taskDefinitionId: id, rates, attention: 0 },
    )?;
    let epoch = planner.read(rewards, Rewards::currentEpochCall {})? + 1;
    let from = planner.read(rewards, Rewards::epochEndCall { epoch })?;
    let now = planner.head(rewards.chain)?.timestamp;
    planner.delay_last(from.saturating_sub(now));
    Ok(())
}

pub fn service_fee(setup: &mut Setup) -> Result<()> {
    let Some(gas) = setup.spec.service_fee() else { return Ok(()) };
    let [hook, center, rewards] = [Kind::Hook, Kind::Center, Kind::Rewards].map(|kind| setup.layout.contract(kind));
    let planner = &mut *setup.planner;
    let recipient = rewards.address;
    let fee = planner.read(hook, DittoHook::serviceFeeCall {})?;
    if fee.gas != gas || (gas != 0 && fee.recipient != recipient) {
        let owner = planner.owner(center)?;
        planner.call_as(Some(owner), "set `service_fee_gas`", hook, DittoHook::setServiceFeeCall { recipient, gas })?;
        let from: u64 = planner.read(hook, DittoHook::serviceFeeCall {})?.from.to();
        let now = planner.head(hook.chain)?.timestamp;
        planner.delay_last(if gas == 0 { 0 } else { from.saturating_sub(now) });
    }
    Ok(())
}

pub fn challenges(setup: &mut Setup) -> Result<()> {
    let Some(spec) = &setup.spec.challenges else { return setup.warn_if_deployed("challenges", Kind::Challenges) };
    let [obls, handler, center] = [Kind::Obls, Kind::Handler, Kind::Center].map(|kind| setup.layout.contract(kind));
    let owner = setup.governance(Kind::Challenges)?;
    let challengeable = spec.challengeable_seconds;
    let refusable = spec.refusable_seconds;
    let manager = setup.deploy(
        Kind::Challenges,
        (owner, center.address, handler.address, challengeable, refusable, wad(spec.slash_bps), spec.bounty_wei)
            .abi_encode_params(),
        &[
            ("challengeableFor", "challenges.challengeable_seconds"),
            ("refusableFor", "challenges.refusable_seconds"),
            ("wad", "challenges.slash_bps"),
        ],
    )?;

    let planner = &mut *setup.planner;
    for ((fault, key), bps) in OPTIONAL_FAULTS.into_iter().zip([spec.dissent_bps, spec.rejected_bps]) {
        if planner.read(manager, ChallengeManager::penaltyOfCall { fault, slot: DISTANT_SLOT })? != wad(bps) {
            planner.call(
                &format!("set `{key}`"),
                manager,
                ChallengeManager::setPenaltyCall { fault, wad_: wad(bps) },
            )?;
            let from = pending::penalty_start(planner, manager, setup.spec.network.schedule(), fault)?;
            let now = planner.head(manager.chain)?.timestamp;
            planner.delay_last(from.map_or(0, |from| from.saturating_sub(now)));
            if bps > 0 {
                planner.note(format!("`{key}`: {HONEST_PENALTIES}"));
            }
        }
    }
    let owner = planner.owner(obls)?;
    let setter = InternalTaskHandler::setChallengesCall { challenges_: manager.address };
    planner.set_delayed(owner, "challenges", handler, InternalTaskHandler::challengesCall {}, manager.address, setter)
}

pub fn stakers(setup: &mut Setup) -> Result<()> {
    let Some(spec) = &setup.spec.stakers else { return setup.warn_if_deployed("stakers", Kind::StakerPayments) };
    let avs = setup.layout.contract(Kind::Avs);
    let payments = setup.deploy(
        Kind::StakerPayments,
        (avs.address, spec.rewards_coordinator, spec.token, spec.payer, spec.units_per_ether).abi_encode_params(),
        &[("coordinator", "stakers.rewards_coordinator"), ("token", "stakers.token"), ("payer", "stakers.payer")],
    )?;
    let planner = &mut *setup.planner;
    let owner = planner.owner(avs)?;
    planner.set_as(
        owner,
        "stakers.units_per_ether",
        payments,
        StakerPayments::setRateCall { perEther_: spec.units_per_ether },
    )?;
    let pays_fee = planner.try_read(payments, StakerPayments::paysProtocolFeeCall {})?;
    if pays_fee.unwrap_or(false) != spec.protocol_fee {
        require!(
            pays_fee.is_some(),
            "stakers.protocol_fee",
            "the StakerPayments of an earlier release cannot opt in, nor can any with EigenLayer up to v1.9; remove the key"
        );
        let setter = StakerPayments::setProtocolFeeCall { optIn: spec.protocol_fee };
        planner.call_as(Some(owner), "set `stakers.protocol_fee`", payments, setter)?;
    }
    if planner.read(avs, AvsGovernance::stakerPaymentsCall {})? != payments.address {
        planner.call("set `stakers`", avs, AvsGovernance::setStakerPaymentsCall { payments: payments.address })?;
        planner.note("the payer must allow payments to stakers; run `ditto-network fund stakers UNITS`");
    }
    Ok(())
}

fn encode(rates: &Rates) -> Rewards::Rates {
    Rewards::Rates { performer: rates.performer_wei, attesters: rates.attesters_wei, aggregator: rates.aggregator_wei }
}

/// Converts basis points to a fraction of 10^18.
pub fn wad(bps: u16) -> u64 {
    u64::from(bps) * 10_u64.pow(14)
}
