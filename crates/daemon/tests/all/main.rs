//! Stages and stores, through their public interfaces.
#![allow(clippy::unwrap_used, clippy::expect_used)]

mod stage;
mod store;
