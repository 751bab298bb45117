//! Compares a run with the [reference model](ditto_model): nothing twice, nothing lost, nothing that was not owed.

use std::collections::BTreeMap;

use alloy::primitives::U256;
use ditto_model::{Action, Block, Curator, Event, Execution, History, Patience, Violation, Workflow};
use ditto_protocol::clock::Slot;
use ditto_protocol::network::added_chains;
use ditto_sandbox::Outcome;

use crate::chain::{AdminAction, Chain, Executed, SELECTIVE, SOURCE, SOURCE_WAIT, SPONSOR, TARGET};
use crate::executions::describe;
use crate::invariants::Ran;
use crate::plan::{FaultEvent, PATIENCE_SLOTS, Setting};
use crate::workflows::{LEAST, PAYEE, Script};
use crate::world::World;

/// The slots in which the operators of a healthy network start.
const STARTING_SLOTS: u64 = 4;
/// As [`Patience::max_age`]. An old network has too many slots to search them all.
const SEARCHED_SLOTS: u64 = 300;
/// The runs that an operator may spend on a workflow for which nobody pays, to learn whether its paymaster does.
const FREE_RUNS: usize = 2;
/// A submitter gives a transaction a second to reach a builder, and its cancellation gets another.
const NOTICING_SECONDS: u64 = 2;

impl World {
    /// Records a run of a workflow in a slot. The balance that it has read identifies the fork.
    pub fn ran(&mut self, node: usize, (id, slot): (u64, Slot), balance: U256, ran: Ran) {
        let Some((_, spec)) = self.authors.get(id).cloned() else { return };
        let is_conditional = spec.version.condition.is_some_and(|of| of.chain == spec.chain);
        let least = spec.version.condition.map_or(LEAST, |condition| condition.at_least);
        let holds = |chain: &mut Chain| {
            chain.pins(slot).any(|pin| Chain::balance(pin, PAYEE) == balance && pin.state.gauge >= least)
        };
        if (is_conditional || spec.script == Script::ReadsGauge) && !self.chain_of(spec.chain).is_none_or(holds) {
            self.checker.violation(format!("(2) {node} ran workflow {id}, whose condition does not hold"));
        }
        if spec.paymaster.is_some_and(|paymaster| ![SPONSOR, SELECTIVE].contains(&paymaster)) {
            let runs = self.free_runs.entry((node, self.nodes[node].life, id)).or_default();
            // One attempt runs the script several times to find the event that is refused.
            if runs.insert(slot) && runs.len() == FREE_RUNS + 1 {
                self.checker.violation(format!("FreeRuns: {node} keeps running workflow {id}, for which nobody pays"));
            }
        }
        self.checker.ran(node, (id, slot), ran);
    }

    /// Whether a workflow still waits for a run: for events or items, or for its first one after a slot.
    #[must_use]
    pub fn has_debts(&self, since: Slot, now: Slot) -> bool {
        let history = self.history();
        let patience = Patience { healthy: now..now + 1, slots: 0, max_age: SEARCHED_SLOTS };
        history.workflows.iter().any(|workflow| match history.judge(workflow, &patience) {
            Err(Violation::Lost { events, .. }) => {
                events > 0 || workflow.executions.iter().all(|one| one.slot <= since)
            }
            _ => false,
        })
    }

    /// Records the model's violations, and returns the executions of the first workflow that has one.
    pub fn compare_with_model(&mut self, setting: &Setting, first_slot: Slot) -> Vec<Execution> {
        let mut history = self.history();
        let has_any_outage = setting.happenings.iter().any(|(_, fault)| matches!(fault, FaultEvent::SourceOutage(1..)));
        let has_outage = setting.happenings.iter().any(|(_, fault)| *fault == FaultEvent::SourceOutage(u64::MAX));
        let edition = setting.edition.slots(first_slot);
        let until = if setting.edition.ends_after.is_some() { edition.end } else { self.healthy.end };
        let mut first = None;
        for workflow in &mut std::mem::take(&mut history.workflows) {
            for execution in &workflow.executions {
                self.checker.note(format_args!("workflow {}: {}", workflow.name, describe(execution)));
            }
            let mut versions = self.authors.published.iter().filter(|(name, _)| name.to_string() == workflow.name);
            let script = versions.clone().next().map(|(_, spec)| spec.script);
            // An edit waits for the old version's operations to expire.
            let edit_slots = if versions.clone().count() > 1 { self.chain.terms.network.attempt_every() } else { 0 };
            let urgent_slots = script.and_then(|script| setting.urgent_slots(script)).map(|slots| slots + edit_slots);
            let rush_slots = workflow.name.parse().ok().and_then(|name| setting.rush_slots(name));
            let reads_source = versions.any(|(_, spec)| spec.reads(SOURCE));
            let is_listed = setting.abstainer.is_some_and(|(_, name)| name.to_string() == workflow.name);
            let lacks_operator = is_listed || (has_any_outage && reads_source);
            workflow.needs_no_retry = setting.is_healthy && !lacks_operator;
            workflow.has_foreseeable_reverts = setting.is_healthy && script == Some(Script::Sells);
            // The other operators make up for one that is cut off.
            let is_affected = (has_outage && reads_source) || setting.has_limited_aggregator();
            let since = if setting.is_healthy && !is_affected {
                first_slot + STARTING_SLOTS + setting.remote_start_slots()
            } else {
                self.healthy.start
            };
            let patience = Patience {
                healthy: since.max(edition.start)..until,
                slots: urgent_slots.or(rush_slots).unwrap_or(self.scaled(PATIENCE_SLOTS)),
                max_age: SEARCHED_SLOTS,
            };
            match history.judge(workflow, &patience) {
                Ok(()) => {}
                Err(Violation::ReplacedPin { slot }) if self.is_unchecked(workflow, slot) => {
                    self.checker.note(format_args!("workflow {} is judged up to slot {slot}", workflow.name));
                }
                Err(violation) => {
                    self.checker.violation(format!("{violation:?} in workflow {}", workflow.name));
                    first.get_or_insert_with(|| workflow.executions.clone());
                }
            }
        }
        let mut wrong = self.wrong_batches();
        if setting.is_healthy {
            wrong.extend(self.submitters_losses());
        }
        if setting.is_prompt() {
            wrong.extend(self.held_up_transactions(setting.block_seconds));
        }
        let mut proposed = self.checker.batches.values().map(|batch| batch.proposal.slot);
        if let Some(slot) = proposed.find(|slot| !edition.contains(slot)) {
            wrong.push(format!("OutsideEdition: an operator proposed in slot {slot}"));
        }
        for what in wrong {
            self.checker.violation(what);
        }
        first.unwrap_or_default()
    }

