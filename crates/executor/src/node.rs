//! Read access to the entry point: calls at a block, from the signer's address.

use alloy::primitives::{Address, B256, Bytes};
use alloy::sol_types::SolCall;
use ditto_chain::{Anchor, Answer, Batcher, EthCall, LATEST, Request, Rpc, RpcError, at};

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
        let fees = chain.rpc().view(entry_point, &protocolFeesCall {}, LATEST).await?;
        Ok(Self { chain, entry_point, fees, signer })
    }

    /// A call at a block. Every call sets the sender, because `isExecutor` depends on it.
    #[must_use]
    pub fn call<C: SolCall>(&self, to: Address, call: &C, block: B256) -> Request {
        Request::execute(&EthCall::function(to, call).sent_by(self.signer), at(block)).anchored(Anchor::Hash(block))
    }
}

/// Decodes a call's answer.
///
/// # Errors
/// If the response is missing or malformed.
pub fn decoded<C: SolCall>(rpc: &Rpc, answer: Option<Answer>) -> Result<C::Return, RpcError> {
    let returned: Bytes = rpc.decode(answer)?;
    C::abi_decode_returns(&returned)
        .map_err(|error| RpcError::shape(rpc.chain(), format!("{} returned {returned}: {error}", C::SIGNATURE)))
}
