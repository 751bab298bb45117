//! A block at which a run reads, with the rules by which operators price operations there.

use alloy::primitives::{Address, B256, Bytes};
use ditto_chain::{Request, Rpc, RpcError, StoragePrice};
use ditto_protocol::Chain;
use ditto_protocol::clock::{Slot, SlotSchedule};
use ditto_protocol::network::{Edition, EditionStarts, NetworkConfig};
use ditto_protocol::terms::Terms;
use serde::{Deserialize, Serialize};
use serde_json::json;

use crate::chain::read_error::ReadError;

/// The default of `network.batch_gas`.
const USUAL_BATCH_GAS: u64 = 16_000_000;

/// The parts of a block that a run needs.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize, Serialize)]
#[serde(rename_all(deserialize = "camelCase"))]
pub struct Block {
    #[serde(deserialize_with = "alloy::serde::quantity::deserialize")]
    pub number: u64,
    pub hash: B256,
    /// Unix time, in seconds.
    #[serde(deserialize_with = "alloy::serde::quantity::deserialize")]
    pub timestamp: u64,
    /// Wei per gas; `None` if the chain has no base fee.
    #[serde(default, deserialize_with = "alloy::serde::quantity::opt::deserialize")]
    pub base_fee_per_gas: Option<u128>,
    /// Further costs of operations, by the rules of the network that executes on this chain.
    #[serde(skip)]
    pub rules: Rules,
}

/// The rules of a network that determine what an operation costs, and how long it takes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Rules {
    /// The edition of the protocol at the block.
    pub edition: Edition,
    /// The terms of operations in that edition.
    pub terms: Terms,
    /// Slots between two attempts: after that, an operation cannot execute any more.
    pub attempt_every: u64,
    /// Seconds between the target chain's pin and its slot.
    pub pin_lag: u64,
    /// The gas of a new storage slot at the block.
    pub storage: StoragePrice,
    /// Whether the endpoint did not return that price, or a rollup's data fee. Costs may then be too low.
    #[doc(hidden)]
    pub lacks_prices: bool,
    /// The target chain's id.
    pub(crate) chain: u64,
    /// The most gas of a batch.
    pub(crate) batch_gas: u64,
    /// The starts of the announced editions, converted to Unix seconds: zero if that is unknown, or the first slot.
    pub(crate) starts: EditionStarts,
}

impl Default for Rules {
    fn default() -> Self {
        if crate::system::IS_NATIVE { Self::usual(1) } else { Self::without_terms(1) }
    }
}

