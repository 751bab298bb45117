//! Computes the cost of an operation for the account, by the rules with which operators build one.

use alloy::primitives::{Address, B256, U256, address};
use ditto_chain::bindings::EntryPoint;
use ditto_chain::bindings::validator_module::DittoValidatorModule::Limits;
use ditto_chain::{Rpc, RpcError, StoragePrice, at};
use ditto_evaluator::{Built, Code, Diagnostic, Join};
use ditto_protocol::CertificateCost;
use ditto_protocol::paymaster::Paymaster;
use ditto_protocol::userop::UserOperation;
use ditto_workflow::operation::Prices;
use ditto_workflow::with_margin;

use crate::chain::block::{Block, Rules};
use crate::model::amount::Amount;
use crate::model::limits::encoded::{added_gas, daily_budgets};
use crate::model::manifest::Manifest;

/// Gas that an operation uses besides its calls and `preVerificationGas`, measured with DittoAccount: 34,000 for
/// validation, nonce and payment, and the rest for a new word of spent occurrences. Every tenth daily run needs
/// one. The gas limit for this is several times higher, because session limits may need it.
pub(super) const OVERHEAD_GAS: u64 = 52_000;
/// Data of a script's calls, if it is not known, in bytes: several calls with a few arguments.
const USUAL_DATA: usize = 1_024;
/// The default of `network.batch_tasks`.
const FULL_BATCH: usize = 32;

/// Gas of the smallest useful call: a plain transfer.
pub(crate) const LEAST_CALL_GAS: u64 = 30_000;

/// Gas of a draw on a MetaMask grant and a token transfer, without new storage.
const GRANTED_TRANSFER_GAS: u64 = 170_000;
/// The data of those two calls, in bytes.
pub(crate) const GRANTED_TRANSFER_DATA: usize = 2_600;

/// EntryPoint v0.7 has the same address on every chain (ERC-4337's deployments).
pub(crate) const ENTRY_POINT: Address = address!("0000000071727De22E5E9d8BAf0edAc6f37da032");

/// The account's deposit at the EntryPoint, and its own balance, in wei.
///
/// # Errors
/// When the endpoint does not respond, or there is no EntryPoint.
pub(crate) async fn funds(
    rpc: &Rpc,
    entry_point: Address,
    block: B256,
    account: Address,
) -> Result<(U256, U256), RpcError> {
    let request = EntryPoint::balanceOfCall { account };
    futures::try_join!(rpc.call(entry_point, &request, block), rpc.balance(account, at(block)))
}

/// Estimates the gas of a transfer from a grant that cannot be tried now.
pub(crate) fn granted_transfer_gas(block: &Block, is_first: bool) -> u64 {
    // Each run writes the account's balance. The first also writes the recipient's, and the grant's five counters.
    let new_slots = if is_first { 7 } else { 1 };
    GRANTED_TRANSFER_GAS.saturating_add(block.rules.storage.0.saturating_mul(new_slots))
}

/// Estimates the gas that a session's limits add to its first run, which writes a new slot for each daily budget.
pub(crate) fn first_limits_gas(block: &Block, limits: &Limits) -> u64 {
    let dearer_by = block.rules.storage.0.saturating_sub(StoragePrice::CHEAP.0);
    added_gas(limits).saturating_add(dearer_by.saturating_mul(daily_budgets(limits)))
}

/// The minimum fee per unit of gas that an operation must offer.
#[must_use]
pub(crate) fn least_fee(block: &Block) -> u128 {
    block.rules.terms.least_fee(block.base_fee_per_gas.unwrap_or_default())
}

/// The block with its priority fee set to the tip that this manifest pays in every run.
#[must_use]
pub(crate) fn tipped(block: &Block, manifest: &Manifest) -> Block {
    match manifest.tip {
        Some(tip) => with_tip(block, tip.0.saturating_to(), manifest.policy.max_fee_per_gas.0.saturating_to()),
        None => *block,
    }
}

/// The block with this tip, reduced to fit the fee cap, but at least the network's priority fee.
pub(crate) fn with_tip(block: &Block, tip: u64, cap: u128) -> Block {
    let room = cap.saturating_sub(block.base_fee_per_gas.unwrap_or_default());
    let offered = tip.min(u64::try_from(room).unwrap_or(u64::MAX));
    let mut tipped = *block;
    tipped.rules.terms.priority_fee_wei = offered.max(block.rules.terms.priority_fee_wei);
    tipped
}

fn prices(block: &Block) -> Prices {
    let Rules { terms, storage, .. } = block.rules;
    Prices { terms, base_fee: block.base_fee_per_gas.unwrap_or_default(), storage }
}

fn certificate_cost(block: &Block) -> CertificateCost {
    prices(block).certificate_cost(block.rules.chain)
}

/// What a run pays in addition if it is alone in its slot, in wei.
#[must_use]
pub(crate) fn surcharge(block: &Block) -> U256 {
    U256::from(certificate_cost(block).surcharge(1)).saturating_mul(U256::from(least_fee(block)))
}

