//! The nodes' environment, and the agenda: a queue of scheduled events.
//!
//! One thread runs everything. Each node has its own runtime, and the simulation acts between two steps of the
//! nodes. A message to another node or to the chain becomes an event on the agenda, with its time. So the order of
//! events depends only on the seed.

use std::cell::RefCell;
use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;
use std::sync::Arc;

use alloy::primitives::B256;
use ditto_operator::pipeline::values::Deliveries;
use ditto_p2p::{Event, PeerId, PeerInfo, Role};
use ditto_support::proxy::provider::{Provider, RateBudget};
use tokio::runtime::Handle;
use tokio::sync::{mpsc, watch};

use crate::authors::Authors;
use crate::chain::{Chain, SOURCE, TARGET, View};
use crate::invariants::InvariantChecker;
use crate::liar::Liar;
use crate::link::{Distance, LinkQuality};
use crate::machine::Machine;
use crate::os::{self, Disk, MS, NEVER, SECOND};
use crate::random::Random;
use crate::story::Act;

/// An event on the agenda.
pub type Action = Box<dyn FnOnce(&mut World)>;

/// A request to the owner of the runtimes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Order {
    /// Kills a node's process.
    Kill(usize),
    /// Signals a node to end, so that it drains.
    Stop(usize),
    /// Deletes a node's index.
    LoseIndex(usize),
    /// Starts the nodes that should run and do not.
    Look,
    /// Commits an operator set with these members: a bit for each node.
    Commit(u64),
}

/// A node, seen from outside.
pub struct Node {
    /// Its p2p id.
    pub peer: PeerId,
    /// Its role.
    pub role: Role,
    /// The number of its starts.
    pub life: u32,
    /// Whether it should run. If it does not, it is started.
    pub wanted: bool,
    /// Whether it runs.
    pub up: bool,
    /// The time of its runtime's next step.
    pub next: u64,
    /// The queue for its network events.
    pub events: Option<mpsc::Sender<Event>>,
    /// Its route for signed values.
    pub deliveries: Arc<Deliveries>,
    /// Its runtime.
    pub handle: Option<Handle>,
    /// The peers that it sees.
    pub peers: watch::Sender<Arc<[PeerInfo]>>,
    /// The same peers: a bit for each node.
    pub known: u64,
    /// The gossip that it has received.
    pub seen: BTreeSet<B256>,
    /// The peers that it has banned, and until when.
    pub bans: BTreeMap<usize, u64>,
    /// Its side of a partition.
    pub side: u8,
    /// By how many milliseconds its clock is ahead.
    pub ahead_ms: i64,
    /// The state of its disk.
    pub disk: Disk,
    /// The number of writes and syncs until its power fails; [`NEVER`] if it does not.
    pub power: u64,
    /// Its endpoint's view of the chain.
    pub view: View,
    /// What it has used of the provider's rate, by chain. A restart does not renew it.
    pub budgets: BTreeMap<u64, RateBudget>,
    /// The capacity of its machine; without one, everything is quick.
    pub machine: Option<Machine>,
    /// Its lies, if it lies.
    pub liar: Option<Liar>,
    /// Whether its endpoint has ever returned false balances.
    pub misled: bool,
    /// Whether it has ever been suspended as a performer.
    pub was_suspended: bool,
}

/// Everything around the nodes.
pub struct World {
    /// The target chain.
    pub chain: Chain,
    /// The second chain, if there is one.
    pub source: Option<Chain>,
    /// The workflows' authors.
    pub authors: Authors,
    /// The slots with runs of workflows for which nobody pays: by node, the number of its starts, and workflow.
    pub free_runs: BTreeMap<(usize, u32, u64), BTreeSet<u64>>,
    /// The slots after the last fault.
    pub healthy: Range<u64>,
    /// The nodes that are cut off from the second chain: a bit for each.
    pub source_outage: u64,
    /// The nodes: the aggregator first, then the operators.
    pub nodes: Vec<Node>,
    /// The quality of the connections.
    pub link_quality: LinkQuality,
    /// The distance to the endpoints, during the whole run.
    pub distance: Distance,
    /// The limits of all endpoints.
    pub provider: Option<Provider>,
    /// As [`Setting::remote_operator`](crate::plan::Setting::remote_operator).
    pub remote_operator: Option<(usize, u64)>,
    /// Whether all operators ask the first one's chain node.
    pub one_node: bool,
    /// The source of random numbers.
    pub random: Random,
    /// The invariant checker.
    pub checker: InvariantChecker,
    /// The requests to the owner of the runtimes.
    pub orders: Vec<Order>,
    /// The times until which the target chain and the second chain make no blocks, in nanoseconds since the beginning.
    pub halted: [u64; 2],
    /// The time from which nothing new is decided.
    pub decided: u64,
    /// The time at which the run ends.
    pub end: u64,
    agenda: BTreeMap<(u64, u64), Action>,
    count: u64,
}

