//! Stores the proofs of rejected proposals and of dissent, where governance has enabled their penalties.
//!
//! The chain is asked only after a dispute, so an ordinary network makes no request for this.
//!
//! When a batch expires, the node that collected its votes looks for one verdict vector with more than two thirds of
//! the power, and stores a proof against the performer or each dissenter. A restart before that loses the votes. A
//! signer that is jailed when the proof is sent counts zero, which can cost the proof its quorum.

use std::sync::Arc;

use ditto_chain::{ContractsConfig, Rpc, RpcError};
use ditto_protocol::clock::{Slot, SlotClock};
use ditto_protocol::consent::SigningDomain;
use ditto_stake::L1Block;
use tokio_util::sync::CancellationToken;

use super::challenger::Challenger;
use crate::evidence::{Store, StoreOutcome};
use crate::governance::Governance;
use crate::verify::SharedVotePool;
use crate::verify::dispute::{Dispute, Penalties};
use crate::vote_metrics;

/// The penalties are read at most this often. An operator with a faulty endpoint causes a dispute in every batch.
const PENALTIES_VALID_MS: u64 = 60_000;

pub struct Disputes {
    pub vote_pool: SharedVotePool,
    pub governance: Governance,
    pub rpc: Arc<Rpc>,
    pub contracts: ContractsConfig,
    pub domain: SigningDomain,
    pub clock: SlotClock,
    pub evidence: Store,
}

impl Disputes {
    /// Handles the disputes of expired batches, until `stop`.
    pub async fn follow(self, stop: CancellationToken) {
        stop.run_until_cancelled(self.prove_all()).await;
    }

    async fn prove_all(&self) {
        let mut penalties = Penalties::default();
        let mut valid_until_ms = 0;
        loop {
            let dispute = self.vote_pool.next_dispute().await;
            if self.clock.now_ms() >= valid_until_ms {
                valid_until_ms = self.clock.now_ms().saturating_add(PENALTIES_VALID_MS);
                penalties = self.penalties(dispute.batch.slot()).await.unwrap_or_else(|error| {
                    // The votes are gone afterwards, and the contract refuses a proof that has no penalty.
                    tracing::debug!(%error, "cannot read the optional penalties; keeping their proofs for now");
                    Penalties { dissent: true, rejected: true }
                });
            }
            vote_metrics::count_dispute(self.prove(dispute, penalties).await);
        }
    }

    async fn penalties(&self, slot: Slot) -> Result<Penalties, RpcError> {
        let block = L1Block::latest(&self.rpc).await?.hash;
        let Some(challenger) = Challenger::find(self.rpc.clone(), self.contracts, block).await? else {
            return Ok(Penalties::default());
        };
        challenger.penalties(slot, block).await
    }

    /// Returns the outcome's label.
    async fn prove(&self, dispute: Dispute, penalties: Penalties) -> &'static str {
        if !dispute.is_punished(penalties) {
            return "unpunished";
        }
        let Some(set) = self.governance.sets().get().set(dispute.batch.set_id()).cloned() else { return "unproven" };
        let domain = self.domain;
        let now_ms = self.clock.now_ms();
        let store = self.evidence.clone();
        let proving = tokio::task::spawn_blocking(move || {
            let records = dispute.prove(&set, &domain, penalties, now_ms);
            for record in &records {
                if store.keep(record) == StoreOutcome::New {
                    let fault = record.label();
                    tracing::warn!(operator = %record.operator, slot = record.slot, fault, "stored a proof for an optional penalty");
                }
            }
            !records.is_empty()
        });
        if proving.await.unwrap_or(false) { "proven" } else { "unproven" }
    }
}
