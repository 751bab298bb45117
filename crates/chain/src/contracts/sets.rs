//! Reads operator sets from OBLS.
//!
//! A committed set never changes, so it is read once and cached. The jailed members are read on every lookup, because
//! a jailed operator counts zero in every set. A set's election seed is the hash of a block shortly after the one in
//! which it froze, so no member could know it when joining. A new set takes over once it has settled, after a number
//! of blocks or seconds that exceeds the chain's finality; until then the previous set stays in force. So the pin
//! alone determines the set. Where stake gives power, suspended performers are read from the power source.
//!
//! Most lookups find the same set as the last one, and so make the same calls. These are sent together as routine reads,
//! because the slot waits for the answers.

use std::collections::{BTreeMap, HashMap};
use std::sync::Arc;

use alloy::primitives::{Address, B256, U64};
use alloy::sol_types::SolCall;
use chrono::DateTime;
use ditto_protocol::bls::{KeyError, PublicKey};
use ditto_protocol::operators::{Member, OperatorSet, Settling};
use parking_lot::Mutex;
use serde::Deserialize;

use crate::contracts::bindings::obls::OBLS;
use crate::contracts::bindings::rests::PerformerRests::restingCall;
use crate::contracts::routine::{routine_read, routine_reads};
use crate::wire::reading::ContractCall;
use crate::{Anchor, Answer, Head, Request, Rpc, RpcError};

/// Blocks between the one in which a set froze and the one that seeds its elections.
const SEED_DELAY: u64 = 2;

/// Why there is no operator set.
#[derive(Clone, Debug, thiserror::Error)]
pub enum SetError {
    /// No set was ever committed.
    #[error("OBLS at {obls} has no operator set yet")]
    None { obls: Address },
    /// The first set has not settled yet.
    #[error("operator set {id} has not settled yet: it takes over at {from}")]
    Unsettled {
        id: u32,
        /// The block at which it will have settled.
        from: TakesOver,
    },
    /// A registered key is invalid.
    #[error("operator set {id} holds an invalid key for {controller}: {cause}")]
    Key {
        id: u32,
        /// The controller of the key.
        controller: Address,
        /// What is wrong with it.
        cause: KeyError,
    },
    /// The endpoint did not answer correctly.
    #[error(transparent)]
    Rpc(#[from] RpcError),
}

/// The block or time at which a set takes over.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum TakesOver {
    /// At this block.
    Block(u64),
    /// At the first block with this Unix time or a later one.
    Time(u64),
}

impl TakesOver {
    /// Whether the set is in force at a block.
    #[must_use]
    pub fn by(self, head: &Head) -> bool {
        match self {
            Self::Block(number) => number <= head.number,
            Self::Time(seconds) => seconds <= head.timestamp,
        }
    }
}

impl std::fmt::Display for TakesOver {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match self {
            Self::Block(number) => write!(f, "block {number}"),
            Self::Time(seconds) => {
                let at = i64::try_from(*seconds).ok().and_then(|seconds| DateTime::from_timestamp(seconds, 0));
                match at {
                    Some(at) => write!(f, "{}", at.format("%Y-%m-%d %H:%M:%S UTC")),
                    None => write!(f, "{seconds}"),
                }
            }
        }
    }
}

/// Most consecutive sets that may have been withdrawn.
const MAX_WITHDRAWN: u32 = 4;

#[derive(Debug)]
pub struct SetReader {
    rpc: Arc<Rpc>,
    obls: Address,
    settling: Settling,
    /// The sets that have been read, by id.
    sets: Mutex<HashMap<u32, Arc<OperatorSet>>>,
    /// The times of the blocks with the commits of settled sets.
    committed: Mutex<HashMap<u32, u64>>,
    /// The calls of the last lookup.
    asked: Mutex<Vec<ContractCall>>,
}

/// Calls of OBLS and its power source at one block, with the answers so far.
struct Lookup<'a> {
    reader: &'a SetReader,
    block: B256,
    answers: BTreeMap<ContractCall, Answer>,
    /// The calls that were needed.
    asked: Vec<ContractCall>,
}

