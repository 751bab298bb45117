//! Runs the counted slots: observes and prints them, injects faults, and detects the end.

use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use anyhow::Context;
use ditto_protocol::clock::{Clock, Slot, SlotClock, SystemClock};
use tokio::task::{JoinHandle, JoinSet};
use tokio_util::sync::{CancellationToken, DropGuard};

use crate::audit::Audit;
use crate::keys::{Role, Seed};
use crate::kills::KillSchedule;
use crate::money::{Balance, BalanceTracker, OPERATORS, Party};
use crate::nodes::{AGGREGATOR, Nodes, STANDBY};
use crate::observe::chain::{self, ChainWatch};
use crate::observe::ledger::Ledger;
use crate::observe::load::LoadWatch;
use crate::observe::scrape::Scraper;
use crate::observe::slots::SlotLine;
use crate::observe::time::{CpuSnapshot, Time};
use crate::observe::unexecuted::{Backlog, Cause, Evidence};
use crate::observe::{Shared, lock};
use crate::options::Options;
use crate::process::Children;
use crate::ramp::{Ramp, Step};
use crate::report::{Killed, Money, Report};
use crate::restaking::{Restaking, Stake};
use crate::setup::Network;
use crate::setup::workflows::{Published, Window};
use crate::transactions::Sender;
use crate::vaults::watch::{VaultsReport, VaultsWatch};
use crate::{audit, blocks, endpoint, faults, gas, signals, stake};

/// Pause between two checks of the processes.
const POLL: Duration = Duration::from_millis(250);
/// How long before its slot the elected operator is killed: late enough that it has started to prepare.
const KILL_BEFORE_MS: u64 = 100;
/// Number of slots after which an incomplete slot is printed.
const SHOW_AFTER: u64 = 4;
/// Number of further slots after everything is executed, to detect a second execution.
const SETTLE: u64 = 1;

/// A killed operator, or one that will be.
struct Kill {
    /// A slot for which it is elected.
    slot: Slot,
    /// The slot's performers by rank; the first one is killed.
    performers: Vec<String>,
    at_ms: u64,
    done: bool,
}

/// The counted slots of a run.
pub struct Watch<'a> {
    options: &'a Options,
    network: &'a Network,
    nodes: &'a Nodes,
    window: Window,
    ledger: Shared<Ledger>,
    chain: ChainWatch,
    following: JoinHandle<anyhow::Result<()>>,
    /// Tasks that act on the chain meanwhile: signals, moving stake.
    acting: JoinSet<anyhow::Result<()>>,
    stopping: CancellationToken,
    scraper: Scraper,
    shown: Slot,
    /// The last slot whose performers were compared with a killed executor.
    asked: Slot,
    kill: Option<Kill>,
    kill_schedule: KillSchedule,
    time: Time,
    load: LoadWatch,
    books: Option<BalanceTracker>,
    /// The operators' stake on L1, if it is to move.
    restaking: Option<Restaking>,
    /// The vaults' payments, if there are vaults.
    vaults: Option<VaultsWatch>,
    /// The steps in which the number of workflows grows, if it does.
    ramp: Option<Ramp>,
    _stop: DropGuard,
}

