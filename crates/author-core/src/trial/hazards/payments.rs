//! What the author of a `[payments]` list must know before publishing it.

use ditto_chain::Rpc;
use ditto_evaluator::internal::Code;

use crate::chain::block::Block;
use crate::model::erc20::decimalsCall;
use crate::model::manifest::Manifest;
use crate::trial::hazards::{Hazard, Severity};

/// Gives the list's size and total, and says that it becomes public.
pub(crate) fn publicity(manifest: &Manifest) -> Option<Hazard> {
    let summary = manifest.payments.as_ref()?.summary?;
    let problem = format!(
        "`payments`: {summary}. Publishing makes these addresses and amounts public for ever, but not the file's other \
         columns"
    );
    Some(Hazard::new(Severity::Warning, Code::ListIsPublic, problem))
}

/// Reports `decimals` that are not the token's.
pub(crate) async fn wrong_decimals(manifest: &Manifest, rpc: &Rpc, block: &Block) -> Option<String> {
    let summary = manifest.payments.as_ref()?.summary?;
    let actual = rpc.call(summary.token, &decimalsCall {}, block.hash).await.ok()?;
    (actual != summary.decimals).then(|| {
        format!("`payments.decimals` is {}, and the token has {actual}: every amount would be WRONG", summary.decimals)
    })
}
