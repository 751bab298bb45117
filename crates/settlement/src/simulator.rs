//! A simulated batch with its attesters, for tests: real votes go through screening and verification, from the
//! first vote to the last certificate. Attesters answer requests like an honest operator, or misbehave.
#![allow(clippy::unwrap_used)]
use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use ditto_daemon::stage::{Pipeline, StageConfig};
use ditto_fixtures::ManualClock;
use ditto_p2p::admission::AcceptedSets;
use ditto_p2p::{NullTransport, PeerId};
use ditto_protocol::bls::{Purpose, Signature, SignatureSum};
use ditto_protocol::clock::SlotClock;
use ditto_protocol::committee::Electorate;
use ditto_protocol::operators::OperatorSet;
use ditto_protocol::quorum::{QuorumRule, TaskRule};
use ditto_protocol::verdict::VerdictVector;
use ditto_protocol::wire::{Split, Vote};

use crate::ask::signed;
use crate::bans::Bans;
use crate::batch::Batch;
use crate::collect::Screening;
use crate::config::{CollectionConfig, EvidenceConfig, VerificationConfig};
use crate::evidence::Store;
use crate::governance::Governance;
use crate::testing::*;
use crate::verify::{Job, SharedVotePool, Verified, Verify, VerifyOutput};
use crate::votes::{RequestedParts, SplitRequest, VoteOrigin, VoteRejection};

/// How an attester behaves.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Behaviour {
    /// Votes its verdicts, and repeats them in parts on request.
    Honest,
    /// Votes, and then never answers a request.
    Deserter,
    /// Votes, and answers requests with signatures of other content.
    Forger,
    /// Its first signature is already invalid.
    Bad,
    /// Its first signature is invalid, by an error that cancels with that of an attester with the other sign.
    Shifted(bool),
}

/// Honest attesters with these verdicts.
pub fn honest(stated: &[&[u8]]) -> Vec<(Behaviour, Vec<u8>)> {
    stated.iter().map(|bytes| (Behaviour::Honest, bytes.to_vec())).collect()
}

pub struct Simulation {
    pub batch: Arc<Batch>,
    pub set: Arc<OperatorSet>,
    pub screening: Screening,
    pub electorate: Arc<Electorate>,
    pub verify: Verify,
    pub stated: Vec<(Behaviour, Vec<u8>)>,
    pub certificates: Vec<Verified>,
    pub requests: Vec<SplitRequest>,
    pub refused: Vec<VoteRejection>,
    /// The attesters that have judged the batch, and answer requests about it.
    pub judged: BTreeSet<usize>,
    /// The aggregator cannot be reached: all votes are gossiped.
    pub gossiping: bool,
    pub state: tempfile::TempDir,
}

pub const RULE: TaskRule = TaskRule {
    task_definition: 1,
    quorum: QuorumRule { approve_numerator: 2, approve_denominator: 3, reject_numerator: 1, reject_denominator: 3 },
    minimum_power: 0,
    max_attesters: 0,
    minimum_attester_power: 0,
};

impl Simulation {
    pub fn new(powers: &[u128], stated: Vec<(Behaviour, Vec<u8>)>) -> Self {
        Self::under(RULE, powers, stated)
    }

    pub fn under(rule: TaskRule, powers: &[u128], stated: Vec<(Behaviour, Vec<u8>)>) -> Self {
        let tasks = stated[0].1.len() as u64;
        let (set, sets) = (operator_set(powers), AcceptedSets::new());
        sets.replace(vec![set.clone()]);
        let governance = Governance::new(sets.clone());
        governance.set_rule(Some(rule));
        let electorate = governance.electorate(1, SLOT).unwrap().1;
        // Without waiting times, everything is due immediately.
        let config = VerificationConfig {
            group_timer_ms: 0,
            split_after_ms: 0,
            split_again_after_ms: 0,
            ..VerificationConfig::default()
        };
        let (requested, bans, state) = (RequestedParts::default(), Bans::new(config), tempfile::tempdir().unwrap());
        let mut pipeline = Pipeline::new("test", Duration::from_secs(1));
        let (aggregate, _) = pipeline.queue("aggregate", &StageConfig::waiting(1, 1));
        let (ask, _) = pipeline.queue("ask", &StageConfig::waiting(1, 1));
        let mut screening = Screening::new(CollectionConfig::default(), bans.clone(), requested.clone());
        let batch = batch(0, tasks);
        screening.open(batch.clone());
        let verify = Verify {
            vote_pool: SharedVotePool::default(),
            governance,
            domain: domain(),
            config,
            bans,
            transport: Arc::new(NullTransport::default()),
            clock: SlotClock::new(network().schedule(), ManualClock::at(now_ms())),
            requested,
            evidence: Store::open(state.path(), EvidenceConfig::default()).unwrap(),
            aggregate,
            ask,
        };
        let (certificates, requests, refused) = (Vec::new(), Vec::new(), Vec::new());
        let (judged, gossiping) = (BTreeSet::new(), false);
        Self {
            batch,
            set,
            screening,
            electorate,
            verify,
            stated,
            certificates,
            requests,
            refused,
            judged,
            gossiping,
            state,
        }
    }

