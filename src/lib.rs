//! The Ditto operator.
//!
//! In every slot, an operator finds the due workflows and runs their TypeScript in a sandbox at pinned blocks. It
//! converts the returned calls into ERC-4337 operations, and proposes these if it is the slot's performer. It
//! compares others' proposals with its own results, and signs votes on them. Start reading with [`pipeline`];
//! [`node`] creates all parts of an operator.

pub mod activation;
pub mod agreement;
pub mod attention;
pub mod attest;
pub mod build;
mod capacity;
pub mod challenges;
pub mod checks;
pub mod commands;
pub mod config;
pub mod costs;
pub mod engines;
pub mod gate;
pub mod gossip;
pub mod history;
pub mod income;
pub mod ingest;
pub mod keyring;
pub mod load_control;
pub mod messages;
pub mod metrics;
pub mod node;
pub mod offers;
pub mod performances;
pub mod pipeline;
pub mod propose;
pub mod quota;
mod released;
pub mod simulate;
pub mod slashing_protection;
pub mod slot_stats;
pub mod stake;
pub mod standby;
pub mod status;
pub mod transactions;
pub mod turns;
pub mod vaults;

#[doc(hidden)]
pub use released::{
    apart, arguments, author_api, authors, board, check, curated, doctor, document, dry_run, keys, neighbour, policy,
    reads, registry, rules, run, signer, slot, source, terminal, top, twin, workflow,
};

#[cfg(test)]
mod fuzzed_tests;
