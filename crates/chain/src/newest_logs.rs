//! Searches logs as far back as the endpoint allows.

use alloy::eips::BlockNumHash;
use alloy::rpc::types::Log;
use futures::future::try_join_all;

use crate::logs::AT_ONCE;
use crate::{LogFilter, Rpc, RpcError};

impl Rpc {
    /// Searches a range that may be as long as the chain: at once if the endpoint allows it, otherwise in at most
    /// `pages` pages, the newest first. Returns the first block that was searched, and the logs by block and index.
    ///
    /// # Errors
    /// As [`Self::logs`], and when the endpoint refuses a page.
    pub async fn newest_logs(
        &self,
        anchor: BlockNumHash,
        filter: &LogFilter,
        pages: usize,
    ) -> Result<(u64, Vec<Log>), RpcError> {
        if filter.from > filter.to {
            return Ok((filter.from, Vec::new()));
        }
        let blocks = self.limits().log_blocks;
        match self.read_logs(anchor, filter.clone()).await {
            Ok(logs) => return Ok((filter.from, logs)),
            // Pages would not help.
            Err(error @ (RpcError::Shape { .. } | RpcError::NoBlock { .. })) => return Err(error),
            Err(error) if pages == 0 => return Err(error),
            Err(_) => {}
        }
        let from = filter.from.max(filter.to.saturating_add(1).saturating_sub(blocks.saturating_mul(pages as u64)));
        let parts: Vec<LogFilter> = LogFilter { from, ..filter.clone() }.parts(blocks).collect();
        let mut logs = Vec::new();
        for parts in parts.chunks(AT_ONCE) {
            logs.extend(
                try_join_all(parts.iter().map(|part| self.read_logs(anchor, part.clone())))
                    .await?
                    .into_iter()
                    .flatten(),
            );
        }
        Ok((from, logs))
    }
}
