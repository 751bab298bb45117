//! Tries an update for a published workflow: with its own account, arguments, policy and limits. `curate` shows the result to
//! the curator, and `status` and `watch` to the follower.

use anyhow::Context;
use ditto_evaluator::Code;
use ditto_protocol::task::WorkflowId;
use ditto_sandbox_api::outcome::Outcome as RunOutcome;
use ditto_workflow::curated::Follow;

use super::{Follower, Outcome, Update};
use crate::chain::block::Block;
use crate::chain::following::{self, Following, NEVER};
use crate::chain::inspect;
use crate::chain::network::Network;
use crate::chain::nodes::RpcFlag;
use crate::chain::published::{self, Registered};
use crate::dry_run::attempt;
use crate::dry_run::script_run::{ScriptResult, ScriptRun};
use crate::model::decoder::Decoder;
use crate::model::manifest::FollowedPolicy;
use crate::model::outcome::Attempt;

/// Refusals by a policy or a session's limits, which do not end by themselves.
const LASTING: [Code; 3] = [Code::Policy, Code::CallGas, Code::OutOfLimits];

/// Fills in the follower as far as it gets. `Ok(false)` if the workflow has ended, or follows somebody else.
pub(super) async fn try_update(
    network: &Network,
    update: &Update<'_>,
    id: WorkflowId,
    follower: &mut Follower,
) -> anyhow::Result<bool> {
    let Network { rpc, contracts, block, .. } = network;
    let found = published::read(network, id).await?;
    follower.account = Some(found.workflow.account);
    let terms = Follow::read(&following::content(rpc, contracts.registry, block, found.workflow.codeHash).await?);
    let Some(terms) = terms.filter(|terms| terms.curator == update.curator && terms.name == update.name) else {
        return Ok(false);
    };
    if !inspect::may_run(network, &found).await {
        return Ok(false);
    }
    follower.notice_seconds = Some(terms.notice);
    let (version, _) = Following::read(rpc, contracts.registry, &terms, block).await?;
    let version = version.context("none of the curator's versions is in force for it")?;
    follower.version = Some(version.number);
    if terms.notice >= NEVER {
        follower.outcome = Outcome::Pinned;
        return Ok(true);
    }

    let present = following::policies(rpc, contracts.registry, &terms, version, block).await?;
    let updated = FollowedPolicy { curator: update.policy.clone(), follower: terms.within };
    let tried = run(network, &found, &[], update.code, &updated).await?;
    // The remedies are for the follower, not for the curator.
    follower.problems = Vec::from_iter(tried.problems.iter().map(|problem| problem.message.clone()));
    follower.outcome = match judge(&tried) {
        Some(outcome) => outcome,
        None => {
            let code = following::content(rpc, contracts.registry, block, version.code).await?;
            compare(&tried, &run(network, &found, &[], &code, &present).await?)
        }
    };
    if let Some(refused) = refused_calls(update.code, &updated, &present)
        && follower.outcome < Outcome::Failing
    {
        follower.problems.push(refused);
        follower.outcome = Outcome::Unknown;
    }
    if follower.outcome == Outcome::Unknown {
        follower.problems.extend(uncertainty(&tried).map(str::to_owned));
    }
    Ok(true)
}

/// Tries the curator's version that is in force for a follower at a later time.
pub(crate) async fn preview(
    network: &Network,
    found: &Registered,
    time: u64,
    nodes: &[RpcFlag],
) -> anyhow::Result<Attempt> {
    let later = &Network { block: Block { timestamp: time, ..network.block }, ..network.clone() };
    let session = found.session.as_ref().context("it has no session")?;
    let updated = Registered { policy: published::policy_of(later, session.policyHash).await?, ..found.clone() };
    let policies = published::followed_policy(later, &updated).await?.context("the update's policy cannot be read")?;
    let code = published::code(later, &updated).await?;
    let mut attempt = run(later, found, nodes, &code, &policies).await?.attempt;
    if let Some(present) = published::followed_policy(network, found).await? {
        attempt.warnings.extend(refused_calls(&code, &policies, &present));
    }
    Ok(attempt)
}

/// Names the calls that an update newly allows, and the follower refuses. A later run may make calls that a dry run did not.
fn refused_calls(code: &[u8], updated: &FollowedPolicy, present: &FollowedPolicy) -> Option<String> {
    let rules = Vec::from_iter(updated.newly_refused(&present.curator));
    if rules.is_empty() {
        return None;
    }
    let mut decoder = Decoder::standard();
    decoder.learn_code(&String::from_utf8_lossy(code));
    Some(format!("its own policy refuses any run that makes the newly allowed {}", decoder.rules(&rules)))
}

