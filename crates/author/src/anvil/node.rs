//! anvil's methods for blocks, time and unsigned transactions.

use std::sync::Arc;

use alloy::eips::BlockId;
use alloy::primitives::{Address, B256, Bytes, U64, U256};
use anyhow::{Context, ensure};
use ditto_chain::{ChainConfig, LATEST, Receipt, Request, Rpc, RpcError};
use ditto_protocol::network::NetworkConfig;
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

impl Anvil {
    pub(super) async fn connect(chain: u64, config: &ChainConfig) -> anyhow::Result<Self> {
        let anvil = Self { rpc: Arc::new(Rpc::new(chain, config)?) };
        let id = anvil.rpc.chain_id().await.context("--rpc: no anvil answers")?;
        ensure!(
            id == chain,
            "--rpc: this is chain {id}, and `target_chain` is {chain}: start anvil with `--chain-id {chain}`"
        );
        let client = anvil.rpc.client_version().await?;
        ensure!(
            client.starts_with("anvil/"),
            "--rpc: this endpoint is not anvil, so nothing was sent. To test on its state, start `anvil --fork-url URL`"
        );
        Ok(anvil)
    }

    /// Calls a method for its effect, and discards the result.
    pub(super) async fn tell(&self, method: &'static str, params: Value) -> Result<(), RpcError> {
        self.rpc.ask(Request::raw(method, &params)).await.map(drop)
    }

    pub(super) async fn has_code(&self, address: Address) -> Result<bool, RpcError> {
        Ok(!self.rpc.code(address, LATEST).await?.is_empty())
    }

    /// Mines a block. Only a new block shows a jump in time.
    pub(super) async fn mine(&self) -> Result<Block, RpcError> {
        self.tell("evm_mine", json!([])).await?;
        Ok(self.rpc.header(LATEST).await?.into())
    }

    /// Gives the next block this Unix time, unless the chain has reached it.
    pub(super) async fn advance_to(&self, time: u64) -> Result<(), RpcError> {
        if self.rpc.header(LATEST).await?.timestamp < time {
            self.tell("evm_setNextBlockTimestamp", json!([time])).await?;
        }
        Ok(())
    }

    /// Executes a transaction without a signature. The sender's balance stays as it is.
    pub(super) async fn send(&self, transaction: Transaction) -> anyhow::Result<Receipt> {
        let from = transaction.from;
        let balance = self.rpc.balance(from, LATEST).await?;
        self.tell("anvil_setBalance", json!([from, U256::from(u128::MAX)])).await?;
        let receipt = self.include(transaction).await;
        self.tell("anvil_setBalance", json!([from, balance])).await?;
        receipt
    }

    async fn include(&self, Transaction { from, to, value, data }: Transaction) -> anyhow::Result<Receipt> {
        let gas = U64::from(self.rpc.header(LATEST).await?.gas_limit.min(NetworkConfig::TRANSACTION_GAS));
        // With a nonce, a repeated request cannot execute twice.
        let nonce = U64::from(self.rpc.nonce(from, BlockId::pending()).await?);
        let transaction = json!({ "from": from, "to": to, "value": value, "data": data, "gas": gas, "nonce": nonce });
        let hash: B256 = self.rpc.ask_for(Request::raw("eth_sendUnsignedTransaction", &json!([transaction]))).await?;
        for _ in 0..MAX_BLOCKS {
            self.tell("evm_mine", json!([])).await?;
            if let Some(receipt) = self.rpc.receipt(hash).await? {
                ensure!(receipt.status == 1, "transaction {hash} reverted: `cast run` shows why");
                return Ok(receipt);
            }
        }
        anyhow::bail!("anvil does not mine transaction {hash}")
    }
}
