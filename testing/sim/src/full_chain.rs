//! A full chain: networks with more due than their blocks include, and with other people's traffic.
//!
//! The rate must hold, few transactions may be wasted, and the submitter must not lose money.
//!
//! Blocks hold 45 operations. No scenario wastes a transaction, and submitters earn at least 109% of their costs:
//!
//! - 45 operations execute in each slot if up to ten times as many are due, or if only standbys submit.
//! - The same holds after at most one empty slot beside other traffic, and after three at a twentyfold base fee.
//! - If 1.5 times the block space is due for ten slots, the last deferred run is proposed seven slots later.
//! - If ten slots' worth is due at once, the last run is proposed 11 slots later.
//!
//! `ditto-devnet --operators 1 --slots 80 --block-seconds 2 --full-chain 12000000 --workflows 170` runs such a scenario
//! with real processes. `--lower-tips`, `--higher-tips` and `--fee-spike-at` vary it.

use std::collections::BTreeMap;
use std::process::{Command, ExitCode};

use alloy::primitives::Address;
use clap::ValueEnum;
use ditto_model::Schedule;
use rayon::prelude::*;

use crate::age::FIRST_SLOT;
use crate::chain::{Chain, Demand};
use crate::os::SECOND;
use crate::plan::{Scenario, Setting};
use crate::workflows::{FRUGAL_SESSION, Spec};
use crate::world::World;

/// Small blocks, one in a slot, keep the runs short.
const BLOCK_GAS: u64 = 8_000_000;
/// The operations that such a block holds, with their certificates and the room for the last gas limit.
const CAPACITY: u64 = 45;
/// A workflow can execute in one of this many slots, because the pin must show its last operation.
const ROUND_TRIP: u64 = 3;
/// The slot in which a burst, other traffic or a higher fee begins, and the first slot that counts for the rate.
const CHANGE: u64 = 4;
const SETTLED: u64 = 9;
/// The length of a long burst, and the most slots that the recovery may take.
const BURST_SLOTS: u64 = 10;
/// This workflow keeps its schedule in a burst, because every run must end with a working network.
const STEADY: u64 = 9;
/// The targets, in percent.
const LEAST_RATE: f64 = 90.0;
const MOST_WASTED: usize = 5;
const GWEI: u128 = 1_000_000_000;

impl Scenario {
    /// The network.
    #[must_use]
    pub fn setting(self, seed: u64) -> Setting {
        let slots_of_work = match self {
            Self::Twice => 2 * ROUND_TRIP,
            Self::TenTimes => 10 * ROUND_TRIP,
            Self::Burst => 10,
            Self::LongBurst => 15,
            // The machines do about 75 in a slot.
            Self::BusyMachines => 25,
            _ => 4 * ROUND_TRIP,
        };
        // Each operator lengthens the run.
        let operators = if matches!(self, Self::FourTimes | Self::NoAggregator) { 4 } else { 2 };
        Setting {
            operators,
            members: operators,
            full_chain: Some(self),
            workflows: slots_of_work * CAPACITY,
            slots: match self {
                Self::Burst | Self::LongBurst | Self::BusyMachines => 26,
                Self::NoAggregator => 13,
                _ => 16,
            },
            block_seconds: 2,
            pin_lag: 3,
            standby: true,
            mute: self == Self::NoAggregator,
            slower: if self == Self::BusyMachines { vec![1; 2] } else { Vec::new() },
            ..Setting::calm(seed)
        }
    }

    /// Adapts a workflow.
    pub fn adapt(self, id: u64, workflow: &mut Spec) {
        if self == Self::FeeSpike && is_frugal(id) {
            workflow.session = FRUGAL_SESSION;
        }
        if let Some(due) = self.only_due_slot(id).filter(|_| id != STEADY) {
            workflow.version.schedule = Some(Schedule::Every { slots: 10 * FIRST_SLOT, phase: FIRST_SLOT + due });
            if self == Self::Burst && !has_own_payer(id) {
                workflow.account = Address::repeat_byte(0xb1);
            }
        }
    }

    /// The slot in which a workflow of a burst is due.
    fn only_due_slot(self, id: u64) -> Option<u64> {
        match self {
            Self::Burst => Some(CHANGE),
            // Every slot gets all five kinds of scripts.
            Self::LongBurst | Self::BusyMachines => Some(CHANGE + id / 5 % BURST_SLOTS),
            _ => None,
        }
    }

    /// The gas limit of blocks.
    #[must_use]
    pub fn block_gas(self) -> u64 {
        match self {
            Self::HigherTips => 2 * BLOCK_GAS,
            Self::BusyMachines => 8 * BLOCK_GAS,
            _ => BLOCK_GAS,
        }
    }

    /// Schedules the change.
    pub fn plan(self, world: &mut World) {
        world.after(CHANGE * world.chain.terms.network.slot_seconds * SECOND, move |world| match self {
            // More than the operations' own tip, so the submitter has to bid.
            Self::LowerTips => world.chain.market.traffic = vec![Demand { tip: GWEI / 100, gas: BLOCK_GAS }],
            Self::HigherTips => world.chain.market.traffic = vec![Demand { tip: 100 * GWEI, gas: BLOCK_GAS }],
            Self::FeeSpike => world.chain.base_fee *= 20,
            _ => {}
        });
    }

