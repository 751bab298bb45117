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
//!
//! Workers do not build operations, because one core of the operator can build more of them than a chain can include.
//! Work expires with its slot, so the messages need no JetStream. One run in 256 stays on the operator, and a worker
//! that completes no script is paused for ten slots.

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
