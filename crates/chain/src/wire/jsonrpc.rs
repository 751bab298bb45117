//! Encodes JSON-RPC batches and matches responses to requests.
//!
//! Responses are matched by id alone, because an endpoint may reorder, omit, repeat or invent them. A request with
//! no response, or with two different ones, counts as unanswered.

use std::collections::HashMap;

use alloy::primitives::B256;
use alloy::rpc::json_rpc::{Id, ResponsePacket, ResponsePayload};
use serde::{Deserialize, Serialize};
use serde_json::value::RawValue;

use crate::Request;
use crate::wire::node_error::{Kind, NodeError};
use crate::wire::refused::InParts;

/// An endpoint's response to one request.
#[derive(Clone, Debug)]
pub(crate) enum Reply {
    /// A result.
    Result(Box<RawValue>),
    /// An error.
    Error(NodeError),
    /// No response, or contradictory ones.
    None,
}

impl Reply {
    pub(crate) fn is_rate_limit(&self) -> bool {
        matches!(self, Self::Error(NodeError { kind: Kind::RateLimit, .. }))
    }

    fn same(&self, other: &Self) -> bool {
        match (self, other) {
            (Self::Result(one), Self::Result(two)) => one.get() == two.get(),
            (Self::Error(one), Self::Error(two)) => one == two,
            _ => false,
        }
    }
}

#[derive(Serialize)]
struct WireRequest<'a> {
    jsonrpc: &'static str,
    id: u64,
    method: &'a str,
    params: &'a RawValue,
}

/// The JSON body of these requests, with ids from `first` on. Always an array, even for one request.
pub(crate) fn body(requests: &[&Request], first: u64) -> Result<String, serde_json::Error> {
    let asked = (first..).zip(requests).map(|(id, request)| {
        Ok(WireRequest { jsonrpc: "2.0", id, method: request.method, params: serde_json::from_str(&request.params)? })
    });
    serde_json::to_string(&asked.collect::<Result<Vec<_>, serde_json::Error>>()?)
}

/// Reads the responses to `count` requests with ids from `first` on. An error that belongs to no single request,
/// such as a refusal of the whole batch, is `Err`.
pub(crate) fn replies(body: &[u8], first: u64, count: usize) -> Result<Vec<Reply>, Refusal> {
    let packet: ResponsePacket = serde_json::from_slice(body).map_err(|error| Refusal::Garbled(error.to_string()))?;
    let mut by_id: HashMap<u64, Reply> = HashMap::with_capacity(count);
    let responses = match packet {
        ResponsePacket::Single(response) => vec![response],
        ResponsePacket::Batch(responses) => responses,
    };
    let unless_in_parts = |error: NodeError| match error.kind {
        Kind::InParts(in_parts) if count > 1 => Err(Refusal::InParts(in_parts)),
        _ => Ok(error),
    };
    for response in responses {
        let (id, reply) = match (response.id, response.payload) {
            (Id::Number(id), ResponsePayload::Success(result)) => (id, Reply::Result(result)),
            (Id::Number(id), ResponsePayload::Failure(error)) => {
                (id, Reply::Error(unless_in_parts(NodeError::new(&error))?))
            }
            (id, ResponsePayload::Success(_)) => return Err(Refusal::Garbled(format!("a result with id {id}"))),
            (_, ResponsePayload::Failure(error)) => {
                return Err(Refusal::Error(unless_in_parts(NodeError::for_batch(&error))?));
            }
        };
        by_id
            .entry(id)
            .and_modify(|earlier| {
                if !earlier.same(&reply) {
                    *earlier = Reply::None
                }
            })
            .or_insert(reply);
    }
    Ok((first..).take(count).map(|id| by_id.remove(&id).unwrap_or(Reply::None)).collect())
}

#[derive(Deserialize)]
struct BlockHash {
    hash: Option<B256>,
}

/// The hash of a block that an endpoint returned; `None` if it does not have it.
pub(crate) fn block_hash(block: &RawValue) -> Option<B256> {
    serde_json::from_str::<Option<BlockHash>>(block.get()).ok()??.hash
}

/// Why a response body answers no request.
#[derive(Debug)]
pub(crate) enum Refusal {
    /// It is not JSON-RPC.
    Garbled(String),
    /// An error that concerns the whole batch.
    Error(NodeError),
    /// The batch must be split.
    InParts(InParts),
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use std::assert_matches;

    use proptest::prelude::*;
    use serde_json::{Value, json};

    use super::*;

    fn result(id: u64, value: &Value) -> Value {
        json!({ "jsonrpc": "2.0", "id": id, "result": value })
    }

    fn read(body: &Value, count: usize) -> Vec<Option<String>> {
        let replies = replies(body.to_string().as_bytes(), 10, count).unwrap();
        let text = |reply| if let Reply::Result(result) = reply { Some(result.get().to_owned()) } else { None };
        replies.into_iter().map(text).collect()
    }

    proptest! {
        #[test]
        fn answers_find_their_requests_in_any_order(
            (answers, order) in (1usize..40).prop_flat_map(|count| {
                let order = Just((0..count).collect::<Vec<_>>()).prop_shuffle();
                (prop::collection::vec(prop::option::of(any::<u32>()), count), order)
            })
        ) {
            // `None` entries are omitted, and unknown ids are mixed in.
            let mut packet: Vec<Value> = vec![result(9, &json!(1)), result(1_000, &json!(1))];
            let given = order.iter().filter_map(|index| Some((*index, answers.get(*index).copied()??)));
            packet.extend(given.map(|(index, answer)| result(10 + index as u64, &json!(answer))));
            let expected: Vec<_> = answers.iter().map(|answer| answer.map(|answer| answer.to_string())).collect();
            prop_assert_eq!(read(&Value::Array(packet), answers.len()), expected);
        }

        #[test]
        fn any_bytes_are_read_or_refused(bytes in prop::collection::vec(any::<u8>(), 0..200)) {
            drop(replies(&bytes, 0, 3));
        }

        #[test]
        fn any_json_is_read_or_refused(text in "[\\[{\"idresultero:0-9,}\\]]{0,80}") {
            drop(replies(text.as_bytes(), 0, 3));
        }
    }

    #[test]
    fn two_answers_to_one_request_are_none_unless_equal() {
        let twice = |one: Value, two: Value| read(&json!([result(10, &one), result(10, &two), result(11, &one)]), 2);
        assert_eq!(twice(json!(1), json!(2)), [None, Some("1".into())]);
        assert_eq!(twice(json!(1), json!(1)), [Some("1".into()), Some("1".into())]);
    }

    #[test]
    fn null_is_a_result_and_an_error_for_the_batch_is_one_for_all() {
        assert_eq!(read(&json!([result(10, &Value::Null)]), 1), [Some("null".into())]);
        assert_eq!(
            read(&result(10, &json!(5)), 1),
            [Some("5".into())],
            "some nodes answer a batch of one with a single object"
        );
        let whole = json!({ "jsonrpc": "2.0", "id": null, "error": { "code": -32005, "message": "slow down" } });
        let refused = replies(whole.to_string().as_bytes(), 10, 2);
        assert_matches!(refused, Err(Refusal::Error(error)) if error.code == -32005);
    }

    #[test]
    fn a_body_has_ids_in_order() {
        let request = Request::chain_id();
        let body: Value = serde_json::from_str(&body(&[&request, &request], 7).unwrap()).unwrap();
        assert_eq!(body[1], json!({ "jsonrpc": "2.0", "id": 8, "method": "eth_chainId", "params": [] }));
    }
}
