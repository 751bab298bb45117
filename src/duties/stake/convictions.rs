//! Reads the target chain's convictions in every round, and computes the slashings for L1.

use std::sync::Arc;

use alloy::primitives::{Address, B256};
use ditto_chain::Rpc;
use ditto_stake::bindings::slasher::Slasher::Message as L1Message;
use ditto_stake::convictions::{Conviction, L1Contracts, Progress, Step, challenges, convictions, message_id};
use ditto_stake::proofs::{PROOF_LIFETIME, ProofReader};
use ditto_stake::{Certified, L1Block, L1State, ReadError};
use parking_lot::Mutex;

use super::Report;
use super::report::Convicted;

/// Most slashings that are certified in a round. The next ones follow when L1 has finalized these.
const MAX_PER_ROUND: usize = 4;
/// `Fault.Votes` and `Fault.Proposals` in the contract. Only these faults jail.
const VOTES: u8 = 0;
const PROPOSALS: u8 = 1;

/// Follows the convictions of the target chain until L1 has slashed.
pub struct Convictions {
    l1: Arc<Rpc>,
    target: Arc<Rpc>,
    /// `AvsGovernance`.
    governance: Address,
    /// This operator's key, as both chains name it.
    own: B256,
    report: Report,
    proofs: ProofReader,
    /// A manager, and its first conviction that may still need action. Earlier ones are not read again.
    open_from: Mutex<(Address, u64)>,
}

/// A round's requests to L1.
#[derive(Default)]
pub(super) struct Slashings {
    /// These need a quorum.
    pub calls: Vec<L1Message>,
    pub proofs: Vec<Certified>,
}

impl Convictions {
    /// Follows the convictions for the operator whose key has the hash `own`.
    #[must_use]
    pub fn new(
        l1: Arc<Rpc>,
        target: Arc<Rpc>,
        governance: Address,
        own: B256,
        report: Report,
        proofs: ProofReader,
    ) -> Self {
        Self { l1, target, governance, own, report, proofs, open_from: Mutex::new((Address::ZERO, 1)) }
    }

    /// The calls and proofs that follow from the target chain's state at a block, and from L1's. Only convictions that were final
    /// at `over_by` count, so all operators compute the same calls.
    pub(super) async fn review(
        &self,
        handler: Address,
        block: B256,
        l1: &L1State,
        over_by: u64,
    ) -> Result<Slashings, ReadError> {
        let mut summary = Convicted { own: l1.barred.contains(&self.own), ..Convicted::default() };
        let mut slashings = Slashings::default();
        if let Some(manager) = challenges(&self.target, handler, block).await? {
            let (last_manager, from) = *self.open_from.lock();
            // Each manager numbers its convictions from 1.
            let mut first_open = if last_manager == manager { from } else { 1 };
            for (number, conviction) in convictions(&self.target, manager, first_open, block).await? {
                let mut progress = Progress::of(&conviction, over_by);
                let is_final = progress == Progress::Final;
                // L1 has no veto period for contradictory votes, so it can slash them before they are final.
                let is_slashable = is_final || conviction.fault == VOTES;
                let is_round_full = slashings.calls.len() + slashings.proofs.len() >= MAX_PER_ROUND;
                if is_slashable && is_round_full {
                    progress = Progress::Final;
                } else if is_slashable {
                    match self.next_step(manager, number, &conviction, block, l1.block).await {
                        Ok(Step::Send(proof)) => {
                            slashings.proofs.push(*proof);
                            progress = Progress::Final;
                        }
                        Ok(Step::Sign(call)) if is_final => slashings.calls.push(call),
                        Ok(Step::Done) if is_final => progress = Progress::Over,
                        Err(error) if is_final => return Err(error),
                        Err(error) => {
                            tracing::warn!(%manager, number, %error, "cannot review a conviction; the next round tries again");
                        }
                        // A later round reviews it again.
                        Ok(_) => {}
                    }
                }
                // The block with a refusal may be replaced until the conviction would be final.
                if progress == Progress::Over && conviction.finalFrom <= over_by && first_open == number {
                    first_open += 1;
                }
                self.count(&mut summary, &conviction, progress);
            }
            *self.open_from.lock() = (manager, first_open);
        }
        self.report.convicted(summary);
        Ok(slashings)
    }

    /// Decides what L1 needs next to slash for a conviction.
    async fn next_step(
        &self,
        manager: Address,
        number: u64,
        conviction: &Conviction,
        block: B256,
        l1: L1Block,
    ) -> Result<Step, ReadError> {
        if conviction.wad == 0 || l1.timestamp > conviction.convictedAt.saturating_add(PROOF_LIFETIME) {
            return Ok(Step::Done);
        }
        let Some(contracts) = L1Contracts::find(&self.l1, self.governance, l1).await? else { return Ok(Step::Wait) };
        let id = message_id(self.target.chain(), manager, number);
        if contracts.is_delivered(&self.l1, id).await? {
            return Ok(Step::Done);
        }
        let Some(fault) = self.proofs.verify(manager, number, conviction, block).await? else {
            tracing::warn!(%manager, number, "a conviction's transaction holds no valid proof; not asking L1 to slash");
            return Ok(Step::Wait);
        };
        Ok(contracts.step(&self.l1, id, conviction, fault).await?)
    }

    fn count(&self, summary: &mut Convicted, conviction: &Conviction, progress: Progress) {
        match progress {
            Progress::Refusable => summary.refusable += 1,
            Progress::Final => summary.waiting += 1,
            Progress::Over => return,
        }
        summary.own |= conviction.keyHash == self.own && matches!(conviction.fault, VOTES | PROPOSALS);
    }
}

#[cfg(test)]
mod tests;
