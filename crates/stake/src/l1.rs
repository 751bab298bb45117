//! The operators' state on L1, at one block.

use std::collections::BTreeSet;

use alloy::primitives::{Address, B256};
use ditto_chain::bindings::obls::OBLS::controllerOfKeyCall;
use ditto_chain::{Rpc, RpcError};
use futures::future::try_join_all;

use crate::L1Block;
use crate::bindings::governance::AvsGovernance::{
    keyHashOfCall, oblsCall, operatorsCall, stakesOfCall, standingOfCall, termsCall,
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

/// Adds those of these keys whose operators have left, and are barred. Strangers can make the contract's whole list of
/// barred operators too long for an endpoint.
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
    let obls = l1.call(governance, &oblsCall {}, block).await?;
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
