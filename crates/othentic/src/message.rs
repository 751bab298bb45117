//! The messages that operators sign, as Othentic's contracts hash them.

use alloy::primitives::{Address, B256, Bytes, U256, keccak256};
use alloy::sol_types::SolValue;

use crate::bls::MessagePoint;

/// A contract on a chain.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Deployment {
    pub chain_id: u64,
    pub address: Address,
}

/// An attester's judgement of a task.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, clap::ValueEnum)]
pub enum Verdict {
    Approve,
    Reject,
}

impl Verdict {
    /// The verdict for the contracts' `isApproved`.
    #[must_use]
    pub fn from_approved(is_approved: bool) -> Self {
        if is_approved { Self::Approve } else { Self::Reject }
    }

    #[must_use]
    pub fn is_approved(self) -> bool {
        self == Self::Approve
    }

    #[must_use]
    pub fn opposite(self) -> Self {
        Self::from_approved(!self.is_approved())
    }
}

impl std::fmt::Display for Verdict {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str(if self.is_approved() { "approve" } else { "reject" })
    }
}

/// Othentic's `TaskInfo`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Task {
    pub proof_of_task: String,
    pub data: Bytes,
    pub performer: Address,
    pub definition: u16,
}

impl Task {
    /// The hash that the performer signs, and that an AttestationCenter accepts once. It covers neither chain nor
    /// contract.
    #[must_use]
    pub fn hash(&self) -> B256 {
        keccak256((&self.proof_of_task, &self.data, self.performer, self.definition).abi_encode_params())
    }

    /// The hash of a vote at this AttestationCenter.
    #[must_use]
    pub fn vote_hash(&self, center: Deployment, verdict: Verdict) -> B256 {
        let Self { proof_of_task, data, performer, definition } = self;
        let chain = U256::from(center.chain_id);
        let fields = (proof_of_task, data, *performer, *definition, center.address, chain, verdict.is_approved());
        keccak256(fields.abi_encode_params())
    }

    /// The point that an attester signs.
    #[must_use]
    pub fn vote_point(&self, center: Deployment, verdict: Verdict) -> MessagePoint {
        task_point(self.vote_hash(center, verdict))
    }

    /// The point that a performer signs if it uses BLS.
    #[must_use]
    pub fn performer_point(&self) -> MessagePoint {
        task_point(self.hash())
    }
}

fn task_point(hash: B256) -> MessagePoint {
    MessagePoint::hash(keccak256("TasksManager"), hash.as_slice())
}

/// The hash in a proof of possession. The verifier is the AvsGovernance on L1 for a registration, and the
/// AttestationCenter for `updateBlsKey`.
#[must_use]
pub fn possession_hash(operator: Address, verifier: Deployment) -> B256 {
    keccak256((operator, verifier.address, U256::from(verifier.chain_id)).abi_encode_params())
}

/// The point whose signature is the proof of possession.
#[must_use]
pub fn possession_point(operator: Address, verifier: Deployment) -> MessagePoint {
    MessagePoint::hash(keccak256("OthenticBLSAuth"), possession_hash(operator, verifier).as_slice())
}
