//! An operator is proven to have contradicted itself. It is jailed on the target chain, and then slashed on L1.

use alloy::primitives::aliases::U96;
use alloy::primitives::{Address, B256, U256};
use alloy::sol_types::SolValue;
use ditto_chain::SetReader;
use ditto_chain::bindings::attestation_center::AttestationCenter;
use ditto_chain::bindings::hook::DittoHook;
use ditto_chain::bindings::obls::OBLS;
use ditto_chain::bindings::validator_module::DittoValidatorModule;
use ditto_protocol::bls::{Purpose, SecretKey};
use ditto_stake::bindings::challenges::ChallengeManager::{self, Proposal, SignedVote, UserOpConsent};
use ditto_stake::bindings::governance::AvsGovernance;
use ditto_stake::bindings::handler::InternalTaskHandler::setChallengesCall;
use ditto_stake::convictions::{L1Contracts, Progress, challenges, convictions, message_id};
use ditto_stake::{Certified, Message, RemoteMessages, finalized_at};

use crate::network::{Network, OWNER};

/// Seconds for which governance can refuse a conviction.
const REFUSABLE: u64 = 1_000;
const GUILTY: usize = 2;

struct Fixture {
    network: Network,
    center: Address,
    manager: Address,
}

impl Fixture {
    async fn start() -> Self {
        let network = Network::start().await;
        let target = &network.target;
        // Hook, module and AttestationCenter refer to each other.
        let entry_point = Address::repeat_byte(0xe4);
        let hook = target.next_address(OWNER, 0).await;
        let (module, center) = (target.next_address(OWNER, 1).await, target.next_address(OWNER, 2).await);
        target.create(OWNER, &DittoHook::BYTECODE, (entry_point, center, module).abi_encode_params()).await;
        target.create(OWNER, &DittoValidatorModule::BYTECODE, (hook,).abi_encode_params()).await;
        let (_, now) = target.latest().await;
        let arguments = (OWNER, network.obls, hook, entry_point, now, 2u32, 3u32).abi_encode_params();
        assert_eq!(target.create(OWNER, &AttestationCenter::BYTECODE, arguments).await, center);
        let wad = 100_000_000_000_000_000u64;
        let arguments = (OWNER, center, network.handler, 10_000u64, REFUSABLE, wad, U96::ZERO).abi_encode_params();
        let manager = target.create(OWNER, &ChallengeManager::BYTECODE, arguments).await;
        target.send(OWNER, network.handler, setChallengesCall { challenges_: manager }).await;

        network.unite_on_l1().await;
        Self { network, center, manager }
    }

    /// A vote that approves this operation for the occurrence 5.
    async fn vote(&self, secret: &SecretKey, operation: u8) -> SignedVote {
        let proposal = Proposal {
            // Earlier ones are too old for the new contract.
            slot: 100,
            setId: 1,
            taskDefinitionId: 0,
            performer: Address::ZERO,
            aggregator: Address::ZERO,
            pins: B256::ZERO,
            tasks: B256::repeat_byte(operation),
            targetChainId: U256::from(self.network.target.chain),
        };
        let consent = UserOpConsent {
            userOpHash: B256::repeat_byte(operation),
            smartAccount: Address::ZERO,
            sessionKey: Address::ZERO,
            sessionNonce: U256::from(5),
            validAfter: Default::default(),
            validUntil: Default::default(),
            targetChainId: U256::from(self.network.target.chain),
        };
        // The digest to sign comes from the contract that verifies it.
        let same = AttestationCenter::Proposal::abi_decode(&proposal.abi_encode()).unwrap();
        let call = AttestationCenter::proposalDigestCall { proposal: same };
        let proposal_digest = self.network.target.read(self.center, call).await;
        let approved = vec![AttestationCenter::UserOpConsent::abi_decode(&consent.abi_encode()).unwrap()];
        let call = AttestationCenter::verdictDigestCall { proposal: proposal_digest, approved, rejected: vec![] };
        let digest = self.network.target.read(self.center, call).await;
        let point = secret.sign(&digest.0, Purpose::Vote).to_eip2537();
        let signature = std::array::from_fn(|word| B256::from_slice(&point[word * 32..(word + 1) * 32]));
        SignedVote { proposal, approved: vec![consent], rejected: vec![], index: 0, signature }
    }

