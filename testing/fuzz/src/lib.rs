//! Shared by the fuzz targets: seeds, and the private parts of other crates that they need.
//!
//! The sandbox's protocol is private to its crate, and the crate links a JavaScript engine that is useless here. So
//! its files are included by path, under the names that they use for each other. Nothing is copied.
#![allow(dead_code, unused_imports)]

#[path = "../../../crates/sandbox-api/src/edition.rs"]
pub mod edition;
#[path = "../../../crates/sandbox-api/src/event.rs"]
pub mod event;
#[path = "../../../crates/sandbox/src/frame.rs"]
pub mod frame;
#[path = "../../../crates/sandbox-api/src/job.rs"]
pub mod job;
#[path = "../../../crates/sandbox-api/src/limits.rs"]
pub mod limits;
#[path = "../../../crates/sandbox/src/message.rs"]
pub mod message;
#[path = "../../../crates/sandbox-api/src/outcome.rs"]
pub mod outcome;
#[path = "../../../crates/sandbox-api/src/read.rs"]
pub mod read;

pub mod host;

pub mod engine;

// The operator's files refer to the sandbox by this name.
extern crate self as ditto_sandbox;
pub use job::ReadAnswer;
pub use outcome::Call;
pub use read::{LOG_ALTERNATIVES, Read};

pub mod registry;

#[path = "../../../crates/workflow/src/policy/mod.rs"]
pub mod policy;

#[path = "../../../crates/author/src/document/mod.rs"]
pub mod document;

#[path = "../../../src/slashing_protection/mod.rs"]
pub mod slashing_protection;

#[path = "../../../crates/stake/src/vote.rs"]
pub mod stake_vote;

pub mod chain;

pub mod reads;

mod seeds;
pub mod targets;

pub use seeds::{golden, seeds};
