//! Keeps an announcement from changing the rules of slots that have passed. Another pin lag would move their events to
//! other slots, in which they would be paid again, and another edition would hide their executions.
//!
//! Each slot follows the text that was in force then, with the [notice](super::guarded) that this text had.

use std::collections::BTreeSet;

use ditto_protocol::clock::Slot;
use ditto_protocol::edition::EditionStarts;
use ditto_protocol::network::{ChainChange, Change, Changes, NetworkConfig};
use serde_json::json;

use super::extensions::CHANGEABLE_RULES;
use super::guarded::{FIRST_NOTICED_EDITION, Rules, earliest_edition_start};
use super::history::Text;
use super::notice::{self, Notice, Settled};
use super::validation::NOTICE_SLOTS;

/// A text applies this many slots after its block, when running nodes have polled it. An ordinary change is announced
/// twice as far ahead, so it is not moved.
pub(super) const DELAY_SLOTS: u64 = NOTICE_SLOTS / 2;

impl Text<'_> {
    fn slot_at(&self, time: u64) -> Slot {
        self.content.announced.network.schedule().slot_at_ms(time.saturating_mul(1_000)).unwrap_or_default()
    }

    /// The Unix time of this text. It also stands in for any unknown texts before it.
    fn time(&self) -> u64 {
        self.unknown_since.unwrap_or(self.entry.time)
    }

    /// The first slot that this text governs.
    fn first_slot(&self) -> Slot {
        self.slot_at(self.time()) + DELAY_SLOTS
    }

    fn starts(&self) -> EditionStarts {
        self.content.announced.network.editions()
    }

    /// The slot in which an edition's notice ends, if this text is the first to announce it.
    fn end_of_notice(&self, edition: u32) -> Slot {
        let follows_known_text = !self.entry.is_founding && self.unknown_since != Some(0);
        if edition >= FIRST_NOTICED_EDITION && self.entry.needs_notice && follows_known_text {
            earliest_edition_start(self.content.announced.network.schedule(), self.time())
        } else {
            0
        }
    }
}

/// The editions' first slots under these texts. An edition that has begun stays, and no other begins before its text
/// applies and its notice has ended.
pub(super) fn editions(texts: &[Text]) -> EditionStarts {
    let mut editions = EditionStarts::default();
    for (index, text) in texts.iter().skip_while(|text| text.entry.text.is_empty()).enumerate() {
        // The first text states the editions that nodes had in their files until then.
        let first = if index == 0 { 0 } else { text.first_slot() };
        let announced = text.starts();
        editions = EditionStarts::from_fn(|edition| {
            let previous = editions.get(edition);
            if previous.is_some_and(|from| from < first) {
                return previous;
            }
            // The slot of an earlier text has had its notice, and so has any later slot.
            let noticed = text.end_of_notice(edition).min(previous.unwrap_or(Slot::MAX));
            announced.get(edition).map(|from| from.max(first).max(noticed))
        });
    }
    editions
}

/// Whether a text contradicts the one before it about a past slot. Past fees harm nobody, and do not count.
pub(super) fn rewrites(earlier: Text, text: Text) -> bool {
    let first = text.first_slot();
    let begun = |text: Text| EditionStarts::from_fn(|edition| text.starts().get(edition).filter(|from| *from < first));
    let pair = [earlier, text];
    let timeline = Timeline::new(&text.content.announced.network, &pair);
    let old = timeline.as_written(&earlier);
    let new = timeline.as_written(&text);
    let moves_edition = !earlier.entry.text.is_empty() && begun(earlier) != begun(text);
    let in_slot =
        |rules: &Rules, slot| Change { pre_verification_gas: None, priority_fee_wei: None, ..values(rules, slot) };
    let mut slots = change_slots(&old).chain(change_slots(&new)).filter(|slot| *slot < first);
    let differs =
        |slot| in_slot(&old, slot) != in_slot(&new, slot) || new_validity(&old, slot) != new_validity(&new, slot);
    moves_edition || slots.any(differs)
}

