//! Sends proofs automatically, if the configuration enables that.

use std::collections::HashMap;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::{Duration, Instant};

use alloy::primitives::{Address, B256, Bytes, U256};
use ditto_chain::bindings::obls::OBLS::controllerOfCall;
use ditto_chain::{ContractsConfig, Rpc, RpcError, SetReader};
use ditto_settlement::evidence::{self, Evidence};
use ditto_settlement::tx::Account;
use ditto_stake::convictions::ProofStatus;
use ditto_tx::Signer;
use tokio_util::sync::CancellationToken;

use super::{Answer, Challenger, SlasherClient, files, proof};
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
    pub slasher: SlasherClient,
    pub state_dir: PathBuf,
    /// Delay between one challenger and the next, because only the first one convicts.
    pub step: Duration,
    /// The delegated signer, which pays.
    pub signer: Signer,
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
        for path in due {
            let next = self.challenge(&path, turns.contains_key(&path), block).await;
            let next = next.unwrap_or_else(|error| {
                tracing::debug!(file = %path.display(), "cannot judge a record yet: {error:#}");
                Some(Instant::now() + self.step)
            });
            turns.insert(path, next);
        }
        Ok(())
    }

    /// Sends a file's proof, if it is this operator's turn. Returns when to check the file again.
    async fn challenge(&self, path: &Path, waited: bool, block: B256) -> anyhow::Result<Option<Instant>> {
        let record = evidence::read(path);
        let Some(evidence) = record.evidence.ok().filter(|_| record.proven.is_ok()) else { return Ok(None) };
        let network = (self.chain.chain(), self.contracts.attestation_center);
        if (evidence.chain_id, evidence.attestation_center) != network
            || evidence.operator == self.controller(block).await?
        {
            return Ok(None);
        }
        let set = SetReader::new(self.chain.clone(), self.contracts.obls, 0).set(evidence.set_id, block).await?;
        // Operators without power come last, so that jailing the witnesses does not silence them.
        let rank = proof::rank(&evidence, &set, self.signer.address()).unwrap_or(set.members.len());
        if rank > 0 && !waited {
            let wait = self.step.saturating_mul(u32::try_from(rank).unwrap_or(u32::MAX));
            return Ok(Some(Instant::now() + wait));
        }
        // A failure on one chain does not hold back the other.
        let results = [self.jail(&evidence, block).await, self.slash(&evidence).await];
        let retries = results.into_iter().filter_map(|result| {
            result.unwrap_or_else(|error| {
                tracing::warn!(operator = %evidence.operator, slot = evidence.slot, "cannot send a proof: {error:#}");
                Some(RETRY_DELAY)
            })
        });
        Ok(retries.min().map(|delay| Instant::now() + delay))
    }

    async fn controller(&self, block: B256) -> Result<Address, RpcError> {
        self.chain.call(self.contracts.obls, &controllerOfCall { signer: self.signer.address() }, block).await
    }

    /// Convicts on the target chain. Returns the delay before another attempt, if one is needed.
    async fn jail(&self, evidence: &Evidence, block: B256) -> anyhow::Result<Option<Duration>> {
        let Some(challenger) = Challenger::find(self.chain.clone(), self.contracts, block).await? else {
            return Ok(Some(RETRY_DELAY));
        };
        let manager = ContractView::of(self.chain.clone(), challenger.manager, "ChallengeManager").await?;
        if let Answer::Convicts(call) = challenger.ask(evidence, manager.block()).await? {
            let transaction = self.send(evidence, &manager, call.into(), self.account.clone()).await?;
            tracing::warn!(operator = %evidence.operator, slot = evidence.slot, %transaction, "an operator is convicted");
        }
        Ok(None)
    }

    /// Slashes on L1. Returns the delay before another attempt, if one is needed.
    async fn slash(&self, evidence: &Evidence) -> anyhow::Result<Option<Duration>> {
        let Some(proof) = self.slasher.simulate(evidence, &self.chain, self.contracts).await? else { return Ok(None) };
        if proof.status == ProofStatus::Slashes {
            let account = self.account.clone().filter(|_| self.slasher.l1.chain() == self.chain.chain());
            let transaction = self.send(evidence, &proof.slasher, proof.call, account).await?;
            tracing::warn!(operator = %evidence.operator, slot = evidence.slot, %transaction, "an operator is slashed");
        }
        Ok((proof.status == ProofStatus::Blocked).then_some(self.step))
    }

    async fn send(
        &self,
        evidence: &Evidence,
        contract: &ContractView,
        data: Bytes,
        account: Option<Arc<Account>>,
    ) -> anyhow::Result<B256> {
        let what = format!("prove that {} contradicted itself in slot {}", evidence.operator, evidence.slot);
        let intent = Intent { what, to: contract.obls, value: U256::ZERO, data };
        let sender = contract.sender(self.signer.clone()).await?.sharing(account);
        let gas = sender.estimate(&intent).await?;
        Ok(sender.send(&intent, gas).await?.transaction_hash)
    }
}
