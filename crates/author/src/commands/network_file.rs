//! `workflow network --save`: the file from which `new` copies a network's settings.

use std::path::{Path, PathBuf};

use anyhow::{Context, ensure};
use clap::Args;
use ditto_chain::RpcUrl;
use serde_json::json;

use crate::chain::locate::NetworkFlags;
use crate::chain::network::Network;
use crate::commands::scaffold;
use crate::system;

#[derive(Args)]
pub(super) struct SaveFlag {
    /// Instead, write its settings and the endpoint's URL to this new file, for `--network`
    #[arg(long, value_name = "FILE")]
    pub save: Option<PathBuf>,
}

/// The whole URLs of the target chain's endpoints.
pub(super) fn urls(network: &Network) -> Vec<&str> {
    network.chains[&network.rpc.chain()].rpc.iter().map(RpcUrl::expose).collect()
}

pub(super) async fn save(flags: &NetworkFlags, file: &Path) -> anyhow::Result<()> {
    let network = &flags.open().await?;
    ensure!(!system::exists(file), "{} exists already; choose another name", file.display());
    let schedule = network.schedule.context("the network has not announced its slots; ask its founder for a file")?;
    let id = network.rpc.chain();
    let chain = &network.chains[&id];
    let settings = json!({
        "registry_first_block": network.first_block,
        "network": {
            "target_chain": id,
            "genesis_seconds": schedule.genesis_seconds,
            "slot_seconds": schedule.slot_seconds,
        },
        "chains": {
            id.to_string(): { "rpc": urls(network), "pin_lag_seconds": chain.pin_lag_seconds, "contracts": network.contracts },
        },
    });
    let table: toml::Table = serde_json::from_value(settings)?;
    scaffold::write(file, &toml::to_string(&table)?)?;
    system::print(&format!("wrote {}; it contains the endpoint's whole URL", file.display()));
    Ok(())
}
