//! Proves other operators' faults on the target chain, with the evidence that this node stores.
//!
//! Every node sees two proposals of one performer for one slot, and a vote collector sees two approvals of different
//! operations for one occurrence. Both faults are recorded with their signatures
//! ([`ditto_settlement::evidence`]). `ChallengeManager` checks such a record by itself: [`Challenger`] asks whether it would
//! convict, `ditto-operator challenge` sends the proof, and [`Watcher`] does so in a running operator. Both
//! also send it to L1 ([`SlasherClient`]), which slashes.
//!
//! An approval and a rejection of one operation are recorded as well, but cannot convict: a rejection does not name
//! its occurrence.

mod proof;
mod slasher;
mod watcher;

use std::path::{Path, PathBuf};
use std::sync::Arc;

use alloy::primitives::{Address, B256};
use alloy::sol_types::SolInterface;
use ditto_chain::bindings::obls::OBLS::powerSourceCall;
use ditto_chain::{ContractsConfig, Request, Rpc, RpcError, SetError, SetReader};
use ditto_settlement::evidence::{self, Evidence};
use ditto_stake::bindings::challenges::ChallengeManager::ChallengeManagerErrors as Refusal;
use ditto_stake::convictions::challenges;

pub use slasher::SlasherClient;
pub use watcher::Watcher;

/// The contract's answer to a record.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Answer {
    /// It would convict. This is the call.
    Convicts(Vec<u8>),
    /// The operator is convicted already, and this fault is covered by it.
    Convicted(u64),
    /// Nobody is convicted for this record.
    Never(Reason),
}

/// Why a record convicts nobody.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum Reason {
    #[error("it is about another network")]
    Elsewhere,
    #[error("an approval and a rejection of one operation are no fault for the contract")]
    NoFault,
    #[error("operator set {0} does not have this operator")]
    NoMember(u32),
    #[error("it is too old")]
    TooOld,
    #[error("the operator is jailed already")]
    Jailed,
    #[error("the contract refuses the proof")]
    Refused,
}

/// The target chain's `ChallengeManager`.
pub struct Challenger {
    rpc: Arc<Rpc>,
    sets: SetReader,
    contracts: ContractsConfig,
    pub manager: Address,
}

impl Challenger {
    /// Finds the contract through OBLS; `None` in a network that has none.
    ///
    /// # Errors
    /// When there is no answer.
    pub async fn find(rpc: Arc<Rpc>, contracts: ContractsConfig, block: B256) -> Result<Option<Self>, RpcError> {
        let handler = rpc.call(contracts.obls, &powerSourceCall {}, block).await?;
        let manager = challenges(&rpc, handler, block).await?;
        let sets = SetReader::new(rpc.clone(), contracts.obls, 0);
        Ok(manager.map(|manager| Self { rpc, sets, contracts, manager }))
    }

    /// This signer's rank among the operators that send a proof in turn. The accused and operators without power have
    /// none.
    ///
    /// # Errors
    /// When there is no answer.
    pub async fn rank(&self, evidence: &Evidence, signer: Address, block: B256) -> Result<Option<usize>, SetError> {
        let set = self.sets.set(evidence.set_id, block).await?;
        Ok(proof::rank(evidence, &set, signer))
    }

    /// Asks whether the contract would convict.
    ///
    /// # Errors
    /// When there is no answer.
    pub async fn ask(&self, evidence: &Evidence, block: B256) -> Result<Answer, SetError> {
        if (evidence.chain_id, evidence.attestation_center) != (self.rpc.chain(), self.contracts.attestation_center) {
            return Ok(Answer::Never(Reason::Elsewhere));
        }
        let set = self.sets.set(evidence.set_id, block).await?;
        let call = match proof::call(evidence, &set) {
            Ok(call) => call,
            Err(reason) => return Ok(Answer::Never(reason)),
        };
        match self.rpc.ask(Request::call(self.manager, &call, block)).await {
            Ok(_) => Ok(Answer::Convicts(call)),
            Err(RpcError::Reverted(why)) => Ok(match Refusal::abi_decode(&why) {
                Ok(Refusal::AlreadyConvicted(known)) => match known.conviction {
                    // L1 has barred it.
                    0 => Answer::Never(Reason::Jailed),
                    conviction => Answer::Convicted(conviction),
                },
                Ok(Refusal::TooOld(_)) => Answer::Never(Reason::TooOld),
                _ => Answer::Never(Reason::Refused),
            }),
            Err(error) => Err(error.into()),
        }
    }
}

/// The record files below an operator's state directory, by slot: its own, and those of its standby.
#[must_use]
pub fn files(state_dir: &Path) -> Vec<PathBuf> {
    let entries = |directory: &Path| std::fs::read_dir(directory).into_iter().flatten().flatten();
    // The standby has a directory for each signer.
    let standbys = entries(&state_dir.join("standby")).map(|entry| entry.path());
    let directories = std::iter::once(state_dir.to_owned()).chain(standbys);
    let found = directories.flat_map(|dir| entries(&evidence::directory(&dir)).map(|entry| entry.path()));
    // A file whose name begins with a dot is still being written.
    let is_record = |path: &PathBuf| {
        let name = path.file_name().unwrap_or_default().to_string_lossy();
        name.ends_with(".json") && !name.starts_with('.')
    };
    let mut files: Vec<PathBuf> = found.filter(is_record).collect();
    files.sort_unstable_by(|a, b| a.file_name().cmp(&b.file_name()));
    files
}

#[cfg(test)]
mod tests;
