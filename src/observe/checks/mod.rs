//! The continuous readiness checks of a running operator.

pub mod doppelganger;
pub(crate) mod missing_chains;
pub mod neighbour;
pub mod no_peers;
pub(crate) mod peers;
pub mod rules;
pub mod signer;
pub mod suspension;
pub(crate) mod votes;
