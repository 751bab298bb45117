//! Reads a chain's present state at a later time, by overriding the block's time in each call.

use std::collections::BTreeMap;
use std::sync::Arc;

use alloy::primitives::{B256, Bytes, U64, U256};
use ditto_chain::internal::{Host, hosted};
use ditto_chain::{Request, Rpc, RpcError, at};
use ditto_evaluator::internal::{Code, Diagnostic};
use futures::future::{BoxFuture, join_all};
use serde::Deserialize;
use serde_json::{Value, json};

use crate::chain::block::Block;
use crate::chain::nodes::At;
use crate::model::due;
use crate::model::units::date;

/// Creation code that returns `block.timestamp`.
const TIME_PROBE: &str = "0x4260005260206000f3";
/// JSON-RPC's error codes.
const REVERTED: i64 = 3;
const INTERNAL: i64 = -32_603;

#[derive(Debug)]
struct Later {
    rpc: Arc<Rpc>,
    block: B256,
    time: U64,
}

#[derive(Deserialize)]
struct Asked {
    id: Value,
    method: String,
    params: Vec<Value>,
}

/// If `target` is a future time, moves the chains there, and says what a run then sees.
pub(crate) async fn advance(
    chains: &mut BTreeMap<u64, Arc<Rpc>>,
    blocks: &mut BTreeMap<u64, Block>,
    target: At,
) -> anyhow::Result<Vec<Diagnostic>> {
    let time = match target {
        At::Time(time) if time > due::now() => time,
        _ => return Ok(Vec::new()),
    };
    let mut remarks = Vec::new();
    for (&chain, block) in blocks.iter_mut().filter(|(_, block)| block.timestamp < time) {
        let rpc = chains[&chain].clone();
        if rpc.ask_for::<Block>(Request::latest_block()).await?.timestamp > time {
            // A development chain can be ahead of the clock.
            continue;
        }
        let later = Later { rpc, block: block.hash, time: U64::from(time) };
        if later.is_supported().await? {
            chains.insert(chain, Arc::new(hosted(chain, Arc::new(later))?));
            block.timestamp = time;
            let message = format!("the slot is in the future: chain {chain} has today's state, at {}", date(time));
            remarks.push(Code::NotTried.note(message));
        } else {
            remarks.push(Code::NotTried.warning(format!(
                "this is not the slot's result: it is in the future, and the endpoint of chain {chain} cannot override \
                 a call's time, so contracts saw {}",
                date(block.timestamp)
            )));
        }
    }
    Ok(remarks)
}

impl Later {
    /// Some endpoints refuse the override, and others ignore it.
    async fn is_supported(&self) -> Result<bool, RpcError> {
        let probe = self.call(vec![json!({ "data": TIME_PROBE }), at(self.block)]);
        match self.rpc.ask_for::<Bytes>(probe).await {
            Ok(seen) => Ok(U256::try_from_be_slice(&seen) == Some(U256::from(self.time))),
            Err(RpcError::Node { .. }) => Ok(false),
            Err(error) => Err(error),
        }
    }

    fn call(&self, mut params: Vec<Value>) -> Request {
        // The call, its block and its state overrides come first.
        params.resize(3, json!({}));
        params.push(json!({ "time": self.time }));
        Request::new("eth_call", &params.into())
    }

    async fn reply(&self, Asked { id, method, params }: Asked) -> Value {
        let request = match method.as_str() {
            "eth_call" => self.call(params),
            // A request's method is static. This serves a single run, whose reads are limited.
            _ => Request::new(method.leak(), &params.into()),
        };
        let error = match self.rpc.ask_for::<Value>(request).await {
            Ok(mut result) => {
                if result["hash"] == json!(self.block) {
                    result["timestamp"] = json!(self.time);
                }
                return json!({ "jsonrpc": "2.0", "id": id, "result": result });
            }
            Err(RpcError::Reverted(data)) => json!({ "code": REVERTED, "message": "execution reverted", "data": data }),
            Err(RpcError::Node { code, message, .. }) => json!({ "code": code, "message": message }),
            Err(other) => json!({ "code": INTERNAL, "message": other.to_string() }),
        };
        json!({ "jsonrpc": "2.0", "id": id, "error": error })
    }
}

impl Host for Later {
    fn answer(&self, body: String) -> BoxFuture<'_, Result<Vec<u8>, String>> {
        Box::pin(async move {
            let batch: Vec<Asked> = serde_json::from_str(&body).map_err(|error| error.to_string())?;
            let replies = join_all(batch.into_iter().map(|asked| self.reply(asked))).await;
            Ok(Value::from(replies).to_string().into_bytes())
        })
    }
}
