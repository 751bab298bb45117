//! An anvil, and a state that is read from it as calls ask for it.

use std::collections::HashMap;

use alloy::primitives::{Address, B256, Bytes, U64, U256};
use ditto_chain::{Anchor, ChainConfig, Request, Rpc, RpcError, at};
use ditto_evm::{Account, Block, Call, Code, Elsewhere, Fork, Limits, Outcome, Rules, State, StateKey};
use serde_json::{Value, json};

use crate::proxy::{Anvil, CHAIN};

/// More rounds than any test needs.
const ROUNDS: usize = 64;

/// The loaded part of a block's state.
#[derive(Default)]
pub struct LoadedState {
    accounts: HashMap<Address, Account>,
    codes: HashMap<B256, Code>,
    slots: HashMap<(Address, U256), U256>,
    block_hashes: HashMap<u64, B256>,
}

impl LoadedState {
    /// Whether a loaded state entry is empty.
    fn is_empty(&self, key: &StateKey) -> bool {
        match key {
            StateKey::Account(address) => self.accounts.get(address) == Some(&Account::default()),
            StateKey::Slot(address, slot) => self.slots.get(&(*address, *slot)) == Some(&U256::ZERO),
            StateKey::Code(..) | StateKey::BlockHash(_) => false,
        }
    }
}

impl State for LoadedState {
    fn account(&self, address: Address) -> Option<Account> {
        self.accounts.get(&address).copied()
    }

    fn code(&self, hash: B256) -> Option<Code> {
        self.codes.get(&hash).cloned()
    }

    fn slot(&self, address: Address, slot: U256) -> Option<U256> {
        self.slots.get(&(address, slot)).copied()
    }

    fn block_hash(&self, number: u64) -> Option<B256> {
        self.block_hashes.get(&number).copied()
    }
}

pub struct Node {
    pub anvil: Anvil,
    pub rpc: Rpc,
    pub rules: Rules,
    pub block: Block,
    pub hash: B256,
    pub known: LoadedState,
}

impl Node {
    pub async fn start(fork: &str) -> Self {
        let anvil = Anvil::start_as(0, fork).await;
        let mut config = ChainConfig::new(vec![anvil.url.as_str().into()]);
        config.timeout_ms = 30_000;
        let rpc = Rpc::new(CHAIN, &config).unwrap();
        let rules = Rules::anvil(CHAIN, Fork::named(fork).unwrap());
        let mut node =
            Self { anvil, rpc, rules, block: Block::default(), hash: B256::ZERO, known: LoadedState::default() };
        for seconds in 1..5 {
            node.anvil.mine(seconds).await;
        }
        node.pin("latest").await;
        node
    }

    /// Runs the next calls at this block.
    pub async fn pin(&mut self, tag: &str) {
        let block = self.anvil.ask("eth_getBlockByNumber", json!([tag, false])).await;
        self.block = Block::read(&block.to_string()).unwrap();
        self.hash = serde_json::from_value(block["hash"].clone()).unwrap();
        self.known = LoadedState::default();
    }

    /// The parameters of a call at the block.
    pub fn params(&self, call: &Value, overrides: &Value) -> Value {
        json!([call, at(self.hash), overrides])
    }

    /// Runs the call in this process, and returns how often it asked for more state.
    pub async fn here(&mut self, params: &Value) -> (Outcome, usize) {
        let call = Call::read(&params.to_string()).unwrap();
        for rounds in 0..ROUNDS {
            match ditto_evm::call(&call, &self.block, self.rules, &self.known, &Limits::default()) {
                Outcome::Lacks { places: keys, if_empty } => {
                    for key in &keys {
                        self.read(*key).await;
                    }
                    // Its next run must end in the same way.
                    if let Some(ended) = if_empty.filter(|_| keys.iter().all(|key| self.known.is_empty(key))) {
                        let again = ditto_evm::call(&call, &self.block, self.rules, &self.known, &Limits::default());
                        assert_eq!(again, ended.map_or_else(Outcome::Reverted, Outcome::Returned), "{params}");
                    }
                }
                outcome => return (outcome, rounds),
            }
        }
        panic!("{params} lacks state for ever");
    }

    /// The node's result.
    pub async fn there(&self, params: &Value) -> Result<Bytes, RpcError> {
        self.rpc.ask_for(Request::raw("eth_call", params).anchored(Anchor::Hash(self.hash))).await
    }

    /// Runs the call locally and on the node. The results must be the same.
    pub async fn both(&mut self, params: &Value) -> Outcome {
        let there = self.there(params).await;
        let (here, _) = self.here(params).await;
        match (&here, &there) {
            (Outcome::Returned(here), Ok(there)) | (Outcome::Reverted(here), Err(RpcError::Reverted(there)))
                if here == there => {}
            // Neither side has a result.
            (Outcome::Elsewhere(_), Err(RpcError::Node { .. })) => {}
            // The node runs what needs more memory than this process gives a call.
            (Outcome::Elsewhere(Elsewhere::TooLarge), _) => {}
            _ => panic!("{params}\nhere:  {here:?}\nthere: {there:?}"),
        }
        here
    }

    async fn read(&mut self, key: StateKey) {
        let at = at(self.hash);
        match key {
            StateKey::Account(address) => {
                let nonce: U64 = self.ask("eth_getTransactionCount", json!([address, at])).await;
                let balance: U256 = self.ask("eth_getBalance", json!([address, at])).await;
                let code = Code::new(self.ask("eth_getCode", json!([address, at])).await);
                let account = Account { nonce: Some(nonce.to()), balance, code_hash: code.hash() };
                self.known.codes.insert(code.hash(), code);
                assert_eq!(self.known.accounts.insert(address, account), None, "{address} was known");
            }
            StateKey::Code(address, hash) => {
                let code = Code::new(self.ask("eth_getCode", json!([address, at])).await);
                assert_eq!(code.hash(), hash);
                self.known.codes.insert(hash, code);
            }
            StateKey::Slot(address, slot) => {
                let word: B256 = self.ask("eth_getStorageAt", json!([address, slot, at])).await;
                assert_eq!(
                    self.known.slots.insert((address, slot), word.into()),
                    None,
                    "{slot} of {address} was known"
                );
            }
            StateKey::BlockHash(number) => {
                self.known.block_hashes.insert(number, self.anvil.block(&format!("{number:#x}")).await.hash);
            }
        }
    }

    async fn ask<T: serde::de::DeserializeOwned>(&self, method: &str, params: Value) -> T {
        serde_json::from_value(self.anvil.ask(method, params).await).unwrap()
    }
}
