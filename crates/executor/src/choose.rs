//! The second stage: finds what would succeed in the next block, and checks exactly the transaction that will be sent.

use std::sync::Arc;

use alloy::primitives::U256;
use alloy::sol_types::SolCall;
use ditto_chain::{Heads, RpcError};
use ditto_runtime::stage::{Actor, Deadline, Outbox, Outcome};

use ditto_settlement::tx::Fees;

use crate::config::ExecutorConfig;
use crate::contracts::DittoEntryPoint::runMultipleWorkflowsCall;
use crate::contracts::Workflow;
use crate::doubts::Doubts;
use crate::flight::{InFlight, Outlook, Payload, Purpose};
use crate::hindrance::Hindrance;
use crate::node::Node;
use crate::observe::Sighting;
use crate::order::Order;
use crate::packing::{MOST_GAS, Packed, affordable, pack, smallest};
use crate::prices::{MORE, asked, earns};
use crate::situation::{Role, Situation};
use crate::trial::{check, try_each};
use crate::turn::Turn;
use crate::workflows::Workflows;

/// Gas of the workflows that are found before the rest is left to the next blocks: twice what a transaction takes, because
/// some fail in the last check.
const ENOUGH: u64 = 2 * MOST_GAS;
/// How often a list is checked again without those that would fail in it.
const ROUNDS: usize = 4;

pub struct Choose {
    pub node: Node,
    pub heads: Heads,
    pub config: ExecutorConfig,
    pub workflows: Workflows,
    pub doubts: Doubts,
    pub flying: InFlight,
    pub send: Outbox<Order>,
    pub turn: Turn,
    /// Where other executors' turns are checked, if that is kept.
    pub observe: Option<Outbox<Sighting>>,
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
        // Also while others are on duty, so that the list is there when the turn begins.
        if let Err(error) = self.workflows.follow(&self.node, &self.heads, &now, self.config.max_workflows).await {
            tracing::warn!(%error, "cannot read the active workflows");
            self.turn.hindered(Hindrance::Silent(error.to_string()));
            return "unanswered";
        }
        if let (Role::Waiting, Some(observe)) = (now.role, &self.observe) {
            let workflows = self.workflows.from_place(now.head.number);
            observe.offer_now(Sighting { now: now.clone(), workflows }, Deadline::NONE);
        }
        if now.role != Role::OnDuty {
            return "not_on_duty";
        }
        let Some(fees) = asked(&now, &self.config).filter(|fees| earns(&now, fees)) else {
            // Nobody runs anything then, so no turn is missed.
            tracing::info!(base_fee = now.head.base_fee, "the chain is so dear that no run earns anything");
            return "no_pay";
        };
        let fees = match self.flying.outlook(now.nonce, now.head.number, self.config.patience_blocks) {
            Outlook::Clear => fees,
            Outlook::Wait => return "in_flight",
            Outlook::Replace(last) => match fees.replacing(&last, MOST_GAS, MORE, self.config.max_fee_wei) {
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
                    "something is due, and the chain is dearer than `executor.max_fee_wei`"
                );
                self.turn.hindered(Hindrance::TooDear { asked: fees.max, most });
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
                self.turn.hindered(Hindrance::NoFunds { signer, balance: now.balance, needed });
                "no_funds"
            }
            Err(NotFound::Rpc(error)) => {
                tracing::warn!(block = now.head.number, %error, "cannot simulate the next block");
                self.turn.hindered(Hindrance::NotSimulated(error.to_string()));
                "unanswered"
            }
        }
    }
}

enum NotFound {
    Rpc(RpcError),
    /// The signer cannot pay for the smallest transaction: it must own this much.
    Funds {
        needed: U256,
    },
}

impl Choose {
    async fn find(&self, now: &Situation, fees: Fees) -> Result<Option<Packed>, NotFound> {
        let mut all = self.workflows.from_place(now.head.number);
        all.retain(|workflow| !self.doubts.waits(workflow, now.head.number));
        let found = try_each(&self.node, now, fees, all, ENOUGH).await.map_err(NotFound::Rpc)?;
        let mut packed = pack(&found, affordable(now.balance, fees.max));
        if packed.workflows.is_empty() && !found.is_empty() {
            let needed = U256::from(smallest(&found)).saturating_mul(U256::from(fees.max));
            return Err(NotFound::Funds { needed });
        }
        for _ in 0..ROUNDS {
            if packed.workflows.is_empty() {
                return Ok(None);
            }
            match check(&self.node, now, fees, &packed.workflows, packed.gas).await {
                // What was checked is what is sent, in this order.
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

/// Those that succeeded.
fn kept(workflows: Vec<Workflow>, done: &[bool]) -> Vec<Workflow> {
    workflows.into_iter().zip(done).filter_map(|(workflow, done)| done.then_some(workflow)).collect()
}