impl Rules {
    /// The newest edition, with operations that cost nothing.
    pub(crate) fn without_terms(chain: u64) -> Self {
        Self {
            edition: Edition::NEWEST,
            starts: EditionStarts::from_fn(|_| Some(0)),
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
    pub fn at(network: &NetworkConfig, slot: Option<Slot>, pin_lag: u64) -> Self {
        let slot_or_last = slot.unwrap_or(Slot::MAX);
        let edition = network.edition(slot_or_last);
        let announced = EditionStarts::new(network);
        let start = |from| if slot.is_none() || from == 0 { 0 } else { network.schedule().start_seconds(from) };
        Self {
            edition,
            chain: network.target_chain,
            batch_gas: network.at(slot_or_last).batch_gas,
            starts: EditionStarts::from_fn(|edition| announced.get(edition).map(start)),
            terms: network.at(slot_or_last).terms(edition),
            attempt_every: network.attempt_every_in(slot.unwrap_or(Slot::MAX / 2)),
            pin_lag: network.pin_times(network.target_chain, pin_lag).announced_lag(slot_or_last),
            storage: StoragePrice::CHEAP,
            lacks_prices: false,
        }
    }

    /// A network with these rules, for the evaluator. It lacks the announced changes, so earlier slots get today's times.
    pub(crate) fn network(&self, schedule: SlotSchedule) -> Option<NetworkConfig> {
        let starts = EditionStarts::from_fn(|edition| {
            let start = self.starts.get(edition).unwrap_or_default();
            (edition <= self.edition).then(|| schedule.slot_at_ms(start.saturating_mul(1_000)).unwrap_or_default())
        });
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

    /// The start of an edition in Unix seconds, if it has begun.
    pub(crate) fn edition_since(&self, edition: Edition) -> Option<u64> {
        if edition <= self.edition { self.starts.get(edition) } else { None }
    }

    /// The start of the edition whose publications pay their share of every certificate, if it has begun. Earlier
    /// publications keep their prices.
    pub(crate) fn binding_prices_since(&self) -> Option<u64> {
        let (first, _) = self.starts.iter().find(|(edition, _)| edition.rules().binding_prices)?;
        self.edition_since(first)
    }

    /// The start of the edition whose publications may get their policy's whole gas and always offer their tip, if it
    /// has begun.
    pub(crate) fn full_offers_since(&self) -> Option<u64> {
        let (first, _) = self.starts.iter().find(|(edition, _)| has_full_offers(*edition))?;
        self.edition_since(first)
    }

    /// Whether a publication of this edition keeps rules for its gas or its tip that the network has since replaced.
    #[doc(hidden)]
    #[must_use]
    pub fn has_replaced_offers(&self, published: Edition) -> bool {
        has_full_offers(self.edition) && !has_full_offers(published)
    }

    /// The start of the sixth edition, if it has begun.
    #[doc(hidden)]
    #[must_use]
    pub fn sixth_edition_since(&self) -> Option<u64> {
        self.edition_since(Edition::Six)
    }

    /// The gas that an operation has for its validation. From the fifth edition on, it gets what it needs.
    pub(crate) fn validation_room(&self) -> u64 {
        if self.edition.rules().measured_validation { u64::MAX } else { self.terms.verification_gas }
    }

    /// Adds the gas of storage and the data fee at this block. Costs are shown without a price that cannot be read.
    #[doc(hidden)]
    pub async fn with_prices(self, rpc: &Rpc, block: B256) -> Self {
        let (storage, rules) = futures::join!(rpc.storage_price(block), self.with_data_fee(rpc, block));
        match storage {
            Ok(storage) => Self { storage, ..rules },
            Err(_) => Self { lacks_prices: true, ..rules },
        }
    }

    /// The edition that was in force at an earlier time, in Unix seconds.
    #[must_use]
    pub fn edition_at(&self, time: u64) -> Edition {
        let begun = self.starts.iter().filter(|(_, start)| start.is_some_and(|start| start <= time));
        begun.map(|(edition, _)| edition).max().unwrap_or(Edition::One).min(self.edition)
    }

    /// Adds a rollup's data fee at this block, if it can be read.
    pub async fn with_data_fee(mut self, rpc: &Rpc, block: B256) -> Self {
        if let Some(price) = Chain::for_terms(rpc.chain(), self.edition).data_price {
            let (to, data) = price.question();
            let answer: Result<Bytes, RpcError> = rpc.ask_for(Request::call(to, &data, block)).await;
            self.lacks_prices |= !matches!(answer, Ok(_) | Err(RpcError::Reverted(_)));
            self.terms.data_wei =
                answer.ok().and_then(|answer| price.read_in(self.edition, &answer)).unwrap_or_default();
        }
        self
    }
}

fn has_full_offers(edition: Edition) -> bool {
    edition.rules().full_call_gas && edition.rules().constant_tips
}

/// The block with this number, with default rules.
pub(super) async fn by_number(rpc: &Rpc, number: u64) -> Result<Block, ReadError> {
    let block: Option<Block> = rpc.ask_for(Request::block(number)).await?;
    block.ok_or(ReadError::MissingBlock(number))
}

/// The time of a block, in Unix seconds.
pub(crate) async fn timestamp(rpc: &Rpc, number: u64) -> Result<u64, ReadError> {
    Ok(by_number(rpc, number).await?.timestamp)
}
