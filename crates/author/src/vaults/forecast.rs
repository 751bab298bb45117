//! Dry-runs vaults' workflows as executors will, at each one's due time, to find the cost or the reason for failure.

use alloy::primitives::{Address, B256, U256};
use alloy::sol;
use alloy::sol_types::SolError;
use anyhow::Context;
use ditto_chain::{Batcher, Head, RpcError, StateOverrides};
use ditto_evaluator::{Code, Diagnostic, Join, Severity};
use ditto_executor::config::ExecutorConfig;
use ditto_executor::contracts::DittoEntryPoint::{
    DittoEntryPoint_NotRunnable as NotRunnable, DittoEntryPoint_PrefundTooLow as PrefundTooLow, executorAtCall,
    runsOfCall,
};
use ditto_executor::contracts::Workflow;
use ditto_executor::contracts::fees::ProtocolFees::{announcedTermsCall, announcedTermsReturn};
use ditto_executor::node::Node;
use ditto_executor::packing::{MOST_GAS, Success, smallest};
use ditto_executor::situation::Situation;
use ditto_executor::{Decision, decide, prices, unprofitable_terms};
use ditto_host::counted;
use ditto_protocol::FeeCap;
use ditto_tx::Fees;

use crate::chain::headroom;
use crate::chain::read_error::public_cause;
use crate::model::amount::Amount;
use crate::model::decoder::Decoder;
use crate::model::units::{date, grouped};
use crate::vaults::last_run::Simulation;
use crate::vaults::{State, VaultRegistry, VaultWorkflow};

sol! {
    /// The errors of VaultWorkflows and AccountWorkflows.
    error NotDue(uint256 workflowId);
    error GasPriceTooHigh(uint256 gasPrice, uint256 maxGasPrice);
    error PrefundFailed(uint256 amount);
}

/// The number of turns searched for an executor on duty. The turns of an executor that has left are empty.
const TURNS: u64 = 16;

/// The executors at a block, and their fees for the next one.
pub(crate) struct Executors {
    node: Node,
    now: Situation,
    fees: Fees,
    /// Governance's announcement of higher fees.
    increase: Option<Diagnostic>,
}

impl Executors {
    /// Reads the executors and their fees at the registry's block.
    ///
    /// # Errors
    /// When the endpoint does not respond.
    pub(crate) async fn at(registry: &VaultRegistry) -> anyhow::Result<Self> {
        let block = registry.block;
        let chain = cfg_select! {
            target_family = "wasm" => Batcher(registry.rpc.clone()),
            _ => Batcher::start(registry.rpc.clone(), registry.rpc.batch()),
        };
        let node = Node::connect(chain, registry.entry_point, Address::ZERO).await?;
        let base_fee = block.base_fee_per_gas.unwrap_or_default();
        let head =
            Head { number: block.number, hash: block.hash, parent: B256::ZERO, timestamp: block.timestamp, base_fee };
        let now = Situation::read(&node, head).await?;
        let fees = prices::asked(&now, &ExecutorConfig::default()).context("the chain's base fee is out of range")?;
        let announced = registry.rpc.call(node.fees, &announcedTermsCall {}, block.hash).await?;
        let increase = increase(&now, &announced);
        Ok(Self { node, now, fees, increase })
    }

