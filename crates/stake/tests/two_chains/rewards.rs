//! Operators are paid: certificates on the chain become a certified root, and claims.
//!
//! Only the AttestationCenter is mocked, because real certificates need a whole network. The mock emits the event
//! that stands at the end of the call data, so events and transactions come from a real chain.

use std::sync::Arc;

use alloy::primitives::{Address, B256, Bytes, U256, bytes};
use alloy::sol_types::{SolCall, SolEvent, SolValue};
use ditto_chain::bindings::attestation_center::AttestationCenter::{
    Batch, BatchCertified, Certificate, Proposal, submitCall,
};
use ditto_chain::{Batcher, SetReader};
use ditto_protocol::clock::SlotSchedule;
use ditto_protocol::consent::{Proposal as Signed, SigningDomain};
use ditto_protocol::edition::EditionStarts;
use ditto_stake::bindings::handler::InternalTaskHandler::{IdleExecutor, setRewardsCall};
use ditto_stake::bindings::treasury::Rewards;
use ditto_stake::rewards::{Certifiable, Earned, FORFEITS_DEFINITION, FORFEITS_RATE, RewardsReader, Tree};
use ditto_stake::{Message, Round, Vote};
use serde_json::json;

use crate::network::{Network, OWNER};
use crate::node::connect;

const CENTER: Address = Address::repeat_byte(0xac);
pub const AGGREGATOR: Address = Address::repeat_byte(0xa9);
pub const EPOCH: u32 = 1_000;
const GWEI: u64 = 1_000_000_000;

/// Answers `taskDefinition` with zeros: all members attest by power. Any other call emits a log with three topics: call
/// data ends with the log's data, its topics, and the data's length.
const EMITTER: Bytes = bytes!(
    "36602414602a57"
    "602036033580806080360303600037"
    "604036033560603603356080360335"
    "836000a300"
    "5b6101006000f3"
);

pub struct Paid {
    pub network: Network,
    pub rewards: Address,
    domain: SigningDomain,
    begin: u64,
}

impl Paid {
    pub async fn start() -> Self {
        let network = Network::start().await;
        let target = &network.target;
        target.ask("anvil_setCode", json!([CENTER, EMITTER])).await;
        for sender in [AGGREGATOR, Address::repeat_byte(0x82)] {
            target.fund(sender).await;
        }
        let most = Rewards::Rates { performer: GWEI, attesters: GWEI, aggregator: GWEI };
        let arguments = (OWNER, network.handler, CENTER, EPOCH, most).abi_encode_params();
        let rewards = target.create(OWNER, &Rewards::BYTECODE, arguments).await;
        target.send(OWNER, network.handler, setRewardsCall { rewards_: rewards }).await;
        let rates = Rewards::Rates { performer: 100, attesters: 4_000, aggregator: 10 };
        target.send(OWNER, rewards, Rewards::setRatesCall { taskDefinitionId: 0, rates, attention: 0 }).await;
        target.ask("anvil_setBalance", json!([rewards, U256::from(GWEI)])).await;
        let begin = target.read(rewards, Rewards::epochEndCall { epoch: 0 }).await;
        // Rates count from the epoch after the next one on.
        target.pass(2 * u64::from(EPOCH)).await;
        let domain = SigningDomain { chain_id: target.chain, attestation_center: CENTER, entry_point: Address::ZERO };
        Self { network, rewards, domain, begin }
    }

    /// A certificate that executed some operations; in a Safe's transaction, its call data is
    /// somewhere in the middle.
    pub async fn certify(&self, slot: u64, signers: u8, executed: u8, sender: Address, wrapped: bool) {
        let proposal = Proposal {
            slot,
            setId: 1,
            taskDefinitionId: 0,
            performer: Address::repeat_byte(0x81),
            aggregator: AGGREGATOR,
            pins: B256::ZERO,
            tasks: B256::ZERO,
            targetChainId: U256::from(self.network.target.chain),
        };
        let digest = self.domain.proposal_digest(&Signed::abi_decode(&proposal.abi_encode()).unwrap());
        let batch = Batch {
            batchHashes: vec![],
            index: 0,
            approved: vec![],
            refused: vec![],
            proofs: vec![],
            verdicts: Bytes::new(),
        };
        let certificate = Certificate { signers: Bytes::new(), signature: [B256::ZERO; 4] };
        let call = submitCall { proposal, performerSignature: Bytes::new(), batch, certificate }.abi_encode();
        let handed_over = (U256::from(1) << usize::from(executed)) - U256::from(1);
        let event = BatchCertified {
            proposal: digest,
            index: 0,
            slot,
            setId: 1,
            signers: vec![signers].into(),
            handedOver: handed_over,
        }
        .encode_log_data();
        let topics = event.topics().iter().flat_map(|topic| topic.0).collect::<Vec<_>>();
        let length = U256::from(event.data.len()).to_be_bytes::<32>();
        let around = if wrapped { vec![0x5a; 101] } else { vec![] };
        let data = [&around, &call, &event.data[..], &topics, &length].concat();
        assert!(self.network.target.try_send(sender, CENTER, data.into()).await);
    }

