//! `workflow bundle`: prints a script as it is published. The test harness of `@ditto/workflow` runs this output.

use std::path::PathBuf;

use anstream::println;
use clap::Args;
use serde_json::json;

use crate::model::project::source_of;

#[derive(Args)]
pub struct BundleOptions {
    /// The script. It needs no manifest
    file: PathBuf,
}

/// Prints the code, and the first line of each file in it.
pub(crate) fn run(options: &BundleOptions) -> anyhow::Result<()> {
    let bundle = source_of(&options.file)?;
    let files = bundle
        .pieces
        .iter()
        .map(|piece| json!({ "path": piece.path.to_string_lossy(), "first_line": piece.first_line }));
    println!("{}", json!({ "code": bundle.code, "files": Vec::from_iter(files) }));
    Ok(())
}
