//! Finds the value under `[args]` that a run rejected as an invalid address. The engine reports the line that used it,
//! but the mistake is in the value.

use serde_json::{Map, Value};

use crate::lint::written::walk;

/// The sandbox's error text for such a value.
const REFUSED: &str = " is not an address";

/// Advice on the fix, if the message is about such a value.
#[must_use]
pub(crate) fn advice(message: &str, args: &Map<String, Value>) -> Option<String> {
    let mut found = None;
    // Some messages put the value into quotation marks.
    let is_refused = |text: &str| {
        message.match_indices(REFUSED).any(|(at, _)| {
            let before = &message[..at];
            match before.strip_suffix('"') {
                Some(quoted) => quoted.strip_suffix(text).is_some_and(|rest| rest.ends_with('"')),
                None => !text.is_empty() && before.strip_suffix(text).is_some_and(|rest| !rest.ends_with(is_digit)),
            }
        })
    };
    walk("args", &Value::Object(args.clone()), &mut |key, value| {
        let Some(text) = value.as_str().filter(|text| found.is_none() && is_refused(text)) else { return };
        let digits = text.strip_prefix("0x").filter(|digits| digits.chars().all(is_digit));
        let has = digits.map_or_else(String::new, |digits| format!(", and this has {}", digits.len()));
        found = Some(format!(
            "The code is not to blame: correct the value `{key}`, under [args] in workflow.toml or in `--args`. An address is 0x and \
             40 hexadecimal digits{has}."
        ));
    });
    found
}

fn is_digit(c: char) -> bool {
    c.is_ascii_hexdigit()
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn the_value_is_named_and_not_the_code() {
        let short = "0xd8da6bf26964af9d7eed9e03e53415d37aa9604";
        let args = json!({ "amount": "5", "to": { "first": short, "second": "me" }, "none": "" });
        let result_of = |message: &str| advice(message, args.as_object().unwrap()).unwrap_or_default();
        for message in [
            format!("TypeError: getBalance: address: \"{short}\" is not an address"),
            format!("calls[0].to: \"{short}\" is not an address"),
            format!("transfer: {short} is not an address"),
        ] {
            assert!(
                result_of(&message).contains("`args.to.first`") && result_of(&message).contains("this has 39"),
                "{message}"
            );
        }
        assert!(result_of("calls[0].to: \"me\" is not an address").contains("`args.to.second`"));
        assert!(result_of("calls[0].to: \"\" is not an address").contains("`args.none`"));
        for other in ["calls[0].to: undefined is not an address", "calls[0].to: 15 is not an address", "no address"] {
            assert_eq!(result_of(other), "", "{other}");
        }
    }
}
