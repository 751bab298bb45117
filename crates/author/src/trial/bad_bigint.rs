//! Finds the value that `BigInt(…)` refused. The engine names neither the value nor the call, only the line, which may
//! have several calls: the values under `[args]` show which of them failed.

use std::ops::Range;

use serde_json::{Map, Value};

use crate::trial::location;

const CALL: &str = "BigInt(";
/// Maximum number of characters of a value that are quoted.
const SHOWN: usize = 60;

/// A value that `BigInt` rejected.
#[derive(Debug, PartialEq, Eq)]
pub(crate) struct RejectedValue {
    /// Columns of the call, in characters from 0; `None` when it may be any of several.
    pub call: Option<Range<usize>>,
    /// The value as written under `[args]`: `amount = "0.1"`.
    pub argument: Option<String>,
}

impl RejectedValue {
    /// Advice on the fix, if the value is known.
    #[must_use]
    pub(crate) fn advice(&self) -> Option<String> {
        let argument = self.argument.as_ref()?;
        Some(format!(
            "`{argument}` is not a whole number, and BigInt(…) takes nothing else. Write it in the smallest unit, such as \
             \"100000000000000000\" for 0.1 ether, or keep it as a text and read it with parseEther or parseUnits of viem."
        ))
    }
}

/// Finds the value in the line that threw; `None` if the message is about something else.
#[must_use]
pub(crate) fn find(message: &str, line: &str, code: &str, args: &Map<String, Value>) -> Option<RejectedValue> {
    // A text that is refused is a SyntaxError, a number with a fraction a RangeError.
    let is_about_text = message.starts_with("SyntaxError");
    if !message.contains("BigInt") || !(is_about_text || message.contains("not an integer")) {
        return None;
    }
    let is_refused = |value: &Value| match value {
        Value::String(text) => is_about_text && !is_valid_bigint(text),
        Value::Number(number) => !is_about_text && number.as_f64().is_some_and(|number| number.fract() != 0.0),
        Value::Array(_) | Value::Object(_) => is_about_text,
        Value::Null | Value::Bool(_) => false,
    };
    let mut possible = Vec::new();
    for (columns, given) in calls(line) {
        match name(code, given).and_then(|name| Some((name, args.get(name)?))) {
            Some((name, value)) if is_refused(value) => {
                let call = location::in_characters(line, &columns);
                return Some(RejectedValue { call, argument: Some(quoted(name, value)) });
            }
            Some(_) => {}
            // A literal that can be read.
            None if is_valid_bigint(given.trim_matches(['"', '\''])) => {}
            None => possible.push(columns),
        }
    }
    let call = match possible.as_slice() {
        [only] => location::in_characters(line, only),
        _ => None,
    };
    Some(RejectedValue { call, argument: if is_about_text { suspect(code, args) } else { None } })
}

/// The calls in a line: their byte ranges and argument texts.
fn calls(line: &str) -> Vec<(Range<usize>, &str)> {
    let mut calls = Vec::new();
    for (at, _) in line.match_indices(CALL) {
        if line[..at].ends_with(location::is_word_char) {
            continue;
        }
        let from = at + CALL.len();
        let given = until_closing_bracket(&line[from..]);
        // With the closing bracket, unless it is on another line.
        calls.push((at..(from + given.len() + 1).min(line.len()), given));
    }
    calls
}

/// The text before the bracket that closes an open one.
fn until_closing_bracket(text: &str) -> &str {
    let mut open = 0_usize;
    for (at, c) in text.char_indices() {
        match c {
            '(' => open += 1,
            ')' if open == 0 => return &text[..at],
            ')' => open -= 1,
            _ => {}
        }
    }
    text
}

/// The name under `[args]` of a value that is passed on unchanged: `amount` in `BigInt(ctx.args.amount)`.
fn name<'a>(code: &str, given: &'a str) -> Option<&'a str> {
    let path = given.split(" as ").next().unwrap_or_default().trim().trim_end_matches('!');
    match path.rsplit_once('.') {
        Some((object, name)) => (object == "args" || object.ends_with(".args")).then_some(name),
        None => is_unchanged(code, path).then_some(path),
    }
}

/// Whether no variable of this name has another value than the one under `[args]`.
fn is_unchanged(code: &str, name: &str) -> bool {
    let differs = |rest: &str| {
        let value = rest.split([';', '\n']).next().unwrap_or_default();
        !rest.starts_with(location::is_word_char) && (!value.contains("args") || value.contains('('))
    };
    !["const", "let", "var"].iter().any(|keyword| {
        let declaration = format!("{keyword} {name}");
        code.split(declaration.as_str()).skip(1).any(differs)
    })
}

/// The only value under `[args]` that is written like a number and is not whole, unless the code may read it otherwise.
fn suspect(code: &str, args: &Map<String, Value>) -> Option<String> {
    if ["parseEther(", "parseUnits(", "parseFloat(", "Number("].into_iter().any(|reader| code.contains(reader)) {
        return None;
    }
    let is_suspect = |value: &Value| value.as_str().is_some_and(|text| is_number(text) && !is_valid_bigint(text));
    let mut suspects = args.iter().filter(|(_, value)| is_suspect(value));
    let (name, value) = suspects.next()?;
    suspects.next().is_none().then(|| quoted(name, value))
}

