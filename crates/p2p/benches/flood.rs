//! Floods by one admitted peer: how long honest votes and honest gossip take during a flood and without one.
//!
//! There are two kinds. The first flooder sends 10,000 junk messages a second without stopping, and is banned
//! almost at once. Several rounds measure it from its first message on, each with another operator's key, and
//! further rounds measure only the time until the ban. The second flooder stays just below the limits that lead to
//! a ban, for as long as it likes.
//!
//! The victims (an aggregator and three honest operators) share one core. The flooder is a separate process on
//! another core, so the bench measures what the flood costs its victims and not its sender. It uses real libp2p
//! over TCP on loopback, with the default limits, and writes `target/bench/flood.json`.
#![allow(clippy::unwrap_used, clippy::expect_used)]

use std::collections::HashMap;
use std::io::{BufRead, BufReader, Write};
use std::process::{Child, Command, Stdio};
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant};

use ditto_p2p::{
    Acceptance, Admission, Claim, ClaimKind, Event, Identity, Keypair, Multiaddr, Network, P2pConfig, Refusal, Role,
    Topic, VoteRefusal, spawn,
};
use serde_json::json;
use tokio::sync::mpsc;
use tokio_util::sync::CancellationToken;

const AGGREGATOR: u8 = 0;
const HONEST: [u8; 3] = [1, 2, 3];
/// The first flooder's key; every round uses the next one.
const FLOODER: u8 = 9;
/// Number of rounds that are measured from the first message on.
const ROUNDS: u8 = 3;
/// Number of rounds in which only the time until the ban is measured.
const BAN_ROUNDS: u8 = 12;
/// How long to measure without a flood, and with each flood.
const PHASE: Duration = Duration::from_secs(5);
const TIMEOUT: Duration = Duration::from_secs(30);
const ENV: &str = "DITTO_BENCH_FLOOD";
/// Prefix of honest messages.
const VALID: &[u8] = b"sound";
/// Prefix of messages that are neither faulty nor new: they are answered like late votes.
const STALE: &[u8] = b"stale";

/// A flooder's messages per second.
#[derive(Clone, Copy)]
struct Rates {
    votes: u64,
    gossip: u64,
    junk: &'static [u8],
}

const FAST: Rates = Rates { votes: 5_000, gossip: 5_000, junk: b"junk!" };
/// A ban begins at twice the accepted rates (`vote_rate_per_second`, `gossip_rate_per_second`).
const TOLERATED: Rates = Rates { votes: 490, gossip: 3_900, junk: STALE };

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

struct AdmitAll;

impl Admission for AdmitAll {
    fn admit(&self, claim: &Claim) -> Result<Role, Refusal> {
        let key = claim.key[0];
        Ok(if key == AGGREGATOR { Role::Aggregator([key; 20]) } else { Role::Operator([key; 20]) })
    }
}

fn node(key: u8, bootstrap: &[Multiaddr]) -> (Network, mpsc::Receiver<Event>) {
    let config = P2pConfig {
        listen: vec!["/ip4/127.0.0.1/tcp/0".parse().unwrap()],
        bootstrap: bootstrap.to_vec(),
        allow_loopback_colocation: true,
        ..P2pConfig::default()
    };
    let (sender, events) = mpsc::channel(4_096);
    let (keypair, stop) = (Keypair::generate_ed25519(), CancellationToken::new());
    let (network, _) =
        spawn(None, config, "bench", 1, keypair, Arc::new(Key(key)), Arc::new(AdmitAll), sender, stop).unwrap();
    (network, events)
}

async fn address(network: &Network) -> Multiaddr {
    let mut listening = network.watch_listen_addresses();
    let listening = tokio::time::timeout(TIMEOUT, listening.wait_for(|addresses| !addresses.is_empty())).await;
    listening.expect("the node listens").unwrap()[0].clone()
}

async fn peers(network: &Network, count: usize) {
    let mut peers = network.watch_peers();
    let there = tokio::time::timeout(TIMEOUT, peers.wait_for(|peers| peers.len() >= count)).await;
    there.expect("the peers connect").unwrap();
}

