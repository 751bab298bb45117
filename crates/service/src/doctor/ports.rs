//! The ports that a service listens on: free, or held by the service itself.

use std::io;
use std::net::{IpAddr, SocketAddr, TcpListener, UdpSocket};
use std::time::Duration;

use ditto_p2p::P2pConfig;
use ditto_telemetry::status::Status;

use super::finding::Findings;
use super::holder::{Holder, Protocol, is_shared};
use super::service::SECTION;
pub use super::service::{NOT_IN_THE_SET, SIGNS_SOON};
use crate::top::fetch;

/// `running`: the status of the service that answers at `at`, its `telemetry.listen`. `node_works`: whether the target
/// chain can be read and has new blocks, without which a service does not get far.
pub async fn examine(
    findings: &mut Findings,
    service: &'static str,
    at: SocketAddr,
    p2p: &P2pConfig,
    running: Option<Status>,
    node_works: bool,
) {
    // A process of this binary that holds the port without answering is the service itself, which hangs.
    let binary = if service == "aggregator" { "ditto-aggregator" } else { "ditto-operator" };
    let holder = if running.is_none() { Holder::find(at.port(), Protocol::Tcp) } else { None };
    let hung_process = holder.as_ref().filter(|holder| holder.is(binary));
    // A service that still waits for its chain has not opened its ports.
    let listens = running.as_ref().is_some_and(|status| !status.listen.is_empty());
    match running {
        Some(status) => {
            findings.ok(SECTION, service, format!("the service is running, and answers at {at}"));
            super::service::examine(findings, service, &status, node_works);
        }
        None => check_port(findings, "telemetry.listen", at, Protocol::Tcp, false, hung_process),
    }
    examine_p2p(findings, p2p, listens, hung_process).await;
}

pub(super) async fn examine_p2p(
    findings: &mut Findings,
    p2p: &P2pConfig,
    listens: bool,
    hung_process: Option<&Holder>,
) {
    for address in &p2p.listen {
        let text = address.to_string();
        match parse(&text) {
            Some((at, protocol)) => check_port(findings, "p2p.listen", at, protocol, listens, hung_process),
            None => findings.skip(SECTION, "p2p.listen", format!("{text} is not an address that can be tried")),
        }
    }
    if let Err(error) = ditto_p2p::has_name_server(p2p) {
        findings.fail(
            SECTION,
            "p2p.bootstrap",
            error.to_string(),
            "Add a `nameserver` line, or use the node's IP address.",
        );
    }
    for address in &p2p.bootstrap {
        check_bootstrap(findings, &address.to_string()).await;
    }
}

/// Whether no process listens there.
#[must_use]
pub fn is_free(at: SocketAddr) -> bool {
    TcpListener::bind(at).is_ok()
}

/// The status of this binary, if it answers there.
pub async fn answers(binary: &str, at: SocketAddr) -> Option<Status> {
    // An error means that nothing answers, or another program. Binding the port then tells which.
    let status = fetch::status(&format!("http://{at}").into()).await.ok()?;
    (status.binary == binary).then_some(status)
}

/// Parses `/ip4/1.2.3.4/tcp/9100` and `/ip4/1.2.3.4/udp/9100/quic-v1`, with anything after them.
fn parse(text: &str) -> Option<(SocketAddr, Protocol)> {
    let mut parts = text.split('/').skip(1);
    let _family = parts.next().filter(|family| matches!(*family, "ip4" | "ip6"))?;
    let ip: IpAddr = parts.next()?.parse().ok()?;
    let protocol = match parts.next()? {
        "tcp" => Protocol::Tcp,
        "udp" => Protocol::Udp,
        _ => return None,
    };
    Some((SocketAddr::new(ip, parts.next()?.parse().ok()?), protocol))
}

/// Tries to bind a port. `runs`: whether the service has opened its ports. `hung_process`: its own process, if it runs
/// and does not answer.
fn check_port(
    findings: &mut Findings,
    what: &str,
    at: SocketAddr,
    protocol: Protocol,
    runs: bool,
    hung_process: Option<&Holder>,
) {
    let (bound, name) = match protocol {
        Protocol::Tcp => (TcpListener::bind(at).map(drop), "TCP"),
        Protocol::Udp => (UdpSocket::bind(at).map(drop), "UDP"),
    };
    let in_use = bound.as_ref().is_err_and(|error| error.kind() == io::ErrorKind::AddrInUse) && !runs;
    let holder = if in_use { Holder::find(at.port(), protocol) } else { None };
    if let Some(own) = holder.as_ref().filter(|holder| Some(*holder) == hung_process) {
        return report_hung_process(findings, what, &format!("{name} {at}"), own);
    }
    match bound {
        Ok(()) if runs && at.port() != 0 => {
            let fix = "It runs with another configuration: restart it, or look at the one it was started with.";
            findings.warn(SECTION, what, format!("the running service does not use {name} {at}"), fix);
        }
        Ok(()) => findings.ok(SECTION, what, format!("{name} {at} is free")),
        Err(_) if runs && protocol == Protocol::Tcp && is_shared(at.port()) => {
            let detail = format!("{name} {at} is also in use by another process, which gets some of its connections");
            findings.fail(SECTION, what, detail, "Give each node its own port; `ss -lntp` shows both.");
        }
        Err(error) if error.kind() == io::ErrorKind::AddrInUse && runs => {
            findings.ok(SECTION, what, format!("the running service uses {name} {at}"));
        }
        Err(error) => {
            let fix = match error.kind() {
                io::ErrorKind::AddrInUse => {
                    "Stop what uses it (see `ss -lntup`), or choose another port. If it is this service itself, which does not \
                     answer, restart it, and start no second one."
                }
                io::ErrorKind::AddrNotAvailable => "The address is not this machine's: use 0.0.0.0, or one of its own.",
                io::ErrorKind::PermissionDenied => "Ports below 1024 need privileges: choose a higher one.",
                _ => "Choose another address.",
            };
            let by = holder.map_or_default(|Holder { pid, name, .. }| format!("; {name} (pid {pid}) uses it"));
            findings.fail(SECTION, what, format!("{name} {at} cannot be listened on: {error}{by}"), fix);
        }
    }
}

