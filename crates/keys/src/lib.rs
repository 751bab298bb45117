//! Keystores, and the secrets that must stay out of any output.

#![cfg_attr(not(any(test, target_family = "wasm")), warn(unused_crate_dependencies))]
// WebAssembly leaves out the callers of many items. The native build reports those that nothing uses.
#![cfg_attr(target_family = "wasm", allow(unused))]

pub mod keystore;
pub mod secret;
