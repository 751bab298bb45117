//! The input of a script's run, built alike by the simulate stage, workers and verifiers.

use alloy::primitives::{Address, B256};
use ditto_evaluator::Progress;
use ditto_protocol::clock::Slot;
use ditto_protocol::network::{NetworkConfig, reads_chain};
use ditto_protocol::task::Occurrence;
use ditto_protocol::terms::Terms;
use ditto_sandbox::Input;
use ditto_workflow::calls::RunTerms;
use ditto_workflow::registry::Workflow;
use ditto_workflow::slot::seed;
use ditto_workflow::state::Store;
use serde::{Deserialize, Serialize};

use crate::pipeline::messages::{Due, SlotContext};

/// The part of the input that all runs of a slot share.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct SlotInput {
    pub slot: Slot,
    start_seconds: u64,
    pins_hash: B256,
    chains: Vec<u64>,
    target_chain: u64,
    registry: Address,
    terms: Terms,
}

impl SlotInput {
    #[must_use]
    pub fn new(network: &NetworkConfig, registry: Address, context: &SlotContext) -> Self {
        // A script that reads a chain without a pin must fail as on any endpoint that does not answer.
        let chains = context.reads.configured_chains().filter(|chain| reads_chain(network, *chain, context.slot));
        Self {
            slot: context.slot,
            start_seconds: context.start_seconds,
            pins_hash: context.pins_hash,
            chains: chains.collect(),
            target_chain: network.target_chain,
            registry,
            terms: context.terms,
        }
    }

    /// An occurrence's input, without events and values of feeds.
    #[must_use]
    pub fn of(&self, workflow: &Workflow, occurrence: Occurrence) -> Input {
        let store = Store { registry: self.registry, session_key: workflow.session_key };
        Input {
            workflow: workflow.id.to_string(),
            occurrence: occurrence.number().to_string(),
            account: workflow.account.to_string(),
            slot: occurrence.slot,
            timestamp_ms: self.start_seconds.saturating_mul(1_000),
            seed: seed(self.slot, workflow.id, self.pins_hash).0,
            chains: self.chains.clone(),
            additions: workflow.keeps_state().then(|| store.addition(self.target_chain, None)).into_iter().collect(),
            args_json: workflow.script_args().to_owned(),
            priority_fee_wei: self.terms.priority_fee_wei,
            ..Input::default()
        }
    }

    /// What a workflow's script needs to estimate its cost.
    #[must_use]
    pub fn run_terms(&self, workflow: &Workflow) -> RunTerms {
        RunTerms::new(self.target_chain, self.terms, workflow)
    }
}

/// The whole input of a due run.
pub(crate) fn run_input(due: &Due, network: &NetworkConfig, registry: Address) -> Input {
    let mut input = SlotInput::new(network, registry, &due.context).of(&due.workflow, due.occurrence);
    input.additions.extend(due.events.inputs.for_script(&due.workflow));
    let owed = &due.events.owed;
    if let Some(progress) = &owed.progress {
        leave_out_handled(&mut input, progress);
    }
    Input { events: owed.logs.to_vec(), more_events: owed.more, ..input }
}

/// Tells the SDK which items of a list are handled.
pub(crate) fn leave_out_handled(input: &mut Input, progress: &Progress) {
    // The input may have the keys of the run's earlier operations, which do not apply to the list of later events.
    input.additions.remove("handled");
    if let Some((name, keys)) = progress.handled_keys() {
        input.additions.insert(name, keys.into());
    }
}
