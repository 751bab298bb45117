//! Simulation workers: processes without keys that find out which due scripts return nothing.
//!
//! ```text
//!   plan ─► Fleet ── pins, workflow ids ──► NATS ──► service ─► runner ─► sandbox, own RPC node
//!             ▲                                                    │
//!             ╰───────────── idle, or to be run locally ───────────╯
//! ```
//!
//! No message has room for calls, so every operation comes from the operator's own run. [`Fleet`] is the operator's end,
//! with the `roster` of workers and the rule by which to `assign` them scripts. [`service`] is the worker's end.

mod assign;
pub mod broker;
mod fleet;
mod roster;
mod runner;
pub mod service;
pub mod wire;

pub use assign::mix;
pub use fleet::Fleet;
pub use roster::describe;
