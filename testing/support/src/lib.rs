//! What tests and the devnet share to start anvil, to stand in front of a node, and to wait.

#![cfg_attr(not(test), warn(unused_crate_dependencies))]

pub mod anvil;
pub mod builder;
pub mod prover;
pub mod proxy;
pub mod wait;
