//! The task that owns the swarm.
//!
//! One loop handles swarm events, commands of the handles, verdicts and answers of the application, finished
//! admissions, and a slow tick for timeouts. Nothing in it blocks; signing and verifying claims runs on blocking
//! threads. `admit` handles admission, `links` connections, `traffic` gossip and votes, and `copies` the
//! processes that share a consensus key.

mod admit;
mod copies;
mod links;
mod table;
mod traffic;

use std::collections::{HashMap, VecDeque};
use std::path::Path;
use std::sync::Arc;
use std::time::{Duration, Instant};

use futures::StreamExt;
use libp2p::gossipsub::TopicHash;
use libp2p::identity::Keypair;
use libp2p::request_response;
use libp2p::swarm::SwarmEvent;
use libp2p::{Multiaddr, PeerId, Swarm};
use tokio::sync::{mpsc, watch};
use tokio::task::{JoinHandle, JoinSet};
use tokio_util::sync::CancellationToken;

use self::admit::Judgement;
use self::copies::Copies;
use self::table::Peer;
use self::traffic::VotesOut;
use super::address::split_peer;
use super::address_book::AddressBook;
use super::auth::{Admission, Ends, Identity, MAX_NETWORK_NAME, Realm, Refusal};
use super::behaviour::{self, Behaviour, BehaviourEvent};
use super::config::{ConfigError, P2pConfig};
use super::gossip::{self, Judged, Topic};
use super::handle::{Command, Control, Event, Network, OthersRules, PeerInfo};
use super::limits::{Bans, Bucket};
use super::remembered::Remembered;
use super::vote::Answered;
use super::{host, peer_file};

const TICK: Duration = Duration::from_millis(200);
/// Most commands that wait for the service; further callers wait.
const COMMANDS: usize = 1_024;
const CONTROLS: usize = 1_024;

/// Why the service does not start.
#[derive(Debug, thiserror::Error)]
pub enum P2pError {
    /// An invalid setting.
    #[error(transparent)]
    Config(#[from] ConfigError),
    /// The network's name does not fit into topics and claims.
    #[error(
        "the network's realm {0:?} has {len} bytes; the limit is {MAX_NETWORK_NAME}, of which the hash of the rules takes 9: choose a \
         `network.name` of 1 to 55 bytes, equal on all nodes", len = .0.len()
    )]
    NetworkName(String),
    /// The node's identity returned a key or signature of invalid size.
    #[error("the node's consensus key or its signature has an invalid size")]
    Identity,
    /// libp2p cannot start.
    #[error("libp2p cannot start: {0}")]
    Start(String),
    /// Cannot listen on an address.
    #[error("p2p.listen: cannot listen on {address}: {reason}; is the port taken, or the address not this machine's?")]
    Listen {
        address: Multiaddr,
        /// The system's error.
        reason: String,
    },
}

pub(super) struct Service {
    config: P2pConfig,
    realm: Realm,
    local: PeerId,
    identity: Arc<dyn Identity>,
    admission: Arc<dyn Admission>,
    topics: HashMap<TopicHash, Topic>,

    swarm: Swarm<Behaviour>,
    peers: HashMap<PeerId, Peer>,
    book: AddressBook,
    /// `None` for a node that saves no addresses.
    remembered: Option<Remembered>,
    bans: Bans,
    claims: JoinSet<(PeerId, Option<Vec<u8>>)>,
    judgements: JoinSet<Judgement>,
    recheck: VecDeque<PeerId>,
    /// Why the last peer refused this node, unless one has admitted it since.
    last_refusal: Option<Refusal>,
    copies: Copies,
    votes_out: VotesOut,
    /// The rate limit of gossiped votes that this node forwards.
    votes_passed_on: Bucket,

    events: mpsc::Sender<Event>,
    commands: mpsc::Receiver<Command>,
    controls: mpsc::Receiver<Control>,
    /// The application's verdicts on gossip. Each token holds a permit of the sender.
    verdicts: mpsc::Receiver<Judged>,
    verdict_sender: mpsc::Sender<Judged>,
    /// The application's answers to direct votes. Each reply holds a permit of the sender.
    answers: mpsc::Receiver<Answered>,
    answer_sender: mpsc::Sender<Answered>,
    snapshot: watch::Sender<Arc<[PeerInfo]>>,
    peers_and_copy: watch::Sender<Arc<[PeerInfo]>>,
    listening: watch::Sender<Arc<[Multiaddr]>>,
    others_rules: watch::Sender<OthersRules>,
    shutdown: CancellationToken,
}

