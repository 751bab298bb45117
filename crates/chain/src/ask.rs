//! Single requests, and their decoded answers.

use alloy::primitives::{Address, B256, Bytes};
use alloy::sol_types::SolCall;

use crate::request::decode;
use crate::{Answer, Request, Rpc, RpcError};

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
    pub async fn ask_for<T: serde::de::DeserializeOwned>(&self, request: Request) -> Result<T, RpcError> {
        decode(self.chain(), self.ask(request).await)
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
    pub(super) fn returned<C: SolCall>(&self, to: Address, answer: Answer) -> Result<C::Return, RpcError> {
        let returned: Bytes = serde_json::from_str(answer?.get()).map_err(|error| self.shape(&error.to_string()))?;
        C::abi_decode_returns(&returned)
            .map_err(|error| self.shape(&format!("{} of {to} returned {returned}: {error}", C::SIGNATURE)))
    }

    pub(super) fn shape(&self, cause: &str) -> RpcError {
        RpcError::shape(self.chain(), cause)
    }
}
