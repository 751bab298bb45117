//! The operator's duties beside the [pipeline](crate::pipeline).
//!
//! - [`standby`]: submits certificates when the aggregator does not;
//! - [`stake`]: certifies operator sets, rewards and slashings that follow from stake on L1;
//! - [`vaults`]: runs vaults' workflows at the DittoEntryPoint;
//! - [`activation`]: joins and leaves the operator sets.

pub mod activation;
pub mod stake;
pub mod standby;
pub mod vaults;
