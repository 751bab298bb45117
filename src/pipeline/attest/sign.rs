//! Signs votes, after recording them in the journal.

use std::sync::Arc;
use std::sync::atomic::AtomicBool;

use ditto_daemon::stage::{Deadline, Outbox, Outcome, Work};
use ditto_protocol::bls::{Bls12381, Purpose, Scheme, SecretKey};
use ditto_protocol::committee::Eligibility;
use ditto_protocol::consent::SigningDomain;
use ditto_protocol::verdict::Verdict;
use ditto_protocol::wire::Vote;

use super::cast::missed;
use crate::observe::history::Event;
use crate::observe::slot_stats::SlotStats;
use crate::pipeline::messages::{Ballot, Judged};
use crate::slashing_protection::{Entry, Journal};

/// The sign stage. It is CPU-bound: hashing to the curve, one multiplication, and a shared fsync.
pub struct Sign {
    pub key: SecretKey,
    /// The slashing protection.
    pub journal: Journal,
    /// The domain of consents.
    pub domain: SigningDomain,
    /// The statistics of recent slots.
    pub stats: Arc<SlotStats>,
    /// Receives signed votes.
    pub cast: Outbox<Ballot>,
}

impl Work for Sign {
    type Item = Judged;
    const OUTCOMES: &'static [Outcome] = &[
        "signed",
        "abstained",
        "not_a_member",
        "powerless",
        "below_minimum",
        "not_in_committee",
        "journal_failed",
        "malformed",
    ];

    fn work(&self, judged: Judged, _deadline: Deadline) -> Outcome {
        let Judged { context, batch, id, hashes, verdicts, part } = judged;
        let Some(index) = context.own_index else { return "not_a_member" };
        // Nobody would count this vote, and the contract refuses a certificate that contains it.
        match context.own_eligibility {
            Eligibility::Attests => {}
            Eligibility::Powerless => return "powerless",
            Eligibility::BelowMinimum => return "below_minimum",
            Eligibility::Unseated => return "not_in_committee",
        }
        let entries = batch.tasks.iter().zip(hashes.iter()).zip(&verdicts.0).map(|((task, hash), verdict)| Entry {
            occurrence: task.occurrence,
            operation: *hash,
            verdict: *verdict,
        });
        let allowed = match self.journal.record(context.slot, entries.collect()) {
            Ok(verdicts) => verdicts,
            Err(error) => {
                // Never sign without the journal.
                tracing::error!(%error, "the journal cannot be written: not signing");
                metrics::counter!("ditto_operator_journal_failures_total").increment(1);
                if !part {
                    missed("journal_failed");
                }
                return "journal_failed";
            }
        };
        if !part {
            self.count_verdicts(context.slot, &allowed.0);
        } else if allowed != verdicts {
            // A part is signed exactly as requested, or not at all.
            return "abstained";
        }
        let verdicts = allowed;
        for ((task, hash), verdict) in batch.tasks.iter().zip(hashes.iter()).zip(&verdicts.0) {
            self.stats.record(task.occurrence, context.slot, || Event::Judged {
                performer: batch.proposal.performer,
                proposal: id.proposal,
                index: id.index,
                operation: *hash,
                verdict: verdict.to_string(),
            });
        }
        if verdicts.abstains_wholly() {
            if !part {
                missed("abstained");
            }
            return "abstained";
        }
        let digest = self.domain.verdict_digest_on(id.proposal, &batch.tasks, &hashes, &verdicts);
        let signature = Bls12381::sign(&self.key, &digest, Purpose::Vote);
        let Ok(attester) = u32::try_from(index) else { return "malformed" };
        let vote = Vote {
            batch: id,
            set_id: context.set.id,
            attester,
            verdicts: verdicts.clone(),
            signature: signature.to_bytes(),
        };
        let Ok(bytes) = vote.encode() else { return "malformed" };
        let gossiped = AtomicBool::new(false);
        let ballot = Ballot { slot: context.slot, id, batch, hashes, verdicts, is_part: part, bytes, gossiped };
        self.cast.offer_blocking(ballot, context.votes_until);
        "signed"
    }
}

impl Sign {
    fn count_verdicts(&self, slot: u64, verdicts: &[Verdict]) {
        let approved = verdicts.iter().filter(|verdict| **verdict == Verdict::Approve).count() as u64;
        let abstained = verdicts.iter().filter(|verdict| **verdict == Verdict::Abstain).count() as u64;
        let rejected = verdicts.len() as u64 - approved - abstained;
        for (label, count) in [("approve", approved), ("reject", rejected), ("abstain", abstained)] {
            if count > 0 {
                metrics::counter!("ditto_operator_verdicts_total", "verdict" => label).increment(count);
            }
        }
        self.stats.note(slot, |stats| {
            stats.approved += approved;
            stats.rejected += rejected;
            stats.abstained += abstained;
        });
    }
}

#[cfg(test)]
mod tests;
