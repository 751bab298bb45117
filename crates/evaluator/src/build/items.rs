//! Chooses the items of a list for one operation: the first open ones, as many as the limits allow.

use alloy::primitives::B256;
use ditto_protocol::proposal::MAX_CALL_DATA;
use ditto_sandbox_api::Call;

use super::failures::{Fault, estimated_limit};
use super::part::{Listed, Work};
use super::session::Session;
use super::simulator::{Script, Simulator, redeems_grant};
use super::trials::ItemTrial;
use super::witness::Witnesses;
use super::{Built, Evaluator, Failed};
use crate::list::{Item, List, MAX_ITEMS};
use crate::refusal::Refusal;
use crate::trailer::{Skipped, Spent};

/// Most sizes that are tried for one operation. The last is a single item.
const MAX_SIZES: u32 = 6;
/// The next size is this percentage of the proportional estimate, because an operation also has fixed costs.
const PROPORTION_PERCENT: u64 = 95;
/// The bytes of a call in a batch, besides its data: offset, target, value, the data's offset and its length.
const CALL_BYTES: usize = 5 * 32;

/// What an operation does with an item.
enum Step<'a> {
    /// Executes the item. Holds what the run has spent after it.
    Execute(&'a Item, Spent),
    Skip(Skipped),
}

