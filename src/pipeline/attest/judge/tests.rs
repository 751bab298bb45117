//! Which proposals the judge accepts and refuses: performers that were not elected, early ones, other pins, other
//! engines, duplicates, forgeries.

use std::assert_matches;
use std::sync::Mutex;

use alloy::primitives::{Address, U256};
use alloy::signers::SignerSync;
use alloy::signers::local::PrivateKeySigner;
use ditto_chain::Head;
use ditto_daemon::stage::{Pipeline, StageConfig, Work};
use ditto_daemon::store::{Store, StoreIdentity, TableDefinition, Writer, WriterConfig};
use ditto_fixtures::{ManualClock, PATIENCE};
use ditto_p2p::NullTransport;
use ditto_protocol::bls::SecretKey;
use ditto_protocol::consent::Proposal;
use ditto_protocol::edition::EditionStarts;
use ditto_protocol::operators::{Member, OperatorSet};
use ditto_protocol::proposal::{Pin, checked_pins, hash_batch, hash_batches, hash_pins};
use ditto_protocol::task::Task;
use ditto_protocol::verdict::Reason;
use ditto_settlement::config::EvidenceConfig;
use ditto_settlement::evidence;
use ditto_telemetry::measured;
use ditto_workflow::reads::SlotReads;

use super::screening::PROPOSALS;
use super::*;
use crate::observe::history::History;
use crate::observe::slot_stats::SlotStats;
use crate::pipeline::attest::Sign;
use crate::pipeline::seen_task::SeenTask;
use crate::slashing_protection::Journal;

mod conflicts;
mod editions;
mod feeds;
mod gossip;
mod questions;
mod splits;

const SLOT: Slot = 10;
const ENGINE: B256 = B256::repeat_byte(0xee);

/// Collects the items that the next stage would receive.
struct Collector<T>(Arc<Mutex<Vec<T>>>);

impl<T: Send + 'static> Actor for Collector<T> {
    type Item = T;
    async fn handle(&mut self, item: T, _: Deadline) -> Outcome {
        self.0.lock().unwrap().push(item);
        ditto_daemon::stage::DONE
    }
}

/// A judge with one planned slot, five signers of whom the first is elected, and its output.
struct Bench {
    judge: Judge,
    transport: Arc<NullTransport>,
    signers: Vec<PrivateKeySigner>,
    context: Arc<SlotContext>,
    clock: Arc<ManualClock>,
    judged: Arc<Mutex<Vec<Judged>>>,
    notifications: Arc<Mutex<Vec<crate::pipeline::messages::ProposeInput>>>,
    pipeline: Pipeline,
}

fn network() -> NetworkConfig {
    network_with(EditionStarts::since(0))
}

fn network_with(editions: EditionStarts) -> NetworkConfig {
    let mut network = serde_json::from_value(serde_json::json!({
        "name": "test", "target_chain": 1, "genesis_seconds": 1_000, "slot_seconds": 2, "aggregator": Address::ZERO,
    }))
    .unwrap();
    editions.configure(&mut network);
    network
}

fn task(workflow: u64) -> Task {
    let mut task = ditto_fixtures::task(workflow, SLOT);
    // The account of all workflows.
    task.op.sender = Address::repeat_byte(7);
    task
}

/// A signer in no set.
fn stranger() -> PrivateKeySigner {
    PrivateKeySigner::from_bytes(&B256::repeat_byte(0x77)).unwrap()
}

/// A slot in which only the first two of these signers may propose, in this order.
fn context(slot: Slot, signers: &[PrivateKeySigner]) -> Arc<SlotContext> {
    let members = signers
        .iter()
        .zip(1..)
        .map(|(signer, n)| Member {
            controller: signer.address(),
            signer: signer.address(),
            power: 1,
            key: SecretKey::derive(&[n; 32]).unwrap().public(),
        })
        .collect();
    let pins = vec![Pin { chain_id: 1, number: 5, hash: B256::repeat_byte(5) }];
    let later = || Deadline::after(PATIENCE);
    Arc::new(SlotContext {
        slot,
        terms: Default::default(),
        start_seconds: 1_000 + slot * 2,
        head: Head { number: 5, hash: B256::repeat_byte(5), parent: B256::ZERO, timestamp: 1_019, base_fee: 0 },
        pins_hash: hash_pins(&pins),
        reads: Arc::new(SlotReads::new(Arc::default(), &pins)),
        pins,
        set: Arc::new(OperatorSet::new(1, members, B256::ZERO)),
        ranks: vec![0, 1],
        extension: Duration::ZERO,
        round_trip: Duration::ZERO,
        own_rank: None,
        own_index: Some(2),
        electorate: None,
        own_eligibility: ditto_protocol::committee::Eligibility::Attests,
        funds: Default::default(),
        room: Arc::default(),
        bytes: Default::default(),
        derived: Default::default(),
        sponsors: Arc::default(),
        end: later(),
        proposed_until: later(),
        results_until: later(),
        expected_by: u64::MAX,
        votes_until: later(),
        early_until: None,
        gate: Arc::default(),
        nonces: Default::default(),
        hints: Arc::default(),
        unplanned: None,
        finished: Default::default(),
    })
}

