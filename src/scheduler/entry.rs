//! One workflow's watched reads, and what their answers say about it.
//!
//! Only current answers let a workflow sleep, but outdated ones suffice to evaluate it. Under load, a workflow's reads get
//! their turns in different slots, so they may never all be current.

use std::num::NonZero;
use std::sync::Arc;

use alloy::primitives::U256;
use alloy::sol_types::SolCall;

use ditto_chain::bindings::EntryPoint::balanceOfCall;
use ditto_chain::bindings::validator_module::DittoValidatorModule::sessionOfCall;
use ditto_chain::mirror::{Query, QueryId};
use ditto_protocol::clock::Slot;
use ditto_protocol::paymaster::Payer;
use ditto_protocol::userop::{nonce_keys, nonce_slot};
use ditto_sandbox::ReadRequest;
use ditto_workflow::registry::Workflow;
use ditto_workflow::registry::crossing::Crossing;
use ditto_workflow::registry::triggers::Condition;
use ditto_workflow::watching::{call, query_of};

use super::answer::Answer;
use super::slot::{Now, TargetChain};
use super::subscribers::Subscribers;
use super::watched::Watched;
use crate::slot_state::hints::Sleep;

/// The watched reads, and the workflows that depend on them.
#[derive(Default)]
pub(super) struct Reads {
    pub watched: Watched,
    pub subscribers: Subscribers,
}

impl Reads {
    fn last(&self, id: QueryId) -> Result<&Answer, Skip> {
        self.watched.last(id).map(|(_, answer)| answer).ok_or(Skip::Waits(id))
    }

    /// Fails if one of these reads has no answer at the slot's pin yet.
    fn require_current(&self, ids: &[QueryId]) -> Result<(), Skip> {
        ids.iter().try_for_each(|id| self.watched.current(*id).map(drop).ok_or(Skip::Waits(*id)))
    }
}

/// Why a workflow is not evaluated.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Skip {
    Asleep(Sleep),
    /// Its session is missing or over.
    NoSession,
    /// Its session opens at this second.
    Paused(u64),
    /// Its payer has only this many wei, which do not cover an operation.
    Unfunded(u64),
    /// This read has no current answer yet.
    Waits(QueryId),
    /// Its event triggers wait for their turn to search the past.
    Queued,
    /// Its events have a gap, which the backfill has yet to search.
    Gap,
}

/// A workflow's state after its last visit.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum State {
    /// It has no check before its timer.
    Timer,
    /// It has no work until a read's answer changes, an event arrives or its timer expires.
    Asleep,
    /// Like `Asleep`, but it also wakes when fees fall so far that this many wei cover an operation.
    Unfunded(u64),
    /// It lacks a read's answer.
    Waiting,
    /// It waits for a search of its events.
    Queued,
    /// It was evaluated.
    Awake,
}

/// The reads that a workflow depends on.
#[derive(Default)]
struct Dependencies {
    /// Its session, and the parts of its payer's funds. Watched only until they suffice.
    funding: Box<[QueryId]>,
    /// One for each of its conditions.
    conditions: Box<[QueryId]>,
    crossing: Option<Box<CrossingReads>>,
    /// The reads of a run that returned nothing, with the hashes of their answers.
    script: Option<Box<[ScriptRead]>>,
}

/// The reads that decide whether a crossing must be re-armed.
struct CrossingReads {
    rearm: Condition,
    value: QueryId,
    /// The nonces of its lane, which change with each execution.
    nonces: Vec<QueryId>,
}

type ScriptRead = (QueryId, [u8; 32]);

pub(super) struct Entry {
    pub workflow: Arc<Workflow>,
    /// The slot of its timer.
    pub timer: Option<NonZero<Slot>>,
    /// The number of the last plan in which it was evaluated.
    pub evaluated_in: u64,
    /// The number of the last plan in or after which something woke it.
    pub woken_in: u64,
    pub state: State,
    /// Its last evaluation showed that it is not due before this slot, unless it is woken.
    pub quiet_until: Option<NonZero<Slot>>,
    /// The slot of the last execution that an evaluation has seen, or 0.
    pub executed_in: Slot,
    /// Whether its session and funds are checked before its triggers.
    pub needs_funding_check: bool,
    /// The last slot in which its session and funds were found sufficient.
    pub funded_in: Option<NonZero<Slot>>,
    /// Set for good once it had work while it slept.
    pub never_sleeps: bool,
    dependencies: Dependencies,
}

impl Entry {
    pub(super) fn new(workflow: Arc<Workflow>) -> Self {
        // A schedule costs nothing to check, and funds are read before every run.
        let needs_funding_check = workflow.chains().next().is_some();

        Self {
            workflow,
            timer: None,
            evaluated_in: 0,
            woken_in: 0,
            state: State::Timer,
            quiet_until: None,
            executed_in: 0,
            needs_funding_check,
            funded_in: None,
            never_sleeps: false,
            dependencies: Dependencies::default(),
        }
    }

