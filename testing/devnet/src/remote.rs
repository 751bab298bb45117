//! `--endpoint-ms` and `--block-delay-ms`: a remote endpoint, whose blocks may come late.

use std::net::Ipv4Addr;
use std::sync::Arc;
use std::time::Duration;

use alloy::providers::Provider;
use anyhow::Context;
use ditto_chain::Rpc;
use ditto_support::proxy::{Control, Faults, Proxy};
use tokio_util::sync::{CancellationToken, DropGuard};

use crate::anvil::CHAIN_ID;
use crate::options::Options;
use crate::setup::Network;

/// The running endpoint. Dropping it stops it.
pub(crate) struct Remote {
    _proxy: Proxy,
    _following: DropGuard,
}

/// Puts that endpoint between the chain and everything that connects to its URL from now on.
pub(crate) async fn move_away(network: &mut Network, options: &Options) -> anyhow::Result<Option<Remote>> {
    let Some(round_trip_ms) = options.endpoint_ms else { return Ok(None) };
    let announcement_delay_ms = options.block_delay_ms.unwrap_or(0);
    let faults = Faults { round_trip_ms, announcement_delay_ms, ..Faults::default() };
    let proxy = Proxy::with_faults(&network.chain.url, (Ipv4Addr::LOCALHOST, 0).into(), faults);
    let proxy = proxy.await.context("the endpoint cannot listen")?;
    let stop = CancellationToken::new();
    if let Some(delay) = options.block_delay_ms.map(Duration::from_millis) {
        follow_late(network, proxy.control.clone(), delay, stop.clone()).await?;
    }
    network.chain.url.clone_from(&proxy.url);
    Ok(Some(Remote { _proxy: proxy, _following: stop.drop_guard() }))
}

/// Keeps the proxy's newest block at the one that was the chain's head this long ago.
async fn follow_late(
    network: &Network,
    proxy: Control,
    delay: Duration,
    stop: CancellationToken,
) -> anyhow::Result<()> {
    let config = network.chain_config()?;
    let rpc = Arc::new(Rpc::new(CHAIN_ID, &config)?);
    let first = network.chain.provider.get_block_number().await?;
    proxy.change(|faults| faults.newest_block = Some(first));
    let mut heads = ditto_chain::subscribe_heads(rpc, &config, stop);
    tokio::spawn(async move {
        while heads.changed().await {
            let Some(head) = heads.latest() else { continue };
            let proxy = proxy.clone();
            tokio::spawn(async move {
                tokio::time::sleep(delay).await;
                proxy.change(|faults| faults.newest_block = faults.newest_block.max(Some(head.number)));
            });
        }
    });
    Ok(())
}
