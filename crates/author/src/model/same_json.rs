//! Compares published arguments by value. The package of 0.3 sorted keys, and wrote numbers, as JavaScript does.

use serde_json::Value;

pub(crate) fn same(published: &str, wanted: &str) -> bool {
    let read = |json| serde_json::from_str::<Value>(json).ok();
    published == wanted || read(published).is_some_and(|value| Some(value) == read(wanted))
}
