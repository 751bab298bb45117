//! Prints findings.

use std::collections::BTreeSet;

use anstream::println;
use ditto_host::terminal::{BAD, BOLD, DIM, GOOD, WARNING, hanging};
use serde_json::json;

use super::{Finding, Status};

/// Prints the findings as JSON, or as text that ends with a summary. Returns whether nothing failed.
#[must_use]
pub fn show(findings: &[Finding], as_json: bool) -> bool {
    let failed = with_status(findings, Status::Fail).count();
    if as_json {
        let warned = with_status(findings, Status::Warn).count();
        let output = json!({ "ok": failed == 0, "failed": failed, "warnings": warned, "findings": findings });
        println!("{output:#}");
    } else {
        println!("{}\n\n{}", sections(findings).join("\n"), summary(findings).join("\n"));
    }
    failed == 0
}

fn with_status(findings: &[Finding], status: Status) -> impl Iterator<Item = &Finding> {
    findings.iter().filter(move |finding| finding.status == status)
}

/// All findings by section. Checks of one section may have run at different times.
fn sections(findings: &[Finding]) -> Vec<String> {
    let mut shown = BTreeSet::new();
    let mut lines = Vec::new();
    for section in findings.iter().map(|finding| finding.section) {
        if !shown.insert(section) {
            continue;
        }
        lines.push(format!("{BOLD}{section}{BOLD:#}"));
        for finding in findings.iter().filter(|finding| finding.section == section) {
            let text = hanging(&format!("{}: {}", finding.what, finding.detail), 8);
            lines.push(format!("  {}  {text}", label(finding.status)));
            if let Some(fix) = &finding.fix {
                lines.push(format!("        {BOLD}do:{BOLD:#} {}", hanging(fix, 12)));
            }
        }
    }
    lines
}

/// The verdict, and one line for each failure and warning.
fn summary(findings: &[Finding]) -> Vec<String> {
    let failed = with_status(findings, Status::Fail).count();
    let warned = with_status(findings, Status::Warn).count();
    let verdict = match (failed, warned) {
        (0, 0) => format!("{GOOD}all is well{GOOD:#}"),
        (0, _) => format!("{WARNING}it can run; {warned} to look at{WARNING:#}"),
        _ => format!("{BAD}{failed} to fix before it can run well{BAD:#}"),
    };
    let mut lines = vec![verdict];
    for finding in with_status(findings, Status::Fail).chain(with_status(findings, Status::Warn)) {
        let detail = finding.detail.lines().next().unwrap_or_default();
        lines.push(format!("  {}  {}, {}: {detail}", label(finding.status), finding.section, finding.what));
    }
    lines
}

fn label(status: Status) -> String {
    let (style, word) = match status {
        Status::Ok => (GOOD, "ok"),
        Status::Warn => (WARNING, "warn"),
        Status::Fail => (BAD, "fail"),
        Status::Skip => (DIM, "skip"),
    };
    format!("{style}{word:<4}{style:#}")
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::doctor::Findings;

    fn plain(lines: &[String]) -> Vec<String> {
        lines.iter().map(|line| anstream::adapter::strip_str(line).to_string()).collect()
    }

    #[test]
    fn each_section_appears_once_and_the_summary_has_only_the_problems() {
        let mut findings = Findings::default();
        findings.warn("clock", "synchronisation", format!("{}\nmore", "x".repeat(200)), "Run a time service.");
        findings.fail("chains", "node 0", "y".repeat(200), "Start it.");
        findings.ok("clock", "slot", "it is slot 7 now");
        let findings = findings.list();

        let mut headings = plain(&sections(&findings));
        headings.retain(|line| !line.starts_with(' '));
        assert_eq!(headings, ["clock", "chains"]);
        let expected = [
            "1 to fix before it can run well".to_owned(),
            format!("  fail  chains, node 0: {}", "y".repeat(200)),
            format!("  warn  clock, synchronisation: {}", "x".repeat(200)),
        ];
        assert_eq!(plain(&summary(&findings)), expected);
        assert_eq!(plain(&summary(&findings[2..])), ["all is well"]);
    }
}
