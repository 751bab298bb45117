//! Tests on a scripted chain, which may already have the jail list, and may refuse the transaction.
#![allow(clippy::unwrap_used)]
use std::sync::Mutex;
use std::time::Duration;

use alloy::primitives::{Address, B256, Bloom, Bytes, U64};
use alloy::signers::local::PrivateKeySigner;
use alloy::sol_types::SolCall;
use ditto_stake::bindings::handler::InternalTaskHandler::{Certificate, JailList, jailedCall};
use ditto_stake::{Domain, Message};
use ditto_telemetry::measured;
use serde_json::{Value, json};

use super::*;
use crate::duties::stake::scripted::{Script, node};

const CHAIN: u64 = 31_337;
const JAILED: Address = Address::repeat_byte(5);

#[derive(Default)]
struct Chain {
    jailed: Vec<Address>,
    /// The contract refuses the message, for example because it has expired.
    refuses: bool,
    /// Sent transactions.
    sent: usize,
}

impl Script for Chain {
    fn answer(&mut self, method: &str, params: &Value) -> Result<Value, &'static str> {
        Ok(match method {
            "eth_getBlockByNumber" => {
                json!({ "number": "0x1", "hash": B256::repeat_byte(1), "timestamp": "0x1", "baseFeePerGas": "0x1" })
            }
            "eth_call" => json!(Bytes::from(jailedCall::abi_encode_returns(&self.jailed))),
            "eth_estimateGas" if self.refuses => return Err("execution reverted"),
            "eth_estimateGas" => json!("0x5208"),
            "eth_blockNumber" | "eth_maxPriorityFeePerGas" => json!("0x1"),
            "eth_getTransactionCount" => json!(U64::from(self.sent)),
            "eth_sendRawTransaction" => {
                self.sent += 1;
                self.jailed = vec![JAILED];
                json!(B256::ZERO)
            }
            "eth_getTransactionReceipt" => json!({
                "type": "0x2", "status": "0x1", "cumulativeGasUsed": "0x1", "logs": [], "logsBloom": Bloom::ZERO,
                "transactionHash": params[0], "transactionIndex": "0x0", "blockHash": B256::ZERO, "blockNumber": "0x1",
                "gasUsed": "0x1", "effectiveGasPrice": "0x1", "from": Address::ZERO, "to": Address::ZERO,
                "contractAddress": null,
            }),
            other => panic!("{other}"),
        })
    }
}

fn start(chain: Chain) -> (Commit, Arc<Mutex<Chain>>) {
    let (rpc, chain) = node(CHAIN, chain);
    let signer = PrivateKeySigner::from_bytes(&B256::repeat_byte(7)).unwrap();
    (Commit::new([rpc.clone(), rpc], signer.into(), None, Report::new()), chain)
}

fn due(l1_block: u64, at: Instant) -> Due {
    let list = JailList { l1Block: l1_block, l1BlockHash: B256::ZERO, validUntil: 1, controllers: vec![JAILED] };
    let certificate = Certificate { signers: Bytes::new(), signature: [B256::ZERO; 4] };
    let domain = Domain { chain_id: CHAIN, handler: Address::repeat_byte(9) };
    Due { certified: Certified { message: Message::Jail(list), certificate, domain }, at }
}

#[tokio::test]
#[test_fork::fork]
async fn a_message_already_on_chain_is_not_sent_again() {
    let counted = |outcome| measured("ditto_operator_stake_transactions_total", &[("outcome", outcome)]);
    let (mut commit, chain) = start(Chain::default());
    let (mined, others) = (counted("mined"), counted("sent_by_others"));
    let now = Instant::now();
    // The same list was certified in two rounds. The contract would take both.
    for (block, at) in [(2, now + Duration::from_secs(30)), (1, now)] {
        commit.handle(due(block, at), Deadline::none()).await;
    }
    assert_eq!(commit.next_tick(), Some(now), "the earliest comes first");
    commit.tick().await;
    // Other tests send, too.
    assert!(chain.lock().unwrap().sent == 1 && counted("mined") >= mined + 1.0);
    assert_eq!(commit.next_tick(), Some(now + Duration::from_secs(30)));
    commit.tick().await;
    assert_eq!((chain.lock().unwrap().sent, counted("sent_by_others")), (1, others + 1.0));
    assert_eq!(commit.next_tick(), None);
}

#[tokio::test]
#[test_fork::fork]
async fn a_message_that_the_contract_would_refuse_is_not_sent() {
    let counted = |outcome| measured("ditto_operator_stake_transactions_total", &[("outcome", outcome)]);
    let (mut commit, chain) = start(Chain { refuses: true, ..Chain::default() });
    let failed = counted("failed");
    commit.handle(due(1, Instant::now()), Deadline::none()).await;
    commit.tick().await;
    assert_eq!((chain.lock().unwrap().sent, counted("failed")), (0, failed + 1.0));
    assert_eq!(commit.next_tick(), None, "it is certified again in the next round, if it is still needed");
}

#[tokio::test]
async fn messages_for_l1_are_sent_to_l1() {
    let (target, on_target) = node(CHAIN, Chain::default());
    let (l1, on_l1) = node(1, Chain::default());
    let signer = PrivateKeySigner::from_bytes(&B256::repeat_byte(7)).unwrap();
    let mut commit = Commit::new([target, l1], signer.into(), None, Report::new());
    let mut due = due(1, Instant::now());
    due.certified.domain.chain_id = 1;
    commit.handle(due, Deadline::none()).await;
    commit.tick().await;
    assert_eq!((on_target.lock().unwrap().sent, on_l1.lock().unwrap().sent), (0, 1));
}
