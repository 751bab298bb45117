//! Released names and signatures of items that have changed (docs/design/compatibility.md).

use crate::config::ExecutorConfig;
use crate::flight::Payload;
use crate::service::Executor;
use crate::service::StartError;
use alloy::primitives::Address;
use alloy::signers::local::PrivateKeySigner;
use ditto_chain::ChainConfig;
use ditto_core::telemetry::Check;
use ditto_protocol::clock::Clock;
use ditto_protocol::clock::SystemClock;
use ditto_tx::Account;
use ditto_tx::Fees;
use ditto_tx::Signed;
use std::path::PathBuf;

impl Payload {
    #[doc(hidden)]
    #[must_use]
    pub fn sign(&self, account: &Account, nonce: u64, fees: Fees) -> Option<Signed> {
        account.sign_call(nonce, &self.call(), fees, SystemClock.now_ms())
    }
}

impl Executor {
    #[doc(hidden)]
    pub async fn alone(
        chain: u64,
        endpoints: &ChainConfig,
        entry_point: Address,
        key: PrivateKeySigner,
        config: ExecutorConfig,
        directory: Option<PathBuf>,
        checks: (Check, Check),
    ) -> Result<Self, StartError> {
        Self::stand_alone(chain, endpoints, entry_point, key.into(), config, directory, checks).await
    }
}
