//! Our gossipsub configuration: anonymous, content-addressed, validated by the application, scored.
//!
//! Messages carry no author: a signature by the transport would cost more than ours and prove less. A message's id
//! is the hash of its content, so the same bytes are delivered once, whoever sends them.
//!
//! Unadmitted peers have a score below every threshold but the last, and are on gossipsub's blacklist. The
//! blacklist applies *before* a message is marked as seen. If such messages were ignored later instead, an unknown
//! peer could censor a message by sending it first. IDONTWANT is disabled for the same reason: gossipsub sends it for
//! messages that are not validated yet.

use std::collections::{HashSet, VecDeque};
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr};
use std::time::Duration;

use alloy::primitives::{B256, Keccak256};
use libp2p::PeerId;
use libp2p::gossipsub::{
    self, ConfigBuilder, IdentTopic, IdentityTransform, Message, MessageAuthenticity, MessageId, PeerScoreParams,
    PeerScoreThresholds, TopicHash, TopicScoreParams, ValidationMode, WhitelistSubscriptionFilter,
};
use parking_lot::Mutex;
use tokio::sync::mpsc;

use super::auth::Realm;
use super::config::P2pConfig;
use ditto_protocol::task::MAX_INPUT_BYTES;
use ditto_protocol::wire::{MAX_SPLIT_BYTES, MAX_VOTE_BYTES, REPORT_BYTES};

pub(super) type Gossip = gossipsub::Behaviour<IdentityTransform, WhitelistSubscriptionFilter>;

const HEARTBEAT: Duration = Duration::from_millis(700);
/// Heartbeats (about nine seconds in total) after which the application's verdict on a message is late.
const HISTORY: usize = 13;
/// Room for the protobuf envelope of the largest message, and for bytes read ahead of the next one: gossipsub
/// closes the stream when its whole read buffer exceeds the largest size.
const ENVELOPE_BYTES: usize = (4 + 8) * 1024;

/// The score of an unadmitted peer: it gets no publications, no gossip about messages and no place in a mesh, but
/// its subscriptions are still read. Below the greylist threshold they would be ignored, and the peer would stay
/// unreachable after its admission.
const UNADMITTED: f64 = -60.0;
pub(super) const THRESHOLDS: PeerScoreThresholds = PeerScoreThresholds {
    gossip_threshold: -10.0,
    publish_threshold: -50.0,
    graylist_threshold: -80.0,
    accept_px_threshold: 10.0,
    opportunistic_graft_threshold: 1.0,
};

/// A gossip topic.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, strum::IntoStaticStr)]
#[strum(serialize_all = "snake_case")]
pub enum Topic {
    /// Performers' proposals.
    Proposals,
    /// Votes that could not be delivered directly.
    Votes,
    /// The aggregator's requests to vote on a disputed batch in parts.
    Splits,
    /// Operators' votes on messages to Ditto's own contracts, such as the next operator set. Only nodes that
    /// subscribe to it get them ([`super::Network::subscribe`]).
    Internal,
    /// Signed values from outside the chain, each after the id of its feed. Only operators subscribe to it.
    Feeds,
    /// Attesters' reports of how many runs they can check. Only operators subscribe to it.
    Reports,
}

/// An upper bound on the size of a vote on an internal message.
const MAX_INTERNAL_BYTES: usize = 256;

impl Topic {
    pub const ALL: [Self; 6] = [Self::Proposals, Self::Votes, Self::Splits, Self::Internal, Self::Feeds, Self::Reports];
    /// The topics to which every node subscribes.
    const BASIC: [Self; 3] = [Self::Proposals, Self::Votes, Self::Splits];

    /// A label from a fixed set.
    #[must_use]
    pub fn label(self) -> &'static str {
        self.into()
    }

    /// The largest valid message on this topic. Only a proposal's size is configurable.
    pub(super) fn max_bytes(self, max_message_bytes: usize) -> usize {
        match self {
            Self::Proposals => max_message_bytes,
            Self::Votes => MAX_VOTE_BYTES.min(max_message_bytes),
            Self::Splits => MAX_SPLIT_BYTES.min(max_message_bytes),
            Self::Internal => MAX_INTERNAL_BYTES.min(max_message_bytes),
            Self::Feeds => (B256::len_bytes() + MAX_INPUT_BYTES).min(max_message_bytes),
            Self::Reports => REPORT_BYTES,
        }
    }

    /// The topic's full name on one network and chain.
    pub(super) fn name(self, realm: &Realm) -> IdentTopic {
        IdentTopic::new(format!("ditto/{}/{}/{}/1", realm.network, realm.chain_id, self.label()))
    }
}

/// The application's verdict on a gossiped message.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Acceptance {
    /// Valid: forward it.
    Accept,
    /// Not worth forwarding, but not the sender's fault (late, or already known).
    Ignore,
    /// Provably invalid: do not forward it, and penalise the sender.
    Reject,
}

impl Acceptance {
    pub(super) fn label(self) -> &'static str {
        match self {
            Self::Accept => "accepted",
            Self::Ignore => "ignored",
            Self::Reject => "rejected",
        }
    }
}

