//! A TCP proxy that delays both directions, as the distance between two nodes, or to an endpoint, does.

use std::net::Ipv4Addr;
use std::time::Duration;

use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::tcp::{OwnedReadHalf, OwnedWriteHalf};
use tokio::net::{TcpListener, TcpStream};
use tokio::time::{Instant, sleep_until};

/// At most this many chunks of this size are under way in one direction.
const CHUNKS: usize = 256;
const CHUNK_BYTES: usize = 64 * 1024;

/// Where a connection leads, and how long its bytes take.
#[derive(Clone, Copy)]
pub(crate) struct Route {
    pub port: u16,
    pub there: Duration,
    pub back: Duration,
}

/// Forwards a new port to `port`, until the runtime ends. Returns the new port.
pub(crate) fn delayed(port: u16, delay: Duration) -> anyhow::Result<u16> {
    routed(move |_| Route { port, there: delay, back: delay })
}

/// As [`delayed`], with a route that depends on the first byte that the client sends.
pub(crate) fn routed(route: impl Fn(u8) -> Route + Copy + Send + 'static) -> anyhow::Result<u16> {
    let own = ditto_runtime::ports::free_port()?;
    let listener = std::net::TcpListener::bind((Ipv4Addr::LOCALHOST, own))?;
    listener.set_nonblocking(true)?;
    let listener = TcpListener::from_std(listener)?;
    tokio::spawn(async move {
        while let Ok((near, _)) = listener.accept().await {
            tokio::spawn(connect(near, route));
        }
    });
    Ok(own)
}

async fn connect(near: TcpStream, route: impl FnOnce(u8) -> Route) -> std::io::Result<()> {
    let mut first = [0];
    near.peek(&mut first).await?;
    let Route { port, there, back } = route(first[0]);
    let far = TcpStream::connect((Ipv4Addr::LOCALHOST, port)).await?;
    near.set_nodelay(true)?;
    far.set_nodelay(true)?;
    let (from_near, to_near) = near.into_split();
    let (from_far, to_far) = far.into_split();
    tokio::join!(forward(from_near, to_far, there), forward(from_far, to_near, back));
    Ok(())
}

async fn forward(mut from: OwnedReadHalf, mut to: OwnedWriteHalf, delay: Duration) {
    let (sender, mut chunks) = tokio::sync::mpsc::channel(CHUNKS);
    let reading = async move {
        let mut buffer = vec![0; CHUNK_BYTES];
        while let Ok(count @ 1..) = from.read(&mut buffer).await
            && sender.send((Instant::now() + delay, buffer[..count].to_vec())).await.is_ok()
        {}
    };
    let writing = async move {
        while let Some((due, chunk)) = chunks.recv().await {
            sleep_until(due).await;
            if to.write_all(&chunk).await.is_err() {
                break;
            }
        }
    };
    tokio::join!(reading, writing);
}
