//! Reads published workflows with their sessions, funds and executions.

use std::collections::BTreeMap;

use alloy::primitives::{Address, U256};
use ditto_evaluator::{Past as EvaluatedPast, last_chance, suspending_reverts};
use ditto_host::counted;
use ditto_protocol::clock::Slot;
use ditto_protocol::task::{Occurrence, Share, WorkflowId};
use ditto_workflow::registry::due_slots::Done;
use futures::future::OptionFuture;
use futures::{StreamExt, TryStreamExt, stream};
use serde::Serialize;

use crate::chain::cache::Cache;
use crate::chain::executions::{Ended, Execution, Operations};
use crate::chain::grant::GrantStatus;
use crate::chain::history::Chains;
use crate::chain::index::Publication;
use crate::chain::network::Network;
use crate::chain::owed::Unfinished;
use crate::chain::published::{self, Past, Registered};
use crate::chain::read_error::ReadError;
use crate::chain::reverts::{self, Reverts};
use crate::chain::session_id::SessionId;
use crate::chain::{cost, moved, prefetch, recent, spent, wallet};
use crate::model::decoder::Decoder;
use crate::model::due;
use crate::model::state::State;

/// The number of consecutive reverted operations after which a workflow is suspended.
const MAX_REVERTS: usize = ditto_workflow::registry::REVERTS;
/// The number of latest operations that are checked for a workflow with a `count`, because reverted ones do not
/// count.
const COUNTED: usize = 100;
/// The number of an account's workflows that are read at the same time. Their reads share batches.
pub(crate) const CONCURRENCY: usize = 128;

/// A time at which a workflow is due.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
pub(crate) struct Next {
    /// `None` if the network's slots are unknown.
    pub slot: Option<Slot>,
    /// Unix seconds.
    pub at: i64,
}

impl Next {
    /// A text for the time, with the slot if that is known.
    pub(crate) fn with_slot(&self, time: String) -> String {
        match self.slot {
            Some(slot) => format!("{time} (slot {slot})"),
            None => time,
        }
    }
}

/// The state of a workflow.
pub(crate) struct WorkflowStatus {
    /// The workflow with its session, policy and funds.
    pub found: Registered,
    /// Its state.
    pub state: State,
    /// The number of its executions.
    pub executed: u64,
    /// The latest of them, newest first.
    pub executions: Vec<Execution>,
    /// The number of executions by the versions that it continues, and in earlier deployments.
    pub executed_earlier: u64,
    /// The latest of those earlier executions, newest first.
    pub earlier: Vec<Execution>,
    /// The executions that limit further runs. `count` and `interval` do not apply to the rest of a run.
    pub past: Past,
    /// The successes, also of earlier versions.
    done: Done,
    /// Whether its wallet no longer uses the account's code.
    pub is_detached: bool,
    /// The operations of all versions that count towards no limit.
    pub uncounted: Uncounted,
    /// Its last run, if that needs further operations.
    pub unfinished: Option<Unfinished>,
    /// Whether a run may be in progress, and the endpoint does not serve the logs that would tell.
    pub(crate) may_be_unfinished: bool,
    /// Why an execution's result is unknown, if one is. It then counts as a success.
    pub(crate) unknown_result: Option<ReadError>,
    /// The further operations of its latest runs, by the slot of their first.
    pub continued: BTreeMap<Slot, Vec<Execution>>,
    /// The wallet's permission that funds it.
    pub grant: Option<GrantStatus>,
    /// The cost of a run, estimated from the latest ones.
    pub run_wei: U256,
    /// The funds that a run needs at its start.
    pub(crate) prefund: U256,
    /// Its latest reverts, and the pause that they cause.
    pub reverts: Reverts,
}

/// Operations that only saved state, re-armed a crossing or discarded events. Beyond the last two thousand, the count also
/// includes those that ended a run.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Uncounted {
    pub count: u64,
    pub last: Option<Slot>,
}

impl WorkflowStatus {
    /// A workflow that has never executed.
    #[cfg(test)]
    pub(crate) fn new(network: &Network, found: Registered) -> Self {
        evaluate(network, found, ExecutionHistory::default(), &Operations::default(), 0, &Decoder::default())
    }

    /// Whether this version can never run again. A revoked one can, once its session is opened.
    pub(crate) fn is_final(&self) -> bool {
        matches!(self.state, State::Cancelled | State::Done | State::Expired)
    }

