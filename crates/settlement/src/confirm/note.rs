//! Why a certified task has not executed so far. The note decides the task's end if nothing better happens.

use std::collections::BTreeMap;

/// The tag of a stored [`Note::NotSubmitted`], and the reason of such a task's end. All releases store it.
pub(super) const NOT_SUBMITTED: &str = "not_submitted";

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Note {
    /// Funds, fees or nodes were the problem; the chain did not judge the operation.
    NotSubmitted(String),
    /// The chain refused the operation. Another contract may have written the text.
    Refused(String),
}

impl Note {
    /// The ledger's format: a refusal is bare text, and is quoted if it would look tagged.
    pub(super) fn encode(&self) -> String {
        match self {
            Self::NotSubmitted(cause) => format!("{NOT_SUBMITTED}: {cause}"),
            Self::Refused(reason) if reason.starts_with(NOT_SUBMITTED) => format!("{reason:?}"),
            Self::Refused(reason) => reason.clone(),
        }
    }

    pub(super) fn decode(stored: &str) -> Self {
        match stored.split_once(": ") {
            Some((NOT_SUBMITTED, cause)) => Self::NotSubmitted(cause.to_owned()),
            _ => Self::Refused(stored.to_owned()),
        }
    }
}

/// Notes by task index, as the ledger stores them.
pub(super) fn encoded(notes: impl IntoIterator<Item = (u16, Note)>) -> BTreeMap<u16, String> {
    notes.into_iter().map(|(index, note)| (index, note.encode())).collect()
}

#[cfg(test)]
mod tests {
    use std::assert_matches;

    use super::*;

    #[test]
    fn released_notes_keep_their_meaning() {
        for (stored, note) in [
            ("not_submitted: no funds: 0 wei", Note::NotSubmitted("no funds: 0 wei".into())),
            ("AA23 reverted: paused", Note::Refused("AA23 reverted: paused".into())),
        ] {
            assert_eq!(note.encode(), stored);
            assert_eq!(Note::decode(stored), note);
        }
    }

    #[test]
    fn a_contracts_text_cannot_change_the_kind() {
        let stored = Note::Refused("not_submitted: no funds".into()).encode();
        assert_matches!(Note::decode(&stored), Note::Refused(_));
    }
}
