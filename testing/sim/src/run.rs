//! One run: creates a network from a seed, runs it to its end, and checks the result.

use std::collections::BTreeMap;
use std::hash::Hasher;
use std::path::Path;

use alloy::primitives::Address;
use ditto_protocol::edition::EDITION;
use ditto_settlement::ledger::TaskRecord;
use ditto_telemetry::Metrics;

use crate::chain::{AdminAction, SOURCE, TARGET};
use crate::fixture::{Fixture, Process, Program};
use crate::liar::Lie;
use crate::load::Throughput;
use crate::os::{self, BEGINNING, Disk, MS, NEVER, SECOND};
use crate::plan::{FaultEvent, PATIENCE_SLOTS, Setting};
use crate::story::{Act, TOPICS};
use crate::suspensions::Opinion;
use crate::world::{self, Order, World, with};

/// Seconds in which the aggregator learns how the last tasks ended, after no operation can execute any more.
const SETTLE_SECONDS: u64 = 10;
/// Further time for that, because an outcome counts only after its confirmations.
const SETTLE_BLOCKS: u64 = 3;
/// Seconds between two rings of the bells.
const RINGS: u64 = 3;
/// The slots after the last fault, within which the network must act again: two periods in which operators may wait
/// for operations that they approved, and the time for an operation.
const RECOVERY_SLOTS: u64 = 16;
/// The operations that must execute in that time.
const ENOUGH: usize = 2;

/// The slots with wrong proposals at rank 0 after which a performer must have been suspended: three would do if all
/// operators had an opinion of each.
const NOTICED: usize = 7;
/// The slots for which the other operators continue after that. All other faults have ended by then.
const AFTER_SUSPENSION: u64 = 7;

/// The result of a run.
#[derive(Clone, Debug)]
pub struct Report {
    /// The hash of all events.
    pub digest: u64,
    /// The number of executed operations.
    pub executed: usize,
    /// The network's throughput in the slots without faults.
    pub throughput: Throughput,
    /// The simulated times at which each slot's first batch reached the chain, in order.
    pub submissions: Vec<u64>,
    /// The broken invariants.
    pub broken: Vec<String>,
    /// The executions of the first workflow that differs from the model.
    pub executions: Vec<ditto_model::Execution>,
}

/// Runs a network.
///
/// # Errors
/// When the network cannot be created. Errors of the network itself are in the report.
pub fn run(setting: &Setting, directory: &Path, verbose: bool) -> anyhow::Result<Report> {
    let metrics = os::in_no_time(|| Metrics::install("ditto-sim", "0"))?;
    let fixture = Fixture::new(setting, directory)?;
    os::begin();
    world::put(fixture.world(setting, verbose)?);
    let trouble = SECOND * setting.slot_seconds * setting.slots;
    with(|world| plan(world, setting, trouble));

    let mut patience = SETTLE_SECONDS + SETTLE_BLOCKS * setting.block_seconds;
    // The writes until the ledger was last read, and whether all tasks in it had ended.
    let mut ledger: Option<(u64, bool)> = None;
    let mut processes: Vec<Option<Process>> = (0..=setting.operators).map(|_| None).collect();
    loop {
        for order in with(|world| std::mem::take(&mut world.orders)) {
            match order {
                Order::Kill(at) => kill(at, &mut processes[at]),
                Order::Stop(at) => {
                    if let Some(process) = &processes[at] {
                        process.stop(at);
                    }
                }
                // It may not exist yet.
                Order::LoseIndex(at) => drop(std::fs::remove_file(directory.join(at.to_string()).join("index.redb"))),
                Order::Look => {
                    for (at, process) in processes.iter_mut().enumerate() {
                        if process.as_ref().is_some_and(Process::has_ended) {
                            with(|world| world.checker.note(format_args!("{at} ends by itself")));
                            kill(at, process);
                        } else if process.is_none() && with(|world| world.nodes[at].wanted) {
                            *process = Some(as_node(at, || fixture.start(at))?);
                        }
                    }
                    // It is the same until the aggregator writes.
                    ledger = ledger.filter(|(written, _)| processes[0].is_some() && *written == os::written());
                    if ledger.is_none() {
                        ledger = read_ledger(&processes, false).map(|all_ended| (os::written(), all_ended));
                    }
                    with(|world| {
                        if ledger.is_some_and(|(_, all_ended)| all_ended) && os::now() >= world.decided {
                            world.end = world.end.min(os::now());
                        }
                    });
                    let opinions: Vec<Opinion> = processes.iter().enumerate().filter_map(opinion).collect();
                    with(|world| world.judge(&opinions));
                }
                Order::Commit(members) => {
                    let members = (1..=setting.operators).filter(|at| members >> at & 1 == 1);
                    let action = AdminAction::Commit(members.map(|at| fixture.member(at)).collect());
                    with(|world| world.chain.actions.push(action));
                }
            }
        }
        let (time, node) = with(World::soonest);
        if time >= with(|world| world.end) {
            if patience == 0 || tasks(&processes).is_some_and(|tasks| tasks.iter().all(|task| task.state.is_end())) {
                break;
            }
            patience -= 1;
            with(|world| world.end += SECOND);
        }
        os::set_time(time.max(os::now()));
        let Some(at) = node else {
            if let Some(action) = with(World::pop) {
                with(action);
            }
            continue;
        };
        if let Some(process) = &processes[at] {
            let next = as_node(at, || os::run_until_idle(&process.runtime));
            with(|world| world.nodes[at].next = next);
            if with(|world| world.nodes[at].power) == 0 {
                kill(at, &mut processes[at]);
                with(|world| {
                    world.checker.note(format_args!("the power of {at} fails"));
                    os::lose(&mut world.random);
                    world.nodes[at].power = NEVER;
                });
            }
        }
    }
    read_ledger(&processes, true);
    if let Some(after) = setting.postponed_after() {
        check_editions(&processes, fixture.first_slot + after);
    }
    processes.iter_mut().enumerate().for_each(|(at, process)| kill(at, process));
    report(setting, fixture.first_slot, &metrics)
}

