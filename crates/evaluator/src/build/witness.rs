//! Searches behind a run's failing items or events for one that works, which proves that they may be skipped.
//!
//! A failure can burn all gas, so one slot cannot try a whole list. Each slot tries it in another order instead.

use alloy::primitives::{B256, keccak256};
use ditto_chain::RpcError;
use ditto_chain::bindings::item_meter::ItemMeter;
use ditto_sandbox_api::Call;
use ditto_sandbox_api::outcome::Outcome;
use futures::future::try_join_all;

use super::failures::estimated_limit;
use super::session::Session;
use super::simulator::{Script, Simulator, item_meter_call};
use super::{Evaluator, Failed, Ran};
use crate::list::{Item, List};
use crate::trailer::Spent;

/// The SDK returns at most 512 items at once, so the longest list has 20 pages.
const MAX_PAGES: usize = 20;
/// Each page is also tried with this fraction of an operation's gas, which gets past as many times more items that burn it.
const GAS_FRACTION: u64 = 10;
/// Most events that are tried. Each needs a run of the script.
const MAX_EVENTS: usize = 8;

impl<C: Simulator, S: Script> Evaluator<'_, C, S> {
    /// Whether an open item works, in the list that the script returned for this many events.
    pub(super) async fn has_working_item(&self, session: &Session, list: &List, events: usize) -> Result<bool, Failed> {
        let owed = self.run.owed;
        let mut progress = self.progress().cloned().unwrap_or_default();
        let mut page = list.clone();
        for _ in 0..MAX_PAGES {
            if self.any_works(session, &page.items).await? {
                return Ok(true);
            }
            if page.further == 0 {
                break;
            }
            progress = progress.after(page.items.iter().map(|item| item.key.clone()).filter(|key| !key.is_opening()));
            let more = owed.more || events < owed.logs.len();
            let calls = calls_of(self.script.run_after(&owed.logs[..events], more, &progress).await)?;
            match List::read(self.own_calls(&calls)) {
                Some(next) if next.further < page.further => page = next,
                _ => break,
            }
        }
        Ok(false)
    }

    /// Whether the calls for a single event after the first `passed` ones work.
    pub(super) async fn has_working_event(&self, session: &Session, passed: usize) -> Result<bool, Failed> {
        let mut later = Vec::from_iter(passed..self.run.owed.logs.len());
        later.sort_by_cached_key(|index| self.rank(*index));
        let mut trials = Vec::new();
        for index in later.into_iter().take(MAX_EVENTS) {
            let calls = self.own_calls(&calls_of(self.run_with(index, 1).await)?).to_vec();
            if !calls.is_empty() && self.is_allowed(session, &calls) {
                trials.push(async move { self.try_items(session, &[&calls]).await });
            }
        }
        Ok(try_join_all(trials).await?.iter().flatten().any(|outcome| works(outcome, session)))
    }

    async fn any_works(&self, session: &Session, items: &[Item]) -> Result<bool, RpcError> {
        let mut order = Vec::from_iter(0..items.len());
        order.retain(|index| self.is_allowed(session, &items[*index].calls));
        order.sort_by_cached_key(|index| (!items[*index].key.is_opening(), self.rank(*index)));
        let calls = Vec::from_iter(order.iter().map(|index| &items[*index].calls[..]));
        if calls.is_empty() {
            return Ok(false);
        }
        let full = item_meter_call(&calls, session.gas, session.payers.common());
        let reduced = item_meter_call(&calls, session.gas / GAS_FRACTION, session.payers.common());
        let (full, reduced) = futures::try_join!(
            self.chain.try_items(self.account(), &full),
            self.chain.try_items(self.account(), &reduced)
        )?;
        let mut tried = order.iter().zip(&full).chain(order.iter().zip(&reduced));
        Ok(tried.any(|(index, outcome)| works(outcome, session) && !items[*index].key.is_opening()))
    }

    fn is_allowed(&self, session: &Session, calls: &[Call]) -> bool {
        self.spend(session, &Spent::default(), calls).is_ok()
    }

    /// A position's place in this slot's order.
    fn rank(&self, index: usize) -> B256 {
        keccak256([self.pricing.slot.to_be_bytes(), (index as u64).to_be_bytes()].concat())
    }
}

fn works(outcome: &ItemMeter::Outcome, session: &Session) -> bool {
    outcome.ok && estimated_limit(outcome.gasUsed.saturating_to(), 0) <= session.gas
}

/// A run's calls, or none if it failed. A failure that depends on the machine decides nothing.
fn calls_of(ran: Ran) -> Result<Vec<Call>, Failed> {
    match ran.outcome {
        Outcome::Calls(calls) => Ok(calls),
        outcome if outcome.trouble() => Err(Failed::Trouble(outcome.kind())),
        _ => Ok(Vec::new()),
    }
}
