//! Released names and signatures of items that have changed (docs/design/compatibility.md).

use crate::ChainConfig;
use crate::MockTransport;
use crate::RpcConfigError;
use crate::heads::Heads;
use crate::rpc::Rpc;
use crate::stall::Stall;
use std::sync::Arc;

impl Heads {
    #[doc(hidden)]
    #[must_use]
    pub fn still(&self, now_ms: u64) -> Option<Stall> {
        self.stall(now_ms)
    }
}

impl Rpc {
    #[doc(hidden)]
    pub fn playing(
        chain: u64,
        config: &ChainConfig,
        transport: Arc<dyn MockTransport>,
    ) -> Result<Self, RpcConfigError> {
        Self::with_transport(chain, config, transport)
    }
}