/// Reports a service that holds its port without answering. A second one would not help, and two with one key are
/// dangerous.
fn report_hung_process(findings: &mut Findings, what: &str, port: &str, holder: &Holder) {
    let Holder { pid, name, stopped } = holder;
    let unit = if name.starts_with("ditto-agg") { "ditto-aggregator" } else { "ditto-operator" };
    let (how, first) = if *stopped {
        ("was stopped by a signal or a debugger", format!("`kill -CONT {pid}` lets it go on. Otherwise restart it"))
    } else {
        ("does not answer: it hangs, or is just starting or stopping", "Look at its log, and restart it".to_owned())
    };
    let fix = format!("{first}: `systemctl restart {unit}`, or however it was started. Start no second one beside it.");
    findings.fail(SECTION, what, format!("this node itself holds {port} (pid {pid}), and {how}"), fix);
}

/// Connects to a bootstrap node over TCP. QUIC would need the whole protocol.
async fn check_bootstrap(findings: &mut Findings, text: &str) {
    let Some((at, Protocol::Tcp)) = parse(text) else {
        findings.skip(SECTION, "p2p.bootstrap", format!("only the service itself can check {text}"));
        return;
    };
    let connected = tokio::time::timeout(Duration::from_secs(3), tokio::net::TcpStream::connect(at)).await;
    let cause = match connected {
        Ok(Ok(_)) => return findings.ok(SECTION, "p2p.bootstrap", format!("{at} takes connections")),
        Ok(Err(error)) => error.to_string(),
        Err(_) => "it does not answer within 3 s".into(),
    };
    let fix = "Is the address right, and does a firewall let this machine out? Or is the node down?";
    findings.warn(SECTION, "p2p.bootstrap", format!("{at}: {cause}"), fix);
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used)]
    use super::*;
    use crate::doctor::Status as Finds;

    #[test]
    fn addresses_are_read() {
        assert_eq!(parse("/ip4/0.0.0.0/tcp/9100"), Some(("0.0.0.0:9100".parse().unwrap(), Protocol::Tcp)));
        assert_eq!(parse("/ip6/::1/udp/9100/quic-v1"), Some(("[::1]:9100".parse().unwrap(), Protocol::Udp)));
        assert_eq!(parse("/ip4/1.2.3.4/tcp/1/p2p/x").unwrap().0.port(), 1);
        for odd in
            ["", "/", "/dns4/x/tcp/1", "/ip4/x/tcp/1", "/ip4/1.2.3.4/sctp/1", "/ip4/1.2.3.4/tcp/99999", "/ip4/1.2.3.4"]
        {
            assert_eq!(parse(odd), None, "{odd}");
        }
    }

    #[test]
    fn a_taken_port_is_a_failure_unless_it_is_the_service_s_own() {
        let taken = TcpListener::bind("127.0.0.1:0").unwrap();
        let at = taken.local_addr().unwrap();
        let mut findings = Findings::default();
        check_port(&mut findings, "x", at, Protocol::Tcp, false, None);
        check_port(&mut findings, "x", at, Protocol::Tcp, true, None);
        check_port(&mut findings, "x", "192.0.2.1:9".parse().unwrap(), Protocol::Udp, false, None);
        let own = Holder::find(at.port(), Protocol::Tcp).unwrap();
        check_port(&mut findings, "x", at, Protocol::Tcp, false, Some(&own));
        let found = findings.list();
        assert_eq!(found[0].status, Finds::Fail);
        assert!(found[0].fix.as_deref().unwrap().contains("ss -lntup"));
        assert_eq!(found[1].status, Finds::Ok);
        assert!(found[2].fix.as_deref().unwrap().contains("not this machine's"), "{:?}", found[2]);
        let (pid, fix) = (format!("(pid {})", std::process::id()), found[3].fix.as_deref().unwrap());
        assert!(found[0].detail.contains(&pid) && found[3].detail.contains(&pid), "{found:?}");
        assert!(found[3].detail.contains("this node itself") && fix.contains("no second one"), "{:?}", found[3]);
    }
}
