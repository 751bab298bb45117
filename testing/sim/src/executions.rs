//! Translates an operation on the chain for the [reference model](ditto_model).
//!
//! What it paid follows from its calls, and not from what it records. Only skips and the end of a run are read from its
//! trailer, where an author would find them.

use std::collections::BTreeMap;

use alloy::primitives::U256;
use ditto_evaluator::{Key, Trailer};
use ditto_model::{Effect, Execution, Part};
use ditto_protocol::proposal::BatchId;
use ditto_sandbox::Outcome;

use crate::chain::{Chain, Executed, SOURCE, TARGET, token};
use crate::os::{BEGINNING, SECOND};
use crate::workflows::{Script, Spec};
use crate::world::World;

impl World {
    pub fn execution(&self, executed: &Executed) -> Execution {
        let trailer = Trailer::decode(&executed.trailer).unwrap_or_default();
        let skips = trailer.part.iter().flat_map(|part| &part.skipped);
        // A key that names nothing is nobody's to skip.
        let skipped: Vec<u64> = skips.map(|skipped| self.payee_of(&skipped.key).unwrap_or(u64::MAX)).collect();
        let is_ending = executed.calls.is_empty() && skipped.is_empty() && is_ending(executed, &trailer);
        let ran = self.checker.run_of(executed).filter(|_| !is_ending);
        let paid = token::payees(&executed.calls).collect();
        let spec = self.authors.get(executed.workflow()).map(|(_, spec)| spec);
        let is_follower = spec.is_some_and(|spec| spec.version.notice.is_some());
        let has_overlap = spec.is_some_and(|spec| spec.version.overlap);
        let (events, items) = match spec.map(|spec| spec.script) {
            Some(Script::List) => (Vec::new(), paid),
            Some(Script::EachEvent | Script::EventItems) => (paid, Vec::new()),
            _ => (ran.map_or_default(|ran| ran.events.clone()), Vec::new()),
        };
        let effect = match ran.map(|ran| &ran.outcome) {
            _ if !executed.success => Effect::Reverted,
            _ if executed.pays() => Effect::Paid,
            _ if is_ending => Effect::Ended,
            _ if !skipped.is_empty() => Effect::Discarded,
            Some(Outcome::NothingToDo) => Effect::Idle,
            Some(_) => Effect::Discarded,
            None => Effect::Rearmed,
        };
        Execution {
            id: executed.workflow(),
            slot: executed.slot,
            time: executed.time,
            is_canonical: self.is_at_pin(executed) && self.is_at_source_pin(executed),
            effect,
            events,
            state: ran.and_then(|ran| ran.state).filter(|_| executed.saves_state()),
            part: Part {
                items,
                skipped,
                horizon: self.horizon(&trailer),
                value: executed.calls.iter().map(|call| U256::from_be_bytes(call.value).to::<u64>()).sum(),
                redemptions: executed.calls.iter().filter(|call| call.to == token::GRANTS.into_array()).count() as u64,
                release: token::amount(&executed.calls).filter(|_| is_follower),
                retries: Some(executed.occurrence_slot()).filter(|slot| has_overlap && *slot != executed.slot),
            },
        }
    }

    /// Whether the second chain's pin of an operation's slot is certainly the one on which it was computed.
    pub fn is_at_source_pin(&self, executed: &Executed) -> bool {
        let Some(source) = &self.source else { return true };
        // Batches do not name that pin, so any replacement counts that operators could have missed.
        let pinned = source.pin_time(executed.slot);
        let is_replaced =
            source.replaced.iter().any(|(at, block)| block.time <= pinned && pinned <= BEGINNING + at / SECOND + 1);
        // Only an author who chooses a wait accepts that risk.
        let is_exposed = |spec: &Spec| spec.reads(SOURCE) && !spec.version.has_default_wait;
        !is_replaced || self.authors.get(executed.workflow()).is_none_or(|(_, spec)| !is_exposed(spec))
    }

    fn is_at_pin(&self, executed: &Executed) -> bool {
        let chain = &self.chain;
        let batch = self.checker.batches.get(&BatchId { proposal: executed.batch.0, index: executed.batch.1 });
        let Some(pin) = batch.and_then(|batch| batch.pins.iter().find(|pin| pin.chain_id == TARGET)) else {
            return batch.is_none();
        };
        pin.hash == chain.pin(executed.slot).hash
    }

    /// The number of a skipped item, or of a skipped event, whose key is its chain, block and index.
    fn payee_of(&self, key: &Key) -> Option<u64> {
        let numbers: Vec<u64> = key.to_string().split(':').map(|number| number.parse().ok()).collect::<Option<_>>()?;
        let &[id, block, index] = &numbers[..] else { return numbers.first().copied() };
        let (_, chain) = self.chains().find(|(chain, _)| *chain == id)?;
        let log = chain.blocks.get(block as usize)?.logs.get(index as usize)?;
        U256::try_from_be_slice(&log.data.data)?.try_into().ok()
    }

    /// The time of the last block on each chain whose events belong to an operation's run.
    fn horizon(&self, trailer: &Trailer) -> BTreeMap<u64, u64> {
        let end = trailer.part.as_ref().map_or(&trailer.cursor, |part| &part.end);
        let time = |(id, chain): (u64, &Chain)| {
            let position = end.on(id)?;
            let last = position.block.checked_sub(u64::from(position.index == 0))?;
            Some((id, chain.blocks.get(last as usize)?.time))
        };
        self.chains().filter_map(time).collect()
    }
}

/// An execution in one line.
#[must_use]
pub fn describe(Execution { id, slot, effect, events, part, .. }: &Execution) -> String {
    let range = events.first().zip(events.last()).map(|(first, last)| format!(" with events {first} to {last}"));
    let lists = [("items", &part.items), ("skips", &part.skipped)];
    let lists = lists.iter().filter(|(_, list)| !list.is_empty()).map(|(name, list)| format!(", {name} {list:?}"));
    let numbers = [
        ("wei", part.value),
        ("redemptions", part.redemptions),
        ("release", part.release.unwrap_or(0)),
        ("retrying slot", part.retries.unwrap_or(0)),
    ];
    let numbers = numbers.iter().filter(|(_, number)| *number != 0).map(|(name, number)| format!(", {name} {number}"));
    let handled: String = range.into_iter().chain(lists).chain(numbers).collect();
    format!("{effect:?} by publication {id} for slot {slot}{handled}")
}

/// Whether an operation without calls ends a run that has begun, and leaves its events waiting.
fn is_ending(executed: &Executed, trailer: &Trailer) -> bool {
    let Some(part) = trailer.part.as_ref().filter(|part| part.first < executed.slot) else { return false };
    !executed.share().leaves_events() && (part.end.is_empty() || trailer.cursor != part.end)
}
