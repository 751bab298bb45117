//! Runs the workflows that vaults register at the `DittoEntryPoint`, and is paid for it.
//!
//! In every slot of blocks one executor is on duty. At each block it finds what would succeed in the next one, and sends
//! that in one transaction. The flow is in [`pipeline`]; the contract's side is in `docs/entry-point.md`.
//!
//! Two rules keep every workflow from running twice:
//!
//! - There is one transaction at a time. One that is not mined is replaced, never followed.
//! - What was found at a block goes out only if no earlier transaction was mined since: that one may have run the same.
//!
//! Modules, in the order of the flow: [`situation`] (what a block says about this executor), [`epochs`] (arranging the next
//! epoch), [`workflows`] (the list), [`trial`] (simulations), [`packing`] (what fits a transaction), [`choose`], [`send`],
//! [`receipt`] (what it brought). While others are on duty: [`observe`] and [`checks`]; afterwards
//! [`verdict`]. [`turn`] notices a missed turn, and [`hindrance`] has the causes. [`schedule`] knows the turns that pass while no block
//! comes.

pub mod checks;
pub mod choose;
pub mod config;
pub mod contracts;
pub mod doubts;
pub mod duty;
pub mod epochs;
pub mod flight;
pub mod hindrance;
pub mod metrics;
pub mod node;
pub mod observe;
pub mod order;
pub mod packing;
pub mod pipeline;
pub mod prices;
pub mod receipt;
pub mod schedule;
pub mod send;
pub mod service;
pub mod situation;
pub mod standing;
pub mod tally;
pub mod trial;
pub mod turn;
pub mod verdict;
pub mod workflows;
