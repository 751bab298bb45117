//! Passes messages of the network to the pipeline.

use std::ops::ControlFlow;
use std::sync::Arc;

use ditto_daemon::stage::{Deadline, Outbox, Refused};
use ditto_p2p::admission::AcceptedSets;
use ditto_p2p::{Acceptance, Event, MessageToken, PeerId, Topic, Transport};
use ditto_protocol::proposal::BatchId;
use ditto_protocol::wire::{self, Split};
use tokio::sync::mpsc;
use tokio_util::sync::CancellationToken;

use crate::duties::stake;
use crate::duties::standby::Feed;
use crate::feeds::Feeds;
use crate::load::reports::Reports;
use crate::pipeline::messages::{JudgeInput, ValueInput};

/// Sends each of the network's events to the part that handles it.
pub(crate) struct Router {
    /// Takes the verdicts on gossip.
    pub transport: Arc<dyn Transport>,
    /// The operators whose votes are forwarded.
    pub sets: AcceptedSets,
    /// Gets the attesters' reports.
    pub reports: Arc<Reports>,
    /// Gets proposals, and requests for votes in parts.
    pub judge: Outbox<JudgeInput>,
    /// Gets the address of each collector that connects, so that the open votes are sent to it again.
    pub collectors: mpsc::Sender<[u8; 20]>,
    /// Gets the votes on batches. They are meant for the aggregator, so gossiped ones are also forwarded.
    pub standby: Feed,
    /// Gets the votes on operator sets.
    pub stake: stake::Feed,
    /// Verifies gossiped values.
    pub values: Outbox<ValueInput>,
    /// Is notified of new peers, which may have missed values.
    pub feeds: Arc<Feeds>,
}

impl Router {
    /// Routes events until the network or the judge ends, or until `stopping`.
    pub(crate) async fn run(self, mut events: mpsc::Receiver<Event>, stopping: CancellationToken) {
        loop {
            let event = tokio::select! {
                () = stopping.cancelled() => return,
                event = events.recv() => event,
            };
            let Some(event) = event else { return };
            if self.route(event).is_break() {
                return;
            }
        }
    }

    /// Breaks if the judge has ended.
    fn route(&self, event: Event) -> ControlFlow<()> {
        match event {
            Event::Gossip { topic: Topic::Proposals, bytes, from, token, .. } => {
                return self.route_proposal(&bytes, from, token);
            }
            Event::Gossip { topic: Topic::Splits, bytes, from, token, .. } => {
                return self.route_vote_request(&bytes, from, token);
            }
            Event::Gossip { topic: Topic::Votes, bytes, from, role, token } => {
                let (acceptance, batch) = validate_vote(&bytes, &self.sets);
                self.transport.report(token, acceptance);
                if acceptance == Acceptance::Accept
                    && let Some(batch) = batch
                {
                    self.standby.gossiped(batch, bytes, from, role);
                }
            }
            Event::Gossip { topic: Topic::Internal, bytes, from, token, .. } => {
                self.stake.gossiped(&bytes, from, token, &*self.transport);
            }
            Event::Gossip { topic: Topic::Feeds, bytes, token, .. } => {
                self.values.offer_now(ValueInput::Gossiped { bytes, token }, Deadline::none());
            }
            Event::Gossip { topic: Topic::Reports, bytes, role, token, .. } => {
                self.transport.report(token, self.reports.hear(&bytes, role));
            }
            Event::Vote { bytes, from, role, reply } => self.standby.direct(bytes, from, role, reply),
            // The network logs both events itself.
            Event::PeerAdmitted { peer, role } => {
                self.feeds.peer_connected(std::time::Instant::now());
                // If the queue is full, this collector gets the votes at its next connection.
                if role.collects() && self.collectors.try_send(role.address()).is_err() {
                    tracing::debug!(%peer, "too many collectors connected at once");
                }
            }
            Event::PeerLost { .. } => {}
        }
        ControlFlow::Continue(())
    }

    fn route_proposal(&self, bytes: &[u8], from: PeerId, token: MessageToken) -> ControlFlow<()> {
        match wire::decode_batch(bytes) {
            Ok(batch) => {
                let slot = batch.proposal.slot;
                let item = JudgeInput::Proposed { batch: Box::new(batch), from: Some((from, token)) };
                match self.judge.try_send(item, Deadline::none()) {
                    Ok(()) => {}
                    Err(Refused::Closed(_)) => return ControlFlow::Break(()),
                    // The stage counts it. A dropped token means *ignore*: nobody is blamed for our load.
                    Err(_) => tracing::warn!(slot, "the judge's queue is full: a proposal was dropped"),
                }
            }
            Err(error) => {
                tracing::info!(%from, %error, "not a proposal");
                self.reject_undecodable(token);
            }
        }
        ControlFlow::Continue(())
    }

