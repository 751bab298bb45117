//! An anvil, with a blocking client.

use std::path::Path;
use std::process::Child;

use alloy::primitives::{Address, Bytes, U64, U256};
use alloy::sol_types::SolCall;
use ditto_chain::{ChainConfig, Request, Rpc};
use ditto_support::anvil::Anvil;
pub use ditto_support::wait::blocking as eventually;
use serde::de::DeserializeOwned;
use serde_json::{Value, json};

/// Sends the transactions that need no particular sender.
pub const ANYBODY: Address = Address::repeat_byte(0xa1);

pub const ARBITRUM: u64 = 42_161;

/// Killed when dropped.
pub struct Process(pub Child);

impl Drop for Process {
    fn drop(&mut self) {
        self.0.kill().ok();
        self.0.wait().ok();
    }
}

pub fn read_json(path: impl AsRef<Path>) -> Value {
    serde_json::from_slice(&std::fs::read(path).unwrap()).unwrap()
}

pub struct Chain {
    pub id: u64,
    pub url: String,
    rpc: Rpc,
    runtime: tokio::runtime::Runtime,
    _anvil: Anvil,
}

impl Chain {
    pub fn start(id: u64) -> Self {
        // anvil takes such a block time only at its start.
        let pace = if id == ARBITRUM { "--block-time 0.25" } else { "" };
        let anvil = Anvil::start(&format!("--chain-id {id} --hardfork prague --auto-impersonate {pace}"));
        let url = anvil.url.clone();
        let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().unwrap();
        let config = ChainConfig { timeout_ms: 60_000, ..ChainConfig::new(vec![url.clone().into()]) };
        let chain =
            Self { id, url, rpc: runtime.block_on(async { Rpc::new(id, &config).unwrap() }), runtime, _anvil: anvil };
        chain.fund(ANYBODY);
        chain
    }

    pub fn request<T: DeserializeOwned>(&self, method: &'static str, params: Value) -> T {
        self.runtime.block_on(self.rpc.ask_for(Request::raw(method, &params))).expect(method)
    }

    pub fn control(&self, method: &'static str, params: Value) {
        self.request::<Value>(method, params);
    }

    pub fn fund(&self, address: Address) {
        self.control("anvil_setBalance", json!([address, U256::from(10_u128.pow(20))]));
    }

    pub fn skip_days(&self, days: u64) {
        self.control("evm_increaseTime", json!([days * 86_400 + 60]));
        self.control("evm_mine", json!([]));
    }

    /// The latest block's Unix time.
    pub fn time(&self) -> u64 {
        let mut head: Value = self.request("eth_getBlockByNumber", json!(["latest", false]));
        serde_json::from_value::<U64>(head["timestamp"].take()).unwrap().to()
    }

    pub fn nonce(&self, address: Address, block: &str) -> u64 {
        self.request::<U64>("eth_getTransactionCount", json!([address, block])).to()
    }

    pub fn read<C: SolCall>(&self, to: Address, call: C) -> C::Return {
        let output: Bytes =
            self.request("eth_call", json!([{ "to": to, "data": Bytes::from(call.abi_encode()) }, "latest"]));
        C::abi_decode_returns(&output).unwrap()
    }

    pub fn send(&self, from: Address, to: Address, call: impl SolCall) {
        self.transact(from, Some(to), call.abi_encode());
    }

    pub fn reverts(&self, from: Address, to: Address, call: impl SolCall) -> bool {
        let params = json!([{ "from": from, "to": to, "data": Bytes::from(call.abi_encode()) }, "latest"]);
        let answer = self.runtime.block_on(self.rpc.ask_for::<Bytes>(Request::raw("eth_call", &params)));
        matches!(answer, Err(ditto_chain::RpcError::Reverted(_)))
    }

    pub fn deploy(&self, artifact: impl AsRef<Path>, arguments: &[u8]) -> Address {
        let code: Bytes = serde_json::from_value(read_json(artifact)["bytecode"].take()).unwrap();
        self.create(&code, arguments)
    }

    pub fn create(&self, code: &[u8], arguments: &[u8]) -> Address {
        let mut receipt = self.transact(ANYBODY, None, [code, arguments].concat());
        serde_json::from_value(receipt["contractAddress"].take()).unwrap()
    }

    fn transact(&self, from: Address, to: Option<Address>, data: Vec<u8>) -> Value {
        let transaction = json!([{ "from": from, "to": to, "data": Bytes::from(data), "gas": U64::from(1 << 24) }]);
        let hash: Value = self.request("eth_sendTransaction", transaction);
        let receipt: Value = eventually("a receipt", || self.request("eth_getTransactionReceipt", json!([hash])));
        assert_eq!(receipt["status"], "0x1", "{receipt:#}");
        receipt
    }
}
