//! Keeps a running node's rules up to date with the announcement.

use std::sync::Arc;
use std::time::Duration;

use alloy::primitives::Address;
use ditto_chain::{Heads, Rpc};
use ditto_protocol::internal::{adopt_route, announced_route, await_route};
use ditto_protocol::network::NetworkConfig;
use ditto_runtime::health::Check;
use tokio_util::sync::CancellationToken;

use super::extensions::Extensions;
use super::notice::NODE_SEARCH;
use super::validation::NOTICE_SLOTS;
use super::{Announcement, AnnouncementError, NO_HISTORY};

/// Pause after an endpoint did not answer.
const RETRY_DELAY: Duration = Duration::from_secs(1);
/// Longest wait for the first reading. Without it, the node uses its own configuration meanwhile.
const TIMEOUT: Duration = Duration::from_secs(10);

/// Polls an AttestationCenter, and adopts the editions and changes that it announces.
pub struct Follower {
    /// A clone of the node's rules.
    pub network: NetworkConfig,
    pub rpc: Arc<Rpc>,
    pub heads: Heads,
    pub contract: Address,
    /// Warns of an announcement that is broken, or needs a newer release.
    pub check: Check,
}

impl Follower {
    /// Returns after the first reading, and polls until `stop`. `on_change` gets each new announcement, or the error
    /// if the address has another contract.
    pub async fn start(
        self,
        on_change: impl Fn(Result<&Announcement, &AnnouncementError>) + Send + Sync + 'static,
        stop: CancellationToken,
    ) {
        self.check.ready();
        await_route(&self.network.adopted);
        let has_read = CancellationToken::new();
        let first = has_read.clone();
        let interval = Duration::from_secs(self.network.slot_seconds.saturating_mul(NOTICE_SLOTS / 3));
        tokio::spawn(stop.clone().run_until_cancelled_owned(async move {
            let mut last = None;
            if self.heads.latest().is_none() {
                tokio::time::timeout(RETRY_DELAY, self.heads.clone().changed()).await.ok();
            }
            loop {
                let answered = self.poll(&mut last, &on_change).await;
                if answered {
                    has_read.cancel();
                }
                tokio::time::sleep(if answered { interval } else { RETRY_DELAY }).await;
            }
        }));
        if tokio::time::timeout(TIMEOUT, stop.run_until_cancelled(first.cancelled())).await.is_err() {
            tracing::warn!("the network's announcement cannot be read; the configured rules apply until then");
        }
    }

    /// Returns `false` if the endpoint does not answer.
    async fn poll(
        &self,
        last: &mut Option<Announcement>,
        on_change: &impl Fn(Result<&Announcement, &AnnouncementError>),
    ) -> bool {
        let Some(head) = self.heads.latest() else { return false };
        match Announcement::stored(&self.rpc, self.contract, head.hash).await {
            Ok(stored) if last.as_ref() == Some(&stored) => {}
            Ok(stored) => {
                let Ok(announcement) = stored.clone().in_force(&self.rpc, head.hash, NODE_SEARCH).await else {
                    // Submissions wait for the route, which needs no earlier text.
                    if announced_route(&self.network.adopted).is_none() {
                        stored.adopt_route(&self.network);
                    }
                    return false;
                };
                self.adopt(&announcement);
                on_change(Ok(&announcement));
                *last = Some(stored);
            }
            Err(error @ AnnouncementError::Contract { .. }) => {
                adopt_route(&self.network.adopted, announced_route(&self.network.adopted).unwrap_or_default());
                on_change(Err(&error));
            }
            Err(_) => return false,
        }
        true
    }

    fn adopt(&self, announcement: &Announcement) {
        announcement.adopt(&self.network);
        let unknown = Extensions::unknown(announcement.text()).join(", ");
        match announcement.broken() {
            Some(problem) => self.check.warn(problem),
            None if announcement.lacks_history() => self.check.warn(NO_HISTORY),
            None if unknown.is_empty() => self.check.ready(),
            None => self.check.warn(format!("this release does not know the announced {unknown}; upgrade soon")),
        }
    }
}