impl<'a> Watch<'a> {
    /// Starts to follow the chain.
    ///
    /// # Errors
    /// When the due occurrences cannot be computed.
    pub fn new(
        options: &'a Options,
        network: &'a Network,
        nodes: &'a Nodes,
        window: Window,
        published: &[Published],
    ) -> anyhow::Result<Self> {
        let module = network.contracts.validator_module;
        let ledger = Ledger::new(network.pins(), published, window, module)?;
        let ledger = Shared::new(ledger.into());
        let signal = network.demo.signal;
        let chain = ChainWatch::new(network.chain.provider.clone(), network.contracts, signal, ledger.clone());
        let stop = CancellationToken::new();
        let following = tokio::spawn(chain.clone().follow(stop.clone()));
        let (scraper, shown) = (Scraper::default(), window.first);
        let (acting, stopping) = (JoinSet::new(), stop.clone());
        let Options { seed, kill_aggregator, lose_aggregator_at, .. } = options;
        let schedule = network.config.schedule();
        let start_ms = |slot: Slot| schedule.start_seconds(slot) * 1_000;
        let (from, to) = (start_ms(window.first), start_ms(window.last() + 1));
        let lost_at = lose_aggregator_at.map(|index| start_ms(window.first + index));
        let _stop = stop.drop_guard();
        Ok(Self {
            options,
            network,
            nodes,
            window,
            ledger,
            chain,
            following,
            acting,
            stopping,
            scraper,
            shown,
            asked: 0,
            kill: None,
            kill_schedule: KillSchedule::planned(seed, *kill_aggregator, from, to, lost_at),
            time: Time::default(),
            load: LoadWatch::default(),
            books: None,
            restaking: None,
            vaults: None,
            ramp: window.growth.map(|growth| Ramp::new(growth, window, schedule, options.block_gas)),
            _stop,
        })
    }

    /// Moves stake on L1, if the options request it.
    #[must_use]
    pub fn with_stake(self, restaking: Option<Restaking>) -> Self {
        Self { restaking, ..self }
    }

    /// Also watches vaults' payments.
    #[must_use]
    pub fn with_vaults(self, vaults: Option<VaultsWatch>) -> Self {
        Self { vaults, ..self }
    }

    /// Waits until everything due is executed, or no more executions are possible.
    ///
    /// # Errors
    /// When a required process has ended, or the chain does not respond.
    pub async fn run(&mut self, children: &mut Children) -> anyhow::Result<()> {
        let schedule = self.network.config.schedule();
        let start_ms = |slot: Slot| schedule.start_seconds(slot) * 1_000;
        self.kill = self.planned_kill().await?;
        self.act(SlotClock::new(schedule, Arc::new(SystemClock))).await?;
        let rules = &self.network.config;
        // The last attempt of the last slot's occurrences, plus its validity.
        let last_attempt = self.window.last() + rules.attempt_every() * rules.attempts.saturating_sub(1);
        // Retries are staggered over a period.
        let last_attempt = last_attempt + rules.attempt_every() - 1;
        let rest_ms = self.options.rest_at.map_or(0, |_| self.options.rest_seconds * 1_000);
        let deadline = start_ms(last_attempt + rules.validity_slots + 1) + rest_ms;
        let (mut settled_at, began) = (None, CpuSnapshot::now(children));
        self.say(&format!("\n{}", SlotLine::head()));
        loop {
            self.strike(children).await;
            if let Some(message) = self.kill_schedule.strike(children, SystemClock.now_ms())? {
                self.say(&format!("{:>10} {message}", ""));
            }
            let vaults_wait = match &mut self.vaults {
                Some(vaults) => {
                    let message = vaults.look(children).await?;
                    let wait = !vaults.is_over(SystemClock.now_ms() / 1_000);
                    if let Some(message) = message {
                        self.say(&format!("{:>10} {message}", ""));
                    }
                    wait
                }
                None => false,
            };
            self.check(children).await?;
            self.scraper.scrape(self.nodes).await;
            let now = SystemClock.now_ms();
            self.note_election_of_killed(schedule.slot_at_ms(now).unwrap_or_default()).await?;
            self.show(now);
            // Operators may do the last slot's work before it begins.
            if (start_ms(self.window.first)..start_ms(self.window.last())).contains(&now) {
                self.load.look(&self.scraper, self.nodes, children);
            }
            if let Some(ramp) = &mut self.ramp {
                let progress = ramp.look(now, &lock(&self.ledger), &self.scraper, self.nodes, children);
                let over = ramp.over();
                if let Some(step) = progress {
                    self.say(&format!("{:>10} {step}", ""));
                }
                if over {
                    return Ok(());
                }
            }
            let (due, executed) = {
                let ledger = lock(&self.ledger);
                (ledger.due(None), ledger.executed(None))
            };
            let settle =
                (due == executed).then(|| *settled_at.get_or_insert(now) + SETTLE * rules.slot_seconds * 1_000);
            // Growing workflows end with their last step, which is judged later.
            let over = self.ramp.is_none()
                && now >= start_ms(self.window.last() + 1)
                && self.kill_schedule.next_ms().is_none()
                && !vaults_wait;
            if over && (now >= deadline || settle.is_some_and(|settle| now >= settle)) {
                self.show(u64::MAX);
                self.time = Time::since(&began, children);
                self.scraper.scrape_all(self.nodes).await;
                return Ok(());
            }
            let strikes =
                self.kill_schedule.next_ms().map(|at| Duration::from_millis(at.saturating_sub(SystemClock.now_ms())));
            tokio::time::sleep(strikes.map_or(POLL, |strikes| POLL.min(strikes))).await;
        }
    }

