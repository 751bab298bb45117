//! Repeats a batch's runs at their pins, with the code that operators use to find what is due and to build its calls.

use std::sync::Arc;
use std::time::Duration;

use alloy::primitives::B256;
use anyhow::{Context, bail};
use ditto_chain::internal::read_head;
use ditto_chain::{Batcher, ContractsConfig, Head, Request};
use ditto_protocol::clock::Slot;
use ditto_protocol::internal::{added_chains, reads_chain};
use ditto_protocol::network::NetworkConfig;
use ditto_protocol::proposal::{Pin, hash_pins};
use ditto_protocol::userop::kernel_key;
use ditto_runtime::stage::Deadline;
use ditto_sandbox::{Edition, Job, Outcome, Sandbox};
use ditto_workflow::reads::{ReadCache, Reader};
use ditto_workflow::registry::Registry;
use ditto_workflow::slot::Chains;
use tokio::runtime::Handle;
use tokio::sync::oneshot;
use tracing::Span;

use super::Finding;
use super::certificate::{Approved, Certified};
use crate::config::OperatorConfig;
use crate::pipeline::calls;
use crate::pipeline::input::input_of;
use crate::pipeline::messages::{Due, SlotContext};
use crate::pipeline::plan::due::{Candidate, IndexOptions, Occurrences};

/// The time for one batch's reads. An old workflow's history may take many requests.
const PATIENCE: Duration = Duration::from_secs(300);
/// A run gets this multiple of its usual time, so that a slow machine finds no difference.
const TIME_FACTOR: u32 = 10;

pub(super) struct Reruns {
    network: Arc<NetworkConfig>,
    contracts: ContractsConfig,
    target: Batcher,
    reads: Arc<ReadCache>,
    registry: Registry,
    occurrences: Occurrences,
    sandbox: Sandbox,
}

impl Reruns {
    pub(super) fn new(
        config: &OperatorConfig,
        chains: Arc<Chains>,
        contracts: ContractsConfig,
        first_block: u64,
    ) -> anyhow::Result<Self> {
        let (network, target) = (Arc::new(config.network.clone()), chains[&config.network.target_chain].clone());
        let (reads, index) =
            (ReadCache::new(chains, &config.reads), IndexOptions { first_block, ..IndexOptions::default() });
        let configs = Arc::new(config.chains.clone());
        let occurrences = Occurrences::with_index(
            network.clone(),
            configs,
            reads.clone(),
            target.clone(),
            contracts,
            Arc::default(),
            index,
        );
        let sandbox =
            Sandbox::start_with(Edition::Three, config.sandbox.clone()).context("the sandbox does not start")?;
        Ok(Self {
            network,
            contracts,
            target,
            reads,
            registry: Registry::new(contracts.registry, first_block),
            occurrences,
            sandbox,
        })
    }

    /// One finding for each operation of a batch that executed in `block`.
    pub(super) async fn check(&mut self, batch: &Certified, block: &Head) -> anyhow::Result<Vec<Finding>> {
        let Some(context) = self.open(batch, block).await?.map(Arc::new) else {
            let finding = Finding::Different("it was computed on another block than its slot's pin".into());
            return Ok(vec![finding; batch.operations.len()]);
        };
        self.registry.sync(&self.target, self.pin_of(&context.head), |_| {}).await?;
        // Only a scheduler needs them.
        drop(self.registry.take_changes());
        self.registry.forget_unused_code();
        self.occurrences.begin(&context);
        let mut findings = Vec::new();
        for operation in &batch.operations {
            let compared = self.due(operation, &context).await;
            findings.push(match compared {
                Ok(due) => self.compare(operation, &due).await,
                Err(finding) => finding,
            });
        }
        Ok(findings)
    }

    fn pin_of(&self, block: &Head) -> Pin {
        Pin { chain_id: self.network.target_chain, number: block.number, hash: block.hash }
    }

    async fn pin_in(&self, slot: Slot, tip: Pin) -> anyhow::Result<Pin> {
        let pin = self.occurrences.pin_in(slot, tip).await.ok().flatten();
        pin.with_context(|| format!("the endpoint of chain {} does not return the blocks of slot {slot}", tip.chain_id))
    }

    /// The target chain's pin; `None` if the rules do not allow the one that was signed.
    async fn target_pin(&self, batch: &Certified, block: &Head) -> anyhow::Result<Option<Head>> {
        let (slot, tip) = (batch.slot, self.pin_of(block));
        let mut number = self.pin_in(slot, tip).await?.number;
        if self.network.edition(slot).rules().checked_pins {
            // If its block is late, a slot keeps the previous pin.
            let allowed = self.pin_in(slot.saturating_sub(1), tip).await.map_or(0, |pin| pin.number)..=number;
            match ditto_protocol::internal::pinned_number(batch.pins).filter(|signed| allowed.contains(signed)) {
                Some(signed) => number = signed,
                None => return Ok(None),
            }
        }
        Ok(Some(read_head(self.target.rpc(), Request::block(number)).await?))
    }

