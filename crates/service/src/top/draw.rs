//! Draws one frame of `top`: the content of `/status` as coloured lines.

use std::collections::BTreeMap;
use std::time::Instant;

use anstyle::Style;
use ditto_host::terminal::{BAD, BOLD, DIM, GOOD, WARNING};
use ditto_host::{Untrusted, counted};
use ditto_telemetry::STARTING;
use ditto_telemetry::status::{
    ChainStatus, CheckStatus, Done, ExecutorStatus, IncomeStatus, StageStatus, StakeStatus, Status, WorkflowsStatus,
};
use serde::Deserialize;
use serde_json::{Map, Value};
use textwrap::core::display_width as columns;

/// Width of a frame when the output is not a terminal.
pub const WIDTH: usize = 100;
/// Width of a stage, with the arrow to the next.
const STAGE: usize = 14;
/// Width of a queue's bar.
const BAR: usize = 10;
/// The indentation of continuation lines.
const INDENT: &str = "    ";
/// Most slots shown.
const SLOTS: usize = 8;
/// A head older than this is highlighted.
const OLD_SECONDS: u64 = 60;
/// Columns that are shown only while they have entries.
const OPTIONAL_COLUMNS: [&str; 2] = ["missed", "late"];
/// The first columns of the slot table, in this order; the others follow by name.
const LEADING_COLUMNS: [&str; 14] = [
    "rank",
    "missed",
    "due",
    "late",
    "simulated",
    "operations",
    "proposed",
    "approved",
    "rejected",
    "abstained",
    "executed",
    "failed",
    "superseded",
    "expired",
];

/// A status, and when it was received.
#[derive(Clone, Debug)]
pub struct Sample {
    pub status: Status,
    pub at: Instant,
}

impl Sample {
    #[must_use]
    pub fn now(status: Status) -> Self {
        Self { status, at: Instant::now() }
    }
}

/// Draws the frame. Rates cover the time since the sample `before`, or since the start if there is none. `trouble`
/// says why there is no newer status.
#[must_use]
pub fn frame(now: &Sample, before: Option<&Sample>, trouble: &str, width: usize) -> Vec<String> {
    let status = &now.status;
    let mut lines = vec![title(status)];
    if !trouble.is_empty() {
        lines.push(format!("{BAD}{}{BAD:#}", Untrusted(trouble)));
    }
    lines.extend(node_state(status));
    for (what, checks) in [("not ready", &status.checks), ("not standing by", &status.standby)] {
        // These checks wait for others, which have the reason.
        let is_starting = |check: &CheckStatus| check.reason.as_deref() == Some(STARTING);
        let starting: Vec<String> = checks
            .iter()
            .filter(|(_, check)| is_starting(check))
            .map(|(name, _)| Untrusted(name).to_string())
            .collect();
        if !starting.is_empty() {
            lines.push(format!("{DIM}starting{DIM:#}  {}", starting.join(", ")));
        }
        for (name, check) in checks.iter().filter(|(_, check)| !check.ready && !is_starting(check)) {
            let reason = check.reason.as_deref().unwrap_or("no reason given");
            let since = format_duration(check.since_seconds);
            lines.push(format!("{WARNING}{what}{WARNING:#}  {}: {} (for {since})", Untrusted(name), Untrusted(reason)));
        }
        for (name, check) in checks.iter().filter(|(_, check)| check.ready) {
            if let Some(reason) = &check.reason {
                lines.push(format!("{WARNING}warning{WARNING:#}  {}: {}", Untrusted(name), Untrusted(reason)));
            }
        }
    }
    lines.push(String::new());
    lines.extend(pipeline(now, before, width));
    lines.extend(slots(&status.slots, width));
    lines
}

fn title(status: &Status) -> String {
    let ready = if status.ready { format!("{GOOD}ready{GOOD:#}") } else { format!("{BAD}not ready{BAD:#}") };
    format!(
        "{BOLD}{} {}{BOLD:#}  network {}  chain {}  up {}  {ready}",
        Untrusted(&status.binary),
        Untrusted(&status.version),
        Untrusted(&status.network),
        status.target_chain,
        format_duration(status.uptime_seconds)
    )
}

