//! Chooses the items of a list for one operation: the first open ones, as many as the limits allow.

use alloy::primitives::B256;
use ditto_chain::RpcError;
use ditto_chain::bindings::item_meter::ItemMeter::Outcome;
use ditto_protocol::proposal::MAX_CALL_DATA;
use ditto_sandbox_api::Call;

use super::failures::{Blame, Fault, estimated_limit};
use super::part::{Listed, Work};
use super::session::Session;
use super::simulator::{Script, Simulator, redeems_grant};
use super::{Built, Evaluator, Failed};
use crate::list::{Item, List, MAX_ITEMS};
use crate::refusal::Refusal;
use crate::trailer::{Failure, Skipped, Spent};

/// Most reverting items that one operation skips. Each needs its own dry run.
const MAX_REVERTED: usize = 64;
/// Most sizes that are tried for one operation. The last is a single item.
const MAX_SIZES: u32 = 6;
/// The part of the size by proportion that is tried next, in percent, because an operation also has fixed costs.
const PROPORTION_PERCENT: u64 = 95;
/// The bytes of a call in a batch, besides its data: offset, target, value, the data's offset and its length.
const CALL_BYTES: usize = 5 * 32;

/// What an operation does with an item.
enum Step<'a> {
    /// With what the run has spent afterwards.
    Execute(&'a Item, Spent),
    Skip(Skipped),
}

/// The result of trying an item after the ones before it.
enum Tried {
    /// With its gas.
    Works(u64),
    /// It works only as the first of an operation: it needs the account's own code, or an earlier item gets in its way.
    WorksAlone(u64),
    Fails(Fault),
}

