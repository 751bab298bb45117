//! Support for the integration tests and benchmarks of several packages: real chains, proxies and sandboxes.
//!
//! Support that only one test program uses is a module of that program. Fixtures without a runtime are in
//! `ditto-fixtures`.

#![cfg_attr(not(test), warn(unused_crate_dependencies))]
#![allow(clippy::unwrap_used, clippy::expect_used)]

#[cfg(feature = "chain")]
pub mod eth_call;
#[cfg(feature = "executor")]
pub mod executor;
#[cfg(feature = "operator")]
pub mod operator;
#[cfg(feature = "chain")]
pub mod proxy;
#[cfg(feature = "sandbox")]
pub mod sandbox;
#[cfg(feature = "settlement")]
pub mod settlement;