impl Bench {
    async fn new() -> Self {
        let network = Arc::new(network());
        let clock = ManualClock::at((1_000 + SLOT * 2) * 1_000);
        let slots = SlotClock::new(network.schedule(), clock.clone());
        let domain = SigningDomain {
            chain_id: 1,
            attestation_center: Address::repeat_byte(1),
            entry_point: Address::repeat_byte(2),
        };
        let signers: Vec<_> = (1..=5).map(|n| PrivateKeySigner::from_bytes(&B256::repeat_byte(n)).unwrap()).collect();
        let mut pipeline = Pipeline::new("test", PATIENCE);
        let (sign, to_sign) = pipeline.queue("sign", &StageConfig::waiting(16, 1));
        let (propose, to_propose) = pipeline.queue("propose", &StageConfig::waiting(16, 1));
        let judged = Arc::new(Mutex::new(Vec::new()));
        pipeline.actor(to_sign, Collector(judged.clone()));
        let notifications = Arc::new(Mutex::new(Vec::new()));
        pipeline.actor(to_propose, Collector(notifications.clone()));
        let transport = Arc::new(NullTransport::default());
        let judge = Judge {
            byte_limit: Arc::default(),
            network,
            clock: slots,
            domain,
            engine: ENGINE,
            transport: transport.clone(),
            in_flight: Arc::default(),
            stats: Arc::default(),
            evidence: None,
            sign,
            propose,
            values: pipeline.queue("unused", &StageConfig::waiting(16, 1)).0,
            open: BTreeMap::new(),
            last_set: None,
        };
        let context = context(SLOT, &signers);
        let mut bench = Self { judge, transport, signers, context, clock, judged, notifications, pipeline };
        bench.plan(SLOT).await;
        bench
    }

    /// Plans a slot in which the tasks 1 and 2 are due.
    async fn plan(&mut self, slot: Slot) {
        let due: Arc<[Occurrence]> = [task(1).occurrence, task(2).occurrence].into();
        let context = context(slot, &self.signers);
        for note in [Note::Planned { context }, Note::Added { slot, due }, Note::Listed { slot }] {
            self.judge.handle(note.into(), Deadline::none()).await;
        }
    }

    fn batch(&self, signer: usize, tasks: Vec<Task>, change: impl FnOnce(&mut ProposedBatch)) -> Box<ProposedBatch> {
        self.batch_of(&self.signers[signer], tasks, change)
    }

    fn batch_of(
        &self,
        performer: &PrivateKeySigner,
        tasks: Vec<Task>,
        change: impl FnOnce(&mut ProposedBatch),
    ) -> Box<ProposedBatch> {
        let hash = hash_batch(&self.judge.domain, &tasks);
        let mut batch = ProposedBatch {
            proposal: Proposal {
                slot: SLOT,
                setId: 1,
                taskDefinitionId: 1,
                performer: performer.address(),
                aggregator: Address::ZERO,
                pins: self.context.signed_pins(1),
                tasks: hash_batches(&[hash]),
                targetChainId: U256::from(1),
            },
            signature: [0; 65],
            engine_id: ENGINE,
            pins: self.context.pins.clone(),
            batch_hashes: vec![hash],
            index: 0,
            tasks,
        };
        change(&mut batch);
        let digest = self.judge.domain.proposal_digest(&batch.proposal);
        batch.signature = performer.sign_hash_sync(&digest).unwrap().as_bytes();
        Box::new(batch)
    }

    async fn hear(&mut self, batch: Box<ProposedBatch>) -> Outcome {
        self.judge.handle(JudgeInput::Proposed { batch, from: None }, Deadline::none()).await
    }

    async fn find(&mut self, task: Task) {
        let hash = self.judge.domain.user_op_hash(&task);
        let occurrence = task.occurrence;
        let result = Arc::new(LocalResult::operation(task, hash));
        self.judge.handle(Note::Found { slot: SLOT, occurrence, result }.into(), Deadline::none()).await;
    }

