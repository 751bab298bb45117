//! The character tables of ENSIP-15 and Unicode. The build script writes their content.

pub(super) static TABLES: Tables = include!(concat!(env!("OUT_DIR"), "/ens_tables.rs"));

/// A code point.
pub(super) type Char = u32;

pub(super) struct Tables {
    pub(super) valid: Set,
    pub(super) ignored: Set,
    /// Combining marks.
    pub(super) marks: Set,
    /// Nonspacing marks.
    pub(super) nonspacing: Set,
    pub(super) mapped: Map,
    /// Scripts, in the order in which names are compared with them.
    pub(super) groups: &'static [Group],
    /// The groups that have a look-alike of a character, but not the character itself.
    pub(super) confusable: Map,
    pub(super) decomposed: Map,
    /// The order of marks in a sequence; characters without an entry come first.
    pub(super) ranks: Map,
    /// By the first character of a pair: the second one and their composition, alternating.
    pub(super) composed: Map,
    /// Sorted.
    pub(super) emoji: &'static [&'static [Char]],
}

/// Characters that may appear in a label together.
pub(super) struct Group {
    /// Whether sequences of marks are limited.
    pub(super) limits_marks: bool,
    pub(super) chars: Set,
}

/// Sorted half-open ranges.
pub(super) struct Set(&'static [(Char, Char)]);

/// Sorted by character.
pub(super) struct Map(&'static [(Char, &'static [Char])]);

impl Set {
    pub(super) fn has(&self, char: Char) -> bool {
        let after = self.0.partition_point(|(from, _)| *from <= char);
        after.checked_sub(1).and_then(|at| self.0.get(at)).is_some_and(|(_, to)| char < *to)
    }
}

impl Map {
    pub(super) fn get(&self, char: Char) -> Option<&[Char]> {
        let at = self.0.binary_search_by_key(&char, |(key, _)| *key).ok()?;
        self.0.get(at).map(|(_, values)| *values)
    }
}

impl Tables {
    /// The emoji that begin with a character.
    pub(super) fn emoji_from(&self, first: Char) -> impl Iterator<Item = &[Char]> {
        let start = self.emoji.partition_point(|emoji| emoji.first() < Some(&first));
        self.emoji.iter().skip(start).copied().take_while(move |emoji| emoji.first() == Some(&first))
    }
}
