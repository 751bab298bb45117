//! Finds published versions that equal the wanted one, but run with an older SDK. Only a new publication changes that.

use ditto_protocol::task::WorkflowId;

use crate::chain::network::Network;
use crate::chain::sdk;
use crate::model::project::Project;
use crate::send::onchain::OnChain;
use crate::send::plan::{self, Target};

/// The versions to publish again, and notes about the others. Code that works keeps its SDK unless `requested`, because
/// results can differ between SDKs.
pub(crate) async fn outdated(
    network: &Network,
    project: &Project,
    found: &OnChain,
    wanted: &Target,
    requested: bool,
) -> (Vec<WorkflowId>, Vec<String>) {
    let (mut renewed, mut notes) = (Vec::new(), Vec::new());
    let same =
        found.earlier.iter().filter(|old| project.declared.is_none() && plan::is_same(&old.workflow, &wanted.workflow));
    for id in same.map(|old| old.id) {
        match sdk::of_workflow(network, id).await {
            Some(sdk) if sdk == sdk::of(network.block.rules.edition) => {}
            Some(sdk) if sdk::missing(&project.code, sdk).is_some() => renewed.push(id),
            _ if requested => renewed.push(id),
            sdk => {
                let runs = if sdk.is_some() { "runs" } else { "may run" };
                notes.push(format!("workflow {id} {runs} with the SDK of an earlier edition: `--renew` publishes it again with the current one"));
            }
        }
    }
    (renewed, notes)
}
