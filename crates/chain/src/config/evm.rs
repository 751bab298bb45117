//! A chain's `evm` table.

use serde::{Deserialize, Serialize};

/// Where calls at pins run, and how much state this process keeps for them. No value changes an answer.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, schemars::JsonSchema)]
#[serde(default, deny_unknown_fields)]
pub struct EvmConfig {
    /// Where calls run.
    pub calls: CallsAt,
    /// Most accounts and storage slots that are prefetched at each pin because recent calls read them. 10,000 take
    /// about two requests and a megabyte. For new accounts, up to twice as many are guessed.
    pub places: usize,
    /// One in this many calls is also sent to the node, to compare the answers; 0: only the first one of each kind.
    pub compare: u32,
}

/// Where a chain's calls run.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, schemars::JsonSchema)]
#[serde(rename_all = "lowercase")]
pub enum CallsAt {
    /// In this process where it knows the chain's rules, and otherwise at the node.
    #[default]
    Auto,
    /// At the node.
    Node,
}

impl Default for EvmConfig {
    fn default() -> Self {
        Self { calls: CallsAt::Auto, places: 65_536, compare: 500 }
    }
}
