//! From the operator: how it converts an endpoint's result for a run.
#[path = "../../../crates/workflow/src/reads/answer.rs"]
mod answer;

use ditto_protocol::proposal::Pin;

use crate::read::Read;

pub fn canonical(read: &Read, pin: &Pin, result: &str) -> Option<String> {
    answer::canonical(read, pin, result)
}
