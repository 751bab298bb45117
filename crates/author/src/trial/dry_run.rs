//! A dry run's report, with its diagnostics.

use ditto_evaluator::{Built, Code, Diagnostic, Item, Join};
use ditto_system::Untrusted;

use crate::chain::run_gas::RunGas;
use crate::model::manifest::Refuser;
use crate::trial::report::RunReport;

pub(crate) struct DryRun {
    pub report: RunReport,
    /// The report's warnings and mistakes.
    pub warnings: Vec<Diagnostic>,
    /// Why operators would refuse the run, unless the report is good.
    pub refusal: Code,
    /// Whose policy refuses a follower's run.
    pub refuser: Option<Refuser>,
    /// The open items, if the script returned a list.
    pub items: Vec<Item>,
    /// The run's next operation, if the evaluator has built one.
    pub operation: Option<Box<Built>>,
    pub gas: Option<RunGas>,
    /// Whether the machine or an endpoint has left a part of the result unknown.
    pub is_incomplete: bool,
    /// The error that has prevented a check for risks.
    pub failed_check: Option<String>,
}

impl DryRun {
    pub(super) fn add_warning(&mut self, warning: Diagnostic) {
        self.report.warnings.push(warning.to_string());
        self.warnings.push(warning);
    }

    /// Whether a limit on the run's total stops its list before the end.
    pub(crate) fn reaches_limit(&self) -> bool {
        self.warnings.iter().any(|warning| warning.code == Code::RunLimit)
    }

    /// The reasons for which operators would not execute the run.
    pub(crate) fn problems(&self) -> Vec<Diagnostic> {
        let mut problems = Vec::new();
        if let Some(problem) = &self.report.problem {
            let message = Untrusted(&problem.message).multiline();
            problems.push(match problem.line {
                Some(line) => {
                    Code::ScriptFails.error(format!("a run fails in line {line}: {message}")).with("line", line)
                }
                None => Code::ScriptFails.error(format!("a run fails: {message}")),
            });
        }
        let breach = self.report.policy.as_ref().and_then(|verdict| verdict.breach.as_deref());
        if let Some(breach) = breach {
            let refused =
                self.refusal.error(format!("the policy refuses a run's calls: {}", Untrusted(&breach).multiline()));
            let remedy = "Correct [policy] in the manifest, and publish";
            problems.push(match self.refuser {
                None => refused.remedy(Join::Line, remedy),
                Some(Refuser::Follower) => Refuser::Follower.tag(refused).remedy(Join::Line, remedy),
                Some(refuser) => refuser.tag(refused),
            });
        }
        if let Some(trial) = self.report.trial.as_ref().filter(|trial| trial.works == Some(false)) {
            let code = if breach.is_some() { Code::Reverts } else { self.refusal };
            problems.push(code.error(Untrusted(&trial.explanation).multiline()));
        }
        problems
    }

    /// The problems and the warnings, for JSON.
    pub(crate) fn diagnostics(&self) -> Vec<Diagnostic> {
        let broken =
            self.report.triggers.iter().filter(|trigger| trigger.is_broken).map(|trigger| trigger.as_warning());
        self.problems().into_iter().chain(self.warnings.iter().cloned()).chain(broken).collect()
    }
}
