//! Replaces and cancels stuck transactions, and fills gaps among the nonces.

use ditto_runtime::stage::Outcome;
use ditto_tx::internal::Pool;
use ditto_tx::{Call, Fees, NodeReply, Submission};

use super::backlog::Bid;
use super::pricing::Offer;
use super::{InFlight, Submit, Watch, call, count, pin};
use crate::batch::Certified;

/// The call that replaces a stuck transaction, and the limits of its fees in wei per gas.
struct Replacement {
    call: Call,
    /// On a crowded chain, where every transaction may get stuck, the tip that its operations pay for.
    most_tip: Option<u64>,
    ceiling: u64,
}

impl Submit {
    pub(super) async fn replace(&self, mut flight: InFlight) -> Outcome {
        let outcome = self.replaced(&mut flight).await;
        self.watch(Watch::Flight(flight)).await;
        outcome
    }

    async fn replaced(&self, flight: &mut InFlight) -> Outcome {
        let nonce = flight.submission.nonce;
        let Some(last) = flight.submission.signed.last().cloned() else { return "not_replaced" };
        let wanted = match &flight.certified {
            Some(certified) if !last.cancels => self.is_wanted(certified, flight.submission.gas).await,
            _ => None,
        };
        if self.passes_nonce_on(flight, &last, wanted.is_none()).await {
            return "not_replaced";
        }
        let Replacement { call, most_tip, ceiling } = wanted.unwrap_or_else(|| self.cancellation(&flight.submission));
        let batch = flight.batch();
        // All later nonces wait for this one, so it outbids the competition in one step.
        let least_tip = self.view().await.map_or(0, |view| match most_tip {
            Some(most) => view.space.sufficient_tip(most),
            None if call.cancels => view.space.entry_tip(call.gas),
            None => 0,
        });
        // If the base fee exceeds the ceiling, a higher fee does not help.
        let fees = self
            .fees(call.gas, least_tip, ceiling)
            .await
            .ok()
            .map(|fees| fees.within(most_tip, self.config.min_priority_fee_wei));
        let mut fees =
            fees.and_then(|fees| Pool::of(&self.rpc).replacement(self.fee_rule(ceiling), fees, &last, call.gas));
        if fees.is_none() && call.cancels && !pin::may_resend(&self.rpc, flight).await {
            // If endpoints have lost it, nothing else would ever use its nonce.
            fees = Some(Fees { max: last.max_fee, priority: last.priority_fee });
        }
        let Some(fees) = fees else {
            tracing::warn!(
                nonce,
                max_fee_wei = last.max_fee,
                ceiling,
                "stuck transaction already pays the maximum (`{}.max_fee_wei`, or `limits.tx_fee_cap` in total)",
                self.right_of_way.table()
            );
            return "not_replaced";
        };
        if most_tip.is_some_and(|most| fees.priority > most) {
            tracing::debug!(nonce, "a higher tip would exceed what the operations pay");
            return "not_replaced";
        }
        if !call.cancels && !pin::may_resend(&self.rpc, flight).await {
            return "not_replaced";
        }
        match self.push(batch, None, &mut flight.submission, &call, Offer { fees, ceiling }, None).await {
            // It is in a block that has not arrived here yet.
            Ok(NodeReply::NonceTaken) => return "not_replaced",
            Ok(_) => {}
            Err(error) => {
                tracing::error!(nonce, %error, "cannot send a replacement");
                return "not_replaced";
            }
        }
        if call.cancels {
            self.backlog.sent(nonce, Bid { gas_limit: call.gas, gas_used: call.gas, tip: fees.priority });
        }
        let outcome = if call.cancels { "cancelled" } else { "replaced" };
        count(outcome);
        let tx = flight.submission.last_hash();
        tracing::warn!(nonce, %tx, max_fee_wei = fees.max, outcome, "replaced a stuck transaction");
        outcome
    }

    /// The transaction with which a stuck submission is replaced; `None` when it is too late, or when it would
    /// settle nothing any more.
    async fn is_wanted(&self, certified: &Certified, gas: u64) -> Option<Replacement> {
        if self.too_late(certified) {
            return None;
        }
        let data = call::submit(certified);
        let call = Call::new(self.contracts.attestation_center, data.clone(), gas);
        match self.attempt(certified, &data, Vec::new()).await {
            Err(cause) if cause.is_of_the_chain() => {
                tracing::info!(%cause, "a stuck submission is not needed any more");
                None
            }
            Ok((trial, _)) => {
                self.covers_base_fee(certified, &trial).ok()?;
                let is_contested = self.view().await.is_ok_and(|view| view.space.is_contested());
                let most_tip = self.earned_price(&trial).filter(|_| is_contested);
                Some(Replacement { call, most_tip, ceiling: self.ceiling(&trial) })
            }
            // If no endpoint responds, the transaction stays unchanged.
            Err(_) => Some(Replacement { call, most_tip: None, ceiling: self.config.max_fee_wei }),
        }
    }

    fn cancellation(&self, submission: &Submission) -> Replacement {
        Replacement {
            call: Call::cancel(self.account.address()),
            most_tip: None,
            ceiling: self.cancel_ceiling(submission),
        }
    }

    /// Uses up a nonce that nothing else will use.
    pub(super) async fn fill(&self, nonce: u64) -> Outcome {
        let mut submission = Submission::prepared(nonce, Call::CANCEL_GAS, 1);
        let Replacement { call, ceiling, .. } = self.cancellation(&submission);
        let sending = async {
            let fees = self.fees(call.gas, 0, ceiling).await?;
            self.push(None, None, &mut submission, &call, Offer { fees, ceiling }, None).await
        };
        match sending.await {
            // The gap is closed, whichever transaction used the nonce.
            Ok(NodeReply::NonceTaken) => "not_replaced",
            Ok(_) => {
                count("filled");
                tracing::warn!(nonce, "filled a gap among the nonces");
                self.account.used(nonce);
                self.watch(Watch::Flight(InFlight { certified: None, submission })).await;
                "filled"
            }
            Err(error) => {
                tracing::warn!(nonce, %error, "cannot fill a gap among the nonces yet");
                "not_replaced"
            }
        }
    }
}
