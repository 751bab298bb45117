//! From a conviction on a target chain to a slashing on L1.
//!
//! `ChallengeManager` on the target chain convicts an operator by a proof, and jails it there. Its stake is on L1,
//! where the `Slasher` verifies a proof of double signing again, so any operator can relay it. The optional penalties
//! need the signatures of more than two thirds of L1's power. Operators act only on proofs that they have verified
//! ([`crate::proofs`]).

use alloy::primitives::{Address, B256, U256, keccak256};
use alloy::sol_types::{SolCall, SolInterface, SolValue};
use ditto_chain::bindings::obls::OBLS;
use ditto_chain::{Request, Rpc, RpcError};

use crate::bindings::challenges::ChallengeManager::{convictionCountCall, convictionOfCall};
use crate::bindings::governance::AvsGovernance::{clearSlashedCall, slasherCall};
use crate::bindings::handler::InternalTaskHandler::challengesCall;
use crate::bindings::penalty::slashCall;
use crate::bindings::powers::StakePowers::isStaleCall;
use crate::bindings::slasher::Slasher::{
    Message as L1Message, SlasherErrors as Refusal, isDeliveredCall, oblsCall, penaltyCapCall,
};
use crate::proofs::VerifiedFault;
use crate::reads::none_if_reverted;
use crate::{Certified, Domain, L1Block, Message};

pub use crate::bindings::challenges::ChallengeManager::Conviction;

/// Number of sets searched for the one in force: the newest one may not have settled, and governance may have
/// withdrawn some.
const MAX_SETS_SEARCHED: u32 = 4;

/// A set that takes longer than this to settle must be created before any conviction, because stake can leave in 14
/// days.
const SLOW_SETTLING_SECONDS: u64 = 86_400;

/// Convictions read at a time: one for each member of the largest set. The contract that counts them is not trusted.
const MAX_CONVICTIONS: usize = 512;

/// The stage of a conviction.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Progress {
    /// Governance can still refuse it.
    Refusable,
    /// Operators ask L1 to slash.
    Final,
    /// Governance refused it, or there is nothing more to do on L1.
    Over,
}

impl Progress {
    /// The stage, at this Unix time, of a conviction that L1 has not processed.
    #[must_use]
    pub fn of(conviction: &Conviction, now: u64) -> Self {
        if conviction.refused {
            Self::Over
        } else if conviction.finalFrom > now {
            Self::Refusable
        } else {
            Self::Final
        }
    }
}

/// The contract that convicts, as the target chain's `InternalTaskHandler` names it; `None` if there is none.
///
/// # Errors
/// When there is no answer.
pub async fn challenges(target: &Rpc, handler: Address, block: B256) -> Result<Option<Address>, RpcError> {
    let named = none_if_reverted(target.call(handler, &challengesCall {}, block).await)?;
    Ok(named.filter(|manager| !manager.is_zero()))
}

/// The convictions from this number on, in order; at most 512.
///
/// # Errors
/// When there is no answer.
pub async fn convictions(
    target: &Rpc,
    manager: Address,
    from: u64,
    block: B256,
) -> Result<Vec<(u64, Conviction)>, RpcError> {
    let count = target.call(manager, &convictionCountCall {}, block).await?;
    let read = (from.max(1)..=count).take(MAX_CONVICTIONS).map(|conviction| async move {
        Ok::<_, RpcError>((conviction, target.call(manager, &convictionOfCall { conviction }, block).await?))
    });
    futures::future::try_join_all(read).await
}

/// The id by which L1 knows a conviction of a target chain.
#[must_use]
pub fn message_id(chain_id: u64, manager: Address, conviction: u64) -> B256 {
    keccak256((U256::from(chain_id), manager, conviction).abi_encode())
}

/// The L1 contracts that execute certified calls, at one block.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct L1Contracts {
    /// Of the `Slasher`.
    pub domain: Domain,
    /// L1's OBLS.
    pub obls: Address,
    governance: Address,
    block: L1Block,
}