    /// Prints the figures of a finished run, and returns the targets that it missed.
    pub fn judge(self, chain: &Chain, setting: &Setting) -> Vec<String> {
        let (network, executed) = (&chain.terms.network, &chain.latest().state.executed);
        let until = |slot| {
            let time = network.schedule().start_seconds(FIRST_SLOT + slot);
            chain.blocks.iter().rfind(|block| block.time <= time).map_or(0, |block| block.state.executed.len())
        };
        let by_slot: Vec<usize> = (0..setting.slots).map(|slot| until(slot + 1) - until(slot)).collect();
        let rate = (until(setting.slots) - until(SETTLED)) as f64 / (setting.slots - SETTLED) as f64;
        let receipts: Vec<_> = chain.blocks.iter().flat_map(|block| &block.receipts).collect();
        let wasted = receipts.iter().filter(|receipt| !receipt.ok || receipt.transaction.data.is_empty()).count();
        let by_standbys = receipts.iter().filter(|receipt| receipt.transaction.from != network.aggregator).count();
        let paid: u128 = receipts.iter().map(|receipt| u128::from(receipt.gas_used) * receipt.gas_price).sum();
        let earned: u128 = receipts.iter().map(|receipt| receipt.earned).sum();
        let (all, income) = (receipts.len(), earned * 100 / paid.max(1));

        let mut successes: BTreeMap<u64, Vec<u64>> = BTreeMap::new();
        for executed in executed.iter().filter(|executed| executed.success) {
            successes.entry(executed.workflow()).or_default().push(executed.slot - FIRST_SLOT);
        }
        let slots = |id: u64| successes.get(&id).map_or(&[][..], Vec::as_slice);
        // The other scripts sometimes throw, or have nothing to do.
        let owed = || (1..=setting.workflows).filter(|id| id % 5 < 3);
        let is_burst = self.only_due_slot(0).is_some();
        let end = owed().filter_map(|id| self.only_due_slot(id)).max();
        let recovery = end.zip(owed().flat_map(slots).max()).map(|(end, last)| last.saturating_sub(end));
        let result = recovery.map_or(format!("{rate:.1} per slot"), |slots| format!("done {slots} slots later"));
        println!(
            "{result}, {wasted} of {all} transactions wasted, {by_standbys} by standbys, income {income}% of cost {by_slot:?}"
        );
        let missed = [
            (wasted * 100 > all * MOST_WASTED, "too many transactions were cancelled or reverted"),
            (earned < paid, "the submitters lost money"),
            (chain.market.refused > 0, "the pool refused transactions"),
            (by_standbys > 0 && !setting.mute, "standbys added to the queue"),
            (!is_burst && rate * 100.0 < CAPACITY as f64 * LEAST_RATE, "blocks were not filled"),
            (is_burst && owed().any(|id| slots(id).len() != 1), "a run did not execute exactly once"),
            (self != Self::Burst && recovery > Some(BURST_SLOTS), "the recovery took longer than the burst"),
            (
                self == Self::Burst && owed().any(|id| has_own_payer(id) && slots(id) != [CHANGE]),
                "one payer delayed the others",
            ),
            (
                self == Self::FeeSpike && owed().any(|id| is_frugal(id) && slots(id).last() > Some(&CHANGE)),
                "an operation executed below the base fee",
            ),
        ];
        missed.into_iter().filter(|(is_missed, _)| *is_missed).map(|(_, what)| what.to_owned()).collect()
    }
}

fn is_frugal(id: u64) -> bool {
    id % 3 == 2
}

fn has_own_payer(id: u64) -> bool {
    id.is_multiple_of(10)
}

/// Runs all scenarios, each in its own process, and compares the rates of those that differ only in their load.
///
/// # Errors
/// When a process cannot be started.
pub fn compare(seed: u64) -> anyhow::Result<ExitCode> {
    let program = std::env::current_exe()?;
    let run = |scenario: &Scenario| {
        let name = scenario.to_possible_value().map_or_default(|value| value.get_name().to_owned());
        let output = Command::new(&program).args(["--seed", &seed.to_string(), "--scenario", &name]).output()?;
        std::io::Result::Ok((*scenario, name, output))
    };
    let runs: Vec<_> = Scenario::value_variants().par_iter().map(run).collect::<Result<_, _>>()?;
    let (mut passed, mut rates) = (true, Vec::new());
    for (scenario, name, output) in runs {
        let text = String::from_utf8_lossy(&output.stdout);
        let (figures, rest) = text.split_once('\n').unwrap_or_default();
        println!("{name:>13}: {figures}");
        if !output.status.success() {
            passed = false;
            println!("{rest}{}", String::from_utf8_lossy(&output.stderr));
        }
        if matches!(scenario, Scenario::Twice | Scenario::FourTimes | Scenario::TenTimes) {
            rates.push(figures.split(' ').next().and_then(|rate| rate.parse().ok()).unwrap_or(0.0));
        }
    }
    let best = rates.iter().copied().fold(0.0, f64::max);
    if rates.iter().any(|rate| rate * 100.0 < best * LEAST_RATE) {
        passed = false;
        println!("a rate is below {LEAST_RATE}% of the best");
    }
    Ok(if passed { ExitCode::SUCCESS } else { ExitCode::FAILURE })
}
