//! `peers.txt` in the state directory: one line for each address of a remembered peer.
//!
//! The file only suggests where to dial. So a node starts without it, and skips lines that it cannot read.

use std::collections::HashMap;
use std::fs::{self, File};
use std::io::{self, Read};
use std::path::{Path, PathBuf};
use std::time::Duration;

use alloy::primitives::Address;
use ditto_daemon::write_atomically;
use libp2p::Multiaddr;
use tokio::sync::watch;

use crate::address::dialable;
use crate::address_book::MAX_ADDRESSES;
use crate::auth::Role;

const NAME: &str = "peers.txt";
/// The longest DNS name, with its transport.
const MAX_ADDRESS_BYTES: usize = 280;
/// Enough for more than a thousand peers with the longest addresses.
const MAX_FILE_BYTES: u64 = 4 << 20;
/// Least time between two writes, so that a peer that keeps changing its addresses cannot occupy the disk.
const WRITE_INTERVAL: Duration = Duration::from_secs(1);

/// Each peer's addresses, in the order in which they are dialled.
pub(super) type Addresses = HashMap<Role, Vec<Multiaddr>>;

pub(super) fn load(directory: &Path) -> Addresses {
    let path = directory.join(NAME);
    let mut bytes = Vec::new();
    if let Err(error) = File::open(&path).and_then(|file| file.take(MAX_FILE_BYTES).read_to_end(&mut bytes))
        && error.kind() != io::ErrorKind::NotFound
    {
        tracing::warn!(path = %path.display(), %error, "cannot read the saved peers; only `p2p.bootstrap` is dialled");
    }
    let text = String::from_utf8_lossy(&bytes);
    let mut saved = Addresses::new();
    let mut skipped = 0;
    for line in text.trim_start_matches('\u{feff}').lines().filter(|line| !line.trim().is_empty()) {
        match parse(line) {
            Some((role, address)) => saved.entry(role).or_default().push(address),
            None => skipped += 1,
        }
    }
    if skipped > 0 {
        tracing::warn!(path = %path.display(), skipped, "skipped damaged lines of the saved peers");
    }
    for addresses in saved.values_mut() {
        addresses.truncate(MAX_ADDRESSES);
    }
    saved
}

fn parse(line: &str) -> Option<(Role, Multiaddr)> {
    let mut words = line.split_whitespace();
    let role = match words.next()? {
        "operator" => Role::Operator,
        "standby" => Role::Standby,
        _ => return None,
    };
    let controller: Address = words.next()?.parse().ok()?;
    // A loopback address is only saved if the configuration allowed or named it.
    let address = words.next()?.parse().ok().filter(|address| dialable(address, true))?;
    Some((role(controller.into_array()), address))
}

fn encode(saved: &Addresses) -> String {
    let mut text = String::new();
    for (role, addresses) in saved {
        for address in addresses.iter().map(ToString::to_string) {
            // A peer chooses its DNS name, which could otherwise add lines.
            if address.len() <= MAX_ADDRESS_BYTES && address.bytes().all(|byte| byte.is_ascii_graphic()) {
                text += &format!("{role} {address}\n");
            }
        }
    }
    text
}

/// Replaces the file atomically, so that a crash or a full disk leaves the previous one.
fn save(directory: &Path, text: &str) -> io::Result<()> {
    let path = directory.join(NAME);
    write_atomically(&path.with_extension("new"), 0o666, text.as_bytes(), |draft| fs::rename(draft, &path))
}

/// Saves each change, and retries a failed write, until the sender is dropped.
pub(super) async fn keep_saved(directory: PathBuf, mut addresses: watch::Receiver<Addresses>) {
    let mut has_failed = false;
    while addresses.changed().await.is_ok() {
        let text = encode(&addresses.borrow_and_update());
        let directory = directory.clone();
        let Ok(saved) = tokio::task::spawn_blocking(move || save(&directory, &text)).await else { return };
        if let Err(error) = &saved
            && !has_failed
        {
            tracing::warn!(%error, "cannot save {NAME} in `state_dir`; a restart may need a bootstrap node");
        }
        has_failed = saved.is_err();
        let is_running = addresses.has_changed().is_ok();
        if has_failed && is_running {
            addresses.mark_changed();
        }
        tokio::time::sleep(WRITE_INTERVAL).await;
    }
}

#[cfg(test)]
mod tests {
    use libp2p::multiaddr::Protocol;

    use super::*;

    #[test]
    fn good_lines_survive_damage_and_an_editor() {
        let directory = tempfile::tempdir().unwrap();
        assert!(load(directory.path()).is_empty());
        let addresses = ["/ip4/192.0.2.1/tcp/1", "/dns4/a.example/udp/1/quic-v1"].map(|text| text.parse().unwrap());
        let roles = [Role::Operator([1; 20]), Role::Standby([1; 20])];
        let saved = Addresses::from(roles.map(|role| (role, addresses.to_vec())));
        let text = format!("\u{feff}{}\n\0\0\n{} /memory/1\noperator 0x01", encode(&saved), roles[0]);
        save(directory.path(), &text.replace('\n', "\r\n")).unwrap();
        assert_eq!(load(directory.path()), saved);
    }

    #[test]
    fn a_file_of_format_version_1_is_read() {
        let directory = concat!(env!("CARGO_MANIFEST_DIR"), "/../../tests/released/5a7c8152/state/operator-0");
        let controller: Address = "0x742758BbbFCDE800dB19Aa42f9f4F74FD9934f98".parse().unwrap();
        let addresses = vec!["/ip4/127.0.0.1/tcp/30838".parse().unwrap()];
        assert_eq!(load(Path::new(directory)), Addresses::from([(Role::Operator(controller.into_array()), addresses)]));
    }

    #[test]
    fn a_name_with_a_line_break_is_not_saved() {
        let address = Multiaddr::empty().with(Protocol::Dns4("a\nb".into())).with(Protocol::Tcp(1));
        assert_eq!(encode(&[(Role::Operator([1; 20]), vec![address])].into()), "");
    }
}
