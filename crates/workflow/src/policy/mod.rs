//! Session policies: the actions that an account allows a workflow.
//!
//! A policy is published once, in the registry; the account's session names its hash. It lists the allowed calls
//! (target and selector, with a maximum value) and limits the operation's value, gas and fee. Everything else is
//! denied. Calls to the account itself, the EntryPoint or the validator module are always denied, because they
//! could change who may act for the account. So are calls to the zero address, which accounts interpret as
//! themselves (OpenZeppelin's `ERC7579Utils` does).
//!
//! A rule for a contract's `validatePaymasterUserOp` names it as a paymaster of the session: it may pay for operations.

pub mod account;

use std::collections::BTreeSet;

use alloy::primitives::{Address, FixedBytes, U256, address};
use alloy::sol;
use alloy::sol_types::{SolCall, SolValue};
use ditto_protocol::paymaster::validatePaymasterUserOpCall;
use ditto_sandbox_api::Call;

/// As the target of a curator's rule: each contract on which the follower's own policy allows the rule's function.
pub const PER_FOLLOWER: Address = address!("d17700000000000000000000000000000000000f");

sol! {
    /// An allowed call.
    #[derive(Debug, PartialEq, Eq)]
    struct Rule {
        address target;
        bytes4 selector;
        uint256 maxValue;
    }

    /// The permissions of a session.
    #[derive(Debug, PartialEq, Eq)]
    struct Policy {
        Rule[] rules;
        uint256 maxValuePerOp;
        uint128 maxCallGas;
        uint128 maxFeePerGas;
    }
}

/// How an operation violates its policy.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum Breach {
    /// The published bytes are not a policy.
    #[error("the published policy is not abi.encode(Policy)")]
    Unreadable,
    /// No rule allows the call.
    #[error("call {index}: no rule allows {selector} on {target}")]
    NotAllowed {
        /// The call's index.
        index: usize,
        target: Address,
        /// Its selector; zero for a plain transfer.
        selector: FixedBytes<4>,
    },
    /// The target is the account itself (or zero, which accounts interpret as themselves), the EntryPoint or the
    /// validator module.
    #[error("call {index}: {target} decides who may act for the account, so it is never called")]
    Privileged { index: usize, target: Address },
    /// The call sends more value than the rule allows.
    #[error("call {index}: sends {value} wei, the rule allows {cap}")]
    Value {
        index: usize,
        value: U256,
        /// The rule's maximum.
        cap: U256,
    },
    /// The operation sends more value than the policy allows.
    #[error("the operation sends {value} wei, the policy allows {cap}")]
    Total {
        value: U256,
        /// The policy's maximum.
        cap: U256,
    },
    /// The policy does not name the paymaster.
    #[error("no rule names the paymaster {0}")]
    Paymaster(Address),
    /// The operation needs more gas than the policy allows.
    #[error("the operation needs {gas} gas, the policy allows {cap}")]
    Gas {
        gas: u64,
        /// The policy's maximum.
        cap: u128,
    },
}

/// Reads a published policy.
///
/// # Errors
/// When the bytes are not a policy.
pub fn read(bytes: &[u8]) -> Result<Policy, Breach> {
    Policy::abi_decode(bytes).map_err(|_| Breach::Unreadable)
}

/// The rule that names a paymaster.
#[must_use]
pub fn rule_of_paymaster(address: Address) -> Rule {
    Rule { target: address, selector: validatePaymasterUserOpCall::SELECTOR.into(), maxValue: U256::ZERO }
}

impl Rule {
    fn names_paymaster(&self) -> bool {
        self.selector == FixedBytes(validatePaymasterUserOpCall::SELECTOR)
    }
}

impl Policy {
    /// Checks whether a contract may pay for operations.
    ///
    /// # Errors
    /// When no rule names it.
    pub fn check_paymaster(&self, address: Address) -> Result<(), Breach> {
        let named = rule_of_paymaster(address);
        let names = |rule: &Rule| rule.target == named.target && rule.selector == named.selector;
        if self.rules.iter().any(names) { Ok(()) } else { Err(Breach::Paymaster(address)) }
    }

