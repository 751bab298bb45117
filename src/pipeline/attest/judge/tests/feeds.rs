//! The judge together with the feeds stage: proposals with values that this operator lacks, or that it must not use.

use alloy::primitives::{Bytes, keccak256};
use ditto_fixtures::pyth;
use ditto_protocol::wire::{decode_batch, encode_batch};
use ditto_workflow::registry::Workflow;
use ditto_workflow::registry::options::Options;
use tokio::sync::mpsc;

use super::*;
use crate::feeds::Feeds;
use crate::feeds::tests::{paid_by_accounts, signed, workflow};
use crate::pipeline::messages::{Due, Events};
use crate::pipeline::values::Verify;

const TIME: u64 = 105;

/// The task of a run whose calls depend on its value.
fn task_with(inputs: Vec<Bytes>) -> Task {
    let mut task = task(1);
    task.op.call_data = keccak256(&inputs[0]).into();
    Task { inputs, ..task }
}

/// Returns an item to the test, as the judge's next input.
struct Answer<T>(mpsc::Sender<JudgeInput>, Box<dyn Fn(T) -> JudgeInput + Send>);

impl<T: Send + 'static> Actor for Answer<T> {
    type Item = T;
    async fn handle(&mut self, item: T, _: Deadline) -> Outcome {
        self.0.try_send(self.1(item)).unwrap();
        ditto_daemon::stage::DONE
    }
}

/// The verdicts of an operator with the values `own`, if the ranks propose these values in turn. Also returns its store.
async fn judge(
    workflow: Arc<Workflow>,
    is_due: bool,
    own: &[&Bytes],
    proposed: &[&Bytes],
) -> (Vec<Verdict>, Arc<Feeds>) {
    let mut bench = Bench::new().await;
    let feeds = Arc::new(Feeds::new(1, Default::default()));
    feeds.declare(paid_by_accounts(std::slice::from_ref(&workflow)));
    assert!(own.iter().all(|value| feeds.add(workflow.feeds().next().unwrap().id(), value, Instant::now()).is_ok()));
    let (domain, occurrence, size) = (bench.judge.domain, task(1).occurrence, StageConfig::waiting(16, 1));
    let run = move |due: Due| -> JudgeInput {
        let task = due.events.inputs.missing.is_none().then(|| task_with(due.events.inputs.bytes()));
        let operation = task.map(|task| LocalResult::operation(task.clone(), domain.user_op_hash(&task)));
        Note::Found {
            slot: SLOT,
            occurrence,
            result: Arc::new(operation.unwrap_or(LocalResult::Trouble(Trouble::NoValue))),
        }
        .into()
    };
    let (answers, mut answered) = mpsc::channel(16);
    let (values, to_verify) = bench.pipeline.queue("feeds", &size);
    let (simulate, to_simulate) = bench.pipeline.queue("simulate", &size);
    let (judge, to_judge) = bench.pipeline.queue("judge", &size);
    bench.pipeline.io(
        to_verify,
        Verify {
            feeds: feeds.clone(),
            file: Arc::new(crate::feeds::FeedsFile::none(feeds.clone())),
            transport: bench.transport.clone(),
            simulate,
            judge,
        },
    );
    bench.pipeline.actor(to_simulate, Answer(answers.clone(), Box::new(run)));
    bench.pipeline.actor(to_judge, Answer(answers, Box::new(|item| item)));
    bench.judge.values = values;

    let context = context(SLOT, &bench.signers);
    let due = is_due.then_some(occurrence).into_iter().collect();
    bench.judge.open.clear();
    bench.judge.note(Note::Planned { context: context.clone() });
    bench.judge.note(Note::Added { slot: SLOT, due });
    bench.judge.note(Note::Listed { slot: SLOT });
    if is_due {
        let events = Events { inputs: feeds.inputs(&workflow, TIME), ..Events::default() };
        let due = Due {
            context,
            occurrence,
            due_slot: SLOT,
            permit: None,
            workflow,
            code: Arc::default(),
            evidence: Arc::default(),
            events,
        };
        for item in [JudgeInput::UsesFeeds(Box::new(due.clone())), run(due)] {
            bench.judge.handle(item, Deadline::none()).await;
        }
    }
    for (rank, value) in proposed.iter().enumerate() {
        assert_eq!(bench.hear(bench.batch(rank, vec![task_with(vec![(*value).clone()])], |_| {})).await, "taken");
        if !bench.judge.open[&SLOT].waiting.is_empty() {
            bench.judge.handle(answered.recv().await.unwrap(), Deadline::none()).await;
        }
        bench.clock.advance(bench.judge.network.fallback_delay_ms);
    }
    (bench.verdicts().await.concat(), feeds)
}