impl From<Acceptance> for gossipsub::MessageAcceptance {
    fn from(verdict: Acceptance) -> Self {
        match verdict {
            Acceptance::Accept => Self::Accept,
            Acceptance::Ignore => Self::Ignore,
            Acceptance::Reject => Self::Reject,
        }
    }
}

/// A message under validation.
#[derive(Clone, Debug)]
pub(super) struct Pending {
    pub topic: Topic,
    pub id: MessageId,
    pub source: PeerId,
    pub bytes: usize,
}

#[derive(Debug)]
pub(super) struct Judged {
    pub message: Pending,
    pub verdict: Acceptance,
}

/// The obligation to validate one gossiped message. It holds a permit for the verdict queue, so at most
/// [`P2pConfig::max_pending_validations`] exist, and no verdict is lost. Dropping it means *ignore*.
#[derive(Debug)]
pub struct MessageToken(Option<(mpsc::OwnedPermit<Judged>, Pending)>);

impl MessageToken {
    pub(super) fn new(permit: mpsc::OwnedPermit<Judged>, message: Pending) -> Self {
        Self(Some((permit, message)))
    }

    /// A token without a message: for tests, and for messages that reach the same handler without gossip.
    #[must_use]
    pub fn detached() -> Self {
        Self(None)
    }

    /// Reports the verdict.
    pub fn answer(mut self, verdict: Acceptance) {
        self.send(verdict);
    }

    fn send(&mut self, verdict: Acceptance) {
        if let Some((permit, message)) = self.0.take() {
            permit.send(Judged { message, verdict });
        }
    }
}

impl Drop for MessageToken {
    fn drop(&mut self) {
        self.send(Acceptance::Ignore);
    }
}

/// Number of recent long messages that a new one is compared with before it is hashed: those of a typical slot.
const COMPARED: usize = 8;
/// Shorter messages are hashed at once.
const LONG_BYTES: usize = 2_048;

/// The ids of the last long messages. Each peer in the mesh sends the same ones, and to find one of them again costs much
/// less than to hash it again.
#[derive(Default)]
struct MessageIdCache(Mutex<VecDeque<CachedId>>);

struct CachedId {
    topic: TopicHash,
    data: Vec<u8>,
    id: MessageId,
}

impl MessageIdCache {
    /// keccak256 over the topic, a zero byte and the content.
    fn id(&self, message: &Message) -> MessageId {
        let Message { topic, data, .. } = message;
        let long = data.len() >= LONG_BYTES;
        let mut last = self.0.lock();
        if long && let Some(cached) = last.iter().find(|cached| cached.data == *data && cached.topic == *topic) {
            return cached.id.clone();
        }
        let mut hash = Keccak256::new();
        hash.update(topic.as_str());
        hash.update([0]);
        hash.update(data);
        let id = MessageId::from(hash.finalize().to_vec());
        if long {
            last.truncate(COMPARED - 1);
            last.push_front(CachedId { topic: topic.clone(), data: data.clone(), id: id.clone() });
        }
        id
    }
}

/// Builds the behaviour, subscribed to the basic topics of the realm.
pub(super) fn build(config: &P2pConfig, realm: &Realm) -> Result<Gossip, String> {
    let topics = Topic::ALL.map(|topic| topic.name(realm));
    let ids = MessageIdCache::default();
    let gossip_config = ConfigBuilder::default()
        .validation_mode(ValidationMode::Anonymous)
        .validate_messages()
        .message_id_fn(move |message| ids.id(message))
        .max_transmit_size(config.max_message_bytes.saturating_add(ENVELOPE_BYTES))
        .duplicate_cache_time(Duration::from_secs(config.seen_seconds))
        .heartbeat_interval(HEARTBEAT)
        .heartbeat_initial_delay(Duration::from_millis(100))
        .history_length(HISTORY)
        .history_gossip(4)
        // Networks are small (operators, not users): a publisher sends to every peer, and the mesh forwards.
        .flood_publish(true)
        .mesh_outbound_min(2)
        .mesh_n_low(5)
        .mesh_n(8)
        .mesh_n_high(14)
        .gossip_lazy(6)
        // A graft that arrives before its sender's admission is pruned; the default pause of a minute would be too
        // long.
        .prune_backoff(Duration::from_secs(5))
        .graft_flood_threshold(Duration::from_secs(1))
        .idontwant_message_size_threshold(usize::MAX)
        .connection_handler_queue_len(2_048)
        .build()
        .map_err(|error| error.to_string())?;

    let filter = WhitelistSubscriptionFilter(topics.iter().map(IdentTopic::hash).collect());
    let mut gossip = Gossip::new_with_subscription_filter(MessageAuthenticity::Anonymous, gossip_config, filter)?;
    gossip.with_peer_score(score(config, topics.iter().map(IdentTopic::hash)), THRESHOLDS)?;
    for topic in Topic::BASIC {
        gossip.subscribe(&topic.name(realm)).map_err(|error| error.to_string())?;
    }
    Ok(gossip)
}

