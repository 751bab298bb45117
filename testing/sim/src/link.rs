//! What a simulated network's connections lose and delay.

/// The quality of the connections between nodes and to the endpoints.
#[derive(Clone, Copy, Debug, Default)]
pub struct LinkQuality {
    /// How many of a thousand messages are lost.
    pub loss: u64,
    /// The longest delay of a message, in milliseconds.
    pub delay_ms: u64,
    /// How many of a thousand requests an endpoint does not answer.
    pub silence: u64,
}
