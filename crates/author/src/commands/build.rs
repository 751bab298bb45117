//! `workflow build`: writes the single file that is published, and prints its content hash.

use std::path::PathBuf;

use anyhow::Context;
use clap::Args;
use ditto_host::counted;
use ditto_host::terminal::{DIM, GOOD};
use serde_json::json;

use crate::dry_run::compile::build;
use crate::model::manifest::Form;
use crate::model::project::Project;
use crate::model::units::bytes;
use crate::system::{self, println};

#[derive(Args)]
pub(crate) struct BuildOptions {
    /// The workflow's directory, or its manifest
    #[arg(default_value = ".")]
    pub path: PathBuf,
    /// File to write. Default: one in `dist/` in the workflow's directory
    #[arg(long)]
    pub out: Option<PathBuf>,
    /// Print path, size and hash as JSON
    #[arg(long)]
    pub json: bool,
    /// Set one key of the manifest, such as `publish=compiled`. Repeatable
    #[arg(long = "set", value_name = "KEY=VALUE", value_parser = ditto_config::parse_key_value)]
    pub overrides: Vec<(String, String)>,
}

/// Builds the workflow, writes the file and prints the result.
///
/// # Errors
/// As [`build`], or when the file cannot be written.
pub(crate) fn run(options: &BuildOptions) -> anyhow::Result<()> {
    let project = Project::open(&options.path, &options.overrides)?;
    project.has_own_code()?;
    let built = build(&project)?;
    let (ending, form) = match (&project.declared, project.manifest.publish) {
        (Some(_), _) => ("calls", json!("calls")),
        (None, form @ Form::Source) => ("ts", json!(form)),
        (None, form @ Form::Compiled) => ("js", json!(form)),
    };
    let out = options.out.clone().unwrap_or_else(|| project.dir.join("dist").join(format!("workflow.{ending}")));
    system::write(&out, &built.code).with_context(|| format!("cannot write {}", out.display()))?;
    if options.json {
        let output = json!({ "file": out, "bytes": built.code.len(), "code_hash": built.hash, "form": form });
        println!("{}", serde_json::to_string_pretty(&output)?);
        return Ok(());
    }
    println!("{GOOD}built{GOOD:#} {}", out.display());
    println!("  {DIM}hash{DIM:#}  {}", built.hash);
    let compiled = match (&project.declared, project.manifest.publish) {
        (Some(declared), _) => format!(", {} as operators make them", counted(declared.calls.len(), "call")),
        (None, Form::Source) => format!(", as it is written; {} when compiled", bytes(built.compiled_bytes as u64)),
        (None, Form::Compiled) => ", compiled".into(),
    };
    println!("  {DIM}size{DIM:#}  {}{compiled}", bytes(built.code.len() as u64));
    Ok(())
}
