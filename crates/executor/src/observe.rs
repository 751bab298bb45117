//! The off-duty stage: repeats the checks of the executor on duty, at the same blocks.

use std::sync::Arc;

use alloy::primitives::{Address, U256};
use ditto_chain::RpcError;
use ditto_daemon::stage::{Actor, Deadline, Outcome};
use ditto_protocol::FeeCap;

use crate::batch::Method;
use crate::budget::SimulationBudget;
use crate::checks::{Check, Checks};
use crate::contracts::DittoEntryPoint::{executorAtCall, getAssignedOperatorCall};
use crate::contracts::Workflow;
use crate::node::Node;
use crate::packing::required_gas;
use crate::prices::expected;
use crate::situation::Situation;
use crate::trial::search;

/// A block in another executor's turn, with the active workflows.
#[derive(Clone, Debug)]
pub struct ObservedBlock {
    pub now: Arc<Situation>,
    pub workflows: Vec<Workflow>,
}

pub struct Observe {
    pub node: Node,
    pub checks: Checks,
    pub budget: SimulationBudget,
}

impl Actor for Observe {
    type Item = ObservedBlock;
    const OUTCOMES: &'static [Outcome] = &["kept", "nobody_on_duty", "unanswered", "not_kept"];

    async fn handle(&mut self, observed: ObservedBlock, _deadline: Deadline) -> Outcome {
        let block = observed.now.head.number + 1;
        let check = match self.check(observed).await {
            Ok(check) => check,
            Err(error) => {
                tracing::debug!(block, %error, "cannot check another executor's turn");
                return "unanswered";
            }
        };
        if let Err(error) = self.checks.keep(&check).await {
            tracing::warn!(block, %error, "cannot store the check of another executor's turn");
            return "not_kept";
        }
        if check.executor.is_zero() { "nobody_on_duty" } else { "kept" }
    }
}

impl Observe {
    /// Simulates as the executor on duty, because vaults may treat senders differently.
    async fn check(&self, observed: ObservedBlock) -> Result<Check, RpcError> {
        let ObservedBlock { now, workflows } = observed;
        let block = now.head.number + 1;
        let parent = now.head.hash;
        let slot = now.next_slot();
        let executor = self.node.ask(&executorAtCall { blockNumber: U256::from(block) }, parent).await?;
        if executor.is_zero() {
            return Ok(Check { block, parent, slot, executor, operator: Address::ZERO, due: Vec::new() });
        }
        let operator = self.node.ask(&getAssignedOperatorCall { delegatedSigner: executor }, parent).await?;
        let due = match expected(&now) {
            Some(fees) => {
                let node = Node { signer: executor, ..self.node.clone() };
                let now = Situation { method: Method::Uncapped, ..(*now).clone() };
                let found = search(&node, &now, fees, workflows, u64::MAX, &self.budget).await?;
                // No executor is expected to send what a default node refuses.
                let max_gas = FeeCap::DEFAULT.most_gas(fees.max);
                found
                    .into_iter()
                    .filter(|success| required_gas(&[success]) <= max_gas)
                    .map(|success| success.workflow)
                    .collect()
            }
            None => Vec::new(),
        };
        Ok(Check { block, parent, slot, executor, operator, due })
    }
}
