//! From the operator: published triggers, and declared calls.
#[path = "../../../src/registry/declared.rs"]
pub mod declared;
#[path = "../../../src/registry/triggers/mod.rs"]
pub mod triggers;
