//! Follows the registry: reads its events up to a slot's pin, and fetches each code once.
//!
//! Publications carry their block's time: a workflow is due in a slot only if it was in the registry at that slot's
//! pin, no matter when the operator learned of it.
//!
//! The events are not trusted to be complete: `audit` compares the result with the contract's state.

#[cfg(unix)]
mod audit;
#[cfg(unix)]
mod codes;
pub mod crossing;
mod crossing_option;
pub mod declared;
pub mod due_slots;
mod feeds;
pub mod options;
#[cfg(unix)]
mod probe;
pub(crate) mod published;
#[cfg(unix)]
mod running;
#[cfg(unix)]
mod store;
#[cfg(unix)]
mod sync;
pub(crate) mod takeover;
pub mod triggers;

pub use declared::{DeclaredError, declared_calls};
pub use published::{Publication, Workflow};
pub use triggers::{PublishedTrigger, Trigger, TriggerError};
#[cfg(unix)]
pub use {
    codes::{CodeError, Registry},
    probe::FirstEvents,
    running::Code,
};

/// Number of consecutive reverted operations after which a workflow is suspended until it is published again. Each
/// costs its account gas. One is not enough, because for example a swap that came too late may succeed the next
/// time.
pub const REVERTS: usize = 5;
#[cfg(test)]
mod tests;
