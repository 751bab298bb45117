//! Errors of a configuration, by cause.

use std::fmt;
use std::path::PathBuf;

use alloy::primitives::Address;

/// Where a value came from.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Origin {
    /// The configuration file.
    File {
        path: PathBuf,
        /// The line of the key, from 1, if known.
        line: Option<usize>,
    },
    /// An environment variable.
    Environment(String),
    /// A flag.
    Flag,
    /// A preset.
    Preset(&'static str),
    /// The network's AttestationCenter.
    Contract(Address),
    /// Set nowhere.
    Default,
}

impl fmt::Display for Origin {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::File { path, line: Some(line) } => write!(f, "set in {}, line {line}", path.display()),
            Self::File { path, line: None } => write!(f, "set in {}", path.display()),
            Self::Preset(name) => write!(f, "set by the preset {name}"),
            // A text that is not on chain yet.
            Self::Contract(address) if address.is_zero() => f.write_str("in the announcement"),
            Self::Contract(address) => write!(f, "read from the AttestationCenter {address}"),
            Self::Environment(name) => write!(f, "set by environment variable {name}"),
            Self::Flag => f.write_str("set by a flag"),
            Self::Default => f.write_str("not set"),
        }
    }
}

/// Why a configuration was refused.
#[derive(Debug, thiserror::Error)]
pub enum ConfigError {
    /// The file cannot be read.
    #[error("cannot read the configuration file {}: {cause}", path.display())]
    Unreadable {
        path: PathBuf,
        /// The operating system's error.
        #[source]
        cause: std::io::Error,
    },
    /// The file is not valid TOML. Neither the line itself nor the parser's error, which quotes it, is shown: the
    /// line may hold a URL with a password.
    #[error("{} is not valid TOML: line {line}, column {column}{}: {message}", path.display(),
        excerpt.as_ref().map_or_default(|excerpt| format!(" (`{excerpt}`)")))]
    Syntax {
        path: PathBuf,
        /// The line, from 1.
        line: usize,
        /// The column in characters, from 1.
        column: usize,
        /// The line's key or table, if it can be recognised.
        excerpt: Option<String>,
        /// The problem.
        message: String,
    },
    /// An environment variable is not UTF-8.
    #[error("environment variable {name} does not hold UTF-8 text")]
    NotText { name: String },
    /// A key that is not well-formed.
    #[error("`{key}` ({origin}) is not a key: write levels between dots, such as `chains.31337.rpc`")]
    Malformed {
        /// The key, as given.
        key: String,
        origin: Origin,
    },
    /// One source sets a single value where another sets a table.
    #[error("`{key}` ({origin}) lies below `{parent}`, which is a single value ({parent_origin})")]
    NotATable {
        /// The key.
        key: String,
        origin: Origin,
        /// The key above it.
        parent: String,
        parent_origin: Box<Origin>,
    },
    /// A flag's key leads into a list, but to none of its elements.
    #[error("`{key}` ({origin}) names no element of the list `{list}`: it has {length}, numbered from 0")]
    NoElement {
        key: String,
        origin: Origin,
        /// The list's key.
        list: String,
        length: usize,
    },
    /// An unknown key.
    #[error("unknown key `{key}` ({origin}){}; known here: {known}",
        meant.as_ref().map_or_default(|meant| format!("; {meant}")))]
    UnknownKey {
        /// The key.
        key: String,
        origin: Origin,
        /// The key's current name, or the known key that is spelled most like it.
        meant: Option<String>,
        /// All known keys at this level.
        known: String,
    },
    /// A key without default is not set.
    #[error("`{key}` is not set, and has no default{}", hint.map_or_default(|hint| format!("; {hint}")))]
    Missing {
        key: String,
        /// How to fix it.
        hint: Option<&'static str>,
    },
    /// The network's announcement cannot be read, or is broken without an earlier good one.
    #[error("{0}")]
    Announcement(String),
    /// A value of the wrong type or out of range.
    #[error("`{key}` ({origin}): {cause}")]
    Wrong {
        /// The key.
        key: String,
        origin: Origin,
        /// The problem, and what is expected.
        #[source]
        cause: Box<dyn std::error::Error + Send + Sync>,
    },
}
