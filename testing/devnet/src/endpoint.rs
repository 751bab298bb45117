//! An endpoint in front of anvil with the faults of hosted providers.

use std::net::Ipv4Addr;

use anyhow::Context;
use clap::Args;
use ditto_support::proxy::{self, Proxy};

#[derive(Args, Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Faults {
    /// The endpoint's `eth_getLogs` silently omits the logs of this many newest blocks.
    #[arg(long, default_value_t = 0, value_name = "BLOCKS")]
    pub late_logs: u64,
    /// The endpoint keeps logs and receipts of only this many blocks, and silently omits older ones.
    #[arg(long, value_name = "BLOCKS")]
    pub pruned_logs: Option<u64>,
    /// Every third request reaches a backend that is this many blocks behind.
    #[arg(long, default_value_t = 0, value_name = "BLOCKS")]
    pub lagging_backend: u64,
    /// The endpoint has no receipts for this many newest blocks.
    #[arg(long, default_value_t = 0, value_name = "BLOCKS")]
    pub late_receipts: u64,
}

/// The running endpoint. Dropping it stops it.
#[derive(Debug)]
pub struct Endpoint {
    pub url: String,
    _server: Proxy,
}

/// Starts it in front of the node at `upstream`.
///
/// # Errors
/// When it cannot listen.
pub async fn start(upstream: &str, faults: Faults) -> anyhow::Result<Endpoint> {
    let Faults { late_logs, pruned_logs, lagging_backend, late_receipts } = faults;
    let faults = proxy::Faults {
        late_logs,
        pruned_logs,
        lagging_backend,
        late_receipts,
        no_subscriptions: true,
        ..proxy::Faults::default()
    };
    let server = Proxy::with_faults(upstream, (Ipv4Addr::LOCALHOST, 0).into(), faults);
    let server = server.await.context("the endpoint cannot listen")?;
    Ok(Endpoint { url: server.url.clone(), _server: server })
}
