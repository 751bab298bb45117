//! [`Rpc`] in WebAssembly, which has neither sockets nor timers. Failover, retries and rate limits are the host's job.

use std::sync::Arc;

use alloy::eips::BlockNumHash;
use alloy::rpc::types::Log;

use crate::hosted::Host;
use crate::jsonrpc::{self, Reply, block_hash};
use crate::{Answer, LogFilter, Request, RpcError, RpcLimits};

#[derive(Debug)]
pub struct Rpc {
    pub(super) chain: u64,
    pub(super) host: Arc<dyn Host>,
    pub(super) limits: RpcLimits,
}

impl Rpc {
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