/// The cost in a full batch of a run that costs `alone` if it is alone, in wei.
#[must_use]
pub(crate) fn in_full_batch(block: &Block, alone: U256) -> U256 {
    let discount = U256::from(certificate_cost(block).discount(FULL_BATCH)) * U256::from(least_fee(block));
    alone.saturating_sub(surcharge(block)).saturating_sub(discount)
}

/// The typical cost of a lone run at the current fee, in wei: the measured gas of its calls plus the operation's overhead.
#[must_use]
pub(crate) fn run_cost(block: &Block, call_gas: u64, call_data: &[u8], paymaster: Option<&Paymaster>) -> U256 {
    let built = operation(block, call_gas, call_data, paymaster);
    let unused = built.verification_gas.saturating_sub(OVERHEAD_GAS);
    U256::from(built.gas().saturating_sub(unused))
        .saturating_mul(U256::from(least_fee(block)))
        .saturating_add(surcharge(block))
}

/// The maximum that one run can cost under a policy, in wei: all gas limits, at the highest fee that the policy allows.
#[must_use]
pub(crate) fn max_run_cost(
    block: &Block,
    call_gas: u64,
    fee: u128,
    call_data: Option<&[u8]>,
    paymaster: Option<&Paymaster>,
) -> U256 {
    let base_fee = fee.saturating_sub(block.rules.terms.priority_fee_wei.into());
    let at_cap = Block { base_fee_per_gas: Some(base_fee), ..*block };
    let built = operation(&at_cap, call_gas, call_data.unwrap_or(&[0; USUAL_DATA]), paymaster);
    U256::from(built.gas()).saturating_mul(U256::from(fee)).saturating_add(surcharge(&at_cap))
}

/// The number of runs that these funds pay for. Each run needs `prefund` at its start, and at least its cost.
#[must_use]
pub(crate) fn runs(funds: U256, run: U256, prefund: U256) -> U256 {
    match funds.checked_sub(prefund.max(run)) {
        None => U256::ZERO,
        Some(rest) => rest.checked_div(run).map_or(U256::MAX, |runs| runs.saturating_add(U256::ONE)),
    }
}

/// The funds that an operation needs: its gas limits, at the highest fee that it offers.
#[must_use]
pub(crate) fn prefund(block: &Block, call_gas: u64, call_data: &[u8], paymaster: Option<&Paymaster>) -> U256 {
    operation_prefund(&alone(block, with_margin(call_gas), call_data, paymaster))
}

/// What an operation counts against a session's daily fee limit, under a policy's cap on the fee per unit of gas.
#[must_use]
pub(crate) fn offered(
    block: &Block,
    call_gas: u64,
    call_data: &[u8],
    paymaster: Option<&Paymaster>,
    cap: U256,
) -> U256 {
    let operation = alone(block, with_margin(call_gas), call_data, paymaster);
    U256::from(operation.gas()) * U256::from(operation.max_fee).min(cap)
}

/// Reports that an account, or its paymaster, has less than an operation's prefund.
pub(crate) fn lacks_prefund(
    has: U256,
    needed: U256,
    paymaster: Option<Address>,
    entry_point: Address,
) -> Option<Diagnostic> {
    if has >= needed {
        return None;
    }
    let (payer, remedy) = match paymaster {
        Some(paymaster) => (format!("paymaster {paymaster}"), "Its owner must deposit for it"),
        None => ("the account".to_owned(), "Send it ether, or deposit for it"),
    };
    let message = format!(
        "{payer} cannot pay for gas: it has {}, and an operation needs {} at least",
        Amount(has),
        Amount(needed).rounded(),
    );
    let unfunded = Code::NoGasFunds.error(message).with("has_wei", has.to_string());
    let remedy = format!("{remedy} at the EntryPoint {entry_point}");
    Some(unfunded.with("needed_wei", needed.to_string()).remedy(Join::Sentence, remedy))
}

/// The funds that the EntryPoint takes before it runs an operation, which also count against a session's daily fee limit.
#[must_use]
pub(crate) fn lone_prefund(built: &Built) -> U256 {
    U256::from(prefunded_gas(built)) * U256::from(built.task.op.max_fee)
}

/// As [`lone_prefund`], for the smallest call of that operation's workflow, without a tip of its own.
pub(crate) fn least_prefund(built: &Built, block: &Block) -> U256 {
    let own = &built.task.op;
    let least = operation(block, with_margin(LEAST_CALL_GAS), &[], own.paymaster.as_ref());
    let surcharge = prefunded_gas(built) - own.gas();
    U256::from(least.gas().saturating_add(surcharge)) * U256::from(least.max_fee.min(own.max_fee))
}

/// An operation's gas limits, with the surcharge of a lone one.
pub(crate) fn prefunded_gas(built: &Built) -> u64 {
    built.task.op.gas().saturating_add(built.certificate.surcharge(1))
}

