//! Carries a run from one operation to the next, as its trailers do.

use std::cell::RefCell;
use std::ops::Range;
use std::sync::Arc;

use alloy::primitives::{Address, B256};
use ditto_chain::{ContractsConfig, RpcError};
use ditto_evaluator as evaluator;
use ditto_evaluator::{
    Built, Evaluation, Evaluator, Failure, Item, Key, List, Owed, Part, Pricing, Progress, Ran, Refusal, Script,
};
use ditto_protocol::clock::Slot;
use ditto_protocol::network::NetworkConfig;
use ditto_protocol::task::Occurrence;
use ditto_sandbox_api::outcome::Outcome;
use ditto_sandbox_api::{Call, Event};
use ditto_workflow::registry::Workflow;
use futures::executor::block_on;
use serde_json::{Value, json};

use super::ledger::{Ledger, MODULE, REGISTRY, pay, person};
use crate::fixtures::{ACCOUNT, TARGET, WORKFLOW, cursor, network, workflow};

/// The slot of every operation, and the timestamp of its pin.
pub const SLOT: Slot = 9;
pub const TIMESTAMP: u64 = 90;
pub const HOOK: Address = Address::repeat_byte(3);
pub const ENTRY_POINT: Address = Address::repeat_byte(6);
/// The block of all events.
pub const BLOCK: u64 = 5;

/// A script. It receives the indexes of its events.
type Code = dyn Fn(Range<u64>) -> Outcome;

/// A workflow in one of its runs.
pub struct Run {
    pub ledger: Ledger,
    pub network: NetworkConfig,
    pub workflow: Workflow,
    pub is_declared: bool,
    /// Without its progress.
    pub owed: Owed,
    pub progress: Progress,
    /// The keys of the items and events that it has skipped.
    pub skipped: Vec<String>,
    /// The events and `ctx.moreEvents` of the script's runs for the last operation.
    pub trials: RefCell<Vec<(Range<u64>, bool)>>,
    pub code: Box<Code>,
    /// With this, the script returns only as many open items, as the SDK does.
    pub page: Option<usize>,
    pub slot: Slot,
}

impl Script for Run {
    async fn run(&self, events: &[Event], more: bool) -> Ran {
        self.run_after(events, more, &self.progress).await
    }

    /// The hash of its reads is the number of the trial.
    async fn run_after(&self, events: &[Event], more: bool, progress: &Progress) -> Ran {
        let first = events.first().map_or(0, |event| event.log_index);
        let range = first..first + events.len() as u64;
        let mut trials = self.trials.borrow_mut();
        trials.push((range.clone(), more));
        let mut outcome = (self.code)(range);
        if let (Some(page), Outcome::Calls(calls)) = (self.page, &mut outcome) {
            let mut list = List::read(calls).unwrap();
            list.items.retain(|item| !progress.handled.contains(&item.key));
            list.further = list.items.len().saturating_sub(page);
            list.items.truncate(page);
            *calls = list.calls();
        }
        Ran { outcome, reads: B256::with_last_byte(trials.len() as u8) }
    }
}

/// A list whose keys are its items' positions. Unlike the SDK's, it keeps the handled items.
pub fn list(opening: Vec<Call>, items: impl IntoIterator<Item = Vec<Call>>) -> Vec<Call> {
    let items = items.into_iter().enumerate().map(|(index, calls)| Item { key: Key::new(&index.to_string()), calls });
    let items = [Item { key: Key::default(), calls: opening }].into_iter().chain(items).collect();
    List { items, further: 0, has_handled: true }.calls()
}

/// A token for each of these persons.
pub fn payments(persons: Range<u64>) -> Vec<Call> {
    persons.map(|index| pay(person(index), 1)).collect()
}

/// An item for each call.
pub fn each(calls: impl IntoIterator<Item = Call>) -> Vec<Vec<Call>> {
    calls.into_iter().map(|call| vec![call]).collect()
}

pub fn threw() -> Outcome {
    Outcome::Threw { message: String::new(), line: None }
}

