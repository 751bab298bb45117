//! The model's input. Times are Unix seconds.

use std::collections::BTreeMap;

use serde::Deserialize;

/// The canonical chains of a network, and its workflows.
#[derive(Clone, Debug, Default)]
pub struct History {
    pub genesis: u64,
    pub slot_seconds: u64,
    pub pin_lag: u64,
    /// The pin lags of chains that have their own.
    pub pin_lags: BTreeMap<u64, u64>,
    /// Each chain's blocks, in order.
    pub chains: BTreeMap<u64, Vec<Block>>,
    /// The first slot of each chain that governance added later.
    pub added: BTreeMap<u64, u64>,
    /// The slots between two retries.
    pub period: u64,
    /// The seconds after which a block is final.
    pub finality: u64,
    /// For each chain but the target, the age from which triggers see a final block, if their author has chosen no wait.
    pub default_waits: BTreeMap<u64, u64>,
    /// Whether daily budgets count payments that revert, as the module of release 1.0.0-rc.3 does.
    pub charges_reverts: bool,
    pub curator: Curator,
    pub workflows: Vec<Workflow>,
}

/// The curator whom some workflows follow.
#[derive(Clone, Debug, Default)]
pub struct Curator {
    /// The chain on which it announces.
    pub chain: u64,
    /// Numbered from 1. Followers have signed the first.
    pub releases: Vec<Release>,
}

/// A version of a curator's script and policy.
#[derive(Clone, Copy, Debug)]
pub struct Release {
    pub announced: u64,
    pub withdrawn: Option<u64>,
    pub max_value: u64,
}

#[derive(Clone, Debug, Default)]
pub struct Block {
    pub time: u64,
    pub events: Vec<Event>,
    /// The value that conditions read after this block.
    pub value: u64,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Event {
    /// Unique among all chains.
    pub id: u64,
    pub topic: u64,
}

/// All versions that an account has published under one name.
#[derive(Clone, Debug, Default)]
pub struct Workflow {
    pub name: String,
    /// In order, each with the time of its block.
    pub actions: Vec<(u64, Action)>,
    /// In the chain's order.
    pub executions: Vec<Execution>,
    /// The slots in which its script had nothing to do.
    pub empty_runs: Vec<u64>,
    /// The slots in which its script threw.
    pub failed_runs: Vec<u64>,
    /// Whether all operators are honest and able to run it, so that its due times need no retry.
    pub needs_no_retry: bool,
    /// Whether only the network's own operations can make its calls revert, and performers know of all those.
    pub has_foreseeable_reverts: bool,
}

#[derive(Clone, Debug)]
#[expect(clippy::large_enum_variant, reason = "a history has few records, and tests write them as literals")]
pub enum Action {
    /// Publishes a version in place of the running one, if any. The author's tool saw the chain at `prepared`.
    Publish {
        id: u64,
        version: Version,
        prepared: u64,
    },
    Cancel,
    /// Closes or opens the session.
    Paused(bool),
    /// Whether its payer can and will pay from now on.
    Funded(bool),
    /// Whether every payment fails from now on, because its account lacks the token or the token is paused.
    TokenStopped(bool),
    /// From now on, the token refuses the events and items whose ids are multiples of this number; 0: none.
    Refuses(u64),
    /// From now on, all but the multiples of this number fail, for a cause that a dry run does not show.
    Lapsed(u64),
    /// Replaces the items that its script returns.
    List(Vec<u64>),
    /// An operator has accepted its feed's value for this period.
    Value {
        from: u64,
        until: u64,
    },
}

/// A version's triggers and options.
#[derive(Clone, Debug, Default, PartialEq, Eq, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct Version {
    pub schedule: Option<Schedule>,
    pub filters: Vec<Filter>,
    pub any_event: bool,
    pub condition: Option<Condition>,
    /// Whether it runs once for each value of a feed.
    pub follows_feed: bool,
    /// Whether its script counts its saves in the workflow's state.
    pub keeps_state: bool,
    /// Whether it declares its calls. They execute once for all waiting events.
    pub has_steps: bool,
    pub payments: Payments,
    /// With [`Payments::Once`], the payee to whom its calls transfer the token. 0: they do something else.
    pub payee: u64,
    /// Whether its script returns its payments as items, after the call that takes the grant's amount.
    pub has_items: bool,
    /// The multiples of this number are paid at a second contract, which never fails. 0: none is.
    pub paid_elsewhere: u64,
    /// Whether a payment that fails is skipped.
    pub skips_failures: bool,
    /// Whether several of its operations may be in flight.
    pub overlap: bool,
    /// Whether each run takes its funds from a wallet's grant.
    pub has_grant: bool,
    /// If it follows the curator, the seconds after which an announced release applies.
    pub notice: Option<u64>,
    /// The most wei that a run may send. Unless this is 0, each payment sends one.
    pub max_value: u64,
    /// The most payments of a UTC day. 0: no limit.
    pub per_day: u64,
    /// The most payments of a run. 0: no limit. The same holds for `count`, `interval` and `valid_until`.
    pub per_run: u64,
    /// Each event or item whose id is a multiple of this number asks for more than the whole `per_run`. 0: none does.
    pub oversized: u64,
    pub count: u64,
    pub interval: u64,
    pub late_hours: u64,
    /// The age that a block needs before its triggers see it.
    pub finality: u64,
    /// Whether the block must also be final.
    pub waits_for_finality: bool,
    /// Whether its author has chosen no wait, not even 0.
    pub has_default_wait: bool,
    pub valid_after: u64,
    pub valid_until: u64,
    /// Payments of earlier slots do not disarm its crossing.
    pub armed_from: u64,
    pub urgency: Urgency,
}

