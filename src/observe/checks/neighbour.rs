//! Detects another process on this machine that has the same key, at once and without the network: an operator's consensus key, or
//! the signer's key of an executor that runs alone.
//!
//! A process with the key binds an abstract Unix socket whose name is derived from the key; the kernel frees the name when the process ends.
//! A second process finds the name in use, and the two stay connected while both run. Every user of the machine can see these names and
//! could bind one, so each side proves that it has the key; a process that cannot is ignored. Containers with their own network do not see
//! each other here: [`super::doppelganger`] detects them as peers.

use std::io;
use std::os::linux::net::SocketAddrExt;
use std::os::unix::net::{SocketAddr, UnixListener as StdListener, UnixStream as StdStream};
use std::time::Duration;

use alloy::primitives::{Address, B256, Keccak256};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::{UnixListener, UnixStream};
use tokio::sync::watch;
use tokio::task::JoinSet;
use tokio::time::timeout;
use tokio_util::sync::CancellationToken;

/// Pause between two attempts to bind the name.
const BIND_INTERVAL: Duration = Duration::from_millis(250);
/// A process with the key answers at once.
const HANDSHAKE_TIMEOUT: Duration = Duration::from_secs(1);
/// Connections at once. Only processes without the key open more.
const MAX_CONNECTIONS: usize = 16;

/// Whether another process on this machine has the key.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Neighbour {
    /// Not checked yet.
    Unknown,
    /// No other process of this machine has the key.
    None,
    /// The process with this id has it; 0 if the kernel does not report the id.
    Process(i32),
}

/// Watches for another process with this key until `stop`, and returns after the first check. Only processes that serve
/// this contract on this chain count, because signatures for other contracts cannot conflict.
pub async fn watch(key: &[u8], chain: u64, contract: Address, stop: CancellationToken) -> watch::Receiver<Neighbour> {
    let (state, mut receiver) = watch::channel(Neighbour::Unknown);
    let secret = Secret::derive(&[key, &chain.to_be_bytes(), contract.as_slice()].concat());
    tokio::spawn(async move {
        tokio::select! {
            () = stop.cancelled() => {}
            () = poll(&secret, &state) => {}
        }
    });
    // Fails only after `stop`.
    receiver.wait_for(|neighbour| *neighbour != Neighbour::Unknown).await.ok();
    receiver
}

async fn poll(secret: &Secret, state: &watch::Sender<Neighbour>) {
    let mut warned = false;
    loop {
        let result = match secret.address().and_then(|name| bind(&name)) {
            Ok(listener) => listen(secret, &listener, state).await,
            Err(error) if error.kind() == io::ErrorKind::AddrInUse => connect(secret, state).await,
            Err(error) => Err(error),
        };
        state.send_replace(Neighbour::None);
        if let Err(error) = result
            && !std::mem::replace(&mut warned, true)
        {
            tracing::warn!(%error, "a second process with this key on this machine is not detected here, at most on the \
                network");
        }
        tokio::time::sleep(BIND_INTERVAL).await;
    }
}

fn bind(name: &SocketAddr) -> io::Result<UnixListener> {
    let listener = StdListener::bind_addr(name)?;
    listener.set_nonblocking(true)?;
    UnixListener::from_std(listener)
}

/// Holds the socket's name, and accepts other processes.
async fn listen(secret: &Secret, listener: &UnixListener, state: &watch::Sender<Neighbour>) -> io::Result<()> {
    state.send_replace(Neighbour::None);
    let mut others = JoinSet::new();
    loop {
        tokio::select! {
            accepted = listener.accept() => {
                let (stream, _) = accepted?;
                if others.len() < MAX_CONNECTIONS {
                    others.spawn(accept(secret.clone(), stream, state.clone()));
                }
            }
            Some(_) = others.join_next() => {}
        }
    }
}

/// The listener's side of the handshake, in which both sides prove that they have the key.
async fn accept(secret: Secret, mut stream: UnixStream, state: watch::Sender<Neighbour>) {
    let own = nonce();
    let proven = timeout(HANDSHAKE_TIMEOUT, async {
        let theirs = read_word(&mut stream).await?;
        stream.write_all(&secret.proof("first", &theirs).0).await?;
        stream.write_all(&own.0).await?;
        io::Result::Ok(read_word(&mut stream).await? == secret.proof("second", &own))
    });
    if matches!(proven.await, Ok(Ok(true))) {
        report_until_closed(&mut stream, &state).await;
    }
}