impl L1Contracts {
    /// Finds the contracts, beginning with `AvsGovernance`; `None` when something else may slash.
    ///
    /// # Errors
    /// When there is no answer.
    pub async fn find(l1: &Rpc, governance: Address, block: L1Block) -> Result<Option<Self>, RpcError> {
        let handler = l1.call(governance, &slasherCall {}, block.hash).await?;
        let obls = none_if_reverted(l1.call(handler, &oblsCall {}, block.hash).await)?;
        let domain = Domain { chain_id: l1.chain(), handler };
        Ok(obls.map(|obls| Self { domain, obls, governance, block }))
    }

    /// The number of the set that is in force on L1, if there is one.
    ///
    /// # Errors
    /// When there is no answer.
    pub async fn set_in_force(&self, l1: &Rpc) -> Result<Option<u32>, RpcError> {
        let newest = l1.call(self.obls, &OBLS::currentSetIdCall {}, self.block.hash).await?;
        for set_id in (newest.saturating_sub(MAX_SETS_SEARCHED).max(1)..=newest).rev() {
            if l1.call(self.obls, &OBLS::isAcceptedCall { setId: set_id }, self.block.hash).await? {
                return Ok(Some(set_id));
            }
        }
        Ok(None)
    }

    /// Whether L1 has made the call with this id.
    ///
    /// # Errors
    /// When there is no answer.
    pub async fn is_delivered(&self, l1: &Rpc, id: B256) -> Result<bool, RpcError> {
        l1.call(self.domain.handler, &isDeliveredCall { id }, self.block.hash).await
    }

    /// The operator with this key on L1; zero if there is none.
    ///
    /// # Errors
    /// When there is no answer.
    pub async fn operator(&self, l1: &Rpc, key: B256) -> Result<Address, RpcError> {
        l1.call(self.obls, &OBLS::controllerOfKeyCall { keyHash: key }, self.block.hash).await
    }

    /// The call that slashes for a final conviction; `None` when L1 does not know the operator.
    ///
    /// # Errors
    /// When there is no answer.
    pub async fn slashing(&self, l1: &Rpc, id: B256, conviction: &Conviction) -> Result<Option<L1Message>, RpcError> {
        let operator = self.operator(l1, conviction.keyHash).await?;
        let call = slashCall { operator, wad: U256::from(conviction.wad), evidence: alloy::hex::encode_prefixed(id) };
        let call = L1Message { id, to: self.governance, data: call.abi_encode().into() };
        Ok((!operator.is_zero()).then_some(call))
    }

    /// The next step for a final conviction with this [`message_id`].
    ///
    /// # Errors
    /// When there is no answer.
    pub async fn step(
        &self,
        l1: &Rpc,
        id: B256,
        conviction: &Conviction,
        fault: VerifiedFault,
    ) -> Result<Step, RpcError> {
        let slasher = self.domain.handler;
        let block = self.block.hash;
        if fault == VerifiedFault::DoubleProposal {
            return Ok(Step::Done);
        }
        if let VerifiedFault::DoubleVote(data) = fault {
            return Ok(match proof_status(l1, slasher, &data, block).await? {
                ProofStatus::Slashes => {
                    let message = Message::Unsigned { name: "proof of double signing", data };
                    Step::Send(Box::new(Certified::by_nobody(message, self.domain)))
                }
                ProofStatus::Blocked => Step::Wait,
                ProofStatus::Unsupported => {
                    tracing::warn!(%slasher, "the slasher takes no proof of double signing; governance must name a `Slasher`");
                    Step::Wait
                }
                ProofStatus::Spent => Step::Done,
            });
        }
        // The target chain's governance can install a quorum, so its convictions count only if L1 caps the penalty.
        if none_if_reverted(l1.call(slasher, &penaltyCapCall {}, block).await)?.unwrap_or_default() == 0 {
            return Ok(Step::Done);
        }
        if self.is_delivered(l1, id).await? {
            return Ok(Step::Done);
        }
        Ok(self.slashing(l1, id, conviction).await?.map_or(Step::Done, Step::Sign))
    }

