//! The state of the last stage: what it watches, and when it polls next.

use std::collections::{HashMap, HashSet};
use std::time::{Duration, Instant};

use alloy::primitives::{Address, B256, U64, U256};
use ditto_chain::{Head, LogPager};
use ditto_p2p::admission::AcceptedSets;
use ditto_tx::{Poll, SentAt, Stage, Tracker};

use super::waiting::Waiting;
use crate::batch::PartId;
use crate::block_times::BlockTimes;
use crate::config::SubmissionConfig;
use crate::submit::{AtHead, InFlight};

/// Pause before retrying a batch whose outcome the nodes cannot provide. Doubles with every attempt.
const INITIAL_BACKOFF: Duration = Duration::from_secs(1);
const MAX_BACKOFF: Duration = Duration::from_secs(64);
/// The least time after a transaction's expiry for which a block that includes it is still awaited.
const LAST_BLOCK_MS: u64 = 500;

pub struct Watched {
    pub(super) flights: Vec<Flight>,
    pub(super) waiting: Waiting,
    /// Waiting certificates that were passed back to the submit stage, which answers for each.
    pub(super) ordered: HashSet<PartId>,
    pub(super) backoff: OutcomeBackoff,
    pub(super) pager: LogPager,
    /// The nodes' last answer, and the head at that time.
    pub(super) last_response: Option<(B256, Poll)>,
    /// The number of the account's transactions up to the head.
    pub(super) mined: AtHead<U64>,
    /// Whether transactions compete for the recent blocks' room.
    pub(super) is_contested: AtHead<bool>,
    /// When one of its transactions was last seen mined.
    pub(super) last_mined: Option<SentAt>,
    /// When to ask them again without a new head.
    pub(super) ask_at: Instant,
    /// The time of the next tick.
    pub(super) poll_at: Instant,
    /// When to read the balance.
    pub(super) balance_at: Instant,
    /// When to search for nonce gaps.
    pub(super) gap_check_at: Instant,
    /// When to check the age of the head.
    pub(super) head_check_at: Instant,
    /// When to prune the ledger.
    pub(super) forget_at: Instant,
    /// Whether the account is an operator's signer, which submits only for a member of the operator set.
    pub(super) is_operator_signer: bool,
    /// The account's problem at the last poll; `None` until it is known.
    pub(super) missing: Option<Missing>,
}

impl Default for Watched {
    fn default() -> Self {
        let now = Instant::now();
        Self {
            flights: Vec::new(),
            waiting: Waiting::default(),
            ordered: HashSet::new(),
            backoff: OutcomeBackoff::default(),
            pager: LogPager::default(),
            last_response: None,
            mined: AtHead::default(),
            is_contested: AtHead::default(),
            last_mined: None,
            ask_at: now,
            poll_at: now,
            balance_at: now,
            gap_check_at: now,
            head_check_at: now,
            forget_at: now,
            is_operator_signer: false,
            missing: None,
        }
    }
}

/// What an account lacks to submit certificates.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Missing {
    Nothing,
    Funds,
    /// No operator has this signer, so funds would not help.
    Operator,
}

impl Missing {
    /// `None` while it cannot be determined.
    pub fn find(account: Address, balance: U256, is_operator_signer: bool, sets: &AcceptedSets) -> Option<Self> {
        if !balance.is_zero() {
            return Some(Self::Nothing);
        }
        if !is_operator_signer {
            return Some(Self::Funds);
        }
        let accepted = sets.get();
        let is_member = accepted.current()?.members.iter().any(|member| member.signer == account);
        Some(if is_member { Self::Funds } else { Self::Operator })
    }
}

/// A submission in flight, and when it needs attention.
pub(super) struct Flight {
    pub in_flight: InFlight,
    /// When it was last broadcast.
    pub broadcast_at: Instant,
    /// From when it counts as stuck.
    pub replace_at: Instant,
    pub sent: SentAt,
    pub tracker: Tracker,
}

