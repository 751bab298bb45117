//! The runs of vaults' workflows, and what they cost.
//!
//! The entry point's events give the cost of a failure. For successes they only give the executor's payment for the
//! whole transaction. So the cost is exact if a workflow succeeded alone, and otherwise an equal share.

use std::collections::{BTreeMap, BTreeSet};
use std::iter::Sum;

use alloy::primitives::{Address, B256, U256};
use alloy::rpc::types::Log;
use alloy::sol_types::SolEvent;
use anyhow::Context;
use ditto_chain::{Header, LogFilter, Receipt, Request, Rpc};
use ditto_executor::contracts::DittoEntryPoint::{
    DittoEntryPointExecutorPaid as ExecutorPaid, DittoEntryPointRegisterWorkflow as Registered,
    DittoEntryPointWorkflowFailed as Failed, DittoEntryPointWorkflowSuccess as Succeeded,
};
use serde::Serialize;

use crate::chain::logs::logs;
use crate::model::units::digits;
use crate::vaults::VaultRegistry;

/// Maximum number of requests for events: two million blocks of an endpoint that returns 10,000 at once.
pub(crate) const MAX_REQUESTS: usize = 200;
/// Maximum number of transactions whose receipts are read, the latest ones. Earlier successes count as much as these on
/// average.
const MAX_RECEIPTS: usize = 1_000;
/// Maximum number of runs of a workflow that are listed one by one, the latest ones: a month of daily payments. Some
/// endpoints are asked for the time of each.
const MAX_LISTED: usize = 31;

/// How often a workflow ran.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
pub(crate) struct Runs {
    pub succeeded: u64,
    pub failed: u64,
    /// The block of the last run.
    pub last_run_block: Option<u64>,
    /// Its time, in Unix seconds.
    pub last_run: Option<u64>,
    /// The latest runs, newest first.
    pub latest_runs: Vec<Run>,
}

/// One run.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub(crate) struct Run {
    pub succeeded: bool,
    pub block: Option<u64>,
    /// The block's time, in Unix seconds.
    pub at: Option<u64>,
    pub transaction: Option<B256>,
}

impl Runs {
    /// Adds the run that a log reports. Logs must come in chain order.
    fn add(&mut self, log: &Log, succeeded: bool) {
        if succeeded {
            self.succeeded += 1;
        } else {
            self.failed += 1;
        }
        // Some endpoints give 0 for a time that they do not know.
        let at = log.block_timestamp.filter(|time| *time != 0);
        let run = Run { succeeded, block: log.block_number, at, transaction: log.transaction_hash };
        self.latest_runs.insert(0, run);
        self.latest_runs.truncate(MAX_LISTED);
    }

    /// Fills in the block times that the events did not include.
    fn date(&mut self, times: &BTreeMap<u64, u64>) {
        for run in &mut self.latest_runs {
            run.at = run.at.or_else(|| times.get(&run.block?).copied());
        }
        let last = self.latest_runs.first();
        self.last_run_block = last.and_then(|run| run.block);
        self.last_run = last.and_then(|run| run.at);
    }
}

/// The transaction in which a workflow was registered, the last time.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Registration {
    pub transaction: B256,
    /// Its index among the vault's registrations in this transaction.
    pub index: usize,
    /// The number of those registrations.
    pub count: usize,
}

/// The cost of runs for a vault.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize)]
pub(crate) struct Paid {
    /// In wei, without the ether that the calls sent.
    #[serde(serialize_with = "digits")]
    pub cost_wei: U256,
    /// Whether other workflows ran in the same transactions, so that only their total is known.
    pub cost_is_estimated: bool,
}

impl Sum for Paid {
    fn sum<I: Iterator<Item = Self>>(all: I) -> Self {
        all.fold(Self::default(), |sum, one| Self {
            cost_wei: sum.cost_wei.saturating_add(one.cost_wei),
            cost_is_estimated: sum.cost_is_estimated || one.cost_is_estimated,
        })
    }
}

/// A workflow: the vault, and the vault's number for it.
type Key = (Address, U256);

/// The runs of some vaults.
#[derive(Debug, Default)]
pub(crate) struct History {
    found: BTreeMap<Key, (Runs, Paid)>,
    registered: BTreeMap<Key, Registration>,
    /// The first block whose events were read.
    pub since: u64,
}

impl History {
    /// The numbers of a vault's workflows, also of ended ones.
    pub(crate) fn ids(&self, vault: Address) -> impl Iterator<Item = U256> {
        self.found.keys().filter(move |(owner, _)| *owner == vault).map(|(_, id)| *id)
    }

    /// A workflow's runs.
    #[must_use]
    pub(crate) fn runs(&self, vault: Address, id: U256) -> (Runs, Paid) {
        self.found.get(&(vault, id)).cloned().unwrap_or_default()
    }

