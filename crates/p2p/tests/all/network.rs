//! Whole nodes over loopback in one process: discovery, gossip, votes, bans, lost and restored connections.

use std::assert_matches;
use std::collections::{BTreeMap, HashMap, HashSet};
use std::path::Path;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use ditto_p2p::{
    Acceptance, Admission, Claim, ClaimKind, Event, Identity, Keypair, Multiaddr, Network, OthersRules, P2pConfig,
    PublishError, Refusal, Role, SendError, Topic, Transport, VoteReceipt, VoteRefusal, rules_of_bootstrap, spawn,
};
use ditto_protocol::wire::MAX_VOTE_BYTES;
use ditto_telemetry::measured;
use tokio::sync::mpsc;
use tokio_util::sync::CancellationToken;

const TIMEOUT: Duration = Duration::from_secs(60);
const AGGREGATOR: u8 = 0;

/// Signs by copying the digest. The service must pass the right digest to the right check.
struct Key(u8);

impl Identity for Key {
    fn kind(&self) -> ClaimKind {
        if self.0 == AGGREGATOR { ClaimKind::Submitter } else { ClaimKind::Consensus }
    }
    fn consensus_key(&self) -> Vec<u8> {
        vec![self.0; 96]
    }
    fn sign_binding(&self, digest: [u8; 32]) -> Vec<u8> {
        digest.to_vec()
    }
}

/// The operator set, which tests change.
#[derive(Default)]
struct Set(Mutex<HashMap<u8, Role>>);

impl Set {
    fn of(operators: &[u8]) -> Arc<Self> {
        let roles = operators.iter().map(|key| (*key, Role::Operator([*key; 20])));
        Arc::new(Self(Mutex::new(roles.chain([(AGGREGATOR, Role::Aggregator([AGGREGATOR; 20]))]).collect())))
    }
}

impl Admission for Set {
    fn admit(&self, claim: &Claim) -> Result<Role, Refusal> {
        if claim.signature != claim.binding {
            return Err(Refusal::BadSignature);
        }
        let role = self.0.lock().unwrap().get(&claim.key[0]).copied().ok_or(Refusal::UnknownKey)?;
        assert_eq!(role.is_aggregator(), claim.kind == ClaimKind::Submitter);
        Ok(role)
    }
}

struct Node {
    network: Network,
    events: mpsc::Receiver<Event>,
    addresses: Vec<Multiaddr>,
    stop: CancellationToken,
    task: Option<tokio::task::JoinHandle<()>>,
}

impl Drop for Node {
    fn drop(&mut self) {
        self.stop.cancel();
    }
}

fn config(bootstrap: &[Multiaddr]) -> P2pConfig {
    let listen = ["/ip4/127.0.0.1/tcp/0", "/ip4/127.0.0.1/udp/0/quic-v1"];
    P2pConfig {
        listen: listen.iter().map(|text| text.parse().unwrap()).collect(),
        bootstrap: bootstrap.to_vec(),
        redial_min_ms: 50,
        redial_max_ms: 500,
        liveness_interval_ms: 500,
        allow_loopback_colocation: true,
        ..P2pConfig::default()
    }
}

async fn start_with(config: P2pConfig, key: u8, set: &Arc<Set>, keypair: Keypair, name: &str) -> Node {
    start_holding(1024, config, key, set, keypair, name).await
}

/// Starts a node whose application may have this many waiting events.
async fn start_holding(
    events: usize,
    config: P2pConfig,
    key: u8,
    set: &Arc<Set>,
    keypair: Keypair,
    name: &str,
) -> Node {
    let (sender, events) = mpsc::channel(events);
    let (stop, wanted) = (CancellationToken::new(), config.listen.len());
    let set: Arc<dyn Admission> = Arc::clone(set) as _;
    let (network, task) =
        spawn(None, config, name, 31337, keypair, Arc::new(Key(key)), set, sender, stop.clone()).unwrap();
    let mut listening = network.watch_listen_addresses();
    let addresses = tokio::time::timeout(TIMEOUT, listening.wait_for(|addresses| addresses.len() == wanted)).await;
    let addresses = addresses.expect("the node listens").unwrap().to_vec();
    Node { network, events, addresses, stop, task: Some(task) }
}

