//! Tests on anvil, with other users of the key and an imperfect endpoint.
#![allow(clippy::unwrap_used)]

use std::assert_matches;

use alloy::consensus::{Transaction, TxEnvelope};
use alloy::eips::eip2718::Decodable2718;
use alloy::primitives::{B256, Bytes, U64};
use ditto_fixtures::PATIENCE;
use serde_json::json;

use super::*;
use crate::testing::{CHAIN, GWEI, Node, PAYEE, key, until};

const GAS: u64 = 21_000;
const RECEIPT: &str = "eth_getTransactionReceipt";
const BY_NONCE: &str = "eth_getTransactionBySenderAndNonce";
const SEND: &str = "eth_sendRawTransaction";

fn deposit() -> Intent {
    Intent { what: "a deposit".into(), to: PAYEE, value: U256::from(100), data: Bytes::new() }
}

async fn sender(node: &Node) -> Sender {
    let sender = Sender::new(node.rpc.clone(), key(), u128::from(GWEI)).await.unwrap();
    let timing = Timing { poll: Duration::from_millis(10), stuck: Duration::ZERO, timeout: PATIENCE };
    Sender { timing, ..sender }
}

/// Sends a deposit while `meanwhile` runs.
async fn send(sender: &Sender, meanwhile: impl Future<Output = ()>) -> anyhow::Result<TransactionReceipt> {
    let intent = deposit();
    tokio::join!(sender.send(&intent, GAS), meanwhile).0
}

async fn mine_when_pending(node: &Node, count: u64) {
    until(async || node.count("pending").await == count).await;
    node.mine(1).await;
}

/// Nonce and fee of every distinct transaction that the endpoint received.
fn offers(node: &Node) -> Vec<(u64, u128)> {
    let offer = |params: &serde_json::Value| {
        let raw: Bytes = serde_json::from_value(params[0].clone()).unwrap();
        let transaction = TxEnvelope::decode_2718(&mut &raw[..]).unwrap();
        (transaction.nonce(), transaction.max_fee_per_gas())
    };
    let mut offers: Vec<_> = node.requests(SEND).iter().map(offer).collect();
    offers.dedup();
    offers
}

#[tokio::test]
async fn a_late_receipt_is_waited_for() {
    let node = Node::start().await;
    node.faults().hides_receipts = true;
    let meanwhile = async {
        mine_when_pending(&node, 1).await;
        node.until_asked(RECEIPT, 12).await;
        node.faults().hides_receipts = false;
    };
    send(&sender(&node).await, meanwhile).await.unwrap();
    assert_eq!((node.paid().await, offers(&node).len()), (100, 1));
}

#[tokio::test]
async fn the_next_step_sees_a_transaction_whose_receipt_came_before_its_block() {
    let node = Node::start().await;
    node.faults().behind_at = Some(0);
    let meanwhile = async {
        mine_when_pending(&node, 1).await;
        node.until_asked("eth_blockNumber", 8).await;
        node.faults().behind_at = None;
    };
    let sender = sender(&node).await;
    let block = send(&sender, meanwhile).await.unwrap().block_number.unwrap();
    assert!(node.requests("eth_blockNumber").len() > 8);

    // Another backend is still behind.
    node.faults().behind_at = Some(0);
    sender.estimate(&deposit()).await.unwrap();
    assert_eq!(node.requests("eth_estimateGas").last().unwrap()[1], json!(U64::from(block)));
}

#[tokio::test]
async fn an_outbid_transaction_fails_unless_the_other_makes_the_same_call() {
    let node = Node::start().await;
    let sender = sender(&node).await;
    let outbid = async |nonce, wei| {
        until(async || node.count("pending").await == nonce + 1).await;
        node.transfer(nonce, wei, 50).await;
        node.mine(1).await;
    };
    let error = send(&sender, outbid(0, 1)).await.unwrap_err();
    assert!(error.to_string().contains("another transaction took the nonce 0"), "{error}");
    assert_eq!(node.count("pending").await, 1, "the sender does not send it again by itself");
    send(&sender, outbid(1, 100)).await.unwrap();
    assert_eq!(node.paid().await, 101);
}

/// Two endpoints: the first accepts the transaction and its answer is lost; the second has the block but not its
/// receipts yet.
#[tokio::test]
async fn a_transaction_accepted_without_an_answer_is_not_sent_twice() {
    let node = Node::start().await;
    node.faults().loses_answer = true;
    node.faults().hides_receipts = true;
    assert_eq!(sender(&node).await.submit(&deposit(), GAS).await.unwrap().nonce, 0);
    assert_eq!((node.paid().await, node.count("pending").await), (100, 1));
}

#[tokio::test]
async fn a_repeated_command_takes_over_the_stuck_transaction() {
    takes_over(Node::start().await).await;
    let geth = Node::start().await;
    geth.faults().shows_pool_as_geth = true;
    geth.faults().refuses = Some(BY_NONCE);
    takes_over(geth).await;
}

