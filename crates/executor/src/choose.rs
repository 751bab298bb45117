//! The second stage: finds the workflows that would succeed in the next block, and simulates the exact transaction.

use std::sync::Arc;

use alloy::primitives::U256;
use ditto_chain::{Heads, RpcError};
use ditto_daemon::stage::{Actor, Deadline, Outbox, Outcome};
use ditto_tx::{Fees, Pool, offered_data_gas};
use parking_lot::Mutex;

use crate::backoff::RefusalBackoff;
use crate::batch::Batch;
use crate::budget::SimulationBudget;
use crate::config::ExecutorConfig;
use crate::flight::{InFlight, Outlook, Payload, Purpose};
use crate::node::Node;
use crate::observe::ObservedBlock;
use crate::order::Order;
use crate::packing::{LEAST_GAS, MOST_GAS, Success, affordable, required_gas, smallest};
use crate::prices::{asked, earns, rule};
use crate::selection::Selection;
use crate::situation::{Role, Situation};
use crate::skip_reason::SkipReason;
use crate::takeover::Overdue;
use crate::trial::{check_batch, search};
use crate::turn::Turn;
use crate::workflows::Workflows;

/// The search stops once the workflows found use this much gas. It is twice a transaction's limit, because some
/// workflows fail the final simulation.
const SEARCH_GAS: u64 = 2 * MOST_GAS;
/// Sending is estimated to take a third as long as reading and simulating the block did.
const SEND_TIME_DIVISOR: u64 = 3;

/// The newest state that this stage has not handled yet. On a fast chain, several blocks arrive while it handles one.
pub(crate) type Newest = Arc<Mutex<Option<Arc<Situation>>>>;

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
    pub(crate) newest: Newest,
    pub(crate) overdue: Overdue,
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
        let now = self.newest.lock().take().unwrap_or(now);
        // Sync the list even while off duty, so that it is ready when the turn begins.
        if let Err(error) = self.workflows.follow(&self.node, &self.heads, &now, self.config.max_workflows).await {
            tracing::warn!(%error, "cannot read the active workflows");
            self.turn.hindered(SkipReason::Silent(error.to_string()));
            return "unanswered";
        }
        if now.role == Role::Waiting
            && let Some(observe) = &self.observe
        {
            let workflows = self.workflows.from_place(now.head.number);
            observe.offer_now(ObservedBlock { now: now.clone(), workflows }, Deadline::NONE);
        }
        let can_take_over = now.may_take_over() && now.head.number + 1 < now.next_slot().last;
        if now.role != Role::OnDuty && !can_take_over {
            return "not_on_duty";
        }
        let Some(fees) = asked(&now, &self.config).filter(|fees| earns(&now, fees)) else {
            // No executor runs anything at this fee, so the turn does not count as missed. The first stage warns.
            self.turn.record_search();
            tracing::info!(base_fee = now.head.base_fee, "base fee too high: no run is profitable");
            return "no_pay";
        };
        let fees = match self.flying.outlook(now.nonce, now.head.number, self.config.patience_blocks) {
            Outlook::Clear => fees,
            Outlook::Wait => return "in_flight",
            // The new list is sized for the new fee.
            Outlook::Replace(last) => match self.pool().replacement(rule(&self.config), fees, &last, LEAST_GAS) {
                Some(fees) => fees,
                None => return "too_dear",
            },
        };
        let most = self.config.max_fee_wei;
        let found = self.find(&now, fees).await;
        if found.is_ok() && self.is_too_late(&now) {
            return "overtaken";
        }
        self.turn.record_search();
        match found {
            Ok(Some(_)) if fees.max > most => {
                tracing::warn!(
                    max_fee_wei = fees.max,
                    most,
                    "workflows are due, but the required fee exceeds `executor.max_fee_wei`"
                );
                self.turn.hindered(SkipReason::TooDear { asked: fees.max, most });
                "too_dear"
            }
            Ok(Some(batch)) => {
                self.turn.wanted();
                let takes_over = now.may_take_over();
                tracing::info!(
                    block = now.head.number,
                    workflows = batch.runs.len(),
                    gas = batch.gas,
                    takes_over,
                    "due"
                );
                let payload = Payload {
                    purpose: Purpose::Run,
                    to: self.node.entry_point,
                    data: batch.call_data(),
                    gas: batch.gas,
                };
                drop(self.send.send(Order::Run(now, payload, fees), Deadline::NONE).await);
                "found"
            }
            Ok(None) => "nothing_due",
            Err(SearchError::Funds { needed }) => {
                let signer = self.node.signer;
                tracing::error!(%signer, balance = %now.balance, %needed, "too little ether for a transaction; send it some");
                self.turn.hindered(SkipReason::NoFunds { signer, balance: now.balance, needed });
                "no_funds"
            }
            Err(SearchError::Rpc(error)) => {
                tracing::warn!(block = now.head.number, %error, "cannot simulate the next block");
                self.turn.hindered(SkipReason::NotSimulated(error.to_string()));
                "unanswered"
            }
        }
    }
}