    /// Sends an encoded vote to the aggregator.
    pub fn send(&mut self, attester: usize, vote: Vote) {
        let origin = if self.gossiping { VoteOrigin::ByGossip } else { VoteOrigin::Directly(controller(attester)) };
        let vote = Vote::decode(&vote.encode().unwrap()).unwrap();
        let screened = self.screening.screen(vote, origin, PeerId::random(), &self.verify.governance, now_ms());
        for contradiction in self.screening.contradictions() {
            self.take(Job::Contradiction(Box::new(contradiction)));
        }
        match screened {
            Ok(vote) => self.take(Job::Vote(Box::new(vote))),
            Err(rejection) => self.refused.push(rejection),
        }
    }

    fn take(&mut self, job: Job) {
        match self.verify.process(job).1 {
            Some(VerifyOutput::Certificate(verified)) => self.certificates.push(verified),
            Some(VerifyOutput::SplitRequest(request)) => self.ask(request),
            None => {}
        }
    }

    /// Lets the attesters vote in this order, then fires every timer until nothing changes.
    pub fn run(&mut self, order: &[usize]) {
        self.run_restless(order, || false);
    }

    /// The same, with timers also firing between two votes when `fires` returns true.
    pub fn run_restless(&mut self, order: &[usize], mut fires: impl FnMut() -> bool) {
        for &attester in order {
            self.judge(attester);
            if fires() {
                self.fire();
            }
        }
        let restless = (0..64).all(|_| self.fire());
        assert!(!restless, "the groups never settle");
    }

    /// An attester finishes judging: it votes, and answers earlier requests.
    fn judge(&mut self, attester: usize) {
        // Requests that its own vote triggers are answered together with the others.
        let asked_before = self.requests.clone();
        self.judged.insert(attester);
        let (behaviour, bytes) = self.stated[attester].clone();
        if !VerdictVector::from_bytes(&bytes).unwrap().abstains_wholly() {
            let mut first = vote(&self.batch, attester, &bytes);
            first.signature = match behaviour {
                Behaviour::Bad => secret(attester).sign(&[9; 32], Purpose::Vote).to_bytes(),
                Behaviour::Shifted(minus) => shifted(&first, minus),
                _ => first.signature,
            };
            self.send(attester, first);
        }
        for request in &asked_before {
            self.answer(attester, request);
        }
    }

    /// Handles all due work; returns whether there was any.
    pub fn fire(&mut self) -> bool {
        self.fire_after(|_| {})
    }

    /// The same, with an action between the timer and the work.
    pub fn fire_after(&mut self, meanwhile: impl FnOnce(&Governance)) -> bool {
        let due = self.verify.vote_pool.due(&self.verify.config, &self.verify.governance, now_ms());
        meanwhile(&self.verify.governance);
        let any = !due.is_empty();
        for job in due {
            self.take(job);
        }
        any
    }

    fn ask(&mut self, request: SplitRequest) {
        let submitter = signer(200);
        let bytes = signed(&domain(), &submitter, &request).unwrap().encode().unwrap();
        let split = Split::decode(&bytes).unwrap();
        assert!(split.is_signed_by(&domain(), submitter.address()));
        assert_eq!(split.vectors, request.vectors);
        self.requests.push(request.clone());
        for attester in self.judged.clone() {
            self.answer(attester, &request);
        }
    }

