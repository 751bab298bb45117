//! Combines a workflow's versions, operations, deadlines and nonces.

use std::collections::{BTreeMap, BTreeSet};

use alloy::primitives::Address;
use anyhow::Context;
use ditto_chain::RpcError;
use ditto_evaluator::{Key, MAX_ITEMS, Part, Skipped, Unknown, last_chance};
use ditto_protocol::clock::Slot;
use ditto_protocol::network::NetworkConfig;
use ditto_protocol::task::{Occurrence, Share, WorkflowId};
use ditto_sandbox_api::Call;

use super::deadlines::{Deadline, Preceding, Timeline, gets_own_run};
use super::lineage::{Lineage, Sheet, beginnings};
use super::nonces::Nonces;
use super::operations::{self, Logged};
use super::{Item, Operation, Outcome, Run, Stage};
use crate::chain::cache::Cache;
use crate::chain::moved::Payment;
use crate::chain::network::Network;
use crate::chain::published::Registered;

/// Most due times without a run: almost three years of a daily schedule.
const MAX_DUE_TIMES: usize = 1_000;
/// Most unhandled rows that are named, which take about 100 MB.
const MAX_ROWS: usize = 200_000;

/// What all versions of a workflow have owed, and what became of it.
#[derive(Debug, Default)]
pub(crate) struct Ledger {
    /// Oldest first.
    pub runs: Vec<Run>,
    /// The operations of lists that reverted. They cost a fee, and handled nothing.
    pub reverts: Vec<Operation>,
    /// Whether runs may be missing, or have an unknown stage.
    pub is_incomplete: bool,
    /// Whether the running version may be due although `runs` has no open one.
    pub may_be_due: bool,
    pub nonces: Nonces,
    pub(super) lineage: Lineage,
    sheets: BTreeMap<WorkflowId, Sheet>,
}

impl Ledger {
    /// Reads the last `runs` runs, and the due times since. `found` may be any version of the workflow.
    pub(crate) async fn read(network: &Network, found: &Registered, runs: usize) -> anyhow::Result<Self> {
        let unknown = "the network's slots are unknown: use `--node-url URL --contract-addr ADDRESS`";
        let pace = network.pace().context(unknown)?;
        let rules = network.block.rules.network(pace.schedule).context(unknown)?;
        let _cache = Cache::open(network);
        let nonces = Nonces { account: found.workflow.account, session_key: found.workflow.sessionKey };
        let mut ledger = Self { nonces, lineage: Lineage::read(network, found, runs).await?, ..Self::default() };
        let beginnings = beginnings(&ledger.lineage.operations);
        let mut from = beginnings.len().checked_sub(runs.max(1)).map_or(0, |index| beginnings[index]);
        let mut logged = ledger.logged(network, &rules, from).await?;
        // Reverts can hide where a run began.
        let first = logged.iter().filter_map(|one| Some(one.part.as_ref()?.first)).min();
        if let Some(first) = first.filter(|first| *first < from) {
            from = first;
            ledger.lineage = Lineage::read(network, found, usize::MAX).await?;
            logged = ledger.logged(network, &rules, from).await?;
        }
        let before = ledger.lineage.operations.iter().map(|(one, _)| *one).rfind(|one| one.slot < from);
        let oldest = before.map_or(0, |before| before.workflow);
        let oldest = logged.iter().map(|one| one.occurrence.workflow).fold(oldest, WorkflowId::min);
        ledger.sheets = ledger.lineage.read_lists(network, oldest).await?;
        let due_times = logged.iter().filter_map(|one| Some(one.part.as_ref()?.due));
        let oldest_due = due_times.fold(before.map_or(0, |before| before.slot + 1), Slot::min);
        let first_due = ledger.drop_runs_without_logs(&rules, &mut logged).unwrap_or(oldest_due);
        let versions = Box::pin(ledger.lineage.read_dated_versions(network, found, &pace, oldest)).await?;
        let timeline = Timeline { rules, pace, versions };
        let now = network.block.timestamp;
        let begun = ledger.add_runs(&timeline, &logged, now);
        ledger.add_due_times(&timeline, &logged, &begun, first_due, now);
        let running = timeline.versions.iter().find(|version| ledger.current() == Some(version.workflow.id));
        ledger.may_be_due = running.is_some_and(|version| {
            timeline.runs_unannounced(version, pace.slot_from(now + 1).saturating_sub(1)).unwrap_or(true)
        });
        ledger.runs.sort_by_key(|run| run.first.unwrap_or(pace.slot_from(run.due)));
        ledger.add_rows(runs.saturating_mul(MAX_ITEMS).min(MAX_ROWS));
        ledger.is_incomplete |= ledger.runs.iter().any(|run| run.stage == Stage::Unknown);
        nonces.read(network, &mut ledger.runs).await?;
        Ok(ledger)
    }

