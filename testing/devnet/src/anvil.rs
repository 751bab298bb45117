//! The chains: anvil with one-second blocks.

use std::path::{Path, PathBuf};
use std::time::Duration;

use alloy::eips::BlockId;
use alloy::primitives::U64;
use alloy::providers::{DynProvider, Provider, ProviderBuilder};
use alloy::transports::TransportError;
use anyhow::{Context, bail};
use ditto_daemon::ports::free_port;
use ditto_protocol::clock::{Clock, SystemClock};

use crate::process::Children;

/// The target chain's EIP-155 id.
pub const CHAIN_ID: u64 = 31_337;
/// Its name among the child processes.
pub const NAME: &str = "anvil";
/// Like mainnet's. With anvil's default of 30 million, creating many accounts would take twice as long.
pub const BLOCK_GAS: u64 = 60_000_000;
/// The error code of JSON-RPC 2.0.
const METHOD_NOT_FOUND: i64 = -32_601;

/// A running chain.
#[derive(Clone, Debug)]
pub struct Chain {
    /// JSON-RPC endpoint.
    pub url: String,
    /// A connection to it.
    pub provider: DynProvider,
}

/// Starts the target chain and waits until it responds.
///
/// # Errors
/// When anvil is not installed, or does not respond within ten seconds.
pub async fn start(children: &mut Children, given: Option<&Path>, dir: &Path) -> anyhow::Result<Chain> {
    start_as(children, given, dir, NAME, CHAIN_ID).await
}

/// Starts a chain with this name and id.
///
/// # Errors
/// As [`start`].
pub async fn start_as(
    children: &mut Children,
    given: Option<&Path>,
    dir: &Path,
    name: &str,
    chain_id: u64,
) -> anyhow::Result<Chain> {
    launch(children, given, dir, name, chain_id, &[]).await
}

/// Starts the target chain, optionally this many days in the past.
///
/// # Errors
/// As [`start`].
pub async fn start_aged(
    children: &mut Children,
    given: Option<&Path>,
    dir: &Path,
    days: Option<u64>,
) -> anyhow::Result<Chain> {
    start_with(children, given, dir, days, &[]).await
}

/// As [`start_aged`], with further arguments for anvil.
pub(crate) async fn start_with(
    children: &mut Children,
    given: Option<&Path>,
    dir: &Path,
    days: Option<u64>,
    more: &[String],
) -> anyhow::Result<Chain> {
    let mut more = more.to_vec();
    more.extend(days.map(|days| format!("--timestamp={}", SystemClock.now_ms() / 1_000 - days * 86_400)));
    launch(children, given, dir, NAME, CHAIN_ID, &more).await
}

/// Connects to a target chain that already runs.
pub(crate) async fn connect(url: &str) -> anyhow::Result<Chain> {
    let provider = ProviderBuilder::default().connect_http(url.parse().context("--rpc is not a URL")?).erased();
    let id = provider.get_chain_id().await.context("the chain of --rpc does not answer")?;
    anyhow::ensure!(id == CHAIN_ID, "the chain of --rpc has the id {id}, but the devnet needs {CHAIN_ID}");
    Ok(Chain { url: url.to_owned(), provider })
}

/// Whether a node does not know the method, as other clients do not know anvil's.
pub(crate) fn is_unknown_method(error: &TransportError) -> bool {
    error.as_error_resp().is_some_and(|error| error.code == METHOD_NOT_FOUND)
}

