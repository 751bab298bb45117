//! The relations between a network's delays, for a file and for a deployment alike.

use alloy::primitives::Address;
use alloy::sol_types::SolCall;
use ditto_announcement::Announced;
use ditto_config::presets::Preset;
use ditto_protocol::Chain;
use ditto_protocol::network::NetworkConfig;

use crate::bindings::{AttestationCenter, EigenLayer, OBLS};
use crate::contracts::{Contract, Kind};
use crate::error::{Error, Result, require};
use crate::fork::BLOCK_SECONDS;
use crate::planner::Planner;
use crate::units::{DAY, duration};

/// The contracts assume that withdrawn stake stays slashable in EigenLayer for this long, as it does on Ethereum.
const UNBONDING: u64 = 14 * DAY;
/// Leaves two days to deliver a conviction before the stake is gone.
const MAX_CONVICTION: u64 = UNBONDING - 2 * DAY;
/// The limit in OBLS. It is checked here too, because the value is set only after the first operator set.
const MAX_SETTLE: u64 = 30 * DAY;

/// The presets of chains whose coins have no value.
const TEST_PRESETS: [&str; 7] =
    ["anvil", "holesky", "hoodi", "sepolia", "base-sepolia", "arbitrum-sepolia", "optimism-sepolia"];

/// Whether a network with this preset is a rehearsal, whose governance needs to give no notice.
pub(crate) fn is_for_tests(preset: Preset) -> bool {
    TEST_PRESETS.contains(&preset.name)
}

/// The seconds for which this AllocationManager keeps stake slashable.
pub(crate) fn unbonding(planner: &mut Planner, chain: u64, manager: Address) -> Result<u64> {
    let blocks = planner.probe(chain, manager, &EigenLayer::DEALLOCATION_DELAYCall {}, 0)?;
    let function = EigenLayer::DEALLOCATION_DELAYCall::SIGNATURE;
    let blocks = blocks.ok_or(Error::Interface { name: "AllocationManager", chain, address: manager, function })?;
    Ok(u64::from(blocks) * BLOCK_SECONDS)
}

/// Warns if stake leaves sooner than the contracts and [`Timing::check`] assume. It does on EigenLayer's test networks,
/// where no setting could be safe, so this is no error.
pub(crate) fn short_unbonding(seconds: u64) -> Option<String> {
    (seconds < UNBONDING).then(|| {
        format!(
            "EigenLayer releases stake after {} here, and the contracts assume 14 days. An operator can withdraw while it \
             still votes, or before it is slashed",
            duration(seconds)
        )
    })
}

/// A network's delays, in seconds.
pub struct Timing<'a> {
    pub announced: &'a Announced,
    pub deadline: u64,
    pub settle: u64,
    pub grace: u64,
    pub has_stake: bool,
    /// The longest time from a fault to its final conviction.
    pub conviction: Option<u64>,
}

/// Whether higher fees and a hard fork need notice on the network of this AttestationCenter. One that is not deployed yet
/// gives none.
pub(crate) fn gives_notice(planner: &mut Planner, center: Contract) -> Result<bool> {
    if !planner.exists(center)? {
        return Ok(false);
    }
    let obls = Contract { kind: Kind::Obls, address: planner.read(center, AttestationCenter::oblsCall {})?, ..center };
    Ok(planner.read(obls, OBLS::settleSecondsCall {})? != 0)
}

/// A pin lag that the founding rules or a change set.
struct PinLag {
    /// Its key in the file.
    key: String,
    chain: u64,
    /// The first slot in which it applies.
    from: u64,
    seconds: u64,
}

impl PinLag {
    fn check(self, network: &NetworkConfig) -> Result<()> {
        let least = match Chain::by_id(self.chain).filter(|chain| !chain.is_local()) {
            Some(chain) if self.chain != network.target_chain => chain.block_ms / 1_000 + 1,
            Some(chain) if !chain.has_unique_times() || self.from < network.editions().checked_pins_since() => {
                chain.block_ms.div_ceil(1_000)
            }
            _ => 0,
        };
        require!(
            self.seconds >= least,
            self.key,
            "use at least {least}, or a slot can begin before its block is known"
        );
        Ok(())
    }
}

impl Timing<'_> {
    /// Rules that depend on the block time are checked only on chains with a preset.
    pub fn check(&self) -> Result<()> {
        let network = &self.announced.network;
        let slot = network.slot_seconds;
        let chain = network.target_chain;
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
        let mut lags = Vec::new();
        for (&id, &seconds) in &self.announced.pin_lags {
            lags.push(PinLag { key: format!("chains.{id}.pin_lag_seconds"), chain: id, from: 0, seconds });
        }
        let mut validity = network.validity_slots;
        for (from, change) in &self.announced.changes {
            for (&id, new) in &change.chains {
                let key = format!("changes.{from}.chains.{id}.pin_lag_seconds");
                lags.push(PinLag { key, chain: id, from: *from, seconds: new.pin_lag_seconds });
            }
            let Some(slots) = change.validity_slots else { continue };
            let key = format!("changes.{from}.validity_slots");
            let least = self.deadline / slot + 1;
            require!(
                slots >= least,
                key,
                "use at least {least}, or operations expire before operators can replace the aggregator"
            );
            validity = validity.max(slots);
        }
        for lag in lags {
            lag.check(network)?;
        }
        let (key, switch) = match network.set_settles_seconds() {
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
        let is_rehearsal = self.settle == 0 && Preset::of(chain).is_some_and(is_for_tests);
        require!(
            is_rehearsal || (switch..=MAX_SETTLE).contains(&self.settle),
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
