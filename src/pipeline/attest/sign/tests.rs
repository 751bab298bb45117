#![allow(clippy::unwrap_used)]
use std::sync::Mutex;

use alloy::primitives::B256;
use ditto_daemon::stage::{Actor, Pipeline, StageConfig};
use ditto_daemon::store::WriterConfig;
use ditto_fixtures::{PATIENCE, domain, propose, signer_key, task};
use ditto_protocol::proposal::BatchId;
use ditto_protocol::verdict::VerdictVector;

use super::*;
use crate::observe::history::History;
use crate::pipeline::messages::SlotContext;

const SLOT: u64 = 10;

/// Collects the votes.
struct Collector(Arc<Mutex<Vec<Ballot>>>);

impl Actor for Collector {
    type Item = Ballot;
    async fn handle(&mut self, ballot: Ballot, _: Deadline) -> Outcome {
        self.0.lock().unwrap().push(ballot);
        ditto_daemon::stage::DONE
    }
}

fn judged(own_eligibility: Eligibility, operation: u8) -> Judged {
    let later = || Deadline::after(PATIENCE);
    let context = SlotContext {
        own_index: Some(2),
        own_eligibility,
        end: later(),
        results_until: later(),
        votes_until: later(),
        ..SlotContext::bare(SLOT)
    };
    let batch = propose(&domain(), &signer_key(0), SLOT, vec![task(1, SLOT)]);
    Judged {
        context: Arc::new(context),
        batch: Arc::new(batch),
        id: BatchId { proposal: B256::repeat_byte(operation), index: 0 },
        hashes: vec![B256::repeat_byte(operation)].into(),
        verdicts: VerdictVector(vec![Verdict::Approve]),
        part: false,
    }
}

/// An operator without a vote in a slot signs nothing and journals nothing, so it can still decide freely in a
/// later attempt.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_ineligible_operator_signs_nothing_and_journals_nothing() {
    let state = tempfile::tempdir().unwrap();
    let key = SecretKey::derive(&[1; 32]).unwrap();
    let identity = Journal::identity("test", 1, &key.public());
    Journal::init(state.path(), &identity, 0).unwrap();
    let journal = Journal::open(state.path(), &identity, &WriterConfig::default(), 0).unwrap();
    let domain = domain();
    let votes = Arc::new(Mutex::new(Vec::new()));
    let mut pipeline = Pipeline::new("test", PATIENCE);
    let (cast, to_cast) = pipeline.queue("cast", &StageConfig::waiting(16, 1));
    pipeline.actor(to_cast, Collector(votes.clone()));
    let stats = Arc::new(SlotStats::new(History::default()));
    let sign = Arc::new(Sign { key, journal, domain, stats, cast });
    let work = |judged| {
        let sign = sign.clone();
        async { tokio::task::spawn_blocking(move || sign.work(judged, Deadline::NONE)).await.unwrap() }
    };
    assert_eq!(work(judged(Eligibility::Unseated, 1)).await, "not_in_committee");
    assert_eq!(work(judged(Eligibility::BelowMinimum, 2)).await, "below_minimum");
    assert_eq!(work(judged(Eligibility::Powerless, 3)).await, "powerless");
    assert_eq!(work(judged(Eligibility::Attests, 4)).await, "signed");
    assert_eq!(
        work(judged(Eligibility::Attests, 1)).await,
        "abstained",
        "another operation of this occurrence is already approved"
    );
    drop(sign);
    pipeline.shutdown().await;
    let votes: Vec<_> = votes.lock().unwrap().iter().map(|ballot| ballot.id.proposal).collect();
    assert_eq!(votes, [B256::repeat_byte(4)]);
}
