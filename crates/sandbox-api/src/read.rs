//! The reads that a run can request: the meaning of [`ReadRequest`]'s two strings, and their only valid form.
//!
//! | Read | method | params | result |
//! |---|---|---|---|
//! | `Call` | `eth_call` | `[{"to","data"}]` | hex |
//! | `Balance` | `eth_getBalance` | `[address]` | quantity |
//! | `Code` | `eth_getCode` | `[address]` | hex |
//! | `StorageAt` | `eth_getStorageAt` | `[address,slot]` | 32 bytes of hex |
//! | `CallFrom` | `eth_call` | `[{"from","to","data"}]`, by an account | hex |
//! | `Past` | that of a read above | its parameters, then `number` | that of the read, or `null`: see [`STATE_BLOCKS`] |
//! | `BlockNumber` | `eth_blockNumber` | `[]` | quantity, the pin's |
//! | `Block` | `eth_getBlockByNumber` | `[]` for the pin's, `[number]` for an older one | [`BLOCK_FIELDS`], or `null`: beyond the pin |
//! | `Logs` | `eth_getLogs` | `[{"address","topics","fromBlock"?,"toBlock"?}]` | array of [`LOG_FIELDS`] by block and index, or `null`: see [`Read::log_range`] |
//!
//! [`crate::calls`] has the reads that execute several calls.
//!
//! `null` is a valid answer: it follows from the request and the pin alone, so every operator returns it, and the
//! workflow gets an exception that it may catch.

use std::ops::RangeInclusive;

use alloy::primitives::{Address, B256, Bytes, U256};
use serde::Deserialize;
use serde_json::Value;
use thiserror::Error;

use crate::job::ReadRequest;

/// Most blocks that one `Logs` may cover, inclusive. Part of the protocol, so that all operators answer alike.
/// Public nodes refuse much longer ranges.
pub const LOG_RANGE_BLOCKS: u64 = 2_000;
/// How many blocks before the pin [`Read::Past`] can read state. Nodes without an archive keep 128, and a slot's
/// reads may come some time after its pin. Also part of the protocol, so that all operators answer alike.
pub const STATE_BLOCKS: u64 = 64;
/// Most addresses in one `Logs`, and most alternatives in one topic position.
pub const LOG_ALTERNATIVES: usize = 16;

/// The fields of a `Block`'s result, in order; quantities without leading zeros, the rest lower-case hex,
/// `baseFeePerGas` null before London.
pub const BLOCK_FIELDS: [&str; 9] =
    ["number", "hash", "parentHash", "timestamp", "gasLimit", "gasUsed", "baseFeePerGas", "miner", "mixHash"];
/// The fields of each log in a `Logs`' result, in order.
pub const LOG_FIELDS: [&str; 7] =
    ["address", "topics", "data", "blockNumber", "blockHash", "transactionHash", "logIndex"];

#[derive(Clone, Debug, PartialEq, Eq, Error)]
pub enum ReadError {
    #[error("the method is not one that workflows may read with")]
    Method,
    #[error("{0}: the parameters are not what it takes, or not written canonically")]
    Params(&'static str),
}

/// A parsed read.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Read {
    Call {
        to: Address,
        data: Bytes,
    },
    Balance {
        address: Address,
    },
    Code {
        address: Address,
    },
    StorageAt {
        address: Address,
        slot: U256,
    },
    /// A call with an account as the sender, because the result may depend on it.
    CallFrom {
        /// Never the zero address: that is a `Call`.
        from: Address,
        to: Address,
        data: Bytes,
    },
    /// A call with other code at some addresses. Runs cannot request it: the host answers [`crate::calls`] with it.
    CallWith {
        from: Address,
        to: Address,
        data: Bytes,
        gas: u64,
        codes: Vec<(Address, Bytes)>,
    },
    /// One of the state reads above, at the given block.
    Past {
        number: u64,
        read: Box<Read>,
    },
    /// The pinned block's number.
    BlockNumber,
    /// A block at or before the pin; `None` for the pin itself.
    Block {
        number: Option<u64>,
    },
    /// Logs in blocks at or before the pin.
    Logs {
        /// At least one: a filter without an address reads the whole chain.
        address: Vec<Address>,
        /// One entry per topic position, each a list of alternatives; an empty list accepts any value.
        topics: Vec<Vec<B256>>,
        /// First and last block; `None` for the pin.
        from_block: Option<u64>,
        to_block: Option<u64>,
    },
}

