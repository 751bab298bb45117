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

mod blocks;
mod config;
mod contracts;
mod log_search;
mod logs;
mod rpc;
pub mod storage_price;
mod wire;

pub use blocks::bisection::first_block_where;
pub use blocks::block_space::{BlockSpace, BlockUsage};
pub use blocks::block_time::{block_at, last_at};
pub use blocks::crowding::{CROWDED_PERCENT, is_crowded};
pub use blocks::head::Head;
pub use config::{CallsAt, ChainConfig, EvmConfig, RpcConfigError, RpcLimits};
pub use contracts::bindings;
pub use contracts::deployment::first_block;
pub use contracts::intent::Intent;
pub use contracts::known_code::released;
pub use contracts::outcomes::{OperationFailure, OperationOutcome, OutcomeDecoder, Rejection};
pub use contracts::refusals::{refusal_in_words, refusal_of_module};
pub use contracts::spent_words::{MAX_SPENT_WORDS, complete_spent_words, spent_words_call};
pub use contracts::submission::{decode_submission, is_submission};
pub use ditto_protocol::contracts::ContractsConfig;
pub use logs::log_probe::omits_logs;
pub use logs::old_state::call_at;
pub use logs::pager::{Page, Pager, page_blocks};
pub use rpc::hosted::{Host, hosted};
pub use storage_price::StoragePrice;
pub use wire::answers::{Header, Receipt, Simulated, Transaction};
pub use wire::eth_call::{BlockOverrides, EthCall, Simulation, StateOverrides};
pub use wire::log_filter::{LogEntry, LogFilter};
pub use wire::methods::{LATEST, at};
pub use wire::request::{Anchor, Answer, CALL_GAS, DRY_RUN_ORIGIN, Request, RpcError};
pub use wire::url::{RpcUrl, list as urls, optional_list as optional_urls};

cfg_select! {
    target_family = "wasm" => {
        pub use rpc::wasm_rpc::{Batcher, Rpc, StateReads, connect_with};
    }
    _ => {
        mod batcher;
        mod endpoint;
        mod evm;
        pub mod fuzz_api;
        mod metrics;

        pub use ditto_protocol::operators::Settling;

        pub use wire::http;
        pub use batcher::{Batcher, in_shared_requests};
        pub use contracts::call_sequence::{CallSequence, StepResult};
        pub use rpc::clients::Clients;
        pub use rpc::client::sharing::OtherUsers;
        pub use rpc::client::state_reads::StateReads;
        pub use evm::{OwnCalls, Sender, mirror};
        pub use rpc::gathering::Gathering;
        pub use blocks::heads::{Heads, head_arrival, next_opened, read_head, slot_opens, stall, subscribe_heads, unconfirmed_pin};
        pub use log_search::{LogPage, LogPager, batched_logs};
        // `self`, because a dependency has the same name.
        pub use self::metrics::describe;
        pub use wire::mock_transport::MockTransport;
        pub use wire::obstacle::Obstacle;
        pub use logs::outage::is_filters_fault;
        pub use logs::pruning::{has_pruned_logs, require_logs};
        pub use wire::reading::ContractCall;
        pub use contracts::registration::registration;
        pub use contracts::routine::{routine_call, routine_calls, routine_read, routine_reads};
        pub use rpc::client::{Rpc, delivery_time, is_congested, is_throttled, obstacle, round_trip, yield_to_due_work};
        pub use contracts::rules::task_rule;
        pub use contracts::sets::{SetError, SetReader, TakesOver};
        pub use blocks::stall::Stall;
    }
}
