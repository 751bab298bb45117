//! The flags that name a network by its contract, for the operator and the aggregator.

use std::sync::OnceLock;

use alloy::primitives::Address;
use clap::Args;
use ditto_chain::RpcUrl;
use serde_json::json;

use super::Announcement;
use crate::config::ConfigError;

#[derive(Args)]
pub struct ContractFlags {
    /// JSON-RPC node of the target chain. With `--contract-addr`, no configuration file is needed. Put a URL with a
    /// password into the variable, because everybody on the machine can see flags.
    #[arg(long, global = true, env = "DITTO_NODE_URL", hide_env_values = true, value_name = "URL", value_parser = url)]
    pub node_url: Option<RpcUrl>,
    /// The network's AttestationCenter, which provides the rest of the network's configuration. With `ditto-operator
    /// run`, also a DittoEntryPoint.
    #[arg(long, global = true, env = "DITTO_CONTRACT_ADDR", value_name = "ADDRESS")]
    pub contract_addr: Option<Address>,
    /// Read once: a reload does not need a node.
    #[arg(skip)]
    announcement: OnceLock<Announcement>,
}

fn url(text: &str) -> Result<RpcUrl, std::convert::Infallible> {
    Ok(text.into())
}

fn unread(error: impl ToString) -> ConfigError {
    ConfigError::Announcement(error.to_string())
}

impl ContractFlags {
    /// Reads the announcement if the flags name a contract, and adds their endpoint to `overrides`. The first call must
    /// be outside a runtime.
    ///
    /// # Errors
    /// Names the flag to correct.
    pub fn read(&self, overrides: &mut Vec<(String, String)>) -> Result<Option<&Announcement>, ConfigError> {
        // clap's `requires` fails if one value is a variable and the other follows a nested subcommand.
        let (node, contract) = match (&self.node_url, self.contract_addr) {
            (Some(node), Some(contract)) => (node, contract),
            (None, None) => return Ok(None),
            (Some(_), None) => return Err(unread("`--node-url` (or DITTO_NODE_URL) needs `--contract-addr ADDRESS`")),
            (None, Some(_)) => return Err(unread("`--contract-addr` (or DITTO_CONTRACT_ADDR) needs `--node-url URL`")),
        };
        let announcement = match self.announcement.get() {
            Some(announcement) => announcement,
            None => {
                let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().map_err(unread)?;
                let read = runtime.block_on(Announcement::read(node, contract)).map_err(unread)?;
                self.announcement.get_or_init(|| read)
            }
        };
        overrides.push((format!("chains.{}.rpc", announcement.chain), json!([node.expose()]).to_string()));
        Ok(Some(announcement))
    }
}
