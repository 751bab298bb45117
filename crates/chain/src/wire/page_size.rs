//! Learns how many blocks one `eth_getLogs` may cover. Providers word their refusals differently, so it uses only the sizes
//! that were accepted and refused.
//!
//! Pages grow tenfold until one is refused or times out, and a bisection among round sizes then finds the limit. A
//! refused size is tried again after 16 batches of pages. `limits.log_blocks` is only an upper bound. A filter with too
//! many logs does not shrink the pages of other searches below a size that the endpoint has accepted.

use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

/// The most common limit of providers.
pub(crate) const FIRST_BLOCKS: u64 = 10_000;
/// Without a refusal, five pages cover half a year of the fastest chain.
pub(crate) const GROWTH: u64 = 10;
/// After this many full pages, a refused size is tried again: the plan may have changed, or the logs become sparser.
const RETRY_AFTER_PAGES: u32 = 16;

/// The bounds of a limit, in blocks.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct PageSize {
    pub accepted: u64,
    /// Above `accepted`.
    pub refused: Option<u64>,
    /// Full pages since the last refusal.
    streak: u32,
}

impl PageSize {
    /// The size of the next page. Before any refusal, it is at least `first`.
    pub(crate) fn next(&self, first: u64) -> u64 {
        let Some(refused) = self.refused else { return self.accepted.saturating_mul(GROWTH).max(first) };
        if self.streak >= RETRY_AFTER_PAGES {
            return refused;
        }
        let between = || round_sizes().filter(|size| self.accepted < *size && *size < refused);
        between().nth(between().count() / 2).unwrap_or(self.accepted.max(1))
    }

    pub(crate) fn accept(&mut self, blocks: u64) {
        self.streak = self.streak.saturating_add((blocks >= self.accepted).into());
        self.accepted = self.accepted.max(blocks);
        self.refused = self.refused.filter(|refused| *refused > blocks);
    }

    pub(crate) fn refuse(&mut self, blocks: u64) {
        self.streak = 0;
        self.refused = Some(blocks);
        if blocks <= self.accepted {
            self.accepted = 0;
        }
    }
}

/// 1, 2, 5, 10, 20 and so on. Limits are round numbers, so a bisection among these finds most of them exactly.
fn round_sizes() -> impl Iterator<Item = u64> {
    (0..u64::MAX.ilog10()).flat_map(|power| [1, 2, 5].map(|digit| digit * 10_u64.pow(power)))
}

/// The page size of one endpoint, which all searches share. Cheap to clone.
#[derive(Clone, Debug, Default)]
pub(crate) struct Learned(Arc<Mutex<PageSize>>);

impl Learned {
    pub(crate) fn lock(&self) -> MutexGuard<'_, PageSize> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}
