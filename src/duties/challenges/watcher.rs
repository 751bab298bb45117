//! Sends proofs automatically, if the configuration enables that.

use std::collections::HashMap;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::{Duration, Instant};

use alloy::primitives::{B256, U256};
use alloy::signers::local::PrivateKeySigner;
use ditto_chain::{ContractsConfig, Rpc, SetError};
use ditto_settlement::evidence;
use ditto_settlement::tx::Account;
use tokio_util::sync::CancellationToken;

use super::{Answer, Challenger, files};
use crate::transactions::ContractView;
use ditto_tx::sender::Intent;

/// Longest interval between two scans of the directory.
const CHECK_INTERVAL: Duration = Duration::from_secs(20);
/// Pause after a failure. Meanwhile another operator may have sent the proof.
const RETRY_DELAY: Duration = Duration::from_secs(600);

/// Challenges operators that this node has seen contradict themselves.
pub struct Watcher {
    /// The target chain.
    pub chain: Arc<Rpc>,
    pub contracts: ContractsConfig,
    pub state_dir: PathBuf,
    /// Delay between one challenger and the next, because only the first one convicts.
    pub step: Duration,
    /// The delegated signer, which pays.
    pub signer: PrivateKeySigner,
    /// Assigns its nonces, if other parts of the process send with it.
    pub account: Option<Arc<Account>>,
}

/// When it is this operator's turn to send a file's proof; `None` when there is nothing more to do.
type SendTimes = HashMap<PathBuf, Option<Instant>>;

impl Watcher {
    /// Looks for new records, until `stop`.
    pub async fn follow(self, stop: CancellationToken) {
        let mut turns = SendTimes::new();
        loop {
            if let Err(error) = self.poll(&mut turns).await {
                tracing::debug!("cannot ask for convictions; trying again: {error:#}");
            }
            tokio::select! {
                () = stop.cancelled() => return,
                () = tokio::time::sleep(self.step.min(CHECK_INTERVAL)) => {}
            }
        }
    }

    async fn poll(&self, turns: &mut SendTimes) -> anyhow::Result<()> {
        let now = Instant::now();
        let is_due = |path: &PathBuf| turns.get(path).is_none_or(|turn| turn.is_some_and(|turn| turn <= now));
        let due: Vec<PathBuf> = files(&self.state_dir).into_iter().filter(is_due).collect();
        if due.is_empty() {
            return Ok(());
        }
        let block = ContractView::now(self.chain.clone(), self.contracts.obls).await?.block();
        let Some(challenger) = Challenger::find(self.chain.clone(), self.contracts, block).await? else {
            return Ok(());
        };
        for path in due {
            let next = self.challenge(&challenger, &path, turns.contains_key(&path), block).await;
            let next = next.unwrap_or_else(|error| {
                tracing::debug!(file = %path.display(), "cannot judge a record yet: {error:#}");
                Some(Instant::now() + self.step)
            });
            turns.insert(path, next);
        }
        Ok(())
    }

    /// Sends a file's proof, if it is this operator's turn. Returns when to check the file again.
    async fn challenge(
        &self,
        challenger: &Challenger,
        path: &Path,
        waited: bool,
        block: B256,
    ) -> Result<Option<Instant>, SetError> {
        let record = evidence::read(path);
        let Some(evidence) = record.evidence.ok().filter(|_| record.proven.is_ok()) else { return Ok(None) };
        let Answer::Convicts(call) = challenger.ask(&evidence, block).await? else { return Ok(None) };
        let Some(rank) = challenger.rank(&evidence, self.signer.address(), block).await? else { return Ok(None) };
        if rank > 0 && !waited {
            let wait = self.step.saturating_mul(u32::try_from(rank).unwrap_or(u32::MAX));
            return Ok(Some(Instant::now() + wait));
        }
        let what = format!("prove that {} contradicted itself in slot {}", evidence.operator, evidence.slot);
        let intent = Intent { what, to: challenger.manager, value: U256::ZERO, data: call.into() };
        match self.send(&intent).await {
            Ok(transaction) => {
                tracing::warn!(operator = %evidence.operator, slot = evidence.slot, %transaction, "an operator is convicted");
                Ok(None)
            }
            Err(error) => {
                tracing::warn!("cannot {}: {error:#}", intent.what);
                Ok(Some(Instant::now() + RETRY_DELAY))
            }
        }
    }

    async fn send(&self, intent: &Intent) -> anyhow::Result<B256> {
        let place = ContractView::of(self.chain.clone(), intent.to, "ChallengeManager").await?;
        let sender = place.sender(self.signer.clone()).await?.sharing(self.account.clone());
        let gas = sender.estimate(intent).await?;
        Ok(sender.send(intent, gas).await?.transaction_hash)
    }
}