impl<C: Simulator, S: Script> Evaluator<'_, C, S> {
    /// The operation for the list that the script returned for this many of the run's first events.
    pub(super) async fn of_list(&self, calls: Vec<Call>, events: usize, reads: B256) -> Result<Built, Failed> {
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
            let mut work = self.work_of(&steps[..count], list.open(), events);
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
                    count = if sizes + 1 < MAX_SIZES { smaller(count, &refusal, sizes) } else { 1 };
                }
                Err(Failed::Refused(refusal)) if count == 1 => {
                    return Err(refusal.at(list.items[0].key.clone()).into());
                }
                built => return self.within_fee_cap(built?, count, with_first).await,
            }
        }
    }

    /// The work of these steps, out of `open` items.
    fn work_of(&self, steps: &[Step<'_>], open: usize, events: usize) -> Work {
        let mut work = self.no_work();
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
        Work { events: if left == 0 { events } else { 0 }, list: Some(Listed { executed, left, events }), ..work }
    }

    /// The steps for the first items, as far as their gas and the run's limits allow. It fails if the run cannot get past
    /// the first one.
    async fn steps<'l>(&self, session: &Session, list: &'l List, events: usize) -> Result<Vec<Step<'l>>, Failed> {
        let Some(first) = list.items.first() else {
            return if list.further == 0 { Ok(Vec::new()) } else { Err(Refusal::Script("bad_output").into()) };
        };
        if self.skips_first() && !first.key.is_opening() {
            let skipped = Fault::reverted_on_chain().skipped(first.key.clone(), &first.calls, false);
            return Ok(skipped.map(Step::Skip).into_iter().collect());
        }
        let items = within_call_data(&list.items);
        let mut tried = self.try_list(session, items).await?;
        let is_proven = self.isolates_failures() && self.proves_failures(session, list, events, &tried).await?;
        if self.isolates_failures() {
            self.try_after_failures(session, items, is_proven, &mut tried).await?;
        }
        let skips_failures = self.skips_failures();
        // A list that is stuck must not take the grant's amount in every run.
        let repeated = usize::from(first.key.is_opening() && self.progress().is_some_and(|it| it.redeems_again()));
        let mut steps = Vec::new();
        let mut spent = self.no_work().spent;
        let mut gas = 0;
        let mut calls = 0;
        for (item, outcome) in items.iter().zip(&tried).take(self.most_after_reverts()) {
            let fault = match (outcome, self.spend(session, &spent, &item.calls)) {
                (_, Err(fault)) => fault,
                (Tried::Fails(fault), _) => fault.clone(),
                (Tried::WorksAlone(_), _) if calls > 0 => break,
                (Tried::Works(own) | Tried::WorksAlone(own), Ok(after)) => {
                    let limit = estimated_limit(gas + own, calls + item.calls.len());
                    if limit > session.gas && calls > 0 {
                        break;
                    }
                    // The estimate is high, so the dry run decides about an item that is near the limit.
                    if estimated_limit(*own, 0) <= session.gas {
                        gas += own;
                        calls += item.calls.len();
                        spent.clone_from(&after);
                        steps.push(Step::Execute(item, after));
                        if matches!(outcome, Tried::WorksAlone(_)) {
                            break;
                        }
                        continue;
                    }
                    Fault::too_large(limit, session.gas)
                }
            };
            let another_works = is_proven || has_witness(item, &fault, items, &tried);
            let skipped = fault.skipped(item.key.clone(), &item.calls, another_works);
            match skipped.filter(|_| skips_failures && !item.key.is_opening()) {
                Some(skipped) => steps.push(Step::Skip(skipped)),
                None if steps.len() <= repeated => return Err(fault.refusal.at(item.key.clone()).into()),
                None => break,
            }
        }
        if steps.is_empty() {
            // The endpoint gives a call too little gas to try even one item.
            return Err(Failed::Trouble("read_failed"));
        }
        Ok(steps)
    }

    /// Whether the failures among the `tried` first items are their own, because another one works.
    async fn proves_failures(
        &self,
        session: &Session,
        list: &List,
        events: usize,
        tried: &[Tried],
    ) -> Result<bool, Failed> {
        let mut needs_proof = false;
        for (_, outcome) in list.items.iter().zip(tried).filter(|(item, _)| !item.key.is_opening()) {
            match outcome {
                // Such an item fails as too large.
                Tried::Works(gas) | Tried::WorksAlone(gas) if estimated_limit(*gas, 0) > session.gas => {
                    needs_proof = true
                }
                Tried::Works(_) | Tried::WorksAlone(_) => return Ok(true),
                Tried::Fails(fault) => needs_proof |= matches!(fault.blame, Blame::Unproven(_)),
            }
        }
        // The list of earlier events gets no further item, and later events wait for its end.
        let holds_up_events = self.run.owed.more && self.progress().is_some_and(|of| !of.listed_until.is_empty());
        if !needs_proof || holds_up_events || tried.len() == list.open() {
            return Ok(holds_up_events);
        }
        Box::pin(self.has_working_item(session, list, events)).await
    }

    /// A few failures that burn their gas end a trial. If it has nothing else, this adds the failures that follow.
    /// Each is tried alone, which gives the same result while all before it fail.
    async fn try_after_failures(
        &self,
        session: &Session,
        items: &[Item],
        is_proven: bool,
        tried: &mut Vec<Tried>,
    ) -> Result<(), RpcError> {
        let is_skipped = |outcome: &Tried| matches!(outcome, Tried::Fails(fault) if fault.failure(is_proven).is_some());
        if tried.is_empty() || !tried.iter().all(is_skipped) || items[0].key.is_opening() {
            return Ok(());
        }
        let mut trials = Vec::new();
        for item in items.iter().take(MAX_REVERTED.min(self.most_after_reverts())).skip(tried.len()) {
            trials.push(self.try_list(session, std::slice::from_ref(item)));
        }
        for mut alone in futures::future::try_join_all(trials).await? {
            let Some(outcome) = alone.pop().filter(is_skipped) else { break };
            tried.push(outcome);
        }
        Ok(())
    }

    /// Tries the first items in order, leaving out those that the session does not allow.
    async fn try_list(&self, session: &Session, items: &[Item]) -> Result<Vec<Tried>, RpcError> {
        let nothing = Spent::default();
        let faults: Vec<Option<Fault>> =
            items.iter().map(|item| self.spend(session, &nothing, &item.calls).err()).collect();
        let allowed = items.iter().zip(&faults).filter(|(_, fault)| fault.is_none());
        let allowed: Vec<&[Call]> = allowed.map(|(item, _)| &item.calls[..]).collect();
        let mut outcomes = self.try_items(session, &allowed).await?.into_iter();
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
                if !ok && gas_left < session.gas && gas >= gas_left / 2 {
                    break;
                }
                gas_left = gas_left.saturating_sub(if *ok { gas } else { 0 });
            }
            reverted += usize::from(outcome.as_ref().is_ok_and(|outcome| !outcome.ok));
            if reverted > MAX_REVERTED {
                break;
            }
            trials.push(self.confirm(session, item, outcome));
        }
        futures::future::try_join_all(trials).await
    }

    /// Confirms a revert with the real account, on the state of the pin.
    async fn confirm(
        &self,
        session: &Session,
        item: &Item,
        outcome: Result<Outcome, Fault>,
    ) -> Result<Tried, RpcError> {
        let outcome = match outcome {
            Ok(outcome) if outcome.ok => return Ok(Tried::Works(outcome.gasUsed.saturating_to())),
            Ok(outcome) => outcome,
            Err(fault) => return Ok(Tried::Fails(fault)),
        };
        let fault = Fault::of_outcome(&outcome, &item.calls, session.gas);
        if outcome.returnedFalse || fault.blame == Blame::Run {
            return Ok(Tried::Fails(fault));
        }
        Ok(self.gas_alone(session, &item.calls).await?.map_or(Tried::Fails(fault), Tried::WorksAlone))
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

/// Whether another item works. After a revert it must call the same contracts, which then are not paused.
fn has_witness(failed: &Item, fault: &Fault, items: &[Item], tried: &[Tried]) -> bool {
    let needs_target = matches!(fault.blame, Blame::Unproven(Failure::Reverted | Failure::ReturnedFalse));
    let calls_all = |other: &Item| failed.calls.iter().all(|own| other.calls.iter().any(|call| call.to == own.to));
    let is_witness = |(other, tried): (&Item, &Tried)| {
        let works = matches!(tried, Tried::Works(_) | Tried::WorksAlone(_));
        works && other.key != failed.key && !other.key.is_opening() && (!needs_target || calls_all(other))
    };
    items.iter().zip(tried).any(is_witness)
}

/// The number of steps to try after `count` were refused, as the `attempt`-th size.
pub(super) fn smaller(count: usize, refusal: &Refusal, attempt: u32) -> usize {
    let smaller = match refusal.excess() {
        Some((most, needed)) => (count as u64 * most / needed.max(1) * PROPORTION_PERCENT / 100) as usize,
        None => count >> attempt,
    };
    smaller.clamp(1, count - 1)
}
