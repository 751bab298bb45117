//! Suggests the known key that a misspelled one was meant to be.

/// The candidate that is spelled most like `word`, if one is close enough.
pub fn nearest<'a>(word: &str, candidates: impl IntoIterator<Item = &'a str>) -> Option<&'a str> {
    candidates
        .into_iter()
        .map(|candidate| (strsim::levenshtein(word, candidate), candidate))
        // Up to a third of the letters may differ.
        .filter(|(edits, candidate)| *edits <= word.len().max(candidate.len()).div_ceil(3))
        .min()
        .map(|(_edits, candidate)| candidate)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_typo_matches_its_key_and_an_unrelated_word_does_not() {
        assert_eq!(nearest("quue", ["queue", "workers", "overflow"]), Some("queue"));
        assert_eq!(nearest("slot-seconds", ["slot_seconds", "genesis_seconds"]), Some("slot_seconds"));
        assert_eq!(nearest("banana", ["queue", "workers", "overflow"]), None);
    }
}
