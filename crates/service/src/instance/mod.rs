//! Several nodes on one machine, and their systemd services.
//!
//! An instance is one configuration file, such as `/etc/ditto/operator-base.toml`. That file decides its keys and state,
//! for the service `ditto-operator@base` and for every command.

mod add;
mod command;
mod error;
mod layout;
mod migrate;
mod ports;
mod service;

pub use command::InstanceCommand;
pub use layout::{Role, as_service};
pub(crate) use service::locate_files;