async fn start(key: u8, set: &Arc<Set>, bootstrap: &[Multiaddr]) -> Node {
    start_with(config(bootstrap), key, set, Keypair::generate_ed25519(), "test").await
}

/// Starts the aggregator, and operators that know only its address. Returns when all nodes know each other.
async fn whole_network(operators: &[u8], set: &Arc<Set>) -> Vec<Node> {
    let mut nodes = vec![start(AGGREGATOR, set, &[]).await];
    for (index, key) in operators.iter().enumerate() {
        // Half of them over TCP, half over QUIC.
        let address = nodes[0].addresses[index % 2].clone();
        nodes.push(start(*key, set, &[address]).await);
    }
    for node in &nodes {
        node.has_peers(operators.len()).await;
    }
    nodes
}

#[tokio::test]
async fn a_node_reports_its_rules_to_a_probe_and_to_an_operator_with_other_rules() {
    let set = Set::of(&[1]);
    let aggregator = start(AGGREGATOR, &set, &[]).await;
    for address in &aggregator.addresses {
        let asking = config(std::slice::from_ref(address));
        for (realm, answer) in [("test", OthersRules::Same), ("test.other", OthersRules::Other("test".into()))] {
            // A busy machine may take longer than the probe's timeout.
            let mut reported = OthersRules::Unknown;
            while reported == OthersRules::Unknown {
                reported = rules_of_bootstrap(&asking, realm, 31337).await;
            }
            assert_eq!(reported, answer);
        }
    }
    assert!(aggregator.network.peers().is_empty(), "a probe does not join");
    let keypair = Keypair::generate_ed25519();
    let operator = start_with(config(&aggregator.addresses[..1]), 1, &set, keypair, "test.other").await;
    let mut rules = operator.network.watch_others_rules();
    let reported = rules.wait_for(|rules| *rules == OthersRules::Other("test".into()));
    assert!(tokio::time::timeout(TIMEOUT, reported).await.is_ok_and(|reported| reported.is_ok()));
    // An operator that only connects to this node reveals nothing about the network.
    assert_eq!(*aggregator.network.watch_others_rules().borrow(), OthersRules::Unknown);
}

impl Node {
    async fn has_peers(&self, count: usize) {
        let mut peers = self.network.watch_peers();
        let reached = tokio::time::timeout(TIMEOUT, peers.wait_for(|peers| peers.len() == count)).await;
        assert!(reached.is_ok(), "{count} peers wanted, these are there: {:?}", self.network.peers());
    }

    async fn publish(&self, bytes: &[u8]) {
        // An admitted peer is not subscribed yet, because the two messages arrive on different streams.
        let published = async {
            while self.network.publish(Topic::Proposals, bytes.to_vec()).await == Err(PublishError::NoPeers) {
                tokio::time::sleep(Duration::from_millis(20)).await;
            }
        };
        tokio::time::timeout(TIMEOUT, published).await.expect("a peer listens");
    }

    /// The next gossiped message; skips other events.
    async fn gossip(&mut self) -> (Vec<u8>, Role, ditto_p2p::MessageToken) {
        loop {
            match tokio::time::timeout(TIMEOUT, self.events.recv()).await.expect("gossip arrives").unwrap() {
                Event::Gossip { bytes, role, token, .. } => return (bytes, role, token),
                _ => continue,
            }
        }
    }

    /// Answers votes in the background, and returns them in order.
    fn collect(mut self, answer: Result<VoteReceipt, VoteRefusal>) -> mpsc::Receiver<(Vec<u8>, Role)> {
        let (sender, receiver) = mpsc::channel(1024);
        tokio::spawn(async move {
            while let Some(event) = self.events.recv().await {
                if let Event::Vote { bytes, role, reply, .. } = event {
                    reply.answer(answer);
                    if sender.send((bytes, role)).await.is_err() {
                        return;
                    }
                }
            }
        });
        receiver
    }

