//! Asks the target chain's `ChallengeManager` whether a record convicts.

use std::sync::Arc;

use alloy::primitives::{Address, B256};
use alloy::sol_types::SolInterface;
use ditto_chain::bindings::obls::OBLS::powerSourceCall;
use ditto_chain::{ContractsConfig, Request, Rpc, RpcError, SetError, SetReader};
use ditto_protocol::clock::Slot;
use ditto_protocol::operators::OperatorSet;
use ditto_stake::bindings::challenges::ChallengeManager::{ChallengeManagerErrors as Refusal, penaltyOfCall};
use ditto_stake::convictions::challenges;

use super::call;
pub use super::call::Reason;
use crate::evidence::record::Record;
use crate::verify::dispute::Penalties;

/// The values of `Fault` in the contract.
const DISSENT: u8 = 2;
const REJECTED: u8 = 3;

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

    /// Asks whether the contract would convict.
    ///
    /// # Errors
    /// When there is no answer.
    pub async fn judge(&self, record: &Record, block: B256) -> Result<Answer, SetError> {
        Ok(self.simulate(record, block).await?.0)
    }

    /// As [`Self::judge`], with the contract's own error if it reverted with one.
    ///
    /// # Errors
    /// When there is no answer.
    pub async fn simulate(&self, record: &Record, block: B256) -> Result<(Answer, Option<Refusal>), SetError> {
        if !is_of_network(record, &self.rpc, self.contracts) {
            return Ok((Answer::Never(Reason::Elsewhere), None));
        }
        let set = self.sets.set(record.set_id, block).await?;
        let call = match call::encode(record, &set) {
            Ok(call) => call,
            Err(reason) => return Ok((Answer::Never(reason), None)),
        };
        let refusal = match self.rpc.ask(Request::call(self.manager, &call, block)).await {
            Ok(_) => return Ok((Answer::Convicts(call), None)),
            Err(RpcError::Reverted(revert_data)) => Refusal::abi_decode(&revert_data).ok(),
            Err(error) => return Err(error.into()),
        };
        let answer = match &refusal {
            Some(Refusal::AlreadyConvicted(already)) => match already.conviction {
                // Jailed without a conviction here: L1 has barred the operator.
                0 => Answer::Never(Reason::Jailed),
                conviction => Answer::Convicted(conviction),
            },
            Some(Refusal::TooOld(_)) => Answer::Never(Reason::TooOld),
            _ => Answer::Never(Reason::Refused),
        };
        Ok((answer, refusal))
    }

    /// The controller of the operator that signed a record; `None` if the record's set does not have it.
    ///
    /// # Errors
    /// When there is no answer.
    pub async fn accused(&self, record: &Record, block: B256) -> Result<Option<Address>, SetError> {
        if !is_of_network(record, &self.rpc, self.contracts) {
            return Ok(None);
        }
        let set = self.sets.set(record.set_id, block).await?;
        Ok(call::accused(record, &set).map(|(_, member)| member.controller))
    }

    /// The optional penalties that apply to a slot.
    pub(super) async fn penalties(&self, slot: Slot, block: B256) -> Result<Penalties, RpcError> {
        let dissent = self.rpc.call(self.manager, &penaltyOfCall { fault: DISSENT, slot }, block).await?;
        let rejected = self.rpc.call(self.manager, &penaltyOfCall { fault: REJECTED, slot }, block).await?;
        Ok(Penalties { dissent: dissent > 0, rejected: rejected > 0 })
    }
}

pub(super) fn is_of_network(record: &Record, target: &Rpc, contracts: ContractsConfig) -> bool {
    record.chain_id == target.chain() && record.attestation_center == contracts.attestation_center
}

/// A signer's rank among the senders of a proof. The accused and operators without power have none.
pub(super) fn rank(record: &Record, set: &OperatorSet, signer: Address) -> Option<usize> {
    if call::accused(record, set).is_some_and(|(_, accused)| accused.signer == signer) {
        return None;
    }
    set.standby_rank(record.slot, signer)
}
