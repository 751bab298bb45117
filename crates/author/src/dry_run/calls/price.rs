//! Prices a run, and compares that with its payer's funds.

use alloy::primitives::U256;
use ditto_chain::RpcError;
use ditto_evaluator::{Code, Diagnostic, Join, Severity};
use ditto_workflow::policy::account;

use super::rehearse::Calls;
use super::run_limit::run_name;
use crate::chain::cost;
use crate::chain::run_report::Cost;
use crate::chain::sponsor::Sponsor;
use crate::dry_run::evaluation::estimate::{EMPTY_DEPOSIT_GAS, Estimate, charged_gas};
use crate::dry_run::evaluation::{Case, Evaluated};
use crate::model::amount::Amount;
use crate::model::limits::new_session;

/// The cost of a run whose calls use this gas, and a warning if its payer has less than that needs.
pub(super) async fn estimate(
    tried: &Calls<'_>,
    gas: Option<u64>,
    evaluated: Option<&Evaluated>,
) -> Result<(Cost, Option<Diagnostic>), RpcError> {
    let Case { manifest, rpc, block, .. } = *tried.case;
    let named = manifest.paymaster.as_ref();
    let (deposit_wei, balance_wei) = cost::funds(rpc, tried.entry_point(), block.hash, tried.account).await?;
    let paymaster = match named {
        Some(named) => Some(Sponsor::read(rpc, tried.entry_point(), block.hash, named.address).await?),
        None => None,
    };
    let funds = paymaster.map_or(deposit_wei.saturating_add(balance_wei), |paymaster| paymaster.deposit_wei);

    let gas = gas.unwrap_or(cost::LEAST_CALL_GAS);
    let data = account::execute(tried.calls);
    let tipped = cost::tipped(block, manifest);
    let fee_cap = manifest.policy.max_fee_per_gas.0.saturating_to();
    let mut run_wei = cost::run_cost(&tipped, gas.saturating_add(new_session::gas(manifest)), &data, named);
    let mut most_wei = cost::max_run_cost(block, manifest.policy.max_call_gas, fee_cap, Some(&data), named);
    let mut needed = cost::prefund(&tipped, gas, &data, named);
    let mut lack = None;
    if let Some((evaluated, built)) = evaluated.zip(evaluated.and_then(Evaluated::operation)) {
        let lacks_deposit = paymaster.is_none() && deposit_wei.is_zero();
        let excess = if lacks_deposit && evaluated.is_validated { EMPTY_DEPOSIT_GAS } else { 0 };
        let price = |gas: u64, operations: u64| {
            let surcharges = built.certificate.surcharge(1).saturating_mul(operations);
            let gas = gas.saturating_sub(excess.saturating_mul(operations)).saturating_add(surcharges);
            U256::from(gas) * cost::effective_fee(built, block)
        };
        needed = cost::lone_prefund(built);
        if evaluated.is_validated {
            run_wei = price(charged_gas(built), 1);
        }
        if let Some(Estimate { operations, gas }) = evaluated.forecast.estimate {
            let whole = price(gas, operations);
            // The last operation needs its prefund after the others have been paid for.
            needed = needed.saturating_add(whole.saturating_sub(run_wei));
            run_wei = whole;
            most_wei = most_wei.saturating_mul(U256::from(operations));
        }
        // Every view reports a payer that cannot afford even the smallest operation.
        if evaluated.is_validated && funds >= cost::least_prefund(built, block) {
            lack = lack_of_gas_funds(evaluated, paymaster, funds, needed);
        }
    }
    let runs = cost::runs(funds, run_wei, needed);
    Ok((Cost { run_wei, most_wei, deposit_wei, balance_wei, paymaster, runs }, lack))
}

/// Warns if the payer has less than the run needs. Operators then make a divisible run's operations smaller.
fn lack_of_gas_funds(
    evaluated: &Evaluated,
    paymaster: Option<Sponsor>,
    funds: U256,
    needed: U256,
) -> Option<Diagnostic> {
    if evaluated.is_divisible && funds < needed {
        let message = format!(
            "{} may pay only a part, and then wait for gas funds: its payer has {}, and it needs about {}",
            run_name(evaluated.subject.owed.has_begun()),
            Amount(funds),
            Amount(needed).rounded()
        );
        return Some(Code::LacksFunds.warning(message).remedy(Join::Sentence, "Send it ether, or deposit for it"));
    }
    let paymaster = paymaster.map(|paymaster| paymaster.address);
    Some(cost::lacks_prefund(funds, needed, paymaster, cost::ENTRY_POINT)?.with_severity(Severity::Warning))
}
