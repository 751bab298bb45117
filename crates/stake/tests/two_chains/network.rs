//! A staked network: EigenLayer's stand-ins and the AVS on L1, OBLS and its power source on the target chain.

use std::sync::Arc;

use alloy::primitives::aliases::{U88, U96};
use alloy::primitives::{Address, B256, Bytes, U256};
use alloy::sol_types::SolValue;
use ditto_chain::bindings::obls::OBLS;
use ditto_chain::{Rpc, SetReader};
use ditto_protocol::bls::{Purpose, SecretKey, possession_digest};
use ditto_protocol::operators::OperatorSet;
use ditto_stake::bindings::governance::AvsGovernance;
use ditto_stake::bindings::handler::InternalTaskHandler;
use ditto_stake::bindings::powers::StakePowers;
use ditto_stake::bindings::slasher::Slasher;
use ditto_stake::{
    Backing, Certified, ChainState, Domain, L1State, Message, ReadError, RemoteMessages, Round, Vote, add_barred,
    finalized_at, jailable_keys, read_registered,
};

use crate::node::{Node, connect};

pub const OWNER: Address = Address::repeat_byte(0xee);
pub const JUDGE: Address = Address::repeat_byte(0x1d);
/// Seconds for which a set settles.
const SETTLES: u64 = 600;
/// Blocks for which EigenLayer lets a new slasher wait.
pub const SLASHER_WAITS: u32 = 12;
const WHOLE: u64 = 1_000_000_000_000_000_000;
const GWEI: u64 = 1_000_000_000;

pub mod eigenlayer {
    macro_rules! bind {
        ($($module:ident $name:ident $file:literal),*) => {$(
            pub mod $module {
                #![allow(clippy::too_many_arguments)]
                alloy::sol!(#[sol(rpc)] $name, $file);
            }
        )*};
    }
    bind!(
        allocations DevnetAllocationManager "../../abi/DevnetAllocationManager.json",
        delegation DevnetDelegationManager "../../abi/DevnetDelegationManager.json",
        coordinator DevnetRewardsCoordinator "../../abi/DevnetRewardsCoordinator.json",
        directory DevnetAVSDirectory "../../abi/DevnetAVSDirectory.json",
        strategy DevnetStrategy "../../abi/DevnetStrategy.json",
        token DemoToken "../../abi/DemoToken.json"
    );
}
use eigenlayer::allocations::DevnetAllocationManager as Allocations;
use eigenlayer::delegation::DevnetDelegationManager as Delegation;

/// An operator, with other addresses on the two chains, as a Safe may have.
pub struct Operator {
    pub secret: SecretKey,
    /// On L1.
    pub account: Address,
    /// On the target chain.
    pub controller: Address,
    pub l1: Arc<Rpc>,
    pub target: Arc<Rpc>,
}

pub struct Network {
    pub l1: Node,
    pub target: Node,
    pub governance: Address,
    pub handler: Address,
    pub obls: Address,
    /// OBLS on L1.
    pub keys: Address,
    pub allocations: Address,
    delegation: Address,
    pub strategy: Address,
    pub operators: Vec<Operator>,
}

impl Network {
    /// Four operators with 100 ether each; the first set was made by hand, with other powers.
    pub async fn start() -> Self {
        let (l1, target) = futures::join!(Node::start(31_336), Node::start(31_337));
        for node in [&l1, &target] {
            node.fund(OWNER).await;
        }
        let delegation = l1.create(OWNER, &Delegation::BYTECODE, (10u32,).abi_encode_params()).await;
        let arguments = (delegation, 10u32, SLASHER_WAITS).abi_encode_params();
        let allocations = l1.create(OWNER, &Allocations::BYTECODE, arguments).await;
        l1.send(OWNER, delegation, Delegation::setAllocationManagerCall { allocationManager_: allocations }).await;
        let directory = &eigenlayer::directory::DevnetAVSDirectory::BYTECODE;
        let directory = l1.create(OWNER, directory, (delegation,).abi_encode_params()).await;
        let token = &eigenlayer::token::DemoToken::BYTECODE;
        let token = l1.create(OWNER, token, ("Staked Ether", "STE").abi_encode_params()).await;
        let strategy = &eigenlayer::strategy::DevnetStrategy::BYTECODE;
        let strategy = l1.create(OWNER, strategy, (token,).abi_encode_params()).await;
        let keys = l1.create(OWNER, &OBLS::BYTECODE, (OWNER, 600u64).abi_encode_params()).await;
        let terms = (U96::from(GWEI), U96::from(1_000 * GWEI), 16u16, 5_000u16, true);
        let arguments =
            (OWNER, allocations, delegation, directory, keys, "ipfs://ditto", Address::ZERO, terms, WHOLE / 5);
        let governance = l1.create(OWNER, &AvsGovernance::BYTECODE, arguments.abi_encode_params()).await;
        l1.send(OWNER, governance, AvsGovernance::setWeightCall { strategy, perToken: U88::from(GWEI) }).await;
        l1.send(OWNER, governance, AvsGovernance::proposeSlasherCall { slasher_: JUDGE }).await;
        l1.mine(u64::from(SLASHER_WAITS)).await;

        let obls = target.create(OWNER, &OBLS::BYTECODE, (OWNER, 600u64).abi_encode_params()).await;
        target.send(OWNER, obls, OBLS::setPowerSourceCall { powerSource_: OWNER }).await;
        target.send(OWNER, obls, OBLS::setSettleSecondsCall { settleSeconds_: 0 }).await;
        let handler = target.create(OWNER, &InternalTaskHandler::BYTECODE, (obls, OWNER).abi_encode_params()).await;

        let operators = Vec::new();
        let mut network =
            Self { l1, target, governance, handler, obls, keys, allocations, delegation, strategy, operators };
        for seed in 1..=4 {
            network.join(seed, 100).await;
        }
        let controllers = network.operators.iter().map(|operator| operator.controller).collect();
        let powers = vec![U96::from(1); 4];
        network.target.send(OWNER, obls, OBLS::setVotingPowerCall { controllers, powers }).await;
        network.target.send(OWNER, obls, OBLS::commitSetCall {}).await;
        network.settle().await;
        // From here on, no key can assign power.
        network.target.send(OWNER, obls, OBLS::setPowerSourceCall { powerSource_: handler }).await;
        network.target.send(OWNER, obls, OBLS::setSettleSecondsCall { settleSeconds_: SETTLES }).await;
        network
    }

