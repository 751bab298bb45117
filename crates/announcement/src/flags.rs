//! The flags that name a network by its contract, for the operator and the aggregator. Without them, a short
//! configuration can [name it](super::named).

use std::ffi::OsString;
use std::path::Path;
use std::sync::OnceLock;
use std::sync::atomic::{AtomicBool, Ordering};

use alloy::primitives::Address;
use clap::error::ErrorKind;
use clap::parser::ValueSource;
use clap::{ArgMatches, Args, Parser};
use ditto_chain::RpcUrl;
use ditto_config::address::parse_address;
use ditto_config::show::Shown;
use ditto_config::{ConfigError, Layers};
use ditto_host::journald::print_warning;
use serde_json::{Value, json};

use super::named::NamedNetwork;
use super::search::Depth;
use super::{Announcement, snapshot};

#[derive(Args, Default)]
pub struct ContractFlags {
    /// JSON-RPC node of the target chain. With `--contract-addr`, no configuration file is needed. Put a URL with a
    /// password into the variable, because everybody on the machine can see flags.
    #[arg(long, global = true, env = "DITTO_NODE_URL", hide_env_values = true, value_name = "URL", value_parser = url)]
    pub node_url: Option<RpcUrl>,
    /// The network's AttestationCenter, which provides the rest of the network's configuration. With `ditto-operator
    /// run`, also a DittoEntryPoint.
    #[arg(long, global = true, env = "DITTO_CONTRACT_ADDR", value_name = "ADDRESS", value_parser = parse_address)]
    pub contract_addr: Option<Address>,
    /// Read once: a reload does not need a node.
    #[arg(skip)]
    announcement: OnceLock<Announcement>,
    #[arg(skip)]
    is_for_show: bool,
    #[arg(skip)]
    is_offline: bool,
    #[arg(skip)]
    has_placeholders: AtomicBool,
}

fn url(text: &str) -> Result<RpcUrl, !> {
    Ok(text.into())
}

/// Parses a command line in which subcommands may have [`ContractFlags`], and requires both flags or neither. clap's
/// `requires` fails if one value is a variable and the other follows a nested subcommand.
///
/// # Errors
/// A mistake in the usage, or a request for help.
pub fn parse_with_contract<C: Parser>(words: impl IntoIterator<Item = OsString>) -> Result<C, clap::Error> {
    let mut command = C::command();
    let matches = command.try_get_matches_from_mut(words)?;
    let mut inner = &command;
    let mut given = &matches;
    while let Some((name, sub_matches)) = given.subcommand()
        && let Some(subcommand) = inner.find_subcommand(name)
    {
        inner = subcommand;
        given = sub_matches;
        if inner.get_groups().any(|group| Some(group.get_id()) == ContractFlags::group_id().as_ref())
            && let Some(problem) = missing_flag(names_node(given), given.contains_id("contract_addr"))
        {
            return Err(inner.clone().error(ErrorKind::MissingRequiredArgument, problem));
        }
    }
    C::from_arg_matches(&matches).map_err(|error| error.format(&mut command))
}

/// `ditto-network` reads DITTO_NODE_URL too, so alone it does not contradict a named configuration file.
fn names_node(given: &ArgMatches) -> bool {
    let has_file = given.try_contains_id("config").unwrap_or(false)
        && given.value_source("config") != Some(ValueSource::DefaultValue);
    let is_ignored = has_file
        && !given.contains_id("contract_addr")
        && given.value_source("node_url") == Some(ValueSource::EnvVariable);
    given.contains_id("node_url") && !is_ignored
}

/// The usage error if only one of the two flags is given.
fn missing_flag(has_node: bool, has_contract: bool) -> Option<&'static str> {
    match (has_node, has_contract) {
        (true, false) => Some("`--node-url` (or DITTO_NODE_URL) needs `--contract-addr <ADDRESS>`"),
        (false, true) => Some("`--contract-addr` (or DITTO_CONTRACT_ADDR) needs `--node-url <URL>`"),
        _ => None,
    }
}

fn announcement_error(error: impl ToString) -> ConfigError {
    ConfigError::Announcement(error.to_string())
}

