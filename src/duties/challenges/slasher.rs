//! Proves double signing on L1, whatever the target chain's governance does.

use std::sync::Arc;

use alloy::primitives::{Address, Bytes};
use ditto_chain::{ContractsConfig, Rpc, SetReader};
use ditto_settlement::evidence::Evidence;
use ditto_stake::bindings::governance::AvsGovernance::slasherCall;
use ditto_stake::convictions::{ProofStatus, proof_status};
use ditto_stake::proofs::slasher_call;

use super::proof;
use crate::transactions::ContractView;

/// The `Slasher` that `AvsGovernance` names.
pub struct SlasherClient {
    pub l1: Arc<Rpc>,
    pub governance: Address,
}

/// A record as a call to the `Slasher`.
pub(crate) struct L1Proof {
    pub slasher: ContractView,
    pub call: Bytes,
    pub status: ProofStatus,
}

impl SlasherClient {
    /// Simulates the record's proof at L1's latest block; `None` if it is not about double signing in this network.
    pub(crate) async fn simulate(
        &self,
        evidence: &Evidence,
        target: &Arc<Rpc>,
        contracts: ContractsConfig,
    ) -> anyhow::Result<Option<L1Proof>> {
        if (evidence.chain_id, evidence.attestation_center) != (target.chain(), contracts.attestation_center) {
            return Ok(None);
        }
        let block = ContractView::now(target.clone(), contracts.obls).await?.block();
        let set = SetReader::new(target.clone(), contracts.obls, 0).set(evidence.set_id, block).await?;
        let accused = set.members.iter().find(|member| member.controller == evidence.operator);
        let call = proof::call(evidence, &set).ok().zip(accused).and_then(|(challenge, accused)| {
            slasher_call(&challenge, evidence.attestation_center, accused.key.to_eip2537().into())
        });
        let Some(call) = call else { return Ok(None) };
        let governance = ContractView::of(self.l1.clone(), self.governance, "AvsGovernance").await?;
        let address = governance.ask(&slasherCall {}).await?;
        let slasher = ContractView::of(self.l1.clone(), address, "Slasher").await?;
        let status = proof_status(&self.l1, address, &call, slasher.block()).await?;
        Ok(Some(L1Proof { slasher, call, status }))
    }
}
