//! The fixed part of a run: keys, rules and directories, and the processes that are created from them.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use alloy::primitives::{Address, keccak256};
use alloy::signers::local::PrivateKeySigner;
use ditto_chain::{CallsAt, ChainConfig, ContractsConfig};
use ditto_operator::config::OperatorConfig;
use ditto_p2p::{Keypair, PeerId, Role};
use ditto_protocol::bls::SecretKey;
use ditto_protocol::consent::SigningDomain;
use ditto_protocol::edition::{EDITION, EditionStarts};
use ditto_protocol::network::{NetworkConfig, adopt_founding_chains};
use ditto_settlement::config::{SubmissionConfig, Tuning};
use parking_lot::Mutex;
use serde_json::json;
use tokio::runtime::Runtime;
use tokio::sync::{mpsc, watch};

use crate::age::{self, Age, FIRST_SLOT};
use crate::aggregator::{self, Aggregator};
use crate::authors::Authors;
use crate::burst;
use crate::chain::{AdminAction, Chain, Member, REGISTRY, SOURCE, State, TARGET, Terms, View};
use crate::invariants::InvariantChecker;
use crate::liar::Liar;
use crate::machine::{Machine, Speed};
use crate::operator::{self, Operator};
use crate::os::{self, BEGINNING, Disk, NEVER};
use crate::plan::{DEEPEST, Scenario, Setting};
use crate::random::Random;
use crate::story::Act;
use crate::workflows::{self, FRUGAL_SESSION, SESSION, Triggers};
use crate::world::{Node, Order, World, with};

/// The age of the chains at that time, in seconds: more than the longest pin lag, and time for a set to settle.
const INITIAL_AGE_SECONDS: u64 = 40;
/// Seconds between two blocks until then. Every node reads all of them when it starts.
const EARLY_BLOCK_SECONDS: usize = 4;
/// On a chain with traffic, one in this many old blocks has none.
const EMPTY_EVERY: usize = 3;
/// Operators verify the logs of this many recent blocks. On a chain with traffic, the old blocks lie before them.
const VERIFIED_BLOCKS: u64 = 64;
/// The capacity of a node's event queue.
const EVENTS: usize = 4_096;

/// A process: its runtime, and its program.
pub struct Process {
    /// Its runtime.
    pub runtime: Runtime,
    /// Its program.
    pub program: Arc<Mutex<Program>>,
}

/// The state of a process's program.
#[derive(Default)]
pub enum Program {
    /// It is starting.
    #[default]
    Starting,
    /// It failed to start.
    Failed,
    /// An aggregator.
    Aggregator(Box<Aggregator>),
    /// An operator.
    Operator(Box<Operator>),
}

impl Process {
    /// Whether the real process would have ended by itself. Then the simulation starts it again, as a service
    /// manager does.
    #[must_use]
    pub fn has_ended(&self) -> bool {
        match &*self.program.lock() {
            Program::Starting => false,
            Program::Failed => true,
            Program::Aggregator(aggregator) => aggregator.service.ledger.failed().is_cancelled(),
            Program::Operator(operator) => {
                let has_standby_failed =
                    operator.standby.as_ref().is_some_and(|standby| standby.failed().is_cancelled());
                operator.journal_failed.is_cancelled() || has_standby_failed
            }
        }
    }
}

impl Process {
    /// Signals the process to drain and end.
    pub fn stop(&self, at: usize) {
        let program = std::mem::take(&mut *self.program.lock());
        self.runtime.spawn(async move {
            match program {
                Program::Aggregator(aggregator) => aggregator.shutdown().await,
                Program::Operator(operator) => operator.shutdown().await,
                Program::Starting | Program::Failed => {}
            }
            with(|world| world.orders.push(Order::Kill(at)));
        });
        with(|world| world.touch(at));
    }
}

/// The values that do not change during a run.
pub struct Fixture {
    /// The slot in which the run begins.
    pub first_slot: u64,
    age: Age,
    directory: PathBuf,
    network: NetworkConfig,
    chain: ChainConfig,
    contracts: ContractsConfig,
    domain: SigningDomain,
    standby: bool,
    mute: bool,
    has_announcements: bool,
    full_chain: Option<Scenario>,
    is_burst: bool,
    /// The only node that is configured with the provider's rate.
    limited: Option<usize>,
    triggers: Triggers,
    source_pin_lag: u64,
    /// The operator with an abstain list, and the account on it.
    abstainer: Option<(usize, Address)>,
    /// Whether some operators mirror the watched state.
    mirrors: bool,
    has_earlier_module: bool,
    /// The keys by node. The aggregator's consensus key is not used.
    keys: Vec<(SecretKey, PrivateKeySigner)>,
}

