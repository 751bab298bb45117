//! anvil's methods for blocks, time and unsigned transactions.

use std::sync::Arc;

use alloy::primitives::{Address, B256, Bytes, Log, U64, U256};
use anyhow::{Context, ensure};
use ditto_chain::{ChainConfig, Request, Rpc, RpcError};
use ditto_protocol::network::NetworkConfig;
use serde::Deserialize;
use serde::de::DeserializeOwned;
use serde_json::{Value, json};

use crate::chain::block::Block;

/// Without automatic mining, the developer's own transactions may fill a few blocks first.
const MAX_BLOCKS: usize = 16;

/// An endpoint that has identified itself as anvil.
pub(super) struct Anvil {
    pub rpc: Arc<Rpc>,
}

#[derive(Default)]
pub(super) struct Transaction {
    pub from: Address,
    /// `None` creates a contract.
    pub to: Option<Address>,
    pub value: U256,
    pub data: Bytes,
}

impl Transaction {
    pub(super) fn call(from: Address, to: Address, data: impl Into<Bytes>) -> Self {
        Self { from, to: Some(to), value: U256::ZERO, data: data.into() }
    }
}

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
pub(super) struct Receipt {
    pub transaction_hash: B256,
    pub logs: Vec<Log>,
    status: U64,
}

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct Capacity {
    gas_limit: U64,
}

impl Anvil {
    pub(super) async fn connect(chain: u64, config: &ChainConfig) -> anyhow::Result<Self> {
        let anvil = Self { rpc: Arc::new(Rpc::new(chain, config)?) };
        let id: U64 = anvil.ask("eth_chainId", json!([])).await.context("--rpc: no anvil answers")?;
        ensure!(
            id == U64::from(chain),
            "--rpc: this is chain {id}, and `target_chain` is {chain}: start anvil with `--chain-id {chain}`"
        );
        let client: String = anvil.ask("web3_clientVersion", json!([])).await?;
        ensure!(
            client.starts_with("anvil/"),
            "--rpc: this endpoint is not anvil, so nothing was sent. To test on its state, start `anvil --fork-url URL`"
        );
        Ok(anvil)
    }

    pub(super) async fn ask<T: DeserializeOwned>(&self, method: &'static str, params: Value) -> Result<T, RpcError> {
        self.rpc.ask_for(Request::new(method, &params)).await
    }

    /// Calls a method for its effect, and discards the result.
    pub(super) async fn tell(&self, method: &'static str, params: Value) -> Result<(), RpcError> {
        self.rpc.ask(Request::new(method, &params)).await.map(drop)
    }

    pub(super) async fn has_code(&self, address: Address) -> Result<bool, RpcError> {
        Ok(!self.ask::<Bytes>("eth_getCode", json!([address, "latest"])).await?.is_empty())
    }

    /// Mines a block. Only a new block shows a jump in time.
    pub(super) async fn mine(&self) -> Result<Block, RpcError> {
        self.tell("evm_mine", json!([])).await?;
        self.rpc.ask_for(Request::latest_block()).await
    }

    /// Gives the next block this Unix time, unless the chain has reached it.
    pub(super) async fn advance_to(&self, time: u64) -> Result<(), RpcError> {
        let latest: Block = self.rpc.ask_for(Request::latest_block()).await?;
        if latest.timestamp < time {
            self.tell("evm_setNextBlockTimestamp", json!([time])).await?;
        }
        Ok(())
    }

    /// Executes a transaction without a signature. The sender's balance stays as it is.
    pub(super) async fn send(&self, transaction: Transaction) -> anyhow::Result<Receipt> {
        let from = transaction.from;
        let balance: U256 = self.ask("eth_getBalance", json!([from, "latest"])).await?;
        self.tell("anvil_setBalance", json!([from, U256::from(u128::MAX)])).await?;
        let receipt = self.include(transaction).await;
        self.tell("anvil_setBalance", json!([from, balance])).await?;
        receipt
    }

    async fn include(&self, Transaction { from, to, value, data }: Transaction) -> anyhow::Result<Receipt> {
        let Capacity { gas_limit } = self.rpc.ask_for(Request::latest_block()).await?;
        let gas = gas_limit.min(U64::from(NetworkConfig::TRANSACTION_GAS));
        // With a nonce, a repeated request cannot execute twice.
        let nonce: U64 = self.ask("eth_getTransactionCount", json!([from, "pending"])).await?;
        let transaction = json!({ "from": from, "to": to, "value": value, "data": data, "gas": gas, "nonce": nonce });
        let hash: B256 = self.ask("eth_sendUnsignedTransaction", json!([transaction])).await?;
        for _ in 0..MAX_BLOCKS {
            self.tell("evm_mine", json!([])).await?;
            if let Some(receipt) = self.ask::<Option<Receipt>>("eth_getTransactionReceipt", json!([hash])).await? {
                ensure!(!receipt.status.is_zero(), "transaction {hash} reverted: `cast run` shows why");
                return Ok(receipt);
            }
        }
        anyhow::bail!("anvil does not mine transaction {hash}")
    }
}
