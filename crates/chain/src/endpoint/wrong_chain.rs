//! Asks an endpoint for its chain's id, and leaves it out while that is another one.

use std::time::Instant;

use alloy::primitives::U64;

use super::{Endpoint, Fault};
use crate::wire::jsonrpc::Reply;
use crate::{Request, RpcConfigError};

/// Follows the error of an endpoint that is on another chain while others work.
pub(crate) const LEFT_OUT: &str = "Until then it is left out: nothing is read from it or sent to it";

impl Endpoint {
    /// The id of the endpoint's chain.
    pub(crate) async fn chain_id(&self) -> Result<u64, Fault> {
        let request = Request::chain_id();
        match self.exchange(&[&request]).await?.pop() {
            Some(Reply::Result(id)) => serde_json::from_str::<U64>(id.get())
                .map(|id| id.to())
                .map_err(|_| Fault::Garbled("eth_chainId is not a quantity".into())),
            _ => Err(Fault::Incomplete),
        }
    }

    /// Checks the endpoint's chain id; the endpoint is excluded while the id is wrong. Fails if it reports none.
    pub(crate) async fn verify_chain_id(&self) -> Result<(), Fault> {
        let was_on_wrong_chain = self.chain_id_check.wrong_chain().is_some();
        let found = self.chain_id().await.inspect_err(|fault| {
            if matches!(fault, Fault::Unreachable(..) | Fault::Status { .. }) {
                self.meters.up.set(0.0);
            }
        })?;
        match self.record_chain_id(found) {
            Err(fault) => self.fault(&fault),
            // An endpoint that fails other requests must answer those before it counts as healthy.
            Ok(()) if was_on_wrong_chain || self.trouble().is_none() => self.answered(),
            Ok(()) => {}
        }
        Ok(())
    }

    /// The error of an endpoint that is on another chain.
    pub(crate) fn wrong_chain_error(&self) -> Option<RpcConfigError> {
        let found = self.chain_id_check.wrong_chain()?;
        Some(RpcConfigError::WrongChain { expected: self.chain, endpoint: self.name.clone(), found })
    }

    /// Only an explicit other id counts: an endpoint without `eth_chainId` is accepted.
    pub(super) fn check_chain(&self, reply: Option<Reply>) -> Result<(), Fault> {
        let Some(Reply::Result(id)) = reply else {
            return self.chain_id_check.wrong_chain().map_or(Ok(()), |found| Err(Fault::WrongChain(found)));
        };
        self.record_chain_id(serde_json::from_str::<U64>(id.get()).map_or(self.chain, |id| id.to()))
    }

    fn record_chain_id(&self, found: u64) -> Result<(), Fault> {
        if self.chain_id_check.record_chain_id(found, Instant::now())
            && let Some(error) = self.wrong_chain_error()
        {
            tracing::warn!("{error}. {LEFT_OUT}");
        }
        if found == self.chain { Ok(()) } else { Err(Fault::WrongChain(found)) }
    }
}
