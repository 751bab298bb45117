//! Builds the swarm: transports, protocols and their limits.

#![expect(unreachable_code, reason = "the derived `NetworkBehaviour` forwards events of behaviours that have none")]

use std::time::Duration;

use libp2p::allow_block_list::{self, BlockedPeers};
use libp2p::connection_limits::{self, ConnectionLimits};
use libp2p::dns::{ResolverConfig, ResolverOpts};
use libp2p::identity::Keypair;
use libp2p::request_response::{self, ProtocolSupport};
use libp2p::swarm::{self, NetworkBehaviour};
use libp2p::{StreamProtocol, Swarm, SwarmBuilder, identify, noise, quic, tcp, yamux};

use super::auth::{MAX_CLAIM_BYTES, Realm};
use super::codec::FrameCodec;
use super::config::P2pConfig;
use super::copy_proof;
use super::gossip::{self, Gossip};
use super::peers::MAX_LIST_BYTES;
use ditto_protocol::wire::MAX_VOTE_BYTES;

pub(super) type Requests = request_response::Behaviour<FrameCodec>;

/// Most vote streams per connection, both directions together.
pub(super) const MAX_STREAMS: usize = 64;
/// Most streams per connection for claims, liveness requests and proofs of copies: one of each is in flight, plus one
/// whose answer was late.
const FEW_STREAMS: usize = 8;
/// Most streams of all protocols per TCP connection; yamux ends a connection that exceeds it. yamux accepts 256 KiB
/// per stream before the first read, so this bounds the memory that an unknown peer can use. Honest peers need the
/// vote streams and a dozen others.
const MAX_CONNECTION_STREAMS: usize = MAX_STREAMS + 32;
/// Most unread bytes per QUIC connection, and per stream. Longer messages are read as they arrive.
const MAX_UNREAD_BYTES: u32 = 2 * 1024 * 1024;
const MAX_UNREAD_STREAM_BYTES: u32 = 512 * 1024;
/// Most connections per peer: both sides may dial at once, over two transports.
const MAX_CONNECTIONS_PER_PEER: u32 = 3;

/// All protocols of our connections.
#[derive(NetworkBehaviour)]
pub(super) struct Behaviour {
    pub banned: allow_block_list::Behaviour<BlockedPeers>,
    pub limits: connection_limits::Behaviour,
    pub auth: Requests,
    pub votes: Requests,
    pub peers: Requests,
    pub copies: Requests,
    pub gossip: Gossip,
    pub identify: identify::Behaviour,
}

/// Why the swarm cannot be built.
#[derive(Debug, thiserror::Error)]
pub(super) enum BuildError {
    #[error("transport: {0}")]
    Transport(String),
    #[error("gossip: {0}")]
    Gossip(String),
}

/// Builds a node's swarm; it does not listen yet.
pub(super) fn build(
    config: &P2pConfig,
    realm: &Realm,
    keypair: Keypair,
    has_name_server: bool,
) -> Result<Swarm<Behaviour>, BuildError> {
    let behaviour = behaviour(config, realm, &keypair)?;
    let transport = |error: &dyn std::error::Error| BuildError::Transport(error.to_string());
    let builder = SwarmBuilder::with_existing_identity(keypair)
        .with_tokio()
        .with_tcp(tcp::Config::default().nodelay(true), noise::Config::new, multiplexer)
        .map_err(|error| transport(&error))?
        .with_quic_config(quic_limits);
    if has_name_server {
        let Ok(builder) = builder.with_dns().map_err(|error| transport(&error))?.with_behaviour(|_| behaviour);
        return Ok(builder.with_swarm_config(swarm_config).build());
    }
    let no_servers = ResolverConfig::from_parts(None, Vec::new(), Vec::new());
    let Ok(builder) = builder.with_dns_config(no_servers, ResolverOpts::default()).with_behaviour(|_| behaviour);
    Ok(builder.with_swarm_config(swarm_config).build())
}

fn swarm_config(config: swarm::Config) -> swarm::Config {
    config
        // Keep connections open while idle: admission and liveness close them.
        .with_idle_connection_timeout(Duration::from_secs(365 * 24 * 3600))
        .with_max_negotiating_inbound_streams(MAX_STREAMS)
        // Each vote has its own stream, and would otherwise wait a round trip for the protocol's confirmation.
        .with_substream_upgrade_protocol_override(libp2p::core::upgrade::Version::V1Lazy)
}

fn multiplexer() -> yamux::Config {
    let mut config = yamux::Config::default();
    config.set_max_num_streams(MAX_CONNECTION_STREAMS);
    config
}

fn quic_limits(mut config: quic::Config) -> quic::Config {
    config.max_concurrent_stream_limit = MAX_CONNECTION_STREAMS as u32;
    config.max_stream_data = MAX_UNREAD_STREAM_BYTES;
    config.max_connection_data = MAX_UNREAD_BYTES;
    config
}

fn behaviour(config: &P2pConfig, realm: &Realm, keypair: &Keypair) -> Result<Behaviour, BuildError> {
    let requests = |name, streams, max_request, max_response| {
        let settings = request_response::Config::default()
            .with_request_timeout(config.request_timeout())
            .with_max_concurrent_streams(streams);
        let protocols = [(StreamProtocol::new(name), ProtocolSupport::Full)];
        Requests::with_codec(FrameCodec { max_request, max_response }, protocols, settings)
    };
    let max_connections = u32::try_from(config.max_peers + config.max_unauthenticated).unwrap_or(u32::MAX);
    let pending = u32::try_from(config.max_unauthenticated).unwrap_or(u32::MAX);
    let limits = ConnectionLimits::default()
        .with_max_pending_incoming(Some(pending))
        .with_max_established(Some(max_connections.saturating_mul(MAX_CONNECTIONS_PER_PEER)))
        .with_max_established_per_peer(Some(MAX_CONNECTIONS_PER_PEER));
    let identify = identify::Config::new("ditto/1".into(), keypair.public())
        .with_agent_version(concat!("ditto/", env!("CARGO_PKG_VERSION")).into())
        .with_push_listen_addr_updates(true)
        // Peers keep only a few addresses, so those of the interfaces must not displace the configured ones.
        .with_hide_listen_addrs(!config.external.is_empty())
        .with_interval(Duration::from_secs(300))
        .with_cache_size(0);
    Ok(Behaviour {
        banned: allow_block_list::Behaviour::default(),
        limits: connection_limits::Behaviour::new(limits),
        auth: requests("/ditto/auth/1", FEW_STREAMS, MAX_CLAIM_BYTES, 1),
        // Read before the sender is checked, so the limit is as small as a vote.
        votes: requests("/ditto/vote/1", MAX_STREAMS, MAX_VOTE_BYTES, 1),
        peers: requests("/ditto/peers/1", FEW_STREAMS, 2, MAX_LIST_BYTES),
        copies: requests("/ditto/copy/1", FEW_STREAMS, copy_proof::MAX_REQUEST_BYTES, copy_proof::MAX_RESPONSE_BYTES),
        gossip: gossip::build(config, realm).map_err(BuildError::Gossip)?,
        identify: identify::Behaviour::new(identify),
    })
}
