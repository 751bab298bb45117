//! Proves double signing on L1, whatever the target chain's governance does.

use std::sync::Arc;

use alloy::primitives::{Address, Bytes};
use ditto_chain::{ContractsConfig, Rpc, SetError, SetReader};
use ditto_stake::L1Block;
use ditto_stake::bindings::governance::AvsGovernance::slasherCall;
use ditto_stake::convictions::{ProofStatus, proof_status};
use ditto_stake::proofs::slasher_call;

use super::call;
use super::challenger::is_of_network;
use crate::evidence::record::Record;

/// The `Slasher` that `AvsGovernance` names.
pub struct SlasherClient {
    pub l1: Arc<Rpc>,
    pub governance: Address,
}

/// A record as a call to the `Slasher`.
pub struct L1Proof {
    pub slasher: Address,
    /// The accused's controller on the target chain.
    pub operator: Address,
    pub call: Bytes,
    pub status: ProofStatus,
}

impl SlasherClient {
    /// Simulates the record's proof at L1's latest block; `None` if it is not about contradictory votes in this network.
    ///
    /// # Errors
    /// When there is no answer.
    pub async fn simulate(
        &self,
        record: &Record,
        target: &Arc<Rpc>,
        contracts: ContractsConfig,
    ) -> Result<Option<L1Proof>, SetError> {
        if !is_of_network(record, target, contracts) {
            return Ok(None);
        }
        let block = L1Block::latest(target).await?.hash;
        let set = SetReader::new(target.clone(), contracts.obls, 0).set(record.set_id, block).await?;
        let (Some((_, accused)), Ok(challenge)) = (call::accused(record, &set), call::encode(record, &set)) else {
            return Ok(None);
        };
        let key = accused.key.to_eip2537().into();
        let Some(call) = slasher_call(&challenge, record.attestation_center, key) else { return Ok(None) };
        let block = L1Block::latest(&self.l1).await?.hash;
        let slasher = self.l1.call(self.governance, &slasherCall {}, block).await?;
        let status = proof_status(&self.l1, slasher, &call, block).await?;
        Ok(Some(L1Proof { slasher, operator: accused.controller, call, status }))
    }
}
