//! The voters on a slot's tasks and their weights, as `OperatorSets.verifyAmong` counts them.

use alloy::primitives::{Address, B256};
use ditto_protocol::committee::seats;
use ditto_protocol::operators::{Member, OperatorSet};
use ditto_protocol::quorum::TaskRule;

use crate::chain::state::{Quorum, Set};
use crate::chain::{State, Terms};

impl State {
    /// Whether an operator of this controller is jailed.
    #[must_use]
    pub fn is_jailed(&self, controller: Address) -> bool {
        self.jailed.contains(&controller)
    }

    /// Counts the signers of a certificate under a set, for the tasks of a slot.
    pub(super) fn count(&self, (id, set): (u32, &Set), slot: u64, signers: &[usize], terms: &Terms) -> Quorum {
        let weights = weights(id, set, slot, terms);
        let jailed: Vec<bool> = set.members.iter().map(|member| self.is_jailed(member.controller)).collect();
        let total: u64 = weights.iter().sum();
        let of_jailed: u64 = weights.iter().zip(&jailed).filter(|(_, jailed)| **jailed).map(|(weight, _)| weight).sum();
        let counted = |at: &usize| (set.members[*at].signer, if jailed[*at] { 0 } else { weights[*at] });
        Quorum {
            signers: signers.iter().map(counted).collect(),
            whole: total - of_jailed.min(total / 3),
            entitled: signers.iter().filter(|at| weights[**at] > 0).count(),
        }
    }
}

/// Each member's seats in a slot, or its power where all members vote.
fn weights(id: u32, set: &Set, slot: u64, terms: &Terms) -> Vec<u64> {
    let member = |member: &crate::chain::Member| Member {
        controller: member.controller,
        signer: member.signer,
        power: member.power.into(),
        key: member.key,
    };
    let rule =
        TaskRule { task_definition: terms.network.task_definition, max_attesters: terms.seats, ..TaskRule::default() };
    let members = set.members.iter().map(member).collect();
    let drawn = seats(&OperatorSet::new(id, members, B256::ZERO).with_randomness(set.randomness), &rule, slot);
    match drawn {
        Some(owners) => {
            let mut weights = vec![0; set.members.len()];
            for owner in owners {
                weights[owner] += 1;
            }
            weights
        }
        None => set.members.iter().map(|member| member.power).collect(),
    }
}
