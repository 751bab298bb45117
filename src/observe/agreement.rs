//! Notices an operator that disagrees with all others: with another rule, engine or endpoint it looks healthy, plans, runs and votes, but
//! its votes are lost. It refuses the proposals of all other performers, or a quorum decides against each of its verdicts.
//!
//! Other operators may also be wrong. So one agreement resets the count, and a single performer's proposals prove nothing.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use alloy::primitives::Address;
use ditto_daemon::stage::Outcome;
use ditto_protocol::clock::Slot;
use ditto_telemetry::Check;
use parking_lot::Mutex;
use tokio_util::sync::CancellationToken;

/// Pause between two checks.
const CHECK_INTERVAL: Duration = Duration::from_secs(1);
/// Number of slots without any agreement that counts as a problem.
const STREAK_SLOTS: usize = 5;
/// Fewest refused performers that count as a problem.
const MIN_PERFORMERS: usize = 2;
/// The outcome of an accepted proposal.
pub(super) const TAKEN: Outcome = "taken";
/// The outcomes of a proposal whose performer may have other rules.
pub(super) const DISAGREEMENTS: [Outcome; 5] = ["wrong_pin", "other_engine", "not_elected", "too_large", "too_early"];
/// Counts the verdicts that a quorum decided against.
const OUTVOTED: &str = "ditto_operator_outvoted_total";

/// The disagreements since this operator last agreed with others.
#[derive(Debug, Default)]
pub struct Agreement(Mutex<Disagreements>);

#[derive(Debug, Default)]
struct Disagreements {
    proposals: Streak,
    performers: BTreeSet<Address>,
    verdicts: Streak,
}

/// Slots without an agreement, and the reasons.
#[derive(Debug, Default)]
struct Streak {
    slots: BTreeSet<Slot>,
    reasons: BTreeMap<String, u64>,
}

impl Streak {
    fn add(&mut self, slot: Slot, reason: &str) {
        self.slots.insert(slot);
        while self.slots.len() > STREAK_SLOTS {
            self.slots.pop_first();
        }
        *self.reasons.entry(reason.to_owned()).or_default() += 1;
    }

    fn is_long(&self) -> bool {
        self.slots.len() >= STREAK_SLOTS
    }

    /// The most frequent reason.
    fn most_frequent_reason(&self) -> (&str, u64) {
        let most = self.reasons.iter().max_by_key(|(_, count)| **count);
        most.map_or(("", 0), |(reason, count)| (reason, *count))
    }
}

impl Agreement {
    /// Records whether another member's proposal was accepted or refused.
    pub fn proposal(&self, slot: Slot, performer: Address, outcome: Outcome) {
        let mut disagreements = self.0.lock();
        // Other outcomes do not depend on a rule.
        if outcome == TAKEN {
            disagreements.proposals = Streak::default();
            disagreements.performers.clear();
        } else if DISAGREEMENTS.contains(&outcome) {
            disagreements.proposals.add(slot, outcome);
            disagreements.performers.insert(performer);
        }
    }

    /// Records a quorum's decision on an operation, for which this operator's verdict was `own`.
    pub fn decided(&self, slot: Slot, own: &str, approved: bool) {
        let mut disagreements = self.0.lock();
        let approves = own == "approve";
        if approves == approved {
            disagreements.verdicts = Streak::default();
            return;
        }
        metrics::counter!(OUTVOTED, "verdict" => if approves { "approve" } else { "reject" }).increment(1);
        disagreements.verdicts.add(slot, own);
    }