#[tokio::test]
async fn an_attester_without_the_value_runs_with_the_proposed_one() {
    assert_eq!(judge(workflow(1), true, &[], &[&signed(1, 100, 110, "a")]).await.0, [Verdict::Approve]);
}

#[tokio::test]
async fn a_performer_cannot_choose_a_value_or_block_the_next_rank() {
    let current = signed(1, 100, 110, "a");
    for chosen in [signed(1, 90, 100, "earlier"), signed(1, 110, 120, "later"), signed(2, 100, 110, "forged")] {
        for own in [&[][..], &[&current]] {
            let (verdicts, _) = judge(workflow(1), true, own, &[&chosen, &current]).await;
            assert_eq!(verdicts, [Verdict::Abstain, Verdict::Approve]);
        }
    }
}

#[tokio::test]
async fn a_signer_that_equivocates_causes_no_rejection_and_at_most_one_approval() {
    let (a, b) = (&signed(1, 100, 110, "a"), &signed(1, 100, 110, "b"));
    let (yes, no) = (Verdict::Approve, Verdict::Abstain);
    for (own, expected) in [(&[][..], [yes, no]), (&[a], [yes, no]), (&[b], [no, yes]), (&[a, b], [no, no])] {
        let (verdicts, feeds) = judge(workflow(1), true, own, &[a, b]).await;
        assert_eq!(verdicts, expected);
        assert_eq!(
            feeds.inputs(&workflow(1), TIME).missing.is_some(),
            expected[0] == no,
            "a known conflict stops the feed"
        );
    }
}

#[tokio::test]
async fn of_two_copies_of_a_price_the_first_proposed_one_is_approved() {
    let id = B256::repeat_byte(3);
    let args = serde_json::json!({ "$ditto": { "feeds": { "eth": { "pyth": id, "signers": pyth::signers(), "threshold": 3 } } } });
    let workflow = Arc::new(Workflow { options: Options::read(&args.to_string()), ..Workflow::bare(1) });
    let [own, other] = [[0, 1, 2], [2, 3, 4]].map(|signers| {
        let update = pyth::update_by(&signers, pyth::EMITTER, id, 5, (99, 100));
        workflow.feeds().next().unwrap().verify(1, &update).unwrap().bytes
    });
    assert_eq!(judge(workflow, true, &[&own], &[&other, &own]).await.0, [Verdict::Approve, Verdict::Abstain]);
}

#[tokio::test]
async fn a_task_with_values_is_not_rejected_as_not_due() {
    assert_eq!(judge(workflow(1), false, &[], &[&signed(1, 100, 110, "a")]).await.0, [Verdict::Abstain]);
}

#[tokio::test]
async fn values_travel_under_the_performers_signature() {
    let mut bench = Bench::new().await;
    let mut batch = bench.batch(0, vec![task_with(vec![signed(1, 100, 110, "a")]), task(12)], |_| {});
    assert_eq!(decode_batch(&encode_batch(&batch).unwrap()).unwrap(), *batch);
    assert_eq!(bench.hear(batch.clone()).await, "taken");
    batch.tasks[0].inputs[0] = signed(1, 100, 110, "b");
    assert_eq!(bench.hear(batch).await, "malformed");
}
