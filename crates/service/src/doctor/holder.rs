//! Finds the process that listens on a port, as far as this user may see it.

use std::net::SocketAddr;

use procfs::net::{self, TcpState, UdpState};
use procfs::process::{self, FDTarget, Process};

/// The kernel keeps this many characters of a program's name.
const MAX_NAME_CHARS: usize = 15;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Protocol {
    Tcp,
    Udp,
}

/// A process that listens.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Holder {
    pub(super) pid: u32,
    /// The program's name, up to 15 characters.
    pub(super) name: String,
    /// Whether a signal or a debugger has stopped it.
    pub(super) stopped: bool,
}

impl Holder {
    /// The process that listens on this port. `None` if there is none, or if it cannot be identified.
    pub(super) fn find(port: u16, protocol: Protocol) -> Option<Self> {
        let sockets = sockets(port, protocol);
        let uid = sockets.first()?.uid;
        // A process may end meanwhile, or hide its files.
        let all = Vec::from_iter(process::all_processes().ok()?.flatten());
        let holds = |process: &&Process| {
            let mut files = process.fd().into_iter().flatten().flatten();
            files.any(|file| sockets.iter().any(|socket| file.target == FDTarget::Socket(socket.inode)))
        };
        if let Some(found) = all.iter().find(holds) {
            return Self::read(found);
        }
        // Ditto's services hide their files, even from other processes of their user.
        let is_service = |process: &&Process| {
            process.status().is_ok_and(|status| status.name.starts_with("ditto-") && status.ruid == uid)
                && process.cmdline().is_ok_and(|words| words.iter().any(|word| word == "run"))
                && process.pid.cast_unsigned() != std::process::id()
        };
        match Vec::from_iter(all.iter().filter(is_service))[..] {
            [only] => Self::read(only),
            _ => None,
        }
    }

    fn read(process: &Process) -> Option<Self> {
        let stat = process.stat().ok()?;
        // `T` is stopped by a signal, `t` by a debugger.
        Some(Self { pid: stat.pid.cast_unsigned(), name: stat.comm, stopped: matches!(stat.state, 'T' | 't') })
    }

    pub(super) fn is(&self, program: &str) -> bool {
        self.name == program.get(..MAX_NAME_CHARS).unwrap_or(program)
    }
}

/// Whether two TCP sockets listen on this port with the same address, or one of them with all addresses.
pub(super) fn is_shared(port: u16) -> bool {
    overlap(&sockets(port, Protocol::Tcp))
}

fn overlap(sockets: &[Socket]) -> bool {
    sockets.iter().any(|one| {
        let covers = |other: &Socket| one.address.ip().is_unspecified() || other.address == one.address;
        let mut others = sockets.iter().filter(|other| other.inode != one.inode);
        others.any(|other| other.address.is_ipv4() == one.address.is_ipv4() && covers(other))
    })
}

struct Socket {
    address: SocketAddr,
    inode: u64,
    uid: u32,
}

/// The sockets that listen on this port. A table is missing without IPv6, and in a confined service.
fn sockets(port: u16, protocol: Protocol) -> Vec<Socket> {
    let mut sockets: Vec<Socket> = match protocol {
        Protocol::Tcp => {
            let all = [net::tcp(), net::tcp6()].into_iter().flatten().flatten();
            let listening = all.filter(|one| one.state == TcpState::Listen);
            listening.map(|one| Socket { address: one.local_address, inode: one.inode, uid: one.uid }).collect()
        }
        Protocol::Udp => {
            let all = [net::udp(), net::udp6()].into_iter().flatten().flatten();
            let unconnected = all.filter(|one| one.state == UdpState::Close);
            unconnected.map(|one| Socket { address: one.local_address, inode: one.inode, uid: one.uid }).collect()
        }
    };
    sockets.retain(|socket| socket.address.port() == port);
    sockets
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use std::net::{TcpListener, UdpSocket};

    use super::*;

    #[test]
    fn a_listening_process_is_found_by_its_port() {
        let (tcp, udp) = (TcpListener::bind("127.0.0.1:0").unwrap(), UdpSocket::bind("127.0.0.1:0").unwrap());
        for (port, protocol) in
            [(tcp.local_addr().unwrap().port(), Protocol::Tcp), (udp.local_addr().unwrap().port(), Protocol::Udp)]
        {
            let holder = Holder::find(port, protocol).unwrap();
            assert_eq!((holder.pid, holder.stopped), (std::process::id(), false));
        }
        let aggregator = Holder { pid: 1, name: "ditto-aggregato".into(), stopped: false };
        assert!(aggregator.is("ditto-aggregator") && !aggregator.is("ditto-operator"));
    }

    #[test]
    fn listeners_share_a_port_only_if_their_addresses_overlap() {
        let socket = |host: [u8; 4], inode| Socket { address: (host, 9100).into(), inode, uid: 0 };
        let shared = |other| overlap(&[socket([127, 0, 0, 1], 1), socket(other, 2)]);
        assert_eq!([[127, 0, 0, 1], [0; 4], [127, 0, 0, 2]].map(shared), [true, true, false]);
    }
}
