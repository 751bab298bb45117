//! Access to the chains: contract bindings, JSON-RPC, heads and pins, operator sets.
//!
//! Everything that operators must agree on is read at a *pin*: the last block at or before a slot's start minus a
//! lag, which every node computes for itself ([`Heads::pin`]). Reads are sent to endpoints in JSON-RPC batches
//! ([`Batcher`], [`Rpc`]). A call that reverts returns its revert data, never a client's error text. With several
//! endpoints per chain, all answers of a slot are about the block that most endpoints have ([`Rpc::agree`]). Where answers
//! decide runs, each proves that it comes from that block's state ([`Rpc::with_block_proofs`]).

#![cfg_attr(not(any(test, target_family = "wasm")), warn(unused_crate_dependencies))]
#![warn(unreachable_pub)]
// WebAssembly leaves out the callers of many items. The native build reports those that nothing uses.
#![cfg_attr(target_family = "wasm", allow(unused))]

mod answers;
mod ask;
pub mod bindings;
mod block_space;
mod block_time;
mod config;
mod crowding;
mod deployment;
mod eth_call;
mod head;
mod hosted;
mod intent;
mod jsonrpc;
mod known_code;
mod log_probe;
mod log_search;
mod logs;
mod methods;
mod node_error;
mod old_state;
mod outcomes;
mod page_size;
mod pager;
mod refusals;
mod refused;
mod request;
mod spent_words;
pub mod storage_price;
mod submission;
mod url;

pub use ditto_protocol::contracts::ContractsConfig;

pub use answers::{Header, Receipt, Simulated, Transaction};
pub use block_space::{BlockSpace, BlockUsage};
pub use block_time::{block_at, last_at};
pub use config::{CallsAt, ChainConfig, EvmConfig, RpcConfigError, RpcLimits};
pub use crowding::{CROWDED_PERCENT, is_crowded};
pub use deployment::first_block;
pub use eth_call::{BlockOverrides, EthCall, Simulation, StateOverrides};
pub use head::Head;
pub use hosted::{Host, hosted};
pub use intent::Intent;
pub use known_code::released;
pub use log_probe::omits_logs;
pub use logs::{LogEntry, LogFilter};
pub use methods::{LATEST, at};
pub use old_state::call_at;
pub use outcomes::{OperationFailure, OperationOutcome, OutcomeDecoder, Rejection};
pub use pager::{Page, Pager, page_blocks};
pub use refusals::{refusal_in_words, refusal_of_module};
pub use request::{Anchor, Answer, CALL_GAS, DRY_RUN_ORIGIN, Request, RpcError};
pub use spent_words::{MAX_SPENT_WORDS, complete_spent_words, spent_words_call};
pub use storage_price::StoragePrice;
pub use submission::{decode_submission, is_submission};
pub use url::{RpcUrl, list as urls, optional_list as optional_urls};

cfg_select! {
    target_family = "wasm" => {
        mod wasm_rpc;

        pub use wasm_rpc::{Batcher, Rpc, connect_with};
    }
    _ => {
        mod arrivals;
        mod batcher;
        mod behind;
        mod block_proof;
        mod cadence;
        mod call_sequence;
        mod chain_id_check;
        mod clients;
        mod endpoint;
        mod endpoint_watch;
        mod endpoints;
        mod evm;
        pub mod fuzz_api;
        mod gathering;
        mod headers;
        mod heads;
        mod health;
        pub mod http;
        mod log_reader;
        mod meters;
        mod metrics;
        mod mock_transport;
        mod obstacle;
        mod outage;
        mod priority_queues;
        mod pruning;
        mod reading;
        mod registration;
        mod routine;
        mod rpc;
        mod rules;
        mod sets;
        mod slow;
        mod stall;
        mod state_calls;
        mod subscription;

        pub use ditto_protocol::operators::Settling;

        pub use batcher::{Batcher, in_shared_requests};
        pub use call_sequence::{CallSequence, StepResult};
        pub use clients::Clients;
        pub use evm::{OwnCalls, Sender, mirror};
        pub use gathering::Gathering;
        pub use heads::{Heads, head_arrival, next_opened, read_head, slot_opens, stall, subscribe_heads, unconfirmed_pin};
        pub use log_search::{LogPage, LogPager, batched_logs};
        // `self`, because a dependency has the same name.
        pub use self::metrics::describe;
        pub use mock_transport::MockTransport;
        pub use obstacle::Obstacle;
        pub use outage::is_filters_fault;
        pub use pruning::{has_pruned_logs, require_logs};
        pub use reading::ContractCall;
        pub use registration::registration;
        pub use routine::{routine_call, routine_calls, routine_read, routine_reads};
        pub use rpc::{Rpc, delivery_time, is_congested, is_throttled, obstacle, round_trip, yield_to_due_work};
        pub use rules::task_rule;
        pub use sets::{SetError, SetReader, TakesOver};
        pub use stall::Stall;
    }
}
