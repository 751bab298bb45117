//! Finds the addresses at which a peer can be dialled, if its interfaces do not have its public address.
//!
//! On most cloud servers and in containers, a node knows only private addresses. Its connections show the public IP address,
//! and an operator who opens a port usually forwards it unchanged.

use std::net::IpAddr;

use libp2p::Multiaddr;
use libp2p::multiaddr::Protocol;

use crate::address::{dialable, ip_address};
use crate::address_book::first_distinct;

/// A peer's addresses, the likeliest first: the IP address of its `connection` with a port of each transport, then the public
/// addresses that it has `reported`, then the private ones.
pub(super) fn likeliest_addresses(connection: &Multiaddr, reported: &[Multiaddr], loopback: bool) -> Vec<Multiaddr> {
    let mut reported = reported.to_vec();
    // libp2p reports them in a random order.
    reported.sort_by_cached_key(|address| (ip_address(address).is_some_and(is_private), address.to_vec()));
    let mut addresses = match ip_address(connection) {
        Some(observed) if dialable(connection, loopback) => at_ip_address(observed, &reported),
        _ => Vec::new(),
    };
    addresses.extend(reported);
    first_distinct(addresses)
}

/// The first TCP address and the first QUIC address of this IP version, moved to `ip`.
fn at_ip_address(ip: IpAddr, addresses: &[Multiaddr]) -> Vec<Multiaddr> {
    let mut tcp = None;
    let mut quic = None;
    for address in addresses {
        if ip_address(address).is_none_or(|own| own.is_ipv4() != ip.is_ipv4()) {
            continue;
        }
        let is_tcp = address.iter().any(|part| matches!(part, Protocol::Tcp(_)));
        let first = if is_tcp { &mut tcp } else { &mut quic };
        if first.is_none() {
            *first = address.replace(0, |_| Some(ip.into()));
        }
    }
    tcp.into_iter().chain(quic).collect()
}

fn is_private(ip: IpAddr) -> bool {
    match ip {
        IpAddr::V4(ip) => ip.is_private() || ip.is_loopback(),
        IpAddr::V6(ip) => ip.is_unique_local() || ip.is_loopback(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::address_book::MAX_ADDRESSES;

    fn likeliest(connection: &str, reported: &[impl AsRef<str>]) -> Vec<String> {
        let reported: Vec<Multiaddr> = reported.iter().map(|text| text.as_ref().parse().unwrap()).collect();
        likeliest_addresses(&connection.parse().unwrap(), &reported, false).iter().map(ToString::to_string).collect()
    }

    #[test]
    fn the_observed_ip_address_gets_the_listening_ports() {
        let reported = ["/ip4/10.0.0.2/udp/9101/quic-v1", "/ip4/10.0.0.2/tcp/9100"];
        let addresses = likeliest("/ip4/198.51.100.7/tcp/41000", &reported);
        assert_eq!(addresses[..2], ["/ip4/198.51.100.7/tcp/9100", "/ip4/198.51.100.7/udp/9101/quic-v1"]);
        assert_eq!(addresses.len(), 4, "a peer in the same private network needs the others");
    }

    #[test]
    fn many_interfaces_displace_no_public_address() {
        let mut reported: Vec<String> = (0..40).map(|n| format!("/ip4/172.17.{n}.1/tcp/9100")).collect();
        reported.extend(["/dns4/operator.example/tcp/443".into(), "/ip6/2001:db8::1/tcp/9100".into()]);
        let addresses = likeliest("/ip4/198.51.100.7/tcp/41000", &reported);
        assert_eq!(addresses.len(), MAX_ADDRESSES);
        for public in ["/ip4/198.51.100.7/tcp/9100", "/dns4/operator.example/tcp/443", "/ip6/2001:db8::1/tcp/9100"] {
            assert!(addresses[..3].contains(&public.to_owned()), "{addresses:?}");
        }
    }

    #[test]
    fn no_address_is_invented_where_the_peer_does_not_listen() {
        let reported = ["/ip4/10.0.0.2/tcp/9100"];
        for connection in
            ["/ip6/2001:db8::1/tcp/1", "/ip4/127.0.0.1/tcp/1", "/ip4/169.254.0.1/tcp/1", "/dns4/a.example/tcp/1"]
        {
            assert_eq!(likeliest(connection, &reported), reported);
        }
        assert_eq!(likeliest("/ip4/10.0.0.2/tcp/41000", &reported), reported);
        assert!(likeliest("/ip4/198.51.100.7/tcp/41000", &[""; 0]).is_empty());
    }
}