impl Lookup<'_> {
    async fn call<C: SolCall>(&mut self, call: &C) -> Result<C::Return, RpcError> {
        self.call_to(self.reader.obls, call).await
    }

    async fn call_to<C: SolCall>(&mut self, to: Address, call: &C) -> Result<C::Return, RpcError> {
        let rpc = &self.reader.rpc;
        let asked: ContractCall = (to, call.abi_encode().into());
        let answer = match self.answers.get(&asked) {
            Some(answer) => answer.clone(),
            None => routine_read(rpc, asked.clone(), self.block).await,
        };
        self.asked.push(asked);
        rpc.returned::<C>(to, answer)
    }

    /// The suspended performers, with the end of each suspension. Empty if the power source is a governance key, or
    /// another contract that governance has named.
    async fn resting(&mut self) -> Result<BTreeMap<Address, u64>, RpcError> {
        let source = self.call(&OBLS::powerSourceCall {}).await?;
        match self.call_to(source, &restingCall {}).await {
            Ok(resting) => Ok(resting.iter().map(|rest| (rest.operator, rest.until)).collect()),
            Err(RpcError::Reverted(_) | RpcError::Shape { .. }) => Ok(BTreeMap::new()),
            Err(error) => Err(error),
        }
    }

    /// Ends the lookup, and remembers its calls for the next one.
    fn end(self) {
        *self.reader.asked.lock() = self.asked;
    }
}

#[derive(Deserialize)]
struct BlockId {
    hash: B256,
    timestamp: U64,
}

impl SetReader {
    /// A reader of the OBLS at this address; sets take over when they have settled ([`ditto_protocol::network::NetworkConfig::settling`]).
    #[must_use]
    pub fn new(rpc: Arc<Rpc>, obls: Address, settling: impl Into<Settling>) -> Self {
        Self {
            rpc,
            obls,
            settling: settling.into(),
            sets: Mutex::default(),
            committed: Mutex::default(),
            asked: Mutex::default(),
        }
    }

