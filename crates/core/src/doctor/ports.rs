//! The ports that a service listens on: free, or held by the service itself.

use std::io;
use std::net::{IpAddr, SocketAddr, TcpListener, UdpSocket};
use std::time::Duration;

use super::finding::Findings;
use super::holder::Holder;
use crate::telemetry::STARTING;
use crate::telemetry::status::{CheckStatus, Status};
use crate::top::fetch;
use ditto_p2p::P2pConfig;

const SECTION: &str = "ports";

/// The beginning of the reason why an operator that waits for governance has no peers.
pub const NOT_IN_THE_SET: &str = "not in the operator set yet";
/// The beginning of the reason why an operator signs nothing just after a pause.
pub const SIGNS_SOON: &str = "nothing is signed before slot";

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
    // Only its own process can hold the port at which it should answer.
    let silent = running.is_none().then(|| Holder::of(at.port(), "tcp")).flatten();
    let silent =
        silent.filter(|holder| holder.is(if service == "aggregator" { "ditto-aggregator" } else { "ditto-operator" }));
    let silent = silent.as_ref();
    // A service that still waits for its chain has not opened its ports.
    let listens = running.as_ref().is_some_and(|status| !status.listen.is_empty());
    match running {
        Some(status) => {
            findings.ok(SECTION, service, format!("the service is running, and answers at {at}"));
            works(findings, service, &status, node_works);
        }
        None => bind(findings, "telemetry.listen", at, Protocol::Tcp, false, silent),
    }
    for address in &p2p.listen {
        let text = address.to_string();
        match parse(&text) {
            Some((at, protocol)) => bind(findings, "p2p.listen", at, protocol, listens, silent),
            None => findings.skip(SECTION, "p2p.listen", format!("{text} is not an address that can be tried")),
        }
    }
    for address in &p2p.bootstrap {
        reach(findings, &address.to_string()).await;
    }
}

/// Whether no process listens there.
#[must_use]
pub fn is_free(at: SocketAddr) -> bool {
    TcpListener::bind(at).is_ok()
}

/// The status of this binary, if it answers there.
pub async fn answers(binary: &str, at: SocketAddr) -> Option<Status> {
    let status = fetch::status(&format!("http://{at}").into()).await.ok()?;
    (status.binary == binary).then_some(status)
}

/// Adds the problems that the running service reports. Consequences of another problem do not count as failures.
fn works(findings: &mut Findings, service: &str, status: &Status, node_works: bool) {
    let reason = |check: &CheckStatus| check.reason.clone().unwrap_or_default();
    let (starting, failing): (Vec<_>, Vec<_>) =
        status.checks.iter().filter(|(_, check)| !check.ready).partition(|(_, check)| reason(check) == STARTING);
    let blind = !node_works || failing.iter().any(|(name, _)| is_of_chain(name));
    for (name, check) in &failing {
        let (what, reason) = (format!("{service}, {name}"), reason(check));
        if !node_works && (is_of_chain(name) || *name == "executor") {
            findings.skip(
                SECTION,
                what,
                "its node does not answer or has no new block, and it can do nothing without: see \"chains\" below",
            );
        } else if reason.starts_with(NOT_IN_THE_SET) {
            let fix =
                "Nothing to fix here: governance admits the operator, and \"registration\" below shows its status.";
            findings.warn(SECTION, what, reason, fix);
        } else if reason.starts_with(SIGNS_SOON) {
            findings.warn(SECTION, what, reason, "Nothing to fix here: check again in that slot.");
        } else {
            let fix = match name.as_str() {
                "peers" => "The runbook says what to do, under DittoPeersLost and DittoAggregatorLost.",
                "signer" => "The runbook says what to do, under DittoWrongSigner.",
                "agreement" => "The runbook says what to do, under DittoDisagrees.",
                "disk" => "The runbook says how, under DittoDiskFull.",
                "executor" if blind => "Do what it says. The runbook has more, under DittoExecutorHindered.",
                "executor" => {
                    "Do what it says. Votes do not depend on it. The runbook has more, under DittoExecutorHindered."
                }
                _ => "The runbook says what to do by check, under DittoNotReady.",
            };
            findings.fail(SECTION, what, reason, fix);
        }
    }
    if !starting.is_empty() {
        let names: Vec<&str> = starting.iter().map(|(name, _)| name.as_str()).collect();
        let detail = if failing.is_empty() { "it is starting" } else { "they begin when the above is ready" };
        findings.skip(SECTION, format!("{service}, {}", names.join(", ")), detail);
    }
    for (name, check) in status.checks.iter().filter(|(_, check)| check.ready && check.reason.is_some()) {
        let fix = match name.as_str() {
            "disk" => "The runbook says how, under DittoDiskFull.",
            "executor" => "Do what it says. The runbook has more, under DittoExecutorHindered.",
            "configuration" => {
                "Correct the file and reload, or restart; the runbook says more under DittoReloadRefused."
            }
            "endpoints" => "Correct the list, and reload. The runbook has more, under DittoEndpointDown.",
            "load" => "The runbook says what to do, under DittoOverloaded.",
            "turns" => "The runbook says what to do, under DittoLosesTurns.",
            _ => "The runbook says what to do by check, under DittoNotReady.",
        };
        findings.warn(SECTION, format!("{service}, {name}"), reason(check), fix);
    }
    for (name, check) in status.standby.iter().filter(|(_, check)| !check.ready) {
        let (what, reason) = (format!("{service}, {name}"), reason(check));
        if is_of_chain(name) && !node_works {
            findings.skip(SECTION, what, "its node does not answer or has no new block: see \"chains\" below");
            continue;
        }
        let fix = "It still votes. The runbook says what to do by check, under DittoNotStandingBy.";
        findings.warn(SECTION, what, reason, fix);
    }
}

