//! Runs `ditto-network` against anvil.

#![allow(clippy::unwrap_used, clippy::expect_used)]

mod chain;
mod founder;
mod founding;
mod governing;
mod guide;
mod notice;
mod replacing;
mod revision;
mod safe;
mod stake;
mod successor;
