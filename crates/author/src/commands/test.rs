//! `workflow test`: executes what is due on the developer's anvil.

use ditto_evaluator::Severity;
use ditto_host::terminal::{BAD, BOLD, DIM, GOOD, WARNING, hanging};
use ditto_host::{Untrusted, counted};

use crate::anvil::execution::{self, Outcome, Report, TestOptions};
use crate::chain::run_report;
use crate::dry_run::log_notes;
use crate::model::units::date;
use crate::system::println;

/// The width of a line's label.
const INDENT: usize = 11;

/// Prints the report, and returns whether nothing failed.
pub(super) async fn run(options: &TestOptions) -> anyhow::Result<bool> {
    let report = Box::pin(execution::run(options, &log_notes::collect())).await?;
    if options.json {
        println!("{}", serde_json::to_string_pretty(&report)?);
    } else {
        show(&report);
    }
    Ok(!matches!(report.outcome, Outcome::Refused | Outcome::Reverted))
}

fn show(report: &Report) {
    let verdict = match report.outcome {
        Outcome::NotDue => "is not due".to_owned(),
        Outcome::NothingToDo => "has nothing to do".to_owned(),
        Outcome::Executed => format!("executed {}", counted(report.operations.len(), "operation")),
        Outcome::Refused => "is refused".to_owned(),
        Outcome::Reverted => "reverted".to_owned(),
    };
    println!("{BOLD}{} {verdict}{BOLD:#} at {}", Untrusted(&report.name).multiline(), date(report.time));
    let line = |style, label: &str, text: &str| {
        println!("  {style}{label:9}{style:#}{}", hanging(&Untrusted(&text).multiline(), INDENT))
    };
    if report.published {
        line(DIM, "setup", &format!("published as workflow {} of account {}", report.workflow, report.account));
    }
    for log in &report.logs {
        line(DIM, "log", log);
    }
    for operation in &report.operations {
        for call in &operation.calls {
            line(DIM, "call", &run_report::in_words(call));
        }
        line(GOOD, "done", &operation.transaction.to_string());
    }
    for diagnostic in &report.diagnostics {
        match diagnostic.severity {
            Severity::Error => line(BAD, "error", &diagnostic.to_string()),
            Severity::Warning => line(WARNING, "warning", &diagnostic.to_string()),
            Severity::Note => line(DIM, "note", &diagnostic.to_string()),
        }
    }
    if let Some(time) = report.next_time {
        line(DIM, "next", &format!("{} (Unix time {time})", date(time)));
    }
}
