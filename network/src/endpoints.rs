//! Connections to the target chain and to L1.

use std::sync::Arc;

use ditto_chain::{ChainConfig, Rpc, RpcError, RpcUrl};

use crate::error::{Error, Result};

/// A node can take seconds to estimate a large deployment, and no slot is waiting here.
const TIMEOUT_MS: u64 = 30_000;

#[derive(Clone, Debug)]
pub struct Endpoints {
    pub(crate) target: Arc<Rpc>,
    l1: Option<Arc<Rpc>>,
}

impl Endpoints {
    /// Connects. `l1` is needed only if the stake is on another chain than the target chain.
    pub async fn connect(target: &RpcUrl, l1: Option<&RpcUrl>) -> Result<Self> {
        let target = connect("--node-url", target).await?;
        let l1 = match l1 {
            Some(url) => Some(connect("--l1-url", url).await?),
            None => None,
        };
        Ok(Self { target, l1 })
    }

    pub(crate) fn chains(&self) -> Vec<u64> {
        std::iter::once(&self.target).chain(&self.l1).map(|rpc| rpc.chain()).collect()
    }

    pub(crate) fn for_chain(&self, chain: u64) -> Result<&Arc<Rpc>> {
        let found = std::iter::once(&self.target).chain(&self.l1).find(|rpc| rpc.chain() == chain);
        found.ok_or_else(|| Error::no_l1(chain))
    }
}

async fn connect(flag: &str, url: &RpcUrl) -> Result<Arc<Rpc>> {
    let config = ChainConfig { timeout_ms: TIMEOUT_MS, ..ChainConfig::new(vec![url.clone()]) };
    let client = |chain| Rpc::new(chain, &config).map_err(|_| Error::invalid(flag, "write an http or https URL"));
    // A client for chain 0 accepts any chain.
    let chain = client(0)?.chain_id().await;
    let chain = chain.map_err(|error| Error::invalid(flag, without_chain(error)))?;
    client(chain).map(Arc::new)
}

/// Explains the failure of an endpoint whose chain is not known yet.
fn without_chain(error: RpcError) -> String {
    match error {
        RpcError::Node { code, message, .. } => format!("the endpoint answered {code}: {message}"),
        RpcError::Transport { urls, cause, .. } => format!("no endpoint answered (tried {urls}): {cause}"),
        RpcError::Shape { cause, .. } => format!("the endpoint gave an unexpected answer: {cause}"),
        _ => "the endpoint did not return its chain id".to_owned(),
    }
}