    /// Determines the cost of the next run, or the problem that prevents it.
    ///
    /// # Errors
    /// When the endpoint does not respond.
    pub(crate) async fn forecast(
        &self,
        registry: &VaultRegistry,
        vault: Address,
        balance: U256,
        workflow: &mut VaultWorkflow,
        decoder: &Decoder,
    ) -> anyhow::Result<()> {
        let id = workflow.workflow;
        let sent = workflow.next.as_ref().map_or(U256::ZERO, |next| next.value_wei);
        let prefund = workflow.next.as_ref().map_or(U256::ZERO, |next| self.prefund(next.gas_limit));
        workflow.needs_wei = prefund.saturating_add(sent);
        let request = runsOfCall { vault, workflowId: id };
        let record = registry.rpc.call(registry.entry_point, &request, registry.block.hash).await?;
        let rests_until = record.restsUntil.saturating_to::<u64>();
        let next_block = registry.block.number + 1;
        if rests_until > next_block {
            workflow.state = State::Resting;
        }
        if let Some(increase) = &self.increase {
            workflow.add(increase.clone());
        }
        let Some((block, signer)) = self.on_duty(next_block.max(rests_until)).await? else {
            workflow
                .add(Code::NoExecutor.error("no executor is on duty at this DittoEntryPoint, so nothing runs there"));
            return Ok(());
        };
        let mut at_due_time = self.now.clone();
        at_due_time.head.number = block - 1;
        at_due_time.head.timestamp = at_due_time.head.timestamp.max(workflow.next.as_ref().map_or(0, |next| next.next));
        let node = Node { signer, ..self.node.clone() };
        let entry = Workflow { vaultAddress: vault, workflowId: id };
        let gas_limit = workflow.next.as_ref().map_or(0, |next| next.gas_limit);
        if let Some(capped) = transaction_cap(&entry, gas_limit, self.fees.priority, self.now.head.base_fee) {
            workflow.add(capped);
        }
        let decision = match decide(&node, &at_due_time, self.fees, entry.clone(), StateOverrides::default()).await {
            Err(error @ (RpcError::Transport { .. } | RpcError::NoBlock { .. })) => return Err(error.into()),
            decision => decision,
        };
        let suspension = (workflow.state == State::Resting)
            .then(|| Suspension { failures: record.failures.saturating_to(), until_block: rests_until });
        let decision = match decision {
            Ok(decision) => decision,
            // Executors have better endpoints.
            Err(error) => {
                if let Some(suspension) = suspension {
                    workflow.add(suspension.diagnostic(None));
                }
                workflow.add(Code::NotTried.error(Untried::NextRun(error).to_string()));
                return Ok(());
            }
        };
        let refused = self.refusal(&decision, balance, workflow, decoder);
        // A higher limit may help against these.
        let may_lack_gas =
            refused.as_ref().is_none_or(|refused| matches!(refused.code, Code::Reverts | Code::Unprofitable));
        let simulation = Simulation { node: &node, at_due_time: &at_due_time, fees: self.fees, workflow: &entry };
        let too_low = match &workflow.next {
            Some(next) if may_lack_gas => {
                let limit = next.gas_limit;
                simulation.missing_limit(next).await.map(|needed| needed.map(|needed| LowLimit { limit, needed }))
            }
            _ => Ok(None),
        };
        let too_low = too_low.unwrap_or_else(|error| {
            workflow.add(Code::NotTried.warning(Untried::LastRun(error).to_string()));
            None
        });
        let refused = match (refused, too_low) {
            (Some(refused), Some(too_low)) => Some(too_low.diagnostic(Some(&refused))),
            (None, Some(too_low)) => {
                workflow.add(too_low.diagnostic(None).with_severity(Severity::Warning));
                None
            }
            (refused, None) => refused,
        };
        if let Some(suspension) = suspension {
            workflow.add(suspension.diagnostic(refused));
        } else if let Some(refused) = refused {
            workflow.add(refused);
        }
        Ok(())
    }