    /// The results of each step, if the number of workflows grew.
    #[must_use]
    pub fn steps(&mut self) -> Option<Vec<Step>> {
        self.ramp.take().map(Ramp::into_steps)
    }

    /// Starts the tasks that act on the chain.
    async fn act(&mut self, clock: SlotClock) -> anyhow::Result<()> {
        let (chain, seed) = (&self.network.chain, Seed::new(&self.options.seed));
        let signaller = Sender::funded(chain, seed.ecdsa(Role::Signaller, 0)?).await?;
        let stop = &self.stopping;
        self.acting.spawn(signals::give(signaller, self.network.demo, clock.clone(), self.window, stop.clone()));
        if let (Some(index), Some(restaking)) = (self.options.move_stake_at, &self.restaking) {
            let slot = self.window.first + index;
            self.acting.spawn(stake::shift(restaking.clone(), clock.clone(), slot, stop.clone()));
        }
        if let Some(index) = self.options.rest_at {
            let length = Duration::from_secs(self.options.rest_seconds);
            self.acting.spawn(blocks::pause_chain(
                chain.clone(),
                clock,
                self.window.first + index,
                length,
                stop.clone(),
            ));
        }
        if self.options.late_blocks {
            self.acting.spawn(blocks::come_late(chain.clone(), self.options.seed.clone(), stop.clone()));
        }
        self.books = Some(self.track_balances().await?);
        Ok(())
    }

    /// Reads the initial balances of all accounts that send transactions during the slots.
    async fn track_balances(&self) -> anyhow::Result<BalanceTracker> {
        let (network, seed) = (self.network, Seed::new(&self.options.seed));
        let mut parties = vec![Party::new(AGGREGATOR, network.submitter.address())];
        parties.extend(network.operators.iter().map(|operator| Party::new(OPERATORS, operator.signer_address())));
        for role in [Role::Signaller, Role::Governance] {
            parties.push(Party::new("others", seed.ecdsa(role, 0)?.address()));
        }
        let rewards = self.restaking.as_ref().and_then(Restaking::rewards_contract);
        parties.extend(rewards.map(|address| Party::new("others", address)));
        if let Some(vaults) = &self.vaults {
            parties.extend(vaults.parties());
        }
        let (provider, entry_point) = (network.chain.provider.clone(), network.contracts.entry_point);
        BalanceTracker::open(provider, entry_point, network.demo.token, parties).await
    }