/// Sends votes and gossip from this process at the given rates.
async fn flood(to: Multiaddr, key: u8, rates: Rates) {
    let (network, mut events) = node(key, &[to]);
    tokio::spawn(async move { while events.recv().await.is_some() {} });
    peers(&network, 1).await;
    println!("ready");
    let sent = Arc::new(AtomicU64::new(0));
    let (shown, mut left) = (sent.clone(), network.watch_peers());
    let began = Instant::now();
    tokio::spawn(async move {
        // The aggregator bans this node; the operators that it knows do so too.
        left.wait_for(|peers| peers.iter().all(|peer| !peer.role.is_aggregator())).await.ok();
        println!("{} {}", shown.load(Ordering::Relaxed), began.elapsed().as_millis());
    });
    let per_second = rates.votes + rates.gossip;
    for number in 0..=u64::MAX {
        let due = Duration::from_nanos(1_000_000_000 / per_second * number);
        if let Some(early) = due.checked_sub(began.elapsed())
            && early > Duration::from_millis(1)
        {
            tokio::time::sleep(early).await;
        }
        let mut junk = [rates.junk, &number.to_be_bytes()].concat();
        junk.resize(256, 0xee);
        let (network, sent) = (network.clone(), sent.clone());
        // Spreads the votes evenly among the other messages.
        if number * rates.votes % per_second < rates.votes {
            tokio::spawn(async move {
                use ditto_p2p::SendError::{Busy, Closed, NotConnected};
                // Most are refused, but only sending them matters.
                if !matches!(network.send_vote(junk).await, Err(Busy | NotConnected | Closed)) {
                    sent.fetch_add(1, Ordering::Relaxed);
                }
            });
        } else if network.publish(Topic::Votes, junk).await.is_ok() {
            sent.fetch_add(1, Ordering::Relaxed);
        }
    }
}

/// A flooder in its own process, and its report.
struct Flooder {
    process: Child,
    /// Cancelled when the aggregator has banned it.
    banned: CancellationToken,
    /// Number of messages that it sent until then, and the time in milliseconds.
    report: Arc<Mutex<Option<(u64, u64)>>>,
}

impl Flooder {
    /// Returns when the flooder begins to send.
    async fn start(to: &Multiaddr, key: u8, kind: &str) -> Self {
        let mut command = Command::new(std::env::current_exe().unwrap());
        let mut process = command.env(ENV, format!("{kind} {key} {to}")).stdout(Stdio::piped()).spawn().unwrap();
        let output = BufReader::new(process.stdout.take().unwrap());
        let (ready, banned, report) = (CancellationToken::new(), CancellationToken::new(), Arc::new(Mutex::new(None)));
        let (is_ready, is_out, reporter) = (ready.clone(), banned.clone(), report.clone());
        std::thread::spawn(move || {
            for line in output.lines().map_while(Result::ok) {
                is_ready.cancel();
                if let Some((sent, ms)) = line.split_once(' ') {
                    *reporter.lock().unwrap() = Some((sent.parse().unwrap(), ms.parse().unwrap()));
                    is_out.cancel();
                }
            }
        });
        tokio::time::timeout(TIMEOUT, ready.cancelled()).await.expect("the flooder connects");
        Self { process, banned, report }
    }
}

impl Drop for Flooder {
    fn drop(&mut self) {
        self.process.kill().unwrap();
        self.process.wait().unwrap();
    }
}

/// How long honest messages took, in microseconds: round trip for votes, one way for gossip.
#[derive(Default)]
struct Latencies {
    votes: Vec<u64>,
    gossip: Vec<u64>,
}

