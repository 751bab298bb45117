//! Code shared by the operator and aggregator binaries: configuration, keys, telemetry and diagnostics.
//!
//! - [`config`], [`onchain_config`]: configuration from files, variables and the network's announcement;
//! - [`keystore`], [`secret`], [`exposed`], [`hardening`]: keys, and keeping them out of any output;
//! - [`telemetry`], [`top`], [`doctor`], [`console`], [`terminal`], [`text`]: metrics, logs, checks and terminal output.
//!
//! Nothing here links a JavaScript engine, and only [`config::presets`] names particular chains.

#![cfg_attr(not(any(test, target_family = "wasm")), warn(unused_crate_dependencies))]
// WebAssembly leaves out the callers of many items. The native build reports those that nothing uses.
#![cfg_attr(target_family = "wasm", allow(unused))]

pub mod config;
pub mod exposed;
pub mod keystore;
pub mod onchain_config;
pub mod secret;
pub mod terminal;
pub mod text;

cfg_if::cfg_if! {
    if #[cfg(not(target_family = "wasm"))] {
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
    }
}

/// For the other crates of this repository. No release promises these items.
#[doc(hidden)]
pub mod internal {
    pub use crate::config::duration::duration_seconds;
    pub use crate::config::key_value::parse_key_value;
    pub use crate::onchain_config::extensions::announced_changes;
    pub use crate::onchain_config::guarded::{NOTICE_SECONDS, needs_notice};
    pub use crate::onchain_config::origin::{Deployer, FOUNDER_PREFIX, Review, founder};
    pub use crate::onchain_config::pending::{
        NOTICED_KINDS, Noticed, deployer_of, noticed, noticed_on_l1, read_quickly, remaining_faults, settled_text,
        with_any_registry,
    };

    cfg_if::cfg_if! {
        if #[cfg(not(target_family = "wasm"))] {
            pub use crate::amount::{exact_ether, exact_gwei};
            pub use crate::doctor::listener::Listener;
            pub use crate::http_server::serve_http;
            pub use crate::instance::{InstanceCommand, Role, as_service};
            pub use crate::journald::with_priority;
            pub use crate::node_config::{ConfigCommand, find_state_dir, own_layers};
            pub use crate::onchain_config::follow::{follow_announced_editions, follow_for_signing, follow_for_submitting};
            pub use crate::onchain_config::powers::UsedPowers;
            pub use crate::onchain_config::with_state::{missing_history, read_with_state, report_with_state};
            pub use crate::top::status_line::log_status;
        }
    }
}

// Released paths of modules that are in other crates or have another name: docs/design/compatibility.md.
#[doc(hidden)]
#[cfg(not(target_family = "wasm"))]
pub use {
    ditto_chain as chain,
    ditto_p2p::{self as p2p, admission},
    ditto_protocol::{
        bls, clock, committee, consent, election, evidence, network, operators, paymaster, proposal, quorum, task,
        terms, userop, verdict, wire,
    },
    ditto_runtime::{owner, ports, stage, store, threads},
    onchain_config as announcement,
};
