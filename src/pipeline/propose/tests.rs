//! Which rank proposes when, which tasks it leaves out, and how it divides them into batches: sections 6 and 7 of
//! `docs/spec/protocol.md`.

mod competition;
mod prices;

use std::sync::Mutex;

use alloy::primitives::Address;
use ditto_chain::Head;
use ditto_daemon::stage::{Inbox, Pipeline, StageConfig};
use ditto_daemon::store::WriterConfig;
use ditto_fixtures::ManualClock;
use ditto_p2p::{Acceptance, MessageToken, PeerId, SendError, VoteReceipt};
use ditto_protocol::bls::SecretKey;
use ditto_protocol::proposal::{MAX_BATCHES, Pin, hash_pins};
use ditto_protocol::terms::Terms;
use ditto_workflow::reads::SlotReads;
use futures::future::BoxFuture;

use super::*;

const SLOT: Slot = 10;
/// A slot here has a thousand seconds, and a rank's delay is a hundred, so that the test ends in time on any
/// machine.
const START_MS: u64 = (1_000 + SLOT * 1_000) * 1_000;
const DELAY_MS: u64 = 100_000;

/// Records the gossiped messages.
#[derive(Default)]
struct RecordingTransport(Mutex<Vec<Vec<u8>>>);

impl Transport for RecordingTransport {
    fn publish(&self, topic: Topic, bytes: Vec<u8>) -> BoxFuture<'_, Result<(), PublishError>> {
        assert_eq!(topic, Topic::Proposals);
        self.0.lock().unwrap().push(bytes);
        Box::pin(async { Ok(()) })
    }
    fn send_vote(&self, _: Vec<u8>) -> BoxFuture<'_, Result<VoteReceipt, SendError>> {
        Box::pin(async { Err(SendError::NotConnected) })
    }
    fn send_vote_to(&self, _: [u8; 20], _: Vec<u8>) -> BoxFuture<'_, Result<VoteReceipt, SendError>> {
        Box::pin(async { Err(SendError::NotConnected) })
    }
    fn report(&self, _: MessageToken, _: Acceptance) {}
    fn ban(&self, _: PeerId, _: Duration, _: &'static str) {}
}

/// The propose stage in a single slot.
struct Bench {
    propose: Propose,
    clock: Arc<ManualClock>,
    heard: Arc<RecordingTransport>,
    base_fee: u128,
    /// Its own proposals stay here.
    _judge: Inbox<crate::pipeline::messages::JudgeInput>,
    _state: tempfile::TempDir,
}

fn task(workflow: u64) -> Task {
    ditto_fixtures::task(workflow, SLOT)
}

/// A different operation for the same occurrence.
fn other(workflow: u64) -> Task {
    let mut task = task(workflow);
    task.op.call_gas += 1;
    task
}

impl Bench {
    /// At the start of a slot in which this operator has this rank, and the tasks from 1 to `due` are due.
    async fn new(rank: usize, due: u64) -> Self {
        let network: NetworkConfig = serde_json::from_value(serde_json::json!({
            "name": "test", "target_chain": 1, "genesis_seconds": 1_000, "slot_seconds": 1_000,
            "fallback_delay_ms": DELAY_MS, "aggregator": Address::ZERO,
        }))
        .unwrap();
        let clock = ManualClock::at(START_MS);
        let state = tempfile::tempdir().unwrap();
        let identity = Journal::identity("test", 1, &SecretKey::derive(&[1; 32]).unwrap().public());
        Journal::init(state.path(), &identity, 0).unwrap();
        let (judge, inbox) =
            Pipeline::new("test", Duration::from_secs(5)).queue("judge", &StageConfig::waiting(128, 1));
        let heard = Arc::new(RecordingTransport::default());
        let slot_clock = SlotClock::new(network.schedule(), clock.clone());
        let reports = Arc::new(Reports::new(heard.clone(), slot_clock.clone()));
        let propose = Propose {
            clock: slot_clock,
            network: Arc::new(network),
            domain: SigningDomain {
                chain_id: 1,
                attestation_center: Address::repeat_byte(1),
                entry_point: Address::repeat_byte(2),
            },
            engine: B256::repeat_byte(0xee),
            signer: alloy::signers::local::PrivateKeySigner::from_bytes(&B256::repeat_byte(1)).unwrap().into(),
            max_message_bytes: 262_144,
            transport: heard.clone(),
            stats: Arc::new(SlotStats::default()),
            journal: Journal::open(state.path(), &identity, &WriterConfig::default(), 0).unwrap(),
            judge,
            in_flight: Arc::default(),
            reports,
            sequencer: None,
            unsimulated: Unsimulated::default(),
            open: BTreeMap::new(),
        };
        let mut bench = Self { propose, clock, heard, base_fee: 0, _judge: inbox, _state: state };
        assert_eq!(bench.plan(Some(rank), due, Deadline::none()).await, "noted");
        bench
    }

