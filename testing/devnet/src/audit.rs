//! Compares the ledgers of the aggregator and its standby, after both have been killed for the last time.

use std::collections::{BTreeMap, HashMap};
use std::path::Path;

use anyhow::{Context, ensure};
use serde::{Deserialize, Serialize};

/// The consequences of killing the aggregator.
#[derive(Clone, Debug, Serialize)]
pub struct Audit {
    /// Number of kills.
    pub kills: u64,
    /// Tasks in its ledger, by state.
    pub tasks: BTreeMap<String, u64>,
    /// Operations that its ledger shows as executed in two of its batches, or by another transaction than the
    /// standby's ledger shows.
    pub decided_twice: u64,
    /// Operations that both ledgers show as executed: both processes were running.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub known_to_both: Option<u64>,
    /// Submissions that the aggregator did not send: by the standby, if one ran, and by operators.
    pub taken_over: u64,
    /// The same by submitter.
    pub taken_over_by: BTreeMap<String, u64>,
}

#[derive(Deserialize)]
struct Line {
    user_op_hash: String,
    state: String,
    #[serde(default)]
    tx: String,
}

/// Reads the ledgers of an aggregator, and of its standby if it has one; neither may be running.
///
/// # Errors
/// When a ledger cannot be read, which must not happen after a kill.
pub fn read(program: &Path, aggregator: &Path, standby: Option<&Path>, kills: u64) -> anyhow::Result<Audit> {
    let lines = ledger(program, aggregator)?;
    let mut tasks: BTreeMap<String, u64> = BTreeMap::new();
    for line in &lines {
        *tasks.entry(line.state.clone()).or_default() += 1;
    }
    let others = standby.map(|standby| ledger(program, standby)).transpose()?;
    let (decided_twice, known_to_both) = compare(&lines, others.as_deref());
    Ok(Audit { kills, tasks, decided_twice, known_to_both, taken_over: 0, taken_over_by: BTreeMap::new() })
}

/// The number of duplicate decisions, and of operations that both ledgers show as executed.
fn compare(own: &[Line], others: Option<&[Line]>) -> (u64, Option<u64>) {
    let own = executed(own);
    let twice = own.values().filter(|by| by.len() > 1).count() as u64;
    let Some(others) = others.map(executed) else { return (twice, None) };
    let both: Vec<_> = own.iter().filter_map(|(operation, by)| Some((by, others.get(operation)?))).collect();
    let differ = both.iter().filter(|(own, others)| own.first() != others.first()).count() as u64;
    (twice + differ, Some(both.len() as u64))
}

/// The executed operations of a ledger, with their transactions.
fn executed(lines: &[Line]) -> HashMap<&str, Vec<&str>> {
    let mut executed: HashMap<&str, Vec<&str>> = HashMap::new();
    for line in lines.iter().filter(|line| line.state == "executed") {
        executed.entry(&line.user_op_hash).or_default().push(&line.tx);
    }
    executed
}

fn ledger(program: &Path, config: &Path) -> anyhow::Result<Vec<Line>> {
    let output = crate::environment::command(program)
        .args(["ledger", "--json", "--config"])
        .arg(config)
        .output()
        .with_context(|| format!("cannot run {}", program.display()))?;
    ensure!(output.status.success(), "the ledger does not open: {}", String::from_utf8_lossy(&output.stderr));
    let lines = String::from_utf8_lossy(&output.stdout);
    lines.lines().map(|line| serde_json::from_str(line).context("a line of the ledger cannot be read")).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn duplicate_or_conflicting_executions_count_as_decided_twice() {
        let line = |operation: &str, state: &str, tx: &str| Line {
            user_op_hash: operation.into(),
            state: state.into(),
            tx: tx.into(),
        };
        let executed = |operation, tx| line(operation, "executed", tx);
        let own =
            [executed("a", "1"), executed("b", "1"), executed("b", "2"), executed("c", "3"), line("d", "expired", "")];
        assert_eq!(compare(&own, None), (1, None));
        let others = [executed("a", "1"), executed("c", "4"), executed("d", "5"), line("b", "superseded", "2")];
        assert_eq!(compare(&own, Some(&others)), (2, Some(2)));
    }
}
