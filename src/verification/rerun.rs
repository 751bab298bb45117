//! Repeats a batch's runs at their pins, with the code that operators use to find what is due and to build its operation.

use std::sync::Arc;
use std::time::Duration;

use alloy::primitives::B256;
use anyhow::{bail, ensure};
use ditto_chain::{Batcher, ContractsConfig, Head, LATEST, Request, read_head};
use ditto_daemon::stage::Deadline;
use ditto_evaluator::{Evaluation, Ran, Refusal, Trailer, read_call_data, without_script};
use ditto_protocol::clock::Slot;
use ditto_protocol::consent::SigningDomain;
use ditto_protocol::edition::EDITION;
use ditto_protocol::network::{NetworkConfig, added_chains, reads_chain};
use ditto_protocol::proposal::{Pin, hash_pins};
use ditto_protocol::proposed_pins;
use ditto_sandbox::{Call, Outcome, Sandbox};
use ditto_workflow::dry_run::{BENEFICIARY, DryRuns};
use ditto_workflow::reads::ReadCache;
use ditto_workflow::registry::Registry;
use ditto_workflow::slot::Chains;

use super::Finding;
use super::certificate::{Approved, Certified};
use super::compare::difference;
use crate::config::OperatorConfig;
use crate::due::{Candidate, Occurrences, Origin};
use crate::index::IndexOptions;
use crate::pipeline::at_pin::{AtPin, Policies, terms_at};
use crate::pipeline::messages::{Due, SlotContext};
use crate::pipeline::script::DueScript;

const NO_VALUES: &str = "its feeds' signed values are not on the chain; everything else matches";
const NO_CODE: &str = "the endpoint does not return its code";
/// It has the rules of all editions before [`EDITION`].
const EARLIER_RELEASE: &str = "release 1.0.0-rc.3";
/// The time for one batch's reads. An old workflow's history may take many requests.
const READ_TIMEOUT: Duration = Duration::from_secs(300);
/// A run gets this multiple of its usual time, so that a slow machine finds no difference.
const TIME_FACTOR: u32 = 10;

pub(super) struct Reruns {
    network: Arc<NetworkConfig>,
    contracts: ContractsConfig,
    target: Batcher,
    reads: Arc<ReadCache>,
    registry: Registry,
    occurrences: Occurrences,
    sandbox: Arc<Sandbox>,
    domain: SigningDomain,
    dry_runs: DryRuns,
    policies: Policies,
}

impl Reruns {
    pub(super) fn new(
        config: &OperatorConfig,
        chains: Arc<Chains>,
        contracts: ContractsConfig,
        domain: SigningDomain,
        first_block: u64,
        sandbox: Arc<Sandbox>,
    ) -> Self {
        let network = Arc::new(config.network.clone());
        let target = chains[&config.network.target_chain].clone();
        let reads = ReadCache::new(chains, &config.reads);
        let index = IndexOptions { first_block, ..IndexOptions::default() };
        let configs = Arc::new(config.chains.clone());
        let occurrences =
            Occurrences::new(network.clone(), configs, reads.clone(), target.clone(), contracts, Arc::default(), index)
                .assuming_values();
        Self {
            network,
            contracts,
            domain,
            dry_runs: DryRuns::start(&target, contracts, BENEFICIARY),
            policies: Default::default(),
            target,
            reads,
            registry: Registry::new(contracts.registry, first_block),
            occurrences,
            sandbox,
        }
    }

    /// One finding for each operation of a batch that executed in `block`.
    pub(super) async fn check(&mut self, batch: &Certified, block: &Head) -> anyhow::Result<Vec<Finding>> {
        // Only the slot decides this. A quorum chooses the engine id in its proofs, so that could excuse any operation.
        if self.network.editions().check(batch.slot).is_err() {
            let finding = other_edition(self.network.edition(batch.slot));
            return Ok(vec![finding; batch.operations.len()]);
        }
        let Some(context) = self.rebuild_context(batch, block).await?.map(Arc::new) else {
            let finding = Finding::Different("it was computed on another block than its slot's pin".into());
            return Ok(vec![finding; batch.operations.len()]);
        };
        self.registry.sync(&self.target, self.pin_of(&context.head), |_| {}).await?;
        // Only a scheduler needs the list of changes.
        drop(self.registry.take_changes());
        self.registry.forget_unused_code();
        self.occurrences.begin(&context).await;
        let mut findings = Vec::new();
        for operation in &batch.operations {
            let due = self.find_due(operation, &context).await;
            findings.push(match due {
                Ok(due) => self.compare(operation, &due, batch.tasks).await.unwrap_or_else(|finding| finding),
                Err(finding) => finding,
            });
        }
        Ok(findings)
    }

