//! Searches behind a run's failing items or events for one that works, which proves that they may be skipped.
//!
//! A contract may be paused. So if other items call the contract at which an item reverts, one of those must work.
//! They may also belong to later events.
//!
//! A failure can burn all gas, so one slot cannot try a whole list. Each slot tries it in another order instead.

use std::collections::{HashMap, HashSet};
use std::task::Poll;

use alloy::primitives::{Address, B256, keccak256};
use ditto_chain::RpcError;
use ditto_chain::bindings::item_meter::ItemMeter;
use ditto_sandbox_api::event::next_run;
use ditto_sandbox_api::outcome::Outcome;
use ditto_sandbox_api::{Call, Event};
use futures::StreamExt;
use futures::stream::FuturesOrdered;

use super::failures::{Fault, estimated_limit};
use super::session::Session;
use super::simulator::{Script, Simulator};
use super::{Evaluator, Failed, Ran};
use crate::list::{Item, List};
use crate::owed::Progress;
use crate::trailer::Spent;

/// The SDK returns at most 512 items at once, so the longest list has 20 pages. Later events get as many runs again.
const MAX_PAGES: usize = 20;
/// Each page is also tried with this fraction of an operation's gas, which gets past as many times more items that burn it.
const GAS_FRACTION: u64 = 10;
/// Most events that are tried. Each needs a run of the script.
const MAX_EVENTS: usize = 8;

/// What a search has found out about the items beside the failing ones.
#[derive(Default)]
pub(super) struct Witnesses {
    /// Whether an item works.
    has_working_item: bool,
    /// The contracts that a working item calls.
    working: HashSet<Address>,
    /// The first item that calls each contract. Another list may use its key for other calls.
    callers: HashMap<Address, Item>,
    /// The contracts that several items call.
    shared: HashSet<Address>,
    /// Whether the search has gone as far as it may. Until then, any contract may turn out to be shared.
    is_exhausted: bool,
    /// Whether an item got no trial with all gas.
    has_untried_items: bool,
}

impl Witnesses {
    /// Whether the witnesses prove that the failing item itself is at fault.
    pub(super) fn proves(&self, fault: &Fault) -> bool {
        match fault.contract() {
            Some(contract) => {
                self.working.contains(&contract)
                    || (self.has_working_item && self.is_exhausted && !self.shared.contains(&contract))
            }
            None => self.has_working_item,
        }
    }

    /// Whether all open items are known to fail.
    pub(super) fn all_items_fail(&self) -> bool {
        !self.has_working_item && !self.has_untried_items
    }

    fn add_callers(&mut self, items: &[Item]) {
        for item in items.iter().filter(|item| !item.key.is_opening()) {
            for contract in contracts(item) {
                if *self.callers.entry(contract).or_insert_with(|| item.clone()) != *item {
                    self.shared.insert(contract);
                }
            }
        }
    }

    fn add_working(&mut self, item: &Item) {
        if !item.key.is_opening() {
            self.has_working_item = true;
            self.working.extend(contracts(item));
        }
    }
}

/// A search for the witnesses of some failures.
struct Search<'a> {
    session: &'a Session,
    faults: Vec<&'a Fault>,
    found: Witnesses,
    /// The runs of the script that it may still make.
    runs_left: usize,
    /// The gas of each page's second trial. The first list's opening adds its gas to the fraction.
    reduced_gas: u64,
}

impl Search<'_> {
    fn is_done(&self) -> bool {
        self.faults.iter().all(|fault| self.found.proves(fault))
    }

    /// Whether trying this item could prove more.
    fn needs(&self, item: &Item) -> bool {
        let is_open = |contract: Address| {
            !self.found.working.contains(&contract)
                && self.faults.iter().any(|fault| fault.contract() == Some(contract))
        };
        !self.found.has_working_item || item.key.is_opening() || contracts(item).any(is_open)
    }
}

