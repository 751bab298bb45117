//! Checks whether a node supports local execution, to help operators choose one.

use std::sync::Arc;

use alloy::primitives::{Address, B256, Bytes, U256};
use ditto_evm::{Block, Elsewhere, Rules};
use serde_json::json;

use super::Evm;
use super::client::{Client, detect_client};
use super::load::{ENTRIES_PER_REQUEST, READER};
use super::proofs::Proof;
use crate::endpoint::Endpoint;
use crate::wire::request::decode;
use crate::wire::state_calls::slots_request;
use crate::{Anchor, Answer, Request, RpcError, at};

/// A node's support for local execution.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum OwnCalls {
    /// Calls run in this process. `Err`: the node proves no state, so only the comparison of answers finds a false one.
    Run { proofs: Result<(), RpcError> },
    /// The node runs them, because the rules of this chain are not known here.
    UnknownChain,
    /// The node runs them, because the chain has had a fork that this release does not know.
    UnknownRules,
    /// The node does not deliver the state for them.
    NoState(RpcError),
}

impl Evm {
    pub(crate) async fn supported<F: Future<Output = Answer>>(
        &self,
        ask: impl Fn(Request) -> F,
        endpoints: &Arc<[Endpoint]>,
        block: B256,
    ) -> Result<OwnCalls, RpcError> {
        let shape = |cause: &str| RpcError::shape(self.chain, cause);
        let source = self.source(endpoints);
        let (header, client) = futures::join!(ask(Request::anchored_header(block)), detect_client(&source, block));
        let header = header?;
        let header = &Block::read(header.get()).ok_or_else(|| shape("the header is missing fields that calls need"))?;
        let client = client.map_err(|cause| shape(&format!("cannot detect its client software: {cause}")))?;
        let rules = match client {
            Client::Anvil(fork) => Rules::anvil(self.chain, fork),
            Client::Other => match Rules::of(self.chain, header) {
                Ok(rules) => rules,
                Err(Elsewhere::Chain) => return Ok(OwnCalls::UnknownChain),
                Err(_) => return Ok(OwnCalls::UnknownRules),
            },
        };
        // The size of the largest state request.
        let slots: Vec<_> =
            (0..ENTRIES_PER_REQUEST).map(|slot| (Address::repeat_byte(0xd1), U256::from(slot))).collect();
        let proof = Request::new("eth_getProof", &json!([Address::ZERO, [], at(block)])).anchored(Anchor::Hash(block));
        let (state, probe, proof) =
            futures::join!(ask(slots_request(READER, &slots, block)), ask(self.fork.request(block)), ask(proof));
        match decode::<Bytes>(self.chain, state) {
            Ok(values) if values.len() == 32 * slots.len() => {}
            Ok(_) => return Ok(OwnCalls::NoState(shape("it ignores state overrides"))),
            Err(error) => return Ok(OwnCalls::NoState(error)),
        }
        match decode::<B256>(self.chain, probe) {
            Ok(probe_result) if self.fork.confirms(rules, header, probe_result) => {}
            Ok(_) => return Ok(OwnCalls::UnknownRules),
            Err(error) => return Ok(OwnCalls::NoState(error)),
        }
        Ok(OwnCalls::Run { proofs: decode::<Proof>(self.chain, proof).map(drop) })
    }
}
