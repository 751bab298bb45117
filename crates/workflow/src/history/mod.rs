//! The events in the life of an occurrence, and the recent runs that an operator reports to authors.

mod event;
pub mod recent;

pub use event::{Event, Line};
