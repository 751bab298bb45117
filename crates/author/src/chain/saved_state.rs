//! A workflow's state in the authors' commands.

use alloy::primitives::{Address, B256, Bytes};
use anyhow::{Context, bail, ensure};
use ditto_chain::bindings::registry::WorkflowRegistry::stateOfCall;
use ditto_chain::{Rpc, RpcError};
use ditto_host::Untrusted;
use ditto_sandbox_api::outcome::Outcome;
use ditto_workflow::state::{MAX_STATE, Store};
use serde::Serialize;
use serde_json::{Map, Value};

use crate::model::manifest::{Manifest, ManifestError};

/// A placeholder for runs without a network. Their call to it is removed from the outcome.
const NO_STORE: Store = Store { registry: Address::ZERO, session_key: Address::ZERO };

/// The state around a run, as the stored JSON text; `None` if there is none.
#[derive(Clone, Debug, Serialize)]
pub(crate) struct StateChange {
    pub before: Option<String>,
    pub after: Option<String>,
    /// Whether saving it is all that the run does.
    pub only_saves: bool,
}

impl StateChange {
    /// Finds the change in a run's outcome. Without a network, it also removes the call that saves the state.
    pub(crate) fn extract(manifest: &Manifest, before: &Bytes, outcome: &mut Outcome) -> Self {
        let mut after = text(before);
        let mut only_saves = false;
        if let Outcome::Calls(calls) = outcome
            && let (own, Some(saved)) = manifest.store().unwrap_or(NO_STORE).split(calls)
        {
            after = text(&saved);
            only_saves = own.is_empty();
            if manifest.store().is_none() {
                *outcome = if only_saves { Outcome::NothingToDo } else { Outcome::Calls(own.to_vec()) };
            }
        }
        Self { before: text(before), after, only_saves }
    }

    pub(crate) fn in_words(&self) -> String {
        let [before, after] = [&self.before, &self.after].map(|state| state.as_deref().unwrap_or("none"));
        if before == after { format!("{before}, unchanged") } else { format!("{before} becomes {after}") }
    }
}

/// Reads an account's saved state.
pub(crate) async fn read(rpc: &Rpc, block: B256, account: Address, store: Store) -> anyhow::Result<Bytes> {
    match rpc.call(store.registry, &stateOfCall { account, sessionKey: store.session_key }, block).await {
        Err(RpcError::Reverted(_)) => bail!(ManifestError::new(
            "state",
            format!(
                "this network's registry {} is of an earlier deployment, which cannot store state. Remove the key and \
             keep the value in a contract, or publish on a newer deployment",
                store.registry
            )
        )),
        read => read.context("cannot read the saved state"),
    }
}

/// The state with which a run begins: that of `--state`, or the saved one. `None` if the workflow keeps none.
pub(crate) async fn initial(
    manifest: &Manifest,
    flag: Option<&str>,
    rpc: &Rpc,
    block: B256,
) -> anyhow::Result<Option<Bytes>> {
    ensure!(manifest.state || flag.is_none(), "--state: write `state = true` at the top of workflow.toml");
    let saved = match manifest.store() {
        Some(store) => read(rpc, block, manifest.account.unwrap_or_default(), store).await?,
        None => Bytes::new(),
    };
    Ok(flag.map(parse).transpose()?.or(manifest.state.then_some(saved)))
}

/// The state's entry in a sandbox job's additions. With `given`, the run does not read its state from the chain.
pub(crate) fn additions(manifest: &Manifest, given: Option<Bytes>) -> Map<String, Value> {
    let (store, given) = match manifest.store() {
        Some(store) => (store, given),
        None => (NO_STORE, Some(given.unwrap_or_default())),
    };
    manifest.state.then(|| store.addition(manifest.target_chain, given.as_ref())).into_iter().collect()
}

/// The value of `--state` as it would be stored.
pub(crate) fn parse(flag: &str) -> anyhow::Result<Bytes> {
    let mut value: Value = serde_json::from_str(flag.trim_start_matches('\u{feff}'))
        .context(r#"--state: write JSON, with bigints in quotes, such as '{"high": "2000n"}'"#)?;
    value.sort_all_objects();
    let json = if value.is_null() { String::new() } else { value.to_string() };
    ensure!(json.len() <= MAX_STATE, "--state: it has {} bytes, and at most {MAX_STATE} can be saved", json.len());
    Ok(json.into_bytes().into())
}

/// A state for display. Its account can store any bytes, which must not control a terminal.
pub(crate) fn text(state: &[u8]) -> Option<String> {
    (!state.is_empty()).then(|| Untrusted(String::from_utf8_lossy(state)).to_string())
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;

    #[test]
    fn the_flag_is_read_as_the_sdk_would_store_it() {
        assert_eq!(text(&parse("\u{feff}{ \"b\": \"5n\", \"a\": 1 }\r\n").unwrap()).unwrap(), r#"{"a":1,"b":"5n"}"#);
        assert_eq!(text(&parse("null").unwrap()), None);
        assert!(parse("{ high: 5n }").unwrap_err().to_string().contains("bigints in quotes"));
        assert!(parse(&format!("\"{}\"", "x".repeat(255))).unwrap_err().to_string().contains("257 bytes"));
    }
}
