//! Finds governance's recent uses of the powers that the frozen contracts cannot limit: `SECURITY.md`.

use alloy::eips::BlockNumHash;
use alloy::primitives::{Address, B256, U256};
use alloy::sol_types::SolEvent;
use ditto_chain::bindings::obls::OBLS;
use ditto_chain::bindings::validator_module::DittoValidatorModule::predecessorCall;
use ditto_chain::{ContractsConfig, LogFilter, Rpc, RpcError, released};

use super::guarded::NOTICE_SECONDS;
use super::reads::{block_time, call_if_supported, header};

/// The newest sets that are examined. With the usual settling time of a day, a week has half as many.
const MAX_SETS: usize = 16;

/// The uses on a target chain in the last seven days.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct UsedPowers {
    /// The power source was replaced, and an InternalTaskHandler is or may have been that source.
    pub handler_changed: bool,
    /// A set that operators had certified was withdrawn, and not by their own replacement.
    pub set_withdrawn: bool,
    /// This network has begun to succeed another one.
    pub successor_announced: bool,
}

impl UsedPowers {
    /// Reads the contracts' state, so that a change is also seen if it was undone in the same block. `has_stake` says
    /// whether the network announces stake.
    ///
    /// # Errors
    /// When the endpoint does not answer.
    pub async fn read(rpc: &Rpc, contracts: &ContractsConfig, has_stake: bool, hash: B256) -> Result<Self, RpcError> {
        let obls = contracts.obls;
        let head = header(rpc, hash).await?;
        let sets = Sets { rpc, obls, head: BlockNumHash { number: head.number, hash }, now: head.timestamp };
        let source = rpc.call(obls, &OBLS::powerSourceCall {}, hash).await?;
        let has_handler = released(rpc, "InternalTaskHandler", source, hash).await?.is_some();
        let notice_ends = call_if_supported(rpc, obls, OBLS::powerSourceNoticeEndsCall {}, hash).await?;
        let predecessor = call_if_supported(rpc, contracts.validator_module, predecessorCall {}, hash).await?;
        let is_successor = predecessor.is_some_and(|module| !module.is_zero());
        Ok(Self {
            handler_changed: (has_stake || has_handler) && notice_ends > Some(sets.now),
            set_withdrawn: has_handler && sets.has_withdrawn().await?,
            successor_announced: is_successor && sets.recent_block(1).await?.is_some(),
        })
    }
}

struct Sets<'a> {
    rpc: &'a Rpc,
    obls: Address,
    head: BlockNumHash,
    now: u64,
}

impl Sets<'_> {
    /// The block of a set that was committed in the last seven days.
    async fn recent_block(&self, id: u32) -> Result<Option<u64>, RpcError> {
        let set = call_if_supported(self.rpc, self.obls, OBLS::setOfCall { setId: id }, self.head.hash).await?;
        let Some(block) = set.map(|set| set.createdAtBlock) else { return Ok(None) };
        let is_recent = block_time(self.rpc, block).await?.is_some_and(|time| time + NOTICE_SECONDS > self.now);
        Ok(is_recent.then_some(block))
    }

    async fn has_withdrawn(&self) -> Result<bool, RpcError> {
        let newest = self.rpc.call(self.obls, &OBLS::currentSetIdCall {}, self.head.hash).await?;
        for id in (1..=newest).rev().take(MAX_SETS) {
            let from =
                call_if_supported(self.rpc, self.obls, OBLS::countsFromCall { setId: id }, self.head.hash).await?;
            if from != Some(u64::MAX) {
                continue;
            }
            if id == newest {
                return Ok(true);
            }
            let Some(block) = self.recent_block(id + 1).await? else { break };
            if !self.is_replaced_in(id, block).await? {
                return Ok(true);
            }
        }
        Ok(false)
    }

    /// Whether one transaction of this block withdraws a set and commits the next, as the operators' `replaceSet` does.
    async fn is_replaced_in(&self, id: u32, block: u64) -> Result<bool, RpcError> {
        let withdrawn = [OBLS::SetWithdrawn::SIGNATURE_HASH, U256::from(id).into()];
        let committed = [OBLS::SetCommitted::SIGNATURE_HASH, U256::from(id + 1).into()];
        let topics = vec![vec![withdrawn[0], committed[0]]];
        let filter = LogFilter { address: vec![self.obls], topics, from: block, to: block };
        let logs = match self.rpc.logs(self.head, &filter).await {
            Err(RpcError::Node { .. }) => Vec::new(),
            logs => logs?,
        };
        let transaction = |topics: [B256; 2]| logs.iter().find(|log| log.topics() == topics)?.transaction_hash;
        Ok(transaction(withdrawn).is_some_and(|hash| transaction(committed) == Some(hash)))
    }
}
