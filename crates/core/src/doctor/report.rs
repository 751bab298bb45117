//! Prints findings.

use anstream::println;
use serde_json::json;

use super::{Finding, Status};
use crate::terminal::{BAD, BOLD, DIM, GOOD, WARNING, hanging};

/// Prints the findings as text or JSON. Returns whether nothing failed.
#[must_use]
pub fn show(findings: &[Finding], as_json: bool) -> bool {
    let count = |status| findings.iter().filter(|finding| finding.status == status).count();
    let (failed, warned) = (count(Status::Fail), count(Status::Warn));
    if as_json {
        let output = json!({ "ok": failed == 0, "failed": failed, "warnings": warned, "findings": findings });
        println!("{output:#}");
        return failed == 0;
    }
    let mut section = "";
    for finding in findings {
        if finding.section != section {
            section = finding.section;
            println!("{BOLD}{section}{BOLD:#}");
        }
        let (style, word) = match finding.status {
            Status::Ok => (GOOD, "ok"),
            Status::Warn => (WARNING, "warn"),
            Status::Fail => (BAD, "fail"),
            Status::Skip => (DIM, "skip"),
        };
        println!("  {style}{word:<4}{style:#}  {}", hanging(&format!("{}: {}", finding.what, finding.detail), 8));
        if let Some(fix) = &finding.fix {
            println!("        {BOLD}do:{BOLD:#} {}", hanging(fix, 12));
        }
    }
    println!();
    match (failed, warned) {
        (0, 0) => println!("{GOOD}all is well{GOOD:#}"),
        (0, warned) => println!("{WARNING}it can run; {warned} to look at{WARNING:#}"),
        (failed, _) => println!("{BAD}{failed} to fix before it can run well{BAD:#}"),
    }
    failed == 0
}
