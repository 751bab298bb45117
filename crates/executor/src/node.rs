//! Read access to the entry point: calls at a block, from the signer's address.

use alloy::primitives::{Address, B256, Bytes};
use alloy::sol_types::SolCall;
use ditto_chain::{Anchor, Answer, Batcher, Request, RpcError, at};
use serde::de::DeserializeOwned;
use serde_json::json;

use crate::contracts::DittoEntryPoint::protocolFeesCall;

/// Access to the contracts. Cheap to clone.
#[derive(Clone, Debug)]
pub struct Node {
    pub chain: Batcher,
    /// The `DittoEntryPoint`.
    pub entry_point: Address,
    /// Its `ProtocolFees`, which never changes.
    pub fees: Address,
    pub signer: Address,
}

impl Node {
    /// Reads the address of the `ProtocolFees` contract from the entry point.
    ///
    /// # Errors
    /// When the node does not answer, or this address has another contract.
    pub async fn connect(chain: Batcher, entry_point: Address, signer: Address) -> Result<Self, RpcError> {
        let call = json!([{ "to": entry_point, "data": Bytes::from(protocolFeesCall {}.abi_encode()) }, "latest"]);
        let answer = chain.rpc().ask(Request::new("eth_call", &call)).await;
        let fees = decoded::<protocolFeesCall>(chain.rpc().chain(), Some(answer))?;
        Ok(Self { chain, entry_point, fees, signer })
    }

    /// A call at a block. Every call sets the sender, because `isExecutor` depends on it.
    #[must_use]
    pub fn call<C: SolCall>(&self, to: Address, call: &C, block: B256) -> Request {
        let call = json!({ "from": self.signer, "to": to, "data": Bytes::from(call.abi_encode()) });
        Request::new("eth_call", &json!([call, at(block)])).anchored(Anchor::Hash(block))
    }

    /// A request about the signer's account at a block.
    #[must_use]
    pub fn account(&self, method: &'static str, block: B256) -> Request {
        Request::new(method, &json!([self.signer, at(block)])).anchored(Anchor::Hash(block))
    }
}

/// Decodes a call's answer.
///
/// # Errors
/// If the response is missing or malformed.
pub fn decoded<C: SolCall>(chain: u64, answer: Option<Answer>) -> Result<C::Return, RpcError> {
    let returned: Bytes = read(chain, answer)?;
    C::abi_decode_returns(&returned)
        .map_err(|error| RpcError::shape(chain, format!("{} returned {returned}: {error}", C::SIGNATURE)))
}

/// Reads an answer.
///
/// # Errors
/// If the response is missing or malformed.
pub fn read<T: DeserializeOwned>(chain: u64, answer: Option<Answer>) -> Result<T, RpcError> {
    let answer = answer.unwrap_or_else(|| Err(RpcError::shape(chain, "no answer")))?;
    serde_json::from_str(answer.get()).map_err(|error| RpcError::shape(chain, error.to_string()))
}
