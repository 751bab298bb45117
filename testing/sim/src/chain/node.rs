//! An endpoint of the chain: answers JSON-RPC requests from its view of the blocks.

use std::rc::Rc;
use std::sync::Arc;

use alloy::consensus::{Header, TxEnvelope};
use alloy::eips::eip2718::Decodable2718;
use alloy::primitives::{Address, B256, Bytes, U64, U256};
use alloy::sol_types::SolCall;
use ditto_chain::bindings::attestation_center::AttestationCenter::submitCall;
use ditto_chain::bindings::call_each::CallEach;
use ditto_support::prover::ProvedCall;
use serde::Deserialize;
use serde_json::value::RawValue;
use serde_json::{Value, json};

use super::storage::Storage;
use super::{Block, Chain, Log, Mixing, Reads, Receipt, State, Transaction, market};

/// An endpoint's view of the chain.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct View {
    /// The number of latest blocks that it does not have yet.
    pub behind: usize,
    /// Whether it returns false balances.
    pub lies: bool,
    /// The logs that it leaves out.
    pub logs: LogFaults,
    /// The reads that it answers from another block.
    pub mixes: Option<Mixing>,
}

/// The blocks whose logs an endpoint leaves out, without an error.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct LogFaults {
    /// This many of its latest blocks.
    pub late: usize,
    /// This many of the first blocks.
    pub pruned: usize,
    /// Whether it refuses a search in those first blocks instead.
    pub admits_pruning: bool,
}

struct Refusal {
    code: i64,
    message: String,
    data: Option<Bytes>,
}

fn refusal(code: i64, message: &str) -> Refusal {
    Refusal { code, message: message.to_owned(), data: None }
}

fn number(value: &Value) -> Option<u64> {
    u64::from_str_radix(value.as_str()?.strip_prefix("0x")?, 16).ok()
}

fn read<T: serde::de::DeserializeOwned>(value: &Value) -> Result<T, Refusal> {
    serde_json::from_value(value.clone()).map_err(|error| refusal(-32_602, &error.to_string()))
}

/// One JSON-RPC request in a body.
#[derive(Deserialize)]
struct RpcRequest<'a> {
    id: u64,
    method: &'a str,
    #[serde(borrow)]
    params: &'a RawValue,
}

/// The hash of the block that a request is about, if it names one.
fn pinned(params: &str) -> Option<B256> {
    const NAME: &str = "\"blockHash\":\"";
    let from = params.find(NAME)? + NAME.len();
    params.get(from..from + 66)?.parse().ok()
}

impl Chain {
    /// Answers a request body.
    pub fn answer(&mut self, view: View, body: &str) -> Vec<u8> {
        let Ok(asked) = serde_json::from_str::<Vec<RpcRequest<'_>>>(body) else { return b"no JSON-RPC".to_vec() };
        let answers: Vec<String> = asked
            .iter()
            .map(|RpcRequest { id, method, params }| {
                format!("{{\"jsonrpc\":\"2.0\",\"id\":{id},{}}}", self.one_cached(view, method, params.get()))
            })
            .collect();
        format!("[{}]", answers.join(",")).into_bytes()
    }

    /// The result or error of a request. All nodes send the same requests about a slot's block, so answers about a block
    /// by its hash are cached.
    fn one_cached(&mut self, view: View, method: &str, params: &str) -> Rc<str> {
        if method.starts_with("eth_getBlockBy") {
            let (named, _): (Value, bool) = serde_json::from_str(params).unwrap_or_default();
            return self.block(view, &named).map_or_else(|| "\"result\":null".into(), |block| block.header.clone());
        }
        let block = pinned(params).filter(|hash| !view.lies && view.mixes.is_none() && self.has(view, *hash));
        if let Some(known) = block.and_then(|_| self.answers.get(method)?.get(params)) {
            return known.clone();
        }
        let response = match self.one(view, method, &serde_json::from_str(params).unwrap_or_default()) {
            Ok(result) => format!("\"result\":{result}"),
            Err(Refusal { code, message, data }) => {
                format!("\"error\":{}", json!({ "code": code, "message": message, "data": data }))
            }
        };
        let response: Rc<str> = response.into();
        if block.is_some() {
            self.answers.entry(method.to_owned()).or_default().insert(params.to_owned(), response.clone());
        }
        response
    }