    /// Plans the slot, as after a restart.
    async fn plan(&mut self, own_rank: Option<usize>, due: u64, results_until: Deadline) -> Outcome {
        let pins = vec![Pin { chain_id: 1, number: 5, hash: B256::repeat_byte(5) }];
        let context = Arc::new(SlotContext {
            terms: Terms { priority_fee_wei: task(1).op.max_priority_fee.try_into().unwrap(), ..Terms::default() },
            start_seconds: START_MS / 1_000,
            head: Head {
                number: 5,
                hash: B256::repeat_byte(5),
                parent: B256::ZERO,
                timestamp: 1,
                base_fee: self.base_fee,
            },
            pins_hash: hash_pins(&pins),
            reads: Arc::new(SlotReads::new(Arc::default(), &pins)),
            pins,
            own_rank,
            results_until,
            ..SlotContext::bare(SLOT)
        });
        let due = (1..=due).map(|workflow| task(workflow).occurrence).collect();
        let outcome = self.propose.handle(Note::Planned { context }.into(), Deadline::none()).await;
        for note in [Note::Added { slot: SLOT, due }, Note::Listed { slot: SLOT }] {
            self.propose.handle(note.into(), Deadline::none()).await;
        }
        outcome
    }

    async fn find(&mut self, task: Task) {
        let hash = self.propose.domain.user_op_hash(&task);
        self.found(task.occurrence, LocalResult::operation(task, hash)).await;
    }

    async fn found(&mut self, occurrence: Occurrence, result: LocalResult) {
        let result = Arc::new(result);
        self.propose.handle(Note::Found { slot: SLOT, occurrence, result }.into(), Deadline::none()).await;
    }

    /// The judge accepted a proposal with these tasks.
    async fn seen(&mut self, tasks: &[Task]) {
        let batch_tasks = tasks.len();
        let seen = |task: &Task| {
            let id = self.propose.domain.task_id(task);
            (task.occurrence, SeenTask { id, pre_verification_gas: task.op.pre_verification_gas, batch_tasks })
        };
        let covered = tasks.iter().map(seen).collect();
        for task in tasks {
            self.propose.in_flight.unexecuted.approved(task, &SlotContext::bare(SLOT).view());
        }
        self.propose.handle(ProposeInput::Seen { slot: SLOT, covered }, Deadline::none()).await;
    }

    /// Sets the time after the slot's start, in milliseconds.
    async fn at(&mut self, ms: u64) {
        self.clock.set(START_MS + ms);
        self.propose.tick().await;
    }

    /// The batches gossiped since the last call. Every batch must be valid.
    fn batches(&self) -> Vec<ProposedBatch> {
        let messages = std::mem::take(&mut *self.heard.0.lock().unwrap());
        let read = |bytes: Vec<u8>| {
            assert!(bytes.len() <= self.propose.max_message_bytes, "{} bytes", bytes.len());
            let batch = wire::decode_batch(&bytes).unwrap();
            batch.check(&self.propose.domain).unwrap();
            assert!(self.propose.network.fits(&batch.tasks));
            batch
        };
        messages.into_iter().map(read).collect()
    }

    /// The workflows in these batches.
    fn proposed(&self) -> Vec<Vec<u64>> {
        let workflows = |batch: &ProposedBatch| batch.tasks.iter().map(|task| task.occurrence.workflow).collect();
        self.batches().iter().map(workflows).collect()
    }
}