    /// Why executors do not make a run. Also records what the run costs.
    fn refusal(
        &self,
        decision: &Decision,
        balance: U256,
        workflow: &mut VaultWorkflow,
        decoder: &Decoder,
    ) -> Option<Diagnostic> {
        let sent = workflow.next.as_ref().map_or(U256::ZERO, |next| next.value_wei);
        let reason = match decision {
            Decision::Runs { paid } | Decision::Unprofitable { paid } => {
                let costs = paid.saturating_add(sent);
                workflow.run_wei = Some(*paid);
                workflow.needs_wei = workflow.needs_wei.max(costs);
                workflow.runs_left = balance.checked_div(costs);
                return self.unaccepted_price().or_else(|| {
                    let message = "at the present price of gas, a run costs its executor more than it pays";
                    matches!(decision, Decision::Unprofitable { .. }).then(|| Code::Unprofitable.error(message))
                });
            }
            Decision::Fails(reason) => reason,
        };
        let named = missing_prefund(reason).map(|needed| needed.saturating_add(sent));
        // A call that sends more than the balance fails without a reason.
        let is_short = balance < workflow.needs_wei && GasPriceTooHigh::abi_decode(reason).is_err();
        if let Some(needed) = named.or(is_short.then_some(workflow.needs_wei)) {
            workflow.runs_left = Some(U256::ZERO);
            workflow.needs_wei = workflow.needs_wei.max(needed);
            let has = if balance.is_zero() { "no ether".to_owned() } else { Amount(balance).to_string() };
            let message = format!("the vault has {has}, and a run needs {} at its beginning", Amount(needed).rounded());
            let unfunded = Code::NoGasFunds.error(message).with("has_wei", balance.to_string());
            return Some(unfunded.with("needed_wei", needed.to_string()).remedy(Join::Colon, "send it ether"));
        }
        let why = explain_revert(reason, decoder)?;
        // With a known gas limit, it is known that the vault has enough.
        let may_lack_ether = !sent.is_zero() && workflow.next.as_ref().is_none_or(|next| next.gas_limit == 0);
        let hint = "Does the vault have the ether that the call sends, besides the run's cost?";
        Some(if may_lack_ether && reason.is_empty() { why.remedy(Join::Sentence, hint) } else { why })
    }

    /// Reports a price of gas at which executors with the default settings run nothing.
    fn unaccepted_price(&self) -> Option<Diagnostic> {
        let most = ExecutorConfig::default().max_fee_wei;
        let too_dear = (self.fees.max > most).then(|| {
            let [price, most] = [self.fees.max, most].map(|wei| Amount(U256::from(wei)));
            format!(
                "a transaction must offer {price} for a unit of gas now, and executors offer at most {most} by default"
            )
        });
        let message = unprofitable_terms(&self.now, &self.fees).or(too_dear)?;
        let too_high = Code::FeeCap.error(message).with("needed_wei", self.fees.max.to_string());
        Some(too_high.remedy(Join::Sentence, "It runs when the price of gas has fallen"))
    }

    /// The prefund that a vault sends the entry point for this gas limit, at the executors' price. 0 for an unknown
    /// limit.
    fn prefund(&self, gas_limit: u64) -> U256 {
        if gas_limit == 0 {
            return U256::ZERO;
        }
        let terms = &self.now.terms;
        let gas = U256::from(gas_limit).saturating_add(U256::from(terms.fixedGas));
        gas.saturating_mul(U256::from(self.fees.max)).saturating_add(U256::from(terms.fixedFee))
    }

    /// The first block from `first` on with an executor on duty, and that executor's signer.
    async fn on_duty(&self, first: u64) -> Result<Option<(u64, Address)>, RpcError> {
        let turn = u64::from(self.now.epoch.blockSlotSize).max(1);
        let blocks: Vec<u64> = (0..TURNS).map(|ahead| first + ahead * turn).collect();
        let node = &self.node;
        let hash = self.now.head.hash;
        let request =
            |block: &u64| node.call(node.entry_point, &executorAtCall { blockNumber: U256::from(*block) }, hash);
        let answers = node.chain.rpc().ask_all(blocks.iter().map(request).collect()).await;
        for (block, answer) in blocks.into_iter().zip(answers) {
            let signer = node.chain.rpc().returned::<executorAtCall>(node.entry_point, answer)?;
            if !signer.is_zero() {
                return Ok(Some((block, signer)));
            }
        }
        Ok(None)
    }
}

/// Warns if default nodes refuse a lone run's transaction at a fee that executors would offer.
fn transaction_cap(workflow: &Workflow, gas_limit: u64, tip: u64, base_fee: u128) -> Option<Diagnostic> {
    // Executors run nothing with a higher limit.
    let gas_limit = gas_limit.min(MOST_GAS);
    let gas = smallest(&[Success { workflow: workflow.clone(), gas_used: gas_limit, gas_limit }]);
    let fee = FeeCap::DEFAULT.most_fee(gas);
    // Executors offer a quarter more than the base fee.
    let from = u128::from(fee.saturating_sub(tip)) * 4 / 5;
    (fee < ExecutorConfig::default().max_fee_wei).then(|| headroom::transaction_cap(gas, from, base_fee))
}

