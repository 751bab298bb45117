//! Compares event triggers with the logs that contracts really emit.

use std::collections::BTreeMap;
use std::sync::Arc;

use ditto_chain::Rpc;
use ditto_host::counted;

use crate::chain::block::Block;
use crate::chain::holding;
use crate::model::decoder::Decoder;
use crate::model::manifest::Manifest;
use crate::model::publication;

/// Finds signatures that mark other parameters as `indexed` than the contract does. The topic is the same, so the
/// trigger may fire, but no event can be decoded.
pub(crate) async fn check_signatures(
    manifest: &Manifest,
    chains: &BTreeMap<u64, Arc<Rpc>>,
    blocks: &BTreeMap<u64, Block>,
) -> Vec<String> {
    let mut written = Decoder::default();
    written.learn_triggers(manifest);
    let mut warnings = Vec::new();
    for event in publication::event_filters(manifest) {
        let Some((rpc, block)) = chains.get(&event.chain_id).zip(blocks.get(&event.chain_id)) else { continue };
        // A published trigger has no signature text that could be wrong.
        let Some(name) = written.event(event.signature) else { continue };
        let declared = written.indexed(event.signature).len();
        // The result is only a warning, so an endpoint that returns no logs must not stop the command.
        if let Ok(Some(actual)) = holding::indexed(rpc, block, &event).await
            && actual != declared
        {
            warnings.push(format!(
                "{name}: the signature marks {} as `indexed`, and the contract's events have {actual}, so they can be \
                 neither filtered nor decoded. Copy the signature from the contract's source",
                counted(declared, "parameter")
            ));
        }
    }
    warnings
}
