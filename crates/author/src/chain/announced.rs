//! Reads a network's rules from its announcement.

use alloy::primitives::{Address, B256, U256};
use anyhow::Context;
use ditto_announcement::{Announcement, AnnouncementError};
use ditto_chain::bindings::attestation_center::AttestationCenter;
use ditto_chain::bindings::hook::DittoHook;
use ditto_chain::{ChainConfig, Rpc, RpcError};
use ditto_protocol::clock::SlotSchedule;
use ditto_protocol::edition::EditionStarts;
use ditto_protocol::network::NetworkConfig;
use serde_json::{Value, json};

use crate::chain::block::{Block, Rules};
use crate::chain::network::Network;
use crate::chain::owners::optional;
use crate::chain::prefetch;

impl Rules {
    /// The rules for a chain whose network is not known: those of a new network.
    #[must_use]
    pub(crate) fn usual(chain: u64) -> Self {
        let Some(mut network) = ditto_config::rules(chain, "") else { return Self::without_terms(chain) };
        EditionStarts::since(0).configure(&mut network);
        Self::at(&network, None, 1)
    }

    /// The network's rules at this block. A file's `[network]` table takes precedence over the announced rules.
    ///
    /// # Errors
    /// When the endpoint fails. The network would otherwise seem to have announced nothing.
    pub(crate) async fn read(rpc: &Rpc, chain: &ChainConfig, table: &Value, block: &Block) -> anyhow::Result<Self> {
        let Some(contracts) = chain.contracts else {
            return Ok(Self::usual(rpc.chain()).with_prices(rpc, block.hash).await);
        };
        let (announcement, _prefetched, ()) = futures::join!(
            Announcement::at(rpc, contracts.attestation_center, block.hash),
            Self::without_terms(rpc.chain()).with_prices(rpc, block.hash),
            prefetch::network(rpc, &contracts, block.hash),
        );
        if let Err(AnnouncementError::Node(cause)) = &announcement {
            anyhow::bail!("cannot read the network's rules at block {}: {cause}", block.number);
        }
        let slots = if table.is_null() {
            let slots = optional(slots(rpc, contracts.attestation_center, block.hash).await);
            slots.context("cannot read the network's slots")?.flatten()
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

    /// `adopt` adds the editions and the changes of rules that nodes follow.
    pub(crate) fn from_announcement(
        chain: u64,
        text: &str,
        table: &Value,
        pin_lag: u64,
        now: u64,
        adopt: impl Fn(&NetworkConfig),
    ) -> Self {
        let Some(announced) = ditto_config::rules(chain, text).or_else(|| ditto_config::rules(chain, "")) else {
            return Self::usual(chain);
        };
        let number = |key: &str| table.get(key).and_then(Value::as_u64);
        let schedule = number("genesis_seconds").zip(number("slot_seconds"));
        let schedule = schedule.map(|(genesis_seconds, slot_seconds)| SlotSchedule { genesis_seconds, slot_seconds });
        // As configured values, the text's editions would override those that its history and its notice allow.
        let mut without_editions = announced.clone();
        EditionStarts::default().configure(&mut without_editions);
        let network = overridden(&without_editions, table).unwrap_or(without_editions);
        network.adopt_table(&announced);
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

impl Network {
    /// Adds the first slots of the editions, which a dapp's description of the network lacks.
    ///
    /// # Errors
    /// When the announcement cannot be read, or the network's slots are unknown.
    pub(crate) async fn with_announced_editions(mut self) -> anyhow::Result<Self> {
        let Self { rpc, contracts, block, schedule, .. } = &mut self;
        let schedule = schedule.context("the network's slots are unknown")?;
        // A description does not name it.
        if contracts.attestation_center.is_zero() {
            contracts.attestation_center =
                rpc.call(contracts.hook, &DittoHook::attestationCenterCall {}, block.hash).await?;
        }
        let text = rpc.call(contracts.attestation_center, &AttestationCenter::announcementCall {}, block.hash).await?;
        let slot = schedule.slot_at_ms(block.timestamp.saturating_mul(1_000)).unwrap_or_default();
        block.rules = block.rules.with_editions(editions_in(&text), schedule, slot);
        Ok(self)
    }
}

/// The values of an announcement's lines `#: network.edition_N_from = SLOT`. It needs no TOML parser, which would make the
/// dapps' module much larger. A key in another notation counts as not announced, so that nothing is published.
fn editions_in(text: &str) -> EditionStarts {
    let value = |line: &str, key: &str| {
        let (name, value) = line.trim_start_matches('\u{feff}').trim_start().strip_prefix("#:")?.split_once('=')?;
        if name.trim().strip_prefix("network.")? != key {
            return None;
        }
        let without_comment = value.split('#').next()?;
        without_comment.trim().replace('_', "").parse().ok()
    };
    EditionStarts::from_fn(|edition| {
        let key = EditionStarts::key(edition);
        text.lines().find_map(|line| value(line, &key))
    })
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
    let (first, second) = futures::try_join!(start(0), start(1))?;
    let (first, second): (u64, u64) = (first.saturating_to(), second.saturating_to());
    Ok((second > first).then(|| json!({ "genesis_seconds": first, "slot_seconds": second - first })))
}

#[cfg(test)]
mod tests {
    use alloy::sol_types::SolCall;
    use ditto_protocol::edition::{EDITION, OutsideEdition};

    use super::*;
    use crate::fixtures::{NOW, announcement, call_data, endpoint, network, returned};

    const SLOTS: SlotSchedule = SlotSchedule { genesis_seconds: 1_000, slot_seconds: 10 };

    fn rules_at(text: &str, now: u64) -> Rules {
        Rules::from_announcement(1, text, &json!(SLOTS), 1, now, |_| ())
    }

    #[test]
    fn the_terms_are_this_release_s_before_its_edition_too() {
        let text = announcement(EditionStarts::since(100));
        let [before, after] = [1_999, 2_000].map(|now| rules_at(&text, now));
        assert_eq!([before.outside, after.outside], [Some(OutsideEdition::NotBegun { from: 100 }), None]);
        assert_eq!((before.terms, before.pin_lag), (after.terms, 16));

        let unannounced = rules_at(&announcement(EditionStarts::default()), 2_000);
        assert_eq!((unannounced.outside, unannounced.terms), (Some(OutsideEdition::Unannounced), after.terms));
    }

    #[test]
    fn the_editions_that_nodes_follow_replace_those_of_the_text() {
        let mut followed = ditto_config::rules(1, "").unwrap();
        EditionStarts::since(900).configure(&mut followed);
        let adopt = |network: &NetworkConfig| assert!(network.adopt_table(&followed));
        let rules =
            Rules::from_announcement(1, &announcement(EditionStarts::since(100)), &json!(SLOTS), 1, 2_000, adopt);
        assert_eq!(rules.outside, Some(OutsideEdition::NotBegun { from: 900 }));
    }

    #[test]
    fn without_slot_times_an_announcement_is_enough() {
        let rules = |starts| Rules::from_announcement(1, &announcement(starts), &Value::Null, 1, 0, |_| ());
        assert_eq!(rules(EditionStarts::since(100)).outside, None);
        assert_eq!(rules(EditionStarts::default()).outside, Some(OutsideEdition::Unannounced));
    }

    #[test]
    fn a_node_s_configuration_takes_precedence() {
        let mut own = json!({ "genesis_seconds": 1_000, "slot_seconds": 10, "validity_slots": 7 });
        for edition in 2..=EDITION {
            own[EditionStarts::key(edition)] = json!(50);
        }
        let rules = Rules::from_announcement(1, &announcement(EditionStarts::since(100)), &own, 1, 1_500, |_| ());
        assert_eq!((rules.outside, rules.attempt_every), (None, 9));
    }

    #[test]
    fn the_past_keeps_its_editions() {
        let text = announcement(EditionStarts::since(100));
        let after = rules_at(&text, 9_000);
        assert_eq!(after.starts.hand_payments_since(), 2_000);
        assert_eq!(after.network(SLOTS).unwrap().editions(), EditionStarts::since(100));

        // In slot 50, everything so far has happened under earlier rules.
        for text in [text, announcement(EditionStarts::default())] {
            let before = rules_at(&text, 1_500);
            assert_eq!(before.starts.hand_payments_since(), 1_510);
            assert_eq!(before.network(SLOTS).unwrap().editions(), EditionStarts::since(51));
        }
    }

    #[test]
    fn dapps_read_the_editions_as_nodes_do() {
        let plain = announcement(EditionStarts::from_fn(|edition| Some(1_000 * u64::from(edition))));
        let untidy = plain.replace("#: ", "  #:").replace(" = 3000", "=3_000 # moved").replace('\n', "\r\n");
        let commented = plain.replace("#: network.edition_4", "# network.edition_4");
        for text in [plain, untidy, commented, announcement(EditionStarts::default())] {
            assert_eq!(editions_in(&text), ditto_config::rules(1, &text).unwrap().editions(), "{text}");
        }
    }

    #[tokio::test]
    async fn a_described_network_gets_its_editions_from_the_chain() {
        const CENTER: Address = Address::repeat_byte(0xce);
        let described = async |first_slot| {
            let text = announcement(EditionStarts::since(first_slot));
            let rpc = endpoint(move |_, params| match call_data(params) {
                (_, data) if data == DittoHook::attestationCenterCall::SELECTOR => {
                    returned::<DittoHook::attestationCenterCall>(&CENTER)
                }
                (CENTER, _) => returned::<AttestationCenter::announcementCall>(&text),
                other => panic!("{other:?}"),
            });
            let schedule = Some(SlotSchedule { genesis_seconds: NOW - 100, slot_seconds: 1 });
            Network { schedule, ..network(rpc) }.with_announced_editions().await.unwrap().block.rules
        };
        let begun = described(60).await;
        assert_eq!((begun.outside, begun.starts.long_waits_since()), (None, NOW - 40));
        assert_eq!(described(101).await.outside, Some(OutsideEdition::NotBegun { from: 101 }));
    }
}
