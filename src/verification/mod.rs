//! Checks executed batches as an outsider: verifies the certificate, and repeats each run at its pin by the operators'
//! own rules.

mod certificate;
mod compare;
mod rerun;

use std::convert::Infallible;
use std::sync::Arc;
use std::time::Duration;

use alloy::primitives::{Address, B256};
use anyhow::Context;
use ditto_chain::bindings::attestation_center::AttestationCenter::BatchCertified;
use ditto_chain::{Batcher, ContractsConfig, LATEST, Request, RpcError, SetReader, first_block_where, read_head};
use ditto_protocol::clock::Slot;
use ditto_protocol::consent::SigningDomain;
use ditto_protocol::task::WorkflowId;
use ditto_sandbox::Sandbox;
use ditto_workflow::slot::Chains;
use parking_lot::Mutex;
use serde::Serialize;

use self::certificate::Certificates;
use self::rerun::Reruns;
use crate::config::OperatorConfig;

/// A batch is tried this often before it counts as unknown.
const ATTEMPTS: usize = 3;
/// The pause between two attempts.
const PAUSE: Duration = Duration::from_secs(1);
/// Most blocks with state that are skipped too. A batch needs the state of its pin, which is earlier, and the endpoint drops
/// more while the first batches are checked.
const MARGIN_BLOCKS: u64 = 64;
pub(crate) const NO_STATE: &str = "the endpoint lacks the state of that time, so give `--node-url` an archive node";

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

/// Checks several batches at the same time, if they are begun in the order of their blocks.
pub(crate) struct Verifier {
    target: Batcher,
    certificates: Certificates,
    /// Each has its own copy of the registry and of the workflows' pasts, so another is made only when all are busy.
    idle: Mutex<Vec<Reruns>>,
    new_reruns: Box<dyn Fn() -> Reruns>,
}

impl Verifier {
    pub(crate) fn new(
        config: Arc<OperatorConfig>,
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
        let sandbox = Arc::new(Sandbox::start(config.sandbox.clone()).context("the sandbox does not start")?);
        let new_reruns = move || Reruns::new(&config, chains.clone(), contracts, domain, first_block, sandbox.clone());
        Ok(Self { target, certificates, idle: Mutex::default(), new_reruns: Box::new(new_reruns) })
    }

    /// Fails if the certificate is invalid or cannot be read.
    pub(crate) async fn verify(&self, location: &Location) -> anyhow::Result<Batch> {
        let mut reruns = self.idle.lock().pop().unwrap_or_else(&self.new_reruns);
        let result = self.attempts(&mut reruns, location).await;
        self.idle.lock().push(reruns);
        result
    }

    async fn attempts(&self, reruns: &mut Reruns, location: &Location) -> anyhow::Result<Batch> {
        let is_unknown = |operation: &Operation| matches!(operation.finding, Finding::Unknown(_));
        for _ in 1..ATTEMPTS {
            let result = self.check(reruns, location).await;
            if result.as_ref().is_ok_and(|batch| !batch.operations.iter().any(is_unknown)) {
                return result;
            }
            if self.lacks_state(location.block).await {
                return result.context(NO_STATE);
            }
            tokio::time::sleep(PAUSE).await;
        }
        self.check(reruns, location).await
    }

    /// The last one of these blocks whose batches cannot be checked for lack of state; `None` if the first one's can.
    pub(crate) async fn last_without_state(&self, from: u64, head: u64) -> Option<u64> {
        // Blocks are skipped for good, so a single error must not suffice.
        for _ in 0..ATTEMPTS {
            if !self.lacks_state(from).await {
                return None;
            }
            tokio::time::sleep(PAUSE).await;
        }
        let has_state = |block| async move { Ok::<_, Infallible>(!self.lacks_state(block).await) };
        let Ok(served) = first_block_where(from + 1..head, has_state).await;
        let lacking = served - 1;
        Some(lacking + (head.saturating_sub(lacking) / 4).min(MARGIN_BLOCKS))
    }

    /// Whether the endpoint refuses the state before a block, although it serves the latest one's.
    async fn lacks_state(&self, block: u64) -> bool {
        let requests = [block.saturating_sub(1).into(), LATEST].map(|block| Request::balance(Address::ZERO, block));
        let answers = self.target.rpc().ask_all(requests.into()).await;
        matches!(answers[..], [Err(RpcError::Node { .. }), Ok(_)])
    }

    async fn check(&self, reruns: &mut Reruns, location: &Location) -> anyhow::Result<Batch> {
        let Location { event, transaction, block } = location;
        let head = read_head(self.target.rpc(), Request::block(*block)).await?;
        let certified = self.certificates.verify(event, *transaction, &head).await?;
        let findings = reruns.check(&certified, &head).await;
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
