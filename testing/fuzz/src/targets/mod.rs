//! The targets. Each has `examples`, which returns valid inputs to start from, and `run`, which must accept any
//! input.

pub mod config_layers;
pub mod core_batch;
pub mod core_keys;
pub mod core_split;
pub mod core_vote;
pub mod document;
pub mod evidence;
pub mod journal;
pub mod ledger_records;
pub mod node_answers;
pub mod p2p_messages;
pub mod revert_reasons;
pub mod sandbox_host;
pub mod sandbox_messages;
pub mod sandbox_reads;
pub mod sandbox_sdk;
pub mod sandbox_source;
pub mod stake_vote;
pub mod triggers;
