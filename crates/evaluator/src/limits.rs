//! Checks calls against a session's limits, as `SessionLimits.sol` does, and adds up a run's totals.

use alloy::primitives::{Address, FixedBytes, U256};
use ditto_chain::bindings::validator_module::DittoValidatorModule::{CallRule, Limits};
use ditto_sandbox_api::Call;
use ditto_workflow::policy::Policy;

use crate::refusal::Refusal;
use crate::trailer::Spent;

/// In place of an argument's index: the ether that the call sends.
const ETHER: u16 = u16::MAX;

/// The amounts that calls take from each of a session's budgets. A session without rules has no limits.
///
/// # Errors
/// The index of the first call that matches no rule.
pub fn amounts(limits: &Limits, calls: &[Call]) -> Result<Vec<U256>, usize> {
    let mut amounts = vec![U256::ZERO; limits.budgets.len()];
    if limits.rules.is_empty() {
        return Ok(amounts);
    }
    for (index, call) in calls.iter().enumerate() {
        let rule = limits.rules.iter().find(|rule| matches(rule, call)).ok_or(index)?;
        let Some(budget) = usize::from(rule.budget).checked_sub(1) else { continue };
        let total = amounts.get_mut(budget).ok_or(index)?;
        *total = total.saturating_add(amount(rule, call).ok_or(index)?);
    }
    Ok(amounts)
}

/// A run's totals after these calls.
///
/// # Errors
/// When a call matches no rule, or a total exceeds its limit. If several do, a limit that the calls exceed on their own is
/// reported first, because no later run could execute them.
pub fn totals_after(policy: &Policy, limits: &Limits, spent: &Spent, calls: &[Call]) -> Result<Spent, Refusal> {
    let amounts = amounts(limits, calls).map_err(|index| Refusal::OutOfLimits { index })?;
    let value = calls.iter().map(|call| U256::from_be_bytes(call.value)).fold(U256::ZERO, U256::saturating_add);
    let total = |spent: &Spent, fits_new_run: bool| {
        let add = |budget, before: U256, own: U256, most: U256| {
            let amount = before.saturating_add(own);
            if amount <= most { Ok(amount) } else { Err(Refusal::RunLimit { budget, amount, most, fits_new_run }) }
        };
        let mut budgets = Vec::new();
        for (index, (budget, own)) in limits.budgets.iter().zip(&amounts).enumerate() {
            let before = spent.budgets.get(index).copied().unwrap_or_default();
            budgets.push(add(Some(index + 1), before, *own, budget.maxPerOperation)?);
        }
        Ok::<_, Refusal>(Spent { value: add(None, spent.value, value, policy.maxValuePerOp)?, budgets, ..*spent })
    };
    total(&Spent::default(), false)?;
    total(spent, true)
}

fn matches(rule: &CallRule, call: &Call) -> bool {
    let selector = match call.data.first_chunk::<4>() {
        None if call.data.is_empty() => FixedBytes::ZERO,
        Some(selector) if *selector != [0; 4] => FixedBytes(*selector),
        _ => return false,
    };
    let is_listed = |word: U256| rule.recipients.iter().any(|listed| word == U256::from_be_slice(listed.as_slice()));
    rule.target == Address::from(call.to)
        && rule.selector == selector
        && U256::from_be_bytes(call.value) <= rule.maxValue
        && rule
            .arguments
            .iter()
            .all(|range| word(call, range.number).is_some_and(|word| (range.least..=range.most).contains(&word)))
        && (rule.budget == 0 || amount(rule, call).is_some())
        && (rule.recipients.is_empty() || word(call, rule.recipientArgument).is_some_and(is_listed))
}

fn amount(rule: &CallRule, call: &Call) -> Option<U256> {
    if rule.amountArgument == ETHER { Some(U256::from_be_bytes(call.value)) } else { word(call, rule.amountArgument) }
}

fn word(call: &Call, number: u16) -> Option<U256> {
    let start = 4 + 32 * usize::from(number);
    call.data.get(start..start + 32).map(U256::from_be_slice)
}
