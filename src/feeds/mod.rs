//! Signed values from outside the chain, as an operator holds them.
//! Reasons: `docs/spec/decisions/0033-a-feed-has-one-value-for-each-time.md`.
//!
//! Values arrive over HTTP, by gossip and in proposals. The operator never fetches one.

mod file;
mod shares;
mod store;

use std::num::NonZeroU32;
use std::sync::Arc;

use alloy::primitives::Bytes;
use ditto_workflow::feeds::Value;
use ditto_workflow::registry::Workflow;
use serde::{Deserialize, Serialize};

pub(crate) use file::FeedsFile;
pub use store::{Added, Feeds, Refusal};

/// The table `[feeds]`. The payers whose feeds have values share both limits equally.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, schemars::JsonSchema)]
#[serde(default, deny_unknown_fields)]
pub struct FeedsConfig {
    /// Values in memory, of up to 8 kB each.
    pub max_values: usize,
    /// New values per second. Keep it far below the rate of gossip that peers allow.
    pub values_per_second: NonZeroU32,
}

impl Default for FeedsConfig {
    fn default() -> Self {
        Self { max_values: 16_384, values_per_second: NonZeroU32::new(200).unwrap_or(NonZeroU32::MIN) }
    }
}

/// The signed values for a run.
#[derive(Clone, Debug, Default)]
pub struct Inputs {
    /// The pin time that selects them.
    pub time: u64,
    /// One for each feed, ordered by name, unless one is missing.
    pub values: Vec<Arc<Value>>,
    /// Why the run is deferred, for its author.
    pub missing: Option<String>,
}

impl Inputs {
    /// The values as a task carries them.
    #[must_use]
    pub fn bytes(&self) -> Vec<Bytes> {
        self.values.iter().map(|value| value.bytes.clone()).collect()
    }

    /// The entry of a job's additions; `None` without feeds.
    #[must_use]
    pub fn for_script(&self, workflow: &Workflow) -> Option<(String, serde_json::Value)> {
        let named = workflow.feeds().zip(&self.values).map(|(feed, value)| (feed.name, value.for_script()));
        workflow.uses_feeds().then(|| (ditto_workflow::feeds::JOB_KEY.to_owned(), named.collect()))
    }
}

#[cfg(test)]
pub(crate) mod tests;