    /// Checks the token transfers of its listed executions against their receipts. Views do that before they show a success.
    pub(crate) async fn confirm_transfers(&mut self, network: &Network) {
        let session = SessionId::from(&self.found.workflow);
        let all = self.executions.iter_mut().chain(&mut self.earlier);
        let runs = Vec::from_iter(all.filter(|run| run.ended == Ended::Succeeded && run.has_transfers));
        let reads = Vec::from_iter(runs.iter().map(|run| moved::read_run(network, session, run, &self.continued)));
        let results = futures::future::join_all(reads).await;
        for (run, moved) in runs.into_iter().zip(results) {
            match moved.map(|moved| moved.unconfirmed.len()) {
                Ok(0) => {}
                Ok(count) => {
                    run.ended = Ended::Unconfirmed;
                    run.unconfirmed = count;
                    run.reason = Some(format!("the token logged nothing for {}", counted(count, "transfer")));
                }
                Err(cause) => {
                    run.ended = Ended::Unknown;
                    self.unknown_result.get_or_insert(cause);
                }
            }
        }
    }

    /// Whether its crossing can fire; `None` without one, or if its last result is unknown.
    pub(crate) fn is_armed(&self) -> Option<bool> {
        let workflow = self.found.for_operators();
        let is_known = self.latest().is_none_or(|last| last.ended != Ended::Unknown);
        (is_known && workflow.has_crossing()).then(|| workflow.is_armed(self.done.last, self.uncounted.last))
    }

    /// The next scheduled due times, at most `count`. Call this just before displaying them, because some may pass in
    /// the meantime.
    #[must_use]
    pub(crate) fn next(&self, network: &Network, count: usize) -> Vec<Next> {
        if !self.state.goes_on() {
            return Vec::new();
        }
        let from = due::now().max(self.reverts.pause_end.unwrap_or_default());
        let next = due::next_published(&self.found.for_operators(), network.pace(), self.done, from, count);
        let next = next.unwrap_or_default().into_iter();
        next.map(|(slot, at)| Next { slot: network.schedule.map(|_| slot), at: at.timestamp() }).collect()
    }

    /// Its first due time from this Unix time on, which may have passed; `u64::MAX` if it has none. `None` unless the clock alone
    /// decides it.
    pub(crate) fn first_due_from(&self, network: &Network, from: u64) -> Option<u64> {
        let due = due::next_published(&self.found.for_operators(), Some(network.pace()?), self.done, from, 1)?;
        Some(due.first().map_or(u64::MAX, |(_, at)| at.timestamp().unsigned_abs()))
    }

    /// Whether its next scheduled run executes after midnight (UTC), when the session's budgets renew. A reverted run
    /// is owed at once.
    pub(crate) fn waits_for_another_day(&self, network: &Network) -> bool {
        // A slot may begin before its scheduled time.
        let slot_seconds = network.schedule.map_or(0, |schedule| schedule.slot_seconds);
        let next = self.next(network, 1).first().map(|next| next.at.unsigned_abs().saturating_add(slot_seconds));
        self.reverts.in_a_row == 0 && next.is_some_and(|next| next / due::DAY > network.block.timestamp / due::DAY)
    }

    /// Whether it is active, and the clock alone makes it due.
    pub(crate) fn follows_clock(&self) -> bool {
        let workflow = self.found.for_operators();
        self.state == State::Active && workflow.chains().next().is_none() && workflow.feed_triggers().next().is_none()
    }

    /// Whether `count` or `valid_until` leaves it no more than this many due times.
    pub(crate) fn ends_within(&self, network: &Network, runs: u16) -> bool {
        let count = self.found.limit().count;
        let has_end = self.follows_clock() && network.schedule.is_some() && self.found.window().1 != 0;
        (count > 0 && count.saturating_sub(self.counted()) <= u64::from(runs))
            || (has_end && self.next(network, usize::from(runs) + 1).len() <= usize::from(runs))
    }

    /// The successes that count for `count`, also those of earlier versions.
    #[must_use]
    pub(crate) fn counted(&self) -> u64 {
        self.done.successes
    }

    /// The slot of the last of these successes.
    pub(crate) fn last_success(&self) -> Option<Slot> {
        self.done.last
    }

    /// The latest execution of any version.
    #[must_use]
    pub(crate) fn latest(&self) -> Option<&Execution> {
        self.executions.first().into_iter().chain(self.earlier.first()).max_by_key(|execution| execution.slot)
    }

    /// The slot of its latest operation of any kind.
    pub(crate) fn last_operation(&self) -> Option<Slot> {
        let last = self.latest().map(|last| last.slot).max(self.uncounted.last);
        last.max(self.unfinished.map(|unfinished| unfinished.last))
    }
}

