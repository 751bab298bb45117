//! Searches backwards for one log.

use alloy::eips::BlockNumHash;
use alloy::rpc::types::Log;

use crate::{LogFilter, Rpc, RpcError};

/// The result of a search backwards.
pub enum LastLog<T> {
    Found(T),
    /// The endpoint returned no such log. It may have pruned one without saying so.
    NotReturned,
    /// The requests ran out before the first block.
    Abandoned,
}

/// As [`Rpc::find_last_log`], but says whether the search was complete.
///
/// # Errors
/// The same.
pub async fn last_log<T>(
    rpc: &Rpc,
    anchor: BlockNumHash,
    filter: &LogFilter,
    requests: usize,
    mut select: impl FnMut(&Log) -> Option<T>,
) -> Result<LastLog<T>, RpcError> {
    let usual = rpc.limits().log_blocks;
    let mut to = filter.to;
    let mut blocks = usual;
    let mut growth = 2;
    for _ in 0..requests {
        let from = filter.from.max(to.saturating_sub(blocks - 1));
        match rpc.read_logs(anchor, LogFilter { from, to, ..filter.clone() }).await {
            Ok(logs) => {
                if let Some(found) = logs.iter().rev().find_map(&mut select) {
                    return Ok(LastLog::Found(found));
                }
                if from == filter.from {
                    return Ok(LastLog::NotReturned);
                }
                to = from - 1;
                blocks = blocks.saturating_mul(growth);
            }
            Err(error) => {
                // A long page may just time out.
                let is_refusal = blocks > usual || matches!(error, RpcError::Node { .. } | RpcError::TooLarge { .. });
                if !is_refusal || from >= to {
                    return Err(error);
                }
                blocks = (to - from).div_ceil(2);
                growth = 1;
            }
        }
    }
    Ok(LastLog::Abandoned)
}

impl Rpc {
    /// Searches backwards for the newest log that `select` accepts, with at most `requests` requests. Pages grow until
    /// the endpoint refuses one.
    ///
    /// # Errors
    /// As [`Self::logs`], and when the endpoint refuses a single block, as it does where its history ends.
    pub async fn find_last_log<T>(
        &self,
        anchor: BlockNumHash,
        filter: &LogFilter,
        requests: usize,
        select: impl FnMut(&Log) -> Option<T>,
    ) -> Result<Option<T>, RpcError> {
        Ok(match last_log(self, anchor, filter, requests, select).await? {
            LastLog::Found(found) => Some(found),
            LastLog::NotReturned | LastLog::Abandoned => None,
        })
    }
}
