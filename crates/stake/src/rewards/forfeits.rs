//! Governance's choice that an executor loses its earnings in an epoch in which it is certified idle.
//!
//! Operators must agree on the choice for every past epoch. `Rewards` keeps such a history for the rates of each task
//! definition, with notice of every change. So the choice is stored as the rates of a reserved definition.

use std::collections::BTreeSet;

use alloy::eips::BlockNumHash;
use alloy::primitives::{Address, B256};
use alloy::sol_types::SolEvent;
use ditto_chain::LogFilter;

use super::certified::event;
use super::{Epochs, RewardsReader};
use crate::bindings::handler::InternalTaskHandler::ExecutorIdle;
use crate::bindings::treasury::Rewards::{Rates, handlerCall, ratesOfCall};
use crate::{ReadError, finalized_at};

/// The task definition whose rates hold the choice.
pub const FORFEITS_DEFINITION: u16 = u16::MAX;
/// The performer's rate in wei that enables forfeits, if the other two are zero. No real rates look like this.
pub const FORFEITS_RATE: u64 = 1;

impl RewardsReader {
    /// The operators that lose their earnings of the epoch that ends with the block `end`. `now` is a later block.
    pub(super) async fn forfeits(
        &self,
        epochs: Epochs,
        epoch: u64,
        end: BlockNumHash,
        now: B256,
    ) -> Result<BTreeSet<Address>, ReadError> {
        let rpc = self.chain.rpc();
        let choice = rpc.call(self.rewards, &ratesOfCall { taskDefinitionId: FORFEITS_DEFINITION, epoch }, now).await?;
        if choice.rates != (Rates { performer: FORFEITS_RATE, attesters: 0, aggregator: 0 }) {
            return Ok(BTreeSet::new());
        }
        // The whole epoch, even if a part of it is certified already.
        let from = finalized_at(rpc, epochs.last_second(epoch - 1)).await?.number + 1;
        ditto_chain::require_logs(rpc, from, self.latest().await?.number).await?;
        let handler = rpc.call(self.rewards, &handlerCall {}, now).await?;
        let topics = vec![vec![ExecutorIdle::SIGNATURE_HASH]];
        let verdicts =
            self.chain.logs(end, &LogFilter { address: vec![handler], topics, from, to: end.number }).await?;
        Ok(verdicts.iter().filter_map(event::<ExecutorIdle>).map(|verdict| verdict.operator).collect())
    }
}
