//! An attester's verdicts on a batch: one per task, as a vector.
//!
//! On the wire and on the chain a verdict is one byte: 0 approves, 255 abstains, any other value is the reason of a
//! rejection. Votes are grouped by the whole vector, because one signature covers it.

use serde::{Deserialize, Serialize};

/// Why a task was rejected.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, PartialOrd, Ord, Serialize, Deserialize, strum::IntoStaticStr)]
#[strum(serialize_all = "snake_case")]
#[repr(u8)]
pub enum Reason {
    /// The workflow was not due: no such trigger, not published, cancelled, or outside its window.
    NotDue = 1,
    /// The attester's own run returned no calls.
    NothingToDo = 2,
    /// The attester's own run resulted in another operation.
    OtherOperation = 3,
    /// The operation breaks the session's policy.
    Policy = 4,
    /// The session is unknown, revoked or expired.
    Session = 5,
    /// The occurrence was already executed.
    Spent = 6,
    /// The operation reverts at the pin.
    Reverts = 7,
    /// The workflow's code threw an error.
    Threw = 8,
    /// The attester computed another proof of task.
    OtherProof = 9,
    /// The performer's trigger evidence differs from the attester's.
    OtherEvidence = 10,
}

impl Reason {
    const ALL: [Self; 10] = [
        Self::NotDue,
        Self::NothingToDo,
        Self::OtherOperation,
        Self::Policy,
        Self::Session,
        Self::Spent,
        Self::Reverts,
        Self::Threw,
        Self::OtherProof,
        Self::OtherEvidence,
    ];

    #[must_use]
    pub fn label(self) -> &'static str {
        self.into()
    }
}

/// An attester's verdict on one task.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, PartialOrd, Ord, Serialize, Deserialize)]
pub enum Verdict {
    /// The attester computed the same operation.
    Approve,
    /// The task is wrong.
    Reject(Reason),
    /// The attester cannot judge: its own machine, RPC endpoint or time budget failed.
    Abstain,
}

impl Verdict {
    #[must_use]
    pub fn byte(self) -> u8 {
        match self {
            Self::Approve => 0,
            Self::Reject(reason) => reason as u8,
            Self::Abstain => 255,
        }
    }

    /// Whether one of the two approves and the other rejects.
    #[must_use]
    pub fn opposes(self, other: Self) -> bool {
        matches!((self, other), (Self::Approve, Self::Reject(_)) | (Self::Reject(_), Self::Approve))
    }

    /// The verdict of a byte; `None` for an unknown reason.
    #[must_use]
    pub fn from_byte(byte: u8) -> Option<Self> {
        match byte {
            0 => Some(Self::Approve),
            255 => Some(Self::Abstain),
            _ => Reason::ALL.into_iter().find(|reason| *reason as u8 == byte).map(Self::Reject),
        }
    }
}

impl std::fmt::Display for Verdict {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match self {
            Self::Approve => f.write_str("approve"),
            Self::Reject(reason) => write!(f, "reject ({})", reason.label()),
            Self::Abstain => f.write_str("abstain"),
        }
    }
}

/// One verdict per task of a batch, in the batch's order.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct VerdictVector(pub Vec<Verdict>);

/// Hashes all bytes at once: votes are grouped by vector, and hashing each verdict separately costs more than
/// counting the vote.
impl std::hash::Hash for VerdictVector {
    fn hash<H: std::hash::Hasher>(&self, state: &mut H) {
        state.write_usize(self.0.len());
        for piece in self.0.chunks(64) {
            let mut bytes = [0; 64];
            for (byte, verdict) in bytes.iter_mut().zip(piece) {
                *byte = verdict.byte();
            }
            state.write(&bytes[..piece.len()]);
        }
    }
}

impl VerdictVector {
    /// The vector of these bytes; `None` when one is not a verdict.
    #[must_use]
    pub fn from_bytes(bytes: &[u8]) -> Option<Self> {
        bytes.iter().map(|byte| Verdict::from_byte(*byte)).collect::<Option<_>>().map(Self)
    }

    /// One byte per task.
    #[must_use]
    pub fn bytes(&self) -> Vec<u8> {
        self.0.iter().map(|verdict| verdict.byte()).collect()
    }

    /// Whether any task is approved.
    #[must_use]
    pub fn approves_any(&self) -> bool {
        self.0.contains(&Verdict::Approve)
    }

    /// Whether one of two vectors on the same batch approves a task that the other rejects.
    #[must_use]
    pub fn opposes(&self, other: &Self) -> bool {
        self.0.iter().zip(&other.0).any(|(ours, theirs)| ours.opposes(*theirs))
    }

    /// Whether all verdicts are abstentions: such a vector is never signed.
    #[must_use]
    pub fn abstains_wholly(&self) -> bool {
        self.0.iter().all(|verdict| *verdict == Verdict::Abstain)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_byte_reads_back_or_is_refused() {
        for byte in 0..=255 {
            if let Some(verdict) = Verdict::from_byte(byte) {
                assert_eq!(verdict.byte(), byte);
            } else {
                assert!((10..255).contains(&byte));
            }
        }
    }
}