enum SearchError {
    Rpc(RpcError),
    /// The signer cannot pay for the smallest transaction, which requires this balance.
    Funds {
        needed: U256,
    },
}

impl Choose {
    async fn find(&mut self, now: &Situation, fees: Fees) -> Result<Option<Batch>, SearchError> {
        let block = now.head.number;
        let mut all = self.workflows.from_place(block);
        all.retain(|workflow| !self.doubts.waits(workflow, block));
        all.sort_by_cached_key(|workflow| self.doubts.left_out_since(workflow.vaultAddress).unwrap_or(u64::MAX));
        let found = search(&self.node, now, fees, all, SEARCH_GAS, &self.budget).await.map_err(SearchError::Rpc)?;
        if now.may_take_over() && !self.overdue.has_waited(now.next_slot(), block, &found) {
            return Ok(None);
        }
        // The call lists each workflow in three words.
        let data_gas = offered_data_gas(self.node.chain.rpc().chain(), 96 * found.len(), fees);
        let reserved = U256::from(data_gas).saturating_mul(U256::from(fees.max));
        let gas = affordable(now.balance.saturating_sub(reserved), fees.max);
        let balance_for = |gas: u64| U256::from(gas).saturating_mul(U256::from(fees.max)).saturating_add(reserved);
        if !found.is_empty() && smallest(&found) > gas {
            return Err(SearchError::Funds { needed: balance_for(smallest(&found)) });
        }
        let unaffordable = found.iter().map(|run: &Success| required_gas(&[run])).max().filter(|needed| *needed > gas);
        let signer = self.node.signer;
        self.turn.set_left_out(unaffordable.map(|gas| SkipReason::NoFunds {
            signer,
            balance: now.balance,
            needed: balance_for(gas),
        }));
        // A run above the cap is offered alone once no other is due. The node may allow more, and a refusal is free.
        let capped = self.pool().cap.most_gas(fees.max).saturating_sub(data_gas);
        let gas = gas.min(capped.max(smallest(&found)));
        let selection = Selection { backoff: &self.doubts, block, method: now.method, gas };
        selection.select(found, |batch| check_batch(&self.node, now, fees, batch)).await.map_err(SearchError::Rpc)
    }

    fn pool(&self) -> Pool {
        Pool::new(self.node.chain.rpc())
    }

    /// Whether a transaction that is sent now would arrive after this executor's duty, and revert.
    fn is_too_late(&self, now: &Situation) -> bool {
        let latest = self.heads.latest().map_or(0, |head| head.number).max(now.head.number);
        let arrives = latest + 1 + (latest - now.head.number) / SEND_TIME_DIVISOR;
        // `OnDuty` covers the next two blocks.
        let is_covered_by_role = now.role == Role::OnDuty && arrives <= now.head.number + 2;
        // A takeover reverts in any later turn.
        let is_in_own_turn = is_covered_by_role || (!now.may_take_over() && self.turn.is_coming(arrives));
        arrives > now.next_slot().last && !is_in_own_turn
    }
}
