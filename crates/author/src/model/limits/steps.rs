//! Default limits on arguments. Those of `[[steps]]` are known when publishing, so the chain can require them. A script's
//! are not, and `publish` names the recipients that stay open.

use alloy::primitives::{Address, U256, keccak256};
use ditto_chain::bindings::validator_module::DittoValidatorModule::{ArgumentRule, CallRule, Limits};
use ditto_sandbox_api::Call;

use crate::model::declared::declared;
use crate::model::grant::MANAGER;
use crate::model::limits::encoded::MAX_RULES;
use crate::model::limits::onchain::{allows_arguments, is_daily};
use crate::model::manifest::{AllowTable, Manifest, selector};

/// Maximum number of argument rules and listed recipients in the narrowed limits. Each costs a run up to 800 gas.
const MAX_WORDS: usize = 64;
/// Functions that give tokens away, each with the index of its beneficiary.
const PAYMENTS: [(&str, u16); 3] =
    [("transfer(address,uint256)", 0), ("approve(address,uint256)", 0), ("transferFrom(address,address,uint256)", 1)];

/// Replaces each rule by one for every different step that it allows, which fixes the arguments that `where` leaves open.
/// A rule stays as it is if the result would be too large.
pub(crate) fn fix_arguments(limits: &mut Limits, manifest: &Manifest) {
    let Ok(Some(declared)) = declared(manifest) else { return };
    let is_for = |rule: &CallRule, allow: &&AllowTable| {
        allow.target == rule.target && selector(allow).is_ok_and(|selector| selector == rule.selector)
    };
    let entries = |rule| manifest.policy.allow.iter().filter(|allow| is_for(rule, allow)).count();
    let is_shared: Vec<bool> = limits.rules.iter().map(|rule| entries(rule) > 1).collect();
    // Backwards, so that a replacement moves no rule that is still to come.
    for index in (0..limits.rules.len()).rev() {
        // The grant limits its own redemption, whose many words would leave no room for the other steps'.
        if manifest.grant.is_some() && limits.rules[index].target == MANAGER {
            continue;
        }
        let Some(exact) = exact_rules(&limits.rules[index], &declared.calls, is_shared[index]) else { continue };
        let mut narrower = limits.clone();
        narrower.rules.splice(index..=index, exact);
        let words: usize = narrower.rules.iter().map(|rule| rule.arguments.len() + rule.recipients.len()).sum();
        if narrower.rules.len() <= MAX_RULES && words <= MAX_WORDS {
            *limits = narrower;
        }
    }
}

/// One copy of `rule` for each different call that it allows, with fixed arguments. `is_shared`: whether the policy has
/// several entries for its function.
fn exact_rules(rule: &CallRule, calls: &[Call], is_shared: bool) -> Option<Vec<CallRule>> {
    let mut rules = Vec::new();
    for call in calls.iter().filter(|call| Address::from(call.to) == rule.target) {
        let Some(data) = call.data.strip_prefix(rule.selector.as_slice()) else { continue };
        // Another rule for the same function may be this step's.
        if is_shared && !allows_arguments(rule, &call.data) {
            continue;
        }
        let mut exact = rule.clone();
        exact.arguments.extend(exact_arguments(data).into_iter().filter(|argument| !is_limited(rule, argument.number)));
        // Otherwise every listed recipient could get this step's amount.
        let paid = data.chunks(32).nth(usize::from(rule.recipientArgument));
        if let Some(own) = rule.recipients.iter().find(|listed| paid == Some(listed.into_word().as_slice())) {
            exact.recipients = vec![*own];
        }
        if !rules.contains(&exact) {
            rules.push(exact);
        }
    }
    (!rules.is_empty()).then_some(rules)
}

fn is_limited(rule: &CallRule, word: u16) -> bool {
    rule.arguments.iter().any(|argument| argument.number == word)
        || (!rule.recipients.is_empty() && rule.recipientArgument == word)
}

/// Fixes every word after the selector, including the offsets and lengths of dynamic arguments.
fn exact_arguments(data: &[u8]) -> Vec<ArgumentRule> {
    let words = (0..=u16::MAX).zip(data.chunks(32).map(U256::from_be_slice));
    words.map(|(number, word)| ArgumentRule { number, least: word, most: word }).collect()
}

