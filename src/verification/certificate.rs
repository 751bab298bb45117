//! Reads a batch from its transaction, and verifies its certificate without the contracts' code.

use std::sync::Arc;

use alloy::primitives::{Address, B256, U256, keccak256};
use alloy::sol_types::{SolCall, SolStruct, SolValue};
use anyhow::{Context, ensure};
use ditto_chain::bindings::attestation_center::AttestationCenter::{
    self as Center, BatchCertified, Certificate, PackedUserOperation, submitCall,
};
use ditto_chain::{Head, Request, Rpc, SetReader, Transaction, decode_submission, is_submission, task_rule};
use ditto_protocol::bls::{Purpose, Signature, SignatureSum};
use ditto_protocol::clock::Slot;
use ditto_protocol::committee::Electorate;
use ditto_protocol::consent::{Proposal, SigningDomain, UserOpConsent, UserOpRejection, VerdictBatch};
use ditto_protocol::operators::OperatorSet;
use ditto_protocol::task::{Occurrence, Share};

/// Most offsets in a transaction's data that are decoded as a call of `submit`. A contract may relay several.
const MAX_CALLS: usize = 64;
/// The verdict codes that are not rejections.
const APPROVED: u8 = 0;
const ABSTAINED: u8 = u8::MAX;

pub(super) struct Certificates {
    pub rpc: Arc<Rpc>,
    pub sets: SetReader,
    pub domain: SigningDomain,
}

/// What a quorum has signed.
pub(super) struct Certified {
    pub slot: Slot,
    pub pins: B256,
    pub set: Arc<OperatorSet>,
    pub signers: Vec<Address>,
    /// The number of its tasks, including those that were not approved.
    pub tasks: usize,
    pub operations: Vec<Approved>,
}

pub(super) struct Approved {
    pub occurrence: Occurrence,
    pub share: Share,
    pub account: Address,
    pub session_key: Address,
    pub op: PackedUserOperation,
}

impl Certificates {
    /// Verifies the certificate of the batch that an event in `block` announces, and returns the batch.
    pub(super) async fn verify(
        &self,
        event: &BatchCertified,
        transaction: B256,
        block: &Head,
    ) -> anyhow::Result<Certified> {
        let request = Request::transaction(transaction);
        let Transaction { input, .. } = self.rpc.ask_for(request).await?;
        let set = self.sets.set(event.setId, block.parent).await?;
        let is_signer = |index: &usize| event.signers.get(index / 8).is_some_and(|bits| bits >> (index % 8) & 1 == 1);
        let signers: Vec<usize> = (0..set.members.len()).filter(is_signer).collect();
        let keys = set.key_sum(&signers);
        // A relaying contract's data may hold decoys, so only the signature identifies the call.
        let signed = submissions(&input).find_map(|(proposal, batch, certificate)| {
            let digest = self.domain.proposal_digest(&proposal);
            if digest != event.proposal || batch.index != event.index {
                return None;
            }
            let votes = self.votes(digest, &batch)?;
            let sum = SignatureSum::of([&decode_signature(&certificate)?].into_iter(), &keys);
            sum.verified(&votes.eip712_signing_hash(&self.domain.eip712()).0, Purpose::Vote)?;
            Some((proposal, batch, votes.approved))
        });
        let (proposal, batch, consents) =
            signed.context("the transaction's data has no batch that the event's signers have signed")?;
        let tasks = batch.verdicts.len();
        let operations = batch.approved;
        let id = proposal.taskDefinitionId;
        let rule =
            self.rpc.call(self.domain.attestation_center, &Center::taskDefinitionCall { id }, block.parent).await?;
        let electorate = Electorate::new(&set, &task_rule(id, &rule), proposal.slot);
        let weight = electorate.weight_of(&signers);
        ensure!(
            electorate.suffices(!operations.is_empty(), weight),
            "its signers have {weight} of {} votes, which is no quorum",
            electorate.total()
        );
        let operations = operations.into_iter().zip(consents).map(|(operation, consent)| {
            let [code, workflow, ..] = consent.sessionNonce.into_limbs();
            let (slot, share) = Share::read(code);
            let occurrence = Occurrence { workflow, slot };
            Approved { occurrence, share, account: operation.sender, session_key: consent.sessionKey, op: operation }
        });
        let signers = signers.into_iter().map(|index| set.members[index].controller).collect();
        Ok(Certified {
            slot: proposal.slot,
            pins: proposal.pins,
            set,
            signers,
            tasks,
            operations: operations.collect(),
        })
    }

    /// The message that attesters sign for a batch.
    fn votes(&self, proposal: B256, batch: &Center::Batch) -> Option<VerdictBatch> {
        let approved = batch.approved.iter().map(|operation| self.consent(operation)).collect::<Option<_>>()?;
        let refused = batch.verdicts.iter().filter(|verdict| **verdict != APPROVED).zip(&batch.refused);
        let rejected = refused.filter(|(verdict, _)| **verdict != ABSTAINED).map(|(reason, task)| UserOpRejection {
            userOpHash: task.userOpHash,
            smartAccount: task.smartAccount,
            reason: *reason,
        });
        Some(VerdictBatch { proposal, approved, rejected: rejected.collect() })
    }

    /// Rebuilds an operation's consent. Its signature field holds the terms, as `ConsentTerms::encode` writes them.
    fn consent(&self, op: &PackedUserOperation) -> Option<UserOpConsent> {
        let terms = <&[u8; 64]>::try_from(&op.signature[..]).ok()?;
        let [init_code, call_data, paymaster] = [&op.initCode, &op.callData, &op.paymasterAndData].map(keccak256);
        let fields = (
            op.sender,
            op.nonce,
            init_code,
            call_data,
            op.accountGasLimits,
            op.preVerificationGas,
            op.gasFees,
            paymaster,
        );
        let chain = U256::from(self.domain.chain_id);
        Some(UserOpConsent {
            userOpHash: keccak256((keccak256(fields.abi_encode()), self.domain.entry_point, chain).abi_encode()),
            smartAccount: op.sender,
            sessionKey: Address::from_slice(&terms[..20]),
            sessionNonce: U256::from_be_slice(&terms[20..52]),
            validAfter: U256::from_be_slice(&terms[52..58]).to(),
            validUntil: U256::from_be_slice(&terms[58..]).to(),
            targetChainId: chain,
        })
    }
}

/// The submissions in a transaction's data.
fn submissions(input: &[u8]) -> impl Iterator<Item = (Proposal, Center::Batch, Certificate)> {
    let calls = (0..input.len()).map(|start| &input[start..]).filter(|data| is_submission(data));
    calls.take(MAX_CALLS).filter_map(|data| {
        let call = decode_submission(data)?;
        let proposal = Proposal::abi_decode(&data[submitCall::SELECTOR.len()..]).ok()?;
        Some((proposal, call.batch, call.certificate))
    })
}

/// EIP-2537 pads each coordinate from 48 bytes to 64.
fn decode_signature(certificate: &Certificate) -> Option<Signature> {
    let padded = certificate.signature.map(|word| word.0).concat();
    Signature::from_bytes(&[&padded[16..64], &padded[80..]].concat().try_into().ok()?)
}
