//! Reads sets from a mock contract, and counts the request bodies.
#![allow(clippy::unwrap_used)]

use std::sync::atomic::{AtomicU32, AtomicUsize, Ordering};

use alloy::primitives::aliases::U96;
use alloy::primitives::{Bytes, U256};
use alloy::sol_types::SolValue;
use alloy::transports::http::reqwest::Url;
use ditto_protocol::bls::SecretKey;
use futures::future::BoxFuture;
use serde_json::{Value, json};

use super::*;
use crate::{ChainConfig, MockTransport};

const OBLS_AT: Address = Address::repeat_byte(0x0b);
const POWER_SOURCE: Address = Address::repeat_byte(0x50);

/// An OBLS whose sets were committed in blocks 10, 20, … and are accepted until the second-next one.
#[derive(Debug, Default)]
struct Chain {
    newest: AtomicU32,
    jailed: AtomicU32,
    /// Unix second until which the member is suspended; 0: the power source is not a contract.
    rests: AtomicU32,
    bodies: AtomicUsize,
}

impl Chain {
    fn answer(&self, request: &Value) -> Value {
        if request["method"] != "eth_call" {
            return match request["method"].as_str().unwrap() {
                "eth_chainId" => json!("0x1"),
                _ => json!({ "hash": B256::repeat_byte(7), "timestamp": "0x1" }),
            };
        }
        let data: Bytes = serde_json::from_value(request["params"][0]["data"].clone()).unwrap();
        let newest = self.newest.load(Ordering::Relaxed);
        let word = |at: usize| U256::from_be_slice(&data[4 + 32 * at..36 + 32 * at]);
        let encoded = match *data.first_chunk::<4>().unwrap() {
            OBLS::currentSetIdCall::SELECTOR => OBLS::currentSetIdCall::abi_encode_returns(&newest),
            OBLS::isAcceptedCall::SELECTOR => {
                OBLS::isAcceptedCall::abi_encode_returns(&(word(0).to::<u32>() + 1 >= newest))
            }
            OBLS::setOfCall::SELECTOR => OBLS::setOfCall::abi_encode_returns(&OBLS::Set {
                createdAtBlock: 10 * word(0).to::<u64>(),
                supersededAt: 0,
                size: 1,
                totalPower: U96::from(5),
                keys: Vec::new(),
                randomness: B256::ZERO,
            }),
            OBLS::jailedOfCall::SELECTOR => {
                OBLS::jailedOfCall::abi_encode_returns(&vec![U256::from(self.jailed.load(Ordering::Relaxed))])
            }
            OBLS::powerSourceCall::SELECTOR => POWER_SOURCE.abi_encode(),
            restingCall::SELECTOR => match self.rests.load(Ordering::Relaxed) {
                0 => Vec::new(),
                until => vec![(Address::repeat_byte(1), u64::from(until))].abi_encode(),
            },
            _ => OBLS::membersOfCall::abi_encode_returns(&vec![OBLS::Member {
                controller: Address::repeat_byte(1),
                signer: Address::repeat_byte(2),
                power: U96::from(5),
                key: SecretKey::derive(&[1; 32]).unwrap().public().to_eip2537().to_vec().into(),
            }]),
        };
        json!(Bytes::from(encoded))
    }
}

impl MockTransport for Chain {
    fn answer<'a>(&'a self, _: &'a Url, body: String) -> BoxFuture<'a, Result<Vec<u8>, String>> {
        self.bodies.fetch_add(1, Ordering::Relaxed);
        let asked: Vec<Value> = serde_json::from_str(&body).unwrap();
        let answers =
            asked.iter().map(|asked| json!({ "jsonrpc": "2.0", "id": asked["id"], "result": self.answer(asked) }));
        let encoded = serde_json::to_vec(&answers.collect::<Vec<_>>()).unwrap();
        Box::pin(std::future::ready(Ok(encoded)))
    }
}

#[tokio::test]
async fn a_lookup_without_changes_takes_one_request() {
    let chain = Arc::new(Chain::default());
    chain.newest.store(2, Ordering::Relaxed);
    let config: ChainConfig = serde_json::from_value(json!({ "rpc": ["http://node.test"] })).unwrap();
    let reader = SetReader::new(Arc::new(Rpc::with_transport(1, &config, chain.clone()).unwrap()), OBLS_AT, 4);
    let lookup = async |number: u64| {
        let before = chain.bodies.load(Ordering::Relaxed);
        let head = Head { number, hash: B256::left_padding_from(&[1]), parent: B256::ZERO, timestamp: 1, base_fee: 0 };
        let (current, last) = reader.accepted(&head).await.unwrap();
        let bodies = chain.bodies.load(Ordering::Relaxed) - before;
        let until = current.resting().get(&0).copied();
        assert_eq!(until.unwrap_or_default(), u64::from(chain.rests.load(Ordering::Relaxed)));
        assert!(last.iter().all(|last| last.resting() == current.resting()), "in both sets");
        (current.id, current.total_power, last.map(|set| set.id), bodies)
    };
    let (id, power, last, bodies) = lookup(30).await;
    assert_eq!((id, power, last), (2, 5, Some(1)));
    assert!(bodies > 1, "nothing is known yet");
    assert_eq!(lookup(31).await, (2, 5, Some(1), 1));
    chain.jailed.store(1, Ordering::Relaxed);
    assert_eq!(lookup(32).await, (2, 0, Some(1), 1), "jailed members are read every time");
    chain.jailed.store(0, Ordering::Relaxed);
    chain.rests.store(99, Ordering::Relaxed);
    assert_eq!(lookup(32).await, (2, 5, Some(1), 1), "and so are suspensions");
    chain.newest.store(3, Ordering::Relaxed);
    // Set 3 takes over in block 34, and the contract then accepts set 2 as well.
    assert_eq!(lookup(33).await.0, 2);
    let (id, _, last, _) = lookup(34).await;
    assert_eq!((id, last), (3, Some(2)));
    assert_eq!(lookup(35).await, (3, 5, Some(2), 1));
}

#[tokio::test]
#[test_fork::fork]
async fn only_the_wait_for_the_first_set_is_exported() {
    let settling = || ditto_telemetry::measured("ditto_chain_first_set_settling", &[]) > 0.0;
    assert!(!settling());
    let chain = Arc::new(Chain::default());
    let config = ChainConfig::new(vec!["http://node.test".into()]);
    let reader = SetReader::new(Arc::new(Rpc::with_transport(1, &config, chain.clone()).unwrap()), OBLS_AT, 4);
    for (newest, number, expected) in [(0, 9, false), (1, 13, true), (1, 14, false), (2, 21, false)] {
        chain.newest.store(newest, Ordering::Relaxed);
        let head = Head { number, hash: B256::ZERO, parent: B256::ZERO, timestamp: 1, base_fee: 0 };
        assert_eq!(reader.current(&head).await.is_ok(), number >= 14);
        assert_eq!(settling(), expected, "block {number}");
    }
}
