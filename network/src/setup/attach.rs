//! Adds parts of a network to contracts that were deployed by other means. Nothing is announced.

use alloy::primitives::{Address, B256, U256};
use alloy::sol_types::SolValue;
use ditto_stake::bindings::messages::MessageHandler;

use super::deploy::{Setup, create2};
use super::incentives;
use crate::bindings::{AvsGovernance, OBLS};
use crate::contracts::{Contract, Kind};
use crate::error::Result;
use crate::govern;
use crate::layout::{CREATE2_PROXY, Layout};
use crate::planner::Planner;
use crate::spec::{Spec, Stakers};

/// Plans the file's `[rewards]` and `[challenges]` for this InternalTaskHandler.
pub fn incentives(planner: &mut Planner, spec: &Spec, handler: Address) -> Result<()> {
    let setup = &mut Setup { planner, spec, layout: spec.layout().with_existing(Kind::Handler, handler) };
    incentives::rewards(setup)?;
    incentives::challenges(setup)
}

/// Plans pay for the stakers of an AvsGovernance on the planner's chain, up to `allowance` of the payer's tokens.
pub fn staker_pay(planner: &mut Planner, avs: Address, spec: &Stakers, allowance: U256) -> Result<()> {
    let setup = &mut around_avs(planner, avs, spec)?;
    incentives::pay_stakers(setup)?;
    govern::approve_payments(setup.planner, setup.layout.contract(Kind::StakerPayments), allowance)
}

/// Lets a quorum on L1 slash through a MessageHandler. Unlike a Slasher, it needs
/// no target chain, and verifies no proof. An existing slasher stays. Returns the source of L1's powers.
pub fn quorum_slashing(planner: &mut Planner, avs: Address, obls: Address, settle_seconds: u64) -> Result<Address> {
    let chain = planner.target_chain();
    let [avs, obls] = [(Kind::Avs, avs), (Kind::L1Obls, obls)].map(|(kind, address)| Contract { kind, chain, address });
    if !planner.eventual(avs, &AvsGovernance::slasherCall {})?.0.is_zero() {
        return planner.read(obls, OBLS::powerSourceCall {});
    }
    let arguments = (obls.address, avs.address).abi_encode_params();
    let powers = around_avs(planner, avs.address, &())?.deploy(Kind::StakePowers, arguments, &[])?.address;
    planner.set("stake", obls, OBLS::setPowerSourceCall { powerSource_: powers })?;
    planner.set("stake.settle_seconds", obls, OBLS::setSettleSecondsCall { settleSeconds_: settle_seconds })?;
    let code = [&MessageHandler::BYTECODE[..], &(obls.address, settle_seconds).abi_encode_params()].concat();
    let handler = CREATE2_PROXY.create2_from_code(B256::ZERO, &code);
    if !planner.has_code(chain, handler)? {
        let shown = format!("MessageHandler({}, {settle_seconds})", obls.address);
        planner.transact(&format!("deploy MessageHandler at {handler}"), chain, shown, create2(B256::ZERO, &code))?;
    }
    planner.call("set `slasher`", avs, AvsGovernance::proposeSlasherCall { slasher_: handler })?;
    Ok(powers)
}

/// New contracts derive their addresses from the AvsGovernance and its owner.
fn around_avs<'a, S>(planner: &'a mut Planner, address: Address, spec: &'a S) -> Result<Setup<'a, S>> {
    let chain = planner.target_chain();
    let owner = planner.owner(Contract { kind: Kind::Avs, chain, address })?;
    let layout = Layout::new(owner, &address.to_string(), chain, Some(chain)).with_existing(Kind::Avs, address);
    let mut setup = Setup { planner, spec, layout };
    setup.deploy_shared(Kind::L1Deployer)?;
    Ok(setup)
}
