//! What a watcher keeps between two assessments of a workflow.

use alloy::primitives::U256;
use ditto_chain::RpcError;
use ditto_protocol::clock::Slot;

use super::due_run::DueRun;
use super::script::Work;
use super::{Report, funds};
use crate::chain::inspect::WorkflowStatus;
use crate::chain::network::Network;
use crate::chain::published::Registered;
use crate::dry_run::script_run::ScriptResult;
use crate::model::state::State;
use crate::status::losses::Losses;

/// A dry run without a problem is repeated after this many seconds, unless an operation, an event, an overdue run
/// or a lower balance comes first.
const REPEAT_SECONDS: u64 = 600;

/// Without a new operation, the search for expired events and due times is repeated after this many seconds.
const LOSSES_SECONDS: u64 = 600;

#[derive(Debug, Default)]
pub(crate) struct Memory {
    /// The situation of the last complete search for losses.
    searched: Option<SearchKey>,
    last_operation: Option<Slot>,
    /// Since when every assessment has found its conditions true.
    holds_since: Option<u64>,
    pub(super) cached: Option<CachedRun>,
}

/// A workflow's losses are searched again when any of these changes, or it has a new operation.
#[derive(Debug, PartialEq, Eq)]
pub(super) struct SearchKey {
    /// The time, in units of [`LOSSES_SECONDS`]. `None` once the workflow has ended.
    period: Option<u64>,
    state: State,
    /// A run also stops being overdue when it expires.
    is_well: bool,
}

/// The last dry run, and the situation in which it was made.
#[derive(Clone, Debug)]
pub(super) struct CachedRun {
    /// The time of its block.
    pub at: u64,
    pub overdue_since: Option<u64>,
    /// The open due time of its events, if it has any. A new event changes it.
    pub latest_slot: Option<Slot>,
    pub attempted: ScriptResult,
    /// Its [`funds::balances`].
    pub balances: Vec<U256>,
    pub work: Work,
}

impl Memory {
    /// Dates a run that only conditions have made due, which otherwise needs old state. It is late if it was due by `latest`.
    pub(super) fn observe(&mut self, status: &WorkflowStatus, due: Option<&mut DueRun<'_>>, latest: u64) {
        let last_operation = status.last_operation();
        if self.last_operation != last_operation {
            *self = Self { last_operation, ..Self::default() };
        }
        let workflow = status.found.for_operators();
        let has_own_time = workflow.is_scheduled() || workflow.has_events();
        let Some(due) = due.filter(|due| !has_own_time && !due.has_begun && due.renewal.is_none()) else {
            self.holds_since = None;
            return;
        };
        due.since = *self.holds_since.get_or_insert(due.since);
        if due.since <= latest {
            due.is_late = Ok(true);
        }
    }

    /// The present situation, if losses must be searched. Those of a cancelled version are reported for its successor.
    pub(super) fn next_search(&self, report: &Report, now: u64) -> Option<SearchKey> {
        let state = report.status.state;
        let period = (!state.is_over()).then_some(now / LOSSES_SECONDS);
        let key = SearchKey { period, state, is_well: report.verdict.is_well() };
        (state != State::Cancelled && self.searched.as_ref() != Some(&key)).then_some(key)
    }

    /// Saves the next search, unless this one was incomplete, or a run gives up its items before then.
    pub(super) fn record_search(&mut self, key: SearchKey, losses: &Losses, now: u64) {
        let next = key.period.map_or(u64::MAX, |_| now + LOSSES_SECONDS);
        self.searched = (!losses.is_incomplete && !losses.has_deadline_by(next)).then_some(key);
    }

    /// The Unix time until which neither the search for losses nor the dry run of this report is repeated. `None` if the next
    /// assessment repeats one.
    pub(crate) fn current_until(&self, report: &Report) -> Option<u64> {
        let search = self.searched.as_ref()?.period.map_or(u64::MAX, |period| (period + 1) * LOSSES_SECONDS);
        if report.facts.attempted().is_none() {
            return Some(search);
        }
        let cached = self.cached.as_ref()?;
        cached.attempted.problems.is_empty().then(|| search.min(cached.at + REPEAT_SECONDS))
    }

    /// The last dry run, if it is still current, has found nothing wrong, and none of its balances has fallen.
    pub(super) async fn recent(
        &self,
        network: &Network,
        found: &Registered,
        overdue_since: Option<u64>,
        latest_slot: Option<Slot>,
    ) -> Result<Option<CachedRun>, RpcError> {
        let Some(cached) = &self.cached else { return Ok(None) };
        let is_current = network.block.timestamp < cached.at + REPEAT_SECONDS
            && cached.overdue_since == overdue_since
            && cached.latest_slot == latest_slot;
        let is_overdue = cached.work == Work::Owed && overdue_since.is_some();
        if !is_current || is_overdue || !cached.attempted.problems.is_empty() {
            return Ok(None);
        }
        let balances = funds::balances(network, found, &cached.attempted).await?;
        Ok(balances.iter().zip(&cached.balances).all(|(now, then)| now >= then).then(|| cached.clone()))
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use alloy::primitives::Address;
    use alloy::sol_types::SolCall;
    use ditto_sandbox_api::Call;
    use ditto_sandbox_api::outcome::Outcome;

    use super::*;
    use crate::fixtures::{NOW, dry_run, endpoint, network, returned, twice};
    use crate::model::erc20::{balanceOfCall, transferCall};

    #[tokio::test]
    async fn a_good_dry_run_is_repeated_once_its_tokens_or_its_gas_funds_fall() {
        let holding = |tokens: u64| network(endpoint(move |_, _| returned::<balanceOfCall>(&U256::from(tokens))));
        let depositing = |wei: u64| Registered { deposit: U256::from(wei), ..twice() };
        let data = transferCall { to: Address::repeat_byte(2), amount: U256::from(5) }.abi_encode();
        let mut attempted = dry_run(Vec::new());
        attempted.attempt.outcome = Outcome::Calls(vec![Call { to: [9; 20], value: [0; 32], data }]);
        let balances = funds::balances(&holding(5), &depositing(7), &attempted).await.unwrap();
        let cached =
            CachedRun { at: NOW, overdue_since: None, latest_slot: None, attempted, balances, work: Work::NoCalls };
        let memory = Memory { cached: Some(cached), ..Memory::default() };
        for (tokens, wei, is_reused) in [(5, 7, true), (6, 8, true), (4, 7, false), (5, 6, false)] {
            let recent = memory.recent(&holding(tokens), &depositing(wei), None, None).await.unwrap();
            assert_eq!(recent.is_some(), is_reused, "{tokens} tokens, {wei} wei");
        }
    }
}