async fn run(
    network: &Network,
    found: &Registered,
    nodes: &[RpcFlag],
    code: &[u8],
    followed: &FollowedPolicy,
) -> anyhow::Result<ScriptResult> {
    let found = Registered { policy: Some(followed.in_force()), ..found.clone() };
    let run = ScriptRun { network, nodes, found: &found, code, slot: None, owed: None };
    Box::pin(attempt::dry_run_with_policy(run, Some(followed.clone()))).await
}

/// Why a dry run may not predict the next run.
fn uncertainty(tried: &ScriptResult) -> Option<&'static str> {
    if tried.is_incomplete
        || matches!(tried.attempt.outcome, RunOutcome::ReadFailed | RunOutcome::TimedOut | RunOutcome::Crashed)
    {
        return Some("the dry run did not finish, which may be due to the endpoint or this machine");
    }
    (!tried.attempt.works && !tried.attempt.tells).then_some("it is not due, and may work when its trigger fires")
}

/// `None` if the update certainly fails.
fn judge(tried: &ScriptResult) -> Option<Outcome> {
    if tried.problems.iter().any(|problem| LASTING.contains(&problem.code)) {
        return None;
    }
    if uncertainty(tried).is_some() {
        return Some(Outcome::Unknown);
    }
    let is_idle = tried.attempt.outcome == RunOutcome::NothingToDo;
    tried.attempt.works.then_some(if is_idle { Outcome::Idle } else { Outcome::Works })
}

/// Decides whether a failure is the update's.
fn compare(update: &ScriptResult, present: &ScriptResult) -> Outcome {
    let is_old = |code: Code| present.problems.iter().any(|problem| problem.code == code);
    let added = Vec::from_iter(update.problems.iter().map(|problem| problem.code).filter(|code| !is_old(*code)));
    if LASTING.into_iter().any(is_old) {
        return Outcome::Failing;
    }
    if added.iter().any(|code| LASTING.contains(code)) {
        return Outcome::Stops;
    }
    match judge(present) {
        Some(Outcome::Unknown) => Outcome::Unknown,
        None if added.is_empty() => Outcome::Failing,
        _ => Outcome::Stops,
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::model::outcome::Attempt;

    fn attempted(codes: &[Code]) -> ScriptResult {
        let attempt = Attempt {
            block: 1,
            outcome: RunOutcome::Calls(Vec::new()),
            calls: Vec::new(),
            works: codes.is_empty(),
            problems: Vec::new(),
            tells: true,
            warnings: Vec::new(),
            watching: Vec::new(),
            has_broken_condition: false,
        };
        ScriptResult {
            attempt,
            problems: codes.iter().map(|code| code.error("")).collect(),
            warnings: Vec::new(),
            renews: false,
            spent: None,
            items: Vec::new(),
            has_begun: false,
            run_wei: None,
            gas: None,
            is_incomplete: false,
            is_empty: false,
        }
    }

    fn incomplete(codes: &[Code]) -> ScriptResult {
        ScriptResult { is_incomplete: true, ..attempted(codes) }
    }

    fn outcome(update: &ScriptResult, present: &ScriptResult) -> Outcome {
        judge(update).unwrap_or_else(|| compare(update, present))
    }

    #[test]
    fn only_a_new_failure_is_the_update_s() {
        let reverts = attempted(&[Code::Reverts]);
        assert_eq!(outcome(&attempted(&[]), &reverts), Outcome::Works);
        assert_eq!(outcome(&reverts, &attempted(&[])), Outcome::Stops);
        assert_eq!(outcome(&reverts, &reverts), Outcome::Failing);
        let refused = attempted(&[Code::Policy]);
        assert_eq!(outcome(&attempted(&[Code::Policy, Code::OutOfLimits]), &refused), Outcome::Failing);
        assert_eq!(outcome(&attempted(&[Code::Policy, Code::Reverts]), &reverts), Outcome::Stops);
    }

    #[test]
    fn a_failed_request_is_no_verdict_unless_the_policy_refuses() {
        assert_eq!(outcome(&incomplete(&[]), &attempted(&[])), Outcome::Unknown);
        assert_eq!(outcome(&incomplete(&[Code::ScriptFails]), &attempted(&[])), Outcome::Unknown);
        assert_eq!(outcome(&attempted(&[Code::Reverts]), &incomplete(&[])), Outcome::Unknown);
        assert_eq!(outcome(&incomplete(&[Code::Policy]), &incomplete(&[])), Outcome::Stops);
    }
}
