//! Checks how fast the chains produce blocks. Some rules count blocks, and block times change: half an hour
//! may have become minutes.

use ditto_chain::Rpc;
use ditto_chain::bindings::obls::OBLS;
use ditto_config::presets::Preset;
use ditto_protocol::network::NetworkConfig;

use super::chain::{Chains, Heads};
use super::finding::Findings;

const SECTION: &str = "chains";
/// Blocks between the two whose times are compared. Times are whole seconds, and the fastest chain produces five
/// blocks per second.
const SAMPLE_BLOCKS: u64 = 500;
/// A chain with fewer blocks is too young to measure.
const MIN_BLOCKS: u64 = 50;

/// Measures the time between blocks on each chain that answered.
pub async fn examine(findings: &mut Findings, network: &NetworkConfig, chains: &Chains, heads: &Heads) {
    for (id, head) in heads {
        let blocks = SAMPLE_BLOCKS.min(head.number);
        let Some(chain) = chains.get(id) else { continue };
        // `chain::examine` reports the endpoints that are invalid.
        let Ok(rpc) = Rpc::new(*id, chain) else { continue };
        let block_ms = match rpc.header((head.number - blocks).into()).await {
            Ok(earlier) => (blocks >= MIN_BLOCKS)
                .then(|| head.timestamp.saturating_sub(earlier.timestamp).saturating_mul(1_000) / blocks),
            Err(error) => {
                findings.skip(SECTION, format!("pace of chain {id}"), format!("cannot read an earlier block: {error}"));
                None
            }
        };
        if *id == network.target_chain
            && let Some(contracts) = chain.contracts
        {
            match rpc.call(contracts.obls, &OBLS::graceSecondsCall {}, head.hash).await {
                Ok(seconds) => check_grace(findings, network, seconds, block_ms.unwrap_or_default()),
                Err(error) => findings.skip(SECTION, "grace time", format!("cannot read `graceSeconds`: {error}")),
            }
        }
        let Some(block_ms) = block_ms else { continue };
        let lag = network.pin_times(*id, chain.pin_lag_seconds).announced_lag(u64::MAX);
        if !is_immediate_pin(network, *id, head.timestamp, lag) {
            check_pin_lag(findings, *id, block_ms / 1_000, lag, network.slot_seconds);
        }
        // A number of seconds does not depend on the time between blocks.
        let by_blocks = *id == network.target_chain && network.settling().seconds.is_none();
        check_block_time(findings, *id, block_ms, by_blocks.then_some(network.set_settles_blocks));
    }
}

/// Warns if OBLS drops a superseded set too soon. Nodes use it until the next one has settled, and its last operations
/// have expired.
fn check_grace(findings: &mut Findings, network: &NetworkConfig, seconds: u64, block_ms: u64) {
    let by_blocks = network.set_settles_blocks.saturating_mul(block_ms) / 1_000;
    let settling = network.settling().seconds.map_or(by_blocks, |(seconds, _)| seconds);
    let needed = settling.saturating_add(network.at(u64::MAX).validity_slots.saturating_mul(network.slot_seconds));
    if seconds <= needed {
        let detail = format!("OBLS accepts a superseded set for {seconds} s, but nodes use it for {needed} s or more");
        let fix = "Ask governance to raise `graceSeconds`. Until then, each new operator set interrupts execution.";
        findings.warn(SECTION, "grace time", detail, fix);
    }
}

/// Whether a block with this timestamp is known to be a pin at once, without waiting for the next block.
fn is_immediate_pin(network: &NetworkConfig, chain: u64, timestamp: u64, lag: u64) -> bool {
    let is_pin_time =
        timestamp.saturating_add(lag).abs_diff(network.genesis_seconds).is_multiple_of(network.slot_seconds);
    let has_unique_times = ditto_protocol::Chain::by_id(chain).is_some_and(|chain| chain.has_unique_times());
    is_pin_time && has_unique_times && chain == network.target_chain
}

