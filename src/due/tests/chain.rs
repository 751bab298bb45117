//! A scripted chain with one account, whose operations are in the lane of workflow [`ID`].

use ditto_chain::bindings::EntryPoint::{balanceOfCall, getNonceCall};
use ditto_chain::bindings::attestation_center::AttestationCenter::BatchCertified;
use ditto_chain::bindings::validator_module::DittoValidatorModule::CursorRecorded;
use ditto_protocol::userop::{nonce_key, nonce_slot};
use ditto_support::prover::ProvedCall;

use super::*;

#[derive(Debug, Default)]
pub struct Chain {
    /// Blocks from this one on belong to the fork with this number.
    pub fork: (u64, u8),
    /// Blocks with a log, and its topic 1.
    pub logs: Vec<(u64, u8)>,
    /// The oracle's values, each with the block from which it applies.
    pub oracle: Vec<(u64, u64)>,
    /// The first blocks in which the account has its session, and a deposit.
    pub session_from: u64,
    pub deposit_from: u64,
    /// The second at which the session opens.
    pub paused_until: u64,
    pub oracle_calls: u64,
    /// The gas without which a call of the oracle fails.
    pub oracle_gas: u64,
    /// The slots of successful operations outside the lane. Each has a nonce of its own.
    pub spent: Vec<u64>,
    /// Operations in the workflow's lane: slot, block, and whether each succeeded.
    pub executed: Vec<(Slot, u64, bool)>,
    /// The operations that left events to the next run, by slot.
    pub shares: HashMap<Slot, Share>,
    /// The trailers of operations, by slot. Any other operation has handled the events up to its pin.
    pub trailers: HashMap<Slot, Trailer>,
    /// Methods for which the endpoint returns an error.
    pub fails: Vec<&'static str>,
    /// The endpoint refuses a search of more blocks, and one of earlier blocks.
    pub page_blocks: Option<u64>,
    pub pruned_before: u64,
    /// A call by number gets the state of at least this block.
    pub state_from: u64,
    /// A call by hash fails at earlier blocks.
    pub kept_state_from: u64,
    pub asked: usize,
    /// The number of further calls that the endpoint answers, if it is limited.
    pub calls_left: Option<usize>,
    /// Block numbers of the hashes that were returned.
    pub numbers: RefCell<HashMap<B256, u64>>,
    /// The endpoint silently leaves out the `BatchCertified` logs of these blocks.
    pub hidden: Vec<u64>,
    /// The endpoint answers from so many blocks later than it is asked: for nonces, and for the bitmap.
    pub ahead: (i64, i64),
    /// The nonce key of the operations, if it is not the usual one, and the number of another workflow's operations there.
    pub key: Option<(U256, u64)>,
    /// The module of the network that this one succeeds.
    pub predecessor: Address,
    /// The number of bitmap words, of blocks searched for batches, and of searches for trigger events.
    pub words_read: u64,
    pub blocks_searched: u64,
    pub event_searches: u64,
}

fn number(value: &Value) -> u64 {
    u64::from_str_radix(value.as_str().unwrap().trim_start_matches("0x"), 16).unwrap()
}

/// The EntryPoint's event for an operation.
fn outcome(nonce: U256, success: bool) -> UserOperationEvent {
    UserOperationEvent {
        userOpHash: B256::ZERO,
        sender: Address::repeat_byte(6),
        paymaster: Address::ZERO,
        nonce,
        success,
        actualGasCost: U256::ZERO,
        actualGasUsed: U256::ZERO,
    }
}

impl Chain {
    pub fn hash(&self, number: u64) -> B256 {
        let fork = if number >= self.fork.0 { self.fork.1 } else { 0 };
        let hash = keccak256([&number.to_be_bytes()[..], &[fork]].concat());
        self.numbers.borrow_mut().insert(hash, number);
        hash
    }

