//! Checks a run's calls against the policy, and reports every breach at once.

use std::collections::BTreeMap;

use alloy::primitives::{Address, FixedBytes, U256};
use ditto_sandbox_api::Call;
use ditto_workflow::policy::{Breach, Policy};

use crate::chain::run_report::Verdict;
use crate::model::amount::Amount;
use crate::model::decoder::Decoder;
use crate::model::manifest::Manifest;
use crate::model::{limits, publication};

const GWEI: u128 = 1_000_000_000;

/// Checks every call, and all of them together.
#[must_use]
pub(crate) fn policy(manifest: &Manifest, policy: &Policy, calls: &[Call], decoder: &Decoder) -> Verdict {
    let privileged = publication::privileged(manifest);
    let without_total = Policy { maxValuePerOp: U256::MAX, ..policy.clone() };
    let mut breaches = Vec::new();
    let mut missing = BTreeMap::new();
    let mut raised = BTreeMap::new();
    for (at, call) in calls.iter().enumerate() {
        let Err(breach) = without_total.check(std::slice::from_ref(call), &privileged) else { continue };
        let rule = (Address::from(call.to), selector(call));
        let value = U256::from_be_bytes(call.value);
        match breach {
            // The policy never allows data without a selector, or with a selector of zeros.
            Breach::NotAllowed { selector, .. } if !selector.is_zero() || call.data.is_empty() => {
                let most: &mut U256 = missing.entry(rule).or_default();
                *most = value.max(*most);
            }
            Breach::Value { .. } => {
                let most: &mut U256 = raised.entry(rule).or_default();
                *most = value.max(*most);
            }
            _ => {}
        }
        breaches.push(in_words(&with_index(breach, at), decoder));
    }
    breaches.extend(manifest.store().and_then(|store| store.check(calls).err()).map(|error| error.to_string()));
    breaches.extend(limit_breaches(manifest, calls, decoder));
    let total = calls.iter().fold(U256::ZERO, |sum, call| sum.saturating_add(U256::from_be_bytes(call.value)));
    let mut lines = Vec::new();
    if total > policy.maxValuePerOp {
        breaches.push(Breach::Total { value: total, cap: policy.maxValuePerOp }.to_string());
        lines.push(format!("# in [policy]\nmax_value = \"{}\"", Amount(total)));
    }
    for ((target, selector), value) in raised {
        let calls = if selector.is_zero() { "plain transfers".into() } else { function_name(selector, decoder) };
        lines.push(format!("# in [[policy.allow]] of {target}, {calls}\nmax_value = \"{}\"", Amount(value)));
    }
    lines.extend(missing.into_iter().map(|((target, selector), value)| {
        let mut table = format!("[[policy.allow]]\ntarget = \"{target}\"");
        if !selector.is_zero() {
            table.push_str(&format!("\ncall = \"{}\"", function_name(selector, decoder)));
        }
        if !value.is_zero() {
            table.push_str(&format!("\nmax_value = \"{}\"", Amount(value)));
        }
        table
    }));
    let fix = (!lines.is_empty()).then(|| lines.join("\n"));
    let breach = (!breaches.is_empty()).then(|| breaches.join("\n"));
    Verdict { allowed: breach.is_none(), breach, fix }
}

/// How the calls break the manifest's `where` and `budget`.
pub(crate) fn limit_breaches(manifest: &Manifest, calls: &[Call], decoder: &Decoder) -> Vec<String> {
    // Errors in the limits are reported where the policy is read.
    let limits = limits::explicit(manifest).ok().flatten();
    let limits = limits.map(|limits| limits.in_units(&decoder.units.all_here()));
    limits.map_or_default(|limits| limits.breaches(calls))
}