    fn answer(&mut self, attester: usize, request: &SplitRequest) {
        let (behaviour, own) = self.stated[attester].clone();
        for vector in &request.vectors {
            let asked = vector.bytes();
            let agrees = asked.iter().zip(&own).all(|(asked, own)| *asked == 255 || asked == own);
            let mut part = vote(&self.batch, attester, &asked);
            part.signature = match behaviour {
                Behaviour::Honest if agrees => part.signature,
                Behaviour::Forger | Behaviour::Bad => secret(attester).sign(&[8; 32], Purpose::Vote).to_bytes(),
                Behaviour::Shifted(minus) => shifted(&part, minus),
                Behaviour::Honest | Behaviour::Deserter => continue,
            };
            self.send(attester, part);
        }
    }

    /// The certified verdicts. Checks each certificate as the contract would.
    pub fn outcome(&self) -> Vec<u8> {
        let mut decided = vec![255; self.batch.hashes.len()];
        let mut parts = BTreeSet::new();
        for made in &self.certificates {
            assert!(parts.insert(made.part), "two certificates for one part");
            let mut sum = SignatureSum::default();
            for signer in &made.signers {
                sum.add(&made.signature, &self.set.members[*signer].key);
            }
            assert!(self.electorate.decides(&made.verdicts, self.electorate.weight_of(&made.signers)));
            assert!(made.signers.iter().all(|signer| self.electorate.weight(*signer) > 0));
            assert!(self.is_sound(made), "a certificate does not verify");
            for (index, byte) in made.verdicts.bytes().into_iter().enumerate().filter(|(_, byte)| *byte != 255) {
                assert_eq!(decided[index], 255, "a task in two certificates");
                decided[index] = byte;
            }
        }
        decided
    }

    /// Asserts that every banned attester misbehaved.
    pub fn nobody_honest_is_banned(&self) {
        for (member, (behaviour, _)) in self.stated.iter().enumerate() {
            let banned = self.verify.bans.holds(controller(member), now_ms());
            assert!(!banned || *behaviour != Behaviour::Honest, "an honest voter was blamed");
        }
    }

    /// Whether the certificate verifies under the sum of exactly its signers' keys.
    pub fn is_sound(&self, made: &Verified) -> bool {
        let digest = self.batch.digest(&domain(), &made.verdicts);
        let raw = |bytes: &[u8; 96]| blst::min_sig::PublicKey::uncompress(bytes).unwrap();
        let keys: Vec<_> = made.signers.iter().map(|signer| raw(&self.set.members[*signer].key.to_bytes())).collect();
        let keys: Vec<_> = keys.iter().collect();
        let signature = blst::min_sig::Signature::deserialize(&made.signature.to_bytes()).unwrap();
        let outcome = signature.fast_aggregate_verify(true, &digest.0, Purpose::Vote.tag(), &keys);
        outcome == blst::BLST_ERROR::BLST_SUCCESS
    }

    /// The verdicts on each task that have a quorum of their own among some attesters.
    pub fn own_quorums(&self, counts: impl Fn(Behaviour) -> bool) -> Vec<BTreeSet<u8>> {
        let tasks = self.batch.hashes.len();
        let power = |index: usize, byte: u8| -> u128 {
            let stated = self.stated.iter().enumerate();
            stated
                .filter(|(_, (behaviour, bytes))| counts(*behaviour) && bytes[index] == byte)
                .map(|(member, _)| self.electorate.weight(member))
                .sum()
        };
        let decides =
            |index: usize, byte: &u8| *byte != 255 && self.electorate.suffices(*byte == 0, power(index, *byte));
        (0..tasks).map(|index| [0u8, 3, 4, 5].into_iter().filter(|byte| decides(index, byte)).collect()).collect()
    }
}

/// The vote's signature plus an error, or minus it: the sum of two such votes is valid, but neither is alone.
fn shifted(vote: &Vote, minus: bool) -> [u8; 96] {
    let error = secret(300).sign(&[7; 32], Purpose::Vote);
    sum(&[Signature::from_bytes(&vote.signature).unwrap(), if minus { negative(error) } else { error }]).to_bytes()
}
