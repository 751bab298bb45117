//! The operators' state on L1, at one block.

use std::collections::BTreeSet;

use alloy::primitives::{Address, B256};
use ditto_chain::bindings::obls::OBLS::controllerOfKeyCall;
use ditto_chain::{Rpc, RpcError};
use futures::future::try_join_all;

use crate::L1Block;
use crate::bindings::governance::AvsGovernance::{
    barredCall, keyHashOfCall, oblsCall, operatorsCall, stakesOfCall, standingOfCall, termsCall,
};

/// Operators whose powers are read with one call. Each costs some 100,000 gas for every strategy, and nodes give a call
/// 50 million.
const OPERATORS_PER_CALL: usize = 32;
/// `Standing.Barred` in the contract.
const BARRED: u8 = 2;

/// An operator's power, by the key that identifies it on all chains.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Stake {
    /// Hash of the consensus key's 256 bytes.
    pub key: B256,
    pub power: u128,
}

/// The L1 state that determines powers.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct L1State {
    pub block: L1Block,
    /// Most members of a set.
    pub members: usize,
    /// All registered operators, in any order.
    pub stakes: Vec<Stake>,
    /// Keys of operators that are to be jailed, in any order.
    pub barred: Vec<B256>,
}

impl L1State {
    /// Reads the state of `AvsGovernance` at a block, with its whole list of barred operators. Strangers can make that list
    /// too long for an endpoint, so nodes ask only about the operators that they know.
    ///
    /// # Errors
    /// When there is no answer.
    pub async fn read(l1: &Rpc, governance: Address, block: L1Block) -> Result<Self, RpcError> {
        let (state, barred) = futures::try_join!(
            read_registered(l1, governance, block),
            l1.call(governance, &barredCall {}, block.hash)
        )?;
        Ok(Self { barred: barred.iter().map(|stake| stake.keyHash).collect(), ..state })
    }
}

/// The state of the registered operators. [`add_barred`] adds those that have left.
///
/// # Errors
/// When there is no answer.
pub async fn read_registered(l1: &Rpc, governance: Address, block: L1Block) -> Result<L1State, RpcError> {
    let (terms, operators) = futures::try_join!(
        l1.call(governance, &termsCall {}, block.hash),
        l1.call(governance, &operatorsCall {}, block.hash),
    )?;
    let mut state = L1State { block, members: usize::from(terms.members), stakes: Vec::new(), barred: Vec::new() };
    for chunk in operators.chunks(OPERATORS_PER_CALL) {
        let read = l1.call(governance, &stakesOfCall { operators_: chunk.to_vec() }, block.hash).await?;
        state.stakes.extend(read.iter().map(|stake| Stake { key: stake.keyHash, power: stake.power.to() }));
        // A barred operator has no power.
        let powerless = read.iter().filter(|stake| stake.power.is_zero());
        let keys = try_join_all(powerless.map(|stake| barred_key(l1, governance, stake.operator, block.hash))).await?;
        state.barred.extend(keys.into_iter().flatten());
    }
    Ok(state)
}

/// Adds those of these keys whose operators have left, and are barred.
///
/// # Errors
/// When there is no answer.
pub async fn add_barred(
    state: &mut L1State,
    l1: &Rpc,
    governance: Address,
    mut keys: BTreeSet<B256>,
) -> Result<(), RpcError> {
    for stake in &state.stakes {
        keys.remove(&stake.key);
    }
    if keys.is_empty() {
        return Ok(());
    }
    let block = state.block.hash;
    let Some(obls) = crate::reads::none_if_reverted(l1.call(governance, &oblsCall {}, block).await)? else {
        // In the contract of release 0.2, only governance and a quorum can add to the list.
        let barred = l1.call(governance, &barredCall {}, block).await?;
        state.barred.extend(barred.iter().map(|stake| stake.keyHash).filter(|key| keys.contains(key)));
        return Ok(());
    };
    let read = keys.into_iter().map(|key| async move {
        let operator = l1.call(obls, &controllerOfKeyCall { keyHash: key }, block).await?;
        Ok::<_, RpcError>(barred_key(l1, governance, operator, block).await?.filter(|joined| *joined == key))
    });
    state.barred.extend(try_join_all(read).await?.into_iter().flatten());
    Ok(())
}

/// The key with which a barred operator joined.
async fn barred_key(l1: &Rpc, governance: Address, operator: Address, block: B256) -> Result<Option<B256>, RpcError> {
    if l1.call(governance, &standingOfCall { operator }, block).await? != BARRED {
        return Ok(None);
    }
    l1.call(governance, &keyHashOfCall { operator }, block).await.map(Some)
}
