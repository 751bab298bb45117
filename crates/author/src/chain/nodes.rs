//! The author's access to the chains: endpoints by URL, and the blocks at which a run reads.

use std::collections::BTreeMap;
use std::str::FromStr;
use std::sync::Arc;

use alloy::eips::BlockId;
use alloy::primitives::B256;
use anyhow::{Context, bail};
use ditto_chain::{CallsAt, ChainConfig, ContractsConfig, LATEST, Rpc, RpcConfigError, RpcLimits, block_at};
use serde_json::json;

use crate::chain::block::Block;
use crate::model::manifest::Manifest;
use crate::system::{self, PROGRAM};

/// The chain id of anvil and the devnet: a network on the author's own machine.
pub(crate) const DEVNET: u64 = 31_337;

/// `--rpc`: `URL` for the target chain, `CHAIN=URL` for another one.
#[derive(Clone, Debug)]
pub(crate) struct RpcFlag {
    chain: Option<u64>,
    url: String,
}

/// The client for these endpoints. A command gets the same one each time, so that all its steps share what it has read.
pub(super) fn client(chain: u64, config: &ChainConfig) -> Result<Arc<Rpc>, RpcConfigError> {
    let mut config = ChainConfig { limits: for_commands(config.limits), ..config.clone() };
    // For traces of calls that fail.
    config.evm.calls = CallsAt::Auto;
    system::client(chain, &config)
}

/// The limits for a command. Unlike a node, it has no slot's deadline, so it waits longer at a rate limit.
fn for_commands(mut limits: RpcLimits) -> RpcLimits {
    /// Some providers count requests per minute.
    const PATIENCE_MS: u64 = 70_000;
    let defaults = RpcLimits::default();
    // `workflow new` has copied these earlier defaults into manifests, so no author chose them.
    if limits == (RpcLimits { log_blocks: 2_000, retries: 3, ..defaults }) {
        limits = defaults;
    }
    if limits.patience_ms == defaults.patience_ms {
        limits.patience_ms = PATIENCE_MS;
    }
    limits
}

/// The endpoint of a chain besides the target, from a flag or from the network's file. A dapp has none.
pub(crate) fn source_client(chains: &BTreeMap<u64, ChainConfig>, flags: &[RpcFlag], chain: u64) -> Option<Arc<Rpc>> {
    let config = match flags.iter().rfind(|flag| flag.chain == Some(chain)) {
        Some(flag) => ChainConfig::new(vec![flag.url.as_str().into()]),
        None => chains.get(&chain).filter(|config| !config.rpc.is_empty())?.clone(),
    };
    client(chain, &config).ok()
}

/// The number of a chain's last finalized block.
pub(crate) async fn finalized(rpc: &Rpc) -> anyhow::Result<u64> {
    Ok(rpc.header(BlockId::finalized()).await?.number)
}

impl RpcFlag {
    /// The URL, if it is for this chain. `target`: the chain that is meant where none is named.
    #[must_use]
    pub(crate) fn url_of(&self, chain: u64, target: u64) -> Option<&str> {
        (self.chain.unwrap_or(target) == chain).then_some(self.url.as_str())
    }
}

impl FromStr for RpcFlag {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        let (chain, url) = match text.split_once('=') {
            Some((chain, url)) if chain.bytes().all(|byte| byte.is_ascii_digit()) && !chain.is_empty() => {
                (Some(chain.parse().map_err(|_| format!("{chain} is too large for a chain id"))?), url)
            }
            _ => (None, text),
        };
        if !url.starts_with("http://") && !url.starts_with("https://") {
            return Err("write an http(s) URL, or CHAIN=URL".into());
        }
        Ok(Self { chain, url: url.to_owned() })
    }
}

/// `--block`: `latest`, a number or a hash; `CHAIN=…` for another chain than the target.
#[derive(Clone, Debug)]
pub(crate) struct BlockFlag {
    chain: Option<u64>,
    at: At,
}

/// How a block is chosen.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum At {
    /// The newest one.
    Latest,
    /// By its number.
    Number(u64),
    /// By its hash.
    Hash(B256),
    /// The last one at or before this second.
    Time(u64),
}