impl Fixture {
    /// Creates the fixed part.
    ///
    /// # Errors
    /// When the simulation itself has an error.
    pub fn new(setting: &Setting, directory: &Path) -> anyhow::Result<Self> {
        let contract = Address::repeat_byte;
        let contracts = ContractsConfig {
            attestation_center: contract(0xac),
            obls: contract(0x0b),
            hook: contract(0x40),
            validator_module: contract(0xda),
            registry: REGISTRY,
            entry_point: contract(0xe9),
        };
        let key = |at: usize| -> anyhow::Result<_> {
            let entropy = |what: &str| keccak256(format!("{what} {at}"));
            Ok((SecretKey::derive(entropy("consensus").as_slice())?, PrivateKeySigner::from_bytes(&entropy("signer"))?))
        };
        let keys: Vec<(SecretKey, PrivateKeySigner)> =
            (0..=setting.operators).map(key).collect::<anyhow::Result<_>>()?;
        let (age, first_slot) = (setting.age, FIRST_SLOT + setting.age.seconds / setting.slot_seconds);
        let genesis = BEGINNING - first_slot * setting.slot_seconds;
        let mut network: NetworkConfig = serde_json::from_value(json!({
            "name": "simulated", "target_chain": TARGET, "genesis_seconds": genesis, "slot_seconds": setting.slot_seconds,
            "aggregator": keys[0].1.address(), "set_settles_blocks": 4,
            "validity_slots": setting.validity_slots,
        }))?;
        setting.edition.starts(first_slot).configure(&mut network);
        announce_source(
            &network,
            setting.triggers.source_after.map(|after| first_slot + after),
            setting.source_pin_lag(),
        )?;
        // As in the presets for Ethereum and Base. All others have a block each second or two.
        let poll_ms = match setting.slot_seconds {
            1 => 250,
            _ if setting.block_seconds > 2 => 1_000,
            _ => 500,
        };
        let chain: ChainConfig = serde_json::from_value(json!({
            "rpc": ["http://node.simulated:8545"], "contracts": contracts, "poll_ms": poll_ms,
            "pin_lag_seconds": setting.pin_lag, "unproved_state": setting.unproved_state,
            "limits": { "requests_per_second": setting.burst.and_then(|burst| burst.rate).unwrap_or_default() },
        }))?;
        let domain = SigningDomain {
            chain_id: TARGET,
            attestation_center: contracts.attestation_center,
            entry_point: contracts.entry_point,
        };
        let (directory, triggers) = (directory.to_owned(), setting.triggers);
        let (standby, mute) = (setting.standby, setting.mute);
        Ok(Self {
            first_slot,
            age,
            directory,
            network,
            chain,
            contracts,
            domain,
            standby,
            mute,
            has_announcements: setting.has_announcements,
            full_chain: setting.full_chain,
            is_burst: setting.burst.is_some(),
            limited: setting.remote_operator.map(|(at, _)| at),
            triggers,
            source_pin_lag: setting.source_pin_lag(),
            abstainer: setting.abstainer.map(|(at, name)| (at, workflows::account(name))),
            mirrors: !setting.is_under_load() && !setting.counts_round_trips,
            has_earlier_module: setting.has_earlier_module,
            keys,
        })
    }

    /// The node as a member of an operator set.
    #[must_use]
    pub fn member(&self, at: usize) -> Member {
        let (consensus, signer) = &self.keys[at];
        Member { controller: controller(at), signer: signer.address(), power: 100, key: consensus.public() }
    }

    fn submission(&self) -> SubmissionConfig {
        SubmissionConfig {
            confirmations: DEEPEST,
            poll_ms: self.chain.poll_ms,
            max_fee_is_net: Some(true),
            ..SubmissionConfig::default()
        }
    }