    /// Describes the problem, if this operator disagrees with all others.
    #[must_use]
    pub fn lacking(&self) -> Option<String> {
        let disagreements = self.0.lock();
        let (what, (reason, times)) = if disagreements.proposals.is_long()
            && disagreements.performers.len() >= MIN_PERFORMERS
        {
            ("this operator refuses the proposals of all others", disagreements.proposals.most_frequent_reason())
        } else if disagreements.verdicts.is_long() {
            ("a quorum decides against all verdicts of this operator", disagreements.verdicts.most_frequent_reason())
        } else {
            return None;
        };
        Some(format!(
            "{what}, most often ({times} times) for the reason {reason}, so its votes are lost. Compare with another operator's \
             `ditto-operator config show`: {}",
            keys_to_compare(reason)
        ))
    }
}

/// The configuration keys that can cause this kind of disagreement.
pub(super) fn keys_to_compare(reason: &str) -> &'static str {
    match reason {
        "wrong_pin" => {
            "the list of `chains`, which must be the same everywhere, and `pin_lag_seconds` of each; then the endpoints"
        }
        "other_engine" => "the release and `sandbox.limits`",
        "not_elected" => {
            "`network.ranks`, `network.task_definition` and `network.aggregator`; then the target chain's endpoint"
        }
        "too_large" => "`network.batch_tasks` and `network.batch_gas`",
        "too_early" => "`network.fallback_delay_ms`; and this machine's clock",
        "reject (not_due)" => {
            "`registry_first_block`, `network.attempts`, `network.event_catch_up_slots` and `network.validity_slots`; then the endpoints"
        }
        "reject (other_operation)" => {
            "`network.verification_gas`, `network.pre_verification_gas`, `network.priority_fee_wei` and their `edition_2_` variants; then \
             the release and the endpoints"
        }
        _ => "everything in `[network]`; then the release and the endpoints",
    }
}

/// Starts the counter at zero.
pub(crate) fn describe() {
    metrics::describe_counter!(OUTVOTED, "Verdicts of this operator against which a quorum decided, by verdict.");
    for verdict in ["approve", "reject"] {
        metrics::counter!(OUTVOTED, "verdict" => verdict).increment(0);
    }
}

/// Reports a disagreement to `check`, until `stop`.
pub async fn watch(agreement: Arc<Agreement>, check: Check, stop: CancellationToken) {
    loop {
        check.set(agreement.lacking());
        tokio::select! {
            () = stop.cancelled() => return,
            () = tokio::time::sleep(CHECK_INTERVAL) => {}
        }
    }
}

#[cfg(test)]
mod tests {
    use ditto_telemetry::measured;

    use super::*;

    #[test]
    fn refusing_all_performers_is_reported_and_refusing_one_is_not() {
        let agreement = Agreement::default();
        let one = Address::repeat_byte(1);
        for slot in 0..100 {
            agreement.proposal(slot, one, "other_engine");
        }
        assert_eq!(agreement.lacking(), None, "a single performer may be the one that is wrong");
        agreement.proposal(100, Address::repeat_byte(2), "other_engine");
        let reason = agreement.lacking().unwrap_or_default();
        assert!(reason.contains("other_engine") && reason.contains("`sandbox.limits`"), "{reason}");
        agreement.proposal(101, one, "duplicate");
        assert!(agreement.lacking().is_some());
        agreement.proposal(101, one, "taken");
        assert_eq!(agreement.lacking(), None);
    }

    #[test_fork::test]
    fn outvoted_verdicts_are_counted_and_reported_until_a_quorum_agrees() {
        let outvoted = || measured("ditto_operator_outvoted_total", &[("verdict", "reject")]);
        let before = outvoted();
        let agreement = Agreement::default();
        for slot in 0..STREAK_SLOTS as u64 {
            assert_eq!(agreement.lacking(), None);
            agreement.decided(slot, "reject (other_operation)", true);
        }
        assert!(outvoted() >= before + STREAK_SLOTS as f64);
        let reason = agreement.lacking().unwrap_or_default();
        assert!(reason.contains("quorum") && reason.contains("`network.verification_gas`"), "{reason}");
        agreement.decided(9, "reject (policy)", false);
        assert_eq!(agreement.lacking(), None);
    }
}
