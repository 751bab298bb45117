//! Signs a transaction, stores it, and sends it, in that order.

use std::fmt::Display;

use ditto_chain::RpcError;

use crate::account::{Account, Call, NonceGuard, upfront_cost};
use crate::broadcast::Broadcast;
use crate::fees::{FeeRule, Fees};
use crate::node_reply::NodeReply;
use crate::pool::Pool;
use crate::signer::SignError;
use crate::state::Seen;
use crate::submission::Submission;

/// Keeps a submission across a crash.
pub trait Store {
    type Error: Display;

    /// Returns when the submission is stored.
    fn save(&self, submission: &Submission) -> impl Future<Output = Result<(), Self::Error>> + Send;
}

/// Stores nothing: for senders that read their state from the chain after a restart.
#[derive(Clone, Copy, Debug)]
pub struct InMemory;

impl Store for InMemory {
    type Error = !;

    async fn save(&self, _: &Submission) -> Result<(), !> {
        Ok(())
    }
}

/// Why a transaction was not sent.
#[derive(Debug, thiserror::Error)]
pub enum TransmitError<E> {
    #[error("cannot sign the transaction: {0}")]
    Key(SignError),
    #[error("cannot store the transaction: {0}")]
    Store(E),
}

/// The response to the last transaction that was sent.
#[derive(Debug)]
pub struct Response {
    pub reply: NodeReply,
    /// The error that `reply` classifies.
    pub error: Option<RpcError>,
}

/// Sends the first transaction of a submission, and its replacements.
pub struct Transmitter<'a, S> {
    pub account: &'a Account,
    pub broadcast: &'a Broadcast,
    pub store: S,
    pub rule: FeeRule,
}

impl<S: Store> Transmitter<'_, S> {
    /// Adds a transaction to the submission and sends it. While it is underpriced, offers more as the rule allows.
    ///
    /// `guard` is released as soon as the transaction is stored, so that other senders do not wait for the endpoint.
    /// A caller that wants the nonce back after a refusal keeps its guard, and passes `None`.
    ///
    /// # Errors
    /// When a transaction cannot be signed or stored. It is then neither sent nor part of the submission. If only a
    /// replacement cannot be signed, the result is the refusal of the underpriced transaction, whose nonce stays in use.
    pub async fn send(
        &self,
        mut guard: Option<NonceGuard<'_>>,
        submission: &mut Submission,
        call: &Call,
        mut fees: Fees,
        now_ms: u64,
    ) -> Result<Response, TransmitError<S::Error>> {
        let mut retries = self.rule.underpriced_retries;
        let mut underpriced = None;
        let response = loop {
            let signed = match self.account.sign_transaction(submission.nonce, call, fees, now_ms).await {
                Ok(signed) => signed,
                // After a first transaction the nonce is used, so the caller must go on tracking it.
                Err(error) => break underpriced.ok_or(TransmitError::Key(error))?,
            };
            submission.signed.push(signed.clone());
            // Stored first: after a crash, these bytes are sent again or found mined.
            if let Err(error) = self.store.save(submission).await {
                submission.signed.pop();
                return Err(TransmitError::Store(error));
            }
            self.account.nonces().reserve(submission.nonce, upfront_cost(self.account, call, fees));
            if let Some(guard) = guard.take() {
                guard.used();
            }
            let answer = self.broadcast.send(&[&signed]).await.pop();
            let error = answer.as_ref().and_then(|answer| answer.as_ref().err().cloned());
            // Without an answer, the transaction is not known to be accepted.
            let reply = answer.map_or(NodeReply::No, |answer| NodeReply::said(&signed, answer));
            match Pool::new(&self.broadcast.rpc).replacement(self.rule, fees, &signed, call.gas) {
                Some(higher) if reply == NodeReply::Underpriced && retries > 0 => {
                    fees = higher;
                    retries -= 1;
                }
                _ => break Response { reply, error },
            }
            underpriced = Some(Response { reply, error });
        };
        // The stage that follows once a pool has accepted the transaction.
        let stage = submission.stage.after(&Seen::Taken);
        if response.reply == NodeReply::Yes && stage != submission.stage {
            submission.stage = stage;
            if let Err(error) = self.store.save(submission).await {
                // The store has it as prepared, so a restart would send it again.
                tracing::error!(nonce = submission.nonce, %error, "cannot record that a transaction was sent");
            }
        }
        Ok(response)
    }
}