    /// Where a workflow was registered, if that is among the events.
    #[must_use]
    pub(crate) fn registration(&self, vault: Address, id: U256) -> Option<&Registration> {
        self.registered.get(&(vault, id))
    }
}

/// The indices of workflows among the registrations, which are in chain order.
fn registrations_by_key(registered: &[(Key, B256)]) -> BTreeMap<Key, Registration> {
    let mut counted: BTreeMap<(Address, B256), usize> = BTreeMap::new();
    let mut by_key = BTreeMap::new();
    for (key, transaction) in registered {
        let count = counted.entry((key.0, *transaction)).or_default();
        by_key.insert(*key, Registration { transaction: *transaction, index: *count, count: 0 });
        *count += 1;
    }
    for ((vault, _), position) in &mut by_key {
        position.count = counted.get(&(*vault, position.transaction)).copied().unwrap_or_default();
    }
    by_key
}

/// Reads the runs of these vaults.
///
/// # Errors
/// When the endpoint does not respond.
pub(crate) async fn read(registry: &VaultRegistry, vaults: &[Address]) -> anyhow::Result<History> {
    if vaults.is_empty() {
        return Ok(History::default());
    }
    let events = [Registered::SIGNATURE_HASH, Succeeded::SIGNATURE_HASH, Failed::SIGNATURE_HASH];
    let vault_topics: Vec<B256> = vaults.iter().map(|vault| vault.into_word()).collect();
    let filter = LogFilter::new([registry.entry_point]).topic(events).topic(vault_topics);
    let found = logs(&registry.rpc, &filter, (0, registry.block.number), MAX_REQUESTS).await;
    let found = found.context("the endpoint does not return the DittoEntryPoint's events")?;
    let mut history = History { since: found.from, ..History::default() };
    let mut successes: Vec<(Key, B256)> = Vec::new();
    let mut registered: Vec<(Key, B256)> = Vec::new();
    for log in &found.logs {
        if let Ok(event) = Registered::decode_log(&log.inner) {
            history.found.entry((event.vault, event.workflowId)).or_default();
            registered.extend(log.transaction_hash.map(|hash| ((event.vault, event.workflowId), hash)));
        } else if let Ok(event) = Succeeded::decode_log(&log.inner) {
            let (runs, _) = history.found.entry((event.vault, event.workflowId)).or_default();
            runs.add(log, true);
            successes.push(((event.vault, event.workflowId), log.transaction_hash.unwrap_or_default()));
        } else if let Ok(event) = Failed::decode_log(&log.inner) {
            let (runs, paid) = history.found.entry((event.vault, event.workflowId)).or_default();
            runs.add(log, false);
            paid.cost_wei = paid.cost_wei.saturating_add(event.paid);
        }
    }
    history.registered = registrations_by_key(&registered);
    let shares = shares(registry, &successes).await?;
    for (key, (_, paid)) in &mut history.found {
        let own = || successes.iter().filter(|(workflow, _)| workflow == key);
        let priced: Vec<Paid> = own().filter_map(|(_, transaction)| shares.get(transaction).copied()).collect();
        let sum: Paid = priced.iter().copied().sum();
        let all = own().count();
        let counted = priced.len();
        let cost = sum.cost_wei.saturating_mul(U256::from(all)).checked_div(U256::from(counted)).unwrap_or_default();
        paid.cost_wei = paid.cost_wei.saturating_add(cost);
        paid.cost_is_estimated |= sum.cost_is_estimated || counted < all;
    }
    let listed = history.found.values().flat_map(|(runs, _)| &runs.latest_runs);
    let undated = listed.filter(|run| run.at.is_none()).filter_map(|run| run.block).collect();
    let times = times(&registry.rpc, &undated).await;
    for (runs, _) in history.found.values_mut() {
        runs.date(&times);
    }
    Ok(history)
}

/// The times of blocks, in Unix seconds, where the endpoint returns them.
async fn times(rpc: &Rpc, blocks: &BTreeSet<u64>) -> BTreeMap<u64, u64> {
    let answers = rpc.ask_all(blocks.iter().copied().map(Request::block).collect()).await;
    let read = blocks.iter().zip(answers).filter_map(|(number, answer)| {
        let block: Option<Header> = rpc.decode(Some(answer)).ok()?;
        Some((*number, block?.timestamp))
    });
    read.collect()
}

