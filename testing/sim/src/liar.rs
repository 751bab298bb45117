//! Operators that lie: they run the product, and the simulation changes their messages.

use std::collections::BTreeMap;

use alloy::signers::SignerSync;
use alloy::signers::local::PrivateKeySigner;
use ditto_p2p::Topic;
use ditto_protocol::CertificateCost;
use ditto_protocol::bls::{Purpose, SecretKey};
use ditto_protocol::consent::SigningDomain;
use ditto_protocol::proposal::{BatchId, MAX_TASKS, ProposedBatch, hash_batch, hash_batches};
use ditto_protocol::terms::Terms;
use ditto_protocol::verdict::{Reason, Verdict};
use ditto_protocol::wire::{Report, Vote, decode_batch, encode_batch};
use serde::Deserialize;

/// The `preVerificationGas` of the simulated chain's terms.
const USUAL_GAS: u64 = 80_000;

/// How an operator lies.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
pub enum Lie {
    /// It votes the opposite of its own verdicts.
    Contrary,
    /// It sends one vote to the aggregator, and another by gossip.
    TwoFaced,
    /// Its signatures are invalid.
    Forged,
    /// It proposes operations that no run has produced.
    Invented,
    /// The same, without the correct operations: all its proposals are wrong.
    Wrong,
    /// It charges each operation the price of another batch size, in a second proposal that it sends first: that of a lone
    /// operation in even slots, and in odd ones the usual price or that of the largest batch.
    Greedy,
    /// It gives each operation a batch of its own, at the right price for that.
    Splitting,
    /// It sends nothing.
    Silent,
    /// It rejects the workflows whose id has this remainder modulo three, and is honest about all others.
    Dissenting(u64),
    /// It reports that it can check this many runs, whatever its speed.
    Reporting(u32),
}

/// A liar, with its keys.
#[derive(Clone, Debug)]
pub struct Liar {
    /// How it lies.
    pub lie: Lie,
    /// Its consensus key.
    pub consensus: SecretKey,
    /// Its delegated signer.
    pub signer: PrivateKeySigner,
    /// The size of the first operator set.
    pub members: usize,
    /// The network's signing domain.
    pub domain: SigningDomain,
}

type Batches = BTreeMap<BatchId, ProposedBatch>;

impl Liar {
    /// The messages that it sends instead of an honest one. `batches` are the proposed ones.
    #[must_use]
    pub fn outgoing(&self, topic: Topic, bytes: Vec<u8>, batches: &Batches) -> Vec<Vec<u8>> {
        match (self.lie, topic) {
            (Lie::Silent, _) => Vec::new(),
            (Lie::Contrary | Lie::Forged | Lie::Dissenting(_), Topic::Votes) => {
                vec![self.vote_otherwise(&bytes, batches).unwrap_or(bytes)]
            }
            (Lie::TwoFaced, Topic::Votes) => {
                let other = self.vote_otherwise(&bytes, batches);
                std::iter::once(bytes).chain(other).collect()
            }
            (Lie::Invented, Topic::Proposals) => {
                let other = self.propose_otherwise(&bytes);
                std::iter::once(bytes).chain(other).collect()
            }
            (Lie::Greedy, Topic::Proposals) => self.propose_otherwise(&bytes).into_iter().chain([bytes]).collect(),
            (Lie::Wrong, Topic::Proposals) => vec![self.propose_otherwise(&bytes).unwrap_or(bytes)],
            (Lie::Splitting, Topic::Proposals) => self.split(&bytes).unwrap_or_else(|| vec![bytes]),
            (Lie::Reporting(runs), Topic::Reports) => {
                vec![Report::decode(&bytes).map_or(bytes, |report| Report { runs, ..report }.encode())]
            }
            _ => vec![bytes],
        }
    }

