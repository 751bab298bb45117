//! Tests on a chain where others send from the same account.
#![allow(clippy::unwrap_used)]
use std::collections::BTreeMap;
use std::sync::Mutex;

use alloy::consensus::{Transaction, TxEnvelope};
use alloy::eips::eip2718::Decodable2718;
use alloy::primitives::Bloom;
use axum::routing::post;
use axum::{Json, Router};
use ditto_chain::ChainConfig;
use serde_json::Value;

use super::*;

const CHAIN: u64 = 31_337;

/// A chain that mines immediately.
#[derive(Default)]
struct Chain {
    /// Number of mined transactions of the account.
    mined: u64,
    /// The transactions sent here, by nonce.
    ours: BTreeMap<u64, B256>,
    /// How often another sender uses the next nonce first.
    rivals: usize,
    /// How often another sender outbids a transaction that was accepted.
    outbid: usize,
    /// A transaction is accepted without an answer; the next endpoint reports its nonce as used.
    unanswered: bool,
    /// How often the receipt is still missing.
    late: usize,
}

impl Chain {
    fn answer(&mut self, asked: &Value) -> Result<Value, &'static str> {
        let params = &asked["params"];
        Ok(match asked["method"].as_str().unwrap() {
            "eth_chainId" => json!(U64::from(CHAIN)),
            "eth_maxPriorityFeePerGas" => json!("0x1"),
            "eth_getTransactionCount" => {
                let count = self.mined;
                if params[1] == "pending" && self.rivals > 0 {
                    self.rivals -= 1;
                    self.mined += 1;
                }
                json!(U64::from(count))
            }
            "eth_sendRawTransaction" => {
                let raw: Bytes = serde_json::from_value(params[0].clone()).unwrap();
                let transaction = TxEnvelope::decode_2718(&mut &raw[..]).unwrap();
                let (nonce, hash) = (transaction.nonce(), *transaction.tx_hash());
                if nonce < self.mined {
                    return Err("nonce too low");
                }
                self.mined = nonce + 1;
                if self.outbid > 0 {
                    self.outbid -= 1;
                } else {
                    self.ours.insert(nonce, hash);
                }
                if self.unanswered {
                    return Err("nonce too low");
                }
                json!(hash)
            }
            "eth_getTransactionReceipt" if self.late > 0 => {
                self.late -= 1;
                Value::Null
            }
            "eth_getTransactionReceipt" => {
                let ours = self.ours.values().find(|hash| params[0] == json!(hash));
                ours.map_or(Value::Null, |hash| {
                    json!({
                        "type": "0x2", "status": "0x1", "cumulativeGasUsed": "0x1", "logs": [], "logsBloom": Bloom::ZERO,
                        "transactionHash": hash, "transactionIndex": "0x0", "blockHash": B256::ZERO, "blockNumber": "0x1",
                        "gasUsed": "0x1", "effectiveGasPrice": "0x1", "from": Address::ZERO, "to": Address::ZERO,
                        "contractAddress": null,
                    })
                })
            }
            other => panic!("{other}"),
        })
    }
}

fn key() -> PrivateKeySigner {
    PrivateKeySigner::from_bytes(&B256::repeat_byte(7)).unwrap()
}

fn intent() -> Intent {
    Intent { what: "a test".into(), to: Address::ZERO, value: U256::ZERO, data: Bytes::new() }
}

async fn start(chain: Chain) -> (Sender, Arc<Mutex<Chain>>) {
    let chain = Arc::new(Mutex::new(chain));
    let node = chain.clone();
    let answer = move |Json(asked): Json<Value>| {
        let chain = node.clone();
        async move {
            let one = |asked: &Value| match chain.lock().unwrap().answer(asked) {
                Ok(result) => json!({ "jsonrpc": "2.0", "id": asked["id"], "result": result }),
                Err(why) => json!({ "jsonrpc": "2.0", "id": asked["id"], "error": { "code": -32000, "message": why } }),
            };
            Json(asked.as_array().map_or_else(|| one(&asked), |all| all.iter().map(one).collect()))
        }
    };
    let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
    let url = format!("http://{}", listener.local_addr().unwrap());
    tokio::spawn(async move { axum::serve(listener, Router::new().route("/", post(answer))).await });
    let rpc = Arc::new(Rpc::new(CHAIN, &ChainConfig::new(vec![url.into()])).unwrap());
    (Sender::new(rpc, key(), 1).await.unwrap(), chain)
}

#[tokio::test]
async fn a_transaction_with_a_used_nonce_is_resent_with_a_fresh_one() {
    let (sender, chain) = start(Chain { rivals: 2, ..Chain::default() }).await;
    let receipt = sender.send(&intent(), 21_000).await.unwrap();
    assert_eq!(chain.lock().unwrap().ours, BTreeMap::from([(2, receipt.transaction_hash)]));
}

#[tokio::test]
async fn an_outbid_transaction_fails_without_waiting_for_a_receipt() {
    let (sender, chain) = start(Chain { outbid: 1, ..Chain::default() }).await;
    let error = sender.send(&intent(), 21_000).await.unwrap_err();
    assert!(error.to_string().contains("another transaction took the nonce 0"), "{error}");
    assert!(chain.lock().unwrap().ours.is_empty(), "the sender does not send it again by itself");
}

/// Two endpoints: the first accepts the transaction and its answer is lost; the second has the block but not its
/// receipts yet.
#[tokio::test]
async fn a_transaction_accepted_without_an_answer_is_not_sent_twice() {
    let (sender, chain) = start(Chain { unanswered: true, late: 2, ..Chain::default() }).await;
    let sent = sender.submit(&intent(), 21_000).await.unwrap();
    assert_eq!(chain.lock().unwrap().ours, BTreeMap::from([(0, sent.hash)]));
}

#[tokio::test]
async fn nonces_of_one_process_have_one_owner() {
    let (sender, chain) = start(Chain::default()).await;
    let (rpc, account) = (sender.rpc.clone(), Arc::new(Account::new(key(), CHAIN, [])));
    // A certificate is being submitted, and the endpoint does not know of it yet.
    account.turn(&rpc).await.unwrap().used();
    let sender = sender.sharing(Some(account.clone()));
    assert_eq!(sender.submit(&intent(), 21_000).await.unwrap().nonce, 1);
    assert_eq!(account.turn(&rpc).await.unwrap().nonce(), 2, "the next certificate gets the next nonce");
    // Another process uses the nonce first.
    chain.lock().unwrap().mined = 5;
    assert_eq!(sender.submit(&intent(), 21_000).await.unwrap().nonce, 5);
    assert_eq!(account.turn(&rpc).await.unwrap().nonce(), 6);
}
