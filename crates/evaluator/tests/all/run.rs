//! Carries a run from one operation to the next, as its trailers do.

use std::cell::Cell;
use std::sync::Arc;

use alloy::primitives::{Address, B256};
use alloy::sol_types::SolValue;
use ditto_chain::ContractsConfig;
use ditto_chain::bindings::registry::WorkflowRegistry;
use ditto_evaluator::internal::{self as evaluator, Evaluation, Evaluator, Owed, Pricing, Progress, Ran, Script};
use ditto_protocol::network::{Edition, NetworkConfig};
use ditto_protocol::task::Occurrence;
use ditto_sandbox_api::outcome::Outcome;
use ditto_sandbox_api::{Call, Event};
use ditto_workflow::registry::Workflow;
use ditto_workflow::registry::triggers::KIND_INTERVAL;
use serde_json::json;

use crate::ledger::{ACCOUNT, Ledger};

type Calls = dyn Fn(&[Event]) -> Vec<Call>;

/// A workflow with `skip_failures`, in one of its runs.
pub struct Run {
    pub ledger: Ledger,
    pub progress: Progress,
    pub events: Vec<Event>,
    /// The keys of the items and events that it has skipped.
    pub skipped: Vec<String>,
    /// How often the script has run.
    pub runs: Cell<usize>,
    script: Box<Calls>,
}

impl Script for Run {
    async fn run(&self, events: &[Event], _: bool) -> Ran {
        self.runs.set(self.runs.get() + 1);
        Ran { outcome: Outcome::Calls((self.script)(events)), reads: B256::ZERO }
    }
}

impl Run {
    pub fn new(balances: &[(Address, u64)], script: impl Fn(&[Event]) -> Vec<Call> + 'static) -> Self {
        Self {
            ledger: Ledger { balances: balances.iter().copied().collect(), refusal: None },
            progress: Progress::default(),
            events: Vec::new(),
            skipped: Vec::new(),
            runs: Cell::new(0),
            script: Box::new(script),
        }
    }

    /// Evaluates the next operation, and executes it.
    pub fn step(&mut self) -> Evaluation {
        let evaluation = futures::executor::block_on(self.evaluate());
        let Evaluation::Operation(built) = &evaluation else { return evaluation };
        self.ledger.execute(&built.calls).unwrap();
        if let Some(part) = &built.trailer.part {
            self.progress.first = Some(part.first);
            self.progress.is_counted = part.is_counted;
            self.progress.spent = part.spent.clone();
            self.progress.open_before = part.open_before() + self.progress.handled.len() as u64 + 1;
            self.progress.handled.extend(part.keys().cloned());
            self.skipped.extend(part.skipped.iter().map(|skipped| skipped.key.to_string()));
        }
        evaluation
    }

    /// Steps until the run ends, or has no operation.
    pub fn finish(&mut self) -> Evaluation {
        for _ in 0..20 {
            match self.step() {
                Evaluation::Operation(built) if built.task.terms.share.leaves_events() => {}
                last => return last,
            }
        }
        panic!("the run does not end");
    }

    async fn evaluate(&self) -> Evaluation {
        let network: NetworkConfig = serde_json::from_value(json!({
            "name": "test", "target_chain": 1, "genesis_seconds": 0, "slot_seconds": 12, "aggregator": Address::ZERO,
            "edition_2_from": 0, "edition_3_from": 0, "edition_4_from": 0, "edition_5_from": 0,
        }))
        .unwrap();
        let published = WorkflowRegistry::Workflow {
            account: ACCOUNT,
            codeHash: B256::ZERO,
            sessionKey: Address::repeat_byte(0x5e),
            triggers: vec![WorkflowRegistry::Trigger { kind: KIND_INTERVAL, data: (1_u64, 0_u64).abi_encode().into() }],
            args: br#"{"$ditto":{"skip_failures":true}}"#.into(),
            validAfter: Default::default(),
            validUntil: Default::default(),
        };
        let [attestation_center, obls, hook, validator_module, registry, entry_point] =
            [1, 2, 3, 4, 5, 6].map(Address::repeat_byte);
        let edition = Edition::Five;
        let owed = Owed {
            logs: self.events.clone().into(),
            progress: Some(Arc::new(self.progress.clone())),
            ..Owed::default()
        };
        let evaluator = Evaluator {
            chain: &self.ledger,
            script: self,
            network: &network,
            contracts: ContractsConfig { attestation_center, obls, hook, validator_module, registry, entry_point },
            pricing: Pricing {
                slot: 9,
                edition,
                terms: network.terms(edition),
                timestamp: 100,
                base_fee: 1,
                members: 4,
            },
            run: evaluator::Run {
                workflow: &Workflow::new(1, published, 0),
                occurrence: Occurrence { workflow: 1, slot: 9 },
                is_declared: false,
                owed: &owed,
            },
        };
        evaluator.evaluate(self.run(&self.events, false).await).await.unwrap()
    }
}
