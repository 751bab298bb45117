//! Configuration: a TOML file, overridden by the environment, overridden by flags.
//!
//! [`Layers`] merges the sources into one tree, remembers where each value came from, and then reads the tree into
//! the binary's own structs. So every error can name the key, its source, and the expected value:
//!
//! - an unknown key is an error that names the nearest known one. Config structs are `deny_unknown_fields`;
//! - a wrong value is an error that names its key, such as `chains.31337.rpc`, and its source;
//! - no key is required if a default works: structs are `serde(default)` wherever possible.
//!
//! In the environment, `__` separates the levels of a key: with the prefix `DITTO_`, `DITTO_CHAINS__31337__RPC`
//! sets `chains.31337.rpc`. Values there, and in flags, are read as TOML values if they are valid (`8`, `true`,
//! `["a", "b"]`), and as text otherwise, or if the field requires text.
//!
//! Secrets are not configuration: see [`ditto_keys::keystore::SecretSource`]. An environment variable that a key named `env` refers to
//! is never read as a value, whatever its name.

#![cfg_attr(not(any(test, target_family = "wasm")), warn(unused_crate_dependencies))]
// WebAssembly leaves out the callers of many items. The native build reports those that nothing uses.
#![cfg_attr(target_family = "wasm", allow(unused))]

pub mod address;
mod announced;
mod changes;
mod distance;
mod duration;
mod error;
mod key_value;
mod layers;
mod lints;
mod magnitude;
pub mod presets;
mod read;
mod redact;
mod remedy;
pub mod show;
#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests;
#[cfg(not(target_family = "wasm"))]
pub mod urls;

pub use announced::{Difference, rules};
pub use changes::changes;
pub use distance::nearest;
pub use duration::duration_seconds;
pub use error::{ConfigError, Origin};
pub use key_value::parse_key_value;
pub use layers::Layers;
pub use lints::{Lint, is_example_address};
pub use read::Loaded;
pub use redact::redacted;

/// Environment variables that have the configuration's prefix, but stand for flags of `ditto-operator`.
pub const OPERATOR_FLAG_VARIABLES: [&str; 3] = ["DITTO_CONFIG", "DITTO_NODE_URL", "DITTO_CONTRACT_ADDR"];
