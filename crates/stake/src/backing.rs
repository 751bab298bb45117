//! Limits power to stake that stays and can be slashed.
//!
//! - Stake counts with the lower of its amounts in two consecutive blocks.
//! - A waiting set that loses much of its stake is replaced before it takes effect.

use std::collections::{BTreeMap, BTreeSet};

use alloy::primitives::{Address, B256};
use ditto_chain::bindings::obls::OBLS;
use ditto_chain::{Rpc, RpcError};

use crate::plan::{members, set_message};
use crate::target::seats;
use crate::{ChainState, L1Block, L1State, Message, Seat, follows, plan};

/// A waiting set is replaced once it has lost one in this many of its power. A replacement waits again and raises no
/// power.
const LOSS_TO_REPLACE: u128 = 10;

/// The target chain's sets whose power must be backed by stake, at one block.
#[derive(Clone, Debug)]
pub struct Backing<'a> {
    chain: &'a ChainState,
    valid_until: u64,
    /// The members of a waiting set that a message can still replace.
    replaceable: Option<Vec<Seat>>,
}

impl<'a> Backing<'a> {
    /// Reads the sets at the block of `chain`. `valid_until` is as in [`plan()`].
    ///
    /// # Errors
    /// When there is no answer.
    pub async fn read(
        target: &Rpc,
        obls: Address,
        chain: &'a ChainState,
        block: B256,
        valid_until: u64,
    ) -> Result<Self, RpcError> {
        let counts_from = |id: u32| async move { target.call(obls, &OBLS::countsFromCall { setId: id }, block).await };
        let mut replaceable = None;
        if chain.waits {
            let id = chain.next_set.saturating_sub(1);
            // The contract refuses to replace a set that follows a withdrawn one.
            let is_first = id.saturating_sub(1) == chain.in_force;
            if is_first && counts_from(id).await? > valid_until {
                replaceable = Some(seats(target, obls, id, block).await?);
            }
        }
        Ok(Self { chain, valid_until, replaceable })
    }

    /// The part of L1's state that gives power on this chain.
    ///
    /// # Errors
    /// When L1 does not answer.
    pub async fn at_risk(&self, l1: &Rpc, governance: Address, state: &L1State) -> Result<L1State, RpcError> {
        let mut state = state.clone();
        // Reading stake is expensive, and matters only for a new set.
        if !self.chain.waits && (!follows(&state, self.chain) || self.chain.rescue.is_some()) {
            let parent = L1Block::read(l1, state.block.number.saturating_sub(1)).await?;
            let before = crate::l1::read_registered(l1, governance, parent).await?.stakes;
            let before: BTreeMap<_, _> = before.iter().map(|stake| (stake.key, stake.power)).collect();
            for stake in &mut state.stakes {
                stake.power = stake.power.min(before.get(&stake.key).copied().unwrap_or_default());
            }
        }
        Ok(state)
    }

    /// The messages of [`plan()`] for the result of [`Self::at_risk`], and a replacement for the waiting set if it needs one.
    #[must_use]
    pub fn plan(&self, l1: &L1State) -> Vec<Message> {
        let mut messages = plan(l1, self.chain, self.valid_until);
        messages.extend(self.replacement(l1));
        messages
    }

    fn replacement(&self, l1: &L1State) -> Option<Message> {
        let waiting = self.replaceable.as_ref()?;
        let controller = |key: &B256| self.chain.registrations.get(key).map(|registration| registration.controller);
        let staked: BTreeMap<_, _> =
            l1.stakes.iter().filter_map(|stake| Some((controller(&stake.key)?, stake.power))).collect();
        // Jailing takes their power sooner.
        let barred: BTreeSet<_> = l1.barred.iter().filter_map(controller).collect();
        let loss = |seat: &Seat| seat.power.saturating_sub(staked.get(&seat.controller).copied().unwrap_or_default());
        let lost: u128 = waiting.iter().filter(|seat| !barred.contains(&seat.controller)).map(loss).sum();
        if lost * LOSS_TO_REPLACE < power(waiting) {
            return None;
        }
        // The stake that left may have displaced members of the set in force.
        let lowered = members(l1, self.chain).into_iter().filter_map(|seat| {
            let before = waiting.iter().chain(&self.chain.members).find(|other| other.controller == seat.controller)?;
            Some(Seat { power: seat.power.min(before.power), ..seat })
        });
        set_message(&lowered.collect::<Vec<_>>(), l1, self.chain, self.valid_until).map(Message::Replace)
    }
}

/// Powers have 96 bits, so their sum cannot overflow.
fn power<'a>(seats: impl IntoIterator<Item = &'a Seat>) -> u128 {
    seats.into_iter().map(|seat| seat.power).sum()
}