    /// Every operator reads the chain over its own connection; all compute the same root, and certify it.
    pub async fn round(&self) -> Option<Certifiable> {
        let target = &self.network.target;
        let (_, now) = target.latest().await;
        target.mine(4).await;
        let mut found = Vec::new();
        for _ in 0..3 {
            found.push(self.books().roots(now, EditionStarts::since(0)).await.unwrap().within(u128::MAX, now + 600));
        }
        assert!(found.windows(2).all(|pair| pair[0] == pair[1]));
        let next = found.pop()??;
        self.deliver(Message::Rewards(next.clone())).await;
        Some(next)
    }

    /// As [`Self::round`], with the contract's funds.
    async fn funded_round(&self) -> Option<Certifiable> {
        let target = &self.network.target;
        let (_, now) = target.latest().await;
        target.mine(4).await;
        let funds = target.read(self.rewards, Rewards::freeCall {}).await.to();
        let next = self.books().roots(now, EditionStarts::since(0)).await.unwrap().within(funds, now + 600)?;
        self.deliver(Message::Rewards(next.clone())).await;
        Some(next)
    }

    /// Three operators sign a message, and the contract accepts it.
    async fn deliver(&self, message: Message) {
        let target = &self.network.target;
        let hash = target.latest().await.0;
        let set = SetReader::new(connect(target.chain, &target.url), self.network.obls, 0).set(1, hash).await.unwrap();
        let message = vec![message];
        let mut round = Round::new(set.clone(), message.clone(), &self.network.domain());
        for operator in &self.network.operators[..3] {
            let votes = Round::new(set.clone(), message.clone(), &self.network.domain()).sign(&operator.secret);
            round.count(&Vote::from_bytes(&votes[0].to_bytes(0)).unwrap()).unwrap();
        }
        let call = round.certified().pop().unwrap().call();
        assert!(target.try_send(OWNER, self.network.handler, call).await, "refused");
    }

    /// Claims for every account, and returns the wei that each has received so far.
    async fn claim_all(&self, next: &Certifiable) -> Vec<u128> {
        let target = &self.network.target;
        let tree = Tree::new(&next.earned);
        let mut paid = Vec::new();
        for (index, earned) in next.earned.iter().enumerate() {
            let claim = Rewards::claimCall { earned: (*earned).into(), proof: tree.proof(index) }.abi_encode();
            target.try_send(OWNER, self.rewards, claim.into()).await;
            paid.push(target.read(self.rewards, Rewards::settledOfCall { account: earned.account }).await.to());
        }
        paid
    }

    async fn set_balance(&self, wei: u64) {
        self.network.target.ask("anvil_setBalance", json!([self.rewards, U256::from(wei)])).await;
    }

    async fn certify_idle(&self, operator: usize, epoch: u32) {
        let valid_until = self.network.target.latest().await.1 + 600;
        let operator = self.controller(operator);
        self.deliver(Message::Idle(IdleExecutor {
            entryPoint: Address::ZERO,
            epoch,
            operator,
            validUntil: valid_until,
        }))
        .await;
    }

    pub fn books(&self) -> RewardsReader {
        let rpc = connect(self.network.target.chain, &self.network.target.url);
        RewardsReader {
            chain: Batcher::start(rpc.clone(), 10),
            sets: Arc::new(SetReader::new(rpc, self.network.obls, 0)),
            domain: self.domain,
            schedule: SlotSchedule { genesis_seconds: self.begin, slot_seconds: 2 },
            rewards: self.rewards,
        }
    }

    fn controller(&self, operator: usize) -> Address {
        self.network.operators[operator].controller
    }
}

