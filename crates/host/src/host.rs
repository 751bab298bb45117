//! Calls the host's functions, with JSON both ways: `workflows/sdk/engine/wasm.js`.

use std::cell::{Cell, RefCell};
use std::collections::BTreeMap;
use std::io::{Error, ErrorKind, Result};

use futures::channel::oneshot;
use serde::de::DeserializeOwned;
use serde_json::{Value, json};

thread_local! {
    static NEXT_TASK: Cell<u64> = const { Cell::new(0) };
    /// The callers of the tasks that the host has not finished.
    static TASKS: RefCell<BTreeMap<u64, oneshot::Sender<String>>> = const { RefCell::new(BTreeMap::new()) };
}

#[link(wasm_import_module = "host")]
unsafe extern "C" {
    /// Calls a function, and returns the length of its answer.
    fn call(request: *const u8, length: usize) -> usize;
    /// Copies that answer.
    fn take(answer: *mut u8);
}

/// `request` is a list of the function's name and its arguments.
pub fn host<T: DeserializeOwned>(request: &Value) -> Result<T> {
    let request = request.to_string();
    // SAFETY: the host reads `length` bytes of the request.
    let mut answer = vec![0; unsafe { call(request.as_ptr(), request.len()) }];
    // SAFETY: it writes as many bytes as it has announced.
    unsafe { take(answer.as_mut_ptr()) };
    decode(&answer)
}

/// As [`host`], for a function that returns a promise: `workflows/sdk/command/run.js`.
pub async fn host_task<T: DeserializeOwned>(request: Value) -> Result<T> {
    let id = NEXT_TASK.replace(NEXT_TASK.get() + 1);
    host::<()>(&json!(["startTask", id, request]))?;
    let (sender, answer) = oneshot::channel();
    TASKS.with_borrow_mut(|tasks| tasks.insert(id, sender));
    decode(answer.await.map_err(Error::other)?.as_bytes())
}

/// Delivers a task's result to its caller. `line` is the host's JSON list of the task's id and its answer.
pub fn finish_task(line: &str) -> serde_json::Result<()> {
    let (id, answer): (u64, &serde_json::value::RawValue) = serde_json::from_str(line)?;
    if let Some(caller) = TASKS.with_borrow_mut(|tasks| tasks.remove(&id)) {
        // The caller may have stopped waiting.
        drop(caller.send(answer.get().to_owned()));
    }
    Ok(())
}

fn decode<T: DeserializeOwned>(answer: &[u8]) -> Result<T> {
    serde_json::from_slice::<std::result::Result<T, String>>(answer)?.map_err(|message| {
        // Node's messages begin with the system's code.
        let kind = if message.starts_with("ENOENT") { ErrorKind::NotFound } else { ErrorKind::Other };
        Error::new(kind, message)
    })
}
