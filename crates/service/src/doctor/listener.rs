//! Distinguishes a service from other nodes of this machine that may answer at its `telemetry.listen`.

use std::net::SocketAddr;

use ditto_p2p::P2pConfig;
use ditto_protocol::network::NetworkConfig;
use ditto_telemetry::status::Status;
use serde_json::Value;

use super::finding::Findings;
use super::ports;

/// The node of a service's binary that answers at the service's address, if any.
pub struct Listener {
    at: SocketAddr,
    status: Option<Status>,
    is_other_node: bool,
}

impl Listener {
    /// `key` is the field of `/status` with the node's public key, and the configured key if that could be read.
    pub async fn find(binary: &str, at: SocketAddr, network: &NetworkConfig, key: Option<(&str, String)>) -> Self {
        let status = ports::answers(binary, at).await;
        let is_other_node = status.as_ref().is_some_and(|status| {
            // A node that waits for disk space reports no key.
            let has_other_key = key.is_some_and(|(field, own)| {
                status.more.get(field).and_then(Value::as_str).is_some_and(|found| !found.eq_ignore_ascii_case(&own))
            });
            has_other_key || status.network != network.name || status.target_chain != network.target_chain
        });
        Self { at, status, is_other_node }
    }

    /// The status of the service itself, if it runs.
    #[must_use]
    pub fn running(&self) -> Option<&Status> {
        if self.is_other_node { None } else { self.status.as_ref() }
    }

    /// As [`ports::examine`]. Another node at the address is a failure.
    pub async fn examine(self, findings: &mut Findings, service: &'static str, p2p: &P2pConfig, node_works: bool) {
        match self.status {
            Some(Status { network, target_chain, .. }) if self.is_other_node => {
                let detail = format!(
                    "an {service} with another key or network answers at {}; its network is {network:?} on chain {target_chain}",
                    self.at
                );
                let fix =
                    "Give each node its own ports. If it is this service with an earlier configuration, restart it.";
                findings.fail(super::service::SECTION, "telemetry.listen", detail, fix);
                ports::examine_p2p(findings, p2p, false, None).await;
            }
            status => ports::examine(findings, service, self.at, p2p, status, node_works).await,
        }
    }
}
