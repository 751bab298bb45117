//! When a planned workflow runs first. Earlier versions, a pause and its grant can all delay that.

use ditto_workflow::registry::due_slots::Done;

use crate::chain::grant::{self, GrantState, GrantStatus};
use crate::chain::inspect::WorkflowStatus;
use crate::chain::network::Network;
use crate::model::due;
use crate::model::session::Opening;
use crate::model::state::State;
use crate::model::units::date;
use crate::send::plan::{FirstRun, Inputs, Plan};

const AFTER_GRANT: &str = "needs a new permission from the wallet, because this one ends before it";

impl FirstRun {
    /// `status` is that of the planned workflow. If it could not be read, the text says why.
    pub(crate) async fn estimate(inputs: Inputs<'_>, plan: &Plan, status: &anyhow::Result<WorkflowStatus>) -> Self {
        let Inputs { network, found, .. } = inputs;
        let undated = |text: &str| Self { at: None, text: text.to_owned() };
        let now = network.block.timestamp;
        let status = match status {
            Ok(status) => status,
            Err(error) => {
                return undated(&format!(
                    "has an unknown date, because the endpoint does not return earlier runs ({error:#})"
                ));
            }
        };
        if matches!(status.state, State::Done | State::Expired) {
            return undated("never comes: the workflow has ended");
        }
        let resumes = match found.session.as_ref().map(|session| Opening::of(session, now)) {
            Some(Opening::Paused(None)) => return undated("waits until you resume the workflow"),
            Some(Opening::Paused(Some(end))) => end,
            _ => 0,
        };
        // The date is an estimate, so a grant that cannot be read counts as ready.
        let grant = grant_status(network, plan).await.unwrap_or_default();
        let ready = now.max(resumes).max(grant.as_ref().and_then(|grant| grant_ready(grant, now)).unwrap_or_default());
        let outlives_grant = |time: u64| grant.as_ref().is_some_and(|grant| has_ended(grant, time));
        if outlives_grant(ready) {
            return undated(AFTER_GRANT);
        }
        let mut workflow = status.found.for_operators();
        if plan.publishes.is_some() {
            workflow.published_at = now;
        }
        if status.unfinished.is_some() && (plan.publishes.is_none() || workflow.takeover().is_some()) {
            return undated("is the one in progress, which this version continues");
        }
        // A run that is due somewhat earlier is retried until then.
        let from = now.max(ready.saturating_sub(status.found.options().late_hours * 3_600));
        let done = Done { successes: status.counted(), last: status.last_success() };
        let last = network.schedule.zip(done.last).map(|(schedule, slot)| schedule.start_seconds(slot));
        let rested = due::interval_end(&workflow, last);
        let cause =
            if rested > now { ", because the interval since an earlier version's run still counts" } else { "" };
        let Some(next) = due::next_published(&workflow, network.pace(), done, from, 1) else {
            let earliest = date(ready.max(rested).max(workflow.valid_after));
            return undated(&format!("comes when its triggers hold, from {earliest} on{cause}"));
        };
        let Some((_, start)) = next.first() else { return undated("is not due in the foreseeable future") };
        let dates = status.found.due_dates();
        let at = dates.seconds(start.timestamp().max(ready.try_into().unwrap_or(i64::MAX)));
        if outlives_grant(at) {
            return undated(AFTER_GRANT);
        }
        Self { at: Some(at), text: format!("is due at {}{cause}", dates.in_words(at.cast_signed())) }
    }
}

/// The state of the grant that the workflow redeems, if it has one.
async fn grant_status(network: &Network, plan: &Plan) -> anyhow::Result<Option<GrantStatus>> {
    let redeemed = grant::in_arguments(&plan.wanted.workflow).or_else(|| grant::in_steps(&plan.wanted.code));
    let Some((grant, amount)) = redeemed else { return Ok(None) };
    Ok(Some(GrantStatus::read(&network.rpc, network.block.hash, grant, amount).await?))
}

/// When the grant can pay for a run, if it cannot now.
fn grant_ready(status: &GrantStatus, now: u64) -> Option<u64> {
    match status.state {
        GrantState::Exhausted => status.grant.renewal(now),
        _ => Some(status.grant.start()),
    }
}

fn has_ended(status: &GrantStatus, time: u64) -> bool {
    let is_expired = status.grant.expiry().is_some_and(|end| end <= time);
    is_expired || matches!(status.state, GrantState::Revoked | GrantState::Expired | GrantState::Spent)
}
