//! The ways in which the proxy differs from its node.

use std::time::Duration;

use serde::{Deserialize, Serialize};

use super::provider::Provider;

/// By default, there are none. Faults that change answers do not change subscriptions.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct Faults {
    /// Requests, answers and subscriptions each take half of this.
    pub round_trip_ms: u64,
    /// Answers take this much longer.
    pub answer_delay_ms: u64,
    /// The messages of subscriptions take this much longer.
    pub announcement_delay_ms: u64,
    /// Requests wait for [`super::Control::release`].
    pub hold: bool,
    /// New WebSockets are refused, so that nodes poll.
    pub no_subscriptions: bool,
    /// Every request gets HTTP status 429, which asks for this pause.
    pub retry_after_seconds: Option<u64>,
    /// The limits of a provider's plan.
    pub provider: Option<Provider>,
    /// The node has no block after this one.
    pub newest_block: Option<u64>,
    /// The node lacks this many newest blocks, and knows no pending transactions.
    pub blocks_behind: u64,
    /// Every third request reaches a backend that is this many blocks behind.
    pub lagging_backend: u64,
    /// `eth_getLogs` silently omits the logs of this many newest blocks.
    pub late_logs: u64,
    /// This many newest blocks have no receipts.
    pub late_receipts: u64,
    /// `eth_getTransactionReceipt` gets the error that geth returns while it indexes its blocks.
    pub indexing: bool,
    /// Only this many blocks have logs and receipts. Older ones are silently omitted.
    pub pruned_logs: Option<u64>,
    /// Logs that the chain does not have.
    pub more_logs: Option<LogSource>,
    /// A wrong value in every answer.
    pub replace: Option<Replacement>,
}

/// A server that also gets each `eth_getLogs` with this topic. Its logs are appended, and its error replaces the answer.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct LogSource {
    pub topic: String,
    pub url: String,
}

/// One text in place of another.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Replacement {
    pub from: String,
    pub to: String,
}

impl Faults {
    pub(super) fn one_way(&self) -> Duration {
        Duration::from_millis(self.round_trip_ms) / 2
    }

    /// [`Self::pruned_logs`], or else the provider's.
    pub(super) fn kept_logs(&self) -> Option<u64> {
        self.pruned_logs.or_else(|| self.provider?.pruned_logs())
    }

    /// Whether some blocks, logs or receipts may be missing.
    pub(super) fn hides_data(&self) -> bool {
        let delays = [self.blocks_behind, self.lagging_backend, self.late_logs, self.late_receipts];
        delays != [0; 4] || self.indexing || self.newest_block.is_some() || self.kept_logs().is_some()
    }
}