/// The state of this node: slot and role, set and power, votes and balance, chains and peers.
// Inlined into `frame`, it compiles to different code from one build to the next.
#[inline(never)]
fn node_state(status: &Status) -> Vec<String> {
    let mut slot = match status.slot {
        Some(slot) => format!("slot {slot}, {:.1} of {} s", status.slot_elapsed_ms as f64 / 1e3, status.slot_seconds),
        None => "before slot 0".to_owned(),
    };
    if let Some(role) = &status.role {
        let rank = role.rank.map_or_default(|rank| format!(" of rank {rank}"));
        slot += &format!("   {BOLD}{}{rank}{BOLD:#}", Untrusted(&role.name));
    }
    if let Some(turn) = &status.next_turn {
        slot += &format!("   next turn: slot {}, in {}", turn.slot, format_duration(turn.in_seconds));
    }
    // An executor that runs alone has neither slots nor peers.
    let has_peers = status.slot_seconds > 0;
    let mut lines = if has_peers { vec![slot] } else { Vec::new() };
    if let Some(set) = &status.operator_set {
        let members = counted(set.members, "member");
        let mut line = format!("operator set {}: {members}, power {}", set.id, Untrusted(&set.power));
        if let Some(own) = &set.own_power {
            let share = own.parse::<f64>().unwrap_or(0.0) / set.power.parse::<f64>().unwrap_or(0.0).max(1.0) * 100.0;
            let style = if own == "0" { BAD } else { Style::new() };
            line += &format!(", of which ours {style}{} ({share:.1} %){style:#}", Untrusted(own));
        }
        lines.push(line);
    }
    let done = [
        ("vote", &status.last_vote),
        ("certificate", &status.last_certificate),
        ("submission", &status.last_submission),
    ];
    let done: Vec<_> = done
        .iter()
        .filter_map(|(name, done)| Some(format!("last {name}: {}", format_action(done.as_ref()?))))
        .collect();
    if !done.is_empty() {
        lines.push(done.join("   "));
    }
    let mut connections: Vec<String> = status.chains.iter().map(chain).collect();
    let aggregator =
        if status.peers.iter().any(|peer| peer.starts_with("aggregator")) { " (the aggregator, too)" } else { "" };
    if has_peers {
        connections.push(format!("peers: {}{aggregator}", status.peers.len()));
    }
    lines.push(connections.join("   "));
    if let Some(balance) = &status.balance {
        lines.push(format!(
            "balance: {} ether at {}, {} ago",
            ether(&balance.wei),
            Untrusted(&balance.address),
            format_duration(balance.age_seconds)
        ));
    }
    lines.extend(status.more.get("workflows").and_then(workflows));
    lines.extend(status.stake.as_ref().map(stake));
    lines.extend(status.income.as_ref().map(income));
    lines.extend(status.executor.as_ref().map(executor));
    lines
}

/// The sleeping workflows, and how the operator learns of the changes that wake them.
fn workflows(status: &Value) -> Option<String> {
    let WorkflowsStatus { awake, asleep, queued, changes } = WorkflowsStatus::deserialize(status).ok()?;
    let mut line = format!("workflows: {awake} awake, {asleep} asleep, {queued} queued");
    for (chain, source) in changes {
        line += &format!("   chain {chain}: changes from {}", Untrusted(&source).to_string().replace('_', " "));
    }
    Some(line)
}

/// The operator's earnings.
fn income(income: &IncomeStatus) -> String {
    let IncomeStatus { earned_wei, claimable_wei, epoch, unpaid_epochs, uncertified_epochs, funded_epochs, .. } =
        income;
    let mut line =
        format!("earned: {} ether up to epoch {epoch}, {} claimable", ether(earned_wei), ether(claimable_wei));
    if *unpaid_epochs > 0 {
        line += &format!("   {WARNING}nothing in the last {unpaid_epochs} epochs{WARNING:#}");
    }
    // The last epoch is certified in one of the next rounds.
    if *uncertified_epochs > 1 {
        line += &format!("   {WARNING}{uncertified_epochs} epochs are not certified{WARNING:#}");
    }
    if *funded_epochs == Some(0) {
        line += &format!("   {WARNING}the contract has no ether for the next epoch{WARNING:#}");
    }
    line
}

/// The executor's activity for vaults.
fn executor(executor: &ExecutorStatus) -> String {
    let ExecutorStatus { on_duty, succeeded, failed, earned_wei, spent_wei, turns, missed_turns, .. } = executor;
    let duty = if *on_duty { format!("{BOLD}on duty{BOLD:#}") } else { "not on duty".to_owned() };
    let style = if *missed_turns > 0 { WARNING } else { Style::new() };
    format!(
        "vaults: {duty}   {succeeded} runs, {failed} failed   earned {} ether, spent {}   {style}missed {missed_turns} of {turns} turns{style:#}",
        ether(earned_wei),
        ether(spent_wei)
    )
}

