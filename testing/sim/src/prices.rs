//! Checks what accounts paid and submitters earned, by translating each executed batch for the [model](ditto_model).

use alloy::sol_types::{SolCall, SolEvent};
use ditto_chain::bindings::EntryPoint::UserOperationEvent;
use ditto_chain::bindings::attestation_center::AttestationCenter::submitCall;
use ditto_model::{Batch, Operation, Pin, Shape};
use ditto_protocol::network::NetworkConfig;
use ditto_protocol::proposal::{BatchId, ProposedBatch};

use crate::chain::{Block, Executed, Log, Receipt, TARGET, exchange, token};
use crate::sessions::MAX_CALL_GAS;
use crate::workflows::max_fee;
use crate::world::World;

/// The chain's price of a byte of call data.
const BYTE_GAS: u64 = 16;
/// Operators estimate the chain's room from fewer blocks than this.
const RECENT_BLOCKS: usize = 8;
/// After a cancellation, batches regain their full size within this many validities.
const SMALLER_VALIDITIES: u64 = 12;

impl World {
    /// What is wrong with the batches on the final chain.
    pub fn wrong_batches(&self) -> Vec<String> {
        let is_operation = |log: &&Log| log.data.topics().first() == Some(&UserOperationEvent::SIGNATURE_HASH);
        let mut operations = self.chain.latest().state.executed.iter();
        let mut wrong = Vec::new();
        for block in &self.chain.blocks {
            for receipt in &block.receipts {
                let (first, count) = receipt.logs;
                let count = block.logs[first..first + count].iter().filter(is_operation).count();
                let executed: Vec<&Executed> = operations.by_ref().take(count).collect();
                if executed.is_empty() {
                    continue;
                }
                match self.batch(block, receipt, &executed).map(|batch| batch.judge()) {
                    Some(Ok(())) => {}
                    Some(Err(violation)) => wrong.push(format!("{violation:?} in slot {}", executed[0].slot)),
                    None => wrong.push(format!("UnknownBatch in block {}", block.number)),
                }
            }
        }
        wrong
    }

    /// The wei that the submitters paid for their transactions, and those that operations paid them.
    pub fn submitters_balance(&self) -> (u128, u128) {
        let receipts = || self.chain.blocks.iter().flat_map(|block| &block.receipts);
        let paid = receipts().map(|receipt| u128::from(receipt.gas_used) * receipt.gas_price).sum();
        (paid, receipts().map(|receipt| receipt.earned).sum())
    }

    /// The approved operations in the chain's certificates that did not execute there, as when their nonce was used.
    pub fn submitted_duplicates(&self) -> usize {
        let receipts = self.chain.blocks.iter().flat_map(|block| &block.receipts);
        let calls = receipts.filter_map(|receipt| submitCall::abi_decode(&receipt.transaction.data).ok());
        let approved: usize =
            calls.map(|call| call.batch.verdicts.iter().filter(|verdict| **verdict == 0).count()).sum();
        approved.saturating_sub(self.chain.latest().state.executed.len())
    }

    /// What went wrong for the submitters of a network without faults.
    pub fn submitters_losses(&self) -> Vec<String> {
        let (paid, earned) = self.submitters_balance();
        let refused = self.chain.market.refused;
        let loss =
            (paid > 0 && earned <= paid).then(|| format!("NoGain: submitters paid {paid} wei, and earned {earned}"));
        let refusals = (refused > 0).then(|| format!("OverPoolLimit: the pool refused {refused} transactions"));
        loss.into_iter().chain(refusals).collect()
    }

    fn batch(&self, block: &Block, receipt: &Receipt, executed: &[&Executed]) -> Option<Batch> {
        let (proposal, index) = executed.first()?.batch;
        let at = |index| self.checker.batches.get(&BatchId { proposal, index });
        let proposed = at(index)?;
        Some(Batch {
            pin: self.pin_of(proposed, block)?,
            shape: shape(proposed),
            neighbours: index.checked_sub(1).into_iter().chain([index + 1]).filter_map(at).map(shape).collect(),
            follows_cancellation: self.follows_cancellation(block),
            executed: executed.iter().map(|executed| self.operation(proposed, executed)).collect::<Option<_>>()?,
            receipt: ditto_model::Receipt {
                base_fee: block.base_fee,
                gas_used: receipt.gas_used,
                earned: receipt.earned,
            },
        })
    }

    fn follows_cancellation(&self, block: &Block) -> bool {
        let network = &self.chain.terms.network;
        let since = block.time.saturating_sub(SMALLER_VALIDITIES * network.validity_slots * network.slot_seconds);
        let replaced = self.chain.replaced.iter().map(|(_, block)| block);
        let recent = self.chain.blocks.iter().chain(replaced).filter(|other| (since..block.time).contains(&other.time));
        recent.flat_map(|other| &other.receipts).any(|receipt| {
            receipt.transaction.from == network.aggregator && (!receipt.ok || receipt.transaction.data.is_empty())
        })
    }

    /// The pin of a batch that executed in a block.
    fn pin_of(&self, batch: &ProposedBatch, block: &Block) -> Option<Pin> {
        let hash = batch.pins.iter().find(|pin| pin.chain_id == TARGET)?.hash;
        let replaced = self.chain.replaced.iter().map(|(_, block)| block);
        let pin = self.chain.blocks.iter().chain(replaced).find(|block| block.hash == hash)?;
        let mut recent = self.chain.blocks[..pin.number as usize].iter().rev().take(RECENT_BLOCKS).chain([pin]);
        let slot = batch.proposal.slot;
        let founding_tip = self.chain.terms.network.terms().priority_fee_wei;
        Some(Pin {
            base_fee: pin.base_fee,
            usual_tip: block.state.announcement.as_ref().map_or(founding_tip.into(), |text| text.tip(slot)),
            has_room: recent.all(|block| block.gas_used() + NetworkConfig::TRANSACTION_GAS <= block.gas_limit),
        })
    }

    fn operation(&self, batch: &ProposedBatch, executed: &Executed) -> Option<Operation> {
        let id = executed.workflow();
        let mut own = batch.tasks.iter().filter(|task| task.occurrence.workflow == id);
        let op = &own.find(|task| self.chain.terms.domain.user_op_hash(task) == executed.hash)?.op;
        let (_, spec) = self.authors.get(id)?;
        Some(Operation {
            id,
            urgency: spec.version.urgency,
            allowed_fee: max_fee(spec.session),
            allowed_call_gas: MAX_CALL_GAS,
            payments: token::payees(&executed.calls).count(),
            measured_gas: (!executed.calls.is_empty()).then(|| token::call_gas(&executed.calls)),
            depends_on_gas: executed.calls.contains(&exchange::settlement()),
            call_gas: op.call_gas,
            price: op.pre_verification_gas.saturating_sub(BYTE_GAS * op.call_data.len() as u64),
            gas: op.gas(),
            tip: op.max_priority_fee,
            max_fee: op.max_fee,
        })
    }
}

fn shape(batch: &ProposedBatch) -> Shape {
    Shape {
        operations: batch.tasks.len() as u64,
        gas: batch.tasks.iter().map(|task| task.op.gas()).sum(),
        tip: batch.tasks.first().map_or(0, |task| task.op.max_priority_fee),
    }
}
