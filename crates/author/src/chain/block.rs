//! A block at which a run reads, with the rules by which operators price operations there.

use alloy::primitives::{Address, B256, Bytes};
use ditto_chain::{Header, Request, Rpc, RpcError, StoragePrice};
use ditto_protocol::Chain;
use ditto_protocol::clock::{Slot, SlotSchedule};
use ditto_protocol::edition::{EDITION, EditionStarts, OutsideEdition};
use ditto_protocol::network::NetworkConfig;
use ditto_protocol::terms::Terms;
use serde::Serialize;
use serde_json::json;

use crate::chain::read_error::ReadError;

/// The default of `network.batch_gas`.
const USUAL_BATCH_GAS: u64 = 16_000_000;

/// The parts of a block that a run needs.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
pub(crate) struct Block {
    pub number: u64,
    pub hash: B256,
    /// Unix time, in seconds.
    pub timestamp: u64,
    /// Wei per gas; `None` if the chain has no base fee.
    pub base_fee_per_gas: Option<u128>,
    /// Further costs of operations, by the rules of the network that executes on this chain.
    #[serde(skip)]
    pub rules: Rules,
}

impl From<Header> for Block {
    fn from(header: Header) -> Self {
        let Header { number, hash, timestamp, base_fee_per_gas, .. } = header;
        Self { number, hash, timestamp, base_fee_per_gas, rules: Rules::default() }
    }
}

/// The rules of a network that determine what an operation costs, and how long it takes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Rules {
    /// The terms of operations.
    pub terms: Terms,
    /// Slots between two attempts: after that, an operation cannot execute any more.
    pub attempt_every: u64,
    /// Seconds between the target chain's pin and its slot.
    pub pin_lag: u64,
    /// The gas of a new storage slot at the block.
    pub storage: StoragePrice,
    /// Whether the endpoint did not return that price, or a rollup's data fee. Costs may then be too low.
    pub lacks_prices: bool,
    /// The target chain's id.
    pub(crate) chain: u64,
    /// The most gas of a batch.
    pub(crate) batch_gas: u64,
    /// When the editions began, in Unix seconds: zero if that is unknown, or the first slot. One that has not begun counts
    /// as beginning with the next slot, so that the past keeps its meaning while this release's rules are predicted.
    pub(crate) starts: EditionStarts,
    /// Set if the network is not in this release's edition at the block.
    pub(crate) outside: Option<OutsideEdition>,
}

impl Default for Rules {
    fn default() -> Self {
        if crate::system::IS_NATIVE { Self::usual(1) } else { Self::without_terms(1) }
    }
}

impl Rules {
    /// The rules of a new network whose operations cost nothing.
    pub(crate) fn without_terms(chain: u64) -> Self {
        Self {
            starts: EditionStarts::since(0),
            outside: None,
            terms: Terms::default(),
            attempt_every: 5,
            pin_lag: 1,
            batch_gas: USUAL_BATCH_GAS,
            chain,
            storage: StoragePrice::CHEAP,
            lacks_prices: false,
        }
    }

    /// The rules of a network in a slot. If slot times are unknown, an announced edition is assumed to be in force.
    #[must_use]
    pub(crate) fn at(network: &NetworkConfig, slot: Option<Slot>, pin_lag: u64) -> Self {
        let slot_or_last = slot.unwrap_or(Slot::MAX);
        let rules = Self {
            batch_gas: network.at(slot_or_last).batch_gas,
            terms: network.at(slot_or_last).terms(),
            attempt_every: network.attempt_every_in(slot.unwrap_or(Slot::MAX / 2)),
            pin_lag: network.pin_times(network.target_chain, pin_lag).announced_lag(slot_or_last),
            ..Self::without_terms(network.target_chain)
        };
        match slot {
            Some(slot) => rules.with_editions(network.editions(), network.schedule(), slot),
            None if network.editions().first_slot(EDITION).is_some() => rules,
            None => Self { outside: Some(OutsideEdition::Unannounced), ..rules },
        }
    }

    /// The same rules in a slot of a network whose editions have these first slots.
    pub(crate) fn with_editions(self, announced: EditionStarts, schedule: SlotSchedule, slot: Slot) -> Self {
        let next = slot.saturating_add(1);
        let start = |edition| match announced.first_slot(edition).map_or(next, |first| first.min(next)) {
            0 => 0,
            first => schedule.start_seconds(first),
        };
        let starts = EditionStarts::from_fn(|edition| (edition <= EDITION).then(|| start(edition)));
        Self { starts, outside: announced.check(slot).err(), ..self }
    }

    /// A network with these rules, for the evaluator. It lacks the announced changes, so earlier slots get today's times.
    pub(crate) fn network(&self, schedule: SlotSchedule) -> Option<NetworkConfig> {
        let first_slot = |start: u64| schedule.slot_at_ms(start.saturating_mul(1_000)).unwrap_or_default();
        let starts = EditionStarts::from_fn(|edition| self.starts.get(edition).map(first_slot));
        let network = json!({
            "name": "",
            "target_chain": self.chain,
            "aggregator": Address::ZERO,
            "genesis_seconds": schedule.genesis_seconds,
            "slot_seconds": schedule.slot_seconds,
            "batch_gas": self.batch_gas,
        });
        let mut usual: NetworkConfig = serde_json::from_value(network).ok()?;
        starts.configure(&mut usual);
        let pause = usual.attempt_every() - usual.validity_slots;
        Some(NetworkConfig { validity_slots: self.attempt_every.saturating_sub(pause).max(1), ..usual })
    }

    /// Adds the gas of storage and the data fee at this block. Costs are shown without a price that cannot be read.
    pub(crate) async fn with_prices(self, rpc: &Rpc, block: B256) -> Self {
        let (storage, rules) = futures::join!(rpc.storage_price(block), self.with_data_fee(rpc, block));
        match storage {
            Ok(storage) => Self { storage, ..rules },
            Err(_) => Self { lacks_prices: true, ..rules },
        }
    }

    /// Adds a rollup's data fee at this block, if it can be read.
    pub(crate) async fn with_data_fee(mut self, rpc: &Rpc, block: B256) -> Self {
        if let Some(price) = Chain::for_terms(rpc.chain()).data_price {
            let (to, data) = price.question();
            let answer: Result<Bytes, RpcError> = rpc.ask_for(Request::call(to, &data, block)).await;
            self.lacks_prices |= !matches!(answer, Ok(_) | Err(RpcError::Reverted(_)));
            self.terms.data_wei = answer.ok().and_then(|answer| price.read(&answer)).unwrap_or_default();
        }
        self
    }
}

/// The block with this number, with default rules.
pub(super) async fn by_number(rpc: &Rpc, number: u64) -> Result<Block, ReadError> {
    rpc.find_header(number.into()).await?.map(Block::from).ok_or(ReadError::MissingBlock(number))
}

/// The time of a block, in Unix seconds.
pub(crate) async fn timestamp(rpc: &Rpc, number: u64) -> Result<u64, ReadError> {
    Ok(by_number(rpc, number).await?.timestamp)
}
