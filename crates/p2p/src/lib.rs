//! Transport of messages: libp2p over TCP (noise, yamux) and QUIC.
//!
//! **Structure.** One service task owns the libp2p swarm. All other code uses a [`Network`], a cheap handle with
//! bounded channels. Payloads are opaque bytes: `wire` defines their meaning and size, this module their topics and
//! senders.
//!
//! **Connections.** At first, a connection carries no application messages. Each side proves its identity with a
//! [`Claim`]: a signature of its consensus key (a submitter: of its ECDSA key) over both peer ids, the network and
//! the chain ([`binding_digest`]). The node's [`Admission`] checks it, outside the service task. After that:
//! - *proposals* (and votes that cannot be sent directly) are gossiped: anonymous, content-addressed, and forwarded only after the
//!   application answered the [`MessageToken`] with [`Acceptance::Accept`];
//! - *votes* are sent directly to the aggregator and answered at once: queued, duplicate, or refused;
//! - peers exchange peer lists, so operators find each other through the bootstrap node (the aggregator), also behind NAT;
//! - a node that has admitted two processes of one operator relays proofs between them, so that both stop signing.
//!
//! Received messages become [`Event`]s. The service redials a lost or absent peer with increasing pauses, and a
//! bootstrap node forever. Operators also save their peers' addresses, and need no bootstrap node after a restart.
//!
//! **Guarantees.**
//! - A peer that is not admitted has no influence: its gossip is neither delivered nor forwarded, and does not mark a message as
//!   seen (so it cannot censor by being first); its votes are refused with a reason.
//! - Every length is checked before it is used, every queue is bounded, and every dropped message is counted with its
//!   reason. Memory per peer is limited, even before its admission: streams, unread data on them, and gossip under
//!   validation.
//! - A message is delivered at most once within [`P2pConfig::seen_seconds`].
//! - Every token and every [`VoteReply`] is answered exactly once: dropping one is an answer (ignore, busy).
//! - A ban applies to the peer id and, if known, to the operator behind it under any peer id.
//!
//! It guarantees neither delivery nor the author of a gossiped message: messages need their own signatures.

#![cfg_attr(not(test), warn(unused_crate_dependencies))]
#![warn(unreachable_pub)]

mod address;
mod address_book;
pub mod admission;
mod auth;
mod behaviour;
mod codec;
mod config;
mod copy_proof;
mod describe;
pub mod fuzz_api;
mod gossip;
mod handle;
mod host;
mod keyfile;
mod limits;
mod nat;
mod null_transport;
mod over;
mod peer_file;
mod peers;
mod probe;
mod remembered;
mod service;
#[cfg(test)]
mod tests;
mod vote;

pub use auth::{Admission, Claim, ClaimKind, Ends, Identity, Refusal, Role, binding_digest};
pub use config::{ConfigError, P2pConfig};
pub use describe::describe;
pub use gossip::{Acceptance, MessageToken, Topic};
pub use handle::{Event, Network, OthersRules, PeerInfo, PublishError, SendError, Transport};
pub use host::{NoNameServer, has_name_server};
pub use keyfile::{KeyFileError, known_peer_id, load_or_create};
pub use null_transport::NullTransport;
pub use probe::rules_of_bootstrap;
pub use service::{P2pError, spawn};
pub use vote::{VoteReceipt, VoteRefusal, VoteReply};

pub use libp2p::identity::Keypair;
pub use libp2p::{Multiaddr, PeerId};
