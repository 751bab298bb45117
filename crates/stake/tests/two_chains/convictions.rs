//! An operator is proven to have contradicted itself. It is jailed on the target chain, and then slashed on L1.

use alloy::primitives::aliases::U96;
use alloy::primitives::{Address, B256, Bytes, U256, bytes, keccak256};
use alloy::sol_types::{SolCall, SolEvent, SolValue};
use ditto_chain::bindings::attestation_center::AttestationCenter;
use ditto_chain::bindings::hook::DittoHook;
use ditto_chain::bindings::validator_module::DittoValidatorModule;
use ditto_chain::{Batcher, SetReader};
use ditto_protocol::bls::{Purpose, SecretKey};
use ditto_protocol::clock::SlotSchedule;
use ditto_protocol::consent::SigningDomain;
use ditto_stake::bindings::challenges::ChallengeManager::{self, Proposal, SignedVote, UserOpConsent};
use ditto_stake::bindings::governance::AvsGovernance;
use ditto_stake::bindings::handler::InternalTaskHandler::setChallengesCall;
use ditto_stake::bindings::slasher::Slasher::oblsCall;
use ditto_stake::convictions::{Conviction, L1Contracts, Step, convictions, message_id};
use ditto_stake::proofs::{ProofReader, VerifiedFault};
use ditto_stake::{ChainState, LateJailings, Message, RemoteMessages, finalized_at, read_registered};
use serde_json::json;

use crate::network::{Network, OWNER};

/// Seconds for which governance can refuse a conviction.
const REFUSABLE: u64 = 1_000;
/// Earlier ones are too old for the new contract.
const SLOT: u64 = 100;
const GUILTY: usize = 2;

struct Fixture {
    network: Network,
    center: Address,
    manager: Address,
    proofs: ProofReader,
}

impl Fixture {
    async fn start() -> Self {
        let network = Network::start().await;
        let target = &network.target;
        let manager = target.next_address(OWNER, 4).await;
        target.send(OWNER, network.handler, setChallengesCall { challenges_: manager }).await;
        futures::join!(target.pass(18 * 86_400), network.l1.pass(18 * 86_400));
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
        assert_eq!(target.create(OWNER, &ChallengeManager::BYTECODE, arguments).await, manager);

        network.unite_on_l1(center, now).await;
        target.pass(2 * SLOT).await;
        let proofs = ProofReader {
            chain: Batcher::start(target.rpc.clone(), 10),
            obls: network.obls,
            domain: SigningDomain { chain_id: target.chain, attestation_center: center, entry_point },
            schedule: SlotSchedule { genesis_seconds: now, slot_seconds: 2 },
        };
        Self { network, center, manager, proofs }
    }

