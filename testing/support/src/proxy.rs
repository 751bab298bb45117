//! An HTTP proxy in front of a node, with a hook that answers each request.

use std::io;
use std::net::Ipv4Addr;

use axum::Router;
use axum::body::Bytes;
use axum::extract::DefaultBodyLimit;
use axum::http::StatusCode;
use axum::response::IntoResponse;
use tokio::net::TcpListener;
use tokio::task::AbortHandle;

/// Batches of simulations exceed axum's default of 2 MB.
const MAX_BODY_BYTES: usize = 64 << 20;

/// The node behind a proxy.
#[derive(Clone)]
pub struct Upstream {
    url: String,
    http: reqwest::Client,
}

impl Upstream {
    /// The node's answer to a JSON body.
    pub async fn forward(&self, body: impl Into<Bytes>) -> Result<Bytes, StatusCode> {
        let request = self.http.post(&self.url).header("content-type", "application/json").body(body.into());
        async { request.send().await?.bytes().await }.await.map_err(|_| StatusCode::BAD_GATEWAY)
    }
}

/// A running proxy. Dropping it stops it.
#[derive(Debug)]
pub struct Proxy {
    pub url: String,
    server: Option<AbortHandle>,
}

impl Proxy {
    /// Listens on a port of loopback; 0 takes any.
    pub async fn start<Answer>(
        upstream: &str,
        port: u16,
        hook: impl Fn(Upstream, Bytes) -> Answer + Clone + Send + Sync + 'static,
    ) -> io::Result<Self>
    where
        Answer: Future<Output: IntoResponse> + Send + 'static,
    {
        let listener = TcpListener::bind((Ipv4Addr::LOCALHOST, port)).await?;
        let url = format!("http://{}", listener.local_addr()?);
        let upstream = Upstream { url: upstream.to_owned(), http: reqwest::Client::new() };
        let router = Router::new().fallback(move |body: Bytes| hook(upstream, body));
        let server = axum::serve(listener, router.layer(DefaultBodyLimit::max(MAX_BODY_BYTES)));
        Ok(Self { url, server: Some(tokio::spawn(server.into_future()).abort_handle()) })
    }

    /// Lets it run until the runtime ends, and returns its URL.
    #[must_use]
    pub fn detach(mut self) -> String {
        self.server = None;
        self.url.clone()
    }
}

impl Drop for Proxy {
    fn drop(&mut self) {
        self.server.iter().for_each(AbortHandle::abort);
    }
}
