//! A chain with an AttestationCenter, behind endpoints that prune or page its logs.

use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};

use alloy::primitives::{Address, B256, Bloom, Bytes, LogData, U64, U256, keccak256};
use alloy::sol_types::{SolCall, SolEvent, SolValue};
use ditto_chain::bindings::attestation_center::AttestationCenter as Center;
use ditto_chain::bindings::obls::OBLS;
use ditto_chain::bindings::registry::WorkflowRegistry;
use ditto_chain::{Host, Rpc, hosted};
use futures::future::BoxFuture;
use serde_json::{Value, json};

use crate::origin::{predecessorCall, recordOfCall};

pub const CHAIN: u64 = 1;
pub const CENTER: Address = Address::repeat_byte(0xac);
/// The first registry, one that the network's deployer has created, and one with a constructor of governance's own.
pub const REGISTRIES: [Address; 3] = [Address::repeat_byte(1), Address::repeat_byte(2), Address::repeat_byte(3)];
pub const GENESIS: u64 = 1_700_000_000;
pub const SLOT_SECONDS: u64 = 12;
pub const BLOCKS_PER_DAY: u64 = 144;
/// The block of the first operator set. The contract is created in block 1.
pub const FOUNDED: u64 = 3;

pub fn time(block: u64) -> u64 {
    GENESIS + block * 86_400 / BLOCKS_PER_DAY
}

#[derive(Clone, Debug)]
pub struct Chain {
    pub head: u64,
    /// With their blocks.
    pub texts: Vec<(u64, String)>,
    /// The first block that a reorganisation has replaced.
    pub replaced_from: u64,
}

#[derive(Clone, Copy, Debug, Default)]
pub struct Endpoint {
    /// It has only the logs of so many blocks.
    pub kept_blocks: Option<u64>,
    pub reports_pruning: bool,
    /// It refuses a longer range.
    pub page_blocks: Option<u64>,
    pub has_old_state: bool,
    /// It fails every search after so many requests.
    pub fails_after: Option<usize>,
}

impl Chain {
    pub fn hash(&self, block: u64) -> B256 {
        (U256::from(block) | U256::from(block >= self.replaced_from) << 64_usize).into()
    }

    pub fn rpc(&self, endpoint: Endpoint) -> Rpc {
        self.counted_rpc(endpoint, Arc::default())
    }

    pub fn counted_rpc(&self, endpoint: Endpoint, requests: Arc<AtomicUsize>) -> Rpc {
        hosted(CHAIN, Arc::new(Served(self.clone(), endpoint, requests))).unwrap()
    }

    fn call(&self, data: &[u8]) -> Vec<u8> {
        let (block, text) = self.texts.last().unwrap();
        match data[..4].try_into().unwrap() {
            Center::announcementCall::SELECTOR => text.abi_encode(),
            Center::announcedAtCall::SELECTOR => time(*block).abi_encode(),
            Center::genesisCall::SELECTOR => GENESIS.abi_encode(),
            Center::slotSecondsCall::SELECTOR => SLOT_SECONDS.abi_encode(),
            OBLS::settleSecondsCall::SELECTOR => 86_400.abi_encode(),
            OBLS::setOfCall::SELECTOR => (FOUNDED, 0, 1, 1, Vec::<Address>::new(), B256::ZERO).abi_encode(),
            predecessorCall::SELECTOR => Address::ZERO.abi_encode(),
            recordOfCall::SELECTOR => {
                let is_recorded = data.ends_with(REGISTRIES[1].as_slice());
                let code = if is_recorded { keccak256(&WorkflowRegistry::BYTECODE) } else { B256::ZERO };
                (code, Bytes::new()).abi_encode_params()
            }
            _ => Address::left_padding_from(&data[..4]).abi_encode(),
        }
    }

