//! The JavaScript engine: one runtime, created in the zygote and used in a forked child, for one run, or for
//! several runs of one module that leave no state behind.
//!
//! `compile` converts TypeScript to JavaScript, `runtime` loads the SDK, locks the engine down and makes a run,
//! `ops` has all functions that JavaScript can call, `abi` the native half of the SDK, `ens` the normal form of names,
//! `imports` checks a module's imports, `nesting` limits the compiler's input, `holdings` finds modules whose state can be checked between
//! runs, `state` checks it, `lines` finds the author's line of an error, `sdk` has the SDK's JavaScript.

mod abi;
mod compile;
mod compile_error;
mod ens;
mod floats;
pub(crate) mod fuzz_api;
mod holdings;
mod holes;
mod imports;
mod large_pages;
mod lines;
mod observed;
mod ops;
mod port;
mod program_text;
mod runtime;
pub(crate) mod sdk;
mod stack;
mod state;

pub(crate) use self::port::{Answer, Port};
pub(crate) use self::runtime::{Compiled, Engine, EngineError};

/// Compiles TypeScript, or returns how every run of it would end: a syntax error, a
/// forbidden import, a missing export. `nesting` is [`crate::Limits::code_nesting`]. It parses in the caller's own
/// process, so only authors' tools and confined children may call it: a host must never read untrusted code.
///
/// # Errors
/// The outcome of every run of this code.
pub fn compile_module(source: &str, nesting: u32) -> Result<String, crate::Outcome> {
    compile::compile(source, nesting).map(|compiled| compiled.javascript)
}

/// The file name of the compiled workflow; only stack frames of this file belong to the author.
pub(crate) const WORKFLOW_FILE: &str = "workflow.ts";