    fn pin_of(&self, block: &Head) -> Pin {
        Pin { chain_id: self.network.target_chain, number: block.number, hash: block.hash }
    }

    async fn pin_in(&self, slot: Slot, tip: Pin) -> anyhow::Result<Pin> {
        match self.occurrences.pin_in(slot, tip).await {
            Ok(Some(pin)) => Ok(pin),
            // The error carries no cause.
            Ok(None) | Err(_) => {
                bail!("the endpoint of chain {} does not return the blocks of slot {slot}", tip.chain_id)
            }
        }
    }

    /// The target chain's pin; `None` if the rules do not allow the one that was signed.
    async fn target_pin(&self, batch: &Certified, block: &Head) -> anyhow::Result<Option<Head>> {
        let number = self.pin_in(batch.slot, self.pin_of(block)).await?.number;
        if ditto_protocol::pinned_number(batch.pins) != Some(number) {
            return Ok(None);
        }
        Ok(Some(read_head(self.target.rpc(), Request::block(number)).await?))
    }

    /// Rebuilds the slot as its operators saw it; `None` if the rules do not allow the signed pin.
    async fn rebuild_context(&self, batch: &Certified, block: &Head) -> anyhow::Result<Option<SlotContext>> {
        let Some(head) = self.target_pin(batch, block).await? else { return Ok(None) };
        let slot = batch.slot;
        let target = self.network.target_chain;
        let mut pins = Vec::new();
        let is_missing = |(chain, from): &(u64, Slot)| *from <= slot && !self.reads.chains().contains_key(chain);
        if let Some((chain, from)) = added_chains(&self.network).into_iter().find(is_missing) {
            bail!("the network reads chain {chain} from slot {from} on; add `--rpc {chain}=URL`");
        }
        for (&chain_id, node) in self.reads.chains().iter().filter(|(id, _)| reads_chain(&self.network, **id, slot)) {
            pins.push(if chain_id == target {
                self.pin_of(&head)
            } else {
                let Head { number, hash, .. } = read_head(node.rpc(), Request::header(LATEST)).await?;
                self.pin_in(slot, Pin { chain_id, number, hash }).await?
            });
        }
        let context = SlotContext {
            terms: terms_at(&self.network, self.target.rpc(), slot, &head).await?,
            set: batch.set.clone(),
            start_seconds: self.network.schedule().start_seconds(slot),
            head,
            pins_hash: hash_pins(&proposed_pins(&pins, target)),
            reads: Arc::new(self.reads.slot(slot, &pins)),
            pins,
            end: Deadline::after(READ_TIMEOUT),
            ..SlotContext::bare(slot)
        };
        ensure!(
            context.signed_pins(target) == batch.pins,
            "the signed pins are not those of the chains now: a reorganisation may have replaced one"
        );
        Ok(Some(context))
    }

