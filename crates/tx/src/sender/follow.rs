//! Follows a sent transaction to its receipt, and replaces it while it is stuck.
//!
//! A command waits up to three minutes. If a block leaves the transaction out, it is replaced with fees 25 percent
//! higher, at most every ten seconds and up to twice the first offer.

use alloy::eips::BlockId;
use alloy::rpc::types::TransactionReceipt;
use anyhow::{Context, bail};
use ditto_host::{Instant, now_ms, sleep};

use super::earlier::{adopt, fulfils};
use super::{Intent, Payer, Sender};
use crate::pool::Pool;
use crate::{Fees, NodeReply, Poll, Response, SentAt, Status, Submission, Tracker, lookup};

/// What the checks for a stuck transaction have seen so far.
#[derive(Default)]
struct Watch {
    sent_at: Option<SentAt>,
    /// Whether the endpoint has returned one of the transactions. Those of rollups often return no pending one.
    was_shown: bool,
}

impl Sender {
    /// Waits for the receipt, and replaces the transaction while it is stuck.
    pub(super) async fn follow(
        &self,
        intent: &Intent,
        mut submission: Submission,
    ) -> anyhow::Result<TransactionReceipt> {
        let what = &intent.what;
        let nonce = submission.nonce;
        let timeout = self.timing.timeout;
        let deadline = Instant::now() + timeout;
        let mut check_at = Instant::now();
        let mut tracker = Tracker::default();
        let mut watch = Watch::default();
        loop {
            let hash = submission.last_hash();
            let late = Instant::now() >= deadline;
            let poll = match Poll::<TransactionReceipt>::ask(&self.rpc, self.address(), submission.hashes()).await {
                Ok(poll) => poll,
                Err(error) if late => return Err(error).with_context(|| format!("{what}: no receipt of {hash}")),
                // Polled again until the deadline, when the error is reported.
                Err(_) => {
                    sleep(self.timing.poll).await;
                    continue;
                }
            };
            match tracker.status(&self.rpc, &poll, &submission).await {
                Status::Mined(receipt) if receipt.status() => return Ok(receipt.clone()),
                Status::Mined(receipt) => bail!("{what}: transaction {} failed on the chain", receipt.transaction_hash),
                Status::Lost => match self.mined_with(nonce).await {
                    // A wallet, or another attempt, raised the fee of the same call.
                    Some(other) if fulfils(&other, intent) && !late => {
                        submission = adopt(&other, nonce, submission.gas);
                        tracker = Tracker::default();
                    }
                    // Not sent again automatically: the other transaction may have had the same purpose.
                    _ => bail!(
                        "{what}: another transaction took the nonce {nonce} of {hash}. Look it up before you try again"
                    ),
                },
                Status::AwaitingReceipt if !late => {}
                Status::AwaitingReceipt | Status::NoReceipt => bail!(
                    "{what}: transaction {hash} is probably mined, but the endpoint has no receipt for its nonce \
                     {nonce}. Look it up before you try again"
                ),
                Status::Pending if late => {
                    bail!(
                        "{what}: transaction {hash} is in no block after {timeout:?}; it may still get in. Repeating the \
                         command replaces it at the present fees"
                    )
                }
                // Behind another transaction, a higher fee would not help.
                Status::Pending if poll.mined == nonce && Instant::now() >= check_at => {
                    check_at = Instant::now() + self.timing.stuck;
                    self.replace_if_stuck(intent, &mut submission, &mut watch).await;
                }
                Status::Pending => {}
            }
            sleep(self.timing.poll).await;
        }
    }

    /// Replaces a transaction that a block has left out. The first call only notes the head.
    async fn replace_if_stuck(&self, intent: &Intent, submission: &mut Submission, watch: &mut Watch) {
        if self.may_be_displaced(submission, watch).await {
            return;
        }
        // If the request fails, the next check repeats it.
        let Ok((head, mined)) = lookup::latest(&self.rpc, self.address()).await else { return };
        let now = SentAt { block: head.number, ms: now_ms() };
        if mined != submission.nonce || !watch.sent_at.get_or_insert(now).is_left_out(head.number, head.timestamp) {
            return;
        }
        watch.sent_at = Some(now);
        let Some(last) = submission.signed.last().cloned() else { return };
        let base = head.base_fee_per_gas.unwrap_or_default();
        let tip = Payer::new(self.rpc.clone(), self.address(), base).await.fees.priority;
        let current = Pool::new(&self.rpc).trim(Fees::now(base, tip, 0, self.rule().ceiling), submission.gas, base);
        match self.replacement(current, &last, submission.gas) {
            Some(fees) => {
                // While a remote signer is down, the previous transaction may still be mined.
                let Ok(Response { reply, .. }) = self.transmit(intent, submission, fees).await else { return };
                // No endpoint has it, so the previous transaction is still the one to wait for.
                if matches!(reply, NodeReply::NoFunds | NodeReply::TooDear) {
                    submission.signed.pop();
                } else if reply == NodeReply::Yes {
                    (self.attempts.tell)(&format!("replaced the stuck transaction by {}", submission.last_hash()));
                }
            }
            // The fee cannot rise further. Nodes drop transactions from their pools, so send the last one again.
            None if !last.raw.is_empty() => drop(self.broadcast.send(&[&last]).await),
            None => {}
        }
    }

    /// Whether another transaction has replaced the submission's in the pool, such as one from the owner's wallet.
    async fn may_be_displaced(&self, submission: &Submission, watch: &mut Watch) -> bool {
        if self.by_hash(&submission.hashes()).await.is_some() {
            watch.was_shown = true;
            return false;
        }
        if !watch.was_shown {
            return false;
        }
        match self.rpc.nonce(self.address(), BlockId::pending()).await {
            Ok(pending) => pending > submission.nonce,
            // Without an answer, a replacement might outbid somebody else's transaction.
            Err(_) => true,
        }
    }
}
