//! Stake on one chain becomes power on another: two anvils with the real contracts, and operators that each read both.
#![allow(clippy::unwrap_used, clippy::expect_used)]

mod backing;
mod convictions;
mod network;
mod node;
mod rewards;
mod stakers;

use std::assert_matches;

use alloy::primitives::{Address, B256, U256};
use ditto_chain::bindings::obls::OBLS;
use ditto_chain::{Head, SetReader};
use ditto_protocol::election::performers;
use ditto_stake::bindings::governance::AvsGovernance;
use ditto_stake::bindings::handler::InternalTaskHandler;
use ditto_stake::{Message, ReadError, Round, VoteError, finalized_at};

use network::{Network, OWNER};

#[tokio::test(flavor = "multi_thread")]
async fn power_follows_stake() {
    let mut network = Network::start().await;
    assert_eq!(
        network.round(&[0, 1, 2]).await,
        1,
        "the set that was made by hand certifies the first that follows stake"
    );
    assert_eq!(network.powers().await, [100; 4]);
    assert_eq!(network.round(&[0, 1, 2, 3]).await, 0, "nothing more to do");

    // One operator joins, one gets more stake, one leaves; all changes wait until the set has settled.
    network.join(5, 300).await;
    network.stake(network.operators[0].account, 150).await;
    network.leave(network.operators[3].account).await;
    assert_eq!(network.round(&[0, 1, 2, 3]).await, 0, "a set that waits holds up the next");
    network.settle().await;
    assert_eq!(network.round(&[0, 1, 2]).await, 1);
    assert_eq!(network.powers().await, [150, 100, 100, 0, 300]);

    // The quorum follows: 350 of 650 were more than two thirds of the members, and are too little power.
    network.settle().await;
    network.stake(network.operators[1].account, 200).await;
    let time = network.finalize().await;
    let (set, messages) = network.plan_of(&network.operators[0], time).await.unwrap();
    let mut round = Round::new(set, messages, &network.domain());
    for operator in &network.operators[..3] {
        assert_eq!(round.sign(&operator.secret).len(), 1);
    }
    assert!(round.certified().is_empty());
    assert_eq!(network.round(&[0, 1, 4]).await, 1);
    assert_eq!(network.powers().await, [150, 200, 100, 0, 300]);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_slashed_operator_is_jailed_at_once() {
    let network = Network::start().await;
    assert_eq!(network.round(&[0, 1, 2, 3]).await, 1);
    let guilty = &network.operators[2];
    network.slash(guilty.account).await;
    // Leaving does not free it.
    network.leave(guilty.account).await;

    assert_eq!(network.round(&[0, 1, 3]).await, 1, "although a set waits");
    for set in [1, 2] {
        let jailed = network.target.read(network.obls, OBLS::jailedOfCall { setId: set }).await;
        assert_eq!(jailed, [U256::from(0b100)], "in set {set}");
    }
    network.settle().await;
    assert_eq!(network.round(&[0, 1, 3]).await, 1, "the next set goes without it");
    assert_eq!(network.powers().await, [100, 100, 0, 100]);

    network.l1.pass(19 * 86_400).await;
    let pardon = AvsGovernance::setStandingCall { operator: guilty.account, standing: 0 };
    network.l1.send(OWNER, network.governance, pardon).await;
    assert_eq!(network.round(&[0, 1, 3]).await, 1);
    let jailed = network.target.read(network.handler, InternalTaskHandler::jailedCall {}).await;
    assert!(jailed.is_empty(), "released");
}

#[tokio::test(flavor = "multi_thread")]
async fn under_a_new_handlers_notice_sets_follow_stake_and_jailing_waits() {
    let network = Network::start().await;
    network.reappoint_handler().await;
    network.slash(network.operators[2].account).await;
    assert_eq!(network.round(&[0, 1, 3]).await, 1, "a set, and no jail list");
    assert_eq!(network.powers().await, [100, 100, 0, 100]);
    assert_eq!(network.round(&[0, 1, 3]).await, 0, "nothing that the contracts would refuse");
    assert!(!network.is_jailed(2).await);

    network.target.pass(7 * 86_400).await;
    network.target.mine(2).await;
    assert_eq!(network.round(&[0, 1, 3]).await, 1, "the jail list");
    assert!(network.is_jailed(2).await);
}

/// Operators sign the bytes that the contract checks; signatures of other bytes do not count.
#[tokio::test(flavor = "multi_thread")]
async fn a_quorum_forms_without_an_operator_on_another_fork() {
    let network = Network::start().await;
    let time = network.finalize().await;
    let (set, messages) = network.plan_of(&network.operators[0], time).await.unwrap();
    let [Message::Set(next)] = &messages[..] else { panic!("{messages:?}") };
    let theirs = InternalTaskHandler::nextSetDigestCall { next: next.clone() };
    let theirs = network.target.read(network.handler, theirs).await;
    assert_eq!(messages[0].digest(&network.domain()), theirs);

    // One operator's node is on another fork of L1.
    let astray = Message::Set(InternalTaskHandler::NextSet { l1BlockHash: B256::ZERO, ..next.clone() });
    let astray = Round::new(set.clone(), vec![astray], &network.domain()).sign(&network.operators[3].secret);
    let mut round = Round::new(set, messages, &network.domain());
    assert_matches!(round.count(&astray[0]), Err(VoteError::Unknown(_)));
    for operator in &network.operators[..2] {
        round.sign(&operator.secret);
    }
    assert!(round.certified().is_empty(), "two of four");
    round.sign(&network.operators[2].secret);
    let call = round.certified().pop().unwrap().call();
    assert!(network.target.try_send(OWNER, network.handler, call.clone()).await);
    assert!(!network.target.try_send(OWNER, network.handler, call).await, "a second sender comes too late");
}

/// A verdict on an executor by three of four operators is recorded on the chain, where its payers can read it.
#[tokio::test(flavor = "multi_thread")]
async fn an_idle_executor_is_on_record() {
    let network = Network::start().await;
    let time = network.finalize().await;
    let (set, _) = network.plan_of(&network.operators[0], time).await.unwrap();
    let (entry_point, operator) = (Address::repeat_byte(0xde), network.operators[3].controller);
    let idle = InternalTaskHandler::IdleExecutor { entryPoint: entry_point, epoch: 7, operator, validUntil: u64::MAX };
    let message = Message::Idle(idle);
    let is_done = async || {
        let block = network.target.latest().await.0;
        message.is_done(&network.target.rpc, &network.domain(), block).await.unwrap()
    };
    assert!(!is_done().await);
    let mut round = Round::new(set, vec![message.clone()], &network.domain());
    for operator in &network.operators[..3] {
        round.sign(&operator.secret);
    }
    let call = round.certified().pop().unwrap().call();
    assert!(network.target.try_send(OWNER, network.handler, call).await);
    assert!(is_done().await);
}

/// Elections skip a performer that the other three operators suspended, until the suspension ends.
#[tokio::test(flavor = "multi_thread")]
async fn a_rejected_performer_is_suspended() {
    let network = Network::start().await;
    let time = network.finalize().await;
    let (set, _) = network.plan_of(&network.operators[0], time).await.unwrap();
    let operator = network.operators[3].controller;
    let own = set.members.iter().position(|member| member.controller == operator).unwrap();
    let turns = async || {
        let (hash, timestamp) = network.target.latest().await;
        let head = Head { number: u64::MAX, hash, parent: B256::ZERO, timestamp, base_fee: 0 };
        let set = SetReader::new(network.target.rpc.clone(), network.obls, 0).current(&head).await.unwrap();
        (0..100).filter(|slot| performers(&set, *slot, 3).contains(&own)).count()
    };
    let before = turns().await;
    assert!(before > 0);

    let (_, now) = network.target.latest().await;
    let rest = InternalTaskHandler::PerformerRest { operator, until: now + 3_600, validUntil: now + 600 };
    let message = Message::Rest(rest);
    let mut round = Round::new(set, vec![message.clone()], &network.domain());
    for operator in &network.operators[..3] {
        round.sign(&operator.secret);
    }
    let call = round.certified().pop().unwrap().call();
    assert!(network.target.try_send(OWNER, network.handler, call.clone()).await);
    let is_done = async || {
        let block = network.target.latest().await.0;
        message.is_done(&network.target.rpc, &network.domain(), block).await.unwrap()
    };
    assert!(is_done().await && turns().await == 0);
    assert!(!network.target.try_send(OWNER, network.handler, call).await, "a second sender comes too late");
    network.target.pass(3_600).await;
    assert!(!is_done().await);
    assert_eq!(turns().await, before, "it performs again");
}

#[tokio::test(flavor = "multi_thread")]
async fn the_round_names_the_block() {
    let l1 = node::Node::start(31_336).await;
    for _ in 0..20 {
        l1.pass(12).await;
    }
    let (_, now) = l1.latest().await;
    assert_matches!(finalized_at(&l1.rpc, now).await, Err(ReadError::NotFinal { .. }));
    l1.pass(1_000).await;
    l1.mine(4).await;
    for back in 0..200 {
        let found = finalized_at(&l1.rpc, now - back).await.unwrap();
        assert!(found.timestamp <= now - back, "{found:?}");
        let next =
            l1.ask("eth_getBlockByNumber", serde_json::json!([format!("0x{:x}", found.number + 1), false])).await;
        let next: alloy::primitives::U64 = serde_json::from_value(next["timestamp"].clone()).unwrap();
        assert!(next.to::<u64>() > now - back, "the last one");
    }
    let before_all = finalized_at(&l1.rpc, 0).await.unwrap();
    assert_eq!(before_all.number, 0);
}