/// Starts the service on the current tokio runtime. It fails when it cannot listen on an address, but not when a
/// bootstrap node is down. With a `state_dir`, the node saves its peers' addresses there, and dials them
/// after a restart.
#[allow(clippy::too_many_arguments, reason = "each is a different thing the embedding node owns")]
pub fn spawn(
    state_dir: Option<&Path>,
    config: P2pConfig,
    network_name: &str,
    chain_id: u64,
    keypair: Keypair,
    identity: Arc<dyn Identity>,
    admission: Arc<dyn Admission>,
    events: mpsc::Sender<Event>,
    shutdown: CancellationToken,
) -> Result<(Network, JoinHandle<()>), P2pError> {
    config.validate()?;
    super::describe();
    let realm = Realm { network: network_name.to_owned(), chain_id };
    if !realm.is_valid() {
        return Err(P2pError::NetworkName(realm.network));
    }
    let local = keypair.public().to_peer_id();
    // A test claim to this node itself: finds an invalid key at the start, not when the first peer connects.
    if !identity.is_remote() {
        realm.own_claim(Ends { from: &local, to: &local }, identity.as_ref()).ok_or(P2pError::Identity)?;
    }
    let swarm = listening_swarm(&config, &realm, keypair)?;
    let remembered = state_dir.map(|directory| {
        let remembered = Remembered::new(&config, peer_file::load(directory), Instant::now());
        tokio::spawn(peer_file::keep_saved(directory.to_owned(), remembered.subscribe()));
        remembered
    });

    let (command_sender, commands) = mpsc::channel(COMMANDS);
    let (control_sender, controls) = mpsc::channel(CONTROLS);
    let (verdict_sender, verdicts) = mpsc::channel(config.max_pending_validations);
    let (answer_sender, answers) = mpsc::channel(config.max_pending_votes);
    let (snapshot, peers) = watch::channel(Arc::from([]));
    let (peers_and_copy, peers_and_copy_receiver) = watch::channel(Arc::from([]));
    let (listening, listening_receiver) = watch::channel(Arc::from([]));
    let (others_rules, others_rules_receiver) = watch::channel(OthersRules::Unknown);
    let network = Network {
        local,
        max_message_bytes: config.max_message_bytes,
        commands: command_sender,
        controls: control_sender,
        peers,
        peers_and_copy: peers_and_copy_receiver,
        listening: listening_receiver,
        others_rules: others_rules_receiver,
    };
    let service = Service {
        topics: Topic::ALL.into_iter().map(|topic| (topic.name(&realm).hash(), topic)).collect(),
        book: AddressBook::new(&config, local, Instant::now()),
        remembered,
        bans: Bans::default(),
        claims: JoinSet::new(),
        judgements: JoinSet::new(),
        recheck: VecDeque::new(),
        last_refusal: None,
        copies: Copies::default(),
        votes_out: VotesOut::default(),
        votes_passed_on: Bucket::new(config.gossip_rate_per_second.div_ceil(2), Instant::now()),
        verdicts,
        verdict_sender,
        answers,
        answer_sender,
        peers: HashMap::new(),
        config,
        realm,
        local,
        identity,
        admission,
        swarm,
        events,
        commands,
        controls,
        snapshot,
        peers_and_copy,
        listening,
        others_rules,
        shutdown,
    };
    Ok((network, tokio::spawn(service.run())))
}

fn listening_swarm(config: &P2pConfig, realm: &Realm, keypair: Keypair) -> Result<Swarm<Behaviour>, P2pError> {
    let has_name_server = host::has_name_server(config).map_err(|error| P2pError::Start(error.to_string()))?;
    if !has_name_server {
        tracing::warn!("/etc/resolv.conf gives no name server, so peers with DNS names cannot be dialled");
    }
    if config.max_peers_per_operator < 2 {
        tracing::warn!(
            "p2p.max_peers_per_operator is 1, so copies of an operator cannot detect each other through this node"
        );
    }
    // Not an error: the node can still dial.
    for address in config.listen.iter().filter(|address| host::is_in_use(address)) {
        tracing::warn!(
            "p2p.listen: {address} is already in use, so peers may reach the other process; choose a free port"
        );
    }
    let mut swarm = behaviour::build(config, realm, keypair, has_name_server)
        .map_err(|error| P2pError::Start(error.to_string()))?;
    for address in &config.listen {
        let listen =
            |error: &dyn std::error::Error| P2pError::Listen { address: address.clone(), reason: with_causes(error) };
        swarm.listen_on(address.clone()).map_err(|error| listen(&error))?;
    }
    for address in &config.external {
        swarm.add_external_address(split_peer(address.clone()).0);
    }
    Ok(swarm)
}

