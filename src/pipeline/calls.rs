//! The rules that turn a run's outcome into its operation's call data. Operators and verifiers share them.

use alloy::primitives::{Address, Bytes};
use ditto_protocol::task::Share;
use ditto_sandbox::{Call, Outcome};
use ditto_workflow::policy::account;
use ditto_workflow::registry::declared_calls;
use ditto_workflow::state::Store;

use crate::pipeline::messages::Due;

/// The outcome of a run that needs no script: it re-arms a crossing, or has declared calls.
pub(crate) fn without_script(due: &Due) -> Option<Outcome> {
    if due.events.rearms {
        return Some(Outcome::Calls(Vec::new()));
    }
    Some(
        declared_calls(&due.code)?
            .map_or_else(|error| Outcome::BadOutput { message: error.to_string() }, Outcome::Calls),
    )
}

/// Decides whether a run without calls needs an operation, which records on the chain that its events are handled.
pub(crate) fn with_events(outcome: Outcome, due: &Due) -> Outcome {
    use Outcome::{BadOutput, Calls, NothingToDo};
    match outcome {
        // Otherwise these events would hide the later ones.
        NothingToDo if due.events.part => Calls(Vec::new()),
        Calls(calls) if calls.is_empty() && !due.context.edition.rules().discards => {
            BadOutput { message: "\"discard\" needs the third edition".to_owned() }
        }
        Calls(calls) if calls.is_empty() && due.events.logs.is_empty() && !due.events.rearms => NothingToDo,
        outcome => outcome,
    }
}

/// The share of the waiting events that an operation with these calls handles. Declared calls do not depend on single
/// events: one execution covers all waiting ones.
pub(crate) fn share(due: &Due, calls: &[Call], registry: Address) -> Share {
    let store = Store { registry, session_key: due.workflow.session_key };
    // Saving state counts towards no limit.
    let keeps_state = due.context.edition.rules().third_sdk && due.workflow.keeps_state();
    let calls = if keeps_state { store.split(calls).0 } else { calls };
    match (calls, due.events.part && declared_calls(&due.code).is_none()) {
        ([], true) => Share::Idle,
        ([], false) => Share::Discarded,
        (_, true) => Share::Part,
        (_, false) => Share::Whole,
    }
}

/// The account's `execute` with these calls, followed by the cursor if operations record one.
pub(crate) fn call_data(due: &Due, calls: &[Call], is_kernel: bool) -> Bytes {
    let cursor =
        if declared_calls(&due.code).is_some() { &due.events.final_cursor } else { &due.events.cursor }.clone();
    let needs_selector = is_kernel || !cursor.is_empty();
    let execute = if calls.is_empty() && needs_selector { account::empty_batch() } else { account::execute(calls) };
    if cursor.is_empty() { execute } else { [execute, cursor].concat().into() }
}