/// The refusal of a run that waits at an item or event.
pub fn at(key: &str, cause: Refusal) -> Refusal {
    Refusal::At { key: Key::new(key), cause: Box::new(cause) }
}

pub fn reverts(data: &[u8], gas: u64) -> Refusal {
    Refusal::Reverts { data: data.to_vec().into(), gas }
}

#[track_caller]
pub fn part(built: &Built) -> &Part {
    built.trailer.part.as_ref().unwrap()
}

/// The keys of the items that an operation executes, separated by spaces.
#[track_caller]
pub fn executed(built: &Built) -> String {
    part(built).executed.iter().map(Key::to_string).collect::<Vec<_>>().join(" ")
}

/// Whether an operation skips exactly these keys, with these codes.
#[track_caller]
pub fn assert_skips(built: &Built, expected: &[(&str, Failure)]) {
    let skipped: Vec<_> = part(built).skipped.iter().map(|skipped| (skipped.key.clone(), skipped.failure)).collect();
    assert_eq!(skipped, expected.iter().map(|(key, failure)| (Key::new(key), *failure)).collect::<Vec<_>>());
}

impl Run {
    /// A run without options and events. The account has 1,000 tokens.
    pub fn of_script(code: impl Fn(Range<u64>) -> Outcome + 'static) -> Self {
        Self {
            ledger: Ledger { balances: [(ACCOUNT, 1_000)].into(), ..Ledger::default() },
            network: network(),
            workflow: workflow(&[], &json!({})),
            is_declared: false,
            owed: Owed::default(),
            progress: Progress::default(),
            skipped: Vec::new(),
            trials: RefCell::default(),
            code: Box::new(code),
            page: None,
            slot: SLOT,
        }
    }

    pub fn of_outcome(outcome: Outcome) -> Self {
        Self::of_script(move |_| outcome.clone())
    }

    pub fn of_calls(calls: Vec<Call>) -> Self {
        Self::of_outcome(Outcome::Calls(calls))
    }

    pub fn of_items(items: Vec<Vec<Call>>) -> Self {
        Self::of_calls(list(Vec::new(), items))
    }

    /// A run with an event for each entry, whose script returns the entries' calls, or nothing if there are none.
    pub fn of_events(calls: Vec<Vec<Call>>) -> Self {
        let count = calls.len() as u64;
        let code = move |events: Range<u64>| {
            let calls = calls[events.start as usize..events.end as usize].concat();
            if calls.is_empty() { Outcome::NothingToDo } else { Outcome::Calls(calls) }
        };
        Self::of_script(code).with_events(count)
    }

    pub fn with_events(self, count: u64) -> Self {
        let event = |log_index| Event { chain_id: TARGET, block_number: BLOCK, log_index, ..Event::default() };
        let end = cursor(BLOCK + 1, 0);
        Self { owed: Owed { logs: (0..count).map(event).collect(), cursor: end.clone(), end, ..self.owed }, ..self }
    }

    /// Adds an event of the run that the script does not receive.
    pub fn with_more_events(self) -> Self {
        let cursor = cursor(BLOCK, self.owed.logs.len() as u32);
        Self { owed: Owed { more: true, part: true, cursor, ..self.owed }, ..self }
    }

    pub fn with_options(self, options: Value) -> Self {
        Self { workflow: workflow(&[], &options), ..self }
    }

    pub fn skipping(self) -> Self {
        self.with_options(json!({ "skip_failures": true }))
    }

    pub fn with_balances(mut self, balances: &[(Address, u64)]) -> Self {
        self.ledger.balances = balances.iter().copied().collect();
        self
    }

    /// Lets it follow a first operation in slot 3, which counted and left work.
    pub fn begun(mut self) -> Self {
        self.owed.follows_backlog = true;
        self.progress.first = Some(3);
        self.progress.is_counted = true;
        self
    }

