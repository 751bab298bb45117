//! Tests on two scripted chains: on one of them, operators have certified their earnings of three epochs.
#![allow(clippy::unwrap_used)]
use std::sync::Mutex;

use alloy::primitives::aliases::{U88, U96, U160};
use alloy::primitives::{B256, Bytes, U256, keccak256};
use alloy::sol_types::{SolCall, SolEvent, SolValue};
use ditto_chain::bindings::obls::OBLS;
use ditto_chain::{Batcher, SetReader};
use ditto_protocol::clock::SlotSchedule;
use ditto_stake::BEACON_ETHER;
use ditto_stake::bindings::governance::AvsGovernance::{Weight, slasherCall, stakerPaymentsCall, weightsCall};
use ditto_stake::bindings::payments::StakerPayments::{
    coordinatorCall, costOfCall, dueFromCall, fundsForCall, payCall,
};
use ditto_stake::bindings::slasher::Slasher::oblsCall;
use ditto_stake::bindings::treasury::Rewards;
use ditto_stake::rewards::{Earned, Tree};
use ditto_telemetry::measured;
use serde_json::{Value, json};

use super::*;
use crate::duties::stake::scripted::{Script, node};

const TARGET: u64 = 31_337;
const GOVERNANCE: Address = Address::repeat_byte(6);
const PAYMENTS: Address = Address::repeat_byte(5);
const REWARDS: Address = Address::repeat_byte(0x3e);
const STRATEGY: Address = Address::repeat_byte(0x57);
/// The third epoch's end.
const CERTIFIED_UNTIL: u64 = 300;

alloy::sol! {
    function strategyManager() returns (address);
    function strategyIsWhitelistedForDeposit(address strategy) returns (bool);
}

fn earned() -> Vec<Earned> {
    // The last one submits certificates, and is no operator.
    let one = |(account, as_attester)| Earned {
        account: Address::repeat_byte(account),
        as_performer: 1,
        as_attester,
        as_aggregator: 5_000,
    };
    [(1, 10), (2, 20), (9, 0)].map(one).to_vec()
}

#[derive(Clone, Copy)]
struct Chains {
    /// L1's answer; 0: stakers are not paid.
    due: u64,
    cost: u64,
    /// Whether EigenLayer's whitelist has the strategies.
    is_listed: bool,
}

impl Chains {
    fn call(self, data: &Bytes) -> Vec<u8> {
        let word = data.get(4..36).map_or_default(U256::from_be_slice);
        match *data.first_chunk::<4>().unwrap() {
            stakerPaymentsCall::SELECTOR if self.due == 0 => Address::ZERO.abi_encode(),
            stakerPaymentsCall::SELECTOR => PAYMENTS.abi_encode(),
            dueFromCall::SELECTOR => self.due.abi_encode(),
            fundsForCall::SELECTOR => (U256::from(10), U256::from(4)).abi_encode_params(),
            costOfCall::SELECTOR => U256::from(self.cost).abi_encode(),
            slasherCall::SELECTOR | oblsCall::SELECTOR | coordinatorCall::SELECTOR | strategyManagerCall::SELECTOR => {
                Address::repeat_byte(7).abi_encode()
            }
            weightsCall::SELECTOR => {
                let weight = |strategy, power: u8| Weight { strategy, perToken: U88::from(power), decimals: 18 };
                let weights = vec![weight(STRATEGY, 1), weight(Address::repeat_byte(0x58), 0), weight(BEACON_ETHER, 1)];
                weightsCall::abi_encode_returns(&weights)
            }
            strategyIsWhitelistedForDepositCall::SELECTOR => self.is_listed.abi_encode(),
            Rewards::lastCertifiedCall::SELECTOR => (3u64, 9u64, 8u64, Tree::new(&earned()).root()).abi_encode_params(),
            Rewards::epochEndCall::SELECTOR => 0u64.abi_encode(),
            Rewards::epochSecondsCall::SELECTOR => 100u32.abi_encode(),
            OBLS::operatorOfCall::SELECTOR => {
                let account = Address::from(word.to::<U160>());
                let key = if account == Address::repeat_byte(9) { vec![] } else { account.to_vec() };
                let member = OBLS::Member { controller: account, signer: account, power: U96::ZERO, key: key.into() };
                (member, true, false).abi_encode_params()
            }
            // On L1, the operators' order is another one.
            OBLS::controllerOfKeyCall::SELECTOR => {
                let first = word == U256::from_be_bytes(keccak256(Address::repeat_byte(1)).0);
                Address::repeat_byte(if first { 0xe1 } else { 0xd2 }).abi_encode()
            }
            other => panic!("{other:?}"),
        }
    }
}

