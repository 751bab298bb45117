//! The two policies that bind a follower, and which of them refuses a run.

use alloy::primitives::U256;
use ditto_evaluator::{Diagnostic, Join};
use ditto_sandbox_api::Call;
use ditto_workflow::policy::{PER_FOLLOWER, Policy, Rule};

/// The policies of a workflow that follows a curator.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct FollowedPolicy {
    /// The policy of the curator's version.
    pub curator: Policy,
    /// The limits that the account's owner signs. Without rules for calls, they leave those to the curator.
    pub follower: Policy,
}

/// What a run asks of a policy.
#[derive(Clone, Copy, Default)]
pub(crate) struct Demand<'a> {
    pub calls: &'a [Call],
    pub call_gas: u64,
    pub fee_per_gas: u128,
}

/// Whose policy refuses a run.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Refuser {
    Curator,
    Follower,
    Both,
}

impl FollowedPolicy {
    /// The policy that operators apply.
    #[must_use]
    pub fn in_force(&self) -> Policy {
        self.curator.within(&self.follower)
    }

    /// Whose policy refuses the run; `None` if both allow it.
    pub(crate) fn refuser(&self, demand: Demand<'_>) -> Option<Refuser> {
        // To check one policy alone, combine it with one that allows exactly these calls.
        let rule = |call: &Call| Rule {
            target: call.to.into(),
            selector: call.data.first_chunk::<4>().map_or_default(Into::into),
            maxValue: U256::MAX,
        };
        let rules = demand.calls.iter().map(rule).collect();
        let open = Policy { rules, maxValuePerOp: U256::MAX, maxCallGas: u128::MAX, maxFeePerGas: u128::MAX };
        let refuses = |policy: &Policy| {
            policy.check(demand.calls, &[]).is_err()
                || policy.maxCallGas < u128::from(demand.call_gas)
                || policy.maxFeePerGas < demand.fee_per_gas
        };
        match (refuses(&self.curator.within(&open)), refuses(&open.within(&self.follower))) {
            (true, true) => Some(Refuser::Both),
            (true, false) => Some(Refuser::Curator),
            (false, true) => Some(Refuser::Follower),
            // A follower without rules accepts the curator's calls, but names no contract for a `per_follower` rule.
            (false, false) => refuses(&self.in_force()).then_some(Refuser::Follower),
        }
    }

    /// The follower's rules for calls that the curator's policy does not allow.
    pub(crate) fn without_effect(&self) -> impl Iterator<Item = &Rule> {
        let in_force = self.in_force();
        self.follower.rules.iter().filter(move |rule| !has_rule(&in_force, rule))
    }

    /// The calls that this version allows for the first time, that the follower would refuse, and that are probably meant
    /// for it. A function that it allows on other contracts only is probably for another follower's.
    pub fn newly_refused<'a>(&'a self, earlier: &'a Policy) -> impl Iterator<Item = &'a Rule> {
        let in_force = self.in_force();
        let own = &self.follower.rules;
        let added = self.curator.rules.iter().filter(move |rule| !has_rule(earlier, rule));
        added.filter(move |rule| {
            let names_function = own.iter().any(|own| own.selector == rule.selector);
            if rule.target == PER_FOLLOWER {
                return !names_function;
            }
            let is_for_others = names_function && own.iter().all(|own| own.target != rule.target);
            self.follower.allows_calls() && !has_rule(&in_force, rule) && !is_for_others
        })
    }
}

fn has_rule(policy: &Policy, rule: &Rule) -> bool {
    policy.rules.iter().any(|other| other.target == rule.target && other.selector == rule.selector)
}

impl Refuser {
    /// Says whose policy it is, and who can change it.
    pub(crate) fn in_words(self) -> &'static str {
        match self {
            Self::Curator => {
                "The curator's policy refuses this. A follower's [policy] cannot allow more, so it needs a new version from \
                 the curator"
            }
            Self::Follower => "The follower's own [policy] refuses this; the curator's allows it",
            Self::Both => {
                "Both the curator's policy and the follower's own [policy] refuse this. It needs a new version from the \
                 curator first"
            }
        }
    }

    /// Adds the value `refused_by` to a finding.
    pub(crate) fn tag(self, problem: Diagnostic) -> Diagnostic {
        let name = match self {
            Self::Curator => "curator",
            Self::Follower => "follower",
            Self::Both => "both",
        };
        problem.with("refused_by", name)
    }

    /// Names the policy in a finding. Its remedy stays only if the follower can apply it.
    pub(crate) fn explain(self, mut problem: Diagnostic) -> Diagnostic {
        if self == Self::Follower {
            problem.message = format!("{}. {}", problem.message, self.in_words());
            return self.tag(problem);
        }
        self.tag(problem.remedy(Join::Sentence, self.in_words()))
    }
}