impl ContractFlags {
    /// Bounds the search for earlier announcements. The configuration may then only be passed to [`Self::render`].
    pub fn only_for_show(&mut self) {
        self.is_for_show = true;
    }

    /// The output of `config show`.
    #[must_use]
    pub fn render(&self, shown: Vec<Shown>, is_json: bool) -> String {
        super::show::render(shown, self.announcement.get(), is_json)
    }

    /// Reads the announcement if the flags name a contract, and adds their endpoint to `overrides`. The first call must
    /// be outside a runtime.
    ///
    /// # Errors
    /// Names the flag to correct.
    pub fn read(&self, overrides: &mut Vec<(String, String)>) -> Result<Option<&Announcement>, ConfigError> {
        self.read_with_state(overrides, None)
    }

    /// As [`Self::read`], with the history of announcements that a node has stored.
    pub fn read_with_state(
        &self,
        overrides: &mut Vec<(String, String)>,
        state_dir: Option<&Path>,
    ) -> Result<Option<&Announcement>, ConfigError> {
        if self.node_url.is_none()
            && let Some(problem) = missing_flag(false, self.contract_addr.is_some())
        {
            return Err(announcement_error(problem));
        }
        let (Some(node), Some(contract)) = (&self.node_url, self.contract_addr) else { return Ok(None) };
        let announcement = match self.announcement.get() {
            Some(announcement) => announcement,
            None => {
                let runtime =
                    tokio::runtime::Builder::new_current_thread().enable_all().build().map_err(announcement_error)?;
                let read = runtime
                    .block_on(Announcement::latest(node, contract, self.depth(), state_dir))
                    .map_err(announcement_error)?;
                self.announcement.get_or_init(|| read)
            }
        };
        overrides.push((format!("chains.{}.rpc", announcement.chain), json!([node.expose()]).to_string()));
        Ok(Some(announcement))
    }

    fn depth(&self) -> Depth {
        if self.is_for_show { Depth::Show } else { Depth::Node }
    }

    /// Keeps [`Self::read_named`] from using an endpoint. The configuration may then only be checked.
    pub fn only_for_offline_check(&mut self) {
        self.is_offline = true;
    }

    /// No flags, as after [`Self::only_for_offline_check`].
    pub fn offline() -> Self {
        Self { is_offline: true, ..Self::default() }
    }

    /// Whether an offline check has found no stored settings, so that the network's values are placeholders.
    #[must_use]
    pub fn has_placeholders(&self) -> bool {
        self.has_placeholders.load(Ordering::Relaxed)
    }

    /// Reads the announcement if a node's own settings name their network only by its AttestationCenter.
    ///
    /// # Errors
    /// Names the key to correct.
    pub fn read_named(
        &self,
        layers: &mut Layers,
        default_state_dir: &Path,
    ) -> Result<Option<Announcement>, ConfigError> {
        let Some(named) = NamedNetwork::find(layers)? else { return Ok(None) };
        if let Some(cached) = self.announcement.get().filter(|cached| named.matches(cached)) {
            return Ok(Some(cached.clone()));
        }
        let state_dir = layers.get("state_dir").and_then(Value::as_str).map_or(default_state_dir, Path::new);
        if self.is_offline {
            if let Ok(stored) = named.stored(state_dir) {
                return Ok(Some(stored));
            }
            self.has_placeholders.store(true, Ordering::Relaxed);
            named.add_placeholders(layers)?;
            return Ok(None);
        }
        let read = named.read(self.depth(), state_dir)?;
        // A reload that names another network is refused, so the first one stays.
        self.announcement.get_or_init(|| read.clone());
        Ok(Some(read))
    }

    /// Stores the announcement with which a node starts, if it has read one. A failure only warns.
    pub fn store(&self, state_dir: &Path) {
        if let Some(announcement) = self.announcement.get()
            && let Err(error) = snapshot::save(state_dir, announcement.clone())
        {
            print_warning(&format!(
                "the next start needs an endpoint, because the network's settings are not stored: {error}"
            ));
        }
    }
}
