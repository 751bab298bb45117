//! Access to the chains: contract bindings, JSON-RPC, heads and pins, operator sets.
//!
//! Everything that operators must agree on is read at a *pin*: the last block at or before a slot's start minus a
//! lag, which every node computes for itself ([`Heads::pin`]). Reads are sent to endpoints in JSON-RPC batches
//! ([`Batcher`], [`Rpc`]). A call that reverts returns its revert data, never a client's error text. With several
//! endpoints per chain, all answers of a slot are about the block that most endpoints have ([`Rpc::agree`]).

#![warn(unreachable_pub)]

mod batcher;
mod behind;
pub mod bindings;
mod cadence;
mod chain_id_check;
mod clients;
mod config;
mod deployment;
mod endpoint;
mod endpoint_watch;
mod endpoints;
mod evm;
#[doc(hidden)]
pub mod fuzz_api;
mod gathering;
mod head;
mod headers;
mod heads;
mod health;
pub mod http;
mod jsonrpc;
mod log_reader;
mod logs;
mod meters;
mod metrics;
mod mock_transport;
mod outcomes;
mod priority_queues;
mod refused;
mod registration;
mod released;
mod released_code;
mod request;
mod rpc;
mod rules;
mod sets;
mod slow;
mod stall;
#[doc(hidden)]
pub mod storage_price;
mod subscription;
mod url;

pub use ditto_protocol::contracts::ContractsConfig;
pub use ditto_protocol::operators::Settling;

pub use batcher::Batcher;
pub use clients::Clients;
pub use config::{CallsAt, ChainConfig, EvmConfig, RpcConfigError, RpcLimits};
pub use deployment::first_block;
pub use evm::{OwnCalls, Sender, mirror};
pub use gathering::Gathering;
pub use heads::{Head, Heads, stall};
pub use log_reader::{LogPage, LogPager};
pub use logs::{LogEntry, LogFilter};
pub use metrics::describe;
pub use mock_transport::MockTransport;
pub use outcomes::{OperationFailure, OperationOutcome, OutcomeDecoder, Rejection};
pub use request::{Anchor, Answer, CALL_GAS, Request, RpcError, at};
pub use rpc::Rpc;
pub use rules::task_rule;
pub use sets::{SetError, SetReader, TakesOver};
pub use stall::Stall;
pub use storage_price::StoragePrice;
pub use url::{RpcUrl, list as urls};

/// For the other crates of this repository. No release promises these items.
#[doc(hidden)]
pub mod internal {
    pub use crate::heads::{read_head, subscribe_heads, unconfirmed_pin};
    pub use crate::registration::registration;
    pub use crate::released_code::released;
    pub use crate::url::optional_list as optional_urls;
}

// Released names.
#[doc(hidden)]
pub use {heads::stall as still, mock_transport::MockTransport as Played, stall::Stall as Still};
