//! The operators' state on a target chain, at one block.

use std::collections::{BTreeMap, BTreeSet};

use alloy::primitives::{Address, B256, keccak256};
use alloy::sol_types::SolError;
use ditto_chain::bindings::obls::OBLS;
use ditto_chain::{Anchor, EthCall, Request, Rpc, RpcError, at};

use crate::L1State;
use crate::bindings::handler::InternalTaskHandler::{
    jailedCall, lastBlocksCall, oblsCall, pendingRescueCall, setInForceCall,
};

/// The newest sets whose members can be jailed. With the usual settling time, no older one is within its grace period.
const RECENT_SETS: usize = 16;

/// An operator as it registered on the target chain.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Registration {
    pub controller: Address,
    /// The delegated signer; zero after leaving.
    pub signer: Address,
    /// Neither left nor paused.
    pub active: bool,
    pub jailed: bool,
}

/// A member of the set in force.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Seat {
    pub controller: Address,
    pub signer: Address,
    pub power: u128,
}

/// A set that governance on L1 proposed as the last resort.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Rescue {
    pub hash: B256,
    /// Unix time from which it can be applied.
    pub from: u64,
}

/// The target chain's state that determines the next messages.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ChainState {
    /// The set whose members certify.
    pub in_force: u32,
    /// The number of the next set.
    pub next_set: u32,
    /// A set was committed, and has not settled yet: no other can be committed.
    pub waits: bool,
    /// The members of the set in force, in any order.
    pub members: Vec<Seat>,
    /// Operators on this chain by the hash of their key. Those that never registered are missing.
    pub registrations: BTreeMap<B256, Registration>,
    /// Blocks of L1 that the last set and the last jail list name.
    pub last_blocks: (u64, u64),
    /// The last jail list.
    pub jailed: Vec<Address>,
    /// A barred operator cannot be jailed yet, because the handler is a new power source under notice.
    pub refuses_jailing: bool,
    pub rescue: Option<Rescue>,
}

impl ChainState {
    /// Reads the state at a block with this Unix time, for the operators that L1 names.
    ///
    /// # Errors
    /// When there is no answer.
    pub async fn read(
        chain: &Rpc,
        handler: Address,
        l1: &L1State,
        block: B256,
        timestamp: u64,
    ) -> Result<Self, RpcError> {
        let (obls, in_force, last_blocks, jailed, rescue) = futures::try_join!(
            chain.call(handler, &oblsCall {}, block),
            chain.call(handler, &setInForceCall {}, block),
            chain.call(handler, &lastBlocksCall {}, block),
            chain.call(handler, &jailedCall {}, block),
            chain.call(handler, &pendingRescueCall {}, block),
        )?;
        let last = chain.call(obls, &OBLS::currentSetIdCall {}, block).await?;
        let counts_from = chain.call(obls, &OBLS::countsFromCall { setId: last }, block).await?;
        let keys = l1.stakes.iter().map(|stake| stake.key).chain(l1.barred.iter().copied()).collect();
        let registrations = read_registrations(chain, obls, keys, block).await?;
        let mut barred = l1.barred.iter().filter_map(|key| registrations.get(key));
        let refuses_jailing = match barred.find(|registration| !registration.jailed) {
            Some(free) => refuses_to_jail(chain, obls, handler, free.controller, block).await?,
            None => false,
        };
        Ok(Self {
            in_force,
            next_set: last.saturating_add(1),
            // A withdrawn set never takes effect.
            waits: counts_from > timestamp && counts_from != u64::MAX,
            members: seats(chain, obls, in_force, block).await?,
            registrations,
            last_blocks: (last_blocks.ofSet, last_blocks.ofJailList),
            jailed,
            refuses_jailing,
            rescue: (rescue.from != 0).then_some(Rescue { hash: rescue.rescue, from: rescue.from }),
        })
    }
}

/// Simulates the handler's call. The notice's end does not tell, because up to release 1.0.0-rc.3, OBLS jails before it.
async fn refuses_to_jail(
    chain: &Rpc,
    obls: Address,
    handler: Address,
    controller: Address,
    block: B256,
) -> Result<bool, RpcError> {
    let call = EthCall::function(obls, &OBLS::setJailedCall { controller, jailed: true }).sent_by(handler);
    let request = Request::execute(&call, at(block));
    match chain.ask(request.anchored(Anchor::Hash(block))).await {
        Ok(_) => Ok(false),
        Err(RpcError::Reverted(reason)) if reason.starts_with(&OBLS::PowerSourceUnderNotice::SELECTOR) => Ok(true),
        Err(error) => Err(error),
    }
}

/// The keys for which a bar on L1 matters on this chain: those in the accepted and waiting sets, and in the jail list.
///
/// # Errors
/// When there is no answer.
pub async fn jailable_keys(chain: &Rpc, handler: Address, block: B256) -> Result<BTreeSet<B256>, RpcError> {
    let (obls, in_force, jailed) = futures::try_join!(
        chain.call(handler, &oblsCall {}, block),
        chain.call(handler, &setInForceCall {}, block),
        chain.call(handler, &jailedCall {}, block),
    )?;
    let last = chain.call(obls, &OBLS::currentSetIdCall {}, block).await?;
    let ids: BTreeSet<u32> = (1..=in_force).rev().take(RECENT_SETS).chain([last]).collect();
    let sets = ids.into_iter().map(|id| async move {
        if id < in_force && !chain.call(obls, &OBLS::isAcceptedCall { setId: id }, block).await? {
            return Ok(Vec::new());
        }
        chain.call(obls, &OBLS::membersOfCall { setId: id }, block).await
    });
    let listed = jailed.into_iter().map(|controller| async move {
        chain.call(obls, &OBLS::operatorOfCall { controller }, block).await.map(|operator| operator.member)
    });
    let (sets, listed) =
        futures::try_join!(futures::future::try_join_all(sets), futures::future::try_join_all(listed))?;
    // An operator that has left this chain has its key only in the sets.
    let members = sets.into_iter().flatten().chain(listed).filter(|member| !member.key.is_empty());
    Ok(members.map(|member| keccak256(member.key)).collect())
}

/// The members of a set.
pub(crate) async fn seats(chain: &Rpc, obls: Address, set: u32, block: B256) -> Result<Vec<Seat>, RpcError> {
    let members = chain.call(obls, &OBLS::membersOfCall { setId: set }, block).await?;
    let seat =
        |member: &OBLS::Member| Seat { controller: member.controller, signer: member.signer, power: member.power.to() };
    Ok(members.iter().map(seat).collect())
}

/// The registrations of these keys. Those that never registered are missing.
///
/// # Errors
/// When there is no answer.
pub async fn read_registrations(
    chain: &Rpc,
    obls: Address,
    keys: BTreeSet<B256>,
    block: B256,
) -> Result<BTreeMap<B256, Registration>, RpcError> {
    let read = keys.into_iter().map(|key| async move {
        let controller = chain.call(obls, &OBLS::controllerOfKeyCall { keyHash: key }, block).await?;
        if controller.is_zero() {
            return Ok::<_, RpcError>(None);
        }
        let operator = chain.call(obls, &OBLS::operatorOfCall { controller }, block).await?;
        let registration = Registration {
            controller,
            signer: operator.member.signer,
            active: operator.active,
            jailed: operator.jailed,
        };
        Ok(Some((key, registration)))
    });
    Ok(futures::future::try_join_all(read).await?.into_iter().flatten().collect())
}
