//! Finds the gas limit that a recurring call needs for its last run, which also ends the workflow.
//!
//! State overrides make the next run the last one, and try other limits. They use the storage layouts of `RecurringVault`
//! and `AccountWorkflows`, whose bytecode is frozen.

use alloy::primitives::{Address, B256, U256, keccak256};
use alloy::sol_types::SolValue;
use ditto_chain::{RpcError, StateOverrides, at};
use ditto_executor::contracts::Workflow;
use ditto_executor::node::Node;
use ditto_executor::situation::Situation;
use ditto_executor::{Decision, decide};
use ditto_tx::Fees;

use crate::vaults::next::Next;

/// The storage slots of `RecurringVault`'s mappings `_limits` and `calls`, and of `AccountWorkflows`' `_items`.
const LIMITS: u8 = 0;
const CALLS: u8 = 2;
const ITEMS: u8 = 0;
/// The first bits of `every` and `left`, in the word that begins with `next`.
const EVERY_BIT: usize = 40;
const LEFT_BIT: usize = 72;
/// The entry point's highest limit.
const MOST_GAS: u64 = 10_000_000;
/// The result is a multiple of this.
const STEP: u64 = 10_000;
/// Once another workflow is registered behind it, ending a workflow also moves the entry point's last entry. This covers
/// three changed slots at Glamsterdam's price.
const MOVED_ENTRY_GAS: u64 = 40_000;

/// A workflow at its next due time.
pub(super) struct Simulation<'a> {
    pub node: &'a Node,
    pub at_due_time: &'a Situation,
    pub fees: Fees,
    pub workflow: &'a Workflow,
}

/// Where a contract stores a workflow's limits and schedule.
struct Storage {
    contract: Address,
    limits_slot: U256,
    limits: U256,
    schedule_slot: U256,
}

impl Simulation<'_> {
    /// A limit with which executors make the last run, if its own is too low. `None` also if no limit helps.
    pub(super) async fn missing_limit(&self, next: &Next) -> Result<Option<u64>, RpcError> {
        let Some(storage) = self.storage(next).await? else { return Ok(None) };
        if self.runs(&storage, next, next.gas_limit).await? || !self.runs(&storage, next, MOST_GAS).await? {
            return Ok(None);
        }
        let mut fails = next.gas_limit / STEP;
        let mut works = MOST_GAS / STEP;
        while fails + 1 < works {
            // Most workflows lack little, so the limit doubles before the range is halved.
            let steps = fails.midpoint(works).min(2 * fails + 8);
            if self.runs(&storage, next, steps * STEP).await? { works = steps } else { fails = steps }
        }
        Ok(Some((works * STEP + MOVED_ENTRY_GAS).min(MOST_GAS)))
    }

    /// Locates the workflow's storage slots. `None` unless the contract has the expected values there.
    async fn storage(&self, next: &Next) -> Result<Option<Storage>, RpcError> {
        let Workflow { vaultAddress: vault, workflowId: id } = *self.workflow;
        let entry = |key: B256, mapping: U256| U256::from_be_bytes(keccak256((key, mapping).abi_encode()).0);
        let (limits_slot, schedule_slot) = match next.module {
            Some(_) => {
                let item = entry(id.into(), entry(vault.into_word(), U256::from(ITEMS)));
                (item, item + U256::from(2))
            }
            None => (entry(id.into(), U256::from(LIMITS)), entry(id.into(), U256::from(CALLS)) + U256::ONE),
        };
        let contract = next.module.unwrap_or(vault);
        let read = |slot| self.node.chain.rpc().storage(contract, slot, at(self.at_due_time.head.hash));
        let (limits, stored) = futures::try_join!(read(limits_slot), read(schedule_slot))?;
        let has_expected_layout = limits.wrapping_to::<u64>() == next.gas_limit && stored == schedule(next, next.left);
        Ok(has_expected_layout.then_some(Storage { contract, limits_slot, limits, schedule_slot }))
    }

    /// Whether executors make the last run with this limit, if the vault has enough ether.
    async fn runs(&self, storage: &Storage, next: &Next, limit: u64) -> Result<bool, RpcError> {
        let limits = (storage.limits >> 64 << 64) | U256::from(limit);
        let mut overrides = StateOverrides::default()
            .with_storage(storage.contract, storage.limits_slot, limits)
            .with_storage(storage.contract, storage.schedule_slot, schedule(next, 1))
            .with_balance(self.workflow.vaultAddress, U256::from(u128::MAX));
        if next.left > 1 && next.data.is_empty() && !next.value_wei.is_zero() {
            // An earlier payment will have created the payee's account, which costs gas only once.
            overrides = overrides.with_nonce(next.target, 1);
        }
        let decision = decide(self.node, self.at_due_time, self.fees, self.workflow.clone(), overrides).await?;
        Ok(matches!(decision, Decision::Runs { .. }))
    }
}

/// The word of a call's due time, period and remaining runs.
fn schedule(next: &Next, left: u32) -> U256 {
    U256::from(next.next) | (U256::from(next.every_seconds) << EVERY_BIT) | (U256::from(left) << LEFT_BIT)
}
