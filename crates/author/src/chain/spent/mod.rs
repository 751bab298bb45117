//! Reads a workflow's operations from the validator module's bitmap, which has a bit for every slot.
//!
//! Most of a long history is empty, so only the words that the module's [`lists`] point to are read.

mod lists;
mod words;

use std::collections::BTreeMap;
use std::ops::RangeInclusive;
use std::sync::Arc;

use alloy::primitives::{Address, U256};
use ditto_chain::RpcError;
use ditto_protocol::clock::Slot;
use ditto_protocol::task::{Occurrence, Region, Share, WorkflowId};
use futures::TryFutureExt;
use futures::future::try_join_all;

use crate::chain::cache::{self, Key};
use crate::chain::network::Network;
use crate::chain::publication_time;

/// Up to this many slots are read without the lists. Their bitmap is smaller than the module's code, which would have to
/// be fetched to check the layout.
const FEW_SLOTS: Slot = 32_768;
/// The lists of this many slots take 16 requests, about as many as finding the publication.
const MANY_SLOTS: Slot = 1 << 25;
/// The operations of each region that a report lists: far more than the evaluator keeps, or a view shows.
const LATEST: usize = 2_048;
const REGIONS: [Region; 3] = [Region::Whole, Region::Parts, Region::Discards];

/// The words of a region that have bits, by index.
type Words = BTreeMap<u64, U256>;

/// One region of a workflow's bitmap.
#[derive(Clone, Copy)]
struct Bitmap<'a> {
    network: &'a Network,
    account: Address,
    workflow: WorkflowId,
    region: Region,
}

/// The latest operations of a workflow's versions, and the numbers of earlier ones.
#[derive(Clone, Debug, Default)]
pub(crate) struct Spent {
    /// Oldest first. Each region of each version has its own limit, so many operations of one kind do not hide another.
    pub latest: Vec<(Occurrence, Share)>,
    /// The first slot from which no operation is left out.
    pub complete_from: Slot,
    /// How many are left out, by version and share.
    earlier: BTreeMap<(WorkflowId, Share), u64>,
}

impl Spent {
    /// The number of operations that are left out, among those of the versions and shares that `counts`.
    pub(crate) fn earlier(&self, counts: impl Fn(WorkflowId, Share) -> bool) -> u64 {
        self.earlier.iter().filter(|((version, share), _)| counts(*version, *share)).map(|(_, count)| count).sum()
    }

    /// The operations since the last one that is left out, oldest first. The first may be in the middle of a run.
    pub(crate) fn without_gaps(&self) -> &[(Occurrence, Share)] {
        &self.latest[self.latest.partition_point(|(occurrence, _)| occurrence.slot < self.complete_from)..]
    }

    /// Lists the operations in a region's newest words until there are at least `limit`, and counts the others.
    fn add(&mut self, workflow: WorkflowId, region: Region, words: &Words, limit: usize) {
        let mut listed = 0;
        for (index, bits) in words.iter().rev() {
            if listed < limit {
                listed += bits.count_ones();
                let operations = region.executed(*index, *bits);
                self.latest.extend(operations.map(|(slot, share)| (Occurrence { workflow, slot }, share)));
                continue;
            }
            self.complete_from = self.complete_from.max((index + 1) * region.slots());
            for (share, mask) in shares(region) {
                *self.earlier.entry((workflow, *share)).or_default() += (bits & mask).count_ones() as u64;
            }
        }
    }
}

/// The bits of a region's words that stand for each share.
fn shares(region: Region) -> &'static [(Share, U256)] {
    const EVEN: U256 = U256::from_limbs([0x5555_5555_5555_5555; 4]);
    const ODD: U256 = U256::from_limbs([0xaaaa_aaaa_aaaa_aaaa; 4]);
    match region {
        Region::Whole => &[(Share::Whole, U256::MAX)],
        Region::Parts => &[(Share::Idle, EVEN), (Share::Part, ODD)],
        Region::Discards => &[(Share::Discarded, U256::MAX)],
    }
}

/// As many operations as a report needs. An older one costs only its bit.
pub(super) async fn latest_operations(
    network: &Network,
    account: Address,
    versions: &[WorkflowId],
) -> Result<Spent, RpcError> {
    operations(network, account, versions, LATEST).await
}

/// All operations of these versions of a workflow, oldest first.
pub(super) async fn all_operations(
    network: &Network,
    account: Address,
    versions: &[WorkflowId],
) -> Result<Vec<(Occurrence, Share)>, RpcError> {
    Ok(operations(network, account, versions, usize::MAX).await?.latest)
}

