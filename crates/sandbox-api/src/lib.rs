//! The sandbox's interface, without a JavaScript engine: jobs, their limits, the chain reads that a run may make, and
//! outcomes. Code that only describes runs depends on this crate; `ditto-sandbox` executes them.

#![cfg_attr(not(any(test, target_family = "wasm")), warn(unused_crate_dependencies))]
#![warn(unreachable_pub)]

pub mod calls;
pub mod event;
pub mod job;
pub mod limits;
mod nesting;
pub mod outcome;
pub mod read;
pub mod rounds;

pub use event::Event;
pub use job::{ReadAnswer, ReadReply, ReadRequest, Reads};
pub use nesting::exceeds as nests_deeper;
pub use outcome::Call;
pub use read::{BLOCK_FIELDS, LOG_ALTERNATIVES, LOG_RANGE_BLOCKS, Read, STATE_BLOCKS};