#[tokio::test]
async fn the_first_rank_proposes_once_and_as_soon_as_it_has_all_its_findings() {
    let mut bench = Bench::new(0, 3).await;
    bench.find(task(2)).await;
    bench.found(task(3).occurrence, LocalResult::Nothing).await;
    bench.at(1).await;
    assert!(bench.proposed().is_empty(), "the finding of the first task is missing");
    bench.find(task(1)).await;
    assert_eq!(bench.proposed(), [[1, 2]]);
    assert_eq!(bench.propose.judge.depth(), 1, "the operator votes on its own proposal");
    bench.find(other(1)).await;
    bench.at(850_000).await;
    bench.at(1_400_000).await;
    assert!(bench.proposed().is_empty(), "the operator has already proposed");
    assert!(bench.propose.next_tick().is_none());
}

#[tokio::test]
async fn at_its_cut_off_the_first_rank_proposes_the_tasks_that_are_ready() {
    let mut bench = Bench::new(0, 3).await;
    bench.find(task(1)).await;
    bench.find(task(3)).await;
    bench.at(849_999).await;
    assert!(bench.proposed().is_empty());
    bench.at(850_000).await;
    assert_eq!(bench.proposed(), [[1, 3]]);
    bench.find(task(2)).await;
    bench.at(1_400_000).await;
    assert!(bench.proposed().is_empty(), "a late task is left to the next rank");
}

#[tokio::test]
async fn the_next_rank_proposes_the_tasks_that_the_first_left_out() {
    let mut bench = Bench::new(1, 4).await;
    for workflow in 1..=3 {
        bench.find(task(workflow)).await;
    }
    bench.at(850_000).await;
    assert!(bench.proposed().is_empty(), "the first rank's cut-off does not apply to the second");
    bench.seen(&[task(1), other(2)]).await;
    bench.at(1_099_999).await;
    assert!(bench.proposed().is_empty());
    bench.at(1_100_000).await;
    assert_eq!(bench.proposed(), [[2, 3]], "the operator found another operation for the second task");
    bench.find(task(4)).await;
    bench.at(1_400_000).await;
    assert!(bench.proposed().is_empty(), "the operator has already proposed");
}

#[tokio::test]
async fn the_next_rank_waits_for_the_first() {
    let mut bench = Bench::new(1, 2).await;
    bench.find(task(1)).await;
    bench.find(task(2)).await;
    bench.at(3 * DELAY_MS).await;
    assert!(bench.proposed().is_empty(), "the first rank may still propose all of it");
    let open = bench.propose.open.get_mut(&SLOT).unwrap();
    open.completed = Instant::now().checked_sub(Duration::from_millis(DELAY_MS));
    bench.at(DELAY_MS - 1).await;
    assert!(bench.proposed().is_empty(), "the other operators would ignore it so early");
    bench.at(DELAY_MS).await;
    assert_eq!(bench.proposed(), [[1, 2]], "the first rank did not propose");
}

#[tokio::test]
async fn a_proposed_task_is_not_proposed_again() {
    let mut bench = Bench::new(1, 2).await;
    // Received before its own result, and after it.
    bench.seen(&[task(1)]).await;
    bench.find(task(1)).await;
    bench.find(task(2)).await;
    bench.seen(&[task(2)]).await;
    bench.at(1_100_000).await;
    assert!(bench.proposed().is_empty());
    assert!(bench.propose.next_tick().is_none(), "nothing is left to propose");
}

#[tokio::test]
async fn nothing_is_proposed_when_findings_have_ended() {
    let mut bench = Bench::new(0, 1).await;
    bench.plan(Some(0), 1, Deadline::at(Instant::now())).await;
    bench.find(task(1)).await;
    bench.at(1_400_000).await;
    assert!(bench.proposed().is_empty());
    // A plan that arrives after the cut-off has nothing to propose.
    bench.at(0).await;
    bench.plan(Some(0), 1, Deadline::none()).await;
    bench.find(task(1)).await;
    assert_eq!(bench.proposed(), [[1]], "the proposal waited only for the time");
}

#[tokio::test]
async fn a_restarted_performer_repeats_its_proposal_or_makes_none() {
    let mut bench = Bench::new(0, 1).await;
    bench.find(task(1)).await;
    let first = bench.batches();
    assert_eq!(first.len(), 1);
    bench.plan(Some(0), 1, Deadline::none()).await;
    bench.find(task(1)).await;
    assert_eq!(bench.batches(), first);
    bench.plan(Some(0), 1, Deadline::none()).await;
    bench.find(other(1)).await;
    assert!(bench.batches().is_empty(), "a second proposal for the slot would be a fault");
}

