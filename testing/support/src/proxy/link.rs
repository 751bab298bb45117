//! Delays a stream of bytes in both directions, as a distance does.

use std::io;
use std::net::Ipv4Addr;
use std::time::Duration;

use tokio::io::{AsyncRead, AsyncReadExt, AsyncWrite, AsyncWriteExt};
use tokio::net::{TcpListener, TcpStream};
use tokio::time::{Instant, sleep_until};

/// At most this many chunks of this size are under way in one direction.
const CHUNKS: usize = 256;
const CHUNK_BYTES: usize = 64 * 1024;

/// Forwards a new TCP port of loopback to `port`, until the runtime ends. Returns the new port.
pub fn delayed(port: u16, delay: Duration) -> io::Result<u16> {
    let own = ditto_daemon::ports::free_port()?;
    let listener = std::net::TcpListener::bind((Ipv4Addr::LOCALHOST, own))?;
    listener.set_nonblocking(true)?;
    let listener = TcpListener::from_std(listener)?;
    tokio::spawn(async move {
        while let Ok((near, _)) = listener.accept().await {
            tokio::spawn(connect(near, port, delay));
        }
    });
    Ok(own)
}

async fn connect(near: TcpStream, port: u16, delay: Duration) -> io::Result<()> {
    let far = TcpStream::connect((Ipv4Addr::LOCALHOST, port)).await?;
    near.set_nodelay(true)?;
    far.set_nodelay(true)?;
    relay(near, far, |_| delay, |_| delay).await;
    Ok(())
}

/// Joins two streams. `there` and `back` get the length of each chunk, and return its delay.
pub(super) async fn relay(
    near: impl AsyncRead + AsyncWrite,
    far: impl AsyncRead + AsyncWrite,
    there: impl Fn(u64) -> Duration,
    back: impl Fn(u64) -> Duration,
) {
    let (from_near, to_near) = tokio::io::split(near);
    let (from_far, to_far) = tokio::io::split(far);
    tokio::join!(forward(from_near, to_far, there), forward(from_far, to_near, back));
}

/// Reads while earlier chunks still wait, so that a long message is delayed only once.
async fn forward(mut from: impl AsyncRead + Unpin, mut to: impl AsyncWrite + Unpin, delay: impl Fn(u64) -> Duration) {
    let (sender, mut chunks) = tokio::sync::mpsc::channel(CHUNKS);
    let reading = async move {
        let mut buffer = vec![0; CHUNK_BYTES];
        while let Ok(count @ 1..) = from.read(&mut buffer).await
            && sender.send((Instant::now() + delay(count as u64), buffer[..count].to_vec())).await.is_ok()
        {}
    };
    let writing = async move {
        while let Some((due, chunk)) = chunks.recv().await {
            sleep_until(due).await;
            to.write_all(&chunk).await?;
        }
        to.shutdown().await
    };
    // A failed write means that the other side has gone, which the opposite direction notices too.
    let ((), _written) = tokio::join!(reading, writing);
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test(start_paused = true)]
    async fn a_long_message_is_delayed_once_in_each_direction_and_its_end_is_passed_on() {
        let (mut client, near) = tokio::io::duplex(CHUNK_BYTES);
        let (far, mut server) = tokio::io::duplex(CHUNK_BYTES);
        tokio::spawn(relay(near, far, |_| Duration::from_secs(1), |_| Duration::from_secs(3)));
        let message = vec![7; 10 * CHUNK_BYTES];
        let began = Instant::now();

        client.write_all(&message).await.unwrap();
        client.shutdown().await.unwrap();
        let mut received = Vec::new();
        server.read_to_end(&mut received).await.unwrap();
        assert_eq!(received, message);
        assert_eq!(began.elapsed().as_secs(), 1);

        server.write_u8(9).await.unwrap();
        assert_eq!(client.read_u8().await.unwrap(), 9);
        assert_eq!(began.elapsed().as_secs(), 4);
    }
}
