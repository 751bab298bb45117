//! Reads what became of a workflow's items and skipped events, from the trailers of its successful operations.

use std::collections::BTreeMap;

use alloy::primitives::{Address, B256, keccak256};
use alloy::rpc::types::Log;
use alloy::sol_types::{SolEvent, SolValue};
use anyhow::Context;
use ditto_chain::bindings::EntryPoint::UserOperationEvent;
use ditto_chain::bindings::validator_module::DittoValidatorModule::CursorRecorded;
use ditto_evaluator::internal::{Failure, Key, Part, Skipped, Spent, Trailer, outcome_in};
use ditto_protocol::clock::Slot;
use ditto_protocol::task::Occurrence;
use serde_json::{Value, json};

use crate::chain::network::Network;
use crate::chain::published::Found;
use crate::chain::{block_search, logs, operation_logs, residence, revision, spent};
use crate::model::decoder::Decoder;

/// The number of skipped items whose later payments are looked up at the same time.
const CONCURRENCY: usize = 32;

/// The runs of a workflow and its earlier versions that have items, skip events, or need several operations.
#[derive(Debug, Default)]
pub struct Runs {
    /// Oldest first.
    pub runs: Vec<Run>,
    /// The first block that was searched, if the endpoint did not allow the whole search.
    pub searched_from: Option<u64>,
}

#[derive(Debug, Default)]
pub struct Run {
    pub due: Slot,
    /// The slot of its first operation, which identifies it.
    pub first: Slot,
    pub operations: usize,
    /// The last operation that handled items.
    pub last: Option<Occurrence>,
    pub items: Vec<Item>,
    /// The number of items that were open after the last operation that handled any.
    pub open: u64,
    pub spent: Spent,
}

#[derive(Debug)]
pub struct Item {
    pub key: Key,
    /// `None` if it executed.
    pub skipped: Option<Skipped>,
    /// Whether the owner has made a skipped item's calls since.
    pub is_paid_later: bool,
    /// The transaction that executed or skipped it.
    pub transaction: B256,
    pub block: u64,
    /// Identifies its later payment at the EntryPoint.
    pub payment: Address,
}

impl Item {
    /// Its stable name in JSON and CSV.
    pub fn outcome(&self) -> &'static str {
        match (&self.skipped, self.is_paid_later) {
            (None, _) => "executed",
            (Some(_), false) => "skipped",
            (Some(_), true) => "paid_later",
        }
    }

    /// Why it was skipped; empty if it was not.
    pub fn reason(&self, known: &Decoder) -> String {
        self.skipped.as_ref().map(|skipped| reason(skipped, known)).unwrap_or_default()
    }
}

/// Why an item or event is skipped.
pub(crate) fn reason(skipped: &Skipped, known: &Decoder) -> String {
    match skipped.failure {
        Failure::Reverted if skipped.data.is_empty() => "a call reverts without a reason".to_owned(),
        Failure::Reverted => format!("a call reverts: {}", known.revert(&skipped.data)),
        Failure::ReturnedFalse => "the token returns false".to_owned(),
        Failure::NotAllowed => "the policy or the session's limits do not allow its calls".to_owned(),
        Failure::TooLarge => "it needs more gas than `max_call_gas` or an operation allows".to_owned(),
        Failure::ScriptFailed => "the script fails on this event".to_owned(),
        Failure::RevertedOnChain => "its operations revert on the chain, although their dry runs succeed".to_owned(),
    }
}

impl Runs {
    /// Reads the operations after a Unix time.
    pub async fn since(network: &Network, found: &Found, second: u64) -> anyhow::Result<Self> {
        let Network { contracts, block, first_block, .. } = network;
        let account = found.workflow.account.into_word();
        let from = if second == 0 { Some(0) } else { block_search::after(network, second).await };
        let from = from.context("the endpoint does not return old blocks")?.max(*first_block);
        let modules = residence::modules(network).await.ok().context("cannot read the module's predecessors")?;
        let trailers = json!({ "address": modules, "topics": [CursorRecorded::SIGNATURE_HASH, account] });
        let results =
            json!({ "address": contracts.entry_point, "topics": [UserOperationEvent::SIGNATURE_HASH, null, account] });
        let at_once = |filter| logs::cached(network, filter, from..=block.number, 0);
        let mut runs = match futures::try_join!(at_once(&trailers), at_once(&results)) {
            Ok((trailers, results)) => {
                Self { runs: collect(found, &trailers.logs, &results.logs), searched_from: None }
            }
            Err(_) => Self::in_pages(network, found, second, &trailers)
                .await
                .context("cannot fetch the logs of the workflow's operations")?,
        };
        let mut skipped: Vec<&mut Item> = runs.runs.iter_mut().flat_map(|run| &mut run.items).collect();
        skipped.retain(|item| item.skipped.is_some());
        for items in skipped.chunks_mut(CONCURRENCY) {
            let reads: Vec<_> =
                items.iter().map(|item| revision::is_used(network, found.workflow.account, item.payment)).collect();
            for (item, is_used) in items.iter_mut().zip(futures::future::try_join_all(reads).await?) {
                item.is_paid_later = is_used;
            }
        }
        Ok(runs)
    }

