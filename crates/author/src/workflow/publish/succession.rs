//! What a new version inherits from those that it replaces: their successes, the open run and the waiting events.

use anyhow::Context;
use ditto_chain::bindings::registry::WorkflowRegistry;
use ditto_protocol::task::WorkflowId;
use ditto_workflow::registry::Workflow;
use ditto_workflow::registry::options::{Successes, Takeover};

use super::onchain::Earlier;
use crate::workflow::decoder::Decoder;
use crate::workflow::units::date;
use crate::workflow::watch::network::Network;
use crate::workflow::watch::state::State;
use crate::workflow::watch::{inspect, overdue, published, recent};

/// The new version's option `takes_over`, and a warning about the run that the old version still owes.
pub(crate) async fn takeover(
    network: &Network,
    old: &Earlier,
    new: &WorkflowRegistry::Workflow,
    known: &Decoder,
) -> anyhow::Result<(Option<Takeover>, Option<String>)> {
    let id = old.id;
    let Some(pace) = network.pace() else {
        return Ok((
            None,
            Some(format!("without [network] in workflow.toml, any run that workflow {id} still owes is dropped")),
        ));
    };
    let found = published::surrounded(network, id, old.workflow.clone(), false, None).await?;
    let status = inspect::at(network, found, 1, known).await?;
    if status.state.is_over() || status.state == State::Waiting {
        return Ok((None, None));
    }
    // Operators know the real time, and reach back no further.
    let published_at = recent::published(network, &status.found).await.unwrap_or_default();
    let (now, supported) = (network.block.timestamp, network.block.rules.edition.rules().takeovers);
    let old = Workflow::new(id, old.workflow.clone(), published_at);
    let takeover = Workflow::new(0, new.clone(), now).takeover_from(&old, &pace, now).filter(|_| supported);
    let warning = overdue::open_run(network, &status, published_at).await.map(|due| {
let owed = match old.events().next() {
Some(_) => format!("the events that wait for workflow {id} (the last at {})", date(due)),
None => format!("the open run of workflow {id} (due at {})", date(due)),
};
let reason = if supported { "its triggers differ, or it has `overlap`" } else { "the network is not in its third edition" };
match takeover {
Some(_) => format!("the new version takes over {owed}, and acts within a few slots. To prevent that, `workflow cancel {id}` first"),
None => format!(
                "this edit drops {owed}, because {reason}. Make up for it with `workflow account send`, or with a \
                 workflow that has `count = 1`"),
}
});
    Ok((takeover, warning))
}

/// The successes of a version and of all before it. They are carried as a sum once the list of versions is full.
pub(crate) async fn successes_until(network: &Network, id: WorkflowId, known: &Decoder) -> anyhow::Result<Successes> {
    let status = inspect::one(network, id, 0, known)
        .await
        .with_context(|| format!("cannot count the executions of workflow {id}"))?;
    let last = network.schedule.zip(status.last_success()).map_or(0, |(schedule, slot)| schedule.start_seconds(slot));
    Ok(Successes { count: status.counted(), last })
}
