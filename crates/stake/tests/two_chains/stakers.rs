//! Work on the target chain pays stakers on L1: from the certified sums to EigenLayer's contract.

use alloy::eips::BlockNumHash;
use alloy::primitives::aliases::U96;
use alloy::primitives::{Address, B256, Bytes, LogData, U64, U256};
use alloy::sol_types::{SolEvent, SolValue};
use ditto_chain::SetReader;
use ditto_stake::bindings::governance::AvsGovernance;
use ditto_stake::bindings::payments::StakerPayments;
use ditto_stake::convictions::L1Contracts;
use ditto_stake::stakers::StakerPay;
use ditto_stake::{Message, RemoteMessages, finalized_at};
use serde_json::json;

use crate::network::OWNER;
use crate::network::eigenlayer::coordinator::DevnetRewardsCoordinator as Coordinator;
use crate::network::eigenlayer::token::DemoToken;
use crate::rewards::{AGGREGATOR, EPOCH, Paid};

const PAYER: Address = Address::repeat_byte(0x9a);

struct Stakers {
    paid: Paid,
    coordinator: Address,
    token: Address,
    payments: Address,
}

impl Stakers {
    /// Governance pays a unit of a token for each wei that operators earn.
    async fn start() -> Self {
        let paid = Paid::start().await;
        let network = &paid.network;
        network.unite_on_l1(Address::ZERO, 1).await;
        let l1 = &network.l1;
        l1.fund(PAYER).await;
        let token = l1.create(OWNER, &DemoToken::BYTECODE, ("Pay", "PAY").abi_encode_params()).await;
        let arguments = (network.allocations, EPOCH, 730 * EPOCH, 168 * EPOCH).abi_encode_params();
        let coordinator = l1.create(OWNER, &Coordinator::BYTECODE, arguments).await;
        let strategies = vec![network.strategy];
        l1.send(OWNER, coordinator, Coordinator::addStrategiesToDepositWhitelistCall { strategies }).await;
        let arguments = (network.governance, coordinator, token, PAYER, U96::from(10u64.pow(18)));
        let payments = l1.create(OWNER, &StakerPayments::BYTECODE, arguments.abi_encode_params()).await;
        l1.send(OWNER, network.governance, AvsGovernance::setStakerPaymentsCall { payments }).await;
        Self { paid, coordinator, token, payments }
    }

    /// Allows so many tokens.
    async fn allow(&self, value: u64) {
        let (l1, value) = (&self.paid.network.l1, U256::from(value));
        l1.send(PAYER, self.token, DemoToken::mintCall { to: PAYER, amount: value }).await;
        l1.send(PAYER, self.token, DemoToken::approveCall { spender: self.payments, value }).await;
    }

    /// The message that one operator computes for L1, over its own connections, and the payment's cost.
    async fn asked_of_l1(&self, operator: usize, time: u64) -> Option<(RemoteMessages, U256)> {
        let network = &self.paid.network;
        let l1 = &network.operators[operator].l1;
        let block = finalized_at(l1, time).await.unwrap();
        let rewards = (network.target.chain, self.paid.rewards);
        let pay = StakerPay::find(l1, network.governance, block.hash, rewards).await.unwrap().unwrap();
        let due = pay.due().await.unwrap();
        let court = L1Contracts::find(l1, network.governance, block).await.unwrap().unwrap();
        let latest = network.target.ask("eth_getBlockByNumber", json!(["latest", false])).await;
        let number: U64 = serde_json::from_value(latest["number"].clone()).unwrap();
        let now = BlockNumHash { number: number.to(), hash: serde_json::from_value(latest["hash"].clone()).unwrap() };
        let (until, work) = pay.work(due, &self.paid.books(), (network.obls, now), &court).await.unwrap()?;
        let cost = pay.cost(work.clone()).await.unwrap();
        let set = court.set_in_force(l1).await.unwrap().unwrap();
        let members = SetReader::new(l1.clone(), court.obls, 0).set(set, block.hash).await.unwrap();
        let messages = vec![Message::OnL1 { call: pay.call(due, until, work), set }];
        Some((RemoteMessages { domain: court.domain, set: members, messages }, cost))
    }

