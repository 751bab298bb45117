//! From votes to executed operations: collects votes, aggregates them into certificates, submits the certificates to
//! the chain, and confirms what became of every task.
//!
//! Two daemons run it: `ditto-aggregator`, and every operator that stands by for the aggregator. Each brings its own
//! p2p service, chain client and telemetry, and hands them to [`service`].
//!
//! Begin with [`pipeline`]: it reads like the diagram, and each stage is the module of its name: [`collect`], [`verify`],
//! [`aggregate`], [`submit`], [`confirm`]. Between them travel a [`batch::Batch`] and what was found out about it. Around
//! them are what the chain says of operators and quorum ([`governance`]), the durable [`ledger`] of what became of every
//! proposed task, and what is shown of it ([`report`]).
//!
//! It guarantees that only checked votes count; that exactly what was checked is submitted; that nothing is sent
//! before it is on disk; and that every task recorded as proposed ends exactly once, even after a crash.

pub mod aggregate;
pub mod ask;
pub mod bans;
pub mod batch;
pub mod claims;
pub mod collect;
pub mod config;
pub mod confirm;
pub mod evidence;
pub mod fee_check;
pub mod governance;
pub mod ledger;
pub mod pipeline;
pub mod refusals;
pub mod report;
pub mod service;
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
