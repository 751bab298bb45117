//! A whole Ditto network on one machine: a chain, the contracts and the real binaries. The demo, the end-to-end tests and the load runs use it.
//!
//! A run goes like this ([`run::drive`]):
//!
//! - [`anvil`] starts a target chain, and [`setup`] puts a network on it: the contracts, K operators with proven keys
//!   and a committed set, M smart accounts with a session each;
//! - [`nodes`] writes a configuration file per process and starts the aggregator and the operators as they would run on
//!   servers of their own: they share nothing but the chain and the loopback interface;
//! - [`setup::workflows`] publishes one workflow per account, by operations that the accounts' owners sign;
//! - [`watch`] collects, slot by slot, what [`observe`] sees on the chain and the processes report. If asked to, it
//!   causes [`faults`] and [`deaths`], moves [`stake`] on a second chain ([`restaking`]) and withholds [`blocks`]. Whoever misbehaves
//!   loses stake there ([`convictions`]);
//! - [`vaults`] is the second flow, beside all this: workflows that the operators run at a `DittoEntryPoint`;
//! - [`limit`] finds how many workflows are too many: it runs a network in which they become more ([`ramp`]), and confirms
//!   the number in another one; [`overload`] shows what happens beyond it;
//! - [`report`] compares what happened with what had to happen, which [`triggers`] computed from the published triggers
//!   and the clock alone; [`money`] adds up what each party paid and received.
//!
//! The devnet does not rely on what a process says: an occurrence counts as executed when the chain shows it
//! twice, in the EntryPoint's event and in the target's own counter.

pub mod anvil;
pub mod audit;
pub mod author;
pub mod bindings;
pub mod blocks;
pub mod chance;
pub mod convictions;
pub mod deaths;
pub mod delegator;
pub mod directory;
pub mod faults;
pub mod gas;
pub mod keys;
pub mod l1;
pub mod limit;
pub mod money;
pub mod newcomer;
pub mod nodes;
pub mod observe;
pub mod options;
pub mod overload;
pub mod process;
pub mod ramp;
pub mod report;
pub mod restaking;
pub mod rewards;
pub mod run;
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
pub mod wrong_node;
