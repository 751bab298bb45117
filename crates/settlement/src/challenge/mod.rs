//! From a stored proof to a conviction.
//!
//! The target chain's `ChallengeManager` verifies a proof by itself. [`challenger`] asks whether it would convict, and
//! [`slasher`] asks L1, which takes the stake for contradictory votes. [`watcher`] sends proofs of double signing to both,
//! within a [`budget`]. [`disputes`] stores the proofs for the optional penalties, which only a person sends.

pub(crate) mod budget;
mod call;
pub(crate) mod challenger;
pub(crate) mod disputes;
pub(crate) mod slasher;
pub(crate) mod watcher;
