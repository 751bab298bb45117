//! The DittoEntryPoint and its fees. An executor's stake is its voting power in OBLS.

use alloy::primitives::aliases::U96;
use alloy::primitives::{Address, U256};
use alloy::sol_types::SolValue;

use super::deploy::Setup;
use crate::bindings::{DittoEntryPoint, ProtocolFees};
use crate::contracts::{Contract, Kind};
use crate::error::{Result, require};
use crate::planner::Planner;
use crate::spec::ExecutionTerms;
use crate::units::date;

pub fn plan(setup: &mut Setup) -> Result<()> {
    let Some(vaults) = &setup.spec.vaults else { return setup.warn_if_deployed("vaults", Kind::DittoEntryPoint) };
    check_revision(setup)?;
    let owner = setup.governance(Kind::Fees)?;
    let [obls, curators, registry] =
        [Kind::Obls, Kind::Curators, Kind::Registry].map(|kind| setup.layout.address(kind));
    let arguments = (owner, encode(&vaults.terms), encode(&vaults.ceilings)).abi_encode_params();
    let fees = setup.deploy(Kind::Fees, arguments, &[("ceilings", "vaults.ceilings")])?;
    let restaking = setup.deploy(Kind::Restaking, obls.abi_encode(), &[])?.address;
    let entry_point = setup.deploy(Kind::DittoEntryPoint, (owner, restaking).abi_encode_params(), &[])?;
    setup.deploy(Kind::CuratedCalls, (curators, registry).abi_encode_params(), &[])?;

    let planner = &mut *setup.planner;
    if planner.owner(entry_point)?.is_zero() {
        let call = DittoEntryPoint::initializeCall { newOwner: owner, protocolFees_: fees.address };
        planner.call_as(Some(owner), "initialize the DittoEntryPoint", entry_point, call)?;
    }
    let slot = U256::from(vaults.slot_blocks);
    let epoch = slot * U256::from(vaults.epoch_slots);
    if planner.read(entry_point, DittoEntryPoint::delegationManagerCall {})?.is_zero() {
        let call = DittoEntryPoint::startParamsInitCall {
            blockSlotSize: slot,
            epochSize: epoch,
            strategies: vec![obls],
            delegateManager: restaking,
            strategyManager_: Address::ZERO,
        };
        planner.call("start the DittoEntryPoint with `vaults`", entry_point, call)?;
    }
    planner.set(
        "vaults",
        entry_point,
        DittoEntryPoint::setParamsCall { blockSlotSizeNext: slot, epochSizeNext: epoch },
    )?;
    planner.set(
        "vaults.minimum_power",
        entry_point,
        DittoEntryPoint::setMinimumStakeCall { minimumStake: vaults.minimum_power },
    )?;
    planner.set(
        "vaults.entry_deposit_wei",
        entry_point,
        DittoEntryPoint::setEntryDepositCall { deposit: vaults.entry_deposit_wei },
    )?;
    if let Some(limit) = vaults.terms.fixed_fee_wei.checked_div(vaults.terms.uncompensated_gas.into()) {
        planner.note(format!(
            "with `vaults.terms`, no vault runs at a gas price of {limit} wei or more; `uncompensated_gas = 0` removes that limit"
        ));
    }
    terms(planner, fees, encode(&vaults.terms))
}

/// Only a DittoEntryPoint of an earlier release needs a second one, and a network cannot return from that.
fn check_revision(setup: &mut Setup) -> Result<()> {
    const KEY: &str = "revised_entry_point";
    let [first, second] = [1, 2].map(|number| setup.layout.revision(Kind::DittoEntryPoint, number));
    let planner = &mut *setup.planner;
    let takeover = DittoEntryPoint::takeoverAtCall { blockNumber: U256::ZERO };
    let is_outdated = planner.exists(first)? && planner.try_read(first, takeover)?.is_none();
    if setup.spec.revised_entry_point {
        require!(is_outdated, KEY, "this network has no DittoEntryPoint of an earlier release; remove the key");
        planner.note(format!(
            "executors keep running the earlier vaults with `executor.earlier_entry_point = \"{}\"`",
            first.address
        ));
    } else if is_outdated {
        require!(!planner.exists(second)?, KEY, "the revision is deployed; restore `{KEY} = true`");
        planner.note(format!("the DittoEntryPoint is not safe under Glamsterdam; `{KEY} = true` deploys its revision"));
    }
    Ok(())
}

fn terms(planner: &mut Planner, fees: Contract, terms: ProtocolFees::ExecutionTerms) -> Result<()> {
    let now = planner.head(fees.chain)?.timestamp;
    let announced = planner.read(fees, ProtocolFees::announcedTermsCall {})?;
    let mut from: u64 = announced.from.saturating_to();
    let eventual = if from == 0 { planner.read(fees, ProtocolFees::executionTermsCall {})? } else { announced.terms };
    if eventual != terms {
        planner.call("set `vaults.terms`", fees, ProtocolFees::setExecutionTermsCall { terms })?;
        from = planner.read(fees, ProtocolFees::announcedTermsCall {})?.from.saturating_to();
        planner.delay_last(from.saturating_sub(now));
    }
    if from > now {
        planner.note(format!("`vaults.terms` needs another `apply` in the week after {}", date(from)));
    } else if from != 0 {
        planner.call_as(None, "apply `vaults.terms`", fees, ProtocolFees::applyAnnouncedTermsCall {})?;
    }
    Ok(())
}

fn encode(terms: &ExecutionTerms) -> ProtocolFees::ExecutionTerms {
    ProtocolFees::ExecutionTerms {
        fixedFee: U96::from(terms.fixed_fee_wei),
        fixedGas: terms.fixed_gas,
        uncompensatedGas: terms.uncompensated_gas,
        failureShare: terms.failure_share_bps,
        maxPriorityFee: terms.max_priority_fee_wei,
    }
}
