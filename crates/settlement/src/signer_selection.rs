//! Chooses which of the available votes to submit.
//!
//! On the chain, a certificate costs one point addition per signer. If more than half of the members sign, it costs
//! a fixed price plus one addition per missing member, because the contract subtracts their keys from the sum of
//! all keys. So the cheapest choice is either the fewest signers that suffice, or all that are available. A
//! configured margin is added to the former, in case a member is jailed before the transaction is mined.

use std::collections::BTreeSet;

use ditto_protocol::committee::Electorate;

/// Gas of OBLS.verify per signer, measured with 96 members (`contracts/test/Gas.t.sol` checks these constants).
const PER_SIGNER: u64 = 1_450;
/// The fixed gas of subtracting the missing keys: a second chunk of keys, a negation and the longer search.
const SUBTRACTING: u64 = 20_000;
const PER_MISSING: u64 = 1_250;

/// Gas for this many signers of this many members, beyond the cost that every certificate has.
fn gas(signers: usize, members: usize) -> u64 {
    let missing = members.saturating_sub(signers) as u64;
    if signers.saturating_mul(2) <= members {
        PER_SIGNER * signers as u64
    } else if missing == 0 {
        0
    } else {
        SUBTRACTING + PER_MISSING * missing
    }
}

/// The members whose votes to submit, ascending; `None` when all available votes do not suffice. Never includes a
/// member without a seat or power, because the contract refuses its signature.
#[must_use]
pub fn cheapest(
    electorate: &Electorate,
    available: &BTreeSet<usize>,
    suffices: impl Fn(u128) -> bool,
    margin: usize,
) -> Option<Vec<usize>> {
    let mut heaviest: Vec<(usize, u128)> =
        available.iter().map(|&index| (index, electorate.weight(index))).filter(|(_, weight)| *weight > 0).collect();
    heaviest.sort_by(|a, b| b.1.cmp(&a.1).then(a.0.cmp(&b.0)));
    let mut signed = 0u128;
    let enough = heaviest.iter().position(|(_, more)| {
        signed = signed.saturating_add(*more);
        suffices(signed)
    })? + 1;
    let few = enough.saturating_add(margin).min(heaviest.len());
    let members = electorate.members();
    let chosen = if gas(heaviest.len(), members) <= gas(few, members) { heaviest.len() } else { few };
    let mut signers: Vec<usize> = heaviest.iter().take(chosen).map(|(index, _)| *index).collect();
    signers.sort_unstable();
    Some(signers)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::testing::{electorate, operator_set};
    use ditto_protocol::quorum::TaskRule;

    #[test]
    fn selection_takes_all_signers_if_cheaper_or_else_a_quorum_with_margin() {
        let everybody = electorate(&operator_set(&[1; 12]));
        let approves = |signed| everybody.suffices(true, signed);
        let all: BTreeSet<usize> = (0..12).collect();
        assert_eq!(cheapest(&everybody, &all, approves, 1).map(|s| s.len()), Some(12), "there is nothing to subtract");
        let eight: BTreeSet<usize> = (0..8).collect();
        assert_eq!(cheapest(&everybody, &eight, approves, 1), None, "exactly two thirds are not enough");
        // One third rejects: four signers plus the margin are cheaper than six.
        let rejects = |signed| everybody.suffices(false, signed);
        let six: BTreeSet<usize> = (3..9).collect();
        assert_eq!(cheapest(&everybody, &six, rejects, 1), Some(vec![3, 4, 5, 6, 7]));
    }

    #[test]
    fn power_decides_and_members_without_power_are_never_selected() {
        let available: BTreeSet<usize> = (0..4).collect();
        let heavy = electorate(&operator_set(&[0, 10, 1, 1]));
        let chosen = cheapest(&heavy, &available, |signed| heavy.suffices(true, signed), 0);
        assert_eq!(chosen, Some(vec![1]), "adding one key costs less than subtracting three");
        let most: BTreeSet<usize> = (1..4).collect();
        let even = electorate(&operator_set(&[3, 4, 4, 4]));
        let chosen = cheapest(&even, &most, |signed| even.suffices(true, signed), 0);
        assert_eq!(chosen, Some(vec![1, 2, 3]), "all available signers sign");
    }

    #[test]
    fn members_with_most_seats_go_first_and_unseated_ones_are_excluded() {
        // Five seats among eight: the first member has at least three of them.
        let set = operator_set(&[100, 10, 10, 10, 10, 10, 10, 10]);
        let rule = TaskRule { max_attesters: 5, ..TaskRule::default() };
        for slot in 0..50 {
            let seated = Electorate::new(&set, &rule, slot);
            let all: BTreeSet<usize> = (0..8).collect();
            let approves = |signed| seated.suffices(true, signed);
            let chosen = cheapest(&seated, &all, approves, 0).unwrap_or_default();
            assert_eq!(chosen[0], 0);
            assert!(chosen.iter().all(|member| seated.weight(*member) > 0));
            assert!(3 * seated.weight_of(&chosen) > 10, "the signers have more than two thirds of five seats");
            let without_last: Vec<usize> = chosen[..chosen.len() - 1].to_vec();
            assert!(!approves(seated.weight_of(&without_last)), "no signer is superfluous");
            let unseated: BTreeSet<usize> = all.into_iter().filter(|member| seated.weight(*member) == 0).collect();
            assert_eq!(cheapest(&seated, &unseated, approves, 0), None);
        }
    }
}
