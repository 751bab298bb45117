//! The session's limits on the chain, and whether they allow a run's calls: `SessionLimits.sol` in Rust.

use alloy::primitives::{Address, FixedBytes, U256};
use ditto_chain::bindings::validator_module::DittoValidatorModule::{ArgumentRule, CallRule, Limits};

use crate::model::amount::Amount;
use crate::model::limits::ETHER;

/// The call that the module would reject; `None` if it accepts all calls. `today` is each budget's spending since
/// midnight (UTC).
#[must_use]
pub(crate) fn refused_in_units<'a>(
    limits: &Limits,
    today: &[U256],
    shown: impl Fn(&CallRule, U256) -> String,
    calls: impl Iterator<Item = (Address, U256, &'a [u8])>,
) -> Option<String> {
    // A session without rules has no limits.
    if limits.rules.is_empty() {
        return None;
    }
    let mut spent = vec![U256::ZERO; limits.budgets.len()];
    for (index, (to, value, data)) in calls.enumerate() {
        let Some(rule) = limits.rules.iter().find(|rule| fits(rule, to, value, data)) else {
            return Some(format!("call {index}: the session's limits on the chain do not allow it"));
        };
        let Some(budget) = usize::from(rule.budget).checked_sub(1) else { continue };
        let amount = if rule.amountArgument == ETHER { Some(value) } else { word(data, rule.amountArgument) };
        if let (Some(spent), Some(limit)) = (spent.get_mut(budget), limits.budgets.get(budget)) {
            *spent = spent.saturating_add(amount.unwrap_or(U256::MAX));
            if *spent > limit.maxPerOperation {
                return Some(format!(
                    "call {index}: it exceeds the session's budget of {} a run",
                    shown(rule, limit.maxPerOperation)
                ));
            }
            let before = today.get(budget).copied().unwrap_or_default();
            if !limit.maxPerDay.is_zero() && spent.saturating_add(before) > limit.maxPerDay {
                let before = shown(rule, before);
                let spent = shown(rule, *spent);
                return Some(format!(
                    "call {index}: the session's budget of {} a day is used up: {before} were spent since 00:00 UTC, and this run \
                     spends {spent}. The budget restarts at 00:00 UTC",
                    shown(rule, limit.maxPerDay)
                ));
            }
        }
    }
    None
}

#[cfg(test)]
pub(crate) fn refused<'a>(
    limits: &Limits,
    today: &[U256],
    calls: impl Iterator<Item = (Address, U256, &'a [u8])>,
) -> Option<String> {
    refused_in_units(limits, today, |_, amount| amount.to_string(), calls)
}

/// Why the module would reject an operation that offers this much wei for gas.
#[must_use]
pub(crate) fn refused_fee(limits: &Limits, today: &[U256], fee: U256) -> Option<String> {
    let rule = limits.rules.iter().find(|rule| rule.target.is_zero())?;
    let spent = usize::from(rule.budget).checked_sub(1).and_then(|index| today.get(index)).copied().unwrap_or_default();
    let left = rule.maxValue.saturating_sub(spent);
    (fee > left).then(|| format!("a run offers {} for gas, and the session's fee limit leaves {} today: set a higher `policy.max_fees_per_day`", Amount(fee).rounded(), Amount(left).rounded()))
}

/// Whether a call, as opposed to the fee, can take from a daily budget.
#[must_use]
pub(crate) fn has_daily_budget(limits: &Limits) -> bool {
    limits.rules.iter().any(|rule| !rule.target.is_zero() && is_daily(limits, rule))
}

/// Whether a rule takes from a daily budget.
pub(super) fn is_daily(limits: &Limits, rule: &CallRule) -> bool {
    let budget = usize::from(rule.budget).checked_sub(1).and_then(|index| limits.budgets.get(index));
    budget.is_some_and(|budget| !budget.maxPerDay.is_zero())
}

