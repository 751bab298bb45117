//! The result of a run.

use std::collections::BTreeMap;

use serde::Serialize;

use crate::audit::Audit;
use crate::gas::Gas;
use crate::money::{Balance, DEPOSITS, OPERATORS, PRODUCER, VAULTS};
use crate::nodes::{AGGREGATOR, Nodes};
use crate::observe::ledger::{Ledger, OccurrenceRecord, percentile};
use crate::observe::load::Load;
use crate::observe::scrape::{Scraper, SlotCounts};
use crate::observe::slots::honest;
use crate::observe::time::Time;
use crate::options::Options;
use crate::restaking::Stake;
use crate::setup::workflows::{HOSTILE, Window};
use crate::vaults::watch::VaultsReport;

/// The report, as it is written to the file.
#[derive(Clone, Debug, Serialize)]
pub struct Report {
    /// Every due occurrence was executed exactly once.
    pub ok: bool,
    /// Counted slots.
    pub slots: u64,
    /// The first counted slot.
    pub first_slot: u64,
    /// Length of a slot.
    pub slot_seconds: u64,
    /// Operators.
    pub operators: u64,
    /// How many of the operators misbehave.
    pub byzantine: u64,
    /// How many of the operators disagree about some operations.
    pub dissenting: u64,
    /// How often a vote collector asked attesters to vote on a batch in parts.
    pub splits: u64,
    /// Certified batches, by the operator set whose certificate brought them to the chain.
    pub batches_by_set: BTreeMap<u32, u64>,
    /// The cap on attesters; 0 means no cap.
    pub max_attesters: u16,
    /// Honest workflows.
    pub workflows: u64,
    /// Occurrences that had to execute, computed by the devnet from triggers and slot times.
    pub due_expected: u64,
    /// The same by trigger, with how many of them executed.
    pub by_trigger: BTreeMap<&'static str, ByTrigger>,
    /// Occurrences that operators saw as due in the counted slots (of the operator that saw most). Retried occurrences
    /// and a hostile workflow's count too.
    pub due: u64,
    /// Finished simulations, of the operator that finished most.
    pub simulated: u64,
    /// Tasks proposed.
    pub proposed: u64,
    /// Tasks that a quorum approved.
    pub approved: u64,
    /// Tasks that a quorum rejected.
    pub rejected: u64,
    /// Tasks that no quorum decided in time.
    pub expired: u64,
    /// Tasks whose occurrence was executed by another operation, such as a fallback performer's.
    pub superseded: u64,
    /// Occurrences that executed: reported by the EntryPoint and counted by the target.
    pub executed: u64,
    /// Occurrences that executed more than once.
    pub executed_twice: u64,
    /// Occurrences that neither executed nor are known to be rejected, except those in the next two fields.
    pub lost: u64,
    /// Occurrences that did not execute because the machine was too slow.
    pub(crate) too_slow: u64,
    /// Occurrences that did not execute because the chain had no room for them.
    pub(crate) chain_full: u64,
    /// Operations that reached the chain and whose calls reverted.
    pub failed: u64,
    /// Operations of the accounts that belong to no due occurrence.
    pub unexpected: u64,
    /// Latencies.
    pub latency_ms: Latencies,
    /// Gas.
    pub gas: Gas,
    /// Each party's payments and income, in gwei.
    pub money: Money,
    /// How much time the processors and stages took.
    pub time: Time,
    /// Resource usage while workflows were due; missing in runs of a few seconds.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub load: Option<Load>,
    /// The hostile workflow. Of the numbers above, only `due` and `simulated` include it.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub hostile: Option<Hostile>,
    /// The result of killing the aggregator.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub aggregator: Option<Audit>,
    /// An operator that was killed on purpose, and then elected.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub killed: Option<Killed>,
    /// The operators' stake on L1, if it moved.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub stake: Option<Stake>,
    /// The vaults' payments, if there are vaults.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub vaults: Option<VaultsReport>,
}

/// Each party's payments (negative) or income (positive) in the counted slots, in gwei.
#[derive(Clone, Copy, Debug, Default, Serialize)]
pub struct Money {
    /// The accounts, from their deposits.
    pub accounts: i64,
    /// The aggregator: the refunds for its transactions, minus their cost.
    pub aggregator: i64,
    /// The operators, which submit when the aggregator does not, and which vaults pay.
    pub operators: i64,
    /// The vaults, for their runs at the DittoEntryPoint.
    pub vaults: i64,
    /// The chain: burnt base fees, and tips.
    pub chain: i64,
    /// All others, such as the senders of events, plus rounding errors, so that all amounts add up to zero.
    pub others: i64,
    /// The amount that belongs to none of these; must be 0.
    pub unexplained: i64,
}

impl Money {
    /// Each party's part of a balance.
    #[must_use]
    pub fn of(balance: &Balance) -> Self {
        let gwei = |wei: i128| i64::try_from(wei / 1_000_000_000).unwrap_or(i64::MAX);
        let ether = |name| balance.of(name).ether;
        let (accounts, aggregator) = (gwei(ether(DEPOSITS)), gwei(ether(AGGREGATOR)));
        let (operators, chain) = (gwei(ether(OPERATORS)), gwei(balance.burnt + ether(PRODUCER)));
        let (vaults, unexplained) = (gwei(ether(VAULTS)), gwei(balance.unexplained().0));
        let others = unexplained - accounts - aggregator - operators - vaults - chain;
        Self { accounts, aggregator, operators, vaults, chain, others, unexplained }
    }
}

