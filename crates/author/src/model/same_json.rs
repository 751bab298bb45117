//! Compares published arguments by value. The package of 0.3 sorted keys, and wrote numbers and texts, as JavaScript does.

use serde_json::Value;

pub(crate) fn same(published: &str, wanted: &str) -> bool {
    published == wanted || read(published).is_some_and(|value| Some(value) == read(wanted))
}

fn read(json: &str) -> Option<Value> {
    let repaired = || Vec::from_iter(json.split(r"\\").map(without_surrogates)).join(r"\\");
    serde_json::from_str(json).or_else(|_| serde_json::from_str(&repaired())).ok()
}

/// JavaScript escapes only a surrogate without its partner. Later packages publish the replacement character for it.
fn without_surrogates(text: &str) -> String {
    let mut repaired = text.to_owned();
    for (start, _) in text.match_indices(r"\u") {
        let digits = start + 2..start + 6;
        let unit = text.get(digits.clone()).and_then(|digits| u32::from_str_radix(digits, 16).ok());
        if unit.is_some_and(|unit| char::from_u32(unit).is_none()) {
            repaired.replace_range(digits, "fffd");
        }
    }
    repaired
}
