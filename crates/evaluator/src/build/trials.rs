//! Tries the first items of a list in order, and confirms each failure with the real account.

use ditto_chain::RpcError;
use ditto_chain::bindings::item_meter::ItemMeter::Outcome;
use ditto_sandbox_api::Call;

use super::Evaluator;
use super::failures::{Blame, Fault, estimated_limit};
use super::session::Session;
use super::simulator::{Script, Simulator};
use super::witness::Witnesses;
use crate::list::Item;
use crate::trailer::Spent;

/// Most reverting items that one operation skips. Each needs its own dry run.
const MAX_REVERTED: usize = 64;
/// An opening is cheap if it uses at most an operation's gas divided by this. The item after it is tried with that much
/// more gas, because it may get an operation of its own.
const OPENING_GAS_DIVISOR: u64 = 4;

/// The result of trying an item after the ones before it.
pub(super) enum ItemTrial {
    /// It works, and uses this much gas.
    Works(u64),
    /// It works only as the first of an operation: it needs the account's own code or all the gas, or an earlier item gets
    /// in its way.
    WorksAlone(u64),
    Fails(Fault),
}

impl ItemTrial {
    fn fault(&self) -> Option<&Fault> {
        match self {
            Self::Fails(fault) => Some(fault),
            Self::Works(_) | Self::WorksAlone(_) => None,
        }
    }
}

impl<C: Simulator, S: Script> Evaluator<'_, C, S> {
    /// Extends a trial that has only skippable failures by the failures that follow: a few that burn their gas end a trial early.
    /// Each is tried alone, which gives the same result while all before it fail.
    pub(super) async fn try_after_failures(
        &self,
        session: &Session,
        items: &[Item],
        witnesses: &Witnesses,
        tried: &mut Vec<ItemTrial>,
    ) -> Result<(), RpcError> {
        let is_skipped =
            |outcome: &ItemTrial| outcome.fault().is_some_and(|fault| fault.failure(witnesses.proves(fault)).is_some());
        if tried.is_empty() || !tried.iter().all(is_skipped) || items[0].key.is_opening() {
            return Ok(());
        }
        let mut trials = Vec::new();
        for item in items.iter().take(MAX_REVERTED.min(self.max_size_after_reverts())).skip(tried.len()) {
            trials.push(self.try_list(session, std::slice::from_ref(item)));
        }
        for mut alone in futures::future::try_join_all(trials).await? {
            let Some(outcome) = alone.pop().filter(is_skipped) else { break };
            tried.push(outcome);
        }
        Ok(())
    }

    /// Tries the first items in order, leaving out those that the session does not allow.
    pub(super) async fn try_list(&self, session: &Session, items: &[Item]) -> Result<Vec<ItemTrial>, RpcError> {
        let nothing = Spent::default();
        let faults: Vec<Option<Fault>> =
            items.iter().map(|item| self.spend(session, &nothing, &item.calls).err()).collect();
        let allowed = items.iter().zip(&faults).filter(|(_, fault)| fault.is_none());
        let allowed: Vec<&[Call]> = allowed.map(|(item, _)| &item.calls[..]).collect();
        let mut outcomes = self.try_items(session, &allowed).await?.into_iter();
        // The opening does not execute before an item that fails. So that item is judged now.
        let opening = items.first().filter(|first| first.key.is_opening());
        let mut reverted = 0;
        let mut gas_left = session.gas;
        let mut trials = Vec::new();
        for (item, fault) in items.iter().zip(faults) {
            let outcome = match fault {
                Some(fault) => Err(fault),
                None => match outcomes.next() {
                    Some(outcome) => Ok(outcome),
                    None => break,
                },
            };
            if let Ok(Outcome { ok, gasUsed, .. }) = &outcome {
                let gas: u64 = gasUsed.saturating_to();
                // It may only have run out of the gas that the items before it left. The next operation shows that.
                let follows_cheap_opening = opening.is_some()
                    && trials.len() == 1
                    && session.gas - gas_left <= session.gas / OPENING_GAS_DIVISOR;
                if !ok && gas_left < session.gas && gas >= gas_left / 2 && !follows_cheap_opening {
                    break;
                }
                gas_left = gas_left.saturating_sub(if *ok { gas } else { 0 });
            }
            reverted += usize::from(outcome.as_ref().is_ok_and(|outcome| !outcome.ok));
            if reverted > MAX_REVERTED {
                break;
            }
            trials.push(self.confirm(session, opening, item, outcome));
        }
        futures::future::try_join_all(trials).await
    }

    /// Whether an operation is worth its price if no item works: it passes events, or finishes a list that has begun.
    /// Otherwise the account would pay for the same skips at every due time.
    fn may_only_skip(&self) -> bool {
        !self.run.owed.logs.is_empty() || self.progress().is_some_and(|progress| progress.first.is_some())
    }

    /// Confirms a revert with the real account, on the state of the pin, and after the `opening` that it may need.
    async fn confirm(
        &self,
        session: &Session,
        opening: Option<&Item>,
        item: &Item,
        outcome: Result<Outcome, Fault>,
    ) -> Result<ItemTrial, RpcError> {
        let outcome = match outcome {
            Ok(outcome) if outcome.ok => {
                return self.confirm_size(session, item, outcome.gasUsed.saturating_to()).await;
            }
            Ok(outcome) => outcome,
            Err(fault) => return Ok(ItemTrial::Fails(fault)),
        };
        let mut fault = Fault::from_outcome(&outcome, &item.calls, session.gas);
        if !self.may_only_skip() {
            fault = fault.needing_witness();
        }
        if outcome.returnedFalse || fault.blame == Blame::Run {
            return Ok(ItemTrial::Fails(fault));
        }
        let mut gas = self.gas_alone(&item.calls, session.gas).await?;
        if let Some(opening) = opening
            && gas.is_none()
            && !item.key.is_opening()
        {
            let calls = [&opening.calls[..], &item.calls].concat();
            gas = self.gas_alone(&calls, session.gas + session.gas / OPENING_GAS_DIVISOR).await?;
        }
        Ok(gas.map_or(ItemTrial::Fails(fault), ItemTrial::WorksAlone))
    }

    /// An item that worked with this `gas` may still leave no room for the margin. It then executes alone.
    async fn confirm_size(&self, session: &Session, item: &Item, gas: u64) -> Result<ItemTrial, RpcError> {
        if estimated_limit(gas, 0) <= session.gas {
            return Ok(ItemTrial::Works(gas));
        }
        Ok(self.gas_alone(&item.calls, session.gas).await?.map_or(ItemTrial::Works(gas), ItemTrial::WorksAlone))
    }

    /// The fault of an item that does not work, or that is too large for an operation.
    pub(super) fn item_fault(&self, session: &Session, tried: &ItemTrial) -> Option<Fault> {
        match *tried {
            ItemTrial::Fails(ref fault) => Some(fault.clone()),
            ItemTrial::WorksAlone(_) => None,
            // The estimate is high, so the dry run decides about an item that is near the limit.
            ItemTrial::Works(gas) if estimated_limit(gas, 0) <= session.gas => None,
            ItemTrial::Works(gas) => Some(Fault::too_large(estimated_limit(gas, 1), session.gas)),
        }
    }
}
