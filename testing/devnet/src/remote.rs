//! `--endpoint-ms` and `--block-delay-ms`: a remote endpoint, whose blocks may come late.

use std::sync::Arc;
use std::time::Duration;

use alloy::providers::Provider;
use anyhow::Context;
use ditto_chain::Rpc;
use tokio::sync::watch;
use tokio_util::sync::CancellationToken;

use crate::anvil::CHAIN_ID;
use crate::endpoint::{self, Endpoint, Faults};
use crate::link::{self, Route};
use crate::options::Options;
use crate::setup::Network;

/// Puts that endpoint between the chain and everything that connects to its URL from now on. The result must be kept.
pub(crate) async fn move_away(network: &mut Network, options: &Options) -> anyhow::Result<Option<Endpoint>> {
    let Some(round_trip) = options.endpoint_ms.map(Duration::from_millis) else { return Ok(None) };
    let one_way = round_trip / 2;
    let mut requests = Route { port: port_of(&network.chain.url)?, there: one_way, back: one_way };
    let mut subscriptions = requests;
    let mut late = None;
    if let Some(delay) = options.block_delay_ms.map(Duration::from_millis) {
        let newest = follow_late(network, delay).await?;
        let endpoint = endpoint::start_behind(&network.chain.url, Faults::default(), Some(newest)).await?;
        requests.port = port_of(&endpoint.url)?;
        subscriptions.back += delay;
        late = Some(endpoint);
    }
    // A WebSocket begins with GET, and a request with POST.
    let port = link::routed(move |first| if first == b'G' { subscriptions } else { requests })?;
    network.chain.url = format!("http://127.0.0.1:{port}");
    Ok(late)
}

/// The number of the block that was the chain's head this long ago.
async fn follow_late(network: &Network, delay: Duration) -> anyhow::Result<watch::Receiver<u64>> {
    let config = network.chain_config()?;
    let rpc = Arc::new(Rpc::new(CHAIN_ID, &config)?);
    let (newest, receiver) = watch::channel(network.chain.provider.get_block_number().await?);
    let stop = CancellationToken::new();
    let mut heads = ditto_chain::internal::subscribe_heads(rpc, &config, stop.clone());
    tokio::spawn(async move {
        let _stop = stop.drop_guard();
        while heads.changed().await && !newest.is_closed() {
            let Some(head) = heads.latest() else { continue };
            let newest = newest.clone();
            tokio::spawn(async move {
                tokio::time::sleep(delay).await;
                newest.send_modify(|newest| *newest = head.number.max(*newest));
            });
        }
    });
    Ok(receiver)
}

fn port_of(url: &str) -> anyhow::Result<u16> {
    reqwest::Url::parse(url)?.port().context("the chain's URL has no port")
}
