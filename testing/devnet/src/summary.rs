//! The human-readable summary: every number with its meaning.

use std::collections::BTreeMap;
use std::fmt::Write;

use crate::observe::time::Time;
use crate::report::{Percentiles, Report};
use crate::restaking::OperatorStake;

/// Most stages that are displayed: those that took longest. The report contains all.
const STAGES: usize = 8;

/// The table at the end of a run.
#[must_use]
pub fn table(report: &Report) -> String {
    let mut table = Table::default();
    outcomes(&mut table, report);
    pipeline(&mut table, report);
    time(&mut table, &report.time);
    resources(&mut table, report);
    costs(&mut table, report);
    scenarios(&mut table, report);
    table.with_verdict(report)
}

/// The outcomes, and one row each for latency and cost.
pub(crate) fn brief(report: &Report) -> String {
    let mut table = Table::default();
    outcomes(&mut table, report);
    table.section("Latency and cost");
    let latency = percentiles(report.latency_ms.due_to_executed);
    table.row("due to executed", latency, "from the slot's start to its block: median / 99th percentile");
    table.row("gas per operation", thousands(report.gas.per_operation), "the workflow's own calls included");
    scenarios(&mut table, report);
    table.with_verdict(report)
}

fn outcomes(table: &mut Table, report: &Report) {
    table.section("Due and executed");
    table.row("due", report.due_expected, "occurrences (a workflow in a slot) that had to execute");
    table.row("executed", report.executed, "seen in the EntryPoint's events and counted by the target contract");
    table.row("executed twice", report.executed_twice, "must be 0: an occurrence executes at most once, ever");
    table.row("lost", report.lost, "must be 0: neither executed nor known to be rejected");
    if report.too_slow > 0 {
        table.row(
            "machine too slow",
            report.too_slow,
            "not executed: operators deferred them, were late or missed their slots",
        );
    }
    if report.chain_full > 0 {
        table.row("deferred by a full chain", report.chain_full, "not executed: its blocks had no room for them");
    }

    if let Some(vaults) = &report.vaults {
        table.section("The same for vaults, at the DittoEntryPoint");
        table.row("due", vaults.due, "payments of vaults that had to be made");
        table.row("executed", vaults.executed, "by the executor on duty, and counted by the target contract");
        table.row("executed twice", vaults.executed_twice, "must be 0");
        table.row("lost", vaults.lost, "must be 0");
        let net = signed(vaults.executors_net_wei as f64 / 1e9);
        table.row("operators earned", net, "gwei: what vaults paid, minus the gas of the runs");
        if let Some(killed) = &vaults.killed {
            let label = format!("payments that fell due in the turn of {}, which was killed", killed.name);
            table.row("taken over", killed.taken_over, &label);
            if let Some(judged) = killed.judged_idle {
                let label = format!("verdicts of the operators that {} left its turn idle", killed.name);
                table.row("judged idle", u64::from(judged), &label);
            }
        }
    }
}

fn pipeline(table: &mut Table, report: &Report) {
    table.section("Pipeline");
    table.row("simulated", report.simulated, "sandboxed runs of the published TypeScript, on one operator");
    table.row("proposed", report.proposed, "operations that elected performers put forward");
    table.row("approved", report.approved, "operations that more than 2/3 of the voting power signed for");
    table.row("rejected", report.rejected, "operations that at least 1/3 of the voting power refused");
    table.row("expired", report.expired, "operations without a quorum in time; they are tried again");
    if report.superseded > 0 {
        table.row("superseded", report.superseded, "operations whose occurrence another operation executed first");
    }
    if report.failed + report.unexpected > 0 {
        table.row("failed", report.failed, "operations that reached the chain and reverted there");
        table.row("unexpected", report.unexpected, "operations of our accounts that were not due");
    }

    table.section("Latency");
    table.row("due to executed", percentiles(report.latency_ms.due_to_executed), "from the slot's start to its block");
    table.row(
        "proposed to quorum",
        percentiles(report.latency_ms.proposed_to_quorum),
        "from the proposal to enough votes, at the aggregator",
    );
}

fn resources(table: &mut Table, report: &Report) {
    if let Some(load) = &report.load {
        table.section("Resource usage while workflows are due");
        table.row(
            "executed in a slot",
            format!("{:.0}", load.executed_per_slot),
            "in the second half of the counted slots",
        );
        table.row("asleep", load.asleep, "workflows that a slot did not evaluate, because they had nothing to do");
        table.row("processors", format!("{:.0} %", 100.0 * load.processors), "of their time was used");
        table.row(
            "memory",
            format!("{} MiB", load.memory_bytes >> 20),
            "the most of one operator, without its sandbox",
        );
        let each = format!("by one operator in a slot: {:.2} for each due occurrence", load.requests_per_occurrence);
        table.row("requests to the node", format!("{:.0}", load.requests_per_slot), &each);
        table.row("traffic with the node", format!("{:.2} MB", load.megabytes_per_slot), "of one operator in a slot");
    }
}