/// Subscribes to another topic of the realm.
pub(super) fn subscribe(gossip: &mut Gossip, topic: Topic, realm: &Realm) {
    if let Err(error) = gossip.subscribe(&topic.name(realm)) {
        tracing::error!(topic = topic.label(), %error, "cannot subscribe to a topic");
    }
}

/// Penalises invalid messages, squared and for minutes. Ignores delivery rates: in most slots a peer has nothing to
/// deliver.
fn score(config: &P2pConfig, topics: impl Iterator<Item = TopicHash>) -> PeerScoreParams {
    let decay = |seconds| gossipsub::score_parameter_decay(Duration::from_secs(seconds));
    let topic = TopicScoreParams {
        topic_weight: 1.0,
        time_in_mesh_weight: 0.01,
        time_in_mesh_quantum: Duration::from_secs(1),
        time_in_mesh_cap: 100.0,
        first_message_deliveries_weight: 0.1,
        first_message_deliveries_decay: decay(60),
        first_message_deliveries_cap: 20.0,
        mesh_message_deliveries_weight: 0.0,
        mesh_failure_penalty_weight: 0.0,
        // One invalid message: excluded from meshes for a while. Three: ignored until the penalty has decayed.
        invalid_message_deliveries_weight: -12.0,
        invalid_message_deliveries_decay: decay(300),
        ..TopicScoreParams::default()
    };
    let loopback: HashSet<IpAddr> = [Ipv4Addr::LOCALHOST.into(), Ipv6Addr::LOCALHOST.into()].into();
    PeerScoreParams {
        topics: topics.map(|hash| (hash, topic.clone())).collect(),
        topic_score_cap: 10.0,
        app_specific_weight: 1.0,
        ip_colocation_factor_whitelist: if config.allow_loopback_colocation { loopback } else { HashSet::new() },
        ..PeerScoreParams::default()
    }
}

/// Silences a peer. Called when its connection is established, before any of its bytes are read; earlier, gossipsub
/// would not send our subscriptions to the peer.
pub(super) fn mute(gossip: &mut Gossip, peer: &PeerId) {
    gossip.blacklist_peer(peer);
    gossip.set_application_score(peer, UNADMITTED);
}

/// Allows an admitted peer to gossip.
pub(super) fn unmute(gossip: &mut Gossip, peer: &PeerId) {
    gossip.remove_blacklisted_peer(peer);
    gossip.set_application_score(peer, 0.0);
}

/// Forgets a peer whose last connection closed, so that a new connection starts afresh.
pub(super) fn forget(gossip: &mut Gossip, peer: &PeerId) {
    gossip.remove_blacklisted_peer(peer);
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_behaviour_builds_and_topics_name_network_and_chain() {
        let realm = Realm { network: "devnet".into(), chain_id: 31337 };
        let mut gossip = build(&P2pConfig::default(), &realm).unwrap();
        assert_eq!(gossip.topics().count(), Topic::BASIC.len());
        subscribe(&mut gossip, Topic::Internal, &realm);
        assert_eq!(gossip.topics().count(), 4);
        assert_eq!(Topic::Votes.name(&realm).to_string(), "ditto/devnet/31337/votes/1");
        const { assert!(UNADMITTED < THRESHOLDS.publish_threshold && UNADMITTED > THRESHOLDS.graylist_threshold) };
    }

    #[test]
    fn a_message_has_the_id_of_its_topic_and_content_however_often_it_comes() {
        let ids = MessageIdCache::default();
        let id = |topic: &str, byte: u8, length: usize| {
            let (topic, data) = (IdentTopic::new(topic).hash(), vec![byte; length]);
            let expected = alloy::primitives::keccak256([topic.as_str().as_bytes(), &[0], &data].concat()).to_vec();
            let id = ids.id(&Message { source: None, data, sequence_number: None, topic });
            assert_eq!(id, MessageId::from(expected));
        };
        for _ in 0..2 {
            for byte in 0..9 {
                id("a", byte, LONG_BYTES);
                id("a", byte, LONG_BYTES);
                id("b", byte, LONG_BYTES);
                id("a", byte, 1);
            }
        }
        assert_eq!(ids.0.lock().len(), COMPARED);
    }

    #[tokio::test]
    async fn tokens_are_bounded_and_a_forgotten_one_means_ignore() {
        let (sender, mut receiver) = mpsc::channel(1);
        let pending = Pending { topic: Topic::Votes, id: MessageId::from("m"), source: PeerId::random(), bytes: 0 };
        let token = MessageToken::new(sender.clone().try_reserve_owned().unwrap(), pending.clone());
        assert!(sender.clone().try_reserve_owned().is_err());
        drop(token);
        assert_eq!(receiver.recv().await.unwrap().verdict, Acceptance::Ignore);
        let token = MessageToken::new(sender.clone().try_reserve_owned().unwrap(), pending);
        token.answer(Acceptance::Reject);
        assert_eq!(receiver.recv().await.unwrap().verdict, Acceptance::Reject);
    }
}
