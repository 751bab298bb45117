//! The call data of the AttestationCenter's `submitTask`.

use std::collections::BTreeMap;

use alloy::primitives::{Bytes, U256};
use alloy::sol_types::SolCall;

use crate::bls::Signature;
use crate::message::{Task, Verdict};

mod abi {
    alloy::sol! {
        struct TaskInfo { string proofOfTask; bytes data; address taskPerformer; uint16 taskDefinitionId; }
        struct EcdsaDetails { bool isApproved; bytes tpSignature; uint256[2] taSignature; uint256[] attestersIds; }
        struct BlsDetails { bool isApproved; uint256[2] tpSignature; uint256[2] taSignature; uint256[] attestersIds; }

        function submitTask(TaskInfo task, EcdsaDetails details);
        function submitTask(TaskInfo task, BlsDetails details);
    }
}

/// The performer's signature of a task.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum PerformerSignature {
    /// Of [`Task::hash`], without EIP-191's prefix.
    Ecdsa(alloy::primitives::Signature),
    /// Of [`Task::performer_point`], with the performer's registered key.
    Bls(Signature),
}

/// Votes with the same verdict on one task.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Certificate {
    pub verdict: Verdict,
    /// By operator id, which each AttestationCenter assigns separately. OBLS requires ascending, distinct ids.
    pub votes: BTreeMap<U256, Signature>,
}

impl Certificate {
    /// The call data of `submitTask`, in the overload for the performer's kind of signature.
    #[must_use]
    pub fn call_data(&self, task: &Task, performer: &PerformerSignature) -> Bytes {
        let task = abi::TaskInfo {
            proofOfTask: task.proof_of_task.clone(),
            data: task.data.clone(),
            taskPerformer: task.performer,
            taskDefinitionId: task.definition,
        };
        let approved = self.verdict.is_approved();
        let sum = Signature::aggregate(self.votes.values().copied()).words();
        let ids = self.votes.keys().copied().collect();
        match performer {
            PerformerSignature::Ecdsa(signature) => {
                // With v as 27 or 28: the contract refuses 0 and 1.
                let details = (approved, Bytes::from(signature.as_bytes()), sum, ids).into();
                abi::submitTask_0Call { task, details }.abi_encode().into()
            }
            PerformerSignature::Bls(signature) => {
                let details = (approved, signature.words(), sum, ids).into();
                abi::submitTask_1Call { task, details }.abi_encode().into()
            }
        }
    }
}