    /// An epoch's work, certified on the target chain; L1's time goes on, too.
    async fn epoch(&self, slot: u64) {
        self.paid.certify(slot, 0b1111, 1, AGGREGATOR, false).await;
        self.paid.network.target.pass(EPOCH.into()).await;
        self.paid.round().await.unwrap();
        self.paid.network.l1.pass(EPOCH.into()).await;
    }

    /// The amounts paid to EigenLayer, by operator.
    async fn given(&self) -> Vec<(Address, u64)> {
        let event = Coordinator::OperatorDirectedOperatorSetRewardsSubmissionCreated::SIGNATURE_HASH;
        let filter = json!([{ "fromBlock": "0x0", "address": self.coordinator, "topics": [event] }]);
        let logs = self.paid.network.l1.ask("eth_getLogs", filter).await;
        let mut given = Vec::new();
        for log in logs.as_array().unwrap() {
            let topics: Vec<B256> = serde_json::from_value(log["topics"].clone()).unwrap();
            let data: Bytes = serde_json::from_value(log["data"].clone()).unwrap();
            let log = LogData::new_unchecked(topics, data);
            let event = Coordinator::OperatorDirectedOperatorSetRewardsSubmissionCreated::decode_log_data(&log);
            let rewards = event.unwrap().operatorDirectedRewardsSubmission.operatorRewards;
            given.extend(rewards.iter().map(|reward| (reward.operator, reward.amount.to::<u64>())));
        }
        given
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn stakers_are_paid_for_what_their_operators_earned() {
    let stakers = Stakers::start().await;
    let network = &stakers.paid.network;
    // The target chain's time is ahead.
    network.l1.pass(4 * u64::from(EPOCH)).await;
    // The members of L1's own set decide there.
    let time = network.finalize().await;
    let l1 = &network.operators[0].l1;
    let block = finalized_at(l1, time).await.unwrap();
    let court = L1Contracts::find(l1, network.governance, block).await.unwrap().unwrap();
    assert!(network.send_on_l1(&court.sync(l1).await.unwrap().unwrap()).await);

    let ask = async |operators: [usize; 3]| {
        let time = network.finalize().await;
        let mut asked = Vec::new();
        let mut costs = Vec::new();
        for operator in operators {
            let (elsewhere, cost) = stakers.asked_of_l1(operator, time).await.unwrap();
            asked.push((operator, elsewhere));
            costs.push(cost.to::<u64>());
        }
        (network.certify_on_l1(asked).await, costs[0])
    };
    stakers.epoch(1_000).await;
    let (first, cost) = ask([0, 1, 2]).await;
    assert_eq!(cost, 0, "earlier earnings are not paid");
    assert!(network.send_on_l1(&first).await);
    let time = network.finalize().await;
    assert!(stakers.asked_of_l1(0, time).await.is_none(), "until the next interval");

    // An unsent message loses nothing: the next one includes its sums.
    stakers.epoch(1_500).await;
    let (lost, _) = ask([0, 1, 3]).await;
    stakers.epoch(2_000).await;
    let (second, cost) = ask([1, 2, 3]).await;
    // Twice 100 for the performer, and 1,000 for each attester.
    assert_eq!(cost, 8_200);
    assert!(!network.send_on_l1(&second).await, "governance has allowed nothing yet");
    stakers.allow(10_000).await;
    assert!(network.send_on_l1(&second).await, "the same message");
    for late in [&lost, &second] {
        assert!(!network.send_on_l1(late).await, "once");
    }
    let [performer, others @ ..] = &network.operators[..] else { panic!("no operators") };
    let mut expected = vec![(performer.account, 2_200)];
    expected.extend(others.iter().map(|operator| (operator.account, 2_000)));
    assert_eq!(stakers.given().await, expected, "by their addresses on L1");
    let left = network.l1.read(stakers.token, DemoToken::balanceOfCall { account: PAYER }).await;
    assert_eq!(left, U256::from(1_800));
}
