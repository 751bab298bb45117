//! Tests with operators that receive only the messages that the test delivers.
#![allow(clippy::unwrap_used)]
use std::sync::Mutex;

use alloy::primitives::{B256, Bytes};
use ditto_daemon::stage::Pipeline;
use ditto_p2p::{PeerId, SendError, VoteReceipt};
use ditto_protocol::operators::Member;
use ditto_stake::bindings::handler::InternalTaskHandler::{IdleExecutor, JailList};
use ditto_stake::bindings::slasher::Slasher::Message as L1Message;
use ditto_telemetry::measured;
use futures::future::BoxFuture;

use super::*;
use crate::duties::stake::COMMIT;

const ROUND: Duration = Duration::from_secs(36_000);
/// Far longer than a test takes, so that the time of sending shows whose turn it is.
const STEP: Duration = Duration::from_secs(3_600);
const DOMAIN: Domain = Domain { chain_id: 1, handler: Address::ZERO };

/// Records an operator's gossip, and its verdicts on received gossip.
#[derive(Default)]
struct Wire {
    sent: Mutex<Vec<Vec<u8>>>,
    acceptances: Mutex<Vec<Acceptance>>,
}

impl Transport for Wire {
    fn publish(&self, topic: Topic, bytes: Vec<u8>) -> BoxFuture<'_, Result<(), PublishError>> {
        assert_eq!(topic, Topic::Internal);
        self.sent.lock().unwrap().push(bytes);
        Box::pin(async { Ok(()) })
    }
    fn send_vote(&self, _: Vec<u8>) -> BoxFuture<'_, Result<VoteReceipt, SendError>> {
        unreachable!("internal votes are gossiped")
    }
    fn send_vote_to(&self, _: [u8; 20], _: Vec<u8>) -> BoxFuture<'_, Result<VoteReceipt, SendError>> {
        unreachable!("internal votes are gossiped")
    }
    fn report(&self, _: MessageToken, verdict: Acceptance) {
        self.acceptances.lock().unwrap().push(verdict);
    }
    fn ban(&self, _: PeerId, _: Duration, _: &'static str) {}
}

/// Records the messages to be sent to the chain.
struct Keep(Arc<Mutex<Vec<Due>>>);

impl Actor for Keep {
    type Item = Due;
    async fn handle(&mut self, due: Due, _: Deadline) -> Outcome {
        self.0.lock().unwrap().push(due);
        ditto_daemon::stage::DONE
    }
}

struct Operator {
    stage: Certify,
    wire: Arc<Wire>,
    due: Arc<Mutex<Vec<Due>>>,
    pipeline: Pipeline,
}

fn key(seed: u8) -> SecretKey {
    SecretKey::derive(&[seed; 32]).unwrap()
}

/// Four members with equal power; the number of the last one's key is given.
fn set(id: u32) -> Arc<OperatorSet> {
    let member = |seed: u8| Member {
        controller: Address::ZERO,
        signer: Address::with_last_byte(seed),
        power: 1,
        key: key(seed).public(),
    };
    Arc::new(OperatorSet::new(id, (1..=4).map(member).collect(), B256::ZERO))
}

/// A message that differs by round, as they do.
fn message(round: u64) -> Message {
    let hash = B256::with_last_byte(u8::try_from(round).unwrap());
    Message::Jail(JailList { l1Block: round, l1BlockHash: hash, validUntil: 1, controllers: vec![] })
}

fn planned(round: u64, messages: Vec<Message>) -> Input {
    Input::Planned(Planned { round, domain: DOMAIN, set: set(1), messages, on_l1: None, ready: vec![] })
}

impl Operator {
    fn new(seed: u8) -> Self {
        let (wire, due) = (Arc::new(Wire::default()), Arc::<Mutex<Vec<Due>>>::default());
        let mut pipeline = Pipeline::new("test", ditto_fixtures::PATIENCE);
        let (commit, to_commit) = pipeline.queue("commit", &COMMIT);
        pipeline.actor(to_commit, Keep(due.clone()));
        let keys = (key(seed), Address::with_last_byte(seed));
        let stage = Certify::new(keys, (ROUND, STEP), wire.clone(), commit, Report::new());
        Self { stage, wire, due, pipeline }
    }