impl FromStr for BlockFlag {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        let (chain, block) = match text.split_once('=') {
            Some((chain, block)) => (Some(chain.parse().map_err(|_| format!("{chain} is not a chain id"))?), block),
            None => (None, text),
        };
        let at = match block {
            "latest" => At::Latest,
            _ if block.len() == 66 => At::Hash(block.parse().map_err(|_| format!("{block} is not a block's hash"))?),
            _ => At::Number(block.parse().map_err(|_| format!("{block} is not a block: latest, a number or a hash"))?),
        };
        Ok(Self { chain, at })
    }
}

/// The command line's URL for the target chain.
#[must_use]
pub(crate) fn url_for(flags: &[RpcFlag], target: u64) -> Option<&str> {
    let named = flags.iter().rev().find(|flag| flag.chain.is_none_or(|chain| chain == target));
    named.map(|flag| flag.url.as_str())
}

/// Adds the URLs of the command line to the manifest.
///
/// # Errors
/// When one is invalid.
pub(crate) fn apply(manifest: &mut Manifest, flags: &[RpcFlag]) -> anyhow::Result<()> {
    for RpcFlag { chain, url } in flags {
        let id = chain.unwrap_or(manifest.target_chain);
        let given: ChainConfig = serde_json::from_value(json!({ "rpc": [url] }))?;
        match manifest.chains.get_mut(&id) {
            Some(chain) => chain.rpc = given.rpc,
            None => {
                manifest.chains.insert(id, given);
            }
        }
    }
    Ok(())
}

/// Ditto's contracts on the target chain, for commands that need them.
///
/// # Errors
/// When they are not set. The error explains where to find them.
pub(crate) fn contracts(manifest: &Manifest) -> anyhow::Result<ContractsConfig> {
    let target = manifest.target_chain;
    manifest.contracts().with_context(|| {
        let devnet = if target == DEVNET {
            &format!(". Those of `ditto-devnet --keep` are in its `network.toml`, whose path it prints: replace [chains.31337] by \
             the one there, or start with `{PROGRAM} new DIRECTORY --network FILE`")
        } else {
            ""
        };
        format!("[chains.{target}.contracts] is missing in the manifest: add them from your network's announcement, or pass `--network FILE`{devnet}")
    })
}

/// Connects to every chain of the manifest, and checks each one's chain id.
///
/// # Errors
/// Names the chain, and what to do.
pub(crate) async fn connect(manifest: &Manifest) -> anyhow::Result<BTreeMap<u64, Arc<Rpc>>> {
    let target = manifest.target_chain;
    if !manifest.chains.contains_key(&target) {
        bail!("there is no endpoint for chain {target}: give `--rpc URL`, or a table [chains.{target}] with `rpc`");
    }
    let mut nodes = BTreeMap::new();
    for (id, chain) in &manifest.chains {
        if chain.rpc.is_empty() {
            let flag = if *id == target { "--rpc URL".to_owned() } else { format!("--rpc {id}=URL") };
            bail!("there is no endpoint for chain {id}: give `{flag}`, or set `rpc` in [chains.{id}] of workflow.toml");
        }
        let rpc = client(*id, chain)?;
        let found = rpc.chain_id().await.with_context(|| {
            let flag = if *id == target { "--rpc URL".to_owned() } else { format!("--rpc {id}=URL") };
            format!("chain {id} cannot be reached; name another endpoint with `{flag}`")
        })?;
        if found != *id {
            bail!("the endpoint for chain {id} is on chain {found}");
        }
        nodes.insert(*id, rpc);
    }
    Ok(nodes)
}

