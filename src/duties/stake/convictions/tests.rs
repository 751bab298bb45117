//! Tests on two scripted chains: three convictions, of which L1 has slashed for the first one.
#![allow(clippy::unwrap_used)]
use alloy::primitives::aliases::U96;
use alloy::primitives::{Bytes, U256};
use alloy::sol_types::{SolCall, SolValue};
use ditto_chain::Batcher;
use ditto_chain::bindings::obls::OBLS;
use ditto_protocol::bls::SecretKey;
use ditto_stake::bindings::challenges::ChallengeManager::{convictionCountCall, convictionOfCall};
use ditto_stake::bindings::governance::AvsGovernance::{clearSlashedCall, slasherCall};
use ditto_stake::bindings::handler::InternalTaskHandler::challengesCall;
use ditto_stake::bindings::penalty::slashCall;
use ditto_stake::bindings::powers::StakePowers::isStaleCall;
use ditto_stake::bindings::slasher::Slasher::{isDeliveredCall, oblsCall};
use ditto_stake::{L1Block, Message};
use ditto_telemetry::measured;
use serde_json::{Value, json};

use super::*;
use crate::duties::stake::OnL1;
use crate::duties::stake::scripted::{Script, node};

const TARGET: u64 = 31_337;
const MANAGER: Address = Address::repeat_byte(0xc4);
const GUILTY: Address = Address::repeat_byte(0x66);
/// The second conviction is final from here on.
const FINAL: u64 = 1_000;

/// Both chains: each is asked for its own contracts only.
#[derive(Default)]
struct Chain {
    /// Convictions that were asked for.
    read: Vec<u64>,
    /// For how long L1's sets settle.
    settles: u64,
    /// Replaces `MANAGER`.
    manager: Option<Address>,
}

fn conviction(number: u64) -> Conviction {
    Conviction {
        operator: Address::ZERO,
        keyHash: B256::with_last_byte(u8::try_from(number).unwrap()),
        fault: 1,
        slot: 1,
        wad: 7,
        convictedAt: 0,
        finalFrom: if number == 3 { FINAL + 1 } else { FINAL },
        refused: false,
        challenger: Address::ZERO,
        bounty: U96::ZERO,
    }
}

impl Script for Chain {
    fn answer(&mut self, method: &str, params: &Value) -> Result<Value, &'static str> {
        // No conviction has logged a proof.
        if method == "eth_getLogs" {
            return Ok(json!([]));
        }
        if method != "eth_call" {
            return Ok(json!({ "number": "0x0", "hash": B256::ZERO, "parentHash": B256::ZERO, "timestamp": "0x1" }));
        }
        let data: Bytes = serde_json::from_value(params[0]["data"].clone()).unwrap();
        let word = data.get(4..36).map_or_default(U256::from_be_slice);
        let encoded = match *data.first_chunk::<4>().unwrap() {
            challengesCall::SELECTOR => self.manager.unwrap_or(MANAGER).abi_encode(),
            clearSlashedCall::SELECTOR => Vec::new(),
            convictionCountCall::SELECTOR => 3u64.abi_encode(),
            convictionOfCall::SELECTOR => {
                self.read.push(word.to());
                convictionOfCall::abi_encode_returns(&conviction(word.to()))
            }
            slasherCall::SELECTOR | oblsCall::SELECTOR | OBLS::powerSourceCall::SELECTOR => MANAGER.abi_encode(),
            isDeliveredCall::SELECTOR => (B256::from(word) == message_id(TARGET, MANAGER, 1)).abi_encode(),
            OBLS::controllerOfKeyCall::SELECTOR => GUILTY.abi_encode(),
            OBLS::currentSetIdCall::SELECTOR => 4u32.abi_encode(),
            OBLS::countsFromCall::SELECTOR => 0u64.abi_encode(),
            isStaleCall::SELECTOR => true.abi_encode(),
            OBLS::settleSecondsCall::SELECTOR => self.settles.abi_encode(),
            // The newest set has not settled.
            OBLS::isAcceptedCall::SELECTOR => (word.to::<u32>() == 3).abi_encode(),
            OBLS::setOfCall::SELECTOR => OBLS::setOfCall::abi_encode_returns(&OBLS::Set {
                createdAtBlock: 1,
                supersededAt: 0,
                size: 1,
                totalPower: U96::from(5),
                keys: Vec::new(),
                randomness: B256::ZERO,
            }),
            OBLS::jailedOfCall::SELECTOR => OBLS::jailedOfCall::abi_encode_returns(&vec![U256::ZERO]),
            OBLS::membersOfCall::SELECTOR => OBLS::membersOfCall::abi_encode_returns(&vec![OBLS::Member {
                controller: GUILTY,
                signer: GUILTY,
                power: U96::from(5),
                key: SecretKey::derive(&[1; 32]).unwrap().public().to_eip2537().to_vec().into(),
            }]),
            other => panic!("{other:?}"),
        };
        Ok(json!(Bytes::from(encoded)))
    }
}

