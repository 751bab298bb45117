//! Back-pressure: a certificate gets a nonce only if the chain can include it well before it expires.
//!
//! A transaction waits behind all earlier nonces, and an expired one costs a cancellation. A certificate without a
//! nonce expires for free.
//!
//! Fewer than `max_in_flight` transactions may be unmined. Judging by recent blocks, they and the new one must fit
//! within half of the certificate's remaining validity. Gas counts as available if it was unused, paid a lower tip, or
//! was the submitter's own. Five round trips to the endpoint are added to that time, up to four fifths of the validity,
//! because a waiting certificate takes that long to follow a block.
//!
//! Blocks over 60% full are crowded. Then only the first standby submits, and only if the aggregator sends nothing. Its
//! turn comes late, so for one slot it sends as much as fits the next block, and counts the gas of the network's other
//! submitters as available.

use std::collections::{BTreeMap, HashMap};
use std::sync::Arc;
use std::time::Duration;

use alloy::eips::{BlockId, BlockNumHash};
use alloy::primitives::Address;
use alloy::sol_types::SolEvent;
use ditto_chain::bindings::attestation_center::AttestationCenter::BatchCertified;
use ditto_chain::{Head, LogEntry, LogFilter, LogPager, Rpc, RpcError};
use ditto_tx::{Account, SenderState};
use parking_lot::Mutex;
use tokio::sync::OnceCell;

use super::nonce_order::NonceOrder;
use super::reverting::Reverting;
use super::skipped::Skipped;
use super::stranded::Unmined;
use super::turns::Turns;
use super::{AtHead, SubmitError};
use crate::batch::{Certified, PartId};
use crate::block_space::BlockSpace;
use crate::block_times::SLOW_BLOCK;

/// The share of its remaining validity within which a transaction should be mined. The rest covers a drop in room.
const HORIZON: f64 = 0.5;
/// A certificate that waits reaches the pool this many round trips after the block that made room for it: those for the
/// head, the view, the simulation and the transaction. The queue covers that time too, or blocks would stay empty.
const REFILL_ROUND_TRIPS: u32 = 5;
/// The horizon, including those round trips, is at most this share of the remaining validity.
const LONGEST_HORIZON: f64 = 0.8;
/// Full nodes have the state of at least this many blocks.
const STATE_BLOCKS: u64 = 64;

/// A transaction's demand for block space.
#[derive(Clone, Copy, Debug)]
pub(super) struct Bid {
    pub gas_limit: u64,
    pub gas_used: u64,
    /// In wei per gas.
    pub tip: u64,
}

/// The chain at one head.
#[derive(Debug)]
pub(super) struct ChainView {
    pub head: Head,
    pub space: BlockSpace,
    /// The submitter's account.
    pub sender: SenderState,
    round_trip: Duration,
    network_gas: OnceCell<u64>,
}

/// The submitter's recent transactions, and the certificates that wait for room.
#[derive(Debug, Default)]
pub struct Backlog {
    /// Cached per head, so that a slot's batches share its requests.
    view: AtHead<Arc<ChainView>>,
    /// The bids of sent transactions by nonce, with the head at which each was first seen mined.
    sent: Mutex<BTreeMap<u64, (Bid, Option<u64>)>>,
    /// The bids of certificates that wait for room, with the end of their validity.
    held: Mutex<HashMap<PartId, (Bid, u64)>>,
    pub(super) unmined: Unmined,
    pub(super) order: NonceOrder,
    pub(super) reverting: Reverting,
    pub(super) skipped: Skipped,
    pub(super) turns: Turns,
}

impl Backlog {
    /// The chain at this head.
    pub(super) async fn view(&self, rpc: &Rpc, account: &Account, head: Head) -> Result<Arc<ChainView>, RpcError> {
        let read = async {
            let space = BlockSpace::read(rpc, BlockNumHash::new(head.number, head.hash));
            let (space, sender) = tokio::try_join!(space, SenderState::read(rpc, account.address()))?;
            if account.next_nonce().is_none() {
                account.taken(sender.mined);
            }
            let round_trip = ditto_chain::round_trip(rpc);
            let view = ChainView { head, space, sender, round_trip, network_gas: OnceCell::new() };
            self.advance(&view);
            Ok(Arc::new(view))
        };
        self.view.get(Some(head.hash), read).await
    }

    /// Notes which transactions are mined, and drops entries that are out of date.
    fn advance(&self, view: &ChainView) {
        let oldest = view.space.blocks().first().map_or(0, |block| block.number);
        self.sent.lock().retain(|nonce, (_, mined_at)| {
            *mined_at = if *nonce < view.sender.mined { Some(mined_at.unwrap_or(view.head.number)) } else { None };
            mined_at.is_none_or(|block| block >= oldest)
        });
        self.unmined.forget_below(view.sender.mined);
        self.held.lock().retain(|_, (_, valid_until)| *valid_until >= view.head.timestamp);
    }

