//! Reads the target chain's convictions in every round, and computes the slashings for L1.

use std::sync::Arc;

use alloy::primitives::{Address, B256};
use ditto_chain::Rpc;
use ditto_stake::bindings::messages::MessageHandler::Message as L1Message;
use ditto_stake::convictions::{Conviction, Court, Progress, challenges, convictions, message_id};
use ditto_stake::{L1State, ReadError};
use parking_lot::Mutex;

use super::Report;
use super::report::Convicted;

/// Most slashings that are certified in a round. The next ones follow when L1 has finalized these.
const AT_ONCE: usize = 4;

/// Follows the convictions of the target chain until L1 has slashed.
pub struct Convictions {
    l1: Arc<Rpc>,
    target: Arc<Rpc>,
    /// `AvsGovernance`.
    governance: Address,
    /// This operator's key, as both chains name it.
    own: B256,
    report: Report,
    /// The first conviction that may still need action. Earlier ones are not read again.
    open_from: Mutex<u64>,
}

impl Convictions {
    /// For the operator with this key.
    #[must_use]
    pub fn new(l1: Arc<Rpc>, target: Arc<Rpc>, governance: Address, own: B256, report: Report) -> Self {
        Self { l1, target, governance, own, report, open_from: Mutex::new(1) }
    }

    /// The calls that follow from the target chain's state at a block, and from L1's. Only convictions that were final
    /// at `over_by` count, so all operators compute the same calls.
    ///
    /// # Errors
    /// When there is no answer.
    pub async fn look(
        &self,
        handler: Address,
        block: B256,
        l1: &L1State,
        over_by: u64,
    ) -> Result<Vec<L1Message>, ReadError> {
        let mut found = Convicted { own: l1.barred.contains(&self.own), ..Convicted::default() };
        let mut calls = Vec::new();
        let mut court = None;
        if let Some(manager) = challenges(&self.target, handler, block).await? {
            let from = *self.open_from.lock();
            let all = convictions(&self.target, manager, from, block).await?;
            if all.iter().any(|(_, conviction)| Progress::of(conviction, over_by) == Progress::Final) {
                court = Court::find(&self.l1, self.governance, l1.block).await?;
            }
            let mut closed = from;
            for (number, conviction) in &all {
                let mut progress = Progress::of(conviction, over_by);
                // The block with a refusal may be replaced until the conviction would be final.
                let mut settled = progress == Progress::Over && conviction.finalFrom <= over_by;
                if let (Progress::Final, Some(court)) = (progress, &court) {
                    let id = message_id(self.target.chain(), manager, *number);
                    settled = court.is_delivered(&self.l1, id).await?;
                    let call = if settled { None } else { court.slashing(&self.l1, id, conviction).await? };
                    // An operator that L1 does not know may still register there.
                    progress = if call.is_some() { Progress::Final } else { Progress::Over };
                    calls.extend(call);
                }
                if settled && closed == *number {
                    closed += 1;
                }
                self.count(&mut found, conviction, progress);
            }
            *self.open_from.lock() = closed;
        }
        self.report.convicted(found);
        calls.truncate(AT_ONCE);
        Ok(calls)
    }

    fn count(&self, found: &mut Convicted, conviction: &Conviction, progress: Progress) {
        match progress {
            Progress::Refusable => found.refusable += 1,
            Progress::Final => found.waiting += 1,
            Progress::Over => return,
        }
        found.own |= conviction.keyHash == self.own;
    }
}

#[cfg(test)]
mod tests;