/// Reads a workflow, with this many of its latest executions.
///
/// # Errors
/// When no workflow has this id, or the endpoint does not respond.
pub(crate) async fn one(
    network: &Network,
    id: WorkflowId,
    last: usize,
    decoder: &Decoder,
) -> anyhow::Result<WorkflowStatus> {
    let found = published::find(network, id).await?;
    at(network, found, last, decoder).await
}

/// Reads the remaining state of a workflow that is already loaded.
///
/// # Errors
/// When the node does not respond.
pub(crate) async fn at(
    network: &Network,
    found: Registered,
    last: usize,
    decoder: &Decoder,
) -> anyhow::Result<WorkflowStatus> {
    let _cache = Cache::open(network);
    let account = found.workflow.account;
    let history = ExecutionHistory::read(network, &found).await?;
    let operations = operations(network, account, std::iter::once((&found, &history)), last).await;
    let mut status = evaluate(network, found, history, &operations, last, decoder);
    add_wallet(network, account, std::slice::from_mut(&mut status)).await?;
    Ok(status)
}

/// Whether a workflow is not known to have ended. Only one with a `count` needs its history for that.
pub(crate) async fn may_run(network: &Network, found: &Registered) -> bool {
    if found.limit().count == 0 {
        return !found.state(Past::default(), network.block.timestamp).is_over();
    }
    // A workflow whose history cannot be read may still run.
    let Ok(status) = Box::pin(at(network, found.clone(), COUNTED, &Decoder::default())).await else { return true };
    !status.state.is_over() || (status.state == State::Done && status.unknown_result.is_some())
}

/// Reads an account's publications, in order.
///
/// # Errors
/// When the node does not respond.
pub(crate) async fn all(
    network: &Network,
    account: Address,
    published: Vec<Publication>,
    last: usize,
    decoder: &Decoder,
) -> anyhow::Result<Vec<WorkflowStatus>> {
    let _cache = Cache::open(network);
    let inspect = |publication: Publication| async move {
        let Publication { id, workflow, block, cancelled } = publication;
        let prefetched = OptionFuture::from((!cancelled).then(|| prefetch::report(network, id, &workflow)));
        let found = published::surrounded(network, id, workflow.clone(), cancelled);
        let (found, time, _) = futures::join!(found, recent::block(network, block), prefetched);
        let found = Registered { published_at: time.unwrap_or_default(), ..found? };
        let history = ExecutionHistory::read(network, &found).await?;
        anyhow::Ok((found, history))
    };
    let loaded: Vec<(Registered, ExecutionHistory)> =
        stream::iter(published).map(inspect).buffered(CONCURRENCY).try_collect().await?;
    let both = loaded.iter().map(|(found, history)| (found, history));
    let operations = operations(network, account, both, last).await;
    let mut statuses = Vec::new();
    for (found, history) in loaded {
        statuses.push(evaluate(network, found, history, &operations, last, decoder));
    }
    add_wallet(network, account, &mut statuses).await?;
    Ok(statuses)
}

/// A workflow's executions that did not revert. It reads the results of the last two thousand, and its status of far fewer.
pub(crate) async fn successes(network: &Network, status: &WorkflowStatus) -> anyhow::Result<u64> {
    let ExecutionHistory { occurrences, own_unlisted, other_unlisted, .. } =
        ExecutionHistory::read(network, &status.found).await?;
    let schedule = match network.schedule {
        Some(schedule) if occurrences.len() > MAX_REVERTS => schedule,
        _ => return Ok(status.counted()),
    };
    let workflow = &status.found.workflow;
    let failed = Operations::read(network, workflow.account, std::slice::from_ref(&occurrences), |outcome| {
        outcome.failure.is_some()
    })
    .await;
    let decoder = Decoder::default();
    let endings = occurrences.iter().map(|one| failed.ending(schedule, *one, workflow.sessionKey, &decoder).ended);
    Ok(other_unlisted.saturating_add(own_unlisted + endings.filter(|ended| *ended != Ended::Reverted).count() as u64))
}

/// Adds the state of the account's wallet and grants to its workflows that may still run.
async fn add_wallet(network: &Network, account: Address, all: &mut [WorkflowStatus]) -> anyhow::Result<()> {
    let open = Vec::from_iter(all.iter_mut().filter(|status| !status.is_final()));
    if open.is_empty() {
        return Ok(());
    }
    let is_detached =
        wallet::is_detached(&network.rpc, network.contracts.validator_module, account, network.block.hash);
    let grants = Vec::from_iter(open.iter().map(|status| GrantStatus::for_workflow(network, &status.found)));
    let (is_detached, grants) = futures::join!(is_detached, futures::future::try_join_all(grants));
    let is_detached = is_detached?;
    for (status, grant) in open.into_iter().zip(grants?) {
        status.is_detached = is_detached;
        status.grant = grant;
    }
    Ok(())
}

