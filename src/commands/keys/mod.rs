//! Key management: `ditto-operator generate` and `ditto-operator keys`; and the transactions to OBLS: `register`,
//! `set-signer`, `deregister`, `activate`, `deactivate`. Keys and passwords are never command line arguments.

mod active;
pub mod entry_point;
pub mod epoch;
mod generate;
mod register;
mod registration;

pub use active::set_active;
use clap::Subcommand;
use ditto_keys::keystore::command::{self, KeystoreCommand};
pub use generate::{GenerateOptions, generate};
pub(crate) use register::load as load_controller;
pub use register::{ControllerOptions, SetSignerOptions, deregister, register, set_signer};

use crate::config::OperatorConfig;
use crate::keyring::Keys;
pub use crate::transactions::SendFlags;

/// Subcommands of `keys`.
#[derive(Subcommand)]
pub enum KeysCommand {
    #[command(flatten)]
    Keystore(KeystoreCommand),
    /// Print the call with which the controller registers this operator at OBLS, including the proof of possession.
    Registration(registration::RegistrationOptions),
}

/// Runs the command. `load` reads the configuration for commands that need it.
///
/// # Errors
/// Names the problem; never contains a key or password.
pub fn act(command: Option<KeysCommand>, load: impl FnOnce() -> anyhow::Result<OperatorConfig>) -> anyhow::Result<()> {
    match command {
        Some(KeysCommand::Keystore(keystore)) => command::act(&keystore)?,
        Some(KeysCommand::Registration(options)) => registration::print(&options, &load()?)?,
        None => {
            let keys = Keys::open(&load()?)?;
            println!("consensus key  {}", alloy::hex::encode_prefixed(keys.consensus.public().to_bytes()));
            println!("signer         {}", keys.signer.address());
        }
    }
    Ok(())
}
