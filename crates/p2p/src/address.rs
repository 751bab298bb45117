//! The addresses that a node listens on, dials and shares.

use std::net::IpAddr;

use libp2p::multiaddr::Protocol;
use libp2p::{Multiaddr, PeerId};

/// Whether to dial and share an address that another peer named: only an IP or DNS name, then TCP or QUIC. Peers
/// must not make this node contact its own machine, or the link-local addresses where clouds serve credentials.
pub(super) fn dialable(address: &Multiaddr, loopback: bool) -> bool {
    let mut parts = address.iter();
    let host = match parts.next() {
        Some(Protocol::Ip4(ip)) => {
            let is_reserved = ip.is_unspecified() || ip.is_multicast() || ip.is_broadcast() || ip.is_link_local();
            !is_reserved && (loopback || !ip.is_loopback())
        }
        Some(Protocol::Ip6(ip)) => {
            let is_reserved = ip.is_unspecified() || ip.is_multicast() || ip.is_unicast_link_local();
            !is_reserved && (loopback || !ip.is_loopback())
        }
        Some(Protocol::Dns(_) | Protocol::Dns4(_) | Protocol::Dns6(_)) => true,
        _ => false,
    };
    let transport = match parts.next() {
        Some(Protocol::Tcp(_)) => true,
        Some(Protocol::Udp(_)) => matches!(parts.next(), Some(Protocol::QuicV1)),
        _ => false,
    };
    let end = match parts.next() {
        None => true,
        Some(Protocol::P2p(_)) => parts.next().is_none(),
        Some(_) => false,
    };
    host && transport && end
}

/// The host, unless it is a DNS name.
pub(super) fn ip_address(address: &Multiaddr) -> Option<IpAddr> {
    match address.iter().next()? {
        Protocol::Ip4(ip) => Some(ip.into()),
        Protocol::Ip6(ip) => Some(ip.into()),
        _ => None,
    }
}

/// Splits off a trailing `/p2p/<peer id>`.
pub(super) fn split_peer(mut address: Multiaddr) -> (Multiaddr, Option<PeerId>) {
    match address.pop() {
        Some(Protocol::P2p(peer)) => (address, Some(peer)),
        Some(other) => (address.with(other), None),
        None => (address, None),
    }
}

/// Listening on the unspecified address (all interfaces) is valid, dialling it is not.
pub(super) fn listenable(address: &Multiaddr) -> bool {
    let named: Multiaddr = address
        .iter()
        .map(|part| match part {
            Protocol::Ip4(ip) if ip.is_unspecified() => Protocol::Ip4([127, 0, 0, 1].into()),
            Protocol::Ip6(ip) if ip.is_unspecified() => Protocol::Ip6(std::net::Ipv6Addr::LOCALHOST),
            other => other,
        })
        .collect();
    dialable(&named, true)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn address(text: &str) -> Multiaddr {
        text.parse().unwrap()
    }

    #[test]
    fn only_plain_addresses_are_dialled() {
        let good = ["/ip4/1.2.3.4/tcp/1", "/ip6/2001:db8::1/udp/1/quic-v1", "/dns4/a.example/tcp/1"];
        assert!(good.iter().all(|text| dialable(&address(text), false)));
        let peer = PeerId::random();
        assert!(dialable(&address(&format!("/ip4/1.2.3.4/tcp/1/p2p/{peer}")), false));
        let circuit = format!("/ip4/1.2.3.4/tcp/1/p2p/{peer}/p2p-circuit");
        let bad = [
            "/ip4/0.0.0.0/tcp/1",
            "/ip4/224.0.0.1/tcp/1",
            "/ip4/1.2.3.4/udp/1",
            "/memory/1",
            "/ip4/1.2.3.4",
            "/ip4/169.254.169.254/tcp/80",
            "/ip6/fe80::1/tcp/1",
            &circuit,
        ];
        assert!(!bad.iter().any(|text| dialable(&address(text), true)));
        assert!(dialable(&address("/ip4/127.0.0.1/tcp/1"), true) && !dialable(&address("/ip4/127.0.0.1/tcp/1"), false));
        assert_eq!(split_peer(address(&format!("/ip4/1.2.3.4/tcp/1/p2p/{peer}"))), (address(good[0]), Some(peer)));
        assert_eq!(split_peer(address(good[0])), (address(good[0]), None));
    }
}