/// The executions of a workflow, including replaced versions.
#[derive(Debug, Default)]
struct ExecutionHistory {
    /// The latest ones, oldest first.
    occurrences: Vec<Occurrence>,
    /// The number of this version's older executions.
    own_unlisted: u64,
    /// The same for other versions, and for an earlier deployment of the contracts.
    other_unlisted: u64,
    uncounted: Uncounted,
    /// The further operations of the runs that began in these slots.
    continued: BTreeMap<Slot, Vec<Occurrence>>,
    unfinished: Option<Unfinished>,
    may_be_unfinished: bool,
    /// The evaluator's view of the past. It is read only if a recent run has several operations.
    evaluated: Option<EvaluatedPast>,
}

impl ExecutionHistory {
    async fn read(network: &Network, found: &Registered) -> anyhow::Result<Self> {
        if network.schedule.is_none() {
            return Ok(Self::default());
        }
        let options = found.options();
        let mut versions = options.replaces;
        versions.push(found.id);
        let spent = spent::latest_operations(network, found.workflow.account, &versions).await?;
        let mut history = Self {
            own_unlisted: spent.earlier(|version, share| version == found.id && share.makes_calls()),
            other_unlisted: spent
                .earlier(|version, share| version != found.id && share.makes_calls())
                .saturating_add(options.earlier.count),
            uncounted: Uncounted { count: spent.earlier(|_, share| share == Share::Discarded), last: None },
            ..Self::default()
        };
        let all = spent.latest;
        let mut continues_run = false;
        for (occurrence, share) in &all {
            if share.makes_calls() {
                history.occurrences.push(*occurrence);
            } else if *share == Share::Discarded {
                history.uncounted.count += u64::from(!continues_run);
                history.uncounted.last = Some(occurrence.slot);
            }
            if continues_run
                && !share.makes_calls()
                && let Some(first) = history.occurrences.last()
            {
                history.continued.entry(first.slot).or_default().push(*occurrence);
            }
            continues_run = share.leaves_events();
        }
        let most_reverts = suspending_reverts(&found.for_operators());
        let has_parts = all.iter().rev().take(most_reverts + 1).any(|(_, share)| share.leaves_events());
        if has_parts
            && !found.cancelled
            && let Some(chains) = Chains::open(network, found).await?
        {
            if let Ok(past) = chains.past().await {
                history.unfinished = chains.unfinished(&past);
                history.evaluated = Some(past);
            } else if let Some((last, _)) = all.last() {
                history.may_be_unfinished = chains.slot <= last_chance(&chains.rules, &chains.workflow, last.slot);
            }
        }
        Ok(history)
    }

    /// Counts the reverts among the latest runs, which are given newest first, and among their further operations.
    fn reverts(
        &self,
        network: &Network,
        found: &Registered,
        runs: &[Execution],
        continued: &BTreeMap<Slot, Vec<Execution>>,
    ) -> Reverts {
        let in_a_row = match &self.evaluated {
            Some(past) => past.reverted,
            None => reverts_in_a_row(found.id, runs, self.uncounted.last),
        };
        let reverted = runs.iter().chain(continued.values().flatten()).filter(|one| one.ended == Ended::Reverted);
        let today = reverted.filter(|one| one.due / due::DAY >= network.block.timestamp / due::DAY).count();
        let last = self.evaluated.as_ref().map_or(runs.first().map(|last| last.slot), |past| past.last);
        let pauses = (MAX_REVERTS..suspending_reverts(&found.for_operators())).contains(&in_a_row);
        let pause_end = match last {
            Some(last) if pauses => reverts::pause_end(network, in_a_row, last),
            _ => None,
        };
        Reverts { in_a_row, today, pause_end }
    }

    /// The latest executions, whose results are read.
    fn last(&self, found: &Registered, shown: usize) -> &[Occurrence] {
        let counts = found.limit().count > 0;
        let wanted = shown.max(suspending_reverts(&found.for_operators())).max(if counts { COUNTED } else { 0 });
        &self.occurrences[self.occurrences.len().saturating_sub(wanted)..]
    }
}