    /// The call that has EigenLayer burn or pass on slashed tokens, if any are due.
    ///
    /// # Errors
    /// When there is no answer.
    pub async fn clearing(&self, l1: &Rpc) -> Result<Option<Certified>, RpcError> {
        let data = clearSlashedCall {}.abi_encode().into();
        let message = Message::Unsigned { name: "clearing of slashed tokens", data };
        let domain = Domain { handler: self.governance, ..self.domain };
        let done = message.is_done(l1, &domain, self.block.hash).await?;
        Ok((!done).then(|| Certified::by_nobody(message, domain)))
    }

    /// Whether a new set would settle too late for calls that are already pending.
    ///
    /// # Errors
    /// When there is no answer.
    pub async fn settles_slowly(&self, l1: &Rpc) -> Result<bool, RpcError> {
        Ok(l1.call(self.obls, &OBLS::settleSecondsCall {}, self.block.hash).await? > SLOW_SETTLING_SECONDS)
    }

    /// The call that updates the powers on L1 to the stake there, if they differ.
    ///
    /// # Errors
    /// When there is no answer.
    pub async fn sync(&self, l1: &Rpc) -> Result<Option<Certified>, RpcError> {
        let newest = l1.call(self.obls, &OBLS::currentSetIdCall {}, self.block.hash).await?;
        if newest != 0 {
            let from = l1.call(self.obls, &OBLS::countsFromCall { setId: newest }, self.block.hash).await?;
            // While a set is pending, no other can be committed. A withdrawn one never takes effect.
            if from > self.block.timestamp && from != u64::MAX {
                return Ok(None);
            }
        }
        let powers = l1.call(self.obls, &OBLS::powerSourceCall {}, self.block.hash).await?;
        let stale = none_if_reverted(l1.call(powers, &isStaleCall {}, self.block.hash).await)?.unwrap_or(false);
        let domain = Domain { chain_id: l1.chain(), handler: powers };
        Ok(stale.then(|| Certified::by_nobody(Message::Sync, domain)))
    }
}

/// An operator's next step for a verified conviction.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Step {
    /// Relay the proof.
    Send(Box<Certified>),
    /// Certify this call with the other operators.
    Sign(L1Message),
    /// L1 cannot take it yet.
    Wait,
    /// L1 has slashed, or never will.
    Done,
}

/// The result of simulating a proof on L1.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ProofStatus {
    /// It would slash.
    Slashes,
    /// It may slash later: for example, L1's clock is behind, or EigenLayer is paused.
    Blocked,
    /// The fault is punished already, too old, or not one that L1 punishes.
    Spent,
    /// The network's slasher takes no proofs.
    Unsupported,
}

/// Simulates a call from [`crate::proofs::slasher_call`].
///
/// # Errors
/// When there is no answer.
pub async fn proof_status(l1: &Rpc, slasher: Address, call: &[u8], block: B256) -> Result<ProofStatus, RpcError> {
    if none_if_reverted(l1.call(slasher, &penaltyCapCall {}, block).await)?.is_none() {
        return Ok(ProofStatus::Unsupported);
    }
    match l1.ask(Request::call(slasher, call, block)).await {
        Ok(_) => Ok(ProofStatus::Slashes),
        Err(RpcError::Reverted(reason)) => Ok(match Refusal::abi_decode(&reason) {
            Ok(Refusal::AlreadySlashed(_) | Refusal::TooOld(_) | Refusal::OperatorUnknown(_)) => ProofStatus::Spent,
            _ => ProofStatus::Blocked,
        }),
        Err(error) => Err(error),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn operators_request_slashing_only_after_the_governance_delay() {
        let conviction = |refused| Conviction {
            operator: Address::ZERO,
            keyHash: B256::ZERO,
            fault: 0,
            slot: 1,
            wad: 1,
            convictedAt: 1_000,
            finalFrom: 1_600,
            refused,
            challenger: Address::ZERO,
            bounty: Default::default(),
        };
        let at = |now| Progress::of(&conviction(false), now);
        assert_eq!([at(1_599), at(1_600)], [Progress::Refusable, Progress::Final]);
        assert_eq!(Progress::of(&conviction(true), 1_600), Progress::Over);
    }
}
