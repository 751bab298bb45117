//! Calls the host's functions, with JSON both ways: `workflows/sdk/engine/wasm.js`.

use std::ffi::OsString;
use std::io::{Error, Result};
use std::path::Path;

use alloy::primitives::Bytes;
use ditto_chain::{Request, Rpc};
use ditto_sandbox_api::Edition;
use ditto_sandbox_api::outcome::Outcome;
use serde::de::DeserializeOwned;
use serde_json::{Value, json};

use super::{Entry, Output, TracedCall};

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
    serde_json::from_slice::<std::result::Result<T, String>>(&answer)?.map_err(Error::other)
}

pub fn now_ms() -> u64 {
    host(&json!(["now"])).unwrap_or_default()
}

pub fn entry(path: &Path) -> Result<Entry> {
    host(&json!(["entry", path]))
}

pub(crate) fn read(path: &Path) -> Result<Vec<u8>> {
    host::<Bytes>(&json!(["read", path])).map(Vec::from)
}

pub(crate) fn run(program: &Path, arguments: &[String], dir: &Path, input: &str) -> Result<Output> {
    host(&json!(["run", program, arguments, dir, input]))
}

pub fn write(path: &Path, text: &str) -> Result<()> {
    host(&json!(["save", path, text]))
}

pub(crate) fn is_empty_dir(path: &Path) -> bool {
    host(&json!(["isEmptyDir", path])).unwrap_or_default()
}

pub(crate) fn program_dirs() -> Vec<std::path::PathBuf> {
    host(&json!(["programDirs"])).unwrap_or_default()
}

pub fn variables() -> impl Iterator<Item = (OsString, OsString)> {
    let all: Vec<(String, String)> = host(&json!(["variables"])).unwrap_or_default();
    all.into_iter().map(|(name, value)| (name.into(), value.into()))
}

/// The host compiles with esbuild, for the newest edition.
pub fn compile_module_of(_: Edition, code: &str, brackets: u32) -> std::result::Result<String, Outcome> {
    let refused = |message| Err(Outcome::Threw { message, line: None });
    if ditto_sandbox_api::internal::nests_deeper(code, brackets) {
        return refused(format!("SyntaxError: the code nests deeper than {brackets} brackets"));
    }
    host(&json!(["compile", code])).unwrap_or_else(|error| refused(error.to_string()))
}

pub fn print(line: &str) {
    // There is nowhere to report that.
    drop(host::<()>(&json!(["print", line])));
}

/// The module has no EVM.
pub(crate) async fn trace(_: &Rpc, _: &Request) -> Vec<TracedCall> {
    Vec::new()
}