/// The operations with the latest executions of these workflows; empty if there are none.
async fn operations<'a>(
    network: &Network,
    account: Address,
    histories: impl Iterator<Item = (&'a Registered, &'a ExecutionHistory)>,
    shown: usize,
) -> Operations {
    let mut workflows = Vec::new();
    for (found, history) in histories {
        let mut wanted = Vec::new();
        for first in history.last(found, shown) {
            wanted.push(*first);
            wanted.extend(history.continued.get(&first.slot).into_iter().flatten());
        }
        workflows.push(wanted);
    }
    Operations::read(network, account, &workflows, |_| true).await
}

fn evaluate(
    network: &Network,
    found: Registered,
    history: ExecutionHistory,
    operations: &Operations,
    shown: usize,
    decoder: &Decoder,
) -> WorkflowStatus {
    let ending = |occurrence: &Occurrence| {
        Some(operations.ending(network.schedule?, *occurrence, found.workflow.sessionKey, decoder))
    };
    let mut continued: BTreeMap<Slot, Vec<Execution>> = BTreeMap::new();
    let whole_run = |first: &Occurrence| {
        let mut run = ending(first)?;
        for further in history.continued.get(&first.slot).into_iter().flatten().filter_map(ending) {
            run.cost_wei = [run.cost_wei, further.cost_wei].into_iter().flatten().reduce(U256::saturating_add);
            run.at = further.at.or(run.at);
            run.has_transfers |= further.has_transfers;
            continued.entry(first.slot).or_default().push(further);
        }
        Some(run)
    };
    let latest: Vec<Execution> = history.last(&found, shown).iter().rev().filter_map(whole_run).collect();
    let unknown_result = latest.iter().any(|one| one.ended == Ended::Unknown).then(|| operations.unknown_cause());
    let paid = latest.iter().filter_map(|execution| execution.cost_wei).max();
    let paymaster = found.options().paymaster;
    let run_wei = paid.unwrap_or_else(|| {
        cost::run_cost(&found.tipped(&network.block), cost::LEAST_CALL_GAS, &[], paymaster.as_ref())
    });
    let own = |execution: &Execution| execution.workflow == found.id;
    let own_listed = history.occurrences.iter().filter(|occurrence| occurrence.workflow == found.id).count() as u64;
    let executed = own_listed + history.own_unlisted;
    let executed_earlier = history.other_unlisted.saturating_add(history.occurrences.len() as u64 - own_listed);
    let mut past = past(found.id, executed, executed_earlier, &latest);
    let reverts = history.reverts(network, &found, &latest, &continued);
    past.rests = reverts.in_a_row >= suspending_reverts(&found.for_operators());
    let (mut executions, mut earlier): (Vec<Execution>, Vec<Execution>) = latest.into_iter().partition(own);
    executions.truncate(shown);
    earlier.truncate(shown);
    let limited = if history.unfinished.is_some() || history.may_be_unfinished {
        Past { counted: 0, last: None, ..past }
    } else {
        past
    };
    let state = found.state(limited, network.block.timestamp);
    let done = Done { successes: past.counted, last: past.last };
    let prefund = found.prefund(&network.block, cost::LEAST_CALL_GAS, &[]);
    WorkflowStatus {
        found,
        state,
        executed,
        executions,
        executed_earlier,
        earlier,
        past: limited,
        done,
        uncounted: history.uncounted,
        unfinished: history.unfinished,
        may_be_unfinished: history.may_be_unfinished,
        unknown_result,
        continued,
        grant: None,
        run_wei,
        prefund,
        is_detached: false,
        reverts,
    }
}

/// A version's reverts since its last success or uncounted operation. So an edit that follows reverts is tried again.
fn reverts_in_a_row(id: WorkflowId, executions: &[Execution], uncounted: Option<Slot>) -> usize {
    let own = executions.iter().filter(|one| one.workflow == id);
    own.take_while(|one| one.ended == Ended::Reverted && uncounted < Some(one.slot)).count()
}

/// The executions that decide whether a workflow continues. Reverts are retried, so they do not count.
fn past(id: WorkflowId, own: u64, earlier: u64, executions: &[Execution]) -> Past {
    let reverted = |execution: &&Execution| execution.ended == Ended::Reverted;
    let all_reverts = executions.iter().filter(reverted).count() as u64;
    let own_reverts = executions.iter().filter(reverted).filter(|execution| execution.workflow == id).count() as u64;
    let earlier = earlier.saturating_sub(all_reverts - own_reverts);
    Past {
        counted: own.saturating_sub(own_reverts).saturating_add(earlier),
        earlier,
        last: executions.iter().find(|execution| !reverted(execution)).map(|execution| execution.slot),
        rests: false,
    }
}

#[cfg(test)]
mod tests;