    /// Whether an endpoint has a block.
    fn has(&self, view: View, hash: B256) -> bool {
        let known = self.blocks.len().saturating_sub(view.behind).max(1);
        self.blocks[..known].iter().rev().any(|block| block.hash == hash)
    }

    /// The block that a request names, if this endpoint has it.
    fn block(&self, view: View, named: &Value) -> Option<&Block> {
        let known = self.blocks.len().saturating_sub(view.behind).max(1);
        let blocks = &self.blocks[..known];
        if let Some(hash) =
            named.get("blockHash").or(Some(named)).filter(|name| name.as_str().is_some_and(|name| name.len() == 66))
        {
            let hash: B256 = serde_json::from_value(hash.clone()).ok()?;
            return blocks.iter().rev().find(|block| block.hash == hash);
        }
        match named.as_str() {
            Some("latest" | "pending") => blocks.last(),
            Some("finalized") => {
                blocks.iter().rfind(|block| block.time + self.terms.finality <= blocks[known - 1].time)
            }
            _ => blocks.get(usize::try_from(number(named)?).ok()?),
        }
    }

    fn storage(&self, view: View, named: &Value) -> Option<Storage<'_>> {
        Some(Storage { terms: &self.terms, block: self.block(view, named)?, lies: view.lies })
    }

    fn one(&mut self, view: View, method: &str, params: &Value) -> Result<Value, Refusal> {
        let missing = || refusal(-32_001, "header not found");
        Ok(match method {
            "eth_chainId" => json!(U64::from(self.terms.network.target_chain)),
            "eth_maxPriorityFeePerGas" => json!(U64::from(1_000_000)),
            "eth_feeHistory" => {
                let end = self.block(view, &params[1]).ok_or_else(missing)?.number as usize + 1;
                let blocks = &self.blocks[end.saturating_sub(read::<U64>(&params[0])?.to())..end];
                market::fee_history(blocks, &read::<Vec<u64>>(&params[2])?)
            }
            "eth_getBalance" => {
                let address = read(&params[0])?;
                let block = self.answering_block(view, &params[1], Reads::State).ok_or_else(missing)?;
                let storage = Storage { terms: &self.terms, block, lies: view.lies };
                json!(self.key_of(address).balance().unwrap_or_else(|| storage.balance(address)))
            }
            "eth_getCode" => {
                let address = read(&params[0])?;
                let storage = self.storage(view, &params[1]).ok_or_else(missing)?;
                json!(storage.code_at(address).map_or_else(|| self.key_of(address).code(), Bytes::from_static))
            }
            "eth_getStorageAt" => {
                let storage = self.storage(view, &params[2]).ok_or_else(missing)?;
                json!(ditto_evm::State::slot(&storage, read(&params[0])?, read(&params[1])?))
            }
            // Operators run calls only under rules that they know.
            "web3_clientVersion" => json!("anvil"),
            "anvil_nodeInfo" => json!({ "hardFork": "Osaka" }),
            "debug_traceBlockByHash" => {
                let storage = self.storage(view, &params[0]).ok_or_else(missing)?;
                storage.trace(self.block(view, &json!(storage.block.parent)).ok_or_else(missing)?)
            }
            "eth_getTransactionCount" => {
                let block = self.block(view, &params[1]).ok_or_else(missing)?;
                json!(U64::from(block.state.nonces.get(&read::<Address>(&params[0])?).copied().unwrap_or_default()))
            }
            "eth_getTransactionReceipt" => {
                let hash: B256 = read(&params[0])?;
                let known = self.blocks.len().saturating_sub(view.behind);
                let found = self.blocks.iter().take(known).rev().find_map(|block| {
                    Some((block, block.receipts.iter().find(|receipt| receipt.transaction.hash == hash)?))
                });
                found.map_or(Value::Null, |(block, of)| receipt(block, of))
            }
            "eth_sendRawTransaction" => json!(self.take(&read::<Bytes>(&params[0])?)?),
            "eth_getLogs" => self.search(view, &params[0])?,
            "eth_call" => {
                let proved = ProvedCall::read(params);
                let params = proved.as_ref().map_or(params, |proved| &proved.params);
                let data: Bytes = read(&params[0]["data"])?;
                let block = self.answering_block(view, &params[1], Reads::of(&data)).ok_or_else(missing)?.clone();
                let block = if params[1] == "pending" { self.with_pool(&block) } else { block };
                let called = self.run_call(view, &block, &data, params)?;
                match (proved.as_ref(), called) {
                    (Some(proved), called) => {
                        json!(proved.output(block.number, |number| self.blocks[number as usize].hash, called))
                    }
                    (None, Ok(returned)) => json!(returned),
                    (None, Err(data)) => return Err(Refusal { data: Some(data), ..refusal(3, "execution reverted") }),
                }
            }
            _ => return Err(refusal(-32_601, "the method does not exist")),
        })
    }

    /// The block from which an endpoint answers a read about the named one.
    fn answering_block(&self, view: View, named: &Value, read: Reads) -> Option<&Block> {
        let block = self.block(view, named)?;
        let Some(mixing) = view.mixes.filter(|mixing| mixing.affects(read) && named.is_object()) else {
            return Some(block);
        };
        self.blocks.get(block.number.saturating_add_signed(mixing.blocks).min(self.latest().number) as usize)
    }

    /// A call's return data, or its revert data.
    fn run_call(
        &mut self,
        view: View,
        block: &Block,
        data: &[u8],
        params: &Value,
    ) -> Result<Result<Bytes, Bytes>, Refusal> {
        let to = read(&params[0]["to"])?;
        if let Some(loaded) = (Storage { terms: &self.terms, block, lies: view.lies }).load(to, params) {
            return Ok(Ok(loaded));
        }
        if let Ok(each) = CallEach::callEachCall::abi_decode(data) {
            let answer = |call: &CallEach::Call| match self.call(block, (to, call.target), &call.data, None) {
                Ok(data) => CallEach::Returned { success: true, data },
                Err(data) => CallEach::Returned { success: false, data },
            };
            let returned = each.calls.iter().map(answer).collect();
            return Ok(Ok(CallEach::callEachCall::abi_encode_returns(&returned).into()));
        }
        let from = serde_json::from_value(params[0]["from"].clone()).unwrap_or_default();
        Ok(self.call(block, (from, to), data, params.get(2)))
    }

    /// A block with the state that it would have after the next block's transactions.
    fn with_pool(&mut self, block: &Block) -> Block {
        let mut state = State::clone(&block.state);
        self.fill(&mut state, Vec::new(), (block.number + 1, block.time + 1));
        Block { state: Arc::new(state), ..block.clone() }
    }

    /// Adds a transaction to the pool.
    fn take(&mut self, raw: &[u8]) -> Result<B256, Refusal> {
        let refused = |message| refusal(-32_000, message);
        let Ok(TxEnvelope::Eip1559(signed)) = TxEnvelope::decode_2718(&mut &raw[..]) else {
            return Err(refused("rlp: it is no transaction"));
        };
        let from = signed.signature().recover_address_from_prehash(&signed.signature_hash());
        let (from, inner) = (from.map_err(|_| refused("invalid sender"))?, signed.tx());
        let transaction = Transaction {
            hash: *signed.hash(),
            from,
            nonce: inner.nonce,
            to: inner.to.to().copied().unwrap_or_default(),
            data: inner.input.clone(),
            max_fee: inner.max_fee_per_gas,
            priority_fee: inner.max_priority_fee_per_gas,
            gas: inner.gas_limit,
        };
        if let Ok(call) = submitCall::abi_decode(&transaction.data) {
            self.received.push((from, call.proposal.pins));
        }
        let hash = transaction.hash;
        self.offer(transaction).map_err(refused)?;
        Ok(hash)
    }

    fn search(&self, view: View, filter: &Value) -> Result<Value, Refusal> {
        let range = || refusal(-32_602, "a range of blocks is needed");
        let (from, to) =
            (number(&filter["fromBlock"]).ok_or_else(range)?, number(&filter["toBlock"]).ok_or_else(range)?);
        if view.logs.admits_pruning && from < view.logs.pruned as u64 {
            return Err(refusal(4_444, "pruned history unavailable"));
        }
        let addresses: Vec<Address> = match &filter["address"] {
            Value::Null => Vec::new(),
            Value::Array(_) => read(&filter["address"])?,
            one => vec![read(one)?],
        };
        let mut topics: Vec<Vec<B256>> = Vec::new();
        for topic in filter["topics"].as_array().into_iter().flatten() {
            topics.push(match topic {
                Value::Null => Vec::new(),
                Value::Array(_) => read(topic)?,
                one => vec![read(one)?],
            });
        }
        let wanted = |log: &Log| {
            let of = |(at, topic): (usize, &Vec<B256>)| {
                topic.is_empty() || log.data.topics().get(at).is_some_and(|found| topic.contains(found))
            };
            (addresses.is_empty() || addresses.contains(&log.address)) && topics.iter().enumerate().all(of)
        };
        let wanted = &wanted;
        let known = self.blocks.len().saturating_sub(view.behind + view.logs.late);
        let indexed = self.blocks.iter().take(known).skip(view.logs.pruned);
        let blocks = indexed.filter(|block| (from..=to).contains(&block.number));
        let found = blocks.flat_map(|block| {
            block.logs.iter().enumerate().filter(move |(_, log)| wanted(log)).map(move |(at, one)| log(block, at, one))
        });
        Ok(found.collect())
    }
}