    /// Searches only where the workflow's operations are. `trailers` is the filter for the module's logs.
    async fn in_pages(network: &Network, found: &Found, second: u64, trailers: &Value) -> anyhow::Result<Self> {
        let schedule = network.schedule.context("the network's slots are unknown")?;
        let account = found.workflow.account;
        let versions = [found.options().replaces, vec![found.id]].concat();
        let all = spent::of_versions(network, account, &versions).await?;
        let mut operations = Vec::from_iter(all.into_iter().map(|(occurrence, _)| occurrence));
        operations.retain(|occurrence| schedule.start_seconds(occurrence.slot) >= second);
        let results = operation_logs::find(network, account, &operations).await;
        let mut trailers = results.beside(network, trailers).await?;
        // A page may also have a part of an earlier run.
        trailers.retain(|log| {
            Trailer::logged(log.topics(), &log.data().data)
                .is_some_and(|(_, of, _)| schedule.start_seconds(of.slot) >= second)
        });
        Ok(Self { runs: collect(found, &trailers, &results.logs), searched_from: results.searched_from })
    }
}

/// Groups the trailers by run. The module logs a trailer before the calls, so it counts only with the EntryPoint's log of
/// their success.
fn collect(found: &Found, trailers: &[Log], results: &[Log]) -> Vec<Run> {
    let mut by_transaction: BTreeMap<Option<B256>, Vec<&Log>> = BTreeMap::new();
    for result in results {
        by_transaction.entry(result.transaction_hash).or_default().push(result);
    }
    let succeeded = |log: &Log, occurrence: Occurrence| {
        let mut later =
            by_transaction.get(&log.transaction_hash)?.iter().filter(|result| result.log_index > log.log_index);
        later.find_map(|result| outcome_in(log.address(), result.topics(), &result.data().data, occurrence))
    };
    let versions = found.options().replaces;
    let mut runs: BTreeMap<Slot, Run> = BTreeMap::new();
    for log in trailers {
        let Some((_, occurrence, Trailer { part: Some(part), .. })) = Trailer::logged(log.topics(), &log.data().data)
        else {
            continue;
        };
        let is_own = occurrence.workflow == found.id || versions.contains(&occurrence.workflow);
        if is_own && succeeded(log, occurrence) == Some(true) {
            runs.entry(part.first).or_default().add(found.workflow.sessionKey, occurrence, part, log);
        }
    }
    runs.into_values().collect()
}

impl Run {
    fn add(&mut self, session_key: Address, occurrence: Occurrence, part: Part, log: &Log) {
        if part.keys().next().is_some() {
            self.open = part.left;
            self.last = Some(occurrence);
        }
        let item = |key: Key, skipped| Item {
            // Each list of a run with events has its own keys, so the operation is part of the identity.
            payment: Address::from_word(keccak256((session_key, occurrence.number(), key.to_string()).abi_encode())),
            key,
            skipped,
            is_paid_later: false,
            transaction: log.transaction_hash.unwrap_or_default(),
            block: log.block_number.unwrap_or(u64::MAX),
        };
        self.items.extend(part.executed.into_iter().filter(|key| !key.is_opening()).map(|key| item(key, None)));
        self.items.extend(part.skipped.into_iter().map(|skipped| item(skipped.key.clone(), Some(skipped))));
        self.due = part.due;
        self.first = part.first;
        self.operations += 1;
        self.spent = part.spent;
    }

    pub fn count(&self, outcome: &str) -> usize {
        self.items.iter().filter(|item| item.outcome() == outcome).count()
    }
}