    /// Also checks that an operator with a distant endpoint gets the same result. The records are those of a near one.
    pub fn try_evaluate(&self) -> Result<Evaluation, RpcError> {
        let item_trials = self.ledger.item_trials.borrow().clone();
        let distant = self.evaluate_at(true);
        self.ledger.item_trials.replace(item_trials);
        let near = self.evaluate_at(false);
        let without_trial_number = |result: &Result<Evaluation, RpcError>| match result {
            Ok(Evaluation::Operation(built)) => format!("{:?}", Built { reads: B256::ZERO, ..*built.clone() }),
            other => format!("{other:?}"),
        };
        assert_eq!(without_trial_number(&distant), without_trial_number(&near));
        near
    }

    fn evaluate_at(&self, is_distant: bool) -> Result<Evaluation, RpcError> {
        self.ledger.is_distant.set(is_distant);
        self.trials.take();
        self.ledger.dry_runs.take();
        let ran = block_on(self.run(&self.owed.logs, self.owed.more));
        self.with_evaluator(|evaluator| block_on(evaluator.evaluate(ran)))
    }

    pub fn evaluate(&self) -> Evaluation {
        self.try_evaluate().unwrap()
    }

    pub fn is_built(&self) -> bool {
        matches!(self.evaluate(), Evaluation::Operation(_))
    }

    pub fn has_nothing_to_do(&self) -> bool {
        matches!(self.evaluate(), Evaluation::Nothing)
    }

    #[track_caller]
    pub fn built(&self) -> Built {
        match self.evaluate() {
            Evaluation::Operation(built) => *built,
            other => panic!("no operation: {other:?}"),
        }
    }

    #[track_caller]
    pub fn refusal(&self) -> Refusal {
        match self.evaluate() {
            Evaluation::Refused(refusal) => refusal,
            other => panic!("not refused: {other:?}"),
        }
    }

    /// The events of the script's runs for the last operation.
    pub fn tried(&self) -> Vec<Range<u64>> {
        self.trials.borrow().iter().map(|(events, _)| events.clone()).collect()
    }

    /// Executes the next operation.
    #[track_caller]
    pub fn step(&mut self) -> Built {
        let built = self.built();
        self.ledger.execute(&built.calls, built.task.op.call_gas);
        self.owed.logs = self.owed.logs.iter().filter(|log| !built.trailer.cursor.has_passed(log)).cloned().collect();
        self.owed.follows_backlog = built.task.terms.share.leaves_events();
        if let Some(part) = &built.trailer.part {
            self.progress.first = Some(part.first);
            self.progress.is_counted = part.is_counted;
            self.progress.spent = part.spent.clone();
            self.progress.narrowing = part.narrowing;
            self.progress.open_before = part.open_before();
            self.progress.listed_until = part.listed_until.clone();
            if part.left > 0 {
                self.progress.handled.extend(part.keys().cloned());
            } else {
                self.progress.handled.clear();
            }
            self.skipped.extend(part.skipped.iter().map(|skipped| skipped.key.to_string()));
        }
        built
    }

    /// Executes operations until the run ends.
    #[track_caller]
    pub fn finish(&mut self) {
        assert!((0..20).any(|_| !self.step().task.terms.share.leaves_events()), "the run does not end");
    }

    pub fn with_evaluator<T>(&self, ask: impl FnOnce(&Evaluator<'_, Ledger, Self>) -> T) -> T {
        let progress = self.workflow.is_serial();
        let owed = Owed { progress: progress.then(|| Arc::new(self.progress.clone())), ..self.owed.clone() };
        let terms = self.network.terms();
        ask(&Evaluator {
            chain: &self.ledger,
            script: self,
            network: &self.network,
            contracts: ContractsConfig {
                attestation_center: Address::repeat_byte(1),
                obls: Address::repeat_byte(2),
                hook: HOOK,
                validator_module: MODULE,
                registry: REGISTRY,
                entry_point: ENTRY_POINT,
            },
            pricing: Pricing {
                slot: self.slot,
                terms,
                timestamp: TIMESTAMP,
                base_fee: self.ledger.base_fee,
                members: 4,
            },
            run: evaluator::Run {
                workflow: &self.workflow,
                occurrence: Occurrence { workflow: WORKFLOW, slot: SLOT },
                is_declared: self.is_declared,
                owed: &owed,
            },
        })
    }
}
