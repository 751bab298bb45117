//! A block at which a run reads, with the rules by which operators price operations there.

use alloy::primitives::{Address, B256, Bytes, U256};
use ditto_chain::bindings::attestation_center::AttestationCenter;
use ditto_chain::{ChainConfig, Request, Rpc, RpcError, StoragePrice};
use ditto_core::config;
use ditto_core::onchain_config::Announcement;
use ditto_protocol::clock::{Slot, SlotSchedule};
use ditto_protocol::internal::Chain;
use ditto_protocol::network::{Edition, NetworkConfig};
use ditto_protocol::terms::Terms;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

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
    /// The target chain's id.
    pub(crate) chain: u64,
    /// The announced editions, each with its start in Unix seconds: zero if that is unknown, or the first slot.
    pub(super) starts: [Option<(Edition, u64)>; 3],
}

impl Default for Rules {
    fn default() -> Self {
        Self::usual(1)
    }
}

impl Rules {
    /// The rules for a chain whose network is not known: the newest edition's, whose operations cost more.
    #[must_use]
    pub fn usual(chain: u64) -> Self {
        let network = config::rules(
            chain,
            "#: network.edition_2_from = 0\n#: network.edition_3_from = 0\n#: network.edition_4_from = 0",
        );
        network.map_or(
            Self {
                edition: Edition::NEWEST,
                starts: [Some((Edition::NEWEST, 0)), None, None],
                terms: Terms::default(),
                attempt_every: 5,
                pin_lag: 1,
                chain,
                storage: StoragePrice::CHEAP,
            },
            |network| Self::at(&network, None, 1),
        )
    }

    /// The rules of a network in a slot. If slot times are unknown, an announced edition is assumed to be in force.
    #[must_use]
    pub fn at(network: &NetworkConfig, slot: Option<Slot>, pin_lag: u64) -> Self {
        let (edition, later) = (network.edition(slot.unwrap_or(Slot::MAX)), network.later());
        let start = |from| if slot.is_none() || from == 0 { 0 } else { network.schedule().start_seconds(from) };
        let announced = [
            (Edition::Two, later.edition_2_from),
            (Edition::Three, later.edition_3_from),
            (Edition::Four, later.edition_4_from),
        ];
        Self {
            edition,
            chain: network.target_chain,
            starts: announced.map(|(edition, from)| Some((edition, start(from?)))),
            terms: network.at(slot.unwrap_or(Slot::MAX)).terms(edition),
            attempt_every: network.at(slot.unwrap_or(Slot::MAX)).attempt_every(),
            pin_lag: network.pin_times(network.target_chain, pin_lag).announced_lag(slot.unwrap_or(Slot::MAX)),
            storage: StoragePrice::CHEAP,
        }
    }

    /// The network's rules at this block. A file's `[network]` table takes precedence over the announced rules.
    pub async fn of(rpc: &Rpc, chain: &ChainConfig, table: &Value, block: &Block) -> Self {
        let Some(contracts) = chain.contracts else {
            return Self::usual(rpc.chain()).with_prices(rpc, block.hash).await;
        };
        let announcement = Announcement::at(rpc, contracts.attestation_center, block.hash).await;
        let slots = if table.is_null() { slots(rpc, contracts.attestation_center, block.hash).await } else { None };
        let table = slots.as_ref().unwrap_or(table);
        let rules = Self::from_announcement(
            rpc.chain(),
            announcement.as_ref().map_or("", Announcement::text),
            table,
            chain.pin_lag_seconds,
            block.timestamp,
            |network| announcement.iter().for_each(|announcement| announcement.adopt(network)),
        );
        rules.with_prices(rpc, block.hash).await
    }