    /// Leaves out the runs up to the last operation without logs, which cannot be judged. If there is one, returns the first
    /// due time that can.
    fn drop_runs_without_logs(&mut self, rules: &NetworkConfig, logged: &mut Vec<Logged>) -> Option<Slot> {
        let gap = logged.iter().rfind(|operation| self.lacks_logs(operation))?.occurrence.slot;
        self.is_incomplete = true;
        let is_affected =
            |operation: &Logged| operation.part.as_ref().map_or(operation.occurrence.slot, |part| part.first) <= gap;
        let last =
            logged.iter().rfind(|operation| is_affected(operation)).map_or(gap, |operation| operation.occurrence.slot);
        logged.retain(|operation| !is_affected(operation));
        // That run may have kept later due times open.
        let ends = self.lineage.versions.values().map(|version| last_chance(rules, version, last));
        Some(ends.fold(last, Slot::max) + 1)
    }

    /// The run that `workflow retry` selects by default: the latest with items, preferably of this version or an earlier one.
    pub(crate) fn latest(&self, id: WorkflowId) -> Option<&Run> {
        let mut runs = self.runs.iter().filter(|run| !run.items.is_empty() && (run.first.is_some() || !run.is_open()));
        let began_in = |run: &Run| run.operations.first().map_or(run.version, |first| first.occurrence.workflow);
        runs.clone().rfind(|run| began_in(run) <= id).or_else(|| runs.next_back())
    }

    /// The rows of the latest version, if it pays a sheet.
    pub(crate) fn latest_sheet(&self) -> Option<&BTreeMap<Key, Vec<Call>>> {
        self.sheets.get(self.lineage.versions.keys().next_back()?)
    }

    /// The address that a later sheet gives an item's key, if the item pays another one. The last sheet with the key counts.
    pub(crate) fn new_address(&self, run: &Run, item: &Item) -> Option<Address> {
        let account = self.nonces.account;
        let version = item.operation.map_or(run.version, |operation| operation.occurrence.workflow);
        let row = self.sheets.range(version..).rev().find_map(|(_, sheet)| sheet.get(&item.key))?;
        let listed = Payment::from_call(account, row.first()?)?.to;
        (listed != item.amount(account)?.to).then_some(listed)
    }

    /// The latest due time at which no run began, if its script may have had items.
    pub(crate) fn last_missed_list(&self) -> Option<u64> {
        self.runs.iter().rfind(|run| run.is_missed_list()).map(|run| run.due)
    }

    /// The version that operators execute, unless the workflow is cancelled.
    pub(crate) fn current(&self) -> Option<WorkflowId> {
        self.lineage.current
    }

    /// Whether a later run has executed an item with this item's key.
    pub(crate) fn is_executed_later(&self, run: &Run, item: &Item) -> bool {
        let later = self.runs.iter().filter(|other| other.due > run.due);
        later
            .flat_map(|other| &other.items)
            .any(|other| other.key == item.key && matches!(other.outcome, Outcome::Executed | Outcome::Unconfirmed))
    }

    /// Whether the owner may have paid or settled an item with this item's key in another run.
    pub(crate) fn may_be_paid_elsewhere(&self, run: &Run, item: &Item) -> bool {
        let is_paid =
            |other: &Item| other.key == item.key && matches!(other.outcome, Outcome::PaidLater | Outcome::Settled);
        let mut others = self.runs.iter().filter(|other| other.due != run.due);
        others.any(|other| other.hides_settled || other.items.iter().any(is_paid))
    }

