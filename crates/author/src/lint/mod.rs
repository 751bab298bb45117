//! Finds probable mistakes that operators would execute as written: a mistyped address, a number that loses digits, a
//! swap at any price.
//!
//! [`written`] and [`code`] check only the files, [`chain`] queries the chain and the network's contracts, and
//! [`swaps`], [`approvals`] and [`echo`] check a run's calls and their events. A definite mistake is
//! [`Severity::Error`] and blocks publishing. The rest are warnings, which block it only if their code is a
//! [risk](Code::is_risk).

pub(crate) mod approvals;
pub(crate) mod chain;
pub(crate) mod code;
pub(crate) mod distance;
pub(crate) mod echo;
pub(crate) mod events;
mod first_event;
mod grants;
pub(crate) mod interval;
pub(crate) mod location;
pub(crate) mod old_state;
pub(crate) mod payments;
mod repeats;
pub(crate) mod sample;
pub(crate) mod size;
pub(crate) mod submitter;
pub(crate) mod swaps;
pub(crate) mod typecheck;
mod unawaited;
pub(crate) mod written;

use std::ops::Range;

pub(crate) use ditto_evaluator::Severity;
use ditto_evaluator::{Code, Diagnostic};

use crate::model::bundle::check_nesting;
use crate::model::decoder::Decoder;
use crate::model::manifest::{AllowTable, periods};
use crate::model::project::Project;
use crate::model::wait;

/// One probable mistake.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Hazard {
    pub severity: Severity,
    pub code: Code,
    /// The problem and its fix.
    pub problem: String,
    /// Line in the code, from 1.
    pub line: Option<u32>,
    /// Columns of the line, in characters from 0.
    pub columns: Option<Range<usize>>,
}

impl Hazard {
    fn new(severity: Severity, code: Code, problem: impl Into<String>) -> Self {
        Self { severity, code, problem: problem.into(), line: None, columns: None }
    }

    /// The problem with its location, for output that does not show the code.
    #[must_use]
    pub(crate) fn diagnostic(&self, project: &Project) -> Diagnostic {
        let found = Diagnostic::new(self.severity, self.code, &self.problem);
        match self.line {
            Some(line) => found.prefixed(&format!("{}: ", project.place(line))).with("line", line),
            None => found,
        }
    }
}

/// Finds the hazards that can be detected offline.
#[must_use]
pub(crate) fn find(project: &Project) -> Vec<Hazard> {
    find_with_written(project, &written::read_file(&project.manifest_path))
}

/// As [`find`], for a manifest that was written with these values.
pub(crate) fn find_with_written(project: &Project, written: &serde_json::Value) -> Vec<Hazard> {
    let mut found = written::check(&project.manifest, written);
    found.extend(repeats::check(&project.manifest));
    let unchosen = wait::not_chosen(&wait::workflow(&project.manifest), project.manifest.target_chain);
    found.extend(unchosen.map(|problem| Hazard::new(Severity::Error, problem.code, problem.to_string())));
    found.extend(payments::publicity(&project.manifest));
    found.extend(payments::doubtful_rows(&project.manifest));
    let rounded = periods::rounded(&project.manifest).into_iter();
    found.extend(rounded.map(|problem| Hazard::new(Severity::Warning, Code::Schedule, problem)));
    if project.manifest.feeds.is_empty() && ["ctx.feed(", "ctx.pyth("].iter().any(|call| project.code.contains(call)) {
        let problem =
            "the code reads a feed, but the manifest declares none: add a table [feeds.NAME] with `signer` or `pyth`";
        found.push(Hazard::new(Severity::Warning, Code::ManifestMistake, problem));
    }
    if !project.manifest.state && project.code.contains("ctx.state") {
        let problem = "`ctx.state` is always undefined: write `state = true` at the top of the manifest";
        found.push(Hazard::new(Severity::Warning, Code::ManifestMistake, problem));
    }
    let is_redemption = |allow: &AllowTable| allow.call.as_ref().is_some_and(|call| call.contains("redeemDelegations"));
    if project.manifest.grant.is_none() && project.manifest.policy.allow.iter().any(is_redemption) {
        let problem = "no limit can look into `redeemDelegations`, so a quorum of operators may be able to send the wallet's \
                       funds anywhere: use [grant], which checks the permission";
        found.push(Hazard::new(Severity::Warning, Code::ManifestMistake, problem));
    }
    found.extend(beyond_curator(project));
    found.extend(written::compared_by_case(&project.manifest, &project.code));
    match &project.declared {
        Some(declared) => found.extend(swaps::check_steps(&project.manifest, &declared.calls)),
        // The compiler reports that.
        None if check_nesting(&project.code_path, &project.code).is_err() => {}
        None => found.extend(code::find_with_libraries(&project.code, &|line| project.is_library(line))),
    }
    found
}

/// Reports what a follower allows in vain, even if its script has nothing to do now.
fn beyond_curator(project: &Project) -> Option<Hazard> {
    let rules = Vec::from_iter(project.manifest.followed_policy.as_ref()?.without_effect());
    if rules.is_empty() {
        return None;
    }
    let calls = Decoder::gather(&project.manifest, &project.code).rules(&rules);
    let problem = format!(
        "the curator's policy does not allow {calls}, so operators refuse that although [[policy.allow]] lists it. Only a \
         new version from the curator can allow it"
    );
    Some(Hazard::new(Severity::Warning, Code::Policy, problem))
}