fn costs(table: &mut Table, report: &Report) {
    let gas = &report.gas;
    table.section("Cost, in gas per operation");
    table.row("in all", thousands(gas.per_operation), "the whole transaction, the workflow's own calls included");
    table.row("verification", thousands(gas.verification_per_operation), "checking the operators' certificate");
    let batch = format!("verification in the largest batch, of {} operations", gas.largest_batch.operations);
    table.row("", thousands(gas.largest_batch.verification_per_operation), &batch);
    table.row("validation", thousands(gas.validation_per_operation), "the account asking the module for its approval");
    for (title, parts) in [
        ("Where verification goes, in gas per transaction", &gas.verification_by_part),
        ("Where validation goes, in gas per operation", &gas.validation_by_part),
        ("Where everything goes, in gas per operation", &gas.by_part),
    ] {
        table.section(title);
        let mut parts: Vec<_> = parts.iter().collect();
        parts.sort_by(|a, b| b.1.total_cmp(a.1));
        for (part, gas) in parts {
            table.row(part, thousands(*gas), "");
        }
    }
    table.section("Payments and income, in gwei");
    let money = &report.money;
    let wei = |amount: i64| signed(amount as f64);
    table.row("accounts", wei(money.accounts), "for their operations, from their deposits");
    table.row("aggregator", wei(money.aggregator), "what it got back for its transactions, less what they cost");
    let vaults = if report.vaults.is_some() { "; and what vaults paid them" } else { "" };
    let duties = if report.stake.is_some() { "; less the gas of certifying and of proving faults" } else { "" };
    let operators = format!("the same; they submit only when the aggregator does not{vaults}{duties}");
    table.row("operators", wei(money.operators), &operators);
    if report.vaults.is_some() {
        table.row("vaults", wei(money.vaults), "for their runs, from their own ether");
    }
    table.row("chain", wei(money.chain), "fees, of all who sent transactions");
    table.row("others", wei(money.others), "the senders of events, governance, and the service fee's recipient");
}

/// The sections for the faults and the stake that a run had.
fn scenarios(table: &mut Table, report: &Report) {
    if let Some(hostile) = &report.hostile {
        table.section("The hostile workflow");
        table.row("due", hostile.due, "times it looped for ever or threw, while the others went on");
        for (outcome, runs) in &hostile.outcomes {
            table.row(outcome, runs, "runs that ended so, of all workflows, on one operator");
        }
    }
    if let Some(stake) = &report.stake {
        table.section("Stake, and the power that follows it");
        for (set, batches) in &report.batches_by_set {
            table.row(&format!("set {set}"), batches, "batches certified by the power of this operator set");
        }
        table.row("sync", stake.sync_slots_max, "slots from L1's finality to the set that follows");
        let gwei =
            |wei: fn(&OperatorStake) -> u64| stake.operators.iter().map(|one| wei(one) / 1_000_000_000).sum::<u64>();
        table.row("earned", gwei(|one| one.earned_wei), "gwei that operators certified for their work, and were paid");
        table.row("stakers", gwei(|one| one.stakers_earned), "that L1 paid to stakers for the same work");
        table.row("slashed", gwei(|one| one.slashed_wei), "gwei that L1 took from operators whose fault others proved");
        table.row("honest slashed", stake.honest_slashed, "must be 0: honest operators among them");
    }
    if let Some(killed) = &report.killed {
        table.section("The operator that was killed");
        table.row("slot", killed.slot, "began while the operator elected for it was dead");
        table.row("elected", &killed.operator, "killed before");
        let performer = killed.performed_by.as_deref().unwrap_or("nobody");
        let rank = killed.rank.map_or_else(|| "-".to_owned(), |rank| rank.to_string());
        table.row("performed by", performer, &format!("stepped in, as rank {rank}"));
    }
    if let Some(audit) = &report.aggregator {
        table.section("The aggregator that failed");
        table.row("killed", audit.kills, "times, without warning, while the network went on");
        for (state, tasks) in &audit.tasks {
            table.row(state, tasks, "tasks in its ledger");
        }
        table.row(
            "decided twice",
            audit.decided_twice,
            "must be 0: operations that two batches of its ledger executed",
        );
        if let Some(both) = audit.known_to_both {
            table.row("known to both", both, "operations that the standby's ledger has as executed, too");
        }
        let by: Vec<_> = audit.taken_over_by.iter().map(|(name, mined)| format!("{name} {mined}")).collect();
        let by = if by.is_empty() { "nobody had to".to_owned() } else { by.join(", ") };
        table.row("taken over", audit.taken_over, &format!("submissions that others had mined: {by}"));
    }
}

