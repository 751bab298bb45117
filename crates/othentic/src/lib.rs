//! Certificates that Othentic's deployed AttestationCenter and OBLS accept: crates/othentic/README.md.
//!
//! Those contracts verify BLS signatures on BN254. Ditto's own network uses BLS12-381, and does not depend on this
//! crate.
//!
//! - [`bls`]: key derivation, hash to point, signatures and their aggregation;
//! - [`message`]: tasks, votes and proofs of possession, as the contracts hash them;
//! - [`certificate`]: the call data of `submitTask`;
//! - [`command`]: the `ditto-othentic` program.

#![cfg_attr(not(test), warn(unused_crate_dependencies))]

pub mod bls;
mod center;
pub mod certificate;
pub mod command;
mod files;
mod hash_to_curve;
mod journal;
pub mod message;
mod quorum;
mod revert;
