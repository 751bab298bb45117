//! Passes admitted runs to the simulate stage, with their code. A local problem ends a run, and the operator abstains.

use std::collections::HashSet;
use std::sync::Arc;

use alloy::primitives::{U256, keccak256};
use alloy::sol_types::SolValue;
use ditto_chain::Sender;
use ditto_core::telemetry::spans;
use ditto_evm::StateKey;
use ditto_protocol::task::Occurrence;
use ditto_protocol::userop::{nonce_keys, nonce_slot};
use ditto_workflow::registry::Workflow;
use futures::future::{OptionFuture, join};
use tracing::Instrument;

use super::Plan;
use super::due::{Candidate, TriggerCheck};
use super::funds::EarlyFunds;
use crate::observe::history::Event;
use crate::pipeline::ending::{Ending, Run};
use crate::pipeline::messages::{Due, JudgeInput, LocalResult, SlotContext, Trouble};

/// Occurrences whose code is fetched together, while the earlier ones run.
const NEW_CODES: usize = 64;
/// Most checks whose runs' state is read before they are known to be due: two batches.
const FEW_CHECKS: usize = 64;
/// Most checks whose funds and nonces are read that early. A slot rarely has time for more.
const MOST_CHECKS: usize = 4_096;
/// The storage slot of the validator module's `_grants`. With another layout, a run only takes a round trip more.
const GRANTS_SLOT: u64 = 3;

impl Plan {
    /// Requests the state that these runs' operations will read: each its nonce and session, and much the same as its
    /// account's last one. Without this, every few operations would cost a request.
    pub(super) fn prefetch(&self, due: &[Candidate], context: &SlotContext) {
        // Twice the room, because some are in flight or have nothing to do.
        let most = if context.room.is_scarce() { context.room.operations_left().saturating_mul(2) } else { due.len() };
        self.expect(due.iter().take(most).map(|due| (&*due.workflow, due.occurrence)), context);
    }

    /// Behind a remote endpoint, reads what these checks' runs will need while they are checked. Of many checks, only the
    /// funds are read, because their runs share the later requests anyway. Sleepers are not expected to run.
    pub(super) fn prefetch_for(&self, checks: &[TriggerCheck], context: &Arc<SlotContext>) -> Option<EarlyFunds> {
        if context.round_trip.is_zero() || context.unplanned.is_none() {
            return None;
        }
        let awake = checks.iter().filter(|check| !context.hints.is_rechecked(check.workflow.id));
        let count = awake.clone().count();
        if !(1..=MOST_CHECKS).contains(&count) {
            return None;
        }
        let operations = self.operations.clone();
        let pin = context.head.hash;
        // The build stage reports an error.
        tokio::spawn(async move { operations.storage_price(pin).await });
        if count <= FEW_CHECKS {
            self.expect(awake.clone().map(|check| (&*check.workflow, check.occurrence)), context);
        }
        if count <= FEW_CHECKS && !self.target.runs_calls() {
            awake.clone().for_each(|check| self.prefetch_session(check, context));
        }
        let payers = awake.map(|check| check.workflow.payer(context.edition)).collect();
        Some(EarlyFunds::read(self.target.clone(), self.contracts, payers, context.clone()))
    }

    /// Reads the nonces of many checks together. Otherwise they would take a round trip for every few hundred, and three
    /// requests each where the node runs the calls.
    pub(super) fn prefetch_nonces(&self, checks: &[TriggerCheck], context: &SlotContext) {
        let is_read = |check: &&TriggerCheck| {
            check.workflow.is_serial(context.edition) && !context.hints.is_rechecked(check.workflow.id)
        };
        let serial: Vec<&TriggerCheck> = checks.iter().filter(is_read).take(MOST_CHECKS).collect();
        if serial.len() <= FEW_CHECKS {
            return;
        }
        let slots = serial.iter().flat_map(|check| self.nonce_slots(&check.workflow, check.occurrence, context));
        let entry_point = self.contracts.entry_point;
        let pin = context.head.hash;
        let rpc = self.target.rpc().clone();
        if self.target.runs_calls() {
            rpc.expect(pin, slots.map(|slot| StateKey::Slot(entry_point, slot)));
        } else {
            context.nonces.load(slots.collect(), |slots| async move { rpc.load_slots(entry_point, &slots, pin).await });
        }
    }

    /// The EntryPoint's storage slots with the nonce of a run's lane.
    fn nonce_slots(&self, workflow: &Workflow, occurrence: Occurrence, context: &SlotContext) -> [U256; 3] {
        let lane = workflow.lane(occurrence, context.edition);
        nonce_keys(self.contracts.validator_module, lane).map(|key| nonce_slot(workflow.account, key))
    }

    /// Requests a run's session from the node. The build stage finds the answers in the cache, and reports errors.
    fn prefetch_session(&self, check: &TriggerCheck, context: &SlotContext) {
        let operations = self.operations.clone();
        let workflow = check.workflow.clone();
        let lane = workflow.lane(check.occurrence, context.edition);
        let pin = context.head.hash;
        let until = context.results_until;
        // Only a run that may take several operations needs the limits.
        let may_divide = context.edition.rules().parts && workflow.events().next().is_some();
        tokio::spawn(async move {
            let standing = operations.standing(workflow.account, workflow.session_key, lane, pin);
            let limits = may_divide.then(|| operations.limits(workflow.account, workflow.session_key, pin));
            until.within(join(standing, OptionFuture::from(limits))).await
        });
    }

