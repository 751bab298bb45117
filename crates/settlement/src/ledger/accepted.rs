//! Remembers in memory that an endpoint has accepted a stored transaction.
//!
//! Writing that would cost a commit, with the batch's whole record. A restart finds the submission as prepared, and sends
//! the same bytes again, as it does when a crash follows the sending.

use std::collections::BTreeSet;

use ditto_tx::{Stage, Submission};

use super::record::BatchRecord;
use super::table::decode;
use super::{Ledger, LedgerError};
use crate::batch::PartId;

/// Whether the submission in a batch's row differs from this one only in that it is prepared and not sent.
pub(super) fn is_stored_as_prepared(row: &[u8], submission: &Submission) -> Result<bool, LedgerError> {
    if submission.stage != Stage::Sent {
        return Ok(false);
    }
    let record: BatchRecord = decode(row)?;
    let prepared = Submission { stage: Stage::Prepared, ..submission.clone() };
    Ok(!record.powerless && record.submission == Some(prepared))
}

impl Ledger {
    /// The present state of a stored submission.
    pub(super) fn with_acceptance(&self, id: PartId, mut stored: Submission) -> Submission {
        if stored.stage == Stage::Prepared && self.accepted.lock().contains(&id) {
            stored.stage = Stage::Sent;
        }
        stored
    }

    /// Forgets the parts that are no longer open.
    pub(super) fn prune_accepted(&self) {
        let open: BTreeSet<PartId> = self.index().by_end.iter().map(|(_, id)| *id).collect();
        self.accepted.lock().retain(|id| open.contains(id));
    }
}
