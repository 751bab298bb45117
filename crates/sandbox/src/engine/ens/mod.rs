//! The normal form of ENS names (ENSIP-15), as `@adraffy/ens-normalize` and so viem compute it.
//!
//! A label is split into emoji and text. Text is mapped to its usual characters and composed, must belong to one script,
//! and must not look like a word of another script.

mod normal_form;
mod tables;

use std::collections::BTreeSet;

use tables::{Char, Group, TABLES};

/// The variation selector for a character's emoji form. Normalized names omit it.
const EMOJI_STYLE: Char = 0xfe0f;
/// May only stand between other characters: apostrophe, fraction slash, middle dot.
const FENCED: [Char; 3] = [0x2019, 0x2044, 0x30fb];
/// Most nonspacing marks of one character.
const MARKS: usize = 4;
const HYPHEN: Char = 0x2d;
const UNDERSCORE: Char = 0x5f;

/// A part of a label.
enum Token {
    Emoji(Vec<Char>),
    Text(Vec<Char>),
}

impl Token {
    fn chars(&self) -> &[Char] {
        let (Self::Emoji(chars) | Self::Text(chars)) = self;
        chars
    }
}

/// The normal form of a name, or why it has none.
pub(super) fn normalize(name: &str) -> Result<String, String> {
    if name.is_empty() {
        return Ok(String::new());
    }
    let labels = name.split('.').map(|label| normal(label).map_err(|why| format!("{label:?} {why}")));
    Ok(labels.collect::<Result<Vec<_>, _>>()?.join("."))
}

fn normal(label: &str) -> Result<String, String> {
    let tokens = tokens(label)?;
    let whole: Vec<Char> = tokens.iter().flat_map(Token::chars).copied().collect();
    let Some(first) = whole.first() else { return Err("is empty".into()) };
    if whole.iter().skip_while(|char| **char == UNDERSCORE).any(|char| *char == UNDERSCORE) {
        return Err("has an underscore after another character".into());
    }
    let text: Vec<Char> =
        tokens.iter().filter(|token| matches!(token, Token::Text(_))).flat_map(Token::chars).copied().collect();
    if text.len() == whole.len() && text.iter().all(|char| *char < 0x80) {
        if matches!(whole.get(2..4), Some([HYPHEN, HYPHEN])) {
            return Err("has hyphens as its third and fourth characters".into());
        }
    } else if !text.is_empty() {
        let begins = |token: &Token| matches!(token, Token::Text(chars) if chars.first().is_some_and(|char| TABLES.marks.has(*char)));
        if TABLES.marks.has(*first) || tokens.iter().any(begins) {
            return Err("has a combining mark without a character before it".into());
        }
        fences(&whole)?;
        let mut seen = BTreeSet::new();
        let unique: Vec<Char> = text.iter().copied().filter(|char| seen.insert(*char)).collect();
        let group = group_of(&unique)?;
        belongs(group, &text)?;
        is_no_lookalike(&unique)?;
    }
    whole.iter().map(|char| char::from_u32(*char).ok_or_else(|| "is no text".to_owned())).collect()
}

fn tokens(label: &str) -> Result<Vec<Token>, String> {
    let chars: Vec<Char> = label.chars().map(u32::from).collect();
    let (mut rest, mut tokens, mut text) = (chars.as_slice(), Vec::new(), Vec::new());
    while let Some((char, after)) = rest.split_first() {
        if let Some((emoji, length)) = emoji(rest) {
            if !text.is_empty() {
                tokens.push(Token::Text(normal_form::compose(&std::mem::take(&mut text))));
            }
            tokens.push(Token::Emoji(emoji));
            rest = rest.get(length..).unwrap_or_default();
            continue;
        }
        rest = after;
        if TABLES.valid.has(*char) {
            text.push(*char);
        } else if let Some(usual) = TABLES.mapped.get(*char) {
            text.extend_from_slice(usual);
        } else if !TABLES.ignored.has(*char) {
            return Err(format!("has U+{char:04X}, which no name may have"));
        }
    }
    if !text.is_empty() {
        tokens.push(Token::Text(normal_form::compose(&text)));
    }
    Ok(tokens)
}

