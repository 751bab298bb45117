//! Tests on two scripted chains without any stake.
#![allow(clippy::unwrap_used)]
use alloy::primitives::aliases::U96;
use alloy::primitives::{Bytes, U64};
use alloy::sol_types::{SolCall, SolValue};
use ditto_chain::Batcher;
use ditto_protocol::bls::SecretKey;
use ditto_protocol::clock::SystemClock;
use ditto_protocol::edition::{EDITION, EditionStarts};
use ditto_stake::bindings::governance::AvsGovernance::termsCall;
use serde_json::{Value, json};

use super::*;
use crate::duties::stake::scripted::{Script, node};

/// A key, and no contract.
const GOVERNANCE_KEY: Address = Address::repeat_byte(0xab);

/// A chain with a block every second, up to its newest and its last finalized one.
struct Chain {
    newest: u64,
    finalized: u64,
    /// Whether there is an `AvsGovernance`.
    has_governance: bool,
}

impl Script for Chain {
    fn answer(&mut self, method: &str, params: &Value) -> Result<Value, &'static str> {
        let hash = |number: u64| B256::left_padding_from(&number.to_be_bytes());
        let number = match params[0].as_str() {
            Some("latest") => self.newest,
            Some("finalized") => self.finalized,
            Some(text) if method == "eth_getBlockByNumber" => u64::from_str_radix(&text[2..], 16).unwrap(),
            Some(text) => u64::from_str_radix(&text[text.len() - 16..], 16).unwrap(),
            None => 0,
        };
        Ok(match method {
            "eth_getBlockByNumber" | "eth_getBlockByHash" => json!({
                "number": U64::from(number), "hash": hash(number), "parentHash": hash(number.saturating_sub(1)),
                "timestamp": U64::from(number),
            }),
            "eth_call" => {
                let data: Bytes = serde_json::from_value(params[0]["data"].clone()).unwrap();
                let answer = if data.starts_with(&OBLS::powerSourceCall::SELECTOR) {
                    GOVERNANCE_KEY.abi_encode()
                } else if !self.has_governance {
                    Vec::new()
                } else if data.starts_with(&termsCall::SELECTOR) {
                    (U96::from(1), U96::from(9), 16u16, 0u16, true).abi_encode()
                } else {
                    // No operators, and nobody is barred.
                    Vec::<Address>::new().abi_encode()
                };
                json!(Bytes::from(answer))
            }
            other => panic!("{other}"),
        })
    }
}

#[tokio::test(start_paused = true)]
async fn an_operator_that_cannot_read_a_round_reports_why() {
    let (l1, on_l1) = node(1, Chain { newest: 10_000, finalized: 9_000, has_governance: true });
    let (target, _) = node(2, Chain { newest: 9_930, finalized: 9_000, has_governance: false });
    let stop = CancellationToken::new();
    let heads = Heads::follow(target.clone(), Duration::from_millis(5), stop.clone());
    let config = StakeConfig {
        governance: Address::repeat_byte(6),
        chain: 1,
        rpc: vec![],
        round_seconds: 100,
        lag_seconds: 900,
        step_seconds: 10,
        stored_challenge: false,
        is_announced: false,
    };
    let slots = config.schedule();
    let obls = Address::repeat_byte(7);
    let earnings = Earnings::new(Batcher::start(target.clone(), 1), obls, ditto_fixtures::domain(), slots);
    let proofs = earnings.proof_reader(obls);
    // The slots are as long as the rounds.
    let mut network = NetworkConfig { genesis_seconds: 0, slot_seconds: 100, ..ditto_fixtures::network() };
    EditionStarts::from_fn(|edition| Some(if edition > EDITION { 101 } else { 99 })).configure(&mut network);
    let reader = Reader {
        network,
        clock: SlotClock::new(config.schedule(), Arc::new(SystemClock)),
        config,
        l1: l1.clone(),
        target: target.clone(),
        heads,
        pin_lag: 3,
        obls,
        rests: crate::duties::stake::Suspensions { performances: Arc::default(), slot_seconds: 2 },
        earnings,
        convictions: Convictions::new(
            l1.clone(),
            target.clone(),
            Address::repeat_byte(6),
            B256::ZERO,
            Report::default(),
            proofs,
        ),
        stakers: Stakers::new(l1, Address::repeat_byte(6), Address::repeat_byte(7), Report::default()),
        verdicts: None,
        sets: SetReader::new(target, Address::repeat_byte(7), 0),
        key: SecretKey::derive(&[1; 32]).unwrap().public(),
        report: Report::default(),
        jailings: Default::default(),
        certified: Mutex::default(),
    };
    let why = async |round| reader.read(round).await.unwrap_err().label();
    // Round 99 begins at 9,900 s, and needs the block of 9,000 s.
    assert_eq!(why(99).await, "power_source", "governance's key gives power, not stake");
    assert_eq!(why(100).await, "l1_not_final");
    assert_eq!([why(98).await, why(101).await], ["outside_edition"; 2]);
    on_l1.lock().unwrap().has_governance = false;
    assert_eq!(why(99).await, "l1", "there is no such contract");
    stop.cancel();
}
