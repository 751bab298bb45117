//! Makes the blocks: higher tips first, then the pool's transactions that fit, then lower tips.

use std::fmt;
use std::sync::Arc;
use std::time::Duration;

use alloy::consensus::{Transaction, TxEnvelope};
use alloy::eips::eip2718::Encodable2718;
use alloy::primitives::{Address, Bytes, U64};
use alloy::providers::Provider;
use anyhow::Context;
use ditto_chain::Receipt;
use ditto_protocol::clock::{Clock, SystemClock};
use ditto_settlement::tx::Costs;
use parking_lot::Mutex;
use serde_json::{Value, json};
use tokio_util::sync::CancellationToken;

use super::CongestionOptions;
use super::pool::{Content, Pool};
use crate::anvil::Chain;
use crate::transactions::fund;

/// The base fee is fixed, in wei: full blocks every second would otherwise double it every six.
const BASE_FEE: u64 = 1_000_000_000;
const SPIKE: u64 = 20;
const HIGH_TIP: u64 = 100 * BASE_FEE;
/// Lower tips come in transactions of a half, a quarter and so on of the block, which together fill any gap.
const LOW_FILLERS: u8 = 5;
/// The least gas of a contract creation, rounded up.
const CREATION_GAS: u64 = 60_000;
const MOST_WASTED_PERCENT: u64 = 5;

/// The nodes' mined transactions.
#[derive(Clone, Copy, Debug, Default)]
pub struct Submissions {
    mined: u64,
    /// Cancelled or reverted.
    wasted: u64,
    refused: u64,
    senders: usize,
    gas_limit: u64,
    gas_used: u64,
    /// In wei.
    paid: u128,
    earned: u128,
}

impl Submissions {
    /// Whether they meet the targets for a full chain.
    #[must_use]
    pub fn ok(&self) -> bool {
        self.mined > 0 && self.wasted * 100 <= self.mined * MOST_WASTED_PERCENT && self.earned >= self.paid
    }
}

impl fmt::Display for Submissions {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { mined, wasted, refused, senders, .. } = self;
        let (limits, income) =
            (self.gas_limit as f64 / self.gas_used.max(1) as f64, self.earned * 100 / self.paid.max(1));
        write!(
            f,
            "Full chain: {mined} transactions from {senders} sender(s), {wasted} cancelled or reverted, {refused} refused by the \
             pool. Gas limits are {limits:.2} times the gas used, and income is {income}% of cost."
        )
    }
}

/// Builds the blocks.
pub struct Builder {
    chain: Chain,
    pool: Arc<Mutex<Content>>,
    options: CongestionOptions,
    entry_point: Address,
    totals: Submissions,
}

impl Builder {
    #[must_use]
    pub fn new(chain: Chain, pool: &Pool, options: CongestionOptions, entry_point: Address) -> Self {
        Self { chain, pool: pool.content.clone(), options, entry_point, totals: Submissions::default() }
    }

    /// Takes over from anvil's timer until `stop`. The base fee rises at the Unix second `spike_at`.
    ///
    /// # Errors
    /// When anvil refuses.
    pub async fn run(
        mut self,
        block_seconds: u64,
        spike_at: Option<u64>,
        stop: CancellationToken,
    ) -> anyhow::Result<Submissions> {
        let usual_gas = self.chain.block_gas().await?;
        let block_gas = self.options.full_chain.unwrap_or(usual_gas);
        for sender in (0..=LOW_FILLERS).map(filler_account) {
            fund(&self.chain, sender).await?;
            self.ask("anvil_impersonateAccount", json!([sender])).await?;
        }
        self.chain.stop_mining().await?;
        self.chain.set_block_gas(block_gas).await?;
        let block_ms = block_seconds * 1_000;
        while !stop.is_cancelled() {
            tokio::time::sleep(Duration::from_millis(block_ms + 10 - SystemClock.now_ms() % block_ms)).await;
            let has_spiked = spike_at.is_some_and(|second| SystemClock.now_ms() / 1_000 >= second);
            self.build(block_gas, if has_spiked { SPIKE * BASE_FEE } else { BASE_FEE }).await?;
        }
        self.chain.set_block_gas(usual_gas).await?;
        self.chain.mine_on_the_second().await?;
        let pool = self.pool.lock();
        Ok(Submissions { refused: pool.refused, senders: pool.nonces.len(), ..self.totals })
    }

    async fn build(&mut self, block_gas: u64, base_fee: u64) -> anyhow::Result<()> {
        let pooled = self.pool.lock().transactions.clone();
        self.ask("anvil_setNextBlockBaseFeePerGas", json!([U64::from(base_fee)])).await?;
        let mut offered = Vec::new();
        if self.options.higher_tips > 0 {
            offered.push(self.fill(0, block_gas * self.options.higher_tips / 100, HIGH_TIP).await?);
        }
        for transaction in pooled.values() {
            // anvil refuses a fee below the base fee. The transaction then stays in the pool.
            offered.extend(
                self.ask("eth_sendRawTransaction", json!([Bytes::from(transaction.encoded_2718())])).await.ok(),
            );
        }
        for index in 1..=if self.options.lower_tips { LOW_FILLERS } else { 0 } {
            offered.push(self.fill(index, block_gas >> index, 1).await?);
        }
        self.ask("evm_mine", json!([])).await?;
        for ((from, _), transaction) in &pooled {
            let receipt = self.ask("eth_getTransactionReceipt", json!([transaction.tx_hash()])).await?;
            if let Some(receipt) = serde_json::from_value::<Option<Receipt>>(receipt)? {
                self.count(*from, transaction, &receipt);
            }
        }
        for hash in offered {
            self.ask("anvil_dropTransaction", json!([hash])).await?;
        }
        Ok(())
    }

    fn count(&mut self, from: Address, transaction: &TxEnvelope, receipt: &Receipt) {
        let (mut pool, totals) = (self.pool.lock(), &mut self.totals);
        pool.transactions.remove(&(from, transaction.nonce()));
        pool.nonces.insert(from, transaction.nonce() + 1);
        let costs = Costs::of(receipt, self.entry_point);
        totals.mined += 1;
        totals.wasted += u64::from(receipt.status != 1 || transaction.input().is_empty());
        totals.gas_limit += transaction.gas_limit();
        totals.gas_used += receipt.gas_used;
        totals.paid += costs.execution;
        totals.earned += costs.earned;
    }

    /// Sends a transaction that burns all its gas at once, with the opcode `INVALID`. Returns its hash.
    async fn fill(&self, index: u8, gas: u64, tip: u64) -> anyhow::Result<Value> {
        let transaction = json!({
            "from": filler_account(index), "data": "0xfe", "gas": U64::from(gas.max(CREATION_GAS)),
            "maxPriorityFeePerGas": U64::from(tip), "maxFeePerGas": U64::from(SPIKE * BASE_FEE + tip),
        });
        self.ask("eth_sendTransaction", json!([transaction])).await
    }

    async fn ask(&self, method: &'static str, params: Value) -> anyhow::Result<Value> {
        self.chain.provider.raw_request(method.into(), params).await.with_context(|| format!("anvil refuses {method}"))
    }
}

fn filler_account(index: u8) -> Address {
    Address::repeat_byte(0xf0 + index)
}
