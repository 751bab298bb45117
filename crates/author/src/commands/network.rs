//! `workflow network`: prints a network's description for dapps, or saves the file from which `new` copies its settings.

use std::path::{Path, PathBuf};

use anyhow::{Context, ensure};
use clap::Args;
use ditto_chain::RpcUrl;
use serde_json::json;

use crate::chain::locate::NetworkFlags;
use crate::chain::network::Network;
use crate::commands::scaffold;
use crate::npm::description::Description;
use crate::system::{self, println};

#[derive(Args)]
pub(super) struct NetworkOptions {
    #[command(flatten)]
    network: NetworkFlags,
    /// Instead, write its settings and the endpoint's URL to this new file, for `--network`
    #[arg(long, value_name = "FILE")]
    save: Option<PathBuf>,
}

pub(super) async fn run(options: &NetworkOptions) -> anyhow::Result<()> {
    let network = options.network.open().await?;
    if let Some(file) = &options.save {
        return save(&network, file);
    }
    let description = Description::read(&network).await?;
    println!("{}", serde_json::to_string_pretty(&description)?);
    Ok(())
}

fn save(network: &Network, file: &Path) -> anyhow::Result<()> {
    ensure!(!system::exists(file), "{} exists already; choose another name", file.display());
    let schedule = network.schedule.context("the network has not announced its slots; ask its founder for a file")?;
    let id = network.rpc.chain();
    let chain = &network.chains[&id];
    let urls = Vec::from_iter(chain.rpc.iter().map(RpcUrl::expose));
    let settings = json!({
        "registry_first_block": network.first_block,
        "network": {
            "target_chain": id,
            "genesis_seconds": schedule.genesis_seconds,
            "slot_seconds": schedule.slot_seconds,
        },
        "chains": {
            id.to_string(): { "rpc": urls, "pin_lag_seconds": chain.pin_lag_seconds, "contracts": network.contracts },
        },
    });
    let table: toml::Table = serde_json::from_value(settings)?;
    scaffold::write(file, &toml::to_string(&table)?)?;
    system::print(&format!("wrote {}; it contains the endpoint's whole URL", file.display()));
    Ok(())
}
