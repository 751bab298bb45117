//! Reports whether the configuration loads, and its lints.

use ditto_config::Loaded;

use super::finding::Findings;

const SECTION: &str = "config";
const WHAT: &str = "configuration";

/// Returns the configuration; `None` if it cannot be loaded, which is a finding with this reason.
pub fn examine<T>(findings: &mut Findings, config: Result<Loaded<T>, String>) -> Option<T> {
    match config {
        Ok(loaded) => {
            findings.ok(SECTION, WHAT, "it loads");
            for lint in &loaded.doubts {
                let fix = "Correct it: this is probably a mistake.";
                findings.fail(SECTION, lint.key.clone(), format!("{} ({})", lint.cause, lint.origin), fix);
            }
            Some(loaded.value)
        }
        Err(error) => {
            let fix = "Correct it first: the checks that depend on it were skipped.";
            findings.fail(SECTION, WHAT, error, fix);
            None
        }
    }
}