/// Whether `BigInt` accepts the text.
fn is_valid_bigint(text: &str) -> bool {
    let text = text.trim();
    let all = |digits: &str, radix: u32| !digits.is_empty() && digits.chars().all(|c| c.is_digit(radix));
    let other = [("0x", 16), ("0X", 16), ("0o", 8), ("0O", 8), ("0b", 2), ("0B", 2)];
    match other.into_iter().find_map(|(prefix, radix)| Some((text.strip_prefix(prefix)?, radix))) {
        Some((digits, radix)) => all(digits, radix),
        None => text.is_empty() || all(text.trim_prefix(['-', '+']), 10),
    }
}

/// Whether people would read the text as a number, perhaps with a unit: `0.1`, `1,000`, `1e18`, `0.1 ether`.
fn is_number(text: &str) -> bool {
    let first = text.split_whitespace().next().unwrap_or_default().replace([',', '_'], "");
    first.contains(|c: char| c.is_ascii_digit()) && first.parse::<f64>().is_ok()
}

fn quoted(name: &str, value: &Value) -> String {
    let value = value.to_string();
    let shown: String = value.chars().take(SHOWN).collect();
    let cut = if shown.len() < value.len() { "…" } else { "" };
    format!("{name} = {shown}{cut}")
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used)]

    use proptest::prelude::*;
    use serde_json::json;

    use super::*;

    const TEXT: &str = "SyntaxError: invalid BigInt literal";
    const FRACTION: &str = "RangeError: cannot convert to BigInt: not an integer";

    /// The marked call and the named value.
    fn found(message: &str, line: &str, code: &str, args: &Value) -> (String, String) {
        let unread = find(message, line, code, args.as_object().unwrap()).unwrap();
        let columns = unread.call.unwrap_or(0..0);
        (line.chars().skip(columns.start).take(columns.len()).collect(), unread.argument.unwrap_or_default())
    }

    #[test]
    fn the_call_that_got_the_refused_value_is_found_among_several() {
        let args = json!({ "floor": "5", "amount": "0.1", "share": 0.5, "to": "0xdEaD", "who": "me" });
        let all = "const { floor, amount, share } = ctx.args;";
        for (message, line, call, value) in [
            (TEXT, "ä(`${BigInt(floor)}: ${BigInt(amount)}`)", "BigInt(amount)", "amount = \"0.1\""),
            (
                TEXT,
                "f(BigInt(floor), BigInt(ctx.args.who as string))",
                "BigInt(ctx.args.who as string)",
                "who = \"me\"",
            ),
            (FRACTION, "BigInt(amount) + BigInt(share)", "BigInt(share)", "share = 0.5"),
            // The value is known, but not the call that received it.
            (TEXT, "f(BigInt(a), BigInt(b))", "", "amount = \"0.1\""),
            (TEXT, "f(BigInt(floor), BigInt(g(a)))", "BigInt(g(a))", "amount = \"0.1\""),
            (TEXT, "BigInt(floor) + asBigInt(amount) + BigInt(\"7\")", "", "amount = \"0.1\""),
        ] {
            assert_eq!(found(message, line, all, &args), (call.to_owned(), value.to_owned()), "{line}");
        }
    }

    #[test]
    fn a_value_that_the_code_changes_or_reads_otherwise_is_not_blamed() {
        let args = json!({ "amount": "0.1" });
        let code = "const amount = parseEther(ctx.args.amount);";
        let line = "f(BigInt(amount), BigInt(price))";
        assert_eq!(found(TEXT, line, code, &args), (String::new(), String::new()));
        let code = "const amount = ctx.args.amount;\nconst amountOut = 5n;";
        assert_eq!(found(TEXT, line, code, &args).0, "BigInt(amount)");
        let other = find("TypeError: cannot convert to BigInt", line, code, args.as_object().unwrap());
        assert_eq!(other, None);
    }

    #[test]
    fn bigint_literals_and_numeric_text_are_recognized() {
        for text in ["", " 12 ", "-5", "0xdEaD", "0b101"] {
            assert!(is_valid_bigint(text), "{text}");
        }
        for text in ["0.1", "1e18", "1_000", "1,000", "0.1 ether"] {
            assert!(!is_valid_bigint(text) && is_number(text), "{text}");
        }
        for text in ["me", "2026-01-01", "1.2.3", "0x", "-", "inf"] {
            assert!(!is_valid_bigint(text) && !is_number(text), "{text}");
        }
    }

    proptest! {
        #[test]
        fn marked_columns_are_within_the_line(before: String, given: String) {
            let line = format!("{before} BigInt({given}");
            let unread = find(TEXT, &line, &line, &Map::new());
            if let Some(columns) = unread.and_then(|unread| unread.call) {
                prop_assert!(columns.start < columns.end && columns.end <= line.chars().count());
            }
        }
    }
}
