//! Finds out whether a workflow has not executed a message because of the message itself.

use anyhow::ensure;
use ditto_evaluator::Code;
use ditto_workflow::registry::REVERTS;

use crate::chain::history::Chains;
use crate::chain::inspect::WorkflowStatus;
use crate::chain::network::Network;
use crate::chain::{operator, published};
use crate::commands::feed::queue::{Failure, Period};
use crate::dry_run::attempt;
use crate::dry_run::script_run::ScriptRun;
use crate::status::standing;

/// The problems that another message may not have. All others, such as missing funds, make a message wait.
const OF_THE_MESSAGE: [Code; 8] = [
    Code::ScriptFails,
    Code::Reverts,
    Code::ReturnsFalse,
    Code::Policy,
    Code::OutOfLimits,
    Code::RunLimit,
    Code::CallGas,
    Code::TooLarge,
];

/// Tries the message that is the current value at the operator with this URL. An error says why it has to wait.
pub(super) async fn find(
    network: &Network,
    url: &str,
    status: &WorkflowStatus,
    period: &Period,
) -> anyhow::Result<Option<Failure>> {
    let found = &status.found;
    if let Some(last) = status.latest().filter(|last| last.due >= period.beginning())
        && status.reverts.in_a_row >= REVERTS
    {
        let reason = last.reason.as_deref().unwrap_or("no reason is known");
        return Ok(Some(Failure::Fails(format!("its operations revert on the chain: {reason}"))));
    }
    let hindrances = Vec::from_iter(standing::hindrances(network, status).await.iter().map(ToString::to_string));
    ensure!(hindrances.is_empty(), "{}", hindrances.join("; "));
    let Some(chains) = Chains::open(network, found).await? else { return Ok(None) };
    // Operators do not try such a value again, even if the script would act by now.
    let mut runs = operator::report(url, found.id).await?.runs;
    runs.retain(|run| chains.rules.schedule().start_seconds(run.slot) >= period.beginning());
    if runs.iter().any(|run| run.state == "nothing_to_do") {
        return Ok(Some(Failure::NothingToDo));
    }
    // Its other triggers may not have fired.
    let Some(owed) = chains.with_sources(&[]).await?.owed().await? else { return Ok(None) };
    let network = &Network { operator: Some(url.to_owned()), ..network.clone() };
    let code = published::code(network, found).await?;
    let run = ScriptRun { network, nodes: &[], found, code: &code, slot: None, owed: Some(owed) };
    let tried = attempt::for_assessment(run).await?;
    if tried.is_empty {
        return Ok(Some(Failure::NothingToDo));
    }
    if !tried.is_incomplete
        && !tried.renews
        && let Some(problem) = tried.problems.iter().find(|problem| OF_THE_MESSAGE.contains(&problem.code))
    {
        return Ok(Some(Failure::Fails(problem.to_string())));
    }
    ensure!(tried.problems.is_empty(), "{}", tried.attempt.problems.join("; "));
    Ok(None)
}
