//! The state machine of a submission: a pure function, identical to the table in `docs/spec/submission.md`.
//!
//! ```text
//!              signed, on disk      a node took it       receipt         deep enough
//!  certificate ───────────► Prepared ───────► Sent ───────────► Mined ───────────► Final
//!                               │              │ ▲               │ │
//!                               │              │ └── reorganised ┘ ├─ reverted ──► Failed
//!                               │              │      away         └─ cancelled ─► Expired
//!                               └──────────────┴─ nonce used by another ─────────► Lost
//! ```
//!
//! Signing again, for a higher fee or as a cancellation, adds a transaction with the same nonce and changes no
//! state: receipts show which of them was mined.

use alloy::primitives::B256;
use serde::{Deserialize, Serialize};

/// The state of a submission. The last four are final.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, strum::IntoStaticStr)]
#[strum(serialize_all = "snake_case")]
#[serde(tag = "stage", rename_all = "snake_case")]
pub enum Stage {
    /// Signed and on disk, perhaps not sent yet.
    Prepared,
    /// Sent to a node.
    Sent,
    /// In a block that is not deep enough yet.
    Mined { tx: B256, block: u64 },
    /// In a block that is deep enough.
    Final { tx: B256 },
    /// Mined and reverted, in a block that is deep enough.
    Failed {
        /// The revert reason.
        reason: String,
    },
    /// A cancellation used its nonce, because the operations' validity had ended.
    Expired,
    /// A foreign transaction used its nonce.
    Lost,
}

/// The result of polling the chain.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Seen {
    /// A node accepted a transaction, or already had it.
    Taken,
    /// One of its transactions is in a block.
    Receipt {
        tx: B256,
        block: u64,
        /// Whether it has as many confirmations as configured.
        deep: bool,
        /// Its result.
        result: TxResult,
    },
    /// None of its transactions is in a block.
    NoReceipt,
    /// Its nonce is used, and no receipt of its transactions is expected any more.
    NonceUsed,
}

/// The result of a mined transaction.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum TxResult {
    /// The contract accepted the certificate.
    Done,
    /// It reverted, with this reason.
    Reverted(String),
    /// It only used the nonce.
    Cancelled,
}

impl Stage {
    /// Whether the nonce is still open, as far as this node knows.
    #[must_use]
    pub fn is_in_flight(&self) -> bool {
        matches!(self, Self::Prepared | Self::Sent | Self::Mined { .. })
    }

    /// The next state after this observation. Final states never change.
    #[must_use]
    pub fn after(&self, seen: &Seen) -> Self {
        if !self.is_in_flight() {
            return self.clone();
        }
        match (self, seen) {
            (Self::Prepared, Seen::Taken) => Self::Sent,
            (_, Seen::Receipt { tx, block, deep: false, .. }) => Self::Mined { tx: *tx, block: *block },
            (_, Seen::Receipt { tx, deep: true, result, .. }) => match result {
                TxResult::Done => Self::Final { tx: *tx },
                TxResult::Reverted(reason) => Self::Failed { reason: reason.clone() },
                TxResult::Cancelled => Self::Expired,
            },
            (Self::Mined { .. }, Seen::NoReceipt | Seen::NonceUsed) => Self::Sent,
            (_, Seen::NonceUsed) => Self::Lost,
            (stage, Seen::Taken | Seen::NoReceipt) => stage.clone(),
        }
    }

    /// Its name in the ledger and the documentation.
    #[must_use]
    pub fn label(&self) -> &'static str {
        self.into()
    }
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used)]
    use super::*;

    const TX: B256 = B256::repeat_byte(1);

    fn stages() -> Vec<Stage> {
        vec![
            Stage::Prepared,
            Stage::Sent,
            Stage::Mined { tx: TX, block: 1 },
            Stage::Final { tx: TX },
            Stage::Failed { reason: "why".into() },
            Stage::Expired,
            Stage::Lost,
        ]
    }

    fn events() -> Vec<(&'static str, Seen)> {
        let receipt = |deep, result| Seen::Receipt { tx: TX, block: 2, deep, result };
        vec![
            ("taken", Seen::Taken),
            ("receipt", receipt(false, TxResult::Done)),
            ("deep", receipt(true, TxResult::Done)),
            ("deep, reverted", receipt(true, TxResult::Reverted("why".into()))),
            ("deep, cancellation", receipt(true, TxResult::Cancelled)),
            ("no receipt", Seen::NoReceipt),
            ("nonce used", Seen::NonceUsed),
        ]
    }

    /// The documented table matches the code for every state and event.
    #[test]
    fn the_documentation_shows_every_transition() {
        let document = include_str!("../../../docs/spec/submission.md");
        let cells = |line: &str| -> Vec<String> {
            line.trim_matches('|').split('|').map(|cell| cell.trim().trim_matches('`').to_owned()).collect()
        };
        let mut lines =
            document.lines().skip_while(|line| !line.starts_with("| state ")).take_while(|l| l.starts_with('|'));
        let head = cells(lines.next().unwrap());
        let names: Vec<_> = events().iter().map(|(name, _)| (*name).to_owned()).collect();
        assert_eq!(head[1..], names);
        let rows: Vec<_> = lines.skip(1).map(cells).collect();
        assert_eq!(rows.len(), stages().len());
        for (stage, row) in stages().iter().zip(rows) {
            assert_eq!(row[0], stage.label());
            for ((name, seen), shown) in events().iter().zip(&row[1..]) {
                let next = stage.after(seen);
                let expected = if next.label() == stage.label() { "" } else { next.label() };
                assert_eq!(shown, expected, "{} when {name}", stage.label());
            }
        }
    }

    #[test]
    fn a_receipt_that_moves_to_another_block_is_noted() {
        let moved = Stage::Mined { tx: TX, block: 1 }.after(&Seen::Receipt {
            tx: TX,
            block: 9,
            deep: false,
            result: TxResult::Done,
        });
        assert_eq!(moved, Stage::Mined { tx: TX, block: 9 });
    }
}
