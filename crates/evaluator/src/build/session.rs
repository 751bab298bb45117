//! Reads a workflow's session, and checks that it allows an operation in the slot.

use std::sync::Arc;

use alloy::primitives::{Address, U256};
use ditto_chain::bindings::item_meter::ItemMeter::{executeItemCall, tryItemsCall};
use ditto_chain::bindings::validator_module::DittoValidatorModule::Limits;
use ditto_chain::{RpcError, StoragePrice};
use ditto_protocol::userop::{kernel_key, nonce_keys};
use ditto_sandbox_api::Call;
use ditto_workflow::policy::Policy;

use super::simulator::{Payers, Simulator, item_meter_call};
use super::{Evaluator, Failed};
use crate::refusal::Refusal;

/// An open session at the pin, with its policy.
pub(super) struct Session {
    pub policy: Arc<Policy>,
    /// Empty if the session has no limits, or if they were not read.
    pub limits: Limits,
    /// The contract at which its operations charge their daily budgets. Without one, validation charges any that it has.
    pub charge_target: Option<Address>,
    /// The most gas of an operation's calls.
    pub gas: u64,
    /// The run's payers, as far as its calls are known.
    pub payers: Payers,
    pub nonce: U256,
    pub is_kernel: bool,
    pub storage: StoragePrice,
    /// The tip of its operation, in wei per gas.
    pub tip: u128,
    pub spare_call_gas: u64,
}

impl Session {
    /// The call that tries these items with `gas` for all of them.
    pub(super) fn item_trial(&self, items: &[&[Call]], gas: u64) -> tryItemsCall {
        item_meter_call(items, gas, self.payers.common())
    }

    /// The call that tries these calls as one item.
    pub(super) fn whole_trial(&self, calls: &[Call]) -> executeItemCall {
        let tryItemsCall { items, gasCap, payer } = self.item_trial(&[calls], self.gas);
        executeItemCall { calls: items.into_iter().flatten().collect(), gasCap, payer }
    }
}

impl<C: Simulator, S> Evaluator<'_, C, S> {
    /// Whether the workflow's session allows an operation now, whatever its calls. This needs no script.
    ///
    /// # Errors
    /// When the endpoint fails.
    pub async fn has_open_session(&self) -> Result<bool, RpcError> {
        match self.session(false).await {
            Err(Failed::Rpc(error)) => Err(error),
            session => Ok(session.is_ok()),
        }
    }

    /// The workflow's session, if it allows an operation now.
    pub(super) async fn session(&self, with_limits: bool) -> Result<Session, Failed> {
        let workflow = self.run.workflow;
        if !with_limits {
            return self.session_without_limits().await;
        }
        let limits = self.chain.limits(workflow.account, workflow.session_key);
        let (limits, session) = futures::join!(limits, self.session_without_limits());
        Ok(Session { limits: limits?, ..session? })
    }

    async fn session_without_limits(&self) -> Result<Session, Failed> {
        let workflow = self.run.workflow;
        let pricing = self.pricing;
        let lane = workflow.lane(self.run.occurrence);
        let standing = self.chain.standing(workflow.account, workflow.session_key, lane).await?;
        if !standing.known {
            return Err(Refusal::NoSession.into());
        }
        let is_kernel = standing.nonce >> 64 == kernel_key(self.contracts.validator_module, lane);
        let session = standing.session;
        let ends = session.validUntil.to::<u64>();
        let is_open = session.sessionKey == workflow.session_key
            && session.validAfter.to::<u64>() <= pricing.timestamp
            && (ends == 0 || self.network.valid_until(pricing.slot) <= ends);
        if !is_open {
            return Err(Refusal::SessionClosed.into());
        }
        let policy = self.chain.policy(session.policyHash).await?.map_err(Refusal::Policy)?;
        if let Some(paymaster) = workflow.paymaster() {
            policy.check_paymaster(paymaster.address).map_err(Refusal::Policy)?;
        }
        let needed = pricing.terms.least_fee(pricing.base_fee);
        if policy.maxFeePerGas < needed {
            return Err(Refusal::FeeCap { cap: policy.maxFeePerGas, needed }.into());
        }
        let storage = self.chain.storage_price().await?;
        let allowed = u64::try_from(policy.maxCallGas).unwrap_or(u64::MAX);
        let gas = storage.most_run_gas(allowed.min(self.network.at(pricing.slot).batch_gas));
        let tip = self.tip(policy.maxFeePerGas);
        let spare_call_gas = workflow.spare_call_gas().unwrap_or_default();
        Ok(Session {
            policy,
            limits: Limits { rules: Vec::new(), budgets: Vec::new() },
            charge_target: Some(standing.chargeTarget).filter(|target| !target.is_zero()),
            gas,
            payers: Payers::Unknown,
            nonce: self.nonce(lane, standing.nonce),
            is_kernel,
            storage,
            tip,
            spare_call_gas,
        })
    }

    /// The nonce that follows the executions on which the run was decided. Only its key comes from the account's `current` one.
    fn nonce(&self, lane: u32, current: U256) -> U256 {
        let Some(sequences) = self.run.owed.progress.as_ref().and_then(|progress| progress.sequences) else {
            return current;
        };
        let mut keys = nonce_keys(self.contracts.validator_module, lane).into_iter().zip(sequences);
        keys.find(|(key, _)| *key == current >> 64)
            .map_or(current, |(key, sequence)| (key << 64) | U256::from(sequence))
    }

    /// As much of the offered tip as the policy's fee cap allows, and at least the network's.
    fn tip(&self, fee_cap: u128) -> u128 {
        let usual = u128::from(self.pricing.terms.priority_fee_wei);
        let offered = u128::from(self.run.workflow.tip_wei().unwrap_or_default());
        offered.min(fee_cap.saturating_sub(self.pricing.base_fee)).max(usual)
    }
}
