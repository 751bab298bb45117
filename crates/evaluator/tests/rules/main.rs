//! The rules of `docs/spec/protocol.md`, sections 3 and 5, on chains in memory. The simulator's seeds cover networks as a whole.
//!
//! `make mutants` builds and runs only this binary, once for each mutant. So it instantiates the evaluator with one type
//! for each of its traits.
#![allow(clippy::unwrap_used, unreachable_pub)]

mod build;
mod due;
mod encodings;
mod fixtures;
