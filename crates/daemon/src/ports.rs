//! Loopback ports for networks that are started on one machine: the devnet's and the tests'.
//!
//! Binding port 0, closing it and using its number later is a race: the kernel may give the same number to the next
//! outgoing connection. It never does so with ports below its ephemeral range (32,768 on Linux). An abstract Unix
//! socket (unix(7)) with the port's number in its name marks a port as taken for other callers of this module, and
//! disappears with its process. A TCP listener could not do this: libp2p dials from the port on which it listens,
//! bound to all addresses.

use std::io;
use std::net::{Ipv4Addr, TcpListener};
use std::os::linux::net::SocketAddrExt;
use std::os::unix::net::{SocketAddr, UnixListener};
use std::time::{SystemTime, UNIX_EPOCH};

use parking_lot::Mutex;

/// The range of ports: above the well-known services, below `net.ipv4.ip_local_port_range`.
const RANGE: std::ops::Range<u16> = 12_000..32_000;

/// The marks of taken ports, held until this process ends.
static RESERVED: Mutex<Vec<UnixListener>> = Mutex::new(Vec::new());

/// Reserves a free TCP port of 127.0.0.1 for this process and its children, until it ends.
///
/// # Errors
/// When no port of the range is free.
pub fn free_port() -> io::Result<u16> {
    let width = u32::from(RANGE.end - RANGE.start);
    // Processes that start together begin their search at different ports.
    let nanos = SystemTime::now().duration_since(UNIX_EPOCH).map_or(0, |since| since.subsec_nanos());
    let first = (nanos ^ std::process::id().wrapping_mul(0x9e37_79b9)) % width;
    for step in 0..width {
        // Less than the range's width, which is a u16.
        #[allow(clippy::cast_possible_truncation)]
        let port = RANGE.start + ((first + step) % width) as u16;
        let name = SocketAddr::from_abstract_name(format!("ditto-port-{port}"))?;
        let Ok(mark) = UnixListener::bind_addr(&name) else { continue };
        if TcpListener::bind((Ipv4Addr::LOCALHOST, port)).is_ok() {
            RESERVED.lock().push(mark);
            return Ok(port);
        }
    }
    Err(io::Error::new(io::ErrorKind::AddrInUse, "no free port on the loopback interface"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_port_is_given_away_once_and_can_be_listened_on() {
        let ports: Vec<u16> = (0..200).map(|_| free_port().unwrap()).collect();
        let mut unique = ports.clone();
        unique.sort_unstable();
        unique.dedup();
        assert_eq!(unique.len(), ports.len());
        for port in ports {
            assert!(RANGE.contains(&port));
            // Like libp2p, which dials from all addresses.
            TcpListener::bind((Ipv4Addr::UNSPECIFIED, port)).unwrap();
        }
    }
}
