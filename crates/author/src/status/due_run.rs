//! Asks the evaluator which run is due now, and whether one was due long enough ago to be overdue.

use std::sync::Arc;

use ditto_chain::RpcError;
use ditto_evaluator::{Decided, Owed, Past, Unknown};
use ditto_protocol::clock::Slot;

use super::Scope;
use super::failed_read::FailedRead;
use crate::chain::history::Chains;
use crate::chain::inspect::WorkflowStatus;
use crate::chain::items::nonces::Nonces;
use crate::chain::network::Network;
use crate::chain::published::{self, Registered};
use crate::chain::read_error::rpc_cause;
use crate::chain::session_id::SessionId;
use crate::chain::{nodes, recent};
use crate::dry_run::first_attempt::Version;

const HOUR: u64 = 3_600;

/// A run whose triggers have fired. Its script may still have nothing to do.
#[derive(Clone)]
pub(crate) struct DueRun<'a> {
    /// Its due time, or that of its last operation if it has begun.
    pub slot: Slot,
    /// The same in Unix seconds.
    pub since: u64,
    pub has_begun: bool,
    /// Whether operators still attempt it, or a later run.
    pub is_open: bool,
    /// Whether it has waited longer than the view's patience.
    pub is_late: Result<bool, FailedRead>,
    /// Its events and items, if it has any.
    pub work: Option<Owed>,
    /// When its grant renews, if it waits for that.
    pub renewal: Option<u64>,
    /// The due time that is open now. It is later than `slot` if a late run has had further events.
    pub latest_slot: Slot,
    chains: Arc<Chains<'a>>,
    past: Past,
}

impl<'a> DueRun<'a> {
    /// `None` if no run is due, or the chain cannot show it.
    pub(crate) async fn read(scope: &Scope<'a>, status: &WorkflowStatus) -> Result<Option<Self>, FailedRead> {
        let network = scope.network;
        // Past values of feeds are not kept.
        let follows_feed = !status.found.options().feed_triggers.is_empty() && status.unfinished.is_none();
        if follows_feed || network.schedule.is_none() || !status.found.for_operators().has_triggers() {
            return Ok(None);
        }
        let published_at = published::published_at(network, &status.found).await.map_err(FailedRead::Publication)?;
        let found = Registered { published_at, ..status.found.clone() };
        let chains = Chains::open_any(network, &found)
            .await
            .map_err(|error| FailedRead::LastResult(Some(error)))?
            .ok_or(FailedRead::Triggers(None))?;
        let has_endpoint =
            |chain| chain == network.rpc.chain() || nodes::source_client(&network.chains, scope.nodes, chain).is_some();
        if !chains.workflow.chains().all(has_endpoint) {
            return Err(FailedRead::OtherChain);
        }
        let chains = chains.with_sources(scope.nodes).await.map_err(|error| FailedRead::Triggers(rpc_cause(&error)))?;
        let chains = Arc::new(chains);
        let latest = network.block.timestamp.saturating_sub(scope.patience);
        let due = Self::evaluate(&chains, &found, latest).await?;
        if chains.lacks_events() && due.as_ref().is_none_or(|due| due.is_late != Ok(true)) {
            return Err(FailedRead::Events(failed_request(&chains)));
        }
        let Some(mut due) = due else { return Ok(None) };
        // What is left of an expired run that its owner has taken over is reported with the losses.
        let nonces = Nonces { account: found.workflow.account, session_key: found.workflow.sessionKey };
        if !due.is_open && nonces.has_record(network, chains.rules.schedule().start_seconds(due.slot)).await? {
            return Ok(None);
        }
        let expires = due.since.saturating_add(found.options().late_hours * HOUR);
        let renewal = status.grant.as_ref().and_then(|grant| grant.awaited_renewal(due.since, network.block.timestamp));
        due.renewal = renewal.filter(|renewal| latest < *renewal && *renewal < expires);
        if due.renewal.is_some()
            || (due.is_open && due.is_late == Ok(true) && is_resumed(network, &found, latest).await)
        {
            due.is_late = Ok(false);
        }
        Ok(Some(due))
    }