    fn vote_otherwise(&self, bytes: &[u8], batches: &Batches) -> Option<Vec<u8>> {
        let mut vote = Vote::decode(bytes).ok()?;
        let batch = batches.get(&vote.batch)?;
        let falsify = |workflow: u64, verdict: Verdict| match (self.lie, verdict) {
            (Lie::Forged, _) => verdict,
            (Lie::Dissenting(remainder), _) if workflow % 3 != remainder || verdict != Verdict::Approve => verdict,
            (_, Verdict::Approve) => Verdict::Reject(Reason::OtherOperation),
            (_, Verdict::Reject(_) | Verdict::Abstain) => Verdict::Approve,
        };
        for (task, verdict) in batch.tasks.iter().zip(&mut vote.verdicts.0) {
            *verdict = falsify(task.occurrence.workflow, *verdict);
        }
        let digest = self.domain.verdict_digest(vote.batch.proposal, &batch.tasks, &vote.verdicts);
        let purpose = if self.lie == Lie::Forged { Purpose::Peer } else { Purpose::Vote };
        vote.signature = self.consensus.sign(&digest.0, purpose).to_bytes();
        vote.encode().ok()
    }

    /// Creates another proposal for the same slot, with other calls or fees.
    fn propose_otherwise(&self, bytes: &[u8]) -> Option<Vec<u8>> {
        let mut batch: ProposedBatch = decode_batch(bytes).ok()?;
        let tasks = batch.tasks.len();
        let more = self.lone_surcharge(tasks);
        let lower = if batch.proposal.slot % 4 == 1 { USUAL_GAS } else { self.price(MAX_TASKS) };
        let less = self.price(tasks).saturating_sub(lower);
        let is_even = batch.proposal.slot.is_multiple_of(2);
        for task in &mut batch.tasks {
            if self.lie == Lie::Greedy {
                let gas = task.op.pre_verification_gas;
                task.op.pre_verification_gas = if is_even { gas + more } else { gas.saturating_sub(less) };
                continue;
            }
            let mut data = task.op.call_data.to_vec();
            let last = data.len().checked_sub(2)?;
            data[last] ^= 1;
            task.op.call_data = data.into();
        }
        self.sign(&batch, tasks)?.pop()
    }

    /// Divides a proposal that has one batch.
    fn split(&self, bytes: &[u8]) -> Option<Vec<Vec<u8>>> {
        let mut batch: ProposedBatch = decode_batch(bytes).ok().filter(|batch| batch.batch_hashes.len() == 1)?;
        let more = self.lone_surcharge(batch.tasks.len());
        batch.tasks.iter_mut().for_each(|task| task.op.pre_verification_gas += more);
        self.sign(&batch, 1)
    }

    /// The messages of a new proposal with this batch's tasks, in batches of a size.
    fn sign(&self, whole: &ProposedBatch, size: usize) -> Option<Vec<Vec<u8>>> {
        let mut signed = whole.clone();
        signed.batch_hashes = whole.tasks.chunks(size).map(|tasks| hash_batch(&self.domain, tasks)).collect();
        signed.proposal.tasks = hash_batches(&signed.batch_hashes);
        let digest = self.domain.proposal_digest(&signed.proposal);
        signed.signature = self.signer.sign_hash_sync(&digest).ok()?.as_bytes();
        let batches = (0..).zip(whole.tasks.chunks(size));
        batches
            .map(|(index, tasks)| encode_batch(&ProposedBatch { index, tasks: tasks.to_vec(), ..signed.clone() }).ok())
            .collect()
    }

    /// The gas that a lone operation pays more than one in a batch of this size.
    fn lone_surcharge(&self, tasks: usize) -> u64 {
        self.price(1) - self.price(tasks)
    }

    /// An operation's price in a batch of this size.
    fn price(&self, tasks: usize) -> u64 {
        let terms = Terms { pre_verification_gas: USUAL_GAS, ..Terms::default() };
        CertificateCost::new(self.domain.chain_id, &terms, 1, self.members, 0).price(USUAL_GAS, tasks)
    }
}
