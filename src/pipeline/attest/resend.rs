//! The votes that were cast and may still count. A collector that connects receives them again; if the contract's
//! deadline passes before they are on the chain, they are gossiped ([`super::late_gossip`]).
//!
//! The aggregator may have been killed between accepting a vote and storing a certificate. Its new connection is
//! the earliest sign of that.

use std::collections::{HashSet, VecDeque};
use std::sync::Arc;
use std::time::Duration;

use ditto_daemon::stage::Deadline;
use ditto_p2p::{SendError, Transport};
use ditto_protocol::clock::Slot;
use futures::StreamExt;
use futures::future::BoxFuture;
use futures::stream::FuturesUnordered;
use parking_lot::{Mutex, MutexGuard};
use tokio::sync::mpsc;
use tokio_util::sync::CancellationToken;

use crate::pipeline::messages::Ballot;

/// Most remembered votes: several slots of the largest proposals. A vote is under a kilobyte.
const MAX_VOTES: usize = 1_024;
/// Most collectors that wait, or are served, at once; others get the votes at their next connection.
const MAX_COLLECTORS: usize = 32;

/// A vote with its deadline, and whether it was handled after the contract's deadline.
#[derive(Debug)]
struct SentVote {
    until: Deadline,
    /// The Unix time at which it was cast; zero if its operations do not expire.
    cast_at: Duration,
    ballot: Arc<Ballot>,
    handled: bool,
}

/// The votes of the open slots. Clones share them.
#[derive(Clone, Debug, Default)]
pub struct Sent(Arc<Mutex<VecDeque<SentVote>>>);

impl Sent {
    /// Remembers a vote until its deadline, evicting the oldest one if necessary.
    pub fn note(&self, ballot: Arc<Ballot>, until: Deadline) {
        let mut votes = self.lock();
        votes.retain(|vote| !vote.until.expired());
        if votes.len() >= MAX_VOTES {
            votes.pop_front();
        }
        let expiry = ballot.batch.tasks.first().map(|task| Duration::from_secs(task.terms.valid_until));
        let cast_at =
            expiry.zip(until.remaining()).map_or(Duration::ZERO, |(expiry, left)| expiry.saturating_sub(left));
        votes.push_back(SentVote { until, cast_at, ballot, handled: false });
    }

    /// The votes that still count, in the order in which they were cast.
    #[must_use]
    pub fn open(&self) -> Vec<Arc<Ballot>> {
        self.lock().iter().filter(|vote| !vote.until.expired()).map(|vote| vote.ballot.clone()).collect()
    }

    /// The votes of the slots that `passed` accepts, if any of them is not handled yet; each with whether it is.
    #[must_use]
    pub fn past(&self, passed: impl Fn(Slot) -> bool) -> Vec<(Arc<Ballot>, bool)> {
        let votes = self.lock();
        let open = votes.iter().filter(|vote| !vote.until.expired() && passed(vote.ballot.slot));
        let past: Vec<_> = open.map(|vote| (vote.ballot.clone(), vote.handled)).collect();
        if past.iter().all(|(_, handled)| *handled) { Vec::new() } else { past }
    }

    /// The slots with a vote that was cast after this Unix time, and that stays valid for longer than `left`.
    pub(super) fn cast_after(&self, time: Duration, left: Duration) -> HashSet<Slot> {
        let votes = self.lock();
        let recent = votes.iter().filter(|vote| vote.cast_at > time && vote.until.remaining() > Some(left));
        recent.map(|vote| vote.ballot.slot).collect()
    }

    /// Marks a vote as handled.
    pub fn seen_to(&self, ballot: &Arc<Ballot>) {
        if let Some(vote) = self.lock().iter_mut().find(|vote| Arc::ptr_eq(&vote.ballot, ballot)) {
            vote.handled = true;
        }
    }

    fn lock(&self) -> MutexGuard<'_, VecDeque<SentVote>> {
        self.0.lock()
    }
}

/// The channel that announces connected collectors.
#[must_use]
pub fn arrivals() -> (mpsc::Sender<[u8; 20]>, mpsc::Receiver<[u8; 20]>) {
    mpsc::channel(MAX_COLLECTORS)
}

/// Sends the votes that still count to every collector that connects, until `stop`. Each collector has its own
/// task, so a slow one does not delay the others.
pub async fn resend(
    sent: Sent,
    transport: Arc<dyn Transport>,
    mut arrivals: mpsc::Receiver<[u8; 20]>,
    stop: CancellationToken,
) {
    let mut resending: FuturesUnordered<BoxFuture<'_, ()>> = FuturesUnordered::new();
    let mut is_open = true;
    while is_open || !resending.is_empty() {
        tokio::select! {
            () = stop.cancelled() => return,
            collector = arrivals.recv(), if is_open && resending.len() < MAX_COLLECTORS => match collector {
                Some(collector) => resending.push(Box::pin(resend_to(&sent, transport.as_ref(), collector))),
                None => is_open = false,
            },
            Some(()) = resending.next(), if !resending.is_empty() => {}
        }
    }
}

