//! Reads from a node's traces which storage slots the blocks between two pins wrote.

use alloy::eips::BlockNumHash;
use alloy::primitives::map::{HashMap, HashSet};
use alloy::primitives::{Address, B256, U256};
use serde::Deserialize;
use serde::de::IgnoredAny;
use serde_json::json;

use super::super::source::Source;
use crate::headers::Headers;
use crate::{Anchor, Request};

/// Most blocks that are traced for one step. After a longer gap, reloading costs the node less.
const MAX_BLOCKS: usize = 32;

/// One transaction in the answer of `prestateTracer` with `diffMode`.
#[derive(Deserialize)]
struct Traced {
    result: Diff,
}

/// A slot that was zero is only in `post`, and one that becomes zero only in `pre`.
#[derive(Deserialize)]
struct Diff {
    pre: HashMap<Address, AccountDiff>,
    post: HashMap<Address, AccountDiff>,
}

#[derive(Deserialize)]
struct AccountDiff {
    #[serde(default)]
    storage: HashMap<B256, IgnoredAny>,
}

/// The blocks after `from`, up to `to`; `None` after a reorganisation or a long gap.
pub(super) fn blocks_between(headers: &Headers, from: BlockNumHash, to: BlockNumHash) -> Option<Vec<B256>> {
    let (mut blocks, mut hash) = (Vec::new(), to.hash);
    while hash != from.hash {
        blocks.push(hash);
        hash = headers.get(hash).filter(|header| header.number > from.number && blocks.len() <= MAX_BLOCKS)?.parent;
    }
    Some(blocks)
}

/// The slots that these blocks wrote; `None` if no endpoint traces them.
pub(super) async fn written(source: &Source, blocks: &[B256]) -> Option<HashSet<(Address, U256)>> {
    let tracer = json!({ "tracer": "prestateTracer", "tracerConfig": { "diffMode": true, "disableCode": true } });
    let request =
        |hash: &B256| Request::new("debug_traceBlockByHash", &json!([hash, tracer])).anchored(Anchor::Hash(*hash));
    let requests: Vec<Request> = blocks.iter().map(request).collect();
    let mut slots = HashSet::default();
    for answer in source.ask_one(*blocks.first()?, &requests).await?.1 {
        for Traced { result } in serde_json::from_str::<Vec<Traced>>(answer.get()).ok()? {
            for (address, account) in result.pre.into_iter().chain(result.post) {
                slots.extend(account.storage.into_keys().map(|slot| (address, U256::from_be_bytes(slot.0))));
            }
        }
    }
    Some(slots)
}
