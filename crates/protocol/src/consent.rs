//! The EIP-712 types that performers and attesters sign, and their digests.
//!
//! The domain is the target chain's AttestationCenter, which recomputes every digest from the operations
//! themselves. So nobody can replace set, quorum rule, slot or performer without invalidating the signature.

use alloy_core::primitives::{Address, B256, U256};
use alloy_core::sol;
use alloy_core::sol_types::{Eip712Domain, SolStruct};

use crate::task::{Task, TaskHashes};
use crate::verdict::{Verdict, VerdictVector};

sol! {
    /// A slot's performer signs this (ECDSA).
    #[derive(Debug, PartialEq, Eq)]
    struct Proposal {
        uint64 slot;
        uint32 setId;
        uint16 taskDefinitionId;
        address performer;
        address aggregator;
        bytes32 pins;
        bytes32 tasks;
        uint256 targetChainId;
    }

    /// Consent to one operation.
    #[derive(Debug, PartialEq, Eq)]
    struct UserOpConsent {
        bytes32 userOpHash;
        address smartAccount;
        address sessionKey;
        uint256 sessionNonce;
        uint48 validAfter;
        uint48 validUntil;
        uint256 targetChainId;
    }

    /// Refusal of one operation.
    #[derive(Debug, PartialEq, Eq)]
    struct UserOpRejection {
        bytes32 userOpHash;
        address smartAccount;
        uint8 reason;
    }

    /// A vote signs this (BLS): one signature for a whole batch.
    #[derive(Debug, PartialEq, Eq)]
    struct VerdictBatch {
        bytes32 proposal;
        UserOpConsent[] approved;
        UserOpRejection[] rejected;
    }
}

/// Where signatures are valid: one chain's AttestationCenter, and the EntryPoint that its hook uses.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct SigningDomain {
    /// EIP-155 id of the target chain.
    pub chain_id: u64,
    /// The AttestationCenter on that chain.
    pub attestation_center: Address,
    /// The EntryPoint on that chain.
    pub entry_point: Address,
}

impl SigningDomain {
    /// The EIP-712 domain.
    #[must_use]
    pub fn eip712(&self) -> Eip712Domain {
        Eip712Domain::new(
            Some("Ditto".into()),
            Some("1".into()),
            Some(U256::from(self.chain_id)),
            Some(self.attestation_center),
            None,
        )
    }

    /// The bytes whose keccak256 hash is a value's EIP-712 digest.
    #[must_use]
    pub fn message(&self, value: &impl SolStruct) -> Vec<u8> {
        [&[0x19, 0x01], self.eip712().separator().as_slice(), value.eip712_hash_struct().as_slice()].concat()
    }

    /// The operation's hash on this chain.
    #[must_use]
    pub fn user_op_hash(&self, task: &Task) -> B256 {
        task.op.hash(self.entry_point, self.chain_id)
    }

    /// The hashes of a task.
    #[must_use]
    pub fn hashes(&self, task: &Task) -> TaskHashes {
        TaskHashes { operation: self.user_op_hash(task), proof: task.proof() }
    }

    /// Identifies a task: [`TaskHashes::id`].
    #[must_use]
    pub fn task_id(&self, task: &Task) -> B256 {
        self.hashes(task).id()
    }

    /// The digest that the performer signs.
    #[must_use]
    pub fn proposal_digest(&self, proposal: &Proposal) -> B256 {
        proposal.eip712_signing_hash(&self.eip712())
    }

    /// The consent to a task's operation.
    #[must_use]
    pub fn consent(&self, task: &Task) -> UserOpConsent {
        self.consent_to(task, self.user_op_hash(task))
    }

    /// As [`Self::consent`], from the operation's known hash.
    #[must_use]
    pub fn consent_to(&self, task: &Task, operation: B256) -> UserOpConsent {
        UserOpConsent {
            userOpHash: operation,
            smartAccount: task.op.sender,
            sessionKey: task.terms.session_key,
            sessionNonce: task.terms.number(task.occurrence),
            validAfter: alloy_core::primitives::aliases::U48::from(task.terms.valid_after),
            validUntil: alloy_core::primitives::aliases::U48::from(task.terms.valid_until),
            targetChainId: U256::from(self.chain_id),
        }
    }

    /// The digest that a vote for this verdict vector signs. Tasks and verdicts are paired in the batch's order.
    #[must_use]
    pub fn verdict_digest(&self, proposal_digest: B256, tasks: &[Task], verdicts: &VerdictVector) -> B256 {
        let operations: Vec<B256> = tasks.iter().map(|task| self.user_op_hash(task)).collect();
        self.verdict_digest_on(proposal_digest, tasks, &operations, verdicts)
    }

    /// As [`Self::verdict_digest`], from the operations' known hashes.
    #[must_use]
    pub fn verdict_digest_on(
        &self,
        proposal_digest: B256,
        tasks: &[Task],
        operations: &[B256],
        verdicts: &VerdictVector,
    ) -> B256 {
        let mut batch = VerdictBatch { proposal: proposal_digest, approved: Vec::new(), rejected: Vec::new() };
        for ((task, operation), verdict) in tasks.iter().zip(operations).zip(&verdicts.0) {
            match verdict {
                Verdict::Approve => batch.approved.push(self.consent_to(task, *operation)),
                Verdict::Reject(reason) => batch.rejected.push(UserOpRejection {
                    userOpHash: *operation,
                    smartAccount: task.op.sender,
                    reason: *reason as u8,
                }),
                Verdict::Abstain => {}
            }
        }
        batch.eip712_signing_hash(&self.eip712())
    }
}
