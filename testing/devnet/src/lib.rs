//! A whole Ditto network on one machine: a chain, the contracts and the real binaries. The demo, the end-to-end tests and the load runs use it.
//!
//! A run goes like this ([`run::drive`]):
//!
//! - [`anvil`] starts a target chain, and [`setup`] puts a network on it: the contracts, K operators with proven keys
//!   and a committed set, M smart accounts with a session each;
//! - [`nodes`] writes a configuration file per process and starts the aggregator and the operators as they would run on
//!   servers of their own: they share nothing but the chain and the loopback interface;
//! - [`setup::workflows`] publishes one workflow per account, by operations that the accounts' owners sign;
//! - [`watch`] collects, slot by slot, the chain events and process metrics from [`observe`]. On request, it injects
//!   [`faults`] and [`kills`], moves [`stake`] on a second chain ([`restaking`]) and withholds [`blocks`]. Misbehaving
//!   operators lose stake there ([`convictions`]);
//! - [`vaults`] is the second flow, beside all this: workflows that the operators run at a `DittoEntryPoint`;
//! - [`limit`] finds the most workflows that the machine sustains: it increases their number in one network ([`ramp`]),
//!   and confirms the result in another; [`overload`] measures the behaviour beyond that limit;
//! - [`reaction`] counts the blocks from a change to its execution;
//! - [`report`] compares the executions with the due occurrences, which [`triggers`] computes from the published
//!   triggers and the clock alone; [`money`] adds up each party's payments and income.
//!
//! The devnet does not trust a process's own reports: an occurrence counts as executed when the chain shows it
//! twice, in the EntryPoint's event and in the target's own counter.

#![cfg_attr(not(test), warn(unused_crate_dependencies))]

// Only the binaries use these.
use ditto_sandbox as _;
use tracing_subscriber as _;

pub mod age;
pub mod anvil;
pub mod audit;
pub mod author;
pub mod bindings;
pub mod blocks;
mod config_file;
pub mod congestion;
pub mod convictions;
pub mod delegator;
pub mod directory;
pub mod endpoint;
mod environment;
pub mod faults;
mod fit;
pub mod gas;
pub mod governance;
pub mod keys;
pub mod kills;
pub mod l1;
pub mod limit;
pub mod money;
pub mod new_operator;
mod no_nodes;
pub mod nodes;
pub mod observe;
pub mod options;
pub mod overload;
mod private;
pub mod process;
mod proxy;
pub mod ramp;
pub mod random;
mod reaction;
mod remote;
pub mod report;
pub mod restaking;
pub mod rewards;
pub mod run;
mod second_target;
pub mod setup;
pub mod signals;
pub mod stake;
pub mod stakers;
pub mod summary;
pub mod targets;
pub mod transactions;
pub mod triggers;
pub mod vaults;
pub mod watch;
pub mod workers;
pub mod wrong_node;

pub use no_nodes::{NoNodesOptions, run as run_without_nodes};
pub use proxy::{ProxyOptions, run as run_proxy};
pub use reaction::show as show_reaction;