/// Judges the finished world.
fn report(setting: &Setting, first_slot: u64, metrics: &Metrics) -> anyhow::Result<Report> {
    let mut world = world::take().ok_or_else(|| anyhow::anyhow!("the world is gone"))?;
    if let Ok(path) = std::env::var("SIM_METRICS") {
        std::fs::write(path, metrics.render()).ok();
    }
    let mut missed = setting.full_chain.map_or_default(|scenario| scenario.judge(&world.chain, setting));
    let metrics = metrics.render();
    missed.extend(setting.burst.iter().flat_map(|burst| burst.judge(&world, &metrics)));
    let has_mirrored = metrics.lines().any(|line| line.starts_with("ditto_evm_calls_total") && !line.ends_with(" 0"));
    if setting.triggers.conditions && setting.workflows >= 3 && !has_mirrored {
        world.checker.violation("no operator answered a condition from its mirror".to_owned());
    }
    for what in miscounted(&metrics).into_iter().chain(missed) {
        world.checker.violation(what);
    }
    for (at, _) in setting.liars.iter().filter(|(at, lie)| *lie == Lie::Wrong && !world.nodes[*at].was_suspended) {
        let turns = world.first_rank_turns(*at);
        world.checker.note(format_args!("{at} was not suspended after {turns} turns at rank 0"));
        if turns >= NOTICED {
            let what =
                format!("(5) all that operator {at} proposed in {turns} slots was wrong, and it was never suspended");
            world.checker.violation(what);
        }
    }
    let executions = world.compare_with_model(setting, first_slot);
    let executed = &world.chain.latest().state.executed;
    let throughput = Throughput::of(executed, first_slot, setting.slots);
    let mut submissions = Vec::from_iter(world.checker.submissions.into_values());
    submissions.sort_unstable();
    Ok(Report {
        digest: world.checker.digest.finish(),
        executed: executed.len(),
        throughput,
        submissions,
        broken: world.checker.broken,
        executions,
    })
}

/// Runs a function with a node's clock and disk.
fn as_node<R>(at: usize, act: impl FnOnce() -> R) -> R {
    let (ahead, disk, power) = with(|world| {
        let node = &world.nodes[at];
        (node.ahead_ms, node.disk, node.power)
    });
    os::enter(at, ahead, disk, power);
    let done = act();
    let power = os::power();
    os::enter(0, 0, Disk::Works, NEVER);
    with(|world| world.nodes[at].power = power);
    done
}

/// Ends a process at once: nothing that it does while it is dropped reaches its disk.
fn kill(at: usize, process: &mut Option<Process>) {
    with(|world| {
        let node = &mut world.nodes[at];
        (node.up, node.next, node.events, node.handle) = (false, NEVER, None, None);
    });
    os::enter(at, 0, Disk::Broken, NEVER);
    drop(process.take());
    os::enter(0, 0, Disk::Works, NEVER);
}

