//! Asks a workflow's paymaster before its script runs. Otherwise an empty account could run scripts on any deposit.

use alloy::primitives::B256;
use ditto_chain::RpcError;
use ditto_chain::bindings::dry_run::DryRun::Certified;
use ditto_evaluator::Run;
use ditto_protocol::network::gas_excess;
use ditto_protocol::paymaster::{Payer, Paymaster};
use ditto_protocol::task::{ConsentTerms, Share, Task};
use ditto_workflow::dry_run::{Trial, with_margin};
use ditto_workflow::operation::{Draft, Prices};
use ditto_workflow::policy::account::empty_batch;

use super::{Plan, funds};
use crate::due::Candidate;
use crate::load::sponsors::{Need, is_refusal};
use crate::pipeline::at_pin::AtPin;
use crate::slot_state::context::SlotContext;

impl Plan {
    /// Whether a due run has a payer that is worth running it for.
    /// An answer after the slot's end still serves the next slots.
    pub(super) async fn is_paid_for(&self, due: &Candidate, context: &SlotContext) -> Result<bool, RpcError> {
        let workflow = &due.workflow;
        let Some(paymaster) = workflow.paymaster() else { return Ok(true) };
        // Its script does not run anyway.
        if due.evidence.is_err() {
            return Ok(true);
        }
        let need = self.admit_sponsored(due, context);
        if need == Need::Nothing {
            return Ok(true);
        }
        // Boxed, so that the checks of other workflows stay small.
        let asking = Box::pin(async {
            let consent = if need == Need::Trial { self.ask(paymaster, due, context).await } else { Ok(false) };
            let account = Payer::Account(workflow.account);
            if matches!(consent, Ok(true)) || funds::can_pay(&self.target, self.contracts, account, context).await {
                return Ok(true);
            }
            consent
        });
        context.results_until.within(asking).await.unwrap_or(Err(RpcError::Late { chain: self.network.target_chain }))
    }

    fn admit_sponsored(&self, due: &Candidate, context: &SlotContext) -> Need {
        context.sponsors.admit(due.workflow.id, context.slot, self.network.validity_in(context.slot))
    }

    /// Tries an operation without calls, and returns whether the script should run.
    async fn ask(&self, paymaster: &Paymaster, due: &Candidate, context: &SlotContext) -> Result<bool, RpcError> {
        let workflow = &due.workflow;
        let block = context.head.hash;
        let base_fee = context.head.base_fee;
        let lane = workflow.lane(due.occurrence);
        let standing = self.dry_runs.standing(workflow.account, workflow.session_key, lane, block);
        let (standing, storage) = tokio::try_join!(standing, self.dry_runs.storage_price(block))?;
        let op = Prices { terms: context.terms, base_fee, storage }.operation(Draft {
            sender: workflow.account,
            nonce: standing.nonce,
            call_data: empty_batch(),
            call_gas: with_margin(0),
            fee_cap: context.terms.least_fee(base_fee),
            paymaster: Some(paymaster),
        });
        let terms = ConsentTerms {
            session_key: workflow.session_key,
            valid_after: context.head.timestamp,
            valid_until: self.network.valid_until(context.slot),
            share: Share::Whole,
        };
        let task =
            Task { occurrence: due.occurrence, op, terms, evidence: Vec::new(), inputs: Vec::new(), run: B256::ZERO };
        // The paymaster asks for more gas than a transaction has, so the evaluator would refuse every run.
        if gas_excess(&self.network.at(context.slot), std::slice::from_ref(&task)).is_some() {
            context.sponsors.refused(workflow.id, context.slot, false);
            return Ok(false);
        }
        let Trial::Fails(data) = self.dry_runs.dry_run(Certified::new(&self.domain, &task), block).await? else {
            context.sponsors.accepted(workflow.id, false);
            return Ok(true);
        };
        if !self.has_open_session(due, context).await? {
            // The run would never reach the paymaster, so it would only start the back-off.
            return Ok(false);
        }
        let is_refusal = is_refusal(&data);
        if is_refusal != Some(false) {
            // A paymaster may accept only certain calls, so one run shows it those.
            context.sponsors.refused(workflow.id, context.slot, is_refusal.is_some());
        }
        Ok(is_refusal == Some(true) && self.admit_sponsored(due, context) == Need::Nothing)
    }

    async fn has_open_session(&self, due: &Candidate, context: &SlotContext) -> Result<bool, RpcError> {
        let at_pin = AtPin {
            node: &self.target,
            dry_runs: &self.dry_runs,
            policies: &self.policies,
            contracts: self.contracts,
            domain: &self.domain,
            context,
            expected_call_gas: None,
        };
        let run =
            Run { workflow: &due.workflow, occurrence: due.occurrence, is_declared: false, owed: &due.events.owed };
        at_pin.evaluator(&(), &self.network, run).has_open_session().await
    }
}
