//! [`Rpc`] in WebAssembly, which has neither sockets nor timers. Failover, retries and rate limits are the host's job.

use std::sync::{Arc, OnceLock};

use alloy::eips::BlockNumHash;
use alloy::primitives::{Address, B256, Bytes};
use alloy::rpc::types::Log;

use crate::rpc::hosted::Host;
use crate::wire::jsonrpc::{self, Reply, block_hash};
use crate::wire::page_size::Learned;
use crate::{Answer, ChainConfig, LogFilter, Request, RpcConfigError, RpcError, RpcLimits, RpcUrl};

type Connect = Box<dyn Fn(&[RpcUrl]) -> Arc<dyn Host> + Send + Sync>;
static CONNECT: OnceLock<Connect> = OnceLock::new();

/// Lets [`Rpc::new`] reach endpoints by their URLs. Only the first call counts.
pub fn connect_with(connect: Connect) {
    CONNECT.get_or_init(|| connect);
}

#[derive(Debug)]
pub struct Rpc {
    pub(crate) chain: u64,
    pub(crate) host: Arc<dyn Host>,
    pub(crate) limits: RpcLimits,
    pub(crate) page_size: Learned,
}

impl Rpc {
    pub fn new(chain: u64, config: &ChainConfig) -> Result<Self, RpcConfigError> {
        let unable = || RpcConfigError::Client { chain, index: 0, cause: "the host connects to no URLs".into() };
        let connect = CONNECT.get().ok_or_else(unable)?;
        Ok(Self { chain, host: connect(&config.rpc), limits: config.limits, page_size: Learned::default() })
    }

    pub(crate) fn page_size(&self) -> Learned {
        self.page_size.clone()
    }

    pub fn chain(&self) -> u64 {
        self.chain
    }

    pub fn limits(&self) -> &RpcLimits {
        &self.limits
    }

    /// Does nothing, because this client does not collect concurrent reads.
    pub fn combine_calls_of(&self, _contracts: Vec<Address>) {}

    /// Always `None`, because this client keeps no requests.
    pub fn state_reads(&self, _block: B256, _skips: impl Fn(Address, &[u8]) -> bool) -> Option<StateReads> {
        None
    }

    /// Sends many requests; the answers are in the same order.
    pub async fn ask_all(&self, requests: Vec<Request>) -> Vec<Answer> {
        let answer = |reply| match reply {
            Reply::Result(result) => Ok(result),
            Reply::Error(error) => Err(RpcError::from_node_error(self.chain, &error)),
            Reply::None => Err(self.shape("no answer")),
        };
        match self.exchange(&requests).await {
            Ok(replies) => replies.into_iter().map(answer).collect(),
            Err(cause) => {
                vec![Err(RpcError::Transport { chain: self.chain, urls: "…".into(), cause }); requests.len()]
            }
        }
    }

    async fn exchange(&self, requests: &[Request]) -> Result<Vec<Reply>, String> {
        let body = jsonrpc::body(&Vec::from_iter(requests), 0).map_err(|error| error.to_string())?;
        jsonrpc::replies(&self.host.answer(body).await?, 0, requests.len()).map_err(|refusal| format!("{refusal:?}"))
    }

    /// This client keeps no headers.
    pub async fn read_anchor_headers(&self, _anchor: BlockNumHash) {}

    /// The block with this number.
    pub async fn log_anchor(&self, number: u64) -> Result<BlockNumHash, RpcError> {
        let hash = block_hash(&self.ask(Request::block(number)).await?);
        Ok(BlockNumHash { number, hash: hash.ok_or_else(|| self.shape(&format!("it does not have block {number}")))? })
    }
}

#[derive(Debug)]
pub enum StateReads {}

impl StateReads {
    pub async fn repeat(&self, _rpc: &Rpc, _block: B256) -> Result<Vec<Result<Bytes, Bytes>>, RpcError> {
        match *self {}
    }
}

/// Reads logs on the chain that ends in one block.
pub(crate) struct Reader<'a> {
    pub(crate) rpc: &'a Rpc,
    anchor: BlockNumHash,
}

impl<'a> Reader<'a> {
    pub(crate) fn new(rpc: &'a Rpc, anchor: BlockNumHash) -> Self {
        Self { rpc, anchor }
    }

    /// The logs of each filter, with one request each.
    pub(crate) async fn read(&self, filters: &[LogFilter]) -> Vec<Result<Vec<Log>, RpcError>> {
        let answers = self.rpc.ask_all(filters.iter().map(|filter| filter.request(self.anchor)).collect()).await;
        let check = |(filter, answer): (&LogFilter, Answer)| filter.read(self.rpc.chain, self.anchor, answer?.get());
        filters.iter().zip(answers).map(check).collect()
    }
}

/// Sends a script's reads, one at a time.
#[derive(Clone, Debug)]
pub struct Batcher(pub Arc<Rpc>);

impl Batcher {
    pub fn rpc(&self) -> &Rpc {
        &self.0
    }

    pub async fn ask(&self, request: Request) -> Answer {
        self.0.ask(request).await
    }
}
