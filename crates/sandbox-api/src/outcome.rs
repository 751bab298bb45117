//! The outcomes of a run.

use std::time::Duration;

use serde::{Deserialize, Serialize};

use crate::job::ReadRequest;

/// A call for the workflow's account to make.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Call {
    pub to: [u8; 20],
    /// Wei, big endian.
    pub value: [u8; 32],
    pub data: Vec<u8>,
}

/// All possible outcomes of a run.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Outcome {
    /// The calls. There are none only if `run` returned `"discard"`, which consumes its events without acting on them.
    Calls(Vec<Call>),
    /// `run` returned nothing, or an empty array.
    NothingToDo,
    /// An uncaught exception, a syntax error, or a promise that never settled. `line` is the author's TypeScript
    /// line.
    Threw {
        message: String,
        line: Option<u32>,
    },
    /// The deadline passed.
    TimedOut,
    /// The heap or the process's memory is full; or the stack was, and the run continued: these limits depend on
    /// the build.
    OutOfMemory,
    TooManyReads,
    OutputTooLarge,
    /// The source exceeds `code_bytes` or `code_nesting`.
    CodeTooLarge,
    /// An import of an unknown package, or a dynamic import.
    ForbiddenImport {
        specifier: String,
    },
    /// `ctx.chain(id)` with a chain that the job does not support.
    UnsupportedChain {
        id: u64,
    },
    /// A read that the run waited for failed, or its answer exceeded `read_answer_bytes`.
    ReadFailed,
    /// `run` returned something other than calls; the message names the field.
    BadOutput {
        message: String,
    },
    /// The child died or violated its protocol.
    Crashed,
}

impl Outcome {
    /// Every [`Outcome::kind`], in the order of declaration.
    pub const KINDS: [&'static str; 13] = [
        "calls",
        "nothing_to_do",
        "threw",
        "timed_out",
        "out_of_memory",
        "too_many_reads",
        "output_too_large",
        "code_too_large",
        "forbidden_import",
        "unsupported_chain",
        "read_failed",
        "bad_output",
        "crashed",
    ];

    /// A fixed snake_case name, for metrics.
    pub fn kind(&self) -> &'static str {
        match self {
            Outcome::Calls(_) => "calls",
            Outcome::NothingToDo => "nothing_to_do",
            Outcome::Threw { .. } => "threw",
            Outcome::TimedOut => "timed_out",
            Outcome::OutOfMemory => "out_of_memory",
            Outcome::TooManyReads => "too_many_reads",
            Outcome::OutputTooLarge => "output_too_large",
            Outcome::CodeTooLarge => "code_too_large",
            Outcome::ForbiddenImport { .. } => "forbidden_import",
            Outcome::UnsupportedChain { .. } => "unsupported_chain",
            Outcome::ReadFailed => "read_failed",
            Outcome::BadOutput { .. } => "bad_output",
            Outcome::Crashed => "crashed",
        }
    }

    /// Whether the machine may have caused this, rather than the workflow. Attesters then abstain.
    pub fn trouble(&self) -> bool {
        matches!(self, Outcome::TimedOut | Outcome::OutOfMemory | Outcome::ReadFailed | Outcome::Crashed)
    }
}

/// The result of a run.
#[derive(Clone, Debug)]
pub struct Report {
    pub outcome: Outcome,
    /// The reads in the order of requests, each with keccak256 of its answer: one byte (0 result, 1 revert data, 2
    /// failed or too long, 3 not consumed, because the run ended without it) and the answer's bytes. A run consumes
    /// answers in the order of its requests, one at a time, so this depends on the answers and not on their timing.
    /// All are 3 when the host ended the run (`TimedOut`, `Crashed`).
    pub reads: Vec<(ReadRequest, [u8; 32])>,
    /// How many round trips its reads take, one after another: see [`crate::rounds`].
    pub rounds: u32,
    pub logs: Vec<String>,
    /// Time from the child's start to its outcome.
    pub wall: Duration,
    /// The child's user and system time, according to the kernel.
    pub cpu: Duration,
    /// The child's largest resident set, most of it shared with its zygote.
    pub peak_memory_bytes: u64,
}

impl Report {
    /// The report of a job that never reached a child.
    pub fn without_run(outcome: Outcome) -> Self {
        Report {
            outcome,
            reads: Vec::new(),
            rounds: 0,
            logs: Vec::new(),
            wall: Duration::ZERO,
            cpu: Duration::ZERO,
            peak_memory_bytes: 0,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_kind_is_listed_once() {
        let all = [
            Outcome::Calls(Vec::new()),
            Outcome::NothingToDo,
            Outcome::Threw { message: String::new(), line: None },
            Outcome::TimedOut,
            Outcome::OutOfMemory,
            Outcome::TooManyReads,
            Outcome::OutputTooLarge,
            Outcome::CodeTooLarge,
            Outcome::ForbiddenImport { specifier: String::new() },
            Outcome::UnsupportedChain { id: 0 },
            Outcome::ReadFailed,
            Outcome::BadOutput { message: String::new() },
            Outcome::Crashed,
        ];
        assert_eq!(all.each_ref().map(Outcome::kind), Outcome::KINDS);
        // Only outcomes that the machine may have caused lead to an abstention.
        let trouble: Vec<_> = all.iter().filter(|outcome| outcome.trouble()).map(Outcome::kind).collect();
        assert_eq!(trouble, ["timed_out", "out_of_memory", "read_failed", "crashed"]);
    }
}
