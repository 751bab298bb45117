//! Sends transactions.

pub mod sender;