    /// Begins a lookup at a block by repeating the calls of the last one.
    async fn lookup(&self, block: B256) -> Lookup<'_> {
        let calls = self.asked.lock().clone();
        let answers = routine_reads(&self.rpc, calls.clone(), block).await;
        Lookup { reader: self, block, answers: calls.into_iter().zip(answers).collect(), asked: Vec::new() }
    }

    /// The set in force at a block, with its suspended performers, and its jailed operators at power zero.
    ///
    /// # Errors
    /// When there is no usable set, or the endpoint did not answer.
    pub async fn current(&self, head: &Head) -> Result<Arc<OperatorSet>, SetError> {
        let mut lookup = self.lookup(head.hash).await;
        let current = self.in_force(&mut lookup, head).await?;
        let resting = lookup.resting().await?;
        lookup.end();
        Ok(with_suspensions(current, &resting))
    }

    async fn in_force(&self, lookup: &mut Lookup<'_>, head: &Head) -> Result<Arc<OperatorSet>, SetError> {
        let found = self.newest_settled(lookup, head).await;
        let is_settling = matches!(found, Err(SetError::Unsettled { .. }));
        metrics::gauge!("ditto_chain_first_set_settling", "chain" => self.rpc.chain().to_string())
            .set(u8::from(is_settling));
        found
    }

    async fn newest_settled(&self, lookup: &mut Lookup<'_>, head: &Head) -> Result<Arc<OperatorSet>, SetError> {
        let mut id = lookup.call(&OBLS::currentSetIdCall {}).await?;
        loop {
            if id == 0 {
                return Err(SetError::None { obls: self.obls });
            }
            let info = lookup.call(&OBLS::setOfCall { setId: id }).await?;
            let from = self.takes_over(id, info.createdAtBlock, head).await?;
            // The set's seed must exist under either rule.
            if from.by(head) && info.createdAtBlock.saturating_add(SEED_DELAY) <= head.number {
                let id = newest_accepted(lookup, id).await?;
                return self.set_in(lookup, id).await;
            }
            if id == 1 {
                return Err(SetError::Unsettled { id, from });
            }
            id -= 1;
        }
    }

    /// The block or time at which the set that was committed in block `committed` takes over, read at a later block. The
    /// result is the same at every block that has the commit.
    ///
    /// # Errors
    /// When the node does not answer.
    pub async fn takes_over(&self, id: u32, committed: u64, head: &Head) -> Result<TakesOver, RpcError> {
        let by_blocks = TakesOver::Block(committed.saturating_add(self.settling.blocks));
        let Some((seconds, since)) = self.settling.seconds else { return Ok(by_blocks) };
        let cached = self.committed.lock().get(&id).copied();
        let at = match cached {
            Some(at) => at,
            None => self
                .rpc
                .ask_for::<BlockId>(Request::block(committed).anchored(Anchor::Hash(head.hash)))
                .await?
                .timestamp
                .to(),
        };
        if at < since {
            return Ok(by_blocks);
        }
        let from = TakesOver::Time(at.saturating_add(seconds));
        if from.by(head) {
            // Until then, the block is not final and may be replaced.
            self.committed.lock().insert(id, at);
        }
        Ok(from)
    }

    /// The sets that a certificate may name at a block: the one in force, and the previous one while the contract
    /// still accepts it. Votes on proposals under the previous set may arrive after the next set came into force.
    ///
    /// # Errors
    /// As [`Self::current`].
    pub async fn accepted(&self, head: &Head) -> Result<(Arc<OperatorSet>, Option<Arc<OperatorSet>>), SetError> {
        let mut lookup = self.lookup(head.hash).await;
        let current = self.in_force(&mut lookup, head).await?;
        let before = current.id.saturating_sub(1);
        let accepted = before > 0 && lookup.call(&OBLS::isAcceptedCall { setId: before }).await?;
        let before = if accepted { Some(self.set_in(&mut lookup, before).await?) } else { None };
        let resting = lookup.resting().await?;
        lookup.end();
        Ok((with_suspensions(current, &resting), before.map(|set| with_suspensions(set, &resting))))
    }

    /// A set by its id.
    ///
    /// # Errors
    /// As [`Self::current`].
    pub async fn set(&self, id: u32, block: B256) -> Result<Arc<OperatorSet>, SetError> {
        let mut lookup = Lookup { reader: self, block, answers: BTreeMap::new(), asked: Vec::new() };
        self.set_in(&mut lookup, id).await
    }

    async fn set_in(&self, lookup: &mut Lookup<'_>, id: u32) -> Result<Arc<OperatorSet>, SetError> {
        if id == 0 {
            return Err(SetError::None { obls: self.obls });
        }
        let cached = self.sets.lock().get(&id).cloned();
        let set = match cached {
            Some(set) => set,
            None => {
                let set = Arc::new(self.read(id, lookup.block).await?);
                self.sets.lock().insert(id, set.clone());
                tracing::info!(set = id, members = set.members.len(), power = set.total_power, "operator set read");
                set
            }
        };
        let jailed = lookup.call(&OBLS::jailedOfCall { setId: id }).await?;
        // One bit per member, in words of 256 bits.
        let is_jailed = |index: usize| jailed.get(index / 256).is_some_and(|word| word.bit(index % 256));
        if !(0..set.members.len()).any(is_jailed) {
            return Ok(set);
        }
        Ok(Arc::new(set.without(is_jailed)))
    }

    async fn read(&self, id: u32, block: B256) -> Result<OperatorSet, SetError> {
        let info = self.rpc.call(self.obls, &OBLS::setOfCall { setId: id }, block).await?;
        let seed_block = info.createdAtBlock.saturating_add(SEED_DELAY);
        let seed: BlockId = self.rpc.ask_for(Request::block(seed_block).anchored(Anchor::Hash(block))).await?;
        let members = self.rpc.call(self.obls, &OBLS::membersOfCall { setId: id }, block).await?;
        let members = members
            .into_iter()
            .map(|member| {
                let key = PublicKey::from_eip2537(&member.key).map_err(|cause| SetError::Key {
                    id,
                    controller: member.controller,
                    cause,
                })?;
                Ok(Member {
                    controller: member.controller,
                    signer: member.signer,
                    power: member.power.to::<u128>(),
                    key,
                })
            })
            .collect::<Result<_, SetError>>()?;
        Ok(OperatorSet::new(id, members, seed.hash).with_randomness(info.randomness))
    }
}

fn with_suspensions(set: Arc<OperatorSet>, resting: &BTreeMap<Address, u64>) -> Arc<OperatorSet> {
    if resting.is_empty() { set } else { Arc::new(set.with_resting(resting)) }
}

/// The newest set up to this one that the contract accepts. If governance withdrew some, or gave sets more time than
/// our number of blocks, the previous one is still in force. If the contract accepts none, this set is returned,
/// because no other would be better.
async fn newest_accepted(lookup: &mut Lookup<'_>, newest: u32) -> Result<u32, SetError> {
    for id in (newest.saturating_sub(MAX_WITHDRAWN).max(1)..=newest).rev() {
        if lookup.call(&OBLS::isAcceptedCall { setId: id }).await? {
            return Ok(id);
        }
    }
    Ok(newest)
}

#[cfg(test)]
mod tests;