    async fn takes(&mut self, item: Input) -> Outcome {
        self.stage.handle(item, Deadline::none()).await
    }

    async fn hears(&mut self, bytes: &[u8]) -> (Outcome, Acceptance) {
        let vote = Vote::from_bytes(bytes).unwrap();
        let outcome = self.takes(Input::Heard { vote, token: MessageToken::detached() }).await;
        (outcome, *self.wire.acceptances.lock().unwrap().last().unwrap())
    }

    fn sent(&self) -> Vec<Vec<u8>> {
        std::mem::take(&mut self.wire.sent.lock().unwrap())
    }

    /// The messages that it passed on to be sent, after the pipeline has drained.
    async fn due(self) -> Vec<Due> {
        drop(self.stage);
        self.pipeline.shutdown().await;
        std::mem::take(&mut self.due.lock().unwrap())
    }
}

#[tokio::test]
#[test_fork::fork]
async fn members_certify_together_and_take_turns_to_send() {
    let certified = || measured("ditto_operator_stake_rounds_total", &[("outcome", "certified")]);
    let mut operators: Vec<Operator> = (1..=4).map(Operator::new).collect();
    let before = certified();
    // The fourth one's node is slow: it hears the others first.
    let mut votes = Vec::new();
    for operator in &mut operators[..3] {
        assert_eq!(operator.takes(planned(6, vec![message(6)])).await, "signed");
        votes.extend(operator.sent());
    }
    let began = Instant::now();
    for (index, operator) in operators.iter_mut().enumerate() {
        for (author, vote) in votes.iter().enumerate().filter(|(author, _)| *author != index) {
            let heard = operator.hears(vote).await;
            match index {
                3 => assert_eq!(heard, ("no_member", Acceptance::Ignore), "it knows no set yet"),
                _ => assert_eq!(heard, ("counted", Acceptance::Accept), "{author} to {index}"),
            }
            if index < 3 {
                assert_eq!(operator.hears(vote).await, ("known", Acceptance::Ignore), "it is not forwarded again");
            }
        }
    }
    assert!(certified() >= before + 3.0);
    let mut waits = Vec::new();
    for operator in operators {
        let due = operator.due().await;
        waits.extend(due.iter().map(|due| due.at.saturating_duration_since(began).as_secs() / STEP.as_secs()));
    }
    // Round 6 begins with the third member. The fourth one, whose turn is next, knows nothing.
    assert_eq!(waits, [2, 3, 0]);
}

#[tokio::test]
async fn votes_for_a_message_that_comes_later_are_kept_within_bounds() {
    let (mut ours, mut theirs) = (Operator::new(1), [2, 3].map(Operator::new));
    assert_eq!(ours.takes(planned(1, vec![])).await, "idle");
    for operator in &mut theirs {
        // More messages than any round has.
        let many = (0..9).map(message).collect();
        operator.takes(planned(2, many)).await;
        let votes = operator.sent();
        for vote in &votes[..8] {
            assert_eq!(ours.hears(vote).await, ("kept", Acceptance::Accept));
            assert_eq!(ours.hears(vote).await, ("known", Acceptance::Ignore));
        }
        assert_eq!(ours.hears(&votes[8]).await, ("too_many", Acceptance::Ignore));
    }
    // Now it computes the same message, and with its own vote there is a quorum.
    let same = message(3);
    ours.takes(planned(2, vec![same.clone()])).await;
    let due = ours.due().await;
    assert_eq!(due.iter().map(|due| &due.certified.message).collect::<Vec<_>>(), [&same]);
}

#[tokio::test]
async fn a_forged_vote_is_rejected_and_a_vote_of_another_set_is_ignored() {
    let (mut ours, mut theirs) = (Operator::new(1), Operator::new(2));
    for operator in [&mut ours, &mut theirs] {
        operator.takes(planned(1, vec![message(1)])).await;
    }
    let vote = Vote::from_bytes(&theirs.sent()[0]).unwrap();
    for (forged, outcome) in [
        (Vote { member: 2, ..vote }, ("forged", Acceptance::Reject)),
        // Of a message that we do not know.
        (Vote { digest: B256::repeat_byte(9), ..vote }, ("forged", Acceptance::Reject)),
        (Vote { member: 7, ..vote }, ("no_member", Acceptance::Ignore)),
        (Vote { set: 2, ..vote }, ("no_member", Acceptance::Ignore)),
        (vote, ("counted", Acceptance::Accept)),
    ] {
        assert_eq!(ours.hears(&forged.to_bytes(0)).await, outcome, "{forged:?}");
    }
}

