//! How a daemon of the Ditto Network is built: what operators and aggregators share besides the protocol.
//!
//! The protocol itself is the crate [`ditto_protocol`]: what is signed, and when it is enough. Its modules are also
//! available here.
//!
//! - [`p2p`], [`admission`]: the transport of messages, and which peers are admitted;
//! - [`chain`]: contract bindings, JSON-RPC, heads and pins, operator sets;
//! - [`onchain_config`]: a network as its contract announces it;
//! - [`stage`], [`store`]: bounded, measured stages, and durable files that notice a rollback;
//! - [`config`], [`keystore`], [`secret`], [`exposed`]: configuration and keys;
//! - [`telemetry`], [`top`], [`doctor`], [`console`], [`terminal`], [`text`]: what people see;
//! - [`hardening`], [`threads`], [`ports`], [`owner`]: the process, and whose its files are.
//!
//! Nothing here links a JavaScript engine, and only [`config::presets`] names particular chains.

pub mod admission;
pub mod chain;
pub mod config;
pub mod console;
pub mod doctor;
pub mod exposed;
pub mod hardening;
pub mod keystore;
pub mod onchain_config;
pub mod owner;
pub mod p2p;
pub mod ports;
pub mod secret;
pub mod stage;
pub mod store;
pub mod telemetry;
pub mod terminal;
pub mod text;
pub mod threads;
pub mod top;

#[doc(no_inline)]
pub use ditto_protocol::{
    bls, clock, committee, consent, election, evidence, network, operators, paymaster, proposal, quorum, task, terms,
    userop, verdict, wire,
};

// A former name.
#[doc(hidden)]
pub use onchain_config as announcement;
