//! Encodes limits for the contract.

use alloy::dyn_abi::DynSolType;
use alloy::primitives::{Address, FixedBytes, U256};
use alloy::sol_types::SolValue;
use ditto_chain::bindings::validator_module::DittoValidatorModule::{ArgumentRule, Budget, CallRule, Limits};

use crate::model::limits::{Allowed, Bound, ETHER, Entry};
use crate::model::manifest::ManifestError;

/// Limit in `SessionLimits.sol`: validation reads all rules.
pub(crate) const MAX_RULES: usize = 32;
/// See [`MAX_RULES`].
pub(crate) const MAX_BUDGETS: usize = 8;
/// The module stores limits as a contract's code, which has at most 24,576 bytes (EIP-170). The first byte is not
/// data.
pub(crate) const MAX_BYTES: usize = 24_575;

/// Encodes the limits: one rule for each call, or several when an argument may have one of several values; and one for
/// the `fees` of a day. The calls that send ether and have no budget share the one for `ether`.
pub(crate) fn encode(entries: &[Entry], fees: Option<U256>, ether: Option<Budget>) -> Result<Limits, ManifestError> {
    let mut rules = Vec::new();
    let mut budgets = Vec::new();
    let too_many = || {
        let problem = format!(
            "the contract takes {MAX_RULES} rules. Each entry is one, and one more for each further \
             value of a list, except for one list of addresses: allow fewer calls or values, or split the workflow"
        );
        ManifestError::new("policy.allow", problem)
    };
    for entry in entries {
        let list_index = entry.bounds.iter().position(is_list_of_addresses);
        let mut alternatives: Vec<Vec<ArgumentRule>> = vec![Vec::new()];
        for (_, bound) in entry.bounds.iter().enumerate().filter(|(at, _)| Some(*at) != list_index) {
            let ranges = ranges(bound);
            if alternatives.len().saturating_mul(ranges.len()) > MAX_RULES {
                return Err(too_many());
            }
            let concat_rules =
                |before: &Vec<ArgumentRule>, range: &Vec<ArgumentRule>| [&before[..], &range[..]].concat();
            alternatives = alternatives
                .iter()
                .flat_map(|before| ranges.iter().map(move |range| concat_rules(before, range)))
                .collect();
        }
        if let Some(budget) = &entry.budget {
            let most = budget.per_run;
            let day = budget.per_day.unwrap_or(U256::ZERO);
            budgets.push(Budget { maxPerOperation: most, maxPerDay: day });
        }
        if budgets.len() > MAX_BUDGETS {
            let problem = format!(
                "there are more than {MAX_BUDGETS} budgets, and the contract takes no more: split the workflow, or write \
                 `budget.per_day = \"unlimited\"` in some entries"
            );
            return Err(ManifestError::new("policy.allow", problem));
        }
        let list = list_index.and_then(|at| entry.bounds.get(at));
        let budget = entry.budget.as_ref();
        rules.extend(alternatives.into_iter().map(|arguments| CallRule {
            target: entry.target,
            selector: entry.selector,
            maxValue: entry.max_value,
            arguments,
            recipientArgument: list.map_or(0, |bound| bound.argument.word),
            recipients: list.map_or_default(addresses),
            // Budgets are numbered from 1 to 8.
            budget: budget.map_or(0, |_| budgets.len() as u8),
            amountArgument: budget.map_or(0, |budget| budget.word()),
        }));
        if rules.len() > MAX_RULES {
            return Err(too_many());
        }
    }
    let mut limits = Limits { rules, budgets };
    let no_room = |key: &str| {
        let problem = format!(
            "the contract takes {MAX_RULES} rules and {MAX_BUDGETS} budgets, and has no room for this daily limit: allow \
             fewer calls, or write \"unlimited\""
        );
        ManifestError::new(key, problem)
    };
    if let Some(budget) = ether {
        limit_ether(&mut limits, budget);
        if limits.budgets.len() > MAX_BUDGETS {
            return Err(no_room("policy.max_value_per_day"));
        }
    }
    if let Some(most) = fees {
        if limits.rules.len() >= MAX_RULES || limits.budgets.len() >= MAX_BUDGETS {
            return Err(no_room("policy.max_fees_per_day"));
        }
        limits.budgets.push(Budget { maxPerOperation: most, maxPerDay: most });
        // There are at most 8 budgets, so the cast is exact.
        limits.rules.push(fee_rule(most, limits.budgets.len() as u8));
    }
    let size = limits.abi_encode().len();
    if size > MAX_BYTES {
        let problem = format!(
            "the limits have {size} bytes, the contract keeps {MAX_BYTES}: list fewer addresses, or remove the list and keep only a `budget`"
        );
        return Err(ManifestError::new("policy.allow", problem));
    }
    Ok(limits)
}

