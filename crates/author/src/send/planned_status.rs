//! The status of a workflow that is only planned.

use anyhow::Context;

use crate::chain::inspect::{self, WorkflowStatus};
use crate::chain::published::Registered;
use crate::send::onchain::OnChain;
use crate::send::plan::{Inputs, Plan};

/// The planned workflow with the executions that it inherits, and without its session.
pub(super) async fn read(inputs: Inputs<'_>, plan: &Plan) -> anyhow::Result<WorkflowStatus> {
    let Inputs { network, found, decoder, .. } = inputs;
    let unchanged = found.earlier.iter().find(|earlier| Some(earlier.id) == plan.published);
    let (id, workflow) = match unchanged {
        Some(same) => (same.id, same.workflow.clone()),
        // A new workflow has no id yet, and no workflow has id 0.
        None => (0, plan.publishes.clone().context("the plan has no workflow")?),
    };
    let OnChain { deposit, balance, .. } = *found;
    let new = Registered {
        id,
        workflow,
        cancelled: false,
        published_at: 0,
        session: None,
        policy: None,
        deposit,
        balance,
        paymaster: None,
    };
    Box::pin(inspect::at(network, new, 0, decoder)).await
}
