//! The attention test: an operator must occasionally stay silent, which reveals operators that vote without simulating.
//!
//! Only the reads of its own runs show an operator when to stay silent ([`ditto_stake::rewards::attention`]).
//! [`Attention`] remembers the last runs, and is consulted before a vote is signed. [`Reporter`] checks the
//! certificates on the chain, and publishes the runs of any batch with a signer that had to stay silent. That signer
//! loses an epoch's pay as an attester, and half of it goes to the reporter. [`exposed`] detects such reports about
//! this operator.
//!
//! The test is retired. This module acts only where a `Rewards` contract of release `eb6ccadc` demands it.

mod exposed;
mod reporter;
mod rule;

use std::collections::{HashMap, VecDeque};
use std::sync::atomic::{AtomicBool, Ordering};

use alloy::primitives::{Address, B256};
use ditto_protocol::task::{ProofOfTask, Task};
use ditto_protocol::verdict::{Verdict, VerdictVector};
use ditto_stake::rewards::attention::{is_silent, secret_of};
use parking_lot::{Mutex, RwLock};

pub(crate) use exposed::describe;
pub use reporter::Reporter;
pub use rule::Rule;

// Released names.
#[doc(hidden)]
pub use reporter::Reporter as Witness;

/// Runs that are remembered: those of some minutes, with up to half a kilobyte each. Their certificates are on the chain
/// by then.
const MAX_RUNS: usize = 16_384;

/// The reads of this operator's last runs, and the test in force.
#[derive(Debug, Default)]
pub struct Attention {
    runs: Mutex<Runs>,
    rule: RwLock<Option<Rule>>,
    /// The chain is known to have no test, so no run is remembered.
    is_absent: AtomicBool,
}

/// The preimage of each proof of task.
#[derive(Debug, Default)]
struct Runs {
    preimages: HashMap<B256, Vec<u8>>,
    order: VecDeque<B256>,
}

impl Attention {
    /// Remembers a run that gave this task.
    pub fn note(&self, task: &Task, run: &ProofOfTask) {
        if self.is_absent.load(Ordering::Relaxed) {
            return;
        }
        let terms = task.terms.encode(task.occurrence);
        let bytes = [&run.words()[..], task.evidence_hash().as_slice(), &terms].concat();
        let proof = task.proof();
        let mut runs = self.runs.lock();
        if runs.preimages.insert(proof, bytes).is_none() {
            runs.order.push_back(proof);
        }
        if runs.order.len() > MAX_RUNS
            && let Some(oldest) = runs.order.pop_front()
        {
            runs.preimages.remove(&oldest);
        }
    }

    /// The concatenated preimages of these proofs; `None` when this operator did not run all of them.
    fn runs(&self, proofs: impl IntoIterator<Item = B256>) -> Option<Vec<u8>> {
        let runs = self.runs.lock();
        let found: Option<Vec<&[u8]>> =
            proofs.into_iter().map(|proof| runs.preimages.get(&proof).map(Vec::as_slice)).collect();
        Some(found?.concat())
    }

    /// Whether the operator with this controller must not sign these verdicts, in a slot that starts at this Unix time.
    #[must_use]
    pub fn silences(&self, controller: Address, start_seconds: u64, tasks: &[Task], verdicts: &VerdictVector) -> bool {
        let Some(rule) = self.rule() else { return false };
        let approved = tasks.iter().zip(&verdicts.0).filter(|(_, verdict)| **verdict == Verdict::Approve);
        let mut approved = approved.map(|(task, _)| task.proof()).peekable();
        // A vote that approves nothing is not paid.
        if approved.peek().is_none() {
            return false;
        }
        let secret = self.runs(approved).and_then(|runs| secret_of(&runs));
        secret.is_some_and(|secret| is_silent(secret, controller, rule.attention(start_seconds)))
    }

    /// The test that is in force, if there is one.
    #[must_use]
    pub fn rule(&self) -> Option<Rule> {
        *self.rule.read()
    }

    /// Sets the test, as read from the chain.
    pub fn set_rule(&self, rule: Option<Rule>) {
        *self.rule.write() = rule;
        self.is_absent.store(rule.is_none(), Ordering::Relaxed);
    }
}

#[cfg(test)]
mod tests;