/// The prefund that a run needs, if the vault cannot pay it.
fn missing_prefund(reason: &[u8]) -> Option<U256> {
    PrefundFailed::abi_decode(reason)
        .map(|refused| refused.amount)
        .or_else(|_| PrefundTooLow::abi_decode(reason).map(|refused| refused.needed))
        .ok()
        .filter(|wei| !wei.is_zero())
}

/// A dry run that the endpoint did not answer. The public page shows these messages, so they have none of the endpoint's text.
#[derive(Debug, thiserror::Error)]
enum Untried {
    #[error("it is unknown whether its next run works, because the endpoint cannot try it ({})", public_cause(.0))]
    NextRun(RpcError),
    #[error("the endpoint cannot try whether its gas limit covers its last run ({})", public_cause(.0))]
    LastRun(RpcError),
}

/// The entry point's pause after consecutive failures.
struct Suspension {
    failures: usize,
    until_block: u64,
}

impl Suspension {
    /// `refused` is the reason why the next run would fail, if it would. It keeps its code and its remedy.
    fn diagnostic(&self, refused: Option<Diagnostic>) -> Diagnostic {
        let failures = counted(self.failures, "failure");
        let message = format!("after {failures} in a row it is suspended until block {}", grouped(self.until_block));
        let Some(mut refused) = refused else {
            return Code::Suspended.error(message).with("until_block", self.until_block);
        };
        refused.message = format!("{message}. Then it would fail again: {}", refused.message);
        refused
    }
}

/// A gas limit below the one that the last run needs.
struct LowLimit {
    limit: u64,
    needed: u64,
}

impl LowLimit {
    /// `refused` is the reason why the next run fails already, if it does.
    fn diagnostic(&self, refused: Option<&Diagnostic>) -> Diagnostic {
        let limit = grouped(self.limit);
        let needed = grouped(self.needed);
        let message = match refused {
            Some(refused) => format!(
                "{refused}. Its gas limit of {limit} is too low: its last run also ends the workflow, and needs {needed}"
            ),
            None => {
                format!("its gas limit of {limit} is too low: its last run also ends the workflow, and needs {needed}")
            }
        };
        let too_low = Code::CallGas.error(message).with("limit", self.limit).with("needed", self.needed);
        too_low.remedy(Join::Sentence, "Cancel it, and schedule the remaining runs with that limit")
    }
}

/// Reports terms that governance has announced, which are worse for vaults than the present ones.
fn increase(now: &Situation, announced: &announcedTermsReturn) -> Option<Diagnostic> {
    let from = Some(announced.from.saturating_to::<u64>()).filter(|from| *from != 0)?;
    let old = &now.terms;
    let new = &announced.terms;
    let fee = (new.fixedFee > old.fixedFee).then(|| {
        let [old, new] = [old.fixedFee, new.fixedFee].map(|wei| Amount(U256::from(wei)));
        format!("a run's fixed fee rises from {old} to {new}")
    });
    let tip = (new.maxPriorityFee > old.maxPriorityFee)
        .then(|| format!("vaults pay tips of up to {}", Amount(U256::from(new.maxPriorityFee))));
    let pays_more_gas = new.fixedGas > old.fixedGas
        || new.uncompensatedGas < old.uncompensatedGas
        || new.failureShare > old.failureShare;
    let gas = pays_more_gas.then(|| "vaults pay for more of a run's gas".to_owned());
    let changes = Vec::from_iter([fee, tip, gas].into_iter().flatten()).join(", and ");
    let message = format!("governance announced that from {}, {changes}", date(from));
    Some(Code::GovernanceChange.warning(message).with("from", from).with("fixed_fee_wei", new.fixedFee.to_string()))
}