    /// On L1, power follows stake directly, and the members of the set there act together.
    pub async fn unite_on_l1(&self, center: Address, genesis: u64) {
        let (l1, keys) = (&self.l1, self.keys);
        let powers = l1.create(OWNER, &StakePowers::BYTECODE, (keys, self.governance).abi_encode_params()).await;
        l1.send(OWNER, keys, OBLS::setPowerSourceCall { powerSource_: powers }).await;
        l1.send(OWNER, keys, OBLS::setSettleSecondsCall { settleSeconds_: 1 }).await;
        let targets = vec![(self.target.chain, center, genesis, 2u32)];
        let arguments = (self.governance, keys, targets, WHOLE / 10, WHOLE / 100).abi_encode_params();
        let slasher_ = l1.create(OWNER, &Slasher::BYTECODE, arguments).await;
        l1.send(OWNER, self.governance, AvsGovernance::proposeSlasherCall { slasher_ }).await;
        l1.mine(u64::from(SLASHER_WAITS)).await;
    }

    /// The message that these operators certify for L1, each from its own computation.
    pub async fn certify_on_l1(&self, asked: Vec<(usize, RemoteMessages)>) -> Certified {
        let (hash, _) = self.target.latest().await;
        let members = SetReader::new(self.target.rpc.clone(), self.obls, 0).set(1, hash).await.unwrap();
        let mut rounds = Vec::new();
        let mut votes = Vec::new();
        for (operator, elsewhere) in asked {
            let mut round = Round::new(members.clone(), vec![], &self.domain()).and(elsewhere);
            votes.extend(round.sign(&self.operators[operator].secret).iter().map(|vote| vote.to_bytes(0)));
            rounds.push(round);
        }
        let mut certified = Vec::new();
        for round in &mut rounds {
            for vote in &votes {
                round.count(&Vote::from_bytes(vote).unwrap()).expect("all operators compute the same messages");
            }
            certified = round.certified();
        }
        assert_eq!(certified.len(), 1, "a quorum");
        certified.remove(0)
    }

