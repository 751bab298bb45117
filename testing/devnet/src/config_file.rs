//! Writes configuration files that earlier releases can read too, because `--bin-dir` may name one.

use std::path::Path;

use anyhow::Context;

/// Writes a configuration without the chains' `limits.tx_fee_cap`. The devnet never changes its default, and earlier
/// releases refuse the key.
pub(crate) fn write(path: &Path, mut config: toml::Table) -> anyhow::Result<()> {
    let chains = config.get_mut("chains").and_then(toml::Value::as_table_mut);
    for (_, chain) in chains.into_iter().flatten() {
        if let Some(limits) = chain.get_mut("limits").and_then(toml::Value::as_table_mut) {
            limits.remove("tx_fee_cap");
        }
    }
    let text = toml::to_string(&config).context("cannot serialise the configuration as TOML")?;
    std::fs::write(path, text).with_context(|| format!("cannot write {}", path.display()))
}