    /// The slot as its operators saw it.
    async fn open(&self, batch: &Certified, block: &Head) -> anyhow::Result<Option<SlotContext>> {
        let Some(head) = self.target_pin(batch, block).await? else { return Ok(None) };
        let (slot, target, mut all) = (batch.slot, self.network.target_chain, Vec::new());
        let is_missing = |(chain, from): &(u64, Slot)| *from <= slot && !self.reads.chains().contains_key(chain);
        if let Some((chain, from)) = added_chains(&self.network).into_iter().find(is_missing) {
            bail!("the network reads chain {chain} from slot {from} on; add `--rpc {chain}=URL`");
        }
        for (&chain_id, node) in self.reads.chains().iter().filter(|(id, _)| reads_chain(&self.network, **id, slot)) {
            all.push(if chain_id == target {
                self.pin_of(&head)
            } else {
                let Head { number, hash, .. } = read_head(node.rpc(), Request::latest_block()).await?;
                self.pin_in(slot, Pin { chain_id, number, hash }).await?
            });
        }
        let edition = self.network.edition(slot);
        // Operators leave out a chain that has paused.
        let paused = all.iter().map(|pin| Some(pin.chain_id)).filter(|chain| *chain != Some(target));
        for paused in std::iter::once(None).chain(paused) {
            let pins: Vec<Pin> = all.iter().copied().filter(|pin| Some(pin.chain_id) != paused).collect();
            let context = SlotContext {
                edition,
                terms: self.network.at(slot).terms(edition),
                start_seconds: self.network.schedule().start_seconds(slot),
                head,
                pins_hash: hash_pins(&pins),
                reads: Arc::new(self.reads.slot(slot, &pins)),
                pins,
                end: Deadline::after(PATIENCE),
                ..SlotContext::bare(slot)
            };
            if context.signed_pins(target) == batch.pins {
                return Ok(Some(context));
            }
        }
        bail!("the signed pins are not those of the chains now: a reorganisation may have replaced one")
    }

    /// The run that an operation claims to be.
    async fn due(&mut self, operation: &Approved, context: &Arc<SlotContext>) -> Result<Due, Finding> {
        let different = |why: &str| Finding::Different(why.to_owned());
        let workflow = self.registry.workflow(operation.occurrence.workflow).cloned();
        let workflow =
            workflow.ok_or_else(|| different("the workflow was not published at the pin, or was cancelled"))?;
        if (workflow.account, workflow.session_key) != (operation.account, operation.session_key) {
            return Err(different("the workflow belongs to another account or session"));
        }
        if workflow.uses_feeds() {
            return Err(Finding::Unverifiable("its feeds' signed values are not on the chain".into()));
        }
        let mut checks = self.occurrences.checks_of(&workflow, context.slot).into_iter();
        let check = checks.find(|check| check.occurrence == operation.occurrence);
        let check = check.ok_or_else(|| different("the workflow was not scheduled in this slot"))?;
        let decided = self.occurrences.decide(&check, context).await;
        self.occurrences.forget_events(&workflow);
        let Candidate { occurrence, due_slot, evidence, events, .. } =
            decided.map_err(|why| Finding::Different(format!("the workflow was not due ({why:?})")))?;
        let evidence =
            evidence.map_err(|_| Finding::Unknown("the endpoint does not answer its triggers' reads".into()))?;
        let (hash, pin): (B256, _) = (workflow.code_hash, (&context.head, context.edition));
        let code = self.registry.running(&self.target, [hash].into(), pin, context.end).await.remove(&hash);
        let code = code
            .and_then(Result::ok)
            .ok_or_else(|| Finding::Unknown("the endpoint does not return its code".into()))?;
        let (context, workflow) = (context.clone(), workflow.running(code.hash));
        Ok(Due { context, occurrence, due_slot, workflow, code: code.bytes, evidence, events })
    }

    async fn compare(&self, operation: &Approved, due: &Due) -> Finding {
        let calls = match self.run(due).await.map(|outcome| calls::with_events(outcome, due)) {
            Some(Outcome::Calls(calls)) => calls,
            Some(outcome) if outcome.trouble() => {
                return Finding::Unknown(format!("its run ends with {}", outcome.kind()));
            }
            Some(outcome) => return Finding::Different(format!("its run makes no calls ({})", outcome.kind())),
            None => return Finding::Unknown("the sandbox did not run it".into()),
        };
        let lane = due.workflow.lane(due.occurrence, due.context.edition);
        let is_kernel = operation.nonce >> 64 == kernel_key(self.contracts.validator_module, lane);
        if calls::call_data(due, &calls, is_kernel) != operation.call_data {
            return Finding::Different("its run returns other calls than were executed".into());
        }
        if calls::share(due, &calls, self.contracts.registry) != operation.share {
            return Finding::Different("it records other events as handled than its run got".into());
        }
        Finding::Same
    }

    async fn run(&self, due: &Due) -> Option<Outcome> {
        if let Some(outcome) = calls::without_script(due) {
            return Some(outcome);
        }
        let input = input_of(due, &self.network, self.contracts.registry);
        let job = Job {
            code: due.code.clone(),
            limits: self.sandbox.limits_of(&input.workflow).times(TIME_FACTOR),
            input,
            until: None,
        };
        let reader =
            Arc::new(Reader { reads: due.context.reads.clone(), runtime: Handle::current(), span: Span::none() });
        let (done, ended) = oneshot::channel();
        self.sandbox.submit(job, reader, Box::new(move |report| drop(done.send(report)))).ok()?;
        Some(ended.await.ok()?.outcome)
    }
}
