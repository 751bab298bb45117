//! Costs and income of submissions, read from the receipts of this account's transactions.
//!
//! A transaction's fee is its gas times the price paid, tip included. Rollups also charge for publishing its data
//! on Ethereum: OP stack chains in the receipt's `l1Fee`; Arbitrum includes it in the gas, as `gasUsedForL1`. The
//! income is the fees that the EntryPoint charges the accounts and pays to its caller, the submitter.

use alloy::primitives::{Address, U256};
use alloy::sol_types::SolEvent;
use ditto_chain::Receipt;
use ditto_chain::bindings::EntryPoint;
use ditto_stake::bindings::treasury::Rewards::Funded;
use metrics::{Unit, counter, describe_counter};

const COST: &str = "ditto_aggregator_submission_cost_gwei_total";
const EARNED: &str = "ditto_aggregator_submission_earned_gwei_total";

/// Cost and income of one transaction, in wei.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Costs {
    /// Cost of its execution.
    pub execution: u128,
    /// Cost of publishing its data on another chain.
    pub data: u128,
    /// Fees paid by its operations.
    pub earned: u128,
}

impl Costs {
    /// Reads a receipt.
    #[must_use]
    pub fn of(receipt: &Receipt, entry_point: Address) -> Self {
        let price = receipt.effective_gas_price;
        let data_gas = receipt.gas_used_for_l1.unwrap_or_default().min(receipt.gas_used);
        let events = receipt
            .logs
            .iter()
            .filter(|log| log.address() == entry_point)
            .filter_map(|log| EntryPoint::UserOperationEvent::decode_log_data(log.data()).ok());
        let earned = events.fold(U256::ZERO, |sum, event| sum.saturating_add(event.actualGasCost));
        Self {
            execution: price.saturating_mul(u128::from(receipt.gas_used - data_gas)),
            data: price.saturating_mul(u128::from(data_gas)).saturating_add(receipt.l1_fee.unwrap_or_default()),
            earned: earned.saturating_to(),
        }
    }

    /// Adds it to the chain's totals.
    pub fn count(&self, chain: u64) {
        counter!(COST, "chain" => chain.to_string(), "part" => "execution").increment(gwei(self.execution));
        counter!(COST, "chain" => chain.to_string(), "part" => "data").increment(gwei(self.data));
        counter!(EARNED, "chain" => chain.to_string()).increment(gwei(self.earned));
    }
}

/// Adds the service fee that a transaction paid to the chain's costs.
pub(crate) fn count_service_fee(receipt: &Receipt, entry_point: Address, chain: u64) {
    let wei = service_fee(receipt, entry_point);
    counter!(COST, "chain" => chain.to_string(), "part" => "service_fee").increment(gwei(wei));
}

/// The hook pays the fee after the last operation. An operation's own calls could imitate the event.
fn service_fee(receipt: &Receipt, entry_point: Address) -> u128 {
    let after_operations = receipt.logs.iter().rev().take_while(|log| log.address() != entry_point);
    let payments = after_operations.filter_map(|log| Funded::decode_log_data(log.data()).ok());
    payments.fold(U256::ZERO, |sum, paid| sum.saturating_add(paid.amount)).saturating_to()
}

/// In wei, a counter of 64 bits would overflow after 18 ether.
fn gwei(wei: u128) -> u64 {
    u64::try_from(wei / 1_000_000_000).unwrap_or(u64::MAX)
}

/// Describes the metrics.
pub fn describe() {
    describe_counter!(
        COST,
        Unit::Count,
        "Cost of mined submissions, in gwei: execution including the tip, a rollup's data fee, and the service fee."
    );
    describe_counter!(EARNED, Unit::Count, "Fees that operations paid for mined submissions, in gwei.");
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used)]
    use super::*;
    use serde_json::json;

    fn receipt(more: &serde_json::Value) -> Receipt {
        let operation = EntryPoint::UserOperationEvent {
            userOpHash: Default::default(),
            sender: Address::ZERO,
            paymaster: Address::ZERO,
            nonce: U256::ZERO,
            success: false,
            actualGasCost: U256::from(30_000),
            actualGasUsed: U256::ZERO,
        };
        let event = operation.encode_log_data();
        let log = |address: Address| {
            json!({ "address": address, "topics": event.topics(), "data": event.data,
                "transactionHash": alloy::primitives::B256::ZERO })
        };
        let paid = Address::repeat_byte(2);
        let mut receipt = json!({
            "transactionHash": alloy::primitives::B256::ZERO, "blockNumber": "0x1", "status": "0x1", "gasUsed": "0x3e8",
            "effectiveGasPrice": "0x64", "logs": [log(paid), log(Address::repeat_byte(7)), log(paid)],
        });
        receipt.as_object_mut().unwrap().extend(more.as_object().unwrap().clone());
        serde_json::from_value(receipt).unwrap()
    }

    #[test]
    fn only_the_service_fee_after_the_operations_counts() {
        let mut receipt = receipt(&json!({}));
        let funded = |amount: u64| {
            let event = Funded { from: Address::ZERO, amount: U256::from(amount) }.encode_log_data();
            let mut log = receipt.logs[1].clone();
            log.inner.data = event;
            log
        };
        let imitated = funded(1_000);
        let paid = funded(7);
        receipt.logs.insert(1, imitated);
        assert_eq!(service_fee(&receipt, Address::repeat_byte(2)), 0);
        receipt.logs.push(paid);
        assert_eq!(service_fee(&receipt, Address::repeat_byte(2)), 7);
    }

    /// The fields are those of geth, op-geth (Base) and nitro (Arbitrum).
    #[test]
    fn rollup_data_fees_are_read_from_each_receipt_format() {
        let of = |more| Costs::of(&receipt(&more), Address::repeat_byte(2));
        let earned = 60_000;
        assert_eq!(of(json!({})), Costs { execution: 100_000, data: 0, earned });
        assert_eq!(of(json!({ "l1Fee": "0x1388" })), Costs { execution: 100_000, data: 5_000, earned });
        assert_eq!(of(json!({ "gasUsedForL1": "0xc8" })), Costs { execution: 80_000, data: 20_000, earned });
        assert_eq!(of(json!({ "l1Fee": null })), of(json!({})));
    }
}