impl<C: Simulator, S: Script> Evaluator<'_, C, S> {
    /// The operation for the list that the script returned for this many of the run's first events.
    pub(super) async fn build_for_list(&self, calls: Vec<Call>, events: usize, reads: B256) -> Result<Built, Failed> {
        let progress = self.progress().ok_or(Refusal::ItemsUnknown)?;
        let own = self.own_calls(&calls);
        let mut list = List::read(own).ok_or(Refusal::Script("bad_output"))?;
        // The SDK has left them out already, but a script can write its own markers.
        let redeems_again = progress.redeems_again();
        list.items.retain(|item| !progress.handled.contains(&item.key) || (redeems_again && item.key.is_opening()));
        let has_items = list.open() > 1;
        // A run can have several lists, and a list several runs. Each run takes its grant's amount once.
        if (progress.spent.has_redeemed || redeems_again)
            && let Some(opening) = list.items.first_mut().filter(|first| first.key.is_opening())
        {
            opening
                .calls
                .retain(|call| if redeems_again { has_items && redeems_grant(call) } else { !redeems_grant(call) });
            list.items.retain(|item| !item.calls.is_empty());
        }
        if !list.items.is_empty() && !progress.handled.is_empty() {
            if progress.handled.len() > MAX_ITEMS {
                return Err(Refusal::TooManyItems.into());
            }
            let only_opened = progress.handled.iter().all(|key| key.is_opening());
            if !list.has_handled && !only_opened && list.open() as u64 >= progress.open_before {
                return Err(Refusal::KeysChanged.into());
            }
        }
        let session = self.session_for(own, true).await?;
        let steps = self.steps(&session, &list, events).await?;
        let with_first = |count: usize| {
            let mut work = self.work_for_steps(&steps[..count], list.open(), events);
            if count == list.open() {
                // The script must see the same state until its list is finished.
                work.calls.extend_from_slice(&calls[own.len()..]);
            }
            self.build(&session, Work { reads, ..work })
        };
        let mut count = steps.len();
        let mut sizes = 0;
        loop {
            sizes += 1;
            match with_first(count).await {
                Err(Failed::Refused(refusal)) if count > 1 && refusal.depends_on_calls() => {
                    count = if sizes + 1 < MAX_SIZES { reduced_count(count, &refusal, sizes) } else { 1 };
                }
                Err(Failed::Refused(refusal)) if count == 1 => {
                    return Err(refusal.at(list.items[0].key.clone()).into());
                }
                built => return self.within_fee_cap(built?, count, with_first).await,
            }
        }
    }

    /// The work of an operation that takes these steps, in a list with `open` unhandled items.
    fn work_for_steps(&self, steps: &[Step<'_>], open: usize, events: usize) -> Work {
        let mut work = self.empty_work();
        let mut executed = Vec::new();
        for step in steps {
            match step {
                Step::Execute(item, spent) => {
                    executed.push(item.key.clone());
                    work.calls.extend_from_slice(&item.calls);
                    work.spent.clone_from(spent);
                }
                Step::Skip(skipped) => work.skipped.push(skipped.clone()),
            }
        }
        let left = open - steps.len();
        work.is_divisible = executed.len() > 1;
        Work { events: if left == 0 { events } else { 0 }, list: Some(Listed { executed, left, events }), ..work }
    }

    /// The steps for the first items, as far as their gas and the run's limits allow. It fails if the run cannot get past
    /// the first one.
    async fn steps<'l>(&self, session: &Session, list: &'l List, events: usize) -> Result<Vec<Step<'l>>, Failed> {
        let Some(first) = list.items.first() else {
            return if list.further == 0 { Ok(Vec::new()) } else { Err(Refusal::Script("bad_output").into()) };
        };
        if self.skips_first() && !first.key.is_opening() {
            if let Some(item) = self.reverted_item(list) {
                let skipped = Fault::reverted_on_chain().skipped(item.key.clone(), &item.calls, false);
                return Ok(skipped.map(Step::Skip).into_iter().collect());
            }
            // One more revert would suspend the workflow. An operation without calls starts the count again, but not twice
            // in a row: a list whose keys keep changing would pay without end.
            if !self.progress().is_some_and(|progress| progress.follows_restart) {
                return Ok(Vec::new());
            }
        }
        let items = within_call_data(&list.items);
        let mut tried = self.try_list(session, items).await?;
        let mut witnesses = Witnesses::default();
        if self.skips_failures() {
            let faults: Vec<Option<Fault>> = tried.iter().map(|tried| self.item_fault(session, tried)).collect();
            witnesses = Box::pin(self.witnesses(session, list, events, &faults, opening_gas(list, &tried))).await?;
            self.try_after_failures(session, items, &witnesses, &mut tried).await?;
        }
        // An operation with only the opening makes no progress.
        let opening_steps = usize::from(first.key.is_opening());
        let mut steps = Vec::new();
        let mut spent = self.empty_work().spent;
        let mut gas = 0;
        let mut calls = 0;
        for (item, outcome) in items.iter().zip(&tried).take(self.max_size_after_reverts()) {
            let fault = match (outcome, self.spend(session, &spent, &item.calls)) {
                (_, Err(fault)) => fault,
                (ItemTrial::Fails(fault), _) => fault.clone(),
                (ItemTrial::WorksAlone(_), _) if calls > 0 => break,
                (ItemTrial::Works(own) | ItemTrial::WorksAlone(own), Ok(after)) => {
                    let limit = estimated_limit(gas + own, calls + item.calls.len());
                    if limit > session.gas && calls > 0 {
                        break;
                    }
                    if self.item_fault(session, outcome).is_none() {
                        gas += own;
                        calls += item.calls.len();
                        spent.clone_from(&after);
                        steps.push(Step::Execute(item, after));
                        if matches!(outcome, ItemTrial::WorksAlone(_)) {
                            break;
                        }
                        continue;
                    }
                    Fault::too_large(limit, session.gas)
                }
            };
            let is_proven = witnesses.proves(&fault);
            let may_skip = self.skips_failures() && !item.key.is_opening();
            match fault.skipped(item.key.clone(), &item.calls, is_proven) {
                Some(skipped) if may_skip => steps.push(Step::Skip(skipped)),
                _ if steps.len() > opening_steps => break,
                _ => {
                    let may_be_proven = may_skip && fault.needs_witness();
                    let is_hopeless = witnesses.all_items_fail() && self.run.owed.logs.is_empty();
                    let refusal = fault.refusal.at(item.key.clone());
                    return Err(if may_be_proven && !is_hopeless { Failed::Unproven(refusal) } else { refusal.into() });
                }
            }
        }
        if steps.is_empty() {
            // The endpoint gives a call too little gas to try even one item.
            return Err(Failed::Trouble("read_failed"));
        }
        Ok(steps)
    }
}

/// The first items whose calls fit an operation's call data, and always the first.
fn within_call_data(items: &[Item]) -> &[Item] {
    let mut bytes = 0;
    let fits = |item: &&Item| {
        bytes += item.calls.iter().map(|call| CALL_BYTES + call.data.len().next_multiple_of(32)).sum::<usize>();
        bytes <= MAX_CALL_DATA
    };
    &items[..items.iter().take_while(fits).count().max(1)]
}

/// The number of steps to try after `count` were refused, as the `attempt`-th size.
pub(super) fn reduced_count(count: usize, refusal: &Refusal, attempt: u32) -> usize {
    let reduced = match refusal.excess() {
        Some((most, needed)) => (count as u64 * most / needed.max(1) * PROPORTION_PERCENT / 100) as usize,
        None => count >> attempt,
    };
    reduced.clamp(1, count - 1)
}

/// The gas that a list's opening has used in its trial, if the list has one.
fn opening_gas(list: &List, tried: &[ItemTrial]) -> u64 {
    match (list.items.first(), tried.first()) {
        (Some(item), Some(ItemTrial::Works(gas))) if item.key.is_opening() => *gas,
        _ => 0,
    }
}
