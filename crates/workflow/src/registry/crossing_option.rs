//! The encoding of a crossing in a workflow's options.

use alloy::primitives::B256;
use serde::{Deserialize, Serialize};

/// The option `crossing`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct CrossingOption {
    /// The index of the condition among the triggers.
    pub trigger: u8,
    /// The value that the result must reach again. Default: any for which the condition is false.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub rearm_at: Option<B256>,
}
