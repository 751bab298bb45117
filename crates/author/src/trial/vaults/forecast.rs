//! Dry-runs vaults' workflows as executors will, at each one's due time, to find the cost or the reason for failure.

use alloy::primitives::{Address, B256, U256};
use alloy::sol;
use alloy::sol_types::SolError;
use anyhow::Context;
use ditto_chain::{Batcher, Head, RpcError};
use ditto_executor::config::ExecutorConfig;
use ditto_executor::contracts::DittoEntryPoint::{
    DittoEntryPoint_NotRunnable as NotRunnable, DittoEntryPoint_PrefundTooLow as PrefundTooLow, executorAtCall,
    runsOfCall,
};
use ditto_executor::contracts::Workflow;
use ditto_executor::node::{Node, decoded};
use ditto_executor::prices;
use ditto_executor::situation::Situation;
use ditto_executor::trial::{Forecast, forecast};
use ditto_settlement::tx::Fees;

use crate::model::amount::Amount;
use crate::model::decoder::Decoder;
use crate::model::units::{counted, grouped};
use crate::trial::vaults::{State, VaultRegistry, VaultWorkflow};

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
}

impl Executors {
    /// Reads them.
    ///
    /// # Errors
    /// When the endpoint does not respond.
    pub(crate) async fn at(registry: &VaultRegistry) -> anyhow::Result<Self> {
        let block = registry.block;
        let chain = Batcher::start(registry.rpc.clone(), registry.rpc.batch());
        let node = Node::connect(chain, registry.entry_point, Address::ZERO).await?;
        let (parent, base_fee) = (B256::ZERO, block.base_fee_per_gas.unwrap_or_default());
        let head = Head { number: block.number, hash: block.hash, parent, timestamp: block.timestamp, base_fee };
        let now = Situation::read(&node, head).await?;
        let fees = prices::asked(&now, &ExecutorConfig::default()).context("the chain's base fee is out of range")?;
        Ok(Self { node, now, fees })
    }

