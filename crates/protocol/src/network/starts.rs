//! The keys `edition_N_from` of the `[network]` table.

use super::NetworkConfig;
use crate::edition::EditionStarts;

/// The keys' fields of a [`NetworkConfig`], as an array that can also be assigned to.
macro_rules! fields {
    ($rules:ident) => {
        [
            $rules.edition_2_from,
            $rules.edition_3_from,
            $rules.edition_4_from,
            $rules.edition_5_from,
            $rules.edition_6_from,
            $rules.edition_7_from,
            $rules.edition_8_from,
            $rules.edition_9_from,
        ]
    };
}

impl EditionStarts {
    /// The starts in a network's own fields, without the announced ones.
    #[must_use]
    pub fn configured(network: &NetworkConfig) -> Self {
        Self(fields!(network))
    }

    /// Writes these starts to a network's own fields.
    pub fn configure(self, network: &mut NetworkConfig) {
        fields!(network) = self.0;
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::super::tests::network;
    use super::*;
    use crate::clock::Slot;
    use crate::edition::EDITION;

    #[test]
    fn each_start_has_its_own_key() {
        let starts = EditionStarts::from_fn(|edition| Some(10 * Slot::from(edition)));
        let mut network = network();
        starts.configure(&mut network);
        assert_eq!(network.editions(), starts);
        assert_eq!(starts.iter().last().map(|(edition, _)| edition), Some(EDITION + 1));
        for (edition, from) in starts.iter() {
            let key = EditionStarts::key(edition);
            assert_eq!(json!(network)[&key], json!(from));
            assert!(NetworkConfig::is_optional_rule(&key));
            assert_eq!(network.edition(10 * Slot::from(edition)), edition);
        }
    }
}