    async fn verdicts(self) -> Vec<Vec<Verdict>> {
        drop(self.judge);
        let drained = self.pipeline.shutdown().await;
        assert!(drained.left_behind.is_empty());
        let judged = std::mem::take(&mut *self.judged.lock().unwrap());
        judged.into_iter().map(|judged| judged.verdicts.0).collect()
    }
}

#[tokio::test]
#[test_fork::fork]
async fn listed_abstentions_are_counted_apart_from_failures() {
    let counted = || ditto_telemetry::measured("ditto_operator_listed_abstentions_total", &[]) as u64;
    let before = counted();
    let mut bench = Bench::new().await;
    for (workflow, trouble) in [(1, Trouble::Listed), (2, Trouble::Rpc)] {
        let result = Arc::new(LocalResult::Trouble(trouble));
        let found = Note::Found { slot: SLOT, occurrence: task(workflow).occurrence, result };
        bench.judge.handle(found.into(), Deadline::none()).await;
    }
    assert_eq!(bench.hear(bench.batch(0, vec![task(1), task(2)], |_| {})).await, "taken");
    assert_eq!(bench.verdicts().await, [[Verdict::Abstain; 2]]);
    assert_eq!(counted() - before, 1);
}

#[tokio::test]
async fn a_slot_is_finished_when_every_occurrence_has_a_result_and_each_operation_is_approved() {
    let mut bench = Bench::new().await;
    let finished = bench.judge.open[&SLOT].context.as_ref().unwrap().finished.clone();
    bench.find(task(1)).await;
    let nothing = Note::Found { slot: SLOT, occurrence: task(2).occurrence, result: Arc::new(LocalResult::Nothing) };
    bench.judge.handle(nothing.into(), Deadline::none()).await;
    let mut other = task(1);
    other.op.call_gas += 1;
    assert_eq!(bench.hear(bench.batch(0, vec![other], |_| {})).await, "taken");
    assert!(!finished.is_cancelled(), "the next plan would not know that the operation is in flight");
    assert_eq!(bench.hear(bench.batch(0, vec![task(1)], |_| {})).await, "taken");
    assert!(finished.is_cancelled());
}

#[tokio::test]
async fn a_proposal_is_judged_when_all_its_tasks_have_results() {
    let mut bench = Bench::new().await;
    let batch = bench.batch(0, vec![task(1), task(2)], |_| {});
    bench.find(task(1)).await;
    assert_eq!(bench.hear(batch.clone()).await, "taken");
    assert_eq!(bench.hear(batch).await, "duplicate");
    assert!(bench.judged.lock().unwrap().is_empty(), "the second task has no finding yet");
    let mut other = task(2);
    other.op.call_gas = 2;
    bench.find(other).await;
    assert_eq!(bench.verdicts().await, [vec![Verdict::Approve, Verdict::Reject(Reason::OtherOperation)]]);
}

#[tokio::test]
async fn an_occurrence_that_is_not_due_is_rejected_without_waiting() {
    let mut bench = Bench::new().await;
    let batch = bench.batch(0, vec![task(99)], |_| {});
    assert_eq!(bench.hear(batch).await, "taken");
    assert_eq!(bench.verdicts().await, [vec![Verdict::Reject(Reason::NotDue)]]);
}

#[tokio::test]
async fn an_unplanned_occurrence_is_evaluated_before_its_verdict() {
    let (mut bench, (plan, mut requests)) = (Bench::new().await, tokio::sync::mpsc::channel(1));
    let context = SlotContext { unplanned: Some(plan), ..Arc::into_inner(context(SLOT, &bench.signers)).unwrap() };
    bench.judge.open.get_mut(&SLOT).unwrap().context = Some(Arc::new(context));
    bench.find(task(1)).await;
    assert_eq!(bench.hear(bench.batch(0, vec![task(1), task(99)], |_| {})).await, "taken");
    assert_eq!(requests.try_recv().unwrap().occurrences, [(task(99).occurrence, Vec::new())]);
    bench.find(task(99)).await;
    assert_eq!(bench.verdicts().await, [vec![Verdict::Approve; 2]]);
}

