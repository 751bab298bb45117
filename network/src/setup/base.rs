//! The contracts that every network has.

use alloy::primitives::Address;
use alloy::sol_types::{SolError, SolValue};

use super::deploy::Setup;
use crate::bindings::{AttestationCenter, OBLS};
use crate::contracts::Kind;
use crate::error::Result;
use crate::gas_terms;
use crate::layout::ENTRY_POINT;
use crate::pending::LAPSE;
use crate::spec::TaskDefinition;
use crate::units::date;

pub const NO_OPERATORS: &str = "there is no operator set yet; once operators have registered, run `ditto-network power`, \
                                which also sets `sets.settle_seconds`";

pub fn plan(setup: &mut Setup) -> Result<()> {
    let spec = setup.spec;
    let addresses = setup.layout.contracts();
    for kind in [Kind::Deployer, Kind::AccountFactory, Kind::Curators] {
        setup.deploy_shared(kind)?;
    }
    let owner = setup.governance(Kind::Obls)?;
    let grace = u64::from(spec.sets.grace_seconds);
    let obls = setup.deploy(Kind::Obls, (owner, grace).abi_encode_params(), &[])?;
    if spec.predecessor.is_none() {
        setup.deploy(Kind::Registry, Vec::new(), &[])?;
    }
    setup.deploy(Kind::Module, addresses.hook.abi_encode(), &[])?;
    setup.deploy(
        Kind::Hook,
        (ENTRY_POINT, addresses.attestation_center, addresses.validator_module).abi_encode_params(),
        &[],
    )?;
    let genesis = spec.network.genesis_seconds;
    let slot = spec.network.slot_seconds;
    let center = setup.deploy(
        Kind::Center,
        (owner, addresses.obls, addresses.hook, ENTRY_POINT, genesis, slot, spec.aggregator_deadline_seconds)
            .abi_encode_params(),
        &[
            ("genesis", "network.genesis_seconds"),
            ("slotSeconds", "network.slot_seconds"),
            ("aggregatorDeadline", "aggregator_deadline_seconds"),
        ],
    )?;

    let planner = &mut *setup.planner;
    crate::successor::plan(planner, spec)?;
    let owner = planner.owner(obls)?;
    // On a running network, a power source of zero is a deliberate freeze.
    if planner.read(obls, OBLS::powerSourceCall {})?.is_zero() && planner.read(obls, OBLS::currentSetIdCall {})? == 0 {
        planner.call("let governance assign voting power", obls, OBLS::setPowerSourceCall { powerSource_: owner })?;
    }
    let setter = OBLS::setGraceSecondsCall { graceSeconds_: grace };
    planner.set_delayed(owner, "sets.grace_seconds", obls, OBLS::graceSecondsCall {}, grace, setter)?;
    if let Some(gas) = &spec.gas_terms {
        let terms = AttestationCenter::GasTerms {
            reserveBase: gas.reserve_base,
            reservePerOperation: gas.reserve_per_operation,
            alone: gas.alone,
            perOperation: gas.per_operation,
            base: gas.base,
        };
        planner.set("gas_terms", center, AttestationCenter::setGasTermsCall { terms })?;
    }
    if let Some(warning) = gas_terms::warning(planner, center)? {
        planner.note(format!("the gas terms are {warning}; {}", gas_terms::remedy()));
    }
    for (id, definition) in &spec.task_definitions {
        task_definition(setup, *id, definition)?;
    }
    set_settling_time(setup)
}

/// Sets the settling time only after the first set, which would otherwise wait although no account depends on it.
pub fn set_settling_time(setup: &mut Setup) -> Result<()> {
    let planner = &mut *setup.planner;
    let obls = setup.layout.contract(Kind::Obls);
    if planner.read(obls, OBLS::currentSetIdCall {})? == 0 {
        planner.note(NO_OPERATORS);
        return Ok(());
    }
    let owner = planner.owner(obls)?;
    let seconds = u64::from(setup.spec.sets.settle_seconds);
    let setter = OBLS::setSettleSecondsCall { settleSeconds_: seconds };
    planner.set_delayed(owner, "sets.settle_seconds", obls, OBLS::settleSecondsCall {}, seconds, setter)
}

pub(super) fn definition(wanted: &TaskDefinition) -> AttestationCenter::TaskDefinition {
    AttestationCenter::TaskDefinition {
        approveNumerator: wanted.approve[0],
        approveDenominator: wanted.approve[1],
        rejectNumerator: wanted.reject[0],
        rejectDenominator: wanted.reject[1],
        minimumPower: wanted.minimum_power,
        active: wanted.active,
        maxAttesters: wanted.max_attesters,
        minimumAttesterPower: wanted.minimum_attester_power,
    }
}

fn task_definition(setup: &mut Setup, id: u16, wanted: &TaskDefinition) -> Result<()> {
    let planner = &mut *setup.planner;
    let center = setup.layout.contract(Kind::Center);
    let definition = definition(wanted);
    if wanted.active
        && let Some(warning) = crate::spec::small_committee(wanted.max_attesters)
    {
        planner.note(format!("`task_definitions.{id}`: {warning}"));
    }
    let is_current = planner.read(center, AttestationCenter::taskDefinitionCall { id })? == definition;
    let key = format!("`task_definitions.{id}`");
    let apply = AttestationCenter::applyTaskDefinitionCall { id, definition: definition.clone() };
    let result = planner.attempt(Address::ZERO, center, &apply, 0)?.result;
    if result.is_success() && !is_current {
        return planner.call_as(None, &format!("apply {key}"), center, apply);
    }
    // A proposal has no getter, but the revert names its time.
    let not_due = result.output().and_then(|data| AttestationCenter::TaskDefinitionNotDue::abi_decode(data).ok());
    let now = planner.head(center.chain)?.timestamp;
    let from = not_due.map_or(0, |error| error.from.saturating_to::<u64>());
    // Anybody could apply another open proposal, so it is replaced even if the current definition is the wanted one.
    if is_current && from + LAPSE <= now {
        return Ok(());
    }
    let mut delay = from.saturating_sub(now);
    if !planner.attempt(Address::ZERO, center, &apply, delay)?.result.is_success() {
        planner.call(&format!("set {key}"), center, AttestationCenter::setTaskDefinitionCall { id, definition })?;
        delay = if wanted.active && !is_current {
            crate::govern::notice(planner, setup.layout.contract(Kind::Obls))?
        } else {
            0
        };
        planner.delay_last(delay);
        if !wanted.active {
            planner.note(format!("{key} stops at once; a restart needs notice, and `apply` before and after it"));
        }
    }
    if delay > 0 && !is_current {
        planner.note(format!("{key} needs another `apply` in the week after {}", date(now + delay)));
    }
    Ok(())
}