impl Read {
    pub fn method(&self) -> &'static str {
        match self {
            Read::Call { .. } | Read::CallFrom { .. } | Read::CallWith { .. } => "eth_call",
            Read::Past { read, .. } => read.method(),
            Read::Balance { .. } => "eth_getBalance",
            Read::Code { .. } => "eth_getCode",
            Read::StorageAt { .. } => "eth_getStorageAt",
            Read::BlockNumber => "eth_blockNumber",
            Read::Block { .. } => "eth_getBlockByNumber",
            Read::Logs { .. } => "eth_getLogs",
        }
    }

    /// The canonical parameters, as [`ReadRequest::params`] has them.
    pub fn params(&self) -> String {
        match self {
            Read::Call { to, data } => format!(r#"[{{"to":"{to:#x}","data":"{data}"}}]"#),
            Read::CallFrom { from, to, data } | Read::CallWith { from, to, data, .. } => {
                format!(r#"[{{"from":"{from:#x}","to":"{to:#x}","data":"{data}"}}]"#)
            }
            Read::Past { number, read } => {
                let params = read.params();
                format!(r#"{},"{number:#x}"]"#, params.strip_suffix(']').unwrap_or(&params))
            }
            Read::Balance { address } | Read::Code { address } => format!(r#"["{address:#x}"]"#),
            Read::StorageAt { address, slot } => format!(r#"["{address:#x}","{slot:#x}"]"#),
            Read::BlockNumber | Read::Block { number: None } => "[]".into(),
            Read::Block { number: Some(number) } => format!(r#"["{number:#x}"]"#),
            Read::Logs { address, topics, from_block, to_block } => {
                let list = |items: Vec<String>| format!("[{}]", items.join(","));
                let address = list(address.iter().map(|address| format!("\"{address:#x}\"")).collect());
                let alternatives =
                    |topic: &Vec<B256>| list(topic.iter().map(|word| format!("\"{word:#x}\"")).collect());
                let topics = list(topics.iter().map(alternatives).collect());
                let block = |name, number: &Option<u64>| {
                    number.map_or(String::new(), |number| format!(r#","{name}":"{number:#x}""#))
                };
                let (from, to) = (block("fromBlock", from_block), block("toBlock", to_block));
                format!(r#"[{{"address":{address},"topics":{topics}{from}{to}}}]"#)
            }
        }
    }

    /// Whether the only correct answer of a `Past` is `null` at this pin.
    pub fn beyond(&self, pin: u64) -> bool {
        matches!(self, Read::Past { number, .. } if *number > pin || pin - number > STATE_BLOCKS)
    }

    /// The blocks of a `Logs` at a pin. `None` when the only correct answer is `null`: the range ends after the
    /// pin, starts after its end, or has more than [`LOG_RANGE_BLOCKS`]. Also `None` for all other reads.
    pub fn log_range(&self, pin: u64) -> Option<RangeInclusive<u64>> {
        let Read::Logs { from_block, to_block, .. } = self else { return None };
        let (from, to) = (from_block.unwrap_or(pin), to_block.unwrap_or(pin));
        (from <= to && to <= pin && to - from < LOG_RANGE_BLOCKS).then_some(from..=to)
    }
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct CallParams {
    from: Option<Address>,
    to: Address,
    data: Bytes,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
struct LogsParams {
    address: Vec<Address>,
    topics: Vec<Vec<B256>>,
    from_block: Option<String>,
    to_block: Option<String>,
}

impl ReadRequest {
    /// Parses the request. Accepts only the exact form of [`Read::params`], so that equal reads have equal strings,
    /// whoever sends them.
    pub fn read(&self) -> Result<Read, ReadError> {
        let methods = [
            "eth_call",
            "eth_getBalance",
            "eth_getCode",
            "eth_getStorageAt",
            "eth_blockNumber",
            "eth_getBlockByNumber",
            "eth_getLogs",
        ];
        let method = methods.into_iter().find(|known| *known == self.method).ok_or(ReadError::Method)?;
        let wrong = ReadError::Params(method);
        let read = parse(method, &self.params).ok_or(wrong.clone())?;
        if read.params() == self.params { Ok(read) } else { Err(wrong) }
    }
}

fn parse(method: &str, params: &str) -> Option<Read> {
    let params: Vec<Value> = serde_json::from_str(params).ok()?;
    state(method, &params).or_else(|| other(method, &params))
}

/// Parses a state read, at the pin or at a given block.
fn state(method: &str, params: &[Value]) -> Option<Read> {
    let address = |value: &Value| value.as_str()?.parse::<Address>().ok();
    let (read, rest) = match (method, params) {
        ("eth_call", [call, rest @ ..]) => {
            let read = match CallParams::deserialize(call).ok()? {
                CallParams { from: None, to, data } => Read::Call { to, data },
                CallParams { from: Some(from), to, data } if from != Address::ZERO => Read::CallFrom { from, to, data },
                CallParams { .. } => return None,
            };
            (read, rest)
        }
        ("eth_getBalance", [account, rest @ ..]) => (Read::Balance { address: address(account)? }, rest),
        ("eth_getCode", [account, rest @ ..]) => (Read::Code { address: address(account)? }, rest),
        ("eth_getStorageAt", [account, slot, rest @ ..]) => {
            (Read::StorageAt { address: address(account)?, slot: slot.as_str()?.parse().ok()? }, rest)
        }
        _ => return None,
    };
    match rest {
        [] => Some(read),
        [number] => Some(Read::Past { number: quantity(number.as_str()?)?, read: Box::new(read) }),
        _ => None,
    }
}

fn other(method: &str, params: &[Value]) -> Option<Read> {
    Some(match (method, params) {
        ("eth_blockNumber", []) => Read::BlockNumber,
        ("eth_getBlockByNumber", []) => Read::Block { number: None },
        ("eth_getBlockByNumber", [number]) => Read::Block { number: Some(quantity(number.as_str()?)?) },
        ("eth_getLogs", [filter]) => {
            let LogsParams { address, topics, from_block, to_block } = LogsParams::deserialize(filter).ok()?;
            let bounded = (1..=LOG_ALTERNATIVES).contains(&address.len())
                && topics.len() <= 4
                && topics.iter().all(|topic| topic.len() <= LOG_ALTERNATIVES)
                && topics.last().is_none_or(|last| !last.is_empty());
            let block = |text: Option<String>| text.map_or(Some(None), |text| quantity(&text).map(Some));
            let (from_block, to_block) = (block(from_block)?, block(to_block)?);
            return bounded.then_some(Read::Logs { address, topics, from_block, to_block });
        }
        _ => return None,
    })
}

fn quantity(text: &str) -> Option<u64> {
    u64::from_str_radix(text.strip_prefix("0x")?, 16).ok()
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    fn request(method: &str, params: &str) -> ReadRequest {
        ReadRequest { chain_id: 1, method: method.into(), params: params.into() }
    }

    fn reads() -> impl Strategy<Value = Read> {
        let address = || any::<[u8; 20]>().prop_map(Address::from);
        let word = || any::<[u8; 32]>().prop_map(B256::from);
        let topics = prop::collection::vec(prop::collection::vec(word(), 0..3), 0..5).prop_map(|mut topics| {
            while topics.last().is_some_and(Vec::is_empty) {
                topics.pop();
            }
            topics
        });
        let block = || prop::option::of(any::<u64>());
        let state = prop_oneof![
            (address(), address(), prop::collection::vec(any::<u8>(), 0..80))
                .prop_map(|(from, to, data)| Read::CallFrom { from, to, data: data.into() }),
            (address(), prop::collection::vec(any::<u8>(), 0..80))
                .prop_map(|(to, data)| Read::Call { to, data: data.into() }),
            address().prop_map(|address| Read::Balance { address }),
            address().prop_map(|address| Read::Code { address }),
            (address(), word()).prop_map(|(address, slot)| Read::StorageAt { address, slot: slot.into() }),
        ];
        let state = (state, block()).prop_map(|(read, number)| match number {
            Some(number) => Read::Past { number, read: Box::new(read) },
            None => read,
        });
        prop_oneof![
            state,
            Just(Read::BlockNumber),
            block().prop_map(|number| Read::Block { number }),
            (prop::collection::vec(address(), 1..4), topics, block(), block()).prop_map(
                |(address, topics, from_block, to_block)| Read::Logs { address, topics, from_block, to_block }
            ),
        ]
    }

    proptest! {
        #[test]
        fn reads_round_trip(read in reads()) {
            prop_assert_eq!(request(read.method(), &read.params()).read(), Ok(read));
        }

        #[test]
        fn parsing_arbitrary_text_never_panics(params in "[\\[\\]{}\",:0-9a-fx tod]{0,60}") {
            for method in ["eth_call", "eth_getLogs", "eth_getBlockByNumber", "eth_getStorageAt"] {
                if let Ok(read) = request(method, &params).read() {
                    prop_assert_eq!(read.params(), params.clone());
                }
            }
        }
    }

    #[test]
    fn non_canonical_requests_are_rejected() {
        let zero = format!("{:#x}", Address::ZERO);
        for (method, params) in [
            ("eth_sendRawTransaction", "[]".to_string()),
            ("eth_accounts", "[]".into()),
            ("", "[]".into()),
            ("eth_call", "[]".into()),
            ("eth_call", format!(r#"[{{"to":"{zero}","data":"0x","gas":"0x1"}}]"#)),
            ("eth_call", format!(r#"[{{"data":"0x","to":"{zero}"}}]"#)),
            ("eth_call", format!(r#"[{{"to":"{zero}", "data":"0x"}}]"#)),
            ("eth_call", format!(r#"[{{"to":"{zero}","data":"0xAB"}}]"#)),
            ("eth_call", format!(r#"[{{"from":"{zero}","to":"{zero}","data":"0x"}}]"#)),
            ("eth_call", format!(r#"[{{"to":"{zero}","data":"0x","from":"{zero}"}}]"#)),
            ("eth_getBalance", format!(r#"["{zero}","latest"]"#)),
            ("eth_getBalance", format!(r#"["{zero}","0x01"]"#)),
            ("eth_getBalance", format!(r#"["{zero}","0x1","0x1"]"#)),
            ("eth_getStorageAt", format!(r#"["{zero}","0x01"]"#)),
            ("eth_getStorageAt", format!(r#"["{zero}","1"]"#)),
            ("eth_blockNumber", "[1]".into()),
            ("eth_getBlockByNumber", r#"["latest"]"#.into()),
            ("eth_getBlockByNumber", r#"["0x01"]"#.into()),
            ("eth_getBlockByNumber", r#"["0x10000000000000000"]"#.into()),
            ("eth_getLogs", r#"[{"address":[],"topics":[]}]"#.into()),
            ("eth_getLogs", format!(r#"[{{"address":"{zero}","topics":[]}}]"#)),
            ("eth_getLogs", format!(r#"[{{"address":["{zero}"],"topics":[[]]}}]"#)),
            ("eth_getLogs", format!(r#"[{{"address":["{zero}"],"topics":[],"blockHash":"0x"}}]"#)),
            ("eth_getLogs", format!(r#"[{{"address":[{}],"topics":[]}}]"#, vec![format!("\"{zero}\""); 17].join(","))),
        ] {
            assert!(request(method, &params).read().is_err(), "{method} {params}");
        }
    }

    #[test]
    fn past_state_is_limited_to_recent_blocks() {
        let beyond =
            |number| Read::Past { number, read: Box::new(Read::Balance { address: Address::ZERO }) }.beyond(1_000);
        assert_eq!([935, 936, 1_000, 1_001].map(beyond), [true, false, false, true]);
        assert!(!Read::BlockNumber.beyond(0));
    }

    #[test]
    fn a_range_of_logs_is_bounded_by_the_pin() {
        let range = |from_block, to_block| {
            Read::Logs { address: vec![Address::ZERO], topics: vec![], from_block, to_block }.log_range(5_000)
        };
        assert_eq!(range(None, None), Some(5_000..=5_000));
        assert_eq!(range(Some(3_001), None), Some(3_001..=5_000));
        assert_eq!(range(Some(3_000), None), None);
        assert_eq!(range(Some(0), Some(1_999)), Some(0..=1_999));
        assert_eq!(range(Some(0), Some(2_000)), None);
        assert_eq!(range(None, Some(5_001)), None);
        assert_eq!(range(Some(u64::MAX), Some(u64::MAX)), None);
        assert_eq!(range(Some(11), Some(10)), None);
        assert_eq!(Read::BlockNumber.log_range(1), None);
    }
}
