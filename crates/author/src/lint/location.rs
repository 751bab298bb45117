//! Finds the part of a line that an outcome is about. The sandbox reports lines; its message usually quotes a word
//! of the line.

use std::ops::Range;

use ditto_sandbox_api::outcome::Outcome;
use oxc::span::Span;

/// The line of a piece of code, from 1, and its columns in that line.
#[must_use]
pub(crate) fn line_and_columns(code: &str, span: Span) -> (Option<u32>, Range<usize>) {
    let start = span.start as usize;
    let end = span.end as usize;
    let before = code.get(..start).unwrap_or_default();
    let line = before.matches('\n').count() + 1;
    let column = before.rsplit('\n').next().unwrap_or_default().chars().count();
    let width = code.get(start..end).unwrap_or_default().chars().take_while(|c| *c != '\n').count();
    (u32::try_from(line).ok(), column..column + width)
}

/// Columns of the author's line that the outcome is about, in characters from 0; `None` for the whole line.
#[must_use]
pub(crate) fn columns(outcome: &Outcome, line: &str) -> Option<Range<usize>> {
    let found = match outcome {
        // A SyntaxError quotes a token, not a name, and a text that could not be parsed is not part of the code. Of
        // several calls that parse, any may be the one.
        Outcome::Threw { message, .. } if message.starts_with("SyntaxError") => {
            if message.contains("JSON") && line.matches("JSON").count() == 1 { whole_word(line, "JSON") } else { None }
        }
        Outcome::Threw { message, .. } => {
            let property = property(message).and_then(|name| whole_word(line, &format!(".{name}")));
            // The name without its dot.
            let property = property.map(|found| found.start + 1..found.end);
            property.or_else(|| named(message).find_map(|word| whole_word(line, word))).or_else(|| throws(line))
        }
        Outcome::ForbiddenImport { specifier } => quoted(line, specifier),
        Outcome::UnsupportedChain { id } => whole_word(line, &id.to_string()),
        _ => None,
    }?;
    in_characters(line, &found)
}

/// Columns in characters for columns in bytes.
#[must_use]
fn in_characters(line: &str, bytes: &Range<usize>) -> Option<Range<usize>> {
    let before = |end: usize| line.get(..end).map(|text| text.chars().count());
    Some(before(bytes.start)?..before(bytes.end)?)
}

/// Whether a name can contain the character.
#[must_use]
fn is_word_char(c: char) -> bool {
    c.is_alphanumeric() || c == '_' || c == '$'
}

/// The property that was read from `undefined` or `null`: `Cannot read properties of undefined (reading 'price')`.
fn property(message: &str) -> Option<&str> {
    let (_, name) = message.lines().next()?.split_once("(reading '").or(message.split_once(" property '"))?;
    name.split('\'').next().filter(|name| !name.is_empty())
}

/// Words of a message that may occur in the code: the name that is undefined or not a function, then quoted words, last
/// first.
fn named(message: &str) -> impl Iterator<Item = &str> {
    let first = message.lines().next().unwrap_or_default();
    // A suggested replacement follows the name and a colon, and is not in the code.
    let first = first.split_once("\": ").map_or(first, |(text, _)| text);
    let text = first.strip_suffix(" is not defined").or(first.strip_suffix(" is not a function"));
    let undefined = text.and_then(|text| text.rsplit(' ').next());
    let quoted = |quote: char| {
        let mut parts: Vec<&str> = first.split(quote).skip(1).step_by(2).collect();
        parts.reverse();
        parts
    };
    let parts = undefined.into_iter().chain(quoted('"')).chain(quoted('\''));
    parts.map(|part| part.trim_matches(['\'', '"'])).filter(|part| !part.is_empty())
}