    pub async fn send_on_l1(&self, certified: &Certified) -> bool {
        self.l1.try_send(OWNER, certified.domain.handler, certified.call()).await
    }

    /// Registers an operator on both chains, with its stake in ether.
    pub async fn join(&mut self, seed: u8, ether: u64) {
        let secret = SecretKey::derive(&[seed; 32]).unwrap();
        let (account, controller) = (Address::repeat_byte(seed), Address::repeat_byte(0xd0 - seed));
        for (node, obls, address) in [(&self.l1, self.keys, account), (&self.target, self.obls, controller)] {
            node.fund(address).await;
            let key = secret.public();
            let digest = possession_digest(address, node.chain, obls, &key);
            let point = secret.sign(&digest.0, Purpose::Possession).to_eip2537();
            let call = OBLS::registerCall {
                key: key.to_eip2537().to_vec().into(),
                possession: std::array::from_fn(|word| B256::from_slice(&point[word * 32..(word + 1) * 32])),
                signer: Address::repeat_byte(0x80 + seed),
            };
            node.send(address, obls, call).await;
        }
        let call = Delegation::registerAsOperatorCall { _0: Address::ZERO, allocationDelay: 0, _2: String::new() };
        self.l1.send(account, self.delegation, call).await;
        self.stake(account, ether).await;
        let all = Allocations::AllocateParams {
            operatorSet: Allocations::OperatorSet { avs: self.governance, id: 0 },
            strategies: vec![self.strategy],
            newMagnitudes: vec![WHOLE],
        };
        let call = Allocations::modifyAllocationsCall { operator: account, params: vec![all] };
        self.l1.send(account, self.allocations, call).await;
        let params = Allocations::RegisterParams { avs: self.governance, operatorSetIds: vec![0], data: Bytes::new() };
        let call = Allocations::registerForOperatorSetsCall { operator: account, params };
        self.l1.send(account, self.allocations, call).await;
        let (l1, target) = (connect(self.l1.chain, &self.l1.url), connect(self.target.chain, &self.target.url));
        self.operators.push(Operator { secret, account, controller, l1, target });
    }

    /// Sets an operator's stake.
    pub async fn stake(&self, operator: Address, ether: u64) {
        let shares = U256::from(ether) * U256::from(WHOLE);
        let call = Delegation::setSharesCall { operator, strategy: self.strategy, shares };
        self.l1.send(OWNER, self.delegation, call).await;
    }

    /// An operator's stake, in ether.
    pub async fn stake_of(&self, operator: Address) -> u64 {
        let call = Delegation::getOperatorsSharesCall { operators: vec![operator], strategies: vec![self.strategy] };
        (self.l1.read(self.delegation, call).await[0][0] / U256::from(WHOLE)).to()
    }

    /// An operator's index in the first set.
    pub async fn member(&self, operator: usize) -> u16 {
        let members = self.target.read(self.obls, OBLS::membersOfCall { setId: 1 }).await;
        let controller = self.operators[operator].controller;
        members.iter().position(|member| member.controller == controller).unwrap().try_into().unwrap()
    }

    /// Takes a tenth of an operator's stake, and bars it.
    pub async fn slash(&self, operator: Address) {
        self.l1.fund(JUDGE).await;
        let (_, time) = self.l1.latest().await;
        let evidence = "two verdicts".into();
        let slash = AvsGovernance::slashProvenCall { operator, time, wad: WHOLE / 10, evidence, challenger: JUDGE };
        self.l1.send(JUDGE, self.governance, slash).await;
    }

    /// Appoints the handler again, so that it is under notice for seven days.
    pub async fn reappoint_handler(&self) {
        for source in [OWNER, self.handler] {
            self.target.send(OWNER, self.obls, OBLS::setPowerSourceCall { powerSource_: source }).await;
        }
    }

