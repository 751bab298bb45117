//! The networking settings of a node, validated before anything starts.

use std::time::Duration;

use libp2p::Multiaddr;
use serde::{Deserialize, Serialize};

use super::address::{dialable, listenable};

/// Networking of one node on one network and chain.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, schemars::JsonSchema)]
#[serde(deny_unknown_fields, default)]
pub struct P2pConfig {
    /// Addresses to listen on: `/ip4/…/tcp/…` and `/ip4/…/udp/…/quic-v1`.
    #[schemars(with = "Vec<String>")]
    pub listen: Vec<Multiaddr>,
    /// The only addresses that this node advertises. Behind NAT, set them if the public port differs from that of `listen`, or
    /// if outgoing connections come from another IP address.
    #[schemars(with = "Vec<String>")]
    pub external: Vec<Multiaddr>,
    /// Nodes to dial until they answer, usually the aggregator. An address may end in `/p2p/<peer id>` to require that
    /// peer. Omit this ending for an operator, whose peer id changes at every start.
    #[schemars(with = "Vec<String>")]
    pub bootstrap: Vec<Multiaddr>,
    /// For a whitelisted network: the admitted operators, by controller address, as governance lists them. Without
    /// it the network is permissionless: every operator of the set is admitted.
    #[schemars(with = "Option<Vec<String>>")]
    pub whitelist: Option<Vec<alloy::primitives::Address>>,
    /// Largest proposal, in bytes. It must be equal on every node. The protocol fixes the sizes of other messages.
    pub max_message_bytes: usize,
    /// Most admitted peers.
    pub max_peers: usize,
    /// Most connected peers that have not authenticated; beyond this the oldest is disconnected.
    pub max_unauthenticated: usize,
    /// Most connected peer ids of one operator; beyond this its oldest is disconnected.
    pub max_peers_per_operator: usize,
    /// Time for a peer to authenticate, in milliseconds.
    pub auth_timeout_ms: u64,
    /// Timeout of a request (vote, peer list, claim), in milliseconds.
    pub request_timeout_ms: u64,
    /// Direct votes accepted from one peer per second on average; a burst may be twice as large.
    pub vote_rate_per_second: u32,
    /// Gossiped messages accepted from one peer (its own or forwarded) per second on average; a burst may be twice
    /// as large.
    pub gossip_rate_per_second: u32,
    /// Most votes that this node sends at once; more are refused as busy.
    pub max_votes_in_flight: usize,
    /// Most gossiped messages that the application validates at once; more are ignored and counted.
    pub max_pending_validations: usize,
    /// Most unanswered direct votes; more are refused as busy.
    pub max_pending_votes: usize,
    /// Seconds for which a message's hash is remembered, so that it is delivered once.
    pub seen_seconds: u64,
    /// First pause before redialling a lost or unreachable peer, in milliseconds.
    pub redial_min_ms: u64,
    /// Longest pause before redialling a peer, in milliseconds.
    pub redial_max_ms: u64,
    /// Milliseconds between two liveness requests to a connected peer.
    pub liveness_interval_ms: u64,
    /// For networks on one machine: share and dial loopback addresses, and do not penalise peers that share one.
    pub allow_loopback_colocation: bool,
}

impl Default for P2pConfig {
    fn default() -> Self {
        Self {
            // Literals: both parse, and an invalid default would fail every test.
            listen: ["/ip4/0.0.0.0/tcp/9100", "/ip4/0.0.0.0/udp/9100/quic-v1"]
                .iter()
                .filter_map(|text| text.parse().ok())
                .collect(),
            external: Vec::new(),
            bootstrap: Vec::new(),
            whitelist: None,
            max_message_bytes: 256 * 1024,
            max_peers: 128,
            max_unauthenticated: 64,
            max_peers_per_operator: 2,
            auth_timeout_ms: 5_000,
            request_timeout_ms: 2_000,
            vote_rate_per_second: 256,
            gossip_rate_per_second: 2_000,
            max_votes_in_flight: 512,
            max_pending_validations: 1_024,
            max_pending_votes: 8_192,
            seen_seconds: 120,
            redial_min_ms: 500,
            redial_max_ms: 15_000,
            liveness_interval_ms: 10_000,
            allow_loopback_colocation: false,
        }
    }
}