    /// Reads the final data, and builds the report.
    ///
    /// # Errors
    /// When the chain does not respond.
    pub async fn report(&mut self) -> anyhow::Result<Report> {
        let (provider, contracts) = (&self.network.chain.provider, &self.network.contracts);
        chain::count(provider, self.network.demo.counter, &self.ledger).await?;
        let submissions = self.chain.submissions();
        let gas = gas::measure(provider, contracts, &submissions.transactions).await?;
        let killed = self.killed().await?;
        let report = Report::new(self.options, self.window, &lock(&self.ledger), &self.scraper, self.nodes, gas);
        let time = std::mem::take(&mut self.time).with_stages(&self.scraper, self.nodes);
        let balance = match &self.books {
            Some(books) => books.close().await?,
            None => Balance::default(),
        };
        let money = Money::of(&balance);
        let vaults = match &mut self.vaults {
            Some(vaults) => Some(vaults.report().await?),
            None => None,
        };
        let stake = match &self.restaking {
            Some(restaking) => {
                restaking.judged().await?;
                Some(restaking.report(self.network.config.slot_seconds).await?)
            }
            None => None,
        };
        let honest = stake.as_ref().is_none_or(|stake: &Stake| stake.honest_slashed == 0);
        let ok = report.ok && vaults.as_ref().is_none_or(VaultsReport::ok) && honest;
        let executed =
            lock(&self.ledger).executed_per_slot(self.window.first + report.slots / 2..self.window.last() + 1);
        let load = self.load.load(report.slot_seconds, report.due_expected as f64 / report.slots as f64, executed);
        Ok(Report { ok, killed, time, load, money, stake, vaults, batches_by_set: submissions.by_set, ..report })
    }

    /// Moves the occurrences that the network did not lose out of `report.lost`. The nodes' state is in `dir`, and the
    /// network was ready at the Unix second `ready_at`.
    pub(crate) fn explain(&self, report: &mut Report, dir: &Path, ready_at: u64) {
        if report.lost == 0 {
            return;
        }
        let Options { rest_at, late_blocks, endpoint, .. } = self.options;
        let has_chain_faults = rest_at.is_some() || *late_blocks || *endpoint != endpoint::Faults::default();
        let pins = self.network.pins();
        let backlogs = self.nodes.operators.iter().filter(|node| !node.byzantine).map(|node| {
            let mut backlog = Backlog::read(&dir.join(&node.name), pins.schedule);
            if let Some(heard) = self.scraper.of(&node.name) {
                backlog.note_missed(&heard.slots);
            }
            backlog
        });
        let evidence = Evidence { backlogs: backlogs.collect(), has_chain_faults, pins, ready_at };
        for (occurrence, record) in lock(&self.ledger).fates() {
            match evidence.cause(occurrence, record) {
                Some(Cause::TooSlow) => report.too_slow += 1,
                Some(Cause::ChainFull) => report.chain_full += 1,
                None => {}
            }
        }
        report.lost = report.lost.saturating_sub(report.too_slow + report.chain_full);
    }

    /// The operator to kill, and when.
    async fn planned_kill(&self) -> anyhow::Result<Option<Kill>> {
        let Some(index) = self.options.kill_elected_at else { return Ok(None) };
        let slot = self.window.first + index;
        let performers =
            faults::performers(self.network, slot).await.context("cannot determine the elected performer")?;
        let at_ms = self.network.config.schedule().start_seconds(slot) * 1_000 - KILL_BEFORE_MS;
        Ok(Some(Kill { slot, performers, at_ms, done: false }))
    }

    /// Records the first slot that elects an operator which was killed as an executor.
    async fn note_election_of_killed(&mut self, slot: Slot) -> anyhow::Result<()> {
        let Some(vaults) = self.vaults.as_ref().filter(|vaults| self.kill.is_none() && vaults.has_killed_any()) else {
            return Ok(());
        };
        let lived = self.asked == 0;
        if slot == self.asked || slot > self.window.last() {
            return Ok(());
        }
        self.asked = slot;
        if lived {
            // It may have acted in the slot in which it died.
            return Ok(());
        }
        let performers = faults::performers(self.network, slot).await?;
        if performers.first().is_some_and(|elected| vaults.has_killed(elected)) {
            self.kill = Some(Kill { slot, performers, at_ms: 0, done: true });
        }
        Ok(())
    }

    /// Kills at the planned time, and waits for it if it is before the next check.
    async fn strike(&mut self, children: &mut Children) {
        let before_ms = u64::try_from(2 * POLL.as_millis()).unwrap_or_default() + 500;
        let now = SystemClock.now_ms();
        let Some(kill) = self.kill.as_mut().filter(|kill| !kill.done && now + before_ms >= kill.at_ms) else { return };
        let Some(elected) = kill.performers.first() else { return };
        tokio::time::sleep(Duration::from_millis(kill.at_ms.saturating_sub(now))).await;
        children.kill(elected);
        kill.done = true;
        let message = format!("{elected} is killed: it is elected for slot {}, which begins now", kill.slot);
        self.say(&format!("{:>10} {message}", ""));
    }