    /// Reads the logs of the operations that [`Self::with_trailers`] returns.
    async fn logged(&self, network: &Network, rules: &NetworkConfig, from: Slot) -> anyhow::Result<Vec<Logged>> {
        let operations = self.with_trailers(rules, from);
        let Some((first, _)) = operations.first() else { return Ok(Vec::new()) };
        let since = rules.pin_times(rules.target_chain, network.block.rules.pin_lag).at(first.slot);
        operations::read(network, self.nonces.account, &operations, since).await
    }

    /// The operations from this slot on whose trailer can record a [`Part`].
    fn with_trailers(&self, rules: &NetworkConfig, from: Slot) -> Vec<(Occurrence, Share)> {
        let from = from.max(rules.editions().trailers_since());
        let mut operations = self.lineage.operations.clone();
        operations.retain(|(one, _)| one.slot >= from && self.lineage.versions[&one.workflow].is_serial());
        operations
    }

    fn lacks_logs(&self, logged: &Logged) -> bool {
        let version = &self.lineage.versions[&logged.occurrence.workflow];
        // A sheet's only operation without a part re-arms its crossing.
        let is_of_sheet = self.sheets.contains_key(&version.id) && !version.has_crossing();
        let needs_part = !version.has_events() && (is_of_sheet || logged.share.leaves_events());
        logged.result.is_none() || (needs_part && logged.part.is_none())
    }

    /// Adds the runs that have begun, and returns how long each lasted, by its first slot.
    fn add_runs(&mut self, timeline: &Timeline, logged: &[Logged], now: u64) -> BTreeMap<Slot, Preceding> {
        let mut by_first: BTreeMap<Slot, Vec<_>> = BTreeMap::new();
        for one in logged {
            let Some((result, part)) = one.result.zip(one.part.as_ref()) else { continue };
            if result.succeeded {
                by_first.entry(part.first).or_default().push((result, part, one.share));
            } else {
                self.reverts.push(result);
            }
        }
        let mut begun = BTreeMap::new();
        for (&first, parts) in &by_first {
            let Some(&(Operation { occurrence: last, .. }, part, share)) = parts.last() else { continue };
            let due = timeline.pace.schedule.start_seconds(part.due);
            let mut run = Run { due, first: Some(first), version: last.workflow, ..Run::default() };
            for (operation, part, _) in parts {
                self.add_part(&mut run, *operation, part);
            }
            let mut until = last.slot;
            if run.unnamed > 0 && part.end.is_empty() {
                let next = by_first.range(first + 1..).next().map_or(Slot::MAX, |(next, _)| *next);
                let deadline = if share.leaves_events() {
                    timeline.run_deadline(part.due, last).map(|end| Deadline { slot: end.slot.min(next), ..end })
                } else {
                    Ok(Deadline { version: last.workflow, slot: last.slot })
                };
                until = deadline.map_or(next, |deadline| deadline.slot);
                run.end_at(timeline, deadline, now);
            }
            begun.insert(first, Preceding { last_success: last.slot, until });
            self.runs.push(run);
        }
        begun
    }

    fn add_part(&self, run: &mut Run, operation: Operation, part: &Part) {
        let occurrence = operation.occurrence;
        if part.keys().next().is_some() {
            run.unnamed = part.left;
            run.last = Some(occurrence);
        }
        let item = |key: &Key, skipped: Option<&Skipped>| {
            let row = self.sheets.get(&occurrence.workflow).and_then(|sheet| sheet.get(key));
            Item {
                key: key.clone(),
                outcome: if skipped.is_some() { Outcome::Skipped } else { Outcome::Executed },
                calls: row.or(skipped.map(|skipped| &skipped.calls)).cloned().unwrap_or_default(),
                operation: Some(operation),
                skipped: skipped.cloned(),
                payment: self.nonces.handled_key(occurrence, key),
            }
        };
        run.items.extend(part.executed.iter().filter(|key| !key.is_opening()).map(|key| item(key, None)));
        run.items.extend(part.skipped.iter().map(|skipped| item(&skipped.key, Some(skipped))));
        run.operations.push(operation);
        run.spent = part.spent.clone();
    }