/// Why a run would not succeed; `None` if the workflow only waits.
fn explain_revert(reason: &[u8], decoder: &Decoder) -> Option<Diagnostic> {
    if NotDue::abi_decode(reason).is_ok() {
        return None;
    }
    Some(if let Ok(GasPriceTooHigh { gasPrice, maxGasPrice }) = GasPriceTooHigh::abi_decode(reason) {
        let message = format!(
            "executors offer up to {} for a unit of gas now, and its limit is {}",
            Amount(gasPrice),
            Amount(maxGasPrice)
        );
        let too_low = Code::FeeCap.error(message).with("cap_wei", maxGasPrice.to_string());
        let remedy = "Wait for a lower price, or cancel it and schedule the remaining runs with a higher limit";
        too_low.with("needed_wei", gasPrice.to_string()).remedy(Join::Sentence, remedy)
    } else if PrefundTooLow::abi_decode(reason).is_ok() {
        Code::NoGasFunds.error("the vault refuses to pay, and does not say why")
    } else if NotRunnable::abi_decode(reason).is_ok() {
        Code::InFlight.error("it has run in this block already")
    } else {
        Code::Reverts.error(format!("the run reverts: {}", decoder.revert(reason)))
    })
}

#[cfg(test)]
mod tests {
    use alloy::sol_types::Revert;

    use super::*;

    #[test]
    fn a_high_gas_limit_names_the_fee_from_which_nodes_refuse_the_run() {
        let workflow = Workflow { vaultAddress: Address::ZERO, workflowId: U256::ONE };
        let warning = |gas_limit| transaction_cap(&workflow, gas_limit, 0, 1).map(|found| found.message);
        assert_eq!([0, 1_000_000].map(warning), [None, None]);
        assert!(warning(5_000_000).is_some_and(|text| text.starts_with("from a base fee of about 140 gwei")));
    }

    #[test]
    fn vault_errors_are_explained() {
        let result_of =
            |reason: Vec<u8>| explain_revert(&reason, &Decoder::standard()).map_or_default(|found| found.to_string());
        let wei = U256::from(5);
        assert_eq!(result_of(NotDue { workflowId: wei }.abi_encode()), "", "it waits");
        assert_eq!(missing_prefund(&PrefundFailed { amount: wei }.abi_encode()), Some(wei));
        assert_eq!(missing_prefund(&PrefundTooLow { got: U256::ZERO, needed: wei }.abi_encode()), Some(wei));
        let silent = PrefundTooLow { got: U256::ZERO, needed: U256::ZERO }.abi_encode();
        assert!(missing_prefund(&silent).is_none() && result_of(silent).contains("does not say why"));
        let gwei = |number: u64| U256::from(number * 1_000_000_000);
        let too_expensive = GasPriceTooHigh { gasPrice: gwei(3), maxGasPrice: gwei(2) }.abi_encode();
        assert_eq!(
            result_of(too_expensive),
            "executors offer up to 3 gwei for a unit of gas now, and its limit is 2 gwei. Wait for a lower price, or cancel \
             it and schedule the remaining runs with a higher limit"
        );
        assert_eq!(result_of(Revert::from("closed").abi_encode()), "the run reverts: \"closed\"");
    }

    #[test]
    fn an_untried_run_names_its_cause_without_the_endpoint_s_text() {
        let error = RpcError::Node { chain: 1, code: -32_603, message: "https://private.example".into() };
        for untried in [Untried::NextRun(error.clone()), Untried::LastRun(error)] {
            let message = untried.to_string();
            assert!(message.ends_with("(the endpoint answered with error -32603)"), "{message}");
            assert!(!message.contains("private"), "{message}");
        }
    }

    #[test]
    fn a_suspension_keeps_the_next_run_s_refusal() {
        let suspension = Suspension { failures: 3, until_block: 70 };
        assert_eq!(suspension.diagnostic(None).code, Code::Suspended);
        let refused = Code::NoGasFunds.error("the vault has no ether").remedy(Join::Colon, "send it ether");
        let found = suspension.diagnostic(Some(refused));
        assert_eq!(found.code, Code::NoGasFunds);
        assert_eq!(
            found.to_string(),
            "after 3 failures in a row it is suspended until block 70. Then it would fail again: the vault has no ether: \
             send it ether"
        );
    }
}