    fn block(&self, number: u64) -> Value {
        json!({
            "number": format!("{number:#x}"), "hash": self.hash(number),
            "parentHash": number.checked_sub(1).map_or(B256::ZERO, |parent| self.hash(parent)),
            "timestamp": format!("{:#x}", GENESIS + number * BLOCK_SECONDS), "gasLimit": "0x1", "gasUsed": "0x1",
            "baseFeePerGas": "0x1", "miner": Address::ZERO, "mixHash": B256::ZERO,
        })
    }

    fn refusal(&self, filter: &Value) -> Option<&'static str> {
        let from = number(&filter["fromBlock"]);
        let is_wide = self.page_blocks.is_some_and(|most| number(&filter["toBlock"]) >= from + most);
        is_wide.then_some("too wide").or((from < self.pruned_before).then_some("pruned history unavailable"))
    }

    pub fn answer(&mut self, request: &Value) -> Value {
        self.asked += 1;
        let (id, method, params) = (&request["id"], request["method"].as_str().unwrap(), &request["params"]);
        let is_beyond_limit = method == "eth_call" && self.calls_left == Some(0);
        self.calls_left = self.calls_left.map(|left| left.saturating_sub(usize::from(method == "eth_call")));
        if is_beyond_limit || self.fails.contains(&method) {
            return json!({ "jsonrpc": "2.0", "id": id, "error": { "code": -32000, "message": "not now" } });
        }
        if let Some(message) = (method == "eth_getLogs").then(|| self.refusal(&params[0])).flatten() {
            return json!({ "jsonrpc": "2.0", "id": id, "error": { "code": -32602, "message": message } });
        }
        let numbered = |hash: &Value| {
            let hash: B256 = serde_json::from_value(hash.clone()).unwrap();
            let number = self.numbers.borrow().get(&hash).copied();
            number.filter(|number| self.hash(*number) == hash)
        };
        let result = match method {
            "eth_getBlockByNumber" => self.block(number(&params[0])),
            "eth_getBlockByHash" => numbered(&params[0]).map_or(Value::Null, |number| self.block(number)),
            "eth_getLogs" => {
                let events: Vec<B256> = serde_json::from_value(params[0]["topics"][0].clone()).unwrap_or(vec![EVENT]);
                let mut logs: Vec<Value> =
                    events.into_iter().flat_map(|event| self.logs_of(event, &params[0])).collect();
                logs.sort_by_key(|log| (number(&log["blockNumber"]), number(&log["logIndex"])));
                logs.into()
            }
            "eth_call" if params[0]["to"] == json!(ORACLE) && number(&params[0]["gas"]) < self.oracle_gas => {
                return json!({ "jsonrpc": "2.0", "id": id, "error": { "code": -32000, "message": "out of gas" } });
            }
            "eth_call" if let Some(proved) = ProvedCall::read(params) => {
                let (call, block) = (&proved.params[0], numbered(&params[1]["blockHash"]).unwrap());
                let returned = if proved.params[2].is_object() { json!("0x") } else { self.call(call, block) };
                let returned = Ok(serde_json::from_value(returned).unwrap());
                json!(proved.output(self.answering_block(call, block), |number| self.hash(number), returned))
            }
            // Otherwise this node ignores state overrides.
            "eth_call" if params[2].is_object() => json!("0x"),
            "eth_getStorageAt" => {
                let block = numbered(&params[2]["blockHash"]).unwrap();
                let is_lane = params[1] == json!(nonce_slot(workflow(vec![]).account, lane_key(MODULE, ID as u32)));
                let executed = self.executed.iter().filter(|(_, executed, _)| is_lane && *executed <= block);
                json!(U256::from(executed.count()))
            }
            "eth_call" if params[1].is_string() => self.call(&params[0], number(&params[1]).max(self.state_from)),
            "eth_call" => match numbered(&params[1]["blockHash"]) {
                Some(block) if block < self.kept_state_from => {
                    let error = json!({ "code": -32000, "message": "historical state is not available" });
                    return json!({ "jsonrpc": "2.0", "id": id, "error": error });
                }
                Some(block) => self.call(&params[0], block),
                None => {
                    return json!({ "jsonrpc": "2.0", "id": id, "error": { "code": -32001, "message": "header not found" } });
                }
            },
            _ => json!("0x7"),
        };
        json!({ "jsonrpc": "2.0", "id": id, "result": result })
    }

    /// The logs of one of a filter's events.
    fn logs_of(&mut self, signature: B256, filter: &Value) -> Vec<Value> {
        let from = number(&filter["fromBlock"]);
        let to = number(&filter["toBlock"]);
        match signature {
            UserOperationEvent::SIGNATURE_HASH => {
                let executed = self.executed.iter().zip(0..).filter(|((_, block, _), _)| (from..=to).contains(block));
                let emitter = &filter["address"][0];
                let in_lane = executed.map(|(&(_, block, success), sequence)| {
                    let nonce = (lane_key(MODULE, ID as u32) << 64) | U256::from(sequence);
                    self.log(emitter, &outcome(nonce, success), block, 3 * sequence + 1)
                });
                let block_of = |slot: Slot| window(slot + 1)[0];
                let spent = self.spent.iter().filter(|slot| (from..=to).contains(&block_of(**slot)));
                let outside_lane = spent.map(|&slot| {
                    let nonce = nonce_key(MODULE, Occurrence { workflow: ID, slot }) << 64;
                    self.log(emitter, &outcome(nonce, true), block_of(slot), 0)
                });
                in_lane.chain(outside_lane).collect()
            }
            BatchCertified::SIGNATURE_HASH => {
                self.blocks_searched += to - from + 1;
                let is_shown = |block| (from..=to).contains(block) && !self.hidden.contains(block);
                let executed = self.executed.iter().zip(0..).filter(|((_, block, _), _)| is_shown(block));
                let batch = |(&(slot, block, _), sequence): (&(Slot, u64, bool), u64)| {
                    let (proposal, signers) = Default::default();
                    let event = BatchCertified { proposal, index: 0, slot, setId: 1, signers, handedOver: U256::ONE };
                    self.log(&filter["address"][0], &event, block, 3 * sequence + 2)
                };
                executed.map(batch).collect()
            }
            CursorRecorded::SIGNATURE_HASH => {
                let executed = self.executed.iter().zip(0..).filter(|((_, block, _), _)| (from..=to).contains(block));
                let cursor = |(&(slot, block, _), sequence): (&(Slot, u64, bool), u64)| {
                    self.log(&json!(MODULE), &self.cursor_event(slot), block, 3 * sequence)
                };
                executed.map(cursor).collect()
            }
            EVENT => {
                self.event_searches += 1;
                let wanted: Option<Vec<B256>> = serde_json::from_value(filter["topics"][1].clone()).unwrap();
                let logs = self.logs.iter().enumerate().filter(|(_, (block, topic))| {
                    (from..=to).contains(block)
                        && wanted.as_ref().is_none_or(|wanted| wanted.contains(&B256::with_last_byte(*topic)))
                });
                let log = |(index, (block, topic)): (usize, &(u64, u8))| {
                    json!({
                        "address": EMITTER, "topics": [EVENT, B256::with_last_byte(*topic)], "data": "0x",
                        "blockNumber": format!("{block:#x}"), "blockHash": self.hash(*block),
                        "transactionHash": B256::ZERO, "transactionIndex": "0x0", "logIndex": format!("{index:#x}"),
                        "removed": false,
                    })
                };
                logs.map(log).collect()
            }
            _ => Vec::new(),
        }
    }

    /// Adds an operation to the lane.
    pub fn execute(&mut self, slot: Slot, block: u64, success: bool, record: (Share, Trailer)) {
        let (share, trailer) = record;
        self.executed.push((slot, block, success));
        self.shares.insert(slot, share);
        self.trailers.insert(slot, trailer);
    }

    /// The number that a slot's operation spends.
    fn session_nonce(&self, slot: Slot) -> U256 {
        let share = self.shares.get(&slot).copied().unwrap_or_default();
        (U256::from(ID) << 64) | U256::from(share.code(slot))
    }

    /// The module's event with an operation's trailer.
    fn cursor_event(&self, slot: Slot) -> CursorRecorded {
        let cursor = Cursor::from_iter([(CHAIN, Position::after(window(slot)[1]))]);
        let trailer = self.trailers.get(&slot).cloned().unwrap_or(Trailer { cursor, part: None });
        CursorRecorded {
            account: Address::repeat_byte(6),
            sessionNonce: self.session_nonce(slot),
            cursor: trailer.encode(),
        }
    }

    fn log(&self, emitter: &Value, event: &impl SolEvent, block: u64, index: u64) -> Value {
        let data = event.encode_log_data();
        json!({
            "address": emitter, "topics": data.topics(), "data": data.data,
            "blockNumber": format!("{block:#x}"), "blockHash": self.hash(block),
            "transactionHash": B256::ZERO, "transactionIndex": "0x0", "logIndex": format!("{index:#x}"),
            "removed": false,
        })
    }

    /// The block from which the endpoint answers a call about this one.
    fn answering_block(&self, call: &Value, block: u64) -> u64 {
        let data: Bytes = serde_json::from_value(call["data"].clone()).unwrap();
        block.saturating_add_signed(match data.first_chunk().copied().unwrap_or_default() {
            getNonceCall::SELECTOR => self.ahead.0,
            DittoValidatorModule::spentCall::SELECTOR | DittoValidatorModule::spentWordsCall::SELECTOR => self.ahead.1,
            _ => 0,
        })
    }

    fn call(&mut self, call: &Value, block: u64) -> Value {
        let to: Address = serde_json::from_value(call["to"].clone()).unwrap();
        let data: Bytes = serde_json::from_value(call["data"].clone()).unwrap();
        if let Ok(asked) = DittoValidatorModule::sessionOfCall::abi_decode(&data) {
            let valid_until = u64::from(block < self.session_from);
            return json!(Bytes::from((asked.sessionKey, self.paused_until, valid_until, B256::ZERO).abi_encode()));
        }
        if DittoValidatorModule::predecessorCall::abi_decode(&data).is_ok() {
            return json!(if to == MODULE { self.predecessor.into_word() } else { B256::ZERO });
        }
        if balanceOfCall::abi_decode(&data).is_ok() {
            return json!(Bytes::from((u64::MAX * u64::from(block >= self.deposit_from)).abi_encode()));
        }
        if to == ORACLE {
            self.oracle_calls += 1;
            let oracle_value =
                self.oracle.iter().rev().find(|(from, _)| *from <= block).map_or(0, |(_, oracle_value)| *oracle_value);
            return json!(Bytes::from(U256::from(oracle_value).abi_encode()));
        }
        let block = self.answering_block(call, block);
        let executed = self.executed.iter().filter(|(_, executed, _)| *executed <= block).map(|(slot, ..)| slot);
        if let Ok(asked) = getNonceCall::abi_decode(&data) {
            let key = U256::from(asked.key);
            let (own_key, others) = self.key.unwrap_or((lane_key(MODULE, ID as u32), 0));
            let sequence = if key == own_key { others + executed.count() as u64 } else { 0 };
            return json!(Bytes::from(((key << 64_usize) | U256::from(sequence)).abi_encode()));
        }
        let spent: Vec<U256> = self.spent.iter().chain(executed).map(|slot| self.session_nonce(*slot)).collect();
        if let Ok(asked) = DittoValidatorModule::spentCall::abi_decode(&data) {
            let answers: Vec<bool> = asked.sessionNonces.iter().map(|number| spent.contains(number)).collect();
            return json!(Bytes::from(answers.abi_encode()));
        }
        let asked = DittoValidatorModule::spentWordsCall::abi_decode(&data).unwrap();
        self.words_read += asked.count.to::<u64>();
        let mut words = vec![U256::ZERO; asked.count.to()];
        for number in spent {
            if let Some(word) = words.get_mut((number >> 8_usize).wrapping_sub(asked.first).saturating_to::<usize>()) {
                word.set_bit(number.byte(0).into(), true);
            }
        }
        json!(Bytes::from(DittoValidatorModule::spentWordsCall::abi_encode_returns(&words)))
    }
}
