//! The public searches for logs. Each reads its range in pages, through a [`Pager`].

use alloy::eips::BlockNumHash;
use alloy::rpc::types::Log;

use crate::logs::pager::Pager;
use crate::{LogFilter, Rpc, RpcError};

cfg_select! {
    target_family = "wasm" => {
        use crate::Batcher;
        use crate::LogEntry;
    }
    _ => {
        mod verified;

        pub use self::verified::{LogPage, LogPager, batched_logs};
    }
}

impl Rpc {
    /// Searches a range that may be as long as the chain: at once if the endpoint allows it, otherwise in at most
    /// `pages` pages, the newest first. Returns the first block that was searched, and the logs by block and index.
    ///
    /// # Errors
    /// As [`Self::logs`], and when the endpoint refuses the newest block.
    pub async fn newest_logs(
        &self,
        anchor: BlockNumHash,
        filter: &LogFilter,
        pages: usize,
    ) -> Result<(u64, Vec<Log>), RpcError> {
        let mut pager = Pager::limited(pages).greedy();
        let mut first = filter.to.saturating_add(1).max(filter.from);
        let mut found = Vec::new();
        while first > filter.from && pager.pages() < pages.max(1) {
            let page = match pager.last(self, anchor, &LogFilter { to: first - 1, ..filter.clone() }).await {
                Err(RpcError::Node { .. }) if !found.is_empty() => break,
                page => page?,
            };
            first = page.from;
            found.push(page.logs);
        }
        if pages == 0 && first > filter.from {
            return Err(self.shape("it does not search this range at once"));
        }
        Ok((first, found.into_iter().rev().flatten().collect()))
    }

    /// Searches backwards for the newest log that `select` accepts, in at most `requests` pages.
    ///
    /// # Errors
    /// As [`Self::logs`], and when the endpoint refuses a single block, as it does where its history ends.
    pub async fn find_last_log<T>(
        &self,
        anchor: BlockNumHash,
        filter: &LogFilter,
        requests: usize,
        mut select: impl FnMut(&Log) -> Option<T>,
    ) -> Result<Option<T>, RpcError> {
        let mut pager = Pager::limited(requests);
        let mut rest = filter.clone();
        while pager.pages() < requests {
            let page = pager.last(self, anchor, &rest).await?;
            let found = page.logs.iter().rev().find_map(&mut select);
            if found.is_some() || page.from == filter.from {
                return Ok(found);
            }
            rest.to = page.from - 1;
        }
        Ok(None)
    }
}

#[cfg(target_family = "wasm")]
impl Batcher {
    pub async fn logs(&self, anchor: BlockNumHash, filter: &LogFilter) -> Result<Vec<LogEntry>, RpcError> {
        let mut pager = Pager::default();
        let mut rest = filter.clone();
        let mut found = Vec::new();
        while rest.from <= rest.to {
            let page = pager.first(self.rpc(), anchor, &rest).await?;
            found.extend(page.logs.into_iter().filter_map(LogEntry::from_log));
            rest.from = page.to + 1;
        }
        Ok(found)
    }
}
