//! The crate's errors.

use std::path::PathBuf;

use alloy::primitives::{Address, U256};
use ditto_announcement::ContractsError;
use ditto_chain::RpcError;
use ditto_config::ConfigError;

use crate::units::ether;

pub type Result<T, E = Error> = std::result::Result<T, E>;

#[derive(Debug, thiserror::Error)]
pub enum Error {
    /// A key of the file, or a flag, has an unusable value.
    #[error("`{key}`: {problem}")]
    Invalid { key: String, problem: String },
    #[error("{0}")]
    Config(Box<ConfigError>),
    #[error("{}: {cause}", path.display())]
    File { path: PathBuf, cause: std::io::Error },
    #[error(transparent)]
    Rpc(#[from] RpcError),
    #[error(transparent)]
    Contracts(#[from] ContractsError),
    /// A transaction reverted in the simulation.
    #[error("cannot {what}: the contract would revert with {reason}")]
    Refused { what: String, reason: String },
    /// An address does not implement the expected interface.
    #[error("{address} on chain {chain} is not the expected {name}: it does not answer `{function}`")]
    Interface { name: &'static str, chain: u64, address: Address, function: &'static str },
    #[error("{sender} has {} on chain {chain}, but needs up to {}; fund it and try again", ether(*balance), ether(*needed))]
    Funds { sender: Address, chain: u64, balance: U256, needed: U256 },
    #[error("the simulation failed: {0}")]
    Simulation(String),
    #[error("{0:#}")]
    Send(anyhow::Error),
}

impl Error {
    pub(crate) fn invalid(key: impl Into<String>, problem: impl ToString) -> Self {
        Self::Invalid { key: key.into(), problem: problem.to_string() }
    }

    pub(crate) fn no_l1(chain: u64) -> Self {
        Self::invalid("--l1-url", format!("give a node of chain {chain}, which has the stake"))
    }

    pub(crate) fn file(path: impl Into<PathBuf>) -> impl FnOnce(std::io::Error) -> Self {
        |cause| Self::File { path: path.into(), cause }
    }
}

impl From<ConfigError> for Error {
    fn from(error: ConfigError) -> Self {
        Self::Config(error.into())
    }
}

impl revm::database_interface::DBErrorMarker for Error {}

/// Returns [`Error::Invalid`] for a key unless the condition holds.
macro_rules! require {
    ($condition:expr, $key:expr, $($problem:tt)+) => {{
        let holds: bool = $condition;
        if !holds {
            return Err($crate::error::Error::invalid($key, format!($($problem)+)));
        }
    }};
}
pub(crate) use require;
