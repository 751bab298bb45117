//! Sends proofs of double signing automatically.
//!
//! Operators take turns, and the aggregator first waits one slot for each member. The aggregator sends only to the
//! target chain, and the operators relay the proof to L1. A proof whose highest cost exceeds the rest of the budget is
//! tried again every ten minutes, with a warning.

use std::collections::HashMap;
use std::io::ErrorKind;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::{Duration, Instant};

use alloy::primitives::{Address, B256, Bytes, U256};
use ditto_chain::bindings::obls::OBLS::controllerOfCall;
use ditto_chain::{ContractsConfig, LATEST, Rpc, RpcError, SetError, SetReader};
use ditto_stake::L1Block;
use ditto_stake::convictions::ProofStatus;
use ditto_tx::sender::{Intent, Sender};
use ditto_tx::{Account, Signer};
use tokio_util::sync::CancellationToken;

use super::budget::{Budget, ChallengesConfig};
use super::challenger::{Answer, Challenger, is_of_network, rank};
use super::slasher::SlasherClient;
use crate::evidence::files::{FileError, RecordFile, record_paths};
use crate::evidence::record::Record;

/// Longest interval between two scans of the directory.
const CHECK_INTERVAL: Duration = Duration::from_secs(20);
/// Pause after a failure. Meanwhile another node may have sent the proof.
const RETRY_DELAY: Duration = Duration::from_secs(600);

/// Why a proof was not sent.
#[derive(Debug, thiserror::Error)]
enum SendError {
    #[error("it may cost {cost} wei on chain {chain}, and {left} are left of `challenges.daily_budget_wei`")]
    OverBudget { chain: u64, cost: u128, left: u128 },
    #[error("{0}")]
    Transaction(String),
    #[error(transparent)]
    Set(#[from] SetError),
    #[error("{}", ditto_stake::explain_error(.0))]
    Rpc(#[from] RpcError),
}

/// Challenges operators that this node has seen contradict themselves.
pub struct Watcher {
    /// The target chain.
    pub chain: Arc<Rpc>,
    pub contracts: ContractsConfig,
    /// Without it, the operators relay a conviction to L1.
    pub slasher: Option<SlasherClient>,
    pub state_dir: PathBuf,
    /// Delay between one challenger and the next, because only the first one convicts.
    pub step: Duration,
    /// The key that pays.
    pub signer: Signer,
    /// Assigns its nonces on the target chain, if other parts of the process send with it.
    pub account: Option<Arc<Account>>,
    pub config: ChallengesConfig,
}

/// When it is this node's turn to send a file's proof; `None` when there is nothing more to do.
type SendTimes = HashMap<PathBuf, Option<Instant>>;
/// By chain id.
type Budgets = HashMap<u64, Budget>;

impl Watcher {
    /// Looks for new records, until `stop`.
    pub async fn follow(self, stop: CancellationToken) {
        let mut turns = SendTimes::new();
        let mut budgets = Budgets::new();
        loop {
            self.poll(&mut turns, &mut budgets).await;
            tokio::select! {
                () = stop.cancelled() => return,
                () = tokio::time::sleep(self.step.min(CHECK_INTERVAL)) => {}
            }
        }
    }

    async fn poll(&self, turns: &mut SendTimes, budgets: &mut Budgets) {
        let mut previous = std::mem::take(turns);
        for path in record_paths(&self.state_dir) {
            let turn = previous.remove(&path);
            let next = match turn {
                Some(turn) if turn.is_none_or(|turn| turn > Instant::now()) => turn,
                _ => self.challenge(&path, turn.is_some(), budgets).await.unwrap_or_else(|error| {
                    tracing::debug!(file = %path.display(), %error, "cannot judge a record yet");
                    Some(Instant::now() + self.step)
                }),
            };
            turns.insert(path, next);
        }
    }

    /// Sends a file's proof, if it is this node's turn. Returns when to check the file again.
    async fn challenge(
        &self,
        path: &Path,
        has_waited: bool,
        budgets: &mut Budgets,
    ) -> Result<Option<Instant>, SetError> {
        let record = match RecordFile::read(path) {
            RecordFile { record: Ok(record), proven: Ok(()), .. } => record,
            // `InvalidData` means that the file was read, and is not text.
            RecordFile { record: Err(FileError::Io(error)), .. } if error.kind() != ErrorKind::InvalidData => {
                tracing::warn!(file = %path.display(), %error, "cannot read a record; trying again later");
                return Ok(Some(Instant::now() + RETRY_DELAY));
            }
            // A file without a valid proof is skipped for good.
            _ => return Ok(None),
        };
        // An honest operator can commit the other faults, so a person decides about those.
        if !record.kind().is_double_signing() || !is_of_network(&record, &self.chain, self.contracts) {
            return Ok(None);
        }
        let block = L1Block::latest(&self.chain).await?.hash;
        let signer = self.signer.address();
        if record.operator == self.chain.call(self.contracts.obls, &controllerOfCall { signer }, block).await? {
            return Ok(None);
        }
        let set = SetReader::new(self.chain.clone(), self.contracts.obls, 0).set(record.set_id, block).await?;
        // The aggregator and operators without power come last. Jailing the witnesses therefore does not silence them.
        let rank = rank(&record, &set, signer).unwrap_or(set.members.len());
        if rank > 0 && !has_waited {
            let wait = self.step.saturating_mul(u32::try_from(rank).unwrap_or(u32::MAX));
            return Ok(Some(Instant::now() + wait));
        }
        // A failure on one chain does not hold back the other.
        let results = [self.jail(&record, block, budgets).await, self.slash(&record, budgets).await];
        let retries = results.into_iter().filter_map(|result| {
            result.unwrap_or_else(|error| {
                tracing::warn!(operator = %record.operator, slot = record.slot, %error, "cannot send a proof");
                Some(RETRY_DELAY)
            })
        });
        Ok(retries.min().map(|delay| Instant::now() + delay))
    }

    /// Convicts on the target chain. Returns the delay before another attempt, if one is needed.
    async fn jail(&self, record: &Record, block: B256, budgets: &mut Budgets) -> Result<Option<Duration>, SendError> {
        let Some(challenger) = Challenger::find(self.chain.clone(), self.contracts, block).await? else {
            return Ok(Some(RETRY_DELAY));
        };
        if let Answer::Convicts(call) = challenger.judge(record, block).await? {
            let transaction = self.send(&self.chain, intent(record, challenger.manager, call.into()), budgets).await?;
            tracing::warn!(operator = %record.operator, slot = record.slot, %transaction, "an operator is convicted");
        }
        Ok(None)
    }

    /// Slashes on L1. Returns the delay before another attempt, if one is needed.
    async fn slash(&self, record: &Record, budgets: &mut Budgets) -> Result<Option<Duration>, SendError> {
        let Some(slasher) = &self.slasher else { return Ok(None) };
        let Some(proof) = slasher.simulate(record, &self.chain, self.contracts).await? else { return Ok(None) };
        if proof.status == ProofStatus::Slashes {
            let transaction = self.send(&slasher.l1, intent(record, proof.slasher, proof.call), budgets).await?;
            tracing::warn!(operator = %record.operator, slot = record.slot, %transaction, "an operator is slashed");
        }
        Ok(if proof.status == ProofStatus::Blocked { Some(self.step) } else { None })
    }

    async fn send(&self, rpc: &Arc<Rpc>, intent: Intent, budgets: &mut Budgets) -> Result<B256, SendError> {
        let failed = |error| SendError::Transaction(format!("{error:#}"));
        let chain = rpc.chain();
        let head = rpc.header(LATEST).await?;
        let sender = Sender::with_signer(rpc.clone(), self.signer.clone(), head.base_fee()).await;
        let shared_account = if chain == self.chain.chain() { self.account.clone() } else { None };
        let sender = sender.map_err(failed)?.sharing(shared_account);
        let gas = sender.estimate(&intent).await?;
        let cost = u128::from(gas) * u128::from(sender.fees().max);
        let budget = budgets.entry(chain).or_insert_with(|| Budget::new(self.config));
        let left = budget.left();
        if cost > left {
            return Err(SendError::OverBudget { chain, cost, left });
        }
        let sent = sender.send(&intent, gas).await;
        // A transaction without a receipt may have reverted, or may still be mined.
        budget.spend(sent.as_ref().map_or(cost, |receipt| u128::from(receipt.gas_used) * receipt.effective_gas_price));
        Ok(sent.map_err(failed)?.transaction_hash)
    }
}

fn intent(record: &Record, to: Address, data: Bytes) -> Intent {
    let what = format!("prove that {} contradicted itself in slot {}", record.operator, record.slot);
    Intent { what, to, value: U256::ZERO, data }
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used)]
    use std::fs;

