//! Answers `eth_call` in the process, on `revm`, with the same bytes as the chain's node at that block.
//!
//! ```text
//!   params of eth_call ─► Call ─┐
//!   the block's header ─► Block ┼─► call() ─► Returned, Reverted   the answer
//!   chain and fork     ─► Rules ┤             Lacks                what to fetch before trying again
//!   accounts and slots ─► State ┘             Elsewhere            only the node can answer this one
//! ```
//!
//! The engine fetches nothing. It runs on the state that its caller has. Where something is missing, it runs on as if there
//! were nothing on the chain either, and names all such places. If there is nothing, the call has its result.
//!
//! The answer is a function of call, header, rules and state alone, so every operator gets the same one. Where it would
//! depend on anything else, [`Outcome::Elsewhere`] says so, and the node answers, as it does for operators without this
//! engine. Time and memory are bounded by the call's gas and by [`Limits`].

mod block;
mod course;
mod engine;
mod native;
mod outcome;
mod probe;
mod request;
mod rules;
mod state;
mod trace;
mod view;

pub use block::Block;
pub use course::Course;
pub use engine::{call, call_with_course, trace};
pub use outcome::{Elsewhere, Limits, Outcome};
pub use probe::{Nothing, probe};
pub use request::{Call, Override, Storage};
pub use rules::{Fork, Rules};
pub use state::{Account, Code, Place, State};
pub use trace::{End, Step};
