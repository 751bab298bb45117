//! Accepts the connections of all our HTTP servers, and bounds the descriptors that they hold.
//!
//! `axum::serve` accepts any number of connections, and keeps idle ones for ever. A node that has no descriptor left can
//! reach neither its endpoints nor its peers.

use std::pin::pin;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use axum::Router;
use axum::serve::Listener;
use hyper::Request;
use hyper::body::Incoming;
use hyper::server::conn::http1;
use hyper::service::{Service, service_fn};
use hyper_util::rt::{TokioIo, TokioTimer};
use hyper_util::service::TowerToHyperService;
use rustix::process::{Resource, getrlimit};
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::watch;
use tokio::task::JoinSet;
use tokio::time::{sleep, timeout};
use tokio_util::sync::CancellationToken;

/// A server gets one in this many of the process's descriptors. A node has at most two servers.
const DESCRIPTOR_SHARE: u64 = 8;
/// Bounds the connections' buffers where descriptors are plentiful.
const MAX_CONNECTIONS: usize = 1_024;
/// The time for a request's headers to arrive, and so the longest that a connection may be idle. It is hyper's default.
const IDLE_TIMEOUT: Duration = Duration::from_secs(30);
/// A full server leaves a new connection this long to send its first request.
const FIRST_REQUEST_TIMEOUT: Duration = Duration::from_millis(500);
/// The time to finish a request on a connection that has to close. It ends bodies and responses that are stuck.
const CLOSE_TIMEOUT: Duration = Duration::from_secs(30);

/// Serves until `stop`, and then finishes the open requests. Dropping the future closes all connections.
///
/// While the server is full, new connections wait in the kernel's queue, and idle ones are closed to admit them.
pub async fn serve_http(listener: TcpListener, router: Router, stop: CancellationToken) {
    let share = getrlimit(Resource::Nofile).current.map_or(u64::MAX, |descriptors| descriptors / DESCRIPTOR_SHARE);
    let limit = usize::try_from(share).unwrap_or(usize::MAX).clamp(1, MAX_CONNECTIONS);
    serve_at_most(limit, listener, router, stop).await;
}

async fn serve_at_most(limit: usize, mut listener: TcpListener, router: Router, stop: CancellationToken) {
    let fullness = watch::Sender::new(false);
    let mut connections = JoinSet::new();
    loop {
        let is_full = connections.len() >= limit;
        fullness.send_if_modified(|was_full| std::mem::replace(was_full, is_full) != is_full);
        tokio::select! {
            () = stop.cancelled() => break,
            Some(ended) = connections.join_next() => {
                if let Err(error) = ended {
                    tracing::error!(%error, "an HTTP request panicked; this is a bug");
                }
            }
            // Unlike tokio's, this `accept` waits and tries again after an error.
            (stream, _) = Listener::accept(&mut listener), if !is_full => {
                connections.spawn(serve_connection(stream, router.clone(), fullness.subscribe(), stop.clone()));
            }
        }
    }
    drop(listener);
    while connections.join_next().await.is_some() {}
}

async fn serve_connection(
    stream: TcpStream,
    router: Router,
    mut is_full: watch::Receiver<bool>,
    stop: CancellationToken,
) {
    let has_had_request = Arc::new(AtomicBool::new(false));
    let service = service_fn({
        let has_had_request = has_had_request.clone();
        let router = TowerToHyperService::new(router);
        move |request: Request<Incoming>| {
            has_had_request.store(true, Ordering::Relaxed);
            router.call(request)
        }
    });
    let connection = http1::Builder::new()
        .timer(TokioTimer::new())
        .header_read_timeout(IDLE_TIMEOUT)
        .serve_connection(TokioIo::new(stream), service);
    let mut connection = pin!(connection);
    let displaced = async {
        sleep(FIRST_REQUEST_TIMEOUT).await;
        // An error means that the server has ended, so the connection must close too.
        drop(is_full.wait_for(|is_full| *is_full).await);
    };
    let ended = tokio::select! {
        // A request that has arrived is answered.
        biased;
        ended = connection.as_mut() => Ok(ended),
        _ = stop.run_until_cancelled(displaced) => {
            // hyper closes a connection at once between requests, but waits for the rest of a first one.
            if !has_had_request.load(Ordering::Relaxed) {
                return;
            }
            connection.as_mut().graceful_shutdown();
            timeout(CLOSE_TIMEOUT, connection).await
        }
    };
    match ended {
        Ok(Ok(())) => {}
        Ok(Err(error)) => tracing::trace!(%error, "an HTTP connection failed"),
        Err(_elapsed) => tracing::debug!("an HTTP request did not end in time and was cancelled"),
    }
}

