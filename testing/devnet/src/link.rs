//! A TCP proxy that delays both directions, as the distance between two nodes, or to an endpoint, does.

use std::net::Ipv4Addr;
use std::time::Duration;

use anyhow::Context;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::tcp::{OwnedReadHalf, OwnedWriteHalf};
use tokio::net::{TcpListener, TcpStream};
use tokio::time::{Instant, sleep_until};

use crate::anvil::Chain;

/// At most this many chunks of this size are under way in one direction.
const CHUNKS: usize = 256;
const CHUNK_BYTES: usize = 64 * 1024;

/// Forwards a new port to `port`, until the runtime ends. Returns the new port.
pub(crate) fn delayed(port: u16, delay: Duration) -> anyhow::Result<u16> {
    let own = ditto_runtime::ports::free_port()?;
    let listener = std::net::TcpListener::bind((Ipv4Addr::LOCALHOST, own))?;
    listener.set_nonblocking(true)?;
    let listener = TcpListener::from_std(listener)?;
    tokio::spawn(async move {
        while let Ok((near, _)) = listener.accept().await {
            let Ok(far) = TcpStream::connect((Ipv4Addr::LOCALHOST, port)).await else { continue };
            if near.set_nodelay(true).and(far.set_nodelay(true)).is_ok() {
                let (near, far) = (near.into_split(), far.into_split());
                tokio::spawn(forward(near.0, far.1, delay));
                tokio::spawn(forward(far.0, near.1, delay));
            }
        }
    });
    Ok(own)
}

/// Puts this round trip between the chain and everything that connects to its URL from now on.
pub(crate) fn move_away(chain: &mut Chain, round_trip_ms: Option<u64>) -> anyhow::Result<()> {
    let Some(round_trip) = round_trip_ms.map(Duration::from_millis) else { return Ok(()) };
    let port = reqwest::Url::parse(&chain.url)?.port().context("the chain's URL has no port")?;
    chain.url = format!("http://127.0.0.1:{}", delayed(port, round_trip / 2)?);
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