    /// Its payer's wei if it is unfunded, and otherwise 0.
    pub(super) fn funds(&self) -> u64 {
        if let State::Unfunded(funds) = self.state { funds } else { 0 }
    }

    /// Checks the session, and that the payer can pay for an operation. A failed read does not count against the workflow.
    pub(super) fn check_funding(&mut self, reads: &mut Reads, target: TargetChain, now: Now<'_>) -> Result<(), Skip> {
        let TargetChain { id: chain, contracts } = target;
        let payer = self.workflow.payer();
        // This differs from `payer` until a paymaster has consented.
        let charged = now.rules.payer(&self.workflow);
        if self.dependencies.funding.is_empty() {
            let (Payer::Account(account) | Payer::Paymaster(account)) = payer;
            let session = sessionOfCall { account: self.workflow.account, sessionKey: self.workflow.session_key };
            let queries = [
                Some(call(contracts.validator_module, session.abi_encode().into())),
                Some(call(contracts.entry_point, balanceOfCall { account }.abi_encode().into())),
                matches!(payer, Payer::Account(_)).then_some(Query::Balance(account)),
            ];
            let ids = queries.into_iter().flatten().map(|query| reads.watched.add(chain, query, charged)).collect();
            self.change(reads, |dependencies| dependencies.funding = ids);
        }
        let Some((session, balances)) = self.dependencies.funding.split_first() else { return Ok(()) };
        if let Some(skip) = closed_session(reads.last(*session)?, now.start_seconds) {
            reads.require_current(&[*session])?;
            return Err(skip);
        }
        let mut funds = U256::ZERO;
        for id in balances {
            funds = funds.saturating_add(reads.last(*id)?.word(0).unwrap_or(now.prefund));
        }
        reads.watched.set_funds(payer, funds);
        if funds < now.prefund {
            reads.require_current(balances)?;
            return Err(Skip::Unfunded(funds.saturating_to()));
        }
        self.needs_funding_check = false;
        self.funded_in = NonZero::new(now.slot);
        self.change(reads, |dependencies| dependencies.funding = Box::default());
        Ok(())
    }

    /// Fails unless all conditions may hold.
    pub(super) fn check_conditions(&mut self, reads: &mut Reads, now: Now<'_>) -> Result<(), Skip> {
        if self.dependencies.conditions.is_empty() && self.workflow.conditions().next().is_some() {
            let payer = now.rules.payer(&self.workflow);
            let watch = |(_, condition): (u8, &Condition)| {
                reads.watched.add(condition.chain_id, call(condition.target, condition.data.clone()), payer)
            };
            let ids = self.workflow.conditions().map(watch).collect();
            self.change(reads, |dependencies| dependencies.conditions = ids);
        }
        let mut result = Ok(());
        for ((_, condition), id) in self.workflow.conditions().zip(&self.dependencies.conditions) {
            let may_hold = |answer: &Answer| answer.returned().is_none_or(|returned| condition.holds(returned));
            if reads.last(*id).is_ok_and(may_hold) {
                continue;
            }
            result = reads.require_current(&[*id]);
            if result.is_ok() {
                return Err(Skip::Asleep(Sleep::Trigger));
            }
        }
        result
    }

    /// Whether it has a crossing whose value may re-arm it. Then neither its conditions nor its script matter.
    pub(super) fn may_rearm(&mut self, reads: &mut Reads, target: TargetChain, now: Now<'_>) -> Result<bool, Skip> {
        let TargetChain { id: chain, contracts } = target;
        if self.dependencies.crossing.is_none()
            && let Some(Crossing { rearm, .. }) = self.workflow.crossing()
        {
            let payer = now.rules.payer(&self.workflow);
            let value = reads.watched.add(rearm.chain_id, call(rearm.target, rearm.data.clone()), payer);
            let nonces = nonce_keys(contracts.validator_module, self.workflow.id as u32).map(|key| {
                let nonce = Query::Storage(contracts.entry_point, nonce_slot(self.workflow.account, key));
                reads.watched.add(chain, nonce, payer)
            });
            self.change(reads, |dependencies| {
                dependencies.crossing = Some(CrossingReads { rearm, value, nonces: nonces.into() }.into())
            });
        }
        let Some(crossing) = &self.dependencies.crossing else { return Ok(false) };
        // The evaluation may let it sleep until the value changes, so both must have seen the same one.
        reads.require_current(&[crossing.value])?;
        Ok(reads.last(crossing.value)?.returned().is_none_or(|returned| crossing.rearm.holds(returned)))
    }

