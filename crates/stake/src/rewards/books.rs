//! Reads a chain's certificates, epoch by epoch, and the earnings that are already certified.

use std::sync::Arc;

use alloy::eips::BlockNumHash;
use alloy::primitives::{Address, B256};
use alloy::sol_types::SolEvent;
use ditto_chain::{Batcher, LATEST, LogEntry, LogFilter, Rpc, RpcError, SetReader};
use ditto_protocol::clock::SlotSchedule;
use ditto_protocol::consent::SigningDomain;

use crate::bindings::handler::InternalTaskHandler::RewardsRoot;
use crate::bindings::treasury::Rewards::{EpochCertified, epochEndCall, epochSecondsCall, lastCertifiedCall};
use crate::rewards::certified::event;
use crate::rewards::{Earned, Sums, Tree};
use crate::{L1Block, ReadError};

/// Most epochs in one root. Later ones come with the next, so a network that was not paid for long catches up in steps.
pub(super) const MAX_EPOCHS: u64 = 16;

/// The last certified earnings.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct RewardsState {
    /// 0 before the first.
    pub epoch: u64,
    pub last_block: u64,
    pub sums: Sums,
}

impl RewardsState {
    /// The last epoch whose earnings are certified in full. It is before the root's own epoch while pay is owed.
    ///
    /// # Errors
    /// When there is no answer.
    pub async fn complete_epoch(&self, rpc: &Rpc, epochs: Epochs) -> Result<u64, RpcError> {
        if self.epoch == 0 {
            return Ok(0);
        }
        let first_open = L1Block::read(rpc, self.last_block + 1).await?;
        Ok(self.epoch.min(epochs.at(first_open.timestamp).saturating_sub(1)))
    }
}

/// The next root to certify: all earnings up to an epoch's end.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Certifiable {
    pub root: RewardsRoot,
    pub earned: Vec<Earned>,
}

/// Reads the earnings from a chain's certificates.
#[derive(Clone, Debug)]
pub struct RewardsReader {
    pub chain: Batcher,
    pub sets: Arc<SetReader>,
    /// The AttestationCenter whose certificates are paid.
    pub domain: SigningDomain,
    /// Its slots.
    pub schedule: SlotSchedule,
    /// The contract that pays.
    pub rewards: Address,
}

/// When epochs begin and end, in Unix seconds.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Epochs {
    /// The beginning of epoch 1.
    pub begin: u64,
    pub seconds: u64,
}

impl Epochs {
    /// The epoch at a Unix time; 0 before the first.
    #[must_use]
    pub fn at(&self, seconds: u64) -> u64 {
        seconds.checked_sub(self.begin).map_or(0, |since| since / self.seconds.max(1) + 1)
    }

    /// The first second after an epoch.
    #[must_use]
    pub fn end(&self, epoch: u64) -> u64 {
        self.begin + epoch * self.seconds
    }

    /// The last second of an epoch.
    #[must_use]
    pub fn last_second(&self, epoch: u64) -> u64 {
        self.end(epoch).saturating_sub(1)
    }
}

impl RewardsReader {
    /// The currently certified earnings.
    ///
    /// # Errors
    /// When there is no answer, or the event does not match the contract's state.
    pub async fn standing(&self) -> Result<RewardsState, ReadError> {
        self.standing_at(self.latest().await?).await
    }

    /// The certified earnings at a recent block. All operators read the same result for that block.
    ///
    /// # Errors
    /// As [`Self::standing`].
    pub async fn standing_at(&self, now: BlockNumHash) -> Result<RewardsState, ReadError> {
        let last = self.chain.rpc().call(self.rewards, &lastCertifiedCall {}, now.hash).await?;
        if last.epoch == 0 {
            return Ok(RewardsState { last_block: last.lastBlock, ..RewardsState::default() });
        }
        let logs = self.logs(&[EpochCertified::SIGNATURE_HASH], last.inBlock, last.inBlock, now).await?;
        let certified = logs.iter().filter_map(event::<EpochCertified>).find(|event| event.epoch == last.epoch);
        let earned: Vec<Earned> = certified.iter().flat_map(|event| &event.earned).map(Earned::from).collect();
        if Tree::new(&earned).root() != last.root {
            return Err(ReadError::Earnings { epoch: last.epoch });
        }
        Ok(RewardsState { epoch: last.epoch, last_block: last.lastBlock, sums: earned.into_iter().collect() })
    }

    /// When the contract's epochs begin and end.
    ///
    /// # Errors
    /// When there is no answer.
    pub async fn epochs(&self) -> Result<Epochs, RpcError> {
        let rpc = self.chain.rpc();
        let now = self.latest().await?.hash;
        let begin = rpc.call(self.rewards, &epochEndCall { epoch: 0 }, now).await?;
        let seconds = rpc.call(self.rewards, &epochSecondsCall {}, now).await?;
        Ok(Epochs { begin, seconds: seconds.into() })
    }

    /// The last certifiable epoch that was over at a Unix time; `None` when it is already certified.
    ///
    /// # Errors
    /// When there is no answer.
    pub async fn due(&self, over_by: u64) -> Result<Option<u64>, RpcError> {
        let now = self.latest().await?.hash;
        let certified = self.chain.rpc().call(self.rewards, &lastCertifiedCall {}, now).await?.epoch;
        let last = last_due(self.epochs().await?, over_by, certified);
        Ok((last > certified).then_some(last))
    }

    /// The latest block. The values read at it are fixed since the epoch's end, and nodes do not keep old states.
    pub(crate) async fn latest(&self) -> Result<BlockNumHash, RpcError> {
        Ok(self.chain.rpc().header(LATEST).await?.num_hash())
    }

    /// Logs of the contracts that decide on earnings, on the chain that ends in `anchor`.
    pub(super) async fn logs(
        &self,
        events: &[B256],
        from: u64,
        to: u64,
        anchor: BlockNumHash,
    ) -> Result<Vec<LogEntry>, RpcError> {
        let address = vec![self.domain.attestation_center, self.rewards];
        self.chain.logs(anchor, &LogFilter { address, topics: vec![events.to_vec()], from, to }).await
    }
}

/// The last epoch of the next root.
pub(crate) fn last_due(epochs: Epochs, over_by: u64, certified: u64) -> u64 {
    epochs.at(over_by).saturating_sub(1).min(certified + MAX_EPOCHS)
}
