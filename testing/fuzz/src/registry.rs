//! From the operator: published triggers, and declared calls.
#[path = "../../../crates/workflow/src/registry/declared.rs"]
pub mod declared;
#[path = "../../../crates/workflow/src/registry/triggers/mod.rs"]
pub mod triggers;