/// The longest emoji at the beginning of a text, and its length there. The text may omit [`EMOJI_STYLE`].
fn emoji(text: &[Char]) -> Option<(Vec<Char>, usize)> {
    let length = |emoji: &[Char]| {
        let mut length = 0;
        for char in emoji {
            match text.get(length) {
                Some(found) if found == char => length += 1,
                _ if *char == EMOJI_STYLE => {}
                _ => return None,
            }
        }
        Some(length)
    };
    let found = TABLES.emoji_from(*text.first()?).filter_map(|emoji| Some((emoji, length(emoji)?)));
    let (emoji, length) = found.max_by_key(|(_, length)| *length)?;
    Some((emoji.iter().copied().filter(|char| *char != EMOJI_STYLE).collect(), length))
}

fn fences(label: &[Char]) -> Result<(), String> {
    let is_fenced = |char: &Char| FENCED.contains(char);
    let stands_alone = !label.first().is_some_and(is_fenced)
        && !label.last().is_some_and(is_fenced)
        && !label.windows(2).any(|pair| pair.iter().all(is_fenced));
    if stands_alone {
        Ok(())
    } else {
        Err("has an apostrophe, slash or dot that is not between other characters".into())
    }
}

/// The first group with all of these characters.
fn group_of(unique: &[Char]) -> Result<&'static Group, String> {
    let mut groups: Vec<&'static Group> = TABLES.groups.iter().collect();
    for char in unique {
        groups.retain(|group| group.chars.has(*char));
        if groups.len() <= 1 {
            break;
        }
    }
    groups.first().copied().ok_or_else(|| "mixes characters of several scripts".to_owned())
}

fn belongs(group: &Group, text: &[Char]) -> Result<(), String> {
    if !text.iter().all(|char| group.chars.has(*char)) {
        return Err("mixes characters of several scripts".into());
    }
    if !group.limits_marks {
        return Ok(());
    }
    let parts = normal_form::decompose(text);
    let is_mark = |char: &Char| TABLES.nonspacing.has(*char);
    for marks in parts.get(1..).unwrap_or_default().chunk_by(|one, next| is_mark(one) && is_mark(next)) {
        let repeats = || marks.iter().enumerate().any(|(at, mark)| marks.iter().take(at).any(|before| before == mark));
        if marks.len() > MARKS || repeats() {
            return Err("has too many marks on one character".into());
        }
    }
    Ok(())
}

/// Rejects text in which every character also exists, or has a look-alike, in one and the same other group.
fn is_no_lookalike(unique: &[Char]) -> Result<(), String> {
    let (mut makers, mut shared): (Option<Vec<Char>>, Vec<Char>) = (None, Vec::new());
    for char in unique {
        if let Some(doubles) = TABLES.confusable.get(*char) {
            let left: Vec<Char> = match makers {
                Some(makers) => makers.into_iter().filter(|maker| doubles.contains(maker)).collect(),
                None => doubles.to_vec(),
            };
            if left.is_empty() {
                return Ok(());
            }
            makers = Some(left);
        } else if TABLES.groups.iter().filter(|group| group.chars.has(*char)).count() == 1 {
            // Nothing else looks like it.
            return Ok(());
        } else {
            shared.push(*char);
        }
    }
    let group = |index: &Char| usize::try_from(*index).ok().and_then(|index| TABLES.groups.get(index));
    let mut others = makers.iter().flatten().filter_map(group);
    if others.any(|group| shared.iter().all(|char| group.chars.has(*char))) {
        return Err("looks like a word of another script".into());
    }
    Ok(())
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;

    #[test]
    fn names_are_normalized_as_the_library_of_viem_does() {
        let vectors: Vec<(String, Option<String>)> = serde_json::from_str(include_str!("vectors.json")).unwrap();
        assert!(vectors.len() > 500);
        for (name, wanted) in vectors {
            assert_eq!(normalize(&name).ok(), wanted, "{name:?}: {:?}", normalize(&name));
        }
    }
}
