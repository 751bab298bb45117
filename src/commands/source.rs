//! Finds the operator's configuration: a file, overridden by `DITTO_…` variables, overridden by `--set`. The
//! network's own contract provides the rest: an endpoint and the contract's address are enough, in the file or as flags.

use std::net::SocketAddr;
use std::path::{Path, PathBuf};

use clap::Args;
use ditto_announcement::{ContractFlags, follow_announced_editions};
use ditto_chain::ChainConfig;
use ditto_config::{Layers, Loaded, OPERATOR_FLAG_VARIABLES, parse_key_value};
use ditto_executor::entry_point_at;
use ditto_executor::service::StartError;
use ditto_telemetry::TelemetryConfig;
use serde::Deserialize;

use super::check;
use super::executor::{self, ExecutorTarget};
use super::run::{self, RunOptions};
use crate::config::{KeysConfig, OperatorConfig};

/// The default configuration file.
const FILE: &str = "/etc/ditto/operator.toml";

/// The configuration flags, which every command with a configuration has.
#[derive(Args)]
pub struct Source {
    /// TOML file. Default: /etc/ditto/operator.toml, or no file with `--contract-addr`.
    #[arg(long, short, global = true, env = "DITTO_CONFIG", value_name = "FILE")]
    config: Option<PathBuf>,
    /// Set one key, such as `telemetry.listen=127.0.0.1:9401`. Repeatable.
    #[arg(long = "set", global = true, value_name = "KEY=VALUE", value_parser = parse_key_value)]
    overrides: Vec<(String, String)>,
    /// Preset with a network's public values: ethereum, base, arbitrum, optimism, polygon, or a test network. Any other setting
    /// overrides it. Repeatable: the first is the target chain, the others are read-only.
    #[arg(long, global = true, value_name = "NETWORK")]
    preset: Vec<String>,
    #[command(flatten)]
    contract: ContractFlags,
}

/// The only part of a configuration that `top` needs.
#[derive(Default, Deserialize)]
#[serde(default)]
struct Listens {
    telemetry: TelemetryConfig,
}

impl Source {
    /// Loads the configuration.
    ///
    /// # Errors
    /// Names the key, its source and the fix.
    pub fn load(&self) -> anyhow::Result<OperatorConfig> {
        Ok(self.loaded()?.into_value())
    }

    /// Like [`Self::load`], with the origin of each value.
    ///
    /// # Errors
    /// As [`Self::load`].
    pub fn loaded(&self) -> anyhow::Result<Loaded<OperatorConfig>> {
        let mut overrides = self.overrides.clone();
        if !self.preset.is_empty() {
            overrides.push(("preset".to_owned(), serde_json::to_string(&self.preset)?));
        }
        // The packages' file is an example until somebody edits it: ignore it when flags name the network.
        let default_file = self.contract.contract_addr.is_none().then_some(Path::new(FILE));
        Ok(OperatorConfig::load(self.config.as_deref().or(default_file), &overrides, &self.contract)?)
    }

    /// The configuration for `run`.
    fn load_to_run(&self) -> anyhow::Result<OperatorConfig> {
        let mut loaded = self.loaded()?;
        follow_announced_editions(&mut loaded.value.network, &loaded.origins);
        Ok(loaded.into_value())
    }

    /// Runs the operator. Once the journal has opened, it stores the network's settings for a start at which no endpoint answers.
    ///
    /// # Errors
    /// When it cannot start or continue.
    pub fn run(&self, options: &RunOptions) -> anyhow::Result<()> {
        run::run(options, || self.load_to_run(), |state_dir| self.contract.store(state_dir))
    }

    /// Runs `config check`.
    ///
    /// # Errors
    /// As [`check::run`].
    pub fn check(mut self, offline: bool) -> anyhow::Result<bool> {
        if offline {
            self.contract.only_for_offline_check();
        }
        let loaded = self.loaded()?;
        if self.contract.has_placeholders() { check::run_without_network(&loaded) } else { check::run(loaded, offline) }
    }

    /// The output of `config show`.
    ///
    /// # Errors
    /// As [`Self::load`].
    pub fn show(mut self, is_json: bool) -> anyhow::Result<String> {
        self.contract.only_for_show();
        Ok(self.contract.render(self.loaded()?.shown()?, is_json))
    }

    /// The `DittoEntryPoint`, if that is the given contract: asks the contract itself. Otherwise `None`.
    ///
    /// # Errors
    /// When the operating system refuses a runtime.
    pub fn entry_point(&self) -> anyhow::Result<Option<ExecutorTarget>> {
        let (Some(node), Some(entry_point)) = (&self.contract.node_url, self.contract.contract_addr) else {
            return Ok(None);
        };
        let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build()?;
        // If the node does not answer, loading the configuration reports the error.
        let chain = runtime.block_on(entry_point_at::<StartError>(node, entry_point)).ok().flatten();
        let endpoints = ChainConfig::new(vec![node.clone()]);
        Ok(chain.map(|chain| ExecutorTarget { endpoints, chain, entry_point }))
    }

    /// The `DittoEntryPoint` that flags or the configuration name, and the source of its signer's key. `None` if no
    /// entry point is configured.
    ///
    /// # Errors
    /// When the given configuration cannot be read.
    pub fn executor(&self) -> anyhow::Result<Option<(ExecutorTarget, KeysConfig)>> {
        if let Some(target) = self.entry_point()? {
            return Ok(Some((target, executor::settings(&self.overrides)?.keys)));
        }
        let config = self.load()?;
        Ok(ExecutorTarget::of(&config).map(|target| (target, config.keys)))
    }

    /// The operator's telemetry address. The other configuration keys need not be valid.
    ///
    /// # Errors
    /// When the configuration cannot be read, or this value is invalid.
    pub fn listens(&self) -> anyhow::Result<SocketAddr> {
        let mut layers = Layers::new();
        let usual = Path::new(FILE);
        // The configuration file is optional here.
        let is_there = || self.contract.contract_addr.is_none() && usual.try_exists().unwrap_or(true);
        if let Some(file) = self.config.as_deref().or_else(|| is_there().then_some(usual)) {
            layers.file(file)?;
        }
        layers.overrides(&self.overrides)?;
        layers.ignore(&OPERATOR_FLAG_VARIABLES).environment("DITTO_", std::env::vars_os())?;
        Ok(layers.load::<Listens>()?.value.telemetry.listen)
    }

    /// Single keys that were set with flags.
    #[must_use]
    pub fn overrides(&self) -> &[(String, String)] {
        &self.overrides
    }
}