/// The last lines: the result, and the remedy for what is not the network's fault.
fn verdict(ok: bool, too_slow: u64, chain_full: u64, slot_seconds: u64) -> String {
    let mut lines = Vec::new();
    if !ok {
        lines.push("NOT every due occurrence was executed on the chain exactly once.".to_owned());
    } else if too_slow + chain_full == 0 {
        lines.push("Every due occurrence was executed on the chain exactly once.".to_owned());
    }
    if chain_full > 0 {
        let rest = if ok {
            ", and none was executed twice."
        } else {
            ". Raise the gas of its blocks, or use fewer --workflows."
        };
        lines.push(format!("The chain was full: {chain_full} occurrences were deferred{rest}"));
    }
    if too_slow > 0 {
        lines.push(format!(
            "This machine was too slow for slots of {slot_seconds} s: operators had no time for {too_slow} occurrences.\n\
             Stop other programs, or use longer slots: --slot-seconds {longer}, or `make demo SLOT_SECONDS={longer}`.",
            longer = 2 * slot_seconds
        ));
    }
    lines.join("\n")
}

/// Shows where the time went.
fn time(table: &mut Table, time: &Time) {
    let seconds = |seconds: f64| format!("{seconds:.1} s");
    table.section("Where the time goes");
    table.row("processors", seconds(time.processor_seconds), "available on this machine, in total");
    let mut used: BTreeMap<&str, f64> = BTreeMap::new();
    for (name, seconds) in &time.by_process {
        let name = if name.starts_with("operator-") { "operators" } else { name.as_str() };
        *used.entry(name).or_default() += seconds;
    }
    for (name, used) in used {
        table.row(name, seconds(used), "used of that, with every process that was started for it");
    }
    let mut stages: Vec<_> = time.by_stage.iter().collect();
    stages.sort_by(|a, b| b.1.served_seconds.total_cmp(&a.1.served_seconds));
    for (name, stage) in stages.into_iter().take(STAGES) {
        let each = |seconds: f64| 1_000.0 * seconds / stage.items.max(1.0);
        let (waited, served) = (each(stage.waited_seconds), each(stage.served_seconds));
        let meaning = format!("{} items on all nodes; each waited {waited:.1} ms and took {served:.1} ms", stage.items);
        table.row(&format!("stage {name}"), seconds(stage.served_seconds), &meaning);
    }
}

#[derive(Default)]
struct Table(String);

impl Table {
    fn with_verdict(self, report: &Report) -> String {
        let Report { ok, too_slow, chain_full, slot_seconds, .. } = *report;
        format!("{}\n{}\n", self.0, verdict(ok, too_slow, chain_full, slot_seconds))
    }

    fn section(&mut self, title: &str) {
        // Writing to a string never fails.
        writeln!(self.0, "\n{title}").ok();
    }

    fn row(&mut self, name: &str, value: impl ToString, meaning: &str) {
        let line = format!("  {name:<34} {:>16}   {meaning}", value.to_string());
        writeln!(self.0, "{}", line.trim_end()).ok();
    }
}

fn percentiles(values: Percentiles) -> String {
    let show = |value: Option<u64>| value.map_or_else(|| "-".to_owned(), |ms| ms.to_string());
    format!("{} / {} ms", show(values.p50), show(values.p99))
}

fn signed(amount: f64) -> String {
    format!("{}{}", if amount < 0.0 { "-" } else { "" }, thousands(amount.abs()))
}

fn thousands(gas: f64) -> String {
    let digits = format!("{gas:.0}");
    let mut grouped = String::new();
    for (at, digit) in digits.chars().enumerate() {
        if at > 0 && (digits.len() - at).is_multiple_of(3) {
            grouped.push(',');
        }
        grouped.push(digit);
    }
    grouped
}

#[cfg(test)]
mod tests {
    use super::verdict;

    #[test]
    fn the_verdict_names_each_cause_with_its_remedy() {
        assert_eq!(verdict(true, 0, 0, 2), "Every due occurrence was executed on the chain exactly once.");
        assert_eq!(verdict(false, 0, 0, 2), "NOT every due occurrence was executed on the chain exactly once.");
        let slow = verdict(false, 129, 0, 2);
        assert!(slow.starts_with("NOT every") && slow.contains("machine was too slow"), "{slow}");
        assert!(slow.contains("--slot-seconds 4") && !slow.contains("lost"), "{slow}");
        assert!(verdict(true, 0, 7, 2).starts_with("The chain was full: 7 occurrences were deferred, and none"));
        assert!(verdict(false, 0, 7, 2).contains("fewer --workflows"));
    }

    #[test]
    fn thousands_are_separated() {
        let parted = [0.0, 999.4, 1_000.0, 1_234_567.0].map(super::thousands);
        assert_eq!(parted, ["0", "999", "1,000", "1,234,567"]);
    }
}
