//! A simulated chain: blocks with their states, a pool of transactions, reorganisations.
//!
//! This module repeats the behaviour of Ditto's contracts, accounts and the EntryPoint as far as the network can
//! observe it. Other tests cover the real contracts. Here, they are the network's environment, and check what it
//! submits.

mod announcement;
mod calls;
mod electorate;
pub mod exchange;
mod fill;
mod market;
mod mixing;
mod node;
mod operation;
mod pool;
mod sequence;
mod state;
mod storage;
mod submit;
pub mod token;
mod watched;

use std::collections::BTreeMap;
use std::rc::Rc;
use std::sync::Arc;

use alloy::primitives::{Address, B256, Bytes, LogData, U256, keccak256};
use ditto_chain::ContractsConfig;
use ditto_chain::bindings::registry::WorkflowRegistry::Workflow;
use ditto_protocol::bls::PublicKey;
use ditto_protocol::consent::SigningDomain;
use ditto_protocol::network::NetworkConfig;

use self::fill::Filled;

pub use announcement::{Announcement, Postponement, TipChange};
pub use market::{Demand, Market};
pub use mixing::{Mixing, Reads};
pub use node::{LogFaults, View};
pub use pool::Key;
pub use state::{Executed, State};
pub use submit::{Certificate, REVERTS};
pub use watched::{BELL, GAUGE, SELECTIVE, SPONSOR, SPONSORS, rings};

/// The usual age in seconds from which an endpoint reports a block as finalized.
pub const FINALITY: u64 = 4;
/// The chain on which workflows execute.
pub const TARGET: u64 = 31_337;
/// Another chain, which workflows can only read. Polygon's id gives it the shortest default wait.
pub const SOURCE: u64 = 137;
/// That wait, in seconds.
pub const SOURCE_WAIT: u64 = 30;
/// The address of the workflows' registry.
pub const REGISTRY: Address = Address::repeat_byte(0x4e);
/// The least balance of an account, in wei.
const HELD: U256 = U256::from_limbs([0, 100, 0, 0]);
/// The amount that lying nodes add to a balance: more than any real balance.
const LIE: U256 = U256::from_limbs([1_000, 0, 0, 0]);

/// The values that stay the same for the chain's life.
pub struct Terms {
    /// The network's rules.
    pub network: NetworkConfig,
    /// The contracts' addresses.
    pub contracts: ContractsConfig,
    /// The signing domain.
    pub domain: SigningDomain,
    /// Seconds from a slot's start until operators may submit instead of the aggregator.
    pub deadline: u32,
    /// Seconds for which a set is accepted after the next one was committed.
    pub grace: u64,
    /// The published contents, by hash.
    pub contents: BTreeMap<B256, Bytes>,
    /// The hash of a session key's policy.
    pub policy: fn(Address) -> B256,
    /// The seats of a slot's committee; 0 if all members vote.
    pub seats: u16,
    /// Seconds between a slot's start and the latest time of the block at which operators read the chain.
    pub pin_lag: u64,
    /// The age in seconds from which an endpoint reports a block as finalized.
    pub finality: u64,
    /// Whether the module is that of release 1.0.0-rc.3, which has no `DailyBudgets`.
    pub has_earlier_module: bool,
}

/// A member of an operator set.
#[derive(Clone, Debug)]
pub struct Member {
    /// The operator's controller.
    pub controller: Address,
    /// The delegated signer.
    pub signer: Address,
    /// Voting power.
    pub power: u64,
    /// The consensus key.
    pub key: PublicKey,
}