/// Checks the policy's caps on gas and fee, once those are known.
pub(crate) fn caps(verdict: &mut Verdict, policy: &Policy, gas: u64, least_fee: u128) {
    let mut refuse = |breach: String, fix: String| {
        let joined = |old: Option<String>, new: String| Some(old.map_or(new.clone(), |old| format!("{old}\n{new}")));
        verdict.allowed = false;
        verdict.breach = joined(verdict.breach.take(), breach);
        // A table's keys must precede the tables that follow it.
        verdict.fix = Some(verdict.fix.take().map_or(fix.clone(), |old| format!("{fix}\n{old}")));
    };
    if u128::from(gas) > policy.maxCallGas {
        let suggested = gas.saturating_add(gas / 5).div_ceil(10_000).saturating_mul(10_000);
        let breach = Breach::Gas { gas, cap: policy.maxCallGas };
        refuse(breach.to_string(), format!("# in [policy]\nmax_call_gas = {suggested}"));
    }
    if policy.maxFeePerGas < least_fee {
        let cap = Amount(U256::from(policy.maxFeePerGas));
        let current_fee = Amount(U256::from(least_fee));
        // Fees rise tenfold within hours, and unused fees are not paid.
        let suggested = least_fee.saturating_mul(10).div_ceil(GWEI).saturating_mul(GWEI);
        let suggested = Amount(U256::from(suggested));
        refuse(
            format!(
                "it pays at most {cap} for a unit of gas, and the chain asks for {current_fee} now: nothing is sent"
            ),
            format!("# in [policy]\nmax_fee_per_gas = \"{suggested}\""),
        );
    }
}

/// A breach, with the name of the function if that is known.
pub(crate) fn in_words(breach: &Breach, decoder: &Decoder) -> String {
    match breach {
        Breach::NotAllowed { index, target, selector } if !selector.is_zero() => {
            format!("call {index}: no rule allows {} on {target}", function_name(*selector, decoder))
        }
        breach => breach.to_string(),
    }
}

fn selector(call: &Call) -> FixedBytes<4> {
    call.data.first_chunk::<4>().map_or(FixedBytes::ZERO, FixedBytes::from)
}

fn function_name(selector: FixedBytes<4>, decoder: &Decoder) -> String {
    decoder.signature(selector.0).unwrap_or_else(|| selector.to_string())
}

/// A breach of one call that was checked alone, with its index among all calls.
fn with_index(breach: Breach, at: usize) -> Breach {
    match breach {
        Breach::NotAllowed { target, selector, .. } => Breach::NotAllowed { index: at, target, selector },
        Breach::Privileged { target, .. } => Breach::Privileged { index: at, target },
        Breach::Value { value, cap, .. } => Breach::Value { index: at, value, cap },
        other => other,
    }
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used)]

    use super::*;
    use crate::fixtures::{GOOD, load};

    fn call(to: u8, value: u64, data: &[u8]) -> Call {
        Call { to: Address::with_last_byte(to).into(), value: U256::from(value).to_be_bytes(), data: data.to_vec() }
    }

    #[test]
    fn all_missing_rules_are_reported_at_once() {
        let manifest = load(GOOD).unwrap();
        let allowed = publication::policy(&manifest).unwrap();
        let decoder = Decoder::gather(&manifest, "");
        let transfer = [0xa9, 0x05, 0x9c, 0xbb];
        let approve = [0x09, 0x5e, 0xa7, 0xb3];
        let calls =
            [call(2, 0, &transfer), call(7, 5, &[]), call(8, 0, &approve), call(7, 9, &[]), call(2, 1, &transfer)];
        let verdict = policy(&manifest, &allowed, &calls, &decoder);
        assert!(!verdict.allowed);
        assert_eq!(verdict.breach.unwrap().lines().count(), 4);
        let fix = verdict.fix.unwrap();
        assert_eq!(fix.matches("[[policy.allow]]\ntarget").count(), 2, "one table for each kind of call: {fix}");
        assert!(fix.contains("max_value = \"9 wei\"") && fix.contains("approve(address,uint256)"), "{fix}");
        assert!(fix.starts_with("# in [[policy.allow]] of"), "{fix}");
        assert!(policy(&manifest, &allowed, &calls[..1], &decoder).allowed);
    }

    #[test]
    fn insufficient_caps_are_rejected_with_suggested_values() {
        let manifest = load(GOOD).unwrap();
        let allowed = publication::policy(&manifest).unwrap();
        let good = || Verdict { allowed: true, breach: None, fix: None };
        let mut verdict = good();
        caps(&mut verdict, &allowed, 500_000, 100_000_000_000);
        assert!(verdict.allowed);
        caps(&mut verdict, &allowed, 500_001, 100_000_000_001);
        assert!(!verdict.allowed);
        let fix = verdict.fix.unwrap();
        assert!(fix.contains("max_call_gas = 610000") && fix.contains("max_fee_per_gas = \"1001 gwei\""), "{fix}");
    }
}