impl Flight {
    /// A submission that just came from the submit stage, at this head and time.
    pub fn new(flight: InFlight, config: &SubmissionConfig, head: u64, now_ms: u64) -> Self {
        let now = Instant::now();
        let rebroadcast = Duration::from_millis(config.rebroadcast_ms);
        // Transactions that no node has yet are sent at the next poll. So are those signed long ago: a transaction
        // that cannot be replaced returns here repeatedly, perhaps before it is due.
        let age = match flight.submission.signed.last() {
            Some(last) if flight.submission.stage != Stage::Prepared => {
                Duration::from_millis(now_ms.saturating_sub(last.at_ms))
            }
            _ => rebroadcast,
        };
        let broadcast_at = now.checked_sub(age.min(rebroadcast)).unwrap_or(now);
        let replace_at = now + Duration::from_millis(config.stuck_ms);
        Self {
            in_flight: flight,
            broadcast_at,
            replace_at,
            sent: SentAt { block: head, ms: now_ms },
            tracker: Tracker::default(),
        }
    }

    /// Whether a block has left the transaction out, and it has waited `stuck_ms` or half of its remaining validity, or
    /// offers less than the base fee. An expired one waits only for its last valid block: the next would revert it.
    pub fn needs_replacement(&self, head: Head, pause: u64, now_ms: u64) -> bool {
        let InFlight { certified, submission } = &self.in_flight;
        let is_cancelled = submission.signed.last().is_none_or(|last| last.cancels);
        let until = match certified {
            Some(certified) if !is_cancelled => certified.batch.valid_until(),
            // Cancellations and gap fillers never expire.
            _ => u64::MAX,
        };
        let expiry_ms = until.saturating_mul(1000);
        let has_waited = Instant::now() >= self.replace_at;
        let is_left_out = self.sent.is_left_out(head.number, head.timestamp);
        if expiry_ms <= now_ms {
            let times = BlockTimes { latest: head.timestamp, pause };
            let awaits_block = times.remaining(until, now_ms / 1000) > 0
                || (head.timestamp < until && now_ms < expiry_ms.saturating_add(LAST_BLOCK_MS));
            // Only the first try is immediate, because it may fail.
            return !awaits_block && (self.sent.ms < expiry_ms || has_waited || is_left_out);
        }
        let is_priced_out = submission.signed.last().is_some_and(|last| u128::from(last.max_fee) < head.base_fee);
        // Where blocks arrive late, several new ones may be older than the transaction.
        let is_urgent =
            now_ms >= self.sent.ms.midpoint(expiry_ms) && head.timestamp.saturating_mul(1000) >= self.sent.ms;
        is_left_out && (has_waited || is_priced_out || is_urgent)
    }

    /// Whether it is mined, in a block that lacks its confirmations at this head.
    pub fn awaits_depth(&self, head: Head, config: &SubmissionConfig) -> bool {
        let stage = &self.in_flight.submission.stage;
        matches!(stage, Stage::Mined { block, .. } if head.number.saturating_sub(*block) < config.confirmations)
    }

    /// The end of its batch's validity, in Unix seconds.
    pub fn valid_until(&self) -> Option<u64> {
        self.in_flight.certified.as_ref().map(|certified| certified.batch.valid_until())
    }

    /// Its block was reorganised away. The same transaction is sent again at this poll, and gets the full time
    /// before it is replaced.
    pub fn reorganised(&mut self, config: &SubmissionConfig, head: u64, now_ms: u64) {
        self.sent = SentAt { block: head, ms: now_ms };
        self.tracker = Tracker::default();
        let now = Instant::now();
        self.broadcast_at = now.checked_sub(Duration::from_millis(config.rebroadcast_ms)).unwrap_or(now);
        self.replace_at = now + Duration::from_millis(config.stuck_ms);
    }
}

impl Watched {
    /// Creates the state for an operator's signer, or for an account that only submits.
    pub(crate) fn new(is_operator_signer: bool) -> Self {
        Self { is_operator_signer, ..Self::default() }
    }

    /// Removes an unmined submission whose nonce another one has taken over with a higher fee.
    pub(super) fn take_outbid(&mut self, nonce: u64) -> Option<InFlight> {
        let submissions = self.flights.iter().map(|flight| &flight.in_flight.submission).enumerate();
        let rivals: Vec<_> = submissions.filter(|(_, submission)| submission.nonce == nonce).collect();
        let (index, lowest) = rivals.iter().min_by_key(|(_, rival)| rival.signed.last().map(|last| last.max_fee))?;
        if rivals.len() == 1 || matches!(lowest.stage, Stage::Mined { .. }) {
            return None;
        }
        let index = *index;
        Some(self.flights.remove(index).in_flight)
    }