    fn expect<'a>(&self, runs: impl Iterator<Item = (&'a Workflow, Occurrence)> + Clone, context: &SlotContext) {
        let contracts = self.contracts;
        let entries = runs.clone().flat_map(|(workflow, occurrence)| {
            let nonce = |slot| StateKey::Slot(contracts.entry_point, slot);
            let nonces = self.nonce_slots(workflow, occurrence, context).map(nonce);
            let session = session_slots(workflow).map(|slot| StateKey::Slot(contracts.validator_module, slot));
            nonces.into_iter().chain(session).chain([StateKey::Account(workflow.account)])
        });
        let senders = runs.map(|(workflow, _)| Sender { account: workflow.account, key: workflow.session_key });
        self.target.rpc().expect(context.head.hash, entries);
        self.target.rpc().expect_senders(context.head.hash, senders);
    }

    /// Runs with known code do not wait for the others' code.
    pub(super) async fn dispatch(&self, due: Vec<Candidate>, context: &Arc<SlotContext>) {
        let (known, new): (Vec<_>, Vec<_>) = due.into_iter().partition(|due| self.codes.has(due.workflow.code_hash));
        self.dispatch_part(known, context).await;
        let mut new = new.into_iter();
        while new.len() > 0 {
            // After the slot's end nothing is fetched, so one log line covers the rest.
            let count = if context.end.expired() { new.len() } else { NEW_CODES };
            self.dispatch_part(new.by_ref().take(count).collect(), context).await;
        }
    }

    async fn dispatch_part(&self, mut due: Vec<Candidate>, context: &Arc<SlotContext>) {
        let (slot, pin) = (context.slot, (&context.head, context.edition));
        // A check that used up the slot has reported that. Its code is not late.
        let needs_code = |candidate: &&Candidate| candidate.evidence.is_ok() || !context.end.expired();
        let hashes: HashSet<_> = due.iter().filter(needs_code).map(|candidate| candidate.workflow.code_hash).collect();
        let codes = self.codes.running(&self.target, hashes, pin, context.end).await;
        let mut failed = codes.iter().filter_map(|(hash, code)| Some((hash, code.as_ref().err()?)));
        if let Some((hash, error)) = failed.next() {
            let others = failed.count();
            tracing::error!(slot, code = %hash, others, %error, "cannot get the code; abstaining from its workflows");
        }
        due.sort_by_cached_key(|Candidate { workflow, .. }| {
            self.budget.goes_last(workflow.id, context) && !self.occurrences.has_begun_list(workflow, slot)
        });
        for candidate in due {
            let run = Run { is_announced: true, ..candidate.run() };
            let Candidate { occurrence, workflow, due_slot, evidence, events, in_flight } = candidate;
            let code = codes.get(&workflow.code_hash).and_then(|code| code.as_ref().ok());
            let workflow = code.map_or_else(|| workflow.clone(), |code| workflow.running(code.hash));
            if !in_flight {
                self.stats
                    .record(occurrence, slot, || Event::Due { pin: context.head.number, code: workflow.code_hash });
            }
            let trouble = match (evidence, code) {
                // If a performer nevertheless proposes another operation, this operator abstains.
                _ if in_flight => Trouble::InFlight,
                (Ok(evidence), Some(code)) => {
                    let (code, until) = (code.bytes.clone(), context.results_until);
                    let due = Due { context: context.clone(), occurrence, due_slot, workflow, code, evidence, events };
                    if self.has_values(&due).await {
                        // From here on, log lines name the task.
                        self.simulate.offer(due, until).instrument(spans::task(slot, occurrence)).await;
                        continue;
                    }
                    Trouble::NoValue
                }
                (Err(_), _) => Trouble::Trigger,
                (Ok(_), None) => Trouble::Code,
            };
            self.finish.run(run, Ending::Result(LocalResult::Trouble(trouble)), context).await;
        }
    }

    /// Whether all feeds of an occurrence have a value. The judge gets the occurrence, because a proposal may carry others.
    async fn has_values(&self, due: &Due) -> bool {
        if due.workflow.uses_feeds() {
            let (judge, until) = (self.finish.judge.clone(), due.context.votes_until);
            let item = JudgeInput::UsesFeeds(Box::new(due.clone()));
            due.context.gate.pass(async move { judge.offer(item, until).await }).await;
        }
        let Some(why) = &due.events.inputs.missing else { return true };
        let (outcome, detail) = (Trouble::NoValue.label().to_owned(), why.clone());
        let event = || Event::Simulated { outcome, detail, wall_ms: 0, reads: 0, memory_bytes: 0 };
        self.stats.record(due.occurrence, due.context.slot, event);
        false
    }
}

/// The module's storage slots with a session's terms and the hash of its policy.
fn session_slots(workflow: &Workflow) -> [U256; 2] {
    let of_key = keccak256((workflow.session_key, GRANTS_SLOT).abi_encode());
    let terms: U256 = keccak256((workflow.account, of_key).abi_encode()).into();
    [terms, terms.wrapping_add(U256::ONE)]
}
