//! Checks for wasted submissions to the AttestationCenter.

use alloy::consensus::Transaction;
use alloy::network::TransactionResponse;
use alloy::providers::Provider;
use alloy::sol_types::{SolCall, SolEvent};
use ditto_chain::bindings::EntryPoint::UserOperationEvent;
use ditto_chain::bindings::attestation_center::AttestationCenter::{TaskRejected, submitCall};
use ditto_chain::bindings::hook::DittoHook::OperationFailed;
use ditto_devnet::setup::Network;

/// The state may change between sending and mining: one in this many transactions or operations may execute nothing.
const WASTED_ONE_IN: usize = 10;
/// Most gas that a transaction may cost its submitter beyond the accounts' payments: the certificate, when it has a
/// single operation.
const LOST_GAS: u64 = 200_000;

/// All submissions together.
#[derive(Debug, Default)]
struct Sum {
    transactions: usize,
    /// Those that executed nothing, and among them those that only recorded rejections.
    idle: usize,
    only_rejected: usize,
    /// Executed operations, and those that the EntryPoint refused: the submitter pays for them.
    executed: usize,
    refused: usize,
    /// Gas that the accounts did not pay for.
    lost_gas: u64,
}

/// The problems of all submissions so far.
pub async fn wasted(network: &Network) -> Vec<String> {
    let (provider, center) = (&network.chain.provider, network.contracts.attestation_center);
    let mut sum = Sum::default();
    for block in 0..=provider.get_block_number().await.unwrap() {
        let full = provider.get_block_by_number(block.into()).full().await.unwrap().unwrap();
        for transaction in full.transactions.into_transactions().filter(|sent| sent.to() == Some(center)) {
            // Governance's transactions go to this contract too.
            if !transaction.input().starts_with(&submitCall::SELECTOR) {
                continue;
            }
            let receipt = provider.get_transaction_receipt(transaction.tx_hash()).await.unwrap().unwrap();
            let (mut executed, mut came_back, mut rejected) = (0, 0, 0);
            for log in receipt.logs() {
                if let Ok(event) = UserOperationEvent::decode_log(&log.inner) {
                    came_back += event.actualGasUsed.saturating_to::<u64>();
                    executed += 1;
                }
                sum.refused += usize::from(OperationFailed::decode_log(&log.inner).is_ok());
                rejected += usize::from(TaskRejected::decode_log(&log.inner).is_ok());
            }
            sum.transactions += 1;
            sum.executed += executed;
            sum.idle += usize::from(executed == 0);
            sum.only_rejected += usize::from(executed == 0 && rejected > 0);
            sum.lost_gas += receipt.gas_used.saturating_sub(came_back);
        }
    }
    println!("{sum:?}");
    let bound = LOST_GAS * sum.transactions as u64;
    let wrongs = [
        (sum.transactions == 0, "nobody submitted anything".to_owned()),
        // They cost almost nothing next to a certificate's approvals.
        (sum.only_rejected > 0, format!("{} transactions only rejected, which settles nothing", sum.only_rejected)),
        (WASTED_ONE_IN * sum.idle > sum.transactions, format!("{} transactions executed nothing", sum.idle)),
        (WASTED_ONE_IN * sum.refused > sum.executed, format!("the EntryPoint refused {} operations", sum.refused)),
        (sum.lost_gas > bound, format!("submitters lost {} gas; {bound} is the certificates' price", sum.lost_gas)),
    ];
    wrongs.into_iter().filter(|(is, _)| *is).map(|(_, wrong)| wrong).collect()
}