/// The actions of governance and of authors.
#[derive(Clone, Debug)]
pub enum AdminAction {
    /// Publishes a workflow under this id.
    Publish(u64, Box<Workflow>),
    /// Cancels a workflow.
    Cancel(u64),
    /// Announces the network's first text, which ends with these lines. It may name a first slot of the next edition that
    /// is postponed later.
    Found(String, Option<u64>),
    /// Postpones or withdraws the next edition.
    Postpone(Postponement),
    /// Announces a change of the rules.
    ChangeTip(TipChange),
    /// Commits the next operator set.
    Commit(Vec<Member>),
    /// Jails the operator with this controller, or releases it.
    Jail(Address, bool),
    /// Suspends the performer with this controller until a Unix second.
    Suspend(Address, u64),
    /// Emits the bell's event with this topic and number.
    Ring(u64, u64),
    /// Closes an account's session, or opens it.
    Pause(Address, bool),
    /// Empties an account's deposit, or refills it.
    Drain(Address, bool),
    /// Changes what the token does for an account.
    Token(Address, token::Change),
    /// Announces the curator's next release: the hashes of its code and policy, and its `max_value`.
    Announce([B256; 2], u64),
    /// Withdraws the curator's last release.
    Withdraw,
    /// Writes a log that no workflow watches.
    Traffic,
    /// Changes nothing: tells the model what the author of a name means by the actions beside it.
    Record(u64, ditto_model::Action),
    /// Executes an account's workflow for a slot before the run.
    PastOperation(Address, u64, u64),
    /// Logs the cursor of such an operation, as the module does for a workflow with events.
    PastCursor(Address, u64, u64),
    /// Ends the batch of those operations.
    PastBatch(u64),
}

/// A transaction. Its sender pays for it.
#[derive(Clone, Debug)]
pub struct Transaction {
    /// Its hash.
    pub hash: B256,
    /// Its sender.
    pub from: Address,
    /// Its nonce.
    pub nonce: u64,
    /// The called contract.
    pub to: Address,
    /// The call data.
    pub data: Bytes,
    /// The highest fee, in wei per gas.
    pub max_fee: u128,
    /// The highest tip, in wei per gas.
    pub priority_fee: u128,
    /// Its gas limit.
    pub gas: u64,
}

/// A log.
#[derive(Clone, Debug)]
pub struct Log {
    /// The contract that wrote it.
    pub address: Address,
    /// Its topics and data.
    pub data: LogData,
    /// Its transaction.
    pub transaction: B256,
}

/// The result of a transaction.
#[derive(Clone, Debug)]
pub struct Receipt {
    /// The transaction.
    pub transaction: Transaction,
    /// Whether it succeeded.
    pub ok: bool,
    /// The index of its first log in the block, and the number of its logs.
    pub logs: (usize, usize),
    /// The gas that it used.
    pub gas_used: u64,
    /// The price that it paid, in wei per gas.
    pub gas_price: u128,
    /// The payments of its operations, in wei.
    pub earned: u128,
}

/// A block, with the state after it.
#[derive(Clone, Debug)]
pub struct Block {
    /// Its number.
    pub number: u64,
    /// Its hash.
    pub hash: B256,
    /// Its parent's hash.
    pub parent: B256,
    /// Unix time, in seconds.
    pub time: u64,
    /// The base fee, in wei per gas.
    pub base_fee: u128,
    /// Its gas limit.
    pub gas_limit: u64,
    /// The gas that it used, by tip.
    pub demand: Vec<Demand>,
    /// The actions in this block that are not transactions.
    pub actions: Vec<AdminAction>,
    /// Its transactions.
    pub receipts: Vec<Receipt>,
    /// All logs.
    pub logs: Vec<Log>,
    /// The state after the block.
    pub state: Arc<State>,
    /// Its header, as endpoints return it.
    pub header: Rc<str>,
}

