//! Reports whether the configuration can be loaded, and its values that cannot be meant.

use super::finding::Findings;
use crate::config::Loaded;

const SECTION: &str = "config";
const WHAT: &str = "configuration";

/// Returns the configuration; `None` if it cannot be loaded, which is a finding with this reason.
pub fn examine<T>(findings: &mut Findings, config: Result<Loaded<T>, String>) -> Option<T> {
    match config {
        Ok(loaded) => {
            findings.ok(SECTION, WHAT, "it loads");
            for doubt in &loaded.doubts {
                let fix = "Correct it: this cannot be meant.";
                findings.fail(SECTION, doubt.key.clone(), format!("{} ({})", doubt.cause, doubt.origin), fix);
            }
            Some(loaded.value)
        }
        Err(error) => {
            let fix = "Correct it first: nothing below that depends on it was looked at.";
            findings.fail(SECTION, WHAT, error, fix);
            None
        }
    }
}