    /// The messages that one operator computes for L1, over its own connections.
    async fn asked_of_l1(&self, operator: usize, time: u64) -> (Option<RemoteMessages>, Option<Certified>) {
        let operator = &self.network.operators[operator];
        let (l1, target) = (&operator.l1, &operator.target);
        let (hash, _) = self.network.target.latest().await;
        let block = finalized_at(l1, time).await.unwrap();
        let manager = challenges(target, self.network.handler, hash).await.unwrap().unwrap();
        let all = convictions(target, manager, 1, hash).await.unwrap();
        let [(1, conviction)] = &all[..] else { panic!("{all:?}") };
        if Progress::of(conviction, self.network.target.latest().await.1) != Progress::Final {
            return (None, None);
        }
        let court = L1Contracts::find(l1, self.network.governance, block).await.unwrap().unwrap();
        let id = message_id(target.chain(), manager, 1);
        if court.is_delivered(l1, id).await.unwrap() {
            return (None, None);
        }
        let call = court.slashing(l1, id, conviction).await.unwrap().unwrap();
        let sync = court.sync(l1).await.unwrap();
        let Some(set) = court.set_in_force(l1).await.unwrap() else { return (None, sync) };
        let members = SetReader::new(l1.clone(), court.obls, 0).set(set, block.hash).await.unwrap();
        let messages = vec![Message::OnL1 { call, set }];
        (Some(RemoteMessages { domain: court.domain, set: members, messages }), sync)
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn an_equivocating_operator_is_jailed_at_once_and_slashed_on_l1() {
    let fixture = Fixture::start().await;
    let (network, guilty) = (&fixture.network, &fixture.network.operators[GUILTY]);
    let votes = [fixture.vote(&guilty.secret, 1).await, fixture.vote(&guilty.secret, 2).await];
    let challenge = |member, [first, second]: [SignedVote; 2]| ChallengeManager::challengeVotesCall {
        setId: 1,
        member,
        first,
        second,
    };
    let index = network.member(GUILTY).await;
    network.target.send(OWNER, fixture.manager, challenge(index, votes)).await;
    let call = OBLS::operatorOfCall { controller: guilty.controller };
    assert!(network.target.read(network.obls, call).await.jailed);

    let time = network.finalize().await;
    assert!(fixture.asked_of_l1(0, time).await.0.is_none(), "governance can refuse it");
    network.target.pass(REFUSABLE).await;
    // L1's members have no power yet.
    let (None, Some(sync)) = fixture.asked_of_l1(0, time).await else { panic!("L1 has a set") };
    assert!(network.send_on_l1(&sync).await);
    network.l1.pass(2).await;
    let time = network.finalize().await;

    let mut asked = Vec::new();
    for operator in [0, 1, 3] {
        let (elsewhere, sync) = fixture.asked_of_l1(operator, time).await;
        assert!(sync.is_none(), "the powers are new");
        asked.push((operator, elsewhere.unwrap()));
    }
    let certified = &network.certify_on_l1(asked).await;
    assert!(network.send_on_l1(certified).await);
    assert!(!network.send_on_l1(certified).await, "once");
    assert_eq!(network.stake_of(guilty.account).await, 90);
    let barred = network.l1.read(network.governance, AvsGovernance::barredCall {}).await;
    assert_eq!(barred.iter().map(|stake| stake.operator).collect::<Vec<_>>(), [guilty.account]);
    let time = network.finalize().await;
    assert!(fixture.asked_of_l1(0, time).await.0.is_none(), "it is done");
}