    async fn end(mut self) {
        self.stop.cancel();
        self.task.take().unwrap().await.unwrap();
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn five_nodes_find_each_other_and_gossip_reaches_all_once() {
    let set = Set::of(&[1, 2, 3, 4]);
    let mut nodes = whole_network(&[1, 2, 3, 4], &set).await;
    for (author, node) in nodes.iter().enumerate() {
        node.publish(format!("proposal {author}").as_bytes()).await;
        assert_eq!(
            node.network.publish(Topic::Proposals, format!("proposal {author}").into_bytes()).await,
            Err(PublishError::Duplicate)
        );
    }
    // A marker after all other messages: a duplicate would arrive before it, or shortly after.
    for (reader, node) in nodes.iter_mut().enumerate() {
        let mut heard = BTreeMap::new();
        while heard.len() < 4 {
            let (bytes, _, token) = node.gossip().await;
            node.network.report(token, Acceptance::Accept);
            let times = heard.entry(bytes.clone()).or_insert(0);
            *times += 1;
            assert_eq!(*times, 1, "{} came twice", String::from_utf8_lossy(&bytes));
        }
        assert!(!heard.contains_key(format!("proposal {reader}").as_bytes()), "a node does not hear itself");
    }
    // Every node has accepted and forwarded all messages by now; wait for duplicates to arrive.
    tokio::time::sleep(Duration::from_secs(2)).await;
    for node in &mut nodes {
        while let Ok(event) = node.events.try_recv() {
            assert!(!matches!(event, Event::Gossip { .. }), "{event:?}");
        }
    }
}

/// Each process has a peer id of its own, and the same consensus key.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_copy_of_an_operator_meets_the_original() {
    let set = Set::of(&[1]);
    for operator in &whole_network(&[1, 1], &set).await[1..] {
        let peers = operator.network.peers();
        assert!(peers.iter().any(|peer| peer.role == Role::Operator([1; 20])), "{peers:?}");
    }
}

/// The aggregator does not subscribe to the topic.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn internal_votes_reach_only_subscribers() {
    let set = Set::of(&[1, 2, 3]);
    let mut nodes = whole_network(&[1, 2, 3], &set).await;
    for node in &nodes[1..3] {
        node.network.subscribe(Topic::Internal);
    }
    let published = async {
        while nodes[1].network.publish(Topic::Internal, b"vote".to_vec()).await == Err(PublishError::NoPeers) {
            tokio::time::sleep(Duration::from_millis(20)).await;
        }
    };
    tokio::time::timeout(TIMEOUT, published).await.expect("a peer subscribes");
    assert_eq!(nodes[2].gossip().await.0, b"vote");
    nodes[1].publish(b"for all").await;
    for reader in [0, 3] {
        assert_eq!(nodes[reader].gossip().await.0, b"for all", "it came later, and nothing before it");
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_node_that_joins_a_running_network_exchanges_gossip_with_all_peers() {
    let set = Set::of(&[1, 2, 3]);
    let mut nodes = whole_network(&[1, 2], &set).await;
    nodes[1].publish(b"before").await;
    for reader in [0, 2] {
        let (_, _, token) = nodes[reader].gossip().await;
        nodes[reader].network.report(token, Acceptance::Accept);
    }
    let late = start(3, &set, &nodes[0].addresses[..1]).await;
    nodes.push(late);
    for node in &nodes {
        node.has_peers(3).await;
    }
    for (author, node) in nodes.iter().enumerate() {
        node.publish(format!("after {author}").as_bytes()).await;
    }
    for node in &mut nodes {
        let mut heard = HashSet::new();
        while heard.len() < 3 {
            let (bytes, _, token) = node.gossip().await;
            node.network.report(token, Acceptance::Accept);
            // The last message from before it joined may also be delivered.
            if bytes != b"before" {
                heard.insert(bytes);
            }
        }
    }
    let _collected = nodes.remove(0).collect(Ok(VoteReceipt::Accepted));
    assert_eq!(nodes[2].network.send_vote(b"yes".to_vec()).await, Ok(VoteReceipt::Accepted));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn gossip_travels_over_a_node_that_accepts_and_stops_at_one_that_does_not() {
    // A line: 1 - aggregator - 2. The operators do not listen, so they cannot connect to each other.
    let set = Set::of(&[1, 2]);
    let mut middle = start(AGGREGATOR, &set, &[]).await;
    let deaf = P2pConfig { listen: vec![], ..config(&middle.addresses[..1]) };
    let one = start_with(deaf.clone(), 1, &set, Keypair::generate_ed25519(), "test").await;
    let mut two = start_with(deaf, 2, &set, Keypair::generate_ed25519(), "test").await;
    middle.has_peers(2).await;
    // Forwarding starts when the mesh has formed, some heartbeats after admission, so repeat the message until
    // it arrives.
    let deadline = tokio::time::Instant::now() + TIMEOUT;
    for round in 0.. {
        assert!(tokio::time::Instant::now() < deadline, "no gossip is forwarded");
        one.publish(format!("accepted {round}").as_bytes()).await;
        let (_, _, token) = middle.gossip().await;
        middle.network.report(token, Acceptance::Accept);
        if let Ok((bytes, role, _)) = tokio::time::timeout(Duration::from_millis(500), two.gossip()).await {
            assert_eq!(role, Role::Aggregator([AGGREGATOR; 20]));
            assert!(bytes.starts_with(b"accepted"));
            break;
        }
    }
    one.publish(b"ignored").await;
    let (bytes, role, token) = middle.gossip().await;
    assert_eq!((&bytes[..], role), (&b"ignored"[..], Role::Operator([1; 20])));
    middle.network.report(token, Acceptance::Ignore);
    one.publish(b"the last").await;
    let (_, _, token) = middle.gossip().await;
    middle.network.report(token, Acceptance::Accept);
    loop {
        let (bytes, ..) = two.gossip().await;
        assert_ne!(bytes, b"ignored");
        if bytes == b"the last" {
            break;
        }
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn votes_go_straight_to_the_aggregator() {
    let set = Set::of(&[1, 2]);
    let mut nodes = whole_network(&[1, 2], &set).await;
    let mut two = nodes.pop().unwrap();
    let one = nodes.pop().unwrap();
    let aggregator = nodes.pop().unwrap();
    let collected = aggregator.collect(Ok(VoteReceipt::Accepted));
    let transport: Arc<dyn Transport> = Arc::new(one.network.clone());
    let mut collected = collected;
    assert_eq!(transport.send_vote(b"yes".to_vec()).await, Ok(VoteReceipt::Accepted));
    assert_eq!(collected.recv().await.unwrap(), (b"yes".to_vec(), Role::Operator([1; 20])));
    assert_eq!(one.network.send_vote_to([9; 20], b"yes".to_vec()).await, Err(SendError::NotConnected));
    let large = vec![0; MAX_VOTE_BYTES + 1];
    assert_eq!(one.network.send_vote(large.clone()).await, Err(SendError::TooLarge { size: large.len() }));
    assert_matches!(one.network.publish(Topic::Votes, large).await, Err(PublishError::TooLarge { .. }));
    let largest = vec![7; MAX_VOTE_BYTES];
    assert_eq!(one.network.send_vote(largest.clone()).await, Ok(VoteReceipt::Accepted));
    assert_eq!(collected.recv().await.unwrap().0, largest);
    // A proposal may be longer than the unread data that a stream holds.
    let most = P2pConfig::default().max_message_bytes;
    assert!(one.network.publish(Topic::Proposals, vec![0; most + 1]).await.is_err());
    one.publish(&vec![7; most]).await;
    assert_eq!(two.gossip().await.0.len(), most);

    // Another operator can be asked by address, and answers with the reason for its refusal.
    let two = two.collect(Err(VoteRefusal::Unwanted));
    let refused = one.network.send_vote_to([2; 20], b"yes".to_vec()).await;
    assert_eq!(refused, Err(SendError::Refused(VoteRefusal::Unwanted)));

    // The number of votes that an operator casts at once.
    let many = (0..32u32).map(|number| one.network.send_vote(number.to_be_bytes().to_vec()));
    let receipts = futures::future::join_all(many).await;
    assert!(receipts.iter().all(|receipt| *receipt == Ok(VoteReceipt::Accepted)), "{receipts:?}");
    drop(two);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn unknown_keys_and_other_networks_are_refused() {
    let set = Set::of(&[1]);
    let mut aggregator = start(AGGREGATOR, &set, &[]).await;
    let everybody = Set::of(&[1, 2, 3]);
    let unknown = start(2, &everybody, &aggregator.addresses).await;
    let keypair = Keypair::generate_ed25519();
    let elsewhere = start_with(config(&aggregator.addresses), 3, &everybody, keypair, "other").await;
    let member = start(1, &set, &aggregator.addresses).await;
    member.has_peers(1).await;
    for outsider in [&unknown, &elsewhere] {
        assert_eq!(outsider.network.send_vote(b"vote".to_vec()).await, Err(SendError::NotConnected));
        assert!(outsider.network.publish(Topic::Proposals, b"from outside".to_vec()).await.is_err());
    }
    member.publish(b"from inside").await;
    assert_eq!(aggregator.gossip().await.0, b"from inside");
    aggregator.has_peers(1).await;
    assert_eq!(aggregator.network.peers()[0].role, Role::Operator([1; 20]));

    // Once it is registered, the outsider is admitted without a restart.
    set.0.lock().unwrap().insert(2, Role::Operator([2; 20]));
    aggregator.has_peers(2).await;
    // Once it is removed from the list, it loses admission at the next check.
    set.0.lock().unwrap().remove(&2);
    aggregator.network.recheck();
    aggregator.has_peers(1).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_bootstrap_node_that_is_down_is_found_when_it_comes_up_and_when_it_comes_back() {
    let set = Set::of(&[1]);
    let port = ditto_daemon::ports::free_port().unwrap();
    let address: Multiaddr = format!("/ip4/127.0.0.1/tcp/{port}").parse().unwrap();
    let mut operator = start(1, &set, std::slice::from_ref(&address)).await;
    assert_eq!(operator.network.send_vote(b"vote".to_vec()).await, Err(SendError::NotConnected));
    assert_eq!(operator.network.publish(Topic::Votes, b"vote".to_vec()).await, Err(PublishError::NoPeers));
    tokio::time::sleep(Duration::from_millis(500)).await;

    let up = P2pConfig { listen: vec![address], ..config(&[]) };
    let key = Keypair::generate_ed25519();
    for round in 0..2 {
        let aggregator = start_with(up.clone(), AGGREGATOR, &set, key.clone(), "test").await;
        operator.has_peers(1).await;
        aggregator.has_peers(1).await;
        aggregator.end().await;
        operator.has_peers(0).await;
        let mut reported = Vec::new();
        while reported.len() < 2 {
            match tokio::time::timeout(TIMEOUT, operator.events.recv()).await.unwrap().unwrap() {
                Event::PeerAdmitted { peer, .. } => reported.push(("admitted", peer)),
                Event::PeerLost { peer, .. } => reported.push(("lost", peer)),
                _ => {}
            }
        }
        let id = key.public().to_peer_id();
        assert_eq!(reported, [("admitted", id), ("lost", id)], "round {round}");
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[test_fork::fork]
async fn a_banned_operator_is_out_under_every_peer_id_until_the_ban_ends() {
    let set = Set::of(&[1, 2]);
    let nodes = whole_network(&[1, 2], &set).await;
    let (aggregator, one) = (&nodes[0], &nodes[1]);
    let banned = std::time::Instant::now();
    let bans = || measured("ditto_p2p_bans_total", &[("reason", "test")]);
    assert!(bans() < 0.5);
    aggregator.network.ban(one.network.local_peer_id(), Duration::from_secs(4), "test");
    aggregator.has_peers(1).await;
    let disguised = start(1, &set, &aggregator.addresses).await;
    // Operator 2 has banned nobody, so it still hears both.
    nodes[2].has_peers(2).await;
    tokio::time::sleep(Duration::from_secs(1)).await;
    assert!(bans() > 0.5);
    let peers = aggregator.network.peers().len();
    // On a very slow machine the ban may already be over, and the test cannot see it.
    assert!(peers == 1 || banned.elapsed() >= Duration::from_secs(4), "{peers} peers");
    assert_eq!(disguised.network.send_vote(b"vote".to_vec()).await, Err(SendError::NotConnected));
    // After the ban it may return, under both ids.
    aggregator.has_peers(3).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn one_operator_cannot_take_all_peer_slots() {
    let set = Set::of(&[1]);
    let aggregator = start(AGGREGATOR, &set, &[]).await;
    let mut copies = Vec::new();
    for _ in 0..4 {
        let quiet = P2pConfig { redial_min_ms: 60_000, redial_max_ms: 60_000, ..config(&aggregator.addresses[..1]) };
        copies.push(start_with(quiet, 1, &set, Keypair::generate_ed25519(), "test").await);
    }
    aggregator.has_peers(2).await;
    tokio::time::sleep(Duration::from_millis(500)).await;
    assert!(aggregator.network.peers().len() <= 2);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[test_fork::fork]
async fn an_application_that_does_not_keep_up_costs_messages_and_nothing_else() {
    let dropped = || measured("ditto_p2p_dropped_total", &[("what", "vote")]);
    let before = dropped();
    let set = Set::of(&[1]);
    let hasty = P2pConfig { request_timeout_ms: 500, ..config(&[]) };
    let aggregator = start_holding(64, hasty.clone(), AGGREGATOR, &set, Keypair::generate_ed25519(), "test").await;
    let one = start(1, &set, &aggregator.addresses[..1]).await;
    one.has_peers(1).await;
    // 64 events wait without being read; later ones are refused immediately.
    let mut busy = 0;
    for round in 0..4 {
        let votes = (0..32u32).map(|number| one.network.send_vote((round * 32 + number).to_be_bytes().to_vec()));
        let outcomes = tokio::time::timeout(TIMEOUT, futures::future::join_all(votes)).await.unwrap();
        let refused = |outcome: &&_| {
            matches!(
                outcome,
                Err(SendError::Refused(VoteRefusal::Busy | VoteRefusal::RateLimited)) | Err(SendError::Silent)
            )
        };
        busy += outcomes.iter().filter(refused).count();
    }
    assert_eq!(busy, 128);
    assert!(dropped() > before);
    assert_eq!(aggregator.network.peers().len(), 1);
}

/// Starts an operator with a new peer id, which saves its peers in `directory`.
fn start_in(directory: &Path, config: &P2pConfig, key: u8, set: &Arc<Set>) -> Node {
    let (sender, events) = mpsc::channel(1024);
    let stop = CancellationToken::new();
    let keypair = Keypair::generate_ed25519();
    let identity = Arc::new(Key(key));
    let (network, task) =
        spawn(Some(directory), config.clone(), "test", 31337, keypair, identity, set.clone(), sender, stop.clone())
            .unwrap();
    Node { network, events, addresses: config.listen.clone(), stop, task: Some(task) }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn operators_that_restart_find_each_other_without_the_aggregator() {
    let set = Set::of(&[1, 2]);
    let aggregator = start(AGGREGATOR, &set, &[]).await;
    let directories = [(); 3].map(|()| tempfile::tempdir().unwrap());
    let configs = [(); 3].map(|()| {
        let address = format!("/ip4/127.0.0.1/tcp/{}", ditto_daemon::ports::free_port().unwrap());
        P2pConfig { listen: vec![address.parse().unwrap()], ..config(&aggregator.addresses[..1]) }
    });
    let first = start_in(directories[0].path(), &configs[0], 1, &set);
    let second = start_in(directories[1].path(), &configs[1], 2, &set);
    let saved = async {
        while !directories[..2].iter().all(|directory| directory.path().join("peers.txt").exists()) {
            tokio::time::sleep(Duration::from_millis(20)).await;
        }
    };
    tokio::time::timeout(TIMEOUT, saved).await.expect("both save their peer");
    aggregator.end().await;

    // One returns without its file, so the other must dial it.
    second.end().await;
    let second = start_in(directories[2].path(), &configs[1], 2, &set);
    second.has_peers(1).await;

    // Both restart, and one has moved to another port.
    first.end().await;
    second.end().await;
    let second = start_in(directories[1].path(), &configs[2], 2, &set);
    let first = start_in(directories[0].path(), &configs[0], 1, &set);
    first.has_peers(1).await;
    second.has_peers(1).await;
    assert_eq!(first.network.peers()[0].peer_id, second.network.local_peer_id());
}
