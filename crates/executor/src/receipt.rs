//! Reads a transaction's results from its receipt.

use alloy::primitives::{Address, U256};
use alloy::sol_types::SolEvent;
use ditto_chain::Receipt;

use crate::contracts::DittoEntryPoint::{
    DittoEntryPointCredited as Credited, DittoEntryPointExecutorPaid as Paid, DittoEntryPointGasUnpaid as Unpaid,
    DittoEntryPointPrefundRefused as Refused, DittoEntryPointTurnTakenOver as TakenOver,
    DittoEntryPointWorkflowFailed as Failed, DittoEntryPointWorkflowSuccess as Succeeded,
};
use crate::contracts::Workflow;
use crate::selection::Mined;

/// The result of a transaction.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct TxOutcome {
    pub reverted: bool,
    pub succeeded: Vec<Workflow>,
    pub failed: Vec<Workflow>,
    /// Workflows whose vaults refused to pay.
    pub refused: Vec<Workflow>,
    /// Wei that the entry point paid.
    pub earned: U256,
    /// Wei paid for the gas used.
    pub spent: U256,
}

impl TxOutcome {
    /// Reads the entry point's events.
    #[must_use]
    pub fn read(receipt: &Receipt, entry_point: Address) -> Self {
        let mut outcome = Self { reverted: receipt.status == 0, spent: receipt.fee(), ..Self::default() };
        for log in receipt.logs.iter().filter(|log| log.address() == entry_point) {
            let workflow = |vault, id| Workflow { vaultAddress: vault, workflowId: id };
            if let Ok(event) = Succeeded::decode_log_data(log.data()) {
                outcome.succeeded.push(workflow(event.vault, event.workflowId));
            } else if let Ok(event) = Failed::decode_log_data(log.data()) {
                outcome.failed.push(workflow(event.vault, event.workflowId));
            } else if let Ok(event) = Refused::decode_log_data(log.data()) {
                outcome.refused.push(workflow(event.vault, event.workflowId));
            } else if let Ok(event) = Paid::decode_log_data(log.data()) {
                outcome.earned += event.amount;
            }
        }
        outcome
    }
}

/// The number of turns that a transaction took over.
pub(crate) fn takeovers(receipt: &Receipt, entry_point: Address) -> u64 {
    let own = receipt.logs.iter().filter(|log| log.address() == entry_point);
    own.filter(|log| log.topic0() == Some(&TakenOver::SIGNATURE_HASH)).count() as u64
}

/// Reads which workflows succeeded, and which vaults wasted the executor's gas.
pub(crate) fn vault_results(receipt: &Receipt, entry_point: Address) -> Mined {
    let outcome = TxOutcome::read(receipt, entry_point);
    // A vault may refuse its refund, or use more gas than it pays for, as long as the fees cover that.
    let is_loss = outcome.earned < U256::from(receipt.gas_used) * U256::from(receipt.effective_gas_price);
    let mut mined = Mined { succeeded: outcome.succeeded, ..Mined::default() };
    for log in receipt.logs.iter().filter(|log| log.address() == entry_point) {
        let (vault, gas) = if let Ok(event) = Failed::decode_log_data(log.data()) {
            (event.vault, event.gasUsed)
        } else if let Ok(event) = Refused::decode_log_data(log.data()) {
            (event.vault, U256::ZERO)
        } else if is_loss && let Ok(event) = Unpaid::decode_log_data(log.data()) {
            (event.vault, event.gas)
        } else if is_loss && let Ok(event) = Credited::decode_log_data(log.data()) {
            (event.account, U256::ZERO)
        } else {
            continue;
        };
        *mined.incidents.entry(vault).or_default() += gas.saturating_to::<u64>();
    }
    mined
}
