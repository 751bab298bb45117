//! The operators' state on L1, at one block.

use alloy::primitives::{Address, B256};
use ditto_chain::{Rpc, RpcError};

use crate::L1Block;
use crate::bindings::governance::AvsGovernance::{barredCall, operatorsCall, stakesOfCall, termsCall};

/// Operators whose powers are read with one call. Each costs some 100,000 gas for every strategy, and nodes give a call
/// 50 million.
const OPERATORS_PER_CALL: usize = 32;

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
    /// Reads the state of `AvsGovernance` at a block.
    ///
    /// # Errors
    /// When there is no answer.
    pub async fn read(l1: &Rpc, governance: Address, block: L1Block) -> Result<Self, RpcError> {
        let (terms, operators, barred) = futures::try_join!(
            l1.call(governance, &termsCall {}, block.hash),
            l1.call(governance, &operatorsCall {}, block.hash),
            l1.call(governance, &barredCall {}, block.hash),
        )?;
        let mut stakes = Vec::with_capacity(operators.len());
        for some in operators.chunks(OPERATORS_PER_CALL) {
            let call = stakesOfCall { operators_: some.to_vec() };
            let read = l1.call(governance, &call, block.hash).await?;
            stakes.extend(read.iter().map(|stake| Stake { key: stake.keyHash, power: stake.power.to() }));
        }
        let barred = barred.iter().map(|stake| stake.keyHash).collect();
        Ok(Self { block, members: usize::from(terms.members), stakes, barred })
    }
}