#[tokio::test]
async fn a_performer_that_was_not_elected_is_ignored() {
    let mut bench = Bench::new().await;
    let stranger = bench.batch(2, vec![task(1)], |_| {});
    assert_eq!(bench.hear(stranger).await, "not_elected");
    let other_set = bench.batch(0, vec![task(1)], |batch| batch.proposal.setId = 2);
    assert_eq!(bench.hear(other_set).await, "not_elected");
    let other_aggregator = bench.batch(0, vec![task(1)], |batch| batch.proposal.aggregator = Address::repeat_byte(9));
    assert_eq!(bench.hear(other_aggregator).await, "not_elected");
    assert!(bench.verdicts().await.is_empty());
}

#[tokio::test]
async fn the_second_rank_is_accepted_only_after_its_delay() {
    let mut bench = Bench::new().await;
    bench.find(task(1)).await;
    let fallback = bench.batch(1, vec![task(1)], |_| {});
    assert_eq!(bench.hear(fallback.clone()).await, "too_early");
    bench.clock.advance(bench.judge.network.fallback_delay_ms);
    assert_eq!(bench.hear(fallback).await, "taken");
    assert_eq!(bench.verdicts().await, [vec![Verdict::Approve]]);
}

#[tokio::test]
async fn other_blocks_or_another_engine_get_no_verdict() {
    let mut bench = Bench::new().await;
    let wrong_pin = bench.batch(0, vec![task(1)], |batch| {
        batch.pins[0].number = 4;
        batch.proposal.pins = checked_pins(&batch.pins, hash_pins(&batch.pins), 1);
    });
    assert_eq!(bench.hear(wrong_pin).await, "wrong_pin");
    let other_engine = bench.batch(0, vec![task(1)], |batch| batch.engine_id = B256::ZERO);
    assert_eq!(bench.hear(other_engine).await, "other_engine");
    assert!(bench.verdicts().await.is_empty());
}

#[tokio::test]
async fn a_forged_proposal_is_malformed() {
    let mut bench = Bench::new().await;
    let mut forged = bench.batch(0, vec![task(1)], |_| {});
    forged.tasks[0].op.call_gas = 9;
    assert_eq!(bench.hear(forged).await, "malformed", "the signature covers other tasks");
    let mut unsigned = bench.batch(0, vec![task(1)], |_| {});
    unsigned.signature[5] ^= 1;
    assert_eq!(bench.hear(unsigned).await, "malformed");
    let twice = bench.batch(0, vec![task(1), task(1)], |_| {});
    assert_eq!(bench.hear(twice).await, "malformed");
    let old = bench.batch(0, vec![task(1)], |batch| batch.proposal.slot = 1);
    assert_eq!(bench.hear(old).await, "out_of_time");
    assert!(bench.verdicts().await.is_empty());
}

#[tokio::test]
#[test_fork::fork]
async fn a_flood_uses_up_only_its_authors_allowance() {
    let seen = || measured("ditto_operator_equivocations_total", &[]);
    let before = seen();
    let mut bench = Bench::new().await;
    let dir = tempfile::tempdir().unwrap();
    bench.judge.evidence = Some(evidence::Store::open(dir.path(), EvidenceConfig::default()).unwrap());
    bench.find(task(1)).await;
    bench.clock.advance(bench.judge.network.fallback_delay_ms);
    let mut outcomes = Vec::new();
    for n in 0..70u64 {
        let mut tasks = vec![task(1)];
        tasks[0].run = B256::from(U256::from(n));
        let batch = bench.batch(0, tasks, |_| {});
        outcomes.push(bench.hear(batch).await);
    }
    assert_eq!(outcomes.iter().filter(|outcome| **outcome == "taken").count(), PROPOSALS);
    assert!(seen() > before, "the second proposal for a slot is counted");
    let honest = bench.batch(1, vec![task(1)], |_| {});
    assert_eq!(bench.hear(honest).await, "taken", "the second rank's proposal still has room");
    let patience = Instant::now() + PATIENCE;
    let kept = loop {
        assert!(Instant::now() < patience, "the proof is not kept");
        match evidence::RecordFile::list(dir.path()).unwrap().pop() {
            Some(kept) => break kept,
            None => tokio::time::sleep(Duration::from_millis(5)).await,
        }
    };
    assert_eq!((kept.record.unwrap().operator, kept.proven), (bench.context.set.members[0].controller, Ok(())));
}

