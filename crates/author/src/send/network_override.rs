//! `--network` of `run`, `publish` and `curate`: uses another network than the manifest's, such as a test network first.

use std::collections::BTreeMap;
use std::path::Path;

use anyhow::bail;
use ditto_chain::ChainConfig;
use ditto_protocol::clock::SlotSchedule;

use crate::chain::locate::NetworkFlags;
use crate::chain::nodes::RpcFlag;
use crate::model::manifest::Manifest;

/// Replaces the manifest's network by the one in a file, which the other commands read in the same way.
///
/// # Errors
/// When the file is incomplete, or its network executes on another chain.
pub(crate) async fn apply(manifest: &mut Manifest, file: &Path, rpc: &[RpcFlag]) -> anyhow::Result<()> {
    let target = manifest.target_chain;
    let node_url = rpc.iter().rev().find_map(|flag| flag.url_of(target, target)).map(str::to_owned);
    let flags = NetworkFlags { node_url, network: Some(file.to_owned()), ..NetworkFlags::default() };
    let network = flags.open().await?;
    replace(manifest, network.rpc.chain(), network.schedule, network.first_block, network.chains)
}

fn replace(
    manifest: &mut Manifest,
    target: u64,
    schedule: Option<SlotSchedule>,
    first_block: u64,
    chains: BTreeMap<u64, ChainConfig>,
) -> anyhow::Result<()> {
    if target != manifest.target_chain {
        // Its addresses would mean something else there.
        bail!(
            "--network: workflows of that network execute on chain {target}, and `target_chain` in the manifest is {}",
            manifest.target_chain
        );
    }
    manifest.set_network(schedule);
    manifest.registry_first_block = first_block;
    manifest.chains.extend(chains);
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::fixtures::{GOOD, load};

    #[test]
    fn only_the_network_is_replaced() {
        let mut here = load(GOOD).unwrap();
        let there = load(&GOOD.replace("127.0.0.1:1", "127.0.0.1:2")).unwrap();
        let schedule = Some(SlotSchedule { genesis_seconds: 5, slot_seconds: 12 });
        assert!(replace(&mut here, 1, schedule, 7, there.chains.clone()).unwrap_err().to_string().contains("chain 1,"));
        assert_ne!(here.chains[&31_337].rpc, there.chains[&31_337].rpc, "nothing has changed");
        replace(&mut here, 31_337, schedule, 7, there.chains.clone()).unwrap();
        assert_eq!((here.network, here.registry_first_block), (schedule, 7));
        assert_eq!(here.chains[&31_337].rpc, there.chains[&31_337].rpc);
        assert_eq!((here.name, here.account), (there.name, there.account));
    }
}
