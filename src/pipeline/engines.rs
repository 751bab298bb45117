//! The identities of this operator's JavaScript engines.

use alloy::primitives::{B256, keccak256};
use ditto_protocol::network::Edition;
use ditto_sandbox::Limits;

/// The identities of this operator's engines: one for each edition of the protocol.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Engines {
    /// The first edition's.
    pub one: B256,
    /// The second one's.
    pub two: B256,
}

impl Engines {
    /// The engines of a sandbox with these limits.
    #[must_use]
    pub fn with(limits: &Limits) -> Self {
        let of = |edition| B256::from(ditto_sandbox::engine_id_of(edition, limits));
        Self { one: of(ditto_sandbox::Edition::One), two: of(ditto_sandbox::Edition::Two) }
    }

    /// The engine of an edition.
    #[must_use]
    pub fn of(&self, edition: Edition) -> B256 {
        match edition {
            Edition::One => self.one,
            Edition::Two => self.two,
            // The SDK is the second one. With its own id, operators on older rules ignore its proposals instead of
            // rejecting them.
            Edition::Three => keccak256([self.two.as_slice(), b"edition 3"].concat()),
        }
    }
}