    /// Determines the cost of the next run, or the problem that prevents it.
    ///
    /// # Errors
    /// When the endpoint does not respond.
    pub(crate) async fn judge(
        &self,
        registry: &VaultRegistry,
        (vault, balance): (Address, U256),
        workflow: &mut VaultWorkflow,
        known: &Decoder,
    ) -> anyhow::Result<()> {
        let id = workflow.workflow;
        let sent = workflow.next.as_ref().map_or(U256::ZERO, |next| next.value_wei);
        let prefund = workflow.next.as_ref().map_or(U256::ZERO, |next| self.prefund(next.gas_limit));
        workflow.needs_wei = prefund.saturating_add(sent);
        let noted = runsOfCall { vault, workflowId: id };
        let noted = registry.rpc.call(registry.entry_point, &noted, registry.block.hash).await?;
        let (rests_until, next_block) = (noted.restsUntil.saturating_to::<u64>(), registry.block.number + 1);
        if rests_until > next_block {
            workflow.state = State::Resting;
        }
        let Some((block, signer)) = self.on_duty(next_block.max(rests_until)).await? else {
            workflow.hindrance = Some("no executor is on duty at this DittoEntryPoint, so nothing runs there".into());
            return Ok(());
        };
        let mut then = self.now.clone();
        then.head.number = block - 1;
        let due = workflow.next.as_ref().map_or(0, |next| next.next);
        then.head.timestamp = then.head.timestamp.max(due.saturating_sub(1));
        let node = Node { signer, ..self.node.clone() };
        let one = Workflow { vaultAddress: vault, workflowId: id };
        let refused = match forecast(&node, &then, self.fees, one).await {
            Ok(Forecast::Succeeds(paid)) => {
                let costs = paid.saturating_add(sent);
                workflow.run_wei = Some(paid);
                workflow.needs_wei = workflow.needs_wei.max(costs);
                workflow.runs_left = balance.checked_div(costs);
                None
            }
            Ok(Forecast::Fails(reason)) => {
                let messages = missing_prefund(&reason).map(|needed| needed.saturating_add(sent));
                // A call that sends more than the balance fails without a reason.
                let is_short = balance < workflow.needs_wei && GasPriceTooHigh::abi_decode(&reason).is_err();
                if let Some(needed) = messages.or(is_short.then_some(workflow.needs_wei)) {
                    workflow.runs_left = Some(U256::ZERO);
                    workflow.needs_wei = workflow.needs_wei.max(needed);
                    let has = if balance.is_zero() { "no ether".to_owned() } else { Amount(balance).to_string() };
                    let needed = Amount(needed).rounded();
                    Some(format!("the vault has {has}, and a run needs {needed} at its beginning: send it ether"))
                } else {
                    // With a known gas limit, it is known that the vault has enough.
                    let sends = !sent.is_zero() && prefund.is_zero();
                    let hint = "Does the vault have the ether that the call sends, besides the run's cost?";
                    let why = explained(&reason, known);
                    if sends && reason.is_empty() { why.map(|why| format!("{why}. {hint}")) } else { why }
                }
            }
            Err(error @ (RpcError::Transport { .. } | RpcError::NoBlock { .. })) => return Err(error.into()),
            // Executors have better endpoints.
            Err(error) => Some(format!("unknown, because the endpoint cannot try it: {error}")),
        };
        let rests = (workflow.state == State::Resting).then(|| {
            let failures = noted.failures.saturating_to::<usize>();
            let (failures, until) = (counted(failures, "failure"), grouped(rests_until));
            format!("after {failures} in a row it is suspended until block {until}")
        });
        workflow.hindrance = match (rests, refused) {
            (Some(rests), Some(refused)) => Some(format!("{rests}. Then it would fail again: {refused}")),
            (rests, refused) => rests.or(refused),
        };
        Ok(())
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
        let (node, hash) = (&self.node, self.now.head.hash);
        let request =
            |block: &u64| node.call(node.entry_point, &executorAtCall { blockNumber: U256::from(*block) }, hash);
        let answers = node.chain.rpc().ask_all(blocks.iter().map(request).collect()).await;
        for (block, answer) in blocks.into_iter().zip(answers) {
            let signer = decoded::<executorAtCall>(node.chain.rpc().chain(), Some(answer))?;
            if !signer.is_zero() {
                return Ok(Some((block, signer)));
            }
        }
        Ok(None)
    }
}

/// The prefund that a run needs, if the vault cannot pay it.
fn missing_prefund(reason: &[u8]) -> Option<U256> {
    let messages = PrefundFailed::abi_decode(reason).map(|refused| refused.amount);
    messages
        .or_else(|_| PrefundTooLow::abi_decode(reason).map(|refused| refused.needed))
        .ok()
        .filter(|wei| !wei.is_zero())
}

/// Why a run would not succeed; `None` if the workflow only waits.
fn explained(reason: &[u8], known: &Decoder) -> Option<String> {
    if NotDue::abi_decode(reason).is_ok() {
        return None;
    }
    Some(if let Ok(GasPriceTooHigh { gasPrice, maxGasPrice }) = GasPriceTooHigh::abi_decode(reason) {
        let (price, most) = (Amount(gasPrice), Amount(maxGasPrice));
        format!("executors offer up to {price} for a unit of gas now, and its limit is {most}")
    } else if PrefundTooLow::abi_decode(reason).is_ok() {
        "the vault refuses to pay, and does not say why".to_owned()
    } else if NotRunnable::abi_decode(reason).is_ok() {
        "it has run in this block already".to_owned()
    } else {
        format!("the run reverts: {}", known.revert(reason))
    })
}

#[cfg(test)]
mod tests {
    use alloy::sol_types::Revert;

    use super::*;

    #[test]
    fn vault_errors_are_explained() {
        let result_of = |reason: Vec<u8>| explained(&reason, &Decoder::standard()).unwrap_or_default();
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
            "executors offer up to 3 gwei for a unit of gas now, and its limit is 2 gwei"
        );
        assert_eq!(result_of(Revert::from("closed").abi_encode()), "the run reverts: \"closed\"");
    }
}
