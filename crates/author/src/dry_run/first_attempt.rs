//! Decides whether a due run is still owed. `workflow test` and the assessment both ask here.
//!
//! Operators close a due time once an attempt has had nothing to do, and the chain keeps no trace of that. So the first
//! attempt is repeated at its own block.

use alloy::primitives::U256;
use anyhow::Context;
use ditto_chain::bindings::validator_module::DittoValidatorModule::isSpentCall;
use ditto_chain::{Rpc, RpcError, at};
use ditto_evaluator::{Code, Diagnostic, History, NotDue, Owed, Past, Stop, Unknown};
use ditto_protocol::clock::Slot;
use ditto_protocol::task::WorkflowId;
use ditto_workflow::registry::Workflow;

use crate::chain::block::Block;
use crate::chain::history::Chains;
use crate::chain::nodes::{self, At, RpcFlag};
use crate::chain::published::{self, Registered};
use crate::model::units::date;

/// The result of the first attempt at a due time.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum FirstAttempt {
    /// The script had nothing to do, or a schedule found the other triggers idle. Nothing is owed.
    Empty,
    /// There was something to do.
    HadWork,
    /// The present decides, as it does for an operator without a record: the attempt is still to come, a jump in time
    /// has passed over it, or it cannot be repeated.
    Undecided,
}

/// A published version, as of the network's block.
#[derive(Clone, Copy)]
pub(crate) struct Version<'a> {
    pub found: &'a Registered,
    pub chains: &'a Chains<'a>,
    pub past: &'a Past,
}

/// A run in an earlier slot.
#[derive(Clone, Copy)]
pub(crate) struct EarlierRun<'a> {
    pub version: Version<'a>,
    pub slot: Slot,
    /// The target chain's pin.
    pub block: Block,
    pub owed: &'a Owed,
}

/// What differs between a network and a test.
pub(crate) trait Attempts {
    /// Whether a slot without a new block was passed over by a jump in time. On a network, it only reuses the last block.
    const CLOCK_JUMPS: bool;

    /// The last due time that a version is known to have closed.
    async fn last_empty(&self, workflow: WorkflowId) -> anyhow::Result<Option<Slot>>;

    /// Whether a run's script has nothing to do, so that there is no operation.
    async fn is_empty(&self, run: EarlierRun<'_>) -> anyhow::Result<bool>;
}

/// Whether this reason closes a schedule's due time.
#[must_use]
pub(crate) fn closes_due_time(workflow: &Workflow, why: NotDue) -> bool {
    workflow.is_scheduled() && why.has_not_fired()
}

/// Says why nothing is owed for the due time with this Unix time.
#[must_use]
pub(crate) fn closed_note(workflow: &Workflow, due: u64) -> Diagnostic {
    let message = if workflow.is_scheduled() {
        format!("there was nothing to do at its due time {}, and operators do not repeat a due time", date(due))
    } else {
        format!(
            "its script had nothing to do at {}, and operators do not run it again by themselves: the waiting events need \
             a later event",
            date(due)
        )
    };
    Code::NothingToDo.note(message).with("due", due)
}

/// Finds out what the first attempt at a due time has found, for a run that has not begun. `nodes` are the endpoints of
/// other chains.
pub(crate) async fn first_attempt<A: Attempts>(
    attempts: &A,
    version: Version<'_>,
    due_slot: Slot,
    nodes: &[RpcFlag],
) -> anyhow::Result<FirstAttempt> {
    let Chains { network, workflow, slot: present, .. } = version.chains;
    // A condition alone is checked again in every slot.
    if !workflow.is_scheduled() && !workflow.has_events() {
        return Ok(FirstAttempt::Undecided);
    }
    // A scheduled time stays closed in an edit. Waiting events get an attempt of the new version.
    let inherits = workflow.is_scheduled() && workflow.takeover().is_some();
    let mut replaced = if inherits { workflow.replaces().to_vec() } else { Vec::new() };
    replaced.sort_unstable();
    let mut replaced_in = version.published_in();
    for id in replaced.iter().rev() {
        if replaced_in <= due_slot {
            break;
        }
        let found = published::find(network, *id).await?;
        let chains = Chains::open_any(network, &found).await?.ok_or(Unknown)?;
        let chains = chains.with_sources(nodes).await.or(Err(Unknown))?;
        let earlier = Version { found: &found, chains: &chains, past: &chains.past().await? };
        if Box::pin(earlier.attempt(attempts, due_slot, replaced_in, nodes)).await? == FirstAttempt::Empty {
            return Ok(FirstAttempt::Empty);
        }
        replaced_in = earlier.published_in();
    }
    Box::pin(version.attempt(attempts, due_slot, *present, nodes)).await
}

impl Version<'_> {
    /// This version's first attempt at a due time, if that came before the slot `end`.
    async fn attempt<A: Attempts>(
        self,
        attempts: &A,
        due_slot: Slot,
        end: Slot,
        nodes: &[RpcFlag],
    ) -> anyhow::Result<FirstAttempt> {
        let workflow = &self.chains.workflow;
        if attempts.last_empty(workflow.id).await? >= Some(due_slot) {
            return Ok(FirstAttempt::Empty);
        }
        let first = self.first_allowed_slot(due_slot);
        let is_own_due_time = !workflow.is_scheduled() || self.chains.last_due_time(due_slot, due_slot).is_some();
        // Neither a feed's past values nor the time at which a block became final are kept.
        let is_repeatable = !workflow.uses_feeds() && !workflow.needs_finality(self.chains.rules.target_chain);
        if first >= end || !is_own_due_time || !is_repeatable {
            return Ok(FirstAttempt::Undecided);
        }
        let block = self.pin(first).await?;
        if A::CLOCK_JUMPS && block.timestamp <= self.pin_time(first.saturating_sub(1)) {
            return Ok(FirstAttempt::Undecided);
        }
        let repeated = self.repeat(attempts, due_slot, first..end, block).await;
        if repeated.is_err() && self.lacks_state(block, nodes).await? {
            return Ok(FirstAttempt::Undecided);
        }
        repeated
    }

