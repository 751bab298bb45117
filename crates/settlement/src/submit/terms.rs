//! The AttestationCenter's gas terms, read once for each head.

use alloy::primitives::{Address, B256, Bytes};
use alloy::sol_types::SolCall;
use ditto_chain::bindings::attestation_center::AttestationCenter::{GasTerms, gasTermsCall};
use ditto_chain::{Rpc, RpcError};
use parking_lot::Mutex;

use super::AtHead;
use super::call::view_call;

/// The contract's default, which is also its minimum.
const MINIMUM_TERMS: GasTerms =
    GasTerms { reserveBase: 60_000, reservePerOperation: 8_000, alone: 120_000, perOperation: 40_000, base: 150_000 };

#[derive(Debug, Default)]
pub struct Terms {
    at_head: AtHead<GasTerms>,
    last: Mutex<Option<GasTerms>>,
}

impl Terms {
    /// The terms for a request that cannot wait for [`Self::read`].
    pub(super) fn assumed(&self) -> GasTerms {
        self.last.lock().clone().unwrap_or(MINIMUM_TERMS)
    }

    pub(super) async fn read(&self, rpc: &Rpc, center: Address, head: Option<B256>) -> Result<GasTerms, RpcError> {
        let read = async {
            let returned: Bytes = rpc.ask_for(view_call(center, &gasTermsCall {}.abi_encode().into())).await?;
            let terms = gasTermsCall::abi_decode_returns(&returned)
                .map_err(|error| RpcError::shape(rpc.chain(), error.to_string()))?;
            *self.last.lock() = Some(terms.clone());
            Ok(terms)
        };
        self.at_head.get(head, read).await
    }
}
