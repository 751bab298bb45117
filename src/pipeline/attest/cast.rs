//! Sends signed votes to the aggregator.
//!
//! Votes are sent directly, because that is a hundred times cheaper for everybody; they are gossiped when there is
//! no connection or the aggregator does not answer. Each vote is retried until the operations' validity is over. An
//! aggregator that is busy or rate-limits has not refused a vote: a batch that is voted on in parts has many votes
//! at once.

use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use ditto_daemon::stage::{Deadline, Handler, Outcome};
use ditto_p2p::{PublishError, SendError, Topic, Transport, VoteRefusal};

use super::resend::Sent;
use crate::duties::standby::Feed;
use crate::observe::slot_stats::SlotStats;
use crate::pipeline::messages::Ballot;

/// Pause between two rounds of attempts.
const PAUSE: Duration = Duration::from_millis(200);

pub struct Cast {
    /// Sends messages to peers.
    pub transport: Arc<dyn Transport>,
    /// The votes to send again to a collector that reconnects.
    pub sent: Sent,
    /// The standby in this process.
    pub standby: Feed,
    /// The statistics of recent slots.
    pub stats: Arc<SlotStats>,
}

impl Handler for Cast {
    type Item = Ballot;
    const OUTCOMES: &'static [Outcome] = &["direct", "gossiped", "unasked", "refused", "undelivered"];

    async fn handle(&self, ballot: Ballot, deadline: Deadline) -> Outcome {
        let Ballot { slot, id: batch, .. } = ballot;
        let outcome = self.deliver(ballot, deadline).await;
        if matches!(outcome, "refused" | "undelivered") {
            missed(outcome);
            self.stats.participation.note(slot, |record| record.has_undelivered = true);
        } else if outcome != "unasked" {
            self.stats.participation.note(slot, |record| record.delivered.extend([batch]));
        }
        self.stats.voted(slot, batch, outcome);
        outcome
    }
}

/// Counts a batch on which this operator could have voted, and did not.
pub(super) fn missed(reason: &'static str) {
    metrics::counter!("ditto_operator_votes_missed_total", "reason" => reason).increment(1);
}

impl Cast {
    async fn deliver(&self, ballot: Ballot, deadline: Deadline) -> Outcome {
        let ballot = Arc::new(ballot);
        self.sent.note(ballot.clone(), deadline);
        self.standby.own(&ballot, deadline);
        let mut is_isolated = false;
        loop {
            match self.transport.send_vote(ballot.bytes.clone()).await {
                Ok(_) => return "direct",
                // A standby has asked for it, and gets it if the operations are still open after the aggregator's deadline.
                Err(SendError::Refused(VoteRefusal::Unwanted)) if ballot.is_part => return "unasked",
                Err(SendError::Refused(refusal))
                    if !matches!(refusal, VoteRefusal::Busy | VoteRefusal::RateLimited) =>
                {
                    tracing::warn!(%refusal, "the aggregator refused our vote");
                    return "refused";
                }
                Err(error) => tracing::debug!(%error, "cannot send a vote directly"),
            }
            match self.transport.publish(Topic::Votes, ballot.bytes.clone()).await {
                Ok(()) | Err(PublishError::Duplicate) => {
                    ballot.gossiped.store(true, Ordering::Relaxed);
                    return "gossiped";
                }
                Err(PublishError::NoPeers) if !is_isolated => {
                    is_isolated = true;
                    self.standby.isolated(&ballot);
                }
                Err(error) => tracing::debug!(%error, "cannot gossip a vote"),
            }
            if deadline.remaining().is_some_and(|left| left <= PAUSE) {
                tracing::warn!("a vote reached nobody");
                return "undelivered";
            }
            tokio::time::sleep(PAUSE).await;
        }
    }
}

#[cfg(test)]
mod tests {
    use std::sync::Mutex;
    use std::time::Instant;

    use ditto_p2p::{Acceptance, MessageToken, PeerId, VoteReceipt};
    use ditto_telemetry::measured;
    use futures::future::BoxFuture;

    use super::*;
    use crate::pipeline::attest::ballot;

    /// Scripted results of direct sends and of gossip; the last one repeats.
    struct ScriptedTransport {
        direct: Mutex<Vec<Result<VoteReceipt, SendError>>>,
        gossip: Mutex<Vec<Result<(), PublishError>>>,
        gossiped: Mutex<usize>,
    }

    fn next<T: Clone>(answers: &Mutex<Vec<T>>) -> T {
        let mut answers = answers.lock().unwrap();
        if answers.len() > 1 { answers.remove(0) } else { answers[0].clone() }
    }