impl Latencies {
    /// Measures until `over`.
    async fn measure(&mut self, operators: &[Network], arrivals: &Arrivals, over: &CancellationToken) {
        let mut voting = Vec::new();
        for (index, network) in operators.iter().cloned().enumerate() {
            let over = over.clone();
            voting.push(tokio::spawn(async move {
                let mut took = Vec::new();
                while !over.is_cancelled() {
                    let vote = [VALID, &[index as u8], &rand::random::<[u8; 16]>(), &[0; 200]].concat();
                    let began = Instant::now();
                    let taken = network.send_vote(vote).await.is_ok();
                    // A vote that is not accepted counts as the slowest possible one.
                    took.push(if taken { began.elapsed().as_micros() as u64 } else { 2_000_000 });
                    tokio::time::sleep(Duration::from_millis(10)).await;
                }
                took
            }));
        }
        let mut gossiped = 0;
        while !over.is_cancelled() {
            let message = [VALID, &rand::random::<[u8; 16]>(), &[0; 2_000]].concat();
            arrivals.lock().unwrap().insert(message.clone(), (Instant::now(), None));
            operators[gossiped % operators.len()].publish(Topic::Proposals, message).await.ok();
            gossiped += 1;
            tokio::time::sleep(Duration::from_millis(10)).await;
        }
        for task in voting {
            self.votes.extend(task.await.unwrap());
        }
        tokio::time::sleep(Duration::from_millis(500)).await;
        let arrived = std::mem::take(&mut *arrivals.lock().unwrap());
        self.gossip.extend(
            arrived
                .into_values()
                .map(|(sent, at)| at.map_or(2_000_000, |at: Instant| at.duration_since(sent).as_micros() as u64)),
        );
    }

    /// Result rows, compared with the same measurement without a flood.
    fn rows(mut self, name: &str, quiet: &mut Self, note: &str) -> Vec<serde_json::Value> {
        let note = format!("{note}; {} votes and {} proposals were timed", self.votes.len(), self.gossip.len());
        let mut rows = Vec::new();
        let kinds = [
            ("vote_round_trip", &mut self.votes, &mut quiet.votes),
            ("proposal_gossip", &mut self.gossip, &mut quiet.gossip),
        ];
        for (kind, with, without) in kinds {
            with.sort_unstable();
            without.sort_unstable();
            for percent in [50, 99] {
                let (value, peer_value) = (percentile(with, percent), percentile(without, percent));
                rows.push(json!({
                    "name": format!("{name}_{kind}_p{percent}"), "value": value, "unit": "ms",
                    "peer": "the same without the flood", "peer_value": peer_value, "ratio": value / peer_value,
                    "note": note,
                }));
            }
        }
        rows
    }
}

type Arrivals = Arc<Mutex<HashMap<Vec<u8>, (Instant, Option<Instant>)>>>;

fn percentile(sorted: &[u64], percent: usize) -> f64 {
    sorted[(sorted.len() * percent / 100).min(sorted.len() - 1)] as f64 / 1_000.0
}

fn after(time: Duration) -> CancellationToken {
    let over = CancellationToken::new();
    let ends = over.clone();
    tokio::spawn(async move {
        tokio::time::sleep(time).await;
        ends.cancel();
    });
    over
}

/// A node's handling of gossip, without cryptography: valid messages are forwarded, junk counts against its sender.
fn judge(bytes: &[u8]) -> Acceptance {
    match bytes {
        sound if sound.starts_with(VALID) => Acceptance::Accept,
        stale if stale.starts_with(STALE) => Acceptance::Ignore,
        _ => Acceptance::Reject,
    }
}

