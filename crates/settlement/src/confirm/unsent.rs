//! Certificates that were not sent: the reason, the next attempt, and other certificates that replace them.

use std::collections::{BTreeMap, HashSet};
use std::sync::Arc;

use ditto_chain::Head;
use ditto_daemon::stage::Deadline;
use ditto_protocol::verdict::Verdict;

use super::note::{Note, encoded};
use super::{Confirm, PollError, count};
use crate::batch::{Certified, PartId};
use crate::block_times::is_too_late;
use crate::claims::Claim;
use crate::ledger::{LedgerError, Unfinished};
use crate::submit::{Order, SubmitError};

impl Confirm {
    /// Schedules the certificate's next attempt. After the last one, lets other certificates carry its operations.
    pub(super) fn retry_or_release(&mut self, certified: &Arc<Certified>, attempt: u32) {
        if attempt < self.config.max_attempts {
            self.watched.waiting.at_once(certified.clone(), attempt + 1);
        } else if let Err(error) = self.release_and_resume_twins(certified) {
            tracing::error!(batch = %certified.id(), %error, "cannot search for another batch with these operations");
        }
    }

    /// Releases the claims of a certificate that failed or must wait, and schedules the certificates that waited for
    /// it: those with the same operations, or with others for the same nonces. It leaves out those that are too late,
    /// because two of them would schedule each other until their tasks end.
    pub(super) fn release_and_resume_twins(&mut self, failed: &Certified) -> Result<(), LedgerError> {
        self.claims.release(failed);
        self.resume_twins(failed)
    }

    fn resume_twins(&mut self, failed: &Certified) -> Result<(), LedgerError> {
        let in_flight_ids: HashSet<PartId> =
            self.watched.flights.iter().filter_map(|flight| flight.in_flight.batch()).collect();
        for id in self.ledger.twins(&failed.batch) {
            // The batch's other parts have other operations, and continue independently.
            let is_under_way =
                in_flight_ids.contains(&id) || self.watched.waiting.contains(&id) || self.watched.ordered.contains(&id);
            if is_under_way || id.batch == failed.batch.id {
                continue;
            }
            if let Some(other) = self.ledger.batch(id)? {
                self.resume(other, failed);
            }
        }
        Ok(())
    }

    /// Schedules a stored certificate that has waited for the `failed` one, unless a stage is at work on it.
    fn resume(&mut self, stored: Unfinished, failed: &Certified) {
        let now_ms = self.clock.now_ms();
        if let Some(certified) = stored.certified
            && certified.approves()
            && stored.submission.is_none()
            && !is_too_late(&self.rpc, &self.heads, now_ms, certified.batch.valid_until())
            && self.claims.try_claim(&certified, now_ms) == Claim::New
        {
            tracing::info!(batch = %certified.id(), instead_of = %failed.id(), "submitting a certificate that waited for another one");
            self.watched.waiting.at_once(certified, 1);
        }
    }

    /// Submits the certificates whose wait is over.
    pub(super) fn submit_due(&mut self, head: Head) {
        let now_ms = self.clock.now_ms();
        for wait in self.watched.waiting.due(head, now_ms) {
            // Expired certificates are passed on, too: the submit stage reports that they are too late, which frees
            // others.
            if !wait.is_over(now_ms) && !self.claims.claim(&wait.certified, now_ms) {
                self.watched.waiting.postpone(wait, &self.config);
                continue;
            }
            self.send_to_submit(wait.certified, wait.attempt);
        }
    }

    /// Passes a certificate back to the submit stage, now or at the next poll.
    pub(super) fn send_to_submit(&mut self, certified: Arc<Certified>, attempt: u32) {
        if self.submit.try_send(Order::Submit { certified: certified.clone(), attempt }, Deadline::NONE).is_ok() {
            self.watched.ordered.insert(certified.id());
        } else {
            self.watched.waiting.at_once(certified, attempt);
        }
    }