#[cfg(test)]
mod tests {
    use alloy::primitives::{Address, FixedBytes};

    use super::*;

    /// Allows each pair of a contract and a function.
    fn policy(allowed: &[[u8; 2]], gas: u128) -> Policy {
        let rule = |[target, function]: &[u8; 2]| Rule {
            target: Address::with_last_byte(*target),
            selector: FixedBytes([*function; 4]),
            maxValue: U256::ZERO,
        };
        let rules = allowed.iter().map(rule).collect();
        Policy { rules, maxValuePerOp: U256::ZERO, maxCallGas: gas, maxFeePerGas: 10 }
    }

    fn refuser(followed: &FollowedPolicy, target: u8, call_gas: u64) -> Option<Refuser> {
        let calls = [Call { to: Address::with_last_byte(target).into(), value: [0; 32], data: vec![1; 4] }];
        let refuser = followed.refuser(Demand { calls: &calls, call_gas, fee_per_gas: 10 });
        let in_force = followed.in_force();
        let is_allowed = in_force.check(&calls, &[]).is_ok() && u128::from(call_gas) <= in_force.maxCallGas;
        assert_eq!(refuser.is_none(), is_allowed, "it must agree with operators");
        refuser
    }

    #[test]
    fn a_refusal_names_the_policy_that_causes_it() {
        let listed = FollowedPolicy { curator: policy(&[[1, 1], [2, 1]], 5), follower: policy(&[[1, 1], [3, 1]], 9) };
        let expected = [None, Some(Refuser::Follower), Some(Refuser::Curator), Some(Refuser::Both)];
        assert_eq!([1, 2, 3, 4].map(|target| refuser(&listed, target, 5)), expected);
        assert_eq!([6, 10].map(|gas| refuser(&listed, 1, gas)), [Some(Refuser::Curator), Some(Refuser::Both)]);
        assert_eq!(Vec::from_iter(listed.without_effect()), [&listed.follower.rules[1]]);

        let open = FollowedPolicy { follower: policy(&[], 4), ..listed };
        assert_eq!([2, 3].map(|target| refuser(&open, target, 4)), [None, Some(Refuser::Curator)]);
        assert_eq!(refuser(&open, 2, 5), Some(Refuser::Follower));
    }

    #[test]
    fn a_follower_that_names_no_vault_causes_the_refusal() {
        let mut followed = FollowedPolicy { curator: policy(&[[1, 1]], 5), follower: policy(&[], 5) };
        followed.curator.rules[0].target = PER_FOLLOWER;
        assert_eq!(refuser(&followed, 1, 5), Some(Refuser::Follower));
    }

    #[test]
    fn a_new_function_concerns_a_follower_and_another_vault_does_not() {
        let earlier = policy(&[[1, 1]], 5);
        let update = FollowedPolicy { curator: policy(&[[1, 1], [2, 1], [1, 2]], 5), follower: earlier.clone() };
        assert_eq!(Vec::from_iter(update.newly_refused(&earlier)), [&update.curator.rules[2]]);
        let open = FollowedPolicy { follower: policy(&[], 5), ..update };
        assert_eq!(open.newly_refused(&earlier).count(), 0);
    }

    #[test]
    fn a_new_per_follower_rule_concerns_those_that_name_no_contract_for_it() {
        let mut curator = policy(&[[1, 2]], 5);
        curator.rules[0].target = PER_FOLLOWER;
        let refused = |own: &[[u8; 2]]| {
            let update = FollowedPolicy { curator: curator.clone(), follower: policy(own, 5) };
            update.newly_refused(&policy(&[], 5)).count()
        };
        assert_eq!([refused(&[]), refused(&[[7, 1]]), refused(&[[7, 2]])], [1, 1, 0]);
    }
}