    /// Compares the ledgers of the aggregator and its standby, after killing them.
    ///
    /// # Errors
    /// When a ledger cannot be opened.
    pub fn audit(&mut self, children: &mut Children, bin_dir: &Path, dir: &Path) -> anyhow::Result<Option<Audit>> {
        let Options { kill_aggregator, lose_aggregator_at, mute_aggregator, .. } = self.options;
        if *kill_aggregator == 0 && lose_aggregator_at.is_none() && !mute_aggregator {
            return Ok(None);
        }
        for name in [AGGREGATOR, STANDBY] {
            children.kill(name);
            children.reap(name);
        }
        let [aggregator, standby] = [AGGREGATOR, STANDBY].map(|name| dir.join(format!("{name}.toml")));
        let standby = self.nodes.standby.as_ref().map(|_| standby.as_path());
        let mut audit =
            audit::read(&bin_dir.join("ditto-aggregator"), &aggregator, standby, self.kill_schedule.kills())?;
        for node in self.nodes.standby.iter().chain(&self.nodes.operators) {
            let heard = self.scraper.of(&node.name);
            let outcomes = heard.map(|h| h.metrics.by_label("ditto_aggregator_submissions_total", "outcome"));
            let mined = outcomes.and_then(|outcomes| outcomes.get("mined").copied()).unwrap_or_default();
            if mined > 0 {
                audit.taken_over_by.insert(node.name.clone(), mined);
                audit.taken_over += mined;
            }
        }
        Ok(Some(audit))
    }

    /// The killed operator, and the one that performed instead.
    async fn killed(&self) -> anyhow::Result<Option<Killed>> {
        let Some(kill) = self.kill.as_ref().filter(|kill| kill.done) else { return Ok(None) };
        let performer = self.chain.performer(kill.slot).await?;
        let operators = &self.network.operators;
        let performed_by = operators.iter().find(|one| Some(one.signer_address()) == performer).map(|one| one.name());
        let rank = kill.performers.iter().position(|name| performed_by.as_ref() == Some(name));
        let operator = kill.performers.first().cloned().unwrap_or_default();
        Ok(Some(Killed { slot: kill.slot, operator, performed_by, rank }))
    }

    async fn check(&mut self, children: &mut Children) -> anyhow::Result<()> {
        let nodes = self.nodes.all().map(|node| node.name.as_str());
        let killed = self.kill.as_ref().filter(|kill| kill.done).and_then(|kill| kill.performers.first());
        let aggregator_is_down = self.kill_schedule.is_down();
        let alive = nodes
            .filter(|name| killed.is_none_or(|killed| killed != name))
            .filter(|name| !(aggregator_is_down && *name == AGGREGATOR))
            .filter(|name| self.vaults.as_ref().is_none_or(|vaults| !vaults.has_killed(name)));
        children.all_run(alive.chain([crate::anvil::NAME]))?;
        if self.following.is_finished() {
            (&mut self.following).await.context("the watch of the chain ended")??;
        }
        while let Some(acted) = self.acting.try_join_next() {
            acted.context("a task that acts on the chain ended")??;
        }
        Ok(())
    }

    /// Prints the complete slots, in order, and those that have waited long enough.
    fn show(&mut self, now: u64) {
        let schedule = self.network.config.schedule();
        while self.shown <= self.window.last() {
            let line = SlotLine::of(self.shown, &lock(&self.ledger), &self.scraper, self.nodes);
            let shown_at = if line.executed == line.due { self.shown + 1 } else { self.shown + SHOW_AFTER };
            if now < schedule.start_seconds(shown_at) * 1_000 {
                return;
            }
            self.say(&line.to_string());
            self.shown += 1;
        }
    }

    fn say(&self, text: &str) {
        if !self.options.quiet {
            println!("{text}");
        }
    }
}
