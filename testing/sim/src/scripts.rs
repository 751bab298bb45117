//! Runs the workflows' scripts, in place of the sandbox.

use std::sync::Arc;
use std::time::Duration;

use alloy::primitives::{B256, U256, keccak256};
use ditto_operator::pipeline::simulate::Runs;
use ditto_sandbox::{Busy, Job, Limits, Outcome, ReadAnswer, ReadReply, ReadRequest, Reads, Report};
use ditto_workflow::policy::account::execute;
use tokio::sync::oneshot;

use crate::chain::Chain;
use crate::os;
use crate::workflows::{PAYEE, outcome_of};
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
            let params = format!("[\"{PAYEE:#x}\"]");
            let request = ReadRequest { chain_id, method: "eth_getBalance".to_owned(), params };
            let (answer, answered) = oneshot::channel();
            reads.read(request.clone(), ReadReply::new(move |response| drop(answer.send(response))));
            let (outcome, hash) = match answered.await {
                Ok(ReadAnswer::Ok(balance)) => {
                    let occurrence = occurrence.unwrap_or_default();
                    let outcome = outcome_of(workflow, occurrence, input.timestamp_ms, &balance, &events);
                    if let Outcome::Calls(calls) = &outcome
                        && Chain::is_true_balance(&balance)
                    {
                        with(|world| {
                            if !world.may_run(workflow, input.slot) {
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
            done(Report {
                outcome,
                reads: vec![(request, hash.0)],
                logs: Vec::new(),
                wall: takes,
                // An ordinary script: the rest of the time is waiting.
                cpu: takes.min(Duration::from_millis(2)),
                peak_memory_bytes: 1 << 20,
            });
        });
        Ok(())
    }
}