fn plan(world: &mut World, setting: &Setting, trouble: u64) {
    world.link_quality = setting.link_quality;
    world.distance = setting.distance;
    world.provider = setting.provider;
    world.remote_operator = setting.remote_operator;
    world.one_node = setting.one_node;
    if let Some(scenario) = setting.full_chain {
        scenario.plan(world);
    }
    if let Some(burst) = setting.burst {
        burst.plan(world);
    }
    for (at, node) in world.nodes.iter_mut().enumerate() {
        node.wanted = at == 0 || setting.speeds.get(at - 1) != Some(&0);
    }
    world.orders.push(Order::Look);
    let block = setting.block_seconds;
    if (setting.is_healthy || setting.burst.is_some()) && block == setting.slot_seconds && block > setting.pin_lag {
        // As a network is founded on Ethereum: a slot begins one pin lag after a block.
        world.after((block - setting.pin_lag) * SECOND, move |world| {
            world.mine();
            world.every(block * SECOND, World::mine);
        });
    } else {
        world.every(block * SECOND, World::mine);
    }
    world.every(setting.source_block_seconds() * SECOND, |world| {
        let halted = os::now() < world.halted[1];
        if let Some(source) = world.source.as_mut().filter(|_| !halted) {
            source.mine(BEGINNING + os::now() / SECOND);
        }
    });
    if setting.triggers.events || !setting.story.is_empty() {
        world.every(RINGS * SECOND, |world| {
            for chain in [TARGET, SOURCE].into_iter().filter(|_| !world.chain.is_steady).collect::<Vec<_>>() {
                let topic = world.random.within(0, TOPICS - 1);
                world.act(&Act::Emit(chain, topic, 1));
            }
        });
    }
    world.every(100 * MS, World::update_peers);
    world.every(SECOND, |world| world.orders.push(Order::Look));
    for (at, happening) in setting.happenings.clone() {
        world.after(at * MS, move |world| world.happens(happening));
    }
    let wrong = setting.liars.iter().find(|(_, lie)| *lie == Lie::Wrong).map(|(at, _)| *at);
    for step in setting.story.iter().filter(|step| step.second >= 0).cloned() {
        // After the second's block.
        world.after(step.second.cast_unsigned() * SECOND + MS, move |world| world.act(&step.act));
    }
    let restarts = setting.happenings.iter().any(|(_, fault)| matches!(fault, FaultEvent::Start(1..)));
    let has_edition = setting.edition.ends_after.is_none();
    let goal = Goal {
        operations: if has_edition && setting.workflows > 0 { ENOUGH } else { 0 },
        pays_debts: has_edition && !setting.is_under_load(),
        starting_slots: if restarts { setting.remote_start_slots() } else { 0 },
    };
    world.end_faults(trouble, wrong, goal);
}

/// What a network must do after the last fault.
#[derive(Clone, Copy)]
struct Goal {
    /// Execute this many operations.
    operations: usize,
    /// Execute what the model says is owed.
    pays_debts: bool,
    /// The slots for which restarted operators may still wait for remote endpoints.
    starting_slots: u64,
}

impl World {
    /// Whether liars may have a third of the votes on a workflow: by the luck of a committee, or because the set has shrunk.
    fn liars_can_block(&self) -> bool {
        // The two dissenters reject different workflows.
        let lies =
            self.nodes.iter().filter_map(|node| node.liar.as_ref()).filter(|liar| liar.lie != Lie::Dissenting(1));
        let members = self.chain.latest().state.sets.last().map_or(0, |set| set.members.len());
        let liars = lies.count();
        liars > 0 && (self.chain.terms.seats > 0 || 3 * liars >= members)
    }

    /// Ends the faults at this time, or some slots after the always-wrong performer was suspended.
    fn end_faults(&mut self, end: u64, wrong: Option<usize>, goal: Goal) {
        let (now, slot) = (os::now(), self.chain.terms.network.slot_seconds * SECOND);
        let is_suspended = wrong.is_some_and(|wrong| self.nodes[wrong].was_suspended);
        let (end, wrong) = if is_suspended { (end.min(now + AFTER_SUSPENSION * slot), None) } else { (end, wrong) };
        if now < end {
            let pause = if wrong.is_some() { slot.min(end - now) } else { end - now };
            self.after(pause, move |world| world.end_faults(end, wrong, goal));
            return;
        }
        self.checker.note(format_args!("all is well from now on"));
        self.link_quality = Default::default();
        self.halted = [0; 2];
        let goal = Goal { pays_debts: goal.pays_debts && !self.liars_can_block(), ..goal };
        self.source.iter_mut().chain([&mut self.chain]).for_each(|chain| chain.is_steady = goal.pays_debts);
        self.await_recovery(self.slot(), goal);
    }