/// Occurrences of one kind of trigger.
#[derive(Clone, Copy, Debug, Serialize)]
pub struct ByTrigger {
    /// How many had to execute.
    pub due: u64,
    /// How many executed.
    pub executed: u64,
}

/// An operator that was dead in a slot it was elected for, and the one that stepped in.
#[derive(Clone, Debug, Serialize)]
pub struct Killed {
    /// The slot.
    pub slot: u64,
    /// The operator elected for it.
    pub operator: String,
    /// The operator whose proposal was certified.
    pub performed_by: Option<String>,
    /// That operator's rank; the elected one has rank 0.
    pub rank: Option<usize>,
}

/// Latencies in milliseconds.
#[derive(Clone, Copy, Debug, Serialize)]
pub struct Latencies {
    /// From a slot's start until the devnet sees the block with the operation (it polls every 50 ms).
    pub due_to_executed: Percentiles,
    /// From a proposal's arrival at the aggregator to its certificate.
    pub proposed_to_quorum: Percentiles,
}

/// The median and the 99th percentile; `None` when nothing was measured.
#[derive(Clone, Copy, Debug, Serialize)]
pub struct Percentiles {
    /// The median.
    pub p50: Option<u64>,
    /// The 99th percentile.
    pub p99: Option<u64>,
}

/// How the operators dealt with the hostile workflow.
#[derive(Clone, Debug, Serialize)]
pub struct Hostile {
    /// Occurrences in the counted slots.
    pub due: u64,
    /// How one operator's runs ended, by outcome, all workflows together.
    pub outcomes: BTreeMap<String, u64>,
}

impl Report {
    /// Builds the report. The ledger must already hold the target contract's counts.
    #[must_use]
    pub fn new(options: &Options, window: Window, ledger: &Ledger, scraper: &Scraper, nodes: &Nodes, gas: Gas) -> Self {
        let of_slots = |field: fn(&SlotCounts) -> u64| -> u64 {
            (window.first..=window.last())
                .filter_map(|slot| {
                    honest(scraper, nodes, |heard| heard.slots.get(&slot).map_or_default(field)).into_iter().max()
                })
                .sum()
        };
        // Operators propose retries, and workflows that stay due, in later slots.
        let until = if window.open_ended { window.last() } else { u64::MAX };
        let decided: Vec<&SlotCounts> = scraper
            .of(AGGREGATOR)
            .map_or_default(|heard| heard.slots.range(window.first..=until).map(|(_, counts)| counts).collect());
        let tasks = |field: fn(&SlotCounts) -> u64| decided.iter().map(|counts| field(counts)).sum();
        let mut quorum: Vec<u64> = decided.iter().flat_map(|counts| counts.quorum_ms.iter().copied()).collect();
        quorum.sort_unstable();
        let latencies = ledger.latencies(None);
        let count =
            |wanted: fn(&OccurrenceRecord) -> bool| ledger.fates().filter(|(_, fate)| wanted(fate)).count() as u64;
        let due_expected = ledger.due(None);
        let executed = count(|fate| !fate.executed.is_empty() && fate.counted > 0);
        let executed_twice = count(|fate| fate.executed.len() > 1 || fate.counted > 1);
        let lost = count(|fate| (fate.executed.is_empty() || fate.counted == 0) && fate.rejected == 0);
        Self {
            ok: due_expected == executed && executed_twice == 0 && lost == 0,
            slots: window.slots,
            first_slot: window.first,
            slot_seconds: options.slot_seconds,
            operators: options.operators,
            byzantine: options.byzantine,
            dissenting: options.dissenting,
            splits: nodes
                .all()
                .filter_map(|node| scraper.of(&node.name))
                .map(|heard| heard.metrics.total("ditto_aggregator_splits_total"))
                .sum(),
            batches_by_set: BTreeMap::new(),
            max_attesters: options.max_attesters,
            workflows: options.workflows,
            due_expected,
            by_trigger: ledger
                .by_trigger()
                .into_iter()
                .map(|(name, (due, executed))| (name, ByTrigger { due, executed }))
                .collect(),
            due: of_slots(|counts| counts.due),
            simulated: of_slots(|counts| counts.simulated),
            proposed: tasks(|counts| counts.proposed),
            approved: tasks(|counts| counts.approved),
            rejected: tasks(|counts| counts.rejected),
            expired: tasks(|counts| counts.expired),
            superseded: tasks(|counts| counts.superseded),
            executed,
            executed_twice,
            lost,
            too_slow: 0,
            chain_full: 0,
            failed: ledger.fates().map(|(_, fate)| fate.failed).sum(),
            unexpected: ledger.unexpected(),
            latency_ms: Latencies {
                due_to_executed: Percentiles { p50: percentile(&latencies, 50), p99: percentile(&latencies, 99) },
                proposed_to_quorum: Percentiles { p50: percentile(&quorum, 50), p99: percentile(&quorum, 99) },
            },
            gas,
            money: Money::default(),
            time: Time::default(),
            load: None,
            killed: None,
            stake: None,
            vaults: None,
            aggregator: None,
            hostile: options.hostile_workflow.then(|| Hostile {
                due: (window.first..=window.last()).filter(|slot| HOSTILE.has_turn_in(*slot)).count() as u64,
                outcomes: honest(scraper, nodes, |heard| {
                    heard.metrics.by_label("ditto_operator_simulations_total", "outcome")
                })
                .into_iter()
                .max_by_key(|outcomes| outcomes.values().sum::<u64>())
                .unwrap_or_default(),
            }),
        }
    }
}