/// The chain.
pub struct Chain {
    /// The constant values.
    pub terms: Terms,
    /// The canonical blocks, by number.
    pub blocks: Vec<Block>,
    /// The blocks that reorganisations have replaced, each with the simulation's time of that.
    pub replaced: Vec<(u64, Block)>,
    /// The senders and the hashes of the pins of the batches that endpoints were sent since this was last taken.
    pub received: Vec<(Address, B256)>,
    /// Whether the gauge stays at its highest value.
    pub is_steady: bool,
    /// The transactions that wait for a block.
    pub pool: Vec<Transaction>,
    /// The actions of the next block.
    pub actions: Vec<AdminAction>,
    /// The base fee of the next blocks, in wei per gas.
    pub base_fee: u128,
    /// The competition for blocks.
    pub market: Market,
    /// The number of reorganisations, so that blocks of two forks differ.
    pub fork: u64,
    /// The certificates that the contract has checked, with the results.
    certificates: BTreeMap<B256, Option<Certificate>>,
    /// The signers of proposals, by digest and signature.
    performers: BTreeMap<(B256, Bytes), Option<Address>>,
    /// The answers to requests about blocks by their hashes, by method and parameters.
    answers: BTreeMap<String, BTreeMap<String, Rc<str>>>,
}

/// The first block.
fn genesis(chain: u64, time: u64, state: State) -> Block {
    let block = Block {
        number: 0,
        hash: B256::ZERO,
        parent: B256::ZERO,
        time,
        base_fee: 1,
        gas_limit: Market::default().block_gas,
        demand: Vec::new(),
        actions: Vec::new(),
        receipts: Vec::new(),
        logs: Vec::new(),
        state: Arc::new(state),
        header: Rc::default(),
    };
    node::sealed(block, keccak256(chain.to_be_bytes()))
}

impl Chain {
    /// Creates a chain with one block.
    #[must_use]
    pub fn new(terms: Terms, time: u64, state: State) -> Self {
        let blocks = vec![genesis(terms.network.target_chain, time, state)];
        let (pool, actions, certificates, performers, answers) = Default::default();
        Self {
            terms,
            blocks,
            replaced: Vec::new(),
            received: Vec::new(),
            is_steady: false,
            pool,
            actions,
            base_fee: 1_000_000_000,
            market: Market::default(),
            fork: 0,
            certificates,
            performers,
            answers,
        }
    }

    /// The latest block.
    #[must_use]
    pub fn latest(&self) -> &Block {
        // The first block always exists.
        &self.blocks[self.blocks.len() - 1]
    }

    /// The block at which operators read this chain in a slot.
    #[must_use]
    pub fn pin(&self, slot: u64) -> &Block {
        let until = self.pin_time(slot);
        self.blocks.iter().rev().find(|block| block.time <= until).unwrap_or(&self.blocks[0])
    }

    /// The latest time of a slot's pin.
    #[must_use]
    pub fn pin_time(&self, slot: u64) -> u64 {
        self.terms.network.schedule().start_seconds(slot).saturating_sub(self.terms.pin_lag)
    }

    /// A slot's pin on every fork so far. Blocks with the same number have the same time.
    pub fn pins(&self, slot: u64) -> impl Iterator<Item = &Block> {
        let pin = self.pin(slot);
        self.replaced.iter().map(|(_, block)| block).filter(|block| block.number == pin.number).chain([pin])
    }

    /// A mined publication, with the time of its block.
    #[must_use]
    pub fn publication(&self, id: u64) -> Option<(u64, &Workflow)> {
        self.blocks.iter().find_map(|block| {
            block.actions.iter().find_map(|action| match action {
                AdminAction::Publish(published, workflow) if *published == id => Some((block.time, &**workflow)),
                _ => None,
            })
        })
    }

