//! Whether a set's members can meet a quorum rule, and on whom that depends.

use alloy::primitives::Address;

use crate::bindings::AttestationCenter::{TaskDefinition, taskDefinitionCall};
use crate::bindings::OBLS;
use crate::contracts::{Contract, Kind};
use crate::deployment::Deployment;
use crate::error::Result;
use crate::planner::Planner;

/// Something that stops the network, or could.
pub(crate) struct Weakness {
    pub is_fatal: bool,
    pub detail: String,
    pub fix: &'static str,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Standing {
    Present,
    Jailed,
    Left,
    NotAdmitted,
}

struct Voter {
    controller: Address,
    power: u128,
    standing: Standing,
}

/// The weaknesses of a set under a rule and a whitelist. Under a cap on attesters, they hold for the average committee.
pub(crate) fn weaknesses(
    planner: &mut Planner,
    obls: Contract,
    members: &[OBLS::Member],
    rule: &TaskDefinition,
    whitelist: Option<&[Address]>,
) -> Result<Vec<Weakness>> {
    let members = Vec::from_iter(members.iter().filter(|member| member.power >= rule.minimumAttesterPower));
    let voters = planner.concurrently(&members, |planner, member| {
        let controller = member.controller;
        let operator = planner.read(obls, OBLS::operatorOfCall { controller })?;
        let standing = if operator.jailed {
            Standing::Jailed
        } else if operator.member.signer.is_zero() {
            Standing::Left
        } else if whitelist.is_some_and(|list| !list.contains(&controller)) {
            Standing::NotAdmitted
        } else {
            Standing::Present
        };
        Ok(Voter { controller, power: member.power.to(), standing })
    })?;
    Ok(find_weaknesses(rule, &voters))
}

/// Notes the weaknesses that the newest set has after the planned steps.
pub(crate) fn note(
    planner: &mut Planner,
    obls: Contract,
    rule: &TaskDefinition,
    whitelist: Option<&[Address]>,
) -> Result<()> {
    let newest = planner.read(obls, OBLS::currentSetIdCall {})?;
    if !rule.active {
        return Ok(());
    }
    for id in (1..=newest).rev() {
        if planner.read(obls, OBLS::countsFromCall { setId: id })? != u64::MAX {
            let members = planner.read(obls, OBLS::membersOfCall { setId: id })?;
            for Weakness { detail, fix, .. } in weaknesses(planner, obls, &members, rule, whitelist)? {
                planner.note(format!("in set {id}, {detail}: {fix}"));
            }
            break;
        }
    }
    Ok(())
}

/// As [`note`], under the rule and the whitelist that nodes use now.
pub(crate) fn note_announced(planner: &mut Planner, deployment: &Deployment) -> Result<()> {
    let Ok(announced) = &deployment.announced else { return Ok(()) };
    let id = announced.network.task_definition;
    let rule = planner.read(deployment.require(Kind::Center)?, taskDefinitionCall { id })?;
    note(planner, deployment.require(Kind::Obls)?, &rule, announced.p2p.whitelist.as_deref())
}

pub(crate) fn in_words(rule: &TaskDefinition) -> String {
    let TaskDefinition {
        approveNumerator: an, approveDenominator: ad, rejectNumerator: rn, rejectDenominator: rd, ..
    } = rule;
    format!(
        "approve = [{an}, {ad}], reject = [{rn}, {rd}], minimum_power = {}, max_attesters = {}, minimum_attester_power = {}, \
         active = {}",
        rule.minimumPower, rule.maxAttesters, rule.minimumAttesterPower, rule.active
    )
}

fn find_weaknesses(rule: &TaskDefinition, voters: &[Voter]) -> Vec<Weakness> {
    let with = |standing| voters.iter().filter(move |voter| voter.standing == standing);
    let power = |standing| with(standing).map(|voter| voter.power).sum::<u128>();
    let present = power(Standing::Present);
    let whole = voters.iter().map(|voter| voter.power).sum::<u128>();
    // Jailed operators reduce the total by at most a third.
    let total = whole - power(Standing::Jailed).min(whole / 3);
    let fraction = total * u128::from(rule.approveNumerator) / u128::from(rule.approveDenominator.max(1));
    let needed = (fraction + 1).max(rule.minimumPower.to());
    let mut found = Vec::new();
    if present < needed {
        let detail =
            format!("nothing can execute: approval needs a power of {needed}, and those who can vote have {present}");
        let fix = "run `power` or `jail`, or correct `minimum_power`, `minimum_attester_power` or `p2p.whitelist`";
        found.push(Weakness { is_fatal: true, detail, fix });
    }
    let mut warn_about = |is_affected: &dyn Fn(&Voter) -> bool, what: &str, fix| {
        let names: Vec<_> =
            voters.iter().filter(|voter| is_affected(voter)).map(|voter| voter.controller.to_string()).collect();
        if !names.is_empty() {
            found.push(Weakness { is_fatal: false, detail: format!("{what} {}", names.join(", ")), fix });
        }
    };
    let fix = "`jail` acts at once, and `power` commits a set without them";
    warn_about(&|voter| voter.standing == Standing::Left, "these members have left:", fix);
    let fix = "add them to `p2p.whitelist`, or take their power";
    warn_about(&|voter| voter.standing == Standing::NotAdmitted, "the whitelist omits", fix);
    let fix = "spread the power over more operators";
    let is_present = |voter: &Voter| voter.standing == Standing::Present;
    warn_about(&|voter| is_present(voter) && voter.power >= needed, "one operator can approve alone:", fix);
    let can_halt =
        |voter: &Voter| is_present(voter) && voter.power < needed && (needed..needed + voter.power).contains(&present);
    warn_about(&can_halt, "one operator can halt the network:", fix);
    found
}

#[cfg(test)]
mod tests {
    use alloy::primitives::aliases::U96;

    use super::Standing::{Jailed, Left, NotAdmitted, Present};
    use super::*;

    fn found(minimum: u64, members: &[(u128, Standing)]) -> Vec<String> {
        let rule = TaskDefinition {
            approveNumerator: 2,
            approveDenominator: 3,
            rejectNumerator: 1,
            rejectDenominator: 3,
            minimumPower: U96::from(minimum),
            active: true,
            maxAttesters: 0,
            minimumAttesterPower: U96::ZERO,
        };
        let voter = |&(power, standing)| Voter { controller: Address::ZERO, power, standing };
        let voters: Vec<_> = members.iter().map(voter).collect();
        let start = |weakness: Weakness| weakness.detail.split(' ').take(4).collect::<Vec<_>>().join(" ");
        find_weaknesses(&rule, &voters).into_iter().map(start).collect()
    }

    #[test]
    fn only_present_members_reach_a_quorum() {
        const NOTHING: &str = "nothing can execute: approval";
        assert_eq!(found(0, &[(1, Present); 4]), [""; 0]);
        assert_eq!(found(0, &[(1, Present); 3]), ["one operator can halt"]);
        assert_eq!(found(5, &[(1, Present); 4]), [NOTHING]);
        assert_eq!(found(0, &[]), [NOTHING]);
        assert_eq!(found(0, &[(100, Present), (100, Left)]), [NOTHING, "these members have left:"]);
        assert_eq!(found(0, &[(100, Present), (100, Jailed)]), ["one operator can approve"]);
        assert_eq!(found(0, &[(100, Present), (200, Jailed)]), [NOTHING]);
        assert_eq!(found(0, &[(1, NotAdmitted)]).first().map(String::as_str), Some(NOTHING));
    }
}