    /// Finds the due run that an operation claims to execute.
    async fn find_due(&mut self, operation: &Approved, context: &Arc<SlotContext>) -> Result<Due, Finding> {
        let different = |why: &str| Finding::Different(why.to_owned());
        let workflow = self.registry.workflow(operation.occurrence.workflow).cloned();
        let workflow =
            workflow.ok_or_else(|| different("the workflow was not published at the pin, or was cancelled"))?;
        if (workflow.account, workflow.session_key) != (operation.account, operation.session_key) {
            return Err(different("the workflow belongs to another account or session"));
        }
        // Load the workflow's past first. Otherwise the check of a continued run would depend on the index's progress.
        let past = context.end.within(self.occurrences.past(&workflow, context)).await;
        if !matches!(past, Some(Ok(_))) {
            return Err(Finding::Unknown("the endpoint does not return its past".into()));
        }
        let mut checks = self.occurrences.checks_of(&workflow, context.slot, Origin::Proposed).into_iter();
        let check = checks.find(|check| check.occurrence == operation.occurrence);
        let check = check.ok_or_else(|| different("the workflow was not scheduled in this slot"))?;
        let decided = self.occurrences.decide(&check, context).await;
        self.occurrences.forget_events(&workflow);
        let Candidate { occurrence, due_slot, evidence, events, .. } =
            decided.map_err(|why| Finding::Different(format!("the workflow was not due ({why:?})")))?;
        let evidence =
            evidence.map_err(|_| Finding::Unknown("the endpoint does not answer its triggers' reads".into()))?;
        let hash = workflow.code_hash;
        let mut codes = self.registry.running(&self.target, [hash].into(), &context.head, context.end).await;
        let code = match codes.remove(&hash) {
            Some(Ok(code)) => code,
            Some(Err(error)) => return Err(Finding::Unknown(format!("{NO_CODE}: {error}"))),
            None => return Err(Finding::Unknown(NO_CODE.into())),
        };
        let context = context.clone();
        let workflow = workflow.running(code.hash);
        Ok(Due { context, occurrence, due_slot, workflow, code: code.bytes, evidence, events, permit: None })
    }

    async fn compare(&self, operation: &Approved, due: &Due, batch_tasks: usize) -> Result<Finding, Finding> {
        let script = DueScript {
            sandbox: &*self.sandbox,
            network: &self.network,
            registry: self.contracts.registry,
            due,
            time_factor: TIME_FACTOR,
            costs: None,
        };
        let has_feeds = due.workflow.uses_feeds();
        let at_pin = AtPin {
            node: &self.target,
            dry_runs: &self.dry_runs,
            policies: &self.policies,
            contracts: self.contracts,
            domain: &self.domain,
            context: &due.context,
            expected_call_gas: None,
        };
        let evaluator = at_pin.evaluator(&script, &self.network, due.run());
        let ran = |outcome| Ran { outcome, reads: B256::ZERO };
        let evaluation = match without_script(&due.code, &due.events.owed) {
            Some(outcome) => evaluator.evaluate(ran(outcome)).await,
            None if has_feeds => match claimed_calls(operation)? {
                // Only the script knows which calls belong to which item or event.
                (calls, trailer) if trailer.part.is_some() && due.events.owed.progress.is_some() => {
                    evaluator.rebuild(calls, operation.share, trailer).await
                }
                (calls, _) => evaluator.evaluate(ran(Outcome::Calls(calls))).await,
            },
            None => {
                let (report, _) =
                    script.run_first().await.map_err(|_| Finding::Unknown("the sandbox did not run it".into()))?;
                evaluator.evaluate(ran(report.outcome)).await
            }
        };
        Ok(match evaluation.map_err(|error| Finding::Unknown(format!("its dry run is not possible: {error}")))? {
            Evaluation::Operation(built) => match difference(&operation.op, &built, batch_tasks) {
                Some(difference) => Finding::Different(difference.into()),
                None if has_feeds => Finding::Unverifiable(NO_VALUES.into()),
                None => Finding::Same,
            },
            Evaluation::Nothing => Finding::Different("its run makes no calls (nothing_to_do)".into()),
            Evaluation::Refused(Refusal::Script(kind)) => {
                Finding::Different(format!("its run makes no calls ({kind})"))
            }
            Evaluation::Refused(refusal) => Finding::Different(format!("operators must refuse its run: {refusal}")),
            Evaluation::Trouble(kind) => Finding::Unknown(format!("its run ends with {kind}")),
        })
    }
}

/// The finding for an operation from a slot of another edition. It names the release that has that edition's rules.
fn other_edition(edition: u32) -> Finding {
    let release = if edition > EDITION { "a newer release" } else { EARLIER_RELEASE };
    Finding::Unverifiable(format!(
        "its slot belongs to edition {edition} of the protocol, and this release has edition {EDITION}; {release} can repeat its run"
    ))
}

/// The calls and the trailer of an operation whose script cannot run again, because its signed values are not on the chain.
fn claimed_calls(operation: &Approved) -> Result<(Vec<Call>, Trailer), Finding> {
    let malformed = || Finding::Different("its call data is not that of an operator".into());
    let (calls, trailer) = read_call_data(&operation.op.callData).ok_or_else(malformed)?;
    Ok((calls, Trailer::decode(trailer).ok_or_else(malformed)?))
}