/// The stake and the voting power derived from it.
fn stake(stake: &StakeStatus) -> String {
    let power = stake.power.as_deref().unwrap_or("none");
    let mut line = format!("stake: power {} on L1", Untrusted(power));
    if let Some(age) = stake.followed_age_seconds {
        line += &format!("   powers are L1's of {} ago", format_duration(age));
    }
    if stake.convicted {
        line += &format!("   {BAD}convicted{BAD:#}");
    }
    if stake.rounds_without_quorum > 0 {
        line += &format!("   {BAD}no quorum in {} rounds{BAD:#}", stake.rounds_without_quorum);
    }
    if let Some(why) = &stake.abstains {
        line += &format!("   {WARNING}abstains{WARNING:#}: {}", Untrusted(why));
    }
    line
}

pub(super) fn format_action(done: &Done) -> String {
    let slot = done.slot.map_or_default(|slot| format!("slot {slot}, "));
    format!("{slot}{}, {} ago", Untrusted(&done.outcome), format_duration(done.age_seconds))
}

fn chain(chain: &ChainStatus) -> String {
    match (chain.head, chain.head_age_seconds) {
        (Some(head), Some(age)) => {
            let style = if age > OLD_SECONDS { BAD } else { Style::new() };
            format!("chain {}: block {head}, {style}{} old{style:#}", chain.id, format_duration(age))
        }
        _ => format!("chain {}: {BAD}no node answers{BAD:#}", chain.id),
    }
}

/// The stages from left to right, as many per row as fit.
fn pipeline(now: &Sample, before: Option<&Sample>, width: usize) -> Vec<String> {
    let stages = &now.status.stages;
    let mut lines = Vec::new();
    for row in stages.chunks((width / STAGE).max(1)) {
        let mut columns: [String; 6] = Default::default();
        for stage in row {
            let last = stages.last().is_some_and(|last| last.stage == stage.stage);
            for (line, cell) in columns.iter_mut().zip(cells(stage, now, before, last)) {
                line.push_str(&cell);
            }
        }
        lines.extend(columns.into_iter().map(|line| line.trim_end().to_owned()));
        lines.push(String::new());
    }
    lines
}

/// The column of a stage: name, queue as a bar and in numbers, busy workers, items per second, drops.
fn cells(stage: &StageStatus, now: &Sample, before: Option<&Sample>, last: bool) -> [String; 6] {
    // After a restart, the counters have begun again.
    let before = before.filter(|before| before.status.uptime_seconds <= now.status.uptime_seconds);
    let earlier = before.and_then(|before| {
        let earlier = before.status.stages.iter().find(|other| other.stage == stage.stage)?;
        Some((before.at, earlier))
    });
    let rate = match earlier {
        Some((at, earlier)) => {
            let seconds = now.at.duration_since(at).as_secs_f64().max(0.001);
            stage.handled_total.saturating_sub(earlier.handled_total) as f64 / seconds
        }
        None => stage.handled_total as f64 / (now.status.uptime_seconds.max(1)) as f64,
    };
    let new_drops = earlier.map_or(0, |(_, earlier)| stage.dropped_total.saturating_sub(earlier.dropped_total));
    let full = stage.queue as f64 / stage.capacity.max(1) as f64;
    let colour = if full > 0.8 {
        BAD
    } else if full > 0.5 {
        WARNING
    } else {
        GOOD
    };
    // A single item is always visible, however long the queue.
    let filled = ((full * BAR as f64).ceil() as usize).min(BAR);
    let bar = format!("{colour}{}{colour:#}{DIM}{}{DIM:#}", "█".repeat(filled), "░".repeat(BAR - filled));
    let all_busy = stage.busy >= stage.workers && stage.workers > 1;
    let busy_style = if all_busy { WARNING } else { Style::new() };
    let drop_style = if new_drops > 0 {
        BAD
    } else if stage.dropped_total > 0 {
        WARNING
    } else {
        DIM
    };
    let name = Untrusted(&stage.stage).shortened(STAGE - 3);
    let arrow = if last { "" } else { "►" };
    [
        pad(&format!("{BOLD}{name}{BOLD:#}"), STAGE - 2) + &pad(arrow, 2),
        pad(&bar, STAGE),
        pad(&format!("{}/{}", stage.queue, stage.capacity), STAGE),
        pad(&format!("{busy_style}busy {}/{}{busy_style:#}", stage.busy, stage.workers), STAGE),
        pad(&format!("{rate:.1}/s"), STAGE),
        pad(&format!("{drop_style}drops {}{drop_style:#}", stage.dropped_total), STAGE),
    ]
}