    fn aggregators_submission(&self) -> SubmissionConfig {
        let submission = self.submission();
        // Less than the base fee of any block.
        if self.mute {
            SubmissionConfig { max_fee_wei: 1, max_fee_is_net: None, min_priority_fee_wei: 1, ..submission }
        } else {
            submission
        }
    }

    fn target_config(&self, at: usize) -> ChainConfig {
        let mut chain = self.chain.clone();
        if self.limited.is_some_and(|limited| limited != at) {
            chain.limits.requests_per_second = Default::default();
        }
        chain
    }

    fn config(&self, at: usize) -> anyhow::Result<OperatorConfig> {
        let mut config: OperatorConfig = serde_json::from_value(json!({
            "state_dir": self.directory.join(at.to_string()), "network": self.network, "chains": {},
            "history": { "max_bytes": 0 }, "sandbox": { "workers": 2 },
            "standby": { "enabled": self.standby },
        }))?;
        config.chains = BTreeMap::from([(TARGET, self.target_config(at))]);
        if self.has_announcements {
            // It learns of this release's edition from the announcement.
            EditionStarts::from_fn(|edition| (edition < EDITION).then_some(0)).configure(&mut config.network);
        } else {
            let added = self.triggers.source_after.map(|after| self.first_slot + after);
            announce_source(&config.network, added, self.source_pin_lag)?;
        }
        if self.triggers.source {
            config.chains.insert(
                SOURCE,
                ChainConfig { contracts: None, pin_lag_seconds: self.source_pin_lag, ..self.chain.clone() },
            );
        }
        // Operators learn of changes from their endpoint's answers, from reloading the mirror, or from traces.
        if !self.mirrors || at.is_multiple_of(3) {
            config.chains.values_mut().for_each(|chain| chain.evm.calls = CallsAt::Node);
        } else if at % 3 == 2 {
            config.watchers.trace_from = 0;
        }
        // Every sleeper is compared with full evaluation in every slot, except on one operator, which relies on them.
        if !self.is_burst {
            config.watchers.recheck = if at == 2 { 0 } else { usize::MAX };
        }
        if let Some((_, account)) = self.abstainer.filter(|(abstainer, _)| *abstainer == at) {
            config.abstain = serde_json::from_value(json!({ "addresses": [account] }))?;
        }
        config.standby.submission = self.submission();
        Ok(config)
    }

    /// What the founding text says about the second chain.
    fn source_line(&self) -> String {
        let lag = format!("chains.{SOURCE}.pin_lag_seconds = {}", self.source_pin_lag);
        match self.triggers.source_after {
            Some(after) => format!("#: changes.{}.{lag}", self.first_slot + after),
            None if self.triggers.source => lag,
            None => String::new(),
        }
    }

    /// Clones share what they adopt, so an aggregator that reads the announcements starts without any.
    fn aggregators_rules(&self) -> NetworkConfig {
        let rules = self.network.clone();
        if self.has_announcements { NetworkConfig { adopted: Default::default(), ..rules } } else { rules }
    }

    /// Creates a chain with one block.
    fn chain(&self, id: u64, seats: u16, finality: u64) -> Chain {
        let [script, steps] = [workflows::Script::Usual, workflows::Script::Steps].map(workflows::code);
        let contents = [script, steps, workflows::policy(SESSION), workflows::policy(FRUGAL_SESSION)]
            .map(|content| (keccak256(&content), content))
            .into();
        let mut network = self.network.clone();
        network.target_chain = id;
        let (contracts, domain, policy) =
            (self.contracts, self.domain, |session| keccak256(workflows::policy(session)));
        let pin_lag = if id == TARGET { self.chain.pin_lag_seconds } else { self.source_pin_lag };
        // As networks are founded: half of the validity.
        let deadline = u32::try_from((network.validity_slots * network.slot_seconds).div_ceil(2)).unwrap_or(u32::MAX);
        let terms = Terms {
            network,
            contracts,
            domain,
            deadline,
            grace: 600,
            contents,
            policy,
            seats,
            pin_lag,
            finality,
            has_earlier_module: self.has_earlier_module,
        };
        let mut chain = Chain::new(terms, BEGINNING - INITIAL_AGE_SECONDS - self.age.seconds, State::default());
        let block_gas = if self.is_burst { burst::BLOCK_GAS } else { chain.market.block_gas };
        chain.market.block_gas = self.full_chain.map_or(block_gas, Scenario::block_gas);
        chain
    }

