//! Workflows that a curator maintains: `workflow curate` announces versions, `workflow curated` shows them, [`signing`]
//! builds the terms that an owner signs to follow them, and `following` reports the current and upcoming versions to
//! owners.

pub(crate) mod scan;
pub(crate) mod signing;

use alloy::primitives::{Address, B256, Bytes};
use ditto_chain::bindings::curators::Curators::Version;
use ditto_chain::{Rpc, RpcError};
use ditto_host::Untrusted;
use ditto_workflow::curated;

use crate::chain::block::Block;

/// All versions under a name.
pub(crate) async fn versions(
    rpc: &Rpc,
    registry: Address,
    curator: Address,
    name: B256,
    block: &Block,
) -> Result<Vec<Version>, RpcError> {
    let answer: Bytes = rpc.ask_for(curated::request(registry, (curator, name), block.hash)).await?;
    Ok(curated::versions(&answer))
}

/// A curator's name as text.
pub(crate) fn text(name: B256) -> String {
    let end = name.iter().rposition(|byte| *byte != 0).map_or(0, |last| last + 1);
    Untrusted(String::from_utf8_lossy(&name[..end])).to_string()
}

/// A name as the contract stores it; `None` if it is empty or longer than 32 bytes.
pub(crate) fn name(text: &str) -> Option<B256> {
    let fits = !text.is_empty() && text.len() <= 32 && !text.contains('\0');
    fits.then(|| B256::right_padding_from(text.as_bytes()))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_name_round_trips_unless_it_is_hostile() {
        assert_eq!(name("usdc vault").map(text), Some("usdc vault".into()));
        assert_eq!([name(""), name("a\0"), name(&"a".repeat(33))], [None; 3]);
        assert_eq!(text(B256::right_padding_from(b"\x1b[2Jx")), "\u{fffd}[2Jx");
        assert_eq!(text(B256::repeat_byte(b'a')).len(), 32);
    }
}
