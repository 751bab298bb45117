//! The engine's identity: operators with different engines must not compare results.
//!
//! The id covers everything that can affect a run's outcome, and nothing else. If a changed log line changed it, a
//! half-upgraded network would approve nothing.

use alloy::primitives::keccak256;

use crate::limits::Limits;

/// deno_core's version and backend, pinned exactly in the workspace's Cargo.toml; a test compares.
pub(crate) const DENO_CORE: &str = "0.415.0";
pub(crate) const BACKEND: &str = "quickjs";
/// The crate that provides deno_core's engine; the workspace's Cargo.lock pins it, and a test compares.
pub(crate) const V8X: &str = "149.4.0-rc.4";
/// The TypeScript compiler, pinned in the same way: it determines the engine's input.
pub(crate) const OXC: &str = "0.165.1";
/// The ABI coder of the SDK; the workspace's Cargo.lock pins it, and a test compares.
pub(crate) const DYN_ABI: &str = "1.8.1";
/// The implementation of `Math` functions that are not in hardware; pinned like the compiler.
pub(crate) const LIBM: &str = "0.2.16";

/// Increment this when a run could end differently, because of changes to the SDK, its native half, the compiler's
/// checks, the handling of reads, or the counting of output. A test detects changed sources; only a human can tell
/// whether results change.
const REVISION: u32 = 2;

/// The identity of the engine: keccak256 over everything that can affect a run's outcome. That includes
/// our own rules, the versions of engine, compiler, ABI coder and mathematics, and the sandbox's limits. It
/// excludes the wall clock and the log's limits: a timeout leads to an abstention, and logs are not compared.
pub fn engine_id(limits: &Limits) -> [u8; 32] {
    keccak256(description(limits)).0
}

/// The text that is hashed.
fn description(limits: &Limits) -> String {
    let Limits {
        wall_ms: _,
        memory_bytes,
        reads,
        read_request_bytes,
        read_answer_bytes,
        output_bytes,
        code_bytes,
        code_nesting,
        log_lines: _,
        log_line_bytes: _,
    } = limits;
    format!(
        "ditto-engine revision {REVISION}\ndeno_core {DENO_CORE} {BACKEND} {V8X}\noxc {OXC}\ndyn-abi {DYN_ABI}\n\
         libm {LIBM}\nlimits memory {memory_bytes} reads {reads} request {read_request_bytes} \
         answer {read_answer_bytes} output {output_bytes} code {code_bytes} nesting {code_nesting}\n"
    )
}

#[cfg(test)]
mod tests;
