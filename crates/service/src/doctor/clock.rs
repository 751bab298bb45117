//! Checks the clock: whether it is synchronised, and whether it matches the chains.

use ditto_protocol::clock::{Clock, SlotSchedule, SystemClock};
use ditto_telemetry::kernel_clock::KernelClock;

use super::chain::{HeadAges, Heads};
use super::finding::Findings;

const SECTION: &str = "clock";
/// Operators ignore proposals that are more than 200 ms early by their clocks: half of that is left for the
/// network.
const GOOD_ERROR_MS: u64 = 100;
/// The newest block may be this much in the future: its time is a whole second, and block producers may be slightly
/// ahead.
const AHEAD_SECONDS: i64 = 2;
/// Unless the chain has stalled, an older newest block means that the endpoint lags or the clock is ahead.
const OLD_SECONDS: i64 = 60;

/// Asks the kernel whether its clock is synchronised.
pub fn synchronised(findings: &mut Findings) {
    let fix = "Run a time service, such as systemd-timesyncd or chrony: `timedatectl set-ntp true`.";
    let clock = match KernelClock::read() {
        Ok(clock) => clock,
        Err(cause) => {
            findings.warn(SECTION, "synchronisation", format!("cannot read the kernel's clock state: {cause}"), fix);
            return;
        }
    };
    let error_ms = clock.max_error_us / 1_000;
    if !clock.synchronised {
        let detail =
            "the kernel reports an unsynchronised clock; in a virtual machine or container the host may synchronise it";
        findings.warn(SECTION, "synchronisation", detail, fix);
    } else if error_ms > GOOD_ERROR_MS {
        let detail = format!("synchronised, but it may be {error_ms} ms off; proposals early by 200 ms are ignored");
        findings.warn(SECTION, "synchronisation", detail, "Use nearer time servers.");
    } else {
        findings.ok(SECTION, "synchronisation", format!("synchronised to within {error_ms} ms"));
    }
}

/// Compares the clock with the chains' newest blocks. Stalled chains are skipped.
pub fn against_chains(findings: &mut Findings, schedule: SlotSchedule, heads: &Heads, ages: &HeadAges) {
    for chain in heads.keys() {
        let what = format!("against chain {chain}");
        match ages.get(chain).copied() {
            None => findings.skip(SECTION, what, "it has no new block: see \"chains\" below"),
            Some(age) if age < -AHEAD_SECONDS => {
                let detail = format!("its newest block is {} s in the future", age.unsigned_abs());
                findings.fail(SECTION, what, detail, "The clock is behind: synchronise it.");
            }
            Some(age) if age > OLD_SECONDS => {
                let fix = "The clock is ahead: synchronise it. If it is right, the node lags behind its chain.";
                findings.fail(SECTION, what, format!("its newest block is {age} s old, and others follow"), fix);
            }
            Some(age) => findings.ok(SECTION, what, format!("its newest block is {} s old", age.max(0))),
        }
    }
    match schedule.slot_at_ms(SystemClock.now_ms()) {
        Some(slot) => findings.ok(SECTION, "slot", format!("it is slot {slot} now")),
        None => {
            let fix = "Is `network.genesis_seconds` right, or does the network begin later?";
            findings.warn(SECTION, "slot", "it is before slot 0", fix);
        }
    }
}