/// Warns if slots wait long for their pin, which is known only once the block after it has arrived.
fn check_pin_lag(findings: &mut Findings, chain: u64, block_seconds: u64, lag: u64, slot_seconds: u64) {
    let wait = block_seconds.saturating_sub(lag);
    if wait > slot_seconds / 2 {
        let detail = format!(
            "with a block every {block_seconds} s, a slot of {slot_seconds} s waits up to {wait} s for its pin"
        );
        let fix = format!("If slots have no plan, ask governance to schedule a lag above {block_seconds}.");
        findings.warn(SECTION, format!("chains.{chain}.pin_lag_seconds"), detail, fix);
    }
}

/// `settle_blocks` is the number of the target chain's blocks after which an operator set comes into force.
fn check_block_time(findings: &mut Findings, chain: u64, block_ms: u64, settle_blocks: Option<u64>) {
    let what = format!("pace of chain {chain}");
    let pace = format!("a block every {:.1} s", block_ms as f64 / 1_000.0);
    let preset = Preset::of(chain);
    if let Some(blocks) = settle_blocks
        && let Some(preset) = preset
    {
        let seconds = blocks.saturating_mul(block_ms) / 1_000;
        if seconds < preset.final_seconds {
            let wanted = preset.final_seconds.saturating_mul(1_500) / block_ms.max(1);
            let detail = format!(
                "{pace}: `network.set_settles_blocks` ({blocks}) is {seconds} s, and the chain is final after {} s. Operators could disagree \
                 on which operator set is in force",
                preset.final_seconds
            );
            let fix = format!(
                "Ask your network to announce `set_settles_seconds = {}`, or {wanted} for this. Do not change it on \
                 one node alone: that node could not connect.",
                preset.final_seconds * 3 / 2
            );
            findings.warn(SECTION, what, detail, fix);
            return;
        }
    }
    match preset {
        // A change by half means a new block time, and not just a busy hour.
        Some(preset) if block_ms * 3 < preset.block_ms * 2 || block_ms * 2 > preset.block_ms * 3 => {
            let usual = preset.block_ms as f64 / 1_000.0;
            let detail = format!("{pace}; this release assumes {usual:.1} s");
            let fix = "Check the settings that count blocks: `set_settles_blocks` and `confirmations`. A newer release may have the chain's new pace.";
            findings.warn(SECTION, what, detail, fix);
        }
        _ => findings.ok(SECTION, what, pace),
    }
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used)]
    use super::super::finding::Status;
    use super::*;

    #[test]
    fn the_default_pin_lag_is_too_short_for_ethereum() {
        for (lag, warnings) in [(1, 1), (16, 0)] {
            let mut findings = Findings::default();
            check_pin_lag(&mut findings, 1, 12, lag, 12);
            assert_eq!(findings.list().len(), warnings);
        }
    }

    #[test]
    fn a_changed_block_time_is_reported_with_broken_rules_first() {
        for (chain, block_ms, settle_blocks, status, part) in [
            (8_453, 200, Some(9_000), Status::Ok, "0.2 s"),
            (8_453, 200, Some(900), Status::Warn, "is 180 s"),
            (8_453, 2_000, Some(9_000), Status::Warn, "assumes 0.2 s"),
            (137, 1_530, Some(600), Status::Ok, "1.5 s"),
            (137, 700, None, Status::Warn, "assumes 1.5 s"),
            (1, 12_050, None, Status::Ok, "12.1 s"),
            (31_337, 1, Some(4), Status::Ok, "0.0 s"),
        ] {
            let mut findings = Findings::default();
            check_block_time(&mut findings, chain, block_ms, settle_blocks);
            let found = findings.list().pop().unwrap();
            assert!(found.status == status && found.detail.contains(part), "{chain} {block_ms}: {found:?}");
        }
    }
}
