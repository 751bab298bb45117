//! From votes to executed operations: collects votes, aggregates them into certificates, submits the certificates to
//! the chain, and confirms the outcome of every task.
//!
//! Two daemons run it: `ditto-aggregator`, and every operator that stands by for the aggregator. Each brings its own
//! p2p service, chain client and telemetry, and hands them to [`service`].
//!
//! Start with [`pipeline`], which wires the stages together. Each stage has its own module: [`collect`], [`verify`],
//! [`aggregate`], [`submit`], [`confirm`]. They pass along a [`batch::Batch`] and their results for it. [`governance`]
//! reads the operator sets and the quorum rule from the chain, the [`ledger`] persists the state of every proposed
//! task, and [`report`] produces metrics, logs and status.
//!
//! Guarantees: only verified votes count; exactly the verified sum is submitted; nothing is sent before it is on disk;
//! and every task recorded as proposed ends exactly once, even after a crash.

#![cfg_attr(not(test), warn(unused_crate_dependencies))]

pub mod aggregate;
pub mod ask;
pub mod bans;
pub mod batch;
pub mod block_space;
mod block_times;
mod challenge;
pub mod claims;
pub mod collect;
pub mod config;
pub mod confirm;
pub mod contracts_check;
pub mod edition_check;
pub mod evidence;
pub mod fee_check;
pub mod governance;
mod latency_check;
pub mod ledger;
pub mod pipeline;
pub mod report;
pub mod service;
pub mod signer_check;
pub mod signer_selection;
pub mod submit;
pub mod task_state;
pub mod tx;
pub mod verify;
pub mod vote_metrics;
pub mod votes;

#[cfg(test)]
mod simulator;
#[cfg(test)]
mod testing;

pub use challenge::budget::ChallengesConfig;
pub use challenge::challenger::{Answer, Challenger, Reason};
pub use challenge::slasher::{L1Proof, SlasherClient};
pub use challenge::watcher::Watcher;
pub use latency_check::{Role, examine as examine_latency, with_announced_builders};
