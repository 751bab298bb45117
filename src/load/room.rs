//! The chain's room for a slot's operations.
//!
//! It follows from the blocks up to the pin, so operators arrive at about the same amount. They simulate occurrences
//! in the common order until the operations fill it, and defer the rest. Runs without an operation take no room.
//!
//! Payers get equal shares: each gets one run before any gets a second, in an order that is redrawn every slot.
//! Operations with a tip go first, in batches of their own. While others wait, they take at most three quarters of the
//! room that is available at their tip.

use std::collections::HashMap;
use std::time::Duration;

use alloy::eips::BlockNumHash;
use alloy::primitives::Address;
use alloy::sol_types::SolEvent;
use ditto_chain::bindings::attestation_center::AttestationCenter::BatchCertified;
use ditto_chain::{Batcher, Head, LogFilter, RpcError};
use ditto_protocol::task::{Occurrence, Task};
use ditto_settlement::block_space::BlockSpace;
use parking_lot::Mutex;

/// The gas of an operation until some have been measured: a token transfer.
const USUAL_OPERATION_GAS: u64 = 130_000;
/// Up to this use of blocks, it is not worth a request to find the network's own share.
const QUIET_PERCENT: u64 = 10;
/// The share of the room that transactions can use: the last one of a block needs room for its whole gas limit.
const PACKING: f64 = 0.9;
/// Operators propose at least this multiple of what was included, to find room that blocks do not show. It adds a
/// whole batch to five, because an incomplete sixth one would be left out.
const PROBE: f64 = 1.2;
/// Operations pay their submitter a surplus, with which it can raise its tip by at least the base fee divided by this.
const SURPLUS_DIVISOR: u128 = 16;
/// The least room of a slot, in gas: a batch that pays for its certificate.
const MIN_GAS: u64 = 1_000_000;
/// Attesters simulate this multiple of the room, because the performer's estimate may be a little higher.
const SLACK: f64 = 1.1;
/// A batch may always have this worst-case gas if a block has room for it. Smaller ones do not pay for their certificates.
const ECONOMIC_BATCH_GAS: u64 = 5_000_000;
/// The share of the room at their tip that tipped operations may take while others wait.
const TIPPED_SHARE: f64 = 0.75;

/// The gas that the chain has for the network.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Supply {
    pub per_block: u64,
    pub per_slot: u64,
}

impl Supply {
    /// `included` is the gas of the network's operations in these blocks, and `tip` the one that operations pay.
    fn new(space: &BlockSpace, included: u64, tip: u64, base_fee: u128, slot: Duration) -> Self {
        let own = included / space.blocks().len().max(1) as u64;
        let bid = tip.saturating_add(u64::try_from(base_fee / SURPLUS_DIVISOR).unwrap_or(u64::MAX));
        // The room below the bid may contain the network's own transactions, so they are not added to it.
        let per_block = own.saturating_add(space.room(tip)).max(space.room(bid)).min(space.gas_limit());
        let usable = (PACKING * per_block as f64).max(PROBE * own as f64);
        Self { per_block, per_slot: ((usable * space.blocks_in(slot)) as u64).max(MIN_GAS) }
    }
}

/// The recent blocks, from which the supply at any tip follows.
#[derive(Debug)]
struct Measured {
    space: BlockSpace,
    /// The gas of the network's operations in them.
    included: u64,
    slot: Duration,
}

/// The room of one slot, and the operations that fill it. It is unlimited until the supply is known.
#[derive(Debug, Default)]
pub struct Room(Mutex<State>);

#[derive(Debug, Default)]
struct State {
    supply: Option<Supply>,
    /// The supply if submitters offer only the operations' own tip.
    without_bid: Option<Supply>,
    /// The supply of later slots that this one may use, in slots: operations stay valid for several.
    credit: f64,
    /// The gas of each operation in its dry run.
    operations: HashMap<Occurrence, u64>,
    /// The total gas of `operations`.
    built: u64,
    /// The gas of each tipped operation. It does not count towards `built`.
    tipped: HashMap<Occurrence, u64>,
    measured: Option<Measured>,
    /// The average gas of earlier slots' operations.
    usual_gas: Option<u64>,
    /// The number of slots, from this one on, in which room counts as scarce.
    scarce_slots: u64,
}

impl State {
    fn set_supply(&mut self, supply: Supply) {
        metrics::gauge!("ditto_operator_chain_room_gas").set(supply.per_slot as f64);
        self.supply = Some(supply);
    }

