//! The commands of `ditto-operator`. Those for authors of workflows are in [`ditto_author`].

pub mod arguments;
pub mod challenge;
pub mod check;
pub mod doctor;
pub mod executor;
pub mod journal;
pub mod keys;
pub mod leaving;
pub mod rewards;
pub mod run;
pub mod source;
pub mod stake;
pub mod status;
pub mod top;
pub mod trace;
mod verify;
mod verify_position;
pub mod worker;

pub use self::verify::{VerifyOptions, verify};