    /// The urgent transactions that have waited behind a cheaper one for longer than it takes to see that, and to cancel it.
    fn held_up_transactions(&self, block_seconds: u64) -> impl Iterator<Item = String> {
        let most = 1 + NOTICING_SECONDS.div_ceil(block_seconds) as usize;
        let too_long = self.chain.market.held_up.values().filter(move |blocks| blocks.len() > most);
        too_long.map(|blocks| format!("BehindCheaper: an urgent transaction missed the blocks of {blocks:?}"))
    }

    /// Whether a workflow's operation can rest on a replaced block of the second chain, which the contract does not check.
    fn is_unchecked(&self, workflow: &Workflow, slot: Slot) -> bool {
        let is_meant = |executed: &&Executed| {
            executed.slot == slot && workflow.executions.iter().any(|execution| execution.id == executed.workflow())
        };
        let mut operations = self.chain.latest().state.executed.iter().filter(is_meant);
        operations.any(|executed| !self.is_at_source_pin(executed))
    }

    fn history(&self) -> History {
        let mut workflows: BTreeMap<u64, Workflow> = BTreeMap::new();
        for block in &self.chain.blocks {
            for action in &block.actions {
                if let AdminAction::Record(name, action) = action {
                    workflows.entry(*name).or_default().actions.push((block.time, action.clone()));
                }
            }
        }
        for (name, periods) in &self.authors.values {
            let values = periods.iter().map(|&(from, until)| (from, Action::Value { from, until }));
            workflows.entry(*name).or_default().actions.extend(values);
        }
        let name_of = |id| self.authors.get(id).map_or(0, |(name, _)| *name);
        for executed in &self.chain.latest().state.executed {
            workflows.entry(name_of(executed.workflow())).or_default().executions.push(self.execution(executed));
        }
        for (&(id, slot), runs) in &self.checker.runs {
            let workflow = workflows.entry(name_of(id)).or_default();
            for Ran { outcome, events, .. } in runs {
                match outcome {
                    Outcome::Calls(calls) if calls.is_empty() && events.is_empty() => workflow.empty_runs.push(slot),
                    Outcome::Calls(_) => {}
                    Outcome::NothingToDo => workflow.empty_runs.push(slot),
                    _ => workflow.failed_runs.push(slot),
                }
            }
        }
        let network = &self.chain.terms.network;
        History {
            genesis: network.genesis_seconds,
            slot_seconds: network.slot_seconds,
            pin_lag: self.chain.terms.pin_lag,
            pin_lags: self.chains().map(|(id, chain)| (id, chain.terms.pin_lag)).collect(),
            chains: self.chains().map(|(id, chain)| (id, chain.blocks.iter().map(block).collect())).collect(),
            added: added_chains(network),
            period: network.attempt_every(),
            finality: self.chain.terms.finality,
            default_waits: [(SOURCE, SOURCE_WAIT)].into(),
            charges_reverts: self.chain.terms.has_earlier_module,
            curator: Curator {
                chain: TARGET,
                releases: self.chain.latest().state.releases.iter().map(|(release, _)| *release).collect(),
            },
            workflows: workflows.into_iter().map(|(name, of)| Workflow { name: name.to_string(), ..of }).collect(),
        }
    }
}

fn block(block: &crate::chain::Block) -> Block {
    let event = |action: &AdminAction| match *action {
        AdminAction::Ring(topic, id) => Some(Event { id, topic }),
        _ => None,
    };
    Block { time: block.time, events: block.actions.iter().filter_map(event).collect(), value: block.state.gauge }
}