async fn run() -> Vec<serde_json::Value> {
    let arrivals = Arrivals::default();
    let (aggregator, mut events) = node(AGGREGATOR, &[]);
    let heard = arrivals.clone();
    tokio::spawn(async move {
        while let Some(event) = events.recv().await {
            match event {
                Event::Vote { bytes, reply, .. } if bytes.starts_with(VALID) => reply.accept(),
                Event::Vote { bytes, reply, .. } if bytes.starts_with(STALE) => reply.refuse(VoteRefusal::Late),
                Event::Vote { reply, .. } => reply.refuse(VoteRefusal::Malformed),
                Event::Gossip { bytes, token, .. } => {
                    if let Some((_, at)) = heard.lock().unwrap().get_mut(&bytes) {
                        *at = Some(Instant::now());
                    }
                    token.answer(judge(&bytes));
                }
                _ => {}
            }
        }
    });
    let at = address(&aggregator).await;
    let mut operators = Vec::new();
    for key in HONEST {
        let (network, mut events) = node(key, std::slice::from_ref(&at));
        tokio::spawn(async move {
            while let Some(event) = events.recv().await {
                if let Event::Gossip { bytes, token, .. } = event {
                    token.answer(judge(&bytes));
                }
            }
        });
        operators.push(network);
    }
    for network in &operators {
        peers(network, HONEST.len()).await;
    }
    // The meshes form within a few heartbeats.
    tokio::time::sleep(Duration::from_secs(3)).await;
    let mut quiet = Latencies::default();
    quiet.measure(&operators, &arrivals, &after(PHASE)).await;

    let (mut fast, mut moment, mut sent, mut ms) = (Latencies::default(), Latencies::default(), 0, 0);
    for round in 0..ROUNDS + BAN_ROUNDS {
        let flooder = Flooder::start(&at, FLOODER + round, "fast").await;
        if round < ROUNDS {
            fast.measure(&operators, &arrivals, &after(PHASE)).await;
        } else {
            moment.measure(&operators, &arrivals, &flooder.banned).await;
        }
        let report = flooder.report.lock().unwrap().expect("the node disconnected the flooder");
        (sent, ms) = (sent + report.0, ms + report.1);
    }
    let offered = FAST.votes + FAST.gossip;
    let rounds = u64::from(ROUNDS + BAN_ROUNDS);
    let out = format!("it was banned after {} ms and {} messages", ms / rounds, sent / rounds);
    let note = format!(
        "{offered} junk messages a second for {} s, over {ROUNDS} floods; {out}, and went on trying, dialling as every node does",
        PHASE.as_secs()
    );
    let mut rows = fast.rows("flood", &mut quiet, &note);
    let note = format!("the same, measured only until {out}, over {BAN_ROUNDS} floods");
    rows.extend(moment.rows("flood_until_put_out", &mut quiet, &note));

    let flooder = Flooder::start(&at, FLOODER + ROUNDS + BAN_ROUNDS, "borne").await;
    let mut borne = Latencies::default();
    borne.measure(&operators, &arrivals, &after(PHASE)).await;
    assert!(!flooder.banned.is_cancelled(), "a flood below the limits does not disconnect the peer");
    let offered = TOLERATED.votes + TOLERATED.gossip;
    let note = format!("{offered} messages a second, just below what gets a peer banned");
    rows.extend(borne.rows("borne_flood", &mut quiet, &note));
    rows
}

fn on_core(core: usize) {
    let mut set = rustix::thread::CpuSet::new();
    set.set(core);
    // A machine with one core measures everything on that one.
    if std::thread::available_parallelism().is_ok_and(|cores| cores.get() > core) {
        rustix::thread::sched_setaffinity(None, &set).unwrap();
    }
}

fn main() {
    let runtime = || tokio::runtime::Builder::new_multi_thread().worker_threads(2).enable_all().build().unwrap();
    if let Ok(order) = std::env::var(ENV) {
        on_core(1);
        let [kind, key, to] = order.split(' ').collect::<Vec<_>>()[..] else { panic!("a kind, a key and an address") };
        let rates = if kind == "fast" { FAST } else { TOLERATED };
        return runtime().block_on(flood(to.parse().unwrap(), key.parse().unwrap(), rates));
    }
    on_core(0);
    let rows = runtime().block_on(run());
    for row in &rows {
        println!("{row}");
    }
    let target = std::path::Path::new(env!("CARGO_MANIFEST_DIR")).join("../../target/bench");
    std::fs::create_dir_all(&target).unwrap();
    let mut file = std::fs::File::create(target.join("flood.json")).unwrap();
    file.write_all(serde_json::to_string_pretty(&rows).unwrap().as_bytes()).unwrap();
}
