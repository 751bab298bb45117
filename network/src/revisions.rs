//! The `[revisions]` table, which replaces single contracts. Each revision has its own name at the NetworkDeployer, and
//! so its own address.

use serde::{Deserialize, Serialize};

use crate::contracts::Kind;

/// The revision of each contract that can be replaced. Raising a number by one deploys that contract again, with the
/// file's terms.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, schemars::JsonSchema)]
#[serde(default, deny_unknown_fields)]
pub struct Revisions {
    /// All target chains share it.
    slasher: u8,
    challenge_manager: u8,
    rewards: u8,
    /// Raise `challenge_manager` and `rewards` with it, because they name it.
    handler: u8,
}

impl Default for Revisions {
    fn default() -> Self {
        Self { slasher: 1, challenge_manager: 1, rewards: 1, handler: 1 }
    }
}

impl Revisions {
    pub(crate) fn is_default(&self) -> bool {
        *self == Self::default()
    }

    /// A contract's key and revision; `None` if the table cannot replace it.
    pub(crate) fn get(self, kind: Kind) -> Option<(&'static str, u8)> {
        match kind {
            Kind::Slasher => Some(("revisions.slasher", self.slasher)),
            Kind::Challenges => Some(("revisions.challenge_manager", self.challenge_manager)),
            Kind::Rewards => Some(("revisions.rewards", self.rewards)),
            Kind::Handler => Some(("revisions.handler", self.handler)),
            _ => None,
        }
    }

    /// A further target chain's revisions, with the slasher of the first chain's.
    pub(crate) fn sharing(self, first: Self) -> Self {
        Self { slasher: first.slasher, ..self }
    }
}