#[tokio::test]
#[test_fork::fork]
async fn votes_are_sent_again_until_there_is_a_quorum_and_then_no_more() {
    let no_quorum = || measured("ditto_operator_stake_rounds_total", &[("outcome", "no_quorum")]);
    let mut operator = Operator::new(1);
    operator.takes(planned(1, vec![message(1)])).await;
    let first = operator.sent();
    assert!(operator.stage.next_tick().is_some());
    operator.stage.tick().await;
    let second = operator.sent();
    assert_ne!(first, second, "gossip would not deliver the same bytes again");
    assert_eq!(Vote::from_bytes(&first[0]), Vote::from_bytes(&second[0]));
    for _ in 1..COPIES {
        assert!(operator.stage.next_tick().is_some());
        operator.stage.tick().await;
    }
    assert_eq!(operator.stage.next_tick(), None, "not for ever");

    // A message that stays the same in the next round is gossiped again.
    let mut patient = Operator::new(1);
    let same = || vec![message(1)];
    patient.takes(planned(1, same())).await;
    let before = patient.sent();
    patient.takes(planned(2, same())).await;
    assert_ne!(before, patient.sent());

    // No other operator computed this message. That shows when the round can no longer succeed.
    let before = no_quorum();
    operator.takes(planned(2, vec![])).await;
    assert_eq!(operator.stage.next_tick(), None, "there is nothing to certify");
    assert_eq!(no_quorum(), before);
    operator.takes(planned(3, vec![message(3)])).await;
    assert!(no_quorum() >= before + 1.0);
    for seed in [2, 3] {
        let mut other = Operator::new(seed);
        other.takes(planned(3, vec![message(3)])).await;
        operator.hears(&other.sent()[0]).await;
    }
    assert_eq!(operator.stage.next_tick(), None, "it is certified");
}

#[tokio::test]
async fn the_same_members_certify_for_l1_and_unsigned_messages_get_a_turn() {
    let l1 = Domain { chain_id: 7, handler: Address::repeat_byte(7) };
    let call = L1Message { id: B256::ZERO, to: Address::ZERO, data: Bytes::new() };
    let slashing = Message::OnL1 { call, set: 9 };
    let planned = || {
        // L1 has the same members in another set.
        let on_l1 = RemoteMessages { domain: l1, set: set(9), messages: vec![slashing.clone()] };
        let ready = vec![Certified::by_nobody(Message::Sync, l1)];
        Input::Planned(Planned { round: 1, domain: DOMAIN, set: set(1), messages: vec![], on_l1: Some(on_l1), ready })
    };
    let mut ours = Operator::new(1);
    assert_eq!(ours.takes(planned()).await, "signed");
    for seed in [2, 3] {
        let mut other = Operator::new(seed);
        other.takes(planned()).await;
        assert_eq!(ours.hears(&other.sent()[0]).await, ("counted", Acceptance::Accept));
    }
    let due = ours.due().await;
    let sent: Vec<_> = due.iter().map(|due| (&due.certified.message, due.certified.domain)).collect();
    assert_eq!(sent, [(&Message::Sync, l1), (&slashing, l1)]);
}

/// Honest operators may judge an executor differently, so a missing quorum needs no attention.
#[tokio::test]
async fn an_opinion_without_a_quorum_is_no_fault() {
    let idle = |epoch| {
        Message::Idle(IdleExecutor { entryPoint: Address::ZERO, epoch, operator: Address::ZERO, validUntil: 1 })
    };
    let mut operator = Operator::new(1);
    for round in 1..=3 {
        operator.takes(planned(u64::from(round), vec![idle(round)])).await;
        assert_eq!(operator.sent().len(), 1, "the operator votes for its own result");
    }
    assert_eq!(operator.stage.report.show(0).rounds_without_quorum, 0);
    for round in 4..=6 {
        operator.takes(planned(round, vec![message(round)])).await;
    }
    assert_eq!(operator.stage.report.show(0).rounds_without_quorum, 1, "a jail list is no opinion");
}
