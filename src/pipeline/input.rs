//! The input of a script's run, built alike by the simulate stage, workers and verifiers.

use alloy::primitives::{Address, B256};
use ditto_evaluator::Progress;
use ditto_protocol::clock::Slot;
use ditto_protocol::network::{NetworkConfig, reads_chain};
use ditto_protocol::task::Occurrence;
use ditto_sandbox::{Edition, Input};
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
    priority_fee_wei: u64,
    /// Workflows keep the SDK that they were written for. These are the later ones in force, each with the time of
    /// publication from which it applies, the newest first.
    sdks: Vec<(Edition, u64)>,
}

impl SlotInput {
    #[must_use]
    pub fn new(network: &NetworkConfig, registry: Address, context: &SlotContext) -> Self {
        let schedule = network.schedule();
        let later = network.later();
        let rules = context.edition.rules();
        let second_from = if rules.second_sdk { later.edition_2_from } else { None };
        let mut sdks = Vec::new();
        if rules.third_sdk
            && let Some(from) = later.edition_3_from.max(second_from)
        {
            // Unlike the second SDK, the third also covers publications from before the network's first slot.
            sdks.push((Edition::Three, if from == 0 { 0 } else { schedule.start_seconds(from) }));
        }
        if let Some(from) = second_from {
            sdks.push((Edition::Two, schedule.start_seconds(from)));
        }
        // A script that reads a chain without a pin must fail as on any endpoint that does not answer.
        let chains = if rules.separate_chains {
            context.reads.configured_chains().filter(|chain| reads_chain(network, *chain, context.slot)).collect()
        } else {
            context.reads.chain_ids()
        };
        Self {
            slot: context.slot,
            start_seconds: context.start_seconds,
            pins_hash: context.pins_hash,
            chains,
            target_chain: network.target_chain,
            registry,
            priority_fee_wei: context.terms.priority_fee_wei,
            sdks,
        }
    }

    /// An occurrence's input, without events and values of feeds.
    #[must_use]
    pub fn of(&self, workflow: &Workflow, occurrence: Occurrence) -> Input {
        let base = Input {
            workflow: workflow.id.to_string(),
            occurrence: occurrence.number().to_string(),
            account: workflow.account.to_string(),
            slot: occurrence.slot,
            timestamp_ms: self.start_seconds.saturating_mul(1_000),
            seed: seed(self.slot, workflow.id, self.pins_hash).0,
            chains: self.chains.clone(),
            ..Input::default()
        };
        if self.sdks.is_empty() {
            return Input { args_json: workflow.args.clone(), ..base };
        }
        let sdk = self.sdks.iter().find(|(_, from)| workflow.published_at >= *from);
        let store = Store { registry: self.registry, session_key: workflow.session_key };
        Input {
            additions: workflow.keeps_state().then(|| store.addition(self.target_chain, None)).into_iter().collect(),
            args_json: workflow.script_args().to_owned(),
            edition: sdk.map_or(Edition::One, |(sdk, _)| *sdk),
            priority_fee_wei: self.priority_fee_wei,
            ..base
        }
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

/// Tells the SDK which items of a list are handled. Earlier SDKs have no lists, and take no additions.
pub(crate) fn leave_out_handled(input: &mut Input, progress: &Progress) {
    // The input may have the keys of the run's earlier operations, which do not apply to the list of later events.
    input.additions.remove("handled");
    if input.edition >= Edition::Three
        && let Some((name, keys)) = progress.handled_keys()
    {
        input.additions.insert(name, keys.into());
    }
}