    /// Whether it has rules for calls, and not only for paymasters.
    #[must_use]
    pub fn allows_calls(&self) -> bool {
        self.rules.iter().any(|rule| !rule.names_paymaster())
    }

    /// The intersection of a curator's policy with the `outer` one, which the owner signed. If `outer` has no rules for
    /// calls, it only limits value, gas and fee. The owner alone names paymasters, because they belong to the workflow.
    /// So does the owner name the contracts of a rule for [`PER_FOLLOWER`].
    #[must_use]
    pub fn within(&self, outer: &Self) -> Self {
        let (paymasters, calls): (Vec<&Rule>, Vec<&Rule>) = outer.rules.iter().partition(|rule| rule.names_paymaster());
        let narrowed = |rule: &Rule| -> Vec<Rule> {
            let is_per_follower = rule.target == PER_FOLLOWER;
            if calls.is_empty() && !is_per_follower {
                return vec![rule.clone()];
            }
            let same = |own: &&&Rule| own.selector == rule.selector && (is_per_follower || own.target == rule.target);
            let lower = |own: &&Rule| Rule { target: own.target, maxValue: rule.maxValue.min(own.maxValue), ..*rule };
            calls.iter().filter(same).map(lower).collect()
        };
        // Only the first rule for a call counts, and repeated ones would multiply the follower's.
        let mut seen = BTreeSet::new();
        let counts = |rule: &&Rule| !rule.names_paymaster() && seen.insert((rule.target, rule.selector));
        let rules = self.rules.iter().filter(counts).flat_map(narrowed);
        Self {
            rules: rules.chain(paymasters.into_iter().cloned()).collect(),
            maxValuePerOp: self.maxValuePerOp.min(outer.maxValuePerOp),
            maxCallGas: self.maxCallGas.min(outer.maxCallGas),
            maxFeePerGas: self.maxFeePerGas.min(outer.maxFeePerGas),
        }
    }

