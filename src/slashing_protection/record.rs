//! The verdicts on one occurrence in one slot, and which further verdicts are allowed.

use alloy::primitives::B256;
use ditto_protocol::verdict::Verdict;

/// Most rejected operations remembered per occurrence and slot. An honest slot has none; beyond the limit the
/// operator abstains, so that forged operations cannot grow the journal.
const MAX_REJECTED: usize = 16;

/// The verdicts on an occurrence in a slot.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) struct Record {
    /// The approved operation. Zero: none. [`SEALED`]: contradictory journals were merged, and no further verdict
    /// is allowed.
    pub approved: B256,
    pub rejected: Vec<B256>,
}

/// No operation has this hash.
const SEALED: B256 = B256::repeat_byte(0xff);

impl Record {
    pub fn read(bytes: &[u8]) -> Self {
        let mut words = bytes.as_chunks::<32>().0.iter().copied().map(B256::new);
        Self { approved: words.next().unwrap_or_default(), rejected: words.collect() }
    }

    pub fn bytes(&self) -> Vec<u8> {
        let mut bytes = self.approved.to_vec();
        bytes.extend(self.rejected.iter().flat_map(|hash| hash.0));
        bytes
    }

    /// Whether no further verdict is allowed.
    pub fn is_sealed(&self) -> bool {
        self.approved == SEALED
    }

    /// Merges another journal's verdicts on the same occurrence: the result forbids all that either one forbids.
    pub fn merge(&mut self, other: &Self) {
        let approvals_differ = !self.approved.is_zero() && !other.approved.is_zero() && self.approved != other.approved;
        if self.approved.is_zero() {
            self.approved = other.approved;
        }
        for hash in &other.rejected {
            if !self.rejected.contains(hash) {
                self.rejected.push(*hash);
            }
        }
        // The contradiction happened elsewhere; do not add to it.
        if approvals_differ || self.rejected.contains(&self.approved) {
            self.approved = SEALED;
        }
    }

    /// Records and returns the verdict if it is allowed; otherwise returns an abstention.
    pub fn admit(&mut self, operation: B256, verdict: Verdict) -> Verdict {
        let conflicts = match verdict {
            Verdict::Approve | Verdict::Reject(_) if self.is_sealed() => true,
            Verdict::Abstain => false,
            Verdict::Approve => {
                self.rejected.contains(&operation) || (!self.approved.is_zero() && self.approved != operation)
            }
            Verdict::Reject(_) => {
                self.approved == operation
                    || (!self.rejected.contains(&operation) && self.rejected.len() >= MAX_REJECTED)
            }
        };
        if conflicts {
            metrics::counter!("ditto_operator_conflicts_avoided_total").increment(1);
            return Verdict::Abstain;
        }
        match verdict {
            Verdict::Approve => self.approved = operation,
            Verdict::Reject(_) if !self.rejected.contains(&operation) => self.rejected.push(operation),
            Verdict::Reject(_) | Verdict::Abstain => {}
        }
        verdict
    }
}
