//! Makes an anvil months old in block numbers as well as in time.
//!
//! Anvil [skips](skip) ahead to a later block number, so its contracts, logs and new headers have true numbers and hashes.
//! The proxy answers for the [gaps](gap) that this leaves. In them, the state does not change and a token is [busy](traffic).

mod gap;
mod logs;
mod skip;
mod traffic;

use std::num::NonZeroU64;
use std::sync::Arc;

use axum::body::Bytes;
use axum::http::StatusCode;
use parking_lot::Mutex;
use serde_json::{Value, json};

use self::gap::Gap;
use super::batch::{Batch, failure, success};
use super::node::Node;
use super::{Upstream, blocks};

/// The JSON-RPC method that makes a gap. Its parameters are a Unix time and the busy token's address.
pub const SKIP_METHOD: &str = "devnet_skipTo";
/// JSON-RPC's code for an error that a server defines.
const SERVER_ERROR: i64 = -32_000;

pub(super) struct OldChain {
    block_ms: NonZeroU64,
    /// The oldest first. Each request takes a snapshot.
    gaps: Mutex<Arc<Vec<Gap>>>,
}

impl OldChain {
    pub fn new(block_ms: NonZeroU64) -> Self {
        Self { block_ms, gaps: Mutex::default() }
    }

    pub async fn answer(&self, upstream: &Upstream, body: Bytes) -> Result<Bytes, StatusCode> {
        let mut batch = Batch::parse(&body).ok_or(StatusCode::BAD_REQUEST)?;
        let gaps = self.gaps.lock().clone();
        let mut own = Vec::new();
        for mut request in std::mem::take(&mut batch.messages) {
            if let Some(answer) = self.own_answer(&upstream.node, &gaps, &request).await? {
                own.push(answer);
            } else {
                gaps.iter().for_each(|gap| gap.redirect_state(&mut request));
                batch.messages.push(request);
            }
        }
        if own.is_empty() {
            return upstream.forward(batch.to_body()).await;
        }
        if !batch.messages.is_empty() {
            batch = Batch::parse(&upstream.forward(batch.to_body()).await?).ok_or(StatusCode::BAD_GATEWAY)?;
        }
        // JSON-RPC allows any order.
        batch.messages.append(&mut own);
        Ok(batch.to_body())
    }

    /// `None` if anvil can answer.
    async fn own_answer(&self, node: &Node, gaps: &[Gap], request: &Value) -> Result<Option<Value>, StatusCode> {
        let about_block = |result: fn(&Gap, u64) -> Value| {
            let number = gap::number_of(blocks::name(&request["params"][0]))?;
            let gap = gaps.iter().find(|gap| gap.blocks().contains(&number))?;
            Some(success(request, result(gap, number)))
        };
        Ok(match blocks::method(request) {
            "eth_getBlockByNumber" | "eth_getBlockByHash" => about_block(Gap::block),
            "eth_getLogs" => logs::search(node, gaps, request).await?,
            SKIP_METHOD => Some(match skip::skip(node, self.block_ms, &request["params"]).await {
                Ok(gap) => {
                    Arc::make_mut(&mut self.gaps.lock()).push(gap);
                    success(request, json!(true))
                }
                Err(error) => failure(request, SERVER_ERROR, &error.to_string()),
            }),
            _ => None,
        })
    }
}

#[cfg(test)]
mod tests;