/// The options of a workflow that competes with others.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct Urgency {
    /// What it offers, in wei per gas.
    pub tip: u64,
    /// Call gas beyond the usual margin.
    pub spare_gas: u64,
    /// Whether reverts cause a pause instead of a suspension.
    pub pauses: bool,
    /// Whether the events that a run leaves begin the next one.
    pub drains: bool,
}

/// What a script pays in a run.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Deserialize)]
pub enum Payments {
    /// Its calls do not depend on the token.
    #[default]
    Once,
    PerEvent,
    /// Each item of its list.
    PerItem,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
pub enum Schedule {
    Every {
        slots: u64,
        phase: u64,
    },
    /// At this minute of each local day, in a zone that is `offset` minutes ahead of UTC.
    Daily {
        minute: u64,
        offset: u64,
    },
}

/// Matches a chain's events with one of these topics; without topics, all.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Filter {
    pub chain: u64,
    pub topics: Vec<u64>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Condition {
    pub chain: u64,
    pub at_least: u64,
    pub once_per_crossing: bool,
}

/// An operation on the chain.
#[derive(Clone, Debug)]
pub struct Execution {
    /// The id of its version.
    pub id: u64,
    pub slot: u64,
    /// The time of its block.
    pub time: u64,
    /// Whether the blocks on which it was computed are still the slot's pins.
    pub is_canonical: bool,
    pub effect: Effect,
    /// The events that its calls are for.
    pub events: Vec<u64>,
    /// The state that its script read, if it then saved the next number.
    pub state: Option<u64>,
    pub part: Part,
}

/// What an operation does besides.
#[derive(Clone, Debug, Default)]
pub struct Part {
    /// The items that its calls pay.
    pub items: Vec<u64>,
    /// The events or items that it records as skipped.
    pub skipped: Vec<u64>,
    /// For each chain, the time of the last block whose events it counts to its run. Only a version that waits for
    /// finality may choose that.
    pub horizon: BTreeMap<u64, u64>,
    /// The wei that its calls send.
    pub value: u64,
    /// How often it takes the grant's amount from the wallet.
    pub redemptions: u64,
    /// The curator's release whose script returned its payments.
    pub release: Option<u64>,
    /// With `overlap`, the earlier slot whose run it retries.
    pub retries: Option<u64>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Effect {
    /// The script's calls succeeded.
    Paid,
    /// They reverted.
    Reverted,
    /// The script discarded its events or only saved its state, or the operation only skips.
    Discarded,
    /// The script had nothing to do. Only a backlog needs an operation then.
    Idle,
    /// No script ran.
    Rearmed,
    /// It ends an unfinished run, and handles nothing.
    Ended,
}

impl History {
    pub(crate) fn start(&self, slot: u64) -> u64 {
        self.genesis + slot * self.slot_seconds
    }

    pub(crate) fn slot_at(&self, time: u64) -> u64 {
        time.saturating_sub(self.genesis) / self.slot_seconds
    }

    /// A slot sees the target chain's blocks up to this time.
    pub(crate) fn pin_time(&self, slot: u64) -> u64 {
        self.start(slot) - self.pin_lag
    }

    /// The same for any chain.
    pub(crate) fn pin_time_on(&self, chain: u64, slot: u64) -> u64 {
        self.start(slot) - self.lag_on(chain)
    }

    fn lag_on(&self, chain: u64) -> u64 {
        self.pin_lags.get(&chain).copied().unwrap_or(self.pin_lag)
    }

    /// The number of a chain's events up to a time.
    pub(crate) fn events_until(&self, chain: u64, time: u64) -> usize {
        let blocks = self.chains.get(&chain).into_iter().flatten();
        blocks.take_while(|block| block.time <= time).map(|block| block.events.len()).sum()
    }

    /// Whether a slot has a pin on a chain.
    pub(crate) fn reads(&self, chain: u64, slot: u64) -> bool {
        self.added.get(&chain).is_none_or(|from| *from <= slot)
    }

    /// The first slot that begins at or after a time.
    pub(crate) fn slot_from(&self, time: u64) -> u64 {
        time.saturating_sub(self.genesis).div_ceil(self.slot_seconds)
    }

    /// The first slot that sees the target chain's block with this time.
    pub(crate) fn first_showing(&self, time: u64) -> u64 {
        self.slot_from(time + self.pin_lag)
    }

    /// The same for any chain.
    pub(crate) fn first_showing_on(&self, chain: u64, time: u64) -> u64 {
        self.slot_from(time + self.lag_on(chain))
    }

    /// The blocks of a chain that a slot sees, and that have this age at its pin.
    pub(crate) fn blocks(&self, chain: u64, slot: u64, age: u64) -> impl Iterator<Item = &Block> {
        self.chains
            .get(&chain)
            .into_iter()
            .flatten()
            .take_while(move |block| block.time + age <= self.pin_time_on(chain, slot))
    }

    /// A schedule's last due time up to a slot.
    pub(crate) fn last_due(&self, schedule: Schedule, slot: u64) -> Option<u64> {
        const DAY: u64 = 86_400;
        match schedule {
            Schedule::Every { slots, phase } => slot.checked_sub((slot + slots - phase) % slots),
            Schedule::Daily { minute, offset } => {
                let end = self.start(slot + 1) - 1;
                let time = end - (end + 60 * offset - 60 * minute) % DAY;
                (time >= self.genesis).then(|| self.slot_at(time))
            }
        }
    }
}
