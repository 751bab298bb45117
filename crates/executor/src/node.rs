//! Read access to the entry point: calls at a block, from the signer's address.

use alloy::primitives::{Address, B256};
use alloy::sol_types::SolCall;
use ditto_chain::{Anchor, Batcher, EthCall, LATEST, Request, RpcError, at};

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

    /// Makes one [`Self::call`] of the entry point, and decodes the result.
    pub(crate) async fn ask<C: SolCall>(&self, call: &C, block: B256) -> Result<C::Return, RpcError> {
        let rpc = self.chain.rpc();
        let answer = rpc.ask(self.call(self.entry_point, call, block)).await;
        rpc.returned::<C>(self.entry_point, answer)
    }
}