impl<C: Simulator, S: Script> Evaluator<'_, C, S> {
    /// Searches for the witnesses that the `faults` of a list's first items need. The script returned the list for this
    /// many events, and its opening has used `opening_gas`.
    pub(super) async fn witnesses(
        &self,
        session: &Session,
        list: &List,
        events: usize,
        faults: &[Option<Fault>],
        opening_gas: u64,
    ) -> Result<Witnesses, Failed> {
        let owed = self.run.owed;
        let found = Witnesses::default();
        let reduced_gas = session.gas.min(session.gas / GAS_FRACTION + opening_gas);
        let mut search = Search { session, faults: Vec::new(), found, runs_left: MAX_PAGES, reduced_gas };
        for (item, fault) in list.items.iter().zip(faults).filter(|(item, _)| !item.key.is_opening()) {
            match fault {
                Some(fault) if fault.needs_witness() => search.faults.push(fault),
                Some(_) => {}
                None => search.found.add_working(item),
            }
        }
        if search.is_done() {
            return Ok(search.found);
        }
        if faults.len() < list.open() {
            let progress = self.progress().cloned().unwrap_or_default();
            let more = owed.more || events < owed.logs.len();
            self.search_list(&mut search, list.clone(), &owed.logs[..events], more, progress).await?;
        } else {
            search.found.add_callers(&list.items);
        }
        self.search_later_events(&mut search, &[&owed.logs[events..], &owed.later].concat()).await?;
        if !search.is_done() {
            search.found.is_exhausted = true;
        }
        Ok(search.found)
    }

    /// Searches a list from this page on. The script returned it for these events, with this `ctx.moreEvents`.
    async fn search_list(
        &self,
        search: &mut Search<'_>,
        mut page: List,
        events: &[Event],
        more: bool,
        mut progress: Progress,
    ) -> Result<(), Failed> {
        loop {
            search.found.add_callers(&page.items);
            self.search_page(search, &page.items).await?;
            search.runs_left = search.runs_left.saturating_sub(1);
            if search.is_done() || page.further == 0 {
                return Ok(());
            }
            if search.runs_left == 0 {
                break;
            }
            progress = progress.after(page.items.iter().map(|item| item.key.clone()).filter(|key| !key.is_opening()));
            let calls = into_calls(self.script.run_after(events, more, &progress).await)?;
            match List::read(self.own_calls(&calls)) {
                Some(next) if next.further < page.further => page = next,
                _ => break,
            }
        }
        search.found.has_untried_items = true;
        Ok(())
    }

    /// Searches the lists that the script will return for later events.
    async fn search_later_events(&self, search: &mut Search<'_>, mut later: &[Event]) -> Result<(), Failed> {
        search.runs_left = MAX_PAGES;
        let mut max_events = usize::MAX;
        while !later.is_empty() && !search.is_done() && search.runs_left > 0 {
            let (events, rest) = later.split_at(next_run(later).0.len().min(max_events));
            let more = !rest.is_empty();
            let ran = self.script.run_after(events, more, &Progress::default()).await;
            let has_failed = !matches!(ran.outcome, Outcome::Calls(_) | Outcome::NothingToDo);
            match List::read(self.own_calls(&into_calls(ran)?)) {
                Some(list) => self.search_list(search, list, events, more, Progress::default()).await?,
                None => search.runs_left -= 1,
            }
            // The script may get through fewer events.
            if has_failed && events.len() > 1 {
                max_events = events.len() / 2;
            } else {
                later = rest;
            }
        }
        Ok(())
    }

    /// Whether the calls for a single event after the first `passed` ones work.
    pub(super) async fn has_working_event(&self, session: &Session, passed: usize) -> Result<bool, Failed> {
        let mut later = Vec::from_iter(passed..self.run.owed.logs.len());
        later.sort_by_cached_key(|index| self.rank(*index));
        let mut trials = FuturesOrdered::new();
        for index in later.into_iter().take(MAX_EVENTS) {
            trials.push_back(self.event_works(session, self.run_with(index, 1).await));
            // The script runs while earlier events are tried, and no more once one works.
            while let Poll::Ready(Some(works)) = futures::poll!(trials.next()) {
                if works? {
                    return Ok(true);
                }
            }
        }
        while let Some(works) = trials.next().await {
            if works? {
                return Ok(true);
            }
        }
        Ok(false)
    }

    async fn event_works(&self, session: &Session, ran: Ran) -> Result<bool, Failed> {
        let calls = into_calls(ran)?;
        let calls = self.own_calls(&calls);
        if calls.is_empty() || !self.is_allowed(session, calls) {
            return Ok(false);
        }
        Ok(self.try_items(session, &[calls]).await?.iter().any(|outcome| works(outcome, session)))
    }

    async fn search_page(&self, search: &mut Search<'_>, items: &[Item]) -> Result<(), RpcError> {
        let session = search.session;
        let mut order = Vec::from_iter(0..items.len());
        order.retain(|index| search.needs(&items[*index]) && self.is_allowed(session, &items[*index].calls));
        order.sort_by_cached_key(|index| (!items[*index].key.is_opening(), self.rank(*index)));
        let calls = Vec::from_iter(order.iter().map(|index| &items[*index].calls[..]));
        if calls.is_empty() {
            return Ok(());
        }
        let full = session.item_trial(&calls, session.gas);
        let reduced = session.item_trial(&calls, search.reduced_gas);
        let (full, reduced) = futures::try_join!(
            self.chain.try_items(self.account(), &full),
            self.chain.try_items(self.account(), &reduced)
        )?;
        search.found.has_untried_items |= full.len() < calls.len();
        for (index, outcome) in order.iter().zip(&full).chain(order.iter().zip(&reduced)) {
            if works(outcome, session) {
                search.found.add_working(&items[*index]);
            }
        }
        Ok(())
    }

    fn is_allowed(&self, session: &Session, calls: &[Call]) -> bool {
        self.spend(session, &Spent::default(), calls).is_ok()
    }

    /// The sort key of an item or event in this slot's pseudo-random order.
    fn rank(&self, index: usize) -> B256 {
        keccak256([self.pricing.slot.to_be_bytes(), (index as u64).to_be_bytes()].concat())
    }
}

fn contracts(item: &Item) -> impl Iterator<Item = Address> {
    item.calls.iter().map(|call| call.to.into())
}

fn works(outcome: &ItemMeter::Outcome, session: &Session) -> bool {
    outcome.ok && estimated_limit(outcome.gasUsed.saturating_to(), 0) <= session.gas
}

/// A run's calls, or none if it failed. A failure that depends on the machine decides nothing.
fn into_calls(ran: Ran) -> Result<Vec<Call>, Failed> {
    match ran.outcome {
        Outcome::Calls(calls) => Ok(calls),
        outcome if outcome.trouble() => Err(Failed::Trouble(outcome.kind())),
        _ => Ok(Vec::new()),
    }
}