    /// The unmined transactions that were last sent at least this long ago, the lowest nonce first: a node may have
    /// refused a transaction that arrived before its predecessor.
    pub(super) fn due_for_rebroadcast(&mut self, after: Duration, now: Instant) -> Vec<&mut Flight> {
        let open = self.flights.iter_mut().filter(|flight| {
            matches!(flight.in_flight.submission.stage, Stage::Prepared | Stage::Sent)
                && now.saturating_duration_since(flight.broadcast_at) >= after
        });
        let mut due: Vec<&mut Flight> = open.collect();
        due.sort_by_key(|flight| flight.in_flight.submission.nonce);
        due
    }
}

/// Overdue parts of batches whose outcome the nodes cannot provide: the next attempt, and the current pause.
#[derive(Debug, Default)]
pub(super) struct OutcomeBackoff(HashMap<PartId, (Instant, Duration)>);

impl OutcomeBackoff {
    /// The overdue parts to check now, new ones first. Parts that are no longer overdue have ended, and are
    /// removed.
    pub fn due(&mut self, overdue: Vec<PartId>, now: Instant) -> Vec<PartId> {
        let mut previous = std::mem::take(&mut self.0);
        let mut due = Vec::new();
        let mut retries = Vec::new();
        for id in overdue {
            let Some((retry_at, pause)) = previous.remove(&id) else {
                due.push(id);
                continue;
            };
            self.0.insert(id, (retry_at, pause));
            if retry_at <= now {
                retries.push(id);
            }
        }
        due.append(&mut retries);
        due
    }

