//! Finds the process that listens on a port, as far as this user may see it.

use std::fs;
use std::path::Path;

/// The kernel keeps this many characters of a program's name.
const MAX_NAME_CHARS: usize = 15;
/// The kernel's number for a TCP socket that listens, and for an unconnected UDP socket.
const LISTENING: [&str; 2] = ["0A", "07"];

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
    pub(super) fn find(port: u16, protocol: &str) -> Option<Self> {
        let tables = [format!("/proc/net/{protocol}"), format!("/proc/net/{protocol}6")];
        let tables = tables.iter().filter_map(|table| fs::read_to_string(table).ok());
        let sockets: Vec<Socket> = tables.flat_map(|table| sockets(&table, port)).collect();
        let uid = &sockets.first()?.uid;
        let all: Vec<Process> =
            fs::read_dir("/proc").ok()?.flatten().filter_map(|entry| Process::read(&entry.path())).collect();
        let holds = |process: &&Process| sockets.iter().any(|socket| process.sockets.contains(&socket.name));
        if let Some(found) = all.iter().find(holds) {
            return Some(found.holder.clone());
        }
        // Ditto's services hide their files, even from other processes of their user.
        let mut services = all.iter().filter(|process| {
            let Holder { pid, name, .. } = &process.holder;
            name.starts_with("ditto-") && process.is_service && process.uid == *uid && *pid != std::process::id()
        });
        let candidate = services.next()?;
        let is_ambiguous = services.next().is_some();
        if is_ambiguous { None } else { Some(candidate.holder.clone()) }
    }

    pub(super) fn is(&self, program: &str) -> bool {
        self.name == program.get(..MAX_NAME_CHARS).unwrap_or(program)
    }
}

/// Whether two TCP sockets listen on this port with the same address, or one of them with all addresses.
pub(super) fn is_shared(port: u16) -> bool {
    let mut tables = ["/proc/net/tcp", "/proc/net/tcp6"].into_iter().filter_map(|table| fs::read_to_string(table).ok());
    tables.any(|table| overlap(&sockets(&table, port)))
}

fn overlap(sockets: &[Socket]) -> bool {
    sockets.iter().any(|one| {
        let is_wildcard = one.host.bytes().all(|digit| digit == b'0');
        sockets.iter().any(|other| other.name != one.name && (is_wildcard || other.host == one.host))
    })
}

struct Process {
    holder: Holder,
    uid: String,
    /// Its sockets, if this user may see them.
    sockets: Vec<String>,
    /// Whether its command is `run`.
    is_service: bool,
}

impl Process {
    fn read(path: &Path) -> Option<Self> {
        let pid = path.file_name()?.to_str()?.parse().ok()?;
        let status = fs::read_to_string(path.join("status")).ok()?;
        let field = |name: &str| status.lines().find_map(|line| line.strip_prefix(name)).unwrap_or_default().trim();
        let files = fs::read_dir(path.join("fd")).into_iter().flatten().flatten();
        let targets = files.filter_map(|file| fs::read_link(file.path()).ok()?.into_os_string().into_string().ok());
        let arguments = fs::read(path.join("cmdline")).unwrap_or_default();
        Some(Self {
            // `T` is stopped by a signal, `t` by a debugger.
            holder: Holder { pid, name: field("Name:").to_owned(), stopped: field("State:").starts_with(['T', 't']) },
            uid: field("Uid:").split_whitespace().next()?.to_owned(),
            sockets: targets.filter(|target| target.starts_with("socket:")).collect(),
            is_service: arguments.split(|byte| *byte == 0).any(|argument| argument == b"run"),
        })
    }
}

struct Socket {
    /// The local IP address, in hexadecimal.
    host: String,
    /// As `/proc/PID/fd` has it.
    name: String,
    uid: String,
}

/// The sockets that listen on this port, from `/proc/net/tcp` or `udp`.
fn sockets(table: &str, port: u16) -> Vec<Socket> {
    let port = format!(":{port:04X}");
    let socket = |line: &str| {
        let columns: Vec<&str> = line.split_whitespace().collect();
        let is_listening = columns.get(1)?.ends_with(&port) && LISTENING.contains(columns.get(3)?);
        let uid = columns.get(7)?;
        let inode = columns.get(9)?;
        is_listening.then(|| Socket {
            host: columns[1].trim_end_matches(&port).to_owned(),
            name: format!("socket:[{inode}]"),
            uid: (*uid).to_owned(),
        })
    };
    table.lines().skip(1).filter_map(socket).collect()
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use std::net::{TcpListener, UdpSocket};

    use super::*;

    #[test]
    fn a_listening_process_is_found_by_its_port() {
        let (tcp, udp) = (TcpListener::bind("127.0.0.1:0").unwrap(), UdpSocket::bind("127.0.0.1:0").unwrap());
        for (port, protocol) in [(tcp.local_addr().unwrap().port(), "tcp"), (udp.local_addr().unwrap().port(), "udp")] {
            let holder = Holder::find(port, protocol).unwrap();
            assert_eq!((holder.pid, holder.stopped), (std::process::id(), false));
        }
        let aggregator = Holder { pid: 1, name: "ditto-aggregato".into(), stopped: false };
        assert!(aggregator.is("ditto-aggregator") && !aggregator.is("ditto-operator"));
    }

    #[test]
    fn listeners_share_a_port_only_if_their_addresses_overlap() {
        let line = |host: &str, inode: u32| format!("0: {host}:238C 00000000:0000 0A 0:0 0:0 0 1000 0 {inode}\n");
        let shared = |other| overlap(&sockets(&format!("header\n{}{}", line("0100007F", 1), line(other, 2)), 9100));
        assert_eq!(["0100007F", "00000000", "0200007F"].map(shared), [true, true, false]);
    }
}