/// An error with its causes; libp2p's outermost errors are not specific.
fn with_causes(error: &dyn std::error::Error) -> String {
    let chain = std::iter::successors(Some(error), |error| error.source());
    let mut messages: Vec<String> = Vec::new();
    for text in chain.map(ToString::to_string).map(|text| text.trim().trim_end_matches(':').to_owned()) {
        // Many errors repeat their cause.
        if !text.is_empty() && !messages.iter().any(|before| before.contains(&text)) {
            messages.push(text);
        }
    }
    if messages.is_empty() { "unknown error".to_owned() } else { messages.join(": ") }
}

impl Service {
    async fn run(mut self) {
        let mut tick = tokio::time::interval(TICK);
        tick.set_missed_tick_behavior(tokio::time::MissedTickBehavior::Delay);
        tracing::info!(peer = %self.local, network = %self.realm.network, chain = self.realm.chain_id, "p2p started");
        loop {
            tokio::select! {
                () = self.shutdown.cancelled() => break,
                event = self.swarm.select_next_some() => self.on_swarm(event),
                Some(command) = self.commands.recv() => self.on_command(command),
                Some(control) = self.controls.recv() => self.on_control(control),
                Some(judged) = self.verdicts.recv() => self.on_verdict(judged),
                Some(answered) = self.answers.recv() => self.on_answered(answered),
                Some(claim) = self.claims.join_next() => self.on_own_claim(claim.ok()),
                Some(judgement) = self.judgements.join_next() => self.on_judgement(judgement.ok()),
                Some(finished) = self.copies.tasks.join_next() => self.on_copy_task(finished),
                _ = tick.tick() => self.on_tick(),
            }
        }
        self.snapshot.send_replace(Arc::from([]));
        tracing::info!(peer = %self.local, "p2p ended");
    }

    fn on_swarm(&mut self, event: SwarmEvent<BehaviourEvent>) {
        use request_response::{Event as Exchange, Message};
        match event {
            SwarmEvent::Behaviour(BehaviourEvent::Gossip(event)) => self.on_gossip(event),
            SwarmEvent::Behaviour(BehaviourEvent::Identify(event)) => self.on_identify(event),
            SwarmEvent::Behaviour(BehaviourEvent::Auth(event)) => match event {
                Exchange::Message { peer, message: Message::Request { request, channel, .. }, .. } => {
                    self.on_claim(peer, &request, channel);
                }
                Exchange::Message { peer, message: Message::Response { response, .. }, .. } => {
                    self.on_claim_answer(peer, &response);
                }
                Exchange::OutboundFailure { peer, error, .. } => self.on_claim_failure(peer, &error),
                Exchange::InboundFailure { .. } | Exchange::ResponseSent { .. } => {}
            },
            SwarmEvent::Behaviour(BehaviourEvent::Votes(event)) => match event {
                Exchange::Message { peer, message: Message::Request { request, channel, .. }, .. } => {
                    self.on_vote(peer, request, channel);
                }
                Exchange::Message { message: Message::Response { request_id, response }, .. } => {
                    self.on_vote_answer(request_id, &response);
                }
                Exchange::OutboundFailure { request_id, error, .. } => self.on_vote_failure(request_id, &error),
                Exchange::InboundFailure { .. } | Exchange::ResponseSent { .. } => {}
            },
            SwarmEvent::Behaviour(BehaviourEvent::Peers(event)) => match event {
                Exchange::Message { peer, message: Message::Request { request, channel, .. }, .. } => {
                    self.on_question(peer, &request, channel);
                }
                Exchange::Message { peer, message: Message::Response { response, .. }, .. } => {
                    self.on_peer_list(peer, &response);
                }
                Exchange::OutboundFailure { peer, error, .. } => self.on_liveness_failure(peer, &error),
                Exchange::InboundFailure { .. } | Exchange::ResponseSent { .. } => {}
            },
            SwarmEvent::Behaviour(BehaviourEvent::Copies(event)) => self.on_copy_event(event),
            other => self.on_link(other),
        }
    }

    fn on_control(&mut self, control: Control) {
        match control {
            Control::Ban { peer, length, reason } => self.ban(peer, length, reason),
            Control::Recheck => self.start_recheck(),
            Control::Subscribe(topic) => gossip::subscribe(&mut self.swarm.behaviour_mut().gossip, topic, &self.realm),
        }
    }

    /// Sends an event to the application, or drops it if the channel is full.
    fn emit(&self, event: Event) {
        if let Err(error) = self.events.try_send(event) {
            let reason = match error {
                mpsc::error::TrySendError::Full(_) => "queue_full",
                mpsc::error::TrySendError::Closed(_) => "closed",
            };
            metrics::counter!("ditto_p2p_dropped_total", "what" => "event", "reason" => reason).increment(1);
        }
    }
}
