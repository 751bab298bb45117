//! Checks executed batches as an outsider: verifies the certificate, and repeats each run at its pin by the operators'
//! own rules.

mod certificate;
mod compare;
mod rerun;

use std::sync::Arc;

use alloy::primitives::{Address, B256};
use anyhow::Context;
use ditto_chain::bindings::attestation_center::AttestationCenter::BatchCertified;
use ditto_chain::{Batcher, ContractsConfig, LATEST, Request, RpcError, SetReader, read_head};
use ditto_protocol::clock::Slot;
use ditto_protocol::consent::SigningDomain;
use ditto_protocol::task::WorkflowId;
use ditto_workflow::slot::Chains;
use serde::Serialize;

use self::certificate::Certificates;
use self::rerun::Reruns;
use crate::config::OperatorConfig;

/// The result for one operation. The order is by severity.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, strum::IntoStaticStr)]
#[serde(rename_all = "snake_case", tag = "result", content = "reason")]
#[strum(serialize_all = "snake_case")]
pub(crate) enum Finding {
    Same,
    /// Its certificate is valid, but its run cannot be repeated: its signed values are not on the chain, or its slot has
    /// the rules of another release.
    Unverifiable(String),
    /// The check failed, and may succeed with another endpoint.
    Unknown(String),
    Different(String),
}

#[derive(Debug, Serialize)]
pub(crate) struct Operation {
    pub workflow: WorkflowId,
    pub account: Address,
    #[serde(flatten)]
    pub finding: Finding,
}

/// A batch with a valid certificate.
#[derive(Debug, Serialize)]
pub(crate) struct Batch {
    pub transaction: B256,
    pub block: u64,
    pub slot: Slot,
    /// The controllers of the operators that signed.
    pub signers: Vec<Address>,
    pub operations: Vec<Operation>,
}

/// Where a batch executed.
pub(crate) struct Location {
    pub event: BatchCertified,
    pub transaction: B256,
    pub block: u64,
}

pub(crate) struct Verifier {
    target: Batcher,
    certificates: Certificates,
    reruns: Reruns,
}

impl Verifier {
    pub(crate) fn new(
        config: &OperatorConfig,
        chains: Arc<Chains>,
        contracts: ContractsConfig,
        first_block: u64,
    ) -> anyhow::Result<Self> {
        let chain_id = config.network.target_chain;
        let ContractsConfig { attestation_center, entry_point, obls, .. } = contracts;
        let target = chains[&chain_id].clone();
        let sets = SetReader::new(target.rpc().clone(), obls, 0);
        let domain = SigningDomain { chain_id, attestation_center, entry_point };
        let certificates = Certificates { rpc: target.rpc().clone(), sets, domain };
        Ok(Self { target, certificates, reruns: Reruns::new(config, chains, contracts, domain, first_block)? })
    }

    /// Fails if the certificate is invalid or cannot be read.
    pub(crate) async fn verify(&mut self, location: &Location) -> anyhow::Result<Batch> {
        let result = self.check(location).await;
        if result.is_err() && self.lacks_state(location.block.saturating_sub(1)).await {
            return result.context("the endpoint lacks this batch's state, so give `--node-url` an archive node");
        }
        result
    }

    /// Whether the endpoint refuses a block's state, although it serves the latest one's.
    async fn lacks_state(&self, block: u64) -> bool {
        let requests = [block.into(), LATEST].map(|block| Request::balance(Address::ZERO, block));
        let answers = self.target.rpc().ask_all(requests.into()).await;
        matches!(answers[..], [Err(RpcError::Node { .. }), Ok(_)])
    }

    async fn check(&mut self, location: &Location) -> anyhow::Result<Batch> {
        let Location { event, transaction, block } = location;
        let head = read_head(self.target.rpc(), Request::block(*block)).await?;
        let certified = self.certificates.verify(event, *transaction, &head).await?;
        let findings = self.reruns.check(&certified, &head).await;
        let findings = findings.with_context(|| format!("cannot repeat the runs of slot {}", event.slot))?;
        let operations = certified.operations.iter().zip(findings).map(|(operation, finding)| Operation {
            workflow: operation.occurrence.workflow,
            account: operation.account,
            finding,
        });
        let operations = operations.collect();
        let signers = certified.signers;
        Ok(Batch { transaction: *transaction, block: *block, slot: event.slot, signers, operations })
    }
}