    /// Handles a certificate that was not sent: schedules the next attempt, and ends tasks that already have an
    /// on-chain outcome.
    pub(super) async fn unsent(
        &mut self,
        certified: Arc<Certified>,
        attempt: u32,
        cause: &SubmitError,
    ) -> Result<(), PollError> {
        let id = certified.id();
        let head = self.heads.latest().map_or(0, |head| head.number);
        if let SubmitError::Funds { balance, needed, .. } = cause {
            self.report.unpaid(*balance, *needed);
        }
        if matches!(cause, SubmitError::NotYet(_) | SubmitError::Small { .. }) {
            // A newer certificate may carry these operations together with others in the meantime.
            self.claims.release(&certified);
            self.watched.waiting.schedule(certified, attempt, cause, &self.config, head);
            return Ok(());
        }
        let is_full = matches!(cause, SubmitError::ChainFull { .. });
        if is_full || matches!(cause, SubmitError::FeeLimit { .. }) {
            // A newer certificate for the same nonces has more time, and current fee limits.
            self.claims.release(&certified);
        }
        let is_same =
            |stored: &Arc<Certified>| stored.signers == certified.signers && stored.verdicts == certified.verdicts;
        let has_this_certificate = |unfinished: &Unfinished| unfinished.certified.as_ref().is_some_and(is_same);
        // All of its tasks have ended, or another certificate replaced it.
        let unfinished = match self.ledger.part_of(&certified)? {
            Some(unfinished) if has_this_certificate(&unfinished) => unfinished,
            replacement => {
                self.claims.release(&certified);
                if let Some(replacement) = replacement {
                    self.resume(replacement, &certified);
                }
                return Ok(self.resume_twins(&certified)?);
            }
        };
        let done = cause.is_done();
        if done {
            tracing::debug!(batch = %id, %cause, "cannot submit a certificate");
            // The outcome counts when it is deep enough. Until then a reorganisation may remove it, and this
            // certificate is needed again.
            let confirmed_at = head.saturating_add(self.config.confirmations).saturating_add(1);
            self.watched.waiting.until_block(certified.clone(), attempt, confirmed_at);
        } else if cause.may_pass() {
            self.watched.waiting.schedule(certified.clone(), attempt, cause, &self.config, head);
        }
        let notes = encoded(notes(&certified, cause));
        if notes.iter().any(|(index, note)| unfinished.notes.get(index) != Some(note)) {
            // Accounts without funds and revoked sessions are no fault of this node.
            if cause.reverts() && !matches!(cause, SubmitError::SettlesNothing(_)) {
                count("dropped");
            }
            // Most certificates that wait for room are sent a block later. The others are logged when they expire.
            if !is_full {
                tracing::warn!(batch = %id, attempt, reason = %cause, "cannot submit a certificate");
            }
            self.ledger.note(id, notes).await?;
        }
        if matches!(cause, SubmitError::TooLate) {
            // Certificates that waited for it may be valid for longer.
            self.release_and_resume_twins(&certified)?;
        }
        if matches!(cause, SubmitError::NoQuorum(_)) {
            // On disk first: a certificate by other signers will replace it there.
            if !unfinished.powerless {
                self.ledger.lost_power(&certified).await?;
            }
            self.vote_pool.reopen(&certified.batch, certified.part, &certified.verdicts, &self.governance);
        }
        // Usually another submitter was faster, and the operations are already on the chain.
        if done || cause.reverts() {
            let settled = self.settle_from_chain(&unfinished).await;
            // At every attempt, because others may have been certified and held back since. They are freed whether
            // or not the nodes report the outcome.
            if !done {
                self.release_and_resume_twins(&certified)?;
            }
            settled?;
        }
        if done && !self.has_open_approvals(&certified)? {
            self.watched.waiting.forget(&id);
        }
        Ok(())
    }

    /// Whether an operation that the certificate approves is still open.
    fn has_open_approvals(&self, certified: &Certified) -> Result<bool, LedgerError> {
        let states = self.ledger.states(certified.id())?;
        let approves = |index: &u16| certified.verdicts.0.get(usize::from(*index)) == Some(&Verdict::Approve);
        Ok(states.iter().any(|(index, state)| approves(index) && !state.is_end()))
    }

    /// Records why the chain refused the tasks that a certificate decides.
    pub(super) async fn note(&self, certified: &Certified, reason: &str) -> Result<(), LedgerError> {
        let notes = encoded(decided(certified).into_iter().map(|index| (index, Note::Refused(reason.to_owned()))));
        self.ledger.note(certified.id(), notes).await
    }
}

/// The reason recorded for each task that was not sent, by index. It becomes the task's end if nothing better
/// happens: *failed* if the chain refuses the operation, otherwise *never submitted*.
fn notes(certified: &Certified, cause: &SubmitError) -> BTreeMap<u16, Note> {
    match cause {
        // The earlier reason is more informative.
        SubmitError::TooLate | SubmitError::Done | SubmitError::Superseded => BTreeMap::new(),
        SubmitError::SettlesNothing(reasons) if !reasons.is_empty() => {
            reasons.iter().map(|(index, reason)| (*index, Note::Refused(reason.clone()))).collect()
        }
        cause => {
            let kind = if cause.reverts() { Note::Refused } else { Note::NotSubmitted };
            decided(certified).into_iter().map(|index| (index, kind(cause.to_string()))).collect()
        }
    }
}

/// The indices of the tasks that a certificate decides.
fn decided(certified: &Certified) -> Vec<u16> {
    let indices = (0u16..).zip(&certified.verdicts.0);
    indices.filter(|(_, verdict)| **verdict != Verdict::Abstain).map(|(index, _)| index).collect()
}
