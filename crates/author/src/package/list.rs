//! An account's workflows, as `listWorkflows` returns them.

use alloy::primitives::Address;
use ditto_evaluator::internal::{Code, Diagnostic, Severity};
use ditto_workflow::registry::REVERTS;
use ditto_workflow::registry::options::for_script;
use serde::Deserialize;
use serde_json::{Value, json};

use super::wording::{for_dapp, sentence};
use crate::chain::grant::GrantStatus;
use crate::chain::network::Network;
use crate::chain::{index, inspect};
use crate::model::amount::Amount;
use crate::model::decoder::Decoder;
use crate::trial::health;

#[derive(Deserialize)]
pub(super) struct Listing {
    account: Address,
    /// Includes cancelled and replaced workflows.
    #[serde(default)]
    all: bool,
}

pub(super) async fn workflows(network: &Network, Listing { account, all }: Listing) -> anyhow::Result<Vec<Value>> {
    let (Network { rpc, contracts, block, first_block, .. }, known) = (network, Decoder::standard());
    let mut published = index::published(rpc, contracts.registry, block, *first_block, account).await?;
    published.retain(|publication| all || !publication.cancelled);
    let mut listed = Vec::new();
    for mut status in inspect::all(network, account, published, REVERTS, &known).await? {
        if let Some(health) = health::check(network, &mut status, &known).await {
            health::add_overdue(network, &mut status, &health.summary).await;
        }
        let diagnostics = for_dapp(status.diagnostics.clone());
        let is_hindrance =
            |found: &&Diagnostic| found.severity != Severity::Warning && found.code != Code::ScriptNotRun;
        let hindrances: Vec<String> = diagnostics.iter().filter(is_hindrance).map(sentence).collect();
        let (found, state) = (&status.found, status.state);
        let args = serde_json::from_str(&for_script(&String::from_utf8_lossy(&found.workflow.args)));
        listed.push(json!({
            "id": found.id,
            "name": Some(found.options().name).filter(|name| !name.is_empty()),
            "state": state,
            "successes": inspect::successes(network, &status).await?,
            "args": args.ok().filter(Value::is_object).unwrap_or_else(|| json!({})),
            "codeHash": found.workflow.codeHash,
            "sessionKey": found.workflow.sessionKey,
            "validAfter": found.window().0,
            "validUntil": found.window().1,
            "failing": status.is_failing(),
            "hindrances": hindrances,
            "diagnostics": diagnostics,
            "grant": status.grant.as_ref().map(grant),
        }));
    }
    Ok(listed)
}

fn grant(GrantStatus { state, wallet, token, left, grant, .. }: &GrantStatus) -> Value {
    json!({
        "state": state, "wallet": wallet, "token": token, "left": Amount(*left), "allowance": Amount(grant.allowance),
        "periodSeconds": grant.period_seconds,
    })
}
