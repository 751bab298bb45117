//! Converts the data files of ENSIP-15 into a Rust expression of the type `Tables`: sorted, and with ranges for sets.

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, de::IgnoredAny};

type Char = u32;
type Map = BTreeMap<Char, Vec<Char>>;

/// `spec.json`.
#[derive(Deserialize)]
pub(crate) struct Spec {
    emoji: Vec<Vec<Char>>,
    ignored: BTreeSet<Char>,
    mapped: Vec<(Char, Vec<Char>)>,
    cm: BTreeSet<Char>,
    nsm: BTreeSet<Char>,
    groups: Vec<Group>,
    wholes: Vec<Whole>,
}

#[derive(Deserialize)]
struct Group {
    primary: BTreeSet<Char>,
    secondary: BTreeSet<Char>,
    /// Present if the group lists its permitted marks, in which case their number is not checked.
    cm: Option<IgnoredAny>,
}

/// Characters that look alike.
#[derive(Deserialize)]
struct Whole {
    valid: BTreeSet<Char>,
    confused: BTreeSet<Char>,
}

/// `nf.json`.
#[derive(Deserialize)]
pub(crate) struct NormalForms {
    /// Marks by canonical combining class, in ascending order.
    ranks: Vec<Vec<Char>>,
    exclusions: BTreeSet<Char>,
    decomp: Vec<(Char, Vec<Char>)>,
}

/// The conjoining jamo into which Korean syllables decompose. `nf.json` leaves them to an algorithm.
const JAMO: [std::ops::RangeInclusive<Char>; 3] = [0x1100..=0x1112, 0x1161..=0x1175, 0x11a8..=0x11c2];

pub(crate) fn tables(spec: &Spec, forms: &NormalForms) -> String {
    let groups: Vec<BTreeSet<Char>> = spec.groups.iter().map(|group| &group.primary | &group.secondary).collect();
    let decomposed: Map = forms.decomp.iter().cloned().collect();
    let ranks = forms.ranks.iter().zip(1..).flat_map(|(marks, rank)| marks.iter().map(move |mark| (*mark, vec![rank])));
    let group_entries = spec
        .groups
        .iter()
        .zip(&groups)
        .map(|(group, chars)| format!("Group {{ limits_marks: {}, chars: {} }}", group.cm.is_none(), set(chars)));
    let emoji: BTreeSet<&Vec<Char>> = spec.emoji.iter().collect();
    let fields = [
        ("valid", set(&valid(&groups, &decomposed))),
        ("ignored", set(&spec.ignored)),
        ("marks", set(&spec.cm)),
        ("nonspacing", set(&spec.nsm)),
        ("mapped", map(&spec.mapped.iter().cloned().collect())),
        ("groups", slice(group_entries)),
        ("confusable", map(&spec.wholes.iter().flat_map(|whole| confusable(whole, &groups)).collect())),
        ("decomposed", map(&decomposed)),
        ("ranks", map(&ranks.collect())),
        ("composed", map(&composed(&decomposed, &forms.exclusions))),
        ("emoji", slice(emoji.iter().map(|chars| format!("&{chars:?}")))),
    ];
    format!("Tables {{\n{}}}\n", fields.map(|(name, value)| format!("{name}: {value},\n")).concat())
}

/// The characters of all groups, and the parts into which they decompose.
fn valid(groups: &[BTreeSet<Char>], decomposed: &Map) -> BTreeSet<Char> {
    let mut valid: BTreeSet<Char> = groups.iter().flatten().copied().chain(JAMO.into_iter().flatten()).collect();
    let mut pending: Vec<Char> = valid.iter().filter_map(|char| decomposed.get(char)).flatten().copied().collect();
    while let Some(char) = pending.pop() {
        match decomposed.get(&char) {
            Some(parts) => pending.extend(parts),
            None => _ = valid.insert(char),
        }
    }
    valid
}

/// For each confused character, the groups that have a look-alike and are not connected to it through shared characters.
fn confusable(whole: &Whole, groups: &[BTreeSet<Char>]) -> Map {
    // Each extent is a set of group indices, with the characters that belong to them.
    let mut extents: Vec<(BTreeSet<Char>, Vec<Char>)> = Vec::new();
    for char in whole.valid.union(&whole.confused) {
        let own: BTreeSet<Char> =
            (0..).zip(groups).filter(|(_, group)| group.contains(char)).map(|(at, _)| at).collect();
        match extents.iter_mut().find(|(indices, _)| !indices.is_disjoint(&own)) {
            Some((indices, chars)) => {
                indices.extend(own);
                chars.push(*char);
            }
            None => extents.push((own, vec![*char])),
        }
    }
    let all: BTreeSet<Char> = extents.iter().flat_map(|(indices, _)| indices).copied().collect();
    let mut others = Map::new();
    for (indices, chars) in &extents {
        for char in chars.iter().filter(|char| whole.confused.contains(char)) {
            others.insert(*char, all.difference(indices).copied().collect());
        }
    }
    others
}

/// By the first character of a pair: the second one and their composition, alternating.
fn composed(decomposed: &Map, exclusions: &BTreeSet<Char>) -> Map {
    let mut composed = Map::new();
    for (whole, parts) in decomposed.iter().filter(|(whole, _)| !exclusions.contains(whole)) {
        if let [first, second] = parts[..] {
            composed.entry(first).or_default().extend([second, *whole]);
        }
    }
    composed
}

fn set(chars: &BTreeSet<Char>) -> String {
    let mut ranges: Vec<(Char, Char)> = Vec::new();
    for char in chars {
        match ranges.last_mut() {
            Some((_, end)) if end == char => *end += 1,
            _ => ranges.push((*char, char + 1)),
        }
    }
    format!("Set(&{ranges:?})")
}

fn map(entries: &Map) -> String {
    format!("Map({})", slice(entries.iter().map(|(key, values)| format!("({key}, &{values:?})"))))
}

fn slice(items: impl Iterator<Item = String>) -> String {
    format!("&[{}]", items.collect::<Vec<_>>().join(", "))
}