    /// Whether the chain has room for a transaction behind the unmined ones. `left` is its remaining validity.
    /// `inherited` is set for a standby in its turn: the gas that all submitters used in the recent blocks.
    pub(super) fn has_room(
        &self,
        view: &ChainView,
        nonce: u64,
        bid: Bid,
        left: Duration,
        inherited: Option<u64>,
    ) -> bool {
        let space = &view.space;
        let sent = self.sent.lock();
        let ahead: u64 =
            sent.range(view.sender.mined..nonce.max(view.sender.mined)).map(|(_, (bid, _))| bid.gas_used).sum();
        // Gas that this submitter has used is available to it again.
        let mined = sent.range(..view.sender.mined).map(|(_, (own, _))| own);
        let knows_tips = space.blocks().iter().any(|block| !block.tips.is_empty());
        let own_gas: u64 = mined.filter(|own| !knows_tips || own.tip >= bid.tip).map(|own| own.gas_used).sum();
        let room_with = |tip, gas: u64| space.room(tip).saturating_add(gas / space.blocks().len().max(1) as u64);
        // The tips of other submitters are unknown, so their gas may be among that of lower tips.
        let room = room_with(bid.tip, own_gas).max(room_with(0, inherited.unwrap_or_default())).min(space.gas_limit());
        let horizon = left.mul_f64(HORIZON) + REFILL_ROUND_TRIPS * view.round_trip;
        let blocks = space.blocks_in(horizon.min(left.mul_f64(LONGEST_HORIZON)));
        // An outbid transaction must fit into one block. It would otherwise stay in the pool ahead of the next slot's
        // tipped batches.
        let blocks = if view.is_outbid(bid.tip) { blocks.min(1.0) } else { blocks };
        if !space.is_crowded() && ahead == 0 {
            return bid.gas_limit <= space.gas_limit();
        }
        // A standby's turn comes so late that the next block may be the last one.
        let blocks = if space.is_crowded() && inherited.is_none() { blocks } else { blocks.max(1.0) };
        // A builder needs room for the whole gas limit.
        bid.gas_limit <= room && ahead.saturating_add(bid.gas_limit) as f64 <= room as f64 * blocks
    }

    /// Records a transaction that gets this nonce.
    pub(super) fn sent(&self, nonce: u64, bid: Bid) {
        self.sent.lock().insert(nonce, (bid, None));
    }

    /// Records that a certificate waits for room.
    pub(super) fn hold(&self, certified: &Certified, bid: Bid, head: u64) -> SubmitError {
        self.held.lock().insert(certified.id(), (bid, certified.batch.valid_until()));
        SubmitError::ChainFull { head }
    }

    /// The last bid of a certificate that waits. It need not be simulated again while that has no room.
    pub(super) fn held(&self, id: PartId) -> Option<Bid> {
        self.held.lock().get(&id).map(|(bid, _)| *bid)
    }
}

impl ChainView {
    /// Whether higher tips fill most of a slow chain's blocks. Such a transaction would hold up later nonces that pay more.
    fn is_outbid(&self, tip: u64) -> bool {
        let space = &self.space;
        let by_others = space.room(u64::MAX).saturating_sub(space.room(tip.saturating_add(1)));
        space.blocks_in(SLOW_BLOCK) <= 1.0 && by_others > space.gas_limit() / 2
    }

    /// The milliseconds for which an outbid transaction leaves the next nonces to tipped batches: until halfway to the next block.
    pub(super) fn yields_for(&self, tip: u64, now_ms: u64) -> u64 {
        if !self.is_outbid(tip) {
            return 0;
        }
        let half_ms = (500.0 / self.space.blocks_in(Duration::from_secs(1))) as u64;
        self.head.timestamp.saturating_mul(1_000).saturating_add(half_ms).saturating_sub(now_ms).min(half_ms)
    }

    /// The gas of all submissions in the recent blocks.
    pub(super) async fn network_gas(&self, rpc: &Rpc, center: Address) -> Result<u64, RpcError> {
        let read = async || {
            let to = self.head.number;
            let topics = vec![vec![BatchCertified::SIGNATURE_HASH]];
            let from = self.space.blocks().first().map_or(to, |block| block.number);
            let filter = LogFilter { address: vec![center], topics, from, to };
            let page = LogPager::default().page(rpc, BlockNumHash::new(to, self.head.hash), &filter).await?;
            let mut hashes: Vec<_> =
                page.logs.into_iter().filter_map(LogEntry::from_log).map(|log| log.transaction_hash).collect();
            hashes.dedup();
            let receipts = ditto_tx::receipts(rpc, &hashes).await?;
            Ok(receipts.iter().flatten().map(|receipt| receipt.gas_used).fold(0, u64::saturating_add))
        };
        self.network_gas.get_or_try_init(read).await.copied()
    }