/// The block at which each chain is read: the one in the flags; otherwise `target` for the target chain, and for
/// the others the last block that is not newer than the target's, or the first of a chain that began later.
///
/// # Errors
/// When an endpoint does not have the block.
pub(crate) async fn blocks(
    nodes: &BTreeMap<u64, Arc<Rpc>>,
    target_chain: u64,
    target: At,
    flags: &[BlockFlag],
) -> anyhow::Result<BTreeMap<u64, Block>> {
    if let Some(chain) = flags.iter().filter_map(|flag| flag.chain).find(|chain| !nodes.contains_key(chain)) {
        bail!("--block {chain}=…: there is no table [chains.{chain}]");
    }
    let flag = |id: u64| flags.iter().find(|flag| flag.chain.unwrap_or(target_chain) == id).map(|flag| flag.at);
    let rpc = nodes.get(&target_chain).context("the target chain is not connected")?;
    let first = block(rpc, flag(target_chain).unwrap_or(target)).await?;
    let mut found = BTreeMap::from([(target_chain, first)]);
    for (id, rpc) in nodes.iter().filter(|(id, _)| **id != target_chain) {
        let other = match flag(*id) {
            Some(at) => block(rpc, at).await?,
            None => match at_time(rpc, first.timestamp).await? {
                Some(last) => last,
                None => block(rpc, At::Number(0)).await?,
            },
        };
        found.insert(*id, other);
    }
    Ok(found)
}

pub(crate) async fn block(rpc: &Rpc, wanted: At) -> anyhow::Result<Block> {
    let chain = rpc.chain();
    let (which, named) = match wanted {
        At::Latest => (LATEST, "a newest block".to_owned()),
        At::Number(number) => (number.into(), format!("block {number}")),
        At::Hash(hash) => (BlockId::hash(hash), format!("block {hash}")),
        At::Time(seconds) => {
            return at_time(rpc, seconds).await?.with_context(|| format!("chain {chain} began later than that"));
        }
    };
    let found = rpc.find_header(which).await?.map(Block::from);
    found.with_context(|| format!("the endpoint of chain {chain} does not have {named}"))
}

/// The last block at or before `seconds`, unless the chain began later.
async fn at_time(rpc: &Rpc, seconds: u64) -> anyhow::Result<Option<Block>> {
    let newest = Box::pin(block(rpc, At::Latest)).await?;
    if newest.timestamp <= seconds {
        return Ok(Some(newest));
    }
    let Some(last) = block_at(rpc, newest.number, seconds).await? else { return Ok(None) };
    Box::pin(block(rpc, At::Number(last))).await.map(Some)
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used)]

    use std::assert_matches;

    use super::*;
    use crate::fixtures::{GOOD, load};

    #[test]
    fn the_error_for_missing_contracts_names_their_source() {
        let result_of = |text: &str| contracts(&load(text).unwrap()).unwrap_err().to_string();
        let devnet = result_of(GOOD);
        assert!(devnet.contains("[chains.31337.contracts]") && devnet.contains("`network.toml`"), "{devnet}");
        let other = result_of(&GOOD.replace("31337", "8453"));
        assert!(other.ends_with("announcement, or pass `--network FILE`"), "{other}");
    }

    #[test]
    fn copied_defaults_are_renewed_and_chosen_limits_stay() {
        let defaults = RpcLimits::default();
        assert_eq!(for_commands(RpcLimits { log_blocks: 2_000, retries: 3, ..defaults }), for_commands(defaults));
        let chosen = RpcLimits { log_blocks: 2_000, patience_ms: 5, ..defaults };
        assert_eq!(for_commands(chosen), chosen);
    }

    #[test]
    fn flags_are_read() {
        let flag: RpcFlag = "8453=https://node.example/key=7".parse().unwrap();
        assert_eq!((flag.chain, flag.url.as_str()), (Some(8453), "https://node.example/key=7"));
        let flag: RpcFlag = "https://node.example/?a=7".parse().unwrap();
        assert_eq!((flag.chain, flag.url.as_str()), (None, "https://node.example/?a=7"));
        assert!("ftp://x".parse::<RpcFlag>().is_err() && "1=".parse::<RpcFlag>().is_err());
        assert!("99999999999999999999=http://x".parse::<RpcFlag>().is_err());

        assert_eq!("latest".parse::<BlockFlag>().unwrap().at, At::Latest);
        let flag: BlockFlag = "10=77".parse().unwrap();
        assert_eq!((flag.chain, flag.at), (Some(10), At::Number(77)));
        assert_matches!(B256::ZERO.to_string().parse::<BlockFlag>().unwrap().at, At::Hash(_));
        for wrong in ["", "newest", "0x12", "x=1", "-1"] {
            assert!(wrong.parse::<BlockFlag>().is_err(), "{wrong}");
        }
    }
}
