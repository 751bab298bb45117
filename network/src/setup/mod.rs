//! Plans the difference between a network file and the chain. Each module declares the contracts and settings of one
//! part of the file.

mod base;
mod deploy;
mod incentives;
mod prerequisites;
mod replace;
mod slash_cap;
mod stake;
mod vaults;

use std::path::Path;

use alloy::primitives::Address;
use alloy::primitives::aliases::U96;

use crate::bindings::{AttestationCenter, OBLS};
use crate::contracts::Kind;
use crate::deployment::Deployment;
use crate::error::{Result, require};
use crate::planner::Planner;
use crate::spec::Spec;
use crate::units::DAY;
use crate::{announcement, govern, quorum, spec_file};
pub(crate) use base::NO_OPERATORS;
use deploy::Setup;

type Part<'a> = &'a (dyn Fn(&mut Setup<'_>) -> Result<()> + Sync);

/// Plans everything that is missing. `entry_point` is the EntryPoint's artifact, read only if the chain lacks it.
pub fn plan(planner: &mut Planner, spec: &Spec, entry_point: &Path) -> Result<()> {
    let chain = planner.target_chain();
    plan_target(planner, &spec.on(chain), entry_point).map_err(|error| spec.locate(chain, error))
}

fn plan_target(planner: &mut Planner, spec: &Spec, entry_point: &Path) -> Result<()> {
    // Other keys are validated against the chain and the slot length, so these two come first.
    spec_file::check_target(planner, spec)?;
    match planner.try_read(spec.layout().contract(Kind::Center), AttestationCenter::slotSecondsCall {})? {
        Some(seconds) => require!(
            spec.network.slot_seconds == u64::from(seconds),
            "network.slot_seconds",
            "it cannot change; restore {seconds}"
        ),
        None if !spec.targets.is_empty() => planner.note("this deploys the network on a new target chain"),
        None => planner
            .note("this founds a new network; to change an existing one, restore its `founder` and `network.name`"),
    }
    spec_file::validate(spec)?;
    let parts: [Part<'_>; 13] = [
        &|setup: &mut Setup<'_>| prerequisites::check(setup.planner, spec),
        &|setup: &mut Setup<'_>| prerequisites::entry_point(setup, entry_point),
        &base::plan,
        &vaults::plan,
        &replace::check,
        &stake::plan,
        &incentives::rewards,
        &incentives::service_fee,
        &incentives::challenges,
        &incentives::stakers,
        &stake::activate,
        // After the deployments, so that nodes never see the address of a missing contract.
        &|setup: &mut Setup<'_>| announcement::plan(setup.planner, spec),
        &note_quorum,
    ];
    planner.concurrently(&parts, |planner, part| part(&mut Setup { planner, spec, layout: spec.layout() }))?;
    Ok(())
}

fn note_quorum(setup: &mut Setup) -> Result<()> {
    let spec = setup.spec;
    let Some(rule) = spec.task_definitions.get(&spec.network.task_definition).map(base::definition) else {
        return Ok(());
    };
    quorum::note(setup.planner, setup.layout.contract(Kind::Obls), &rule, spec.p2p.whitelist.as_deref())
}

/// As [`govern::power`]. With the first operator set, also plans the settling time that later sets wait for.
pub fn power(planner: &mut Planner, spec: &Spec, powers: &[(Address, U96)]) -> Result<()> {
    let spec = &*spec.on(planner.target_chain());
    let deployment = Deployment::of(planner, spec)?;
    spec_file::validate(spec)?;
    let obls = deployment.require(Kind::Obls)?;
    let is_first = planner.read(obls, OBLS::currentSetIdCall {})? == 0;
    // A time of zero after the first set means that this command was interrupted.
    if !is_first && planner.read(obls, OBLS::settleSecondsCall {})? != 0 {
        return govern::power(planner, &deployment, powers);
    }
    // The first set turns an unset time into a day, and lowering that would take a week.
    if is_first && u64::from(spec.sets.settle_seconds) < DAY {
        planner.call(
            "allow `sets.settle_seconds` below a day",
            obls,
            OBLS::setSettleSecondsCall { settleSeconds_: 0 },
        )?;
    }
    govern::power(planner, &deployment, powers)?;
    base::set_settling_time(&mut Setup { planner, spec, layout: spec.layout() })
}
