//! Attests proposals: judges them, signs each verdict at most once, and votes.
//!
//! There are three stages. [`Judge`] owns this operator's results for the open slots and compares proposals with
//! them; [`Sign`] records the verdicts in the journal and signs them (CPU); [`Cast`] sends the vote to the
//! aggregator, directly if possible, otherwise by gossip. Beside them, [`late_gossip`] gossips votes that the aggregator
//! has not submitted by its deadline.

mod cast;
mod compare;
#[cfg(test)]
mod fixtures;
mod judge;
pub mod late_gossip;
mod partial_votes;
mod reruns;
pub mod resend;
mod sign;
mod splits;

pub use cast::Cast;
#[cfg(test)]
pub(crate) use fixtures::ballot;
pub use judge::Judge;
pub use sign::Sign;
