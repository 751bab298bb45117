//! Reaches endpoints through the package, for `ditto-workflow`.

use std::sync::Arc;

use ditto_author_core::internal::package::channel::Channel;
use ditto_chain::RpcUrl;
use ditto_chain::internal::Host;
use futures::future::BoxFuture;
use serde_json::Value;

/// The endpoints with these URLs, instead of a dapp's client.
#[derive(Debug)]
pub(crate) struct Remote {
    pub channel: Arc<Channel>,
    pub urls: Vec<RpcUrl>,
}

impl Host for Remote {
    fn answer(&self, body: String) -> BoxFuture<'_, Result<Vec<u8>, String>> {
        let urls: Value = self.urls.iter().map(RpcUrl::expose).collect();
        self.channel.ask(&urls.to_string(), &body)
    }
}