/// The cost of one success in each of these transactions.
async fn shares(registry: &VaultRegistry, successes: &[(Key, B256)]) -> anyhow::Result<BTreeMap<B256, Paid>> {
    let mut seen = BTreeSet::new();
    let latest: Vec<B256> = successes.iter().rev().map(|(_, hash)| *hash).filter(|hash| seen.insert(*hash)).collect();
    let latest = &latest[..latest.len().min(MAX_RECEIPTS)];
    let requests = latest.iter().map(|hash| Request::receipt(*hash)).collect();
    let mut shares = BTreeMap::new();
    for (hash, receipt) in latest.iter().zip(registry.rpc.ask_for_all::<Option<Receipt>>(requests).await?) {
        // Endpoints prune old receipts. The remaining ones give the average.
        let Some(receipt) = receipt else { continue };
        shares.insert(*hash, share(registry.entry_point, &receipt.logs));
    }
    Ok(shares)
}

/// The cost of a success in a transaction with these logs.
fn share(entry_point: Address, logs: &[Log]) -> Paid {
    let mut all = U256::ZERO;
    let mut failed = U256::ZERO;
    let mut successes = 0_u64;
    for log in logs.iter().filter(|log| log.address() == entry_point) {
        if let Ok(event) = ExecutorPaid::decode_log(&log.inner) {
            all = all.saturating_add(event.amount);
        } else if let Ok(event) = Failed::decode_log(&log.inner) {
            failed = failed.saturating_add(event.paid);
        } else if Succeeded::decode_log(&log.inner).is_ok() {
            successes += 1;
        }
    }
    let each = all.saturating_sub(failed).checked_div(U256::from(successes)).unwrap_or_default();
    Paid { cost_wei: each, cost_is_estimated: successes > 1 }
}

#[cfg(test)]
mod tests {
    use alloy::primitives::LogData;

    use super::*;

    const DEP: Address = Address::repeat_byte(0xde);
    const VAULT: Address = Address::repeat_byte(0x0a);

    fn log(address: Address, data: LogData) -> Log {
        Log { inner: alloy::primitives::Log { address, data }, ..Log::default() }
    }

    #[test]
    fn the_latest_runs_are_dated_newest_first() {
        let mut runs = Runs::default();
        for block in 1..=MAX_LISTED as u64 + 1 {
            let hash = Some(B256::with_last_byte(block as u8));
            let log = Log { block_number: Some(block), transaction_hash: hash, ..Log::default() };
            runs.add(&log, block != 3);
        }
        runs.date(&[(MAX_LISTED as u64 + 1, 700)].into());
        assert_eq!((runs.succeeded, runs.failed, runs.latest_runs.len()), (MAX_LISTED as u64, 1, MAX_LISTED));
        assert_eq!((runs.last_run_block, runs.last_run), (Some(MAX_LISTED as u64 + 1), Some(700)));
        let failed = runs.latest_runs.iter().find(|run| !run.succeeded).unwrap();
        assert_eq!((failed.block, failed.at, failed.transaction), (Some(3), None, Some(B256::with_last_byte(3))));
    }

    #[test]
    fn several_workflows_of_one_transaction_keep_their_order() {
        let [first, second] = [1, 2].map(B256::with_last_byte);
        let key = |vault, id: u64| (vault, U256::from(id));
        let other = Address::repeat_byte(0x0b);
        let found = registrations_by_key(&[
            (key(VAULT, 1), first),
            (key(other, 1), first),
            (key(VAULT, 2), first),
            (key(VAULT, 3), second),
            (key(VAULT, 1), second),
        ]);
        let position = |vault, id| {
            found.get(&key(vault, id)).map(|position| (position.transaction, position.index, position.count))
        };
        assert_eq!(position(VAULT, 2), Some((first, 1, 2)));
        assert_eq!(position(other, 1), Some((first, 0, 1)));
        assert_eq!(position(VAULT, 1), Some((second, 1, 2)), "registered again");
    }

    #[test]
    fn a_success_costs_its_share_of_the_executor_s_payment() {
        let success = |id: u64| Succeeded { vault: VAULT, workflowId: U256::from(id) }.encode_log_data();
        let paid = |amount: u64| ExecutorPaid { executor: VAULT, amount: U256::from(amount) }.encode_log_data();
        let one = U256::ONE;
        let failed = Failed { vault: VAULT, workflowId: one, gasUsed: one, paid: U256::from(30) }.encode_log_data();
        let alone = [log(DEP, success(1)), log(DEP, failed.clone()), log(DEP, paid(130))];
        assert_eq!(share(DEP, &alone), Paid { cost_wei: U256::from(100), cost_is_estimated: false });
        // Another entry point's payment has nothing to do with it.
        let both = [log(DEP, success(1)), log(DEP, success(2)), log(VAULT, paid(999)), log(DEP, paid(90))];
        assert_eq!(share(DEP, &both), Paid { cost_wei: U256::from(45), cost_is_estimated: true });
        assert_eq!(share(DEP, &[log(DEP, failed)]).cost_wei, U256::ZERO);
    }
}