    /// Adds the due times from `first` on at which no run began.
    fn add_due_times(
        &mut self,
        timeline: &Timeline,
        logged: &[Logged],
        begun: &BTreeMap<Slot, Preceding>,
        first: Slot,
        now: u64,
    ) {
        let pace = &timeline.pace;
        let mut beginnings = BTreeSet::from_iter(self.lineage.operations.iter().map(|(one, _)| one.slot));
        // A list's further operations and reverts serve no due time.
        for one in logged.iter().filter(|one| one.part.is_some() && !begun.contains_key(&one.occurrence.slot)) {
            beginnings.remove(&one.occurrence.slot);
        }
        let served = BTreeSet::from_iter(self.runs.iter().map(|run| run.due));
        let most = MAX_DUE_TIMES + beginnings.range(first..).count();
        let present = pace.slot_from(now + 1).saturating_sub(1);
        let mut due_times = BTreeMap::new();
        for version in timeline.versions.iter().rev() {
            let found = timeline.due_times(version, first, present, most.saturating_sub(due_times.len()));
            self.is_incomplete |= found.is_err();
            due_times.extend(found.into_iter().flatten().map(|slot| (slot, &version.workflow)));
        }
        for (&slot, workflow) in &due_times {
            let due = pace.schedule.start_seconds(slot);
            let next = due_times.range(slot + 1..).next().map_or(Slot::MAX, |(next, _)| *next);
            let last = self.lineage.operations.iter().map(|(one, _)| one.slot).rfind(|last| *last < slot);
            let is_served = served.contains(&due) || beginnings.range(slot..next).next().is_some();
            if is_served || !gets_own_run(workflow, pace, slot, last) {
                continue;
            }
            let preceding = begun.range(..slot).next_back().map(|(_, run)| *run);
            let mut run = Run { due, version: workflow.id, ..Run::default() };
            run.end_at(
                timeline,
                timeline.due_time_deadline(Occurrence { workflow: workflow.id, slot }, preceding),
                now,
            );
            let has_sheet = self.sheets.contains_key(&run.version);
            run.is_conditional = self.lineage.versions[&run.version].conditions().next().is_some();
            run.needs_script = self.lineage.with_lists.contains(&run.version) && (run.is_conditional || !has_sheet);
            let has_reached_limit = due_times.len() >= most;
            if has_reached_limit && has_sheet && !run.is_conditional {
                self.is_incomplete = true;
            }
            self.runs.push(run);
        }
    }

    /// Adds the unhandled rows of sheets, from the newest run on.
    fn add_rows(&mut self, mut room: usize) {
        for run in self.runs.iter_mut().rev() {
            let Some(sheet) = self.sheets.get(&run.version) else { continue };
            run.is_sheet = true;
            // With a `count`, operators make up for a missed due time at a later one.
            let has_count = self.lineage.versions[&run.version].has_count();
            let is_postponed = has_count && run.rest() == Outcome::Missed;
            if matches!(run.stage, Stage::Handled | Stage::Unknown)
                || is_postponed
                || run.is_conditional
                || sheet.len() > room
            {
                continue;
            }
            room -= sheet.len();
            run.add_unhandled(self.nonces, sheet.clone());
        }
    }
}

impl Run {
    /// Adds the unhandled items that a script returns.
    pub(crate) async fn name(
        &mut self,
        network: &Network,
        nonces: Nonces,
        list: Vec<ditto_evaluator::Item>,
    ) -> Result<(), RpcError> {
        // The calls of a run that has begun may have depended on its earlier operations.
        let has_begun = self.first.is_some();
        let list = list.into_iter().map(|item| (item.key, if has_begun { Vec::new() } else { item.calls }));
        self.add_unhandled(nonces, list);
        nonces.read(network, std::slice::from_mut(self)).await
    }

    fn add_unhandled(&mut self, nonces: Nonces, list: impl IntoIterator<Item = (Key, Vec<Call>)>) {
        let handled = BTreeSet::from_iter(self.items.iter().map(|item| item.key.clone()));
        self.hides_settled = false;
        let outcome = self.rest();
        for (key, calls) in list.into_iter().filter(|(key, _)| !handled.contains(key)) {
            let payment = nonces.unhandled_key(self.due, &key);
            self.items.push(Item { key, outcome, calls, operation: None, skipped: None, payment });
        }
        self.unnamed = 0;
    }

    fn end_at(&mut self, timeline: &Timeline, deadline: Result<Deadline, Unknown>, now: u64) {
        self.version = deadline.map_or(self.version, |deadline| deadline.version);
        // The last slot's operation may still be in flight.
        self.stage = match deadline.map(|deadline| timeline.rules.valid_until(deadline.slot)) {
            Ok(until) if now <= until => Stage::Open { until },
            Ok(at) => Stage::Closed { at },
            Err(Unknown) => Stage::Unknown,
        };
    }
}