    use alloy::signers::local::PrivateKeySigner;
    use ditto_chain::ChainConfig;

    use super::*;
    use crate::evidence::files::directory;

    #[tokio::test]
    async fn an_unreadable_file_is_tried_again_but_an_invalid_one_is_not() {
        let state_dir = tempfile::tempdir().unwrap();
        let records = directory(state_dir.path());
        // Reading a directory fails, even for root.
        fs::create_dir_all(records.join("unreadable.json")).unwrap();
        fs::write(records.join("binary.json"), [0x80]).unwrap();
        fs::write(records.join("empty.json"), "{}").unwrap();
        let watcher = Watcher {
            // None of these files leads to a request.
            chain: Arc::new(Rpc::new(31_337, &ChainConfig::new(vec!["http://node.test".into()])).unwrap()),
            contracts: ContractsConfig {
                attestation_center: Address::ZERO,
                obls: Address::ZERO,
                hook: Address::ZERO,
                validator_module: Address::ZERO,
                registry: Address::ZERO,
                entry_point: Address::ZERO,
            },
            slasher: None,
            state_dir: state_dir.path().to_owned(),
            step: CHECK_INTERVAL,
            signer: PrivateKeySigner::from_slice(&[1; 32]).unwrap().into(),
            account: None,
            config: ChallengesConfig::default(),
        };
        let mut turns = SendTimes::new();
        watcher.poll(&mut turns, &mut Budgets::new()).await;
        let is_retried = |name: &str| turns[&records.join(name)].is_some();
        assert_eq!(["unreadable.json", "binary.json", "empty.json"].map(is_retried), [true, false, false]);
    }
}
