//! Reads the announcement as a node knows it: with the history in its state directory, which it leaves unchanged.

use std::path::Path;

use alloy::primitives::{Address, B256};
use ditto_chain::{Rpc, RpcUrl};

use super::search::Depth;
use super::stored::endpoint_error;
use super::{Announcement, AnnouncementError, NO_HISTORY};

/// As [`Announcement::read`].
///
/// # Errors
/// Names the flag to correct.
pub async fn read_with_state(
    node: &RpcUrl,
    contract: Address,
    state_dir: &Path,
) -> Result<Announcement, AnnouncementError> {
    Announcement::latest(node, contract, Depth::Node, Some(state_dir)).await
}

/// As [`Announcement::at`].
///
/// # Errors
/// When the endpoint does not answer, or the address has another contract.
pub async fn report_with_state(
    rpc: &Rpc,
    contract: Address,
    block: B256,
    state_dir: &Path,
) -> Result<Announcement, AnnouncementError> {
    let stored = Announcement::stored(rpc, contract, block).await?;
    stored.in_force(rpc, block, Depth::Report, Some(state_dir)).await.map_err(endpoint_error)
}

/// The reason why an operator would sign nothing under this announcement.
#[must_use]
pub fn missing_history(announcement: &Announcement) -> Option<&str> {
    announcement.lacks_history().then(|| announcement.broken().unwrap_or(NO_HISTORY))
}
