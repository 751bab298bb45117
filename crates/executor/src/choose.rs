//! The second stage: finds the workflows that would succeed in the next block, and simulates the exact transaction.

use std::sync::Arc;

use alloy::primitives::U256;
use alloy::sol_types::SolCall;
use ditto_chain::{Heads, RpcError};
use ditto_runtime::stage::{Actor, Deadline, Outbox, Outcome};

use ditto_tx::Fees;

use crate::backoff::RefusalBackoff;
use crate::budget::SimulationBudget;
use crate::config::ExecutorConfig;
use crate::contracts::DittoEntryPoint::runMultipleWorkflowsCall;
use crate::contracts::Workflow;
use crate::flight::{InFlight, Outlook, Payload, Purpose};
use crate::node::Node;
use crate::observe::ObservedBlock;
use crate::order::Order;
use crate::packing::{MOST_GAS, Packed, affordable, pack, smallest};
use crate::prices::{asked, earns, rule};
use crate::situation::{Role, Situation};
use crate::skip_reason::SkipReason;
use crate::trial::{check, search};
use crate::turn::Turn;
use crate::workflows::Workflows;

/// The search stops once the workflows found use this much gas. It is twice a transaction's limit, because some
/// workflows fail the final simulation.
const ENOUGH: u64 = 2 * MOST_GAS;
/// Maximum number of times that a list is simulated again after removing its failing workflows.
const ROUNDS: usize = 4;

pub struct Choose {
    pub node: Node,
    pub heads: Heads,
    pub config: ExecutorConfig,
    pub workflows: Workflows,
    pub doubts: RefusalBackoff,
    pub budget: SimulationBudget,
    pub flying: InFlight,
    pub send: Outbox<Order>,
    pub turn: Turn,
    /// The stage that checks other executors' turns, if enabled.
    pub observe: Option<Outbox<ObservedBlock>>,
}

impl Actor for Choose {
    type Item = Arc<Situation>;
    const OUTCOMES: &'static [Outcome] = &[
        "found",
        "nothing_due",
        "not_on_duty",
        "in_flight",
        "too_dear",
        "no_pay",
        "no_funds",
        "overtaken",
        "unanswered",
    ];

    async fn handle(&mut self, now: Arc<Situation>, _deadline: Deadline) -> Outcome {
        if self.heads.latest().is_some_and(|latest| latest.number > now.head.number) {
            return "overtaken";
        }
        // Sync the list even while off duty, so that it is ready when the turn begins.
        if let Err(error) = self.workflows.follow(&self.node, &self.heads, &now, self.config.max_workflows).await {
            tracing::warn!(%error, "cannot read the active workflows");
            self.turn.hindered(SkipReason::Silent(error.to_string()));
            return "unanswered";
        }
        if let (Role::Waiting, Some(observe)) = (now.role, &self.observe) {
            let workflows = self.workflows.from_place(now.head.number);
            observe.offer_now(ObservedBlock { now: now.clone(), workflows }, Deadline::NONE);
        }
        if now.role != Role::OnDuty {
            return "not_on_duty";
        }
        let Some(fees) = asked(&now, &self.config).filter(|fees| earns(&now, fees)) else {
            // No executor runs anything at this fee, so the turn does not count as missed.
            tracing::info!(base_fee = now.head.base_fee, "base fee too high: no run is profitable");
            return "no_pay";
        };
        let fees = match self.flying.outlook(now.nonce, now.head.number, self.config.patience_blocks) {
            Outlook::Clear => fees,
            Outlook::Wait => return "in_flight",
            Outlook::Replace(last) => match rule(&self.config).replacement(fees, &last, MOST_GAS) {
                Some(fees) => fees,
                None => return "too_dear",
            },
        };
        let most = self.config.max_fee_wei;
        match self.find(&now, fees).await {
            Ok(Some(_)) if fees.max > most => {
                tracing::warn!(
                    max_fee_wei = fees.max,
                    most,
                    "workflows are due, but the required fee exceeds `executor.max_fee_wei`"
                );
                self.turn.hindered(SkipReason::TooDear { asked: fees.max, most });
                "too_dear"
            }
            Ok(Some(packed)) => {
                self.turn.wanted();
                tracing::info!(block = now.head.number, workflows = packed.workflows.len(), gas = packed.gas, "due");
                let call = runMultipleWorkflowsCall { workflows: packed.workflows };
                let payload = Payload {
                    purpose: Purpose::Run,
                    to: self.node.entry_point,
                    data: call.abi_encode().into(),
                    gas: packed.gas,
                };
                drop(self.send.send(Order::Run(now, payload, fees), Deadline::NONE).await);
                "found"
            }
            Ok(None) => "nothing_due",
            Err(NotFound::Funds { needed }) => {
                let signer = self.node.signer;
                tracing::error!(%signer, balance = %now.balance, %needed, "too little ether for a transaction; send it some");
                self.turn.hindered(SkipReason::NoFunds { signer, balance: now.balance, needed });
                "no_funds"
            }
            Err(NotFound::Rpc(error)) => {
                tracing::warn!(block = now.head.number, %error, "cannot simulate the next block");
                self.turn.hindered(SkipReason::NotSimulated(error.to_string()));
                "unanswered"
            }
        }
    }
}

enum NotFound {
    Rpc(RpcError),
    /// The signer cannot pay for the smallest transaction, which requires this balance.
    Funds {
        needed: U256,
    },
}

impl Choose {
    async fn find(&self, now: &Situation, fees: Fees) -> Result<Option<Packed>, NotFound> {
        let mut all = self.workflows.from_place(now.head.number);
        all.retain(|workflow| !self.doubts.waits(workflow, now.head.number));
        let found = search(&self.node, now, fees, all, ENOUGH, &self.budget).await.map_err(NotFound::Rpc)?;
        // The call lists each workflow in two words.
        let data_gas = ditto_tx::internal::offered_data_gas(self.node.chain.rpc().chain(), 64 * found.len(), fees);
        let reserved = U256::from(data_gas).saturating_mul(U256::from(fees.max));
        let mut packed = pack(&found, affordable(now.balance.saturating_sub(reserved), fees.max));
        if packed.workflows.is_empty() && !found.is_empty() {
            let needed = U256::from(smallest(&found)).saturating_mul(U256::from(fees.max)).saturating_add(reserved);
            return Err(NotFound::Funds { needed });
        }
        for _ in 0..ROUNDS {
            if packed.workflows.is_empty() {
                return Ok(None);
            }
            match check(&self.node, now, fees, &packed.workflows, packed.gas).await {
                // Send exactly the simulated list, in the same order.
                Ok(done) if done.len() == packed.workflows.len() && done.iter().all(|done| *done) => {
                    return Ok(Some(packed));
                }
                Ok(done) => packed.workflows = kept(packed.workflows, &done),
                Err(error @ (RpcError::Transport { .. } | RpcError::NoBlock { .. })) => {
                    return Err(NotFound::Rpc(error));
                }
                Err(error) => {
                    tracing::warn!(workflows = packed.workflows.len(), %error, "a list fails as a whole; trying half of it");
                    packed.workflows.truncate(packed.workflows.len() / 2);
                }
            }
        }
        Ok(None)
    }
}

/// The workflows that succeeded.
fn kept(workflows: Vec<Workflow>, done: &[bool]) -> Vec<Workflow> {
    workflows.into_iter().zip(done).filter_map(|(workflow, done)| done.then_some(workflow)).collect()
}