async fn takes_over(node: Node) {
    let earlier = node.transfer(0, 100, 2).await;
    let meanwhile = async {
        node.until_asked(RECEIPT, 3).await;
        // Blocks leave it out until it is replaced.
        until(async || {
            node.ask("anvil_setNextBlockBaseFeePerGas", json!([U64::from(2 * GWEI + 1)])).await;
            node.mine(1).await;
            node.count("latest").await == 1
        })
        .await;
    };
    let receipt = send(&sender(&node).await, meanwhile).await.unwrap();
    assert_ne!(receipt.transaction_hash, earlier.last_hash());
    assert_eq!((node.paid().await, node.count("pending").await), (100, 1));
}

#[tokio::test]
async fn a_repeated_command_does_not_pay_twice_where_the_pool_is_hidden() {
    let node = Node::start().await;
    node.faults().refuses = Some(BY_NONCE);
    let earlier = node.transfer(0, 100, 2).await;
    let mut impatient = sender(&node).await;
    impatient.timing.timeout = Duration::ZERO;
    let error = impatient.send(&deposit(), GAS).await.unwrap_err();
    assert!(error.to_string().contains("with nonce 0 is still pending"), "{error}");

    // It is mined while the user reads the prompt.
    let sender = sender(&node).await;
    node.mine(3).await;
    assert_eq!(sender.send(&deposit(), GAS).await.unwrap().transaction_hash, earlier.last_hash());
    assert_eq!((node.paid().await, offers(&node).len()), (100, 0));

    send(&sender, mine_when_pending(&node, 2)).await.unwrap();
    assert_eq!(node.paid().await, 200, "an earlier transaction stands for one call only");
}

#[tokio::test]
async fn an_unrelated_pending_transaction_is_waited_for_and_not_replaced() {
    let node = Node::start().await;
    node.transfer(0, 1, 2).await;
    let meanwhile = async {
        node.until_asked("eth_getTransactionCount", 8).await;
        assert!(offers(&node).is_empty());
        node.mine(1).await;
        mine_when_pending(&node, 2).await;
    };
    send(&sender(&node).await, meanwhile).await.unwrap();
    assert_eq!(node.paid().await, 101);
}

#[tokio::test]
async fn the_fee_rises_only_after_a_block_and_only_to_the_ceiling() {
    let node = Node::start().await;
    node.faults().swallows = true;
    let sender = sender(&node).await;
    let meanwhile = async {
        node.until_asked(RECEIPT, 8).await;
        assert_eq!(offers(&node).len(), 1, "no block has left it out");
        // Until the same transaction is sent again.
        until(async || {
            node.mine(1).await;
            node.requests(SEND).len() > offers(&node).len()
        })
        .await;
        node.faults().swallows = false;
        until(async || {
            node.mine(1).await;
            node.count("latest").await == 1
        })
        .await;
    };
    send(&sender, meanwhile).await.unwrap();
    let (offers, first) = (offers(&node), u128::from(sender.fees().max));
    assert!(offers.len() == 4 && offers.iter().all(|(nonce, fee)| *nonce == 0 && *fee <= 2 * first), "{offers:?}");
    assert_eq!(node.paid().await, 100);
}

#[tokio::test]
async fn a_fee_below_the_nodes_minimum_is_raised() {
    let node = Node::start().await;
    node.faults().below_minimum = 1;
    send(&sender(&node).await, mine_when_pending(&node, 1)).await.unwrap();
    let offers = offers(&node);
    assert_matches!(offers[..], [(0, first), (0, second)] if second > first, "{offers:?}");
}

#[tokio::test]
async fn nonces_of_one_process_have_one_owner() {
    let node = Node::start().await;
    let account = Arc::new(Account::new(key(), CHAIN, []));
    // A certificate is being submitted, and the endpoint does not know of it yet.
    account.turn(&node.rpc).await.unwrap().used();
    let sender = sender(&node).await.sharing(Some(account.clone()));
    assert_eq!(sender.submit(&deposit(), GAS).await.unwrap().nonce, 1);
    assert_eq!(account.turn(&node.rpc).await.unwrap().nonce(), 2, "the next certificate gets the next nonce");
    // Another process uses the nonce first.
    for nonce in [0, 2, 3] {
        node.transfer(nonce, 1, 2).await;
    }
    node.mine(1).await;
    assert_eq!(sender.submit(&deposit(), GAS).await.unwrap().nonce, 4);
    assert_eq!(account.turn(&node.rpc).await.unwrap().nonce(), 5);
}

/// The sender of a command that keeps its record in `home`, at an endpoint that does not list its pool.
async fn command(node: &Node, home: &tempfile::TempDir, name: u8) -> Sender {
    node.faults().refuses = Some(BY_NONCE);
    let file = Some(home.path().join("record.json"));
    Sender { attempts: Attempts { file, command: B256::repeat_byte(name), ..Attempts::NONE }, ..sender(node).await }
}

