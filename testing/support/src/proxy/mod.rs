//! The proxy that tests, the devnet and scripts put in front of a node: scenarios/README.md.
//!
//! A request is counted, held and delayed. It is then refused, or given to the proxy's hook. The hook usually passes it to
//! [`Upstream::forward`], which applies the faults that change an answer.

mod batch;
mod blocks;
mod control;
mod faults;
mod limited;
pub mod link;
mod more_logs;
mod node;
mod old_chain;
pub mod provider;
mod subscription;
mod upstream;
mod view;

use std::io;
use std::net::{Ipv4Addr, SocketAddr};
use std::num::NonZeroU64;
use std::sync::Arc;
use std::time::Duration;

use axum::Router;
use axum::body::{Bytes, HttpBody};
use axum::extract::Request;
use axum::http::{StatusCode, header};
use axum::response::{IntoResponse, Response};
use axum::serve::ListenerExt;
use tokio::net::TcpListener;
use tokio::task::AbortHandle;

pub use self::control::{Control, Counts};
pub use self::faults::{Faults, LogSource, Replacement};
use self::node::Node;
use self::old_chain::OldChain;
pub use self::old_chain::SKIP_METHOD;
pub use self::upstream::Upstream;

/// Batches of simulations have many megabytes.
const MAX_BODY_BYTES: usize = 64 << 20;
const JSON: [(header::HeaderName, &str); 1] = [(header::CONTENT_TYPE, "application/json")];

/// A running proxy. Dropping it stops it.
#[derive(Debug)]
pub struct Proxy {
    pub url: String,
    pub control: Control,
    servers: Vec<AbortHandle>,
}

impl Proxy {
    /// Starts a proxy whose hook answers each request. It listens on a port of loopback; 0 takes any.
    ///
    /// It refuses subscriptions, because they would bypass the hook.
    pub async fn start<Answer>(
        upstream: &str,
        port: u16,
        hook: impl Fn(Upstream, Bytes) -> Answer + Clone + Send + Sync + 'static,
    ) -> io::Result<Self>
    where
        Answer: Future<Output: IntoResponse> + Send + 'static,
    {
        let faults = Faults { no_subscriptions: true, ..Faults::default() };
        Self::listen(upstream, (Ipv4Addr::LOCALHOST, port).into(), faults, hook).await
    }

    /// Starts a proxy that forwards everything, with these faults.
    pub async fn with_faults(upstream: &str, address: SocketAddr, faults: Faults) -> io::Result<Self> {
        Self::listen(upstream, address, faults, forward).await
    }

    /// Starts a proxy on loopback that also answers [`SKIP_METHOD`], and serves the blocks that anvil then skips.
    pub async fn old_chain(anvil: &str, block_ms: NonZeroU64) -> io::Result<Self> {
        let chain = Arc::new(OldChain::new(block_ms));
        let hook = move |upstream: Upstream, body| {
            let chain = chain.clone();
            async move { chain.answer(&upstream, body).await.map(|answer| (JSON, answer)) }
        };
        Self::listen(anvil, (Ipv4Addr::LOCALHOST, 0).into(), Faults::default(), hook).await
    }

    async fn listen<Answer>(
        upstream: &str,
        address: SocketAddr,
        faults: Faults,
        hook: impl Fn(Upstream, Bytes) -> Answer + Clone + Send + Sync + 'static,
    ) -> io::Result<Self>
    where
        Answer: Future<Output: IntoResponse> + Send + 'static,
    {
        let control = Control::new(faults);
        let upstream = Upstream::new(Node::new(upstream)?, control.clone());
        let hook = move |upstream, body| {
            let answer = hook(upstream, body);
            async move { answer.await.into_response() }
        };
        let router = Router::new().fallback(move |request: Request| handle(upstream, request, hook));
        let (url, server) = serve(address, router).await?;
        Ok(Self { url, control, servers: vec![server] })
    }

    /// Serves [`Self::control`] to other processes, on loopback. Returns its URL.
    pub async fn serve_control(&mut self) -> io::Result<String> {
        let (url, server) = serve((Ipv4Addr::LOCALHOST, 0).into(), self.control.routes()).await?;
        self.servers.push(server);
        Ok(url)
    }

    /// Lets it run until the runtime ends, and returns its URL.
    #[must_use]
    pub fn detach(mut self) -> String {
        self.servers.clear();
        self.url.clone()
    }
}

impl Drop for Proxy {
    fn drop(&mut self) {
        self.servers.iter().for_each(AbortHandle::abort);
    }
}

async fn serve(address: SocketAddr, router: Router) -> io::Result<(String, AbortHandle)> {
    let listener = TcpListener::bind(address).await?;
    let url = format!("http://{}", listener.local_addr()?);
    // Nagle's algorithm would add a delay of its own. This fails only if the client has gone.
    let listener = listener.tap_io(|connection| drop(connection.set_nodelay(true)));
    Ok((url, tokio::spawn(axum::serve(listener, router).into_future()).abort_handle()))
}

async fn forward(upstream: Upstream, body: Bytes) -> impl IntoResponse {
    upstream.forward(body).await.map(|answer| (JSON, answer))
}

async fn handle<Answer>(
    upstream: Upstream,
    request: Request,
    hook: impl FnOnce(Upstream, Bytes) -> Answer + Send + 'static,
) -> Result<Response, StatusCode>
where
    Answer: Future<Output = Response> + Send + 'static,
{
    let control = upstream.control.clone();
    if request.headers().contains_key(header::UPGRADE) {
        return subscription::open(&upstream.node, control, request).await;
    }
    let body = axum::body::to_bytes(request.into_body(), MAX_BODY_BYTES).await;
    let body = body.map_err(|_| StatusCode::PAYLOAD_TOO_LARGE)?;
    control.admit(&body).await;

    let one_way = control.faults().one_way();
    let answering = async move {
        pause(one_way).await;
        let faults = upstream.control.faults();
        if let Some(refusal) = refusal(&faults) {
            return refusal;
        }
        match faults.provider {
            Some(provider) => limited::answer(provider, upstream, body, hook).await.into_response(),
            None => hook(upstream, body).await,
        }
    };
    let answer = if one_way.is_zero() {
        answering.await
    } else {
        // A request that is under way arrives even if its client has died.
        tokio::spawn(answering).await.map_err(|_| StatusCode::INTERNAL_SERVER_ERROR)?
    };

    let faults = control.faults();
    pause(faults.one_way() + Duration::from_millis(faults.answer_delay_ms)).await;
    control.count(|counts| counts.answer_bytes += answer.body().size_hint().lower());
    Ok(answer)
}

/// The provider's own answer to a request that does not reach its node.
fn refusal(faults: &Faults) -> Option<Response> {
    let seconds = faults.retry_after_seconds?;
    Some((StatusCode::TOO_MANY_REQUESTS, [(header::RETRY_AFTER, seconds.to_string())]).into_response())
}

/// Even a timer of no length would wait for the next millisecond.
async fn pause(delay: Duration) {
    if !delay.is_zero() {
        tokio::time::sleep(delay).await;
    }
}

#[cfg(test)]
mod tests;
