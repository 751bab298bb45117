//! Finds published versions that equal the wanted one, but keep an earlier edition's SDK or rules. Only a new publication changes that.

use ditto_evaluator::Diagnostic;
use ditto_protocol::task::WorkflowId;

use crate::chain::network::Network;
use crate::chain::nodes::RpcFlag;
use crate::chain::{published, sdk};
use crate::model::project::Project;
use crate::model::urgency;
use crate::send::onchain::OnChain;
use crate::send::plan::{self, Target};
use crate::trial::assessment::ScriptRun;
use crate::trial::attempt;
use crate::trial::hazards::editions::is_about_call_gas;

/// The versions to publish again, and notes about the others. A version that works stays unless `requested`, because
/// results can differ between SDKs, and costs between rules.
pub(crate) async fn outdated(
    network: &Network,
    project: &Project,
    found: &OnChain,
    wanted: &Target,
    requested: bool,
) -> (Vec<WorkflowId>, Vec<String>) {
    let rules = network.block.rules;
    let mut renewed = Vec::new();
    let mut notes = Vec::new();
    let same = found.earlier.iter().filter(|old| plan::is_same(&old.workflow, &wanted.workflow));
    for id in same.map(|old| old.id) {
        let published = published::edition(network, id).await.unwrap_or(rules.edition_at(0));
        if rules.has_replaced_offers(published) {
            if requested {
                renewed.push(id);
                continue;
            }
            if project.manifest.tip.is_some() {
                let when = urgency::when_tipped(published, network.rpc.chain());
                notes.push(format!("workflow {id} offers its tip {when}: after `--renew`, every run offers it"));
            }
        }
        if project.declared.is_some() {
            continue;
        }
        match sdk::for_workflow(network, id).await {
            Ok(sdk) if sdk == sdk::for_edition(rules.edition) => {}
            Ok(sdk) if sdk::missing(&project.code, sdk).is_some() => renewed.push(id),
            _ if requested => renewed.push(id),
            sdk => {
                let runs = if sdk.is_ok() { "runs" } else { "may run" };
                notes.push(format!("workflow {id} {runs} with the SDK of an earlier edition: `--renew` publishes it again with the current one"));
            }
        }
    }
    (renewed, notes)
}

/// The warnings about the gas of a version that stays published, from a dry run under its own rules.
pub(crate) async fn call_gas(network: &Network, id: WorkflowId, nodes: &[RpcFlag]) -> anyhow::Result<Vec<Diagnostic>> {
    let found = published::find(network, id).await?;
    let code = published::code(network, &found).await?;
    let run = ScriptRun { network, nodes, found: &found, code: &code, slot: None, owed: None };
    let mut warnings = attempt::for_assessment(run).await?.warnings;
    warnings.retain(is_about_call_gas);
    Ok(warnings)
}
