//! The messages that operators certify, and the contract call for each.

use alloy::primitives::{Address, B256, Bytes, U256};
use alloy::sol_types::{Eip712Domain, SolCall, SolStruct};
use ditto_chain::bindings::obls::OBLS;
use ditto_chain::{Request, Rpc, RpcError};

use crate::Certificate;
use crate::bindings::handler::InternalTaskHandler::{
    IdleExecutor, JailList, NextSet, PerformerRest, certifyIdleCall, certifyRestCall, certifyRewardsCall,
    commitSetCall, jailConvictedCall, jailedCall, oblsCall, replaceSetCall, restingCall, setJailedCall, wasIdleCall,
};
use crate::bindings::payments::StakerPayments::payCall;
use crate::bindings::powers::StakePowers::{isStaleCall, syncCall};
use crate::bindings::slasher::Slasher::{
    Certificate as L1Certificate, Message as L1Message, deliverCall, isDeliveredCall,
};
use crate::bindings::treasury::Rewards::lastCertifiedCall;
use crate::reads::none_if_reverted;
use crate::rewards::Certifiable;

/// Where signatures are valid: a target chain's `InternalTaskHandler`, or L1's slasher.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Domain {
    /// EIP-155 id of the contract's chain.
    pub chain_id: u64,
    pub handler: Address,
}

/// A message to the contract of a [`Domain`].
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Message {
    /// The jailed operators; takes effect immediately.
    Jail(JailList),
    /// The next operator set; takes effect once it has settled.
    Set(NextSet),
    /// The operators' earnings.
    Rewards(Certifiable),
    /// A call that L1 makes: it slashes, or pays stakers.
    OnL1 {
        call: L1Message,
        /// The set of L1's OBLS whose members certify it.
        set: u32,
    },
    /// Updates the powers on L1 to the stake there. The call is permissionless, so it is not signed.
    Sync,
    /// An executor that left a turn idle.
    Idle(IdleExecutor),
    /// Suspends a performer most of whose proposals were rejected.
    Rest(PerformerRest),
    /// A permissionless call that reverts once it has been made.
    Unsigned { name: &'static str, data: Bytes },
    /// Replaces a waiting set whose stake has left.
    Replace(NextSet),
    /// Jails a convicted operator that OBLS refused to jail. The call is permissionless, so it is not signed.
    JailConvicted(Address),
}

impl Message {
    /// A human-readable name.
    #[must_use]
    pub fn name(&self) -> &'static str {
        match self {
            Self::Jail(_) => "jail list",
            Self::Set(_) | Self::Replace(_) => "operator set",
            Self::Rewards(_) => "earnings",
            Self::OnL1 { call, .. } if call.data.starts_with(&payCall::SELECTOR) => "pay for stakers",
            Self::OnL1 { .. } => "slashing on L1",
            Self::Sync => "operator set of L1",
            Self::Idle(_) => "verdict on an idle executor",
            Self::Rest(_) => "suspension of a performer",
            Self::Unsigned { name, .. } => name,
            Self::JailConvicted(_) => "jailing of a convicted operator",
        }
    }

    /// Whether honest operators may compute different messages. Then a missing quorum is not a fault.
    #[must_use]
    pub fn is_opinion(&self) -> bool {
        matches!(self, Self::Idle(_) | Self::Rest(_))
    }

    /// The EIP-712 digest that consensus keys sign, as votes ([`ditto_protocol::bls::Purpose::Vote`]): the contract
    /// checks it like a vote.
    #[must_use]
    pub fn digest(&self, domain: &Domain) -> B256 {
        let domain = Eip712Domain::new(
            Some("Ditto".into()),
            Some("1".into()),
            Some(U256::from(domain.chain_id)),
            Some(domain.handler),
            None,
        );
        match self {
            Self::Jail(list) => list.eip712_signing_hash(&domain),
            Self::Set(next) | Self::Replace(next) => next.eip712_signing_hash(&domain),
            Self::Rewards(next) => next.root.eip712_signing_hash(&domain),
            Self::OnL1 { call, .. } => call.eip712_signing_hash(&domain),
            Self::Sync | Self::Unsigned { .. } | Self::JailConvicted(_) => B256::ZERO,
            Self::Idle(idle) => idle.eip712_signing_hash(&domain),
            Self::Rest(rest) => rest.eip712_signing_hash(&domain),
        }
    }

    /// The data of a transaction to the contract.
    #[must_use]
    pub fn call(self, certificate: Certificate) -> Bytes {
        let data = match self {
            Self::Jail(list) => setJailedCall { list, certificate }.abi_encode(),
            Self::Set(next) => commitSetCall { next, certificate }.abi_encode(),
            Self::Replace(next) => replaceSetCall { next, certificate }.abi_encode(),
            Self::Rewards(Certifiable { root, earned }) => {
                let earned = earned.into_iter().map(Into::into).collect();
                certifyRewardsCall { next: root, earned, certificate }.abi_encode()
            }
            Self::OnL1 { call, set } => {
                let Certificate { signers, signature } = certificate;
                let certificate = L1Certificate { signers, signature };
                deliverCall { message: call, setId: set, certificate }.abi_encode()
            }
            Self::Unsigned { data, .. } => return data,
            Self::JailConvicted(controller) => jailConvictedCall { controller }.abi_encode(),
            Self::Sync => syncCall {}.abi_encode(),
            Self::Idle(idle) => certifyIdleCall { idle, certificate }.abi_encode(),
            Self::Rest(rest) => certifyRestCall { rest, certificate }.abi_encode(),
        };
        data.into()
    }

    /// Whether the contract already has this message's effect at a block. Then the message need not be sent.
    ///
    /// # Errors
    /// When there is no answer.
    pub async fn is_done(&self, chain: &Rpc, domain: &Domain, block: B256) -> Result<bool, RpcError> {
        let handler = domain.handler;
        Ok(match self {
            // The contract would accept the same list again, for a later block of L1.
            Self::Jail(list) => chain.call(handler, &jailedCall {}, block).await? == list.controllers,
            Self::Set(next) | Self::Replace(next) => {
                let obls = chain.call(handler, &oblsCall {}, block).await?;
                chain.call(obls, &OBLS::currentSetIdCall {}, block).await? >= next.setId
            }
            Self::Rewards(Certifiable { root, .. }) => {
                chain.call(root.rewards, &lastCertifiedCall {}, block).await?.epoch >= root.epoch
            }
            Self::OnL1 { call, .. } => chain.call(handler, &isDeliveredCall { id: call.id }, block).await?,
            Self::Unsigned { data, .. } => {
                none_if_reverted(chain.ask(Request::call(handler, data, block)).await)?.is_none()
            }
            Self::JailConvicted(controller) => {
                let obls = chain.call(handler, &oblsCall {}, block).await?;
                chain.call(obls, &OBLS::operatorOfCall { controller: *controller }, block).await?.jailed
            }
            Self::Sync => !chain.call(handler, &isStaleCall {}, block).await?,
            Self::Idle(IdleExecutor { entryPoint, epoch, operator, .. }) => {
                let asked = wasIdleCall { entryPoint: *entryPoint, epoch: U256::from(*epoch), operator: *operator };
                chain.call(handler, &asked, block).await?
            }
            Self::Rest(PerformerRest { operator, .. }) => {
                let resting = chain.call(handler, &restingCall {}, block).await?;
                resting.iter().any(|rest| rest.operator == *operator)
            }
        })
    }
}
