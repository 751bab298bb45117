//! The crate's integration tests, in one binary.
#![allow(clippy::unwrap_used)]

mod attester;
mod end_to_end;
mod mcl;
mod support;
mod vectors;