#[tokio::test]
#[test_fork::fork]
async fn before_the_plan_only_members_proposals_wait_and_none_is_displaced() {
    let mut bench = Bench::new().await;
    let next = SLOT + 1;
    for n in 0..70u64 {
        let early = bench.batch_of(&stranger(), vec![task(n)], |batch| batch.proposal.slot = next);
        assert_eq!(bench.hear(early).await, "not_elected");
    }
    let member = bench.batch(0, vec![task(1)], |batch| batch.proposal.slot = next);
    assert_eq!(bench.hear(member.clone()).await, "taken");
    assert_eq!(bench.hear(member).await, "duplicate");
    // Once the slot is planned, the waiting proposals are judged.
    let parked = || measured("ditto_operator_parked_proposals_total", &[]);
    let before = parked();
    bench.plan(next).await;
    assert!(parked() > before);
}

#[tokio::test]
async fn a_slot_stays_open_as_long_as_its_operations_are_valid() {
    let mut bench = Bench::new().await;
    bench.judge.network = Arc::new(NetworkConfig { validity_slots: 12, ..network() });
    for slot in SLOT + 1..SLOT + 12 {
        bench.plan(slot).await;
    }
    assert!(bench.judge.open.contains_key(&SLOT), "the slot stays open for requests of votes in parts");
}

#[tokio::test]
async fn a_batch_beyond_the_limits_covers_nothing() {
    let mut bench = Bench::new().await;
    let mut heavy = task(1);
    heavy.op.call_gas = bench.judge.network.batch_gas;
    let batch = bench.batch(0, vec![heavy], |_| {});
    assert_eq!(bench.hear(batch).await, "too_large");
    assert!(bench.verdicts().await.is_empty());
}

#[tokio::test]
async fn the_proposer_is_notified_of_proposed_tasks_before_they_are_judged() {
    let mut bench = Bench::new().await;
    let seen = SeenTask {
        id: bench.judge.domain.task_id(&task(1)),
        pre_verification_gas: task(1).op.pre_verification_gas,
        batch_tasks: 1,
    };
    let refused = bench.batch(2, vec![task(2)], |_| {});
    assert_eq!(bench.hear(refused).await, "not_elected");
    let batch = bench.batch(0, vec![task(1)], |_| {});
    assert_eq!(bench.hear(batch).await, "taken");
    let notifications = bench.notifications.clone();
    drop(bench.judge);
    bench.pipeline.shutdown().await;
    let notifications = std::mem::take(&mut *notifications.lock().unwrap());
    assert_matches!(&notifications[..], [crate::pipeline::messages::ProposeInput::Seen { slot: SLOT, covered }] if *covered == [(task(1).occurrence, seen)]);
}

#[tokio::test]
#[test_fork::fork]
async fn without_a_journal_nothing_is_signed_and_it_is_counted() {
    const OTHERS: TableDefinition<'static, u64, u64> = TableDefinition::new("verdicts");
    let failures = || measured("ditto_operator_journal_failures_total", &[]);
    let missed = || measured("ditto_operator_votes_missed_total", &[("reason", "journal_failed")]);
    let before = (failures(), missed());
    let mut bench = Bench::new().await;
    bench.find(task(1)).await;
    let batch = bench.batch(0, vec![task(1)], |_| {});
    assert_eq!(bench.hear(batch).await, "taken");
    let domain = bench.judge.domain;
    drop(bench.judge);
    bench.pipeline.shutdown().await;
    let judged = bench.judged.lock().unwrap().pop().unwrap();
    // Another of our files in place of the journal: it can be opened, but no verdict can be written.
    let dir = tempfile::tempdir().unwrap();
    let identity = StoreIdentity { network: "test".into(), key: "00".into(), kind: "journal".into(), schema: 1 };
    let store = Store::open(dir.path().join("journal.redb"), &identity).unwrap();
    store
        .write(|transaction| {
            transaction.open_table(OTHERS)?;
            Ok(())
        })
        .unwrap();
    let journal =
        Journal::over(Writer::start("broken", Arc::new(store), &WriterConfig::default()).unwrap(), 0).unwrap();
    let mut pipeline = Pipeline::new("test", PATIENCE);
    let (cast, inbox) = pipeline.queue("cast", &StageConfig::waiting(2, 1));
    let cast_to = cast.clone();
    let key = SecretKey::derive(&[3; 32]).unwrap();
    let stats = Arc::new(SlotStats::new(History::default()));
    let sign = Sign { key, journal, domain, stats, cast };
    let outcome = tokio::task::spawn_blocking(move || sign.work(judged, Deadline::none())).await.unwrap();
    assert_eq!(outcome, "journal_failed");
    assert!(failures() > before.0 && missed() > before.1);
    assert_eq!(cast_to.depth(), 0, "no vote is sent");
    drop(inbox);
}
