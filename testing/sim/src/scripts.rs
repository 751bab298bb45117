//! Runs the workflows' scripts, in place of the sandbox.

use std::sync::Arc;
use std::time::Duration;

use alloy::primitives::{B256, U256, keccak256};
use ditto_operator::pipeline::simulate::{Done, Runs};
use ditto_sandbox::{Busy, Job, Limits, Observed, Outcome, Read, ReadAnswer, ReadReply, ReadRequest, Reads, Report};
use ditto_workflow::policy::account::execute;
use tokio::sync::oneshot;

use crate::chain::{Chain, GAUGE};
use crate::os;
use crate::workflows::{PAYEE, holds, outcome_of};
use crate::world::with;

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
        let node = self.node;
        let takes = with(|world| match &mut world.nodes[node].machine {
            Some(machine) => Duration::from_nanos(machine.run(os::now()) - os::now()),
            None => Duration::from_millis(world.random.within(1, 40)),
        });
        tokio::spawn(async move {
            tokio::time::sleep(takes).await;
            let input = &job.input;
            let (workflow, occurrence) = (input.workflow.parse().unwrap_or_default(), input.occurrence.parse());
            let events: Vec<U256> = input.events.iter().map(|event| U256::from_be_slice(&event.data)).collect();
            let chain_id = with(|world| world.triggers.chain(workflow));
            let report = |outcome, read: (ReadRequest, B256)| Report {
                outcome,
                reads: vec![(read.0, read.1.0)],
                logs: Vec::new(),
                wall: takes,
                // An ordinary script: the rest of the time is waiting.
                cpu: takes.min(Duration::from_millis(2)),
                peak_memory_bytes: 1 << 20,
            };
            if with(|world| world.triggers.reads_gauge(workflow)) {
                match read(&*reads, chain_id, Read::Call { to: GAUGE, data: [0; 4].into() }).await {
                    (request, None) => return done(report(Outcome::ReadFailed, (request, B256::ZERO)), Observed::Slot),
                    (request, Some(value))
                        if serde_json::from_str(&value).is_ok_and(|value: U256| !holds(value.to())) =>
                    {
                        return done(
                            report(Outcome::NothingToDo, (request, keccak256(format!("\0{value}")))),
                            Observed::ReadsOnly,
                        );
                    }
                    _ => {}
                }
            }
            let (request, balance) = read(&*reads, chain_id, Read::Balance { address: PAYEE }).await;
            let (outcome, hash) = match balance {
                Some(balance) => {
                    let occurrence = occurrence.unwrap_or_default();
                    let outcome = outcome_of(workflow, occurrence, input.timestamp_ms, &balance, &events);
                    if let Outcome::Calls(calls) = &outcome
                        && Chain::is_true_balance(&balance)
                    {
                        with(|world| {
                            if !world.may_run(workflow, input.slot, serde_json::from_str(&balance).unwrap_or_default())
                            {
                                let what = format!("(2) {node} ran workflow {workflow}, whose condition does not hold");
                                world.checker.violation(what);
                            }
                            world.checker.ran(node, &execute(calls), events);
                        });
                    }
                    (outcome, keccak256(balance))
                }
                _ => (Outcome::ReadFailed, B256::ZERO),
            };
            done(report(outcome, (request, hash)), Observed::Slot);
        });
        Ok(())
    }
}

/// A read's request, and its result as JSON.
async fn read(reads: &dyn Reads, chain_id: u64, read: Read) -> (ReadRequest, Option<String>) {
    let request = ReadRequest { chain_id, method: read.method().to_owned(), params: read.params() };
    let (answer, answered) = oneshot::channel();
    reads.read(request.clone(), ReadReply::new(move |response| drop(answer.send(response))));
    (request, if let Ok(ReadAnswer::Ok(json)) = answered.await { Some(json) } else { None })
}