    fn slot(&self) -> u64 {
        self.chain.terms.network.schedule().slot_at_ms((BEGINNING * SECOND + os::now()) / MS).unwrap_or_default()
    }

    /// Waits until the network has reached its goal with operations that were decided after a slot. Then cancels the
    /// workflows, and waits until operations in flight end.
    fn await_recovery(&mut self, since: u64, goal: Goal) {
        let (slot, lag, now) = (self.chain.terms.network.slot_seconds, self.chain.terms.pin_lag, self.slot());
        let executed = &self.chain.latest().state.executed;
        let well = executed.iter().filter(|executed| executed.slot > since).count() >= goal.operations;
        // Until then, a pin may not show the story's last step.
        let shown = since + 2 + lag.div_ceil(slot);
        let owes = || {
            goal.pays_debts
                && now <= shown + self.scaled(PATIENCE_SLOTS) + 1
                && (now < shown || self.has_debts(since, now))
        };
        if if well { owes() } else { now < since + goal.starting_slots + self.scaled(RECOVERY_SLOTS) } {
            self.after(slot * SECOND, move |world| world.await_recovery(since, goal));
            return;
        }
        if !well {
            self.checker.violation("(3) nothing executes any more, although all is well".to_owned());
        }
        self.healthy = if goal.pays_debts { since + 1..now } else { 0..0 };
        self.authors.cancel_all(&mut self.chain);
        // The pin of the slot after the next one contains the cancellation, or a later one if pins lag by slots.
        // Until a slot later, results may come and be proposed.
        self.decided = os::now() + (self.chain.terms.network.validity_slots + 2 * (lag / slot)) * slot * SECOND;
        // Operations that were decided until then may still be valid.
        self.end = self.decided + (self.chain.terms.network.validity_slots - 1) * slot * SECOND;
    }
}

impl World {
    /// Mines the target chain's next block, unless it is halted.
    fn mine(&mut self) {
        if os::now() < self.halted[0] {
            return;
        }
        let before = self.chain.latest().state.executed.len();
        self.chain.mine(BEGINNING + os::now() / SECOND);
        let block = self.chain.latest().clone();
        self.checker.mined(&block, before);
    }

    fn happens(&mut self, what: FaultEvent) {
        self.checker.note(format_args!("{what:?}"));
        match what {
            FaultEvent::Kill(at) => {
                self.nodes[at].wanted = false;
                self.orders.push(Order::Kill(at));
            }
            FaultEvent::Stop(at) => {
                self.nodes[at].wanted = false;
                self.orders.push(Order::Stop(at));
            }
            FaultEvent::Start(at) => self.nodes[at].wanted = true,
            FaultEvent::LoseIndex(at) => self.orders.push(Order::LoseIndex(at)),
            FaultEvent::DataLimit(limit) => self.chain.market.data_limit = limit,
            FaultEvent::Parts(sides) => {
                for (at, node) in self.nodes.iter_mut().enumerate() {
                    node.side = u8::from(sides >> at & 1 == 1);
                }
            }
            FaultEvent::Power(at, writes) => self.nodes[at].power = writes,
            FaultEvent::Disk(at, disk) => self.nodes[at].disk = disk,
            FaultEvent::Clock(at, ahead) => {
                self.nodes[at].ahead_ms = ahead;
                self.touch(at);
            }
            FaultEvent::Sees(at, view) => {
                self.nodes[at].view = view;
                self.nodes[at].misled |= view.lies;
            }
            FaultEvent::Logs(logs) => self.nodes.iter_mut().skip(1).for_each(|node| node.view.logs = logs),
            FaultEvent::Mixes(mixing) => self.nodes.iter_mut().skip(1).for_each(|node| node.view.mixes = mixing),
            FaultEvent::Reorganised(depth, lost) => {
                self.chain.reorganise(depth, lost);
                let block = self.chain.latest().clone();
                self.checker.mined(&block, 0);
            }
            FaultEvent::Announce(change) => self.chain.actions.push(AdminAction::ChangeTip(change)),
            FaultEvent::Postpone(postponement) => self.chain.actions.push(AdminAction::Postpone(postponement)),
            FaultEvent::Fee(fee) => self.chain.base_fee = fee,
            FaultEvent::Crowd(demand) => self.chain.market.traffic = Vec::from_iter(demand),
            FaultEvent::AggregatorKey(key) => self.chain.market.aggregator = key,
            FaultEvent::Halts(seconds) => self.halted[0] = os::now() + seconds * SECOND,
            FaultEvent::SourceReorganised(depth) => {
                if let Some(source) = &mut self.source {
                    source.reorganise(depth, false);
                }
            }
            FaultEvent::SourceHalts(seconds) => self.halted[1] = os::now() + seconds * SECOND,
            FaultEvent::SourceOutage(nodes) => self.source_outage = nodes,
            FaultEvent::Jail(at, jailed) => {
                let controller = Address::from(self.nodes[at].role.address());
                self.chain.actions.push(AdminAction::Jail(controller, jailed));
            }
            // A set can only be committed when the last one has settled.
            FaultEvent::Set(members) => {
                let latest = self.chain.latest();
                let last = latest.state.sets.last().map_or(0, |set| set.created.0);
                if last + self.chain.terms.network.set_settles_blocks < latest.number {
                    self.orders.push(Order::Commit(members));
                }
            }
        }
    }
}

