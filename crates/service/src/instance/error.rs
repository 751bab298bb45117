//! Errors of the `instance` commands.

use std::path::PathBuf;

use ditto_config::ConfigError;
use ditto_host::exposed::shown;
use ditto_keys::keystore::FileError;

#[derive(Debug, thiserror::Error)]
pub(super) enum InstanceError {
    #[error(transparent)]
    Config(#[from] ConfigError),
    #[error(transparent)]
    Write(#[from] FileError),
    #[error("cannot read {}: {cause}", shown(path))]
    Read { path: PathBuf, cause: std::io::Error },
    #[error("cannot write the configuration as TOML: {0}")]
    Toml(#[from] toml::ser::Error),
    #[error(
        "{} uses the same {key} key in the same network, and two processes must not share one. Name another network with \
         `--node-url` and `--contract-addr`, or another key with `--keys`",
        shown(other)
    )]
    SharedKey { other: PathBuf, key: &'static str },
    #[error("the network reads chain {0}: name its endpoint with `--set chains.{0}.rpc=URL`")]
    NoEndpoint(String),
    #[error("no port above {0} is free")]
    NoPort(u16),
    #[error("only the systemd units run this command")]
    NotAService,
}

impl InstanceError {
    pub(super) fn reading(path: impl Into<PathBuf>) -> impl FnOnce(std::io::Error) -> Self {
        |cause| Self::Read { path: path.into(), cause }
    }
}
