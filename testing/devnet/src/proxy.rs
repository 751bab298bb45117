//! `ditto-devnet proxy`: the tests' proxy as a process, for scripts.

use std::net::SocketAddr;

use anyhow::Context;
use clap::Args;
use ditto_support::proxy::{Faults, Proxy};
use reqwest::Url;
use serde_json::json;

use crate::run::interrupted;

#[derive(Args, Debug)]
pub struct ProxyOptions {
    /// The node's HTTP endpoint. WebSockets go to the same address.
    #[arg(long, value_name = "URL", value_parser = parse_endpoint)]
    upstream: String,
    /// The proxy's address. Its control routes are always on loopback.
    #[arg(long, value_name = "ADDRESS", default_value = "127.0.0.1:0")]
    listen: SocketAddr,
    /// The first faults, such as '{"round_trip_ms": 100}'. scenarios/README.md lists them.
    #[arg(long, value_name = "JSON", default_value = "{}", value_parser = parse_faults)]
    faults: Faults,
}

/// Without the check of the scheme, `localhost:8545` would be a URL, and every request to it would fail.
pub(crate) fn parse_endpoint(text: &str) -> anyhow::Result<String> {
    anyhow::ensure!(
        text.starts_with("http://") || text.starts_with("https://"),
        "it must start with http:// or https://"
    );
    Url::parse(text)?;
    Ok(text.to_owned())
}

fn parse_faults(text: &str) -> serde_json::Result<Faults> {
    serde_json::from_str(text)
}

/// Serves until SIGINT or SIGTERM.
///
/// # Errors
/// When it cannot listen.
pub async fn run(options: ProxyOptions) -> anyhow::Result<()> {
    tokio::select! {
        // The signals must be caught before a script can know that the proxy runs.
        biased;
        () = interrupted() => Ok(()),
        result = serve(options) => result,
    }
}

async fn serve(options: ProxyOptions) -> anyhow::Result<()> {
    let proxy = Proxy::with_faults(&options.upstream, options.listen, options.faults);
    let mut proxy = proxy.await.with_context(|| format!("cannot listen on {}", options.listen))?;
    let control = proxy.serve_control().await.context("cannot listen for control requests")?;
    println!("{}", json!({ "url": proxy.url, "control": control }));
    std::future::pending().await
}