#[cfg(test)]
mod tests {
    use std::net::SocketAddr;

    use axum::routing::get;
    use tokio::io::{AsyncReadExt, AsyncWriteExt};
    use tokio::sync::Barrier;

    use super::*;

    async fn start(limit: usize, router: Router) -> SocketAddr {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let address = listener.local_addr().unwrap();
        let router = router.route("/", get(async || "answer"));
        tokio::spawn(serve_at_most(limit, listener, router, CancellationToken::new()));
        address
    }

    async fn request(address: SocketAddr, path: &str) -> TcpStream {
        let mut stream = TcpStream::connect(address).await.unwrap();
        let request = format!("GET {path} HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n");
        stream.write_all(request.as_bytes()).await.unwrap();
        stream
    }

    async fn read_until_closed(mut stream: TcpStream) -> String {
        let mut text = String::new();
        stream.read_to_string(&mut text).await.unwrap();
        text
    }

    #[tokio::test]
    async fn a_full_server_closes_idle_connections_and_finishes_requests() {
        let barrier = Arc::new(Barrier::new(2));
        let in_handler = barrier.clone();
        let slow = async move || {
            in_handler.wait().await;
            "slow answer"
        };
        let address = start(2, Router::new().route("/slow", get(slow))).await;
        let busy = request(address, "/slow").await;
        let idle = TcpStream::connect(address).await.unwrap();

        assert!(read_until_closed(request(address, "/").await).await.ends_with("answer"));
        // It was closed before the third connection was accepted.
        let mut idle = idle.into_std().unwrap();
        assert_eq!(std::io::Read::read(&mut idle, &mut [0]).unwrap(), 0);
        barrier.wait().await;
        assert!(read_until_closed(busy).await.ends_with("slow answer"));
    }

    #[tokio::test]
    async fn a_full_server_does_not_wait_for_the_rest_of_a_request() {
        const WHOLE: &str = "GET / HTTP/1.1\r\nHost: localhost\r\n\r\n";
        for answered in [0, 1] {
            let address = start(1, Router::new()).await;
            let mut stalled = TcpStream::connect(address).await.unwrap();
            stalled.write_all(format!("{}G", WHOLE.repeat(answered)).as_bytes()).await.unwrap();
            // The server's own timeouts would also close it.
            let closed = timeout(CLOSE_TIMEOUT.min(IDLE_TIMEOUT) / 2, read_until_closed(stalled)).await;
            assert_eq!(closed.unwrap().matches("answer").count(), answered);
            assert!(read_until_closed(request(address, "/").await).await.ends_with("answer"));
        }
    }

    #[tokio::test]
    async fn a_burst_beyond_the_limit_is_answered() {
        let address = start(2, Router::new()).await;
        let mut streams = Vec::new();
        for _ in 0..20 {
            streams.push(request(address, "/").await);
        }
        for stream in streams {
            assert!(read_until_closed(stream).await.ends_with("answer"));
        }
    }

    #[tokio::test(start_paused = true)]
    async fn an_idle_connection_is_closed_before_the_server_is_full() {
        let address = start(8, Router::new()).await;
        assert_eq!(read_until_closed(TcpStream::connect(address).await.unwrap()).await, "");
    }
}