async fn resend_to(sent: &Sent, transport: &dyn Transport, collector: [u8; 20]) {
    let mut taken = 0u64;
    for ballot in sent.open() {
        match transport.send_vote_to(collector, ballot.bytes.clone()).await {
            Ok(_) => taken += 1,
            // It disconnected again; its next connection will be announced.
            Err(SendError::NotConnected | SendError::Closed) => break,
            Err(error) => {
                tracing::debug!(slot = ballot.slot, batch = %ballot.id, %error, "a collector refused a resent vote");
            }
        }
    }
    if taken > 0 {
        tracing::info!(taken, "resent the open votes to a collector that connected");
    }
    metrics::counter!("ditto_operator_votes_resent_total").increment(taken);
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used)]
    use std::time::{Duration, Instant};

    use ditto_p2p::{Acceptance, MessageToken, PeerId, PublishError, Topic, VoteReceipt};

    use super::*;
    use crate::pipeline::attest::ballot;

    /// A collector that records votes, but never answers this one.
    const MUTE: [u8; 20] = [6; 20];

    #[derive(Default)]
    struct RecordingTransport(Mutex<Vec<([u8; 20], Vec<u8>)>>);

    impl Transport for RecordingTransport {
        fn publish(&self, _: Topic, _: Vec<u8>) -> BoxFuture<'_, Result<(), PublishError>> {
            Box::pin(async { Err(PublishError::NoPeers) })
        }
        fn send_vote(&self, _: Vec<u8>) -> BoxFuture<'_, Result<VoteReceipt, SendError>> {
            Box::pin(async { Err(SendError::NotConnected) })
        }
        fn send_vote_to(&self, to: [u8; 20], bytes: Vec<u8>) -> BoxFuture<'_, Result<VoteReceipt, SendError>> {
            self.0.lock().push((to, bytes));
            if to == MUTE { Box::pin(std::future::pending()) } else { Box::pin(async { Ok(VoteReceipt::Duplicate) }) }
        }
        fn report(&self, _: MessageToken, _: Acceptance) {}
        fn ban(&self, _: PeerId, _: Duration, _: &'static str) {}
    }

    #[tokio::test]
    #[test_fork::fork]
    async fn a_connecting_collector_gets_the_open_votes_up_to_the_limit() {
        let resent = || ditto_telemetry::measured("ditto_operator_votes_resent_total", &[]);
        let before = resent();
        let (sent, heard) = (Sent::default(), Arc::new(RecordingTransport::default()));
        let soon = Deadline::at(Instant::now() + Duration::from_secs(600));
        sent.note(ballot(7, vec![1]), Deadline::at(Instant::now()));
        for number in 0..MAX_VOTES + 3 {
            sent.note(ballot(8, number.to_be_bytes().to_vec()), soon);
        }
        let (arrived, arrivals) = arrivals();
        arrived.send([7; 20]).await.unwrap();
        drop(arrived);
        resend(sent, heard.clone(), arrivals, CancellationToken::new()).await;
        let heard = heard.0.lock();
        assert_eq!(heard.len(), MAX_VOTES);
        assert_eq!(heard[0], ([7; 20], 3usize.to_be_bytes().to_vec()));
        // Other tests of the process may resend some, too.
        assert!(resent() - before >= MAX_VOTES as f64);
    }

    #[tokio::test]
    async fn an_unresponsive_collector_does_not_delay_the_next() {
        let (sent, heard, stop) = (Sent::default(), Arc::new(RecordingTransport::default()), CancellationToken::new());
        for byte in 0..3 {
            sent.note(ballot(8, vec![byte]), Deadline::at(Instant::now() + Duration::from_secs(600)));
        }
        let (arrived, arrivals) = arrivals();
        arrived.send(MUTE).await.unwrap();
        arrived.send([7; 20]).await.unwrap();
        let serving = tokio::spawn(resend(sent, heard.clone(), arrivals, stop.clone()));
        let served = || heard.0.lock().iter().filter(|(to, _)| *to != MUTE).count();
        let patience = Instant::now() + ditto_fixtures::PATIENCE;
        while served() < 3 {
            assert!(Instant::now() < patience, "{} votes reached the second", served());
            tokio::task::yield_now().await;
        }
        stop.cancel();
        serving.await.unwrap();
    }

    #[test]
    fn a_past_slot_is_checked_until_all_its_votes_are_handled() {
        let (sent, soon) = (Sent::default(), Deadline::at(Instant::now() + Duration::from_secs(600)));
        let (first, second, later) = (ballot(7, vec![1]), ballot(7, vec![2]), ballot(8, vec![3]));
        for vote in [&first, &second, &later] {
            sent.note(vote.clone(), soon);
        }
        assert!(sent.past(|slot| slot < 7).is_empty());
        assert_eq!(sent.past(|slot| slot < 8).len(), 2);
        sent.seen_to(&first);
        let past = sent.past(|slot| slot < 8);
        assert_eq!(past.iter().map(|(_, handled)| *handled).collect::<Vec<_>>(), [true, false]);
        sent.seen_to(&second);
        assert!(sent.past(|slot| slot < 8).is_empty());
        assert_eq!(sent.open().len(), 3);
    }
}
