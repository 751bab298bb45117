//! The bodies of JSON-RPC, which hold one message or an array of them.

use axum::body::Bytes;
use serde::Deserialize;
use serde_json::{Value, json};

/// The requests or answers in a body.
pub(super) struct Batch {
    pub messages: Vec<Value>,
    pub is_array: bool,
}

impl Batch {
    pub fn parse(body: &[u8]) -> Option<Self> {
        Some(match serde_json::from_slice(body).ok()? {
            Value::Array(messages) => Self { messages, is_array: true },
            message => Self { messages: vec![message], is_array: false },
        })
    }

    /// The message with the same id as this one.
    pub fn counterpart(&self, message: &Value) -> Option<&Value> {
        self.messages.iter().find(|other| other["id"] == message["id"])
    }

    /// A body of the same form as the parsed one.
    pub fn to_body(&self) -> Bytes {
        let body = match &self.messages[..] {
            [message] if !self.is_array => serde_json::to_vec(message),
            messages => serde_json::to_vec(messages),
        };
        // A `Value` always serialises.
        body.unwrap_or_default().into()
    }
}

/// The methods in a body, without the cost of parsing their parameters. A malformed body has none.
pub(super) fn methods(body: &[u8]) -> Vec<String> {
    #[derive(Deserialize)]
    struct Call {
        method: String,
    }
    let calls: Result<Vec<Call>, _> =
        serde_json::from_slice(body).or_else(|_| serde_json::from_slice(body).map(|call| vec![call]));
    calls.into_iter().flatten().map(|call| call.method).collect()
}

pub(super) fn success(request: &Value, result: Value) -> Value {
    let mut answer = json!({ "jsonrpc": "2.0", "id": request["id"] });
    // `json!` would copy it.
    answer["result"] = result;
    answer
}

pub(super) fn failure(request: &Value, code: i64, message: &str) -> Value {
    json!({ "jsonrpc": "2.0", "id": request["id"], "error": { "code": code, "message": message } })
}