thread_local! {
    static WORLD: RefCell<Option<World>> = const { RefCell::new(None) };
}

/// Installs the world.
pub fn put(world: World) {
    WORLD.with(|cell| *cell.borrow_mut() = Some(world));
}

/// Removes the world and returns it.
#[must_use]
pub fn take() -> Option<World> {
    WORLD.with(|cell| cell.borrow_mut().take())
}

/// Runs a function with the world. The function must not run a node or call this function again.
#[allow(clippy::expect_used)] // a bug of the simulation
pub fn with<R>(act: impl FnOnce(&mut World) -> R) -> R {
    WORLD.with(|cell| {
        let mut cell = cell.borrow_mut();
        act(cell.as_mut().expect("nothing runs without a world"))
    })
}

impl World {
    /// As many periods between attempts as these slots are with the default validity.
    #[must_use]
    pub fn scaled(&self, slots: u64) -> u64 {
        let network = &self.chain.terms.network;
        let usual_period = network.attempt_every() - network.validity_slots + crate::plan::VALIDITY_SLOTS;
        slots * network.attempt_every() / usual_period
    }

    /// Creates a world without events.
    #[must_use]
    pub fn new(
        (chain, source): (Chain, Option<Chain>),
        authors: Authors,
        nodes: Vec<Node>,
        random: Random,
        checker: InvariantChecker,
    ) -> Self {
        let (link_quality, orders, agenda) = (LinkQuality::default(), Vec::new(), BTreeMap::new());
        Self {
            chain,
            source,
            authors,
            free_runs: BTreeMap::new(),
            healthy: 0..0,
            source_outage: 0,
            nodes,
            link_quality,
            distance: Distance::default(),
            provider: None,
            remote_operator: None,
            one_node: false,
            random,
            checker,
            orders,
            halted: [0; 2],
            decided: NEVER,
            end: NEVER,
            agenda,
            count: 0,
        }
    }

    /// A chain by its id.
    pub fn chain_of(&mut self, id: u64) -> Option<&mut Chain> {
        match id {
            TARGET => Some(&mut self.chain),
            SOURCE => self.source.as_mut(),
            _ => None,
        }
    }

    /// The chains, with their ids.
    pub fn chains(&self) -> impl Iterator<Item = (u64, &Chain)> {
        [(TARGET, &self.chain)].into_iter().chain(self.source.iter().map(|source| (SOURCE, source)))
    }

    /// Carries out an author's step.
    pub fn act(&mut self, act: &Act) {
        self.checker.note(format_args!("{act}"));
        if let Err(error) = self.authors.act(act, &mut self.chain, self.source.as_mut()) {
            self.checker.violation(error);
        }
        if matches!(act, Act::Swap(..)) {
            self.checker.mined(self.chain.latest(), 0);
        }
        // After a restart, operators have the values only of workflows that can run.
        if let Act::Sign(name, ..) | Act::Publish(name, _) | Act::Drain(name, false) | Act::Pause(name, false) = act {
            let (name, wait) = (*name, 2 * self.chain.terms.network.slot_seconds + self.chain.terms.pin_lag);
            self.after(if matches!(act, Act::Sign(..)) { 0 } else { wait * SECOND }, move |world| {
                world.deliver_values(name)
            });
        }
    }

    /// Adds an event that happens after this many nanoseconds.
    pub fn after(&mut self, ns: u64, action: impl FnOnce(&mut World) + 'static) {
        self.count += 1;
        self.agenda.insert((os::now() + ns, self.count), Box::new(action));
    }

    /// Adds an event that repeats.
    pub fn every(&mut self, ns: u64, action: impl Fn(&mut World) + 'static) {
        self.after(ns, move |world| {
            action(world);
            world.every(ns, action);
        });
    }

    /// Schedules a step of node `at` for now.
    pub fn touch(&mut self, at: usize) {
        if self.nodes[at].up {
            self.nodes[at].next = os::now();
        }
    }

    /// The time of the next step, with its node, or without one for an event on the agenda.
    #[must_use]
    pub fn soonest(&mut self) -> (u64, Option<usize>) {
        let planned = self.agenda.first_key_value().map_or(NEVER, |((time, _), _)| *time);
        let waiting = self.nodes.iter().enumerate().filter(|(_, node)| node.up);
        let node = waiting.map(|(at, node)| (node.next, at)).min();
        match node {
            Some((time, at)) if time < planned => (time, Some(at)),
            _ => (planned, None),
        }
    }

    /// Removes the first event from the agenda.
    pub fn pop(&mut self) -> Option<Action> {
        self.agenda.pop_first().map(|(_, action)| action)
    }

    /// Draws a message's delay.
    pub fn delay(&mut self) -> u64 {
        MS * self.random.within(1, self.link_quality.delay_ms.max(1)) + self.random.within(1, MS / 2)
    }
}
