//! A process-wide cache of recent block headers, so that each is fetched once.
//!
//! A header is cached only if it matches its hash, so a dishonest node cannot poison the cache. Lookups by number
//! follow parent hashes from a later block, because a block's ancestors never change.
//!
//! A header's logs bloom rules out contracts and events, so many log searches need no request. It also shows
//! when an answer may be missing logs.

use std::collections::{BTreeMap, HashMap, VecDeque};
use std::sync::Arc;

use alloy::eips::BlockNumHash;
use alloy::primitives::{B256, Bloom};
use alloy::rpc::types::Header;
use parking_lot::Mutex;
use serde::Deserialize;
use serde_json::value::{RawValue, to_raw_value};

use crate::wire::jsonrpc::block_hash;
use crate::{Anchor, LogFilter, Request};

/// Cache capacity, about 2 MB: several times the number of tracked heads.
const CAPACITY: usize = 1_024;

/// A block's header.
#[derive(Debug)]
pub(crate) struct CachedHeader {
    pub hash: B256,
    pub number: u64,
    pub parent: B256,
    pub state_root: B256,
    /// Since Amsterdam (EIP-7928).
    pub access_list_hash: Option<B256>,
    /// The node's answer, without transactions.
    pub json: Box<RawValue>,
    bloom: Bloom,
    /// Whether the bloom is known to be that of all the block's logs.
    is_exact: bool,
}

/// The logs bloom of a block.
#[derive(Debug)]
pub(crate) struct BlockBloom {
    pub block: BlockNumHash,
    pub bloom: Bloom,
    /// Whether it is known to be the bloom of all the block's logs.
    pub is_exact: bool,
}

impl CachedHeader {
    /// Reads a node's answer. `None` if the block does not have this hash.
    fn read(chain: u64, json: &RawValue) -> Option<(B256, Self)> {
        let header: Header = serde_json::from_str(json.get()).ok()?;
        let Header { hash, inner, .. } = header;
        if inner.hash_slow() != hash {
            return None;
        }
        let mut fields: BTreeMap<&str, &RawValue> = serde_json::from_str(json.get()).ok()?;
        fields.retain(|name, _| !matches!(*name, "transactions" | "withdrawals" | "uncles"));
        // A fork may abolish the bloom (EIP-7668): then it is empty in all blocks, and not only in those without logs.
        let has_full_blooms = ditto_protocol::Chain::by_id(chain).is_some_and(|chain| chain.has_full_blooms);
        let is_exact = has_full_blooms && (inner.gas_used == 0 || !inner.logs_bloom.is_zero());
        let header = Self {
            hash,
            number: inner.number,
            parent: inner.parent_hash,
            state_root: inner.state_root,
            access_list_hash: inner.block_access_list_hash,
            json: to_raw_value(&fields).ok()?,
            bloom: inner.logs_bloom,
            is_exact,
        };
        Some((hash, header))
    }

    /// Whether the block may have logs that match the filter.
    fn may_have(&self, filter: &LogFilter) -> bool {
        !self.is_exact || filter.may_match(&self.bloom)
    }
}

/// The known headers of one chain.
#[derive(Debug)]
pub(crate) struct Headers {
    chain: u64,
    cache: Mutex<Cache>,
}

#[derive(Debug, Default)]
struct Cache {
    by_hash: HashMap<B256, Arc<CachedHeader>>,
    /// The oldest first.
    order: VecDeque<B256>,
}

impl Headers {
    pub(crate) fn new(chain: u64) -> Self {
        Self { chain, cache: Mutex::default() }
    }

    /// Caches a header that a node returned.
    pub(crate) fn insert(&self, block: &RawValue) {
        // The head is asked for more often than it changes.
        if block_hash(block).is_none_or(|hash| self.cache.lock().by_hash.contains_key(&hash)) {
            return;
        }
        let Some((hash, header)) = CachedHeader::read(self.chain, block) else { return };
        let mut cache = self.cache.lock();
        if cache.by_hash.insert(hash, Arc::new(header)).is_none() {
            cache.order.push_back(hash);
        }
        while cache.order.len() > CAPACITY {
            if let Some(oldest) = cache.order.pop_front() {
                cache.by_hash.remove(&oldest);
            }
        }
    }

    /// The header of the block with this hash.
    pub(crate) fn get(&self, hash: B256) -> Option<Arc<CachedHeader>> {
        self.cache.lock().by_hash.get(&hash).cloned()
    }

    /// Answers a request for a block without transactions, by hash or as an ancestor of a known block.
    pub(crate) fn answer(&self, request: &Request) -> Option<Box<RawValue>> {
        Some(self.find(request)?.json.clone())
    }

