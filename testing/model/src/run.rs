//! An owed run, with its events, its list and its token.

use std::collections::{BTreeMap, BTreeSet};

use crate::history::Version;

/// For each chain, a number of its first events.
pub(crate) type Positions = BTreeMap<u64, usize>;

/// An event that waits for a run.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Waiting {
    pub id: u64,
    pub chain: u64,
    pub topic: u64,
    /// The number of the chain's events before it.
    pub position: usize,
    pub time: u64,
}

/// An owed run, or the rest of one.
#[derive(Clone, Debug)]
pub(crate) struct Run {
    /// The id of its version.
    pub id: u64,
    /// The slot since which it is owed.
    pub due: u64,
    /// The time from which `interval` counts after it.
    pub time: u64,
    pub version: Version,
    pub events: Vec<Waiting>,
    /// The end of its events on each chain that it watches.
    pub horizon: Positions,
    /// The items of its list that are open.
    pub items: Vec<u64>,
    pub list: Listed,
    pub token: Token,
    /// The number of the curator's release that it runs.
    pub release: Option<u64>,
    /// The lower of its owner's and its curator's `max_value`.
    pub max_value: u64,
    /// The payments that count towards `per_day` so far.
    pub charged_today: u64,
    pub rearms: bool,
    /// What its earlier operations have done, if it has any.
    pub open: Option<Open>,
    /// Whether another run is due behind it.
    pub has_successor: bool,
    /// The reverts that a payment which fails only on the chain has caused so far.
    pub reverts: usize,
    /// Whether it skips its first payment, because that has reverted alone.
    pub gives_up: bool,
    /// The payments of later events, which are not part of it.
    pub later_payees: Vec<u64>,
}

#[derive(Clone, Debug, Default)]
pub(crate) struct Listed {
    /// The items that are paid or skipped.
    pub handled: BTreeSet<u64>,
    /// The events that woke the script.
    pub events: BTreeSet<u64>,
}

/// A run between two of its operations.
#[derive(Clone, Debug)]
pub(crate) struct Open {
    /// The version and the slot of its last operation.
    pub id: u64,
    pub last: u64,
    pub due: u64,
    /// The end of its events on each chain that it watches.
    pub horizon: Positions,
    pub is_counted: bool,
    /// The number of payments that it has made.
    pub spent: u64,
    /// The wei that it has sent.
    pub sent: u64,
    pub redemptions: u64,
    pub suspects: Option<Suspects>,
}

/// The next payments, of which one has caused reverts.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Suspects {
    pub reverts: usize,
    pub payments: usize,
}

/// The token of a workflow's payments, at a slot's pin.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Token {
    /// Whether it would fail any payment.
    pub is_stopped: bool,
    /// It refuses the multiples of this number; 0: none.
    pub refuses: u64,
    /// All but the multiples of this number fail without a visible cause; 0: none do.
    pub lapsed: u64,
}