/// Connects to the process that holds the socket's name, and reports it if it proves that it has the key.
async fn connect(secret: &Secret, state: &watch::Sender<Neighbour>) -> io::Result<()> {
    let stream = StdStream::connect_addr(&secret.address()?)?;
    stream.set_nonblocking(true)?;
    let mut stream = UnixStream::from_std(stream)?;
    let own = nonce();
    let proven = timeout(HANDSHAKE_TIMEOUT, async {
        stream.write_all(&own.0).await?;
        if read_word(&mut stream).await? != secret.proof("first", &own) {
            return io::Result::Ok(false);
        }
        let theirs = read_word(&mut stream).await?;
        stream.write_all(&secret.proof("second", &theirs).0).await?;
        Ok(true)
    });
    if !matches!(proven.await, Ok(Ok(true))) {
        return Err(io::Error::other(
            "a process without the key uses the name by which two processes with the key \
            detect each other",
        ));
    }
    report_until_closed(&mut stream, state).await;
    Ok(())
}

/// Used once, so that a proof is valid for one connection only.
fn nonce() -> B256 {
    B256::from(rand::random::<[u8; 32]>())
}

async fn read_word(stream: &mut UnixStream) -> io::Result<B256> {
    let mut word = B256::ZERO;
    stream.read_exact(&mut word.0).await?;
    Ok(word)
}

/// Reports the other process until it ends.
async fn report_until_closed(stream: &mut UnixStream, state: &watch::Sender<Neighbour>) {
    let process = stream.peer_cred().ok().and_then(|peer| peer.pid()).unwrap_or_default();
    state.send_replace(Neighbour::Process(process));
    // Nothing more is sent, so any result means that it ended.
    stream.read_u8().await.ok();
    state.send_replace(Neighbour::None);
}

/// Known only to processes with the key.
#[derive(Clone)]
struct Secret(B256);

impl Secret {
    fn derive(key: &[u8]) -> Self {
        Self(hash(&[b"ditto: one key, one process", key]))
    }

    fn address(&self) -> io::Result<SocketAddr> {
        let name = hash(&[b"name", &self.0.0]);
        SocketAddr::from_abstract_name(format!("ditto-operator-{}", alloy::hex::encode(&name[..16])))
    }

    fn proof(&self, side: &str, nonce: &B256) -> B256 {
        hash(&[side.as_bytes(), &self.0.0, &nonce.0])
    }
}

fn hash(parts: &[&[u8]]) -> B256 {
    let mut hash = Keccak256::new();
    for part in parts {
        hash.update(part);
    }
    hash.finalize()
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use ditto_protocol::bls::SecretKey;

    use super::*;

    fn key() -> SecretKey {
        // A different key in each run, because socket names are machine-wide.
        SecretKey::derive(&nonce().0).unwrap()
    }

    /// Keeps the paused clock from advancing until the result is dropped, so that no handshake times out. tokio does
    /// not advance it while a blocking task runs.
    fn hold_clock() -> std::sync::mpsc::Sender<()> {
        let (guard, dropped) = std::sync::mpsc::channel();
        tokio::task::spawn_blocking(move || dropped.recv_timeout(ditto_fixtures::PATIENCE));
        guard
    }

    #[tokio::test(start_paused = true)]
    async fn two_processes_with_one_key_detect_each_other_until_one_ends() {
        let _held = hold_clock();
        let (key, other) = (key(), key());
        let stops = [CancellationToken::new(), CancellationToken::new(), CancellationToken::new()];
        let mut first = watch(&key.to_bytes(), 1, Address::ZERO, stops[0].clone()).await;
        let stranger = watch(&other.to_bytes(), 1, Address::ZERO, stops[1].clone()).await;
        assert_eq!((*first.borrow(), *stranger.borrow()), (Neighbour::None, Neighbour::None));
        let own = Neighbour::Process(std::process::id().try_into().unwrap());
        let mut second = watch(&key.to_bytes(), 1, Address::ZERO, stops[2].clone()).await;
        assert_eq!(*second.borrow(), own, "before it does anything else");
        first.wait_for(|met| *met == own).await.unwrap();
        assert_eq!(*stranger.borrow(), Neighbour::None);
        stops[0].cancel();
        second.wait_for(|met| *met == Neighbour::None).await.unwrap();
    }

    #[tokio::test(start_paused = true)]
    async fn a_process_that_holds_the_name_without_the_key_does_not_stop_signing() {
        let _held = hold_clock();
        let key = key();
        let squatter = bind(&Secret::derive(&key.to_bytes()).address().unwrap()).unwrap();
        tokio::spawn(async move {
            let (mut stream, _) = squatter.accept().await.unwrap();
            stream.write_all(&[7; 64]).await.unwrap();
        });
        assert_eq!(*watch(&key.to_bytes(), 1, Address::ZERO, CancellationToken::new()).await.borrow(), Neighbour::None);
    }
}
