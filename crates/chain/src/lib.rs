//! Access to the chains: contract bindings, JSON-RPC, heads and pins, operator sets.
//!
//! Everything that operators must agree on is read at a *pin*: the last block at or before a slot's start minus a
//! lag, which every node computes for itself ([`Heads::pin`]). Reads are sent to endpoints in JSON-RPC batches
//! ([`Batcher`], [`Rpc`]). A call that reverts returns its revert data, never a client's error text. With several
//! endpoints per chain, all answers of a slot are about the block that most endpoints have ([`Rpc::agree`]).

#![cfg_attr(not(test), warn(unused_crate_dependencies))]
#![warn(unreachable_pub)]
// WebAssembly leaves out the callers of many items. The native build reports those that nothing uses.
#![cfg_attr(target_family = "wasm", allow(unused))]

#[cfg(not(target_family = "wasm"))]
mod arrivals;
mod ask;
#[cfg(not(target_family = "wasm"))]
mod batcher;
#[cfg(not(target_family = "wasm"))]
mod behind;
pub mod bindings;
mod block_space;
mod block_time;
#[cfg(not(target_family = "wasm"))]
mod cadence;
#[cfg(not(target_family = "wasm"))]
mod call_sequence;
#[cfg(not(target_family = "wasm"))]
mod chain_id_check;
#[cfg(not(target_family = "wasm"))]
mod clients;
mod config;
mod crowding;
mod deployment;
#[cfg(not(target_family = "wasm"))]
mod endpoint;
#[cfg(not(target_family = "wasm"))]
mod endpoint_watch;
#[cfg(not(target_family = "wasm"))]
mod endpoints;
#[cfg(not(target_family = "wasm"))]
mod evm;
#[cfg(not(target_family = "wasm"))]
#[doc(hidden)]
pub mod fuzz_api;
#[cfg(not(target_family = "wasm"))]
mod gathering;
mod head;
#[cfg(not(target_family = "wasm"))]
mod headers;
#[cfg(not(target_family = "wasm"))]
mod heads;
#[cfg(not(target_family = "wasm"))]
mod health;
mod hosted;
#[cfg(not(target_family = "wasm"))]
pub mod http;
mod intent;
mod jsonrpc;
#[cfg(not(target_family = "wasm"))]
mod log_reader;
mod log_search;
mod logs;
#[cfg(not(target_family = "wasm"))]
mod meters;
#[cfg(not(target_family = "wasm"))]
mod metrics;
#[cfg(not(target_family = "wasm"))]
mod mock_transport;
mod node_error;
#[cfg(not(target_family = "wasm"))]
mod obstacle;
mod old_state;
#[cfg(not(target_family = "wasm"))]
mod outage;
mod outcomes;
mod page_size;
mod pager;
#[cfg(not(target_family = "wasm"))]
mod priority_queues;
#[cfg(not(target_family = "wasm"))]
mod pruning;
#[cfg(not(target_family = "wasm"))]
mod reading;
mod refusals;
mod refused;
#[cfg(not(target_family = "wasm"))]
mod registration;
#[cfg(not(target_family = "wasm"))]
mod released;
mod released_code;
mod request;
#[cfg(not(target_family = "wasm"))]
mod routine;
#[cfg(not(target_family = "wasm"))]
mod rpc;
#[cfg(not(target_family = "wasm"))]
mod rules;
#[cfg(not(target_family = "wasm"))]
mod sets;
#[cfg(not(target_family = "wasm"))]
mod slow;
mod spent_words;
#[cfg(not(target_family = "wasm"))]
mod stall;
#[doc(hidden)]
pub mod storage_price;
#[cfg(not(target_family = "wasm"))]
mod subscription;
mod url;
#[cfg(target_family = "wasm")]
mod wasm_rpc;

pub use ditto_protocol::contracts::ContractsConfig;

pub use config::{CallsAt, ChainConfig, EvmConfig, RpcConfigError, RpcLimits};
pub use deployment::first_block;
pub use head::Head;
pub use logs::{LogEntry, LogFilter};
pub use outcomes::{OperationFailure, OperationOutcome, OutcomeDecoder, Rejection};
pub use request::{Anchor, Answer, CALL_GAS, Request, RpcError, at};
pub use storage_price::StoragePrice;
pub use url::{RpcUrl, list as urls};
#[cfg(target_family = "wasm")]
pub use wasm_rpc::{Batcher, Rpc};
#[cfg(not(target_family = "wasm"))]
pub use {
    batcher::Batcher,
    clients::Clients,
    ditto_protocol::operators::Settling,
    evm::{OwnCalls, Sender, mirror},
    gathering::Gathering,
    heads::{Heads, stall},
    log_search::{LogPage, LogPager},
    metrics::describe,
    mock_transport::MockTransport,
    rpc::Rpc,
    rules::task_rule,
    sets::{SetError, SetReader, TakesOver},
    stall::Stall,
};

/// For the other crates of this repository. No release promises these items.
#[doc(hidden)]
pub mod internal {
    pub use crate::block_space::{BlockSpace, BlockUsage};
    pub use crate::block_time::{DatedBlock, block_at, last_at};
    pub use crate::crowding::{CROWDED_PERCENT, is_crowded};
    pub use crate::hosted::{Host, hosted};
    pub use crate::intent::Intent;
    pub use crate::old_state::call_at;
    pub use crate::pager::{Page, Pager, page_blocks};
    pub use crate::refusals::{refusal_in_words, refusal_of_module};
    pub use crate::released_code::released;
    pub use crate::spent_words::{MAX_SPENT_WORDS, complete_spent_words, spent_words_call};
    pub use crate::url::optional_list as optional_urls;
    #[cfg(target_family = "wasm")]
    pub use crate::wasm_rpc::connect_with;
    #[cfg(not(target_family = "wasm"))]
    pub use crate::{
        batcher::in_shared_requests,
        call_sequence::{CallSequence, StepResult},
        heads::{head_arrival, next_opened, read_head, slot_opens, subscribe_heads, unconfirmed_pin},
        log_search::batched_logs,
        obstacle::Obstacle,
        outage::is_filters_fault,
        pruning::{has_pruned_logs, require_logs},
        reading::ContractCall,
        registration::registration,
        routine::{routine_call, routine_calls, routine_read, routine_reads},
        rpc::{is_congested, is_waiting_for_rate, obstacle, round_trip, yield_to_due_work},
    };
}

// Released names.
#[cfg(not(target_family = "wasm"))]
#[doc(hidden)]
pub use {heads::stall as still, mock_transport::MockTransport as Played, stall::Stall as Still};
