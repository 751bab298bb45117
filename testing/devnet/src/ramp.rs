//! Increases the number of workflows step by step, and measures the network at each step.

use std::fmt::{Display, Formatter};

use ditto_protocol::clock::SlotSchedule;
use ditto_protocol::network::NetworkConfig;
use serde::Serialize;

use crate::anvil;
use crate::nodes::Nodes;
use crate::observe::ledger::{Ledger, percentile};
use crate::observe::scrape::Scraper;
use crate::observe::slots::honest;
use crate::observe::speed::Speed;
use crate::observe::time::{CpuSnapshot, StageTime, Time};
use crate::process::Children;
use crate::setup::growth::{BURST, Growth};
use crate::setup::workflows::Window;

/// Utilisation above which a resource counts as saturated. Below 1, because measurements are incomplete.
const BUSY: f64 = 0.85;

/// The network's results with one number of workflows.
#[derive(Clone, Debug, Default, Serialize)]
pub struct Step {
    /// Number of workflows.
    pub workflows: u64,
    /// Due occurrences, most of them in every slot.
    pub due: u64,
    /// How many of them were executed, a slot and a half after the last one's slot began.
    pub executed: u64,
    /// Executions in a slot, of whichever slot's occurrences.
    pub executed_per_slot: f64,
    /// From the slot's start to the block, in milliseconds: the 99th percentile of all due occurrences.
    pub p99_ms: Option<u64>,
    /// Whether all were executed, and 99 of 100 within a slot and a half.
    pub in_time: bool,
    /// The machine's speed meanwhile: BLS signatures in a second of processor time.
    pub signatures_per_second: f64,
    /// The limit, as far as this step shows it.
    pub bottleneck: Bottleneck,
}

/// The resource that limits a network.
#[derive(Clone, Debug, Default, Serialize)]
pub struct Bottleneck {
    /// The stage of the nodes that took the most time for an item, including the wait in its queue.
    pub stage: String,
    /// Milliseconds that an item waited there.
    pub waited_ms: f64,
    /// Milliseconds that an item then took.
    pub took_ms: f64,
    /// The saturated resource: `processors`, `sandbox` (runs wait for a worker), `node` (the chain's), `blocks` (they
    /// are full), or `none`.
    pub resource: &'static str,
    /// The part of the processors' time that was used.
    pub processors: f64,
    /// The part of one processor that the chain's node used. It runs calls at past blocks one at a time.
    pub node: f64,
}

impl Display for Step {
    fn fmt(&self, f: &mut Formatter<'_>) -> std::fmt::Result {
        let Self { workflows, due, executed, in_time, p99_ms, .. } = self;
        let p99 = p99_ms.map_or_else(|| "-".to_owned(), |ms| format!("{ms} ms"));
        let verdict = if *in_time { "in time" } else { "TOO MANY" };
        write!(f, "{workflows} workflows: {verdict}; {executed} of {due} executed, 99 % of them within {p99}")
    }
}

/// The steps of a network with a growing number of workflows.
#[derive(Debug)]
pub struct Ramp {
    growth: Growth,
    window: Window,
    schedule: SlotSchedule,
    /// The gas that a second's block has for operations.
    room: u64,
    /// The processes' and stages' times when the current step began.
    began: Option<(CpuSnapshot, Time)>,
    speed: Speed,
    steps: Vec<Step>,
}

impl Ramp {
    /// The window must have this growth.
    #[must_use]
    pub fn new(growth: Growth, window: Window, schedule: SlotSchedule, block_gas: u64) -> Self {
        Self {
            growth,
            window,
            schedule,
            // A block takes a transaction only if it has room for its gas limit, which is the largest one for a full batch.
            room: block_gas.saturating_sub(NetworkConfig::TRANSACTION_GAS),
            began: None,
            speed: Speed::default(),
            steps: Vec::new(),
        }
    }