/// The block with its header and hash. Nodes accept only headers that have their hash.
pub(super) fn sealed(block: Block, randomness: B256) -> Block {
    let mut header = Header {
        parent_hash: block.parent,
        number: block.number,
        timestamp: block.time,
        gas_limit: block.gas_limit,
        // Actions use next to no gas.
        gas_used: block.gas_used().max(block.logs.len() as u64),
        base_fee_per_gas: Some(block.base_fee.try_into().unwrap_or(u64::MAX)),
        mix_hash: randomness,
        ..Header::default()
    };
    for log in &block.logs {
        header.logs_bloom.accrue_log(&alloy::primitives::Log { address: log.address, data: log.data.clone() });
    }
    let header = alloy::rpc::types::Header::new(header);
    let mut answer = json!(header);
    answer["transactions"] = block.receipts.iter().map(|receipt| json!(receipt.transaction.hash)).collect();
    Block { hash: header.hash, header: format!("\"result\":{answer}").into(), ..block }
}

fn log(block: &Block, at: usize, log: &Log) -> Value {
    json!({
        "address": log.address, "topics": log.data.topics(), "data": log.data.data,
        "blockNumber": U64::from(block.number), "blockHash": block.hash, "blockTimestamp": U64::from(block.time),
        "transactionHash": log.transaction, "transactionIndex": "0x0", "logIndex": U64::from(at), "removed": false,
    })
}

fn receipt(block: &Block, receipt: &Receipt) -> Value {
    let (from, count) = receipt.logs;
    let logs = block.logs.iter().enumerate().skip(from).take(count);
    json!({
        "transactionHash": receipt.transaction.hash, "blockNumber": U64::from(block.number), "blockHash": block.hash,
        "status": U64::from(u64::from(receipt.ok)), "gasUsed": U64::from(receipt.gas_used),
        "effectiveGasPrice": U256::from(receipt.gas_price),
        "logs": logs.map(|(at, one)| log(block, at, one)).collect::<Vec<_>>(),
    })
}