/// Leaves command 1's deposit pending. Its data differs from that of a repetition.
async fn interrupted(node: &Node) -> tempfile::TempDir {
    let home = tempfile::tempdir().unwrap();
    let intent = Intent { data: vec![1].into(), ..deposit() };
    command(node, &home, 1).await.submit(&intent, 2 * GAS).await.unwrap();
    home
}

/// Mines a block whose base fee is above a first offer.
async fn leave_out(node: &Node) {
    node.ask("anvil_setNextBlockBaseFeePerGas", json!([U256::from(offers(node)[0].1 + 1)])).await;
    node.mine(1).await;
}

#[tokio::test]
async fn a_repeated_command_replaces_its_recorded_transaction() {
    let node = Node::start().await;
    let home = interrupted(&node).await;
    let spike = async {
        // Unlike geth, anvil drops a transaction that a block has left out.
        node.until_asked(RECEIPT, 3).await;
        until(async || {
            leave_out(&node).await;
            node.count("latest").await == 1
        })
        .await;
    };
    send(&command(&node, &home, 1).await, spike).await.unwrap();
    assert_eq!((node.paid().await, node.count("pending").await), (100, 1));
    assert_eq!(home.path().read_dir().unwrap().count(), 0);
}

#[tokio::test]
async fn a_repetition_sends_nothing_if_the_recorded_transaction_is_mined_first() {
    let node = Node::start().await;
    let home = interrupted(&node).await;
    let repetition = command(&node, &home, 1).await;
    node.mine(1).await;
    let error = repetition.send(&deposit(), GAS).await.unwrap_err();
    assert!(error.to_string().contains("of the earlier attempt was mined first"), "{error}");
    assert_eq!((node.paid().await, offers(&node).len()), (100, 1));
}

#[tokio::test]
async fn a_transaction_that_is_not_provably_the_commands_own_is_left_alone() {
    let node = Node::start().await;
    let home = interrupted(&node).await;
    let waits = async |name| {
        let mut sender = command(&node, &home, name).await;
        sender.timing.timeout = Duration::ZERO;
        sender.send(&deposit(), GAS).await.unwrap_err().to_string().contains("nonce 0 is still pending")
    };
    assert!(waits(2).await, "another command");
    let file = home.path().join("record.json");
    let record = std::fs::read(&file).unwrap();
    std::fs::write(&file, &record[..record.len() / 2]).unwrap();
    assert!(waits(1).await, "a damaged record");
    std::fs::write(&file, record).unwrap();
    node.transfer(0, 1, 4).await;
    assert!(waits(1).await, "a wallet has replaced it");
    assert_eq!(offers(&node).len(), 1);
}

#[tokio::test]
async fn a_waiting_command_does_not_outbid_the_wallet_that_replaced_its_transaction() {
    let node = Node::start().await;
    let wallet = async {
        node.until_asked("eth_getTransactionByHash", 2).await;
        node.transfer(0, 1, 4).await;
        for _ in 0..3 {
            node.until_asked("eth_getTransactionByHash", 2).await;
            node.ask("evm_setBlockGasLimit", json!([U64::from(GAS - 1)])).await;
            node.mine(1).await;
        }
        node.ask("evm_setBlockGasLimit", json!([U64::from(10 * GAS)])).await;
        node.mine(1).await;
    };
    send(&sender(&node).await, wallet).await.unwrap_err();
    assert_eq!((node.paid().await, offers(&node).len()), (1, 1));
}

#[tokio::test]
async fn an_unknown_transaction_is_replaced_if_the_user_agrees() {
    let node = Node::start().await;
    node.transfer(0, 1, 4).await;
    let sender = Sender { attempts: Attempts { ask: |_| true, ..Attempts::NONE }, ..sender(&node).await };
    let meanwhile = async {
        node.until_asked(RECEIPT, 1).await;
        node.mine(1).await;
    };
    send(&sender, meanwhile).await.unwrap();
    assert_eq!((node.paid().await, node.count("pending").await), (100, 1));
}

#[tokio::test]
async fn a_shared_sender_waits_without_a_nonce_until_the_balance_covers_it() {
    let node = Node::start().await;
    let account = Arc::new(Account::new(key(), CHAIN, []));
    let mut sender = sender(&node).await.sharing(Some(account.clone()));
    sender.timing.timeout = Duration::ZERO;
    let large = 10 * GAS;
    node.ask("anvil_setBalance", json!([key().address(), U64::from(large * sender.fees().max * 3 / 2)])).await;
    sender.submit(&deposit(), large).await.unwrap();
    let error = sender.submit(&deposit(), large).await.unwrap_err();
    assert!(error.to_string().contains("all of its unmined transactions together"), "{error}");
    node.mine(1).await;
    assert_eq!(sender.submit(&deposit(), large).await.unwrap().nonce, 1);
}
