//! `ditto-workflow network --save`: the file from which `new` copies a network's settings.

use std::path::Path;

use anyhow::{Context, ensure};
use ditto_author_core::internal::chain::network::Network;
use ditto_author_core::internal::commands::scaffold;
use ditto_author_core::internal::system;
use ditto_chain::RpcUrl;
use serde_json::json;

/// The whole URLs of the target chain's endpoints.
pub(crate) fn urls(network: &Network) -> Vec<&str> {
    network.chains[&network.rpc.chain()].rpc.iter().map(RpcUrl::expose).collect()
}

pub(crate) fn save(network: &Network, file: &Path) -> anyhow::Result<()> {
    ensure!(system::entry(file).is_err(), "{} exists already; choose another name", file.display());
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
