//! Limits the requests of a run's calls, with the same outcome at every operator.
//!
//! Reads execute together, but are charged in the order in which the script made them. One that needs more than the
//! earlier ones leave is refused, even if it has finished first.

use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};

use futures::FutureExt;
use futures::channel::oneshot;
use futures::future::Shared;
use parking_lot::Mutex;

use super::Unanswered;

/// Most requests of a run's calls, beyond one for each read. With those of refused reads, a run sends at most twice as many.
const MAX_FURTHER_PAGES: usize = 128;

/// The requests that a read leaves to later ones, once it has ended.
type Left = Shared<oneshot::Receiver<usize>>;

#[derive(Debug, Default)]
pub(super) struct Budget {
    /// The requests that all reads have asked for so far.
    pages: AtomicUsize,
    after_last_read: Mutex<Option<Left>>,
    has_ended: AtomicBool,
}

/// One read's part of the budget.
pub(super) struct Share<'a> {
    budget: &'a Budget,
    pages: usize,
    before: Option<Left>,
    after: oneshot::Sender<usize>,
}

impl Budget {
    /// The share of the run's next read.
    pub(super) fn share(&self) -> Share<'_> {
        let (after, left) = oneshot::channel();
        let before = self.after_last_read.lock().replace(left.shared());
        Share { budget: self, pages: 0, before, after }
    }

    pub(super) fn end(&self) {
        self.has_ended.store(true, Ordering::Relaxed);
    }
}

impl Share<'_> {
    /// Counts requests before they are sent. Once the run is over its limit, this waits for the earlier reads.
    pub(super) async fn spend(&mut self, pages: usize) -> Result<(), Unanswered> {
        self.pages += pages;
        let is_over_limit = self.budget.pages.fetch_add(pages, Ordering::Relaxed) + pages > MAX_FURTHER_PAGES;
        if is_over_limit && self.pages > self.left().await? {
            return Err(Unanswered::Gas);
        }
        if self.budget.has_ended.load(Ordering::Relaxed) { Err(Unanswered::Failed) } else { Ok(()) }
    }

    /// Waits for the earlier reads, and checks that they have left enough.
    pub(super) async fn close(self) -> Result<(), Unanswered> {
        let left = self.left().await?;
        // The next read may have been dropped with its run.
        self.after.send(left.saturating_sub(self.pages)).ok();
        if self.pages > left { Err(Unanswered::Gas) } else { Ok(()) }
    }

    async fn left(&self) -> Result<usize, Unanswered> {
        let Some(before) = self.before.clone() else { return Ok(MAX_FURTHER_PAGES) };
        before.await.map_err(|oneshot::Canceled| Unanswered::Failed)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_later_read_is_refused_whichever_is_faster() {
        for order in [[0, 1], [1, 0]] {
            let budget = Budget::default();
            let mut shares = [budget.share(), budget.share(), budget.share()];
            let spent = order.map(|read: usize| shares[read].spend(100).now_or_never());
            let slower = if order[1] == 0 { Some(Ok(())) } else { None };
            assert_eq!(spent, [Some(Ok(())), slower], "only the later read waits");
            let closed = shares.map(|share| share.close().now_or_never());
            assert_eq!(closed, [Ok(()), Err(Unanswered::Gas), Ok(())].map(Some));
        }
    }

    #[test]
    fn a_read_sends_no_more_than_the_earlier_ones_have_left() {
        let budget = Budget::default();
        let (mut first, mut second) = (budget.share(), budget.share());
        assert_eq!(first.spend(100).now_or_never(), Some(Ok(())));
        assert_eq!(first.close().now_or_never(), Some(Ok(())));
        assert_eq!(second.spend(28).now_or_never(), Some(Ok(())));
        assert_eq!(second.spend(1).now_or_never(), Some(Err(Unanswered::Gas)));
    }
}
