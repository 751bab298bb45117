//! The workflow model that operators and the authors' tools share.
//!
//! - [`registry`], [`curated`]: published workflows with their triggers and options, and the versions that curators announce;
//! - [`policy`]: the calls that a session allows;
//! - [`slot`], [`reads`]: the inputs of a run, and its cached chain reads;
//! - [`calls`]: the reads that execute several calls in order;
//! - [`feeds`]: signed values from outside the chain;
//! - [`operation`], [`dry_run`]: an operation's gas and fees, and executing it at the pin without sending it;
//! - [`state`]: the value that a run saves for later ones;
//! - [`history`]: the recorded results of runs.
//!
//! It links no JavaScript engine.

#![cfg_attr(not(any(test, target_family = "wasm")), warn(unused_crate_dependencies))]
#![warn(unreachable_pub)]
// WebAssembly leaves out the callers of many items. The native build reports those that nothing uses.
#![cfg_attr(target_family = "wasm", allow(unused))]

pub mod calls;
pub mod curated;
pub mod feeds;
pub mod governance;
pub mod history;
mod margin;
pub mod operation;
pub mod policy;
pub mod registry;
pub mod slot;
pub mod state;
mod trial;

cfg_select! {
    target_family = "wasm" => {
        #[path = "reads/answer.rs"]
        mod answer;
    }
    _ => {
        pub mod dry_run;
        pub mod reads;
        pub mod watching;
    }
}

pub use margin::with_margin;
pub use trial::{Metered, Trial, decode_revert};

/// Answers a script's read without a cache.
#[cfg(target_family = "wasm")]
pub async fn answer_read(
    node: &ditto_chain::Batcher,
    read: &ditto_sandbox_api::Read,
    pin: &ditto_protocol::proposal::Pin,
) -> Result<ditto_sandbox_api::ReadAnswer, ditto_chain::RpcError> {
    crate::answer::ask(node, read, pin).await
}
