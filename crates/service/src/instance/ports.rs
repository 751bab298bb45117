//! Chooses a new instance's ports.

use std::collections::BTreeSet;
use std::net::{Ipv4Addr, SocketAddr, TcpListener, UdpSocket};

use ditto_config::{Layers, Origin};
use ditto_p2p::P2pConfig;
use ditto_telemetry::TelemetryConfig;
use serde_json::{Value, json};

use super::error::InstanceError;
use super::layout::text;

/// The telemetry ports of the first operator, aggregator and verifier, which may be installed later.
const PACKAGED: [u16; 3] = [9_400, 9_401, 9_402];

/// The ports that other instances use, whether or not they are running.
pub(super) struct Ports(BTreeSet<u16>);

impl Ports {
    pub(super) fn used_by<'a>(others: impl Iterator<Item = &'a Layers>) -> Self {
        let mut used = BTreeSet::from(PACKAGED);
        for other in others {
            used.extend(p2p_listen(other).iter().filter_map(|address| port_of(address)));
            used.extend(http_listen(other).map(|(_, address)| address.port()));
        }
        Self(used)
    }

    /// Moves every listener to a free port, on the same interface. Port 0, which lets the system choose, stays.
    ///
    /// A network's only aggregator is its bootstrap node, so it takes the announced port if it can.
    pub(super) fn assign(mut self, layers: &mut Layers, is_bootstrap: bool) -> Result<(), InstanceError> {
        let bootstrap = addresses(layers, "p2p.bootstrap");
        let bootstrap: Vec<u16> = bootstrap.iter().filter_map(|address| port_of(address)).collect();
        let announced = if is_bootstrap { bootstrap.first().copied() } else { None };
        let listen = p2p_listen(layers);
        let available = announced.filter(|port| self.is_free(*port));
        self.0.extend(bootstrap);
        let port = match available {
            Some(port) => port,
            None => self.take_after(listen.iter().find_map(|address| port_of(address)).unwrap_or_default())?,
        };
        if let Some(announced) = announced.filter(|announced| *announced != port) {
            eprintln!("warning: the announced bootstrap port {announced} is taken on this machine");
        }
        for (key, old) in [("p2p.listen", listen), ("p2p.external", addresses(layers, "p2p.external"))] {
            let moved: Vec<String> = old.iter().map(|address| with_port(address, port)).collect();
            if !moved.is_empty() {
                layers.set(key, json!(moved), &Origin::Default)?;
            }
        }
        for (key, mut address) in http_listen(layers) {
            address.set_port(self.take_after(address.port())?);
            layers.set(key, json!(address), &Origin::Default)?;
        }
        Ok(())
    }

    fn take_after(&mut self, old: u16) -> Result<u16, InstanceError> {
        if old == 0 {
            return Ok(0);
        }
        let port = (old..=u16::MAX).skip(1).find(|port| self.is_free(*port)).ok_or(InstanceError::NoPort(old))?;
        self.0.insert(port);
        Ok(port)
    }

    fn is_free(&self, port: u16) -> bool {
        let address = (Ipv4Addr::UNSPECIFIED, port);
        !self.0.contains(&port) && TcpListener::bind(address).is_ok() && UdpSocket::bind(address).is_ok()
    }
}

/// The address at which a node on the same machine can dial this one.
pub(super) fn local_address(layers: &Layers) -> Option<String> {
    let address = p2p_listen(layers).into_iter().find(|address| port_of(address).is_some_and(|port| port != 0))?;
    Some(address.replace("/ip4/0.0.0.0/", "/ip4/127.0.0.1/").replace("/ip6/::/", "/ip6/::1/"))
}

pub(super) fn addresses(layers: &Layers, key: &str) -> Vec<String> {
    let list = layers.get(key).and_then(Value::as_array).into_iter().flatten();
    list.filter_map(Value::as_str).map(str::to_owned).collect()
}

fn p2p_listen(layers: &Layers) -> Vec<String> {
    if layers.has("p2p.listen") {
        return addresses(layers, "p2p.listen");
    }
    P2pConfig::default().listen.iter().map(ToString::to_string).collect()
}

fn http_listen(layers: &Layers) -> impl Iterator<Item = (&'static str, SocketAddr)> + use<> {
    let configured = |key| Some((key, text(layers, key)?.parse().ok()?));
    let telemetry = configured("telemetry.listen").unwrap_or(("telemetry.listen", TelemetryConfig::default().listen));
    [telemetry].into_iter().chain(configured("authors.listen"))
}

/// The port's position in a multiaddress such as `/ip4/0.0.0.0/udp/9100/quic-v1`, split at the slashes.
const PORT_INDEX: usize = 4;

fn port_of(address: &str) -> Option<u16> {
    address.split('/').nth(PORT_INDEX)?.parse().ok()
}

fn with_port(address: &str, port: u16) -> String {
    let mut parts: Vec<String> = address.split('/').map(str::to_owned).collect();
    if let Some(part) = parts.get_mut(PORT_INDEX) {
        *part = port.to_string();
    }
    parts.join("/")
}
