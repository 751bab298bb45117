//! The table of the editions' first slots.

use super::{Later, NetworkConfig};
use crate::clock::Slot;
use crate::edition::Edition;
use crate::edition::list::{EDITIONS, edition_number};

/// The editions that have to be announced: all but the first.
const ANNOUNCED: usize = EDITIONS.len() - 1;

/// The `edition_N_from` fields of a [`Later`] or a [`NetworkConfig`], as an array that can also be assigned to.
macro_rules! fields {
    ($rules:ident) => {
        [
            $rules.edition_2_from,
            $rules.edition_3_from,
            $rules.edition_4_from,
            $rules.edition_5_from,
            $rules.edition_6_from,
            $rules.edition_7_from,
        ]
    };
}

/// The first slot of each edition from the second on, or `None` for one that is not announced.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct EditionStarts([Option<Slot>; ANNOUNCED]);

impl EditionStarts {
    /// The starts that a network follows: the configured ones, or else the announced ones.
    #[must_use]
    pub fn new(network: &NetworkConfig) -> Self {
        network.later().into()
    }

    /// The starts in a network's own fields, without the announced ones.
    #[must_use]
    pub fn configured(network: &NetworkConfig) -> Self {
        Self(fields!(network))
    }

    /// Calls `start` for each edition from the second on.
    pub fn from_fn(mut start: impl FnMut(Edition) -> Option<Slot>) -> Self {
        Self(std::array::from_fn(|index| start(EDITIONS[index + 1])))
    }

    /// The key of an edition's start in the `[network]` table, such as `edition_2_from`.
    #[must_use]
    pub fn key(edition: Edition) -> String {
        format!("edition_{}_from", edition_number(edition))
    }

    /// An edition's start. That of the first edition is 0.
    #[must_use]
    pub fn get(self, edition: Edition) -> Option<Slot> {
        (edition as usize).checked_sub(1).map_or(Some(0), |index| self.0[index])
    }

    /// The editions from the second on, each with its start.
    pub fn iter(self) -> impl Iterator<Item = (Edition, Option<Slot>)> {
        EDITIONS[1..].iter().copied().zip(self.0)
    }

    /// The edition of a slot. No edition begins before the previous one.
    #[must_use]
    pub fn edition(self, slot: Slot) -> Edition {
        let begun = self.0.into_iter().take_while(|from| from.is_some_and(|from| slot >= from));
        EDITIONS[begun.count()]
    }

    /// Takes the missing starts from `other`.
    #[must_use]
    pub fn or(self, other: Self) -> Self {
        Self::from_fn(|edition| self.get(edition).or(other.get(edition)))
    }

    /// Returns `later` with these starts.
    #[must_use]
    pub fn replace_in(self, mut later: Later) -> Later {
        fields!(later) = self.0;
        later
    }

    /// Writes these starts to a network's own fields.
    pub fn configure(self, network: &mut NetworkConfig) {
        fields!(network) = self.0;
    }
}

impl From<Later> for EditionStarts {
    fn from(later: Later) -> Self {
        Self(fields!(later))
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::super::tests::network;
    use super::*;

    #[test]
    fn each_start_has_its_own_key() {
        let starts = EditionStarts::from_fn(|edition| Some(10 * edition as u64));
        let mut network = network();
        starts.configure(&mut network);
        let later = starts.replace_in(Later::default());
        assert_eq!(EditionStarts::configured(&network), starts);
        assert_eq!(EditionStarts::new(&network), starts);
        for (edition, from) in starts.iter() {
            let key = EditionStarts::key(edition);
            assert_eq!(json!(network)[&key], json!(from));
            assert_eq!(json!(later)[&key], json!(from));
            assert_eq!(starts.get(edition), from);
            assert_eq!(network.edition(10 * edition as u64), edition);
        }
    }

    #[test]
    fn announced_starts_are_not_configured() {
        let starts = EditionStarts::from_fn(|_| Some(7));
        let network = network();
        network.adopted.replace(starts.replace_in(Later::default()));
        assert_eq!(EditionStarts::new(&network), starts);
        assert_eq!(EditionStarts::configured(&network), EditionStarts::default());
    }
}
