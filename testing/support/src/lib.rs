//! What tests and the devnet share to start anvil, to stand in front of a node, and to wait.

pub mod anvil;
pub mod builder;
pub mod proxy;
pub mod wait;