    /// `adopt` adds the announced changes of rules.
    pub(crate) fn from_announcement(
        chain: u64,
        text: &str,
        table: &Value,
        pin_lag: u64,
        now: u64,
        adopt: impl Fn(&NetworkConfig),
    ) -> Self {
        let Some(announced) = config::rules(chain, text).or_else(|| config::rules(chain, "")) else {
            return Self::usual(chain);
        };
        let number = |key: &str| table.get(key).and_then(Value::as_u64);
        let schedule = number("genesis_seconds").zip(number("slot_seconds"));
        let schedule = schedule.map(|(genesis_seconds, slot_seconds)| SlotSchedule { genesis_seconds, slot_seconds });
        let both = || {
            let mut both = serde_json::to_value(&announced).ok()?;
            both.as_object_mut()?.extend(table.as_object()?.clone());
            serde_json::from_value::<NetworkConfig>(both).ok()
        };
        let network = both().unwrap_or(announced);
        adopt(&network);
        let slot = schedule.map(|schedule| schedule.slot_at_ms(now.saturating_mul(1_000)).unwrap_or_default());
        // All nodes have the announced lag, and a file may leave it out.
        let announced_lag = || {
            let text: toml::Table = text.parse().ok()?;
            let lag = text.get("chains")?.get(chain.to_string())?.get("pin_lag_seconds")?.as_integer()?;
            u64::try_from(lag).ok()
        };
        Self::at(&network, slot, announced_lag().unwrap_or(pin_lag))
    }

    /// Adds the gas of storage and the data fee at this block. Costs are shown without a price that cannot be read.
    async fn with_prices(mut self, rpc: &Rpc, block: B256) -> Self {
        self.storage = rpc.storage_price(block).await.unwrap_or(StoragePrice::CHEAP);
        self.with_data_fee(rpc, block).await
    }

    /// The edition that was in force at an earlier time, in Unix seconds.
    #[must_use]
    pub fn edition_at(&self, time: u64) -> Edition {
        let begun = self.starts.into_iter().flatten().filter(|(_, start)| *start <= time);
        begun.map(|(edition, _)| edition).max().unwrap_or(Edition::One).min(self.edition)
    }

    /// Adds a rollup's data fee at this block, if it can be read.
    pub async fn with_data_fee(mut self, rpc: &Rpc, block: B256) -> Self {
        if let Some(price) = Chain::for_terms(rpc.chain(), self.edition).data_price {
            let (to, data) = price.question();
            let answer: Result<Bytes, RpcError> = rpc.ask_for(Request::call(to, &data, block)).await;
            self.terms.data_wei = answer.ok().and_then(|answer| price.read(&answer)).unwrap_or_default();
        }
        self
    }
}

/// The network's slots from its contract, as a `[network]` table.
async fn slots(rpc: &Rpc, center: Address, block: B256) -> Option<Value> {
    let start =
        async |slot| rpc.call(center, &AttestationCenter::slotStartCall { slot }, block).await.ok().map(U256::from);
    let (first, second): (u64, u64) = (start(0).await?.saturating_to(), start(1).await?.saturating_to());
    (second > first).then(|| json!({ "genesis_seconds": first, "slot_seconds": second - first }))
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn the_terms_are_those_of_the_edition_that_applies() {
        let network = json!({ "genesis_seconds": 1_000, "slot_seconds": 10 });
        let announced = "[network]\nname = \"n\"\npriority_fee_wei = 1000000000\n[chains.1]\npin_lag_seconds = 16\n";
        let first = Rules::from_announcement(1, announced, &network, 1, 2_000, |_| ());
        assert_eq!((first.edition, first.terms.priority_fee_wei, first.pin_lag), (Edition::One, 1_000_000_000, 16));
        let later = format!("#: network.edition_2_from = 100\n{announced}");
        let at = |now| Rules::from_announcement(1, &later, &network, 1, now, |_| ());
        assert_eq!(at(1_999).terms, first.terms, "announced, and not in force yet");
        assert_eq!(at(2_000).edition, Edition::Two);
        assert_eq!([1_999, 2_000].map(|time| at(9_000).edition_at(time)), [Edition::One, Edition::Two]);
        assert!(at(2_000).terms.verification_gas > first.terms.verification_gas);
        assert_eq!(
            Rules::from_announcement(1, &later, &Value::Null, 1, 0, |_| ()).terms,
            at(2_000).terms,
            "it is unknown when slots begin"
        );
        // A node's configuration file takes precedence.
        let own = json!({ "genesis_seconds": 1_000, "slot_seconds": 10, "edition_2_from": 50, "validity_slots": 7 });
        let rules = Rules::from_announcement(1, announced, &own, 1, 1_500, |_| ());
        assert_eq!((rules.edition, rules.attempt_every), (Edition::Two, 9));
    }
}