async fn operations(
    network: &Network,
    account: Address,
    versions: &[WorkflowId],
    limit: usize,
) -> Result<Spent, RpcError> {
    let mut spent = Spent::default();
    let Some(pace) = network.pace() else { return Ok(spent) };
    let last = pace.slot_from(network.block.timestamp.saturating_add(pace.pin_lag));
    let mut reads = Vec::new();
    for &workflow in versions {
        let read = read_regions(&REGIONS, network, account, workflow, 0..=last).map_ok(Arc::new);
        reads.push(cache::once(network, Key::Spent { account, workflow }, Box::pin(read)));
    }
    for (workflow, regions) in versions.iter().zip(try_join_all(reads).await?) {
        for (region, words) in regions.iter() {
            spent.add(*workflow, *region, words, limit);
        }
    }
    spent.latest.sort_unstable_by_key(|(occurrence, _)| occurrence.slot);
    Ok(spent)
}

/// The operations in these parts of the bitmap, oldest first.
pub(crate) async fn executed(
    regions: &[Region],
    network: &Network,
    account: Address,
    workflow: WorkflowId,
    slots: RangeInclusive<Slot>,
) -> Result<Vec<(Occurrence, Share)>, RpcError> {
    let mut spent = Spent::default();
    for (region, words) in read_regions(regions, network, account, workflow, slots).await? {
        spent.add(workflow, region, &words, usize::MAX);
    }
    spent.latest.sort_unstable_by_key(|(occurrence, _)| *occurrence);
    Ok(spent.latest)
}

async fn read_regions(
    regions: &[Region],
    network: &Network,
    account: Address,
    workflow: WorkflowId,
    slots: RangeInclusive<Slot>,
) -> Result<Vec<(Region, Words)>, RpcError> {
    let (mut first, last) = slots.into_inner();
    // A planned workflow has the id 0.
    if workflow == 0 {
        return Ok(Vec::new());
    }
    if last.saturating_sub(first) > MANY_SLOTS {
        first = first.max(first_slot(network, workflow).await);
    }
    let mut reads = Vec::new();
    for &region in regions {
        reads.push(Bitmap { network, account, workflow, region }.used_words(first, last));
    }
    Ok(regions.iter().copied().zip(try_join_all(reads).await?).collect())
}

/// The slot of a workflow's publication, or zero if that is unknown.
async fn first_slot(network: &Network, workflow: WorkflowId) -> Slot {
    let published = publication_time::exact(network, workflow).await.unwrap_or_default();
    network.schedule.and_then(|schedule| schedule.slot_at_ms(published.saturating_mul(1_000))).unwrap_or_default()
}

impl Bitmap<'_> {
    async fn used_words(self, first: Slot, last: Slot) -> Result<Words, RpcError> {
        let Self { network, workflow, region, .. } = self;
        let since = |first: Slot| first / region.slots()..last / region.slots() + 1;
        let ranges = if last.saturating_sub(first) <= FEW_SLOTS {
            vec![since(first)]
        } else if let Ok(listed) = self.listed_words(since(first)).await {
            listed
        } else {
            // Without the lists, all words since the publication are read.
            vec![since(first.max(first_slot(network, workflow).await))]
        };
        self.words(&ranges).await
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    proptest::proptest! {
        #[test]
        fn the_latest_and_the_counted_operations_are_all(bits: Vec<[u64; 4]>, limit in 0_usize..2_000) {
            let words = Words::from_iter((0..).zip(bits.into_iter().map(U256::from_limbs)));
            for region in REGIONS {
                let [all, cut] = [usize::MAX, limit].map(|limit| {
                    let mut spent = Spent::default();
                    spent.add(7, region, &words, limit);
                    spent
                });
                assert!((limit.min(all.latest.len())..limit + 256).contains(&cut.latest.len()));
                let since_cut = all.latest.iter().filter(|(one, _)| one.slot >= cut.complete_from);
                assert!(since_cut.eq(&cut.latest));
                for share in [Share::Whole, Share::Part, Share::Idle, Share::Discarded] {
                    let listed = |spent: &Spent| spent.latest.iter().filter(|(_, other)| *other == share).count() as u64;
                    assert_eq!(listed(&cut) + cut.earlier(|_, other| other == share), listed(&all));
                }
            }
        }
    }
}
