//! Governance's announcement: its texts, the views through which nodes read it, and the tip that it prescribes.

use alloy::primitives::LogData;
use alloy::sol_types::{SolCall, SolEvent, SolValue};
use ditto_announcement::NOTICE_SLOTS;
use ditto_chain::bindings::attestation_center::AttestationCenter as Center;
use ditto_chain::bindings::hook::DittoHook;
use ditto_chain::bindings::obls::OBLS;
use ditto_protocol::edition::{EDITION, EditionStarts};
use serde::Deserialize;

use super::Terms;

/// The contract's default. Unless it is zero, higher fees need seven days of notice.
const SETTLE_SECONDS: u64 = 86_400;
/// More slots than any run has.
const POSTPONED_SLOTS: u64 = 1_000;

/// Changes the operations' tip by one wei. Every operation shows it, and no decision depends on it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
pub enum TipChange {
    Lower,
    /// Its notice outlasts the run, so it must never apply.
    Higher,
}

/// What becomes of the announced edition after this release's.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
pub enum Postponement {
    /// It moves to a slot after the run.
    Later,
    Withdrawn,
}

/// The start of the line that announces an edition's first slot.
fn edition_key(edition: u32) -> String {
    // Only the second edition's key has no prefix in a network's text.
    let prefix = if edition == 2 { "" } else { "#: " };
    format!("{prefix}network.{}", EditionStarts::key(edition))
}

#[derive(Clone, Debug)]
pub struct Announcement {
    text: String,
    /// The time of its block.
    time: u64,
    founding_tip: u64,
    /// The first slot with the lower tip.
    lower_from: Option<u64>,
}

impl Announcement {
    /// The first text, which ends with `more` lines. `postponed` is the next edition's first slot.
    pub(super) fn founding(terms: &Terms, more: &str, postponed: Option<u64>, time: u64) -> Self {
        let network = &terms.network;
        let chain = format!("chains.{}", network.target_chain);
        let mut lines = vec![
            format!("network.name = \"{}\"", network.name),
            format!("network.aggregator = \"{}\"", network.aggregator),
            format!("network.validity_slots = {}", network.validity_slots),
            format!("network.set_settles_blocks = {}", network.set_settles_blocks),
            format!("{chain}.contracts.registry = \"{}\"", terms.contracts.registry),
            format!("{chain}.pin_lag_seconds = {}", terms.pin_lag),
        ];
        for (edition, from) in network.editions().iter() {
            let from = if edition > EDITION { postponed.or(from) } else { from };
            lines.extend(from.map(|from| format!("{} = {from}", edition_key(edition))));
        }
        lines.push(more.to_owned());
        let founding_tip = network.terms().priority_fee_wei;
        Self { text: lines.join("\n"), time, founding_tip, lower_from: None }
    }

    /// Adds a change with the shortest notice that nodes need.
    pub(super) fn change(&mut self, terms: &Terms, change: TipChange, time: u64) {
        let from = terms.network.schedule().slot_at_ms(time * 1_000).unwrap_or_default() + NOTICE_SLOTS;
        let tip = match change {
            TipChange::Lower => self.founding_tip - 1,
            TipChange::Higher => self.founding_tip + 1,
        };
        self.text += &format!("\n#: changes.{from}.priority_fee_wei = {tip}\n");
        self.time = time;
        self.lower_from = (change == TipChange::Lower).then_some(from);
    }

    pub(super) fn postpone(&mut self, terms: &Terms, postponement: Postponement, time: u64) {
        let key = edition_key(EDITION + 1);
        let mut lines: Vec<String> =
            self.text.lines().filter(|line| !line.starts_with(&key)).map(str::to_owned).collect();
        if postponement == Postponement::Later {
            let from = terms.network.schedule().slot_at_ms(time * 1_000).unwrap_or_default() + POSTPONED_SLOTS;
            lines.push(format!("{key} = {from}"));
        }
        self.text = lines.join("\n");
        self.time = time;
    }

    /// The tip of a slot's operations, in wei per gas.
    pub fn tip(&self, slot: u64) -> u128 {
        u128::from(self.founding_tip) - u128::from(self.lower_from.is_some_and(|from| slot >= from))
    }

    pub(super) fn log(&self) -> LogData {
        Center::Announced { text: self.text.clone() }.encode_log_data()
    }

    /// `None` for another function.
    pub(super) fn view(&self, terms: &Terms, selector: [u8; 4]) -> Option<Vec<u8>> {
        Some(match selector {
            Center::announcementCall::SELECTOR => Center::announcementCall::abi_encode_returns(&self.text),
            Center::announcedAtCall::SELECTOR => self.time.abi_encode(),
            Center::oblsCall::SELECTOR => terms.contracts.obls.abi_encode(),
            Center::hookCall::SELECTOR => terms.contracts.hook.abi_encode(),
            Center::entryPointCall::SELECTOR => terms.contracts.entry_point.abi_encode(),
            Center::genesisCall::SELECTOR => terms.network.genesis_seconds.abi_encode(),
            Center::slotSecondsCall::SELECTOR => terms.network.slot_seconds.abi_encode(),
            DittoHook::moduleCall::SELECTOR => terms.contracts.validator_module.abi_encode(),
            OBLS::settleSecondsCall::SELECTOR => SETTLE_SECONDS.abi_encode(),
            _ => return None,
        })
    }
}
