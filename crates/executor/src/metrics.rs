//! Descriptions of the executor's metrics.

use metrics::{counter, describe_counter, describe_gauge};
use strum::VariantNames;

use crate::flight::Purpose;
use crate::turn::RESULTS;

/// Describes all metrics, and exports the counters from the start.
pub fn describe() {
    describe_gauge!("ditto_executor_on_duty", "1 while this executor is on duty at the DittoEntryPoint.");
    describe_gauge!("ditto_executor_epoch", "The DittoEntryPoint's epoch.");
    describe_gauge!(
        "ditto_executor_epoch_overdue_slots",
        "Slots since the DittoEntryPoint's epoch should have been followed by the next one; 0 before that."
    );
    describe_counter!(
        "ditto_executor_turns_total",
        "This executor's turns, by result: ran (a transaction landed), nothing_due, or missed (a workflow was due or no search finished, and nothing landed)."
    );
    describe_gauge!(
        "ditto_executor_hindered",
        "1 while a cause keeps this executor from running due workflows, or made it miss its last turn; by reason and signer."
    );
    describe_gauge!("ditto_executor_workflows", "Active workflows at the DittoEntryPoint.");
    describe_gauge!("ditto_executor_balance_wei", "Balance of the executor's signer, in wei.");
    describe_counter!("ditto_executor_transactions_total", "Transactions sent, by purpose, replacements included.");
    describe_counter!("ditto_executor_runs_total", "Workflows in confirmed transactions, by result.");
    describe_counter!("ditto_executor_takeovers_total", "Turns of other executors that this one has taken over.");
    describe_counter!("ditto_executor_earned_gwei_total", "Gwei that vaults paid for confirmed runs.");
    describe_counter!("ditto_executor_spent_gwei_total", "Gwei that confirmed transactions cost.");
    for result in RESULTS {
        counter!("ditto_executor_turns_total", "result" => result).increment(0);
    }
    for &purpose in Purpose::VARIANTS {
        counter!("ditto_executor_transactions_total", "purpose" => purpose).increment(0);
    }
    for result in ["succeeded", "failed", "refused"] {
        counter!("ditto_executor_runs_total", "result" => result).increment(0);
    }
    counter!("ditto_executor_takeovers_total").increment(0);
    counter!("ditto_executor_earned_gwei_total").increment(0);
    counter!("ditto_executor_spent_gwei_total").increment(0);
}
