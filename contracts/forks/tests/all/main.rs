//! Replays the files that the contracts' `ForksTest`s write.
#![allow(clippy::unwrap_used)]

mod hot_paths;
mod other_paths;
mod transfer_prices;