    /// Checks calls against the rules; calls to `privileged` addresses are always denied.
    ///
    /// # Errors
    /// The first violation.
    pub fn check(&self, calls: &[Call], privileged: &[Address]) -> Result<(), Breach> {
        let mut total = U256::ZERO;
        for (index, call) in calls.iter().enumerate() {
            let target = Address::from(call.to);
            let value = U256::from_be_bytes(call.value);
            if target == Address::ZERO || privileged.contains(&target) {
                return Err(Breach::Privileged { index, target });
            }
            // Data of one to three bytes reaches the fallback function, like empty data; data that starts with four
            // zeros reaches a function or the fallback. Neither is a plain transfer.
            let selector = match call.data.first_chunk::<4>() {
                None if call.data.is_empty() => FixedBytes::ZERO,
                Some(selector) if *selector != [0; 4] => FixedBytes(*selector),
                _ => return Err(Breach::NotAllowed { index, target, selector: FixedBytes::ZERO }),
            };
            let rule = self.rules.iter().find(|rule| rule.target == target && rule.selector == selector);
            let Some(rule) = rule else { return Err(Breach::NotAllowed { index, target, selector }) };
            if value > rule.maxValue {
                return Err(Breach::Value { index, value, cap: rule.maxValue });
            }
            total = total.saturating_add(value);
        }
        if total > self.maxValuePerOp {
            return Err(Breach::Total { value: total, cap: self.maxValuePerOp });
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use std::assert_matches;

    use super::*;
    use proptest::prelude::*;

    const TOKEN: Address = Address::repeat_byte(1);
    const ACCOUNT: Address = Address::repeat_byte(2);

    fn policy() -> Policy {
        let rule = |selector, cap: u64| Rule { target: TOKEN, selector, maxValue: U256::from(cap) };
        Policy {
            rules: vec![rule(FixedBytes([1, 2, 3, 4]), 0), rule(FixedBytes::ZERO, 10)],
            maxValuePerOp: U256::from(15),
            maxCallGas: 100_000,
            maxFeePerGas: 1,
        }
    }

    fn call(to: Address, value: u64, data: &[u8]) -> Call {
        Call { to: to.into(), value: U256::from(value).to_be_bytes(), data: data.to_vec() }
    }

    #[test]
    fn only_listed_calls_pass() {
        let check = |calls: &[Call]| policy().check(calls, &[ACCOUNT]);
        assert_eq!(check(&[call(TOKEN, 0, &[1, 2, 3, 4, 9]), call(TOKEN, 10, &[])]), Ok(()));
        assert_matches!(check(&[call(TOKEN, 0, &[1, 2, 3, 5])]), Err(Breach::NotAllowed { .. }));
        assert_matches!(
            check(&[call(TOKEN, 0, &[1, 2])]),
            Err(Breach::NotAllowed { .. }),
            "data shorter than a selector is not a plain transfer"
        );
        assert_matches!(
            check(&[call(TOKEN, 0, &[0, 0, 0, 0, 9])]),
            Err(Breach::NotAllowed { .. }),
            "a selector of zeros is not a plain transfer"
        );
        assert_matches!(check(&[call(TOKEN, 1, &[1, 2, 3, 4])]), Err(Breach::Value { .. }));
        assert_matches!(check(&[call(TOKEN, 8, &[]), call(TOKEN, 8, &[])]), Err(Breach::Total { .. }));
    }

    #[test]
    fn a_paymaster_is_named_by_its_own_rule() {
        let mut policy = policy();
        assert_eq!(policy.check_paymaster(TOKEN), Err(Breach::Paymaster(TOKEN)), "it may only be called");
        policy.rules.push(rule_of_paymaster(TOKEN));
        assert_eq!((policy.check_paymaster(TOKEN), policy.check_paymaster(ACCOUNT).is_ok()), (Ok(()), false));
    }

    #[test]
    fn a_follower_names_its_own_contract() {
        let rule = |target, selector| Rule { target, selector: FixedBytes([selector; 4]), maxValue: U256::ZERO };
        let with = |rules| Policy { rules, ..policy() };
        let curated = with(vec![rule(PER_FOLLOWER, 1), rule(TOKEN, 2)]);
        let own = with(vec![rule(ACCOUNT, 1), rule(ACCOUNT, 2), rule(ACCOUNT, 3)]);
        assert_eq!(curated.within(&own).rules, [rule(ACCOUNT, 1)]);
        assert_eq!(curated.within(&with(Vec::new())).rules, [rule(TOKEN, 2)], "it never stands for any contract");
    }

    #[test]
    fn a_curator_s_policy_stays_within_the_owner_s() {
        let zap = Rule { target: TOKEN, selector: FixedBytes([9; 4]), maxValue: U256::MAX };
        let paymaster = rule_of_paymaster(ACCOUNT);
        let mut curated = policy();
        curated.rules.extend([zap, paymaster.clone()]);
        (curated.maxValuePerOp, curated.maxCallGas, curated.maxFeePerGas) = (U256::MAX, u128::MAX, u128::MAX);
        let narrowed = curated.within(&Policy { rules: Vec::new(), ..policy() });
        let numbers = |policy: &Policy| (policy.maxValuePerOp, policy.maxCallGas, policy.maxFeePerGas);
        assert_eq!(numbers(&narrowed), numbers(&policy()), "the owner's limits");
        assert_eq!(narrowed.rules.len(), 3, "any calls, and no paymaster of the curator's");
        let mut own = policy();
        own.rules[1].maxValue = U256::from(3);
        own.rules.push(paymaster.clone());
        assert_eq!(curated.within(&own).rules, own.rules, "only calls that both allow, with the lower value");
        own.rules.remove(0);
        assert_eq!(curated.within(&own).rules, own.rules);
    }

    #[test]
    fn no_policy_can_open_the_account_itself() {
        for target in [ACCOUNT, Address::ZERO] {
            let mut open = policy();
            open.rules.push(Rule { target, selector: FixedBytes([1, 2, 3, 4]), maxValue: U256::MAX });
            let calls = [call(target, 0, &[1, 2, 3, 4])];
            assert_matches!(open.check(&calls, &[ACCOUNT]), Err(Breach::Privileged { .. }), "{target}");
        }
    }

    proptest! {
        #[test]
        fn arbitrary_bytes_are_read_or_refused(bytes: Vec<u8>) {
            let _policy = read(&bytes);
        }
    }
}