    /// The header that such a request asks for.
    pub(crate) fn find(&self, request: &Request) -> Option<Arc<CachedHeader>> {
        #[derive(Deserialize)]
        struct Number(#[serde(with = "alloy::serde::quantity")] u64);
        let header = match request.method {
            "eth_getBlockByHash" => {
                let (hash, false) = serde_json::from_str(&request.params).ok()? else { return None };
                self.get(hash)?
            }
            "eth_getBlockByNumber" => {
                let Anchor::Chain(anchor) = request.anchor else { return None };
                let (Number(number), false) = serde_json::from_str(&request.params).ok()? else { return None };
                self.ancestry(anchor, number).pop().filter(|header| header.number == number)?
            }
            _ => return None,
        };
        Some(header)
    }

    /// Whether a block is an ancestor of another one; `None` if that is not known.
    pub(crate) fn descends(&self, block: BlockNumHash, from: BlockNumHash) -> Option<bool> {
        if from.number >= block.number {
            return Some(from == block);
        }
        let child = self.ancestry(block, from.number + 1).pop().filter(|child| child.number == from.number + 1)?;
        Some(child.parent == from.hash)
    }

    /// The filter without the blocks at both ends of its range that have no such logs; `None` if no block has any. The
    /// range ends at the anchor or before.
    pub(crate) fn narrow(&self, anchor: BlockNumHash, filter: &LogFilter) -> Option<LogFilter> {
        let ancestry = self.ancestry(anchor, filter.from);
        let may_have =
            ancestry.iter().skip_while(|header| header.number > filter.to).map(|header| header.may_have(filter));
        let may_have: Vec<bool> = may_have.collect();
        let mut from = filter.from;
        let mut to = filter.to;
        // The ancestry begins at the anchor. Without the anchor's header it is empty.
        let empty = may_have.iter().take_while(|may| !**may).count() as u64;
        if empty > to - from.min(to) {
            return None;
        }
        to -= empty;
        if ancestry.last().is_some_and(|first| first.number == from) {
            from += may_have.iter().rev().take_while(|may| !**may).count() as u64;
        }
        Some(LogFilter { from, to, ..filter.clone() })
    }

    /// The blooms of the anchor and its known ancestors down to this number, the newest first. A chain without blooms
    /// may fill them with ones; those are left out.
    pub(crate) fn blooms(&self, anchor: BlockNumHash, until: u64) -> Vec<BlockBloom> {
        let mut hash = anchor.hash;
        let bloom = |header: Arc<CachedHeader>| {
            let block = BlockNumHash { number: header.number, hash: std::mem::replace(&mut hash, header.parent) };
            let is_useful = header.is_exact || header.bloom != Bloom::repeat_byte(u8::MAX);
            is_useful.then_some(BlockBloom { block, bloom: header.bloom, is_exact: header.is_exact })
        };
        self.ancestry(anchor, until).into_iter().filter_map(bloom).collect()
    }

    /// A block and its known ancestors, down to this number or to the first one that is not known.
    fn ancestry(&self, block: BlockNumHash, until: u64) -> Vec<Arc<CachedHeader>> {
        let cache = self.cache.lock();
        let next =
            |header: &&Arc<CachedHeader>| if header.number > until { cache.by_hash.get(&header.parent) } else { None };
        let first =
            cache.by_hash.get(&block.hash).filter(|header| header.number == block.number && until <= block.number);
        std::iter::successors(first, next).cloned().collect()
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use alloy::consensus::Header as Inner;
    use alloy::primitives::{Address, Log, LogData};
    use serde_json::{Value, json};

    use super::*;

    const CONTRACT: Address = Address::repeat_byte(1);
    const TOPIC: B256 = B256::repeat_byte(2);

    /// A chain of blocks as a node returns them; those with these numbers have a log.
    fn chain(length: u64, fork: u8, with_logs: &[u64]) -> Vec<(BlockNumHash, Box<RawValue>)> {
        let mut parent = B256::ZERO;
        let block = |number: u64| {
            let mut sealed = Inner { number, parent_hash: parent, gas_used: 1, ..Inner::default() };
            sealed.extra_data = vec![fork].into();
            let other = Log { address: Address::ZERO, data: LogData::default() };
            sealed.logs_bloom.accrue_log(&other);
            if with_logs.contains(&number) {
                sealed.logs_bloom.accrue_log(&Log::new_unchecked(CONTRACT, vec![TOPIC], Default::default()));
            }
            parent = sealed.hash_slow();
            let mut json = serde_json::to_value(Header::new(sealed)).unwrap();
            json["transactions"] = json!([TOPIC]);
            (BlockNumHash { number, hash: parent }, to_raw_value(&json).unwrap())
        };
        (0..length).map(block).collect()
    }

    fn noted(chain: &[(BlockNumHash, Box<RawValue>)]) -> Headers {
        let headers = Headers::new(1);
        for (_, json) in chain {
            headers.insert(json);
        }
        headers
    }

    #[test]
    fn blocks_are_found_by_hash_and_as_ancestors() {
        let (ours, theirs) = (chain(10, 0, &[]), chain(10, 1, &[]));
        let headers = noted(&[&ours[2..], &theirs[2..]].concat());
        let ask = |request: Request| headers.answer(&request).map(|json| block_hash(&json).unwrap());
        for chain in [&ours, &theirs] {
            let anchored = |number| ask(Request::block(number).anchored(Anchor::Chain(chain[8].0)));
            assert_eq!([8, 5, 2].map(anchored), [8, 5, 2].map(|number: usize| Some(chain[number].0.hash)));
            assert_eq!([9, 1].map(anchored), [None; 2]);
            assert_eq!(
                ask(Request::new("eth_getBlockByHash", &json!([chain[9].0.hash, false]))),
                Some(chain[9].0.hash)
            );
        }
        assert_eq!(ask(Request::block(5)), None, "without an anchor, only a node knows which one is meant");
        assert_eq!(ask(Request::new("eth_getBlockByHash", &json!([ours[5].0.hash, true]))), None);
        let cached: Value = serde_json::from_str(headers.get(ours[5].0.hash).unwrap().json.get()).unwrap();
        assert!(cached.get("transactions").is_none() && cached["parentHash"] == json!(ours[4].0.hash));

        let descends = |block: BlockNumHash, from| headers.descends(block, from);
        assert_eq!(descends(ours[9].0, ours[3].0), Some(true));
        assert_eq!(descends(ours[9].0, ours[1].0), Some(true), "its child is known");
        assert_eq!(descends(ours[9].0, theirs[3].0), Some(false));
        assert_eq!((descends(ours[3].0, ours[3].0), descends(ours[3].0, ours[4].0)), (Some(true), Some(false)));
        assert_eq!(descends(ours[9].0, ours[0].0), None);
    }

    #[test]
    fn a_header_with_a_wrong_hash_is_not_cached() {
        let (of, json) = chain(1, 0, &[]).remove(0);
        let mut lie: Value = serde_json::from_str(json.get()).unwrap();
        lie["timestamp"] = json!("0x7");
        let headers = Headers::new(1);
        headers.insert(&to_raw_value(&lie).unwrap());
        headers.insert(&to_raw_value(&Value::Null).unwrap());
        assert!(headers.get(of.hash).is_none());
        headers.insert(&json);
        assert!(headers.get(of.hash).is_some());
    }

    #[test]
    fn the_hash_covers_the_fields_of_amsterdam() {
        let sealed = Inner { block_access_list_hash: Some(TOPIC), slot_number: Some(7), ..Inner::default() };
        let header = json!(Header::new(sealed));
        let read = |header: &Value| CachedHeader::read(1, &to_raw_value(header).unwrap());
        assert_eq!(read(&header).unwrap().1.access_list_hash, Some(TOPIC));
        for (field, value) in [("blockAccessListHash", json!(B256::ZERO)), ("slotNumber", json!("0x8"))] {
            let mut lie = header.clone();
            lie[field] = value;
            assert!(read(&lie).is_none(), "{field}");
        }
    }

    #[test]
    fn only_blocks_that_may_have_such_logs_are_searched() {
        let blocks = chain(20, 0, &[8, 12]);
        let headers = noted(&blocks[5..]);
        let filter = |from, to| LogFilter { address: vec![CONTRACT], topics: vec![vec![], vec![TOPIC]], from, to };
        let narrow = |from, to| headers.narrow(blocks[19].0, &filter(from, to)).map(|filter| (filter.from, filter.to));
        assert_eq!(narrow(6, 19), Some((8, 12)));
        assert_eq!((narrow(8, 8), narrow(12, 15), narrow(10, 12)), (Some((8, 8)), Some((12, 12)), Some((12, 12))));
        assert_eq!((narrow(9, 11), narrow(13, 19), narrow(5, 7)), (None, None, None));
        assert_eq!(narrow(2, 10), Some((2, 8)), "it is not known what the first blocks have");
        assert_eq!(narrow(2, 7), Some((2, 4)));
        let unknown = BlockNumHash { number: 19, hash: TOPIC };
        assert_eq!(headers.narrow(unknown, &filter(9, 11)), Some(filter(9, 11)));
        let all = LogFilter { from: 9, to: 11, ..LogFilter::default() };
        assert_eq!(headers.narrow(blocks[19].0, &all), Some(all));
    }

    #[test]
    fn unreliable_blooms_exclude_no_block() {
        let mut sealed = Inner { gas_used: 21_000, ..Inner::default() };
        let read = |chain, sealed: &Inner| {
            let json = to_raw_value(&Header::new(sealed.clone())).unwrap();
            CachedHeader::read(chain, &json)
                .unwrap()
                .1
                .may_have(&LogFilter { address: vec![CONTRACT], ..LogFilter::default() })
        };
        assert!(read(1, &sealed), "blocks may have logs although the filter is empty");
        sealed.gas_used = 0;
        assert!(!read(1, &sealed) && read(137, &sealed));
    }

    #[test]
    fn the_header_cache_is_bounded() {
        let blocks = chain(CAPACITY as u64 + 10, 0, &[]);
        let headers = noted(&blocks);
        assert!(headers.get(blocks[9].0.hash).is_none() && headers.get(blocks[10].0.hash).is_some());
        assert_eq!(headers.cache.lock().by_hash.len(), CAPACITY);
    }
}