/// An invalid setting.
#[derive(Debug, thiserror::Error)]
#[error("p2p.{field}: {problem}; {fix}")]
pub struct ConfigError {
    pub field: &'static str,
    /// The problem.
    pub problem: String,
    /// A valid value.
    pub fix: &'static str,
}

impl P2pConfig {
    /// Refuses invalid settings, naming the field and a valid value.
    pub fn validate(&self) -> Result<(), ConfigError> {
        let fail = |field, problem: String, fix| Err(ConfigError { field, problem, fix });
        if !(1024..=16 * 1024 * 1024).contains(&self.max_message_bytes) {
            let problem = format!("{} bytes", self.max_message_bytes);
            return fail("max_message_bytes", problem, "choose 1024 to 16777216 (default 262144), equal on all nodes");
        }
        let counts = [
            ("max_peers", self.max_peers as u64),
            ("max_unauthenticated", self.max_unauthenticated as u64),
            ("max_peers_per_operator", self.max_peers_per_operator as u64),
            ("auth_timeout_ms", self.auth_timeout_ms),
            ("request_timeout_ms", self.request_timeout_ms),
            ("vote_rate_per_second", u64::from(self.vote_rate_per_second)),
            ("gossip_rate_per_second", u64::from(self.gossip_rate_per_second)),
            ("max_votes_in_flight", self.max_votes_in_flight as u64),
            ("max_pending_validations", self.max_pending_validations as u64),
            ("max_pending_votes", self.max_pending_votes as u64),
            ("seen_seconds", self.seen_seconds),
            ("redial_min_ms", self.redial_min_ms),
            ("liveness_interval_ms", self.liveness_interval_ms),
        ];
        for (field, value) in counts {
            // The upper limit keeps sums and channel sizes far from overflow.
            if !(1..=10_000_000).contains(&value) {
                return fail(field, value.to_string(), "choose 1 to 10000000, or leave it out for the default");
            }
        }
        if self.liveness_interval_ms < 500 {
            // With shorter intervals, a peer would treat the requests as a flood and not answer.
            let problem = self.liveness_interval_ms.to_string();
            return fail("liveness_interval_ms", problem, "choose at least 500 (default 10000)");
        }
        if self.redial_max_ms < self.redial_min_ms {
            let problem = format!("{} is less than redial_min_ms", self.redial_max_ms);
            return fail("redial_max_ms", problem, "choose at least redial_min_ms (default 15000)");
        }
        for (field, list) in [("listen", &self.listen), ("external", &self.external), ("bootstrap", &self.bootstrap)] {
            for address in list {
                let usable = if field == "listen" { listenable(address) } else { dialable(address, true) };
                if !usable {
                    let problem = format!("{address} is not an address this node can use");
                    return fail(field, problem, "write /ip4/1.2.3.4/tcp/9100 or /ip4/1.2.3.4/udp/9100/quic-v1");
                }
            }
        }
        Ok(())
    }

    pub(super) fn request_timeout(&self) -> Duration {
        Duration::from_millis(self.request_timeout_ms)
    }

    pub(super) fn auth_timeout(&self) -> Duration {
        Duration::from_millis(self.auth_timeout_ms)
    }

    pub(super) fn liveness_interval(&self) -> Duration {
        Duration::from_millis(self.liveness_interval_ms)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn defaults_are_valid_and_survive_toml() {
        let config = P2pConfig::default();
        assert_eq!(config.listen.len(), 2);
        config.validate().unwrap();
        let text = toml::to_string(&config).unwrap();
        assert_eq!(toml::from_str::<P2pConfig>(&text).unwrap(), config);
        assert!(toml::from_str::<P2pConfig>("max_pears = 3").is_err());
    }

    #[test]
    fn a_bad_setting_is_named() {
        let config = P2pConfig { max_peers: 0, ..P2pConfig::default() };
        assert!(config.validate().unwrap_err().to_string().starts_with("p2p.max_peers: 0"));
        let config = P2pConfig { bootstrap: vec!["/ip4/0.0.0.0/tcp/1".parse().unwrap()], ..P2pConfig::default() };
        assert_eq!(config.validate().unwrap_err().field, "bootstrap");
        let config = P2pConfig { listen: vec!["/ip4/1.2.3.4/udp/1".parse().unwrap()], ..P2pConfig::default() };
        assert_eq!(config.validate().unwrap_err().field, "listen");
    }
}
