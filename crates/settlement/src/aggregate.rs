//! The third stage: turns enough verified votes into a certificate, once per batch, and records it on disk before
//! it is sent anywhere.
//!
//! The threshold is checked again with current voting power: a member that was jailed since the check counts zero.
//! If the power no longer suffices, the batch is open for other votes again. If the chain refuses a recorded
//! certificate for this reason, a certificate with other signers replaces it, or several do, each for a part.
//!
//! A rejected task ends here: nothing on the chain needs the rejection, and submitting it would cost gas. A
//! certificate is passed on only if it approves something, and while no other certificate carries all of its
//! operations ([`Claims`]).
//!
//! Batches of a slot reach their quorum at about the same time, and each certificate needs a disk sync. So several
//! are recorded together and share one sync.

use ditto_daemon::stage::{Deadline, Handler, Outbox, Outcome};
use ditto_protocol::clock::SlotClock;
use ditto_protocol::verdict::Verdict;
use ditto_telemetry::{Check, spans};
use tracing::Instrument;

use crate::batch::{Certified, PartId};
use crate::claims::{Claim, Claims};
use crate::governance::Governance;
use crate::ledger::{Ledger, LedgerError, Recorded};
use crate::report::Report;
use crate::submit::Order;
use crate::verify::{SharedVotePool, Verified};

pub struct Aggregate {
    /// Operator sets and the task rule.
    pub governance: Governance,
    /// The collected votes.
    pub vote_pool: SharedVotePool,
    /// Which certificate carries which operation.
    pub claims: Claims,
    pub ledger: Ledger,
    /// Reports whether the ledger accepts certificates.
    pub ledger_check: Check,
    /// Metrics, log and `/status`.
    pub report: Report,
    pub clock: SlotClock,
    /// The next stage.
    pub submit: Outbox<Order>,
}

impl Handler for Aggregate {
    type Item = Verified;
    const OUTCOMES: &'static [Outcome] =
        &["certified", "made_anew", "rejected", "superseded", "insufficient", "repeated", "not_recorded"];

    async fn handle(&self, verified: Verified, _deadline: Deadline) -> Outcome {
        let id = PartId { batch: verified.batch.id, part: verified.part };
        let span = spans::batch(verified.batch.slot(), id);
        self.certify(verified).instrument(span).await
    }
}

impl Aggregate {
    async fn certify(&self, verified: Verified) -> Outcome {
        let Verified { batch, part, verdicts, signers, signature } = verified;
        let Some((_, electorate)) = self.governance.electorate(batch.set_id(), batch.slot()) else {
            self.vote_pool.reopen(&batch, part, &verdicts, &self.governance);
            return "insufficient";
        };
        let signed = electorate.weight_of(&signers);
        let total = electorate.total();
        if !electorate.decides(&verdicts, signed) {
            tracing::warn!(signed, total, "a batch lost its quorum after the check, because signers lost power");
            self.vote_pool.reopen(&batch, part, &verdicts, &self.governance);
            return "insufficient";
        }
        let certified = Certified { batch, part, verdicts, signers, members: electorate.members(), signature };
        let transitions = match self.ledger.certify(&certified).await {
            Ok(Recorded::First(transitions)) => transitions,
            Ok(Recorded::Anew(transitions)) => {
                tracing::info!(batch = %certified.id(), signed, total, "batch certified again with other signers: those of the first certificate lost their power");
                self.report.decided(&certified, &transitions);
                self.end_rejected(&certified).await;
                if self.claims.take_over(&certified, self.clock.now_ms()) == Claim::New {
                    self.send_to_submit(certified).await;
                }
                return "made_anew";
            }
            Ok(Recorded::Repeated) => return "repeated",
            Err(error) => return self.not_recorded(&certified, &error),
        };
        let now_ms = self.clock.now_ms();
        self.report.certified(&certified, &transitions, now_ms);
        let approved = certified.verdicts.0.iter().filter(|verdict| **verdict == Verdict::Approve).count();
        tracing::debug!(
            signers = certified.signers.len(),
            signed,
            total,
            by_seats = electorate.seats().is_some(),
            approved,
            tasks = certified.verdicts.0.len(),
            "batch certified"
        );
        self.end_rejected(&certified).await;
        if !certified.approves() {
            return "rejected";
        }
        match self.claims.try_claim(&certified, now_ms) {
            Claim::Refused => return "superseded",
            Claim::New => self.send_to_submit(certified).await,
            // The confirm stage has found it in the ledger meanwhile.
            Claim::Held => {}
        }
        "certified"
    }

    async fn send_to_submit(&self, certified: Certified) {
        // Fails only when the next stage has ended; the next start resumes the certificate from the ledger.
        drop(self.submit.send(Order::Submit { certified: certified.into(), attempt: 1 }, Deadline::NONE).await);
    }

    /// Ends the tasks that the quorum rejected.
    async fn end_rejected(&self, certified: &Certified) {
        let rejected = certified.rejected();
        if rejected.is_empty() {
            return;
        }
        let now_ms = self.clock.now_ms();
        match self.ledger.end(&certified.batch, rejected, now_ms).await {
            Ok(ended) => self.report.ended(&ended, now_ms),
            // The certificate is on disk, so its rejections end with the batch's validity at the latest.
            Err(error) => {
                tracing::error!(batch = %certified.batch.id, %error, "cannot record a certificate's rejections");
                self.ledger_check.not_ready(error.to_string());
            }
        }
    }

    fn not_recorded(&self, certified: &Certified, error: &LedgerError) -> Outcome {
        tracing::error!(batch = %certified.batch.id, %error, "cannot record a certificate, so it is not submitted");
        self.ledger_check.not_ready(error.to_string());
        "not_recorded"
    }
}