    /// Whether a change of its crossing wakes it. A nonce only grows, so even an outdated one shows the next execution.
    pub(super) fn watches_crossing(&self, reads: &Reads) -> bool {
        let value = self.dependencies.crossing.as_ref().and_then(|crossing| reads.watched.current(crossing.value));
        value.is_some_and(|(_, answer)| answer.returned().is_some())
    }

    /// Fails if the script would get the same answers as in a run that returned nothing.
    pub(super) fn check_script(&self, reads: &Reads) -> Result<(), Skip> {
        let Some(script) = &self.dependencies.script else { return Ok(()) };
        let has_changed = |(id, hash): &ScriptRead| {
            reads.watched.last(*id).is_some_and(|(query, answer)| answer.hash(query) != Some(*hash))
        };
        if script.iter().any(has_changed) {
            return Ok(());
        }
        script.iter().try_for_each(|(id, _)| reads.require_current(&[*id]))?;
        Err(Skip::Asleep(Sleep::Script))
    }

    /// Whether all its reads have had their turn at the slot's pin.
    pub(super) fn is_current(&self, reads: &Reads) -> bool {
        self.subscriptions().all(|(id, _)| reads.watched.current(id).is_some())
    }

    pub(super) fn has_heavy_condition(&self, reads: &Reads) -> bool {
        let crossing = self.dependencies.crossing.iter().map(|crossing| &crossing.value);
        self.dependencies.conditions.iter().chain(crossing).any(|id| reads.watched.is_heavy(*id))
    }

    /// Watches the reads of a run that returned nothing.
    pub(super) fn watch_script(&mut self, reads: &mut Reads, run_reads: Vec<(ReadRequest, [u8; 32])>, payer: Payer) {
        let parse = |(request, hash): (ReadRequest, _)| Some((request.chain_id, query_of(&request)?, hash));
        let queries: Option<Vec<_>> = run_reads.into_iter().map(parse).collect();
        let watch = |(chain, query, hash)| (reads.watched.add(chain, query, payer), hash);
        let script = queries.map(|queries| queries.into_iter().map(watch).collect());
        self.change(reads, |dependencies| dependencies.script = script);
    }

    /// Stops watching the reads of its conditions and script.
    pub(super) fn release_triggers(&mut self, reads: &mut Reads) {
        self.change(reads, |dependencies| {
            dependencies.conditions = Box::default();
            dependencies.crossing = None;
            dependencies.script = None;
        });
    }

    /// Stops watching the reads of its script. Returns whether they were watched.
    pub(super) fn release_script(&mut self, reads: &mut Reads) -> bool {
        let was_watched = self.dependencies.script.is_some();
        if was_watched {
            self.change(reads, |dependencies| dependencies.script = None);
        }
        was_watched
    }

    pub(super) fn release(&mut self, reads: &mut Reads) {
        self.change(reads, |dependencies| *dependencies = Dependencies::default());
    }

    /// Changes the dependencies. Renews all subscriptions, because two dependencies may share one.
    fn change(&mut self, reads: &mut Reads, change: impl FnOnce(&mut Dependencies)) {
        let workflow = self.workflow.id;
        let old: Vec<QueryId> = self.subscriptions().map(|(id, _)| id).collect();
        for (id, condition) in self.subscriptions() {
            reads.subscribers.remove(id, condition, workflow);
        }
        change(&mut self.dependencies);
        if self.workflow.has_crossing() && self.dependencies.crossing.is_none() {
            // Nothing would wake it.
            self.quiet_until = None;
        }
        for (id, condition) in self.subscriptions() {
            reads.subscribers.add(id, condition, workflow);
        }
        for id in old {
            if !reads.subscribers.has(id) {
                reads.watched.remove(id);
            }
        }
    }

    fn subscriptions(&self) -> impl Iterator<Item = (QueryId, Option<&Condition>)> {
        let conditions = self
            .dependencies
            .conditions
            .iter()
            .zip(self.workflow.conditions())
            .map(|(id, (_, condition))| (*id, Some(condition)));
        let others =
            self.dependencies.funding.iter().chain(self.dependencies.script.iter().flatten().map(|(id, _)| id));
        let crossing = self.dependencies.crossing.iter().flat_map(|crossing| {
            crossing.nonces.iter().map(|id| (*id, None)).chain([(crossing.value, Some(&crossing.rearm))])
        });
        conditions.chain(crossing).chain(others.map(|id| (*id, None)))
    }
}

/// Why a session allows no run at this second, by the answer to `sessionOf`.
fn closed_session(answer: &Answer, second: u64) -> Option<Skip> {
    if matches!(answer, Answer::Reverted(_)) {
        return Some(Skip::NoSession);
    }
    let session = sessionOfCall::abi_decode_returns(answer.returned()?).ok()?;
    if (1..second).contains(&session.validUntil.to()) {
        return Some(Skip::NoSession);
    }
    let opens: u64 = session.validAfter.to();
    (opens > second).then_some(Skip::Paused(opens))
}