fn is_of_chain(check: &str) -> bool {
    ["chain", "target_chain", "standby_chain"].contains(&check)
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Protocol {
    Tcp,
    Udp,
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

/// `silent`: the service's own process, if it runs and does not answer.
fn bind(findings: &mut Findings, what: &str, at: SocketAddr, protocol: Protocol, runs: bool, silent: Option<&Holder>) {
    let (bound, name, table) = match protocol {
        Protocol::Tcp => (TcpListener::bind(at).map(drop), "TCP", "tcp"),
        Protocol::Udp => (UdpSocket::bind(at).map(drop), "UDP", "udp"),
    };
    let in_use = bound.as_ref().is_err_and(|error| error.kind() == io::ErrorKind::AddrInUse) && !runs;
    let holder = in_use.then(|| Holder::of(at.port(), table)).flatten();
    if let Some(own) = holder.as_ref().filter(|holder| Some(*holder) == silent) {
        return hangs(findings, what, &format!("{name} {at}"), own);
    }
    match bound {
        Ok(()) if runs => {
            let fix = "It runs with another configuration: restart it, or look at the one it was started with.";
            findings.warn(SECTION, what, format!("the running service does not use {name} {at}"), fix);
        }
        Ok(()) => findings.ok(SECTION, what, format!("{name} {at} is free")),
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
            let by = holder.map(|Holder { pid, name, .. }| format!("; {name} (pid {pid}) uses it")).unwrap_or_default();
            findings.fail(SECTION, what, format!("{name} {at} cannot be listened on: {error}{by}"), fix);
        }
    }
}

/// The service runs already: a second one would not help, and two with one key are dangerous.
fn hangs(findings: &mut Findings, what: &str, port: &str, Holder { pid, name, stopped }: &Holder) {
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
async fn reach(findings: &mut Findings, text: &str) {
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
    fn a_failing_check_of_a_running_operator_is_reported_with_its_reason() {
        let check =
            |ready, reason: Option<&str>| CheckStatus { ready, reason: reason.map(str::to_owned), since_seconds: 9 };
        let why = "it signs for no slot before 900";
        let refused = "refused at the last reload: `chains.1.rpc`";
        let checks = [
            ("chain", check(true, None)),
            ("journal", check(false, Some(why))),
            ("configuration", check(true, Some(refused))),
        ];
        let checks = checks.into_iter().map(|(name, check)| (name.to_owned(), check)).collect();
        let standby = [("standby_ledger".to_owned(), check(false, Some("the disk is full")))].into();
        let mut findings = Findings::default();
        works(&mut findings, "operator", &Status { checks, standby, ..Status::default() }, true);
        let found = findings.list();
        assert_eq!(found.len(), 3);
        assert_eq!((found[0].status, found[0].detail.as_str()), (Finds::Fail, why));
        assert!(found[0].what.contains("journal"));
        assert_eq!((found[1].status, found[1].detail.as_str()), (Finds::Warn, refused));
        assert_eq!((found[2].status, found[2].detail.as_str()), (Finds::Warn, "the disk is full"), "it votes");
    }

    #[test]
    fn an_unreachable_node_does_not_fail_the_checks_that_depend_on_it() {
        let check = |reason: &str| CheckStatus { ready: false, reason: Some(reason.to_owned()), since_seconds: 9 };
        let waiting =
            ["alone", "journal", "operator_set", "peers", "rules", "signer"].map(|name| (name, check("starting")));
        let silent = ["chain", "executor"].map(|name| (name, check("no endpoint of chain 1 answers")));
        let checks = waiting.into_iter().chain(silent);
        let checks = checks.map(|(name, check)| (name.to_owned(), check)).collect();
        let status = Status { checks, ..Status::default() };
        let statuses = |node_works| {
            let mut findings = Findings::default();
            works(&mut findings, "operator", &status, node_works);
            findings.list().iter().map(|finding| finding.status).collect::<Vec<_>>()
        };
        assert_eq!(statuses(false), [Finds::Skip, Finds::Skip, Finds::Skip], "`chains` has the fault");
        assert_eq!(statuses(true), [Finds::Fail, Finds::Fail, Finds::Skip]);
    }

    #[test]
    fn a_taken_port_is_a_failure_unless_it_is_the_service_s_own() {
        let taken = TcpListener::bind("127.0.0.1:0").unwrap();
        let at = taken.local_addr().unwrap();
        let mut findings = Findings::default();
        bind(&mut findings, "x", at, Protocol::Tcp, false, None);
        bind(&mut findings, "x", at, Protocol::Tcp, true, None);
        bind(&mut findings, "x", "192.0.2.1:9".parse().unwrap(), Protocol::Udp, false, None);
        let own = Holder::of(at.port(), "tcp").unwrap();
        bind(&mut findings, "x", at, Protocol::Tcp, false, Some(&own));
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
