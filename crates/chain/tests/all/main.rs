//! JSON-RPC to endpoints that fail, lag, lie and disagree: a real anvil behind proxies that misbehave.
#![allow(clippy::unwrap_used, clippy::expect_used)]

mod agree;
mod answers;
mod block_proof;
mod clients;
mod eth_call;
mod evm;
mod limits;
mod logs;
mod mirror;
mod mirror_seeds;
mod replace;
mod routine;
mod slow;
mod subscription;

use std::sync::Arc;
use std::time::Duration;

use alloy::primitives::{Address, B256, Bytes};
use ditto_chain::{CallsAt, ChainConfig, LATEST, Request, Rpc, RpcLimits};
use ditto_harness::proxy::{self, CHAIN, Proxy};
use serde_json::json;

/// Longest wait in any test.
pub const LONG: Duration = Duration::from_secs(60);

pub fn config(proxies: &[&Proxy]) -> ChainConfig {
    let mut config = ChainConfig::new(proxies.iter().map(|proxy| proxy.url.as_str().into()).collect());
    config.timeout_ms = 20_000;
    config.poll_ms = 20;
    // Most tests count requests.
    config.evm.calls = CallsAt::Node;
    config.limits = RpcLimits { backoff_ms: 1, backoff_max_ms: 20, agree_ms: 20_000, retries: 20, ..config.limits };
    config
}

pub fn rpc(config: &ChainConfig) -> Arc<Rpc> {
    Arc::new(Rpc::new(CHAIN, config).unwrap())
}

/// Asks the contract at this address for its number at a block; [`proxy::Anvil::set_number`] sets it.
pub fn number_at(at: Address, block: B256) -> Request {
    Request::call(at, &[], block)
}

pub fn number(answer: &ditto_chain::Answer) -> u8 {
    let bytes: Bytes = serde_json::from_str(answer.as_ref().unwrap().get()).unwrap();
    bytes[31]
}

pub fn balance(byte: u8) -> Request {
    Request::balance(Address::repeat_byte(byte), LATEST)
}