    /// Whether a chain that the script can read has dropped its state as of the target chain's `pin`.
    async fn lacks_state(self, pin: Block, flags: &[RpcFlag]) -> anyhow::Result<bool> {
        let network = self.chains.network;
        if self.refuses_state(&network.rpc, pin).await {
            return Ok(true);
        }
        let others = network.chains.keys().filter(|chain| **chain != network.rpc.chain());
        for chain in others {
            let Some(rpc) = nodes::source_client(&network.chains, flags, *chain) else { continue };
            let block = nodes::block(&rpc, At::Time(pin.timestamp)).await?;
            if self.refuses_state(&rpc, block).await {
                return Ok(true);
            }
        }
        Ok(false)
    }

    /// Only a node's own refusal counts. A request without an answer says nothing about the state.
    async fn refuses_state(self, rpc: &Rpc, block: Block) -> bool {
        let balance = rpc.balance(self.chains.workflow.account, at(block.hash)).await;
        matches!(balance, Err(RpcError::Node { .. } | RpcError::NoBlock { .. }))
    }

    /// Repeats the attempt in the first of these slots that shows the last operation. `block` is the first slot's pin.
    async fn repeat(
        self,
        attempts: &impl Attempts,
        due_slot: Slot,
        slots: std::ops::Range<Slot>,
        mut block: Block,
    ) -> anyhow::Result<FirstAttempt> {
        let mut slot = slots.start;
        while self.is_in_flight(slot, block).await? {
            slot += 1;
            if slot == slots.end {
                return Ok(FirstAttempt::Undecided);
            }
            block = self.pin(slot).await?;
        }
        let owed = match self.chains.decide_in(slot, self.past, due_slot).await {
            Ok(decided) => decided.owed,
            Err(Stop::NotDue(why)) if closes_due_time(&self.chains.workflow, why) => return Ok(FirstAttempt::Empty),
            Err(Stop::NotDue(_) | Stop::NotFinal | Stop::InFlight) => return Ok(FirstAttempt::Undecided),
            Err(Stop::Unknown | Stop::Condition) => return Err(Unknown.into()),
        };
        let is_empty =
            !owed.rearms && attempts.is_empty(EarlierRun { version: self, slot, block, owed: &owed }).await?;
        Ok(if is_empty { FirstAttempt::Empty } else { FirstAttempt::HadWork })
    }

    /// The first slot in which the publication, the last operation and `interval` allow a run for a due time.
    fn first_allowed_slot(self, due_slot: Slot) -> Slot {
        let Self { found, chains, past } = self;
        let pace = chains.pace();
        let mut first = due_slot.max(chains.new_run_from(past));
        if chains.workflow.is_serial() {
            first = first.max(chains.workflow.first_turn(&pace));
        }
        if chains.workflow.is_scheduled() {
            return first;
        }
        let last_success = past.success.map_or(0, |slot| pace.schedule.start_seconds(slot));
        let last_run = last_success.max(found.options().earlier.last);
        first.max(pace.slot_from(last_run.saturating_add(found.limit().interval_seconds)))
    }

    /// Whether a slot's pin does not show the last operation yet. Operators wait for that.
    async fn is_in_flight(self, slot: Slot, pin: Block) -> anyhow::Result<bool> {
        let Chains { network, workflow, rules, operations, .. } = self.chains;
        let Some((last, share)) = operations.latest.last() else { return Ok(false) };
        if !workflow.is_serial() || slot >= last.slot + rules.attempt_every_in(last.slot) {
            return Ok(false);
        }
        let number = (U256::from(last.workflow) << 64) | U256::from(share.code(last.slot));
        let call = isSpentCall { account: workflow.account, sessionNonce: number };
        Ok(!network.rpc.call(network.contracts.validator_module, &call, pin.hash).await?)
    }

    /// The first slot whose pin shows the publication.
    fn published_in(self) -> Slot {
        let target = self.chains.rules.target_chain;
        self.chains.now().history.pin_times(target).first_showing(self.chains.workflow.published_at)
    }

    fn pin_time(self, slot: Slot) -> u64 {
        self.chains.now().history.pin_times(self.chains.rules.target_chain).at(slot)
    }

    async fn pin(self, slot: Slot) -> anyhow::Result<Block> {
        let block = nodes::block(&self.chains.network.rpc, At::Time(self.pin_time(slot))).await;
        block.with_context(|| format!("cannot find the block of slot {slot}"))
    }
}
