//! Answers `eth_call` in the process, on `revm`, with the same bytes as the chain's node at that block.
//!
//! ```text
//!   params of eth_call ─► Call ─┐
//!   the block's header ─► Block ┼─► call() ─► Returned, Reverted   the answer
//!   chain and fork     ─► Rules ┤             Lacks                the state to fetch before trying again
//!   accounts and slots ─► State ┘             Elsewhere            only the node can answer this one
//! ```
//!
//! The engine fetches nothing; it runs on the caller's state. It treats missing entries as empty, continues, and lists
//! them all. If they turn out to be empty on the chain, the result stands.
//!
//! The answer is a function of call, header, rules and state alone, so every operator gets the same one. Where it would
//! depend on anything else, [`Outcome::Elsewhere`] says so, and the node answers, as it does for operators without this
//! engine. Time and memory are bounded by the call's gas and by [`Limits`].

#![cfg_attr(not(test), warn(unused_crate_dependencies))]

mod block;
mod engine;
mod gas_profile;
mod inputs;
mod native;
mod outcome;
mod probe;
mod request;
mod rules;
mod state;
mod trace;
mod view;

pub use block::Block;
pub use engine::{call, call_with_gas_profile, trace};
pub use gas_profile::GasProfile;
pub use outcome::{Elsewhere, Limits, Outcome};
pub use probe::{EmptyState, probe};
pub use request::{Call, Override, Storage};
pub use rules::{Fork, Rules};
pub use state::{Account, Code, State, StateKey};
pub use trace::{End, Step};
