//! Sends a transaction to a node and interprets the response.

use ditto_chain::{Answer, Request, RpcError};

use crate::broadcast::Broadcast;
use crate::submission::Signed;

/// A node's response to a transaction.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum NodeReply {
    /// Accepted, or already known.
    Yes,
    /// Not accepted now; send it again.
    No,
    /// The nonce is already used.
    NonceTaken,
    /// The node requires a higher fee: to replace another transaction with this nonce, or to reach its minimum.
    Underpriced,
    /// The account has too little funds.
    NoFunds,
    /// The total fee exceeds the node's cap for any transaction.
    TooDear,
}

impl NodeReply {
    /// Interprets a node's error message, the only place where nodes distinguish these cases. Most use geth's
    /// messages (anvil, reth, erigon, bor, and current nethermind); besu has its own, and older releases of
    /// nethermind use a single word.
    #[must_use]
    pub fn by(message: &str) -> Self {
        let message = message.to_lowercase();
        let mentions = |words: &[&str]| words.iter().any(|word| message.contains(word));
        if mentions(&["already known", "already imported", "known transaction", "alreadyknown"]) {
            Self::Yes
        } else if mentions(&["nonce too low", "nonce is too low", "oldnonce"]) {
            Self::NonceTaken
        } else if mentions(&[
            "underpriced",
            "replacement fee too low",
            "replacementnotallowed",
            "feetoolow",
            "below configured minimum gas price",
            "gas price below minimum",
        ]) {
            Self::Underpriced
        } else if mentions(&["insufficient funds", "insufficientfunds", "upfront cost exceeds"]) {
            Self::NoFunds
        } else if mentions(&["exceeds the configured cap", "fee cap exceeded"]) {
            Self::TooDear
        } else {
            Self::No
        }
    }

    /// Interprets a node's response, and logs a refusal.
    #[must_use]
    pub fn said(signed: &Signed, answer: Answer) -> Self {
        match answer {
            Ok(_hash) => Self::Yes,
            Err(RpcError::Node { message, .. }) => {
                let reply = Self::by(&message);
                match reply {
                    Self::Yes => {}
                    // Usual for a repeated transaction whose block has not reached this process yet.
                    Self::NonceTaken => {
                        tracing::debug!(tx = %signed.hash, answer = message, "a transaction's nonce is used")
                    }
                    Self::NoFunds => {
                        tracing::error!(tx = %signed.hash, answer = message, "the submitter has too little funds; send it some")
                    }
                    _ => tracing::warn!(tx = %signed.hash, answer = message, "a node refused a transaction"),
                }
                reply
            }
            Err(error) => {
                tracing::warn!(tx = %signed.hash, %error, "cannot send a transaction yet");
                Self::No
            }
        }
    }
}

impl Signed {
    /// The request that sends it. Several may be batched; nodes process them in order.
    #[must_use]
    pub fn request(&self) -> Request {
        Request::send_transaction(&self.raw)
    }
}

impl Broadcast {
    /// Sends one transaction, and interprets the response.
    pub async fn send_one(&self, signed: &Signed) -> NodeReply {
        self.send(&[signed]).await.pop().map_or(NodeReply::No, |answer| NodeReply::said(signed, answer))
    }
}

#[cfg(test)]
mod tests {
    use alloy::primitives::{B256, Bytes};

    use super::*;

    #[test]
    fn a_json_log_keeps_both_the_event_and_the_nodes_answer() {
        let file = tempfile::NamedTempFile::new().unwrap();
        let subscriber = tracing_subscriber::fmt().json().with_writer(file.reopen().unwrap()).finish();
        let signed =
            Signed { hash: B256::ZERO, raw: Bytes::new(), max_fee: 1, priority_fee: 1, at_ms: 0, cancels: false };
        let error = RpcError::Node { chain: 1, code: -32_000, message: "the pool is full".into() };
        // With a single subscriber, another test's thread could disable the event for all.
        let _second = tracing::Dispatch::new(tracing_subscriber::registry());
        let reply = tracing::subscriber::with_default(subscriber, || NodeReply::said(&signed, Err(error)));
        assert_eq!(reply, NodeReply::No);
        let line: serde_json::Value = serde_json::from_reader(file).unwrap();
        assert_eq!(line["fields"]["message"], "a node refused a transaction");
        assert_eq!(line["fields"]["answer"], "the pool is full");
    }

    #[test]
    fn node_error_messages_are_classified() {
        let responses = [
            ("already known", NodeReply::Yes),
            ("transaction already imported", NodeReply::Yes),
            ("nonce too low: next nonce 7, tx nonce 5", NodeReply::NonceTaken),
            ("replacement transaction underpriced", NodeReply::Underpriced),
            ("Insufficient funds for gas * price + value", NodeReply::NoFunds),
            ("Upfront cost exceeds account balance", NodeReply::NoFunds),
            ("Known transaction", NodeReply::Yes),
            ("Gas price below configured minimum gas price", NodeReply::Underpriced),
            ("transaction gas price below minimum: gas tip cap 0, minimum needed 1", NodeReply::Underpriced),
            ("AlreadyKnown", NodeReply::Yes),
            ("OldNonce, Current nonce: 5, nonce of rejected tx: 4", NodeReply::NonceTaken),
            ("ReplacementNotAllowed", NodeReply::Underpriced),
            ("FeeTooLow, FeePerGas needs to be higher", NodeReply::Underpriced),
            ("InsufficientFunds, Account balance: 0", NodeReply::NoFunds),
            ("tx fee (1.20 ether) exceeds the configured cap (1.00 ether)", NodeReply::TooDear),
            ("the pool is full", NodeReply::No),
            ("", NodeReply::No),
        ];
        for (message, expected) in responses {
            assert_eq!(NodeReply::by(message), expected, "{message}");
        }
    }
}
