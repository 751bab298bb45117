//! A client that overrides a field of the block in each `eth_call`.

use std::collections::BTreeSet;
use std::sync::Arc;

use alloy::primitives::{B256, U64, U256};
use ditto_chain::{BlockOverrides, Host, Request, Rpc, RpcConfigError, RpcError, hosted};
use futures::future::{BoxFuture, join_all};
use parking_lot::Mutex;
use serde::Deserialize;
use serde_json::{Value, json};

/// JSON-RPC's error codes.
const REVERTED: i64 = 3;
const INTERNAL: i64 = -32_603;

/// The names of forwarded methods, leaked once each because [`Request`] needs a `&'static str`. Only this program sends
/// the requests, so the set stays small.
static METHODS: Mutex<BTreeSet<&'static str>> = Mutex::new(BTreeSet::new());

#[derive(Clone, Copy, Debug)]
pub(crate) enum BlockOverride {
    /// Calls see this Unix time, and so does a request for the block.
    Time { block: B256, time: u64 },
    /// Calls see a base fee of 0, as they do on geth without a gas price.
    ZeroBaseFee,
}

#[derive(Debug)]
struct Overriding {
    rpc: Arc<Rpc>,
    change: BlockOverride,
}

#[derive(Deserialize)]
struct JsonRpcRequest {
    id: Value,
    method: String,
    #[serde(default)]
    params: Vec<Value>,
}

impl BlockOverride {
    /// A client that forwards its requests to `rpc`.
    pub(crate) fn apply_to(self, rpc: Arc<Rpc>) -> Result<Arc<Rpc>, RpcConfigError> {
        let chain = rpc.chain();
        hosted(chain, Arc::new(Overriding { rpc, change: self })).map(Arc::new)
    }

    pub(super) fn fields(self) -> BlockOverrides {
        match self {
            Self::Time { time, .. } => BlockOverrides { time: Some(time), ..BlockOverrides::default() },
            Self::ZeroBaseFee => BlockOverrides { base_fee_per_gas: Some(U256::ZERO), ..BlockOverrides::default() },
        }
    }
}

impl Overriding {
    async fn reply(&self, JsonRpcRequest { id, method, mut params }: JsonRpcRequest) -> Value {
        if method == "eth_call" {
            // The call, its block and its state overrides come first.
            params.resize(3, json!({}));
            params.push(json!(self.change.fields()));
        }
        let request = Request::raw(intern(method), &params.into());
        let error = match self.rpc.ask_for::<Value>(request).await {
            Ok(mut result) => {
                if let BlockOverride::Time { block, time } = self.change
                    && result["hash"] == json!(block)
                {
                    result["timestamp"] = json!(U64::from(time));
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

impl Host for Overriding {
    fn answer(&self, body: String) -> BoxFuture<'_, Result<Vec<u8>, String>> {
        Box::pin(async move {
            let batch: Vec<JsonRpcRequest> = serde_json::from_str(&body).map_err(|error| error.to_string())?;
            let replies = join_all(batch.into_iter().map(|request| self.reply(request))).await;
            Ok(Value::from(replies).to_string().into_bytes())
        })
    }
}

fn intern(method: String) -> &'static str {
    let mut methods = METHODS.lock();
    if let Some(interned) = methods.get(method.as_str()) {
        return interned;
    }
    let method: &'static str = method.leak();
    methods.insert(method);
    method
}