    /// Mines the blocks before the run, with the steps that the story has there.
    fn mine_past(
        &self,
        setting: &Setting,
        authors: &mut Authors,
        (chain, source): (&mut Chain, &mut Option<Chain>),
    ) -> Result<(), String> {
        let time_of = |second| BEGINNING.saturating_add_signed(second);
        let mut steps = setting.story.iter().filter(|step| step.second < 0).peekable();
        let mut times: BTreeMap<u64, bool> = steps.clone().map(|step| (time_of(step.second), false)).collect();
        times.extend(self.age.blocks(chain.latest().time));
        if setting.has_traffic {
            times.extend((1..=VERIFIED_BLOCKS).map(|age| (BEGINNING - INITIAL_AGE_SECONDS - age, false)));
        }
        // Nodes estimate the chain's room from these blocks.
        let step = self.full_chain.map_or(EARLY_BLOCK_SECONDS, |_| self.network.slot_seconds as usize);
        times.extend((BEGINNING - INITIAL_AGE_SECONDS..=BEGINNING).step_by(step).skip(1).map(|time| (time, false)));
        for (time, executes) in times {
            while let Some(step) = steps.next_if(|step| time_of(step.second) <= time) {
                authors.act(&step.act, chain, source.as_mut())?;
            }
            if setting.has_traffic && !chain.blocks.len().is_multiple_of(EMPTY_EVERY) {
                chain.actions.push(AdminAction::Traffic);
            }
            if executes {
                age::execute(chain, setting.workflows, &setting.triggers, time);
            }
            source.iter_mut().chain([&mut *chain]).for_each(|chain| chain.mine(time));
        }
        Ok(())
    }

    /// Creates the chains, with an operator set and workflows, and nodes that do not run yet.
    ///
    /// # Errors
    /// When the simulation itself has an error.
    pub fn world(&self, setting: &Setting, verbose: bool) -> anyhow::Result<World> {
        let mut chain = self.chain(TARGET, setting.seats, setting.finality);
        chain.base_fee = setting.base_fee;
        let mut authors = Authors::new(self.keys[0].1.clone());
        let mut source = self.triggers.source.then(|| self.chain(SOURCE, 0, setting.finality));
        let postponed = setting.postponed_after().map(|after| self.first_slot + after);
        chain.actions.extend(self.has_announcements.then(|| AdminAction::Found(self.source_line(), postponed)));
        chain.actions.push(AdminAction::Commit((1..=setting.members).map(|at| self.member(at)).collect()));
        for id in 1..=setting.workflows {
            let mut spec = self.triggers.spec(id);
            if let Some(scenario) = setting.full_chain {
                scenario.adapt(id, &mut spec);
            }
            authors.act(&Act::Publish(id, spec.into()), &mut chain, None).map_err(anyhow::Error::msg)?;
        }
        self.mine_past(setting, &mut authors, (&mut chain, &mut source)).map_err(anyhow::Error::msg)?;
        let mut peers = Random::new(setting.seed, 2);
        let nodes = (0..=setting.operators).map(|at| self.node(at, setting, &mut peers));
        let nodes = nodes.collect::<anyhow::Result<Vec<_>>>()?;
        let operators = nodes.iter().zip(&self.keys).map(|(node, (_, signer))| (signer.address(), node.liar.is_none()));
        let mut checker = InvariantChecker::new(self.domain, operators.collect(), verbose);
        checker.abstainer = self.abstainer;
        Ok(World::new((chain, source), authors, nodes, Random::new(setting.seed, 1), checker))
    }

    fn node(&self, at: usize, setting: &Setting, random: &mut Random) -> anyhow::Result<Node> {
        let mut key = [0; 32];
        for byte in &mut key {
            *byte = random.draw().to_le_bytes()[0];
        }
        let peer = PeerId::from(Keypair::ed25519_from_bytes(key)?.public());
        let role = match at {
            0 => Role::Aggregator(self.network.aggregator.into_array()),
            at => Role::Operator(controller(at).into_array()),
        };
        let (consensus, signer) = self.keys[at].clone();
        let lie = setting.liars.iter().find(|(liar, _)| *liar == at).map(|(_, lie)| *lie);
        Ok(Node {
            peer,
            role,
            life: 0,
            wanted: false,
            up: false,
            next: NEVER,
            events: None,
            deliveries: Arc::default(),
            handle: None,
            peers: watch::channel(Arc::from([])).0,
            known: 0,
            seen: Default::default(),
            bans: Default::default(),
            side: 0,
            ahead_ms: 0,
            disk: Disk::Works,
            power: NEVER,
            view: View::default(),
            budgets: BTreeMap::new(),
            machine: machine(at, setting),
            liar: lie.map(|lie| Liar { lie, consensus, signer, members: setting.members, domain: self.domain }),
            misled: false,
            was_suspended: false,
        })
    }

