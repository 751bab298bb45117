//! What the operator's and the aggregator's configurations have in common: their local sources, and the `config`
//! commands.

use std::path::{Path, PathBuf};

use clap::{Args, Subcommand};
use ditto_config::{ConfigError, Layers, OPERATOR_FLAG_VARIABLES, Origin};
use ditto_telemetry::rust_log::apply_rust_log;
use serde::Deserialize;
use serde_json::json;

use crate::instance::{Role, locate_files};

// `Source` holds the flags with which a binary finds its configuration.
#[derive(Subcommand)]
pub enum ConfigCommand<Source: Args> {
    /// Validate the configuration and keys, and compare the rules with the network's contract
    Check {
        #[command(flatten)]
        source: Source,
        /// Do not connect to any endpoint
        #[arg(long)]
        offline: bool,
    },
    /// Show every value in force, and where it came from: file and line, variable, flag, preset or default. Keys
    /// and passwords are never shown, nor are credentials in URLs
    Show {
        #[command(flatten)]
        source: Source,
        /// Print JSON
        #[arg(long)]
        json: bool,
    },
}

/// The settings from this machine: the file, the flags and the environment.
///
/// # Errors
/// When the file cannot be read, or a key is malformed.
pub fn own_layers(role: Role, file: Option<&Path>, overrides: &[(String, String)]) -> Result<Layers, ConfigError> {
    let mut layers = Layers::new();
    if let Some(file) = file {
        layers.file(file)?;
    }
    layers.overrides(overrides)?;
    layers.ignore(&OPERATOR_FLAG_VARIABLES).environment("DITTO_", std::env::vars_os())?;
    apply_rust_log(&mut layers)?;
    locate_files(&mut layers, role, file)?;
    Ok(layers)
}

/// The state directory, before the announcement is read. `None` after a mistake, which is reported when the whole
/// configuration is loaded.
#[must_use]
pub fn find_state_dir(role: Role, file: Option<&Path>, overrides: &[(String, String)]) -> Option<PathBuf> {
    #[derive(Deserialize)]
    struct StateDir {
        state_dir: PathBuf,
    }
    // A pipe can be read only once.
    let file = file.filter(|file| file.is_file());
    let mut layers = own_layers(role, file, overrides).ok()?;
    layers.set_if_absent("state_dir", json!(role.default_state_dir()), &Origin::Default).ok()?;
    Some(layers.load::<StateDir>().ok()?.value.state_dir)
}
