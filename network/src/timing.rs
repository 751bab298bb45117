//! The relations between a network's delays, for a file and for a deployment alike.

use ditto_core::config::presets::Preset;
use ditto_core::onchain_config::Announced;

use crate::error::{Result, require};
use crate::units::DAY;

/// Withdrawn stake stays slashable in EigenLayer for this long.
const UNBONDING: u64 = 14 * DAY;
/// Leaves two days to deliver a conviction before the stake is gone.
const MAX_CONVICTION: u64 = UNBONDING - 2 * DAY;
/// The limit in OBLS. It is checked here too, because the value is set only after the first operator set.
const MAX_SETTLE: u64 = 30 * DAY;

/// All times are in seconds.
pub struct Timing<'a> {
    pub announced: &'a Announced,
    pub deadline: u64,
    pub settle: u64,
    pub grace: u64,
    pub has_stake: bool,
    /// The longest time from a fault to its final conviction.
    pub conviction: Option<u64>,
}

impl Timing<'_> {
    /// Rules that depend on the block time are checked only on chains with a preset.
    pub fn check(&self) -> Result<()> {
        let network = &self.announced.network;
        let (slot, chain) = (network.slot_seconds, network.target_chain);
        let (block_ms, finality) = Preset::of(chain).map_or((0, 0), |preset| (preset.block_ms, preset.final_seconds));
        let least = block_ms.div_ceil(1_000).max(1);
        require!(slot >= least, "network.slot_seconds", "use at least {least}, so that every slot has a block");
        let least = slot.saturating_mul(3).div_ceil(2);
        require!(
            self.deadline >= least,
            "aggregator_deadline_seconds",
            "use at least {least}, or operators race the aggregator"
        );
        let most = network.validity_slots.saturating_mul(slot).saturating_sub(1).max(least);
        require!(
            self.deadline <= most,
            "aggregator_deadline_seconds",
            "use at most {most}, or operations expire before operators can replace the aggregator"
        );
        let mut lags: Vec<_> = self.announced.pin_lags.iter().map(|(id, lag)| (String::new(), *id, *lag)).collect();
        let mut validity = network.validity_slots;
        for (from, change) in &self.announced.changes {
            lags.extend(change.chains.iter().map(|(id, new)| (format!("changes.{from}."), *id, new.pin_lag_seconds)));
            let Some(slots) = change.validity_slots else { continue };
            let (key, least) = (format!("changes.{from}.validity_slots"), self.deadline / slot + 1);
            require!(
                slots >= least,
                key,
                "use at least {least}, or operations expire before operators can replace the aggregator"
            );
            validity = validity.max(slots);
        }
        for (table, id, lag) in lags {
            let key = format!("{table}chains.{id}.pin_lag_seconds");
            let least = Preset::of(id).map_or(0, |preset| preset.block_ms / 1_000 + 1);
            require!(lag >= least, key, "use at least {least}, or a slot can begin before its block is known");
        }
        let (key, switch) = match network.later().set_settles_seconds {
            Some(seconds) => ("network.set_settles_seconds", seconds),
            None => ("network.set_settles_blocks", network.set_settles_blocks.saturating_mul(block_ms) / 1_000),
        };
        require!(
            switch >= finality,
            key,
            "it lasts {switch} s; raise it to the chain's time to finality, {finality} s"
        );
        let used = switch.saturating_add(validity.saturating_mul(slot));
        require!(
            self.grace > used,
            "sets.grace_seconds",
            "use more than {used}, or the contract refuses a set that nodes still use"
        );
        require!(
            (switch..=MAX_SETTLE).contains(&self.settle),
            "sets.settle_seconds",
            "use {switch} to {MAX_SETTLE}, so that nodes adopt each set before the next one"
        );
        require!(
            !self.has_stake || self.settle.saturating_mul(3).saturating_add(self.grace) < UNBONDING,
            "sets.settle_seconds",
            "keep three times this plus `sets.grace_seconds` below 14 days, or operators can vote after their stake has left"
        );
        require!(
            self.conviction.is_none_or(|seconds| seconds <= MAX_CONVICTION),
            "challenges.challengeable_seconds",
            "keep its sum with `challenges.refusable_seconds` within 12 days, or stake can leave before it is slashed"
        );
        Ok(())
    }
}
