//! Sends view calls as one `eth_call`. They must not depend on their sender, which becomes a helper contract.

use alloy::primitives::{Address, B256, Bytes, address};
use alloy::sol_types::SolCall;
use serde_json::value::to_raw_value;
use serde_json::{Map, json};

use crate::endpoint::Endpoint;
use crate::wire::reading::ContractCall;
use crate::wire::request::decode;
use crate::wire::state_calls::call_with_overrides;
use crate::{Answer, Request, Rpc, RpcError};

alloy::sol!(CallEach, "../../abi/CallEach.json");

/// An unused address for `CallEach`.
const CALLER: Address = address!("d177000000000000000000000000000000000006");

impl Rpc {
    /// Whether [`Self::call_together`] may be used.
    pub(crate) fn combines_calls(&self) -> bool {
        let is_offered = self.mock_transport.as_ref().is_none_or(|transport| transport.combines_calls());
        // An endpoint with false state may be the one that would answer.
        is_offered && !self.endpoints().iter().any(Endpoint::has_false_state)
    }

    /// The answer to each call. `None` if they have to be sent separately. Its gas suffices for some hundred light calls.
    pub async fn call_together(&self, calls: &[ContractCall], block: B256) -> Option<Vec<Answer>> {
        match self.ask_combined(request(calls, block)).await? {
            Ok(output) => split(&output).filter(|answers| answers.len() == calls.len()),
            Err(error) => Some(vec![Err(error); calls.len()]),
        }
    }

    /// The output of a call that combines several reads. `None` if an endpoint answers, but does not run it.
    pub(super) async fn ask_combined(&self, request: Request) -> Option<Result<Bytes, RpcError>> {
        if !self.combines_calls() {
            return None;
        }
        let answers = self.ask_each(&[&request], false).await;
        let answer = answers.and_then(|mut answers| answers.pop()).unwrap_or_else(|| Err(self.shape("no answer")));
        match decode(self.chain(), answer) {
            output @ (Ok(_) | Err(RpcError::Transport { .. } | RpcError::NoBlock { .. })) => Some(output),
            // It lacks state overrides, or the reads need too much gas together.
            Err(_) => None,
        }
    }
}

pub(super) fn request(calls: &[ContractCall], block: B256) -> Request {
    let calls = calls.iter().map(|(target, data)| CallEach::Call { target: *target, data: data.clone() }).collect();
    let overrides = Map::from_iter([(CALLER.to_string(), json!({ "code": CallEach::DEPLOYED_BYTECODE }))]);
    call_with_overrides(CALLER, &CallEach::callEachCall { calls }.abi_encode(), overrides, block)
}

/// The answers in the output of `CallEach`.
fn split(output: &[u8]) -> Option<Vec<Answer>> {
    let answer = |CallEach::Returned { success, data }| {
        Some(if success { Ok(to_raw_value(&data).ok()?) } else { Err(RpcError::Reverted(data)) })
    };
    CallEach::callEachCall::abi_decode_returns(output).ok()?.into_iter().map(answer).collect()
}
