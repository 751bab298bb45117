//! Runs an operator's follower against a node that falls behind, rewinds and catches up. The clock is paused.

use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};
use std::time::Duration;

use ditto_chain::{Heads, Host, hosted};
use ditto_daemon::health::{Check, Readiness};
use ditto_protocol::clock::Slot;
use ditto_protocol::network::{NetworkConfig, knows_rules};
use futures::future::BoxFuture;
use parking_lot::Mutex;
use tokio::time::sleep;
use tokio_util::sync::{CancellationToken, DropGuard};

use super::chain::{CENTER, CHAIN, Chain, Endpoint, SLOT_SECONDS, Served};
use super::{Config, Edit, announce, founded, founding, slot_of};
use crate::follow::{Follower, follow_for_signing};
use crate::past::DELAY_SLOTS;
use crate::tracker::FILE;

/// A third of the time between two readings.
const SLOT: Duration = Duration::from_secs(SLOT_SECONDS);
/// Heads are polled by the real clock. Without a latency, the polls would keep the paused one from advancing.
const HEAD_LATENCY: Duration = Duration::from_millis(500);
const NEW_RANKS: usize = 9;

#[derive(Debug)]
struct Node {
    chain: Mutex<Chain>,
    fails_calls: AtomicBool,
    calls: AtomicUsize,
}

impl Node {
    fn at(chain: Chain) -> Arc<Self> {
        Arc::new(Self { chain: Mutex::new(chain), fails_calls: false.into(), calls: 0.into() })
    }

    async fn move_to(&self, chain: Chain, wait: Duration) {
        *self.chain.lock() = chain;
        sleep(wait).await;
    }
}

impl Host for Node {
    fn answer(&self, body: String) -> BoxFuture<'_, Result<Vec<u8>, String>> {
        let calls = body.matches("eth_call").count();
        self.calls.fetch_add(calls, Ordering::Relaxed);
        let served = Served(self.chain.lock().clone(), Endpoint::default(), Arc::default());
        Box::pin(async move {
            if body.contains("latest") {
                sleep(HEAD_LATENCY).await;
            }
            if calls > 0 && self.fails_calls.load(Ordering::Relaxed) {
                return Err("the node is busy".to_owned());
            }
            served.answer(body).await
        })
    }
}

struct Operator {
    network: NetworkConfig,
    check: Check,
    _running: DropGuard,
}

impl Operator {
    async fn start(node: &Arc<Node>, state_dir: &Path) -> Self {
        let network = Config::load(&founded(), Endpoint::default()).await.unwrap().network;
        let rpc = Arc::new(hosted(CHAIN, node.clone()).unwrap());
        let stop = CancellationToken::new();
        let heads = Heads::follow(rpc.clone(), Duration::from_secs(1), stop.clone());
        let check = Readiness::new().check("announcement");
        let follower = Follower { network: network.clone(), rpc, heads, contract: CENTER, check: check.clone() };
        tokio::time::timeout(SLOT, follow_for_signing(follower, state_dir, |_| (), stop.clone())).await.ok();
        Self { network, check, _running: stop.drop_guard() }
    }

    /// The ranks with which it signs in a slot; `None` if it abstains.
    fn ranks(&self, slot: Slot) -> Option<usize> {
        knows_rules(&self.network, slot).then(|| self.network.at(slot).ranks)
    }
}

/// A chain on which a change of the ranks is in force.
fn changed() -> Chain {
    let mut chain = founded();
    chain.head += 2;
    let key = format!("#: changes.{}.ranks", slot_of(chain.head + 1));
    announce(&mut chain, &mut founding(), Edit::Set(key, NEW_RANKS.to_string()));
    chain.head += 2;
    chain
}

#[tokio::test(start_paused = true)]
async fn an_operator_abstains_beyond_its_last_reading_and_reads_again_when_its_node_catches_up() {
    let directory = tempfile::tempdir().unwrap();
    let node = Node::at(founded());
    let operator = Operator::start(&node, directory.path()).await;
    let unknown = slot_of(founded().head) + DELAY_SLOTS;
    assert_eq!([unknown - 1, unknown].map(|slot| operator.ranks(slot)), [Some(3), None]);
    node.move_to(changed(), SLOT).await;
    assert_eq!(operator.ranks(slot_of(changed().head)), Some(NEW_RANKS));
}

#[tokio::test(start_paused = true)]
async fn an_operator_that_cannot_read_the_announcement_abstains_and_quotes_its_node() {
    let directory = tempfile::tempdir().unwrap();
    let node = Node::at(founded());
    let operator = Operator::start(&node, directory.path()).await;
    let later = Chain { head: founded().head + 1, ..founded() };
    let now = slot_of(later.head);
    node.fails_calls.store(true, Ordering::Relaxed);
    node.move_to(later, SLOT).await;
    assert_eq!(operator.ranks(now), None);
    assert!(operator.check.failure().unwrap().contains("the node is busy"));
    node.fails_calls.store(false, Ordering::Relaxed);
    sleep(30 * SLOT).await;
    assert_eq!((operator.ranks(now), operator.check.failure()), (Some(3), None));
}

#[tokio::test(start_paused = true)]
async fn a_node_that_rewinds_does_not_make_an_operator_forget_a_text() {
    let directory = tempfile::tempdir().unwrap();
    let stored = || std::fs::read(directory.path().join(FILE)).unwrap();
    let now = slot_of(changed().head);
    let node = Node::at(changed());
    let operator = Operator::start(&node, directory.path()).await;
    let before = stored();
    node.move_to(founded(), 4 * SLOT).await;
    assert!(operator.check.failure().unwrap().contains("behind"));
    assert_eq!(operator.network.at(now).ranks, NEW_RANKS);
    drop(operator);

    let restarted = Operator::start(&node, directory.path()).await;
    assert_eq!(restarted.ranks(now), None);
    assert_eq!(stored(), before);
    node.move_to(changed(), SLOT).await;
    assert_eq!((restarted.ranks(now), restarted.check.failure()), (Some(NEW_RANKS), None));
}

#[tokio::test(start_paused = true)]
async fn a_chain_without_new_blocks_costs_two_calls_in_three_slots() {
    let directory = tempfile::tempdir().unwrap();
    let node = Node::at(founded());
    let operator = Operator::start(&node, directory.path()).await;
    node.calls.store(0, Ordering::Relaxed);
    sleep(31 * SLOT).await;
    assert_eq!((node.calls.load(Ordering::Relaxed), operator.check.failure()), (20, None));
}
