//! Requests the state that checks and runs will read, so that many of them share a request.

use std::sync::Arc;

use alloy::primitives::{U256, keccak256};
use alloy::sol_types::SolValue;
use ditto_chain::Sender;
use ditto_evm::StateKey;
use ditto_protocol::task::Occurrence;
use ditto_protocol::userop::{nonce_keys, nonce_slot};
use ditto_workflow::registry::Workflow;
use futures::future::{OptionFuture, join};

use super::Plan;
use super::funds::EarlyFunds;
use crate::due::TriggerCheck;
use crate::pipeline::messages::{Due, SlotContext};

/// Most checks whose runs' state is read before they are known to be due: two batches.
const FEW_CHECKS: usize = 64;
/// Where the node runs the calls, up to this many checks read their own nonces. More would use up an endpoint's rate.
const FEW_NONCES: usize = 4;
/// Most checks whose funds and nonces are read that early. A slot rarely has time for more.
const MOST_CHECKS: usize = 4_096;
/// The storage slot of the validator module's `_grants`. With another layout, a run only takes a round trip more.
const GRANTS_SLOT: u64 = 3;

type Run<'a> = (&'a Arc<Workflow>, Occurrence);

impl Plan {
    /// Requests the state that these runs' operations will read: their nonces and sessions, and what each account's last
    /// operation read. Without this, every few operations would cost a request.
    pub(super) fn prefetch(&self, due: &[Due], context: &SlotContext) {
        // Twice the room, because some are in flight or have nothing to do.
        let most = if context.room.is_scarce() { context.room.operations_left().saturating_mul(2) } else { due.len() };
        let runs = due.iter().take(most).map(|due| (&due.workflow, due.occurrence));
        self.expect(runs.clone(), context);
        // An operator that begins more runs in a slot has so many in progress that they share requests anyway.
        self.prefetch_sessions(runs.take(FEW_CHECKS), context);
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
            let runs = awake.clone().map(|check| (&check.workflow, check.occurrence));
            self.expect(runs.clone(), context);
            self.prefetch_sessions(runs, context);
        }
        let payers = awake.map(|check| check.workflow.payer()).collect();
        Some(EarlyFunds::read(self.target.clone(), self.contracts, payers, context.clone()))
    }

    /// Reads the nonces of many checks together. Otherwise they would take a round trip for every few hundred, and three
    /// requests each where the node runs the calls.
    pub(super) fn prefetch_nonces(&self, checks: &[TriggerCheck], context: &SlotContext) {
        let is_read =
            |check: &&TriggerCheck| check.workflow.is_serial() && !context.hints.is_rechecked(check.workflow.id);
        let serial: Vec<&TriggerCheck> = checks.iter().filter(is_read).take(MOST_CHECKS).collect();
        let few = if self.target.runs_calls() { FEW_CHECKS } else { FEW_NONCES };
        if serial.len() <= few {
            return;
        }
        let slots = serial.iter().flat_map(|check| self.nonce_slots(&check.workflow, check.occurrence));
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
    fn nonce_slots(&self, workflow: &Workflow, occurrence: Occurrence) -> [U256; 3] {
        let lane = workflow.lane(occurrence);
        nonce_keys(self.contracts.validator_module, lane).map(|key| nonce_slot(workflow.account, key))
    }

    /// Requests these runs' sessions from a remote node that runs the calls. The build stage finds the answers in the cache,
    /// and reports errors.
    fn prefetch_sessions<'a>(&self, runs: impl Iterator<Item = Run<'a>>, context: &SlotContext) {
        if context.round_trip.is_zero() || self.target.runs_calls() {
            return;
        }
        let pin = context.head.hash;
        let until = context.results_until;
        for (workflow, occurrence) in runs {
            let operations = self.operations.clone();
            let workflow = workflow.clone();
            let lane = workflow.lane(occurrence);
            // Only a run that may take several operations needs the limits.
            let may_divide = workflow.events().next().is_some();
            tokio::spawn(async move {
                let standing = operations.standing(workflow.account, workflow.session_key, lane, pin);
                let limits = may_divide.then(|| operations.limits(workflow.account, workflow.session_key, pin));
                until.within(join(standing, OptionFuture::from(limits))).await
            });
        }
    }

    /// Tells the local EVM which state these runs will read.
    fn expect<'a>(&self, runs: impl Iterator<Item = Run<'a>> + Clone, context: &SlotContext) {
        let contracts = self.contracts;
        let entries = runs.clone().flat_map(|(workflow, occurrence)| {
            let nonce = |slot| StateKey::Slot(contracts.entry_point, slot);
            let nonces = self.nonce_slots(workflow, occurrence).map(nonce);
            let session = session_slots(workflow).map(|slot| StateKey::Slot(contracts.validator_module, slot));
            nonces.into_iter().chain(session).chain([StateKey::Account(workflow.account)])
        });
        let senders = runs.map(|(workflow, _)| Sender { account: workflow.account, key: workflow.session_key });
        self.target.rpc().expect(context.head.hash, entries);
        self.target.rpc().expect_senders(context.head.hash, senders);
    }
}

/// The module's storage slots with a session's terms and the hash of its policy.
fn session_slots(workflow: &Workflow) -> [U256; 2] {
    let key_slot = keccak256((workflow.session_key, GRANTS_SLOT).abi_encode());
    let terms: U256 = keccak256((workflow.account, key_slot).abi_encode()).into();
    [terms, terms.wrapping_add(U256::ONE)]
}