    /// Evaluates a step once its last occurrences have had a slot and a half to execute.
    pub fn look(
        &mut self,
        now_ms: u64,
        ledger: &Ledger,
        scraper: &Scraper,
        nodes: &Nodes,
        children: &Children,
    ) -> Option<Step> {
        let slot_ms = self.schedule.slot_seconds * 1_000;
        let first = self.window.first + self.steps.len() as u64 * self.growth.slots;
        let patience_ms = slot_ms + slot_ms / 2;
        let stages = || Time::default().with_stages(scraper, nodes);
        if self.began.is_none() && now_ms >= self.schedule.start_seconds(first) * 1_000 {
            self.began = Some((CpuSnapshot::now(children), stages()));
        }
        if self.began.is_some() {
            self.speed.sample();
        }
        let last = first + self.growth.slots - 1;
        if now_ms < self.schedule.start_seconds(last) * 1_000 + patience_ms {
            return None;
        }
        let workflows = *self.growth.numbers().get(self.steps.len())?;
        let (clocked, before) = self.began.replace((CpuSnapshot::now(children), stages()))?;
        let time = Time { by_stage: stages().by_stage, ..Time::since(&clocked, children) };
        let slots = || first..=last;
        let (due, executed) =
            (slots().map(|slot| ledger.due(Some(slot))).sum(), slots().map(|slot| ledger.executed(Some(slot))).sum());
        let mut latencies: Vec<u64> = slots().flat_map(|slot| ledger.latencies(Some(slot))).collect();
        latencies.sort_unstable();
        let p99_ms = percentile(&latencies, 99);
        let waiting =
            honest(scraper, nodes, |heard| heard.metrics.total("ditto_sandbox_queue_depth")).into_iter().sum();
        // In the very first slot, there is nothing left over from the one before.
        let observed = || first.max(self.window.first + 1)..last + 1;
        let blocks = ledger.gas_per_second(observed()) as f64 / self.room as f64;
        let step = Step {
            workflows,
            due,
            executed,
            executed_per_slot: ledger.executed_per_slot(observed()),
            p99_ms,
            in_time: due > 0 && executed == due && p99_ms.is_some_and(|p99| p99 <= patience_ms),
            signatures_per_second: self.speed.take(),
            bottleneck: Bottleneck::of(&time, &before, waiting, blocks, processors()),
        };
        self.steps.push(step.clone());
        Some(step)
    }

    /// Whether the last step had too many workflows, or was in time again after a burst, or was the last one.
    #[must_use]
    pub fn over(&self) -> bool {
        let shows_it = |last: &Step| {
            if self.growth.is_burst { last.in_time && self.steps.len() > 1 + BURST.len() } else { !last.in_time }
        };
        self.steps.last().is_some_and(shows_it) || self.steps.len() as u64 == self.growth.steps()
    }

    /// The results of all steps.
    #[must_use]
    pub fn into_steps(self) -> Vec<Step> {
        self.steps
    }
}

impl Bottleneck {
    /// `waiting` runs had no worker at the end of this time. `before` has the stages' totals at its beginning. `blocks` is how
    /// full these were.
    fn of(time: &Time, before: &Time, waiting: u64, blocks: f64, count: usize) -> Self {
        let each = |seconds: f64, items: f64| 1_000.0 * seconds / items.max(1.0);
        let stages = time.by_stage.iter().map(|(name, stage)| {
            let was = before.by_stage.get(name).copied().unwrap_or_default();
            let items = stage.items - was.items;
            let StageTime { waited_seconds, served_seconds, .. } = stage;
            let waited_ms = each(waited_seconds - was.waited_seconds, items);
            (name, waited_ms, each(served_seconds - was.served_seconds, items))
        });
        let slowest = stages.max_by(|a, b| (a.1 + a.2).total_cmp(&(b.1 + b.2)));
        let (stage, waited_ms, took_ms) = slowest.map_or_else(Default::default, |(name, w, t)| (name.clone(), w, t));
        let part = |used: f64| used / time.processor_seconds.max(f64::MIN_POSITIVE);
        let processors = time.busy();
        let node = part(time.by_process.get(anvil::NAME).copied().unwrap_or_default()) * count as f64;
        let resource = match () {
            () if processors >= BUSY => "processors",
            () if node >= BUSY => "node",
            () if blocks >= BUSY => "blocks",
            () if waiting > 0 => "sandbox",
            () => "none",
        };
        Self { stage, waited_ms, took_ms, resource, processors, node }
    }
}