/// Whether the limits require the exact arguments of every step.
pub(crate) fn are_fixed(limits: &Limits, manifest: &Manifest) -> bool {
    let is_fixed = |call: &Call| {
        let Some((selector, data)) = call.data.split_first_chunk::<4>() else { return true };
        let mut rules =
            limits.rules.iter().filter(|rule| rule.target == Address::from(call.to) && rule.selector.0 == *selector);
        rules.any(|rule| rule.arguments == exact_arguments(data))
    };
    matches!(declared(manifest), Ok(Some(declared)) if declared.calls.iter().all(is_fixed))
}

/// One line for each token function with which a dishonest quorum could pay anybody.
pub(crate) fn open_recipients(limits: &Limits) -> Vec<String> {
    let open = |rule: &CallRule| {
        let (function, index) = PAYMENTS.iter().find(|(function, _)| keccak256(function)[..4] == rule.selector[..])?;
        (!is_limited(rule, *index)).then(|| {
            format!("ANY recipient for {function} of {}; list yours with `where.{index} = [\"0x…\"]`", rule.target)
        })
    };
    let mut lines: Vec<String> = limits.rules.iter().filter_map(open).collect();
    lines.dedup();
    lines
}

/// A line for limits that leave some call without a daily budget.
pub(crate) fn open_repeats(limits: &Limits) -> Option<String> {
    let is_open =
        limits.rules.iter().any(|rule| ![Address::ZERO, MANAGER].contains(&rule.target) && !is_daily(limits, rule));
    is_open.then(|| "NOT how often: a dishonest quorum can repeat any call that has no `budget.per_day`".to_owned())
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used)]

    use alloy::sol_types::SolValue;
    use serde_json::json;

    use super::*;
    use crate::fixtures::{GOOD, load};
    use crate::model::limits::onchain::refused;

    /// Steps that pay each of these addresses its own number, and their limits.
    fn paying(recipients: impl IntoIterator<Item = u8>, keys: &str) -> (Manifest, Limits) {
        let mut manifest = load(&GOOD.replace("[network]", &format!("{keys}\n[network]"))).unwrap();
        let step = |to| json!({ "target": Address::with_last_byte(2), "abi": PAYMENTS[0].0, "args": [Address::with_last_byte(to), to] });
        manifest.steps = recipients.into_iter().map(step).collect();
        manifest.args.clear();
        let mut limits = crate::model::limits::from_policy(&manifest).unwrap().encoded;
        fix_arguments(&mut limits, &manifest);
        (manifest, limits)
    }

    fn allows(limits: &Limits, to: u8, amount: u64) -> bool {
        let data = [&keccak256(PAYMENTS[0].0)[..4], &(Address::with_last_byte(to), amount).abi_encode()].concat();
        refused(limits, &[], std::iter::once((Address::with_last_byte(2), U256::ZERO, &data[..]))).is_none()
    }

    #[test]
    fn only_the_steps_pass() {
        let (manifest, limits) = paying([7, 9, 7], "budget = { amount = 1, per_day = 50 }");
        assert!(allows(&limits, 7, 7) && allows(&limits, 9, 9));
        assert!(!allows(&limits, 8, 7) && !allows(&limits, 7, 9));
        assert!(limits.rules.iter().map(|rule| rule.budget).eq([0, 1, 1]));
        assert!(are_fixed(&limits, &manifest) && open_recipients(&limits).is_empty());
    }

    #[test]
    fn a_bound_on_the_amount_does_not_open_the_recipient() {
        let (_, limits) = paying([7], "where.1.min = 5");
        assert!(allows(&limits, 7, 5) && !allows(&limits, 7, 4) && !allows(&limits, 8, 7));
    }

    #[test]
    fn a_listed_recipient_gets_only_its_own_amount() {
        let list = format!("where.0 = ['{}', '{}']", Address::with_last_byte(7), Address::with_last_byte(9));
        let (_, limits) = paying([7, 9], &list);
        assert!(allows(&limits, 7, 7) && allows(&limits, 9, 9));
        assert!(!allows(&limits, 7, 9) && !allows(&limits, 9, 7));
    }

    #[test]
    fn a_call_without_a_daily_budget_is_reported() {
        let (_, mut limits) = paying([7], "budget = { amount = 1, per_day = 50 }");
        assert!(open_repeats(&limits).is_some());
        limits.rules.retain(|rule| rule.budget != 0);
        assert_eq!(open_repeats(&limits), None);
    }

    #[test]
    fn an_open_recipient_is_reported() {
        let script = paying([], "");
        let many = paying(1..=40, "");
        for (manifest, limits) in [script, many] {
            assert!(allows(&limits, 99, 1) && !are_fixed(&limits, &manifest));
            assert!(open_recipients(&limits)[0].contains("`where.0 = "));
        }
    }
}