fn of(next: &Certifiable, account: Address) -> [u128; 3] {
    let found = next.earned.iter().find(|earned| earned.account == account);
    found.map_or([0; 3], |earned| [earned.as_performer, earned.as_attester, earned.as_aggregator])
}

#[tokio::test(flavor = "multi_thread")]
async fn certificates_are_paid() {
    let paid = Paid::start().await;
    let target = &paid.network.target;
    let everybody = 0b1111;
    paid.certify(1_000, everybody, 3, AGGREGATOR, false).await;
    // By an operator that stands by, without the fourth, and through another contract.
    paid.certify(1_001, 0b0111, 1, Address::repeat_byte(0x82), true).await;
    paid.certify(1_002, everybody, 0, AGGREGATOR, false).await;
    assert_eq!(paid.round().await.unwrap().root.epoch, 2, "the running epoch is not in it, and those before are empty");

    target.pass(EPOCH.into()).await;
    let next = paid.round().await.unwrap();
    assert_eq!(next.root.epoch, 3);
    assert_eq!(of(&next, paid.controller(0)), [400, 4_000, 0]);
    assert_eq!(of(&next, paid.controller(1)), [0, 4_000, 10]);
    assert_eq!(of(&next, paid.controller(3)), [0, 3_000, 0]);
    assert_eq!(of(&next, AGGREGATOR), [0, 0, 30]);
    assert!(paid.round().await.is_none(), "once");

    // Two epochs at once; sums continue from the last certified ones on the chain.
    paid.certify(1_500, everybody, 1, AGGREGATOR, false).await;
    target.pass(EPOCH.into()).await;
    paid.certify(2_000, everybody, 1, AGGREGATOR, false).await;
    target.pass(EPOCH.into()).await;
    let next = paid.round().await.unwrap();
    assert_eq!(next.root.epoch, 5);
    assert_eq!(of(&next, paid.controller(0)), [600, 6_000, 0]);

    // The contract accepts the proofs from any sender, and pays each account its earnings.
    let tree = Tree::new(&next.earned);
    for (index, earned) in next.earned.iter().enumerate() {
        let balance = || async { target.ask("eth_getBalance", json!([earned.account, "latest"])).await };
        let before: U256 = serde_json::from_value(balance().await).unwrap();
        let claim = Rewards::claimCall { earned: (*earned).into(), proof: tree.proof(index) }.abi_encode();
        assert!(target.try_send(OWNER, paid.rewards, claim.clone().into()).await);
        let after: U256 = serde_json::from_value(balance().await).unwrap();
        assert_eq!(after - before, U256::from(earned.total()));
        assert!(!target.try_send(OWNER, paid.rewards, claim.into()).await, "twice");
        let forged = Earned { as_attester: earned.as_attester + 1, ..*earned };
        let forged = Rewards::claimCall { earned: forged.into(), proof: tree.proof(index) }.abi_encode();
        assert!(!target.try_send(OWNER, paid.rewards, forged.into()).await, "more than was certified");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn an_operation_earns_less_than_it_burns() {
    let paid = Paid::start().await;
    let target = &paid.network.target;
    let rates = Rewards::Rates { performer: GWEI / 2, attesters: GWEI, aggregator: GWEI / 2 };
    target.send(OWNER, paid.rewards, Rewards::setRatesCall { taskDefinitionId: 0, rates, attention: 0 }).await;
    target.pass(2 * u64::from(EPOCH)).await;
    target.ask("anvil_setNextBlockBaseFeePerGas", json!([U256::from(100)])).await;
    paid.certify(1_000, 0b1111, 3, AGGREGATOR, false).await;
    target.pass(EPOCH.into()).await;
    let next = paid.round().await.unwrap();
    assert_eq!(next.earned.iter().map(Earned::total).sum::<u128>(), 3 * 20_000 * 100);
    assert_eq!(of(&next, AGGREGATOR), [0, 0, 3 * 5_000 * 100]);
}

/// What one operation pays in all, if everybody signs.
const OPERATION_WEI: u64 = 4_110;

#[tokio::test(flavor = "multi_thread")]
async fn an_underfunded_contract_pays_the_oldest_earnings_and_owes_the_rest() {
    let paid = Paid::start().await;
    let target = &paid.network.target;
    paid.funded_round().await.unwrap();
    // These rates would apply if arrears were paid at the rates of their root's epoch.
    let rates = Rewards::Rates { performer: 0, attesters: 0, aggregator: 0 };
    target.send(OWNER, paid.rewards, Rewards::setRatesCall { taskDefinitionId: 0, rates, attention: 0 }).await;
    for slot in 1_000..1_005 {
        paid.certify(slot, 0b1111, 1, AGGREGATOR, false).await;
    }
    target.pass(EPOCH.into()).await;
    paid.set_balance(OPERATION_WEI - 1).await;
    assert_eq!(paid.funded_round().await, None);

    paid.set_balance(2 * OPERATION_WEI + 7).await;
    let part = paid.funded_round().await.unwrap();
    assert_eq!(paid.claim_all(&part).await.iter().sum::<u128>(), u128::from(2 * OPERATION_WEI));
    assert_eq!(target.ask("eth_getBalance", json!([paid.rewards, "latest"])).await, "0x7");
    let books = paid.books();
    let complete =
        books.standing().await.unwrap().complete_epoch(books.chain.rpc(), books.epochs().await.unwrap()).await.unwrap();
    assert_eq!((part.root.epoch, complete), (3, 2));

    paid.certify(1_500, 0b1111, 1, AGGREGATOR, false).await;
    target.pass(2 * u64::from(EPOCH)).await;
    paid.set_balance(4 * OPERATION_WEI).await;
    let rest = paid.funded_round().await.unwrap();
    assert_eq!((rest.root.epoch, of(&rest, paid.controller(0))), (5, [600, 6_000, 0]));
    assert_eq!(paid.claim_all(&rest).await.iter().sum::<u128>(), u128::from(6 * OPERATION_WEI));
    assert_eq!(target.ask("eth_getBalance", json!([paid.rewards, "latest"])).await, "0x0");
}

/// Two certificates in each of the epochs 3 to 6, none of them certified. The first operator is idle in 4 and 5.
async fn with_an_idle_executor() -> Paid {
    let paid = Paid::start().await;
    let target = &paid.network.target;
    let rates = Rewards::Rates { performer: FORFEITS_RATE, attesters: 0, aggregator: 0 };
    let choice = Rewards::setRatesCall { taskDefinitionId: FORFEITS_DEFINITION, rates, attention: 0 };
    target.send(OWNER, paid.rewards, choice).await;
    // The choice applies from epoch 5. In epoch 6, the operator is not idle.
    for epoch in 3..=6 {
        for slot in [1_000, 1_001] {
            paid.certify(slot, 0b1111, 1, AGGREGATOR, false).await;
            if slot == 1_000 && (4..=5).contains(&epoch) {
                paid.certify_idle(0, epoch).await;
            }
        }
        target.pass(EPOCH.into()).await;
    }
    paid
}

#[tokio::test(flavor = "multi_thread")]
async fn an_epoch_that_began_before_the_network_had_forfeits_is_paid_in_full() {
    let paid = with_an_idle_executor().await;
    let target = &paid.network.target;
    let (_, now) = target.latest().await;
    target.mine(4).await;
    let books = paid.books();
    let earned = async |forfeits_since| {
        let roots = books.roots(now, EditionStarts::since(forfeits_since)).await.unwrap();
        of(&roots.within(u128::MAX, 0).unwrap(), paid.controller(0))
    };
    let first_slot_of_epoch_5 = 4 * u64::from(EPOCH) / books.schedule.slot_seconds;
    assert_eq!(earned(first_slot_of_epoch_5 + 1).await, [800, 8_000, 0]);
    assert_eq!(earned(first_slot_of_epoch_5).await, [600, 6_000, 0]);
}

#[tokio::test(flavor = "multi_thread")]
async fn an_idle_executor_forfeits_one_epoch_if_governance_has_chosen_that() {
    let paid = with_an_idle_executor().await;
    // The first root ends between the two certificates of epoch 5. The verdict counts for both.
    paid.set_balance(4 * OPERATION_WEI + (OPERATION_WEI - 1_100)).await;
    let part = paid.funded_round().await.unwrap();
    assert_eq!((of(&part, paid.controller(0)), of(&part, paid.controller(1))), ([400, 4_000, 0], [0, 5_000, 0]));
    paid.set_balance(GWEI).await;
    let all = paid.funded_round().await.unwrap();
    assert_eq!((of(&all, paid.controller(0)), of(&all, paid.controller(1))), ([600, 6_000, 0], [0, 8_000, 0]));
}
