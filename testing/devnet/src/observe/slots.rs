//! One line per slot while the network runs.

use ditto_protocol::clock::Slot;

use super::ledger::{Ledger, percentile};
use super::scrape::{Scraped, Scraper, SlotCounts};
use crate::nodes::{AGGREGATOR, Nodes};

/// A slot's line, combined from the chain and the processes' metrics.
#[derive(Clone, Copy, Debug, Default)]
pub struct SlotLine {
    pub slot: Slot,
    /// Due occurrences, as computed by the devnet.
    pub due: u64,
    /// Finished runs of the operator with the most.
    pub simulated: u64,
    /// Proposed tasks, according to the aggregator.
    pub proposed: u64,
    /// Tasks that a quorum approved.
    pub approved: u64,
    /// Occurrences of this slot executed so far.
    pub executed: u64,
    /// Median time from the slot's start to the execution, in milliseconds.
    pub latency_ms: Option<u64>,
}

impl SlotLine {
    /// Combines a slot's line.
    #[must_use]
    pub fn of(slot: Slot, ledger: &Ledger, scraper: &Scraper, nodes: &Nodes) -> Self {
        let counts = honest(scraper, nodes, |heard| heard.slots.get(&slot).cloned().unwrap_or_default());
        let decided = scraper.of(AGGREGATOR).and_then(|heard| heard.slots.get(&slot)).cloned().unwrap_or_default();
        let most = |field: fn(&SlotCounts) -> u64| counts.iter().map(field).max().unwrap_or_default();
        Self {
            slot,
            due: ledger.due(Some(slot)),
            simulated: most(|counts| counts.simulated),
            proposed: decided.proposed,
            approved: decided.approved,
            executed: ledger.executed(Some(slot)),
            latency_ms: percentile(&ledger.latencies(Some(slot)), 50),
        }
    }

    #[must_use]
    pub fn head() -> String {
        let columns = ["slot", "due", "simulated", "proposed", "approved", "executed", "latency"];
        format!(
            "{:>10} {:>6} {:>10} {:>9} {:>9} {:>9} {:>9}",
            columns[0], columns[1], columns[2], columns[3], columns[4], columns[5], columns[6]
        )
    }
}

impl std::fmt::Display for SlotLine {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        let latency = self.latency_ms.map_or_else(|| "-".to_owned(), |ms| format!("{ms} ms"));
        write!(
            f,
            "{:>10} {:>6} {:>10} {:>9} {:>9} {:>9} {:>9}",
            self.slot, self.due, self.simulated, self.proposed, self.approved, self.executed, latency
        )
    }
}

/// Applies `ask` to the data of every honest operator.
pub fn honest<T>(scraper: &Scraper, nodes: &Nodes, ask: impl Fn(&Scraped) -> T) -> Vec<T> {
    nodes.operators.iter().filter(|node| !node.byzantine).filter_map(|node| scraper.of(&node.name)).map(ask).collect()
}
