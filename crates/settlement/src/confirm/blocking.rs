//! Cancels transactions that hold up better ones. All later nonces wait for one that the chain does not take.
//!
//! - Blocks have left out a transaction, and an urgent one waits behind it. Its certificate is submitted again behind that one.
//! - A sequencer has skipped a transaction although its blocks had room, probably for its size. Others of about that size would
//!   be skipped too.

use alloy::eips::BlockNumHash;
use ditto_chain::{BlockSpace, Head, RpcError};
use ditto_daemon::stage::Deadline;
use ditto_protocol::Chain;
use ditto_protocol::network::{SMALL_BATCH_BYTES, compressed_bytes};
use ditto_tx::{Private, SentAt, Stage};
use futures::TryFutureExt;

use super::Confirm;
use super::watched::Flight;
use crate::submit::{Obstruction, Order, call, is_as_large};

/// A block has left a transaction out if it was made this long after the transaction was sent.
const PROPAGATION_MS: u64 = 1_000;
/// A sequencer with room includes a transaction in this time, and in two blocks.
const SEQUENCER_MS: u64 = 2_000;

/// An unmined transaction that carries a certificate.
#[derive(Clone, Copy, Debug)]
struct Queued {
    nonce: u64,
    sent: SentAt,
    /// The transaction's tip, in wei per gas.
    tip: u64,
    /// The lowest tip of its operations. Routine ones all have the same, while their transactions' tips follow the market.
    operations_tip: u128,
}

impl Queued {
    fn is_left_out(self, head: Head, for_ms: u64, blocks: u64) -> bool {
        head.number >= self.sent.block + blocks && head.timestamp.saturating_mul(1_000) >= self.sent.ms + for_ms
    }

    fn is_held_up_by(self, other: Self) -> bool {
        other.nonce < self.nonce && other.tip < self.tip && other.operations_tip < self.operations_tip
    }
}

impl Confirm {
    /// Orders those cancellations. The account has `mined` this many transactions.
    pub(super) async fn cancel_blocking(&mut self, mined: u64, head: Head) -> Result<(), RpcError> {
        let queue: Vec<Queued> = self.watched.flights.iter().filter_map(|flight| self.queued(flight, head)).collect();
        let mut blocking = ahead_of_urgent(&queue, head);
        if blocking.is_empty()
            && let Some(first) = queue.iter().find(|queued| queued.nonce == mined)
            && let Some(bytes) = self.skipped_bytes(*first, head).await?
        {
            let large = queue.iter().filter(|queued| is_as_large(self.bytes_of(queued.nonce), bytes));
            blocking.extend(large.map(|queued| (queued.nonce, Obstruction::Skipped { bytes })));
        }
        for (nonce, obstruction) in blocking {
            // If the queue is full, the next poll tries again. Waiting could make the two stages wait for each other.
            self.watched.flights.retain(|Flight { in_flight, .. }| {
                in_flight.submission.nonce != nonce
                    || self.submit.try_send(Order::Cancel(in_flight.clone(), obstruction), Deadline::NONE).is_err()
            });
        }
        Ok(())
    }

    /// `None` unless it waits in the public pool, and pays the base fee.
    fn queued(&self, flight: &Flight, head: Head) -> Option<Queued> {
        let submission = &flight.in_flight.submission;
        let last = submission.signed.last()?;
        let is_public = submission.stage == Stage::Sent && self.broadcast.block_of(last).is_none();
        if !is_public || last.cancels || u128::from(last.max_fee) < head.base_fee || flight.tracker.awaits_receipt() {
            return None;
        }
        let operations_tip = flight.in_flight.certified.as_ref()?.operations_tip();
        Some(Queued { nonce: submission.nonce, sent: flight.sent, tip: last.priority_fee, operations_tip })
    }

    /// The size of the first transaction in the queue, if a sequencer seems to skip it.
    async fn skipped_bytes(&self, first: Queued, head: Head) -> Result<Option<usize>, RpcError> {
        // It could not be mined before it was the first.
        let since = self.watched.last_mined.filter(|mined| mined.ms > first.sent.ms).unwrap_or(first.sent);
        let has_waited = Queued { sent: since, ..first }.is_left_out(head, SEQUENCER_MS, 2);
        if !has_waited || !Chain::has_sequencer(self.rpc.chain()) {
            return Ok(None);
        }
        let bytes = self.bytes_of(first.nonce);
        if bytes <= SMALL_BATCH_BYTES {
            return Ok(None);
        }
        let reading = BlockSpace::read(&self.rpc, BlockNumHash::new(head.number, head.hash));
        let is_contested = reading.map_ok(|space| space.is_contested());
        Ok((!self.watched.is_contested.get(Some(head.hash), is_contested).await?).then_some(bytes))
    }

    /// The compressed size of the submission with this nonce.
    fn bytes_of(&self, nonce: u64) -> usize {
        let flight = self.watched.flights.iter().find(|flight| flight.in_flight.submission.nonce == nonce);
        let certified = flight.and_then(|flight| flight.in_flight.certified.as_ref());
        certified.map_or(0, |certified| compressed_bytes(&call::submit(certified)))
    }
}

/// The nonces of the transactions that blocks have left out, and behind which an urgent one waits.
fn ahead_of_urgent(queue: &[Queued], head: Head) -> Vec<(u64, Obstruction)> {
    let obstruction = |cheaper: &Queued| {
        let urgent = queue.iter().filter(|urgent| urgent.is_held_up_by(*cheaper));
        Some((cheaper.nonce, Obstruction::Outbid { tip: urgent.map(|urgent| urgent.tip).max()? }))
    };
    queue.iter().filter(|queued| queued.is_left_out(head, PROPAGATION_MS, 1)).filter_map(obstruction).collect()
}

#[cfg(test)]
mod tests {
    use alloy::primitives::B256;

    use super::*;

    #[test]
    fn only_a_cheaper_transaction_that_a_block_has_left_out_makes_way() {
        let head = Head { number: 11, hash: B256::ZERO, parent: B256::ZERO, timestamp: 101, base_fee: 0 };
        let sent = SentAt { block: 10, ms: 100_000 };
        let routine = |nonce, tip| Queued { nonce, sent, tip, operations_tip: 1 };
        let urgent = |nonce, tip| Queued { operations_tip: 50, ..routine(nonce, tip) };
        let outbid = |nonce| (nonce, Obstruction::Outbid { tip: 50 });

        let queue = [routine(1, 5), routine(2, 6), urgent(3, 50), routine(4, 5)];
        assert_eq!(ahead_of_urgent(&queue, head), [outbid(1), outbid(2)]);
        assert_eq!(
            ahead_of_urgent(&queue, Head { timestamp: 100, ..head }),
            [],
            "the block may have been built before"
        );
        assert_eq!(ahead_of_urgent(&queue, Head { number: 10, ..head }), []);
        assert_eq!(ahead_of_urgent(&[routine(1, 5), routine(2, 9)], head), [], "only the market has risen");
        assert_eq!(ahead_of_urgent(&[routine(1, 60), urgent(2, 50)], head), [], "the urgent one would be left out too");
    }
}
