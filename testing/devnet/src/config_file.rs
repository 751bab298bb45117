//! Writes a node's configuration file.

use std::path::Path;

use anyhow::Context;

pub(crate) fn write(path: &Path, config: &toml::Table) -> anyhow::Result<()> {
    let text = toml::to_string(config).context("cannot serialise the configuration as TOML")?;
    std::fs::write(path, text).with_context(|| format!("cannot write {}", path.display()))
}
