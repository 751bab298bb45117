//! Why a script does not compile.

use thiserror::Error;

use crate::outcome::Outcome;

/// Why a source does not compile. Positions are byte offsets in the source.
#[derive(Debug, Error, PartialEq, Eq)]
pub(super) enum CompileError {
    #[error("the source nests too deep")]
    TooDeep,
    #[error("SyntaxError: {message}")]
    Syntax { message: String, start: Option<u32> },
    #[error("\"{specifier}\" cannot be imported")]
    ForbiddenImport { specifier: String },
    #[error("\"{package}\" has no export named \"{name}\": {hint}")]
    MissingExport { package: String, name: String, hint: String, start: u32 },
}

impl CompileError {
    /// The outcome of every run of the source.
    pub(crate) fn outcome(self, source: &str) -> Outcome {
        let message = self.to_string();
        let start = match self {
            CompileError::TooDeep => return Outcome::CodeTooLarge,
            CompileError::ForbiddenImport { specifier } => return Outcome::ForbiddenImport { specifier },
            CompileError::Syntax { start, .. } => start,
            CompileError::MissingExport { start, .. } => Some(start),
        };
        Outcome::Threw { message, line: start.map(|start| line_of(source, start as usize)) }
    }
}

pub(crate) fn line_of(source: &str, offset: usize) -> u32 {
    let before = source.as_bytes().get(..offset).unwrap_or(source.as_bytes());
    1 + u32::try_from(before.iter().filter(|byte| **byte == b'\n').count()).unwrap_or(u32::MAX - 1)
}
