//! Runs the workflows' scripts, in place of the sandbox.

use std::sync::Arc;
use std::time::{Duration, Instant};

use alloy::primitives::{Address, B256, Bytes, U256, keccak256};
use alloy::sol_types::SolCall;
use ditto_chain::bindings::registry::WorkflowRegistry::stateOfCall;
use ditto_evaluator::Position;
use ditto_operator::pipeline::simulate::{Done, Runs};
use ditto_sandbox::{
    Busy, Call, Input, Job, Limits, Observed, Outcome, Read, ReadAnswer, ReadReply, ReadRequest, Reads, Report,
};
use ditto_workflow::state::Store;
use tokio::sync::oneshot;

use crate::chain::token::{LARGE_PAYMENT, OTHER_TOKEN, TOKEN, payeesOfCall, payment, redemption};
use crate::chain::{Chain, GAUGE, REGISTRY, TARGET, exchange};
use crate::invariants::Ran;
use crate::workflows::{LEAST, PAYEE, Script, Spec, items, large_call, outcome_of};
use crate::world::with;
use crate::{os, sessions};

/// Runs a node's scripts.
#[derive(Clone, Copy, Debug)]
pub struct Scripts {
    /// The node's number.
    pub node: usize,
}

impl Runs for Scripts {
    fn limits_of(&self, _workflow: &str) -> Limits {
        Limits::default()
    }

    fn submit(&self, job: Job, reads: Arc<dyn Reads>, done: Box<dyn FnOnce(Report) + Send>) -> Result<(), Busy> {
        self.submit_observed(job, reads, Box::new(|report, _| done(report)))
    }

    fn submit_observed(&self, job: Job, reads: Arc<dyn Reads>, done: Done) -> Result<(), Busy> {
        let (node, id) = (self.node, job.input.workflow.parse().unwrap_or_default());
        let (_, spec) = with(|world| world.authors.get(id).cloned()).ok_or(Busy)?;
        let left = job.until.map_or(Duration::MAX, |until| until.saturating_duration_since(Instant::now()));
        let until = os::now().saturating_add(left.as_nanos().try_into().unwrap_or(u64::MAX));
        let (takes, is_cut_short) = with(|world| match &mut world.nodes[node].machine {
            Some(machine) => {
                let end = machine.run(os::now(), until);
                (Duration::from_nanos(end - os::now()), end == until)
            }
            None => (Duration::from_millis(world.random.within(1, 40)), false),
        });
        tokio::spawn(async move {
            tokio::time::sleep(takes).await;
            if is_cut_short {
                return done(Report::without_run(Outcome::TimedOut), Observed::Slot);
            }
            let amount = sessions::release_of(&job.code).unwrap_or(1);
            let mut run = Run { node, id, spec, amount, input: job.input, reads, answers: Vec::new() };
            let (outcome, observed) = run.outcome().await.unwrap_or((Outcome::ReadFailed, Observed::Slot));
            let report = Report {
                outcome,
                rounds: run.answers.len() as u32,
                reads: run.answers,
                logs: Vec::new(),
                wall: takes,
                // An ordinary script: the rest of the time is waiting.
                cpu: takes.min(Duration::from_millis(8)),
                peak_memory_bytes: 1 << 20,
            };
            done(report, observed);
        });
        Ok(())
    }
}

struct Run {
    node: usize,
    id: u64,
    spec: Spec,
    /// The units of each payment: the number of the curator's release, or 1.
    amount: u64,
    input: Input,
    reads: Arc<dyn Reads>,
    answers: Vec<(ReadRequest, [u8; 32])>,
}