    fn route_vote_request(&self, bytes: &[u8], from: PeerId, token: MessageToken) -> ControlFlow<()> {
        match Split::decode(bytes) {
            Ok(split) => {
                let item = JudgeInput::Asked { split: Box::new(split), token: Some(token) };
                match self.judge.try_send(item, Deadline::none()) {
                    Ok(()) => {}
                    Err(Refused::Closed(_)) => return ControlFlow::Break(()),
                    Err(_) => tracing::warn!("the judge's queue is full: a request for votes in parts was dropped"),
                }
            }
            Err(error) => {
                tracing::info!(%from, %error, "not a request for votes in parts");
                self.reject_undecodable(token);
            }
        }
        ControlFlow::Continue(())
    }

    fn reject_undecodable(&self, token: MessageToken) {
        metrics::counter!("ditto_operator_undecodable_total").increment(1);
        self.transport.report(token, Acceptance::Reject);
    }
}

/// Rejects undecodable votes, which penalises the sender. Ignores votes of unknown members: another node may know
/// their set. The aggregator checks signatures, in groups.
fn validate_vote(bytes: &[u8], sets: &AcceptedSets) -> (Acceptance, Option<BatchId>) {
    let Ok(vote) = wire::Vote::decode(bytes) else { return (Acceptance::Reject, None) };
    let has_power = sets.get().member(vote.set_id, vote.attester).is_some_and(|member| member.power > 0);
    (if has_power { Acceptance::Accept } else { Acceptance::Ignore }, Some(vote.batch))
}

/// Passes this standby's own requests for votes to the judge, until `stop`.
pub async fn questions(mut requests: mpsc::Receiver<Split>, judge: Outbox<JudgeInput>, stop: CancellationToken) {
    loop {
        let split = tokio::select! {
            () = stop.cancelled() => return,
            // Without a standby, only wait for `stop`.
            Some(split) = requests.recv() => split,
        };
        judge.offer_now(JudgeInput::Asked { split: Box::new(split), token: None }, Deadline::none());
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use std::time::Duration;

    use alloy::primitives::{Address, B256};
    use ditto_daemon::stage::{Pipeline, StageConfig};
    use ditto_fixtures::ManualClock;
    use ditto_p2p::{NullTransport, Role};
    use ditto_protocol::bls::SecretKey;
    use ditto_protocol::clock::{SlotClock, SlotSchedule};
    use ditto_protocol::operators::{Member, OperatorSet};
    use ditto_protocol::verdict::VerdictVector;
    use ditto_telemetry::measured;

    use super::*;

    #[test]
    fn a_member_that_lost_its_stake_is_still_accepted_under_the_previous_set() {
        let set = |id, power| {
            let (somebody, key) = (Address::repeat_byte(1), SecretKey::derive(&[1; 32]).unwrap().public());
            let member = Member { controller: somebody, signer: somebody, power, key };
            Arc::new(OperatorSet::new(id, vec![member], B256::ZERO))
        };
        let sets = AcceptedSets::new();
        sets.replace(vec![set(3, 0), set(2, 5)]);
        let heard = |set_id| {
            let batch = BatchId { proposal: B256::repeat_byte(7), index: 0 };
            let verdicts = VerdictVector::from_bytes(&[0]).unwrap();
            let vote = wire::Vote { batch, set_id, attester: 0, verdicts, signature: [0; 96] };
            validate_vote(&vote.encode().unwrap(), &sets).0
        };
        assert_eq!([1, 2, 3].map(heard), [Acceptance::Ignore, Acceptance::Accept, Acceptance::Ignore]);
    }

    #[tokio::test]
    #[test_fork::fork]
    async fn an_undecodable_message_is_rejected_and_counted() {
        let undecodable = || measured("ditto_operator_undecodable_total", &[]);
        let before = undecodable();
        let (events, listening) = mpsc::channel(8);
        for topic in [Topic::Proposals, Topic::Splits, Topic::Internal, Topic::Reports] {
            let (from, token) = (PeerId::random(), MessageToken::detached());
            events
                .send(Event::Gossip { topic, bytes: vec![7; 9], from, role: Role::Operator([1; 20]), token })
                .await
                .unwrap();
        }
        drop(events);
        let mut pipeline = Pipeline::new("test", Duration::from_secs(5));
        let (judge, _inbox) = pipeline.queue("judge", &StageConfig::waiting(2, 1));
        let (certify, _votes) = pipeline.queue("certify", &stake::CERTIFY);
        let nowhere = Arc::new(NullTransport::default());
        let (collectors, _) = mpsc::channel(1);
        let (values, _unverified) = pipeline.queue("feeds", &StageConfig::waiting(2, 1));
        let clock = SlotClock::new(SlotSchedule { genesis_seconds: 0, slot_seconds: 1 }, ManualClock::at(0));
        let router = Router {
            transport: nowhere.clone(),
            sets: AcceptedSets::new(),
            reports: Arc::new(Reports::new(nowhere.clone(), clock)),
            judge,
            collectors,
            standby: Feed::none(),
            stake: stake::Feed::new(certify),
            values,
            feeds: Arc::default(),
        };
        router.run(listening, CancellationToken::new()).await;
        assert_eq!(nowhere.reported(), [Acceptance::Reject; 4]);
        assert!(undecodable() >= before + 3.0);
    }
}
