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
use crate::evidence::Evidence;
use crate::evidence::record::{Kind, Record};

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

    /// This signer's rank among the operators that send a proof in turn. The accused and operators without power have
    /// none.
    ///
    /// # Errors
    /// When there is no answer.
    pub async fn rank(&self, evidence: &Evidence, signer: Address, block: B256) -> Result<Option<usize>, SetError> {
        let set = self.sets.set(evidence.set_id, block).await?;
        Ok(rank(&evidence.clone().into(), &set, signer))
    }

    /// Asks whether the contract would convict.
    ///
    /// # Errors
    /// When there is no answer.
    pub async fn ask(&self, evidence: &Evidence, block: B256) -> Result<Answer, SetError> {
        self.judge(&evidence.clone().into(), block).await
    }

    /// As [`Self::ask`], for a record of any kind.
    #[doc(hidden)]
    pub async fn judge(&self, record: &Record, block: B256) -> Result<Answer, SetError> {
        if !is_of_network(record, &self.rpc, self.contracts) {
            return Ok(Answer::Never(Reason::Elsewhere));
        }
        let set = self.sets.set(record.set_id, block).await?;
        let call = match call::encode(record, &set) {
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

    /// The controller of the operator that signed a record; `None` if the record's set does not have it.
    #[doc(hidden)]
    pub async fn accused(&self, record: &Record, block: B256) -> Result<Option<Address>, SetError> {
        if !is_of_network(record, &self.rpc, self.contracts) {
            return Ok(None);
        }
        let set = self.sets.set(record.set_id, block).await?;
        Ok(call::accused(record, &set).map(|(_, member)| member.controller))
    }

    /// Whether this kind of fault needs a penalty that governance has not enabled for the slot.
    #[doc(hidden)]
    pub async fn lacks_penalty(&self, kind: Kind, slot: Slot, block: B256) -> Result<bool, RpcError> {
        let fault = match kind {
            Kind::Dissent => DISSENT,
            Kind::Rejected => REJECTED,
            Kind::OppositeVotes | Kind::DoubleProposal | Kind::DoubleApproval => return Ok(false),
        };
        Ok(self.rpc.call(self.manager, &penaltyOfCall { fault, slot }, block).await? == 0)
    }
}

pub(super) fn is_of_network(record: &Record, target: &Rpc, contracts: ContractsConfig) -> bool {
    record.chain_id == target.chain() && record.attestation_center == contracts.attestation_center
}

/// A signer's rank among the senders of a proof. The accused and operators without power have none.
pub(super) fn rank(record: &Record, set: &OperatorSet, signer: Address) -> Option<usize> {
    let is_other = call::accused(record, set).is_none_or(|(_, accused)| accused.signer != signer);
    set.standby_rank(record.slot, signer).filter(|_| is_other)
}
