//! Unicode's normal forms C and D (UAX 15), of the Unicode version that ENSIP-15 uses.

use super::tables::{Char, TABLES};

// Korean syllables are computed.
const SYLLABLE: Char = 0xac00;
const LEADING: Char = 0x1100;
const VOWEL: Char = 0x1161;
const TRAILING: Char = 0x11a7;
const LEADINGS: Char = 19;
const VOWELS: Char = 21;
const TRAILINGS: Char = 28;
const SYLLABLES: Char = LEADINGS * VOWELS * TRAILINGS;

/// Normal form D: every character in its parts, and marks in their order.
pub(super) fn decompose(chars: &[Char]) -> Vec<Char> {
    let mut parts = Vec::with_capacity(chars.len());
    chars.iter().for_each(|char| split(*char, &mut parts));
    // Marks change places only with each other.
    for marks in parts.chunk_by_mut(|_, next| rank(*next) != 0) {
        let from = usize::from(marks.first().is_some_and(|first| rank(*first) == 0));
        if let Some(marks) = marks.get_mut(from..) {
            marks.sort_by_key(|mark| rank(*mark));
        }
    }
    parts
}

/// Normal form C: composed again, as far as possible.
pub(super) fn compose(chars: &[Char]) -> Vec<Char> {
    let mut composed: Vec<Char> = Vec::with_capacity(chars.len());
    let mut base: Option<usize> = None;
    for char in decompose(chars) {
        let order = rank(char);
        if let Some(at) = base {
            let between = composed.get(at + 1..).and_then(<[Char]>::last).map(|last| rank(*last));
            let joins = between.is_none_or(|before| before < order);
            let whole = composed.get(at).filter(|_| joins).and_then(|first| join(*first, char));
            if let (Some(whole), Some(first)) = (whole, composed.get_mut(at)) {
                *first = whole;
                continue;
            }
        }
        if order == 0 {
            base = Some(composed.len());
        }
        composed.push(char);
    }
    composed
}

fn rank(char: Char) -> Char {
    TABLES.ranks.get(char).and_then(<[Char]>::first).copied().unwrap_or_default()
}

fn split(char: Char, parts: &mut Vec<Char>) {
    if (SYLLABLE..SYLLABLE + SYLLABLES).contains(&char) {
        let place = char - SYLLABLE;
        let trailing = place % TRAILINGS;
        parts.extend([LEADING + place / (VOWELS * TRAILINGS), VOWEL + place / TRAILINGS % VOWELS]);
        parts.extend((trailing > 0).then_some(TRAILING + trailing));
        return;
    }
    match TABLES.decomposed.get(char) {
        Some(of) => of.iter().for_each(|part| split(*part, parts)),
        None => parts.push(char),
    }
}

fn join(first: Char, second: Char) -> Option<Char> {
    if (LEADING..LEADING + LEADINGS).contains(&first) && (VOWEL..VOWEL + VOWELS).contains(&second) {
        return Some(SYLLABLE + ((first - LEADING) * VOWELS + second - VOWEL) * TRAILINGS);
    }
    let is_open = (SYLLABLE..SYLLABLE + SYLLABLES).contains(&first) && (first - SYLLABLE).is_multiple_of(TRAILINGS);
    if is_open && (TRAILING + 1..TRAILING + TRAILINGS).contains(&second) {
        return Some(first + second - TRAILING);
    }
    let (pairs, _) = TABLES.composed.get(first)?.as_chunks::<2>();
    pairs.iter().find(|[with, _]| *with == second).map(|[_, whole]| *whole)
}
