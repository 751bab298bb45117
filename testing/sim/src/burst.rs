//! A burst: after an idle period, one price wakes many stop-losses behind remote endpoints, while a list is being paid.
//!
//! The node runs all calls, which takes the most requests. Blocks have room for about 500 operations in a slot of two
//! seconds, and so have the processors, unless the operators are given speeds. Under a steady load, the stop-losses are
//! due again in every slot.

use std::collections::BTreeMap;

use ditto_model::{Condition, Filter, Schedule};
use ditto_support::proxy::provider::Provider;

use crate::age::FIRST_SLOT;
use crate::chain::token::Change;
use crate::chain::{Executed, TARGET};
use crate::link::Distance;
use crate::os::{BEGINNING, MS, SECOND};
use crate::plan::{Burst, Setting, Trigger};
use crate::story::{Act, EARLY, FIRST_NAME, Step, TOPICS};
use crate::workflows::{self, Script, Spec};
use crate::world::World;

/// A thousand operations fill five such blocks, as a thousand swaps fill five of Ethereum's.
pub const BLOCK_GAS: u64 = 30_000_000;
const ROUND_TRIP_MS: u64 = 100;
/// From this length of a slot on, it has one block, as on Ethereum. Otherwise there is one in every second.
const LONG_SLOT_SECONDS: u64 = 12;
/// The slots without work. The list is due two slots before their end.
const IDLE_SLOTS: u64 = 10;
/// Only a steady gauge reaches this value.
const STOP: u64 = 200;
/// No other events have this topic.
const TOPIC: u64 = TOPICS;
const LIST: u64 = FIRST_NAME;
/// Under a limit on bytes, this workflow's call is never included.
const LARGE: u64 = LIST - 1;
/// The list outlasts a burst of a thousand.
const PAYEES: u64 = 120;
/// A run gets this many slots for each thousand stop-losses, and four times as many at a provider's rate.
const SLOTS_PER_THOUSAND: u64 = 6;
/// The periods that a run gets for retrying operations that have expired.
const RETRY_PERIODS: u64 = 2;

impl Burst {
    /// The first slot whose pin has the new price. A starting operator may use one request for each stop-loss.
    fn crash(self) -> u64 {
        let starting = |rate: u32| self.stop_losses / u64::from(rate) / self.slot_seconds;
        IDLE_SLOTS + self.rate.map_or(0, starting)
    }

    fn block_seconds(self) -> u64 {
        if self.slot_seconds < LONG_SLOT_SECONDS { 1 } else { self.slot_seconds }
    }

    fn stop_loss(self, name: u64) -> Spec {
        let mut spec = Spec { script: Script::Pays, ..Spec::new(name) };
        let version = &mut spec.version;
        let due = FIRST_SLOT + self.crash();
        match self.trigger {
            Trigger::Condition => {
                version.condition = Some(Condition { chain: TARGET, at_least: STOP, once_per_crossing: false });
            }
            Trigger::Event => version.filters.push(Filter { chain: TARGET, topics: vec![TOPIC] }),
            Trigger::Schedule if self.steady_slots.is_some() => {
                version.schedule = Some(Schedule::Every { slots: 1, phase: 0 });
                version.valid_after = BEGINNING + self.crash() * self.slot_seconds;
            }
            Trigger::Schedule => version.schedule = Some(Schedule::Every { slots: 10 * FIRST_SLOT, phase: due }),
        }
        if self.steady_slots.is_none() {
            version.interval = 86_400;
        }
        spec
    }

    fn story(self) -> Vec<Step> {
        let mut list = Spec { script: Script::List, ..Spec::new(LIST) };
        list.version.schedule = Some(Schedule::Every { slots: 10 * FIRST_SLOT, phase: FIRST_SLOT + self.crash() - 2 });
        let mut acts = vec![Act::Token(LIST, Change::List((1..=PAYEES).collect())), Act::Publish(LIST, list.into())];
        let names = (LIST + 1..).take(self.stop_losses as usize);
        acts.extend(names.map(|name| Act::Publish(name, self.stop_loss(name).into())));
        if self.data_limit.is_some() {
            acts.push(Act::Publish(LARGE, Spec { script: Script::Large, ..self.stop_loss(LARGE) }.into()));
        }
        let mut story: Vec<Step> = acts.into_iter().map(|act| Step { second: EARLY, act }).collect();
        if self.trigger == Trigger::Event {
            for slot in (self.crash()..).take(self.steady_slots.unwrap_or(1) as usize) {
                // The block of the next second has it.
                let second = (slot * self.slot_seconds - 2).cast_signed();
                story.push(Step { second, act: Act::Emit(TARGET, TOPIC, 1) });
            }
        }
        story
    }