#[tokio::test]
#[test_fork::fork]
async fn convictions_are_followed_until_l1_has_slashed() {
    let gauge = |state| measured("ditto_operator_convictions", &[("state", state)]);
    assert!(gauge("final") >= 0.0, "the recorder begins here");
    let (l1, _) = node(1, Chain::default());
    let (target, on_target) = node(TARGET, Chain::default());
    let governance = Address::repeat_byte(6);
    let report = Report::new();
    let proofs = ProofReader {
        chain: Batcher::start(target.clone(), 1),
        obls: Address::repeat_byte(8),
        domain: ditto_fixtures::domain(),
        schedule: ditto_fixtures::network().schedule(),
    };
    // This operator is the third one, whose conviction can still be refused.
    let convictions = Convictions::new(l1.clone(), target, governance, B256::with_last_byte(3), report.clone(), proofs);
    let block = L1Block { number: 1, hash: B256::repeat_byte(1), timestamp: FINAL };
    let state = L1State { block, members: 4, stakes: vec![], barred: vec![] };

    let Slashings { calls, proofs } =
        convictions.review(Address::repeat_byte(7), B256::ZERO, &state, FINAL).await.unwrap();
    assert!(calls.is_empty() && proofs.is_empty(), "nothing is signed without a verified proof");
    let contracts = L1Contracts::find(&l1, governance, block).await.unwrap().unwrap();
    let call = contracts.slashing(&l1, message_id(TARGET, MANAGER, 2), &conviction(2)).await.unwrap().unwrap();
    let found = OnL1::of(vec![call], &l1, governance, block).await.unwrap();
    let on_l1 = found.messages.unwrap();
    assert_eq!((on_l1.set.id, on_l1.domain.chain_id), (3, 1));
    let [Message::OnL1 { call, set: 3 }] = &on_l1.messages[..] else { panic!("{:?}", on_l1.messages) };
    assert_eq!((call.id, call.to), (message_id(TARGET, MANAGER, 2), governance));
    let slash = slashCall::abi_decode(&call.data).unwrap();
    assert_eq!((slash.operator, slash.wad, slash.evidence), (GUILTY, U256::from(7), call.id.to_string()));
    assert_eq!(found.ready.unwrap().message, Message::Sync, "the powers on L1 are old");

    let shown = report.show(0);
    assert_eq!((shown.refusable_convictions, shown.unslashed_convictions, shown.convicted), (1, 1, true));
    assert!(gauge("final") >= 1.0);
    assert!(measured("ditto_operator_convicted", &[]) >= 1.0);

    // Completed convictions are not read again.
    on_target.lock().unwrap().read.clear();
    convictions.review(Address::repeat_byte(7), B256::ZERO, &state, FINAL - 1).await.unwrap();
    let mut read = std::mem::take(&mut on_target.lock().unwrap().read);
    read.sort_unstable();
    assert_eq!(read, [2, 3]);
    assert_eq!(report.show(0).refusable_convictions, 2, "nothing is final yet");

    on_target.lock().unwrap().manager = Some(Address::repeat_byte(0xc5));
    convictions.review(Address::repeat_byte(7), B256::ZERO, &state, FINAL).await.unwrap();
    assert_eq!(report.show(0).unslashed_convictions, 2, "a new manager's first conviction counts");
}

/// A set that takes effect weeks after a conviction is useless.
#[tokio::test]
async fn powers_on_l1_follow_in_good_time() {
    for (settles, ready) in [(3_600, "clearing of slashed tokens"), (18 * 86_400, Message::Sync.name())] {
        let (l1, _) = node(1, Chain { settles, ..Chain::default() });
        let block = L1Block { number: 1, hash: B256::repeat_byte(1), timestamp: FINAL };
        let found = OnL1::of(Vec::new(), &l1, Address::repeat_byte(6), block).await.unwrap();
        assert_eq!(found.ready.unwrap().message.name(), ready);
        assert!(found.messages.is_none());
    }
}
