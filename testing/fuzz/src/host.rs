//! The host's side of a run.
#[path = "../../../crates/sandbox/src/host/greeting.rs"]
pub mod greeting;
#[path = "../../../crates/sandbox/src/host/run.rs"]
pub mod run;
#[path = "../../../crates/sandbox/src/host/spare.rs"]
pub mod spare;
#[path = "../../../crates/sandbox/src/host/wake.rs"]
pub mod wake;
