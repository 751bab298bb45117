//! What a running operator checks all the time, for its readiness.

pub mod doppelganger;
pub mod neighbour;
pub mod no_peers;
pub mod rest;
pub mod rules;
pub mod signer;
