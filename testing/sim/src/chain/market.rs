//! The market for block space: the gas of submissions, other people's traffic, and a builder that prefers higher tips.

use std::collections::BTreeMap;

use alloy::primitives::{Address, B256, LogData, U64, U256};
use alloy::sol_types::SolEvent;
use ditto_chain::bindings::EntryPoint::UserOperationEvent;
use ditto_chain::bindings::attestation_center::AttestationCenter::PackedUserOperation;
use ditto_protocol::network::compressed_bytes;
use serde::Deserialize;
use serde_json::{Value, json};

use super::{Block, Key, Transaction};

/// The gas of a certificate and of an operation, and the part of the latter that the EntryPoint measures: about those of the
/// demo.
const CERTIFICATE_GAS: u64 = 250_000;
pub(super) const OPERATION_GAS: u64 = 120_000;
const MEASURED_GAS: u64 = 105_000;
const TRANSFER_GAS: u64 = 21_000;
/// Submitters bid no more for operations without a tip: just above other people's traffic.
const ROUTINE_TIP: u128 = 2_500_000_000;

/// Gas that pays one tip.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Demand {
    /// In wei per gas.
    pub tip: u128,
    pub gas: u64,
}

/// The limits of blocks and pool, and the competition for them.
#[derive(Clone, Debug)]
pub struct Market {
    pub block_gas: u64,
    /// Most transactions of one sender in the pool.
    pub pool_limit: usize,
    /// The state of the aggregator's key.
    pub aggregator: Key,
    /// The number of transactions that exceeded a limit of the pool.
    pub refused: usize,
    /// Other people's demand in every block, the highest tip first.
    pub traffic: Vec<Demand>,
    /// The compressed bytes above which a transaction stays in the pool.
    pub data_limit: Option<usize>,
    /// The times of the blocks that would have taken an urgent transaction, but for a cheaper one before it.
    pub held_up: BTreeMap<B256, Vec<u64>>,
}

impl Default for Market {
    fn default() -> Self {
        // Ethereum's blocks, and reth's pool.
        Self {
            block_gas: 60_000_000,
            pool_limit: 16,
            aggregator: Key::Usual,
            refused: 0,
            traffic: Vec::new(),
            data_limit: None,
            held_up: BTreeMap::new(),
        }
    }
}

impl Market {
    /// Whether a block with these transactions has room for the gas limit of another one.
    pub(super) fn includes(&self, included: &[Demand], limit: Demand) -> bool {
        let before = included.iter().chain(self.traffic.iter().filter(|other| other.tip >= limit.tip));
        before.map(|demand| demand.gas).sum::<u64>() + limit.gas <= self.block_gas
    }

    pub(super) fn skips(&self, transaction: &Transaction) -> bool {
        self.data_limit.is_some_and(|limit| compressed_bytes(&transaction.data) > limit)
    }

    /// Records the transactions that a block has left in the pool only because of a certificate with less than half their tip.
    pub(super) fn note_held_up(&mut self, pool: &[Transaction], included: &[Demand], base_fee: u128, time: u64) {
        let is_payable = |transaction: &&Transaction| !transaction.data.is_empty() && transaction.max_fee >= base_fee;
        for urgent in pool.iter().filter(is_payable) {
            let tip = urgent.tip(base_fee);
            let is_cheaper = |other: &Transaction| {
                other.from == urgent.from && other.nonce < urgent.nonce && 2 * other.tip(base_fee) < tip
            };
            let is_behind = pool.iter().filter(is_payable).any(is_cheaper);
            if is_behind && tip > ROUTINE_TIP && self.includes(included, Demand { tip, gas: urgent.gas }) {
                self.held_up.entry(urgent.hash).or_default().push(time);
            }
        }
    }

    /// Fills the rest of a block with other people's traffic, and sorts it by tip.
    pub(super) fn fill(&self, mut included: Vec<Demand>) -> Vec<Demand> {
        for other in &self.traffic {
            let left = self.block_gas.saturating_sub(included.iter().map(|demand| demand.gas).sum());
            included.push(Demand { gas: other.gas.min(left), ..*other });
        }
        included.sort_unstable();
        included
    }
}

impl Transaction {
    /// The tip that it pays at this base fee.
    pub(super) fn tip(&self, base_fee: u128) -> u128 {
        self.priority_fee.min(self.max_fee.saturating_sub(base_fee))
    }
}

/// The amount that an operation pays its submitter, in wei.
pub(super) fn payment(op: &PackedUserOperation, base_fee: u128) -> U256 {
    let (tip, max_fee) = (U256::from_be_slice(&op.gasFees[..16]), U256::from_be_slice(&op.gasFees[16..]));
    (U256::from(MEASURED_GAS) + op.preVerificationGas) * max_fee.min(tip + U256::from(base_fee))
}

/// The gas that a transaction with this data and these logs uses, and what it earns in wei.
pub(super) fn bill(data: &[u8], logs: &[(Address, LogData)]) -> (u64, u128) {
    let operations = logs.iter().filter_map(|(_, log)| UserOperationEvent::decode_log_data(log).ok());
    let base = if data.is_empty() { TRANSFER_GAS } else { CERTIFICATE_GAS };
    operations.fold((base, 0), |(gas, earned), op| (gas + OPERATION_GAS, earned + op.actualGasCost.to::<u128>()))
}

/// The answer to `eth_feeHistory`.
pub(super) fn fee_history(blocks: &[Block], percentiles: &[u64]) -> Value {
    let tip = |block: &Block, percentile: u64| {
        let mut left = block.gas_used() * percentile / 100;
        let reached = block.demand.iter().find(|demand| {
            left = left.saturating_sub(demand.gas);
            left == 0
        });
        U256::from(reached.map_or(0, |demand| demand.tip))
    };
    let reward: Vec<Vec<U256>> =
        blocks.iter().map(|block| percentiles.iter().map(|at| tip(block, *at)).collect()).collect();
    json!({ "oldestBlock": U64::from(blocks.first().map_or(0, |block| block.number)), "reward": reward })
}

impl Block {
    #[must_use]
    pub fn gas_used(&self) -> u64 {
        self.demand.iter().map(|demand| demand.gas).sum()
    }
}
