//! This operator's verdicts on the executors of vaults' workflows, as messages of a round.

use alloy::eips::BlockNumHash;
use alloy::primitives::{Address, B256};
use ditto_chain::{Batcher, RpcError};
use ditto_executor::checks::Records;
use ditto_executor::verdict::{JudgeError, idle};
use ditto_stake::bindings::handler::InternalTaskHandler::IdleExecutor;
use ditto_stake::{Domain, Message, ReadError, finalized_at};

/// Why there are no verdicts in a round.
#[derive(Debug, thiserror::Error)]
pub enum NoVerdicts {
    #[error(transparent)]
    NotFinal(#[from] ReadError),
    #[error(transparent)]
    Judge(#[from] JudgeError),
    #[error(transparent)]
    Handler(#[from] RpcError),
}

/// Judges the executors by the local executor's observations during their turns.
#[derive(Clone)]
pub struct Verdicts {
    pub chain: Batcher,
    /// The `DittoEntryPoint`.
    pub entry_point: Address,
    pub records: Records,
}

impl Verdicts {
    /// The verdicts that the contract does not have at `block`, as of the last block at or before `over_by`.
    ///
    /// # Errors
    /// When there is no answer, or the chain has not finalized so much.
    pub async fn messages(
        &self,
        domain: &Domain,
        block: B256,
        over_by: u64,
        valid_until: u64,
    ) -> Result<Vec<Message>, NoVerdicts> {
        let until = finalized_at(self.chain.rpc(), over_by).await?;
        let until = BlockNumHash { number: until.number, hash: until.hash };
        let mut messages = Vec::new();
        for found in idle(&self.records, &self.chain, self.entry_point, until).await? {
            let message = Message::Idle(IdleExecutor {
                entryPoint: self.entry_point,
                epoch: found.epoch,
                operator: found.operator,
                validUntil: valid_until,
            });
            if !message.is_done(self.chain.rpc(), domain, block).await? {
                tracing::debug!(epoch = found.epoch, operator = %found.operator, "an executor left its turn idle");
                messages.push(message);
            }
        }
        Ok(messages)
    }
}
