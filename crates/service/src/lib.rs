//! The commands that the operator and the aggregator share as services: `doctor`, `top`, `instance` and `config`.

#![cfg_attr(not(test), warn(unused_crate_dependencies))]

mod amount;
pub mod doctor;
mod instance;
mod node_config;
pub mod top;

pub use amount::{exact_ether, exact_gwei};
pub use instance::{InstanceCommand, Role, as_service};
pub use node_config::{ConfigCommand, find_state_dir, own_layers};
