//! Recovery after a restart: puts the ledger's unfinished batches back into the stages.

use std::collections::HashSet;

use ditto_daemon::stage::{Deadline, Outbox};
use ditto_tx::Stage;

use crate::batch::PartId;
use crate::claims::Claims;
use crate::collect::Screening;
use crate::ledger::Unfinished;
use crate::submit::{InFlight, Order, Watch};
use crate::verify::SharedVotePool;

/// Restores the unfinished work in the first stages. Returns the certificates that wait for others to fail.
///
/// All unfinished batches accept votes, even those with a certificate: it may leave tasks open, or lose its power.
pub(crate) fn restore(
    unfinished: &[Unfinished],
    screening: &mut Screening,
    vote_pool: &SharedVotePool,
    claims: &Claims,
    now_ms: u64,
) -> HashSet<PartId> {
    for entry in unfinished {
        screening.open(entry.batch.clone());
    }
    // Sent certificates come first, because others were held back in their favour.
    let mut certified: Vec<_> =
        unfinished.iter().filter_map(|entry| Some((entry, entry.certified.as_ref()?))).collect();
    certified.sort_by_key(|(entry, _)| entry.submission.is_none());
    let mut held_back = HashSet::new();
    for (_, certified) in certified {
        vote_pool.certified(certified);
        if !claims.claim(certified, now_ms) {
            held_back.insert(certified.id());
        }
    }
    held_back
}

/// Resumes unfinished work in the stages where it was.
pub(super) async fn resume(
    unfinished: Vec<Unfinished>,
    held_back: &HashSet<PartId>,
    max_attempts: u32,
    submit: Outbox<Order>,
    confirm: Outbox<Watch>,
) {
    for entry in unfinished {
        let Some(certified) = entry.certified else { continue };
        let id = certified.id();
        tracing::info!(slot = certified.batch.slot(), batch = %id, sent = entry.submission.is_some(), "resuming an unfinished batch");
        // Fails only when the stage has ended; then the next start resumes.
        match entry.submission {
            Some(submission) if submission.is_in_flight() => {
                let flight = InFlight { certified: Some(certified), submission };
                drop(confirm.send(Watch::Flight(flight), Deadline::NONE).await);
            }
            Some(submission) => {
                let failed = matches!(submission.stage, Stage::Failed { .. } | Stage::Lost | Stage::Expired);
                if failed && submission.attempt < max_attempts {
                    let order = Order::Submit { certified, attempt: submission.attempt + 1 };
                    drop(submit.send(order, Deadline::NONE).await);
                }
            }
            None if held_back.contains(&id) => {}
            None => drop(submit.send(Order::Submit { certified, attempt: 1 }, Deadline::NONE).await),
        }
    }
}
