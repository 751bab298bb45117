//! Reads from access lists or traces which storage slots the blocks between two pins wrote.
//!
//! The access list is preferred, because it can be verified against the header. The mirror stops using a method that
//! fails, for more blocks after repeated failures. It reloads everything if neither method works, and after a
//! reorganisation.

use alloy::eips::BlockNumHash;
use alloy::eips::eip7928::{AccountChanges, compute_block_access_list_hash};
use alloy::primitives::map::{HashMap, HashSet};
use alloy::primitives::{Address, B256, U256};
use serde::Deserialize;
use serde::de::IgnoredAny;
use serde_json::json;
use serde_json::value::RawValue;

use super::super::source::{LoadError, Source};
use crate::wire::headers::Headers;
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
    let mut blocks = Vec::new();
    let mut hash = to.hash;
    while hash != from.hash {
        blocks.push(hash);
        hash = headers.get(hash).filter(|header| header.number > from.number && blocks.len() <= MAX_BLOCKS)?.parent;
    }
    Some(blocks)
}

/// The slots that these blocks wrote. Fails unless an endpoint returns access lists (EIP-7928) with these hashes.
pub(super) async fn from_access_lists(
    source: &Source,
    blocks: &[B256],
    hashes: &[B256],
) -> Result<HashSet<(Address, U256)>, LoadError> {
    let request = |hash: &B256| Request::new("eth_getBlockAccessList", &json!([hash])).anchored(Anchor::Hash(*hash));
    let requests: Vec<Request> = blocks.iter().map(request).collect();
    let mut slots = HashSet::default();
    for (answer, hash) in ask(source, blocks, &requests).await?.iter().zip(hashes) {
        slots.extend(writes(answer.get(), *hash).ok_or(LoadError::Malformed)?);
    }
    Ok(slots)
}

/// One endpoint's answers to requests about these blocks, of which the first is the newest.
async fn ask(source: &Source, blocks: &[B256], requests: &[Request]) -> Result<Vec<Box<RawValue>>, LoadError> {
    let newest = *blocks.first().ok_or(LoadError::NoResult)?;
    let (_, answers) = source.ask_one(newest, requests).await?;
    Ok(answers)
}

/// The written slots in an access list; `None` if it does not have this hash.
fn writes(json: &str, hash: B256) -> Option<Vec<(Address, U256)>> {
    let list: Vec<AccountChanges> = serde_json::from_str(json).ok()?;
    let slots =
        list.iter().flat_map(|account| account.storage_changes.iter().map(|change| (account.address, change.slot)));
    (compute_block_access_list_hash(&list) == hash).then(|| slots.collect())
}

/// The slots that these blocks wrote. Fails if no endpoint traces them.
pub(super) async fn from_traces(source: &Source, blocks: &[B256]) -> Result<HashSet<(Address, U256)>, LoadError> {
    let tracer = json!({ "tracer": "prestateTracer", "tracerConfig": { "diffMode": true, "disableCode": true } });
    let request =
        |hash: &B256| Request::new("debug_traceBlockByHash", &json!([hash, tracer])).anchored(Anchor::Hash(*hash));
    let requests: Vec<Request> = blocks.iter().map(request).collect();
    let mut slots = HashSet::default();
    for answer in ask(source, blocks, &requests).await? {
        let traces: Vec<Traced> = serde_json::from_str(answer.get()).map_err(|_| LoadError::Malformed)?;
        for Traced { result } in traces {
            for (address, account) in result.pre.into_iter().chain(result.post) {
                slots.extend(account.storage.into_keys().map(|slot| (address, U256::from_be_bytes(slot.0))));
            }
        }
    }
    Ok(slots)
}

#[cfg(test)]
mod tests {
    use alloy::primitives::{hex, keccak256};

    use super::*;

    #[test]
    fn an_access_list_counts_only_if_it_has_its_hash() {
        let (address, word) = (Address::repeat_byte(0xaa), B256::with_last_byte);
        // The format of ethereum/execution-apis, and the encoding of EIP-7928.
        let mut list = json!([{
            "address": address,
            "storageChanges": [{ "key": word(3), "changes": [{ "index": "0x1", "value": word(0) }] }],
            "storageReads": [word(4)],
            "balanceChanges": [{ "index": "0x1", "value": "0x5" }],
            "nonceChanges": [{ "index": "0x1", "value": "0x6" }],
            "codeChanges": [{ "index": "0x1", "code": "0x07" }],
        }]);
        let changes = hex!("c6c503c3c20180" "c104" "c3c20105" "c3c20106" "c3c20107");
        let hash = keccak256([&hex!("ebea94")[..], &address[..], &changes].concat());
        assert_eq!(writes(&list.to_string(), hash), Some(vec![(address, U256::from(3))]));
        list[0]["storageChanges"] = json!([]);
        for wrong in [list, json!([]), json!("0xc0")] {
            assert_eq!(writes(&wrong.to_string(), hash), None);
        }
    }
}