    /// Mines a block of the waiting transactions, in the order of their nonces. Of two with the same nonce, the one
    /// with the higher fee comes first.
    pub fn mine(&mut self, time: u64) {
        let last = self.latest();
        let (number, parent, mut state) = (last.number + 1, last.hash, State::clone(&last.state));
        let randomness = keccak256(
            [parent.as_slice(), &number.to_be_bytes(), &time.to_be_bytes(), &self.fork.to_be_bytes()].concat(),
        );
        let mut logs = Vec::new();
        state.gauge = if self.is_steady { u64::from(u8::MAX) } else { watched::gauge(time, self.fork) };
        let actions = std::mem::take(&mut self.actions);
        for action in &actions {
            logs.extend(state.carry_out(&self.terms, action, number, time, randomness));
        }
        let Filled { logs, receipts, demand, waiting } = self.fill(&mut state, logs, (number, time));
        self.pool = waiting;
        self.market.note_held_up(&self.pool, &demand, self.base_fee, time);
        state.exchange = exchange::Exchange::default();
        let state = Arc::new(state);
        let (base_fee, hash, header) = (self.base_fee, B256::ZERO, Rc::default());
        let (gas_limit, demand) = (self.market.block_gas, self.market.fill(demand));
        let block =
            Block { number, hash, parent, time, base_fee, gas_limit, demand, actions, receipts, logs, state, header };
        self.blocks.push(node::sealed(block, randomness));
    }

    /// Replaces the last blocks by as many new ones with the same times. Their transactions return to the pool and their
    /// events move to another block, unless both are `lost`.
    pub fn reorganise(&mut self, depth: usize, lost: bool) {
        self.replace(depth, lost, |_| {});
    }

    /// Reorganises so that two consecutive publications have each other's id, if one of the last blocks has both.
    pub fn swap_publications(&mut self, ids: [u64; 2], depth: usize) -> bool {
        let place = |actions: &[AdminAction], id| {
            actions.iter().position(|action| matches!(action, AdminAction::Publish(own, _) if *own == id))
        };
        let has_both = |block: &Block| ids.iter().all(|id| place(&block.actions, *id).is_some());
        if !self.blocks.iter().rev().take(depth).any(has_both) {
            return false;
        }
        self.replace(depth, false, |actions| {
            let [Some(one), Some(other)] = ids.map(|id| place(actions, id)) else { return };
            actions.swap(one, other);
            for action in actions {
                if let AdminAction::Publish(id, _) | AdminAction::Record(_, ditto_model::Action::Publish { id, .. }) =
                    action
                    && ids.contains(id)
                {
                    *id = ids[usize::from(*id == ids[0])];
                }
            }
        });
        true
    }

    /// As [`Self::reorganise`], with a change to each block's actions.
    fn replace(&mut self, depth: usize, lost: bool, change: impl Fn(&mut [AdminAction])) {
        self.fork += 1;
        let keep = self.blocks.len().saturating_sub(depth).max(1);
        let gone = self.blocks.split_off(keep);
        self.replaced.extend(gone.iter().map(|block| (crate::os::now(), block.clone())));
        let (mut waiting, mut next) = (std::mem::take(&mut self.pool), std::mem::take(&mut self.actions));
        let (mut blocks, mut rings) = (Vec::new(), Vec::new());
        for mut block in gone {
            rings.extend(
                block.actions.extract_if(.., |action| matches!(action, AdminAction::Ring(..))).filter(|_| !lost),
            );
            waiting.extend(block.receipts.into_iter().map(|receipt| receipt.transaction).filter(|_| !lost));
            change(&mut block.actions);
            blocks.push((block.time, block.actions));
        }
        match blocks.first_mut().filter(|_| self.fork % 2 == 1) {
            Some((_, first)) => first.extend(rings),
            None => drop(next.splice(..0, rings)),
        }
        for (time, actions) in blocks {
            self.actions = actions;
            self.mine(time);
            // The first new block has no transactions, so that they move to other blocks.
            self.pool.append(&mut waiting);
        }
        self.actions = next;
    }

    /// An account's balance at a block, as scripts read it. It differs in every block.
    #[must_use]
    pub fn balance(block: &Block, account: Address) -> U256 {
        let digest = keccak256([block.hash.as_slice(), account.as_slice()].concat());
        HELD + U256::from(digest[0])
    }

    /// Whether a balance, as JSON, comes from the chain and not from a lying node.
    #[must_use]
    pub fn is_true_balance(balance: &str) -> bool {
        serde_json::from_str::<U256>(balance).is_ok_and(|balance| balance < HELD + LIE)
    }
}