    /// A vote that approves this operation for the occurrence 5.
    async fn vote(&self, secret: &SecretKey, operation: u8) -> SignedVote {
        let proposal = Proposal {
            slot: SLOT,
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

    /// A challenge of the guilty operator, with two votes of `signer` for these operations.
    async fn challenge(&self, signer: usize, operations: [u8; 2]) -> ChallengeManager::challengeVotesCall {
        let secret = &self.network.operators[signer].secret;
        let (first, second) = (self.vote(secret, operations[0]).await, self.vote(secret, operations[1]).await);
        ChallengeManager::challengeVotesCall { setId: 1, member: self.network.member(GUILTY).await, first, second }
    }

    /// Convicts the guilty operator, and verifies the conviction as operators do.
    async fn convict(&self) -> (Conviction, VerifiedFault) {
        let target = &self.network.target;
        target.send(OWNER, self.manager, self.challenge(GUILTY, [1, 2]).await).await;
        assert!(self.network.is_jailed(GUILTY).await);
        let (_, conviction) =
            convictions(&target.rpc, self.manager, 1, target.latest().await.0).await.unwrap().remove(0);
        let fault = self.verify(self.manager, &conviction).await.unwrap();
        (conviction, fault)
    }

    async fn verify(&self, manager: Address, conviction: &Conviction) -> Option<VerifiedFault> {
        let target = &self.network.target;
        target.pass(10).await;
        target.mine(4).await;
        target.pass(10).await;
        self.proofs.verify(manager, 1, conviction, target.latest().await.0).await.unwrap()
    }

    async fn l1(&self) -> L1Contracts {
        let l1 = &self.network.l1.rpc;
        let block = finalized_at(l1, self.network.finalize().await).await.unwrap();
        L1Contracts::find(l1, self.network.governance, block).await.unwrap().unwrap()
    }

    async fn step(&self, conviction: &Conviction, fault: &VerifiedFault) -> Step {
        let id = message_id(self.network.target.chain, self.manager, 1);
        self.l1().await.step(&self.network.l1.rpc, id, conviction, fault.clone()).await.unwrap()
    }

    /// Has the other operators certify and deliver a step.
    async fn deliver(&self, step: Step) {
        let (network, l1) = (&self.network, &self.network.l1);
        let Step::Sign(call) = step else { panic!("{step:?}") };
        assert!(network.send_on_l1(&self.l1().await.sync(&l1.rpc).await.unwrap().unwrap()).await);
        l1.pass(2).await;
        let contracts = self.l1().await;
        let set = contracts.set_in_force(&l1.rpc).await.unwrap().unwrap();
        let members = SetReader::new(l1.rpc.clone(), contracts.obls, 0).set(set, l1.latest().await.0).await.unwrap();
        let remote =
            RemoteMessages { domain: contracts.domain, set: members, messages: vec![Message::OnL1 { call, set }] };
        let certified = network.certify_on_l1([0, 1, 3].map(|operator| (operator, remote.clone())).into()).await;
        assert!(network.send_on_l1(&certified).await);
        assert!(!network.send_on_l1(&certified).await, "once");
    }

    async fn assert_slashed_to(&self, ether: u64) {
        let guilty = self.network.operators[GUILTY].account;
        assert_eq!(self.network.stake_of(guilty).await, ether);
        let barred = self.network.l1.read(self.network.governance, AvsGovernance::barredCall {}).await;
        assert_eq!(barred.iter().map(|stake| stake.operator).collect::<Vec<_>>(), [guilty]);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_relayed_proof_slashes_without_a_quorum() {
    let fixture = Fixture::start().await;
    let network = &fixture.network;
    let (conviction, fault) = fixture.convict().await;
    assert_eq!(fixture.step(&conviction, &fault).await, Step::Wait, "L1's clock is behind");
    network.l1.pass(2_000).await;
    let Step::Send(proof) = fixture.step(&conviction, &fault).await else { panic!("no proof") };
    assert!(network.send_on_l1(&proof).await);
    fixture.assert_slashed_to(90).await;
    assert_eq!(fixture.step(&conviction, &fault).await, Step::Done);

    network.l1.mine(10).await;
    assert!(network.send_on_l1(&fixture.l1().await.clearing(&network.l1.rpc).await.unwrap().unwrap()).await);
    assert_eq!(fixture.l1().await.clearing(&network.l1.rpc).await.unwrap(), None);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_quorum_takes_at_most_the_cap() {
    let fixture = Fixture::start().await;
    let (conviction, _) = fixture.convict().await;
    fixture.deliver(fixture.step(&conviction, &VerifiedFault::Disagreement).await).await;
    assert_eq!(fixture.network.stake_of(fixture.network.operators[GUILTY].account).await, 99);
}

/// Governance can name any contract as the slasher.
#[tokio::test(flavor = "multi_thread")]
async fn a_slasher_without_a_cap_is_asked_for_nothing() {
    let fixture = Fixture::start().await;
    let (conviction, fault) = fixture.convict().await;
    let contracts = fixture.l1().await;
    // Answers `obls()`, and reverts for any other call.
    let code = [
        &bytes!("5f3560e01c63")[..],
        &oblsCall::SELECTOR,
        &bytes!("146011575f5ffd5b73"),
        contracts.obls.as_slice(),
        &bytes!("5f5260205ff3"),
    ];
    fixture.network.l1.ask("anvil_setCode", json!([contracts.domain.handler, Bytes::from(code.concat())])).await;
    fixture.network.l1.pass(2_000).await;
    assert_eq!(fixture.step(&conviction, &fault).await, Step::Wait, "a later slasher may take the proof");
    assert_eq!(fixture.step(&conviction, &VerifiedFault::Disagreement).await, Step::Done);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_manager_that_checks_nothing_is_not_believed() {
    let fixture = Fixture::start().await;
    let (network, target) = (&fixture.network, &fixture.network.target);
    let (real, _) = fixture.convict().await;
    // Emits `Convicted(1)` for any call.
    let code =
        Bytes::from([&[0x60, 1, 0x7f], &ChallengeManager::Convicted::SIGNATURE_HASH[..], &[0x5f, 0x5f, 0xa2]].concat());
    let manager = Address::repeat_byte(0xba);
    target.ask("anvil_setCode", json!([manager, code])).await;
    let verify = async |data: Vec<u8>, accused: usize| {
        assert!(target.try_send(OWNER, manager, data.into()).await);
        let key = keccak256(network.operators[accused].secret.public().to_eip2537());
        let conviction = Conviction { keyHash: key, convictedAt: target.latest().await.1, ..real.clone() };
        fixture.verify(manager, &conviction).await
    };
    let valid = fixture.challenge(GUILTY, [1, 2]).await;
    assert!(verify([vec![7; 101], valid.abi_encode()].concat(), GUILTY).await.is_some(), "through a Safe");
    assert_eq!(verify(valid.abi_encode(), 0).await, None, "a proof against another operator");
    assert_eq!(verify(vec![], GUILTY).await, None, "no proof");
    assert_eq!(verify(fixture.challenge(GUILTY, [1, 1]).await.abi_encode(), GUILTY).await, None, "no conflict");
    assert_eq!(verify(fixture.challenge(0, [1, 2]).await.abi_encode(), GUILTY).await, None, "forged votes");

    for (signers, expected) in [(&[0, 1, 3][..], Some(VerifiedFault::Disagreement)), (&[0, 1], None)] {
        let (mut bitmap, mut sum) = (0u8, Bytes::from(vec![0; 128]));
        for signer in signers {
            bitmap |= 1 << network.member(*signer).await;
            let signature = fixture.vote(&network.operators[*signer].secret, 2).await.signature.concat();
            // The precompile that adds points of G1.
            let add =
                json!({ "to": Address::with_last_byte(0x0b), "data": Bytes::from([&sum[..], &signature].concat()) });
            sum = serde_json::from_value(target.ask("eth_call", json!([add, "latest"])).await).unwrap();
        }
        let signature = <[B256; 4]>::abi_decode(&sum).unwrap();
        let certificate = ChallengeManager::Certificate { signers: vec![bitmap].into(), signature };
        let SignedVote { proposal, approved, rejected, index, .. } = valid.second.clone();
        let quorum = ChallengeManager::CertifiedVote { proposal, approved, rejected, index, certificate };
        let dissent = ChallengeManager::challengeDissentCall {
            setId: 1,
            member: valid.member,
            vote: valid.first.clone(),
            quorum,
        };
        assert_eq!(verify(dissent.abi_encode(), GUILTY).await, expected);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_conviction_under_notice_jails_once_the_notice_ends() {
    let fixture = Fixture::start().await;
    let (network, target) = (&fixture.network, &fixture.network.target);
    let block = finalized_at(&network.l1.rpc, network.finalize().await).await.unwrap();
    let l1 = read_registered(&network.l1.rpc, network.governance, block).await.unwrap();
    let jailings = LateJailings::default();
    let due = async || {
        let (hash, timestamp) = target.latest().await;
        let chain = ChainState::read(&target.rpc, network.handler, &l1, hash, timestamp).await.unwrap();
        jailings.due(&target.rpc, network.domain(), network.obls, &chain, (hash, timestamp)).await.unwrap()
    };
    network.reappoint_handler().await;
    target.send(OWNER, fixture.manager, fixture.challenge(GUILTY, [1, 2]).await).await;
    assert!(!network.is_jailed(GUILTY).await && due().await.is_empty());

    target.pass(7 * 86_400).await;
    let [jailing] = &due().await[..] else { panic!("one operator is convicted") };
    let is_done =
        async || jailing.message.is_done(&target.rpc, &jailing.domain, target.latest().await.0).await.unwrap();
    assert!(!is_done().await);
    assert!(target.try_send(OWNER, jailing.domain.handler, jailing.call()).await);
    assert!(network.is_jailed(GUILTY).await && is_done().await && due().await.is_empty());
}
