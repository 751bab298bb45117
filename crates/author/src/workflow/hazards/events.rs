//! Compares event triggers with the logs that contracts really emit.

use std::collections::BTreeMap;
use std::sync::Arc;

use ditto_chain::Rpc;
use ditto_workflow::registry::triggers::Trigger;

use crate::workflow::decoder::Decoder;
use crate::workflow::manifest::Manifest;
use crate::workflow::nodes::Block;
use crate::workflow::units::counted;
use crate::workflow::{holding, publication};

/// Finds signatures that mark other parameters as `indexed` than the contract does. The topic is the same, so the
/// trigger may fire, but no event can be decoded.
pub(crate) async fn of(
    manifest: &Manifest,
    chains: &BTreeMap<u64, Arc<Rpc>>,
    blocks: &BTreeMap<u64, Block>,
) -> Vec<String> {
    let mut written = Decoder::default();
    written.learn_triggers(manifest);
    let mut warnings = Vec::new();
    for trigger in publication::triggers(manifest).unwrap_or_default() {
        let Ok(Trigger::Event(event)) = Trigger::parse(trigger.kind, &trigger.data) else { continue };
        let Some((rpc, block)) = chains.get(&event.chain_id).zip(blocks.get(&event.chain_id)) else { continue };
        // A published trigger has no signature text that could be wrong.
        let Some(name) = written.event(event.signature) else { continue };
        let declared = written.indexed(event.signature).len();
        if let Some(actual) = holding::indexed(rpc, block, &event).await.filter(|actual| *actual != declared) {
            warnings.push(format!(
                "{name}: the signature marks {} as `indexed`, and the contract's events have {actual}, so they can be \
                 neither filtered nor decoded. Copy the signature from the contract's source",
                counted(declared, "parameter")
            ));
        }
    }
    warnings
}
