//! Metrics of votes that several stages share: their outcomes, and the cost of checking them.

use crate::votes::VoteRejection;

const VOTES: &str = "ditto_aggregator_votes_total";
const SPLITS: &str = "ditto_aggregator_splits_total";
const GROUP: &str = "ditto_aggregator_group_votes";
const PAIRINGS: &str = "ditto_aggregator_pairings_total";
const BISECTIONS: &str = "ditto_aggregator_bisections_total";
const DISPUTES: &str = "ditto_aggregator_disputes_total";
/// Outcomes besides those of screening.
const FATES: [&str; 7] = ["received", "accepted", "malformed", "park_expired", "late", "bad_signature", "counted"];

pub fn count(fate: &'static str) {
    count_many(fate, 1);
}

/// Counts a request for votes in parts.
pub fn count_split() {
    metrics::counter!(SPLITS).increment(1);
}

/// Counts an expired batch on which a quorum contradicts the performer or an attester.
pub(crate) fn count_dispute(outcome: &'static str) {
    metrics::counter!(DISPUTES, "outcome" => outcome).increment(1);
}

/// Records the size of a group that is checked.
#[allow(clippy::cast_precision_loss)] // a set has a few thousand members at most
pub fn group(votes: usize) {
    metrics::histogram!(GROUP).record(votes as f64);
}

/// Counts the cost of checking a group: checks of two pairings each, and bisections.
pub fn checked(checks: u64, bisections: u64) {
    metrics::counter!(PAIRINGS).increment(checks * 2);
    metrics::counter!(BISECTIONS).increment(bisections);
}

/// Counts several votes with the same outcome.
pub fn count_many(fate: &'static str, votes: usize) {
    metrics::counter!(VOTES, "fate" => fate).increment(votes as u64);
}

/// Describes the metrics, and exports every counter as zero.
pub fn describe() {
    metrics::describe_counter!(
        VOTES,
        metrics::Unit::Count,
        "Votes by outcome: received, then accepted (passed screening) or the reason of the refusal; counted (part of a certificate), \
         late (after the certificate), bad_signature (failed a check alone)."
    );
    metrics::describe_counter!(
        SPLITS,
        metrics::Unit::Count,
        "Disputed batches whose attesters were asked to vote in parts."
    );
    metrics::counter!(SPLITS).increment(0);
    metrics::describe_histogram!(
        GROUP,
        metrics::Unit::Count,
        "Votes in a group (one batch, one vector of verdicts) when it is checked."
    );
    metrics::describe_counter!(PAIRINGS, metrics::Unit::Count, "Pairings computed to check votes.");
    metrics::describe_counter!(
        BISECTIONS,
        metrics::Unit::Count,
        "Failed sums of votes that were bisected to find the invalid votes."
    );
    metrics::describe_counter!(
        DISPUTES,
        metrics::Unit::Count,
        "Batches on which a quorum contradicted the performer or an attester, by outcome: proven, unproven (invalid signatures), \
         unpunished (governance has not enabled the penalty), dropped (too many at once)."
    );
    for outcome in ["proven", "unproven", "unpunished", "dropped"] {
        metrics::counter!(DISPUTES, "outcome" => outcome).increment(0);
    }
    checked(0, 0);
    for fate in FATES.into_iter().chain(VoteRejection::ALL.map(VoteRejection::label)) {
        count_many(fate, 0);
    }
}
