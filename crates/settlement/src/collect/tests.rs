#![allow(clippy::unwrap_used)]
use ditto_chain::{ChainConfig, Rpc};
use ditto_daemon::stage::{Pipeline, StageConfig};
use ditto_fixtures::ManualClock;
use ditto_p2p::admission::AcceptedSets;
use ditto_protocol::edition::{EDITION, EditionStarts};
use ditto_protocol::election::performers;
use ditto_protocol::quorum::TaskRule;
use ditto_protocol::task::Task;
use ditto_protocol::wire::encode_batch;
use ditto_telemetry::Readiness;

use super::*;
use crate::bans::Bans;
use crate::config::{EvidenceConfig, LedgerConfig};
use crate::evidence::RecordFile;
use crate::ledger::identity;
use crate::testing::*;
use crate::votes::RequestedParts;

/// The stage in a network of six operators whose chain does not answer.
fn stage(state: &std::path::Path) -> Collect {
    let (network, domain, sets) = (network(), domain(), AcceptedSets::new());
    sets.replace(vec![operator_set(&[1; 6])]);
    let rpc = Arc::new(Rpc::new(31337, &ChainConfig::new(vec!["http://127.0.0.1:9".into()])).unwrap());
    let (verify, _) = Pipeline::new("test", Duration::from_secs(1)).queue("verify", &StageConfig::waiting(1, 1));
    let identity = identity("test", &domain, Address::ZERO);
    Collect {
        aggregator: None,
        domain,
        config: CollectionConfig::default(),
        governance: Governance::new(sets),
        heads: Heads::follow(rpc, Duration::from_secs(60), CancellationToken::new()),
        clock: SlotClock::new(network.schedule(), ManualClock::at(now_ms())),
        screening: Screening::new(CollectionConfig::default(), Bans::default(), RequestedParts::default()),
        ledger: Ledger::open(state, &identity, domain, &LedgerConfig::default()).unwrap(),
        ledger_check: Readiness::new().check("ledger"),
        report: Report::new(network.schedule()),
        evidence: Store::open(state, EvidenceConfig::default()).unwrap(),
        network,
        verify,
        sweep_at: Instant::now(),
    }
}

#[tokio::test]
async fn a_performers_second_proposal_is_forwarded_and_kept_as_evidence() {
    let state = tempfile::tempdir().unwrap();
    let mut collect = stage(state.path());
    let performer = performers(&operator_set(&[1; 6]), SLOT, 1)[0];
    let gossiped = |tasks: Vec<Task>| encode_batch(&propose(performer, tasks)).unwrap();
    let first = gossiped(vec![task(1)]);
    assert_eq!(collect.on_proposal(&first).await, ("batch_taken", Acceptance::Accept));
    assert_eq!(collect.on_proposal(&first).await, ("batch_refused", Acceptance::Ignore), "the batch is already known");
    let mut forged = propose(performer, vec![task(2)]);
    forged.signature[9] ^= 1;
    let forged = encode_batch(&forged).unwrap();
    assert_eq!(collect.on_proposal(&forged).await, ("batch_refused", Acceptance::Reject));
    assert!(RecordFile::list(state.path()).unwrap().is_empty());

    let (second, third) = (gossiped(vec![task(2)]), gossiped(vec![task(3)]));
    assert_eq!(collect.on_proposal(&second).await, ("batch_taken", Acceptance::Accept));
    assert_eq!(
        collect.on_proposal(&third).await,
        ("batch_refused", Acceptance::Ignore),
        "two proposals are proof enough"
    );
    let listed = RecordFile::list(state.path()).unwrap();
    let [one] = &listed[..] else { panic!("{listed:?}") };
    let evidence = one.record.as_ref().unwrap();
    assert_eq!((evidence.label(), evidence.operator, one.proven), ("proposals", controller(performer), Ok(())));
}

#[tokio::test]
async fn only_proposals_in_this_releases_edition_are_collected_and_others_cost_their_sender_nothing() {
    let performer = performers(&operator_set(&[1; 6]), SLOT, 1)[0];
    let proposal = encode_batch(&propose(performer, vec![task(1)])).unwrap();
    let ends_at = |slot| EditionStarts::from_fn(|edition| Some(if edition > EDITION { slot } else { 0 }));
    let taken = ("batch_taken", Acceptance::Accept);
    let refused = ("batch_refused", Acceptance::Ignore);
    for (editions, expected) in [
        (EditionStarts::from_fn(|edition| (edition < EDITION).then_some(0)), refused),
        (EditionStarts::since(SLOT + 1), refused),
        (EditionStarts::since(SLOT), taken),
        (ends_at(SLOT + 1), taken),
        (ends_at(SLOT), refused),
    ] {
        let state = tempfile::tempdir().unwrap();
        let mut collect = stage(state.path());
        editions.configure(&mut collect.network);
        assert_eq!(collect.on_proposal(&proposal).await, expected, "{editions:?}");
    }
}

#[tokio::test]
async fn forwarders_are_not_penalised_for_faults_that_need_the_batch_to_detect() {
    let state = tempfile::tempdir().unwrap();
    let mut collect = stage(state.path());
    collect.governance.set_rule(Some(TaskRule::default()));
    let performer = performers(&operator_set(&[1; 6]), SLOT, 1)[0];
    let batch = batch(performer, 2);
    assert_eq!(collect.on_proposal(&encode_batch(&batch.proposed).unwrap()).await.0, "batch_taken");
    let (good, mut short, mut pointless) =
        (vote(&batch, 1, &[0, 0]), vote(&batch, 1, &[0, 0]), vote(&batch, 1, &[0, 0]));
    short.verdicts.0.pop();
    pointless.signature = [7; 96];
    let nothing = vote(&batch, 1, &[255, 255]);
    let mut acceptance_of =
        async |bytes: &[u8]| gossip_verdict(collect.on_vote(bytes, VoteOrigin::ByGossip, PeerId::random()).await).1;
    for (vote, verdict) in [
        (short, Acceptance::Ignore),
        (pointless, Acceptance::Ignore),
        (nothing, Acceptance::Ignore),
        (good, Acceptance::Accept),
    ] {
        assert_eq!(acceptance_of(&vote.encode().unwrap()).await, verdict);
    }
    assert_eq!(acceptance_of(b"no vote").await, Acceptance::Reject);
}
