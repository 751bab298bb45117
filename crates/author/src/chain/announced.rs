//! Reads a network's rules from its announcement.

use alloy::primitives::{Address, B256, U256};
use ditto_chain::bindings::attestation_center::AttestationCenter;
use ditto_chain::{ChainConfig, Rpc, RpcError};
use ditto_core::config;
use ditto_core::onchain_config::{Announcement, AnnouncementError};
use ditto_protocol::clock::SlotSchedule;
use ditto_protocol::network::{EditionStarts, NetworkConfig};
use serde_json::{Value, json};

use crate::chain::block::{Block, Rules};

impl Rules {
    /// The rules for a chain whose network is not known: the newest edition's, whose operations cost more.
    #[must_use]
    pub fn usual(chain: u64) -> Self {
        let Some(mut network) = config::rules(chain, "") else { return Self::without_terms(chain) };
        EditionStarts::from_fn(|_| Some(0)).configure(&mut network);
        Self::at(&network, None, 1)
    }

    /// The network's rules at this block. A file's `[network]` table takes precedence over the announced rules.
    ///
    /// # Errors
    /// When the endpoint fails. The rules would otherwise seem to be the first edition's.
    pub async fn read(rpc: &Rpc, chain: &ChainConfig, table: &Value, block: &Block) -> anyhow::Result<Self> {
        let Some(contracts) = chain.contracts else {
            return Ok(Self::usual(rpc.chain()).with_prices(rpc, block.hash).await);
        };
        let announcement = Announcement::at(rpc, contracts.attestation_center, block.hash).await;
        if let Err(AnnouncementError::Node(cause)) = &announcement {
            anyhow::bail!("cannot read the network's rules at block {}: {cause}", block.number);
        }
        let slots = if table.is_null() {
            // Without slot times, every announced edition is assumed to be in force.
            slots(rpc, contracts.attestation_center, block.hash).await.unwrap_or_default()
        } else {
            None
        };
        let table = slots.as_ref().unwrap_or(table);
        let rules = Self::from_announcement(
            rpc.chain(),
            announcement.as_ref().map_or("", Announcement::text),
            table,
            chain.pin_lag_seconds,
            block.timestamp,
            |network| {
                if let Ok(announcement) = &announcement {
                    announcement.adopt(network);
                }
            },
        );
        Ok(rules.with_prices(rpc, block.hash).await)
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
        let network = overridden(&announced, table).unwrap_or(announced);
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
}

/// The announced rules with the keys of a `[network]` table. `None` without a table, or if the result is invalid.
fn overridden(announced: &NetworkConfig, table: &Value) -> Option<NetworkConfig> {
    let mut merged = serde_json::to_value(announced).ok()?;
    merged.as_object_mut()?.extend(table.as_object()?.clone());
    serde_json::from_value(merged).ok()
}

/// The network's slots from its contract, as a `[network]` table.
async fn slots(rpc: &Rpc, center: Address, block: B256) -> Result<Option<Value>, RpcError> {
    let start = async |slot| rpc.call(center, &AttestationCenter::slotStartCall { slot }, block).await.map(U256::from);
    let first: u64 = start(0).await?.saturating_to();
    let second: u64 = start(1).await?.saturating_to();
    Ok((second > first).then(|| json!({ "genesis_seconds": first, "slot_seconds": second - first })))
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use ditto_protocol::network::Edition;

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