    fn supply_at(&self, tip: u128) -> Option<Supply> {
        let Measured { space, included, slot } = self.measured.as_ref()?;
        Some(Supply::new(space, *included, u64::try_from(tip).unwrap_or(u64::MAX), 0, *slot))
    }

    fn budget(&self) -> f64 {
        self.supply.map_or(f64::INFINITY, |supply| supply.per_slot as f64 * (1.0 + self.credit))
    }

    fn is_full(&self) -> bool {
        self.built as f64 > self.budget()
    }

    fn operation_gas(&self) -> u64 {
        let measured = self.built.checked_div(self.operations.len() as u64);
        measured.or(self.usual_gas).unwrap_or(USUAL_OPERATION_GAS).max(1)
    }
}

impl Room {
    /// Continues after the previous slot, whose supply counts until this one's is measured.
    pub(crate) fn follow(&self, previous: &Self, validity_slots: u64) {
        let previous = previous.0.lock();
        let used = previous.supply.map_or(0.0, |supply| previous.built as f64 / supply.per_slot as f64);
        // Submitters queue transactions for half of their validity.
        let max_credit = (validity_slots as f64 / 2.0 - 1.0).max(0.0);
        *self.0.lock() = State {
            supply: previous.supply,
            without_bid: previous.without_bid,
            credit: (previous.credit + 1.0 - used).clamp(0.0, max_credit),
            usual_gas: Some(previous.operation_gas()),
            scarce_slots: if previous.is_full() { validity_slots } else { previous.scarce_slots.saturating_sub(1) },
            ..State::default()
        };
    }

    /// Gives up the room of later slots that the operations would miss, if they are proposed this many slots late.
    pub(crate) fn delay(&self, slots: f64) {
        let mut state = self.0.lock();
        state.credit = (state.credit - slots).max(0.0);
    }

    /// Reads the supply at a pin.
    ///
    /// # Errors
    /// When the endpoint does not answer.
    pub async fn measure(
        &self,
        node: &Batcher,
        center: Address,
        pin: Head,
        tip: u64,
        slot: Duration,
    ) -> Result<(), RpcError> {
        let anchor = BlockNumHash::new(pin.number, pin.hash);
        let space = BlockSpace::read(node.rpc(), anchor).await?;
        let mut operations = 0;
        if space.used_percent() > QUIET_PERCENT {
            let from = space.blocks().first().map_or(pin.number, |block| block.number);
            let topics = vec![vec![BatchCertified::SIGNATURE_HASH]];
            let logs = node.logs(anchor, &LogFilter { address: vec![center], topics, from, to: pin.number }).await?;
            let batches = logs
                .iter()
                .filter_map(|log| BatchCertified::decode_raw_log(log.topics.iter().copied(), &log.data).ok());
            operations = batches.map(|batch| batch.handedOver.count_ones() as u64).sum();
        }
        let mut state = self.0.lock();
        let included = state.usual_gas.unwrap_or(USUAL_OPERATION_GAS).saturating_mul(operations);
        state.set_supply(Supply::new(&space, included, tip, pin.base_fee, slot));
        state.without_bid = Some(Supply::new(&space, included, tip, 0, slot));
        state.measured = Some(Measured { space, included, slot });
        Ok(())
    }

    /// Sets the supply.
    pub fn set(&self, supply: Supply) {
        self.0.lock().set_supply(supply);
    }

    /// Records an operation, with the gas of its dry run.
    pub fn add(&self, occurrence: Occurrence, gas: u64) {
        let mut state = self.0.lock();
        state.operations.insert(occurrence, gas);
        state.built = state.built.saturating_add(gas);
    }

    /// Records an operation that offers more than the network's tip.
    pub(crate) fn add_tipped(&self, occurrence: Occurrence, gas: u64) {
        self.0.lock().tipped.insert(occurrence, gas);
    }