    pub async fn is_jailed(&self, operator: usize) -> bool {
        let controller = self.operators[operator].controller;
        self.target.read(self.obls, OBLS::operatorOfCall { controller }).await.jailed
    }

    pub async fn leave(&self, operator: Address) {
        let params = Allocations::DeregisterParams { operator, avs: self.governance, operatorSetIds: vec![0] };
        self.l1.send(operator, self.allocations, Allocations::deregisterFromOperatorSetsCall { params }).await;
    }

    /// Lets the last set settle. Its election seed is the hash of the second block after it.
    pub async fn settle(&self) {
        self.target.pass(SETTLES).await;
        self.target.mine(2).await;
    }

    /// Lets L1 finalize everything that happened, and returns the next round's time.
    pub async fn finalize(&self) -> u64 {
        // New stake counts from its second block.
        self.l1.mine(1).await;
        let (_, now) = self.l1.latest().await;
        self.l1.pass(12).await;
        self.l1.mine(4).await;
        now
    }

    /// One operator's result, computed over its own connections: the set in force, and the messages.
    pub async fn plan_of(&self, operator: &Operator, time: u64) -> Result<(Arc<OperatorSet>, Vec<Message>), ReadError> {
        let (hash, timestamp) = self.target.latest().await;
        let block = finalized_at(&operator.l1, time).await?;
        let mut l1: L1State = read_registered(&operator.l1, self.governance, block).await?;
        let keys = jailable_keys(&operator.target, self.handler, hash).await?;
        add_barred(&mut l1, &operator.l1, self.governance, keys).await?;
        let chain = ChainState::read(&operator.target, self.handler, &l1, hash, timestamp).await?;
        let set = SetReader::new(operator.target.clone(), self.obls, 0).set(chain.in_force, hash).await?;
        let backing = Backing::read(&operator.target, self.obls, &chain, hash, timestamp + 600).await?;
        Ok((set, backing.plan(&backing.at_risk(&operator.l1, self.governance, &l1).await?)))
    }

    pub fn domain(&self) -> Domain {
        Domain { chain_id: self.target.chain, handler: self.handler }
    }

    /// A round in which these operators take part independently: they only exchange votes. The last one sends the
    /// certified messages. Returns their number.
    pub async fn round(&self, participants: &[usize]) -> usize {
        let time = self.finalize().await;
        let mut rounds = Vec::new();
        let mut votes = Vec::new();
        for participant in participants {
            let operator = &self.operators[*participant];
            let (set, messages) = self.plan_of(operator, time).await.unwrap();
            let mut round = Round::new(set, messages, &self.domain());
            votes.extend(round.sign(&operator.secret).iter().map(|vote| vote.to_bytes(0)));
            rounds.push(round);
        }
        let mut calls = Vec::new();
        for round in &mut rounds {
            for vote in &votes {
                round.count(&Vote::from_bytes(vote).unwrap()).expect("all operators compute the same messages");
            }
            calls = round.certified();
            assert!(round.is_over(), "a quorum");
        }
        for certified in &calls {
            let target = &self.target;
            let is_done = || async {
                certified.message.is_done(&target.rpc, &self.domain(), target.latest().await.0).await.unwrap()
            };
            assert!(!is_done().await, "not sent yet");
            assert!(target.try_send(OWNER, self.handler, certified.call()).await, "refused: {certified:?}");
            assert!(is_done().await, "sent: {certified:?}");
        }
        calls.len()
    }

    /// The powers in the last set, in ether, by the operators' order; 0 for others.
    pub async fn powers(&self) -> Vec<u64> {
        let set = self.target.read(self.obls, OBLS::currentSetIdCall {}).await;
        let members = self.target.read(self.obls, OBLS::membersOfCall { setId: set }).await;
        let power = |operator: &Operator| {
            let member = members.iter().find(|member| member.controller == operator.controller);
            member.map_or(0, |member| member.power.to::<u64>() / GWEI)
        };
        self.operators.iter().map(power).collect()
    }
}
