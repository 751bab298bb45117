//! Finds the run that an edit could lose.

use ditto_evaluator::Diagnostic;

use super::Scope;
use super::due_run::DueRun;
use super::script::Work;
use crate::chain::inspect::WorkflowStatus;
use crate::chain::published;
use crate::dry_run::script_run::ScriptRun;

/// The due time of a run that operators still attempt, and that an edit could lose. It is assumed to act if that is unknown.
pub(crate) async fn open_run(scope: &Scope<'_>, status: &WorkflowStatus) -> Result<Option<u64>, Box<Diagnostic>> {
    let Scope { network, nodes, script, .. } = *scope;
    let found = &status.found;
    let workflow = found.for_operators();
    // A condition that holds is not lost in an edit.
    if !workflow.is_scheduled() && !workflow.has_events() {
        return Ok(None);
    }
    let due = Box::pin(DueRun::read(&Scope { patience: 0, ..*scope }, status))
        .await
        .map_err(|failed| Box::new(failed.diagnostic()))?;
    let Some(mut due) = due.filter(|due| due.is_open) else { return Ok(None) };
    // If the code cannot be read or run, the run counts as open: a needless warning is better than a lost run.
    if let Some(run) = script
        && !network.chains.is_empty()
        && let Ok(code) = published::code(network, found).await
    {
        let input = ScriptRun { network, nodes, found, code: &code, slot: None, owed: due.work.clone() };
        if let Ok(present) = run(input.clone()).await {
            // A new version attempts the waiting events again, whatever the old one has found.
            let is_idle = if due.work.is_some() && !workflow.is_scheduled() {
                !present.acts()
            } else {
                matches!(input.work(run, &mut due, &present).await, Ok(Work::NoCalls | Work::Closed))
            };
            if is_idle {
                return Ok(None);
            }
        }
    }
    Ok(Some(due.since))
}