/// Makes the calls that send ether and have no budget share this one.
pub(super) fn limit_ether(limits: &mut Limits, budget: Budget) {
    let is_open = |rule: &CallRule| rule.budget == 0 && !rule.maxValue.is_zero();
    if !limits.rules.iter().any(is_open) {
        return;
    }
    limits.budgets.push(budget);
    for rule in limits.rules.iter_mut().filter(|rule| is_open(rule)) {
        // There are at most 9 budgets, so the cast is exact.
        rule.budget = limits.budgets.len() as u8;
        rule.amountArgument = ETHER;
    }
}

/// The rule for an operation's fee. No call can have its target.
pub(crate) fn fee_rule(most: U256, budget: u8) -> CallRule {
    CallRule {
        target: Address::ZERO,
        selector: FixedBytes::ZERO,
        maxValue: most,
        arguments: Vec::new(),
        recipientArgument: 0,
        recipients: Vec::new(),
        budget,
        amountArgument: ETHER,
    }
}

/// Whether the bound is a list of addresses. A rule has room for one.
fn is_list_of_addresses(bound: &Bound) -> bool {
    bound.argument.kind == DynSolType::Address && matches!(&bound.allowed, Allowed::OneOf(words) if words.len() > 1)
}

fn addresses(bound: &Bound) -> Vec<Address> {
    let Allowed::OneOf(words) = &bound.allowed else { return Vec::new() };
    words.iter().map(|word| Address::from_word((*word).into())).collect()
}

/// The alternatives that a bound allows, each with the ranges that must all hold.
fn ranges(bound: &Bound) -> Vec<Vec<ArgumentRule>> {
    let number = bound.argument.word;
    match &bound.allowed {
        Allowed::Range(least, most) => vec![vec![ArgumentRule { number, least: *least, most: *most }]],
        Allowed::OneOf(words) => {
            words.iter().map(|word| vec![ArgumentRule { number, least: *word, most: *word }]).collect()
        }
        Allowed::Call { call, .. } => vec![call.rules().to_vec()],
    }
}

/// Gas for validating an operation without limits.
const GAS_WITHOUT_LIMITS: u64 = 68_000;

/// Estimates the gas that validating an operation takes with these limits, for the first operation of a day:
/// measured with DittoAccount, by number of rules, arguments and listed addresses.
pub(crate) fn validation_gas(limits: &Limits) -> u64 {
    let sum = |count: fn(&CallRule) -> usize| limits.rules.iter().map(count).sum::<usize>() as u64;
    let entries_gas = 800 * sum(|rule| rule.arguments.len()) + 300 * sum(|rule| rule.recipients.len());
    78_000 + 2_100 * limits.rules.len() as u64 + entries_gas + 25_000 * daily_budgets(limits)
}

/// Gas that these limits add to an operation.
pub(crate) fn added_gas(limits: &Limits) -> u64 {
    if limits.rules.is_empty() { 0 } else { validation_gas(limits).saturating_sub(GAS_WITHOUT_LIMITS) }
}

/// The number of budgets that record a day's spending, each in a storage slot.
pub(crate) fn daily_budgets(limits: &Limits) -> u64 {
    limits.budgets.iter().filter(|budget| !budget.maxPerDay.is_zero()).count() as u64
}