    impl Transport for ScriptedTransport {
        fn publish(&self, topic: Topic, _: Vec<u8>) -> BoxFuture<'_, Result<(), PublishError>> {
            assert_eq!(topic, Topic::Votes);
            *self.gossiped.lock().unwrap() += 1;
            Box::pin(std::future::ready(next(&self.gossip)))
        }
        fn send_vote(&self, _: Vec<u8>) -> BoxFuture<'_, Result<VoteReceipt, SendError>> {
            Box::pin(std::future::ready(next(&self.direct)))
        }
        fn send_vote_to(&self, _: [u8; 20], _: Vec<u8>) -> BoxFuture<'_, Result<VoteReceipt, SendError>> {
            panic!("a vote goes to the current collector")
        }
        fn report(&self, _: MessageToken, _: Acceptance) {}
        fn ban(&self, _: PeerId, _: Duration, _: &'static str) {}
    }

    /// Casts a vote with these results. Returns the outcome, the number of times it was gossiped, and whether
    /// it is marked as gossiped.
    async fn cast_with(
        direct: Vec<Result<VoteReceipt, SendError>>,
        gossip: Vec<Result<(), PublishError>>,
        deadline: Deadline,
    ) -> (Outcome, usize, bool) {
        let scripted =
            Arc::new(ScriptedTransport { direct: direct.into(), gossip: gossip.into(), gossiped: Mutex::default() });
        let sent = Sent::default();
        let cast =
            Cast { transport: scripted.clone(), sent: sent.clone(), standby: Feed::none(), stats: Arc::default() };
        let outcome = cast.handle(Arc::into_inner(ballot(7, vec![1])).unwrap(), deadline).await;
        assert_eq!(cast.stats.last_vote().unwrap().outcome, outcome);
        let everybody = sent.open().iter().any(|vote| vote.gossiped.load(Ordering::Relaxed));
        let gossiped = *scripted.gossiped.lock().unwrap();
        (outcome, gossiped, everybody)
    }

    #[tokio::test(start_paused = true)]
    async fn a_vote_is_sent_directly_and_gossiped_if_the_aggregator_is_gone_silent_or_busy() {
        use SendError::{NotConnected, Refused, Silent};
        let (taken, soon) = (VoteReceipt::Accepted, Deadline::after(Duration::from_secs(600)));
        let nobody = || vec![Err(PublishError::NoPeers)];
        for receipt in [taken, VoteReceipt::Duplicate] {
            assert_eq!(cast_with(vec![Ok(receipt)], nobody(), soon).await, ("direct", 0, false));
        }
        for failure in [NotConnected, Silent, Refused(VoteRefusal::Busy), Refused(VoteRefusal::RateLimited)] {
            assert_eq!(cast_with(vec![Err(failure)], vec![Ok(())], soon).await, ("gossiped", 1, true));
        }
        let known = vec![Err(PublishError::Duplicate)];
        assert_eq!(cast_with(vec![Err(NotConnected)], known, soon).await, ("gossiped", 1, true));
        assert_eq!(
            cast_with(vec![Err(NotConnected), Ok(taken)], nobody(), soon).await,
            ("direct", 1, false),
            "the vote is sent again"
        );
    }

    #[tokio::test(start_paused = true)]
    async fn the_aggregator_may_refuse_a_part_that_a_standby_has_asked_for() {
        let direct = Mutex::new(vec![Err(SendError::Refused(VoteRefusal::Unwanted))]);
        let transport = Arc::new(ScriptedTransport { direct, gossip: Mutex::default(), gossiped: Mutex::default() });
        let cast = Cast { transport, sent: Sent::default(), standby: Feed::none(), stats: Arc::default() };
        let part = Ballot { is_part: true, ..Arc::into_inner(ballot(7, vec![1])).unwrap() };
        assert_eq!(cast.handle(part, Deadline::after(Duration::from_secs(600))).await, "unasked");
        assert_eq!(cast.sent.open().len(), 1, "it is kept for the standbys");
    }

    #[tokio::test(start_paused = true)]
    #[test_fork::fork]
    async fn a_vote_that_is_refused_or_reaches_nobody_in_time_is_missed() {
        let missed = |reason| measured("ditto_operator_votes_missed_total", &[("reason", reason)]);
        let before = [missed("refused"), missed("undelivered")];
        let refused = vec![Err(SendError::Refused(VoteRefusal::Unwanted))];
        let soon = Deadline::after(Duration::from_secs(600));
        assert_eq!(cast_with(refused, vec![Ok(())], soon).await, ("refused", 0, false));
        let nobody = (vec![Err(SendError::NotConnected)], vec![Err(PublishError::NoPeers)]);
        assert_eq!(cast_with(nobody.0, nobody.1, Deadline::at(Instant::now())).await, ("undelivered", 1, false));
        assert!(missed("refused") > before[0] && missed("undelivered") > before[1]);
    }
}
