//! Runs `ditto-workflow`, whose endpoints the package reaches: `workflows/sdk/command`.

use std::sync::Arc;

use ditto_chain::{Host, RpcUrl, connect_with};
use ditto_host::host_task;
use futures::future::BoxFuture;
use serde_json::json;

#[derive(Debug)]
struct Endpoints(Vec<RpcUrl>);

impl Host for Endpoints {
    fn answer(&self, body: String) -> BoxFuture<'_, Result<Vec<u8>, String>> {
        let request = json!(["rpc", Vec::from_iter(self.0.iter().map(RpcUrl::expose)), body]);
        Box::pin(async { host_task(request).await.map(String::into_bytes).map_err(|error| error.to_string()) })
    }
}

/// Returns the last line of the session.
pub(crate) async fn answer() -> String {
    connect_with(Box::new(|urls| Arc::new(Endpoints(urls.to_vec()))));
    json!({ "result": ditto_author::npm_command().await }).to_string()
}
