//! One binary, because each one compiles and links the whole crate.
#![allow(clippy::unwrap_used, clippy::expect_used, clippy::indexing_slicing)]

mod batch_size;
mod certificate;
mod dependencies;
mod specification;
mod vectors;
mod wire;