async fn launch(
    children: &mut Children,
    given: Option<&Path>,
    dir: &Path,
    name: &str,
    chain_id: u64,
    more: &[String],
) -> anyhow::Result<Chain> {
    let program = find(given)?;
    let port = free_port()?;
    // First come, first served: the setup's transactions from different senders depend on each other.
    let flags = "--block-time 1 --slots-in-an-epoch 1 --hardfork prague --accounts 1 --order fifo";
    let flags = format!("{flags} --chain-id {chain_id} --gas-limit {BLOCK_GAS}");
    let args = ditto_support::anvil::arguments(port, &flags);
    let args: Vec<&str> = args.iter().chain(more).map(String::as_str).collect();
    children.start(name, &program, &args, &dir.join(format!("{name}.log")))?;
    let url = format!("http://127.0.0.1:{port}");
    let parsed = url.parse().context("the chain's own URL does not parse")?;
    let provider = ProviderBuilder::default().connect_http(parsed).erased();
    for _ in 0..500 {
        children.all_run([name])?;
        if let Ok(id) = provider.get_chain_id().await {
            anyhow::ensure!(id == chain_id, "another chain (id {id}) answers on port {port}; start again");
            let chain = Chain { url, provider };
            chain.mine_on_the_second().await?;
            return Ok(chain);
        }
        tokio::time::sleep(Duration::from_millis(20)).await;
    }
    bail!("anvil does not answer.\n{}", children.tail(name))
}

impl Chain {
    /// Aligns blocks with full seconds, as on chains whose block times and slots follow the same clock. A block's
    /// timestamp is the previous full second: blocks that appear late in their second would delay every pin.
    pub(crate) async fn mine_on_the_second(&self) -> anyhow::Result<()> {
        self.mine_aligned(1).await
    }

    /// Mines at every multiple of this many seconds.
    pub(crate) async fn mine_aligned(&self, seconds: u64) -> anyhow::Result<()> {
        next_multiple_of(seconds).await;
        self.mine_every(seconds).await
    }

    /// The timestamp of the latest block.
    pub(crate) async fn time(&self) -> anyhow::Result<u64> {
        let block = self.provider.get_block(BlockId::latest()).await.context("cannot fetch the block")?;
        Ok(block.context("the chain has no block")?.header.timestamp)
    }

    /// Mines each transaction at once while `work` runs, because `ditto-network` waits for one before it sends the next.
    /// Other clients than anvil keep their own pace.
    pub(crate) async fn automining<T>(&self, work: impl Future<Output = anyhow::Result<T>>) -> anyhow::Result<T> {
        match self.provider.raw_request::<_, ()>("evm_setAutomine".into(), [true]).await {
            Err(error) if is_unknown_method(&error) => return work.await,
            result => result?,
        }
        let result = work.await?;
        self.mine_on_the_second().await?;
        Ok(result)
    }

    /// The gas limit of the latest block.
    pub(crate) async fn block_gas(&self) -> anyhow::Result<u64> {
        let block = self.provider.get_block(BlockId::latest()).await.context("cannot fetch the block")?;
        Ok(block.context("the chain has no block")?.header.gas_limit)
    }

    /// Changes the gas limit of the next blocks.
    ///
    /// # Errors
    /// When anvil refuses.
    pub async fn set_block_gas(&self, gas: u64) -> anyhow::Result<()> {
        let set = self.provider.raw_request("evm_setBlockGasLimit".into(), [U64::from(gas)]);
        let _: bool = set.await.context("anvil does not set the gas limit of its blocks")?;
        Ok(())
    }

    /// Stops mining until [`Self::mine_every`] is called.
    ///
    /// # Errors
    /// When anvil refuses.
    pub async fn stop_mining(&self) -> anyhow::Result<()> {
        self.mine_every(0).await
    }

    /// Sets the block interval in seconds; 0 stops mining.
    ///
    /// # Errors
    /// When anvil refuses.
    pub async fn mine_every(&self, seconds: u64) -> anyhow::Result<()> {
        let () = self
            .provider
            .raw_request("evm_setIntervalMining".into(), [seconds])
            .await
            .context("anvil does not set its interval of mining")?;
        Ok(())
    }
}

/// Sleeps until just after the Unix time is a multiple of `seconds`.
pub(crate) async fn next_multiple_of(seconds: u64) {
    let period = seconds * 1_000;
    tokio::time::sleep(Duration::from_millis(period + 10 - SystemClock.now_ms() % period)).await;
}

fn find(given: Option<&Path>) -> anyhow::Result<PathBuf> {
    if let Some(path) = given {
        return Ok(path.to_owned());
    }
    ditto_fixtures::npm::foundry("anvil").context("there is no anvil: install it, or name one with --anvil")
}
