//! Requests for votes in parts: the permitted requesters, the parts that are signed, and the gossip verdicts.

use super::*;
use crate::pipeline::messages::FIRST_STANDBYS;

fn aggregator() -> PrivateKeySigner {
    PrivateKeySigner::from_bytes(&B256::repeat_byte(0xa9)).unwrap()
}

fn split(bench: &Bench, batch: &ProposedBatch, vectors: &[&[u8]]) -> Box<Split> {
    split_by(&aggregator(), bench, batch, vectors)
}

fn split_by(asker: &PrivateKeySigner, bench: &Bench, batch: &ProposedBatch, vectors: &[&[u8]]) -> Box<Split> {
    let vectors: Vec<_> = vectors.iter().map(|bytes| VerdictVector::from_bytes(bytes).unwrap()).collect();
    let id = batch.id(&bench.judge.domain);
    let digest = Split::digest(&bench.judge.domain, id, 0, &vectors);
    let signature = asker.sign_hash_sync(&digest).unwrap().as_bytes();
    Box::new(Split { batch: id, round: 0, vectors, signature })
}

async fn ask(bench: &mut Bench, split: Box<Split>) -> Outcome {
    bench.judge.handle(JudgeInput::Asked { split, token: Some(MessageToken::detached()) }, Deadline::none()).await
}

/// In these tests, the signer of the requests is the network's aggregator.
async fn disputed() -> (Bench, Box<ProposedBatch>) {
    let mut bench = Bench::new().await;
    let aggregator = aggregator().address();
    let mut network = (*bench.judge.network).clone();
    network.aggregator = aggregator;
    bench.judge.network = Arc::new(network);
    let batch = bench.batch(0, vec![task(1), task(2)], |batch| batch.proposal.aggregator = aggregator);
    (bench, batch)
}

#[tokio::test]
async fn a_part_that_agrees_is_voted_on_again_and_nothing_else() {
    let (mut bench, batch) = disputed().await;
    bench.find(task(1)).await;
    let mut other = task(2);
    other.op.call_gas = 2;
    bench.find(other).await;
    assert_eq!(bench.hear(batch.clone()).await, "taken");
    let agreed = split(&bench, &batch, &[&[0, 255], &[255, 0]]);
    assert_eq!(ask(&mut bench, agreed).await, "asked");
    let turned = split(&bench, &batch, &[&[3, 255], &[255, 0]]);
    assert_eq!(ask(&mut bench, turned).await, "asked_in_vain");
    let mut forged = split(&bench, &batch, &[&[0, 255]]);
    forged.round = 9;
    assert_eq!(ask(&mut bench, forged).await, "forged");
    let mut elsewhere = batch.clone();
    elsewhere.index = 1;
    let unknown = split(&bench, &elsewhere, &[&[0, 255]]);
    assert_eq!(ask(&mut bench, unknown).await, "asked_in_vain");
    let other = Verdict::Reject(Reason::OtherOperation);
    assert_eq!(bench.verdicts().await, [vec![Verdict::Approve, other], vec![Verdict::Approve, Verdict::Abstain]]);
}

#[tokio::test]
async fn an_early_request_is_answered_once_the_batch_is_judged() {
    let (mut bench, batch) = disputed().await;
    bench.find(task(1)).await;
    assert_eq!(bench.hear(batch.clone()).await, "taken");
    let early = split(&bench, &batch, &[&[0, 255]]);
    assert_eq!(ask(&mut bench, early).await, "asked_early");
    assert!(bench.judged.lock().unwrap().is_empty());
    bench.find(task(2)).await;
    let both = vec![Verdict::Approve, Verdict::Approve];
    assert_eq!(bench.verdicts().await, [both, vec![Verdict::Approve, Verdict::Abstain]]);
}

#[tokio::test]
async fn only_the_first_standbys_of_the_slot_may_send_requests() {
    let (mut bench, batch) = disputed().await;
    bench.find(task(1)).await;
    bench.find(task(2)).await;
    assert_eq!(bench.hear(batch.clone()).await, "taken");
    let (set, signers) = (bench.context.set.clone(), bench.signers.clone());
    let mut outcomes = Vec::new();
    for signer in &signers {
        let rank = set.standby_rank(SLOT, signer.address()).unwrap();
        let question = split_by(signer, &bench, &batch, &[&[0, 255]]);
        outcomes.push((rank, ask(&mut bench, question).await));
    }
    outcomes.sort_unstable();
    let expected = ["asked", "asked", "asked", "asked_out_of_turn", "asked_out_of_turn"];
    assert_eq!(outcomes, (0..).zip(expected).collect::<Vec<_>>());
    let question = split_by(&stranger(), &bench, &batch, &[&[0, 255]]);
    assert_eq!(ask(&mut bench, question).await, "forged");
}

/// A forwarder is blamed only for requests that nobody can have signed, not for a requester that another set may
/// know.
#[tokio::test]
async fn every_request_gets_a_gossip_verdict() {
    let (mut bench, batch) = disputed().await;
    assert_eq!(bench.hear(batch.clone()).await, "taken");
    let (first, late): (Vec<_>, Vec<_>) = bench.signers.iter().partition(|signer| {
        let rank = bench.context.set.standby_rank(SLOT, signer.address());
        rank.is_some_and(|rank| rank < FIRST_STANDBYS)
    });
    let question = |asker: &PrivateKeySigner| split_by(asker, &bench, &batch, &[&[0, 255]]);
    let mut unsigned = question(first[0]);
    unsigned.signature[64] = 0;
    let questions = [
        (question(&aggregator()), "asked_early", Acceptance::Accept),
        (question(first[0]), "asked_early", Acceptance::Accept),
        (question(late[0]), "asked_out_of_turn", Acceptance::Ignore),
        (question(&stranger()), "forged", Acceptance::Ignore),
        (unsigned, "forged", Acceptance::Reject),
    ];
    for (question, outcome, answer) in questions {
        assert_eq!(ask(&mut bench, question).await, outcome);
        assert_eq!(bench.transport.reported().last(), Some(&answer), "{outcome}");
    }
    assert_eq!(bench.transport.reported().len(), 5, "each request is reported to gossip once");
}
