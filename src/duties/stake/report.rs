//! Reports this operator's part in the rounds: metrics and `/status`.

use std::sync::Arc;

use alloy::primitives::Address;
use ditto_stake::stakers::Funds;
use ditto_telemetry::status::StakeStatus;
use metrics::{Unit, counter, describe_counter, describe_gauge, gauge};
use parking_lot::Mutex;

use super::Abstention;

const FOLLOWED_TIMESTAMP: &str = "ditto_operator_stake_followed_timestamp_seconds";
const ROUNDS: &str = "ditto_operator_stake_rounds_total";
const ABSTENTIONS: &str = "ditto_operator_stake_abstentions_total";
const TRANSACTIONS: &str = "ditto_operator_stake_transactions_total";
const CONVICTIONS: &str = "ditto_operator_convictions";
const CONVICTED: &str = "ditto_operator_convicted";
const STAKER_PAYMENTS: &str = "ditto_operator_funded_staker_payments";
const UNLISTED: &str = "ditto_operator_unlisted_strategy";

/// Describes the metrics.
pub fn describe() {
    describe_gauge!(
        FOLLOWED_TIMESTAMP,
        Unit::Seconds,
        "Time of the last block of L1 whose stakes the operators' certified powers correspond to."
    );
    describe_counter!(
        ROUNDS,
        "Rounds that certify changes from L1, by outcome: nothing to certify (idle), certified, \
         not certified in time (no_quorum), or this operator abstained."
    );
    describe_counter!(ABSTENTIONS, "Rounds in which this operator signed nothing, by reason.");
    describe_counter!(
        TRANSACTIONS,
        "Certified messages for which it was this operator's turn, by outcome: mined, sent by others before, failed."
    );
    describe_gauge!(
        CONVICTIONS,
        "Convictions of operators that are not over, by state: governance can still refuse them (refusable), or L1 has not \
         slashed yet (final)."
    );
    describe_gauge!(
        CONVICTED,
        "1 while this operator is convicted of double signing, or barred on L1: its votes do not count. Otherwise 0."
    );
    describe_gauge!(
        STAKER_PAYMENTS,
        Unit::Count,
        "Payments to stakers on L1 for which governance's tokens suffice. With less than one, the next is not made."
    );
    describe_gauge!(
        UNLISTED,
        "1 while this weighted strategy is off EigenLayer's deposit whitelist, so its stakers are not paid."
    );
}

/// The values that an operator read in a round.
#[derive(Clone, Copy, Debug)]
pub struct Reading {
    pub l1_block: u64,
    /// The power of this operator's stake; `None` when it is not registered on L1.
    pub power: Option<u128>,
    /// Time of the block of L1 to which the certified powers correspond, if there is one.
    pub followed: Option<u64>,
}

/// A summary of the open convictions.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Convicted {
    /// Governance can still refuse them.
    pub refusable: u64,
    /// They wait for L1 to slash.
    pub waiting: u64,
    /// This operator is convicted, or barred on L1.
    pub own: bool,
}

/// The state for `/status`. Clones share it.
#[derive(Clone, Debug, Default)]
pub struct Report(Arc<Mutex<State>>);

#[derive(Debug, Default)]
struct State {
    reading: Option<Reading>,
    convicted: Convicted,
    pays_stakers: bool,
    unlisted: Vec<Address>,
    abstains: Option<String>,
    uncertified: u64,
}

impl Report {
    /// The report of an operator that takes part. Its counters begin at zero: one that first appears with an event
    /// shows no increase.
    #[must_use]
    pub fn new() -> Self {
        for outcome in ["idle", "certified", "no_quorum", "abstained"] {
            counter!(ROUNDS, "outcome" => outcome).increment(0);
        }
        for reason in Abstention::LABELS {
            counter!(ABSTENTIONS, "reason" => reason).increment(0);
        }
        for outcome in ["mined", "sent_by_others", "failed"] {
            counter!(TRANSACTIONS, "outcome" => outcome).increment(0);
        }
        Self::default()
    }

    pub(super) fn read(&self, reading: Reading) {
        if let Some(seconds) = reading.followed {
            gauge!(FOLLOWED_TIMESTAMP).set(seconds as f64);
        }
        self.0.lock().reading = Some(reading);
    }

    pub(super) fn convicted(&self, summary: Convicted) {
        gauge!(CONVICTIONS, "state" => "refusable").set(summary.refusable as f64);
        gauge!(CONVICTIONS, "state" => "final").set(summary.waiting as f64);
        gauge!(CONVICTED).set(f64::from(u8::from(summary.own)));
        let before = std::mem::replace(&mut self.0.lock().convicted, summary);
        if summary.own && !before.own {
            tracing::error!(
                "this operator is convicted or barred, and its votes do not count: stop it, and see `doctor`"
            );
        }
    }