    fn logs(&self, blocks: std::ops::RangeInclusive<u64>) -> Value {
        let creation = Center::OwnershipTransferred { previousOwner: Address::ZERO, newOwner: CENTER };
        let announced = |text: &String| Center::Announced { text: text.clone() }.encode_log_data();
        let texts = self.texts.iter().map(|(block, text)| (*block, announced(text)));
        let log = |(index, (block, log)): (usize, (u64, LogData))| {
            json!({
                "address": CENTER, "topics": log.topics(), "data": log.data, "blockNumber": U64::from(block),
                "blockHash": self.hash(block), "transactionHash": B256::ZERO, "logIndex": U64::from(index),
                "transactionIndex": U64::ZERO,
            })
        };
        let all = [(1, creation.encode_log_data())].into_iter().chain(texts).enumerate();
        all.filter(|(_, (block, _))| blocks.contains(block)).map(log).collect()
    }
}

#[derive(Debug)]
pub struct Served(pub Chain, pub Endpoint, pub Arc<AtomicUsize>);

impl Served {
    fn result(&self, method: &str, params: &Value) -> Result<Value, &'static str> {
        let Self(chain, endpoint, requests) = self;
        let requests = requests.fetch_add(1, Ordering::Relaxed);
        let first = &params[0];
        let number = |value: &Value| U256::from_str_radix(&value.as_str()?[2..], 16).ok().map(|it| it.wrapping_to());
        let oldest = endpoint.kept_blocks.map_or(0, |kept| chain.head.saturating_sub(kept));
        Ok(match method {
            "eth_chainId" => json!(U64::from(CHAIN)),
            "eth_getCode" => json!(WorkflowRegistry::DEPLOYED_BYTECODE),
            "eth_getLogs" if endpoint.fails_after.is_some_and(|most| requests > most) => return Err("internal error"),
            "eth_call" if params[1].is_string() => {
                let at = number(&params[1]).filter(|_| endpoint.has_old_state).ok_or("missing trie node")?;
                let last = chain.texts.iter().rfind(|(block, _)| *block <= at);
                json!(Bytes::from(last.map_or(0, |(block, _)| time(*block)).abi_encode()))
            }
            "eth_call" => json!(Bytes::from(chain.call(&first["data"].as_str().unwrap().parse::<Bytes>().unwrap()))),
            "eth_getBlockByNumber" | "eth_getBlockByHash" => {
                let block = number(first).unwrap_or(chain.head);
                json!({
                    "number": U64::from(block), "hash": chain.hash(block), "timestamp": U64::from(time(block)),
                    "logsBloom": Bloom::with_last_byte(1), "parentHash": chain.hash(block.saturating_sub(1)),
                })
            }
            "eth_getLogs" => {
                let from: u64 = number(&first["fromBlock"]).unwrap();
                match number(&first["toBlock"]).filter(|_| !first["address"].is_null()) {
                    _ if endpoint.reports_pruning && from < oldest => return Err("pruned history unavailable"),
                    Some(to) if endpoint.page_blocks.is_some_and(|page| to - from >= page) => return Err("too wide"),
                    Some(to) => chain.logs(from.max(oldest)..=to),
                    // Every block has a log of another contract.
                    None => json!(vec![json!({}); usize::from(from >= oldest)]),
                }
            }
            other => panic!("{other}"),
        })
    }
}

impl Host for Served {
    fn answer(&self, body: String) -> BoxFuture<'_, Result<Vec<u8>, String>> {
        let one = |request: &Value| match self.result(request["method"].as_str().unwrap(), &request["params"]) {
            Ok(result) => json!({ "jsonrpc": "2.0", "id": request["id"], "result": result }),
            Err(text) => json!({ "jsonrpc": "2.0", "id": request["id"], "error": { "code": -32602, "message": text } }),
        };
        let body: Value = serde_json::from_str(&body).unwrap();
        let answer = body.as_array().map_or_else(|| one(&body), |batch| batch.iter().map(one).collect());
        Box::pin(std::future::ready(Ok(answer.to_string().into_bytes())))
    }
}
