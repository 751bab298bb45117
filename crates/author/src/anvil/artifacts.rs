//! Reads compiled contracts from the developer's project: the EntryPoint's code, and the errors of their own contracts.

use std::path::{Path, PathBuf};

use alloy::primitives::Bytes;
use anyhow::{Context, ensure};
use serde::Deserialize;
use serde_json::Value;

use crate::model::decoder::Decoder;
use crate::system;

/// The EntryPoint has another licence, so the programs do not contain it.
const ENTRY_POINT: &str = "node_modules/@account-abstraction/contracts/artifacts/EntryPoint.json";
const INSTALL: &str = "run `npm install --save-dev @account-abstraction/contracts@0.7.0`";
/// Ends the search in a wrong directory, or in a cycle of links. Large projects have a few thousand artifacts.
const MAX_ENTRIES: usize = 20_000;

#[derive(Deserialize)]
struct Compiled {
    bytecode: Bytes,
}

#[derive(Deserialize)]
struct Interface {
    abi: Vec<Value>,
}

/// The nearest file with this relative path, in a directory or above it.
fn nearest(dir: &Path, name: &str) -> std::io::Result<Option<PathBuf>> {
    Ok(system::entry(dir)?.path.ancestors().map(|dir| dir.join(name)).find(|path| system::is_file(path)))
}

/// The creation code of EntryPoint v0.7.
pub(super) fn entry_point(dir: &Path, is_canonical: impl Fn(&Bytes) -> bool) -> anyhow::Result<Bytes> {
    let path = nearest(dir, ENTRY_POINT)?.or(nearest(Path::new("."), ENTRY_POINT)?);
    let path =
        path.with_context(|| format!("this chain has no EntryPoint v0.7, and its code is not installed: {INSTALL}"))?;
    let code = serde_json::from_slice(&system::read(&path)?).ok().map(|Compiled { bytecode }| bytecode);
    code.filter(is_canonical).with_context(|| format!("{} is not EntryPoint v0.7: {INSTALL}", path.display()))
}

/// The output directory of the Foundry project around a workflow, if that is built.
pub(super) fn foundry_out(dir: &Path) -> anyhow::Result<Option<PathBuf>> {
    let Some(path) = nearest(dir, "foundry.toml")? else { return Ok(None) };
    let config: Value = toml::from_str(&system::read_text(&path)?).with_context(|| path.display().to_string())?;
    let out = path.with_file_name(config["profile"]["default"]["out"].as_str().unwrap_or("out"));
    Ok(system::is_dir(&out).then_some(out))
}

/// Adds the errors of all artifacts below a directory.
pub(super) fn learn_errors(decoder: &mut Decoder, out: &Path) -> anyhow::Result<()> {
    let mut pending = vec![out.to_owned()];
    let mut entries = 0;
    while let Some(path) = pending.pop() {
        entries += 1;
        ensure!(entries <= MAX_ENTRIES, "{} has more than {MAX_ENTRIES} files", out.display());
        // `build-info` has the compiler's whole input and output.
        if system::is_dir(&path) && !path.ends_with("build-info") {
            pending.extend(system::list_dir(&path)?);
        } else if path.extension().is_some_and(|ending| ending == "json")
            && let Ok(Interface { abi }) = serde_json::from_slice(&system::read(&path)?)
        {
            decoder.learn_abi(abi.iter().filter(|item| item["type"] == "error"));
        }
    }
    Ok(())
}
