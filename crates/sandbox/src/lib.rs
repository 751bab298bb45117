//! Runs untrusted, published TypeScript and returns its result.
//!
//! # Purpose
//! A user's workflow is a TypeScript module that reads chains and returns calls. Its author is untrusted, so it
//! never runs in this process. [`Sandbox::start`] starts a few *zygotes*: this same executable, started again
//! without threads, with an empty environment and with the JavaScript engine and the SDK already loaded. Every run
//! is a `fork` of a zygote that first gives up everything except one socket, then compiles and runs the module, and
//! ends. A module that runs again gets a *template*: a child with the compiled module, as confined as a run, whose
//! forks are the further runs.
//!
//! # Structure
//! ```text
//!  Sandbox::submit ──► queue ──► worker (a thread) ──"fork, here is a socket"──► zygote ──fork──► child
//!                     bounded      │  ▲                                                            │
//!                                  │  └──── reads, logs, outcome: frames on that socket ◄──────────┤
//!                                  └─────── job, answers of reads: frames on that socket ─────────►┘
//! ```
//! - `host`: the worker. One thread polls many children, so a run that waits for a read blocks nothing.
//! - `zygote`: forks and reaps children. It never reads untrusted data.
//! - `template`: compiles one module and forks its runs, each when the host allows it (`supervision`).
//! - `child`: confines itself (`confine`), then runs one job on the `engine`.
//! - `engine`: deno_core on QuickJS, the removal of everything that is not deterministic, the compiler (oxc), the SDK.
//!
//! # Guarantees
//! - A run is a pure function of code, engine ([`engine_id()`]), input and the answers to its reads.
//! - A run ends with one typed [`Outcome`], at the latest at its deadline, which the host enforces by killing the process.
//! - Whatever a child does or sends, the host does not crash, does not wait, and does not allocate beyond the job's limits.
//! - Every queue is bounded; [`Busy`] reports a full one.
//!
//! It knows nothing about blocks, stages or consensus: the program that embeds it answers the reads ([`Reads`]).

#![cfg_attr(not(test), warn(unused_crate_dependencies))]

mod allocator;
mod child;
mod config;
mod confine;
#[allow(clippy::needless_for_each, reason = "a test fingerprints the sources that can change a run's result")]
mod engine;
mod engine_id;
mod fd_passing;
mod frame;
pub mod fuzz_api;
mod host;
mod message;
mod observed;
mod orders;
mod protections;
mod run_filter;
mod sandbox;
mod supervision;
mod template;
mod zygote;

use ditto_sandbox_api::{event, job, limits, outcome, read};

pub use allocator::HostAllocator;
pub use config::{SandboxConfig, StricterLimits};
pub use engine::compile_module;
pub use engine_id::engine_id;
pub use event::{Event, MAX_EVENT_BYTES, MAX_EVENTS, first_events, next_run};
pub use host::{Busy, describe_metrics};
pub use job::{Input, Job, ReadAnswer, ReadReply, ReadRequest, Reads};
pub use limits::Limits;
pub use observed::Observed;
pub use outcome::{Call, Outcome, Report};
pub use protections::{Protection, Protections, protections};
pub use read::{BLOCK_FIELDS, LOG_ALTERNATIVES, LOG_FIELDS, LOG_RANGE_BLOCKS, Read, ReadError, STATE_BLOCKS};
pub use sandbox::{Sandbox, SandboxError};
pub use zygote::enter_if_zygote;
