//! Power needs stake that stays.

use alloy::primitives::Address;
use ditto_chain::bindings::obls::OBLS;

use crate::network::{Network, OWNER};

const DAY: u64 = 86_400;
const ALL: &[usize] = &[0, 1, 2, 3];

/// A network whose set in force follows the stake, and whose later sets wait for a day.
async fn settled() -> Network {
    let network = Network::start().await;
    network.unite_on_l1(Address::repeat_byte(0xce), 1).await;
    assert_eq!(network.round(ALL).await, 1);
    network.settle().await;
    network.target.send(OWNER, network.obls, OBLS::setSettleSecondsCall { settleSeconds_: DAY }).await;
    network
}

#[tokio::test(flavor = "multi_thread")]
async fn stake_of_one_block_gives_no_power() {
    let network = settled().await;
    let operator = &network.operators[0];
    network.stake(operator.account, 900).await;
    let (_, time) = network.l1.latest().await;
    network.l1.pass(12).await;
    let later = network.finalize().await;
    assert_eq!(network.plan_of(operator, time).await.unwrap().1, []);
    assert_eq!(network.plan_of(operator, later).await.unwrap().1.len(), 1);
}

#[tokio::test(flavor = "multi_thread")]
async fn stake_that_leaves_while_its_set_waits_never_counts() {
    let network = settled().await;
    let account = network.operators[0].account;
    network.stake(account, 900).await;
    assert_eq!(network.round(ALL).await, 1);
    network.stake(account, 800).await;
    assert_eq!(network.round(ALL).await, 0, "a small loss does not delay the set");
    network.stake(account, 100).await;
    network.stake(network.operators[1].account, 500).await;
    assert_eq!(network.round(&[1, 2, 3]).await, 1);
    assert_eq!(network.powers().await, [100, 100, 100, 100], "a replacement raises no power");
    network.stake(account, 50).await;
    assert_eq!(network.round(ALL).await, 0, "a replacement is not replaced");
    network.stake(account, 100).await;
    assert_eq!(network.round(ALL).await, 0);
    network.target.pass(DAY).await;
    network.settle().await;
    assert_eq!(network.round(ALL).await, 1);
    assert_eq!(network.powers().await, [100, 500, 100, 100]);
}
