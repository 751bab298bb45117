//! Replaces and cancels stuck transactions, and fills gaps among the nonces.

use ditto_daemon::stage::Outcome;
use ditto_tx::{Call, Fees, NodeReply, Pool, Submission};

use super::backlog::Bid;
use super::pricing::Offer;
use super::{InFlight, Obstruction, Submit, Watch, call, count, pin};
use crate::batch::Certified;

/// The call that replaces a stuck transaction, and the limits of its fees in wei per gas.
struct Replacement {
    call: Call,
    /// On a crowded chain, where every transaction may get stuck, the tip that its operations pay for.
    max_tip: Option<u64>,
    ceiling: u64,
}

impl Submit {
    /// Replaces a stuck transaction. One with an `obstruction` is cancelled, even if its certificate could still execute.
    pub(super) async fn replace(&self, mut flight: InFlight, obstruction: Option<Obstruction>) -> Outcome {
        let outcome = self.try_replace(&mut flight, obstruction).await;
        self.watch(Watch::Flight(flight)).await;
        outcome
    }

    async fn try_replace(&self, flight: &mut InFlight, obstruction: Option<Obstruction>) -> Outcome {
        let nonce = flight.submission.nonce;
        let Some(last) = flight.submission.signed.last().cloned() else { return "not_replaced" };
        let replacement = match &flight.certified {
            Some(certified) if !last.cancels && obstruction.is_none() => {
                self.plan_replacement(certified, flight.submission.gas).await
            }
            _ => None,
        };
        if self.passes_nonce_on(flight, &last, replacement.is_none()).await {
            return "not_replaced";
        }
        let Replacement { call, max_tip, ceiling } =
            replacement.unwrap_or_else(|| self.cancellation(&flight.submission));
        let batch = flight.batch();
        // All later nonces wait for this one, so it outbids the competition in one step.
        let min_tip = self.view().await.map_or(0, |view| match (max_tip, obstruction) {
            (Some(most), _) => view.space.sufficient_tip(most),
            // A builder considers the urgent transaction only after this one.
            (None, Some(Obstruction::Outbid { tip })) => view.space.sufficient_tip(tip),
            (None, _) if call.cancels => view.space.entry_tip(call.gas),
            (None, _) => 0,
        });
        let mut fees = match self.fees(call.gas, min_tip, ceiling).await {
            Ok(fees) => {
                let fees = fees.within(max_tip, self.config.min_priority_fee_wei);
                Pool::new(&self.rpc).replacement(self.fee_rule(ceiling), fees, &last, call.gas)
            }
            // The fees exceed the ceiling or the endpoint's cap, so raising them does not help. The warning below
            // names both limits.
            Err(_) => None,
        };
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
        if max_tip.is_some_and(|most| fees.priority > most) {
            tracing::debug!(nonce, "a higher tip would exceed what the operations pay");
            return "not_replaced";
        }
        if !call.cancels && !pin::may_resend(&self.rpc, flight).await {
            return "not_replaced";
        }
        match self.transmit(batch, None, &mut flight.submission, &call, Offer { fees, ceiling }, None).await {
            // It is in a block that has not arrived here yet.
            Ok(NodeReply::NonceTaken) => return "not_replaced",
            Ok(_) => {}
            Err(error) => {
                tracing::error!(nonce, %error, "cannot send a replacement");
                return "not_replaced";
            }
        }
        // Only now, because an endpoint that lags may have hidden its block.
        if let (Some(Obstruction::Skipped { bytes }), Some(certified)) = (obstruction, &flight.certified) {
            // By then, the batches that were proposed before performers learned of it have expired.
            let validity = certified
                .batch
                .valid_until()
                .saturating_sub(self.clock.schedule().start_seconds(certified.batch.slot()));
            self.backlog.skipped.record(bytes, self.clock.now_ms() / 1_000 + validity);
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

    /// The transaction with which a stuck submission is replaced; `None` when it is too late, would settle
    /// nothing any more, or no longer covers the base fee.
    async fn plan_replacement(&self, certified: &Certified, gas: u64) -> Option<Replacement> {
        if self.is_too_late(certified) {
            return None;
        }
        let data = call::submit(certified);
        let call = Call::new(self.contracts.attestation_center, data.clone(), gas);
        match self.dry_run(certified, &data, Vec::new()).await {
            Err(cause) if cause.is_of_the_chain() => {
                tracing::info!(%cause, "a stuck submission is not needed any more");
                None
            }
            Ok((trial, _)) => {
                // A replacement would lose money, so the transaction is cancelled.
                if self.ensure_covers_base_fee(certified, &trial).is_err() {
                    return None;
                }
                let is_contested = self.view().await.is_ok_and(|view| view.space.is_contested());
                let max_tip = if is_contested { self.surplus_per_gas(&trial) } else { None };
                Some(Replacement { call, max_tip, ceiling: self.ceiling(&trial) })
            }
            // If no endpoint responds, the transaction stays unchanged.
            Err(_) => Some(Replacement { call, max_tip: None, ceiling: self.config.max_fee_wei }),
        }
    }

    fn cancellation(&self, submission: &Submission) -> Replacement {
        Replacement {
            call: Call::cancel(self.account.address()),
            max_tip: None,
            ceiling: self.cancel_ceiling(submission),
        }
    }

    /// Uses up a nonce that nothing else will use.
    pub(super) async fn fill(&self, nonce: u64) -> Outcome {
        let mut submission = Submission::prepared(nonce, Call::CANCEL_GAS, 1);
        let Replacement { call, ceiling, .. } = self.cancellation(&submission);
        let sending = async {
            let fees = self.fees(call.gas, 0, ceiling).await?;
            self.transmit(None, None, &mut submission, &call, Offer { fees, ceiling }, None).await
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