fn fits(rule: &CallRule, to: Address, value: U256, data: &[u8]) -> bool {
    let selector = data.first_chunk::<4>().map_or(FixedBytes::ZERO, FixedBytes::from);
    // The rule for the zero address is that of the fee.
    rule.target == to
        && !to.is_zero()
        && rule.selector == selector
        && (data.is_empty() || !selector.is_zero())
        && value <= rule.maxValue
        && allows_arguments(rule, data)
}

/// Whether a rule allows the arguments in a call's data.
pub(super) fn allows_arguments(rule: &CallRule, data: &[u8]) -> bool {
    let is_listed =
        |address: &Address| word(data, rule.recipientArgument) == Some(U256::from_be_bytes(address.into_word().0));
    are_within(&rule.arguments, data) && (rule.recipients.is_empty() || rule.recipients.iter().any(is_listed))
}

/// Whether a call's data has a word in each of these ranges.
pub(super) fn are_within(ranges: &[ArgumentRule], data: &[u8]) -> bool {
    ranges.iter().all(|range| word(data, range.number).is_some_and(|word| (range.least..=range.most).contains(&word)))
}

/// The word with this index after the selector.
pub(super) fn word(data: &[u8], number: u16) -> Option<U256> {
    let at = 4 + 32 * usize::from(number);
    data.get(at..at + 32).map(U256::from_be_slice)
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used)]

    use alloy::primitives::hex;
    use alloy::sol_types::SolValue;

    use super::*;
    use crate::fixtures::{GOOD, load};
    use crate::model::limits;

    #[test]
    fn calls_are_checked_against_the_on_chain_limits() {
        let budget = "where.to = \"0x00000000000000000000000000000000000000b0\"\nbudget = { amount = \"amount\", per_run = 9 }\n[network]";
        let limits = limits::explicit(&load(&GOOD.replace("[network]", budget)).unwrap()).unwrap().unwrap().encoded;
        let token = Address::with_last_byte(2);
        let pays = |to: u8, amount: u64| {
            [hex!("a9059cbb").as_slice(), &(Address::with_last_byte(to), U256::from(amount)).abi_encode()].concat()
        };
        let messages =
            |calls: &[Vec<u8>]| refused(&limits, &[], calls.iter().map(|data| (token, U256::ZERO, data.as_slice())));
        assert_eq!(messages(&[pays(0xb0, 4), pays(0xb0, 5)]), None);
        assert!(messages(&[pays(0xb0, 5), pays(0xb0, 5)]).unwrap().contains("call 1: it exceeds"));
        assert!(messages(&[pays(0xb1, 1)]).unwrap().contains("do not allow"));
        assert!(messages(&[vec![1, 2]]).is_some());
        assert_eq!(
            refused(
                &Limits { rules: Vec::new(), budgets: Vec::new() },
                &[],
                [(token, U256::ZERO, &[][..])].into_iter()
            ),
            None
        );
    }

    #[test]
    fn a_daily_limit_on_fees_is_no_budget_of_a_call() {
        let has_one =
            |text: String| has_daily_budget(&limits::explicit(&load(&text).unwrap()).unwrap().unwrap().encoded);
        assert!(has_one(GOOD.replace("[network]", "budget = { amount = 'amount', per_day = 9 }\n[network]")));
        assert!(!has_one(GOOD.replace("[network]", "budget = { amount = 'amount', per_run = 9 }\n[network]")));
        assert!(!has_one(GOOD.replace("[policy]", "[policy]\nmax_fees_per_day = '1 ether'")));
    }

    #[test]
    fn a_day_s_earlier_spending_counts() {
        let budget = "budget = { amount = \"amount\", per_day = 9 }\n[network]";
        let limits = limits::explicit(&load(&GOOD.replace("[network]", budget)).unwrap()).unwrap().unwrap().encoded;
        let pays = [hex!("a9059cbb").as_slice(), &(Address::with_last_byte(7), U256::from(4)).abi_encode()].concat();
        let token = Address::with_last_byte(2);
        let text =
            |before: u64| refused(&limits, &[U256::from(before)], [(token, U256::ZERO, pays.as_slice())].into_iter());
        assert_eq!(text(5), None);
        assert!(text(6).unwrap().contains("6 were spent since 00:00 UTC"));
    }
}
