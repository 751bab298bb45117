//! A chain that another program connects to, such as a dapp with its user's wallet.

use std::fmt::Debug;
use std::sync::Arc;

use futures::future::BoxFuture;

use crate::{Rpc, RpcConfigError};

/// The program that forwards requests.
pub trait Host: Debug + Send + Sync {
    /// The answer to a JSON-RPC batch, or the reason why there is none.
    fn answer(&self, body: String) -> BoxFuture<'_, Result<Vec<u8>, String>>;
}

/// A client whose requests go to the host.
///
/// # Errors
/// As [`Rpc::new`].
pub fn hosted(chain: u64, host: Arc<dyn Host>) -> Result<Rpc, RpcConfigError> {
    cfg_select! {
        not(target_family = "wasm") => {
            let mut config = crate::ChainConfig::new(vec!["http://host.invalid".into()]);
            // The host limits its own requests.
            config.limits.concurrency = 256;
            Rpc::with_transport(chain, &config, Arc::new(Transport(host)))
        }
        _ => Ok(Rpc { chain, host, limits: crate::RpcLimits::default(), page_size: Default::default() }),
    }
}

#[cfg(not(target_family = "wasm"))]
#[derive(Debug)]
struct Transport(Arc<dyn Host>);

#[cfg(not(target_family = "wasm"))]
impl crate::MockTransport for Transport {
    fn answer<'a>(
        &'a self,
        _: &'a alloy::transports::http::reqwest::Url,
        body: String,
    ) -> BoxFuture<'a, Result<Vec<u8>, String>> {
        self.0.answer(body)
    }
}