fn processors() -> usize {
    std::thread::available_parallelism().map_or(1, usize::from)
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use alloy::primitives::{Address, B256};
    use ditto_protocol::task::Occurrence;
    use ditto_protocol::userop::nonce_key;

    use super::*;
    use crate::nodes::Node;
    use crate::observe::ledger::Execution;
    use crate::setup::workflows::{Example, Published};
    use crate::triggers::{Pins, Trigger};

    #[test]
    fn the_bottleneck_is_the_slowest_stage_and_the_saturated_resource() {
        let stage = |items, waited_seconds, served_seconds| StageTime { items, waited_seconds, served_seconds };
        let time = |node, operators, simulate| Time {
            processor_seconds: 20.0,
            by_process: BTreeMap::from([(anvil::NAME.into(), node), ("operator-0".into(), operators)]),
            by_stage: BTreeMap::from([("simulate".into(), simulate), ("attest".into(), stage(10.0, 0.0, 1.0))]),
        };
        let before = time(0.0, 0.0, stage(100.0, 50.0, 50.0));
        let of = |node, operators, waiting| {
            Bottleneck::of(&time(node, operators, stage(110.0, 51.0, 53.0)), &before, waiting, 0.5, 2)
        };
        let found = of(1.0, 17.0, 0);
        assert_eq!((found.stage.as_str(), found.resource), ("simulate", "processors"));
        assert_eq!((found.waited_ms.round(), found.took_ms.round()), (100.0, 300.0));
        let resources = [of(9.0, 1.0, 3), of(1.0, 1.0, 3), of(1.0, 1.0, 0)].map(|found| found.resource);
        assert_eq!(resources, ["node", "sandbox", "none"]);
        assert_eq!(Bottleneck::of(&time(1.0, 1.0, stage(110.0, 51.0, 53.0)), &before, 3, 0.9, 2).resource, "blocks");
    }

    #[test]
    fn the_network_grows_until_its_workflows_are_too_many() {
        let (growth, slots) = (Growth::to(25), 3 * 5);
        let window = Window { first: 10, slots, open_ended: false, growth: Some(growth) };
        let schedule = SlotSchedule { genesis_seconds: 100, slot_seconds: 2 };
        let pins = Pins { schedule, lag_seconds: 3 };
        let account = |index: u64| Address::left_padding_from(&index.to_be_bytes());
        let published = |index| Published {
            id: index + 1,
            account: account(index),
            trigger: Trigger::Interval { every: 1, phase: 0 },
            example: Example::RecurringTransfer,
        };
        let mut ledger = Ledger::new(pins, &(0..25).map(published).collect::<Vec<_>>(), window, Address::ZERO).unwrap();
        // The first step has 16 workflows, all in time. Of the second one's, the last is late.
        for slot in 10..20 {
            let start_ms = schedule.start_seconds(slot) * 1_000;
            for index in 0..if slot < 15 { 16 } else { 19 } {
                let nonce = nonce_key(Address::ZERO, Occurrence { workflow: index + 1, slot }) << 64;
                let execution = Execution { transaction: B256::ZERO, seen_ms: start_ms + 900, gas: 1 };
                ledger.note(account(index), nonce, true, execution);
            }
        }
        let node = Node { name: "aggregator".into(), http: String::new(), authors: None, byzantine: false };
        let nodes = Nodes { aggregator: node, standby: None, operators: Vec::new() };
        let mut ramp = Ramp::new(growth, window, schedule, anvil::BLOCK_GAS);
        let look = |slot, ramp: &mut Ramp| {
            let now_ms = schedule.start_seconds(slot) * 1_000;
            ramp.look(now_ms, &ledger, &Scraper::default(), &nodes, &Children::default())
        };
        assert!(look(10, &mut ramp).is_none() && look(15, &mut ramp).is_none(), "the last slot has a slot and a half");
        let step = look(16, &mut ramp).unwrap();
        assert_eq!((step.workflows, step.due, step.executed, step.p99_ms), (16, 80, 80, Some(900)));
        assert!(step.in_time && !ramp.over(), "{step}");
        let step = look(21, &mut ramp).unwrap();
        assert_eq!((step.workflows, step.due, step.executed), (20, 100, 95));
        assert!(!step.in_time && ramp.over(), "{step}");
        assert_eq!(ramp.into_steps().len(), 2);
    }
}
