//! [`Rpc`] in WebAssembly, which has neither sockets nor timers. Failover, retries and rate limits are the host's job.

use std::sync::{Arc, OnceLock};

use alloy::eips::BlockNumHash;
use alloy::rpc::types::Log;

use crate::hosted::Host;
use crate::jsonrpc::{self, Reply, block_hash};
use crate::{Answer, ChainConfig, LogEntry, LogFilter, Request, RpcConfigError, RpcError, RpcLimits, RpcUrl};

type Connect = Box<dyn Fn(&[RpcUrl]) -> Arc<dyn Host> + Send + Sync>;
static CONNECT: OnceLock<Connect> = OnceLock::new();

/// Lets [`Rpc::new`] reach endpoints by their URLs. Only the first call counts.
pub fn connect_with(connect: Connect) {
    CONNECT.get_or_init(|| connect);
}

#[derive(Debug)]
pub struct Rpc {
    pub(super) chain: u64,
    pub(super) host: Arc<dyn Host>,
    pub(super) limits: RpcLimits,
}

impl Rpc {
    pub fn new(chain: u64, config: &ChainConfig) -> Result<Self, RpcConfigError> {
        let unable = || RpcConfigError::Client { chain, index: 0, cause: "the host connects to no URLs".into() };
        let connect = CONNECT.get().ok_or_else(unable)?;
        Ok(Self { chain, host: connect(&config.rpc), limits: config.limits })
    }

    /// The last block of a filter's first page that the endpoint accepts, and the page's logs.
    pub(super) async fn first_page(
        &self,
        anchor: BlockNumHash,
        filter: &LogFilter,
    ) -> Result<(u64, Vec<Log>), RpcError> {
        let mut to = filter.to.min(filter.from.saturating_add(self.limits.log_blocks.saturating_sub(1)));
        loop {
            match self.read_logs(anchor, LogFilter { to, ..filter.clone() }).await {
                Err(error @ RpcError::Node { .. }) if to > filter.from && !error.is_pruned() => {
                    to = filter.from.midpoint(to)
                }
                logs => return Ok((to, logs?)),
            }
        }
    }

    pub fn chain(&self) -> u64 {
        self.chain
    }

    pub fn limits(&self) -> &RpcLimits {
        &self.limits
    }

    /// Sends many requests; the answers are in the same order.
    pub async fn ask_all(&self, requests: Vec<Request>) -> Vec<Answer> {
        let answer = |reply| match reply {
            Reply::Result(result) => Ok(result),
            Reply::Error(error) => Err(RpcError::of(self.chain, &error)),
            Reply::None => Err(self.shape("no answer")),
        };
        match self.exchange(&requests).await {
            Ok(replies) => replies.into_iter().map(answer).collect(),
            Err(cause) => vec![Err(self.shape(&cause)); requests.len()],
        }
    }

    async fn exchange(&self, requests: &[Request]) -> Result<Vec<Reply>, String> {
        let body = jsonrpc::body(&Vec::from_iter(requests), 0).map_err(|error| error.to_string())?;
        jsonrpc::replies(&self.host.answer(body).await?, 0, requests.len()).map_err(|refusal| format!("{refusal:?}"))
    }

    /// The block with this number.
    pub async fn log_anchor(&self, number: u64) -> Result<BlockNumHash, RpcError> {
        let hash = block_hash(&self.ask(Request::block(number)).await?);
        Ok(BlockNumHash { number, hash: hash.ok_or_else(|| self.shape(&format!("it does not have block {number}")))? })
    }

    pub(super) async fn read_logs(&self, anchor: BlockNumHash, filter: LogFilter) -> Result<Vec<Log>, RpcError> {
        filter.read(self.chain, anchor, self.ask(filter.request(anchor)).await?.get())
    }
}

/// Sends a script's reads, one at a time.
pub struct Batcher(pub Arc<Rpc>);

impl Batcher {
    pub fn rpc(&self) -> &Rpc {
        &self.0
    }

    pub async fn ask(&self, request: Request) -> Answer {
        self.0.ask(request).await
    }

    pub async fn logs(&self, anchor: BlockNumHash, filter: &LogFilter) -> Result<Vec<LogEntry>, RpcError> {
        let mut rest = filter.clone();
        let mut found = Vec::new();
        while rest.from <= rest.to {
            let (last, logs) = self.0.first_page(anchor, &rest).await?;
            found.extend(logs.into_iter().filter_map(LogEntry::from_log));
            rest.from = last + 1;
        }
        Ok(found)
    }
}
