//! Limits of a run. The unit of every number is in its name or comment.

use serde::{Deserialize, Serialize};

/// The method of a `multicall`, which has higher limits than other reads.
pub const MULTICALL: &str = "ditto_multicall";

/// Limits of one run. `SandboxConfig::limits` has the maximum values: a job may request less, never more. Only
/// the wall clock has a separate maximum (`SandboxConfig::longest_wall_ms`), see [`Limits::times`].
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, schemars::JsonSchema)]
#[serde(default, deny_unknown_fields)]
pub struct Limits {
    /// Wall clock time from the moment when the child has its job, in milliseconds, including waits for reads.
    pub wall_ms: u64,
    /// JavaScript heap, in bytes (the engine and the SDK themselves take a few MiB of it).
    pub memory_bytes: u64,
    /// Most chain reads.
    pub reads: u32,
    /// Most bytes of one read's method and parameters together. A `multicall` may have 16 times as many.
    pub read_request_bytes: u32,
    /// Most bytes of one read's answer, as JSON. A longer one fails the read. A `multicall`'s may have four times as many.
    pub read_answer_bytes: u32,
    /// Most bytes of the returned calls: 52 per call (address and value), plus its calldata.
    pub output_bytes: u32,
    /// Most bytes of the published source, in UTF-8.
    pub code_bytes: u32,
    /// Most nested brackets in the source. Also limits tokens without a comma or semicolon between them, to eight
    /// times as many, because these can nest without brackets.
    pub code_nesting: u32,
    /// Most lines kept by `ctx.log`; further ones are dropped.
    pub log_lines: u32,
    /// Most bytes of such a line; longer ones are shortened.
    pub log_line_bytes: u32,
}

impl Default for Limits {
    fn default() -> Self {
        Limits {
            wall_ms: 1_000,
            memory_bytes: 64 << 20,
            reads: 64,
            read_request_bytes: 64 << 10,
            read_answer_bytes: 1 << 20,
            output_bytes: 128 << 10,
            code_bytes: 512 << 10,
            code_nesting: 256,
            log_lines: 64,
            log_line_bytes: 1_024,
        }
    }
}

impl Limits {
    /// Most bytes of the method and parameters of a read with this method.
    pub fn request_bytes(&self, method: &str) -> usize {
        self.read_request_bytes as usize * if method == MULTICALL { 16 } else { 1 }
    }

    /// Most bytes of its answer.
    pub fn answer_bytes(&self, method: &str) -> usize {
        self.read_answer_bytes as usize * if method == MULTICALL { 4 } else { 1 }
    }

    /// The same limits with `factor` times the wall clock. Attesters give a run more time than performers do, so
    /// that a slower machine does not cause a disagreement.
    pub fn times(&self, factor: u32) -> Limits {
        Limits { wall_ms: self.wall_ms.saturating_mul(u64::from(factor)), ..self.clone() }
    }

    /// The stricter value of each limit.
    pub fn within(&self, ceiling: &Limits) -> Limits {
        Limits {
            wall_ms: self.wall_ms.min(ceiling.wall_ms),
            memory_bytes: self.memory_bytes.min(ceiling.memory_bytes),
            reads: self.reads.min(ceiling.reads),
            read_request_bytes: self.read_request_bytes.min(ceiling.read_request_bytes),
            read_answer_bytes: self.read_answer_bytes.min(ceiling.read_answer_bytes),
            output_bytes: self.output_bytes.min(ceiling.output_bytes),
            code_bytes: self.code_bytes.min(ceiling.code_bytes),
            code_nesting: self.code_nesting.min(ceiling.code_nesting),
            log_lines: self.log_lines.min(ceiling.log_lines),
            log_line_bytes: self.log_line_bytes.min(ceiling.log_line_bytes),
        }
    }
}
