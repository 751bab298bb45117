//! Says what a manifest permits the operators to do, in sentences for an account's owner.

use std::collections::BTreeSet;

use alloy::primitives::{Address, U256};
use alloy::sol_types::SolCall;
use ditto_chain::bindings::validator_module::DittoValidatorModule::{CallRule, Limits};
use ditto_host::counted;

use crate::model::amount::Amount;
use crate::model::erc20::{approveCall, transferCall, transferFromCall};
use crate::model::grant::MANAGER;
use crate::model::limits::phrase::{fixed_values, token_action};
use crate::model::limits::{Allowed, Entry, entries};
use crate::model::manifest::{Manifest, ManifestError};
use crate::model::sentence;
use crate::model::tokens::Units;
use crate::model::units::date;

/// `enforced` has the limits on the chain, if there are any.
pub(crate) fn sentences(
    manifest: &Manifest,
    units: &Units,
    enforced: Option<&Limits>,
) -> Result<Vec<String>, ManifestError> {
    let policy = &manifest.policy;
    let grant = manifest.granted();
    let granted = grant.iter().map(|grant| {
        let period = sentence::period(grant);
        let until = grant.expiry().map_or_default(|end| format!(", until {}", date(end)));
        format!(
            "Operators may move {} from your wallet to your account {}: at most {} {period}{until}.",
            grant.token.map_or_else(|| "ether".to_owned(), |token| name(token, units)),
            grant.delegation.delegate,
            sentence::amount(grant.token, grant.allowance, units)
        )
    });
    let entries = entries(&manifest.allowed_by_author())?;
    let own = entries.iter().filter(|entry| grant.is_none() || entry.target != MANAGER);
    let daily = policy.daily_fees().map_or_default(|most| format!(", and at most {most} a day"));
    let ether = policy.daily_value().map(|most| format!("Operators may send at most {most} a day."));
    let tip = manifest.tip.map_or_default(|tip| format!(" That includes a tip of {tip} in every run."));
    let gas = match manifest.paymaster {
        Some(_) => "A paymaster pays for the gas.".to_owned(),
        None => format!("The account pays for the gas: at most {} a unit{daily}.{tip}", policy.max_fee_per_gas),
    };
    let count =
        manifest.limiting_count().map(|count| format!("The workflow ends after {}.", counted(count as usize, "run")));
    let end = manifest.valid_until.filter(|end| end.0 != 0).map(|end| format!("{}, or until ", date(end.0)));
    let end = format!("This holds until {}you cancel the workflow.", end.unwrap_or_default());
    let calls = own.map(|entry| allowed(entry, units, enforced));
    Ok(granted.chain(calls).chain(ether).chain(count).chain([gas, end]).collect())
}

/// A token's author chooses its symbol, so the name has the address too.
fn name(token: Address, units: &Units) -> String {
    format!("{} ({token})", units.here(token).and_then(|unit| unit.symbol.as_deref()).unwrap_or("tokens"))
}

/// The values of an argument, if every rule on the chain for this entry fixes it. Declared steps have such rules.
fn fixed(entry: &Entry, limits: &Limits, word: u16) -> Option<Allowed> {
    // Another entry for the same function has other recipients.
    let is_own = |rule: &&CallRule| {
        entry.bounds.iter().all(|bound| match (&bound.allowed, fixed_values(rule, bound.argument.word)) {
            (Allowed::OneOf(own), Some(values)) => values.iter().any(|value| own.contains(value)),
            _ => true,
        })
    };
    let rules = limits.rules.iter().filter(|rule| rule.target == entry.target && rule.selector == entry.selector);
    let all: Vec<Vec<U256>> = rules.filter(is_own).map(|rule| fixed_values(rule, word)).collect::<Option<_>>()?;
    let distinct = BTreeSet::from_iter(all.concat());
    (!distinct.is_empty()).then(|| Allowed::OneOf(distinct.into_iter().collect()))
}

fn allowed(entry: &Entry, units: &Units, enforced: Option<&Limits>) -> String {
    let is_enforced = enforced.is_some();
    // The argument that names who gets the tokens. Their amount follows it.
    let beneficiary = match entry.selector.0 {
        transferCall::SELECTOR | approveCall::SELECTOR => Some(0),
        transferFromCall::SELECTOR => Some(1),
        _ => None,
    };
    let bound = |word: Option<u16>| {
        let written = entry.bounds.iter().find(|bound| Some(bound.argument.word) == word);
        written.map(|bound| bound.allowed.clone()).or_else(|| fixed(entry, enforced?, word?))
    };
    let tokens = |amount| match beneficiary {
        Some(_) => sentence::amount(Some(entry.target), amount, units),
        None => format!("{amount} units"),
    };
    let most = match bound(beneficiary.map(|word| word + 1)) {
        Some(Allowed::OneOf(amounts)) => amounts.iter().max().copied(),
        Some(Allowed::Range(_, most)) => Some(most).filter(|most| *most != U256::MAX),
        Some(Allowed::Call { .. }) | None => None,
    };
    let at_a_time = (!entry.max_value.is_zero()).then(|| Amount(entry.max_value).to_string()).into_iter();
    let mut limits: Vec<String> = at_a_time.chain(most.map(tokens)).map(|most| format!("{most} at a time")).collect();
    if let Some(budget) = &entry.budget {
        let spent = |amount| if budget.amount.is_some() { tokens(amount) } else { Amount(amount).to_string() };
        if budget.per_day != Some(budget.per_run) {
            limits.push(format!("{} a run", spent(budget.per_run)));
        }
        limits.extend(budget.per_day.map(|day| format!("{} a day", spent(day))));
    }
    let parties = |word: u16| match bound(Some(word)) {
        Some(Allowed::OneOf(words)) if is_enforced => {
            Vec::from_iter(words.iter().map(|word| Address::from_word((*word).into()).to_string())).join(" or ")
        }
        _ => "anybody".to_owned(),
    };
    let target = entry.target;
    let action = match &entry.name {
        None => format!("send ether to {target}"),
        Some(function) => match token_action(entry.selector.0, &name(target, units), parties) {
            Some(action) => action,
            None if is_enforced && !entry.bounds.is_empty() => {
                format!("call {function} of {target} if {}", entry.bounds_in_words().join(" and "))
            }
            None => format!("call {function} of {target}"),
        },
    };
    let lead = match (limits.is_empty(), beneficiary) {
        (false, _) => ": at most ",
        (true, Some(_)) => ": any amount",
        (true, None) => "",
    };
    format!("Operators may {action}{lead}{}.", limits.join(", and "))
}
