//! Code shared by the operator and aggregator binaries: configuration, keys, telemetry and diagnostics.
//!
//! - [`address`], [`config`], [`onchain_config`]: configuration from flags, files, variables and the network's announcement;
//! - [`keystore`], [`secret`], [`exposed`], [`hardening`]: keys, and keeping them out of any output;
//! - [`telemetry`], [`top`], [`doctor`], [`console`], [`terminal`], [`text`]: metrics, logs, checks and terminal output.
//!
//! Nothing here links a JavaScript engine, and only [`config::presets`] names particular chains.

#![cfg_attr(not(any(test, target_family = "wasm")), warn(unused_crate_dependencies))]
// WebAssembly leaves out the callers of many items. The native build reports those that nothing uses.
#![cfg_attr(target_family = "wasm", allow(unused))]

pub mod address;
pub mod config;
pub mod exposed;
pub mod keystore;
pub mod onchain_config;
pub mod secret;
pub mod terminal;
pub mod text;

cfg_select! {
    not(target_family = "wasm") => {
        mod amount;
        pub mod console;
        pub mod doctor;
        pub mod hardening;
        mod http_server;
        mod instance;
        mod journald;
        mod node_config;
        pub mod telemetry;
        pub mod top;

        pub use amount::{exact_ether, exact_gwei};
        pub use http_server::serve_http;
        pub use instance::{InstanceCommand, Role, as_service};
        pub use journald::with_priority;
        pub use node_config::{ConfigCommand, find_state_dir, own_layers};
    }
    _ => {}
}