/// The last slots as a table. The input is a list of objects with a `slot`, or an object by slot.
fn slots(slots: &Value, width: usize) -> Vec<String> {
    let number = |value: &Value| value.as_u64();
    let rows: BTreeMap<u64, &Map<String, Value>> = match slots {
        Value::Array(list) => list
            .iter()
            .filter_map(Value::as_object)
            .filter_map(|row| Some((row.get("slot").and_then(number)?, row)))
            .collect(),
        Value::Object(by_slot) => {
            by_slot.iter().filter_map(|(slot, row)| Some((slot.parse().ok()?, row.as_object()?))).collect()
        }
        _ => BTreeMap::new(),
    };
    let Some((_, example)) = rows.last_key_value() else { return Vec::new() };
    let rest = example.keys().map(String::as_str).filter(|name| *name != "slot" && !LEADING_COLUMNS.contains(name));
    let mut names: Vec<&str> =
        LEADING_COLUMNS.into_iter().filter(|name| example.contains_key(*name)).chain(rest).collect();
    let is_set = |value: &Value| number(value) > Some(0) || *value == true;
    let has = |name: &str| rows.values().rev().take(SLOTS).any(|row| row.get(name).is_some_and(is_set));
    names.retain(|name| !OPTIONAL_COLUMNS.contains(name) || has(name));
    let columns = |name: &str| name.chars().count().max(4) + 2;
    let mut left = width.saturating_sub(12);
    names.retain(|name| {
        let room = left.checked_sub(columns(name));
        left = room.unwrap_or(left);
        room.is_some()
    });
    let header: String = names.iter().map(|name| format!("{:>1$}", Untrusted(name), columns(name))).collect();
    let mut lines = vec![format!("{DIM}{:<12}{header}{DIM:#}", "slot")];
    for (slot, row) in rows.iter().rev().take(SLOTS) {
        let cells: String = names
            .iter()
            .map(|name| format!("{:>1$}", cell(row.get(*name).unwrap_or(&Value::Null)), columns(name)))
            .collect();
        lines.push(format!("{slot:<12}{cells}").trim_end().to_owned());
    }
    lines
}

/// A number; the largest of several; a dash for none.
fn cell(value: &Value) -> String {
    match value {
        Value::Number(number) => number.to_string(),
        Value::Array(list) => {
            list.iter().filter_map(Value::as_u64).max().map_or("-".to_owned(), |most| most.to_string())
        }
        Value::Bool(truth) => if *truth { "yes" } else { "no" }.to_owned(),
        Value::String(text) => Untrusted(text).shortened(12),
        _ => "-".to_owned(),
    }
}

/// Formats wei as ether, with six digits.
pub(super) fn ether(wei: &str) -> String {
    wei.parse::<u128>().map_or_else(|_| "?".to_owned(), |wei| format!("{:.6}", wei as f64 / 1e18))
}

/// Formats a time in its two largest units.
pub(super) fn format_duration(seconds: u64) -> String {
    match seconds {
        0..120 => format!("{seconds} s"),
        120..7_200 => format!("{} min", seconds / 60),
        7_200..172_800 => format!("{} h {} min", seconds / 3_600, seconds % 3_600 / 60),
        _ => format!("{} d {} h", seconds / 86_400, seconds % 86_400 / 3_600),
    }
}

fn pad(text: &str, width: usize) -> String {
    format!("{text}{}", " ".repeat(width.saturating_sub(columns(text))))
}

/// Breaks a line between words into lines of this width: reasons are often longer than a terminal is wide.
pub(super) fn fold(line: &str, width: usize) -> Vec<String> {
    let mut lines = vec![String::new()];
    let mut used = 0;
    for word in line.split_inclusive(' ') {
        if used > INDENT.len() && used + columns(word.trim_end()) > width {
            lines.push(INDENT.to_owned());
            used = INDENT.len();
        }
        used += columns(word);
        if let Some(last) = lines.last_mut() {
            last.push_str(word);
        }
    }
    lines
}

/// Cuts a line to this width, keeping all of its styles.
pub(super) fn cut(line: &str, width: usize) -> String {
    let mut kept = String::new();
    let mut in_escape = false;
    let mut left = width;
    for c in line.chars() {
        if in_escape || c == '\u{1b}' {
            // A style's escape sequence ends with `m`, and takes no column.
            in_escape = c != 'm';
            kept.push(c);
        } else if left > 0 {
            left -= 1;
            kept.push(c);
        }
    }
    kept
}

#[cfg(test)]
mod tests;
