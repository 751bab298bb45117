//! The identities of this operator's JavaScript engines.

use std::sync::LazyLock;

use alloy::primitives::{B256, keccak256};
use ditto_protocol::network::Edition;
use ditto_sandbox::Limits;
use ditto_workflow::registry::triggers::TIME_ZONE_DATA;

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
        let engine_id = |edition| B256::from(ditto_sandbox::engine_id_of(edition, limits));
        Self { one: engine_id(ditto_sandbox::Edition::One), two: engine_id(ditto_sandbox::Edition::Two) }
    }

    /// The engine of an edition.
    #[must_use]
    pub fn of(&self, edition: Edition) -> B256 {
        match edition {
            Edition::One => self.one,
            Edition::Two => self.two,
            Edition::Three => {
                // The second id already covers this operator's limits.
                static SDK: LazyLock<[u8; 32]> =
                    LazyLock::new(|| ditto_sandbox::engine_id_of(ditto_sandbox::Edition::Three, &Limits::default()));
                keccak256([self.two.as_slice(), SDK.as_slice(), TIME_ZONE_DATA.as_bytes()].concat())
            }
            // These editions keep the engine. Their ids still differ, so that operators notice when they disagree about
            // the edition.
            Edition::Four => keccak256(self.of(Edition::Three)),
            Edition::Five => keccak256(self.of(Edition::Four)),
            Edition::Six => keccak256(self.of(Edition::Five)),
            Edition::Seven => keccak256(self.of(Edition::Six)),
        }
    }
}
