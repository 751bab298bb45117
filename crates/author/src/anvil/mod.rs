//! Executes a workflow on a developer's anvil, in place of a network.
//!
//! The plan of `publish` publishes it, the evaluator decides its runs, and the real contracts execute them. Only the
//! quorum is missing: the AttestationCenter is impersonated at the hook. Nothing is signed, because a fork's signed
//! transactions are valid on the real chain. All state is on the chain, so snapshots cover it.

mod artifacts;
mod attempts;
mod deployment;
pub(crate) mod execution;
mod idle;
mod node;
mod publication;