/// What an operation pays for a unit of gas at this block, with its own tip.
pub(crate) fn effective_fee(built: &Built, block: &Block) -> U256 {
    let operation = &built.task.op;
    U256::from(
        block.base_fee_per_gas.unwrap_or_default().saturating_add(operation.max_priority_fee).min(operation.max_fee),
    )
}

/// As [`operation`], with the surcharge of a lone one.
pub(crate) fn alone(block: &Block, call_gas: u64, call_data: &[u8], paymaster: Option<&Paymaster>) -> UserOperation {
    prices(block).lone_operation(block.rules.chain, call_gas, call_data, paymaster)
}

fn operation_prefund(operation: &UserOperation) -> U256 {
    U256::from(operation.gas()).saturating_mul(U256::from(operation.max_fee))
}

/// An operation as operators build it, without its account. It is the first one of its lane, which needs the most gas.
#[must_use]
pub(crate) fn operation(
    block: &Block,
    call_gas: u64,
    call_data: &[u8],
    paymaster: Option<&Paymaster>,
) -> UserOperation {
    prices(block).first_operation(call_gas, call_data, paymaster)
}

#[cfg(test)]
mod tests {
    use ditto_chain::StoragePrice;
    use ditto_protocol::terms::Terms;

    use super::*;

    fn block(rules: Rules) -> Block {
        Block { number: 1, hash: B256::ZERO, timestamp: 1, base_fee_per_gas: Some(1_000_000_000), rules }
    }

    #[test]
    fn a_run_needs_the_higher_of_its_prefund_and_its_cost() {
        let count = |funds: u64, prefund: u64| runs(U256::from(funds), U256::from(30), U256::from(prefund)).to::<u64>();
        assert_eq!([49, 50, 79, 80].map(|funds| count(funds, 50)), [0, 1, 1, 2]);
        assert_eq!([29, 30, 59, 60].map(|funds| count(funds, 10)), [0, 1, 1, 2]);
    }

    #[test]
    fn an_operation_costs_its_calls_plus_overhead() {
        let block = block(Rules::default());
        let data = [7; 100];
        assert!(least_fee(&block) > 1_000_000_000);
        let more = run_cost(&block, 40_000, &data, None) - run_cost(&block, 0, &[], None);
        assert_eq!(more, U256::from(41_600) * U256::from(least_fee(&block)));
        assert!(run_cost(&block, 0, &[], None) > more, "the fixed part costs more than a small call");
        assert!(
            prefund(&block, 40_000, &data, None) > run_cost(&block, 40_000, &data, None),
            "the prefund has a margin for limits and fees"
        );
    }

    #[test]
    fn typical_cost_matches_receipts_and_maximum_cost_follows_the_policy() {
        // A token transfer to an existing holder: the operation used 140,456 gas, 22,596 of it in the call.
        let block = block(Rules::default());
        let transfer = [7; 228];
        let usual = (run_cost(&block, 22_596, &transfer, None) - surcharge(&block)) / U256::from(least_fee(&block));
        assert!((140_456..165_000).contains(&usual.to::<u64>()), "{usual}");
        let most = max_run_cost(&block, 500_000, 1 << 30, Some(&transfer), None);
        assert_eq!(most, U256::from((500_000_u64 + 200_000 + 80_000 + 223_600 + 16 * 228) << 30));
        assert!(max_run_cost(&block, 500_000, 1 << 30, None, None) > most);
    }

    #[test]
    fn a_tip_raises_the_fee_up_to_the_cap() {
        let block = block(Rules::default());
        let fee = |tip, cap| least_fee(&with_tip(&block, tip, cap));
        assert_eq!(fee(40_000_000_000, u128::MAX), 41_000_000_000);
        assert_eq!(fee(40_000_000_000, 9_000_000_000), 9_000_000_000);
        assert_eq!(fee(1, u128::MAX), least_fee(&block));
    }

    #[test]
    fn the_prefund_covers_expensive_storage() {
        let gas = |storage| operation(&block(Rules { storage, ..Rules::default() }), 40_000, &[], None).gas();
        assert_eq!(gas(StoragePrice(110_020)) - gas(StoragePrice::CHEAP), 264_000);
    }

    #[test]
    fn the_prefund_covers_the_lone_surcharge() {
        let block = block(Rules::default());
        let limits = operation(&block, with_margin(40_000), &[], None).gas();
        assert_eq!(offered(&block, 40_000, &[], None, U256::ONE), U256::from(limits + 223_600));
    }

    #[test]
    fn the_last_run_needs_its_prefund() {
        let runs = |funds: u64| runs(U256::from(funds), U256::from(10), U256::from(35)).to::<u64>();
        assert_eq!([34, 35, 44, 45, 135].map(runs), [0, 1, 1, 2, 11]);
    }

    #[test]
    fn a_rollup_s_data_costs_too() {
        let rules = Rules::usual(8_453);
        let with_data_fee = Rules { terms: Terms { data_wei: 1_000_000_000_000, ..rules.terms }, ..rules };
        assert!(run_cost(&block(with_data_fee), 0, &[], None) > run_cost(&block(rules), 0, &[], None));
    }
}