/// A node's rules under a sequence of texts.
pub(super) struct Timeline<'a> {
    /// The node's configuration.
    own: &'a NetworkConfig,
    texts: &'a [Text<'a>],
    editions: EditionStarts,
    /// The founding rules on which the texts differ. A node has one of their values, whichever it started with.
    edited_rules: BTreeSet<String>,
    /// The chains on whose founding pin lag they differ.
    edited_lags: BTreeSet<u64>,
}

impl<'a> Timeline<'a> {
    pub(super) fn new(own: &'a NetworkConfig, texts: &'a [Text<'a>]) -> Self {
        let complete = || texts.iter().filter(|text| text.content.is_complete).map(|text| &text.content.announced);
        let tables: Vec<_> = complete().map(|announced| json!(announced.network)).collect();
        let edited_rules = CHANGEABLE_RULES
            .into_iter()
            .flat_map(|name| [name.to_owned(), format!("edition_2_{name}")])
            .filter(|name| tables.windows(2).any(|pair| pair[0][name] != pair[1][name]))
            .collect();
        let changes = complete().flat_map(|announced| announced.changes.values());
        let changed: BTreeSet<u64> = changes.flat_map(|change| change.chains.keys().copied()).collect();
        let mut edited_lags: BTreeSet<u64> =
            complete().flat_map(|announced| announced.pin_lags.keys().copied()).collect();
        edited_lags.retain(|chain| {
            let lags = complete().map(|announced| announced.pin_lags.get(chain));
            // A chain without a table has no lag, unless a change adds it.
            lags.filter(|lag| lag.is_some() || changed.contains(chain)).collect::<BTreeSet<_>>().len() > 1
        });
        Self { own, texts, editions: editions(texts), edited_rules, edited_lags }
    }

    /// The announced table and the changes that give each slot its rules. `running` is the last text's notice.
    pub(super) fn rules(&self, running: Option<Notice>) -> (NetworkConfig, Changes) {
        let Some(newest) = self.texts.last() else { return (self.own.clone(), Changes::new()) };
        let table = self.table(newest);
        let announced = Rules::new(self.own, &table, newest.content.announced.changes.clone());
        let mut spliced = Rules::new(self.own, &table, Changes::new());
        let mut is_as_announced = true;
        for (index, text) in self.texts.iter().enumerate() {
            let first = if index == 0 { 0 } else { text.first_slot() };
            let next = self.texts.get(index + 1).map(Text::first_slot);
            let governed = first..next.unwrap_or(Slot::MAX);
            if governed.is_empty() {
                continue;
            }
            let mut notice =
                notice::at(&self.texts[..=index], text.entry.time).filter(|notice| notice.settled != Settled::Unknown);
            if notice.is_none() && next.is_none() {
                notice = running;
            }
            let rules = self.with_notice(text, notice);
            let after_notice = notice.map_or(first, |notice| text.slot_at(notice.ends) + 1);
            let slots = change_slots(&rules).chain(change_slots(&announced)).chain([first, after_notice]);
            for slot in slots.filter(|slot| governed.contains(slot)).collect::<BTreeSet<_>>() {
                let mut wanted = values(&rules, slot);
                is_as_announced &= wanted == values(&announced, slot);
                is_as_announced &= new_validity(&rules, slot) == new_validity(&announced, slot);
                let current = values(&spliced, slot);
                // A lag whose change was removed returns to the founding value.
                for (chain, &pin_lag_seconds) in &text.content.announced.pin_lags {
                    if current.chains.contains_key(chain) && (*chain == self.own.target_chain || slot >= after_notice) {
                        wanted.chains.entry(*chain).or_insert(ChainChange { pin_lag_seconds });
                    }
                }
                let mut change = difference(wanted, &current);
                change.validity_slots = change.validity_slots.or(new_validity(&rules, slot));
                spliced.add(slot, change);
            }
        }
        (table, if is_as_announced { announced.changes } else { spliced.changes })
    }

    /// A text's `[network]` table, with the editions' first slots that apply.
    fn table(&self, text: &Text) -> NetworkConfig {
        let mut table = text.content.announced.network.clone();
        self.editions.configure(&mut table);
        table
    }

    /// The node's rules under this text alone, without a notice.
    fn as_written(&self, text: &Text) -> Rules {
        let announced = &text.content.announced;
        let mut changes = announced.changes.clone();
        let mut table = json!(self.own);
        if text.content.is_complete {
            let written = json!(announced.network);
            for name in &self.edited_rules {
                table[name] = written[name].clone();
            }
            for (chain, &pin_lag_seconds) in &announced.pin_lags {
                if self.edited_lags.contains(chain) {
                    changes.entry(0).or_default().chains.entry(*chain).or_insert(ChainChange { pin_lag_seconds });
                }
            }
        }
        // Every value comes from a table of the same type.
        let network = serde_json::from_value(table).unwrap_or_else(|_| self.own.clone());
        Rules::new(&network, &self.table(text), changes)
    }

    fn with_notice(&self, text: &Text, notice: Option<Notice>) -> Rules {
        let rules = self.as_written(text);
        let Some(Notice { ends, settled }) = notice else { return rules };
        let table = self.table(text);
        let settled = match settled {
            Settled::Text(index) => self.as_written(&self.texts[index]),
            // Without an earlier text, the node's own rules are the limit.
            Settled::Unknown => {
                let own = NetworkConfig {
                    edition_2_pre_verification_gas: None,
                    edition_2_priority_fee_wei: None,
                    ..table.clone()
                };
                Rules::new(self.own, &own, Changes::new())
            }
        };
        Rules::new(&rules.network, &table, rules.limited_by(&settled, text.slot_at(ends) + 1))
    }
}

/// The slots in which a value can differ from the slot before.
fn change_slots(rules: &Rules) -> impl Iterator<Item = Slot> {
    rules.changes.keys().copied().chain([0])
}

/// The validity that a change sets in this slot. Such a change interrupts the periods of overlapping workflows, even if
/// its value is the old one.
fn new_validity(rules: &Rules, slot: Slot) -> Option<u64> {
    rules.changes.get(&slot)?.validity_slots
}

/// Every rule of a slot, and the lags that changes have set.
fn values(rules: &Rules, slot: Slot) -> Change {
    let Rules { network, changes } = rules;
    let rules = network.at(slot);
    let terms = rules.terms();
    Change {
        aggregator: Some(rules.aggregator),
        ranks: Some(rules.ranks),
        fallback_delay_ms: Some(rules.fallback_delay_ms),
        batch_tasks: Some(rules.batch_tasks),
        batch_gas: Some(rules.batch_gas),
        verification_gas: Some(terms.verification_gas),
        pre_verification_gas: Some(terms.pre_verification_gas),
        priority_fee_wei: Some(terms.priority_fee_wei),
        validity_slots: Some(rules.validity_slots),
        attempts: Some(rules.attempts),
        event_catch_up_slots: Some(rules.event_catch_up_slots),
        chains: changes.range(..=slot).flat_map(|(_, change)| change.chains.clone()).collect(),
    }
}

/// The change that turns the `current` values into the `wanted` ones.
fn difference(mut wanted: Change, current: &Change) -> Change {
    fn changed<T: PartialEq>(wanted: Option<T>, current: Option<T>) -> Option<T> {
        if wanted == current { None } else { wanted }
    }
    wanted.chains.retain(|chain, lag| current.chains.get(chain) != Some(lag));
    Change {
        aggregator: changed(wanted.aggregator, current.aggregator),
        ranks: changed(wanted.ranks, current.ranks),
        fallback_delay_ms: changed(wanted.fallback_delay_ms, current.fallback_delay_ms),
        batch_tasks: changed(wanted.batch_tasks, current.batch_tasks),
        batch_gas: changed(wanted.batch_gas, current.batch_gas),
        verification_gas: changed(wanted.verification_gas, current.verification_gas),
        pre_verification_gas: changed(wanted.pre_verification_gas, current.pre_verification_gas),
        priority_fee_wei: changed(wanted.priority_fee_wei, current.priority_fee_wei),
        validity_slots: changed(wanted.validity_slots, current.validity_slots),
        attempts: changed(wanted.attempts, current.attempts),
        event_catch_up_slots: changed(wanted.event_catch_up_slots, current.event_catch_up_slots),
        chains: wanted.chains,
    }
}
