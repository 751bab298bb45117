//! `workflow status --csv`: writes the outcome of every item, and the events and due times that did not execute.

use std::path::{Path, PathBuf};

use anyhow::Context;
use clap::Args;

use crate::chain::items::Runs;
use crate::chain::network::Network;
use crate::chain::published::Found;
use crate::model::decoder::Decoder;
use crate::model::units::timestamp;
use crate::system;
use crate::trial::losses::{Loss, Losses, RunSummary};

/// Work that was given up is searched in this many runs, because each needs several requests.
pub(crate) const RUNS: usize = 100;
/// Spreadsheets read a file as UTF-8 only if it begins with this.
const BYTE_ORDER_MARK: &str = "\u{feff}";
const COLUMNS: [&str; 5] = ["due", "key", "outcome", "reason", "transaction"];

// Later flags of `status`.
#[derive(Args, Default)]
pub(crate) struct CsvFlag {
    /// Write every executed or skipped item, and every skipped event, to this CSV file
    #[arg(long, value_name = "FILE")]
    pub csv: Option<PathBuf>,
}

/// Writes the file, and returns a warning if it lacks older runs.
pub(crate) async fn write(
    path: &Path,
    network: &Network,
    found: &Found,
    losses: &Losses,
    known: &Decoder,
) -> anyhow::Result<Option<String>> {
    let schedule = network
        .schedule
        .context("--csv: the network's slots are unknown: use `--node-url URL --contract-addr ADDRESS`")?;
    let runs = Runs::since(network, found, 0).await?;
    let mut file = csv::Writer::from_writer(BYTE_ORDER_MARK.as_bytes().to_vec());
    file.write_record(COLUMNS)?;
    for run in &runs.runs {
        let due = timestamp(schedule.start_seconds(run.due));
        for item in &run.items {
            let key = as_text(item.key.to_string());
            file.write_record([
                &due,
                &key,
                item.outcome(),
                &as_text(item.reason(known)),
                &item.transaction.to_string(),
            ])?;
        }
    }
    for row in losses.given_up.iter().flat_map(rows).chain(losses.progress.iter().flat_map(open_rows)) {
        file.write_record(row)?;
    }
    system::write_file(path, file.into_inner()?).with_context(|| format!("--csv: cannot write {}", path.display()))?;
    let warning = |block| {
        format!("{} lacks the runs before block {block}: the endpoint returns too few logs at once", path.display())
    };
    Ok(runs.searched_from.map(warning))
}

/// Items that cannot be named share one row without a key.
fn rows(loss: &Loss) -> Vec<[String; COLUMNS.len()]> {
    let row = |due: u64, key: &str, outcome: &str| {
        [timestamp(due), as_text(key.to_owned()), outcome.to_owned(), loss.text.clone(), String::new()]
    };
    let of_items = if loss.is_uncertain { "open" } else { "given_up" };
    let mut rows = Vec::from_iter(loss.items.iter().map(|key| row(loss.from, key, of_items)));
    rows.extend(loss.has_unnamed_items().then(|| row(loss.from, "", of_items)));
    rows.extend(loss.events.iter().map(|key| row(loss.from, key, "expired")));
    rows.extend(loss.due_times.iter().map(|due| row(*due, "", "missed")));
    rows
}

/// The items and events that a run in progress has yet to handle.
fn open_rows(run: &RunSummary) -> Vec<[String; COLUMNS.len()]> {
    if run.finished {
        return Vec::new();
    }
    let row = |key: &str, reason: String| {
        [timestamp(run.due), as_text(key.to_owned()), "open".to_owned(), reason, String::new()]
    };
    let keys = run.item_keys.iter().chain(&run.event_keys);
    let mut rows = Vec::from_iter(keys.map(|key| row(key, "its run is in progress".to_owned())));
    if run.item_keys.is_empty() && run.open > run.open_events {
        rows.push(row("", run.in_words()));
    }
    rows
}

/// Keeps a spreadsheet from evaluating a key as a formula.
fn as_text(cell: String) -> String {
    let is_formula = cell.trim_start().starts_with(['=', '+', '-', '@']) || cell.starts_with(['\t', '\r']);
    if is_formula { format!("'{cell}") } else { cell }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_waiting_run_has_rows_for_its_open_items() {
        let keys = |run: &RunSummary| Vec::from_iter(open_rows(run).into_iter().map(|[_, key, ..]| key));
        let mut run = RunSummary { open: 2, ..RunSummary::default() };
        assert_eq!(keys(&run), [""]);
        run.item_keys = vec!["a".to_owned(), "b".to_owned()];
        assert_eq!(keys(&run), ["a", "b"]);
        run.finished = true;
        assert!(keys(&run).is_empty());
    }

    #[test]
    fn a_key_is_never_a_formula() {
        for key in ["=1+1", "+1", "-1", "@A1", " =1", "\t1"] {
            assert_eq!(as_text(key.to_owned()), format!("'{key}"));
        }
        assert_eq!(as_text("invoice-7".to_owned()), "invoice-7");
    }
}