#[cfg(test)]
mod tests {
    use alloy::primitives::U256;
    use ditto_protocol::clock::SlotSchedule;
    use ditto_protocol::edition::EditionStarts;
    use ditto_workflow::registry::Workflow;

    use super::*;
    use crate::chain::block::Rules;
    use crate::model::payments::rows::Row;

    /// The sheet in which the id `E1` has the address that ends in this byte. With 0, it has no row.
    fn sheet(address: u8) -> Sheet {
        let id = if address == 0 { "E2" } else { "E1" };
        let row = Row::new(Some(id), Address::with_last_byte(address), U256::from(1_000));
        Sheet::from([(row.key.clone(), vec![row.call(Address::repeat_byte(0x77))])])
    }

    fn run(due: u64, outcome: Outcome) -> Run {
        let mut run = Run { due, ..Run::default() };
        run.add_unhandled(Nonces::default(), sheet(1));
        run.items[0].outcome = outcome;
        run
    }

    /// The new address of the row that the first of these sheets has left unpaid.
    fn new_address(addresses: &[u8]) -> Option<Address> {
        let sheets = (1..).zip(addresses.iter().copied().map(sheet)).collect();
        let ledger = Ledger { sheets, ..Ledger::default() };
        let mut run = Run { version: 1, ..Run::default() };
        run.add_unhandled(ledger.nonces, sheet(addresses[0]));
        ledger.new_address(&run, &run.items[0])
    }

    #[test]
    fn no_trailer_is_expected_of_an_operation_from_before_trailers() {
        let mut ledger = Ledger::default();
        ledger.lineage.versions.insert(1, Workflow::bare(1));
        for slot in [40, 99, 100, 160] {
            ledger.lineage.operations.push((Occurrence { workflow: 1, slot }, Share::Whole));
        }
        let expected = |announced| {
            let schedule = SlotSchedule { genesis_seconds: 1_000, slot_seconds: 12 };
            let rules = Rules::without_terms(1).with_editions(announced, schedule, 200).network(schedule).unwrap();
            Vec::from_iter(ledger.with_trailers(&rules, 0).iter().map(|(one, _)| one.slot))
        };
        assert_eq!(expected(EditionStarts::since(100)), [100, 160]);
        assert_eq!(expected(EditionStarts::since(0)), [40, 99, 100, 160]);
        assert!(expected(EditionStarts::since(300)).is_empty());
        assert!(expected(EditionStarts::default()).is_empty());
    }

    #[test]
    fn only_a_later_execution_of_the_same_key_counts() {
        let runs = vec![run(1, Outcome::Skipped), run(2, Outcome::Executed), run(3, Outcome::Skipped)];
        let ledger = Ledger { runs, ..Ledger::default() };
        let later = Vec::from_iter(ledger.runs.iter().map(|run| ledger.is_executed_later(run, &run.items[0])));
        assert_eq!(later, [true, false, false]);
    }

    #[test]
    fn the_owners_payment_of_a_key_counts_for_all_other_runs() {
        let beside = |other: Run| {
            let ledger = Ledger { runs: vec![other, run(2, Outcome::Missed)], ..Ledger::default() };
            ledger.may_be_paid_elsewhere(&ledger.runs[1], &ledger.runs[1].items[0])
        };
        assert!(beside(run(1, Outcome::PaidLater)) && beside(Run { hides_settled: true, ..Run::default() }));
        assert!(!beside(run(1, Outcome::Skipped)) && !beside(run(1, Outcome::Executed)));
    }

    #[test]
    fn the_last_sheet_with_an_id_decides_whether_its_address_is_replaced() {
        assert_eq!(new_address(&[1]), None);
        assert_eq!(new_address(&[1, 2]), Some(Address::with_last_byte(2)));
        assert_eq!(new_address(&[1, 2, 3]), Some(Address::with_last_byte(3)));
        assert_eq!(new_address(&[1, 2, 0]), Some(Address::with_last_byte(2)), "removing the row restores nothing");
        assert_eq!(new_address(&[1, 2, 1]), None);
        assert_eq!(new_address(&[1, 0]), None);
    }
}
