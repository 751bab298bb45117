//! Reads a workflow's operations from the validator module's bitmap, which has a bit for every slot.
//!
//! Most of a long history is empty, so only the words that the module's [`lists`] point to are read.

mod lists;
mod words;

use std::ops::RangeInclusive;

use alloy::primitives::Address;
use ditto_chain::RpcError;
use ditto_protocol::clock::Slot;
use ditto_protocol::task::{Occurrence, Region, Share, WorkflowId};
use futures::future::try_join_all;

use crate::chain::cache::{self, Key};
use crate::chain::network::Network;
use crate::chain::publication_time;

/// Up to this many slots are read without the lists. Their bitmap is smaller than the module's code, which would have to
/// be fetched to check the layout.
const FEW_SLOTS: Slot = 32_768;
/// The lists of this many slots take 16 requests, about as many as finding the publication.
const MANY_SLOTS: Slot = 1 << 25;

/// One region of a workflow's bitmap.
#[derive(Clone, Copy)]
struct Bitmap<'a> {
    network: &'a Network,
    account: Address,
    workflow: WorkflowId,
    region: Region,
}

/// All operations of these versions of a workflow, oldest first.
pub(super) async fn all_operations(
    network: &Network,
    account: Address,
    versions: &[WorkflowId],
) -> Result<Vec<(Occurrence, Share)>, RpcError> {
    let Some(pace) = network.pace() else { return Ok(Vec::new()) };
    let last = pace.slot_from(network.block.timestamp.saturating_add(pace.pin_lag));
    let regions = &[Region::Whole, Region::Parts, Region::Discards];
    let mut reads = Vec::new();
    for &workflow in versions {
        let read = Box::pin(executed(regions, network, account, workflow, 0..=last));
        reads.push(cache::once(network, Key::Spent { account, workflow }, read));
    }
    let mut all = try_join_all(reads).await?.concat();
    all.sort_unstable_by_key(|(occurrence, _)| occurrence.slot);
    Ok(all)
}

/// The operations in these parts of the bitmap, oldest first.
pub(crate) async fn executed(
    regions: &[Region],
    network: &Network,
    account: Address,
    workflow: WorkflowId,
    slots: RangeInclusive<Slot>,
) -> Result<Vec<(Occurrence, Share)>, RpcError> {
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
        reads.push(Bitmap { network, account, workflow, region }.operations(first, last));
    }
    let mut found = try_join_all(reads).await?.concat();
    found.sort_unstable_by_key(|(occurrence, _)| *occurrence);
    Ok(found)
}

/// The slot of a workflow's publication, or zero if that is unknown.
async fn first_slot(network: &Network, workflow: WorkflowId) -> Slot {
    let published = publication_time::exact(network, workflow).await.unwrap_or_default();
    network.schedule.and_then(|schedule| schedule.slot_at_ms(published.saturating_mul(1_000))).unwrap_or_default()
}

impl Bitmap<'_> {
    async fn operations(self, first: Slot, last: Slot) -> Result<Vec<(Occurrence, Share)>, RpcError> {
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
        let words = self.words(&ranges).await?;
        let executed = words.into_iter().flat_map(|(index, bits)| region.executed(index, bits));
        Ok(executed.map(|(slot, share)| (Occurrence { workflow, slot }, share)).collect())
    }
}