    /// Records governance's funds for stakers; `None` if it does not pay them.
    pub(super) fn funds(&self, funds: Option<Funds>) {
        let payments = funds.and_then(|funds| funds.payments());
        let paid_before = std::mem::replace(&mut self.0.lock().pays_stakers, payments.is_some());
        // Export the gauge only once payments begin; reset it when they stop.
        if payments.is_some() || paid_before {
            gauge!(STAKER_PAYMENTS).set(payments.unwrap_or(f64::NAN));
        }
    }

    /// Records the strategies that stop payments to stakers.
    pub(super) fn unlisted(&self, strategies: Vec<Address>) {
        let mut state = self.0.lock();
        for strategy in state.unlisted.iter().filter(|strategy| !strategies.contains(strategy)) {
            gauge!(UNLISTED, "strategy" => strategy.to_string()).set(0.0);
        }
        for strategy in strategies.iter().filter(|strategy| !state.unlisted.contains(strategy)) {
            gauge!(UNLISTED, "strategy" => strategy.to_string()).set(1.0);
            tracing::warn!(
                %strategy,
                "a strategy is off EigenLayer's deposit whitelist, so its stakers are not paid; with the contracts of 1.0.0-rc.3, nobody's are"
            );
        }
        state.unlisted = strategies;
    }

    /// Records that this operator signs nothing in a round.
    pub(super) fn abstained(&self, why: &Abstention) {
        let message = why.to_string();
        let mut state = self.0.lock();
        // Reasons last for many rounds, and each is logged once.
        if state.abstains.as_ref() != Some(&message) {
            tracing::warn!(reason = why.label(), "this operator does not certify operator sets now: {message}");
        }
        state.abstains = Some(message);
        counter!(ROUNDS, "outcome" => "abstained").increment(1);
        counter!(ABSTENTIONS, "reason" => why.label()).increment(1);
    }

    /// Records a round that had nothing to certify.
    pub(super) fn idle(&self) {
        self.end_round("idle", 0);
    }

    /// Records that a quorum has certified all messages of a round.
    pub(super) fn certified(&self) {
        self.end_round("certified", 0);
    }

    /// Records that a round ended without a quorum for this operator's messages.
    pub(super) fn not_certified(&self) {
        let before = self.0.lock().uncertified;
        self.end_round("no_quorum", before.saturating_add(1));
    }

    fn end_round(&self, outcome: &'static str, uncertified: u64) {
        counter!(ROUNDS, "outcome" => outcome).increment(1);
        let mut state = self.0.lock();
        state.abstains = None;
        state.uncertified = uncertified;
    }

    pub(super) fn sent(&self, outcome: &'static str) {
        counter!(TRANSACTIONS, "outcome" => outcome).increment(1);
    }

    /// The state at `now_ms` (Unix time).
    #[must_use]
    pub fn show(&self, now_ms: u64) -> StakeStatus {
        let state = self.0.lock();
        let followed = state.reading.and_then(|reading| reading.followed);
        StakeStatus {
            l1_block: state.reading.map(|reading| reading.l1_block),
            followed_age_seconds: followed.map(|seconds| (now_ms / 1_000).saturating_sub(seconds)),
            power: state.reading.and_then(|reading| reading.power).map(|power| power.to_string()),
            rounds_without_quorum: state.uncertified,
            refusable_convictions: state.convicted.refusable,
            unslashed_convictions: state.convicted.waiting,
            convicted: state.convicted.own,
            abstains: state.abstains.clone(),
        }
    }
}

#[cfg(test)]
mod tests {
    use ditto_telemetry::measured;

    use super::*;

    #[test_fork::test]
    fn an_abstaining_operator_reports_the_reason_until_it_takes_part_again() {
        let counted = || measured("ditto_operator_stake_abstentions_total", &[("reason", "no_pin")]);
        let (before, report) = (counted(), Report::new());
        report.read(Reading { l1_block: 7, power: Some(250), followed: Some(1_000) });
        report.abstained(&Abstention::NoPin);
        assert!(counted() >= before + 1.0);
        let shown = report.show(1_090_000);
        assert_eq!((shown.l1_block, shown.followed_age_seconds, shown.power), (Some(7), Some(90), Some("250".into())));
        assert_eq!(shown.abstains, Some(Abstention::NoPin.to_string()));
        for _ in 0..2 {
            report.not_certified();
        }
        assert_eq!((report.show(0).abstains, report.show(0).rounds_without_quorum), (None, 2));
        report.idle();
        assert_eq!(report.show(0).rounds_without_quorum, 0);
        report.convicted(Convicted { refusable: 1, waiting: 2, own: true });
        let shown = report.show(0);
        assert_eq!((shown.refusable_convictions, shown.unslashed_convictions, shown.convicted), (1, 2, true));
    }
}
