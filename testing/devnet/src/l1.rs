//! Transactions on L1. Anvil signs them for any sender.

use std::sync::Arc;
use std::time::Duration;

use alloy::eips::BlockId;
use alloy::primitives::{Address, B256, Bytes, U256};
use alloy::providers::{DynProvider, Provider};
use alloy::rpc::types::TransactionReceipt;
use alloy::sol_types::SolCall;
use anyhow::{Context, bail, ensure};
use ditto_chain::{ChainConfig, Rpc};
use serde_json::json;

use crate::anvil::Chain;

/// Deploys and governs the stand-ins for EigenLayer and for tokens.
pub const GOVERNANCE: Address = Address::repeat_byte(0x90);
pub const ETHER: u64 = 1_000_000_000_000_000_000;
/// Timeout for a transaction's block, and for the operators' reaction to it.
pub const TIMEOUT: Duration = Duration::from_secs(60);

/// A client of this chain.
pub fn connect(chain_id: u64, chain: &Chain) -> anyhow::Result<Arc<Rpc>> {
    let config: ChainConfig = serde_json::from_value(json!({ "rpc": [chain.url] }))?;
    Ok(Arc::new(Rpc::new(chain_id, &config)?))
}

/// Hash and time of the latest block.
pub async fn time(provider: &DynProvider) -> anyhow::Result<(B256, u64)> {
    let block = provider.get_block(BlockId::latest()).await?.context("the chain has no block")?;
    Ok((block.header.hash, block.header.timestamp))
}

/// Gives an address a thousand ether.
pub async fn fund(provider: &DynProvider, address: Address) -> anyhow::Result<()> {
    let wei = U256::from(ETHER) * U256::from(1_000);
    Ok(provider.raw_request("anvil_setBalance".into(), (address, wei)).await?)
}

/// Deploys a contract.
pub async fn deploy(provider: &DynProvider, code: &Bytes, arguments: Vec<u8>) -> anyhow::Result<Address> {
    let data = Bytes::from([code.as_ref(), &arguments].concat());
    let hash = submit(provider, json!({ "from": GOVERNANCE, "data": data })).await?;
    let receipt = mined(provider, hash).await?;
    receipt.contract_address.context("a deployment on L1 gave no address")
}

/// Sends a call, and waits for its block.
pub async fn send<C: SolCall>(provider: &DynProvider, from: Address, to: Address, call: &C) -> anyhow::Result<()> {
    let data = Bytes::from(call.abi_encode());
    let hash = submit(provider, json!({ "from": from, "to": to, "data": data })).await?;
    mined(provider, hash).await.with_context(|| format!("on L1: {}", C::SIGNATURE))?;
    Ok(())
}

/// Sends a transaction for which anvil signs.
pub async fn submit(provider: &DynProvider, mut transaction: serde_json::Value) -> anyhow::Result<B256> {
    transaction["gas"] = "0xe4e1c0".into();
    Ok(provider.raw_request("eth_sendTransaction".into(), [transaction]).await?)
}

/// Waits for a transaction's block.
pub async fn mined(provider: &DynProvider, hash: B256) -> anyhow::Result<TransactionReceipt> {
    let deadline = tokio::time::Instant::now() + TIMEOUT;
    while tokio::time::Instant::now() < deadline {
        if let Some(receipt) = provider.get_transaction_receipt(hash).await? {
            ensure!(receipt.status(), "the transaction {hash} failed");
            return Ok(receipt);
        }
        tokio::time::sleep(Duration::from_millis(20)).await;
    }
    bail!("the transaction {hash} was not mined")
}