    /// Whether an account has a transaction in the endpoint's pool, in the recent blocks, or in the last `period`.
    pub(super) async fn is_sending(&self, rpc: &Rpc, account: Address, period: Duration) -> Result<bool, RpcError> {
        let blocks = (self.space.blocks_in(period) as u64).min(STATE_BLOCKS).max(self.space.blocks().len() as u64);
        let before = self.head.number.saturating_sub(blocks);
        let (before, pending) =
            tokio::try_join!(rpc.nonce(account, before.into()), rpc.nonce(account, BlockId::pending()))?;
        Ok(pending > before)
    }
}

#[cfg(test)]
mod tests {
    use alloy::primitives::{B256, U256};

    use super::*;
    use crate::block_space::tests::space;

    const BID: Bid = Bid { gas_limit: 5_000_000, gas_used: 3_000_000, tip: 10 };

    fn view(space: BlockSpace, mined: u64) -> ChainView {
        let head = Head { number: 100, hash: B256::ZERO, parent: B256::ZERO, timestamp: 100, base_fee: 1 };
        let sender = SenderState { mined, balance: U256::ZERO, is_delegated: false };
        ChainView { head, space, sender, round_trip: Duration::ZERO, network_gas: OnceCell::new() }
    }

    /// The number of transactions that get a nonce with this many seconds of validity.
    fn admitted(backlog: &Backlog, view: &ChainView, seconds: u64) -> usize {
        backlog.advance(view);
        let nonces = (view.sender.mined..)
            .take_while(|nonce| backlog.has_room(view, *nonce, BID, Duration::from_secs(seconds), None));
        nonces.fold(0, |count, nonce| {
            backlog.sent(nonce, BID);
            count + 1
        })
    }

    #[test]
    fn the_queue_is_as_long_as_half_of_the_validity_clears() {
        let with = |used, tips: &[u64], seconds| admitted(&Backlog::default(), &view(space(used, tips), 0), seconds);
        assert_eq!(with(0, &[], 4), 19);
        let remote = ChainView { round_trip: Duration::from_millis(100), ..view(space(0, &[]), 0) };
        assert_eq!(admitted(&Backlog::default(), &remote, 4), 24, "it also covers the time to refill it");
        assert_eq!(with(0, &[], 0), 9, "an empty chain includes the next block's worth");
        assert_eq!(with(30_000_000, &[1, 1, 1], 4), 19, "lower tips are displaced");
        assert_eq!(with(30_000_000, &[1, 99, 99], 4), 6);
        assert_eq!(with(30_000_000, &[1, 99, 99], 0), 0);
        assert_eq!(with(26_000_000, &[99], 600), 0, "no block has room for its gas limit");
    }

    #[test]
    fn on_a_slow_chain_an_outbid_transaction_yields_and_queues_for_one_block() {
        let fast = space(30_000_000, &[1, 99, 99]);
        let mut blocks = fast.blocks().to_vec();
        for block in &mut blocks {
            block.timestamp *= 12;
        }
        let slow = view(BlockSpace::new(blocks), 0);
        assert_eq!([101_000, 106_000].map(|now_ms| slow.yields_for(BID.tip, now_ms)), [5_000, 0]);
        assert_eq!([slow.yields_for(99, 101_000), view(fast, 0).yields_for(BID.tip, 100_000)], [0, 0]);
        assert_eq!(admitted(&Backlog::default(), &slow, 48), 2);
    }

    #[test]
    fn a_standby_fills_the_next_block_as_far_as_those_before_it_did() {
        let (backlog, view) = (Backlog::default(), view(space(27_000_000, &[99]), 0));
        (0..20).for_each(|nonce| backlog.sent(nonce, BID));
        let with = |gas| (0..20).filter(|nonce| backlog.has_room(&view, *nonce, BID, Duration::ZERO, gas)).count();
        assert_eq!([None, Some(0), Some(4 * 12_000_000), Some(4 * 27_000_000)].map(with), [0, 0, 4, 9]);
    }

    #[test]
    fn the_submitters_own_transactions_are_not_competition() {
        for tips in [&[][..], &[BID.tip]] {
            let backlog = Backlog::default();
            (0..36).for_each(|nonce| backlog.sent(nonce, BID));
            assert_eq!(admitted(&backlog, &view(space(27_000_000, tips), 36), 4), 19);
        }
    }
}
