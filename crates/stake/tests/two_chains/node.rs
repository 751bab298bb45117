//! One chain: anvil, on which any account can send.

use std::sync::Arc;

use alloy::primitives::{Address, B256, Bytes, U64, U256};
use alloy::sol_types::SolCall;
use ditto_chain::{ChainConfig, Request, Rpc};
use ditto_support::anvil::Anvil;
use ditto_support::wait::within_patience;
use serde_json::{Value, json};

pub struct Node {
    _anvil: Anvil,
    pub chain: u64,
    pub url: String,
    pub rpc: Arc<Rpc>,
}

impl Node {
    pub async fn start(chain: u64) -> Self {
        let flags = "--hardfork prague --slots-in-an-epoch 1 --gas-limit 60000000 --accounts 1 --auto-impersonate";
        let anvil = Anvil::start(&format!("--chain-id {chain} {flags}"));
        Self { chain, url: anvil.url.clone(), rpc: connect(chain, &anvil.url), _anvil: anvil }
    }

    pub async fn ask(&self, method: &'static str, params: Value) -> Value {
        let answer = self.rpc.ask(Request::raw(method, &params)).await.unwrap_or_else(|e| panic!("{method}: {e}"));
        serde_json::from_str(answer.get()).unwrap()
    }

    /// Mines a transaction from any account, and returns its receipt.
    async fn transact(&self, transaction: Value) -> Value {
        let hash = self.ask("eth_sendTransaction", json!([transaction])).await;
        // It is mined immediately, but the answer may arrive before the block.
        let receipt =
            async || Some(self.ask("eth_getTransactionReceipt", json!([hash])).await).filter(Value::is_object);
        within_patience(receipt).await.expect("it is mined")
    }

    /// Sends prepared data; whether it succeeded.
    pub async fn try_send(&self, from: Address, to: Address, data: Bytes) -> bool {
        let gas = U64::from(15_000_000);
        let receipt = self.transact(json!({ "from": from, "to": to, "data": data, "gas": gas })).await;
        receipt["status"] == "0x1"
    }

    pub async fn send<C: SolCall>(&self, from: Address, to: Address, call: C) {
        assert!(self.try_send(from, to, call.abi_encode().into()).await, "{} failed", C::SIGNATURE);
    }

    pub async fn create(&self, from: Address, code: &Bytes, arguments: Vec<u8>) -> Address {
        let data = Bytes::from([code.as_ref(), &arguments].concat());
        let receipt = self.transact(json!({ "from": from, "data": data, "gas": U64::from(16_000_000) })).await;
        assert_eq!(receipt["status"], "0x1", "a deployment failed");
        serde_json::from_value(receipt["contractAddress"].clone()).unwrap()
    }

    /// Where the contract after `later` more transactions of an account will be.
    pub async fn next_address(&self, from: Address, later: u64) -> Address {
        let nonce = self.ask("eth_getTransactionCount", json!([from, "latest"])).await;
        let nonce: U64 = serde_json::from_value(nonce).unwrap();
        from.create(nonce.to::<u64>() + later)
    }

    pub async fn fund(&self, address: Address) {
        self.ask("anvil_setBalance", json!([address, U256::from(10).pow(U256::from(24))])).await;
    }

    pub async fn mine(&self, blocks: u64) {
        self.ask("anvil_mine", json!([U64::from(blocks)])).await;
    }

    /// Lets time pass, up to a new block.
    pub async fn pass(&self, seconds: u64) {
        self.ask("evm_increaseTime", json!([U64::from(seconds)])).await;
        self.mine(1).await;
    }

    /// Hash and time of the latest block.
    pub async fn latest(&self) -> (B256, u64) {
        let block = self.ask("eth_getBlockByNumber", json!(["latest", false])).await;
        let timestamp: U64 = serde_json::from_value(block["timestamp"].clone()).unwrap();
        (serde_json::from_value(block["hash"].clone()).unwrap(), timestamp.to())
    }

    pub async fn read<C: SolCall>(&self, to: Address, call: C) -> C::Return {
        self.rpc.call(to, &call, self.latest().await.0).await.unwrap()
    }
}

/// A connection of its own, as every operator has one.
pub fn connect(chain: u64, url: &str) -> Arc<Rpc> {
    let config: ChainConfig = serde_json::from_value(json!({ "rpc": [url] })).unwrap();
    Arc::new(Rpc::new(chain, &config).unwrap())
}
