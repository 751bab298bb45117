//! Reads a workflow's session, and checks that it allows an operation in the slot.

use std::sync::Arc;

use alloy::primitives::U256;
use ditto_chain::bindings::validator_module::DittoValidatorModule::Limits;
use ditto_chain::{RpcError, StoragePrice};
use ditto_protocol::edition::Rules;
use ditto_protocol::userop::kernel_key;
use ditto_workflow::policy::Policy;
use ditto_workflow::registry::RunOptions;

use super::simulator::{Payers, Simulator};
use super::{Evaluator, Failed};
use crate::refusal::Refusal;

/// An open session at the pin, with its policy.
pub(super) struct Session {
    pub policy: Arc<Policy>,
    /// Empty if the session has no limits, or if they were not read.
    pub limits: Limits,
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
        let pricing = self.pricing;
        let lane = workflow.lane(self.run.occurrence, pricing.edition);
        let limits = async {
            if with_limits {
                self.chain.limits(workflow.account, workflow.session_key).await
            } else {
                Ok(Limits { rules: Vec::new(), budgets: Vec::new() })
            }
        };
        let standing = self.chain.standing(workflow.account, workflow.session_key, lane);
        let (standing, limits) = futures::try_join!(standing, limits)?;
        if !standing.known {
            return Err(Refusal::NoSession.into());
        }
        let is_kernel = standing.nonce >> 64 == kernel_key(self.contracts.validator_module, lane);
        if is_kernel && !pricing.edition.rules().kernel_accounts {
            return Err(Refusal::KernelUnknown.into());
        }
        let session = standing.session;
        let ends = session.validUntil.to::<u64>();
        let is_open = session.sessionKey == workflow.session_key
            && session.validAfter.to::<u64>() <= pricing.timestamp
            && (ends == 0 || self.network.valid_until(pricing.slot) <= ends);
        if !is_open {
            return Err(Refusal::SessionClosed.into());
        }
        let policy = self.chain.policy(session.policyHash).await?.map_err(Refusal::Policy)?;
        if let Some(paymaster) = workflow.paymaster(pricing.edition) {
            policy.check_paymaster(paymaster.address).map_err(Refusal::Policy)?;
        }
        let needed = pricing.terms.least_fee(pricing.base_fee);
        if policy.maxFeePerGas < needed {
            return Err(Refusal::FeeCap { cap: policy.maxFeePerGas, needed }.into());
        }
        let storage = self.chain.storage_price().await?;
        let allowed = u64::try_from(policy.maxCallGas).unwrap_or(u64::MAX);
        let gas = storage.most_call_gas(allowed.min(self.network.at(pricing.slot).batch_gas));
        let options =
            if pricing.edition.rules().urgency { RunOptions::from_workflow(workflow) } else { RunOptions::default() };
        let tip = self.tip(options.tip_wei.unwrap_or_default(), policy.maxFeePerGas).await?;
        let spare_call_gas = options.spare_call_gas.unwrap_or_default();
        Ok(Session {
            policy,
            limits,
            gas,
            payers: Payers::Unknown,
            nonce: standing.nonce,
            is_kernel,
            storage,
            tip,
            spare_call_gas,
        })
    }

    /// The rules under which the workflow was published. An edition needs no notice, so it raises no price of an earlier
    /// publication.
    pub(super) fn published_rules(&self) -> Rules {
        let published = self.network.schedule().slot_at_ms(self.run.workflow.published_at.saturating_mul(1_000));
        self.network.edition(published.unwrap_or_default()).min(self.pricing.edition).rules()
    }

    /// As much of the offered tip as the policy's fee cap allows, and at least the network's. A publication from before the
    /// seventh edition offers its tip only while the pin is crowded.
    async fn tip(&self, offered: u64, fee_cap: u128) -> Result<u128, RpcError> {
        let usual = u128::from(self.pricing.terms.priority_fee_wei);
        let offered = u128::from(offered).min(fee_cap.saturating_sub(self.pricing.base_fee));
        if offered <= usual {
            return Ok(usual);
        }
        let is_offered = self.published_rules().constant_tips || self.chain.is_crowded().await?;
        Ok(if is_offered { offered } else { usual })
    }
}