    /// Adds the burst to a network that has its operators and its validity.
    #[must_use]
    pub fn setting(self, network: Setting) -> Setting {
        let periods = self.stop_losses.div_ceil(1_000) * if self.rate.is_some() { 4 } else { 1 };
        let slowest = network.speeds.iter().filter(|speed| **speed > 0).min();
        let working = slowest.map_or(SLOTS_PER_THOUSAND * periods, |speed| 2 * self.stop_losses.div_ceil(*speed));
        let retrying = RETRY_PERIODS * (network.validity_slots + 2);
        let provider = |rate: u32| Provider { rate: Some(rate.into()), burst_seconds: Some(1), ..Provider::default() };
        Setting {
            burst: Some(self),
            members: network.operators,
            slower: vec![1; network.operators],
            workflows: 0,
            slots: self.crash() + self.steady_slots.unwrap_or(working + retrying),
            slot_seconds: self.slot_seconds,
            block_seconds: self.block_seconds(),
            distance: Distance { round_trip_ms: ROUND_TRIP_MS, late_blocks: 0 },
            provider: self.rate.map(provider),
            story: self.story(),
            ..network
        }
    }

    /// Schedules the new price, in the block that is pinned a second before its slot.
    pub fn plan(self, world: &mut World) {
        world.chain.market.data_limit = self.data_limit;
        world.after((self.crash() * self.slot_seconds - 1) * SECOND - MS, |world| world.chain.is_steady = true);
    }

    /// Prints the figures of a finished run as JSON, and returns the targets that it missed.
    pub fn judge(self, world: &World, metrics: &str) -> Vec<String> {
        let executed = world.chain.latest().state.executed.iter().filter(|executed| executed.success);
        let (list, sales): (Vec<&Executed>, Vec<&Executed>) =
            executed.partition(|executed| executed.sender == workflows::account(LIST));
        let crash = self.crash() * self.slot_seconds - 1;
        let end = sales.iter().map(|sale| sale.time - BEGINNING).max().unwrap_or(crash);
        let slot_of = |executed: &&Executed| (executed.slot - FIRST_SLOT).cast_signed() - self.crash().cast_signed();
        let last = sales.iter().map(slot_of).max().unwrap_or_default();
        let in_slot = |slot| sales.iter().filter(|sale| slot_of(sale) == slot).count();
        let slots_after = |sale: &Executed| (sale.time - BEGINNING - crash).div_ceil(self.slot_seconds);
        let slots = (end - crash).div_ceil(self.slot_seconds);
        let in_blocks = |slot| sales.iter().filter(|sale| slots_after(sale) == slot).count();
        let requests = world.nodes[1].machine.as_ref().map_or(0, |machine| machine.requests(crash..end));
        let (paid, earned) = world.submitters_balance();
        let receipts = world.chain.blocks.iter().flat_map(|block| &block.receipts);
        let cancellations = receipts.filter(|receipt| receipt.transaction.data.is_empty()).count();
        let figures = serde_json::json!({
            "slots": slots,
            "by_slot": (0..=last).map(in_slot).collect::<Vec<_>>(),
            "by_inclusion": (1..=slots).map(in_blocks).collect::<Vec<_>>(),
            "list_slots": list.iter().map(slot_of).collect::<Vec<_>>(),
            "requests_per_second": requests / (end - crash).max(1),
            "failed_requests": by_label(metrics, "ditto_rpc_failures_total", "kind"),
            "limited_slots": by_label(metrics, "ditto_operator_limited_slots_total", "resource"),
            "tasks": by_label(metrics, "ditto_aggregator_tasks_total", "state"),
            "submitted_duplicates": world.submitted_duplicates(),
            "cancellations": cancellations,
            "income_percent": earned * 100 / paid.max(1),
        });
        println!("burst {figures}");
        let mut missed = world.submitters_losses();
        if self.steady_slots.is_none() && sales.len() as u64 != self.stop_losses {
            missed.push(format!("{} of {} stop-losses executed", sales.len(), self.stop_losses));
        }
        missed
    }
}

/// The sums of a counter by the values of one label, where they are not zero.
fn by_label<'a>(metrics: &'a str, name: &str, label: &str) -> BTreeMap<&'a str, u64> {
    let mut sums = BTreeMap::new();
    for line in metrics.lines().filter(|line| line.starts_with(name)) {
        let value = line.split_once(&format!("{label}=\"")).and_then(|(_, rest)| rest.split('"').next());
        let count = line.rsplit_once(' ').and_then(|(_, count)| count.parse::<u64>().ok());
        if let (Some(value), Some(count @ 1..)) = (value, count) {
            *sums.entry(value).or_default() += count;
        }
    }
    sums
}