impl Run {
    /// `None` if a read fails.
    async fn outcome(&mut self) -> Option<(Outcome, Observed)> {
        let (node, id, slot, chain) = (self.node, self.id, self.input.slot, self.spec.chain);
        if self.spec.script == Script::ReadsGauge {
            let gauge = self.read(chain, Read::Call { to: GAUGE, data: [0; 4].into() }).await?;
            if serde_json::from_str::<U256>(&gauge).ok()? < U256::from(LEAST) {
                let ran = Ran { outcome: Outcome::NothingToDo, events: Vec::new(), positions: Vec::new(), state: None };
                with(|world| world.checker.ran(node, (id, slot), ran));
                return Some((Outcome::NothingToDo, Observed::ReadsOnly));
            }
        }
        let balance = self.read(chain, Read::Balance { address: PAYEE }).await?;
        let events: Vec<u64> = self.input.events.iter().map(|event| U256::from_be_slice(&event.data).to()).collect();
        let occurrence = self.input.occurrence.parse().unwrap_or_default();
        let amount = self.amount;
        let value = u64::from(self.spec.version.max_value != 0);
        let version = self.spec.version.clone();
        let pay = move |payee: u64| match version.is_oversized(payee) {
            // The first call exceeds only the rest of one budget, and the second the whole of another.
            true if payee.is_multiple_of(2 * version.oversized) => {
                vec![payment(payee, version.per_run, 0), payment(payee, LARGE_PAYMENT, 0)]
            }
            // Each of the two calls alone would fit a run's budget.
            true => vec![payment(payee, version.per_run, 0), payment(payee, 1, 0)],
            false if version.is_paid_elsewhere(payee) => {
                vec![Call { to: OTHER_TOKEN.into_array(), ..payment(payee, amount, value) }]
            }
            false => vec![payment(payee, amount, value)],
        };
        let opening = self.spec.version.has_grant.then(redemption);
        let mut outcome = match self.spec.script {
            Script::EachEvent => {
                Outcome::Calls(opening.into_iter().chain(events.iter().copied().flat_map(pay)).collect())
            }
            Script::EventItems => Outcome::Calls(items(&events, &self.handled(), opening, pay)),
            Script::List => Outcome::Calls(items(&self.payees().await?, &self.handled(), opening, pay)),
            Script::Transfers => Outcome::Calls(pay(self.spec.version.payee)),
            Script::Sells => Outcome::Calls(vec![exchange::sale()]),
            Script::Swaps => Outcome::Calls(vec![exchange::swap()]),
            Script::Loops => Outcome::Calls(vec![exchange::settlement()]),
            Script::Large => Outcome::Calls(vec![large_call()]),
            script => outcome_of((id, script), occurrence, self.input.timestamp_ms, &balance, &events),
        };
        let mut state = None;
        if let (Outcome::Calls(calls), true) = (&mut outcome, self.spec.version.keeps_state) {
            let saves = *state.insert(self.state().await?);
            let store = Store { registry: REGISTRY, session_key: self.spec.session };
            calls.push(store.save((saves + 1).to_be_bytes().into()));
        }
        let positions = self.input.events.iter().map(|event| (event.chain_id, Position::from_event(event))).collect();
        let ran = Ran { outcome: outcome.clone(), events, positions, state };
        if !self.spec.script.uses_balance() && !Chain::is_true_balance(&balance) {
            with(|world| world.checker.ran(node, (id, slot), ran));
        } else if Chain::is_true_balance(&balance) {
            let balance = serde_json::from_str(&balance).unwrap_or_default();
            with(|world| world.ran(node, (id, slot), balance, ran));
        }
        Some((outcome, Observed::Slot))
    }

    /// The keys that earlier operations of the run have handled.
    fn handled(&self) -> Vec<String> {
        let keys = self.input.additions.get("handled").cloned().unwrap_or_default();
        serde_json::from_value(keys).unwrap_or_default()
    }

    async fn payees(&mut self) -> Option<Vec<u64>> {
        self.call(TOKEN, &payeesOfCall { account: self.spec.account }).await
    }

    /// The number of saves so far.
    async fn state(&mut self) -> Option<u64> {
        let call = stateOfCall { account: self.spec.account, sessionKey: self.spec.session };
        Some(U256::from_be_slice(&self.call(REGISTRY, &call).await?).to())
    }

    async fn call<C: SolCall>(&mut self, to: Address, call: &C) -> Option<C::Return> {
        let answer = self.read(TARGET, Read::Call { to, data: call.abi_encode().into() }).await?;
        C::abi_decode_returns(&serde_json::from_str::<Bytes>(&answer).ok()?).ok()
    }

    /// A read's result as JSON.
    async fn read(&mut self, chain_id: u64, read: Read) -> Option<String> {
        let request = ReadRequest { chain_id, method: read.method().to_owned(), params: read.params() };
        let (answer, answered) = oneshot::channel();
        self.reads.read(request.clone(), ReadReply::new(move |response| drop(answer.send(response))));
        let json = if let Ok(ReadAnswer::Ok(json)) = answered.await { Some(json) } else { None };
        self.answers.push((request, json.as_ref().map_or(B256::ZERO, |json| keccak256(format!("\0{json}"))).0));
        json
    }
}
