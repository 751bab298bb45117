//! A quorum of unequal operators, compared with the slowest operator that it needs.

use serde_json::Value;

use super::burst;

const ETHEREUM: &str = "--slot-seconds 12";
const ROLLUP: &str = "--slot-seconds 1 --validity 14";
const OP_MAINNET: &str = "--slot-seconds 2 --validity 7";
const TRIGGERS: [&str; 3] = ["--trigger condition", "--trigger event", "--trigger schedule"];
/// Runs in a slot, where 0 is an operator that is down. Each quorum needs one that does 40.
const QUORUMS: [&str; 6] =
    ["40,40,40,0", "40,120,120,0", "40,400,400,0", "40,400,40,0", "40,40,120,120", "40,40,120,120,400,0,0"];
/// The first operator's endpoint is far away.
const REMOTE: &str = "--first-remote 200";
/// The percentage of the needed operator's rate that a quorum must reach, and that if this operator is remote or limited.
const TARGET: u64 = 90;
const REMOTE_TARGET: u64 = 85;
/// A steady load is measured after its first quarter. On a rollup, an overloaded quorum's operations take ten slots.
const STEADY_SLOTS: usize = 48;

/// In whole numbers, so that ten slots instead of nine are exactly 90%.
#[derive(Clone, Copy, Debug)]
struct Rate {
    runs: u64,
    slots: u64,
}

impl Rate {
    /// Rounded down.
    fn percent_of(self, other: Self) -> u64 {
        100 * self.runs * other.slots / (self.slots * other.runs)
    }
}

fn figures(workflows: u64, speeds: &str, flags: &str) -> Value {
    let line = format!("{workflows} --speeds {speeds} {flags}");
    burst(&line.split_whitespace().collect::<Vec<_>>())
}

/// The rate until a burst's last execution.
fn burst_rate(speeds: &str, flags: &str) -> Rate {
    let runs = 240;
    Rate { runs, slots: figures(runs, speeds, flags)["slots"].as_u64().unwrap() }
}

fn steady_rate(workflows: u64, speeds: &str, flags: &str) -> Rate {
    let figures = figures(workflows, speeds, &format!("{flags} --steady {STEADY_SLOTS}"));
    let included: Vec<u64> = serde_json::from_value(figures["by_inclusion"].clone()).unwrap();
    let measured = &included[STEADY_SLOTS / 4..STEADY_SLOTS];
    Rate { runs: measured.iter().sum(), slots: measured.len() as u64 }
}

/// Returns the quorums that reach less than their target.
fn too_slow(quorums: &[&str], flags: &str, rate: impl Fn(&str, &str) -> Rate) -> Vec<String> {
    let alone = rate("40", flags);
    let target = if flags.contains(REMOTE) { REMOTE_TARGET } else { TARGET };
    let mut missed = Vec::new();
    for speeds in quorums {
        let percent = rate(speeds, flags).percent_of(alone);
        let line = format!("{speeds} {flags}: {percent}% of {alone:?}");
        println!("{line}");
        if percent < target {
            missed.push(line);
        }
    }
    missed
}

/// As [`too_slow`], in a burst and under a steady load.
fn too_slow_under_any_load(quorums: &[&str], flags: &str) -> Vec<String> {
    let mut missed = too_slow(quorums, flags, burst_rate);
    let steady = too_slow(quorums, flags, |speeds, flags| steady_rate(400, speeds, flags));
    missed.extend(steady.into_iter().map(|line| format!("steady {line}")));
    missed
}

#[test]
fn faster_operators_do_not_slow_a_burst() {
    assert_eq!(too_slow(&["40,400,400,0"], &format!("{ETHEREUM} --trigger event"), burst_rate), [""; 0]);
    assert_eq!(too_slow(&["40,40,120,120"], ROLLUP, burst_rate), [""; 0]);
}

/// Neither of the slow operators can finish the fast one's proposal, and both are needed.
#[test]
fn slow_attesters_work_on_the_same_batches() {
    assert_eq!(too_slow(&["40,400,40,0"], OP_MAINNET, burst_rate), [""; 0]);
}

#[test]
fn two_faster_operators_do_not_slow_a_burst_of_conditions() {
    assert_eq!(too_slow(&["40,120,120,0"], ETHEREUM, burst_rate), [""; 0]);
}

#[test]
fn a_minority_s_false_reports_do_not_slow_a_burst() {
    let alone = burst_rate("40", ROLLUP);
    for runs in [0, u32::MAX] {
        let rate = burst_rate("40,120,120,120", &format!("{ROLLUP} --false-report {runs}"));
        assert!(rate.percent_of(alone) >= TARGET, "{runs}: {rate:?} of {alone:?}");
    }
}

/// Waiting runs collect several events each, and must still share their requests.
#[test]
fn a_rate_limit_does_not_stop_a_backlog_of_events() {
    let rate = steady_rate(120, "40", &format!("{OP_MAINNET} --trigger event --rate 25"));
    assert!(rate.runs >= 15 * rate.slots, "{rate:?}");
}

/// Returns the quorums that miss their target on a chain.
fn too_slow_on(chain: &str) -> Vec<String> {
    let mut missed = Vec::new();
    for trigger in TRIGGERS {
        missed.extend(too_slow_under_any_load(&QUORUMS, &format!("{chain} {trigger}")));
    }
    for rate in ["", "--rate 25"] {
        missed.extend(too_slow_under_any_load(&QUORUMS[1..2], &format!("{chain} {REMOTE} {rate}")));
    }
    missed
}

#[test]
#[ignore = "takes minutes: make quorum"]
fn every_quorum_keeps_up_with_slots_of_one_second() {
    assert_eq!(too_slow_on(ROLLUP), [""; 0]);
}

#[test]
#[ignore = "takes minutes: make quorum"]
fn every_quorum_keeps_up_with_slots_of_two_seconds() {
    assert_eq!(too_slow_on(OP_MAINNET), [""; 0]);
}

#[test]
#[ignore = "takes minutes: make quorum"]
fn every_quorum_keeps_up_with_slots_of_twelve_seconds() {
    assert_eq!(too_slow_on(ETHEREUM), [""; 0]);
}

#[test]
#[ignore = "takes minutes: make quorum"]
fn ten_times_the_backlog_keeps_the_rate() {
    for chain in [ETHEREUM, ROLLUP] {
        let flags = format!("{chain} --check-percent 3");
        let rates = [400, 4_000].map(|workflows| steady_rate(workflows, "40,120,120,0", &flags));
        println!("{flags}: {rates:?}");
        assert!(rates[1].percent_of(rates[0]) >= 95, "{flags}: {rates:?}");
    }
}