    /// Records a failed attempt; returns the pause before the next one.
    pub fn record_failure(&mut self, id: PartId, now: Instant) -> Duration {
        let pause = self.0.get(&id).map_or(INITIAL_BACKOFF, |(_, pause)| pause.saturating_mul(2).min(MAX_BACKOFF));
        self.0.insert(id, (now + pause, pause));
        pause
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::batch::Certified;
    use crate::testing::{batch, operator_set, secret};
    use ditto_protocol::bls::Purpose;
    use ditto_protocol::verdict::{Verdict, VerdictVector};
    use ditto_tx::{Signed, Submission};

    #[test]
    fn missing_funds_are_reported_only_where_funds_would_help() {
        let (sets, set) = (AcceptedSets::new(), operator_set(&[1; 2]));
        let (registered, wrong) = (set.members[0].signer, Address::repeat_byte(0xee));
        let lack =
            |account, wei, is_operator_signer| Missing::find(account, U256::from(wei), is_operator_signer, &sets);
        assert_eq!(lack(wrong, 0, true), None, "no set is known yet");
        sets.replace(vec![set]);
        assert_eq!(lack(wrong, 0, true), Some(Missing::Operator));
        assert_eq!(lack(registered, 0, true), Some(Missing::Funds));
        assert_eq!(lack(wrong, 0, false), Some(Missing::Funds), "the aggregator's account is no operator's");
        assert_eq!(lack(registered, 1, true), Some(Missing::Nothing));
    }

    #[test]
    fn an_old_transaction_is_rebroadcast_despite_repeated_replacement_attempts() {
        let config = SubmissionConfig { rebroadcast_ms: 2_000, stuck_ms: 1_000, ..SubmissionConfig::default() };
        let rebroadcast = Duration::from_millis(config.rebroadcast_ms);
        let is_due = |stage, at_ms| {
            let (hash, raw) = Default::default();
            let signed = vec![Signed { hash, raw, max_fee: 1, priority_fee: 1, at_ms, cancels: false }];
            let submission = Submission { signed, stage, ..Submission::prepared(7, 21_000, 1) };
            let flight = InFlight { certified: None, submission };
            let mut watched = Watched::default();
            let flight = Flight::new(flight, &config, 0, 100_000);
            let now = flight.replace_at - Duration::from_millis(config.stuck_ms);
            watched.flights.push(flight);
            !watched.due_for_rebroadcast(rebroadcast, now).is_empty()
        };
        assert!(is_due(Stage::Prepared, 100_000), "no node has the transaction");
        assert!(!is_due(Stage::Sent, 100_000));
        assert!(is_due(Stage::Sent, 98_000));
    }

    #[test]
    fn a_reorganised_transaction_is_rebroadcast_at_once_but_not_replaced() {
        let config = SubmissionConfig::default();
        let flight = InFlight { certified: None, submission: Submission::prepared(7, 21_000, 1) };
        let mut flight = Flight::new(flight, &config, 0, 0);
        let now = Instant::now();
        flight.in_flight.submission.stage = Stage::Sent;
        (flight.broadcast_at, flight.replace_at) = (now, now);
        flight.reorganised(&config, 0, 0);
        assert!(flight.replace_at > now);
        let mut watched = Watched::default();
        watched.flights.push(flight);
        assert_eq!(watched.due_for_rebroadcast(Duration::from_millis(config.rebroadcast_ms), Instant::now()).len(), 1);
    }

    #[test]
    fn unmined_transactions_are_rebroadcast_in_nonce_order() {
        let (mut watched, now) = (Watched::default(), Instant::now());
        let later = now + Duration::from_secs(2);
        let mined = Stage::Mined { tx: Default::default(), block: 1 };
        for (nonce, stage, broadcast_at) in [
            (7, Stage::Prepared, now),
            (5, Stage::Sent, now),
            (8, Stage::Sent, later),
            (4, mined, now),
            (6, Stage::Sent, now),
        ] {
            let submission = Submission { stage, ..Submission::prepared(nonce, 21_000, 1) };
            let flight = InFlight { certified: None, submission };
            watched.flights.push(Flight { broadcast_at, ..Flight::new(flight, &SubmissionConfig::default(), 0, 0) });
        }
        let due = watched.due_for_rebroadcast(Duration::from_secs(1), later);
        let nonces: Vec<u64> = due.iter().map(|flight| flight.in_flight.submission.nonce).collect();
        assert_eq!(nonces, [5, 6, 7]);
    }

    #[test]
    fn parts_with_unknown_outcomes_come_last_and_back_off_until_they_end() {
        let (mut backoff, mut now) = (OutcomeBackoff::default(), Instant::now());
        let (old, new) = (PartId::from(batch(0, 1).id), PartId::from(batch(1, 1).id));
        assert_eq!(backoff.due(vec![old, new], now), [old, new]);
        for seconds in [1, 2, 4, 8, 16, 32, 64, 64] {
            let pause = Duration::from_secs(seconds);
            assert_eq!(backoff.record_failure(old, now), pause);
            assert_eq!(backoff.due(vec![old, new], now), [new], "the old batch is not asked for so soon");
            now += pause;
            assert_eq!(backoff.due(vec![old, new], now), [new, old]);
        }
        assert_eq!(backoff.due(vec![new], now), [new]);
        assert_eq!(backoff.record_failure(old, now), INITIAL_BACKOFF, "the batch had ended, so its pauses start again");
    }

    /// Whether a transaction needs a replacement five blocks after it was sent. The times are seconds after its expiry.
    fn is_replaced(stuck_ms: u64, pause: u64, times: [i64; 3]) -> bool {
        let certified = Certified {
            batch: batch(0, 1),
            part: 0,
            verdicts: VerdictVector(vec![Verdict::Approve]),
            signers: vec![0],
            members: 1,
            signature: secret(0).sign(&[1; 32], Purpose::Vote),
        };
        let [sent, timestamp, now] = times.map(|time| certified.batch.valid_until().saturating_add_signed(time));
        let (hash, raw) = Default::default();
        let signed = vec![Signed { hash, raw, max_fee: 1, priority_fee: 1, at_ms: 0, cancels: false }];
        let submission = Submission { signed, ..Submission::prepared(7, 21_000, 1) };
        let flight = InFlight { certified: Some(certified.into()), submission };
        let flight = Flight::new(flight, &SubmissionConfig { stuck_ms, ..Default::default() }, 0, sent * 1000);
        flight.needs_replacement(Head { number: 5, hash, parent: hash, timestamp, base_fee: 1 }, pause, now * 1000)
    }

    #[test]
    fn an_expired_transaction_is_cancelled_after_its_last_block_and_before_the_next() {
        assert!(!is_replaced(0, 12, [-10, -13, 5]), "the block is on its way");
        assert!(is_replaced(0, 12, [-10, -1, 1]), "the block has left it out");
        assert!(is_replaced(0, 12, [-10, -13, 7]), "the slot is empty");
        assert!(is_replaced(0, 0, [-3, -2, 1]), "a fast chain leaves no time to wait");
    }

    #[test]
    fn late_blocks_from_before_a_transaction_do_not_make_it_stuck() {
        assert!(!is_replaced(3_600_000, 0, [-3, -4, -1]));
        assert!(is_replaced(3_600_000, 0, [-3, -2, -1]));
    }
}
