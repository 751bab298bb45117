//! Metrics of the RPC clients.

use metrics::{Unit, describe_counter, describe_gauge, describe_histogram};

pub fn describe() {
    describe_counter!(
        "ditto_rpc_requests_total",
        "JSON-RPC requests, those in a batch counted one by one, by chain and endpoint."
    );
    describe_counter!(
        "ditto_rpc_method_requests_total",
        "JSON-RPC requests, those in a batch counted one by one, by chain and method."
    );
    describe_counter!(
        "ditto_rpc_bytes_total",
        Unit::Bytes,
        "Bodies of JSON-RPC requests and of their answers, by chain and endpoint."
    );
    describe_counter!(
        "ditto_rpc_failures_total",
        "JSON-RPC batches without a valid response, by chain, endpoint and kind."
    );
    describe_counter!(
        "ditto_rpc_paced_total",
        "JSON-RPC batches that had to wait for a configured or learned rate limit, by chain and endpoint. ditto_rpc_seconds excludes that time."
    );
    describe_gauge!(
        "ditto_chain_subscribed",
        "1 while a subscription reports the chain's new blocks; 0 if they are only polled."
    );
    describe_gauge!(
        "ditto_chain_first_set_settling",
        "1 while a new network waits for its first operator set to take over."
    );
    describe_counter!("ditto_tx_bundles_total", "Bundles posted to block builders, by outcome.");
    for outcome in ["accepted", "failed"] {
        metrics::counter!("ditto_tx_bundles_total", "outcome" => outcome).increment(0);
    }
    describe_histogram!("ditto_rpc_seconds", Unit::Seconds, "Time of a JSON-RPC batch, by chain and endpoint.");
    describe_histogram!("ditto_rpc_batch_requests", "Requests in a JSON-RPC batch.");
    describe_counter!(
        "ditto_rpc_set_aside_total",
        "Pinned blocks for which an endpoint was set aside: it did not know them, or had another block."
    );
    describe_counter!(
        "ditto_rpc_pins_outvoted_total",
        "Pins that were taken from other endpoints because most of them had another block, by chain."
    );
    describe_gauge!(
        "ditto_rpc_endpoint_up",
        "1 while an endpoint answers; 0 until it first does, and after a failure; NaN when a reload has replaced it."
    );
    describe_counter!("ditto_evm_calls_total", "Calls at pins that ran in this process, by chain.");
    describe_counter!(
        "ditto_evm_repeated_total",
        "Calls that ran again in this process because state was missing, by chain."
    );
    describe_counter!(
        "ditto_evm_node_calls_total",
        "Calls by block hash that the node had to run, by chain and reason: the block is no recent pin (block), not all state came in time \
         (state), they were slow before (slow), or the local EVM does not support them."
    );
    describe_counter!(
        "ditto_evm_state_requests_total",
        "Requests for the state on which calls run in this process, by chain. ditto_rpc_requests_total includes them."
    );
    describe_counter!(
        "ditto_evm_compared_total",
        "Calls that ran both in this process and at the node, by chain and result: same, transient (a mismatch that \
         a repetition did not confirm) or different. After a different one, the node runs all."
    );
    describe_counter!("ditto_evm_proofs_refused_total", "Proofs of state that an endpoint did not serve, by chain.");
    describe_gauge!(
        "ditto_evm_unknown_rules",
        "1 while a chain runs calls by rules that this release does not know, as after a fork: the node runs all of them then."
    );
    describe_counter!(
        "ditto_evm_false_state_total",
        "State responses that contradict the block's header, by chain and endpoint. That endpoint is no longer used for state."
    );
    describe_gauge!("ditto_chain_head_number", "Number of the latest block seen, by chain.");
    describe_gauge!("ditto_chain_head_timestamp_seconds", Unit::Seconds, "Time of the latest block seen, by chain.");
}
