//! Single requests, and their decoded answers.

use alloy::eips::BlockId;
use alloy::primitives::{Address, B256, Bytes, U64, U256};
use alloy::sol_types::SolCall;
use serde::Deserialize;
use serde::de::DeserializeOwned;

use crate::wire::request::decode;
use crate::{Answer, EthCall, Header, Receipt, Request, Rpc, RpcError, Simulated, Simulation, Transaction};

impl Rpc {
    /// Sends one request.
    ///
    /// # Errors
    /// When there is no answer, or it is an error.
    pub async fn ask(&self, request: Request) -> Answer {
        let mut answers = self.ask_all(vec![request]).await;
        answers.pop().unwrap_or_else(|| Err(self.shape("an empty batch")))
    }

    /// Sends one request and reads the answer.
    ///
    /// # Errors
    /// As [`Self::ask`], or when the answer has an unexpected form.
    pub async fn ask_for<T: DeserializeOwned>(&self, request: Request) -> Result<T, RpcError> {
        decode(self.chain(), self.ask(request).await)
    }

    /// Sends requests of one kind together, and reads their answers.
    ///
    /// # Errors
    /// The first one, as in [`Self::ask_for`].
    pub async fn ask_for_all<T: DeserializeOwned>(&self, requests: Vec<Request>) -> Result<Vec<T>, RpcError> {
        self.ask_all(requests).await.into_iter().map(|answer| decode(self.chain(), answer)).collect()
    }

    /// Reads the next answer of a batch.
    ///
    /// # Errors
    /// When the answer is missing, an error, or of another type.
    pub fn decode<T: DeserializeOwned>(&self, answer: Option<Answer>) -> Result<T, RpcError> {
        decode(self.chain(), answer.ok_or_else(|| self.shape("no answer"))?)
    }

    /// Calls a contract at a block and decodes the result.
    ///
    /// # Errors
    /// As [`Self::ask`], or when the result has an unexpected form, usually because the address has another
    /// contract.
    pub async fn call<C: SolCall>(&self, to: Address, call: &C, block: B256) -> Result<C::Return, RpcError> {
        self.returned::<C>(to, self.ask(Request::call(to, &call.abi_encode(), block)).await)
    }

    /// Decodes the answer to a call of the contract at `to`.
    ///
    /// # Errors
    /// As [`Self::call`].
    pub fn returned<C: SolCall>(&self, to: Address, answer: Answer) -> Result<C::Return, RpcError> {
        let returned: Bytes = decode(self.chain(), answer)?;
        C::abi_decode_returns(&returned)
            .map_err(|error| self.shape(&format!("{} of {to} returned {returned}: {error}", C::SIGNATURE)))
    }

    pub(crate) fn shape(&self, cause: &str) -> RpcError {
        RpcError::shape(self.chain(), cause)
    }
}

/// Each of these sends the [`Request`] of the same name, and fails as [`Rpc::ask_for`] does.
#[allow(clippy::missing_errors_doc)]
impl Rpc {
    /// The id that the endpoint reports. A client for chain 0 accepts any.
    pub async fn chain_id(&self) -> Result<u64, RpcError> {
        self.quantity(Request::chain_id()).await
    }

    pub async fn client_version(&self) -> Result<String, RpcError> {
        self.ask_for(Request::client_version()).await
    }

    pub async fn block_number(&self) -> Result<u64, RpcError> {
        self.quantity(Request::block_number()).await
    }

    pub async fn suggested_tip(&self) -> Result<U256, RpcError> {
        self.ask_for(Request::suggested_tip()).await
    }

    /// Also fails if the endpoint lacks the block.
    pub async fn header(&self, block: BlockId) -> Result<Header, RpcError> {
        self.find_header(block).await?.ok_or_else(|| self.shape(&format!("it does not have block {block}")))
    }

    pub async fn find_header(&self, block: BlockId) -> Result<Option<Header>, RpcError> {
        self.ask_for(Request::header(block)).await
    }

    pub async fn balance(&self, account: Address, block: BlockId) -> Result<U256, RpcError> {
        self.ask_for(Request::balance(account, block)).await
    }

    pub async fn code(&self, account: Address, block: BlockId) -> Result<Bytes, RpcError> {
        self.ask_for(Request::code(account, block)).await
    }

    pub async fn nonce(&self, account: Address, block: BlockId) -> Result<u64, RpcError> {
        self.quantity(Request::nonce(account, block)).await
    }

    pub async fn storage(&self, account: Address, slot: U256, block: BlockId) -> Result<U256, RpcError> {
        self.ask_for(Request::storage(account, slot, block)).await
    }

    pub async fn execute(&self, call: &EthCall, block: BlockId) -> Result<Bytes, RpcError> {
        self.ask_for(Request::execute(call, block)).await
    }

    /// As [`Self::call`], at any block and without an anchor.
    pub async fn view<C: SolCall>(&self, to: Address, call: &C, block: BlockId) -> Result<C::Return, RpcError> {
        self.returned::<C>(to, self.ask(Request::execute(&EthCall::function(to, call), block)).await)
    }

    pub async fn estimate_gas(&self, call: &EthCall, block: Option<BlockId>) -> Result<u64, RpcError> {
        self.quantity(Request::estimate_gas(call, block)).await
    }

    /// The result of each call, in a block `after` this one.
    pub async fn simulate(&self, simulation: &Simulation, after: BlockId) -> Result<Vec<Simulated>, RpcError> {
        #[derive(Deserialize)]
        struct Block {
            calls: Vec<Simulated>,
        }
        let [Block { calls }] = self.ask_for(Request::simulate(simulation, after)).await?;
        let count = simulation.calls.len();
        if calls.len() != count {
            return Err(self.shape(&format!("eth_simulateV1 gave {} results for {count} calls", calls.len())));
        }
        Ok(calls)
    }

    pub async fn transaction(&self, hash: B256) -> Result<Option<Transaction>, RpcError> {
        self.ask_for(Request::transaction(hash)).await
    }

    pub async fn receipt(&self, hash: B256) -> Result<Option<Receipt>, RpcError> {
        self.ask_for(Request::receipt(hash)).await
    }

    async fn quantity(&self, request: Request) -> Result<u64, RpcError> {
        Ok(self.ask_for::<U64>(request).await?.to())
    }
}
