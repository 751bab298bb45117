//! Reads the attention test that governance set.

use std::time::Duration;

use alloy::primitives::{Address, B256};
use ditto_chain::bindings::obls::OBLS::powerSourceCall;
use ditto_chain::{Rpc, RpcError};
use ditto_stake::bindings::handler::InternalTaskHandler::rewardsCall;
use ditto_stake::bindings::treasury::Rewards::{currentEpochCall, epochEndCall, epochSecondsCall, ratesOfCall};
use ditto_stake::rewards::Epochs;

/// A task definition's attention test in the epochs around now. Governance announces changes more than an epoch ahead.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Rule {
    /// The contract that pays operators.
    pub rewards: Address,
    epochs: Epochs,
    /// The number of the epoch before the running one.
    first: u64,
    /// For each epoch from that one on: an operator is silent in one of this many batches.
    attention: [u16; 3],
}

impl Rule {
    /// Reads it at a block; `None` in a network that does not pay its operators.
    ///
    /// # Errors
    /// When there is no answer.
    pub async fn read(rpc: &Rpc, obls: Address, definition: u16, block: B256) -> Result<Option<Self>, RpcError> {
        let source = rpc.call(obls, &powerSourceCall {}, block).await?;
        // Governance's key, or a contract that is not an InternalTaskHandler, names no rewards contract.
        let rewards = match rpc.call(source, &rewardsCall {}, block).await {
            Ok(Address::ZERO) | Err(RpcError::Reverted(_) | RpcError::Shape { .. }) => return Ok(None),
            rewards => rewards?,
        };
        let begin = rpc.call(rewards, &epochEndCall { epoch: 0 }, block).await?;
        let seconds = rpc.call(rewards, &epochSecondsCall {}, block).await?;
        let first = rpc.call(rewards, &currentEpochCall {}, block).await?.saturating_sub(1);
        let mut attention = [0; 3];
        for (epoch, attention) in (first..).zip(&mut attention) {
            let call = ratesOfCall { taskDefinitionId: definition, epoch };
            *attention = rpc.call(rewards, &call, block).await?.attention;
        }
        Ok(Some(Self { rewards, epochs: Epochs { begin, seconds: seconds.into() }, first, attention }))
    }

    /// How long this rule stays valid: a change applies after the end of the next epoch at the earliest.
    #[must_use]
    pub fn known_for(&self) -> Duration {
        Duration::from_secs(self.epochs.seconds)
    }

    /// Whether there is a test in any of these epochs.
    #[must_use]
    pub fn is_on(&self) -> bool {
        self.attention != [0; 3]
    }

    /// The test for a slot that starts at this Unix time: an operator is silent in one of this many batches, or never if
    /// it is 0. Later epochs have the last known value.
    #[must_use]
    pub fn attention(&self, start_seconds: u64) -> u16 {
        let [before, running, next] = self.attention;
        match self.epochs.at(start_seconds).checked_sub(self.first) {
            None => 0,
            Some(0) => before,
            Some(1) => running,
            Some(_) => next,
        }
    }

    /// The epoch of a Unix time.
    #[must_use]
    pub fn epoch(&self, seconds: u64) -> u64 {
        self.epochs.at(seconds)
    }

    /// A test that never changes.
    #[cfg(test)]
    pub(crate) fn always(attention: u16) -> Self {
        Self::new(0, u64::MAX, 0, [attention; 3])
    }

    #[cfg(test)]
    pub(crate) fn new(begin: u64, seconds: u64, first: u64, attention: [u16; 3]) -> Self {
        Self { rewards: Address::ZERO, epochs: Epochs { begin, seconds }, first, attention }
    }
}
