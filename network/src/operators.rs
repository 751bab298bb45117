//! Reads the registered operators and their sets.

use std::collections::BTreeSet;

use alloy::primitives::Address;
use serde::Serialize;

use crate::bindings::OBLS;
use crate::contracts::{Contract, Kind};
use crate::deployment::Deployment;
use crate::error::Result;
use crate::logs;
use crate::planner::Planner;

#[derive(Debug, Serialize)]
pub struct Operator {
    pub controller: Address,
    pub signer: Address,
    /// Its power in the set that is in force.
    pub power: u128,
    /// Its power for later sets.
    pub next_power: u128,
    pub state: &'static str,
}

pub fn list(planner: &mut Planner, deployment: &Deployment) -> Result<Vec<Operator>> {
    let obls = deployment.require(Kind::Obls)?;
    let members = set_in_force(planner, obls)?;
    let registrations = logs::events::<OBLS::OperatorRegistered>(planner, obls, deployment.first_block())?;
    let mut controllers: BTreeSet<_> = registrations.iter().map(|event| event.controller).collect();
    controllers.extend(members.iter().map(|member| member.controller));
    let read = |controller| {
        let OBLS::operatorOfReturn { member, jailed, active } =
            planner.read(obls, OBLS::operatorOfCall { controller })?;
        let power = members.iter().find(|member| member.controller == controller).map_or(0, |member| member.power.to());
        let state = if jailed {
            "jailed"
        } else if member.signer.is_zero() {
            "left"
        } else if active {
            "active"
        } else {
            "inactive"
        };
        Ok(Operator { controller, signer: member.signer, power, next_power: member.power.to(), state })
    };
    controllers.into_iter().map(read).collect()
}

/// The members of the newest set that has settled.
pub(crate) fn set_in_force(planner: &mut Planner, obls: Contract) -> Result<Vec<OBLS::Member>> {
    for id in (1..=planner.read(obls, OBLS::currentSetIdCall {})?).rev() {
        if planner.read(obls, OBLS::isAcceptedCall { setId: id })? {
            return planner.read(obls, OBLS::membersOfCall { setId: id });
        }
    }
    Ok(Vec::new())
}
