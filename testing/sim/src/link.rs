//! What a simulated network's connections lose and delay.

use serde::Deserialize;

/// The quality of the connections between nodes and to the endpoints.
#[derive(Clone, Copy, Debug, Default, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct LinkQuality {
    /// How many of a thousand messages are lost.
    pub loss: u64,
    /// The longest delay of a message, in milliseconds.
    pub delay_ms: u64,
    /// How many of a thousand requests an endpoint does not answer.
    pub silence: u64,
}

/// How far all nodes are from their endpoints. The default is a local node.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct Distance {
    pub round_trip_ms: u64,
    /// The number of the target chain's newest blocks that endpoints do not have yet.
    pub late_blocks: usize,
}