    pub(super) fn version<'v>(&'v self, found: &'v Registered) -> Version<'v> {
        Version { found, chains: &self.chains, past: &self.past }
    }

    /// Dates the run by its latest due time, because the earlier ones had nothing to do.
    pub(super) fn skip_to_latest(&mut self, found: &Registered) {
        let start = self.chains.rules.schedule().start_seconds(self.latest_slot);
        self.slot = self.latest_slot;
        self.since = found.due_dates().seconds(start.cast_signed());
        self.is_late = Ok(false);
    }

    /// Asks the evaluator about the present and about an earlier slot. A run is late if it was due by the Unix time `latest`.
    async fn evaluate(chains: &Arc<Chains<'a>>, found: &Registered, latest: u64) -> Result<Option<Self>, FailedRead> {
        let workflow = &chains.workflow;
        let schedule = chains.rules.schedule();
        let latest = schedule.slot_at_ms(latest.saturating_mul(1_000)).unwrap_or_default();
        let past = chains.past().await.map_err(|Unknown| FailedRead::LastResult(failed_request(chains)))?;
        let failed_read = if workflow.has_events() { FailedRead::Events } else { FailedRead::Triggers };
        // An operation that only re-arms a crossing is no run.
        let acting = |decided: Option<Decided>| decided.filter(|decided| !decided.owed.rearms);
        let present = acting(chains.due_now(&past).await.map_err(|Unknown| failed_read(failed_request(chains)))?);
        let reads_chain = workflow.chains().next().is_some();
        let owed = present.as_ref().map(|present| &present.owed);
        let has_begun = owed.is_some_and(Owed::has_begun);
        let run = |slot: Slot, is_late: Result<bool, FailedRead>| {
            let start = schedule.start_seconds(slot);
            let since = if has_begun { start } else { found.due_dates().seconds(start.cast_signed()) };
            let work = owed.filter(|owed| has_begun || !owed.logs.is_empty()).cloned();
            Self {
                slot,
                since,
                has_begun,
                is_open: present.is_some(),
                is_late,
                work,
                renewal: None,
                latest_slot: present.as_ref().map_or(slot, |present| present.due_slot),
                chains: chains.clone(),
                past: past.clone(),
            }
        };
        if has_begun {
            return Ok(past.handled.map(|(last, _)| run(last.slot, Ok(chains.ready_from(&past) <= latest))));
        }
        if present.is_none() && reads_chain {
            return Ok(None);
        }
        let mut is_late = match chains.due_by(&past, latest).await.map(acting) {
            Ok(Some(earlier)) => return Ok(Some(run(earlier.due_slot, Ok(true)))),
            Ok(None) => Ok(false),
            Err(Unknown) if present.is_none() => return Err(FailedRead::Triggers(failed_request(chains))),
            Err(Unknown) => Err(FailedRead::Lateness),
        };
        if workflow.is_scheduled() && reads_chain && is_late.is_ok() {
            match chains.due_by(&past, chains.slot).await.map(acting) {
                Ok(Some(_)) => {}
                Ok(None) => return Ok(None),
                Err(Unknown) => is_late = Err(FailedRead::Lateness),
            }
        }
        Ok(present.as_ref().map(|present| run(present.due_slot, is_late)))
    }
}

/// The request whose failure has left the evaluator without a result.
fn failed_request(chains: &Chains<'_>) -> Option<RpcError> {
    chains.failure()?.request()
}

/// Whether a pause has ended after this Unix time, so that operators have had too little time for a missed run.
async fn is_resumed(network: &Network, found: &Registered, time: u64) -> bool {
    // If the search fails, the run stays overdue.
    found.session.as_ref().is_some_and(|session| session.validAfter.to::<u64>() > time)
        || recent::session_change(network, SessionId::from(&found.workflow)).await.is_ok_and(|at| at > Some(time))
}
