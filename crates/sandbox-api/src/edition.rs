//! Editions of the SDK: what a run may import, the content of `ctx`, and their behaviour.

use serde::{Deserialize, Serialize};

/// An edition of the SDK. Its behaviour never changes, so that published workflows keep theirs.
#[derive(
    Clone, Copy, Debug, Default, PartialEq, Eq, Hash, PartialOrd, Ord, Serialize, Deserialize, schemars::JsonSchema,
)]
#[serde(rename_all = "lowercase")]
pub enum Edition {
    #[default]
    One,
    Two,
    Three,
}

impl Edition {
    /// The edition's number in messages with zygotes. Zygotes of the first release receive none, and report 0.
    #[doc(hidden)]
    pub fn number(self) -> u64 {
        match self {
            Edition::One => 0,
            Edition::Two => 2,
            Edition::Three => 3,
        }
    }

    #[doc(hidden)]
    pub fn numbered(number: u64) -> Option<Edition> {
        [Edition::One, Edition::Two, Edition::Three].into_iter().find(|edition| edition.number() == number)
    }
}