    /// How many of these tipped operations are proposed. Each must fit the room at its own tip, behind those before it.
    pub(crate) fn fitting_tipped<'a>(&self, by_tip: impl Iterator<Item = &'a Task>) -> usize {
        let state = self.0.lock();
        let mut used = 0;
        let fits = |task: &&Task| {
            let supply =
                state.supply_at(task.op.max_priority_fee).map_or(f64::INFINITY, |supply| supply.per_slot as f64);
            let has_room = (used as f64) < (supply - state.built as f64).max(supply * TIPPED_SHARE);
            used += state.tipped.get(&task.occurrence).copied().unwrap_or_default();
            has_room
        };
        by_tip.take_while(fits).count()
    }

    /// How many more operations are worth building.
    pub fn operations_left(&self) -> usize {
        let state = self.0.lock();
        ((SLACK * state.budget() - state.built as f64) / state.operation_gas() as f64).ceil() as usize
    }

    /// Whether this slot has more operations than room.
    pub fn is_full(&self) -> bool {
        self.0.lock().is_full()
    }

    /// Whether a slot whose operations are still valid had more of them than room.
    pub fn is_scarce(&self) -> bool {
        self.0.lock().scarce_slots > 0
    }

    /// Whether submitters need their whole surplus, to outbid other transactions or to wait for room.
    pub(crate) fn needs_surplus(&self) -> bool {
        let state = self.0.lock();
        state.scarce_slots > 0 || state.without_bid.is_some_and(|supply| state.built > supply.per_slot)
    }

    /// How many of these operations are proposed. The last one may exceed the room, so that large ones get their turn.
    pub fn fitting(&self, in_order: impl Iterator<Item = Occurrence>) -> usize {
        let state = self.0.lock();
        let mut left = state.budget();
        let fits = |occurrence: &Occurrence| {
            let has_room = left > 0.0;
            left -= state.operations.get(occurrence).copied().unwrap_or_default() as f64;
            has_room
        };
        in_order.take_while(fits).count()
    }

    /// The most worst-case gas of a batch. Builders skip a transaction whose gas limit exceeds the rest of the block.
    pub fn batch_gas(&self) -> u64 {
        let supply = self.0.lock().supply;
        self.batch_gas_with(supply)
    }

    /// The same for a batch with this tip.
    pub(crate) fn tipped_batch_gas(&self, tip: u128) -> u64 {
        let supply = self.0.lock().supply_at(tip);
        self.batch_gas_with(supply)
    }

    fn batch_gas_with(&self, supply: Option<Supply>) -> u64 {
        let Some(Supply { per_block, .. }) = supply else { return u64::MAX };
        // The rest of a full block stays unused, so smaller batches gain as much there as their certificates cost.
        let divisor = if self.is_full() { 4 } else { 2 };
        // Less than all of the room, because submitters may add a margin.
        (per_block / divisor).max((per_block / 5 * 4).clamp(ECONOMIC_BATCH_GAS / 2, ECONOMIC_BATCH_GAS))
    }
}

#[cfg(test)]
mod tests {
    use ditto_settlement::block_space::BlockUsage;
    use ditto_telemetry::measured;

    use super::*;

    const MILLION: u64 = 1_000_000;

    #[test]
    fn the_supply_is_what_was_included_plus_what_is_unused_or_pays_less() {
        let supply = |used, tips: &[u64], own: u64| {
            let (gas_limit, gas_used) = (30 * MILLION, used * MILLION);
            let block = |number| BlockUsage { number, timestamp: number, gas_limit, gas_used, tips: tips.into() };
            let space = BlockSpace::new((0..4).map(block).collect());
            Supply::new(&space, 4 * own * MILLION, 10, 0, Duration::from_secs(2)).per_slot / MILLION
        };
        assert_eq!(supply(0, &[], 0), 54);
        assert_eq!(supply(20, &[10], 20), 54, "the network's own traffic");
        assert_eq!(supply(30, &[1], 0), 54, "lower tips");
        assert_eq!(supply(20, &[99], 0), 18, "higher tips");
        assert_eq!(supply(30, &[99], 10), 24, "a little more than was included");
        assert_eq!(supply(30, &[99], 0), 1);
    }

    #[test_fork::test]
    fn a_burst_may_use_the_room_of_the_next_slot_once() {
        assert_eq!(measured("ditto_operator_chain_room_gas", &[]) as u64, 0);
        let mut previous = Room::default();
        previous.set(Supply { per_block: 5 * MILLION, per_slot: 10 * MILLION });
        assert_eq!(measured("ditto_operator_chain_room_gas", &[]) as u64, 10 * MILLION);
        let proposed = [100, 100, 100, 2, 100].map(|due| {
            let (room, occurrences) = (Room::default(), (0..due).map(|workflow| Occurrence { workflow, slot: 0 }));
            room.follow(&previous, 3);
            occurrences.clone().for_each(|occurrence| room.add(occurrence, MILLION));
            previous = room;
            previous.fitting(occurrences)
        });
        assert_eq!(proposed, [15, 10, 10, 2, 15]);
        previous.delay(0.6);
        assert_eq!(previous.fitting((0..100).map(|workflow| Occurrence { workflow, slot: 0 })), 10);
    }
}