/// Finds a word that is not part of a longer one.
fn whole_word(line: &str, word: &str) -> Option<Range<usize>> {
    let mut from = 0;
    while let Some(at) = line.get(from..)?.find(word).map(|at| from + at) {
        let after = at + word.len();
        // Text that does not begin or end with a letter or digit needs no boundary there.
        let before = word.starts_with(is_word_char) && line[..at].ends_with(is_word_char);
        let behind = word.ends_with(is_word_char) && line[after..].starts_with(is_word_char);
        if !before && !behind {
            return Some(at..after);
        }
        from = after;
    }
    None
}

/// Finds a text including its quotes.
fn quoted(line: &str, text: &str) -> Option<Range<usize>> {
    let at = line.find(text)?;
    let after = at + text.len();
    let quotes = line[..at].ends_with(['"', '\'', '`']) && line[after..].starts_with(['"', '\'', '`']);
    Some(if quotes { at - 1..after + 1 } else { at..after })
}

/// Finds the statement that throws.
fn throws(line: &str) -> Option<Range<usize>> {
    whole_word(line, "throw").map(|word| word.start..end(line))
}

/// Where the line's own code ends: before the brackets that close outer blocks.
fn end(line: &str) -> usize {
    let code = line.trim_end();
    let closes = |c| matches!(c, ';' | '}' | ')' | ' ' | ',');
    code.match_indices(';').find(|(at, _)| code[*at..].chars().all(closes)).map_or(code.len(), |(at, _)| at + 1)
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    fn marked(outcome: &Outcome, line: &str) -> String {
        let columns = columns(outcome, line).unwrap_or(0..0);
        line.chars().skip(columns.start).take(columns.len()).collect()
    }

    fn threw(message: &str) -> Outcome {
        Outcome::Threw { message: message.into(), line: Some(1) }
    }

    #[test]
    fn the_offending_word_is_found() {
        for (message, line, word) in [
            ("ReferenceError: fetch is not defined", "  const prefetch = await fetch(url);", "fetch"),
            ("ReferenceError: 'fetch' is not defined", "  const prefetch = await fetch(url);", "fetch"),
            (
                "TypeError: Cannot read properties of undefined (reading 'price')",
                "  const price = feed.prices + feed.price;",
                "price",
            ),
            ("TypeError: x.foo is not a function", "const y = xx.foo() + x.foo();", "x.foo"),
            (
                "\"viem\" has no export named \"encodeFunctionDate\": did you mean \"encodeFunctionData\"?",
                "import { parseAbi, encodeFunctionDate } from \"viem\";",
                "encodeFunctionDate",
            ),
            ("SyntaxError: \"x\" is not valid JSON", "const x = JSON.parse(ctx.args.x);", "JSON"),
            ("SyntaxError: \"x\" is not valid JSON", "const x = [JSON.parse(a), JSON.parse(b)];", ""),
            ("SyntaxError: unexpected token: 'x'", "const x = JSON.parse(ctx.args.x);", ""),
            ("oh no", "  if (x) { throw new Error(\"oh no\"); }", "throw new Error(\"oh no\");"),
            ("RangeError: is too large", "  const x = 2n ** 500n;", ""),
        ] {
            assert_eq!(marked(&threw(message), line), word, "{message}");
        }
        let read = threw("TypeError: Cannot read properties of undefined (reading 'price')");
        assert_eq!(columns(&read, "const price = feed.prices + a.price"), Some(30..35));
        let import = Outcome::ForbiddenImport { specifier: "./a.ts".into() };
        assert_eq!(marked(&import, "import { ä } from \"./a.ts\";"), "\"./a.ts\"");
        assert_eq!(marked(&Outcome::UnsupportedChain { id: 10 }, "ctx.chain(1010); ctx.chain(10);"), "10");
        assert_eq!(marked(&Outcome::TimedOut, "for (;;);"), "");
    }

    proptest! {
        #[test]
        fn marked_columns_are_within_the_line(message: String, line: String) {
            for outcome in [threw(&message), threw(&format!("{line} is not defined")), Outcome::ForbiddenImport { specifier: message.clone() }] {
                if let Some(columns) = columns(&outcome, &line) {
                    prop_assert!(columns.start <= columns.end && columns.end <= line.chars().count());
                }
            }
        }
    }
}
