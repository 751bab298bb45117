//! Describes who pays whom, at the latest base fee and without a rollup's data fee.

use alloy::primitives::U256;
use alloy::primitives::utils::format_units;
use ditto_protocol::{CertificateCost, Chain, DEFAULT_SERVICE_GAS};

use crate::bindings::MAX_GAS_REWARDED;
use crate::contracts::Kind;
use crate::error::Result;
use crate::income::{Assumptions, Income, Load};
use crate::planner::Planner;
use crate::spec::Spec;
use crate::{announcement, operators};

/// Assumed until there is an operator set.
const OPERATORS: usize = 4;

/// Adds a note with one line for each role, and one with an operator's income under this load.
pub fn who_pays_whom(planner: &mut Planner, spec: &Spec, load: Load) -> Result<Income> {
    let (lines, income) = describe(planner, spec, load)?;
    planner.note(lines.join("\n  "));
    planner.note(income.describe().join("\n  "));
    Ok(income)
}

fn describe(planner: &mut Planner, spec: &Spec, load: Load) -> Result<(Vec<String>, Income)> {
    let spec = &*spec.on(planner.target_chain());
    let chain = spec.network.target_chain;
    let network = announcement::render(spec)?.1.network;
    let base_fee = planner.head(chain)?.base_fee();
    let terms = network.at(u64::MAX).terms();
    let members = operators::set_in_force(planner, spec.layout().contract(Kind::Obls))?.len();
    let (members, assumed) = if members == 0 { (OPERATORS, "an assumed") } else { (members, "a") };
    let storage = planner.fork(chain)?.remote().storage_price().validation_gas(0, false);
    let certificate = CertificateCost::new(chain, &terms, base_fee, members, storage);
    let price = |tasks: usize| {
        let gas = certificate.price(terms.pre_verification_gas, tasks);
        gwei(terms.least_fee(base_fee).saturating_mul(gas.into()))
    };
    let mut lines =
        vec![format!("who pays whom, with {assumed} set of {members} and a base fee of {}:", gwei(base_fee))];
    let full = network.at(u64::MAX).batch_tasks;
    let alone = price(1);
    let shared = price(full);
    lines.push(format!(
        "Accounts pay the submitter their own gas, and for the certificate {alone} alone or {shared} in a batch of {full}. \
         That covers its costs at any load, before a service fee."
    ));
    let assumptions = Assumptions { load, operators: members, base_fee_wei: U256::from(base_fee) };
    let Some(rewards) = &spec.rewards else {
        lines.push("Operators earn nothing for workflows, because the file has no [rewards].".to_owned());
        return Ok((lines, Income::estimate(assumptions, 0)));
    };
    let rates =
        [rewards.rates.performer_wei, rewards.rates.attesters_wei, rewards.rates.aggregator_wei].map(u128::from);
    let total_rate: u128 = rates.iter().sum();
    let service_gas = spec.service_fee().unwrap_or_default();
    let paid = total_rate.min(base_fee.saturating_mul(MAX_GAS_REWARDED.into()));
    let fee = base_fee.saturating_mul(service_gas.into());
    lines.push(format!(
        "Rewards pays {} a run. The service fee brings {}, and governance funds {}.",
        gwei(paid),
        gwei(fee),
        gwei(paid.saturating_sub(fee))
    ));
    if fee > paid.saturating_mul(2) {
        lines
            .push(format!("Most of the fee stays in Rewards. To pay it out, raise the rates to {} in all.", gwei(fee)));
    }
    let for_operators = paid.saturating_mul(rates[0] + rates[1]).checked_div(total_rate).unwrap_or_default();
    lines.push(match for_operators / members as u128 {
        0 => "Operators earn nothing at these rates.".to_owned(),
        each => format!("An operator earns {} a run.", gwei(each)),
    });
    // The price leaves room for the default fee, and no more.
    let excess = service_gas.saturating_sub(DEFAULT_SERVICE_GAS);
    let needed = Chain::for_terms(chain).pre_verification_gas + u64::from(excess);
    if excess > 0 && terms.pre_verification_gas < needed {
        lines.push(format!(
            "Submitters bear the service fee, and may lose money on every batch. To pass it on: \
             `schedule pre_verification_gas={needed}`."
        ));
    }
    Ok((lines, Income::estimate(assumptions, for_operators)))
}

fn gwei(wei: u128) -> String {
    let text = format_units(U256::from(wei), "gwei").unwrap_or_default();
    let (whole, fraction) = text.split_once('.').unwrap_or((&text, ""));
    // Thousands of gwei need no decimals.
    let decimals = if whole == "0" { fraction } else { &fraction[..4_usize.saturating_sub(whole.len())] };
    format!("{} gwei", format!("{whole}.{decimals}").trim_end_matches('0').trim_end_matches('.'))
}

#[cfg(test)]
mod tests {
    #[test]
    fn amounts_keep_four_digits() {
        let amounts = [0, 7, 1_234_567_890, 20_000_000_000, 123_456_789_000_000].map(super::gwei);
        assert_eq!(amounts, ["0 gwei", "0.000000007 gwei", "1.234 gwei", "20 gwei", "123456 gwei"]);
    }
}