    /// Starts a node's process.
    ///
    /// # Errors
    /// When the simulation itself has an error. Errors of the product are in [`Program`].
    pub fn start(&self, at: usize) -> anyhow::Result<Process> {
        let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build()?;
        let (to_events, events) = mpsc::channel(EVENTS);
        let deliveries = Arc::default();
        let (peer, peers) = with(|world| {
            let node = &mut world.nodes[at];
            (node.up, node.life, node.next) = (true, node.life + 1, os::now());
            (node.events, node.handle) = (Some(to_events), Some(runtime.handle().clone()));
            node.deliveries = Arc::clone(&deliveries);
            node.seen.clear();
            node.known = 0;
            (node.peer, node.peers.subscribe())
        });
        let program: Arc<Mutex<Program>> = Arc::default();
        let (shared_program, (consensus, signer)) = (program.clone(), self.keys[at].clone());
        let directory = self.directory.join(at.to_string());
        let has_announcements = self.has_announcements;
        if at == 0 {
            let begins = aggregator::StartArgs {
                node: at,
                directory,
                network: self.aggregators_rules(),
                has_announcements,
                chain: self.target_config(at),
                contracts: self.contracts,
                domain: self.domain,
                tuning: Tuning { submission: self.aggregators_submission(), ..Tuning::default() },
                signer,
                events,
                peer,
                peers,
            };
            let starting = async { Ok(Program::Aggregator(Box::new(aggregator::start(begins).await?))) };
            runtime.spawn(begin(at, shared_program, starting));
        } else {
            let config = self.config(at)?;
            if !directory.exists() {
                operator::prepare(&directory, &config, &consensus, self.first_slot - 3)?;
            }
            let begins = operator::StartArgs {
                node: at,
                config,
                has_announcements,
                consensus,
                signer,
                events,
                deliveries,
                peer,
                peers,
            };
            let starting = async { Ok(Program::Operator(Box::new(operator::start(begins).await?))) };
            runtime.spawn(begin(at, shared_program, starting));
        }
        Ok(Process { runtime, program })
    }
}

/// An operator's machine, if its capacity is limited.
fn machine(at: usize, setting: &Setting) -> Option<Machine> {
    let index = at.checked_sub(1)?;
    if let Some(runs) = setting.speeds.get(index) {
        return Some(Machine::new(Speed::per_slot(*runs, setting.slot_seconds, setting.check_percent), 1));
    }
    let speed = if setting.burst.is_some() { Speed::FAST } else { Speed::SLOW };
    setting.slower.get(index).map(|slower| Machine::new(speed, *slower))
}

/// Adopts an announcement that adds the second chain in slot `from`, if there is one.
fn announce_source(network: &NetworkConfig, from: Option<u64>, pin_lag: u64) -> anyhow::Result<()> {
    if let Some(from) = from {
        let change = json!({ "chains": { SOURCE.to_string(): { "pin_lag_seconds": pin_lag } } });
        adopt_founding_chains(network, [TARGET].into());
        network.adopt_changes([(from, serde_json::from_value(change)?)].into());
    }
    Ok(())
}

fn controller(at: usize) -> Address {
    Address::from_word(keccak256(format!("controller {at}")))
}

async fn begin(
    at: usize,
    shared_program: Arc<Mutex<Program>>,
    starting: impl Future<Output = anyhow::Result<Program>> + Send,
) {
    let program = starting.await.unwrap_or_else(|error| {
        // The error's paths contain the process id, so it stays out of the run's digest.
        tracing::error!("{error:#}");
        with(|world| world.checker.note(format_args!("{at} does not start")));
        Program::Failed
    });
    *shared_program.lock() = program;
}
