//! A finding of the doctor, and what to do about it.

use ditto_host::exposed::without_keys;
use serde::Serialize;

/// The result of a check.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum Status {
    /// No problem.
    Ok,
    /// The service runs, but this needs attention.
    Warn,
    /// The service does not run, or does not work.
    Fail,
    /// Not checked, because another problem must be fixed first.
    Skip,
}

/// One line of the report.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Finding {
    /// Section of the report, such as `sandbox`.
    pub section: &'static str,
    /// The subject of the check.
    pub what: String,
    pub status: Status,
    pub detail: String,
    /// The suggested fix, if any.
    pub fix: Option<String>,
}

/// Collects findings.
#[derive(Debug, Default)]
pub struct Findings {
    list: Vec<Finding>,
    requires_votes: bool,
}

impl Findings {
    /// With `requires_votes`, every [`Self::wait`] is a failure.
    #[must_use]
    pub fn new(requires_votes: bool) -> Self {
        Self { list: Vec::new(), requires_votes }
    }

    /// Runs checks on a list of their own, so that others can run at the same time.
    pub async fn separately<T>(&self, examine: impl AsyncFnOnce(&mut Self) -> T) -> (Vec<Finding>, T) {
        let mut findings = Self::new(self.requires_votes);
        let result = examine(&mut findings).await;
        (findings.list, result)
    }

    /// Adds findings that were collected separately.
    pub fn extend(&mut self, findings: Vec<Finding>) {
        self.list.extend(findings);
    }

    /// Adds an expected wait during which votes do not count. By default it is a warning, because installation scripts
    /// run `doctor` right after they register or start an operator.
    pub fn wait(&mut self, section: &'static str, what: impl Into<String>, detail: impl Into<String>, fix: &str) {
        let status = if self.requires_votes { Status::Fail } else { Status::Warn };
        self.add(section, what.into(), status, detail.into(), Some(fix.to_owned()));
    }

    /// Adds a finding without a problem.
    pub fn ok(&mut self, section: &'static str, what: impl Into<String>, detail: impl Into<String>) {
        self.add(section, what.into(), Status::Ok, detail.into(), None);
    }

    /// Adds a warning.
    pub fn warn(
        &mut self,
        section: &'static str,
        what: impl Into<String>,
        detail: impl Into<String>,
        fix: impl Into<String>,
    ) {
        self.add(section, what.into(), Status::Warn, detail.into(), Some(fix.into()));
    }

    /// Adds a problem that must be fixed.
    pub fn fail(
        &mut self,
        section: &'static str,
        what: impl Into<String>,
        detail: impl Into<String>,
        fix: impl Into<String>,
    ) {
        self.add(section, what.into(), Status::Fail, detail.into(), Some(fix.into()));
    }

    /// Adds a check that was skipped.
    pub fn skip(&mut self, section: &'static str, what: impl Into<String>, detail: impl Into<String>) {
        self.add(section, what.into(), Status::Skip, detail.into(), None);
    }

    fn add(&mut self, section: &'static str, what: String, status: Status, detail: String, fix: Option<String>) {
        // Users paste findings where others can read them.
        let shown = |text: String| without_keys(&text).into_owned();
        self.list.push(Finding { section, what: shown(what), status, detail: shown(detail), fix: fix.map(shown) });
    }

    /// Returns all findings.
    #[must_use]
    pub fn list(self) -> Vec<Finding> {
        self.list
    }
}
