//! The state that the stages, the scheduler and the indexes share while they work on slots.
//!
//! Each slot has one [`SlotContext`](context::SlotContext). The records in `in_flight` and `derived` outlive a slot.

pub(crate) mod context;
pub(crate) mod delay;
pub(crate) mod derived;
pub mod gate;
pub mod hints;
pub mod in_flight;
pub(crate) mod loaded_nonces;
pub(crate) mod unexecuted;