/// The tasks in the aggregator's ledger, if it can be read.
fn tasks(processes: &[Option<Process>]) -> Option<Vec<TaskRecord>> {
    let process = processes.first()?.as_ref()?;
    let program = process.program.lock();
    let Program::Aggregator(aggregator) = &*program else { return None };
    let tasks = aggregator.service.ledger.tasks();
    tasks.inspect_err(|error| with(|world| world.checker.note(format_args!("the ledger is not read: {error}")))).ok()
}

/// An operator's opinion of the other performers, if it runs.
fn opinion((at, process): (usize, &Option<Process>)) -> Option<Opinion> {
    let program = process.as_ref()?.program.lock();
    let Program::Operator(operator) = &*program else { return None };
    Some((at, operator.performances.bad()))
}

/// Checks that all running operators still have this release's edition in a slot.
fn check_editions(processes: &[Option<Process>], slot: u64) {
    for (at, process) in processes.iter().enumerate() {
        let Some(process) = process else { continue };
        let Program::Operator(operator) = &*process.program.lock() else { continue };
        let edition = operator.network.edition(slot);
        if edition != EDITION {
            with(|world| {
                world.checker.violation(format!("Postponed: operator {at} has edition {edition} in slot {slot}"))
            });
        }
    }
}

/// Checks the invariants of the aggregator's ledger. Returns whether all tasks in it have ended, if it can be read.
fn read_ledger(processes: &[Option<Process>], end: bool) -> Option<bool> {
    let tasks = tasks(processes)?;
    with(|world| {
        let latest = end.then(|| world.chain.latest().clone());
        world.checker.ledger(&tasks, latest.as_ref());
    });
    Some(tasks.iter().all(|task| task.state.is_end()))
}

/// The errors in the stages' metrics. Every offered item must be handled, or dropped for a reason, and no
/// sleeper may differ from full evaluation.
fn miscounted(metrics: &str) -> Vec<String> {
    const COUNTS: [&str; 4] = [
        "ditto_stage_items_in_total{",
        "ditto_stage_items_total{",
        "ditto_stage_drops_total{",
        "ditto_stage_panics_total{",
    ];
    let mut stages: BTreeMap<&str, [f64; 4]> = BTreeMap::new();
    for line in metrics.lines().filter(|line| line.starts_with("ditto_stage_")) {
        let Some(count) = COUNTS.iter().position(|name| line.starts_with(name)) else { continue };
        let stage = line.split("stage=\"").nth(1).and_then(|rest| rest.split('"').next());
        let value = line.rsplit_once(' ').and_then(|(_, value)| value.parse::<f64>().ok());
        if let (Some(stage), Some(value)) = (stage, value) {
            stages.entry(stage).or_default()[count] += value;
        }
    }
    let differs = |line: &&str| line.starts_with("ditto_operator_sleep_differences_total") && !line.ends_with(" 0");
    let mut wrong: Vec<String> =
        metrics.lines().filter(differs).map(|line| format!("skipping changed a result: {line}")).collect();
    for (stage, [offered, handled, dropped, panics]) in stages {
        if offered != handled + dropped {
            wrong.push(format!("(4) {stage}: {offered} items came, {handled} were handled and {dropped} dropped"));
        }
        if panics > 0.0 {
            wrong.push(format!("{stage} panicked {panics} times"));
        }
    }
    wrong
}