#[tokio::test]
async fn the_first_batch_has_the_tasks_that_attesters_simulate_first() {
    let mut bench = Bench::new(0, 5).await;
    bench.propose.network = Arc::new(NetworkConfig { batch_tasks: 2, ..(*bench.propose.network).clone() });
    bench.propose.open.get_mut(&SLOT).unwrap().due = [4, 2, 5, 1, 3].map(|workflow| task(workflow).occurrence).into();
    for workflow in 1..=5 {
        bench.find(task(workflow)).await;
    }
    assert_eq!(bench.proposed(), [vec![4, 2], vec![5, 1], vec![3]]);
}

#[tokio::test]
async fn an_operator_without_a_rank_proposes_nothing() {
    let mut bench = Bench::new(0, 1).await;
    bench.propose.open.clear();
    assert_eq!(bench.plan(None, 1, Deadline::none()).await, "not_performer");
    bench.find(task(1)).await;
    bench.at(1_400_000).await;
    assert!(bench.proposed().is_empty());
}

#[tokio::test]
async fn a_proposal_and_its_batches_fit_the_chains_room() {
    let mut bench = Bench::new(0, 40).await;
    let room = bench.propose.open[&SLOT].context.room.clone();
    room.set(crate::load::room::Supply { per_block: 4_000_000, per_slot: 3_000_000 });
    for task in (1..=40).map(task) {
        room.add(task.occurrence, 100_000);
        bench.find(task).await;
    }
    let batches = bench.batches();
    // There is room for 30, and an incomplete batch is left out.
    let proposed = 30 - 30 % batches[0].tasks.len() as u64;
    assert!((24..30).contains(&proposed));
    assert!(batches.iter().flat_map(|batch| &batch.tasks).map(|task| task.occurrence.workflow).eq(1..=proposed));
    assert!(batches.iter().all(|batch| NetworkConfig::transaction_gas(&batch.tasks) < 4_000_000));
}

/// Number of tasks in each batch when these are proposed with at most `batch_tasks` in one.
async fn cut(batch_tasks: usize, count: u64, make: impl Fn(u64) -> Task) -> Vec<usize> {
    cut_for(262_144, batch_tasks, count, make).await
}

/// The same, for messages with this many bytes at most.
async fn cut_for(message: usize, batch_tasks: usize, count: u64, make: impl Fn(u64) -> Task) -> Vec<usize> {
    let mut bench = Bench::new(0, count).await;
    bench.propose.max_message_bytes = message;
    let network = NetworkConfig { batch_tasks, ..(*bench.propose.network).clone() };
    bench.propose.network = Arc::new(network);
    for workflow in (1..=count).rev() {
        bench.find(make(workflow)).await;
    }
    let batches = bench.batches();
    let proposed = batches.iter().flat_map(|batch| &batch.tasks).cloned().collect::<Vec<_>>();
    assert_eq!(
        proposed,
        (1..=count).map(make).take(proposed.len()).collect::<Vec<_>>(),
        "the tasks are sorted and without duplicates"
    );
    assert!(batches.windows(2).all(|pair| pair[0].proposal == pair[1].proposal), "all batches belong to one proposal");
    batches.iter().map(|batch| batch.tasks.len()).collect()
}

#[tokio::test]
async fn tasks_are_cut_into_batches_that_fit() {
    assert_eq!(cut(4, 10, task).await, [4, 3, 3], "the number of tasks limits a batch");
    let heavy = |workflow| {
        let mut task = task(workflow);
        task.op.call_gas = 4_000_000;
        task
    };
    assert_eq!(cut(32, 8, heavy).await, [3, 3, 2], "the gas limits a batch");
    let long = |workflow| {
        let mut task = task(workflow);
        task.op.call_data = vec![1; 60_000].into();
        task
    };
    assert_eq!(cut(32, 9, long).await, [2, 2, 2, 2, 1], "the size of a transaction limits a batch");
    assert_eq!(cut_for(100_000, 32, 3, long).await, [1, 1, 1], "the size of a message limits a batch");
    assert_eq!(
        cut(1, MAX_BATCHES as u64 + 3, task).await,
        [1; MAX_BATCHES],
        "the remaining tasks stay for a later slot"
    );
}
