//! Executes a workflow on a developer's anvil, in place of a network.
//!
//! The plan of `publish` publishes it, the evaluator decides its runs, and the real contracts execute them. Only the
//! quorum is missing: the AttestationCenter is impersonated at the hook. Nothing is signed, because a fork's signed
//! transactions are valid on the real chain. All state is on the chain, so snapshots cover it.
//!
//! A call mines a block, and evaluates the first slot whose pin shows that block. An earlier scheduled time is repeated
//! at its own pin if that block lies in the 12 seconds before it. Otherwise a jump has passed over it, and the present
//! decides. An event is repeated at the last block of its slot. A new account gets a deposit of 100 ether.
//!
//! Every call mines blocks, so one in the 12 seconds before a scheduled time decides that time. The first call also moves
//! the clock by up to a slot, and so can decide a time that is 24 seconds away. With feeds, with a wait for finality, or
//! if a condition first holds after its event, the earlier attempt cannot be repeated, and the present decides.

mod artifacts;
mod attempts;
mod deployment;
pub(crate) mod execution;
mod idle;
mod node;
mod publication;
