//! Indexes of the chains' history, stored in `index.redb`.
//!
//! - [`events`]: the logs that wait for workflows' event triggers;
//! - [`executions`]: the operations that each workflow has executed;
//! - [`blocks`]: the last block at a given time.
//!
//! All of it is a cache of the chains: losing the file costs requests, and changes no result.

mod block_store;
pub(crate) mod blocks;
pub(crate) mod events;
pub(crate) mod executions;
mod write_behind;

use ditto_evaluator::Unknown;

pub(crate) use self::executions::{IndexOptions, open_index};

/// Seconds after which no reorganisation changes an execution's result.
pub(crate) const SETTLED_SECONDS: u64 = 3_600;