impl Script for Chains {
    fn answer(&mut self, method: &str, params: &Value) -> Result<Value, &'static str> {
        Ok(match method {
            "eth_call" => json!(Bytes::from(self.call(&serde_json::from_value(params[0]["data"].clone()).unwrap()))),
            "eth_getLogs" => {
                let earned = earned().into_iter().map(Into::into).collect();
                let event = Rewards::EpochCertified { epoch: 3, lastBlock: 9, root: B256::ZERO, earned };
                let log = event.encode_log_data();
                json!([{
                    "address": REWARDS, "topics": log.topics(), "data": log.data, "blockNumber": "0x8",
                    "blockHash": B256::ZERO, "transactionHash": B256::ZERO, "transactionIndex": "0x0",
                    "logIndex": "0x0", "removed": false,
                }])
            }
            _ => json!({ "number": "0xa", "hash": B256::ZERO, "parentHash": B256::ZERO, "timestamp": "0x1" }),
        })
    }
}

#[tokio::test]
#[test_fork::fork]
async fn l1_is_asked_to_pay_stakers_when_it_is_due_and_there_is_money() {
    let funded = || measured("ditto_operator_funded_staker_payments", &[]);
    funded(); // The recorder begins here.
    let (l1, on_l1) = node(1, Chains { due: 0, cost: 0, is_listed: true });
    let (target, _) = node(TARGET, Chains { due: 0, cost: 0, is_listed: true });
    let obls = Address::repeat_byte(8);
    let books = RewardsReader {
        chain: Batcher::start(target.clone(), 1),
        sets: Arc::new(SetReader::new(target, obls, 0)),
        domain: ditto_fixtures::domain(),
        schedule: SlotSchedule { genesis_seconds: 0, slot_seconds: 2 },
        rewards: REWARDS,
    };
    let stakers = Stakers::new(l1, GOVERNANCE, obls, Report::default());
    let now = BlockNumHash { number: 10, hash: B256::ZERO };
    let block = L1Block { number: 1, hash: B256::ZERO, timestamp: 1_000 };
    let set = |script: &Mutex<Chains>, due, cost| *script.lock().unwrap() = Chains { due, cost, is_listed: true };

    assert!(stakers.look(&books, now, block).await.unwrap().is_none(), "governance does not want it");
    set(&on_l1, CERTIFIED_UNTIL + 1, 8);
    assert!(stakers.look(&books, now, block).await.unwrap().is_none(), "the epoch that matters is not certified");
    assert_eq!(funded(), 2.5, "for payments like the last one");

    set(&on_l1, CERTIFIED_UNTIL, 8);
    let call = stakers.look(&books, now, block).await.unwrap().unwrap();
    assert_eq!(call.to, PAYMENTS);
    let pay = payCall::abi_decode(&call.data).unwrap();
    assert_eq!(pay.until, CERTIFIED_UNTIL);
    let work: Vec<(Address, u64)> = pay.work.iter().map(|one| (one.operator, one.earned.to())).collect();
    assert_eq!(work, [(Address::repeat_byte(0xd2), 21), (Address::repeat_byte(0xe1), 11)], "ascending, on L1");
    assert_eq!(funded(), 1.25, "for this one");
    assert_eq!(stakers.look(&books, now, block).await.unwrap().unwrap().id, call.id, "L1 takes one of them");
    set(&on_l1, CERTIFIED_UNTIL - 1, 8);
    assert_ne!(stakers.look(&books, now, block).await.unwrap().unwrap().id, call.id, "another payment");

    let unlisted = |labels: &[(&str, &str)]| measured("ditto_operator_unlisted_strategy", labels);
    on_l1.lock().unwrap().is_listed = false;
    stakers.look(&books, now, block).await.unwrap();
    assert_eq!(unlisted(&[("strategy", &STRATEGY.to_string())]), 1.0);
    assert_eq!(unlisted(&[]), 1.0, "native ether and strategies without weight stop no payment");

    set(&on_l1, CERTIFIED_UNTIL, 20);
    assert!(stakers.look(&books, now, block).await.unwrap().is_none(), "the contract would refuse it");
    assert_eq!(funded(), 0.5);
    assert_eq!(unlisted(&[]), 0.0);
    set(&on_l1, 0, 0);
    stakers.look(&books, now, block).await.unwrap();
    assert!(funded().is_nan(), "nothing is missing any more");
}
