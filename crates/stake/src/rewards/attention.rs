//! The attention test: detects attesters that sign without running the workflows.
//! It is retired, and runs only where a `Rewards` contract of release `eb6ccadc` demands it.
//!
//! The proposal contains everything that a vote signs, so a vote alone proves no work. The runs' *reads* are not
//! sent: the proof of task only commits to their hash. From the reads, each attester derives for each batch whether it
//! must stay silent, which is the case in one of [`super::Rates::attention`] batches. An attester that has not run the
//! batch cannot know, and eventually signs when it should not. Its bit in the certificate proves this once a reporter
//! reveals the reads (`Rewards.expose`).

use alloy::primitives::{Address, B256, U256, keccak256};

/// Size of the preimage of a proof of task: eight words of the run, the evidence's hash, and the terms.
pub const RUN_BYTES: usize = 8 * 32 + 32 + 64;
/// The position of the hash of the reads in that preimage ([`ditto_protocol::task::ProofOfTask`]).
const READS_HASH: std::ops::Range<usize> = 5 * 32..6 * 32;

/// The hash over the reads of a vote's approved tasks, in batch order. Computing it requires running all of them.
#[must_use]
pub fn secret(reads: impl IntoIterator<Item = B256>) -> B256 {
    let bytes: Vec<u8> = reads.into_iter().flat_map(|reads| reads.0).collect();
    keccak256(bytes)
}

/// Whether an operator has to stay silent about the vote with this secret; never when there is no test.
#[must_use]
pub fn is_silent(secret: B256, controller: Address, attention: u16) -> bool {
    let draw = keccak256([secret.as_slice(), controller.as_slice()].concat());
    attention != 0 && U256::from_be_bytes(draw.0) % U256::from(attention) == U256::ZERO
}

/// The secret of runs, which are given as `Rewards.expose` takes them; `None` when they are malformed.
#[must_use]
pub fn secret_of(runs: &[u8]) -> Option<B256> {
    let (runs, rest) = runs.as_chunks::<RUN_BYTES>();
    rest.is_empty().then(|| secret(runs.iter().map(|run| B256::from_slice(&run[READS_HASH]))))
}

/// The secret of a certificate, from revealed runs; `None` if they are not the ones that it approved.
#[must_use]
pub fn shown(runs: &[u8], approved: &[B256]) -> Option<B256> {
    let chunks = runs.as_chunks::<RUN_BYTES>().0;
    // Nobody stays silent on a vote that approves nothing.
    let is_approved_runs = !approved.is_empty()
        && chunks.len() == approved.len()
        && chunks.iter().map(proof_of).eq(approved.iter().copied());
    if is_approved_runs { secret_of(runs) } else { None }
}

fn proof_of(run: &[u8; RUN_BYTES]) -> B256 {
    let (words, rest) = run.split_at(8 * 32);
    keccak256([keccak256(words).as_slice(), rest].concat())
}
