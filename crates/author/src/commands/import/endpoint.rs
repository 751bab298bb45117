//! Reads the contracts that an import names, before there is a manifest.

use alloy::primitives::{Address, Bytes};
use alloy::sol_types::SolCall;
use anyhow::Context;
use ditto_chain::{ChainConfig, EthCall, LATEST, Rpc};
use serde_json::json;

use crate::chain::nodes::{self, RpcFlag};
use crate::commands::scaffold::Network;

/// A node of the target chain.
pub(super) struct Endpoint(pub Rpc);

impl Endpoint {
    /// The node that `--rpc` names, or else the network's.
    pub(super) fn new(network: &Network, flags: &[RpcFlag]) -> anyhow::Result<Self> {
        let tables: toml::Table = network.tables.parse()?;
        let chains = tables.get("chains").and_then(|chains| chains.get(network.target.to_string()));
        let chain = match nodes::url_for(flags, network.target) {
            Some(url) => json!({ "rpc": [url] }),
            None => serde_json::to_value(chains)?,
        };
        let chain: Option<ChainConfig> = serde_json::from_value(chain)?;
        let chain = chain.filter(|chain| !chain.rpc.is_empty());
        let chain = chain
            .with_context(|| format!("no endpoint of chain {} is known; name one with `--rpc URL`", network.target))?;
        Ok(Self(Rpc::new(network.target, &chain)?))
    }

    pub(super) async fn code(&self, contract: Address) -> anyhow::Result<Bytes> {
        Ok(self.0.code(contract, LATEST).await?)
    }

    pub(super) async fn call<C: SolCall>(&self, contract: Address, call: &C) -> anyhow::Result<C::Return> {
        let answer = self.0.execute(&EthCall::function(contract, call), LATEST).await?;
        let answer = C::abi_decode_returns_validate(&answer).ok();
        answer.with_context(|| format!("{contract} does not answer `{}` on chain {}", C::SIGNATURE, self.0.chain()))
    }
}
